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

{{/* The settings that a tier's pods share with the pods of its Jobs. */}}
{{- define "tocsin.podSettings" -}}
{{- with .root.Values.image.pullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .v.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- with .v.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .v.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
securityContext:
  {{- with .v.podSecurityContext }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
  {{- end }}
{{- end }}

{{- define "tocsin.containerSettings" -}}
image: {{ include "tocsin.image" . }}
imagePullPolicy: {{ .root.Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  {{- with .v.securityContext }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
  {{- end }}
{{- end }}

{{/* Also takes "name", the prefix of the Secrets that contain the files from the values. */}}
{{- define "tocsin.directoryVolumes" -}}
{{- /* Each directory has its own volume, so the kubelet's links stay inside the directory that a team file may read. */}}
{{- range $path, $directory := .v.directories }}
- name: {{ include "tocsin.directoryVolume" $path }}
  projected:
    defaultMode: 0440
    sources:
      - secret: {name: {{ $.name }}-{{ include "tocsin.directoryVolume" $path }}}
      {{- range $directory.configMaps }}
      - configMap: {name: {{ quote . }}, optional: true}
      {{- end }}
      {{- range $directory.secrets }}
      - secret: {name: {{ quote . }}, optional: true}
      {{- end }}
{{- end }}
{{- end }}
