tocsin_pytest(profiles)
