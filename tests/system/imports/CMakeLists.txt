tocsin_pytest(import_schedules)
tocsin_pytest(import_accounts)
tocsin_pytest(import_failures)
tocsin_pytest(import_schemas)
set_tests_properties(system_import_schedules system_import_failures PROPERTIES TIMEOUT 5400) # For TOCSIN_LONG=1.
