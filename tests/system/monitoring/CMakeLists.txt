# Status checks, alarms and alerting rules about tocsin itself, and the checks of the test harness.
tocsin_virtual_pytest(blocked_udp forwarded_alarms full_disk_reports planted_failures)
tocsin_pytest(monitoring outages status watch)
set_tests_properties(system_monitoring system_watch PROPERTIES TIMEOUT 5400)
set_tests_properties(system_outages PROPERTIES COST 500)
