# The program holdfast-stage, its package and the clock lie beside the drivers in Python.
set(beside ${PROJECT_BINARY_DIR}/harness/cli)
file(GLOB files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} holdfast_stage/*.py holdfast_stage/stand_ins/*)
file(REMOVE_RECURSE ${beside}/holdfast_stage)
foreach(file IN LISTS files ITEMS holdfast-stage)
  configure_file(${file} ${beside}/${file} COPYONLY)
endforeach()
install(DIRECTORY holdfast_stage DESTINATION lib/holdfast USE_SOURCE_PERMISSIONS PATTERN __pycache__ EXCLUDE)
install(PROGRAMS holdfast-stage DESTINATION lib/holdfast)
install(CODE "file(CREATE_LINK ../lib/holdfast/holdfast-stage \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/bin/holdfast-stage\" SYMBOLIC)")

# It is loaded into the machine's own programs, which have neither a sanitizer nor the C++ library.
add_library(holdfast-clock MODULE clock_preload.cc)
target_include_directories(holdfast-clock PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(holdfast-clock PRIVATE -fno-sanitize=all -fno-exceptions -fno-threadsafe-statics -U_GLIBCXX_ASSERTIONS)
target_link_options(holdfast-clock PRIVATE -fno-sanitize=all -Wl,--as-needed)
set_target_properties(holdfast-clock PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${beside})
install(TARGETS holdfast-clock LIBRARY DESTINATION lib/holdfast)
add_dependencies(holdfast-command holdfast-clock)

holdfast_command_test(stage_parts LABELS unit short COMMAND ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/stage_test.py)
