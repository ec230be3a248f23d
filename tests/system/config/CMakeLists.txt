# Configuration files, their reloads, and the commands that preview them.
tocsin_pytest(config_agreement config_schema followed_files hub_setup plan simulate team_files time_zone_notes)
set_tests_properties(system_simulate PROPERTIES TIMEOUT 5400)
