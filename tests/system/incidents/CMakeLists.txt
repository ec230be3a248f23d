# Actions on incidents, inhibition, storms, and outages across teams.
tocsin_virtual_pytest(global_inhibition incident_acts incident_pages manual_incidents silenced_source standby_notice storm)
tocsin_pytest(dead_switch fleet_week reassigned_silences outage_web true_answers)
set_tests_properties(system_dead_switch PROPERTIES TIMEOUT 1800) # The long form waits 5 minutes for a release.
set_tests_properties(system_fleet_week PROPERTIES TIMEOUT 5400) # The long form runs through every hour of the week.
