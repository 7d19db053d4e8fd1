add_subdirectory(speed)

# The schema of campaign.json stands alone, and so does its library, so that other programs read it without the rest of Holdfast.
holdfast_proto(holdfast_campaign_result_proto FILES campaign.proto COLD)
holdfast_library(holdfast_campaign_json SRCS campaign_json.cc text_file.cc
  DEPS holdfast_campaign_result_proto nlohmann_json::nlohmann_json absl::status absl::statusor absl::strings
  COLD)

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
string(APPEND build_type ", ${HOLDFAST_PLATFORM}")
holdfast_library(holdfast_version SRCS build_info.cc DEPS holdfast_campaign_result_proto absl::time COLD)
add_dependencies(holdfast_version holdfast_commit)
target_compile_definitions(holdfast_version PRIVATE
  HOLDFAST_VERSION="${PROJECT_VERSION}" HOLDFAST_BUILD_TYPE="${build_type}")

file(GLOB sources CONFIGURE_DEPENDS *.cc findings/*.cc output/*.cc search/*.cc workers/*.cc)
set(tests ${sources})
list(FILTER sources EXCLUDE REGEX "(_test|/build_info|/campaign_json|/text_file)\\.cc$")
list(FILTER tests INCLUDE REGEX "_test\\.cc$")

holdfast_proto(holdfast_campaign_proto FILES trial.proto state.proto known_causes.proto COLD
  DEPS holdfast_campaign_result_proto holdfast_run_proto holdfast_plan_proto)

# The tables of known defects are a part of the program, so that a finding can name those that it resembles.
file(GLOB_RECURSE tables CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/scenarios/real/defects.json)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${tables} findings/released_defects.json)
file(READ findings/released_defects.json released_defects)
set(defects "[]")
foreach(table IN LISTS tables)
  file(READ ${table} text)
  string(APPEND defects ",${text}")
endforeach()
file(CONFIGURE OUTPUT known_defects.cc @ONLY CONTENT [[
#include <string_view>
namespace holdfast::campaign {
extern const std::string_view kKnownDefects = R"TABLES([@defects@])TABLES";
extern const std::string_view kReleasedDefects = R"TABLES(@released_defects@)TABLES";
}
]])
find_library(HOLDFAST_RE2 re2 REQUIRED)
holdfast_library(holdfast_known_defects SRCS ${CMAKE_CURRENT_BINARY_DIR}/known_defects.cc)

holdfast_library(holdfast_campaign SRCS ${sources}
  DEPS holdfast_known_defects holdfast_secrets ${HOLDFAST_RE2}
       holdfast_campaign_json holdfast_campaign_proto holdfast_run holdfast_cluster holdfast_generate holdfast_shrink holdfast_plan
       holdfast_version nlohmann_json::nlohmann_json absl::status absl::statusor absl::strings absl::str_format absl::symbolize
       absl::time
  COLD)
# The slow tests run whole campaigns, and most of them minimise their findings.
holdfast_test(holdfast_campaign_test SRCS ${tests}
  DEPS holdfast_campaign holdfast_sim holdfast_faults
  SLOW CampaignTest.*Cause* CampaignTest.WhereRunsTakeLong* CampaignTest.AResumed* CampaignTest.TheNext* CampaignTest.Merged*
       RandomPlansTest.AGuided* RandomPlansTest.ARoundAims* Catalogue/CanaryBugTest.*
       CampaignTest.ANightWithout* EnumerateTest.APairOfCrashes* FaultListRunTest.EachFlaw*
  NIGHTLY CampaignTest.EachCodeOfADefectIsACauseOfItsOwn)
