tocsin_pytest(outage_views)
