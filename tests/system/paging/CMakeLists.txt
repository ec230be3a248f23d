# The paging rules: which firings page, when they page, and what an answer covers.
tocsin_virtual_pytest(answered_alerts expired_events group_wait handback hidden_hosts hubs lasting_outages runs short_replies site_labels
    slow_edge stretched_cluster)
tocsin_pytest(common_failures hub_failover hub_features hub_permissions hub_windows)
set_tests_properties(system_handback system_runs system_hub_failover PROPERTIES COST 150)

# These cases mostly wait for standby or for a notification, so they are split into tests that run in parallel.
foreach(cases IN ITEMS gap dip host leaves)
    tocsin_virtual_pytest_part(firings_${cases} firings -k _${cases}_)
    set_tests_properties(system_firings_${cases} PROPERTIES COST 200)
endforeach()

# Incidents with more than one alert. The tests mostly wait for timers, so each file runs in parallel with the others.
file(GLOB files CONFIGURE_DEPENDS test_second_host_*.py)
foreach(file IN LISTS files)
    string(REGEX REPLACE ".*/test_(.*)\\.py$" "\\1" stem ${file})
    if(stem STREQUAL "second_host_reboot") # It shifts the kernel's clocks with a time namespace.
        tocsin_pytest(${stem})
    else()
        tocsin_virtual_pytest(${stem})
    endif()
    set_tests_properties(system_${stem} PROPERTIES TIMEOUT 2700 COST 300)
endforeach()
