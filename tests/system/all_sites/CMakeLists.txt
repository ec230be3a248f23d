tocsin_pytest(all_sites)
tocsin_pytest(site_grants)
tocsin_pytest(site_views)
