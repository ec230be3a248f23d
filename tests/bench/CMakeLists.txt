# The benchmarks are part of the default build so that they keep compiling. tests/bench/run runs loadgen and mesh, and
# tests/system also uses mesh. Run the other benchmarks manually from a release build.
add_executable(bench_loadgen loadgen.c http.c)
target_link_libraries(bench_loadgen PRIVATE base Threads::Threads)
add_executable(bench_mesh mesh.c http.c)
target_link_libraries(bench_mesh PRIVATE base Threads::Threads)
add_executable(bench_mute mute.c)
target_link_libraries(bench_mute PRIVATE core)
add_executable(bench_route route.c)
target_link_libraries(bench_route PRIVATE core)

add_test(NAME bench_loads COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/loads/test_generators.py)
set_tests_properties(bench_loads PROPERTIES LABELS unit TIMEOUT ${TOCSIN_IDLE_TIMEOUT})

# Instruction counts do not depend on the load of the machine, so a test can compare them with expected values. The test only runs
# in release builds, because valgrind does not work with sanitizers.
add_executable(bench_counted counted.c)
target_link_libraries(bench_counted PRIVATE edge_core io)
if(CMAKE_BUILD_TYPE STREQUAL "Release")
    add_test(NAME bench_counts COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/count $<TARGET_FILE:bench_counted>)
    set_tests_properties(bench_counts PROPERTIES LABELS bench TIMEOUT ${TOCSIN_IDLE_TIMEOUT} SKIP_RETURN_CODE 77 PROCESSORS 2)
    add_test(NAME bench_incident_growth COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/incident_growth --only-if-long $<TARGET_FILE:tocsinctl>)
    set_tests_properties(bench_incident_growth PROPERTIES LABELS bench TIMEOUT ${TOCSIN_IDLE_TIMEOUT} SKIP_RETURN_CODE 77 PROCESSORS 2)
endif()

add_executable(bench_scale scale.c scale_net.c)
target_link_libraries(bench_scale PRIVATE edge_core global_core)
add_dependencies(unit_tests bench_scale)
add_test(NAME traffic_growth COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/traffic_growth.py $<TARGET_FILE:bench_scale>)
add_test(NAME roster_traffic COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/roster_traffic.py $<TARGET_FILE:bench_scale> 5)
set_tests_properties(traffic_growth roster_traffic PROPERTIES LABELS unit TIMEOUT ${TOCSIN_IDLE_TIMEOUT})

add_executable(bench_global global.c hierarchy.c past.c virtual_node.c)
target_link_libraries(bench_global PRIVATE global_core)
if(CMAKE_BUILD_TYPE STREQUAL "Release")
    add_test(NAME bench_override_growth COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tenfold $<TARGET_FILE:bench_global> shifts 90)
    set_tests_properties(bench_override_growth PROPERTIES LABELS bench TIMEOUT ${TOCSIN_IDLE_TIMEOUT} PROCESSORS 2)
endif()

# Checks that the cost of processing one alert does not grow with the amount of existing state. The test counts executed basic
# blocks instead of measuring time, so gcc compiles a second copy of global_core with coverage tracing and without sanitizers.
if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND NOT CMAKE_BUILD_TYPE STREQUAL "Release" AND "$ENV{TOCSIN_LONG}" STREQUAL "1")
    get_target_property(sources global_core SOURCES)
    add_library(global_core_counted STATIC ${sources})
    set_source_files_properties(${sources} PROPERTIES COMPILE_OPTIONS "-fno-sanitize=all;-fsanitize-coverage=trace-pc")
    target_link_libraries(global_core_counted PUBLIC core ${CJOSE} PkgConfig::LZ4)
    add_executable(bench_global_counted global.c hierarchy.c past.c virtual_node.c)
    target_link_libraries(bench_global_counted PRIVATE global_core_counted)
    add_dependencies(unit_tests bench_global_counted)
    add_test(NAME global_growth COMMAND bench_global_counted --growth)
    set_tests_properties(global_growth PROPERTIES LABELS unit TIMEOUT ${TOCSIN_IDLE_TIMEOUT} PROCESSORS 2)
endif()
