{{- range $tier := list "edge" "global" }}
{{- $v := ternary $.Values.edge $.Values.globalNode (eq $tier "edge") }}
{{- $t := dict "root" $ "tier" $tier "v" $v }}
{{- if and $v.enabled ($v.backups).enabled }}
{{- /* A separate name label keeps the pods out of the tier's Services and disruption budget. */}}
{{- $backup := dict "root" $ "tier" (printf "%s-backup" $tier) }}
{{- range $i := until (int $v.replicas) }}
{{- $pod := printf "%s-%d" (include "tocsin.name" $t) $i }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- /* The name of a CronJob can have 52 characters. */}}
  name: {{ include "tocsin.fullname" $ | trunc 35 }}-{{ $tier }}-{{ $i }}-backup
  labels:
    {{- include "tocsin.labels" $backup | nindent 4 }}
spec:
  schedule: {{ quote $v.backups.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      activeDeadlineSeconds: 1800
      # A finished pod would block the deletion of its volume claims.
      ttlSecondsAfterFinished: 3600
      template:
        metadata:
          {{- /* The sidecar of a service mesh would keep the Job from finishing. */}}
          labels:
            {{- include "tocsin.withCommonLabels" (list $ (include "tocsin.selector" $backup | fromYaml) (dict "sidecar.istio.io/inject" "false") $v.podLabels) | nindent 12 }}
          annotations: {linkerd.io/inject: disabled}
        spec:
          restartPolicy: Never
          hostname: {{ $pod }} # tocsinctl finds the earlier backups by the host name.
          {{- with include "tocsin.serviceAccount" $t }}
          serviceAccountName: {{ quote . }}
          {{- end }}
          automountServiceAccountToken: false
          enableServiceLinks: false
          {{- include "tocsin.podSettings" $t | trim | nindent 10 }}
          affinity: # Only pods on the same machine can share the data volume.
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels: {statefulset.kubernetes.io/pod-name: {{ $pod }}}
          containers:
            - name: tocsinctl
              {{- include "tocsin.containerSettings" $t | nindent 14 }}
              command: [/usr/bin/tocsinctl]
              args: [backup, /backups, --data=/data, --keep={{ int $v.backups.keep }}, --verify]
              resources:
                requests: {cpu: 10m, memory: 32Mi}
                {{- with ($v.resources).limits }}
                limits: {{ toJson . }}
                {{- end }}
              volumeMounts:
                - {name: state, mountPath: /data}
                - {name: backups, mountPath: /backups}
          volumes:
            - {name: state, persistentVolumeClaim: {claimName: state-{{ $pod }}}}
            - {name: backups, persistentVolumeClaim: {claimName: backups-{{ $pod }}}}
{{- end }}
{{- end }}
{{- end }}
