# Default values for the tocsin chart. See docs/operate/kubernetes.md for examples. Unknown values are rejected.
image:
  # Registry that contains the tocsin-edge and tocsin-global images. Build the images with deploy/image.
  registry: registry.example.org
  # Image tag. Defaults to the chart's appVersion.
  tag: ""
  # Digests that pin the two images, such as sha256:4f53... A digest takes precedence over the tag.
  digest: {edge: "", global: ""}
  pullPolicy: IfNotPresent
  pullSecrets: []

# Labels for the chart's objects and pods. They are not added to selectors, volume claims or extraObjects.
commonLabels: {}
# Additional manifests. A map is installed unchanged, and a string is rendered as a Helm template.
extraObjects: []
# Before each upgrade, runs `tocsinctl check-config` on the new configuration in a Job. If it finds an error, Helm changes nothing.
checkConfig: true

# Mutual TLS between the edges and the global nodes.
federation:
  # Trust domain in all certificates, such as example.org. Required if you set edge.site or enable the global nodes.
  trustDomain: ""
  # cert-manager issuer for the certificates, such as {name: tocsin, kind: Issuer}.
  # If you leave it empty, create a Secret named POD-federation for each pod.
  issuer: {}
  # Name of an existing Secret whose ca.crt contains the trusted root CAs. Defaults to each pod's POD-federation Secret.
  caSecret: ""
  # Set to true if the POD-federation Secrets also contain a revocation list named ca.crl.
  revocationList: false

edge:
  enabled: true
  replicas: 2
  # Contents of alertmanager.yml. The default configuration sends no notifications.
  config:
    route: {receiver: nobody}
    receivers: [{name: nobody}]
  # Name of an existing Secret that contains alertmanager.yml and any templates. If set, config and templates are ignored.
  configSecret: ""
  # Notification templates, as a map from file name to contents. The files are mounted in /etc/tocsin.
  templates: {}
  # Name of this site. Set it to forward critical alerts to the global nodes. If empty, the edges run as a standalone Alertmanager cluster.
  site: ""
  # Global nodes to connect to, as a list of {name, url}. Defaults to the global nodes of this release.
  globals: []
  # Additional settings for the federation file, such as standby. This example pages the on-call engineer, and then a fixed recipient:
  #   standby: {steps: [{notify: [{schedule: sre, receiver: sms}]}, {notify: [{receiver: desk}]}]}
  # It needs this entry in globalNode.config:
  #   rosters: [{sites: ["*"], schedules: [sre], contacts: [phone]}]
  # To make this site a hub, which receives the alerts of other sites (see docs/operate/hubs.md), add:
  #   reports_for: {label: datacenter, sites: [ams1, lon1]}
  #   heartbeats: [{name: watchdog, matchers: ['alertname="Watchdog"'], wait_for_first: true, per_site: true}]
  # First permit these sites in globalNode.config of every release:
  #   hubs: [{site: fra1, reports_for: [ams1, lon1]}]
  federationConfig: {}
  # Contents of web.yml, which configures TLS and authentication for the web interface and the API.
  webConfig: {}
  # URL at which users reach the edges. It is used for links in notifications.
  externalUrl: ""
  # Additional command-line flags.
  args: []
  resources: {requests: {cpu: 100m, memory: 128Mi}}
  persistence: {enabled: true, size: 4Gi, storageClass: "", annotations: {}}
  # Gives each pod a second volume, and a CronJob that backs up the pod to it. The volume must have space for keep + 2 backups.
  # Kubernetes cannot add a volume claim to an existing StatefulSet, so read the guide before you enable this in an existing release.
  backups: {enabled: false, schedule: "17 * * * *", keep: 48, size: 20Gi, storageClass: ""}
  # Whether the pods are scheduled on different machines. One of: preferred, required, none.
  antiAffinity: preferred
  # Affinity rules of the pods. They apply in addition to antiAffinity.
  affinity: {}
  terminationGracePeriodSeconds: 30
  # With several replicas, how long a new pod runs before it is ready, so that clients learn its address before the next pod stops.
  # The default covers a DNS cache of 30 seconds plus the 30-second refresh interval of Prometheus.
  readinessDelaySeconds: 75
  service: {type: ClusterIP, annotations: {}}
  # Publishes the host and path of externalUrl. Set hosts to use other host names. Require a login in webConfig first.
  ingress: {enabled: false, className: "", annotations: {}, hosts: [], tls: []}
  # Creates a PodDisruptionBudget that allows only one pod to be evicted at a time.
  disruptionBudget: true
  # Creates a NetworkPolicy that opens the cluster port only to the other edges. Set "from" to also restrict the web port.
  networkPolicy: {enabled: true, from: [], federationFrom: []}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}
  # Service account of the pods, for example for an AWS role. Set create to true, or name an existing account.
  # tocsin does not use the Kubernetes API, so set automount only if an injected sidecar needs the account's token.
  serviceAccount: {create: false, name: "", annotations: {}, automount: false}
  # Security contexts of the pod and the container. Set a key to null to remove it, for example if your platform assigns the IDs.
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
  env: []
  envFrom: []
  volumes: []
  volumeMounts: []

