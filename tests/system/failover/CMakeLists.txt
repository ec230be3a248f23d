# Crashes, partitions, standby, and nodes that return after a long time.
tocsin_virtual_pytest(fast_failover global_page_records incident_limit isolated_edge lone_global partitions relay standby_page_records
    storage_failover)
tocsin_pytest(check_people cuts rosters standby)
tocsin_serial_pytest(mesh_ends people)
set_tests_properties(system_cuts PROPERTIES TIMEOUT 1800 SKIP_REGULAR_EXPRESSION "network namespaces need root: ")
set_tests_properties(system_isolated_edge system_relay PROPERTIES COST 150)
set_tests_properties(system_partitions PROPERTIES COST 200)
set_tests_properties(system_rosters PROPERTIES TIMEOUT 1800 COST 150)

# The cases mostly wait for clusters to settle, so they run in parallel.
foreach(selection IN ITEMS one_day one_week two_months "not revives")
    string(REPLACE "not revives" "others" name "time_away_${selection}")
    tocsin_virtual_pytest_part(${name} time_away -k ${selection})
    set_tests_properties(system_${name} PROPERTIES TIMEOUT 2700)
endforeach()
