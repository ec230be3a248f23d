# Values for tocsin's own chart that add the global tier beside kube-prometheus-stack.
image: {registry: registry.example.org}
federation:
  trustDomain: example.org
  issuer: {name: tocsin-ca, kind: Issuer}
  caSecret: tocsin-roots
edge: {enabled: false}
globalNode:
  enabled: true
  externalUrl: https://tocsin.example.org
  clusterSecret: tocsin-cluster
  backups: {enabled: true} # With SELinux, first read "Back up the nodes" in docs/operate/kubernetes.md.
  servicePerNode: {type: ClusterIP} # Gives the edges addresses that survive an upgrade.
  config:
    receivers:
      - {name: sre-pager, webhook_configs: [{url: "https://pager.example.org/{{.User.phone}}"}]}
    users:
      - {name: alice, contacts: {phone: "+491715550100"}, notify: [{receiver: sre-pager}]}
      - {name: bob, contacts: {phone: "+491715550101"}, notify: [{receiver: sre-pager}]}
    # To add someone without moving the current shift, use the editor,
    # or also set a future date in the layer, as in joins: {carol: "YYYY-MM-DD"}.
    schedules:
      - {name: sre, time_zone: UTC, layers: [{users: [alice, bob], start: "2026-01-05 09:00", every: 1w}]}
    teams:
      - {name: root, members: [alice, bob], escalation_policy: default, roles: {primary: sre}}
    escalation_policies:
      - name: default
        steps:
          - {notify: [{role: primary}], delay: 10m}
          - {notify: [{team: members}], delay: 10m}
        repeat: 2
    shift_notices: {reminder: 1h, handover: true, daily: "10:00"}
    editing: {users: true, schedules: true, teams: true, people: true, passwords: true}
    # For people who are added in the web interface.
    default_notify:
      - {receiver: sre-pager}
      - {receiver: sre-pager, urgency: low}
    profiles:
      contacts: [email, phone]
      visible_contacts: [email, phone]
      email_domains: []
      phone_prefixes: ["+49"]
    outage_alarm: {enabled: true}
    rosters:
      - {sites: ["*"], schedules: [sre], users: [alice], contacts: [phone]}
    access:
      accounts: [grafana, reloader] # The logins at the edges that do not belong to people.
      grants: [{role: admin, team: root, users: [alice]}]
  webConfig:
    basic_auth_users:
      alice: PASSWORD_HASH # From tocsinctl hash-password. Others get a link from tocsinctl users password-link.

# The stack's Prometheus selects only the objects that have its release label.
serviceMonitor: {enabled: true, labels: {release: kube-prometheus-stack}}
prometheusRule: {enabled: true, labels: {release: kube-prometheus-stack}}
dashboards: {enabled: true}
