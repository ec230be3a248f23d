# Values for kube-prometheus-stack that replace Alertmanager with the edge. See docs/operate/prometheus-operator.md.
alertmanager:
  alertmanagerSpec:
    image: {registry: registry.example.org, repository: tocsin-edge, tag: 0.8.0}
    # The operator chooses the flags by this Alertmanager version. It sets POD_NAME only for v0.30.0 and later.
    version: v0.34.0
  # An edge cannot start with an invalid configuration, so draining machines must not evict the last running edge.
  podDisruptionBudget: {enabled: true, minAvailable: 1}
  serviceMonitor:
    relabelings: [{targetLabel: site, replacement: fra1}] # Differs in each cluster.
