# Tests upgrades from and downgrades to the released commits. The executables of the latest release are built from git, once per
# machine. TOCSIN_LONG=1 adds the older releases.
add_test(NAME upgrade_build COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/released.py)
set_tests_properties(upgrade_build PROPERTIES LABELS upgrade TIMEOUT ${TOCSIN_IDLE_TIMEOUT} FIXTURES_SETUP released SKIP_RETURN_CODE 77
                     PROCESSORS 4 COST 1000)

function(tocsin_upgrade_test name file)
    add_test(NAME upgrade_${name} COMMAND ${clock} python3 -B -m pytest -q -rs -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/${file} ${ARGN})
    set_tests_properties(upgrade_${name} PROPERTIES LABELS "upgrade;virtual" TIMEOUT 3600 COST 600 FIXTURES_REQUIRED released
        ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR}")
endfunction()

add_test(NAME upgrade_stores COMMAND python3 -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_stores.py)
set_tests_properties(upgrade_stores PROPERTIES LABELS upgrade TIMEOUT 900 COST 100 ENVIRONMENT "PROGRAMS=${CMAKE_BINARY_DIR}")

# These two have their own clock, from virtual_time.py.
tocsin_upgrade_test(attachments test_attachments.py)
tocsin_upgrade_test(hubs test_hubs.py)

set(clock ${TOCSIN_VIRTUAL_CLOCK})
tocsin_upgrade_test(offers test_offers.py)
tocsin_upgrade_test(sharing test_sharing.py)
tocsin_upgrade_test(downgrade test_downgrade.py)
tocsin_upgrade_test(edits test_edits.py)
tocsin_upgrade_test(people test_people.py)
tocsin_upgrade_test(rotations test_rotations.py)
tocsin_upgrade_test(job_failures test_job_failures.py)
tocsin_upgrade_test(status test_status.py)
tocsin_upgrade_test(roster_steps test_roster_steps.py)
tocsin_upgrade_test(permissions test_permissions.py)
tocsin_upgrade_test(manual_incidents test_manual_incidents.py)
# Most cases of test_digests.py wait for a lease to expire, so they are split into two tests that run in parallel.
tocsin_upgrade_test(digests test_digests.py -k "not the_release_sends")
tocsin_upgrade_test(digests_failover test_digests.py -k the_release_sends)
tocsin_upgrade_test(links test_links.py -k "not rollback")
tocsin_upgrade_test(links_rollback test_links.py -k rollback)
tocsin_upgrade_test(nodes test_nodes.py)
tocsin_upgrade_test(escalation test_escalation.py)
tocsin_upgrade_test(silenced_host_peer test_silenced_host.py -k global_peer)
tocsin_upgrade_test(silenced_host_standby test_silenced_host.py -k standby)
tocsin_upgrade_test(silenced_host test_silenced_host.py -k "not global_peer and not standby")
