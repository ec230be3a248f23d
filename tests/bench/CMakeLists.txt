# Built with everything so that they stay whole. loadgen and mesh are run by tests/bench/run, mesh by tests/system as well, the others
# by hand (release build).
add_executable(bench_loadgen loadgen.c http.c)
target_link_libraries(bench_loadgen PRIVATE base Threads::Threads)
add_executable(bench_mesh mesh.c http.c)
target_link_libraries(bench_mesh PRIVATE base Threads::Threads)
add_executable(bench_mute mute.c)
target_link_libraries(bench_mute PRIVATE core)
add_executable(bench_route route.c)
target_link_libraries(bench_route PRIVATE core)
add_executable(bench_template template.c)
target_link_libraries(bench_template PRIVATE core)

# Instructions do not depend on what else the machine does, so a test can compare them; valgrind and sanitizers exclude each other.
add_executable(bench_counted counted.c)
target_link_libraries(bench_counted PRIVATE edge_core io)
if(CMAKE_BUILD_TYPE STREQUAL "Release")
    add_test(NAME bench_counts COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/count $<TARGET_FILE:bench_counted>)
    set_tests_properties(bench_counts PROPERTIES LABELS bench TIMEOUT 900 SKIP_RETURN_CODE 77 PROCESSORS 2)
endif()

add_executable(bench_scale scale.c scale_net.c)
target_link_libraries(bench_scale PRIVATE edge_core global_core)

add_executable(bench_global global.c hierarchy.c)
target_link_libraries(bench_global PRIVATE global_core)

# Does the work for one alert grow with what is there already? Not a matter of time: the blocks of code that run are counted, in a
# global core that gcc compiles once more for it, without sanitizers.
if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND NOT CMAKE_BUILD_TYPE STREQUAL "Release")
    get_target_property(sources global_core SOURCES)
    add_library(global_core_counted STATIC ${sources})
    set_source_files_properties(${sources} PROPERTIES COMPILE_OPTIONS "-fno-sanitize=all;-fsanitize-coverage=trace-pc")
    target_link_libraries(global_core_counted PUBLIC core)
    add_executable(bench_global_counted global.c hierarchy.c)
    target_link_libraries(bench_global_counted PRIVATE global_core_counted)
    add_dependencies(unit_tests bench_global_counted)
    add_test(NAME global_growth COMMAND bench_global_counted --growth)
    set_tests_properties(global_growth PROPERTIES LABELS unit TIMEOUT 600 PROCESSORS 2)
endif()
