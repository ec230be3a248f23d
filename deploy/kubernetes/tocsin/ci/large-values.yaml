# Runs the edges of one site and the global nodes in the same cluster, and sets most of the available values.
image:
  tag: "0.8.0"
  digest: {edge: "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"}
  pullPolicy: Always
  pullSecrets: [{name: registry}]

commonLabels: {cost-center: "42"}
extraObjects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: storage-templates}, data: {team.tmpl: '{{ define "storage.title" }}Disks{{ end }}'}}
  - '{apiVersion: v1, kind: ConfigMap, metadata: {name: "{{ .Release.Name }}-owner"}, data: {team: sre}}'

federation:
  trustDomain: example.org
  issuer: {name: tocsin, kind: Issuer}
  caSecret: tocsin-roots

edge:
  replicas: 3
  site: fra1
  config:
    route:
      receiver: team-chat
      group_by: [alertname, service]
      routes: [{receiver: nobody, matchers: ['alertname="Watchdog"']}]
    receivers:
      - {name: nobody}
      - {name: team-chat, webhook_configs: [{url: "http://chat.example.org/alerts"}]}
    templates: [/etc/tocsin/*.tmpl]
  templates:
    team.tmpl: '{{ define "team.title" }}{{ .CommonLabels.alertname }}{{ end }}'
  federationConfig:
    forward: {matchers: ['severity=~"critical|page"']}
    share: {enabled: true}
    heartbeats:
      - {name: watchdog, matchers: ['alertname="Watchdog"'], every: 10m, wait_for_first: true}
    receivers:
      - {name: sms, webhook_configs: [{url: "http://modem.example.org/{{ .User.phone }}"}]}
    standby:
      steps:
        - {notify: [{schedule: sre, receiver: sms}], delay: 5m}
        - {notify: [{receiver: team-chat}], delay: 5m}
  webConfig:
    http_server_config: {headers: {X-Frame-Options: deny}}
  externalUrl: https://alerts.example.org/fra1
  args: [--data.retention=240h, --log.format=json]
  resources: {requests: {cpu: 500m, memory: 1Gi}, limits: {memory: 4Gi}}
  persistence: {size: 20Gi, storageClass: fast, annotations: {example.org/backup: daily}}
  backups: {enabled: true, schedule: "@daily", keep: 7, size: 100Gi, storageClass: slow}
  antiAffinity: required
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms: [{matchExpressions: [{key: example.org/spot, operator: DoesNotExist}]}]
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app.kubernetes.io/name: tocsin-global}}}
  serviceAccount: {create: true, annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::111122223333:role/tocsin"}}
  terminationGracePeriodSeconds: 60
  service: {type: LoadBalancer, annotations: {example.org/scope: internal}}
  networkPolicy:
    from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
  nodeSelector: {kubernetes.io/os: linux}
  tolerations: [{key: monitoring, operator: Exists, effect: NoSchedule}]
  priorityClassName: system-cluster-critical
  podAnnotations: {example.org/owner: sre}
  podLabels: {team: sre}
  podSecurityContext: {runAsUser: 1000, runAsGroup: null}
  securityContext: {privileged: false}
  env: [{name: TZ, value: Europe/Berlin}]
  envFrom: [{secretRef: {name: proxy}}]
  volumes: [{name: extra, secret: {secretName: receivers}}]
  volumeMounts: [{name: extra, mountPath: /etc/receivers, readOnly: true}]

globalNode:
  enabled: true
  replicas: 3
  names: [g1, g2, g3]
  clusterSecret: tocsin-cluster
  backups: {enabled: true}
  serviceAccount: {name: paging, automount: true}
  config:
    receivers:
      - {name: sre-pager, webhook_configs: [{url: "http://pager.example.org/sre"}]}
      - {name: backup-pager, webhook_configs: [{url: "http://pager.example.org/backup"}]}
    users:
      - {name: bob, contacts: {phone: "+491715550100"}, notify: [{receiver: sre-pager}]}
    schedules:
      - {name: sre, time_zone: UTC, layers: [{users: [bob]}]}
    rosters:
      - {sites: ["*"], schedules: [sre], contacts: [phone]}
    teams:
      - {name: root, escalation_policy: default, roles: {primary: sre-pager}}
      - {name: storage, owns: ['team="storage"'], delegate: teams/storage/team.yml}
    escalation_policies:
      - {name: default, steps: [{notify: [{role: primary}], delay: 10m}, {notify: [{receiver: backup-pager}], delay: 10m}], repeat: 5}
    shift_notices: {reminder: 1h, handover: true, daily: "10:00"}
    outage_alarm: {enabled: true}
    access:
      accounts: [ann, prometheus]
      grants: [{role: admin, team: root, users: [ann]}]
  directories:
    teams/storage:
      files:
        team.yml: |
          team: storage
          escalation_policy: default
      configMaps: [storage-templates]
      secrets: [storage-secrets]
  webConfig:
    basic_auth_users:
      ann: $2y$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy
      prometheus: $2y$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy
  externalUrl: https://tocsin.example.org
  ingress:
    enabled: true
    className: public
    annotations: {cert-manager.io/cluster-issuer: public}
    tls: [{hosts: [tocsin.example.org], secretName: tocsin-ingress}]
  servicePerNode: {type: LoadBalancer, annotations: {example.org/scope: public}}
  networkPolicy:
    federationFrom: [{ipBlock: {cidr: 192.0.2.0/24}}]

serviceMonitor:
  enabled: true
  labels: {release: prometheus}
  interval: 30s
  edgeAuth: {username: {name: scrape, key: username}, password: {name: scrape, key: password}}
  edgeTlsConfig: {serverName: alerts.example.org, ca: {secret: {name: scrape, key: ca.crt}}}
  globalAuth: {username: {name: scrape, key: username}, password: {name: scrape, key: password}}
  globalTlsConfig:
    serverName: tocsin.example.org
    ca: {secret: {name: scrape, key: ca.crt}}
    cert: {secret: {name: scrape, key: tls.crt}}
    keySecret: {name: scrape, key: tls.key}

prometheusRule:
  enabled: true
  labels: {release: prometheus}
  runbooks: https://git.example.org/ops/tocsin/docs/operate

dashboards:
  enabled: true
  annotations: {grafana_folder: Alerting}
