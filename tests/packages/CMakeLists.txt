# test_packages.py installs the packages on minimal Debian systems, and only runs with TOCSIN_LONG=1. test_installed.py checks the
# installed files, and needs no such system.
foreach(stem IN ITEMS installed packages)
    add_test(NAME system_${stem}
        COMMAND python3 -B -m pytest -q -rs -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_${stem}.py)
    set_tests_properties(system_${stem} PROPERTIES LABELS system TIMEOUT 7200 COST 100 ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR}")
endforeach()
