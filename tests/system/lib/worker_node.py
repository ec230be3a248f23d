"""Runs the pods that a control plane creates, in place of the scheduler, the kubelet, the pod network and the load balancers.

Every new pod gets a new address. Each Kubernetes namespace represents a separate cluster, so its pods can reach the pods of another
namespace only through a load balancer. NetworkPolicies are not enforced, and a running pod's volumes are not updated."""
import base64
import collections
import contextlib
import dataclasses
import os
import subprocess
import threading
import time

import netns
from cluster_dns import ClusterDns
from pods import Mount, Objects, Pod, Volume, image, probe

ADDRESS_ANNOTATION = "example.org/load-balancer-ip"


@contextlib.contextmanager
def repeating(action, period_s):
    """Calls `action` in a thread, and raises its exception at the end of the block."""
    stopped, errors = threading.Event(), []

    def run():
        try:
            while not stopped.wait(period_s):
                action()
        except Exception as error:
            errors.append(error)
            raise

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        stopped.set()
        thread.join()
        if errors:
            raise errors[0]


def path_of(manifest):
    return "/api/v1/namespaces/{namespace}/pods/{name}".format(**manifest["metadata"])


@dataclasses.dataclass
class Running:
    pod: Pod
    namespace: str
    next_probe: float
    is_ready: bool = False
    kill_at: float | None = None


