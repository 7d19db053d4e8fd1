# The driver is in Python, and the folder above copies it. These are its tests.
holdfast_conformance_test(sqlite)
set(sqlite_test ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/sqlite_test.py $<TARGET_FILE:holdfast>)
holdfast_command_test(sqlite_pairs LABELS scenario server sqlite short COMMAND ${sqlite_test} Pairs)
holdfast_command_test(sqlite_faults LABELS scenario server sqlite COMMAND ${sqlite_test} Faults Conformance)
holdfast_command_test(scripts_of_sqlite LABELS nightly sqlite TIMEOUT 3600 COMMAND ${sqlite_test} Findings)
holdfast_command_test(backups_sqlite LABELS nightly sqlite TIMEOUT 3600 COMMAND ${sqlite_test} Commands)
holdfast_command_test(backups_sqlite_long LABELS nightly sqlite TIMEOUT 3600 COMMAND ${sqlite_test} CommandsInRandomPlans)
holdfast_command_test(sqlite_wal_restarts LABELS unit short COMMAND ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/sqlite_wal_restarts_test.py)
