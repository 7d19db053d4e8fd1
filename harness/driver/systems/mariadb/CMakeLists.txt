# The driver is in Python, and the folder above copies it. These are its tests.
add_test(NAME mariadb_driver COMMAND holdfast systems test mariadb)
add_test(NAME mysql_driver COMMAND holdfast systems test mysql --programs=${PROJECT_SOURCE_DIR}/build/systems/mysql)
add_test(NAME backups_mariadb COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/mariadb_scripts_test.py $<TARGET_FILE:holdfast>)
set_tests_properties(mariadb_driver mysql_driver PROPERTIES LABELS "scenario;server" TIMEOUT 900
                     SKIP_REGULAR_EXPRESSION "there is no such folder|is not installed")
set_tests_properties(backups_mariadb PROPERTIES LABELS nightly TIMEOUT 7200 SKIP_RETURN_CODE 77)
