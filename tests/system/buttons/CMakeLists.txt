tocsin_pytest(ntfy)
tocsin_pytest(button_settings)
