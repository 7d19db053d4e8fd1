# holdfast-mutants is the command with switches in three folders of the cluster. Its own copies of their files are linked first,
# so the linker takes none from the libraries.
set(originals)
set(copies)
foreach(library sut_tablet sut_master sut_storage)
  get_target_property(folder ${library} SOURCE_DIR)
  get_target_property(sources ${library} SOURCES)
  get_target_property(files_per_unit ${library} UNITY_BUILD_BATCH_SIZE)
  cmake_path(RELATIVE_PATH folder BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE relative)
  foreach(source ${sources})
    list(APPEND originals ${folder}/${source})
    list(APPEND copies ${CMAKE_CURRENT_BINARY_DIR}/${relative}/${source})
    # The same files share a unit as in the library, since names in anonymous namespaces may clash otherwise.
    list(FIND sources ${source} position)
    math(EXPR unit "${position} / ${files_per_unit}")
    set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/${relative}/${source} PROPERTIES UNITY_GROUP ${library}_${unit})
  endforeach()
endforeach()
add_custom_command(
  OUTPUT ${copies} ${CMAKE_CURRENT_BINARY_DIR}/sites.json
  COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/sites.py ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR} ${originals}
  DEPENDS sites.py ${originals}
  VERBATIM)
add_executable(holdfast-mutants ${PROJECT_SOURCE_DIR}/harness/cli/main.cc switches.cc ${copies})
set_target_properties(holdfast-mutants PROPERTIES UNITY_BUILD_MODE GROUP)
target_compile_options(holdfast-mutants PRIVATE -w)
target_link_libraries(holdfast-mutants PRIVATE holdfast_cli $<$<BOOL:${HOLDFAST_TCMALLOC}>:-Wl,--no-as-needed ${HOLDFAST_TCMALLOC}>)
target_link_options(holdfast-mutants PRIVATE -Wl,--allow-multiple-definition)
holdfast_put_rocksdb_inside(holdfast-mutants)

holdfast_command_test(mutant_sites LABELS unit short COMMAND ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/sites_test.py)
holdfast_command_test(audit_of_mutants LABELS scenario NEEDS holdfast-mutants
  COMMAND ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/audit_test.py $<TARGET_FILE:holdfast-mutants>)
holdfast_command_test(mutants LABELS nightly TIMEOUT 7200
  COMMAND ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/hunt.py $<TARGET_FILE:holdfast-mutants> --at-least=100)
