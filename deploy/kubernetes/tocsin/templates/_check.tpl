{{/* Checks the rules that values.schema.json cannot express. */}}
{{- define "tocsin.check" -}}
{{- $v := .Values }}
{{- if not (or $v.edge.enabled $v.globalNode.enabled $v.prometheusRule.enabled) }}
{{- fail "nothing to install; set edge.enabled, globalNode.enabled or prometheusRule.enabled to true" }}
{{- end }}
{{- if and $v.edge.enabled $v.edge.site }}
{{- if not $v.federation.trustDomain }}
{{- fail "federation.trustDomain is required when edge.site is set" }}
{{- end }}
{{- if not (or $v.edge.globals $v.globalNode.enabled) }}
{{- fail "edge.site is set, but there are no global nodes; list them in edge.globals, or set globalNode.enabled to true" }}
{{- end }}
{{- end }}
{{- range $tier := list "edge" "global" }}
{{- if and (index $v.serviceMonitor (printf "%sAuth" $tier)) (index $v.serviceMonitor (printf "%sToken" $tier)) }}
{{- fail (printf "serviceMonitor.%sAuth and serviceMonitor.%sToken are both set; remove one of them" $tier $tier) }}
{{- end }}
{{- end }}
{{- range $key := list "edge" "globalNode" }}
{{- if and ((index $v $key).backups).enabled (not (index $v $key).persistence.enabled) }}
{{- fail (printf "%s.backups requires a persistent volume; set %s.persistence.enabled to true" $key $key) }}
{{- end }}
{{- $account := (index $v $key).serviceAccount | default dict }}
{{- if and $account.annotations (not $account.create) }}
{{- fail (printf "%s.serviceAccount.annotations requires create: true; to use an existing account, annotate it yourself" $key) }}
{{- end }}
{{- end }}
{{- if $v.globalNode.enabled }}
{{- if not $v.federation.trustDomain }}
{{- fail "federation.trustDomain is required when globalNode.enabled is true" }}
{{- end }}
{{- if not (or $v.globalNode.config $v.globalNode.configSecret) }}
{{- fail "global nodes require teams, escalation policies and receivers; define them in globalNode.config or globalNode.configSecret" }}
{{- end }}
{{- if and (gt (int $v.globalNode.replicas) 1) (not $v.globalNode.clusterSecret) }}
{{- fail "globalNode.clusterSecret is required for more than one global node; set it to the name of a Secret that contains cluster.key" }}
{{- end }}
{{- if ($v.globalNode.cluster).peers }}
{{- include "tocsin.checkPeers" $v }}
{{- else if ($v.globalNode.cluster).advertiseAddress }}
{{- fail "globalNode.cluster.advertiseAddress requires globalNode.cluster.peers; list the addresses of all global nodes" }}
{{- end }}
{{- if and $v.globalNode.names (ne (len $v.globalNode.names) (int $v.globalNode.replicas)) }}
{{- fail (printf "globalNode.names must have one name per replica (names: %d, replicas: %d)" (len $v.globalNode.names) (int $v.globalNode.replicas)) }}
{{- end }}
{{- end }}
{{- end }}

{{/* The defaults describe only this release, so a global tier that spans several releases must replace them. */}}
{{- define "tocsin.checkPeers" -}}
{{- $g := .globalNode }}
{{- if ne (int $g.replicas) 1 }}
{{- fail "globalNode.cluster.peers requires globalNode.replicas: 1; install a separate release for each global node" }}
{{- end }}
{{- if not $g.names }}
{{- fail "globalNode.cluster.peers requires globalNode.names; give this node a name that no other release uses" }}
{{- end }}
{{- if not $g.cluster.advertiseAddress }}
{{- fail "globalNode.cluster.peers requires globalNode.cluster.advertiseAddress; set it to the IP:PORT at which the peers reach this node" }}
{{- end }}
{{- if not $g.clusterSecret }}
{{- fail "globalNode.cluster.peers requires globalNode.clusterSecret; use the same cluster.key in every release" }}
{{- end }}
{{- if not (or $g.configSecret $g.config.globals) }}
{{- fail "globalNode.cluster.peers requires globalNode.config.globals; list the global nodes of all releases" }}
{{- end }}
{{- if and $g.networkPolicy.enabled (not $g.cluster.from) }}
{{- fail "the NetworkPolicy would block globalNode.cluster.peers; list their source addresses in globalNode.cluster.from" }}
{{- end }}
{{- $edgeGlobals := or .edge.globals (.edge.federationConfig.uplink).globals }}
{{- if and .edge.enabled .edge.site (not $edgeGlobals) }}
{{- fail "globalNode.cluster.peers requires edge.globals; list the global nodes of all releases, in the same order at every site" }}
{{- end }}
{{- end }}
