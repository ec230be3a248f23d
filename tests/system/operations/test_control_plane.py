"""Installs and upgrades the Helm chart on a real control plane, whose StatefulSet controller replaces the pods. The tests need root,
micromamba and TOCSIN_LONG=1."""
import collections
import contextlib
import json
import os
import shutil
import socket
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import yaml

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "compat"))

import netns
from cluster import Receiver, request, wait_for
from control_plane import PATIENCE_S, ControlPlane, install
from passwords import bcrypt
from test_chart import CHART, RECEIVER, ROOT, WEBHOOK, secrets
from worker_node import ADDRESS_ANNOTATION, WorkerNode, repeating

pytestmark = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="needs TOCSIN_LONG=1")

ROLLS, LATE_S, DISCOVERY_INTERVAL_S, RESEND_S = 5, 10, 30, 60
RELEASE_0_5_0 = "fea0b4a5"
EDGES = ["tocsin-edge-0", "tocsin-edge-1"]


def hierarchy():
    def webhook(name):
        return {"name": name, "webhook_configs": [{"url": f"{RECEIVER}/{name}"}]}

    return {
        "federation": {"trustDomain": "example.org", "revocationList": True},
        "edge": {"site": "fra1", "externalUrl": "https://alerts.example.org", "federationConfig": {
            "receivers": [webhook("standby")], "standby": {"steps": [{"notify": [{"receiver": "standby"}]}]}}},
        "globalNode": {"enabled": True, "clusterSecret": "tocsin-cluster", "externalUrl": "https://tocsin.example.org",
                       "webConfig": {"basic_auth_users": {"ann": bcrypt("secret")}}, "config": {
            "receivers": [webhook("pager")],
            "users": [{"name": "ann", "notify": [{"receiver": "pager"}]}],
            "teams": [{"name": "root", "members": ["ann"], "escalation_policy": "default", "roles": {"primary": "pager"}}],
            "escalation_policies": [{"name": "default", "steps": [{"notify": [{"role": "primary"}], "delay": "1h"}]}],
            "access": {"grants": [{"role": "admin", "team": "root", "users": ["ann"]}]}}}}


@pytest.fixture(scope="module")
def programs():
    if reason := netns.missing():
        pytest.skip(reason)
    if not shutil.which("micromamba"):
        pytest.skip("needs micromamba on the PATH")
    if not (shutil.which("nft") and shutil.which("conntrack")):
        subprocess.run(["apt-get", "install", "-qq", "-y", "nftables", "conntrack"], check=True)
    return install()


@pytest.fixture
def net(programs):
    with netns.Net([]) as created, created.inside():
        # Without its own MAC address, the bridge would change its address when a pod is added.
        netns.ip("-n", created.namespace("hub"), "link", "set", "eth0", "address", "02:00:00:00:00:01")
        yield created


@pytest.fixture
def plane(programs, net, tmp_path):
    return ControlPlane(programs, tmp_path)


@pytest.fixture
def node(plane, net, tmp_path):
    worker = WorkerNode(plane, net, tmp_path)
    with contextlib.closing(worker.dns), repeating(worker.sync, 1):
        yield worker


@pytest.fixture
def receiver(net, tmp_path):
    with contextlib.closing(Receiver(WEBHOOK, str(tmp_path / "received"), host=netns.HUB)) as created:
        yield created


class Sender:
    """Sends alerts like Prometheus with dns_sd_configs. It ignores failed requests, and sends each alert again after a minute."""

    def __init__(self, dns, namespace):
        self.dns, self.name = dns, f"tocsin-edge-nodes.{namespace}.svc.cluster.local"
        self.edges, self.next_discovery, self.fired, self.sent, self.pool = [], 0, {}, {}, ThreadPoolExecutor(16)

    def fire(self):
        now, name = time.time(), f"Alert{len(self.fired)}"
        if now >= self.next_discovery:
            self.edges, self.next_discovery = self.dns.lookup(self.name), now + DISCOVERY_INTERVAL_S
        self.fired[name] = now
        due = [alert for alert in self.fired if now >= self.sent.get(alert, 0) + RESEND_S]
        self.sent |= dict.fromkeys(due, now)
        alerts = [{"labels": {"alertname": alert, "severity": "critical"},
                   "startsAt": time.strftime("%FT%TZ", time.gmtime(self.fired[alert]))} for alert in due]
        for address in self.edges:
            self.pool.submit(request, f"http://{address}:9093/api/v2/alerts", alerts)
        return name


def pages_by_alert(receiver):
    pages = collections.defaultdict(list)
    for row in receiver.pages():
        for name in {alert["labels"]["alertname"] for alert in row["body"]["alerts"]}:
            pages[name].append(row)
    return pages


def wait_for_page(receiver, name):
    wait_for(f"the page for {name}", PATIENCE_S, lambda: name in pages_by_alert(receiver), every=1)


def wait_for_rollout(plane, namespace):
    wait_for(f"the rollout in {namespace}", PATIENCE_S, lambda: plane.is_rolled_out(namespace), every=2)


