# Backtests, imports from on-call services, and the cutover from Alertmanager.
tocsin_virtual_pytest(alertmanager_035 backtest_comparison daily_commands forward_receivers import_accounts missing_receivers
    rejected_credentials team_paths)
tocsin_pytest(backtest backtest_alertmanager backtest_csv backtest_html backtest_live backtest_servers central_cluster compare_pages cutover
    import_failures import_policies import_schedules import_schemas sender_setups)
set_property(TEST system_backtest_alertmanager APPEND PROPERTY ENVIRONMENT "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/compat")
