# These libraries are built without sanitizers, because they are preloaded into both sanitized and unsanitized daemons.
add_library(crashvfs SHARED lib/crashvfs_preload.c ../lib/crash_vfs.c)
target_include_directories(crashvfs PRIVATE ${CMAKE_SOURCE_DIR})
target_compile_definitions(crashvfs PRIVATE _GNU_SOURCE)
target_compile_options(crashvfs PRIVATE -Wall -Wextra -Wshadow -fno-sanitize=all)
target_link_libraries(crashvfs PRIVATE PkgConfig::SQLITE Threads::Threads)
add_library(clock_shift SHARED lib/clock_shift.c)
target_compile_definitions(clock_shift PRIVATE _GNU_SOURCE)
target_compile_options(clock_shift PRIVATE -Wall -Wextra -Wshadow -fno-sanitize=all)
add_library(virtual_clock SHARED lib/virtual_clock.c) # Used by virtual_time.py.
target_compile_definitions(virtual_clock PRIVATE _GNU_SOURCE)
target_compile_options(virtual_clock PRIVATE -Wall -Wextra -Wshadow -Wno-unused-parameter -fno-sanitize=all)
target_link_libraries(virtual_clock PRIVATE Threads::Threads ${CMAKE_DL_LIBS})
add_executable(skip_idle lib/skip_idle.c)
add_library(skip_idle_preload SHARED lib/skip_idle_preload.c)
add_dependencies(skip_idle skip_idle_preload)
foreach(target IN ITEMS skip_idle skip_idle_preload)
    target_compile_definitions(${target} PRIVATE _GNU_SOURCE
        PRELOAD_LIBRARY="${CMAKE_CURRENT_BINARY_DIR}/libskip_idle_preload.so")
    target_compile_options(${target} PRIVATE -O2 -Wall -Wextra -Wshadow -fno-sanitize=all)
endforeach()
add_test(NAME system_skip_idle COMMAND skip_idle python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/lib/test_skip_idle.py)
set_tests_properties(system_skip_idle PROPERTIES LABELS "system;virtual" TIMEOUT 900)

add_executable(crashvfs_probe lib/crashvfs_probe.c)
target_compile_definitions(crashvfs_probe PRIVATE _GNU_SOURCE)
target_link_libraries(crashvfs_probe PRIVATE PkgConfig::SQLITE)
add_test(NAME system_crashvfs COMMAND crashvfs_probe $<TARGET_FILE:crashvfs>)
set_tests_properties(system_crashvfs PROPERTIES LABELS system TIMEOUT 60)

add_executable(quiet_week lib/quiet_week.c) # Used by test_monitoring.py.
target_link_libraries(quiet_week PRIVATE sim_lib)
add_executable(copy_history lib/copy_history.c)
target_link_libraries(copy_history PRIVATE global_io)

set(environment TOCSINCTL=$<TARGET_FILE:tocsinctl> PROGRAMS=${CMAKE_BINARY_DIR} CRASHVFS=$<TARGET_FILE:crashvfs>
    CLOCK_SHIFT=$<TARGET_FILE:clock_shift> FETCHED=${CMAKE_CURRENT_BINARY_DIR}/debian)

# The long tier runs larger forms of the tests, all with sanitizers, and six at a time.
set(timeout 900)
if("$ENV{TOCSIN_LONG}" STREQUAL "1")
    set(timeout 5400)
endif()

# Registers the pytest file test_<stem>.py of the current directory as the test system_<name>. Further arguments are passed to pytest.
function(tocsin_pytest_part name stem)
    add_test(NAME system_${name}
        COMMAND ${clock} python3 -B -m pytest -q -rs -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_${stem}.py ${ARGN})
    set_tests_properties(system_${name} PROPERTIES LABELS system TIMEOUT ${timeout} COST 100 ENVIRONMENT "${environment}")
endfunction()

# Registers the file test_<stem>.py as the test system_<stem>, for each given stem.
function(tocsin_pytest)
    foreach(stem IN LISTS ARGN)
        tocsin_pytest_part(${stem} ${stem})
    endforeach()
endfunction()

# The same two functions for the virtual clock of lib/skip_idle.c. README.md says which tests can use it.
function(tocsin_virtual_pytest_part name stem)
    set(clock ${TOCSIN_VIRTUAL_CLOCK})
    tocsin_pytest_part(${name} ${stem} ${ARGN})
    set_property(TEST system_${name} APPEND PROPERTY LABELS virtual)
endfunction()

function(tocsin_virtual_pytest)
    foreach(stem IN LISTS ARGN)
        tocsin_virtual_pytest_part(${stem} ${stem})
    endforeach()
endfunction()

# The same for tests that put daemons under load, and so run one at a time. The timeout allows for the long variant (TOCSIN_LONG=1).
function(tocsin_serial_pytest)
    foreach(stem IN LISTS ARGN)
        tocsin_virtual_pytest(${stem})
        set_tests_properties(system_${stem} PROPERTIES TIMEOUT 5400 RUN_SERIAL TRUE LABELS "system;serial")
    endforeach()
endfunction()

# New tests belong in the directory of their subject.
foreach(subject IN ITEMS access config failover history incidents migration monitoring notifications oncall operations paging people senders web)
    add_subdirectory(${subject})
endforeach()

# These files are listed in tests/tidy/exempt.txt, so they stay in this directory.
tocsin_virtual_pytest(daemon disk_full disk_slow durable generation global_mesh http2 identity injection life mail peers receiver_command
    receivers receivers_http shared_inhibition tocsinctl_am)
tocsin_pytest(check_config check_history manuals mesh_netns quickstart templates tocsinctl web)
tocsin_serial_pytest(kill mesh_hierarchy mesh_once power_failure)
set_tests_properties(system_mesh_netns PROPERTIES TIMEOUT 1800 COST 500 SKIP_REGULAR_EXPRESSION "network namespaces need root: ")
