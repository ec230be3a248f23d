"""Follows the guides for the Helm chart and for kube-prometheus-stack, and runs the resulting pods with a real Prometheus."""
import contextlib
import http.client
import json
import os
import re
import ssl
import subprocess
import sys
import time
from pathlib import Path
from urllib.parse import urlsplit

import pytest
import yaml

sys.path[:0] = [str(Path(__file__).resolve().parents[2] / path) for path in ("compat", "packages")]

import netns
import test_chart
import test_prometheus
from cluster import Receiver, request, wait_for
from guide_reader import CHART_GUIDE, OPERATOR_GUIDE, PASSWORD, SITES, Reader
from hosts import blocks
from pods import Mount, image
from simulated_cluster import PATIENCE_S, STACK

pytestmark = pytest.mark.skipif(bool(netns.missing()), reason=netns.missing())
helm, prometheus = test_chart.helm, test_prometheus.prometheus
KUBECTL = "kubernetes-client=1.34.3"


@pytest.fixture(scope="module")
def tools(helm, tmp_path_factory):
    return {"helm": helm, "kubectl": test_chart.conda_program("kubectl", KUBECTL),
            **{name: image(name, str(tmp_path_factory.mktemp("image") / name)) for name in ("tocsin-edge", "tocsin-global")}}


@contextlib.contextmanager
def reading(tools, directory, sites=("fra1",)):
    with (netns.Net([]) as net, net.inside(),
          contextlib.closing(Receiver(test_chart.WEBHOOK, str(directory / "received"), host=netns.HUB)) as receiver):
        # Without its own MAC address, the bridge would change its address when a pod is added.
        netns.ip("link", "set", "eth0", "address", "02:00:00:00:00:01")
        yield Reader(net, directory, tools, sites), receiver


def wait_for_ok_status(reader):
    def is_ok():
        done = subprocess.run([os.environ["TOCSINCTL"], "status", f"--global.url=http://{reader.cluster.globals[0].address}:9193",
                               "--user=alice", "--password-file=/dev/stdin"], input=PASSWORD, capture_output=True, text=True, check=False)
        output[:] = [done.stdout, done.stderr]
        return done.returncode == 0 and re.search(rf"Edges +ok +{2 * len(reader.clusters)} of", done.stdout)

    output = []
    try:
        wait_for("the status OK", PATIENCE_S, is_ok, every=3)
    finally:
        print(*output)


def paged_alerts(receiver):
    """Returns the provider, the name and the site of each alert in a page."""
    return {(row["path"].split("/")[1], alert["labels"]["alertname"], alert["labels"].get("site"))
            for row in receiver.pages() if row["body"]["tocsin"]["event"] == "page" for alert in row["body"]["alerts"]}


def check_prometheus(reader, receiver, program, *other_alerts):
    """AllScraped fires only if every scrape succeeds, so its page proves the credentials for both metrics and alerts."""
    reader.cluster.start_prometheus(program, [
        {"alert": "Watchdog", "expr": "vector(1)", "labels": {"severity": "none"}},
        {"alert": "AllScraped", "expr": "sum(max_over_time(up[1h])) == 4", "labels": {"severity": "critical"}},
        *({"alert": name, "expr": "vector(1)", "labels": {"severity": "critical"}} for name in other_alerts)])
    wait_for("a page", PATIENCE_S, lambda: paged_alerts(receiver))
    wait_for_ok_status(reader)
    assert paged_alerts(receiver) == {("pager.example.org", "AllScraped", "fra1")}
    assert request(f"http://{reader.cluster.globals[0].address}:9193/metrics", timeout=PATIENCE_S)[0] == 401


def stack_file(name):
    return yaml.safe_load(Path(test_chart.CHART, f"../kube-prometheus-stack/{name}.yaml").read_text())


def test_the_values_name_the_current_image_and_a_version_that_gets_the_pod_name():
    edge = stack_file("edge")["alertmanager"]["alertmanagerSpec"]
    (export,) = stack_file("rollback")["alertmanager"]["alertmanagerSpec"]["initContainers"]
    assert edge["image"]["tag"] == yaml.safe_load(Path(test_chart.CHART, "Chart.yaml").read_text())["appVersion"]
    assert export["image"] == "{registry}/{repository}:{tag}".format(**edge["image"])
    assert [int(part) for part in edge["version"][1:].split(".")] >= [0, 30, 0]


