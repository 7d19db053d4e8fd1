# Under sanitizers everything takes many times longer; there the point is that each kind of run is made at all.
if(HOLDFAST_SANITIZE)
  set(determinism_plans 1)
  set(short_campaign_plans 8)
  set(campaign_plans 40)
  set(self_check_plans 15)
  set(process_plans 2)
  set(crash_pairs 10)
  set(history_moments 10)
  set(schedule_seeds 1)
  set(schedule_stride 40)
  set(some_points --every=10)
else()
  set(determinism_plans 3)
  set(short_campaign_plans 40)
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
  HOLDFAST_DETERMINISM_PLANS=${determinism_plans}
  HOLDFAST_HISTORY_MOMENTS=${history_moments}
  HOLDFAST_SCHEDULE_SEEDS=${schedule_seeds}
  HOLDFAST_SCHEDULE_STRIDE=${schedule_stride})

# --- Properties by theme, regressions and planted bugs: one program, each test by itself in ctest

holdfast_test_program(scenario_test
  SRCS mixed_test.cc snapshots_test.cc restores_test.cc network_test.cc determinism_test.cc history_test.cc schedule_test.cc
       split_test.cc unlucky_test.cc regressions_test.cc bugs_test.cc
  DEPS holdfast_scenarios)
# ctest asks the program for its tests only after it was linked anew, and each plan is a test.
file(GLOB plans CONFIGURE_DEPENDS plans/*.textproto regressions/*.plan)
set_target_properties(scenario_test PROPERTIES LINK_DEPENDS "${plans}")
# Searching for planted bugs takes its time; that the small plans of regressions/bugs show each bug is tested with every change.
set(hunts FiveSeeds/*)
set(properties *.NoPlanBreaksTheContract)
set(in_short_loop Plans/*:Catalogue/*:${properties})
holdfast_test_each(scenario_test ${in_short_loop} LABELS scenario short)
holdfast_test_each(scenario_test -${in_short_loop}:${hunts} LABELS scenario)
holdfast_test_each(scenario_test ${hunts} LABELS nightly TIMEOUT 3600)
# Each property of RapidCheck with a new seed.
holdfast_test_part(properties_of_plans scenario_test ${properties} LABELS nightly TIMEOUT 3600)
set_tests_properties(properties_of_plans PROPERTIES ENVIRONMENT_MODIFICATION "RC_PARAMS=string_prepend:max_success=400 ")
foreach(program sut_cql_test holdfast_plan_test holdfast_sim_test)
  holdfast_test_part(properties_of_${program} ${program} *Property.*:PlanText.* LABELS nightly TIMEOUT 3600)
  set_tests_properties(properties_of_${program} PROPERTIES ENVIRONMENT_MODIFICATION "RC_PARAMS=string_prepend:max_success=5000 ")
endforeach()

holdfast_test(include_rules_test SRCS include_rules_test.cc DEPS absl::strings)
target_compile_definitions(include_rules_test PRIVATE HOLDFAST_SOURCE="${PROJECT_SOURCE_DIR}")

set(here ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR})
set(holdfast $<TARGET_FILE:holdfast>)
set(systems ${PROJECT_SOURCE_DIR}/build/systems)

# --- Another project that uses the installed command. Sanitizers would show nothing new there.

if(NOT HOLDFAST_SANITIZE)
  set(installed ${PROJECT_BINARY_DIR}/installed)
  holdfast_command_test(install LABELS scenario NEEDS holdfast-installed
    COMMAND ${CMAKE_COMMAND} --install ${PROJECT_BINARY_DIR} --prefix ${installed})
  set_tests_properties(install PROPERTIES FIXTURES_SETUP installed)
  holdfast_command_test(example_project LABELS scenario COMMAND ${CMAKE_CTEST_COMMAND}
    --build-and-test ${CMAKE_CURRENT_SOURCE_DIR}/example ${CMAKE_CURRENT_BINARY_DIR}/example
    --build-generator ${CMAKE_GENERATOR} --build-options -DCMAKE_PREFIX_PATH=${installed}
    --test-command ${CMAKE_CTEST_COMMAND} --output-on-failure)
  holdfast_command_test(installed_drivers LABELS scenario
    COMMAND ${PROJECT_SOURCE_DIR}/harness/driver/drivers_test.py ${installed}/bin/holdfast Modules)
  set_tests_properties(example_project installed_drivers PROPERTIES FIXTURES_REQUIRED installed)
  holdfast_command_test(packages LABELS nightly debootstrap TIMEOUT 7200
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/nightly/packages_test.sh ${PROJECT_BINARY_DIR})
endif()

# --- What released versions have stored

holdfast_command_test(released_files LABELS scenario server NEEDS sut-server sut-ctl sut-admin sut-backup sut-cqlsh
  COMMAND ${here}/released/open_test.py ${PROJECT_BINARY_DIR})
holdfast_command_test(released_causes LABELS scenario COMMAND ${here}/released/causes_test.py ${holdfast})
holdfast_command_test(violation_codes LABELS scenario COMMAND ${here}/codes_test.py ${holdfast})

# --- The command as a person meets it, and a user's own backups

holdfast_command_test(user_experience LABELS scenario server COMMAND ${here}/user_test.py ${holdfast})
holdfast_command_test(ordinary_user LABELS scenario server COMMAND ${here}/ordinary_user_test.py ${holdfast} OrdinaryUser)
holdfast_command_test(ordinary_user_etcd LABELS scenario server etcd COMMAND ${here}/ordinary_user_test.py ${holdfast} Etcd)

# Right and wrong backup commands on real databases, and the sandbox in which they run.
# A case takes about a minute on a slow machine, so these are left to the nightly tests, which run all of them.
string(JOIN "|" only_at_night
  "mongodb-(dump-with-oplog|stopped-copy|export-as-json|restore-without-gzip|hard-links)"
  "postgres-(directory-dump|stopped-copy|nightly-script|no-large-objects|no-database-settings|no-passwords|same-database-each-time)"
  "postgres-(dump-through-terminal|base-backup|reset-wal|no-tablespace)"
  "redis-(fetched-rdb|rdb-ignored|restore-by-download)")
foreach(system postgres mongodb redis etcd)
  set(cases ${here}/backups/backups_test.py ${holdfast} ${system} --programs=${systems}/${system})
  holdfast_command_test(backups_${system} LABELS scenario server ${system} COMMAND ${cases} "--only=^(?!${only_at_night})")
  holdfast_command_test(backups_${system}_long LABELS nightly ${system} TIMEOUT 10800 COMMAND ${cases} --duration=10m)
  # With a duration, a case searches for its mistake and does not run its written plan.
  if(only_at_night MATCHES ${system})
    holdfast_command_test(backups_${system}_plans_long LABELS nightly ${system} TIMEOUT 3600 COMMAND ${cases} "--only=^(${only_at_night})")
  endif()
endforeach()
holdfast_command_test(backups_sandbox LABELS scenario server postgres COMMAND ${here}/backups/sandbox_test.py ${holdfast})
holdfast_command_test(backups_harm LABELS scenario server sqlite COMMAND ${here}/backups/harm_test.py ${holdfast})
holdfast_sampled_test(backups_fault_list SYSTEM sqlite COMMAND ${here}/backups/fault_list_test.py ${holdfast} Scripts
  SAMPLE keeps_its_file works_only_once pointer_that_is_not_synced have_room lock_that_only_a_trap for_other_flags)
holdfast_sampled_test(recipes_fault_list SYSTEM sqlite COMMAND ${here}/backups/fault_list_test.py ${holdfast} Recipes
  SAMPLE own_processes share_a_temporary_file is_torn)
holdfast_sampled_test(backups_comparison SYSTEM sqlite COMMAND ${here}/backups/comparison_test.py ${holdfast} Sqlite
  SAMPLE change_the_original fresh_machine true_count meets_the_users_data load_runs_once)
holdfast_sampled_test(backups_comparison_postgres SYSTEM postgres COMMAND ${here}/backups/comparison_test.py ${holdfast} Postgres
  SAMPLE what_it_does_not_cover grant_on_a_catalog shown_as_it_is)
holdfast_command_test(backups_stalls LABELS scenario server sqlite COMMAND ${here}/backups/stall_test.py ${holdfast} Stalls)
holdfast_command_test(backups_stalls_long LABELS nightly sqlite postgres TIMEOUT 3600
  COMMAND ${here}/backups/stall_test.py ${holdfast} EveryPartAtEveryMoment)

# Scripts that know nothing of Holdfast.
set(try_test ${here}/backups/try_test.py ${holdfast})
holdfast_sampled_test(try_sqlite SYSTEM sqlite COMMAND ${try_test} Sqlite SAMPLE mails_its_failures can_not_be_tested in_every_output)
holdfast_command_test(stage_of_other_commands LABELS scenario server sqlite COMMAND ${try_test} OtherCommands)
holdfast_command_test(try_as_ordinary_user LABELS scenario server postgres COMMAND ${try_test} OrdinaryUser)
holdfast_command_test(try_shells LABELS nightly sqlite COMMAND ${try_test} RemediesOfShells)
holdfast_command_test(try_expectations LABELS nightly postgres COMMAND ${try_test} Expectations)
holdfast_command_test(try_rotation LABELS nightly sqlite COMMAND ${try_test} Rotation)
holdfast_command_test(try_uploads LABELS nightly sqlite s3 COMMAND ${try_test} Uploads)
foreach(class Postgres Mariadb Mysql Mongodb Redis)
  string(TOLOWER ${class} system)
  holdfast_command_test(try_${system} LABELS nightly ${system} TIMEOUT 3600 COMMAND ${try_test} ${class})
endforeach()

# --- Recipes: the commands around them, those that ship, and wrong ones

set(recipes_test ${here}/recipes/recipes_test.py ${holdfast})
holdfast_command_test(recipes_folders LABELS scenario COMMAND ${here}/recipes/commands_test.py ${holdfast} Folders)
holdfast_sampled_test(recipes_files SYSTEM sqlite COMMAND ${here}/recipes/commands_test.py ${holdfast} Sqlite
  SAMPLE sandbox_hides cuts_the_list_short has_no_place missing_interpreter)
holdfast_command_test(recipes_litestream LABELS scenario server litestream
  COMMAND env LITESTREAM_PREFIX=${systems}/litestream ${here}/recipes/commands_test.py ${holdfast} Litestream)
holdfast_command_test(recipes_mysql LABELS nightly mysql
  COMMAND env MYSQL_PREFIX=${systems}/mysql ${here}/recipes/commands_test.py ${holdfast} Mysql)
holdfast_command_test(recipes_etcd LABELS scenario server etcd COMMAND ${here}/recipes/commands_test.py ${holdfast} Etcd)
holdfast_command_test(recipes_postgres_long LABELS nightly postgres TIMEOUT 3600 COMMAND ${here}/recipes/commands_test.py ${holdfast} Postgres)
holdfast_command_test(recipes_right LABELS scenario server postgres COMMAND ${recipes_test} right "--only=^(pg_dump|volumes)$")
holdfast_command_test(recipes_schemes LABELS nightly sqlite TIMEOUT 3600 COMMAND ${here}/recipes/schemes_test.py ${holdfast})
foreach(system etcd mariadb postgres)
  set(wrong ${recipes_test} wrong --system=${system})
  holdfast_command_test(recipes_wrong_${system} LABELS nightly ${system} backup-tools TIMEOUT 3600 COMMAND ${wrong})
  holdfast_command_test(recipes_wrong_${system}_long LABELS nightly ${system} backup-tools TIMEOUT 14400 COMMAND ${wrong} --duration=20m)
endforeach()
# After the colon stands the folder into which ./dev installs a version that Debian lacks.
foreach(entry pg_dump:postgres-18 pg_basebackup:postgres-18 volumes pgbackrest barman restic etcdctl mongodump:mongodb
    valkey-files:valkey ldb backup-engine:rocksdb-11 mariadb-dump mariadb-backup mariadb-binlog mydumper mysqldump:mysql mysql-clone:mysql
    sqlite-backup sqlite-vacuum sqlite-dump litestream:litestream)
  string(REGEX MATCH "^[^:]+" recipe ${entry})
  string(REGEX MATCH "[^:]+$" folder ${entry})
  file(STRINGS recipes/${recipe}/recipe.textproto system REGEX "^system: ")
  string(REGEX REPLACE "^system: \"([a-z]+)\".*" "\\1" system "${system}")
  if(entry MATCHES ":")
    list(APPEND system ${folder})
  endif()
  holdfast_command_test(recipe_${recipe}_long LABELS nightly ${system} backup-tools TIMEOUT 3600
    COMMAND ${recipes_test} right "--only=^${recipe}$" --duration=10m --programs=${systems}/${folder})
endforeach()

# --- The scripts around the tests

holdfast_command_test(ci_skips LABELS unit short COMMAND ${HOLDFAST_PYTHON} ${PROJECT_SOURCE_DIR}/.ci/skips_test.py)
holdfast_command_test(ci_tidy LABELS scenario clang-tidy COMMAND ${HOLDFAST_PYTHON} ${PROJECT_SOURCE_DIR}/.ci/tidy_test.py)
holdfast_command_test(dev_script LABELS unit short COMMAND ${here}/dev_test.py)
holdfast_command_test(early_exit LABELS unit short COMMAND sh -c [[! "$0" true]] ${HOLDFAST_RUN_GOOGLETEST})
holdfast_command_test(unittest_without_tests LABELS unit short COMMAND ${HOLDFAST_PYTHON} -c "__import__('unittest').main()")
set_tests_properties(unittest_without_tests PROPERTIES WILL_FAIL ON)
if(HOLDFAST_SANITIZE)
  add_executable(sanitizer_mistakes ${PROJECT_SOURCE_DIR}/cmake/sanitizers/mistakes.cc)
  holdfast_command_test(sanitizer_reports LABELS scenario server sqlite short NEEDS sanitizer_mistakes
    COMMAND ${HOLDFAST_PYTHON} ${PROJECT_SOURCE_DIR}/cmake/sanitizers/reports_test.py $<TARGET_FILE:sanitizer_mistakes> ${holdfast})
endif()

# --- A night on many machines

holdfast_command_test(nightly_slurm LABELS scenario COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/nightly/campaign_test.sh)

# --- Campaigns and crash points, by the command itself

# add_command_test(NAME LABELS TIMEOUT_S ARGUMENT...): passes if `holdfast ARGUMENT...` does.
function(add_command_test name labels timeout_s)
  set(out ${CMAKE_BINARY_DIR}/findings/${name})
  set(command ${holdfast} ${ARGN} --out=${out})
  # A campaign takes over the causes that its folder holds. Only nightly tests are meant to depend on earlier runs.
  if(NOT "nightly" IN_LIST labels)
    list(PREPEND command sh -c [[rm -rf "$0" && exec "$@"]] ${out})
  endif()
  holdfast_command_test(${name} LABELS ${labels} TIMEOUT ${timeout_s} COMMAND ${command})
endfunction()

# One job each: ctest -j spreads the tests.
add_command_test(campaign_short "scenario;short" 900 run --plans=${short_campaign_plans} --seed=20260 --jobs=1)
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
add_command_test(system_etcd "nightly;etcd" 7200 run --system=etcd --duration=1h --jobs=4)
holdfast_command_test(real_defect_tables LABELS unit short COMMAND ${here}/real/reproduce.py --table --check)
holdfast_command_test(real_defect_verdicts LABELS unit short COMMAND ${here}/real/reproduce_test.py)

# Every driver with clients alone, where a finding is most likely the driver's mistake. After the colon stands the folder into which
# ./dev installs a version that Debian lacks.
foreach(entry etcd mariadb nats postgres redis rocksdb sqlite sqlite:litestream mongodb:mongodb mysql:mysql postgres:postgres-18 redis:redis-8 valkey:valkey)
  string(REGEX MATCH "^[^:]+" system ${entry})
  string(REGEX MATCH "[^:]+$" name ${entry})
  set(flags --system=${system})
  if(entry MATCHES ":")
    list(APPEND flags --programs=${systems}/${name})
  endif()
  add_command_test(control_${name} "nightly;${system};${name}" 3600 run ${flags} --profile=control --duration=5m --jobs=2)
  set_tests_properties(control_${name} PROPERTIES SKIP_REGULAR_EXPRESSION "--programs .*there is no such folder|${system} is not installed: ")
endforeach()

# Known defects show by their scripts, and Holdfast itself still finds those that have a stored plan.
set(reproduce ${CMAKE_CURRENT_SOURCE_DIR}/real/reproduce.py --holdfast=${holdfast} --check --programs=${systems}/rocksdb-11
  --programs=${systems}/litestream
  --programs=${systems}/mongodb --programs=${systems}/mysql --programs=${systems}/postgres-18 --programs=${systems}/redis-8 --programs=${systems}/valkey)
foreach(labels etcd mariadb mongodb mysql nats "postgres;postgres-18;backup-tools" "redis;redis-8" "rocksdb;rocksdb-11"
    "sqlite;litestream" valkey)
  list(GET labels 0 system)
  holdfast_command_test(real_defects_${system} LABELS nightly ${labels} TIMEOUT 14400 COMMAND ${reproduce} --system=${system})
  if(NOT system STREQUAL mysql)
    holdfast_command_test(real_defects_by_plans_${system} LABELS nightly ${labels} TIMEOUT 14400
      COMMAND ${reproduce} --system=${system} --plans)
  endif()
endforeach()

# Real processes: they wait most of the time, so several plans share a processor.
add_command_test(process_ten_plans scenario 900 run --cluster=process --plans=${process_plans} --seed=20263 --jobs=5)
foreach(plan membership lost-disk restore-across-split)
  add_command_test(process_${plan} scenario 900
    run --cluster=process --plan=${CMAKE_CURRENT_SOURCE_DIR}/plans/${plan}.textproto --repeat=0)
endforeach()
set_property(TEST process_restore-across-split APPEND PROPERTY LABELS short)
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
  holdfast_command_test(report_${name} LABELS scenario COMMAND ${holdfast} bugs detect ${CMAKE_CURRENT_SOURCE_DIR}/reports/${name}.plan)
  set_tests_properties(report_${name} PROPERTIES PASS_REGULAR_EXPRESSION "detects .*${bug}")
endforeach()
holdfast_command_test(explain_planted_bugs LABELS nightly TIMEOUT 3600
  COMMAND ${holdfast} bugs moments ${CMAKE_CURRENT_SOURCE_DIR}/regressions/bugs --at-least=30)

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
holdfast_command_test(process_bugs LABELS nightly TIMEOUT 7200
  COMMAND ${holdfast} bugs hunt checkpoint-without-flush restore-merges-rows metadata-not-synced manifest-hard-linked
          --cluster=process --profile=default,disk --budget=10m --jobs=4)
foreach(plan kill power-loss)
  add_command_test(process_${plan}_all nightly 3600 run --cluster=process --plan-timeout=3000
    --plan=${CMAKE_CURRENT_SOURCE_DIR}/plans/${plan}-all.textproto)
endforeach()
foreach(profile disk clocks tables schedules splits rare)
  add_command_test(campaign_${profile}_5000 nightly 7200 run --plans=5000 --profile=${profile})
endforeach()
