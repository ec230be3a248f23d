"""The edge as the container of Prometheus Operator's `Alertmanager` object: started with exactly the arguments that the operator writes,
on files laid out as the operator mounts them, reloaded as its config-reloader does."""
import contextlib
import dataclasses
import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path
from urllib.parse import urlsplit

import pytest
import yaml

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..")
sys.path[:0] = [os.path.join(ROOT, "deploy/lib"), os.path.join(ROOT, "tests/system")]

import netns
import test_chart
from cluster import Receiver, request, wait_for
from passwords import bcrypt
from pods import Mount, Pod, Volume, image

pytestmark = pytest.mark.skipif(bool(netns.missing()), reason=netns.missing())
helm = test_chart.helm
PATIENCE_S = 120
USER, GROUP = 1000, 2000  # of kube-prometheus-stack
WEBHOOK = 8080
# The flags that Prometheus Operator v0.93.0 passes to Alertmanager, by the file in github.com/prometheus-operator/prometheus-operator
# that sets them. When a release adds a flag, add it here and to a case below.
OPERATOR_FLAGS = {
    "pkg/alertmanager/statefulset.go": """
        config.file storage.path data.retention enable-feature dispatch.start-delay log.format log.level
        web.listen-address web.external-url web.route-prefix web.get-concurrency web.timeout
        silences.max-silences silences.max-per-silence-bytes
        cluster.listen-address cluster.advertise-address cluster.label cluster.peer cluster.peer-name cluster.peer-timeout
        cluster.gossip-interval cluster.pushpull-interval cluster.reconnect-timeout""",
    "pkg/webconfig/config.go": "web.config.file",
    "pkg/alertmanager/clustertlsconfig/config.go": "cluster.tls-config",
}
CONFIG = """\
global: {resolve_timeout: 5m}
inhibit_rules:
  - {source_matchers: ['severity = critical'], target_matchers: ['severity =~ warning|info'], equal: [namespace, alertname]}
  - {source_matchers: ['alertname = InfoInhibitor'], target_matchers: ['severity = info'], equal: [namespace]}
  - {target_matchers: ['alertname = InfoInhibitor']}
route:
  {receiver: team, group_by: [namespace], group_wait: 0s, group_interval: 1s, repeat_interval: 12h,
   routes: [{receiver: "null", matchers: ['alertname = "Watchdog"']}]}
receivers: [{name: "null"}, {name: team, webhook_configs: [{url: "http://%s:%d/%s"}]}]
templates: ['/etc/alertmanager/config/*.tmpl']
"""
WEB_TLS = """\
tls_server_config:
  cert_file: /etc/alertmanager/web_config/secret/web-cert/tls.crt
  key_file: /etc/alertmanager/web_config/secret/web-key/tls.key
http_server_config:
  http2: true
  headers:
    X-Frame-Options: deny
"""
CLUSTER_TLS = """\
tls_server_config:
  key_file: /etc/alertmanager/cluster_tls_config/server_tls/secret/mesh-key/tls.key
  cert_file: /etc/alertmanager/cluster_tls_config/server_tls/secret/mesh-cert/tls.crt
  client_auth_type: RequireAndVerifyClientCert
  client_ca_file: /etc/alertmanager/cluster_tls_config/server_tls/secret/mesh-ca/ca.crt
tls_client_config:
  key_file: /etc/alertmanager/cluster_tls_config/client_tls/secret/mesh-key/tls.key
  cert_file: /etc/alertmanager/cluster_tls_config/client_tls/secret/mesh-cert/tls.crt
  ca_file: /etc/alertmanager/cluster_tls_config/client_tls/secret/mesh-ca/ca.crt
  server_name: mesh
"""


@dataclasses.dataclass
class Case:
    """What the operator makes of an object; `spec` is the part of the object that asks for it."""

    name: str
    spec: dict
    arguments: str
    pods: int = 1
    prefix: str = ""
    web_config: str = ""
    cluster_tls: str = ""


