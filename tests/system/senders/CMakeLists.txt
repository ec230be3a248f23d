# Alerts from other sources: vendors' event APIs, emails, traps, heartbeats, and senders with wrong clocks.
tocsin_pytest(clocks heartbeats mail_events postfix sender_api sender_clients sender_incidents sender_quirks sender_zabbix trap_events
    trap_rules traps)
