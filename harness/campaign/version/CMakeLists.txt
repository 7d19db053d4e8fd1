# The commit can change without a change of any CMakeLists.txt, so each build looks it up. The header is written only if it
# differs.
set(commit_header ${CMAKE_CURRENT_BINARY_DIR}/commit.h)
add_custom_target(holdfast_commit
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DHEADER=${commit_header}
          -P ${PROJECT_SOURCE_DIR}/cmake/write_commit.cmake
  BYPRODUCTS ${commit_header}
  COMMENT "Looking up the commit"
  VERBATIM)

set(build_type "${CMAKE_BUILD_TYPE}")
if(HOLDFAST_SANITIZE)
  string(APPEND build_type " with ${HOLDFAST_SANITIZE}")
endif()
holdfast_library(holdfast_version SRCS build_info.cc DEPS holdfast_campaign_result_proto absl::time COLD)
add_dependencies(holdfast_version holdfast_commit)
target_compile_definitions(holdfast_version PRIVATE
  HOLDFAST_VERSION="${PROJECT_VERSION}" HOLDFAST_BUILD_TYPE="${build_type}")