def file_of(secret, key):
    return {"secret": {"name": secret, "key": key}}


ALL = {
    "replicas": 3, "externalUrl": "https://alerts.example.org/am", "routePrefix": "/am", "logFormat": "json", "logLevel": "debug",
    "enableFeatures": ["receiver-name-in-metrics", "utf8-strict-mode"], "minReadySeconds": 1,
    "clusterGossipInterval": "100ms", "clusterPushpullInterval": "30s", "clusterPeerTimeout": "2s",
    "clusterAdvertiseAddress": "$(POD_IP):9094",
    "limits": {"maxSilences": 1000, "maxPerSilenceBytes": "1MB"},
    "web": {"getConcurrency": 40, "timeout": 30, "httpConfig": {"http2": True, "headers": {"xFrameOptions": "DENY"}},
            "tlsConfig": {"cert": file_of("web", "tls.crt"), "keySecret": {"name": "web", "key": "tls.key"}}},
    "clusterTLS": {
        "server": {"cert": file_of("mesh", "tls.crt"), "keySecret": {"name": "mesh", "key": "tls.key"},
                   "client_ca": file_of("mesh", "ca.crt"), "clientAuthType": "RequireAndVerifyClientCert"},
        "client": {"cert": file_of("mesh", "tls.crt"), "keySecret": {"name": "mesh", "key": "tls.key"}, "ca": file_of("mesh", "ca.crt"),
                   "serverName": "mesh"}},
    "secrets": ["tocsin-federation"],
    "additionalArgs": [{"name": "federation.config", "value": "/etc/alertmanager/secrets/tocsin-federation/$(POD_NAME).yml"}]}
CASES = [
    # With the values that kube-prometheus-stack has when nobody sets any.
    Case("stack", {"externalUrl": "http://stack-alertmanager.monitoring:9093", "logFormat": "logfmt", "logLevel": "info",
                   "portName": "http-web", "retention": "120h", "routePrefix": "/"}, """\
--config.file=/etc/alertmanager/config_out/alertmanager.env.yaml --storage.path=/alertmanager --data.retention=120h
--cluster.listen-address= --web.listen-address=:9093 --web.external-url=http://stack-alertmanager.monitoring:9093
--web.route-prefix=/ --cluster.peer-name=$(POD_NAME) --cluster.label=monitoring/stack
--cluster.peer=alertmanager-stack-0.alertmanager-operated:9094 --cluster.reconnect-timeout=5m
--web.config.file=/etc/alertmanager/web_config/web-config.yaml"""),
    Case("large", ALL, """\
--config.file=/etc/alertmanager/config_out/alertmanager.env.yaml --storage.path=/alertmanager --data.retention=120h
--cluster.listen-address=[$(POD_IP)]:9094 --web.listen-address=:9093 --web.external-url=https://alerts.example.org/am
--enable-feature=receiver-name-in-metrics,utf8-strict-mode --web.route-prefix=/am --web.get-concurrency=40 --web.timeout=30
--silences.max-silences=1000 --silences.max-per-silence-bytes=1048576 --dispatch.start-delay=1s --log.level=debug --log.format=json
--cluster.advertise-address=$(POD_IP):9094 --cluster.gossip-interval=100ms --cluster.pushpull-interval=30s --cluster.peer-timeout=2s
--cluster.peer-name=$(POD_NAME)
--cluster.label=monitoring/large --cluster.peer=alertmanager-large-0.alertmanager-operated:9094
--cluster.peer=alertmanager-large-1.alertmanager-operated:9094 --cluster.peer=alertmanager-large-2.alertmanager-operated:9094
--cluster.reconnect-timeout=5m --web.config.file=/etc/alertmanager/web_config/web-config.yaml
--cluster.tls-config=/etc/alertmanager/cluster_tls_config/cluster-tls-config.yaml
--federation.config=/etc/alertmanager/secrets/tocsin-federation/$(POD_NAME).yml""",
         pods=3, prefix="/am", web_config=WEB_TLS, cluster_tls=CLUSTER_TLS),
    # Flags that this version does not have are left out, also that of the web configuration.
    Case("old", {"version": "v0.21.0", "replicas": 2}, """\
--config.file=/etc/alertmanager/config_out/alertmanager.env.yaml --storage.path=/alertmanager --data.retention=120h
--cluster.listen-address=[$(POD_IP)]:9094 --web.listen-address=:9093 --web.route-prefix=/
--cluster.peer=alertmanager-old-0.alertmanager-operated:9094 --cluster.peer=alertmanager-old-1.alertmanager-operated:9094
--cluster.reconnect-timeout=5m""", pods=2),
]


