include(GoogleTest)

# Under sanitizers everything takes many times longer; there the point is that each kind of run is made at all.
if(HOLDFAST_SANITIZE)
  set(property_plans 8)
  set(determinism_plans 1)
  set(campaign_plans 40)
  set(self_check_plans 15)
  set(process_plans 2)
  set(crash_pairs 10)
  set(history_moments 10)
  set(schedule_seeds 1)
  set(schedule_stride 40)
  set(some_points --every=10)
else()
  set(property_plans 40)
  set(determinism_plans 3)
  set(campaign_plans 150)
  set(self_check_plans 60)
  set(process_plans 10)
  set(crash_pairs 100)
  set(history_moments 300)
  set(schedule_seeds 8)
  set(schedule_stride 1)
  set(some_points)
endif()

add_subdirectory(histories)
add_subdirectory(mutants)

holdfast_library(holdfast_scenarios SRCS scenario_run.cc contract_property.cc
  DEPS holdfast_campaign holdfast_arbitrary_plan holdfast_sim holdfast_plan holdfast_faults rapidcheck GTest::gtest absl::statusor absl::strings)
target_compile_definitions(holdfast_scenarios PUBLIC
  HOLDFAST_SCENARIOS="${CMAKE_CURRENT_SOURCE_DIR}"
  HOLDFAST_PROPERTY_PLANS=${property_plans}
  HOLDFAST_DETERMINISM_PLANS=${determinism_plans}
  HOLDFAST_HISTORY_MOMENTS=${history_moments}
  HOLDFAST_SCHEDULE_SEEDS=${schedule_seeds}
  HOLDFAST_SCHEDULE_STRIDE=${schedule_stride})

# --- Properties by theme, regressions and planted bugs: one program, each test by itself in ctest

add_executable(scenario_test mixed_test.cc snapshots_test.cc restores_test.cc network_test.cc determinism_test.cc
  history_test.cc schedule_test.cc split_test.cc unlucky_test.cc
  regressions_test.cc bugs_test.cc)
