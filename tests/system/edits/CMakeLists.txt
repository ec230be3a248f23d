tocsin_pytest(edits)
tocsin_pytest(ci_rollout)
