# Values for tocsin's own chart that add the global tier beside kube-prometheus-stack.
image: {registry: registry.example.org}
federation:
  trustDomain: example.org
  issuer: {name: tocsin-ca, kind: Issuer}
edge: {enabled: false}
globalNode:
  enabled: true
  externalUrl: https://tocsin.example.org
  clusterSecret: tocsin-cluster
  servicePerNode: {type: ClusterIP} # Gives the edges addresses that survive an upgrade.
  config:
    receivers:
      - {name: sre-pager, webhook_configs: [{url: "https://pager.example.org/sre"}]}
    users: [{name: alice, notify: [{receiver: sre-pager}]}]
    teams:
      - {name: root, members: [alice], escalation_policy: default, roles: {primary: alice}}
    escalation_policies:
      - {name: default, steps: [{notify: [{role: primary}], delay: 10m}]}
    shift_notices: {daily: "10:00"} # Each day, list the answered alerts that are still firing.
    access:
      accounts: [grafana, reloader] # The logins at the edges that do not belong to people.
      grants: [{role: admin, team: root, users: [alice]}]
  webConfig:
    basic_auth_users:
      alice: PASSWORD_HASH # From tocsinctl hash-password.

# The stack's Prometheus selects only the objects that have its release label.
serviceMonitor: {enabled: true, labels: {release: kube-prometheus-stack}}
prometheusRule: {enabled: true, labels: {release: kube-prometheus-stack}}
dashboards: {enabled: true}
