# The history, its copy in PostgreSQL, and the reports and explanations that are built from it.
tocsin_virtual_pytest(explain history hub_history reports)
tocsin_pytest(history_copies postgres postgres_operations postmortem)
set_tests_properties(system_reports PROPERTIES COST 500)
