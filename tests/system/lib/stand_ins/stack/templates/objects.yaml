apiVersion: example.org/v1
kind: StackValues
metadata: {name: stack}
spec: {{ toJson .Values }}
{{- range .Values.extraManifests }}
---
{{ tpl (toYaml .) $ }}
{{- end }}
