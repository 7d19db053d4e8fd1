# The driver is in Python, and the folder above copies it. These are its tests.
holdfast_conformance_test(mariadb)
holdfast_conformance_test(mysql --programs=${PROJECT_SOURCE_DIR}/build/systems/mysql)
holdfast_command_test(mariadb_replay_errors LABELS unit mariadb COMMAND ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/mariadb_backups_test.py)
set(cases ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/mariadb_scripts_test.py $<TARGET_FILE:holdfast>)
holdfast_command_test(backups_mariadb LABELS nightly mariadb COMMAND ${cases})
holdfast_command_test(backups_mariadb_long LABELS nightly mariadb TIMEOUT 10800 COMMAND ${cases} --duration=10m)