@pytest.fixture(scope="module")
def root(tmp_path_factory):
    return image("tocsin-edge", str(tmp_path_factory.mktemp("image") / "edge"))


@pytest.fixture(scope="module")
def certificate(tmp_path_factory):
    """As cert-manager writes it; its own authority."""
    folder = tmp_path_factory.mktemp("certificate")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                    "-subj", "/CN=mesh", "-addext", "subjectAltName=DNS:mesh", "-keyout", folder / "tls.key", "-out", folder / "tls.crt"],
                   check=True, capture_output=True)
    files = {name: (folder / name).read_text() for name in ("tls.crt", "tls.key")}
    return {**files, "ca.crt": files["tls.crt"]}


FEDERATION = """\
version: 1
site: fra1
uplink:
  trust_domain: example.org
  tls: {cert_file: %s.pem, key_file: %s.key, ca_file: ca.pem}
  globals: [{name: g1, url: "https://g1.example.org:9195"}]
"""


def federation_secret(pods, folder):
    """Returns a separate federation file and certificate for each pod."""
    def tocsinctl(*args):
        subprocess.run([f"{os.environ['PROGRAMS']}/tocsinctl", "pki", *args, "--dir", folder], check=True, capture_output=True)

    def read(name):
        with open(os.path.join(folder, name), encoding="utf-8") as f:
            return f.read()

    tocsinctl("init", "--trust-domain", "example.org")
    files = {"ca.pem": read("ca.pem")}
    for pod in pods:
        tocsinctl("issue", "site", f"fra1/{pod}")
        files |= {f"{pod}.yml": FEDERATION % (pod, pod), **{f"{pod}.{end}": read(f"site.fra1.edge.{pod}.{end}") for end in ("pem", "key")}}
    return files


def mounts_of(case, certificate, folder):
    """By the operator's pkg/alertmanager/statefulset.go, pkg/webconfig and pkg/alertmanager/clustertlsconfig."""
    def volume(name, files=None):
        return Volume(os.path.join(folder, name), GROUP, files)

    tls = volume("tls", certificate)
    found = {
        "out": Mount("/etc/alertmanager/config_out", volume("config-out"), read_only=True),
        "in": Mount("/etc/alertmanager/config", volume("config-volume", {"team.tmpl": '{{ define "team.title" }}x{{ end }}'})),
        "certs": Mount("/etc/alertmanager/certs", volume("tls-assets", {}), read_only=True),
        "db": Mount("/alertmanager", volume("db"), sub_path="alertmanager-db"),
        "web": Mount("/etc/alertmanager/web_config/web-config.yaml",
                     volume("web-config", {"web-config.yaml": case.web_config}), "web-config.yaml", True),
        "mesh": Mount("/etc/alertmanager/cluster_tls_config/cluster-tls-config.yaml",
                      volume("cluster-tls-config", {"cluster-tls-config.yaml": case.cluster_tls}), "cluster-tls-config.yaml", True)}
    for text in (case.web_config, case.cluster_tls):
        for path in [word for word in text.split() if word.startswith("/")]:
            found[os.path.dirname(path)] = Mount(os.path.dirname(path), tls, read_only=True)
    return found


