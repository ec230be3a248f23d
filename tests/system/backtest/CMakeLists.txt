tocsin_pytest(backtest)
tocsin_pytest(backtest_comparison)
tocsin_pytest(backtest_alertmanager)
set_property(TEST system_backtest_alertmanager APPEND PROPERTY ENVIRONMENT "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/compat")
