# Holdfast as a part of another project, by FetchContent or add_subdirectory. That project gets what find_package(Holdfast)
# gives, and the target `holdfast`. The command has a build of its own, so that it is optimized whatever the project's flags are,
# and so that none of Holdfast's libraries and tests appear among those of the project.
include(ExternalProject)

# The project's compiler is taken if it can build Holdfast, and otherwise the default one. With CXX="ccache c++" it has arguments.
set(compiler)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 16)
  set(compiler -DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER} "-DCMAKE_CXX_COMPILER_ARG1=${CMAKE_CXX_COMPILER_ARG1}")
endif()

ExternalProject_Add(holdfast
  SOURCE_DIR ${PROJECT_SOURCE_DIR}
  BINARY_DIR ${PROJECT_BINARY_DIR}/release
  CMAKE_ARGS -DCMAKE_BUILD_TYPE=Release -DCMAKE_CXX_FLAGS_RELEASE=-O2 -DCMAKE_UNITY_BUILD=ON -DHOLDFAST_LAYOUT=OFF ${compiler}
  CMAKE_CACHE_ARGS "-DCMAKE_PREFIX_PATH:STRING=${CMAKE_PREFIX_PATH}"
  BUILD_COMMAND ${CMAKE_COMMAND} --build <BINARY_DIR> --target holdfast holdfast-programs
  BUILD_ALWAYS ON
  USES_TERMINAL_BUILD ON
  INSTALL_COMMAND ""
  STEP_TARGETS configure)
set(Holdfast_EXECUTABLE ${PROJECT_BINARY_DIR}/release/harness/cli/holdfast CACHE INTERNAL "The command holdfast")
include(HoldfastAddTest)
