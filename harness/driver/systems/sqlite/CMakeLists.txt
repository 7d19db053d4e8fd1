# The driver is in Python, and the folder above copies it. These are its tests.
add_test(NAME sqlite_driver COMMAND holdfast systems test sqlite)
set_tests_properties(sqlite_driver PROPERTIES LABELS "scenario;server" TIMEOUT 900 SKIP_REGULAR_EXPRESSION "is not installed")