class WorkerNode:
    def __init__(self, plane, net, directory):
        self.plane, self.net, self.directory, self.dns = plane, net, directory, ClusterDns()
        self.images = {program: image(program, str(directory / program)) for program in ("tocsin-edge", "tocsin-global")}
        self.running, self.claims, self.balancers = {}, {}, set()
        self.started, self.job_output = [], ""
        plane.call("POST", "/api/v1/nodes", {"metadata": {"name": "worker"}})

    def pod(self, namespace, name):
        (found,) = [r.pod for r in list(self.running.values()) if (r.namespace, r.pod.name) == (namespace, name)]
        return found

    def sync(self):
        for manifest in self.plane.items("/api/v1/pods"):
            running = self.running.get(manifest["metadata"]["uid"])
            if manifest["spec"]["restartPolicy"] == "Never":
                if manifest["status"]["phase"] == "Pending":
                    self.run_job(manifest)
            elif not running:
                self.start(manifest)
            elif "deletionTimestamp" in manifest["metadata"]:
                self.stop(manifest, running)
            elif not running.is_ready and time.monotonic() >= running.next_probe:
                running.next_probe += running.pod.container["readinessProbe"]["periodSeconds"]
                running.is_ready = probe(running.pod, "readinessProbe")
                self.report(manifest, running)
        self.publish_services()

    def volume(self, manifest, described, host):
        namespace, group = manifest["metadata"]["namespace"], manifest["spec"]["securityContext"]["fsGroup"]
        if claim := described.get("persistentVolumeClaim"):
            path = f"{self.directory}/{namespace}-{claim['claimName']}"
            if path not in self.claims:
                self.claims[path] = Volume(path, group)
            return self.claims[path]
        secrets = [{**s, "kind": "Secret", "stringData": {key: base64.b64decode(text).decode() for key, text in s["data"].items()}}
                   for s in self.plane.items(f"/api/v1/namespaces/{namespace}/secrets?fieldSelector=type=Opaque")]
        return Volume(f"{self.directory}/{host}/{described['name']}", group, Objects(secrets).files(described))

    def create_pod(self, manifest):
        name, namespace, spec = manifest["metadata"]["name"], manifest["metadata"]["namespace"], manifest["spec"]
        (container,), host = spec["containers"], f"{namespace}-{name}-{len(self.net.hosts)}"
        self.plane.call("POST", f"{path_of(manifest)}/binding", {"metadata": {"name": name}, "target": {"name": "worker"}})
        self.net.add(host)
        for other in self.running.values():
            if other.namespace != namespace:
                self.net.cut(host, other.pod.host)
                self.net.cut(other.pod.host, host)
        volumes = {described["name"]: self.volume(manifest, described, host) for described in spec["volumes"]}
        mounts = [Mount(m["mountPath"], volumes[m["name"]], read_only=m.get("readOnly", False)) for m in container["volumeMounts"]]
        resolver = f"nameserver {netns.HUB}\nsearch {namespace}.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n"
        mounts.append(Mount("/etc/resolv.conf", Volume(f"{self.directory}/{host}/dns", os.getgid(), {"conf": resolver}), "conf"))
        security = spec["securityContext"]
        pod = Pod(self.net, name, self.images[container["name"]], mounts, security["runAsUser"], security["runAsGroup"], host)
        pod.container = container
        return pod

    def run_job(self, manifest):
        pod = self.create_pod(manifest)
        status = pod.start(os.path.relpath(pod.container["command"][0], "/usr/bin"), pod.container["args"]).process.wait()
        self.job_output += pod.said()
        self.plane.call("PATCH", f"{path_of(manifest)}/status", {"status": {"phase": "Succeeded" if status == 0 else "Failed"}})

    def start(self, manifest):
        pod = self.create_pod(manifest)
        container, namespace = pod.container, manifest["metadata"]["namespace"]
        self.started.append(pod.start(container["name"], container["args"]))
        running = Running(pod, namespace, time.monotonic() + container["readinessProbe"].get("initialDelaySeconds", 0))
        self.running[manifest["metadata"]["uid"]] = running
        self.report(manifest, running)

    def report(self, manifest, running):
        ready = {"type": "Ready", "status": str(running.is_ready), "lastTransitionTime": time.strftime("%FT%TZ", time.gmtime())}
        status = {"phase": "Running", "podIP": running.pod.address, "podIPs": [{"ip": running.pod.address}], "conditions": [ready]}
        self.plane.call("PATCH", f"{path_of(manifest)}/status", {"status": status})

    def stop(self, manifest, running):
        process = running.pod.process
        if running.kill_at is None:
            running.kill_at = time.monotonic() + manifest["spec"]["terminationGracePeriodSeconds"]
            process.terminate()
        elif process.poll() is not None:
            self.net.cable(running.pod.host, False)
            self.plane.call("DELETE", path_of(manifest), {"gracePeriodSeconds": 0})
            del self.running[manifest["metadata"]["uid"]]
        elif time.monotonic() > running.kill_at:
            process.kill()

    def publish_services(self):
        slices = self.plane.items("/apis/discovery.k8s.io/v1/endpointslices")
        services = {(s["metadata"]["namespace"], s["metadata"]["name"]): s for s in self.plane.items("/api/v1/services")}
        records = collections.defaultdict(list)
        for part in slices:
            namespace, name = part["metadata"]["namespace"], part["metadata"]["labels"]["kubernetes.io/service-name"]
            service = services[namespace, name]
            for endpoint in (e for e in part["endpoints"] or [] if e["conditions"]["ready"]):
                if service["spec"]["clusterIP"] == "None":
                    for prefix in ("", f"{endpoint['hostname']}."):
                        records[f"{prefix}{name}.{namespace}.svc.cluster.local"] += endpoint["addresses"]
                elif service["spec"]["type"] == "LoadBalancer":
                    self.balance(service, endpoint["addresses"][0], {port["name"]: port["port"] for port in part["ports"]})
        self.dns.records = records

    def balance(self, service, target, target_ports):
        """Forwards only the Service's ports, from the address in its annotation to its single pod."""
        address = service["metadata"]["annotations"][ADDRESS_ANNOTATION]
        if (address, target) in self.balancers:
            return
        self.balancers.add((address, target))
        rules = "".join(f"{p['protocol'].lower()} dport {p['port']} dnat to {target}:{target_ports[p['name']]}; "
                        for p in service["spec"]["ports"])
        table = (f"table ip balancer {{\nchain inbound {{ type nat hook prerouting priority -100; {rules}}}\n"
                 "chain outbound { type nat hook postrouting priority 100; masquerade; }\n}\n")
        (host,) = [host for host in self.net.hosts if self.net.address(host) == address]
        with self.net.inside(host):
            with open("/proc/sys/net/ipv4/ip_forward", "w", encoding="ascii") as setting:
                setting.write("1")
            subprocess.run(["nft", "-f", "-"], input=f"table ip balancer\ndelete table ip balancer\n{table}", text=True, check=True)
            # Like kube-proxy, forget the UDP flows to the previous pod.
            subprocess.run(["conntrack", "--flush"], check=True, capture_output=True)