def tocsinctl(pod, *arguments):
    return subprocess.run([f"{os.environ['PROGRAMS']}/tocsinctl", *arguments, f"--global.url=http://{pod.address}:9193", "--user=ann",
                           "--password-file=/dev/stdin"], input="secret", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=False)


def wait_for_ok_status(pod):
    try:
        wait_for("the status", PATIENCE_S, lambda: tocsinctl(pod, "status").returncode == 0, every=5)
    except TimeoutError:
        pytest.fail(tocsinctl(pod, "status").stdout)


def test_pages_are_on_time_while_both_tiers_roll(plane, node, receiver, tmp_path):
    values, sender = hierarchy(), Sender(node.dns, "monitoring")
    plane.create_namespace("monitoring", secrets([*EDGES, "tocsin-global-0", "tocsin-global-1"], tmp_path))
    plane.upgrade("monitoring", CHART, values)
    wait_for_rollout(plane, "monitoring")
    wait_for_page(receiver, sender.fire())
    logged_before = {pod: len(pod.said()) for pod in node.started}
    with repeating(sender.fire, 2):
        for roll in range(ROLLS):
            plane.upgrade("monitoring", CHART, values, f"--set=image.tag=roll{roll}")
            wait_for_rollout(plane, "monitoring")
    wait_for("all pages", PATIENCE_S, lambda: sender.fired.keys() <= pages_by_alert(receiver).keys(), every=1)

    pages = pages_by_alert(receiver)
    delays = {name: pages[name][0]["at"] - at for name, at in sender.fired.items()}
    print(f"{len(delays)} alerts, {sum(map(len, pages.values()))} pages, longest delay {max(delays.values()):.1f} s")
    assert len({pod.address for pod in node.started}) == 4 * (ROLLS + 1)
    assert {name: delay for name, delay in delays.items() if delay > LATE_S} == {}
    assert [name for name, rows in pages.items() if sum(not row["body"]["tocsin"]["possible_duplicate"] for row in rows) > 1] == []
    assert pages.keys() == sender.fired.keys()
    assert {row["path"] for row in receiver.rows} == {"/pager"}
    assert [pod.host for pod in node.started if "entering standby" in pod.said()[logged_before.get(pod, 0):]] == []


def test_an_upgrade_with_a_misspelled_policy_fails_and_changes_nothing(plane, node, tmp_path):
    def stored():
        return {s["metadata"]["name"]: s["data"] for s in plane.items("/api/v1/namespaces/monitoring/secrets?fieldSelector=type=Opaque")}

    values = hierarchy()
    values["edge"]["replicas"] = values["globalNode"]["replicas"] = 1
    plane.create_namespace("monitoring", secrets(["tocsin-edge-0", "tocsin-global-0"], tmp_path))
    plane.upgrade("monitoring", CHART, values, "--wait")
    before, config = stored(), values["globalNode"]["config"]
    config["teams"][0]["escalation_policy"] = "defualt"
    with pytest.raises(AssertionError, match="pre-upgrade hooks failed"):
        plane.upgrade("monitoring", CHART, values, "--wait")
    assert "defualt" in node.job_output
    assert stored() == before

    config["escalation_policies"][0]["name"] = "defualt"
    plane.upgrade("monitoring", CHART, values, "--wait")
    assert [name for name, data in stored().items() if data != before.get(name)] == ["tocsin-global-config"]
    assert plane.items("/apis/batch/v1/jobs") == []


def test_three_releases_form_one_global_tier(plane, net, node, receiver, tmp_path):
    names, values = ["g1", "g2", "g3"], hierarchy()
    for name in names:
        net.add(name)  # The load balancer.
    cluster_key, *certificates = secrets(names + EDGES, tmp_path)
    values["globalNode"]["config"]["editing"] = {"users": True}
    values["globalNode"]["config"]["globals"] = [{"name": name, "url": f"https://{name}.example.org"} for name in names]
    for name, certificate in zip(names, certificates, strict=False):
        plane.create_namespace(name, [cluster_key, {**certificate, "metadata": {"name": "tocsin-global-0-federation"}}])
        plane.upgrade(name, CHART, {**values, "edge": {"enabled": False}, "globalNode": {
            **values["globalNode"], "replicas": 1, "names": [name],
            "servicePerNode": {"type": "LoadBalancer", "publishWeb": False, "annotations": {ADDRESS_ANNOTATION: net.address(name)}},
            "cluster": {"peers": [f"{net.address(peer)}:9194" for peer in names], "advertiseAddress": f"{net.address(name)}:9194",
                        "from": [{"ipBlock": {"cidr": "10.77.0.0/24"}}]}}})
    values["edge"]["globals"] = [{"name": name, "url": f"https://{net.address(name)}:9195"} for name in names]
    plane.create_namespace("fra1", certificates[len(names):])
    plane.upgrade("fra1", CHART, {**values, "globalNode": {"enabled": False}})
    for namespace in (*names, "fra1"):
        wait_for_rollout(plane, namespace)
    sender = Sender(node.dns, "fra1")
    wait_for_page(receiver, sender.fire())

    plane.run("kubectl", "rollout", "restart", "--namespace=g3", "statefulset/tocsin-global")
    wait_for_rollout(plane, "g3")
    pods = [node.pod(name, "tocsin-global-0") for name in names]
    for name, pod in zip(names, pods, strict=True):
        wait_for_ok_status(pod)
        assert "\nalertmanager_cluster_members 3\n" in request(f"http://{pod.address}:9193/metrics", user="ann:secret")[1]
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection((net.address(name), 9193), PATIENCE_S)

    edited = tocsinctl(pods[1], "edit", "set", "user/ann/time_zone", "Asia/Tokyo")
    assert edited.returncode == 0, edited.stdout
    wait_for("the edit", PATIENCE_S, lambda: all("Asia/Tokyo" in tocsinctl(p, "edit", "show", "user/ann/time_zone").stdout for p in pods))

    assert ", to g1" in tocsinctl(pods[0], "status").stdout
    net.cable(pods[0].host, False)
    net.cable("g1", False)
    wait_for_page(receiver, sender.fire())
    assert {row["path"] for row in receiver.rows} == {"/pager"}


