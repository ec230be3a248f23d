# Values for kube-prometheus-stack that return the edges' silences to Alertmanager.
# Use them instead of edge.yaml, federation.yaml and logins.yaml.
alertmanager:
  alertmanagerSpec:
    initContainers:
      - name: tocsin-export
        image: registry.example.org/tocsin-edge:0.8.0
        command: [/usr/bin/tocsinctl, export-alertmanager, --move, /alertmanager, /alertmanager]
        securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
        volumeMounts:
          # If your volumeClaimTemplate has a name, use that name here.
          - {name: alertmanager-kube-prometheus-stack-alertmanager-db, mountPath: /alertmanager, subPath: alertmanager-db}
