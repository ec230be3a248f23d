add_test(NAME system_relay COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_relay.py)
add_test(NAME system_isolated_edge COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_isolated_edge.py)
set_tests_properties(system_relay system_isolated_edge PROPERTIES LABELS system TIMEOUT 900 COST 150 ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR}")
