# The examples of global.yml in the manual can refer to anything that is defined here.
cluster: {secret_file: cluster.key}
receivers:
  - {name: email, email_configs: [{to: "{{ .User.email }}", from: tocsin@example.org, smarthost: "smtp.example.org:587"}]}
  - {name: sms, webhook_configs: [{url: "https://sms.example.org/"}]}
  - {name: call, webhook_configs: [{url: "https://call.example.org/"}]}
  - {name: push, webhook_configs: [{url: "https://push.example.org/"}]}
  - {name: team-chat, webhook_configs: [{url: "https://chat.example.org/"}]}
users:
  - {name: alice, contacts: {email: alice@example.org, phone: "+12025550101"}, notify: [{receiver: sms}]}
  - {name: bob, contacts: {email: bob@example.org, phone: "+12025550102"}, notify: [{receiver: sms}]}
  - {name: carol, contacts: {email: carol@example.org, phone: "+12025550103"}, notify: [{receiver: sms}]}
  - {name: dave, contacts: {email: dave@example.org, phone: "+12025550104"}, notify: [{receiver: sms}]}
schedules:
  - {name: sre, time_zone: UTC, layers: [{users: [alice]}]}
escalation_policies:
  - {name: default, steps: [{notify: [{role: primary}]}]}
teams:
  - {name: root, escalation_policy: default, roles: {primary: sre}}
