# Tests upgrades from the previous release, and rollbacks to it. Its executables are built from git, once per machine.
add_test(NAME upgrade_build COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/released.py)
set_tests_properties(upgrade_build PROPERTIES LABELS upgrade TIMEOUT ${TOCSIN_IDLE_TIMEOUT} FIXTURES_SETUP released SKIP_RETURN_CODE 77
                     PROCESSORS 4 COST 1000)

function(tocsin_upgrade_test name file)
    add_test(NAME upgrade_${name} COMMAND ${clock} python3 -B -m pytest -q -rs -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/${file} ${ARGN})
    set_tests_properties(upgrade_${name} PROPERTIES LABELS "upgrade;virtual" TIMEOUT 3600 COST 600 FIXTURES_REQUIRED released
        ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};TOCSINCTL=$<TARGET_FILE:tocsinctl>")
endfunction()

add_test(NAME upgrade_stores COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_stores.py)
set_tests_properties(upgrade_stores PROPERTIES LABELS upgrade TIMEOUT 900 COST 100 FIXTURES_REQUIRED released
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR}")

# These tests have their own clock, from virtual_time.py.
tocsin_upgrade_test(attachments test_attachments.py)
tocsin_upgrade_test(rolling test_mixed_fleet.py -k rolling)
tocsin_upgrade_test(mixed_fleet test_mixed_fleet.py -k "not rolling")

set(clock ${TOCSIN_VIRTUAL_CLOCK})
foreach(stem IN ITEMS escalation links nodes offers permissions rotations silenced_host status)
    tocsin_upgrade_test(${stem} test_${stem}.py)
endforeach()
