set(tools ${HOLDFAST_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/tools)
holdfast_command_test(docs_reference LABELS scenario COMMAND ${tools}/write_reference.py --check $<TARGET_FILE:holdfast>)
holdfast_command_test(docs_tools LABELS unit short COMMAND ${tools}/write_tool_table_test.py)
holdfast_command_test(docs_guides LABELS scenario COMMAND ${tools}/guides_test.py $<TARGET_FILE:holdfast>)
