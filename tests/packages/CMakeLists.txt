# test_packages.py and test_ansible.py install the packages on minimal Debian systems, and only run with TOCSIN_LONG=1. The other tests
# check the installed files and the files that the Ansible role renders, and need no such system.
foreach(stem IN ITEMS installed packages ansible ansible_files)
    add_test(NAME system_${stem}
        COMMAND python3 -B -m pytest -q -rs -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_${stem}.py)
    set_tests_properties(system_${stem} PROPERTIES LABELS system TIMEOUT 7200 COST 100 ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR}")
endforeach()
set_tests_properties(system_packages system_ansible PROPERTIES RESOURCE_LOCK drill)
