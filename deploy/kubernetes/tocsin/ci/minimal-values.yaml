# Runs one edge as a standalone Alertmanager. It has no persistent volume, so it loses its data when the pod is replaced.
edge:
  replicas: 1
  persistence: {enabled: false}
  resources: {}
  antiAffinity: none
  disruptionBudget: false
  networkPolicy: {enabled: false}
