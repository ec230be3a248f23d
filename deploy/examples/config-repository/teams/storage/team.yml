team: storage
members: [bob, carol, dave]

users:
  - {name: bob, contacts: {pushover: bob-key}, notify: [{receiver: push}]}
  - {name: carol, contacts: {pushover: carol-key}, notify: [{receiver: push}]}
  - {name: dave, contacts: {pushover: dave-key}, notify: [{receiver: push}]}

schedules:
  - name: storage-oncall
    time_zone: UTC
    layers:
      - users: [bob, carol, dave]
        start: 2026-01-05 09:00
        every: 1w

teams:
  - {name: backup, owns: ['service="backup"'], delegate: backup/team.yml}

roles: {primary: storage-oncall}
escalation_policy: default
