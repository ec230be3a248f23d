{{/* Most helpers take (dict "root" $ "tier" "edge" "v" .Values.edge), or the equivalent with "global" and .Values.globalNode. */}}
{{/* "helm upgrade --reuse-values" ignores the new values.yaml, so a value can be missing although that file has a default for it. */}}

{{- define "tocsin.fullname" -}}
{{- $name := .Release.Name }}
{{- if not (contains .Chart.Name $name) }}
{{- $name = printf "%s-%s" $name .Chart.Name }}
{{- end }}
{{- $name | trunc 40 | trimSuffix "-" }}
{{- end }}

{{/* The name of the StatefulSet. Its pods are named NAME-0, NAME-1 and so on. */}}
{{- define "tocsin.name" -}}
{{ include "tocsin.fullname" .root }}-{{ .tier }}
{{- end }}

{{- define "tocsin.selector" -}}
app.kubernetes.io/name: tocsin-{{ .tier }}
app.kubernetes.io/instance: {{ .root.Release.Name }}
{{- end }}

{{/* Takes (list $ LABELS...), and merges the maps with commonLabels. An earlier map takes precedence. */}}
{{- define "tocsin.withCommonLabels" -}}
{{- $labels := dict }}
{{- range $more := append (rest .) (first .).Values.commonLabels | reverse }}
{{- range $name, $value := $more }}
{{- $_ := set $labels $name $value }}
{{- end }}
{{- end }}
{{- toYaml $labels }}
{{- end }}

{{- define "tocsin.labels" -}}
{{- $chart := .root.Chart }}
{{- $own := dict "app.kubernetes.io/version" $chart.AppVersion "app.kubernetes.io/part-of" "tocsin"
    "app.kubernetes.io/managed-by" .root.Release.Service "helm.sh/chart" (printf "%s-%s" $chart.Name $chart.Version | replace "+" "_") }}
{{- include "tocsin.withCommonLabels" (list .root .labels (include "tocsin.selector" . | fromYaml) $own) }}
{{- end }}

{{- define "tocsin.image" -}}
{{- $image := .root.Values.image }}
{{- $image.registry }}/tocsin-{{ .tier }}:{{ $image.tag | default .root.Chart.AppVersion }}
{{- with dig "digest" .tier "" $image }}@{{ . }}{{ end }}
{{- end }}

{{- define "tocsin.port" -}}
{{ index (dict "edge-web" 9093 "edge-mesh" 9094 "global-web" 9193 "global-mesh" 9194 "global-federation" 9195) (join "-" .) }}
{{- end }}

{{/* Returns "true" if the pods need federation certificates, and "" otherwise. */}}
{{- define "tocsin.federated" -}}
{{- if or (eq .tier "global") .v.site }}true{{ end }}
{{- end }}

{{/* The names of this release's global nodes, as a YAML list. */}}
{{- define "tocsin.globalNames" -}}
{{- $name := include "tocsin.name" (dict "root" . "tier" "global") }}
{{- range $i := until (int .Values.globalNode.replicas) }}
- {{ if $.Values.globalNode.names }}{{ index $.Values.globalNode.names $i }}{{ else }}{{ $name }}-{{ $i }}{{ end }}
{{- end }}
{{- end }}

{{/* The name and URL of each global node in this release, for the given scheme and port. */}}
{{- define "tocsin.globals" -}}
{{- $name := include "tocsin.name" (dict "root" .root "tier" "global") }}
{{- range $i, $node := include "tocsin.globalNames" .root | fromYamlArray }}
- name: {{ $node }}
  url: {{ $.scheme }}://{{ $name }}-{{ $i }}.{{ $name }}-nodes.{{ $.root.Release.Namespace }}.svc:{{ include "tocsin.port" (list "global" $.port) }}
{{- end }}
{{- end }}

{{/* The prefix of all HTTP paths, taken from externalUrl. */}}
{{- define "tocsin.prefix" -}}
{{- with .v.externalUrl }}{{ (urlParse .).path | trimSuffix "/" }}{{ end }}
{{- end }}

{{- define "tocsin.scheme" -}}
{{- if hasKey .v.webConfig "tls_server_config" }}https{{ else }}http{{ end }}
{{- end }}

{{/* The name of the volume for a path in globalNode.directories. A path can contain characters that are invalid in a name. */}}
{{- define "tocsin.directoryVolume" -}}
dir-{{ sha256sum . | trunc 12 }}
{{- end }}
