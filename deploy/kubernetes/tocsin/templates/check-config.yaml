{{- /* Running pods ignore an invalid configuration, so without these hooks an upgrade would succeed, and the next pod would exit.
Hooks run before Helm updates any other object. They therefore have their own Secrets, and require no object that the upgrade could create.
For the same reason, they skip configSecret, which can be one of extraObjects. */}}
{{- range $tier := list "edge" "global" }}
{{- $v := ternary $.Values.edge $.Values.globalNode (eq $tier "edge") }}
{{- $t := dict "root" $ "tier" $tier "v" $v }}
{{- if and $v.enabled (ne (toString $.Values.checkConfig) "false") (or (not $v.configSecret) $v.site $v.webConfig) }}
{{- /* A separate name label keeps the pod out of the tier's Services and disruption budget. */}}
{{- $check := dict "root" $ "tier" (printf "%s-check" $tier) }}
{{- $name := include "tocsin.name" $check }}
{{- $secrets := dict $name (include "tocsin.files" $t | fromYaml) }}
{{- $hasExternalFiles := not (empty $v.volumes) }}
{{- range $path, $directory := $v.directories }}
{{- $_ := set $secrets (printf "%s-%s" $name (include "tocsin.directoryVolume" $path)) ($directory.files | default dict) }}
{{- $hasExternalFiles = or $hasExternalFiles $directory.configMaps (not $directory.files) }}
{{- end }}
{{- /* Other kinds of volumes may be attached to a running pod's machine, or need its service account. */}}
{{- $volumes := dict }}
{{- range $volume := deepCopy ($v.volumes | default list) }}
{{- with or $volume.secret $volume.configMap }}
{{- $_ := set . "optional" true }}
{{- $_ := set $volumes $volume.name $volume }}
{{- end }}
{{- end }}
{{- range $secret, $files := $secrets }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  labels:
    {{- include "tocsin.labels" $check | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
stringData: {{ toJson $files }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels:
    {{- include "tocsin.labels" $check | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      {{- /* The sidecar of a service mesh would keep the Job from finishing. */}}
      labels:
        {{- include "tocsin.withCommonLabels" (list $ (include "tocsin.selector" $check | fromYaml) (dict "sidecar.istio.io/inject" "false") $v.podLabels) | nindent 8 }}
      annotations: {linkerd.io/inject: disabled}
    spec:
      restartPolicy: Never
      {{- if and ($v.serviceAccount).name (not ($v.serviceAccount).create) }}
      serviceAccountName: {{ quote $v.serviceAccount.name }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- include "tocsin.podSettings" $t | trim | nindent 6 }}
      {{- with ($v.affinity).nodeAffinity }}
      affinity: {nodeAffinity: {{ toJson . }}}
      {{- end }}
      containers:
        - name: tocsin-{{ $tier }}
          {{- include "tocsin.containerSettings" $t | nindent 10 }}
          command: [/usr/bin/tocsinctl]
          args:
            - check-config
            {{- if not $v.configSecret }}
            - {{ ternary "/etc/tocsin/alertmanager.yml" "--global.config=/etc/tocsin/global.yml" (eq $tier "edge") }}
            {{- end }}
            {{- if $v.site }}
            - --federation.config=/etc/tocsin/{{ include "tocsin.name" $t }}-0.yml
            {{- end }}
            {{- if $v.webConfig }}
            - --web.config.file=/etc/tocsin/web.yml
            {{- end }}
            {{- /* A team that deploys its own file must not be able to block an upgrade. */}}
            {{- if and (eq $tier "global") $hasExternalFiles }}
            - --ignore-team-errors
            {{- end }}
            {{- range $v.args }}
            {{- with and (hasPrefix "--enable-feature=" .) (regexFind "classic-mode|utf8-strict-mode" .) }}
            - --enable-feature={{ . }}
            {{- end }}
            {{- end }}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            {{- with ($v.resources).limits }}
            limits: {{ toJson . }}
            {{- end }}
          volumeMounts:
            - {name: config, mountPath: /etc/tocsin, readOnly: true}
            {{- range $path, $_ := $v.directories }}
            - {name: {{ include "tocsin.directoryVolume" $path }}, mountPath: /etc/tocsin/{{ $path }}, readOnly: true}
            {{- end }}
            {{- range $v.volumeMounts }}
            {{- if hasKey $volumes .name }}
            - {{ toJson . }}
            {{- end }}
            {{- end }}
      volumes:
        - name: config
          secret: {secretName: {{ $name }}, defaultMode: 0440}
        {{- with include "tocsin.directoryVolumes" (merge (dict "name" $name) $t) }}
        {{- trim . | nindent 8 }}
        {{- end }}
        {{- range $volumes }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
{{- end }}
