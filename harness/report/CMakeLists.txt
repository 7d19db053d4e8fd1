# The page contains the chart library of Debian's package libjs-chart.js, with the package's copyright file.
find_file(HOLDFAST_CHART_JS chart.min.js PATHS /usr/share/javascript/chart.js NO_DEFAULT_PATH)
find_file(HOLDFAST_CHART_LICENCE copyright PATHS /usr/share/doc/libjs-chart.js NO_DEFAULT_PATH)
if(NOT HOLDFAST_CHART_JS OR NOT HOLDFAST_CHART_LICENCE)
  message(FATAL_ERROR "Chart.js is missing: install Debian's package libjs-chart.js, or set HOLDFAST_CHART_JS to its "
                      "chart.min.js and HOLDFAST_CHART_LICENCE to its licence")
endif()

set(assets ${CMAKE_CURRENT_BINARY_DIR}/assets.cc)
holdfast_embed_texts(OUT ${assets} HEADER harness/report/assets.h NAMESPACE holdfast::report
  TEXTS kPageStyle=${CMAKE_CURRENT_SOURCE_DIR}/page.css kPageScript=${CMAKE_CURRENT_SOURCE_DIR}/page.js
        kChartScript=${HOLDFAST_CHART_JS} kChartLicence=${HOLDFAST_CHART_LICENCE})

holdfast_library(holdfast_report
  SRCS about_section.cc backups_section.cc causes_section.cc coverage_section.cc html.cc page_parts.cc recovery_section.cc report.cc
       trend_section.cc verdict_section.cc wording.cc ${assets}
  DEPS holdfast_campaign_json holdfast_campaign_result_proto absl::status absl::statusor absl::strings absl::str_format absl::time
  COLD)

holdfast_test(holdfast_report_test SRCS report_test.cc DEPS holdfast_report)

# The page in a browser: chromium, from the PATH or from HOLDFAST_CHROMIUM.
# Sanitizers would see nothing there that holdfast_report_test does not show them.
if(NOT HOLDFAST_SANITIZE)
  holdfast_command_test(report_page LABELS scenario chromium
    COMMAND ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/page_test.py $<TARGET_FILE:holdfast>)
endif()

add_subdirectory(explain)
add_subdirectory(picture)
