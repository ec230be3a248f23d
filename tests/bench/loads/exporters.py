"""Simulates the exporters of a cluster in which many things are broken, with the metrics that rules.yml needs."""
import dataclasses
import random
import time

from inventory import Labels

FAULTY_SHARE = 0.15
COUNTER_SUFFIXES = ("_total", "_pgmajfault")
# For each kind of object, the metrics with their healthy and faulty values. A float varies between series and between scrapes,
# whereas an integer is constant. The value of a counter is its increase per second.
METRICS: dict[str, dict[str, tuple[float, float]]] = {
    "filesystem": {
        "node_filesystem_avail_bytes": (6e10, 5e9), "node_filesystem_size_bytes": (10**11, 10**11),
        "node_filesystem_files_free": (6e6, 5e5), "node_filesystem_files": (10**7, 10**7), "node_filesystem_readonly": (0, 1)},
    "disk": {"node_disk_io_time_weighted_seconds_total": (0.5, 30.0)},
    "interface": {
        "node_network_receive_errs_total": (0, 400.0), "node_network_receive_packets_total": (9e3, 9e3),
        "node_network_transmit_errs_total": (0, 20.0)},
    "host": {
        "node_memory_MemAvailable_bytes": (3e10, 3e9), "node_memory_MemTotal_bytes": (2**36, 2**36),
        "node_vmstat_pgmajfault": (2.0, 1500.0), "node_load1": (6.0, 60.0),
        "node_nf_conntrack_entries": (2e4, 2e5), "node_nf_conntrack_entries_limit": (2**18, 2**18),
        "node_filefd_allocated": (9e3, 8e5), "node_filefd_maximum": (2**20, 2**20),
        "node_timex_offset_seconds": (0.001, 0.4), "node_timex_sync_status": (1, 0)},
    "pod": {
        'kube_pod_container_status_waiting_reason reason="CrashLoopBackOff"': (0, 1),
        'kube_pod_container_status_waiting_reason reason="ImagePullBackOff"': (0, 1),
        'kube_pod_status_phase phase="Pending"': (0, 1), "kube_pod_container_status_restarts_total": (0, 0.06)},
    "deployment": {
        "kube_deployment_spec_replicas": (3, 3), "kube_deployment_status_replicas_available": (3, 1),
        'kube_deployment_status_condition condition="Progressing" status="false"': (0, 1)},
    "statefulset": {"kube_statefulset_replicas": (3, 3), "kube_statefulset_status_replicas_ready": (3, 2)},
    "job": {'kube_job_failed condition="true"': (0, 1)},
    "horizontalpodautoscaler": {
        "kube_horizontalpodautoscaler_status_current_replicas": (3, 12), "kube_horizontalpodautoscaler_spec_max_replicas": (12, 12)},
    "container": {
        "container_cpu_cfs_throttled_periods_total": (0.2, 6.0), "container_cpu_cfs_periods_total": (10, 10),
        "container_memory_working_set_bytes": (3e8, 9e8), "container_spec_memory_limit_bytes": (2**30, 2**30)},
    "volume": {
        "kubelet_volume_stats_available_bytes": (6e10, 5e9), "kubelet_volume_stats_capacity_bytes": (10**11, 10**11),
        "kubelet_volume_stats_inodes_free": (6e6, 5e4)},
    "node": {
        'kube_node_status_condition condition="Ready" status="true"': (1, 0),
        'kube_node_status_condition condition="MemoryPressure" status="true"': (0, 1)},
    "kubelet": {
        "kubelet_running_pods": (30, 107), "kubelet_certificate_manager_client_ttl_seconds": (2e7, 3e5),
        "kubelet_runtime_operations_errors_total": (0, 2.0)},
}


@dataclasses.dataclass
class Series:
    name: str
    labels: str
    level: float
    total: float = 0
    scraped_s: float = dataclasses.field(default_factory=time.monotonic)

    def scrape(self, rng: random.Random) -> str:
        value = self.level * rng.uniform(0.98, 1.02) if isinstance(self.level, float) else self.level
        if self.name.endswith(COUNTER_SUFFIXES):
            previous_s, self.scraped_s = self.scraped_s, time.monotonic()
            self.total += value * (self.scraped_s - previous_s)
            value = int(self.total)
        return f"{self.name}{{{self.labels}}} {value}\n"


def targets(objects: dict[str, list[Labels]], rng: random.Random) -> dict[str, list[Series]]:
    """Returns the series of each target, by its `instance` label."""
    found: dict[str, list[Series]] = {}
    for kind, metrics in METRICS.items():
        for labels in objects[kind]:
            for metric, (healthy, faulty) in metrics.items():
                name, *pairs = metric.split() + [f'{label}="{value}"' for label, value in labels.items()]
                level = faulty if rng.random() < FAULTY_SHARE else healthy
                if isinstance(level, float):
                    level *= rng.uniform(0.7, 1.3)
                found.setdefault(labels["instance"], []).append(Series(name, ",".join(pairs), level))
    return found
