tocsin_pytest(postmortem)
