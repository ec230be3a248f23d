# The organization that the examples in docs/guarantees/promises.md describe. All other settings have their defaults.
global:
  access: {}
  receivers:
    - name: sms
      twilio_configs:
        - api_url: http://twilio
          account_sid: AC00000000000000000000000000000000
          secret: simulated-token
          from: "+14155550100"
          to: "{{ .User.phone }}"
          answer_url: https://tocsin.example.org/api/v1/twilio
  users:
    - {name: alice, contacts: {phone: "+14155550101"}, notify: [{receiver: sms}]}
    - {name: bob, contacts: {phone: "+14155550102"}, notify: [{receiver: sms}]}
    - {name: carol, contacts: {phone: "+14155550103"}, notify: [{receiver: sms}]}
    - {name: dave, contacts: {phone: "+14155550104"}, notify: [{receiver: sms}]}
    - {name: erin, contacts: {phone: "+14155550105"}, notify: [{receiver: sms}]}
  schedules:
    - {name: storage-oncall, time_zone: UTC, layers: [{users: [alice]}]}
  escalation_policies:
    - {name: standard, steps: [{notify: [{role: primary}], delay: 5m}, {notify: [{role: secondary}], delay: 10m}]}
    - {name: root, steps: [{notify: [{role: primary}], delay: 10m}]}
  teams:
    - {name: root, escalation_policy: root, roles: {primary: carol}, members: [carol]}
    - name: storage
      owns: ['team="storage"']
      escalation_policy: standard
      roles: {primary: storage-oncall, secondary: bob}
      members: [alice, bob]
    - {name: network, owns: ['team="network"'], roles: {primary: dave}, members: [dave]}
federation:
  receivers:
    - name: sms-erin
      twilio_configs:
        - api_url: http://twilio
          account_sid: AC00000000000000000000000000000000
          secret: simulated-token
          from: "+14155550100"
          to: "+14155550105"
  standby: {steps: [{notify: [{user: erin, receiver: sms-erin}], delay: 5m}]}
alertmanager:
  inhibit_rules: []
