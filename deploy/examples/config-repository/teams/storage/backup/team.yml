# The storage team delegates its backup alerts to this file, which can use the storage team's users and schedules.
team: backup
members: [erin]

users:
  - {name: erin, contacts: {pushover: erin-key}, notify: [{receiver: push}]}

heartbeats:
  - {name: nightly-backup, every: 25h, labels: {team: storage, service: backup}}

escalation_policies:
  - name: backup
    steps:
      - {notify: [{user: erin}], delay: 10m}
      - {notify: [{schedule: storage-oncall}], delay: 10m}

escalation_policy: backup
