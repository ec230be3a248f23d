{{- range $tier := list "edge" "global" }}
{{- $v := ternary $.Values.edge $.Values.globalNode (eq $tier "edge") }}
{{- $t := dict "root" $ "tier" $tier "v" $v }}
{{- if and $v.enabled ($v.serviceAccount).create }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "tocsin.serviceAccount" $t | quote }}
  labels:
    {{- include "tocsin.labels" $t | nindent 4 }}
  {{- with $v.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}
