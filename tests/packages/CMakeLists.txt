# The tests with the lock install tocsin on minimal Debian systems, and only run with TOCSIN_LONG=1. The other tests check the installed
# files, the security ratings of the systemd units, the files that the Ansible role renders, tocsin-takeover and the archive
# build's checks.
foreach(stem IN ITEMS installed units packages ansible ansible_months ansible_files takeover takeover_command archives archive_checks
        latest_release toolchain)
    add_test(NAME system_${stem}
        COMMAND python3 -B -m pytest -q -rs -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_${stem}.py)
    set_tests_properties(system_${stem} PROPERTIES LABELS system TIMEOUT 7200 COST 100
        ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/debian")
endforeach()
set_tests_properties(system_packages system_ansible system_ansible_months system_takeover system_takeover_command system_archives
    system_latest_release PROPERTIES RESOURCE_LOCK drill)

add_library(host_clock SHARED ../system/lib/clock_shift.c time_from_clock.c)
target_compile_definitions(host_clock PRIVATE _GNU_SOURCE)
target_compile_options(host_clock PRIVATE -Wall -Wextra -Wshadow -fno-sanitize=all)
