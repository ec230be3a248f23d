# What worked with the released commit works with this one: its programs are built once a build folder, from git.
set(released ${CMAKE_CURRENT_BINARY_DIR}/released)
add_test(NAME upgrade_build COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/released.py ${released})
set_tests_properties(upgrade_build PROPERTIES LABELS upgrade TIMEOUT 1800 FIXTURES_SETUP released SKIP_RETURN_CODE 77
                     PROCESSORS 4 COST 1000)

foreach(stem IN ITEMS offers nodes downgrade)
    add_test(NAME upgrade_${stem}
        COMMAND python3 -B -m pytest -q -rs -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_${stem}.py)
    set_tests_properties(upgrade_${stem} PROPERTIES LABELS upgrade TIMEOUT 900 COST 100 FIXTURES_REQUIRED released
        ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};RELEASED=${released}")
endforeach()
