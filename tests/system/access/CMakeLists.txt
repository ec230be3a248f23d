# Logins, roles, certificates and the audit log.
tocsin_pytest(audit cli_login file_kinds keycloak login_approval login_view logins openapi permission_matrix pki_renew public_paths
    quoted_text request_limits roles schedule_owners sender_throttle site_grants sso_browser sso_provider_faults web_login web_proxy)
set_tests_properties(system_openapi system_permission_matrix PROPERTIES COST 500)
