# Actions on incidents, inhibition, storms, and outages across teams.
tocsin_pytest(dead_switch global_inhibition incident_acts incident_pages manual_incidents outage_web reassigned_silences silenced_source
    standby_notice storm true_answers)
set_tests_properties(system_dead_switch PROPERTIES TIMEOUT 1800) # The long form waits 5 minutes for a release.
