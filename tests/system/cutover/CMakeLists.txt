tocsin_pytest(cutover)
tocsin_pytest(forward_receivers)
tocsin_pytest(team_paths)
