# Logins, roles, certificates and the audit log.
tocsin_virtual_pytest(audit cli_login file_kinds login_approval permission_matrix pki_renew quoted_text roles schedule_owners
    sender_throttle site_grants sso_provider_faults)
tocsin_pytest(keycloak login_view logins openapi public_paths request_limits sso_browser web_login web_proxy)
set_tests_properties(system_openapi system_permission_matrix PROPERTIES COST 500)
