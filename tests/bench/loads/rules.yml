# Alerting rules in the style of the Kubernetes and node-exporter mixins. They have no `for`, to keep the recording short.
groups:
  - name: node
    rules:
      - alert: NodeFilesystemLowOnSpace
        expr: >-
          node_filesystem_avail_bytes{job="node-exporter", fstype!="", mountpoint!=""} /
          node_filesystem_size_bytes{job="node-exporter", fstype!="", mountpoint!=""} * 100 < 10 and
          node_filesystem_readonly{job="node-exporter", fstype!="", mountpoint!=""} == 0
        labels: {severity: warning}
        annotations:
          summary: A filesystem has less than 10% free space.
          description: >-
            The filesystem on {{ $labels.device }}, mounted at {{ $labels.mountpoint }} on {{ $labels.instance }}, has {{ printf
            "%.2f" $value }}% of its space left.
          runbook_url: https://runbooks.example.org/node/nodefilesystemlowonspace
      - alert: NodeFilesystemNearlyFull
        expr: >-
          node_filesystem_avail_bytes{job="node-exporter", fstype!="", mountpoint!=""} /
          node_filesystem_size_bytes{job="node-exporter", fstype!="", mountpoint!=""} * 100 < 4 and
          node_filesystem_readonly{job="node-exporter", fstype!="", mountpoint!=""} == 0
        labels: {severity: critical}
        annotations:
          summary: A filesystem has less than 4% free space.
          description: >-
            Only {{ printf "%.2f" $value }}% of {{ $labels.mountpoint }} ({{ $labels.device }}) on {{ $labels.instance }} is free.
            Writes will fail soon.
          runbook_url: https://runbooks.example.org/node/nodefilesystemnearlyfull
      - alert: NodeFilesystemLowOnInodes
        expr: >-
          node_filesystem_files_free{job="node-exporter", fstype!="", mountpoint!=""} / node_filesystem_files{job="node-exporter",
          fstype!="", mountpoint!=""} * 100 < 10
        labels: {severity: warning}
        annotations:
          summary: A filesystem has less than 10% free inodes.
          description: >-
            The filesystem on {{ $labels.device }}, mounted at {{ $labels.mountpoint }} on {{ $labels.instance }}, has {{ printf
            "%.2f" $value }}% of its inodes left.
          runbook_url: https://runbooks.example.org/node/nodefilesystemlowoninodes
      - alert: NodeFilesystemReadOnly
        expr: node_filesystem_readonly{job="node-exporter", fstype!="", mountpoint!=""} == 1
        labels: {severity: critical}
        annotations:
          summary: A filesystem is read-only.
          description: >-
            The kernel on {{ $labels.instance }} has remounted {{ $labels.mountpoint }} read-only. Check {{ $labels.device }} for
            I/O errors.
          runbook_url: https://runbooks.example.org/node/nodefilesystemreadonly
      - alert: NodeDiskQueueLong
        expr: rate(node_disk_io_time_weighted_seconds_total{job="node-exporter"}[1m]) > 10
        labels: {severity: warning}
        annotations:
          summary: A disk is saturated.
          description: >-
            On average, {{ printf "%.2f" $value }} requests are waiting for {{ $labels.device }} on {{ $labels.instance }}.
            Applications that use this disk may be slow.
          runbook_url: https://runbooks.example.org/node/nodediskqueuelong
      - alert: NodeNetworkReceiveErrors
        expr: >-
          rate(node_network_receive_errs_total{job="node-exporter"}[1m]) /
          rate(node_network_receive_packets_total{job="node-exporter"}[1m]) > 0.01
        labels: {severity: warning}
        annotations:
          summary: A network interface receives damaged packets.
          description: >-
            {{ $value | humanizePercentage }} of the packets that {{ $labels.instance }} receives on {{ $labels.device }} have
            errors.
          runbook_url: https://runbooks.example.org/node/nodenetworkreceiveerrors
      - alert: NodeNetworkTransmitErrors
        expr: increase(node_network_transmit_errs_total{job="node-exporter"}[1m]) > 100
        labels: {severity: warning}
        annotations:
          summary: A network interface cannot send packets.
          description: >-
            Interface {{ $labels.device }} on {{ $labels.instance }} failed to send {{ printf "%.0f" $value }} packets in the last
            minute.
          runbook_url: https://runbooks.example.org/node/nodenetworktransmiterrors
      - alert: NodeMemoryLow
        expr: >-
          100 - node_memory_MemAvailable_bytes{job="node-exporter"} / node_memory_MemTotal_bytes{job="node-exporter"} * 100 > 90
        labels: {severity: warning}
        annotations:
          summary: A host is running out of memory.
          description: >-
            {{ $labels.instance }} uses {{ printf "%.2f" $value }}% of its memory, so the kernel may start to kill processes.
          runbook_url: https://runbooks.example.org/node/nodememorylow
      - alert: NodeMajorPageFaults
        expr: rate(node_vmstat_pgmajfault{job="node-exporter"}[1m]) > 500
        labels: {severity: warning}
        annotations:
          summary: A host is paging heavily.
          description: >-
            {{ $labels.instance }} has {{ printf "%.2f" $value }} major page faults per second. Check whether it has enough memory
            for its pods.
          runbook_url: https://runbooks.example.org/node/nodemajorpagefaults
      - alert: NodeLoadHigh
        expr: node_load1{job="node-exporter"} > 32
        labels: {severity: warning}
        annotations:
          summary: A host is overloaded.
          description: |-
            The load average of {{ $labels.instance }} is {{ printf "%.2f" $value }}.
              VALUE = {{ $value }}
              LABELS = {{ $labels }}
          runbook_url: https://runbooks.example.org/node/nodeloadhigh
      - alert: NodeConntrackTableFilling
        expr: node_nf_conntrack_entries{job="node-exporter"} / node_nf_conntrack_entries_limit{job="node-exporter"} > 0.75
        labels: {severity: warning}
        annotations:
          summary: The connection tracking table is nearly full.
          description: >-
            {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its connection tracking entries.
          runbook_url: https://runbooks.example.org/node/nodeconntracktablefilling
      - alert: NodeFileDescriptorsLow
        expr: node_filefd_allocated{job="node-exporter"} * 100 / node_filefd_maximum{job="node-exporter"} > 70
        labels: {severity: warning}
        annotations:
          summary: A host is running out of file descriptors.
          description: >-
            {{ $labels.instance }} has allocated {{ printf "%.2f" $value }}% of its file descriptors.
          runbook_url: https://runbooks.example.org/node/nodefiledescriptorslow
      - alert: NodeClockOffset
        expr: abs(node_timex_offset_seconds{job="node-exporter"}) > 0.05
        labels: {severity: warning}
        annotations:
          summary: The clock of a host is wrong.
          description: The clock of {{ $labels.instance }} differs from its time source by {{ $value | humanizeDuration }}.
          runbook_url: https://runbooks.example.org/node/nodeclockoffset
      - alert: NodeClockNotSynchronized
        expr: min_over_time(node_timex_sync_status{job="node-exporter"}[5m]) == 0
        labels: {severity: warning}
        annotations:
          summary: A host has no time source.
          description: The clock of {{ $labels.instance }} is not synchronized. Check the NTP configuration of the host.
          runbook_url: https://runbooks.example.org/node/nodeclocknotsynchronized
  - name: workloads
    rules:
      - alert: KubePodCrashing
        expr: max_over_time(kube_pod_container_status_waiting_reason{job="kube-state-metrics", reason="CrashLoopBackOff"}[5m]) >= 1
        labels: {severity: warning}
        annotations:
          summary: A pod keeps crashing.
          description: >-
            Container {{ $labels.container }} of pod {{ $labels.namespace }}/{{ $labels.pod }} is waiting to restart (reason: "{{
            $labels.reason }}").
          runbook_url: https://runbooks.example.org/workloads/kubepodcrashing
      - alert: KubeImagePullFailing
        expr: kube_pod_container_status_waiting_reason{job="kube-state-metrics", reason="ImagePullBackOff"} > 0
        labels: {severity: warning}
        annotations:
          summary: An image cannot be pulled.
          description: >-
            Pod {{ $labels.namespace }}/{{ $labels.pod }} in cluster {{ $externalLabels.cluster }} cannot pull the image of
            container {{ $labels.container }}.
          runbook_url: https://runbooks.example.org/workloads/kubeimagepullfailing
      - alert: KubePodPending
        expr: >-
          sum by (namespace, pod) (max by (namespace, pod, phase) (kube_pod_status_phase{job="kube-state-metrics",
          phase=~"Pending|Unknown"})) > 0
        labels: {severity: warning}
        annotations:
          summary: A pod does not become ready.
          description: >-
            Pod {{ $labels.namespace }}/{{ $labels.pod }} in cluster {{ $externalLabels.cluster }} has not started. Check its events
            for scheduling errors.
          runbook_url: https://runbooks.example.org/workloads/kubepodpending
      - alert: KubeContainerRestarting
        expr: increase(kube_pod_container_status_restarts_total{job="kube-state-metrics", namespace=~".+"}[1m]) > 1
        labels: {severity: info}
        annotations:
          summary: Container {{ $labels.container }} restarts often.
          description: >-
            Container {{ $labels.container }} of pod {{ $labels.namespace }}/{{ $labels.pod }} restarted {{ $value }} times in the
            last minute.
          runbook_url: https://runbooks.example.org/workloads/kubecontainerrestarting
      - alert: KubeDeploymentReplicasMissing
        expr: >-
          kube_deployment_spec_replicas{job="kube-state-metrics", namespace=~".+"} -
          kube_deployment_status_replicas_available{job="kube-state-metrics", namespace=~".+"} > 0
        labels: {severity: warning}
        annotations:
          summary: A deployment has too few replicas.
          description: >-
            Deployment {{ $labels.namespace }}/{{ $labels.deployment }} in cluster {{ $externalLabels.cluster }} is missing {{
            $value }} replicas.
          runbook_url: https://runbooks.example.org/workloads/kubedeploymentreplicasmissing
      - alert: KubeDeploymentRolloutStalled
        expr: kube_deployment_status_condition{job="kube-state-metrics", condition="Progressing", status="false"} != 0
        labels: {severity: warning}
        annotations:
          summary: A rollout makes no progress.
          description: >-
            The rollout of deployment {{ $labels.namespace }}/{{ $labels.deployment }} has exceeded its progress deadline.
          runbook_url: https://runbooks.example.org/workloads/kubedeploymentrolloutstalled
      - alert: KubeStatefulSetReplicasMissing
        expr: >-
          kube_statefulset_status_replicas_ready{job="kube-state-metrics", namespace=~".+"} !=
          kube_statefulset_replicas{job="kube-state-metrics", namespace=~".+"} and
          changes(kube_statefulset_replicas{job="kube-state-metrics", namespace=~".+"}[10m]) == 0
        labels: {severity: warning}
        annotations:
          summary: A StatefulSet has too few replicas.
          description: >-
            Some replicas of StatefulSet {{ $labels.namespace }}/{{ $labels.statefulset }} are not ready, although it has not been
            scaled recently.
          runbook_url: https://runbooks.example.org/workloads/kubestatefulsetreplicasmissing
      - alert: KubeJobUnsuccessful
        expr: kube_job_failed{job="kube-state-metrics", namespace=~".+"} > 0
        labels: {severity: warning}
        annotations:
          summary: A job has failed.
          description: >-
            Job {{ $labels.namespace }}/{{ $labels.job_name }} has failed. Read its logs, and then delete the job to resolve this
            alert.
          runbook_url: https://runbooks.example.org/workloads/kubejobunsuccessful
      - alert: KubeAutoscalerAtLimit
        expr: >-
          kube_horizontalpodautoscaler_status_current_replicas{job="kube-state-metrics", namespace=~".+"} ==
          kube_horizontalpodautoscaler_spec_max_replicas{job="kube-state-metrics", namespace=~".+"}
        labels: {severity: warning}
        annotations:
          summary: An autoscaler cannot add replicas.
          description: >-
            Autoscaler {{ $labels.namespace }}/{{ $labels.horizontalpodautoscaler }} has reached its limit of {{ $value }} replicas.
          runbook_url: https://runbooks.example.org/workloads/kubeautoscaleratlimit
  - name: resources
    rules:
      - alert: ContainerCPUThrottled
        expr: >-
          sum by (namespace, pod, container) (increase(container_cpu_cfs_throttled_periods_total{job="kubelet"}[5m])) / sum by
          (namespace, pod, container) (increase(container_cpu_cfs_periods_total{job="kubelet"}[5m])) > 0.25
        labels: {severity: info}
        annotations:
          summary: A container is limited by its CPU quota.
          description: >-
            Container {{ $labels.container }} of pod {{ $labels.pod }} in namespace {{ $labels.namespace }} is throttled {{ $value |
            humanizePercentage }} of the time.
          runbook_url: https://runbooks.example.org/resources/containercputhrottled
      - alert: ContainerMemoryNearLimit
        expr: container_memory_working_set_bytes{job="kubelet"} / container_spec_memory_limit_bytes{job="kubelet"} > 0.85
        labels: {severity: warning}
        annotations:
          summary: Pod {{ $labels.pod }} is close to its memory limit.
          description: >-
            Container {{ $labels.container }} of pod {{ $labels.namespace }}/{{ $labels.pod }} on {{ $labels.node }} uses {{ $value
            | humanizePercentage }} of its memory limit.
          runbook_url: https://runbooks.example.org/resources/containermemorynearlimit
      - alert: KubeVolumeLowOnSpace
        expr: kubelet_volume_stats_available_bytes{job="kubelet"} / kubelet_volume_stats_capacity_bytes{job="kubelet"} < 0.1
        labels: {severity: critical}
        annotations:
          summary: A persistent volume is nearly full.
          description: >-
            The volume of claim {{ $labels.persistentvolumeclaim }} in namespace {{ $labels.namespace }} of cluster {{
            $externalLabels.cluster }} has {{ $value | humanizePercentage }} free space.
          runbook_url: https://runbooks.example.org/resources/kubevolumelowonspace
      - alert: KubeVolumeLowOnInodes
        expr: kubelet_volume_stats_inodes_free{job="kubelet"} < 100000
        labels: {severity: warning}
        annotations:
          summary: A persistent volume has few free inodes.
          description: >-
            The volume of claim {{ $labels.persistentvolumeclaim }} in namespace {{ $labels.namespace }} has {{ $value | humanize }}
            free inodes.
          runbook_url: https://runbooks.example.org/resources/kubevolumelowoninodes
  - name: kubelet
    rules:
      - alert: KubeNodeUnready
        expr: kube_node_status_condition{job="kube-state-metrics", condition="Ready", status="true"} == 0
        labels: {severity: critical}
        annotations:
          summary: A node is not ready.
          description: Node {{ $labels.node }} in cluster {{ $externalLabels.cluster }} is not ready, so its pods will be evicted.
          runbook_url: https://runbooks.example.org/kubelet/kubenodeunready
      - alert: KubeNodeUnderPressure
        expr: kube_node_status_condition{job="kube-state-metrics", condition="MemoryPressure", status="true"} == 1
        labels: {severity: info}
        annotations:
          summary: A node is short of resources.
          description: Node {{ $labels.node }} reports {{ $labels.condition }} and may evict pods.
          runbook_url: https://runbooks.example.org/kubelet/kubenodeunderpressure
      - alert: KubeletNearPodLimit
        expr: max by (node) (kubelet_running_pods{job="kubelet"}) / 110 > 0.9
        labels: {severity: info}
        annotations:
          summary: A node has little room for more pods.
          description: Node '{{ $labels.node }}' runs {{ $value | humanizePercentage }} of the pods that it allows.
          runbook_url: https://runbooks.example.org/kubelet/kubeletnearpodlimit
      - alert: KubeletCertificateExpiring
        expr: kubelet_certificate_manager_client_ttl_seconds{job="kubelet"} < 604800
        labels: {severity: warning}
        annotations:
          summary: A kubelet certificate expires soon.
          description: The client certificate of the kubelet on {{ $labels.node }} expires in {{ $value | humanizeDuration }}.
          runbook_url: https://runbooks.example.org/kubelet/kubeletcertificateexpiring
      - alert: KubeletRuntimeErrors
        expr: sum by (node, instance) (rate(kubelet_runtime_operations_errors_total{job="kubelet"}[1m])) > 0.5
        labels: {severity: warning}
        annotations:
          summary: The container runtime returns errors.
          description: >-
            {{ $value | humanize }} container runtime operations per second fail on {{ $labels.node }}.
          runbook_url: https://runbooks.example.org/kubelet/kubeletruntimeerrors
