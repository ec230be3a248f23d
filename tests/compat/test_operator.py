"""The edge as the container of Prometheus Operator's `Alertmanager` object: started with exactly the arguments that the operator writes,
on files laid out as the operator mounts them, reloaded as its config-reloader does."""
import dataclasses
import json
import os
import re
import subprocess
import sys

import pytest

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..")
sys.path[:0] = [os.path.join(ROOT, "deploy/lib"), os.path.join(ROOT, "tests/system")]

import netns
from cluster import Receiver, wait_for
from pods import Mount, Pod, Volume, image

pytestmark = pytest.mark.skipif(bool(netns.missing()), reason=netns.missing())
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
