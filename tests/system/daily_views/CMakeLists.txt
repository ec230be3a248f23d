tocsin_pytest(daily_views)
