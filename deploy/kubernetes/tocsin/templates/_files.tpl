{{- define "tocsin.edgeFederation" -}}
{{- $v := .v }}
{{- $pki := printf "/etc/tocsin-pki/%s" .pod }}
{{- $tls := dict "cert_file" (printf "%s/tls.crt" $pki) "key_file" (printf "%s/tls.key" $pki) "ca_file" (printf "%s/ca.crt" $pki) }}
{{- if .root.Values.federation.revocationList }}
{{- $_ := set $tls "crl_file" (printf "%s/ca.crl" $pki) }}
{{- end }}
{{- $globals := $v.globals | default (include "tocsin.globals" (dict "root" .root "port" "federation" "scheme" "https") | fromYamlArray) }}
{{- $file := dict "version" 1 "site" $v.site "peers" (dict "expected" (int $v.replicas))
    "uplink" (dict "trust_domain" .root.Values.federation.trustDomain "tls" $tls "globals" $globals) }}
{{- toYaml (mustMergeOverwrite $file (deepCopy $v.federationConfig)) }}
{{- end }}

{{- define "tocsin.globalConfig" -}}
{{- $file := deepCopy .v.config }}
{{- if not $file.globals }}
{{- $_ := set $file "globals" (include "tocsin.globals" (dict "root" .root "port" "web" "scheme" (include "tocsin.scheme" .)) | fromYamlArray) }}
{{- end }}
{{- if and .v.clusterSecret (not $file.cluster) }}
{{- $_ := set $file "cluster" (dict "secret_file" "/etc/tocsin-cluster/cluster.key") }}
{{- end }}
{{- toYaml $file }}
{{- end }}

{{/* The files in /etc/tocsin, except for those that come from configSecret. */}}
{{- define "tocsin.files" -}}
{{- $name := include "tocsin.name" . }}
{{- if not .v.configSecret }}
{{- if eq .tier "edge" }}
alertmanager.yml: |
  {{- toYaml .v.config | nindent 2 }}
{{- else }}
global.yml: |
  {{- include "tocsin.globalConfig" . | nindent 2 }}
{{- end }}
{{- range $file, $text := .v.templates }}
{{ $file }}: {{ $text | quote }}
{{- end }}
{{- end }}
{{- if and (eq .tier "edge") .v.site }}
{{- range $i := until (int .v.replicas) }}
{{ $name }}-{{ $i }}.yml: |
  {{- include "tocsin.edgeFederation" (merge (dict "pod" (printf "%s-%d" $name $i)) $) | nindent 2 }}
{{- end }}
{{- end }}
{{- with .v.webConfig }}
web.yml: |
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
