# Incidents with more than one alert. The tests mostly wait for timers, so each file runs in parallel with the others.
file(GLOB files CONFIGURE_DEPENDS test_*.py)
foreach(file IN LISTS files)
    string(REGEX REPLACE ".*/test_(.*)\\.py$" "system_second_host_\\1" name ${file})
    add_test(NAME ${name} COMMAND python3 -B -m pytest -q -rs -p no:cacheprovider ${file})
    set_tests_properties(${name} PROPERTIES LABELS system TIMEOUT 2700 COST 300
        ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};TOCSINCTL=$<TARGET_FILE:tocsinctl>")
endforeach()