class Running:
    """The pods of an object, with a receiver beside them."""

    def __init__(self, case, root, certificate, folder):
        self.case, self.scheme = case, "https" if "tls_server_config" in case.web_config else "http"
        names = [f"alertmanager-{case.name}-{i}" for i in range(case.pods)]
        secrets = {name: federation_secret(names, os.path.join(folder, "pki")) for name in case.spec.get("secrets", [])}
        self.net, self.pods, self.out = netns.Net(names), [], []
        with self.net.inside():
            self.receiver = Receiver(WEBHOOK, os.path.join(folder, "received"), host=netns.HUB)
        self.names = {f"{name}.alertmanager-operated": self.net.address(name) for name in names}
        for name in names:
            mounts = mounts_of(case, certificate, os.path.join(folder, name))
            self.out.append(mounts["out"].volume.folder)
            for secret, files in secrets.items():
                path = f"/etc/alertmanager/secrets/{secret}"
                mounts[path] = Mount(path, Volume(os.path.join(folder, name, secret), GROUP, files), read_only=True)
            self.pods.append(Pod(self.net, name, root, list(mounts.values()), USER, GROUP))
        self.configure("first")

    def configure(self, path):
        """As the config-reloader writes it: by a rename."""
        for folder in self.out:
            file = os.path.join(folder, "alertmanager.env.yaml")
            with open(file + ".tmp", "w", encoding="utf-8") as f:
                f.write(CONFIG % (netns.HUB, WEBHOOK, path))
            os.rename(file + ".tmp", file)

    def ask(self, pod, path, body=None, inside=False):
        return pod.ask(f"{self.scheme}://{'localhost' if inside else pod.address}:9093{self.case.prefix}{path}", body, inside)

    def told(self, path, name):
        return [r for r in self.receiver.rows if r["path"] == path and r["body"]["commonLabels"].get("alertname") == name]

    def fire(self, name):
        alert = {"labels": {"alertname": name, "namespace": name, "severity": "critical"}}
        for pod in self.pods:
            assert self.ask(pod, "/api/v2/alerts", json.dumps([alert]).encode())[0] == 200

    def close(self):
        try:
            assert [pod.stop() for pod in self.pods if pod.process] == [0] * len(self.pods), "\n".join(pod.said() for pod in self.pods)
        finally:
            self.receiver.close()
            self.net.close()


def serves_as_alertmanager(running, arguments):
    """Ready, in one cluster, and notifies once; after the reloader's request by the new configuration."""
    for pod in running.pods:
        pod.start("tocsin-edge", arguments)
    for pod in running.pods:
        pod.resolve(running.names)  # of pods that run, and no others
    for pod in running.pods:
        wait_for(f"{pod.name} to be ready", PATIENCE_S, lambda pod=pod: running.ask(pod, "/-/ready")[0] == 200)
        assert running.ask(pod, "/-/healthy")[0] == 200

    def together():
        found = [json.loads(running.ask(pod, "/api/v2/status")[1])["cluster"] for pod in running.pods]
        return len(running.pods) == 1 or all(c["status"] == "ready" and len(c["peers"]) == len(running.pods) for c in found)
    wait_for("one cluster", PATIENCE_S, together)
    running.fire("First")
    wait_for("a notification", PATIENCE_S, lambda: running.told("/first", "First"))
    running.configure("second")
    for pod in running.pods:
        assert running.ask(pod, "/-/reload", b"", inside=True)[0] == 200
    running.fire("Second")
    wait_for("one by the new configuration", PATIENCE_S, lambda: running.told("/second", "Second"))
    assert len(running.told("/first", "First")) == 1 and not running.told("/first", "Second")


def test_the_cases_use_every_flag_of_the_operator():
    used = {re.match(r"--([a-z.-]+)", argument)[1] for case in CASES for argument in case.arguments.split()}
    assert used - {"federation.config"} == {flag for flags in OPERATOR_FLAGS.values() for flag in flags.split()}


