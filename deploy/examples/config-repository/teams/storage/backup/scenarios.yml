scenarios:
  - name: a failed backup pages erin before the storage team
    labels: {alertname: BackupFailed, team: storage, service: backup}
    time: 2026-01-06T03:00:00Z
    team: backup
    paged: [{user: erin, at: 0s}, {user: bob, at: 10m}]
