# Backtests, imports from on-call services, and the cutover from Alertmanager.
tocsin_pytest(alertmanager_035 backtest backtest_alertmanager backtest_comparison backtest_csv backtest_html backtest_live backtest_servers
    central_cluster compare_pages cutover daily_commands forward_receivers import_accounts import_failures import_policies import_schedules
    import_schemas missing_receivers rejected_credentials sender_setups team_paths)
set_property(TEST system_backtest_alertmanager APPEND PROPERTY ENVIRONMENT "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/compat")
