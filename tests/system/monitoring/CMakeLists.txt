# Status checks, alarms and alerting rules about tocsin itself, and the checks of the test harness.
tocsin_pytest(forwarded_alarms full_disk_reports monitoring outages planted_failures status watch)
set_tests_properties(system_monitoring system_watch PROPERTIES TIMEOUT 5400)
set_tests_properties(system_outages PROPERTIES COST 500)
