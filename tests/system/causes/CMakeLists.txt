tocsin_pytest(dead_switch)
set_tests_properties(system_dead_switch PROPERTIES TIMEOUT 1800) # The long form waits 5 minutes for a release.
