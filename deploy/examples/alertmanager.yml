# Example configuration for an edge, in Alertmanager's format. Install it as /etc/tocsin/alertmanager.yml.
# Check the file:            tocsinctl check-config alertmanager.yml
# Send a test notification:  tocsinctl receivers test team-chat --config.file=alertmanager.yml --send
route:
  receiver: team-chat
  group_by: [alertname, service]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 4h

# Suppress a warning while the same alert is firing as critical.
inhibit_rules:
  - source_matchers: ['severity="critical"']
    target_matchers: ['severity="warning"']
    equal: [alertname, service]

receivers:
  - name: team-chat
    webhook_configs:
      - url: https://chat.example.org/alerts
