tocsin_pytest(mail_events)
tocsin_pytest(postfix)
