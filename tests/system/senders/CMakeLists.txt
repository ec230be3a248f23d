# Alerts from other sources: vendors' event APIs, emails, traps, heartbeats, and senders with wrong clocks.
tocsin_pytest(clocks heartbeats mail_events postfix sender_api sender_clients sender_incidents sender_quirks sender_zabbix trap_events
    trap_rules traps)

set(sdks ${CMAKE_CURRENT_BINARY_DIR}/sdks)
add_test(NAME system_sender_sdks_install COMMAND ${CMAKE_SOURCE_DIR}/tests/tidy/tools ${sdks} ${CMAKE_CURRENT_SOURCE_DIR}/requirements.txt)
set_tests_properties(system_sender_sdks_install PROPERTIES LABELS system TIMEOUT 900 COST 200 FIXTURES_SETUP sender_sdks)
set_tests_properties(system_sender_clients PROPERTIES FIXTURES_REQUIRED sender_sdks
    ENVIRONMENT_MODIFICATION "SDK_PYTHON=set:${sdks}/bin/python")
