# The history, its copy in PostgreSQL, and the reports and explanations that are built from it.
tocsin_pytest(explain history history_copies hub_history postgres postgres_operations postmortem reports)
set_tests_properties(system_reports PROPERTIES COST 500)