def test_the_first_values_for_the_stack_set_a_disruption_budget():
    assert stack_file("edge")["alertmanager"]["podDisruptionBudget"] == {"enabled": True, "minAvailable": 1}


def test_the_examples_page_a_second_person_and_keep_the_shift_when_someone_joins(tmp_path):
    def paged_within_15_minutes():
        (tmp_path / "global.yml").write_text(yaml.safe_dump(config))
        result = subprocess.check_output([os.environ["TOCSINCTL"], "simulate", "DiskFull", "severity=critical", "--output=json",
                                          "--at=2026-01-20T03:00:00Z", f"--global.config={tmp_path}/global.yml"])
        return [event["user"] for event in json.loads(result)["timeline"] if event["after_ms"] <= 15 * 60_000]

    config, text = stack_file("global")["globalNode"]["config"], blocks(CHART_GUIDE, "Add global nodes", "yaml")[0]
    assert all(yaml.safe_load(text)["globalNode"]["config"][key] == config[key] for key in config.keys() - {"access"})
    assert config["shift_notices"]["daily"]
    assert paged_within_15_minutes() == ["alice", "alice", "bob"]
    (layer,) = config["schedules"][0]["layers"]
    config["users"].append({**config["users"][0], "name": "carol"})
    layer |= {"users": [*layer["users"], "carol"], **yaml.safe_load(re.search("joins: {.*}", text)[0].replace("YYYY-MM-DD", "2026-01-26"))}
    assert paged_within_15_minutes()[0] == "alice"


def test_the_examples_have_the_defaults_of_init(tmp_path):
    def standby_steps(config):
        return [("schedule" in step["notify"][0], step["delay"]) for step in config["standby"]["steps"]]

    subprocess.run([os.environ["TOCSINCTL"], "init", tmp_path / "setup", "--user=alice", "--webhook=https://pager.example.org",
                    "--global=g1.example.org", "--site=fra1=e1.fra1.example.org", "--site=ams1=e1.ams1.example.org",
                    "--phone-prefixes=+49", "--evaluation-interval=30s"], check=True)
    init_global, init_edge = (yaml.safe_load(next(tmp_path.rglob(name)).read_text()) for name in ("global.yml", "federation.yml"))
    chart, several = (yaml.safe_load(blocks(CHART_GUIDE, heading, "yaml")[0])
                      for heading in ("Add global nodes", "Connect several Kubernetes clusters"))
    init_global["profiles"]["contacts"].remove("ntfy")
    init_global["default_notify"] = [rule | {"receiver": "sre-pager"} for rule in init_global["default_notify"]]
    for values in chart, stack_file("global"):
        assert values["globalNode"]["backups"]["enabled"]
        config = values["globalNode"]["config"] | several["globalNode"]["config"]
        for key in init_global.keys() - {"globals", "cluster", "receivers", "users", "schedules", "teams", "access", "time_zone"}:
            assert config[key] == init_global[key], key
    stack = yaml.safe_load(stack_file("federation")["extraManifests"][0]["stringData"]["federation.yml"])
    for config in chart["edge"]["federationConfig"], stack:
        assert standby_steps(config) == standby_steps(init_edge)
        for key in init_edge.keys() - {"version", "site", "uplink", "peers", "forward", "receivers", "standby"}:
            assert config[key] == init_edge[key], key


