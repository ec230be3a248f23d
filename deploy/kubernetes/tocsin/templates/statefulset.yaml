{{- range $tier := list "edge" "global" }}
{{- $v := ternary $.Values.edge $.Values.globalNode (eq $tier "edge") }}
{{- $t := dict "root" $ "tier" $tier "v" $v }}
{{- if $v.enabled }}
{{- $name := include "tocsin.name" $t }}
{{- $mesh := include "tocsin.port" (list $tier "mesh") }}
{{- /* The kubelet has no client certificate and no password. Only a global node serves its health checks without a password. */}}
{{- $needsCertificate := hasPrefix "Require" (toString (default dict $v.webConfig.tls_server_config).client_auth_type) }}
{{- $needsPassword := and (eq $tier "edge") $v.webConfig.basic_auth_users }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "tocsin.labels" $t | nindent 4 }}
spec:
  replicas: {{ $v.replicas }}
  serviceName: {{ $name }}-nodes
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- include "tocsin.selector" $t | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "tocsin.withCommonLabels" (list $ (include "tocsin.selector" $t | fromYaml) $v.podLabels) | nindent 8 }}
      {{- with $v.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- with include "tocsin.serviceAccount" $t }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: {{ ($v.serviceAccount).automount | default false }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ $v.terminationGracePeriodSeconds }}
      {{- include "tocsin.podSettings" $t | trim | nindent 6 }}
      {{- with include "tocsin.affinity" $t }}
      affinity:
        {{- . | nindent 8 }}
      {{- end }}
      {{- if ne $v.antiAffinity "none" }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "tocsin.selector" $t | nindent 14 }}
      {{- end }}
      containers:
        - name: tocsin-{{ $tier }}
          {{- include "tocsin.containerSettings" $t | nindent 10 }}
          args:
            - --config.file=/etc/tocsin/{{ ternary "alertmanager" "global" (eq $tier "edge") }}.yml
            - --config.auto-reload
            - --storage.path=/var/lib/tocsin-{{ $tier }}
            {{- if or $v.webConfig (eq (include "tocsin.scrapeLogin" $t) "password") }}
            - --web.config.file=/etc/tocsin/web.yml
            {{- end }}
            {{- with $v.externalUrl }}
            - --web.external-url={{ . }}
            {{- end }}
            {{- if eq $tier "global" }}
            - --federation.trust-domain={{ $.Values.federation.trustDomain }}
            - --federation.cert-file=/etc/tocsin-pki/$(POD_NAME)/tls.crt
            - --federation.key-file=/etc/tocsin-pki/$(POD_NAME)/tls.key
            - --federation.ca-file=/etc/tocsin-pki/$(POD_NAME)/ca.crt
            {{- if $.Values.federation.revocationList }}
            - --federation.crl-file=/etc/tocsin-pki/$(POD_NAME)/ca.crl
            {{- end }}
            {{- else if $v.site }}
            - --federation.config=/etc/tocsin/$(POD_NAME).yml
            {{- end }}
            {{- if ($v.cluster).peers }}
            - --cluster.listen-address=[$(POD_IP)]:{{ $mesh }}
            - --cluster.advertise-address={{ $v.cluster.advertiseAddress }}
            - --cluster.label=tocsin-global
            {{- range $v.cluster.peers }}
            - --cluster.peer={{ . }}
            {{- end }}
            {{- else if gt (int $v.replicas) 1 }}
            - --cluster.listen-address=[$(POD_IP)]:{{ $mesh }}
            {{- if eq $tier "edge" }}
            - --cluster.peer-name=$(POD_NAME)
            {{- end }}
            - --cluster.label={{ $.Release.Namespace }}/{{ $name }}
            {{- range $i := until (int $v.replicas) }}
            - --cluster.peer={{ $name }}-{{ $i }}.{{ $name }}-nodes:{{ $mesh }}
            {{- end }}
            {{- else }}
            - --cluster.listen-address=
            {{- end }}
            - --web.cors.origin=
            {{- with $v.args }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            {{- with $v.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with $v.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: web, containerPort: {{ include "tocsin.port" (list $tier "web") }}}
            {{- if eq $tier "global" }}
            - {name: federation, containerPort: {{ include "tocsin.port" (list $tier "federation") }}}
            {{- end }}
            - {name: mesh-tcp, containerPort: {{ $mesh }}}
            - {name: mesh-udp, containerPort: {{ $mesh }}, protocol: UDP}
          {{- /* The startup probe allows time to load a large database. A failing readiness probe does not restart the pod. */}}
          {{- range $probe, $s := dict "startupProbe" (list "healthy" 5 120) "livenessProbe" (list "healthy" 15 4) "readinessProbe" (list "ready" 5 3) }}
          {{ $probe }}:
            {{- if or $needsCertificate $needsPassword }}
            tcpSocket: {port: web}
            {{- else }}
            httpGet: {path: {{ include "tocsin.prefix" $t }}/-/{{ index $s 0 }}, port: web, scheme: {{ include "tocsin.scheme" $t | upper }}}
            {{- end }}
            periodSeconds: {{ index $s 1 }}
            failureThreshold: {{ index $s 2 }}
            timeoutSeconds: 5
            {{- /* Unlike minReadySeconds, this delay also paces evictions. The headless Service publishes the pod in the meantime. */}}
            {{- if and (eq $probe "readinessProbe") (gt (int $v.replicas) 1) }}
            initialDelaySeconds: {{ dig "readinessDelaySeconds" (ternary 75 50 (eq $tier "edge")) $v }}
            {{- end }}
          {{- end }}
          {{- with $v.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - {name: config, mountPath: /etc/tocsin, readOnly: true}
            {{- range $path, $_ := $v.directories }}
            - {name: {{ include "tocsin.directoryVolume" $path }}, mountPath: /etc/tocsin/{{ $path }}, readOnly: true}
            {{- end }}
            - {name: state, mountPath: /var/lib/tocsin-{{ $tier }}}
            {{- if include "tocsin.federated" $t }}
            - {name: pki, mountPath: /etc/tocsin-pki, readOnly: true}
            {{- end }}
            {{- if and (eq $tier "global") $v.clusterSecret }}
            - {name: cluster, mountPath: /etc/tocsin-cluster, readOnly: true}
            {{- end }}
            {{- with $v.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          projected:
            defaultMode: 0440
            sources:
              - secret: {name: {{ $name }}-config}
              {{- with $v.configSecret }}
              - secret: {name: {{ . }}}
              {{- end }}
        {{- with include "tocsin.directoryVolumes" (merge (dict "name" $name) $t) }}
        {{- trim . | nindent 8 }}
        {{- end }}
        {{- if include "tocsin.federated" $t }}
        - name: pki
          projected:
            defaultMode: 0440
            sources:
              {{- range $i := until (int $v.replicas) }}
              - secret:
                  name: {{ $name }}-{{ $i }}-federation
                  items:
                    {{- range $file := concat (list "tls.crt" "tls.key") (ternary (list "ca.crt") list (empty $.Values.federation.caSecret))
                        (ternary (list "ca.crl") list $.Values.federation.revocationList) }}
                    - {key: {{ $file }}, path: {{ $name }}-{{ $i }}/{{ $file }}}
                    {{- end }}
              {{- with $.Values.federation.caSecret }}
              - secret:
                  name: {{ quote . }}
                  items: [{key: ca.crt, path: {{ $name }}-{{ $i }}/ca.crt}]
              {{- end }}
              {{- end }}
        {{- end }}
        {{- if and (eq $tier "global") $v.clusterSecret }}
        - name: cluster
          secret: {secretName: {{ $v.clusterSecret }}, defaultMode: 0440}
        {{- end }}
        {{- if not $v.persistence.enabled }}
        - name: state
          emptyDir: {}
        {{- end }}
        {{- with $v.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  {{- if $v.persistence.enabled }}
  volumeClaimTemplates:
    - metadata:
        name: state
        {{- with $v.persistence.annotations }}
        annotations:
          {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $v.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ $v.persistence.size }}}}
    {{- /* Only the CronJob mounts this volume. As a claim of the pod, it is created immediately and in the pod's zone. */}}
    {{- if ($v.backups).enabled }}
    - metadata:
        name: backups
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $v.backups.storageClass | default $v.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ $v.backups.size }}}}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