def define_custom_resources(plane):
    """Defines the kinds without their schemas, which test_chart.py checks."""
    version = {"name": "v1", "served": True, "storage": True,
               "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}
    groups = {"Certificate": "cert-manager.io", "ServiceMonitor": "monitoring.coreos.com", "PrometheusRule": "monitoring.coreos.com"}
    for kind, group in groups.items():
        plane.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
            "metadata": {"name": f"{kind.lower()}s.{group}"},
            "spec": {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": f"{kind.lower()}s"}, "versions": [version]}})
    wait_for("the definitions", PATIENCE_S, lambda: groups.keys() <= set(plane.run("kubectl", "api-resources").split()))


def installed_specs(plane, namespace):
    """Returns the specs, which contain all ports, selectors and flags, without the fields that an upgrade is expected to change."""
    kinds = "statefulsets,services,networkpolicies,poddisruptionbudgets,certificates,servicemonitors"
    objects = json.loads(plane.run("kubectl", "get", kinds, f"--namespace={namespace}", "--output=json"))["items"]
    for container in (o["spec"]["template"]["spec"]["containers"][0] for o in objects if o["kind"] == "StatefulSet"):
        del container["image"]
        container["readinessProbe"].pop("initialDelaySeconds", None)
    for certificate in (o["spec"] for o in objects if o["kind"] == "Certificate"):
        del certificate["renewBefore"]
    return {(o["kind"], o["metadata"]["name"]): o["spec"] for o in objects}


def test_released_values_install_and_upgrade_with_the_same_specs(plane, tmp_path):
    archive = subprocess.check_output(["git", "-C", ROOT, "archive", RELEASE_0_5_0, "deploy/kubernetes", "deploy/monitoring"])
    subprocess.run(["tar", "-xC", tmp_path], input=archive, check=True)
    released = tmp_path / "deploy/kubernetes/tocsin"
    examples = {name: yaml.safe_load((released / f"ci/{name}-values.yaml").read_text()) for name in ("minimal", "large")}
    define_custom_resources(plane)
    for name, values in {**examples, "defaults": {}, "hierarchy": hierarchy()}.items():
        plane.upgrade(f"new-{name}", CHART, values, "--create-namespace")
        plane.upgrade(name, released, values, "--create-namespace")
        before = installed_specs(plane, name)
        assert ("StatefulSet", "tocsin-edge") in before
        for flag in ("--reuse-values", "--reset-values"):
            plane.upgrade(name, CHART, values, flag, "--no-hooks")
            assert installed_specs(plane, name) == before, (name, flag)
    # The current example enables backups, for which the guide has the admin delete the StatefulSets first.
    plane.run("kubectl", "--namespace=large", "delete", "statefulset", "tocsin-edge", "tocsin-global", "--cascade=orphan")
    plane.upgrade("large", CHART, {}, f"--values={CHART}/ci/large-values.yaml", "--no-hooks")
    specs = installed_specs(plane, "large")
    for name in "tocsin-edge", "tocsin-global":
        assert [claim["metadata"]["name"] for claim in specs["StatefulSet", name]["volumeClaimTemplates"]] == ["state", "backups"]


def test_an_upgrade_keeps_the_generated_credentials(plane):
    values = {**hierarchy(), "checkConfig": False, "serviceMonitor": {"enabled": True}}
    values["edge"]["webConfig"] = values["globalNode"]["webConfig"]
    define_custom_resources(plane)

    def secrets_after_upgrade():
        plane.upgrade("monitoring", CHART, values, "--create-namespace")
        return {s["metadata"]["name"]: s["data"] for s in plane.items("/api/v1/namespaces/monitoring/secrets?fieldSelector=type=Opaque")}

    first = secrets_after_upgrade()
    assert "token" in first["tocsin-global-metrics"] and "password" in first["tocsin-edge-metrics"]
    assert secrets_after_upgrade() == first
    values["globalNode"]["configSecret"] = "mine"
    assert "WARNING: Prometheus does not scrape the global nodes" in plane.upgrade("monitoring", CHART, values)
