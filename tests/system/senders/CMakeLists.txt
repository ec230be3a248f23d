# Alerts from other sources: vendors' event APIs, emails, traps, heartbeats, and senders with wrong clocks.
tocsin_virtual_pytest(clocks heartbeats mail_events sender_api sender_incidents sender_quirks trap_events)
tocsin_pytest(postfix sender_clients sender_zabbix trap_rules traps worst_bodies)
