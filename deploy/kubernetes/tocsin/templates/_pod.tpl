{{/* The name of the pods' service account, or "" for the namespace's default account. */}}
{{- define "tocsin.serviceAccount" -}}
{{- with .v.serviceAccount }}
{{- if .name }}{{ .name }}{{ else if .create }}{{ include "tocsin.name" $ }}{{ end }}
{{- end }}
{{- end }}

{{/* The value of affinity, with the rule for antiAffinity added to it. */}}
{{- define "tocsin.affinity" -}}
{{- $affinity := deepCopy (.v.affinity | default dict) }}
{{- if ne .v.antiAffinity "none" }}
{{- $rule := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "tocsin.selector" . | fromYaml)) }}
{{- if eq .v.antiAffinity "preferred" }}
{{- $rule = dict "weight" 100 "podAffinityTerm" $rule }}
{{- end }}
{{- $rules := $affinity.podAntiAffinity | default dict }}
{{- $key := printf "%sDuringSchedulingIgnoredDuringExecution" .v.antiAffinity }}
{{- $_ := set $affinity "podAntiAffinity" (set $rules $key (append (get $rules $key | default list) $rule)) }}
{{- end }}
{{- with $affinity }}{{ toYaml . }}{{ end }}
{{- end }}