class TestChartWithoutCertManager:
    @pytest.fixture(scope="class")
    def chart(self, tools, tmp_path_factory):
        heading = "Issue certificates without cert-manager"
        with reading(tools, tmp_path_factory.mktemp("chart")) as (reader, receiver):
            (reader.directory / "push").write_text(blocks(CHART_GUIDE, heading, "sh")[0])
            reader.run(CHART_GUIDE, heading, 1)
            reader.write_chart_values()
            reader.write("values.yaml", reader.read("values.yaml") | reader.example(CHART_GUIDE, heading))
            reader.upgrade_chart()
            reader.cluster.start()
            yield reader, receiver

    def test_a_real_prometheus_scrapes_and_pages(self, chart, prometheus):
        check_prometheus(*chart, prometheus)

    def test_every_pod_is_backed_up_and_a_backup_restores_a_silence(self, chart):
        def silences(body=None):
            return request(f"http://{pod.address}:9193/api/v2/silences", body, user=f"alice:{PASSWORD}", timeout=PATIENCE_S)

        reader, cluster = chart[0], chart[0].cluster
        pod = cluster.globals[0]
        ends_at = time.strftime("%FT%TZ", time.gmtime(time.time() + 3600))
        assert silences({"matchers": [{"name": "alertname", "value": "Noise", "isRegex": False}], "createdBy": "alice",
                         "startsAt": "2026-01-01T00:00:00Z", "endsAt": ends_at, "comment": "planned work"})[0] == 200
        for cron_job in cluster.objects.of("CronJob"):
            cluster.run_job(cron_job["spec"]["jobTemplate"])
        assert [len(os.listdir(p.volumes["backups"].folder)) for p in cluster.edges + cluster.globals] == [1] * 4
        assert [p.stop() for p in cluster.edges + cluster.globals] == [0] * 4
        for file in Path(pod.volumes["state"].folder).glob("tocsin.db*"):
            file.unlink()
        reader.run(CHART_GUIDE, "Restore a backup")
        cluster.load()
        cluster.run_job(*cluster.objects.of("Job"))
        cluster.start_pods(pod)
        assert "planned work" in str(silences()[1])


def test_the_preview_lists_a_critical_alert_that_the_routes_discard_until_it_is_excluded(tools, tmp_path):
    with reading(tools, tmp_path) as (reader, _):
        reader.copy_stack_files()
        reader.upgrade_stack()
        reader.cluster.start()
        reader.run(OPERATOR_GUIDE, "Replace Alertmanager", 1)
        reader.cluster.fire("KubeSchedulerDown", "critical")
        reader.cluster.fire("DiskFilling", "warning")
        listed = reader.run(OPERATOR_GUIDE, "Choose the alerts that page")
        assert [line.split()[0] for line in listed.splitlines()[1:]] == ["KubeSchedulerDown"]
        reader.cluster.fire("DiskFull", "critical")
        listed = reader.run(OPERATOR_GUIDE, "Choose the alerts that page", 1)
        assert [line.split()[0] for line in listed.splitlines()[1:]] == ["DiskFull"]
        matchers = re.findall("'(.*?)'", blocks(OPERATOR_GUIDE, "Choose the alerts that page", "sh")[1])
        assert matchers == reader.example(OPERATOR_GUIDE, "Choose the alerts that page")["forward"]["matchers"]


def tls_context_of(edge):
    """Returns a TLS client with the files that an edge under the operator has now."""
    def on_node(path):
        path = Path(path.replace("${POD_NAME}", edge.name))
        return next(Path(m.volume.folder, path.name) for m in edge.mounts if m.path == str(path.parent))

    files = yaml.safe_load(on_node("/etc/alertmanager/secrets/tocsin-federation/federation.yml").read_text())["uplink"]["tls"]
    context = ssl.create_default_context(cafile=on_node(files["ca_file"]))
    context.check_hostname = False
    context.load_cert_chain(on_node(files["cert_file"]), on_node(files["key_file"]))
    return context


def can_connect(context, global_node):
    with contextlib.closing(http.client.HTTPSConnection(global_node.address, 9195, context=context, timeout=PATIENCE_S)) as connection:
        try:
            connection.request("GET", "/")
            connection.getresponse()
        except OSError:
            return False
        return True