@pytest.mark.parametrize("case", CASES, ids=lambda c: c.name)
def test_the_operators_arguments_start_the_edge(case, root, certificate, tmp_path):
    running = Running(case, root, certificate, str(tmp_path))
    try:
        serves_as_alertmanager(running, case.arguments.split())
    finally:
        running.close()


# ---- the values files for kube-prometheus-stack ----

STACK = "kube-prometheus-stack-alertmanager"
EDGES, GLOBALS = [f"alertmanager-{STACK}-{i}" for i in (0, 1)], ["tocsin-global-0", "tocsin-global-1"]


def web_yml(folder):
    """Also writes the files PURPOSE.token."""
    tokens = []
    for purpose in "alerts", "metrics":
        printed = subprocess.check_output([f"{os.environ['PROGRAMS']}/tocsinctl", "token", "create", purpose, f"--purpose={purpose}",
                                           f"--output-file={folder}/{purpose}.token"], text=True)
        tokens += yaml.safe_load(printed[printed.index("access:"):])["access"]["tokens"]
    return json.dumps({"basic_auth_users": {name: bcrypt("secret") for name in ("grafana", "reloader")},
                       "access": {"roles": {"grafana": "responder", "reloader": "admin"}, "tokens": tokens}})


def values(name):
    text = Path(ROOT, f"deploy/kubernetes/kube-prometheus-stack/{name}.yaml").read_text()
    return yaml.safe_load(re.sub(r"https://(?=pager\.)", f"http://{netns.HUB}:{WEBHOOK}/", text).replace("PASSWORD_HASH", bcrypt("secret")))


def spec_of(name):
    return values(name)["alertmanager"]["alertmanagerSpec"]


def secret(name, files):
    return {"kind": "Secret", "metadata": {"name": name}, "stringData": files}


def issue(spec, pki, days=60):
    """Returns the files that cert-manager's CA issuer writes for a Certificate."""
    assert spec["issuerRef"]["name"] == values("issuer")["metadata"]["name"]
    purposes = ",".join(usage.replace(" auth", "Auth") for usage in spec["usages"] if usage.endswith(" auth"))
    extensions = [f"subjectAltName=URI:{spec['uris'][0]}", f"extendedKeyUsage={purposes}", "keyUsage=critical,digitalSignature",
                  "basicConstraints=critical,CA:FALSE"]
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", str(days),
                    "-CA", "ca.pem", "-CAkey", "ca.key", "-subj", f"/CN={spec['commonName']}", "-keyout", "tls.key", "-out", "tls.crt",
                    *(word for extension in extensions for word in ("-addext", extension))], cwd=pki, check=True, capture_output=True)
    return {name: (pki / name.replace("ca.crt", "ca.pem")).read_text() for name in ("tls.crt", "tls.key", "ca.crt")}


