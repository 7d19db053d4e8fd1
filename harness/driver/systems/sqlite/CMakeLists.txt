# The driver is in Python, and the folder above copies it. These are its tests.
add_test(NAME sqlite_driver COMMAND holdfast systems test sqlite)
set_tests_properties(sqlite_driver PROPERTIES LABELS "scenario;server" TIMEOUT 900 SKIP_REGULAR_EXPRESSION "is not installed")
set(sqlite_test /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/sqlite_test.py $<TARGET_FILE:holdfast>)
add_test(NAME sqlite_faults COMMAND ${sqlite_test} Faults Conformance)
add_test(NAME scripts_of_sqlite COMMAND ${sqlite_test} Findings)
add_test(NAME backups_sqlite COMMAND ${sqlite_test} Commands)
set_tests_properties(sqlite_faults PROPERTIES LABELS "scenario;server" TIMEOUT 900)
set_tests_properties(scripts_of_sqlite backups_sqlite PROPERTIES LABELS nightly TIMEOUT 3600)
