# Values for kube-prometheus-stack that connect the edges to the global tier. Use them together with edge.yaml.
alertmanager:
  alertmanagerSpec:
    # The links in standby pages use this URL.
    externalUrl: https://alerts.fra1.example.org # Differs in each cluster.
    # For another replica, add its Secret here and its Certificate below, and raise peers.expected.
    replicas: 2
    secrets:
      - tocsin-federation
      - tocsin-roots
      - alertmanager-kube-prometheus-stack-alertmanager-0-federation
      - alertmanager-kube-prometheus-stack-alertmanager-1-federation
    additionalArgs:
      - {name: federation.config, value: /etc/alertmanager/secrets/tocsin-federation/federation.yml}

# Helm evaluates templates in these objects, so write a notification template as {{`{{ .User.phone }}`}}.
extraManifests:
  - apiVersion: v1
    kind: Secret
    metadata: {name: tocsin-federation}
    stringData:
      federation.yml: |
        version: 1
        site: fra1 # Differs in each cluster.
        peers: {expected: 2}
        uplink:
          trust_domain: example.org
          tls:
            cert_file: /etc/alertmanager/secrets/${POD_NAME}-federation/tls.crt
            key_file: /etc/alertmanager/secrets/${POD_NAME}-federation/tls.key
            ca_file: /etc/alertmanager/secrets/tocsin-roots/ca.crt
          globals:
            - {name: tocsin-global-0, url: "https://tocsin-global-0.monitoring.svc:9195"}
            - {name: tocsin-global-1, url: "https://tocsin-global-1.monitoring.svc:9195"}
        # Shows the warnings and silences at the global tier.
        share: {enabled: true}
        heartbeats:
          - {name: watchdog, matchers: ['alertname="Watchdog"'], every: 10m, wait_for_first: true}
        receivers:
          - name: sms
            webhook_configs: [{url: "https://sms.fra1.example.org/{{`{{.User.phone}}`}}"}] # Differs in each cluster.
          - {name: standby-pager, webhook_configs: [{url: "https://pager.fra1.example.org/sre"}]} # Differs in each cluster.
        standby:
          steps:
            - {notify: [{receiver: sms, schedule: sre}], delay: 10m}
            - {notify: [{receiver: sms, roster_user: alice}], delay: 10m}
            - {notify: [{receiver: standby-pager}], delay: 10m}
  - apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: tocsin-e0, labels: {app.kubernetes.io/part-of: tocsin}}
    spec:
      secretName: alertmanager-kube-prometheus-stack-alertmanager-0-federation
      issuerRef: {name: tocsin-ca, kind: Issuer}
      commonName: e0
      uris: ["spiffe://example.org/site/fra1/edge/e0"] # Differs in each cluster.
      usages: [digital signature, client auth]
      privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
      duration: 2160h
      renewBefore: 960h # The edge warns 30 days before its certificate expires.
  - apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata: {name: tocsin-e1, labels: {app.kubernetes.io/part-of: tocsin}}
    spec:
      secretName: alertmanager-kube-prometheus-stack-alertmanager-1-federation
      issuerRef: {name: tocsin-ca, kind: Issuer}
      commonName: e1
      uris: ["spiffe://example.org/site/fra1/edge/e1"] # Differs in each cluster.
      usages: [digital signature, client auth]
      privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
      duration: 2160h
      renewBefore: 960h # The edge warns 30 days before its certificate expires.
