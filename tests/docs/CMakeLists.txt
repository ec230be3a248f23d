foreach(stem IN ITEMS site examples commands navigation rules readme)
    add_test(NAME docs_${stem} COMMAND python3 -B -m pytest -q -rs -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_${stem}.py)
    set_tests_properties(docs_${stem} PROPERTIES LABELS docs TIMEOUT 600 PROCESSORS 2 ENVIRONMENT "TOCSINCTL=$<TARGET_FILE:tocsinctl>")
endforeach()
