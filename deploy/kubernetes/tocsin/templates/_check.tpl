{{/* Checks the rules that values.schema.json cannot express. */}}
{{- define "tocsin.check" -}}
{{- $v := .Values }}
{{- if not (or $v.edge.enabled $v.globalNode.enabled) }}
{{- fail "nothing to install; set edge.enabled or globalNode.enabled to true" }}
{{- end }}
{{- if and $v.edge.enabled $v.edge.site }}
{{- if not $v.federation.trustDomain }}
{{- fail "federation.trustDomain is required when edge.site is set" }}
{{- end }}
{{- if not (or $v.edge.globals $v.globalNode.enabled) }}
{{- fail "edge.site is set, but there are no global nodes; list them in edge.globals, or set globalNode.enabled to true" }}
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
{{- if and $v.globalNode.names (ne (len $v.globalNode.names) (int $v.globalNode.replicas)) }}
{{- fail (printf "globalNode.names must have one name per replica (names: %d, replicas: %d)" (len $v.globalNode.names) (int $v.globalNode.replicas)) }}
{{- end }}
{{- end }}
{{- end }}
