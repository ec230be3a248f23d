# Compatibility tests, which run tocsin against third-party software from Debian packages and against third-party test data.
add_executable(config_probe config_probe.c)
target_link_libraries(config_probe PRIVATE core)
add_test(NAME compat_config_conformance
    COMMAND python3 -B -m pytest -q -rs -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_config_conformance.py)
set_tests_properties(compat_config_conformance PROPERTIES LABELS compat TIMEOUT 900
    ENVIRONMENT "TOCSINCTL=$<TARGET_FILE:tocsinctl>;CONFIG_PROBE=$<TARGET_FILE:config_probe>")

add_test(NAME compat_prometheus
    COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_prometheus.py
        ${CMAKE_CURRENT_SOURCE_DIR}/test_prometheus_clocks.py)
set_tests_properties(compat_prometheus PROPERTIES LABELS compat TIMEOUT 900
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/debian")

add_test(NAME compat_prometheus_pair
    COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_prometheus_pair.py)
set_tests_properties(compat_prometheus_pair PROPERTIES LABELS compat TIMEOUT 1200 COST 500
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/debian")

add_test(NAME compat_slow_edges
    COMMAND python3 -B -m pytest -q -s -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_slow_edges.py)
set_tests_properties(compat_slow_edges PROPERTIES LABELS compat TIMEOUT 2400 COST 500
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/debian;CLOCK_SHIFT=$<TARGET_FILE:clock_shift>")

add_test(NAME compat_senders
    COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/senders/test_senders.py)
set_tests_properties(compat_senders PROPERTIES LABELS compat TIMEOUT 3600
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/debian")

add_test(NAME compat_heartbeats
    COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_heartbeats.py)
set_tests_properties(compat_heartbeats PROPERTIES LABELS compat TIMEOUT 900
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/debian")

add_test(NAME compat_events
    COMMAND python3 -B -m pytest -q -rs -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_events.py)
set_tests_properties(compat_events PROPERTIES LABELS compat TIMEOUT 900 ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR}")

add_executable(compat_template_conformance test_template_conformance.c)
target_link_libraries(compat_template_conformance PRIVATE test_lib io)
add_test(NAME compat_template_conformance COMMAND compat_template_conformance)
set_tests_properties(compat_template_conformance PROPERTIES LABELS compat TIMEOUT 900)

add_executable(compat_gossip_records test_gossip_records.c)
target_link_libraries(compat_gossip_records PRIVATE test_lib core)
add_test(NAME compat_gossip_records COMMAND compat_gossip_records)
set_tests_properties(compat_gossip_records PROPERTIES LABELS compat TIMEOUT 900)

add_test(NAME compat_import
    COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_import.py)
set_tests_properties(compat_import PROPERTIES LABELS compat TIMEOUT 900
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/debian")

add_test(NAME compat_cluster
    COMMAND python3 -B -m pytest -q -s -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_cluster.py)
set_tests_properties(compat_cluster PROPERTIES LABELS compat TIMEOUT 1200
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/debian")

add_test(NAME compat_told COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_told.py)
set_tests_properties(compat_told PROPERTIES LABELS compat TIMEOUT 60)

add_test(NAME compat_rolling
    COMMAND python3 -B -m pytest -q -s -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_rolling.py)
set_tests_properties(compat_rolling PROPERTIES LABELS compat TIMEOUT 3600
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/debian")

add_test(NAME compat_differential
    COMMAND python3 -B -m pytest -q -s -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_differential.py)
set_tests_properties(compat_differential PROPERTIES LABELS compat TIMEOUT 900
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/debian")

add_test(NAME compat_receivers_compare
    COMMAND python3 -B -m pytest -q -s -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_receivers_compare.py)
set_tests_properties(compat_receivers_compare PROPERTIES LABELS compat TIMEOUT 900
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/debian")

add_test(NAME compat_forward_receivers
    COMMAND python3 -B -m pytest -q -s -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_forward_receivers.py)
set_tests_properties(compat_forward_receivers PROPERTIES LABELS compat TIMEOUT 900
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/debian")

add_test(NAME compat_blackbox
    COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_blackbox.py)
set_tests_properties(compat_blackbox PROPERTIES LABELS compat TIMEOUT 900 ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR}")

add_test(NAME compat_operator
    COMMAND python3 -B -m pytest -q -rs -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_operator.py)
set_tests_properties(compat_operator PROPERTIES LABELS compat TIMEOUT 900
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/operator")

add_test(NAME compat_chart
    COMMAND python3 -B -m pytest -q -rs -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_chart.py)
set_tests_properties(compat_chart PROPERTIES LABELS compat TIMEOUT 3600
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/chart")

add_test(NAME compat_amtool
    COMMAND python3 -B -m pytest -q -rs -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_amtool.py)
set_tests_properties(compat_amtool PROPERTIES LABELS compat TIMEOUT 900
    ENVIRONMENT "TOCSINCTL=$<TARGET_FILE:tocsinctl>;PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/debian")

add_test(NAME compat_global_silences
    COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_global_silences.py)
set_tests_properties(compat_global_silences PROPERTIES LABELS compat TIMEOUT 900
    ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR};FETCHED=${CMAKE_BINARY_DIR}/tests/compat/debian")

add_executable(schedule_probe schedule_probe.c)
target_link_libraries(schedule_probe PRIVATE global_core io)
add_test(NAME compat_schedules
    COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_schedules.py)
set_tests_properties(compat_schedules PROPERTIES LABELS compat TIMEOUT 300 PROCESSORS 2
    ENVIRONMENT "SCHEDULE_PROBE=$<TARGET_FILE:schedule_probe>")

add_executable(cron_probe cron_probe.c)
target_link_libraries(cron_probe PRIVATE core io)
add_test(NAME compat_cron COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_cron.py)
set_tests_properties(compat_cron PROPERTIES LABELS compat TIMEOUT 900 PROCESSORS 2 ENVIRONMENT "CRON_PROBE=$<TARGET_FILE:cron_probe>")

add_executable(compat_gossip_conformance test_gossip_conformance.c)
target_link_libraries(compat_gossip_conformance PRIVATE test_lib core)
add_test(NAME compat_gossip_conformance COMMAND compat_gossip_conformance)
set_tests_properties(compat_gossip_conformance PROPERTIES LABELS compat TIMEOUT 900)

# These tests need a directory of conformance data. If it is missing, ctest reports them as skipped.
set_tests_properties(compat_template_conformance compat_gossip_records compat_gossip_conformance
                     PROPERTIES SKIP_REGULAR_EXPRESSION "SKIPPED TEST")

# These tests mostly wait, so they start early.
set_tests_properties(compat_prometheus compat_heartbeats compat_import compat_cluster compat_rolling compat_differential compat_amtool compat_global_silences
                     compat_receivers_compare compat_senders PROPERTIES COST 500)
set_tests_properties(compat_amtool PROPERTIES PROCESSORS 2)
# An Alertmanager repeats a notification if it gets no CPU time for its peer timeout, so no other test may run at the same time.
set_tests_properties(compat_rolling PROPERTIES RUN_SERIAL TRUE LABELS "compat;serial")