class TestStackWithLogins:
    @pytest.fixture(scope="class")
    def stack(self, tools, tmp_path_factory):
        with reading(tools, tmp_path_factory.mktemp("stack")) as (reader, receiver):
            reader.copy_stack_files()
            reader.edit_federation_file("Choose the alerts that page")
            reader.add_global_tier()
            reader.require_login()
            reader.cluster.start()
            yield reader, receiver

    @pytest.fixture
    def cluster(self, stack):
        return stack[0].cluster

    def test_a_real_prometheus_scrapes_and_pages_except_for_excluded_alerts(self, stack, prometheus):
        check_prometheus(*stack, prometheus, "KubeSchedulerDown")

    def test_renewed_certificates_are_loaded_without_a_reload(self, cluster):
        def days_left(pod):
            metrics = request(f"http://{pod.address}:9093/metrics", user=f"alice:{PASSWORD}", timeout=PATIENCE_S)[1]
            expiry = float(re.search(r'tls_expiry_timestamp_seconds\{.*what="certificate".*\} (\S+)', metrics)[1])
            return round((expiry - time.time()) / 86400)

        assert [days_left(pod) for pod in cluster.edges] == [60, 60]
        for c in cluster.objects.of("Certificate"):
            cluster.objects.secret(c["spec"]["secretName"]).update(cluster.issue(c["spec"], 90))
        cluster.objects.update()
        wait_for("the new certificates", PATIENCE_S, lambda: [days_left(pod) for pod in cluster.edges] == [90, 90], every=1)

    def test_old_and_new_certificates_work_until_the_old_root_ca_is_removed(self, stack, cluster):
        def wait_for_clients(what, expected):
            wait_for(what, PATIENCE_S, lambda: all(can_connect(client, pod) == is_accepted
                                                   for client, is_accepted in expected.items() for pod in cluster.globals), every=1)

        (reader, receiver), create, replace = stack, "Create the certificate authority", "Replace the root CA"
        trusts_only_old_root = tls_context_of(cluster.edges[0])
        for heading, index in (create, 0), (create, 1), (replace, 0), (create, 2):
            reader.run(CHART_GUIDE, heading, index)
        cluster.load()
        old = tls_context_of(cluster.edges[0])
        label, value = reader.run(CHART_GUIDE, replace, 1).split("=")
        for tier in "alertmanager-", "tocsin-global-":
            for c in cluster.objects.of("Certificate"):
                if c["metadata"]["labels"][label] == value and c["spec"]["secretName"].startswith(tier):
                    cluster.objects.secret(c["spec"]["secretName"]).update(cluster.issue(c["spec"], 90))
            cluster.objects.update()
            wait_for_clients("both root CAs", {trusts_only_old_root: tier == "alertmanager-", old: True,
                                               tls_context_of(cluster.edges[0]): True})
        reader.run(CHART_GUIDE, replace, 2)
        reader.run(CHART_GUIDE, create, 1)
        cluster.load()
        wait_for_clients("only the new root CA", {old: False, tls_context_of(cluster.edges[0]): True})
        cluster.fire("DiskFull", "critical", user=f"alice:{PASSWORD}")
        wait_for("a page", PATIENCE_S, lambda: ("pager.example.org", "DiskFull", "fra1") in paged_alerts(receiver))
        assert {name for _, name, _ in paged_alerts(receiver)} <= {"AllScraped", "DiskFull"}

    def test_only_the_configured_clients_can_log_in(self, cluster):
        def value(source):
            return cluster.objects.secret(source["secretKeyRef"]["name"])[source["secretKeyRef"]["key"]]

        pod, grafana = cluster.edges[0], cluster.stack_values["grafana"]
        reloader, (source,) = cluster.stack_values["alertmanager"]["alertmanagerSpec"]["containers"][1], grafana["additionalDataSources"]
        (variable,) = reloader["env"]
        flags = dict(a.replace(f"$({variable['name']})", value(variable["valueFrom"])).split("=", 1) for a in reloader["args"])
        assert f"--config.file={flags['--config-envsubst-file']}" in pod.container["args"]
        login, reload_path = re.fullmatch(r"http://(.+)@127.0.0.1:9093(.+)", flags["--reload-url"]).groups()
        password = value(grafana["envValueFrom"][source["secureJsonData"]["basicAuthPassword"].removeprefix("$")])
        url = f"http://{pod.address}:{urlsplit(source['url']).port}"
        for method, path, user in [("POST", reload_path, login), ("GET", "/api/v2/alerts/groups", f"{source['basicAuthUser']}:{password}")]:
            assert request(url + path, method=method, timeout=PATIENCE_S)[0] == 401
            assert request(url + path, method=method, timeout=PATIENCE_S, user=user)[0] == 200
        assert request(f"{url}/metrics", timeout=PATIENCE_S)[0] == request(f"{url}/api/v2/alerts", [], timeout=PATIENCE_S)[0] == 401

    def test_amtool_and_the_rollback_container_run_in_the_image(self, cluster):
        """test_import.py checks the exported files with Alertmanager."""
        pod, (export,) = cluster.edges[1], stack_file("rollback")["alertmanager"]["alertmanagerSpec"]["initContainers"]
        cluster.run(pod, ["/bin/amtool", "silence", "add", "alertname=Noise", "--comment=planned work",
                          f"--alertmanager.url=http://alice:{PASSWORD}@127.0.0.1:9093"])
        (data,) = [m.volume for m in pod.mounts if m.path == "/alertmanager"]
        (mount,) = export["volumeMounts"]
        assert mount["name"] == f"alertmanager-{STACK}-db"
        assert pod.stop() == 0
        cluster.run(pod, export["command"], [Mount(mount["mountPath"], data, mount["subPath"])])
        assert b"planned work" in Path(data.folder, "alertmanager-db/silences").read_bytes()
        cluster.start_pods(pod)
        wait_for("the import", PATIENCE_S, lambda: re.search("file=silences .*taken=1 ", pod.said()))