class Stack:
    """The edges of federation.yaml and logins.yaml, and the global nodes that the chart renders from global.yaml."""

    def __init__(self, helm, root, folder, cleanup):
        self.folder, self.pki = folder, folder / "pki"
        subprocess.run([f"{os.environ['PROGRAMS']}/tocsinctl", "pki", "init", "--trust-domain=example.org", "--dir", self.pki], check=True)
        self.objects = test_chart.objects_of(helm, folder, values("global"))
        self.objects.objects += [*values("federation")["extraManifests"], secret("tocsin-web", {"web.yml": web_yml(folder)}),
                                 secret("tocsin-cluster", {"cluster.key": os.urandom(32).hex()})]
        self.objects.objects += [secret(c["spec"]["secretName"], issue(c["spec"], self.pki)) for c in self.objects.of("Certificate")]
        self.net = cleanup.enter_context(netns.Net(EDGES + GLOBALS))
        with self.net.inside():
            self.receiver = Receiver(WEBHOOK, str(folder / "received"), host=netns.HUB)
        cleanup.callback(self.receiver.close)
        (tier,), global_root = self.objects.of("StatefulSet"), image("tocsin-global", str(folder / "global"))
        self.globals = [self.objects.pod(self.net, tier, i, global_root, str(folder)) for i in range(len(GLOBALS))]
        self.edges = [self.edge_pod(name, root) for name in EDGES]
        assert set(GLOBALS) <= {service["metadata"]["name"] for service in self.objects.of("Service")}
        headless = tier["spec"]["serviceName"]
        hosts = [f"{name}.{domain}" for name in GLOBALS for domain in ("monitoring.svc", headless, f"{headless}.monitoring.svc")]
        hosts += [f"{name}.alertmanager-operated" for name in EDGES]
        for pod in self.globals + self.edges:
            pod.resolve({host: self.net.address(host.split(".")[0]) for host in hosts})
            cleanup.callback(lambda pod=pod: pod.process and pod.stop())
        for pod in self.globals:
            pod.start("tocsin-global", pod.container["args"])
        for pod in self.edges:
            self.start_edge(pod)

    def secret_volume(self, pod, name):
        volume = Volume(str(self.folder / pod / name), GROUP, self.objects.secret(name))
        self.objects.volumes.append((volume, {"secret": {"secretName": name}}))
        return volume

    def edge_pod(self, name, root):
        mounts = {m.path: m for m in mounts_of(CASES[0], {}, str(self.folder / name)).values()}
        (self.folder / name / "config-out/alertmanager.env.yaml").write_text(CONFIG % (netns.HUB, WEBHOOK, "chat"))
        logins = spec_of("logins")
        volumes = {v["name"]: self.secret_volume(name, v["secret"]["secretName"]) for v in logins["volumes"]}
        for m in logins["containers"][0]["volumeMounts"]:  # The operator merges mounts by their path.
            mounts[m["mountPath"]] = Mount(m["mountPath"], volumes[m["name"]], m["subPath"], True)
        secrets = [Mount(f"/etc/alertmanager/secrets/{s}", self.secret_volume(name, s), read_only=True)
                   for s in spec_of("federation")["secrets"]]
        return Pod(self.net, name, root, [*mounts.values(), *secrets], USER, GROUP)

    def start_edge(self, pod):
        arguments = [a for a in CASES[0].arguments.split() if not a.startswith(("--cluster.listen-address=", "--cluster.peer="))]
        arguments += ["--cluster.listen-address=[$(POD_IP)]:9094", *(f"--cluster.peer={name}.alertmanager-operated:9094" for name in EDGES)]
        arguments += [f"--{a['name']}={a['value']}" for a in spec_of("federation")["additionalArgs"]]
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("POD_NAME", pod.name)
            pod.start("tocsin-edge", arguments)

    def wait_until_ready(self):
        for pod in self.edges:
            wait_for(f"{pod.name} to be ready", PATIENCE_S, lambda pod=pod: pod.ask(f"http://{pod.address}:9093/-/ready")[0] == 200)

    def call(self, pod, path, body=None, token=None, **more):
        headers = {"Authorization": "Bearer " + (self.folder / f"{token}.token").read_bytes().decode()} if token else {}
        with self.net.inside():
            return request(f"http://{pod.address}:9093{path}", body, timeout=60, headers=headers, **more)

    def fire(self, name, severity):
        for pod in self.edges:
            assert self.call(pod, "/api/v2/alerts", [{"labels": {"alertname": name, "severity": severity}}], "alerts")[0] == 200

    def run(self, pod, command, mounts=()):
        """Runs a command in another container of the pod, and returns its exit status and output."""
        container = Pod(self.net, pod.name, pod.root, mounts, pod.user, pod.group)
        container.log = str(self.folder / "output")
        Path(container.log).write_text("")
        return container.start(os.path.relpath(command[0], "/usr/bin"), command[1:]).process.wait(PATIENCE_S), container.said()


@pytest.fixture(scope="module")
def stack(helm, root, tmp_path_factory):
    with contextlib.ExitStack() as cleanup:
        running = Stack(helm, root, tmp_path_factory.mktemp("stack"), cleanup)
        running.wait_until_ready()
        yield running


