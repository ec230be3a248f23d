# The simulator links the production cores, but not the I/O layer.
file(GLOB sim_sources CONFIGURE_DEPENDS *.c checks/*.c workloads/*.c oracle/*.c combined/*.c twins/*.c)
list(FILTER sim_sources EXCLUDE REGEX "/main\\.c$")
add_library(sim_lib STATIC ${sim_sources})
target_link_libraries(sim_lib PUBLIC edge_core global_core)
add_executable(sim main.c)
target_link_libraries(sim PRIVATE sim_lib)

# The release build includes the planted bugs. The files that the patches change are compiled from patched copies. The linker sees these
# objects before the libraries, so it does not use the originals.
if(CMAKE_BUILD_TYPE STREQUAL "Release")
    target_compile_definitions(sim PRIVATE TOCSIN_BUGS)
    file(GLOB patches CONFIGURE_DEPENDS bugs/*.patch)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${patches}) # The patches determine which files are copied.
    foreach(patch IN LISTS patches)
        file(STRINGS ${patch} changed REGEX "^\\+\\+\\+ b/")
        list(APPEND originals ${changed})
    endforeach()
    list(REMOVE_DUPLICATES originals)
    list(TRANSFORM originals REPLACE "^\\+\\+\\+ b/" "")
    set(copies ${originals})
    list(TRANSFORM copies PREPEND ${CMAKE_CURRENT_BINARY_DIR}/planted/)
    list(TRANSFORM originals PREPEND ${CMAKE_SOURCE_DIR}/)
    add_custom_command(OUTPUT ${copies} DEPENDS ${originals} ${patches} bugs/plant
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/bugs/plant ${CMAKE_CURRENT_BINARY_DIR}/planted VERBATIM)
    set_source_files_properties(${copies} PROPERTIES COMPILE_OPTIONS "-include;${CMAKE_CURRENT_SOURCE_DIR}/bugs.h")
    target_sources(sim PRIVATE ${copies})
endif()

# A seed takes seven times as long under sanitizers, so those builds run only the first six seeds, which cover the main variants that
# `seed %` selects in the sources. The release build runs 16 seeds, which cover all variants. TOCSIN_LONG=1 in cmake's environment
# selects more seeds.
set(seeds 6)
set(optimised 16)
set(without_faults 4)
set(repeated 1)
set(cuts 40)
set(verdicts 60)
if("$ENV{TOCSIN_LONG}" STREQUAL "1")
    set(seeds 500)
    set(optimised 64)
    set(without_faults 16)
    set(repeated 4)
    set(cuts 1000)
    set(verdicts 2000)
endif()
# Arguments with which no planted bug would be tested must be rejected.
add_test(NAME sim_unknown_bug COMMAND sim --bug nobody)
add_test(NAME sim_without_jobs COMMAND sim --bugs --jobs 0)
set_tests_properties(sim_unknown_bug PROPERTIES LABELS sim PASS_REGULAR_EXPRESSION "no planted bug is called nobody")
set_tests_properties(sim_without_jobs PROPERTIES LABELS sim PASS_REGULAR_EXPRESSION "usage: sim")

if(CMAKE_BUILD_TYPE STREQUAL "Release")
    add_test(NAME sim_bugs COMMAND sim --bugs --jobs 2)
    add_test(NAME sim_seeds_optimised COMMAND sim --seeds ${optimised} --jobs 2)
    # Some checks apply only after minutes without a late packet, which is rare in runs with faults.
    add_test(NAME sim_without_faults COMMAND sim --seeds ${without_faults} --no-faults --jobs 2)
    add_test(NAME sim_cuts COMMAND sim --cuts --seeds ${cuts} --jobs 2)
    # A global node with a wrong clock hears of a step before it receives the alert.
    add_test(NAME sim_step_before_alert COMMAND sim --cuts --seed 272)
    # One edge's notification omits a resolved alert, while another edge waits to send that alert as firing.
    add_test(NAME sim_alert_left_out_by_peer COMMAND sim --no-faults --seed 95)
    # Seed 173 covers the journal before a grant of paging duty. In the others, a wrong clock meets a restart or standby.
    foreach(seed 173 432 518 817 952)
        add_test(NAME sim_cuts_${seed} COMMAND sim --cuts --seed ${seed})
        set_tests_properties(sim_cuts_${seed} PROPERTIES LABELS sim TIMEOUT ${TOCSIN_IDLE_TIMEOUT})
    endforeach()
    add_test(NAME sim_verdicts COMMAND sim --verdicts --seeds ${verdicts} --jobs 2)
    add_test(NAME sim_same_seed_same_digest COMMAND sim --first 1001 --seeds ${repeated} --jobs 2 --twice)
    set_tests_properties(sim_bugs sim_seeds_optimised sim_cuts sim_verdicts
        sim_step_before_alert sim_alert_left_out_by_peer sim_without_faults sim_same_seed_same_digest PROPERTIES LABELS sim TIMEOUT ${TOCSIN_IDLE_TIMEOUT} PROCESSORS 4)

    add_test(NAME sim_oracle COMMAND sim --oracle --seeds 120 --jobs 2 --coverage)
    add_test(NAME sim_oracle_realistic COMMAND sim --oracle --realistic --promise --seeds 120 --jobs 2)
    add_test(NAME sim_small_worlds COMMAND sim --oracle --no-faults --small --seeds 200 --jobs 2)
    set_tests_properties(sim_oracle sim_oracle_realistic sim_small_worlds PROPERTIES
        LABELS sim TIMEOUT ${TOCSIN_IDLE_TIMEOUT} PROCESSORS 4)
    if("$ENV{TOCSIN_LONG}" STREQUAL "1")
        # At most 0.3% of the runs may fail. An unnamed firing or a lost acknowledgement always fails the test.
        add_test(NAME sim_failure_rate COMMAND sim --oracle --first 7000001 --seeds 10000 --tolerate 30 --jobs 2)
        set_tests_properties(sim_failure_rate PROPERTIES LABELS sim TIMEOUT 43200 PROCESSORS 4)
    endif()
    add_test(NAME sim_safety_net_pages COMMAND sim --oracle --promise --trace --bug first_page_dropped
        --timeline ${CMAKE_CURRENT_SOURCE_DIR}/timelines/long_first_step.txt)
    set_tests_properties(sim_safety_net_pages PROPERTIES LABELS sim TIMEOUT ${TOCSIN_IDLE_TIMEOUT}
        PASS_REGULAR_EXPRESSION "sends rita a text for alarm:not_paged:1\n.*Named.safety_net")
    file(GLOB timelines CONFIGURE_DEPENDS timelines/*.txt)
    foreach(timeline IN LISTS timelines)
        get_filename_component(name ${timeline} NAME_WE)
        add_test(NAME sim_oracle_${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/timelines/check $<TARGET_FILE:sim> ${timeline})
        set_tests_properties(sim_oracle_${name} PROPERTIES LABELS sim TIMEOUT ${TOCSIN_IDLE_TIMEOUT} PROCESSORS 2)
    endforeach()
else()
    add_test(NAME sim_oracle COMMAND sim --oracle --seed 10)
    set_tests_properties(sim_oracle PROPERTIES LABELS sim TIMEOUT 600 PROCESSORS 2)
    add_test(NAME sim_seeds COMMAND sim --seeds ${seeds} --jobs 2)
    add_test(NAME sim_without_faults COMMAND sim --first 2001 --seeds 1 --no-faults)
    set_tests_properties(sim_seeds sim_without_faults PROPERTIES LABELS sim TIMEOUT 7200 PROCESSORS 2)
    set_tests_properties(sim_seeds PROPERTIES PROCESSORS 4)
    # A quick sample of the paging modes, which tests/run --changed always runs.
    add_test(NAME sim_few_seeds COMMAND sh -ec "$0 --cuts --seeds 2; $0 --oracle --seeds 2" $<TARGET_FILE:sim>)
    set_tests_properties(sim_few_seeds PROPERTIES LABELS sim TIMEOUT 600 PROCESSORS 2)
endif()