# ---- several clusters ----

def connect_with_the_chart(reader):
    reader.create_ca()
    reader.write_chart_values()
    reader.add("values.yaml", reader.example(CHART_GUIDE, "Connect several Kubernetes clusters"))
    reader.upgrade_chart()


def connect_with_the_operator(reader):
    reader.copy_stack_files()
    reader.add("global.yaml", {"globalNode": reader.example(CHART_GUIDE, "Connect several Kubernetes clusters")["globalNode"]})
    reader.provide_token("global.yaml")
    reader.edit_federation_file("Connect several clusters")
    reader.add_global_tier()


@pytest.mark.parametrize("connect", [connect_with_the_chart, connect_with_the_operator])
def test_the_marked_lines_are_all_that_names_the_first_cluster(tools, tmp_path, connect):
    with reading(tools, tmp_path, SITES) as (reader, _):
        reader.create_ca()
        reader.cluster = cluster = reader.clusters[1]
        connect(reader)
        cluster.load()
        objects = json.dumps([o for o in cluster.objects.objects if o["kind"] not in ("ConfigMap", "PrometheusRule")])
        assert not re.search(r'[ ".]fra1|site/fra1', objects)
        assert "https://alerts.ams1.example.org" in objects
        assert (reader.directory / "root.key").read_text().splitlines()[2] not in objects
        assert all(i["spec"]["tls"][0]["hosts"] == [i["spec"]["rules"][0]["host"]] for i in cluster.objects.of("Ingress"))
        assert yaml.safe_load(cluster.objects.secret("tocsin-global-config")["global.yml"])["group_wait"] == "35s"


def test_a_cluster_without_a_global_node_gets_the_alerting_rules(tools, tmp_path):
    with reading(tools, tmp_path) as (reader, _):
        reader.copy_stack_files()
        reader.run(OPERATOR_GUIDE, "Connect several clusters")
        reader.cluster.load()
        assert sorted(o["kind"] for o in reader.cluster.objects.objects) == ["ConfigMap", "PrometheusRule"]
        assert reader.cluster.objects.of("PrometheusRule")[0]["metadata"]["labels"]["release"] == "kube-prometheus-stack"


@pytest.mark.parametrize("connect", [pytest.param(connect_with_the_chart, marks=test_chart.long), connect_with_the_operator])
def test_three_clusters_are_healthy_and_page(tools, tmp_path, connect):
    with reading(tools, tmp_path, SITES) as (reader, receiver):
        for cluster in reader.clusters:
            reader.cluster = cluster
            connect(reader)
        for cluster in reader.clusters:
            cluster.start()
            cluster.fire("Watchdog", "none")
        wait_for_ok_status(reader)
        for cluster in reader.clusters:
            cluster.fire("DiskFull", "critical")
        wait_for("a page about each site", PATIENCE_S, lambda: len(paged_alerts(receiver)) >= len(SITES))
        assert paged_alerts(receiver) == {("pager.example.org", "DiskFull", site) for site in SITES}
