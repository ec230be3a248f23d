tocsin_pytest(group_wait)
tocsin_pytest(common_failures)
set_property(TEST system_common_failures APPEND PROPERTY ENVIRONMENT "PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/../backtest_input")
