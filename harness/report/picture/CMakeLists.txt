# The page contains the library of Debian's package libjs-d3, with the package's copyright file.
find_file(HOLDFAST_D3_JS d3.min.js PATHS /usr/share/javascript/d3 NO_DEFAULT_PATH)
find_file(HOLDFAST_D3_LICENCE copyright PATHS /usr/share/doc/libjs-d3 NO_DEFAULT_PATH)
if(NOT HOLDFAST_D3_JS OR NOT HOLDFAST_D3_LICENCE)
  message(FATAL_ERROR "D3 is missing: install Debian's package libjs-d3, or set HOLDFAST_D3_JS to its d3.min.js and "
                      "HOLDFAST_D3_LICENCE to its licence")
endif()
set(assets ${CMAKE_CURRENT_BINARY_DIR}/assets.cc)
holdfast_embed_texts(OUT ${assets} HEADER harness/report/picture/assets.h NAMESPACE holdfast::report
  TEXTS kTimelineStyle=${CMAKE_CURRENT_SOURCE_DIR}/timeline.css kTimelineScript=${CMAKE_CURRENT_SOURCE_DIR}/timeline.js
        kD3Script=${HOLDFAST_D3_JS} kD3Licence=${HOLDFAST_D3_LICENCE})

holdfast_library(holdfast_picture SRCS picture.cc timeline_page.cc trace_file.cc ${assets}
  DEPS holdfast_explain holdfast_report holdfast_run_proto nlohmann_json::nlohmann_json absl::strings absl::str_format
  COLD)
holdfast_test(holdfast_picture_test SRCS picture_test.cc DEPS holdfast_picture)

# The page in a browser, as harness/report tests its own.
if(NOT HOLDFAST_SANITIZE)
  holdfast_command_test(timeline_page LABELS scenario chromium
    COMMAND ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/timeline_test.py $<TARGET_FILE:holdfast>
            ${PROJECT_SOURCE_DIR}/scenarios/regressions/bugs/checkpoint-without-flush.plan)
endif()