# Values without a comment have the same meaning as in the edge section.
globalNode:
  enabled: false
  replicas: 2
  # Names of the global nodes, one per replica. They must match the certificates, and they default to the pod names.
  names: []
  # Contents of global.yml. The chart adds the globals and cluster sections if you omit them.
  # Include an access section, such as: {accounts: [alice], grants: [{role: admin, team: root, users: [alice]}]}
  config: {}
  # Name of an existing Secret that contains global.yml and any templates. If set, config and templates are ignored.
  configSecret: ""
  templates: {}
  # Directories below /etc/tocsin for team files and user files, as a map from a path such as teams/storage to its contents:
  #   files: a map from file name to contents
  #   configMaps, secrets: names of existing objects whose keys become files. A missing object does not prevent a pod from starting.
  directories: {}
  # Name of an existing Secret that contains cluster.key, which all global nodes share. Required for more than one global node.
  clusterSecret: ""
  # Joins the global nodes of other releases, usually in other Kubernetes clusters. Each release must have one replica.
  cluster:
    # The HOST:PORT of the cluster port of every global node.
    peers: []
    # The IP:PORT at which the peers reach this node, which is usually port 9194 of its load balancer.
    advertiseAddress: ""
    # Sources that the NetworkPolicy admits to the cluster port, such as [{ipBlock: {cidr: 10.0.0.0/14}}].
    from: []
  webConfig: {}
  externalUrl: ""
  args: []
  # This memory request is enough for the default limits on alerts and incidents. Use `tocsinctl capacity` to estimate your needs.
  resources: {requests: {cpu: 100m, memory: 1Gi}}
  persistence: {enabled: true, size: 8Gi, storageClass: "", annotations: {}}
  backups: {enabled: false, schedule: "47 * * * *", keep: 48, size: 40Gi, storageClass: ""}
  antiAffinity: preferred
  affinity: {}
  terminationGracePeriodSeconds: 30
  # The default covers the DNS cache plus a retry by the edges. Keep it different from the edges' delay, because paging pauses for about
  # 30 seconds if the paging node and the first edge stop at the same moment.
  readinessDelaySeconds: 50
  service: {type: ClusterIP, annotations: {}}
  ingress: {enabled: false, className: "", annotations: {}, hosts: [], tls: []}
  # Set a type, such as LoadBalancer, to create one Service per global node. Edges at other sites connect to these Services.
  # They also publish the cluster port if cluster.peers is set. Set publishWeb to false to publish only the ports that other nodes need.
  servicePerNode: {type: "", annotations: {}, publishWeb: true}
  disruptionBudget: true
  # Set "from" to restrict the web port, and "federationFrom" to restrict the port that edges connect to.
  networkPolicy: {enabled: true, from: [], federationFrom: []}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}
  serviceAccount: {create: false, name: "", annotations: {}, automount: false}
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
  env: []
  envFrom: []
  volumes: []
  volumeMounts: []

# Creates ServiceMonitors so that Prometheus Operator scrapes the pods. If a tier requires a login and you set no token, password or
# client certificate for it, the chart generates credentials.
serviceMonitor:
  enabled: false
  labels: {}
  interval: ""
  # Your own metrics tokens, as the {name, key} of a Secret. globalToken is required with globalNode.configSecret or globalNode.cluster.
  edgeToken: {}
  globalToken: {}
  # The basicAuth settings for scraping the edges with a password.
  edgeAuth: {}
  # The tlsConfig settings for scraping the edges. Required if edge.webConfig enables TLS.
  edgeTlsConfig: {}
  # The basicAuth and tlsConfig settings for scraping the global nodes. List the login under access.accounts in globalNode.config.
  globalAuth: {}
  globalTlsConfig: {}

# Creates a PrometheusRule with the alerting rules that monitor tocsin itself.
prometheusRule:
  enabled: false
  labels: {}
  # URL at which you publish the directory docs/operate. It is used for the runbook links in the alerts.
  runbooks: ""

# Creates a ConfigMap with the Grafana dashboards. Grafana's sidecar finds it by the label grafana_dashboard: "1".
dashboards:
  enabled: false
  labels: {}
  annotations: {}
