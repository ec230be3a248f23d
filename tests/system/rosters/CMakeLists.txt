add_test(NAME system_rosters COMMAND python3 -B -m pytest -q -rs -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_rosters.py)
set_tests_properties(system_rosters PROPERTIES LABELS system TIMEOUT 1800 COST 150
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};CLOCK_SHIFT=$<TARGET_FILE:clock_shift>")