holdfast_optimize_for_build(scenario_test)
target_link_libraries(scenario_test PRIVATE holdfast_scenarios GTest::gmock GTest::gtest_main)
add_dependencies(tests scenario_test)
# Searching for planted bugs takes its time; that the small plans of regressions/bugs show each bug is tested with every
# change. The properties by theme take long too and reach nothing that the campaigns below do not reach.
set(at_night FiveSeeds/*:*.NoPlanBreaksTheContract)
gtest_discover_tests(scenario_test TEST_FILTER -${at_night} TEST_LIST scenario_tests
  DISCOVERY_MODE PRE_TEST NO_PRETTY_VALUES PROPERTIES LABELS scenario TIMEOUT 900 PROCESSORS 2)
gtest_discover_tests(scenario_test TEST_FILTER ${at_night} TEST_LIST scenario_hunts
  DISCOVERY_MODE PRE_TEST NO_PRETTY_VALUES PROPERTIES LABELS nightly TIMEOUT 3600 PROCESSORS 2)

holdfast_test(include_rules_test SRCS include_rules_test.cc DEPS absl::strings)
if(HOLDFAST_SANITIZE)
  # GCC 12 takes a part of <regex> for uninitialised when sanitizers are on.
  target_compile_options(include_rules_test PRIVATE -Wno-maybe-uninitialized)
endif()
target_compile_definitions(include_rules_test PRIVATE HOLDFAST_SOURCE="${PROJECT_SOURCE_DIR}")

# --- Another project that uses the installed command. Sanitizers would show nothing new there.

if(NOT HOLDFAST_SANITIZE)
  set(installed ${PROJECT_BINARY_DIR}/installed)
  add_test(NAME install COMMAND ${CMAKE_COMMAND} --install ${PROJECT_BINARY_DIR} --prefix ${installed})
  set_tests_properties(install PROPERTIES LABELS scenario FIXTURES_SETUP installed)
  add_test(NAME example_project COMMAND ${CMAKE_CTEST_COMMAND}
    --build-and-test ${CMAKE_CURRENT_SOURCE_DIR}/example ${CMAKE_CURRENT_BINARY_DIR}/example
    --build-generator ${CMAKE_GENERATOR} --build-options -DCMAKE_PREFIX_PATH=${installed}
    --test-command ${CMAKE_CTEST_COMMAND} --output-on-failure)
  add_test(NAME installed_drivers
    COMMAND ${PROJECT_SOURCE_DIR}/harness/driver/drivers_test.py ${installed}/bin/holdfast Modules)
  set_tests_properties(example_project installed_drivers PROPERTIES LABELS scenario FIXTURES_REQUIRED installed)
  add_test(NAME packages COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/nightly/packages_test.sh ${PROJECT_BINARY_DIR})
  set_tests_properties(packages PROPERTIES LABELS nightly TIMEOUT 7200 PROCESSORS 2 SKIP_RETURN_CODE 77)
endif()

# --- What released versions have stored

find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME released_files
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/released/open_test.py ${PROJECT_BINARY_DIR})
set_tests_properties(released_files PROPERTIES LABELS "scenario;server" TIMEOUT 900)
add_dependencies(tests sut-server sut-ctl sut-admin sut-backup sut-cqlsh)

add_test(NAME released_causes
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/released/causes_test.py $<TARGET_FILE:holdfast>)
add_test(NAME violation_codes COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/codes_test.py $<TARGET_FILE:holdfast>)
set_tests_properties(released_causes violation_codes PROPERTIES LABELS scenario TIMEOUT 900)

# --- The command as a person meets it, and a user's own backups

add_test(NAME user_experience
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/user_test.py $<TARGET_FILE:holdfast>)
set_tests_properties(user_experience PROPERTIES LABELS "scenario;server" TIMEOUT 900)

add_test(NAME ordinary_user
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/ordinary_user_test.py $<TARGET_FILE:holdfast>)
set_tests_properties(ordinary_user PROPERTIES LABELS "scenario;server" TIMEOUT 900 SKIP_RETURN_CODE 77)

# Right and wrong backup commands on real databases, and the sandbox in which they run.
set(backups ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/backups)
foreach(system postgres mongodb redis etcd)
  set(cases ${backups}/backups_test.py $<TARGET_FILE:holdfast> ${system} --programs=${PROJECT_SOURCE_DIR}/build/systems/${system})
  add_test(NAME backups_${system} COMMAND ${cases})
  add_test(NAME backups_${system}_long COMMAND ${cases} --duration=10m)
  set_tests_properties(backups_${system} PROPERTIES LABELS "scenario;server" TIMEOUT 1800 SKIP_RETURN_CODE 77 COST 1000)
  set_tests_properties(backups_${system}_long PROPERTIES LABELS nightly TIMEOUT 10800 SKIP_RETURN_CODE 77)
endforeach()
add_test(NAME backups_sandbox COMMAND ${backups}/sandbox_test.py $<TARGET_FILE:holdfast>)
set_tests_properties(backups_sandbox PROPERTIES LABELS "scenario;server" TIMEOUT 1800 SKIP_RETURN_CODE 77 COST 1000)

# --- Recipes: the commands around them, those that ship, and wrong ones

set(recipes ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/recipes)
add_test(NAME recipes_folders COMMAND ${recipes}/commands_test.py $<TARGET_FILE:holdfast> Folders)
add_test(NAME recipes_servers COMMAND ${recipes}/commands_test.py $<TARGET_FILE:holdfast> Servers)
add_test(NAME recipes_right COMMAND ${recipes}/recipes_test.py $<TARGET_FILE:holdfast> right "--only=^(pg_dump|volumes)$")
set_tests_properties(recipes_folders PROPERTIES LABELS scenario TIMEOUT 300)
set_tests_properties(recipes_servers recipes_right PROPERTIES LABELS "scenario;server" TIMEOUT 1800 SKIP_RETURN_CODE 77 COST 1000)
add_test(NAME recipes_wrong COMMAND ${recipes}/recipes_test.py $<TARGET_FILE:holdfast> wrong)
set_tests_properties(recipes_wrong PROPERTIES LABELS nightly TIMEOUT 10800 SKIP_RETURN_CODE 77)
# After the colon stands the folder into which ./dev installs a version that Debian lacks.
foreach(entry pg_dump:postgres-18 pg_basebackup:postgres-18 volumes pgbackrest barman restic etcdctl mongodump:mongodb
    valkey-files:valkey ldb backup-engine:rocksdb-11 mariadb-dump mariadb-backup mariadb-binlog mydumper mysqldump:mysql mysql-clone:mysql
    sqlite-backup sqlite-vacuum sqlite-dump)
  string(REGEX MATCH "^[^:]+" recipe ${entry})
  string(REGEX MATCH "[^:]+$" folder ${entry})
  add_test(NAME recipe_${recipe}_long COMMAND ${recipes}/recipes_test.py $<TARGET_FILE:holdfast> right "--only=^${recipe}$"
    --duration=10m --programs=${PROJECT_SOURCE_DIR}/build/systems/${folder})
  set_tests_properties(recipe_${recipe}_long PROPERTIES LABELS nightly TIMEOUT 3600 SKIP_RETURN_CODE 77)
endforeach()

# --- What CI does with skipped tests

add_test(NAME ci_skips COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/.ci/skips_test.py)
set_tests_properties(ci_skips PROPERTIES LABELS unit)

# --- A night on many machines

add_test(NAME nightly_slurm COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/nightly/campaign_test.sh)
set_tests_properties(nightly_slurm PROPERTIES LABELS scenario)

# --- Campaigns and crash points, by the command itself

# add_command_test(NAME LABEL TIMEOUT_S ARGUMENT...): passes if `holdfast ARGUMENT...` does.
add_dependencies(tests holdfast holdfast-programs)
function(add_command_test name label timeout_s)
  add_test(NAME ${name} COMMAND holdfast ${ARGN} --out=${CMAKE_BINARY_DIR}/findings/${name})
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT ${timeout_s} PROCESSORS 2)
endfunction()

# One job each: ctest -j spreads the tests.
add_command_test(campaign_fixed_seed scenario 900 run --plans=${campaign_plans} --seed=20261 --jobs=1)
add_command_test(campaign_self_check scenario 900 run --plans=${self_check_plans} --seed=20262 --self-check=1 --jobs=1)
foreach(plan create restore restore-earlier drop install drop-table import recovery restore-twice split)
  add_command_test(enumerate_${plan} scenario 900
    enumerate ${CMAKE_CURRENT_SOURCE_DIR}/plans/${plan}.textproto ${some_points} --jobs=1)
endforeach()

foreach(plan create restore drop install membership recovery restore-twice)
  add_command_test(enumerate_${plan}_deliveries scenario 900
    enumerate ${CMAKE_CURRENT_SOURCE_DIR}/plans/${plan}.textproto --deliveries ${some_points} --jobs=1)
endforeach()
# The first pairs of those that enumerate_*_10000_pairs tries at night.
foreach(plan create restore drop install import membership)
  add_command_test(enumerate_${plan}_pairs scenario 900
    enumerate ${CMAKE_CURRENT_SOURCE_DIR}/plans/${plan}.textproto --pairs=${crash_pairs} --jobs=1)
endforeach()

# Another system behind a driver; this small one is in the tree, and etcd is tested at night.
add_command_test(system_example scenario 900
  run --system=${PROJECT_SOURCE_DIR}/harness/driver/example/kv_driver.py --plans=6 --seed=20266 --jobs=3)
add_command_test(system_etcd nightly 7200 run --system=etcd --duration=1h --jobs=4)
add_test(NAME real_defect_tables COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/real/reproduce.py --table --check)
set_tests_properties(real_defect_tables PROPERTIES LABELS unit TIMEOUT 60)

# Every driver with clients alone, where a finding is most likely the driver's mistake. After the colon stands the folder into which
# ./dev installs a version that Debian lacks.
set(systems ${PROJECT_SOURCE_DIR}/build/systems)
foreach(entry etcd mariadb nats postgres redis rocksdb sqlite sqlite:litestream mongodb:mongodb mysql:mysql postgres:postgres-18 redis:redis-8 valkey:valkey)
  string(REGEX MATCH "^[^:]+" system ${entry})
  string(REGEX MATCH "[^:]+$" name ${entry})
  set(flags --system=${system})
  if(entry MATCHES ":")
    list(APPEND flags --programs=${systems}/${name})
  endif()
  add_command_test(control_${name} nightly 3600 run ${flags} --profile=control --duration=5m --jobs=2)
  set_tests_properties(control_${name} PROPERTIES SKIP_REGULAR_EXPRESSION "there is no such folder|is not installed")
endforeach()

# Known defects show by their scripts, and Holdfast itself still finds those that have a stored plan.
set(reproduce ${CMAKE_CURRENT_SOURCE_DIR}/real/reproduce.py --holdfast=$<TARGET_FILE:holdfast> --check --programs=${systems}/rocksdb-11
  --programs=${systems}/litestream
  --programs=${systems}/mongodb --programs=${systems}/mysql --programs=${systems}/postgres-18 --programs=${systems}/redis-8 --programs=${systems}/valkey)
add_test(NAME real_defects COMMAND ${reproduce})
add_test(NAME real_defects_by_plans COMMAND ${reproduce} --plans)
set_tests_properties(real_defects real_defects_by_plans PROPERTIES LABELS nightly TIMEOUT 14400 PROCESSORS 2 SKIP_RETURN_CODE 77)

# Real processes: they wait most of the time, so several plans share a processor.
add_command_test(process_ten_plans scenario 900 run --cluster=process --plans=${process_plans} --seed=20263 --jobs=5)
foreach(plan membership lost-disk restore-across-split)
  add_command_test(process_${plan} scenario 900
    run --cluster=process --plan=${CMAKE_CURRENT_SOURCE_DIR}/plans/${plan}.textproto --repeat=0)
endforeach()
set_tests_properties(process_ten_plans process_membership process_lost-disk system_example PROPERTIES PROCESSORS 1)
add_command_test(campaign_disk scenario 900 run --plans=${self_check_plans} --profile=disk --seed=20263 --jobs=1)
add_command_test(campaign_tables scenario 900 run --plans=${self_check_plans} --profile=tables --seed=20265 --jobs=1)
add_command_test(campaign_clocks scenario 900 run --plans=${self_check_plans} --profile=clocks --seed=20264 --jobs=1)
add_command_test(campaign_growth scenario 900
  run --plans=${self_check_plans} --profile=schedules,splits,rare --seed=20267 --jobs=1)
foreach(plan create restore)
  add_command_test(enumerate_${plan}_fail scenario 900
    enumerate ${CMAKE_CURRENT_SOURCE_DIR}/plans/${plan}.textproto --fail ${some_points} --jobs=1)
endforeach()

# The plans after public bug reports notice the defects that they are about.
foreach(report etcd-13766:applied-index-in-own-batch yugabyte-23055:delete-during-restore)
  string(REPLACE ":" ";" report ${report})
  list(GET report 0 name)
  list(GET report 1 bug)
  add_test(NAME report_${name} COMMAND holdfast bugs detect ${CMAKE_CURRENT_SOURCE_DIR}/reports/${name}.plan)
  set_tests_properties(report_${name} PROPERTIES LABELS scenario TIMEOUT 900 PROCESSORS 2
    PASS_REGULAR_EXPRESSION "detects .*${bug}")
endforeach()
add_test(NAME explain_planted_bugs
  COMMAND holdfast bugs moments ${CMAKE_CURRENT_SOURCE_DIR}/regressions/bugs --at-least=30)
set_tests_properties(explain_planted_bugs PROPERTIES LABELS nightly TIMEOUT 3600 PROCESSORS 2)

# The longest tests begin first, so that none of them is left over at the end.
set_tests_properties(enumerate_recovery enumerate_restore-twice enumerate_install enumerate_create_fail
  campaign_fixed_seed campaign_self_check campaign_clocks campaign_disk campaign_tables PROPERTIES COST 100)

# Nights have all processors to themselves. The campaigns draw a fresh seed each time, which is in their output.
add_command_test(campaign_10000_plans nightly 7200 run --plans=10000)
add_command_test(campaign_20000_of_all_profiles nightly 7200 run --plans=20000 --profile=all)
add_command_test(campaign_1000_self_checks nightly 3600 run --plans=1000 --self-check=1)
foreach(plan membership restore-across-split)
  add_command_test(enumerate_${plan} nightly 3600 enumerate ${CMAKE_CURRENT_SOURCE_DIR}/plans/${plan}.textproto)
endforeach()
foreach(plan create restore drop install drop-table import membership recovery restore-twice)
  add_command_test(enumerate_${plan}_10000_pairs nightly 3600
    enumerate ${CMAKE_CURRENT_SOURCE_DIR}/plans/${plan}.textproto --pairs=10000)
endforeach()
foreach(plan drop install)
  add_command_test(enumerate_${plan}_fail nightly 3600
    enumerate ${CMAKE_CURRENT_SOURCE_DIR}/plans/${plan}.textproto --fail)
endforeach()
foreach(plan create restore drop install)
  add_command_test(enumerate_${plan}_torn nightly 3600
    enumerate ${CMAKE_CURRENT_SOURCE_DIR}/plans/${plan}.textproto --torn)
endforeach()
foreach(profile snapshots restores network)
  add_command_test(campaign_${profile} nightly 3600 run --plans=2000 --profile=${profile})
endforeach()
add_command_test(process_200_plans nightly 7200 run --cluster=process --plans=200 --jobs=4)
# That bugs are found in processes too; these take a handful of plans each.
add_test(NAME process_bugs COMMAND holdfast bugs hunt checkpoint-without-flush restore-merges-rows metadata-not-synced
  manifest-hard-linked --cluster=process --profile=default,disk --budget=10m --jobs=4)
set_tests_properties(process_bugs PROPERTIES LABELS nightly TIMEOUT 7200)
foreach(plan kill power-loss)
  add_command_test(process_${plan}_all nightly 3600 run --cluster=process --plan-timeout=3000
    --plan=${CMAKE_CURRENT_SOURCE_DIR}/plans/${plan}-all.textproto)
endforeach()
foreach(profile disk clocks tables schedules splits rare)
  add_command_test(campaign_${profile}_5000 nightly 7200 run --plans=5000 --profile=${profile})
endforeach()
