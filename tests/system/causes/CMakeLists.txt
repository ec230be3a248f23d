tocsin_pytest(dead_switch)
