# The driver is in Python, and the folder above copies it. It builds its server from sources that lie beside it.
file(GLOB server_sources CONFIGURE_DEPENDS *.h *.cc)
install(FILES ${server_sources} DESTINATION lib/holdfast)
install(PROGRAMS rocksdb_server.sh DESTINATION lib/holdfast)
foreach(file IN LISTS server_sources ITEMS rocksdb_server.sh)
  cmake_path(GET file FILENAME name)
  configure_file(${file} ${PROJECT_BINARY_DIR}/harness/cli/${name} COPYONLY)
endforeach()

# Nothing links this. It shows warnings, and gives the server to clang-tidy.
holdfast_library(holdfast_rocksdb_server SRCS rocksdb_server.cc DEPS holdfast_rocksdb COLD)

holdfast_conformance_test(rocksdb)
holdfast_command_test(rocksdb_checks LABELS scenario server rocksdb
  COMMAND ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/rocksdb_checks_test.py)
set_tests_properties(rocksdb_checks PROPERTIES ENVIRONMENT PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/../../sdk)
