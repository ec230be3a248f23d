# Sending pages through each service, digests, and the replies and buttons that answer them.
tocsin_virtual_pytest(button_settings chat_buttons confirmations digests gateway_contacts gateway_texts page_life page_texts
    pagerduty_acks phone receivers_limits slack_followups slow_receivers socket_mode web_identity)
tocsin_pytest(digests_scale drill gateway_reports idle_connections kannel moving_names ntfy xoauth2)
set_tests_properties(system_digests PROPERTIES COST 500)
if(TOCSIN_SANITIZE) # The largest digests would outlast even a full lease, so only the release build runs the case with two nodes.
    set_property(TEST system_digests_scale APPEND PROPERTY ENVIRONMENT "PYTEST_ADDOPTS=-k 'not TwoGlobalNodes'")
endif()
