# Configuration files, their reloads, and the commands that preview them.
tocsin_virtual_pytest(config_agreement followed_files hub_setup team_files)
tocsin_pytest(config_schema plan simulate time_zone_notes)
set_tests_properties(system_simulate PROPERTIES TIMEOUT 5400)
