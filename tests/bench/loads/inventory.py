"""Generates the objects of a Kubernetes cluster. The recorder exports metrics about them, and the realistic load has alerts about them."""
import random
import uuid

Labels = dict[str, str]

NODES, WORKLOADS = 200, 600
PRODUCTS = ["billing", "catalog", "checkout", "crm", "data-platform", "fraud", "identity", "ingress", "inventory", "logging",
            "mail", "maps", "media", "ml", "notifications", "orders", "payments", "recommendations", "search", "shipping"]
COMPONENTS = ["api", "backend", "cache", "consumer", "controller", "db", "exporter", "frontend", "gateway", "importer", "indexer",
              "proxy", "reconciler", "scheduler", "web", "worker"]
STAGES = ["prod", "staging", "canary"]
MOUNTS = {"/": "nvme0n1p1", "/var/lib/containerd": "nvme1n1", "/var/log": "nvme2n1"}


def suffix(rng: random.Random, length: int) -> str:
    return "".join(rng.choices("bcdfghjklmnpqrstvwxz2456789", k=length))


def cluster_name(number: int) -> str:
    return f"prod-{('eu-west', 'us-east', 'ap-southeast', 'eu-central')[number % 4]}-{number // 4 + 1}"


def objects(rng: random.Random) -> dict[str, list[Labels]]:
    """Returns the labels of each object, by kind. The labels `job` and `instance` identify the target that reports the object."""
    addresses = [f"10.{n >> 16}.{n >> 8 & 255}.{n & 255}" for n in rng.sample(range(1 << 24), NODES + 1)]
    state = {"job": "kube-state-metrics", "instance": f"{addresses.pop()}:8080", "service": "kube-state-metrics", "endpoint": "http"}
    hosts = [{"job": "node-exporter", "instance": f"{address}:9100", "namespace": "monitoring", "container": "node-exporter",
              "pod": f"node-exporter-{suffix(rng, 5)}", "service": "node-exporter", "endpoint": "metrics"} for address in addresses]
    kubelets = [{"job": "kubelet", "instance": f"{address}:10250", "node": f"ip-{address.replace('.', '-')}.compute.internal",
                 "service": "kubelet", "endpoint": "https-metrics"} for address in addresses]
    workloads = rng.sample([(f"{p}-{s}", f"{p}-{c}", c) for p in PRODUCTS for s in STAGES for c in COMPONENTS], WORKLOADS)
    pods = []
    for namespace, name, container in workloads:
        revision = suffix(rng, rng.randint(9, 10))
        pods += [{"namespace": namespace, "pod": f"{name}-{revision}-{suffix(rng, 5)}", "container": container}
                 for _ in range(rng.choice([1, 2, 2, 3, 3, 12]))]
    return {
        "host": hosts,
        "filesystem": [{**host, "mountpoint": path, "device": f"/dev/{device}", "fstype": "ext4"}
                       for host in hosts for path, device in MOUNTS.items()],
        "disk": [{**host, "device": f"nvme{i}n1"} for host in hosts for i in range(3)],
        "interface": [{**host, "device": f"ens{i}"} for host in hosts for i in (5, 6)],
        "kubelet": kubelets,
        "node": [{**state, "node": kubelet["node"]} for kubelet in kubelets],
        "pod": [{**state, **pod, "uid": str(uuid.UUID(int=rng.getrandbits(128), version=4))} for pod in pods],
        "container": [{**rng.choice(kubelets), **pod} for pod in pods],
        "volume": [{**rng.choice(kubelets), "namespace": ns, "persistentvolumeclaim": f"data-{name}-0"} for ns, name, _ in workloads],
        "job": [{**state, "namespace": ns, "job_name": f"{name}-{rng.randrange(29000000, 30000000)}"} for ns, name, _ in workloads],
        **{kind: [{**state, "namespace": ns, kind: name} for ns, name, _ in workloads]
           for kind in ("deployment", "statefulset", "horizontalpodautoscaler")},
    }
