# Each directory holds one kind of test, and its name is the ctest label. See README.md.
#
# PROCESSORS limits how many tests run at a time: a CPU-bound test counts as 2, and a test that mostly waits counts as 1 (the default).
# Tests with a higher COST start earlier, so that short tests can fill the gaps that waiting tests leave.
add_custom_target(unit_tests)
set_property(DIRECTORY PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_SOURCE_DIR}/environment.cmake)
# tests/run runs the tests that need only CPU time at low priority, so they may have to wait for all other tests.
set(TOCSIN_IDLE_TIMEOUT 4500)
set(TOCSIN_VIRTUAL_CLOCK $<TARGET_FILE:skip_idle>) # Goes before a test's command.
if("$ENV{TOCSIN_LONG}" STREQUAL "1")
    set(TOCSIN_VIRTUAL_CLOCK "") # The long tier also tests the kernel's timers.
    set(TOCSIN_IDLE_TIMEOUT 86400)
endif()

add_subdirectory(bench)
add_link_options(${TOCSIN_FAST_LINKER}) # The benchmarks above are linked like the programs.
add_subdirectory(sim)

# A release build works without cmocka, so that users who only want the binaries need not install it.
pkg_check_modules(CMOCKA IMPORTED_TARGET cmocka)
if(NOT CMOCKA_FOUND)
    if(NOT CMAKE_BUILD_TYPE STREQUAL "Release")
        message(FATAL_ERROR "cmocka is missing: install libcmocka-dev, or run tests/run, which does")
    endif()
    message(STATUS "no cmocka (libcmocka-dev): only the simulator and the benchmarks can be built")
    return()
endif()

add_library(test_lib STATIC)
file(GLOB test_lib_sources CONFIGURE_DEPENDS lib/*.c)
list(FILTER test_lib_sources EXCLUDE REGEX "/(test_client|crash_vfs|store_bench)\\.c$")
target_sources(test_lib PRIVATE ${test_lib_sources})
target_link_libraries(test_lib PUBLIC base PkgConfig::CMOCKA)

# A separate library, because tests of the core must not link SQLite or io.
add_library(store_test_lib STATIC lib/test_client.c lib/crash_vfs.c lib/store_bench.c)
target_link_libraries(store_test_lib PUBLIC test_lib io)

# tests/unit/global/incidents/paging/test_pages.c becomes the program and the test unit_global_incidents_paging_test_pages. The target unit_global
# builds all tests below tests/unit/global, and unit_tests builds every unit test.
function(tocsin_unit_tests directory)
    add_custom_target(unit_${directory})
    add_dependencies(unit_tests unit_${directory})
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} unit/${directory}/test_*.c)
    foreach(source IN LISTS sources)
        string(REGEX REPLACE "\\.c$" "" target ${source})
        string(REPLACE "/" "_" target ${target})
        add_executable(${target} ${source})
        add_dependencies(unit_${directory} ${target})
        target_link_libraries(${target} PRIVATE test_lib ${ARGN})
        # Optimizing a test's own code takes longer than running it, and so does linking the libraries' debug information.
        if(CMAKE_BUILD_TYPE STREQUAL "Release")
            set_source_files_properties(${source} PROPERTIES COMPILE_OPTIONS "-O0;-g0;-U_FORTIFY_SOURCE")
            target_link_options(${target} PRIVATE LINKER:--strip-debug)
        endif()
        add_test(NAME ${target} COMMAND ${target})
        set_tests_properties(${target} PROPERTIES LABELS unit TIMEOUT ${TOCSIN_IDLE_TIMEOUT} PROCESSORS 2)
    endforeach()
endfunction()

tocsin_unit_tests(base base)
tocsin_unit_tests(core core)
tocsin_unit_tests(edge edge_core)
tocsin_unit_tests(global global_core)
target_link_libraries(unit_global_views_sharing_test_snapshots PRIVATE edge_core)
tocsin_unit_tests(io store_test_lib)
tocsin_unit_tests(global_io global_io)
target_sources(unit_global_io_test_history_lines PRIVATE ${CMAKE_SOURCE_DIR}/global/history_lines.c)
target_link_options(unit_global_io_test_postgres_export PRIVATE -Wl,--wrap=write)
tocsin_unit_tests(daemon daemon)
tocsin_unit_tests(cli cli)

foreach(kind IN ITEMS tidy scenario sim/gossip sim/attachments sim/hubs compat system packages upgrade docs)
    add_subdirectory(${kind})
endforeach()
if(NOT CMAKE_BUILD_TYPE STREQUAL "Release")
    add_subdirectory(fuzz)
endif()

# Everything except the unit tests.
add_custom_target(test_programs)
add_dependencies(test_programs tocsin-edge tocsin-global tocsinctl)
get_property(directories DIRECTORY PROPERTY SUBDIRECTORIES)
foreach(directory IN LISTS directories)
    get_property(targets DIRECTORY ${directory} PROPERTY BUILDSYSTEM_TARGETS)
    if(targets)
        add_dependencies(test_programs ${targets})
    endif()
endforeach()
