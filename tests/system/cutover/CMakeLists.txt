tocsin_pytest(cutover)
tocsin_pytest(forward_receivers)
tocsin_pytest(team_paths)
tocsin_pytest(rejected_credentials)
