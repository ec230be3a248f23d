# The web interface, including the view of all sites.
tocsin_virtual_pytest(all_sites)
tocsin_pytest(alert_search audit_and_reports daily_views digest_web edge_web frame hub_views incident incident_subjects link_page list
    many_alerts outage_views password_forms people_forms schedule_views site_views storm_views web_files web_links web_presence web_teams
    web_views)
set_tests_properties(system_incident PROPERTIES TIMEOUT 1800 COST 200) # Its browser needs minutes on a busy machine.
set_tests_properties(system_web_views PROPERTIES TIMEOUT 5400 COST 500)
