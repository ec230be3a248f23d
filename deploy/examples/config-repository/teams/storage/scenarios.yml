scenarios:
  - name: a full disk pages the storage team first
    labels: {alertname: DiskFull, team: storage}
    time: 2026-01-06T03:00:00Z
    team: storage
    paged: [{user: bob, at: 0s}, {user: alice, within: 15m}]
