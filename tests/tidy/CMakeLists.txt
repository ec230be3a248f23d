# Static checks of the source tree. tidy_can_fail runs the checks on deliberately broken sources to verify that each one detects
# its problem.
foreach(check IN ITEMS purity words unbuilt headers embed metrics runbooks bugs scripts)
    add_test(NAME tidy_${check}
        COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py ${check} --source ${CMAKE_SOURCE_DIR} --build ${CMAKE_BINARY_DIR})
    set_tests_properties(tidy_${check} PROPERTIES LABELS tidy TIMEOUT ${TOCSIN_IDLE_TIMEOUT} PROCESSORS 2)
endforeach()
add_test(NAME tidy_layers COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/layers.py --source ${CMAKE_SOURCE_DIR} --build ${CMAKE_BINARY_DIR})
add_test(NAME tidy_layers_can_fail COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_layers.py)
add_test(NAME tidy_shell COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/lint.py shell --source ${CMAKE_SOURCE_DIR})
add_test(NAME tidy_format COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/lint.py format --source ${CMAKE_SOURCE_DIR})
add_test(NAME tidy_lint_can_fail COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_lint.py)
set_tests_properties(tidy_layers tidy_layers_can_fail tidy_shell tidy_format tidy_lint_can_fail PROPERTIES
    LABELS tidy TIMEOUT ${TOCSIN_IDLE_TIMEOUT} PROCESSORS 2)
add_test(NAME tidy_endpoints COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/endpoints.py ${CMAKE_SOURCE_DIR})
add_test(NAME tidy_oracle COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/oracle.py ${CMAKE_SOURCE_DIR})
add_test(NAME tidy_decide COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/decide.py ${CMAKE_SOURCE_DIR})
add_test(NAME tidy_paths COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/paths.py ${CMAKE_SOURCE_DIR})
set_tests_properties(tidy_endpoints tidy_oracle tidy_decide tidy_paths PROPERTIES LABELS tidy TIMEOUT ${TOCSIN_IDLE_TIMEOUT})
add_test(NAME tidy_ansible COMMAND ansible-lint --nocolor --strict --project-dir . rollout.yml renew.yml back.yml roles/tocsin
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}/deploy/ansible)
set_tests_properties(tidy_ansible PROPERTIES LABELS tidy TIMEOUT ${TOCSIN_IDLE_TIMEOUT}
    ENVIRONMENT "LC_ALL=C.UTF-8;XDG_CACHE_HOME=${CMAKE_CURRENT_BINARY_DIR}/cache;ANSIBLE_HOME=${CMAKE_CURRENT_BINARY_DIR}/ansible")
add_test(NAME tidy_can_fail COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/test_tidy.py)
set_tests_properties(tidy_can_fail PROPERTIES LABELS tidy TIMEOUT ${TOCSIN_IDLE_TIMEOUT} PROCESSORS 2)