def test_the_values_name_the_current_image_and_a_version_that_gets_the_pod_name():
    edge, (export,) = spec_of("edge"), spec_of("rollback")["initContainers"]
    assert edge["image"]["tag"] == yaml.safe_load(Path(test_chart.CHART, "Chart.yaml").read_text())["appVersion"]
    assert export["image"] == "{registry}/{repository}:{tag}".format(**edge["image"])
    assert [int(part) for part in edge["version"][1:].split(".")] >= [0, 30, 0]


def test_edges_that_share_a_federation_file_are_healthy_and_page(stack):
    def is_ok():
        status, text = stack.run(stack.globals[0], ["/usr/bin/tocsinctl", "status", "--global.url=http://alice:secret@127.0.0.1:9193",
                                                    "--expect=fra1/e0", "--expect=fra1/e1"])
        print(text)
        return status == 0

    stack.fire("Watchdog", "none")
    wait_for("the status OK", PATIENCE_S, is_ok, every=2)
    stack.fire("DiskFull", "critical")
    pages = wait_for("the page", PATIENCE_S, lambda: [r for r in list(stack.receiver.rows) if r["path"] != "/chat"])
    assert {(r["path"], r["body"]["commonLabels"]["alertname"]) for r in pages} == {("/pager.example.org/sre", "DiskFull")}


def test_renewed_certificates_are_loaded_without_a_reload(stack):
    def days_left(pod):
        metrics = stack.call(pod, "/metrics", token="metrics")[1]
        return round((float(re.search(r'tls_expiry_timestamp_seconds\{.*what="certificate".*\} (\S+)', metrics)[1]) - time.time()) / 86400)

    assert [days_left(pod) for pod in stack.edges] == [60, 60]
    for c in stack.objects.of("Certificate"):
        stack.objects.secret(c["spec"]["secretName"]).update(issue(c["spec"], stack.pki, days=90))
    stack.objects.update()
    wait_for("the new certificates", PATIENCE_S, lambda: [days_left(pod) for pod in stack.edges] == [90, 90], every=1)


def test_only_the_configured_clients_can_log_in(stack):
    pod, (source,) = stack.edges[0], values("client-logins")["grafana"]["additionalDataSources"]
    flags = dict(a.replace("$(PASSWORD)", "secret").split("=", 1) for a in spec_of("logins")["containers"][1]["args"])
    url = urlsplit(flags["--reload-url"])
    assert f"--config.file={flags['--config-envsubst-file']}" in CASES[0].arguments.split()
    for method, path, login in [("POST", url.path, {"user": f"{url.username}:{url.password}"}), ("GET", "/metrics", {"token": "metrics"}),
                                ("GET", "/api/v2/alerts/groups", {"user": f"{source['basicAuthUser']}:secret"})]:
        assert stack.call(pod, path, method=method)[0] == 401
        assert stack.call(pod, path, method=method, **login)[0] == 200


def test_amtool_and_the_rollback_container_run_in_the_image(stack):
    """test_import.py checks the exported files with Alertmanager."""
    pod, (export,) = stack.edges[1], spec_of("rollback")["initContainers"]
    status, text = stack.run(pod, ["/bin/amtool", "silence", "add", "alertname=Noise", "--comment=planned work",
                                   "--alertmanager.url=http://grafana:secret@127.0.0.1:9093"])
    assert status == 0, text
    volumes = {f"alertmanager-{STACK}-db": m.volume for m in pod.mounts if m.path == "/alertmanager"}
    assert pod.stop() == 0
    status, text = stack.run(pod, export["command"],
                             [Mount(m["mountPath"], volumes[m["name"]], m["subPath"]) for m in export["volumeMounts"]])
    assert status == 0, text
    assert b"planned work" in (stack.folder / pod.name / "db/alertmanager-db/silences").read_bytes()
    stack.start_edge(pod)
    stack.wait_until_ready()
    assert re.search("file=silences .*taken=1 ", pod.said())
