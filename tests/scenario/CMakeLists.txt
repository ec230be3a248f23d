# Each text file in this directory is one test.
add_executable(scenario scenario.c)
target_link_libraries(scenario PRIVATE sim_lib)
file(GLOB scenarios CONFIGURE_DEPENDS *.txt)
list(FILTER scenarios EXCLUDE REGEX "CMakeLists")
foreach(file IN LISTS scenarios)
    get_filename_component(name ${file} NAME_WE)
    add_test(NAME scenario_${name} COMMAND scenario ${file})
    set_tests_properties(scenario_${name} PROPERTIES LABELS scenario TIMEOUT ${TOCSIN_IDLE_TIMEOUT} PROCESSORS 2)
endforeach()

# A simulated week takes too long under sanitizers, so only the release build runs it.
add_executable(support_week support_week.c)
target_link_libraries(support_week PRIVATE sim_lib)
if(CMAKE_BUILD_TYPE STREQUAL "Release")
    add_test(NAME sim_support_week COMMAND support_week)
    set_tests_properties(sim_support_week PROPERTIES LABELS sim TIMEOUT ${TOCSIN_IDLE_TIMEOUT} PROCESSORS 2)
endif()

add_executable(promises_driver promises/driver.c)
target_link_libraries(promises_driver PRIVATE sim_lib)
if(CMAKE_BUILD_TYPE STREQUAL "Release")
    add_dependencies(scenario promises_driver) # The quick tier builds only the target `scenario`.
    add_test(NAME scenario_promises COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/promises)
    set_tests_properties(scenario_promises PROPERTIES LABELS scenario TIMEOUT ${TOCSIN_IDLE_TIMEOUT} PROCESSORS 2
        ENVIRONMENT "PROMISES_DRIVER=$<TARGET_FILE:promises_driver>")
endif()
