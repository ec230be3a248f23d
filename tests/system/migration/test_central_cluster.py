"""Follows docs/operate/hubs.md. Debian's Prometheus runs at three sites, and sends to a pair of Alertmanagers that edges then replace.

The settings and commands come from the guide. Only the label, the addresses and the monitor's interval are changed.
"""

import json
import os
import shlex
import signal
import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from cluster import PASSWORD, USER, Cluster, Link, Receiver, free_port_base, request, wait_for

ROOT = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests/packages"))

from hosts import blocks

pytestmark = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="needs TOCSIN_LONG=1")

PATIENCE_S = 180
SITES, EDGES = ["ams1", "fra1", "lon1"], ["e1", "e2"]
ALERTMANAGER_YML = """\
route:
  receiver: chat
  group_by: [alertname]
  group_wait: 1s
  group_interval: 1s
  routes: [{matchers: ['alertname="Watchdog"'], receiver: discard}]
receivers: [{name: discard}, {name: chat, webhook_configs: [{url: "@RECEIVER@/chat"}]}]
"""
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
group_wait: 15s
receivers:
  - {name: sre, digest: false, webhook_configs: [{url: "@RECEIVER@/sre"}]}
  - {name: phone, digest: false, webhook_configs: [{url: "@RECEIVER@/alice"}]}
users: [{name: alice, notify: [{receiver: phone}]}]
escalation_policies: [{name: default, steps: [{notify: [{role: primary}], delay: 2h}]}]
teams: [{name: root, escalation_policy: default, roles: {primary: sre}}]
access: {accounts: [demo], grants: [{role: admin, team: root, users: [demo]}]}
"""


class Company(Cluster):
    """Each Prometheus reaches the hub through its own links, which can be cut."""

    def __init__(self, directory, label):
        super().__init__(directory, os.environ["PROGRAMS"], free_port_base(40), {"fra1": EDGES}, ["g1"], {"no_proxy": "*"})
        self.label, self.mesh, self.fetched = label, True, Path(os.environ["FETCHED"]).resolve()
        self.receiver = Receiver(self.port("receiver"), self.path("pages.jsonl"))
        self.federation_extra = "duty: {heartbeat: 1s}\nstandby: {steps: [{notify: [{receiver: chat}]}]}\n"
        self.rules = {site: [{"alert": "Watchdog", "expr": "vector(1)"}] for site in SITES}

    def guide(self, heading, language, index=0):
        text = blocks("hubs.md", heading, language)[index].replace("datacenter", self.label).replace("every: 10m", "every: 30s")
        return text.replace("e1.fra1.example.org:9093", self.address("fra1/e1"))

    def run(self, command, statuses=(0,)):
        program, *args = shlex.split(command)
        environment = self.environment | {"TOCSIN_GLOBAL_URL": self.global_url("g1", credentials=True)}
        done = subprocess.run([self.program(program), *args], cwd=self.folder, env=environment, capture_output=True, text=True,
                              timeout=PATIENCE_S, check=False)
        assert done.returncode in statuses, done.stdout + done.stderr
        return done.stdout

    def extend(self, name, text):
        document = yaml.safe_load(Path(self.path(name)).read_text())
        for key, value in yaml.safe_load(text).items():
            document[key] = document[key] + value if key in document else value
        self.write(name, yaml.safe_dump(document))

    def reload(self, *names):
        for name in names:
            status, body = request(self.url(name) + "/-/reload", user=f"{USER}:{PASSWORD}" if name == "g1" else None, method="POST")
            assert status == 200, body

    def start_alertmanager(self, node):
        name = f"fra1/{node}"
        flags = [flag for flag in self.cluster_flags(True, name, [f"fra1/{edge}" for edge in EDGES]) if "peer-name" not in flag]
        self.start(name, [str(self.fetched / "prometheus-alertmanager/usr/alertmanager"), "--config.file=alertmanager.yml",
                          f"--storage.path=data-fra1-{node}", f"--web.listen-address={self.address(name)}", *flags])

    def write_rules(self, site):
        self.write(f"{site}.rules.yml", json.dumps({"groups": [{"name": "all", "rules": self.rules[site]}]}))

    def start_prometheus(self, site):
        for edge in EDGES:
            self.links[f"{site}>{edge}"] = Link(self.port(f"{site}>{edge}"), self.port(f"fra1/{edge}"))
        self.write_rules(site)
        self.write(f"{site}.prometheus.yml", json.dumps({
            "global": {"evaluation_interval": "1s", "external_labels": {self.label: site}}, "rule_files": [f"{site}.rules.yml"],
            "alerting": {"alertmanagers": [{"static_configs": [{"targets": [self.address(f"{site}>{edge}") for edge in EDGES]}]}]}}))
        self.start(site, [str(self.fetched / "prometheus/usr/bin/prometheus"), f"--config.file={site}.prometheus.yml",
                          f"--storage.tsdb.path=tsdb-{site}", f"--web.listen-address={self.address(site)}", "--web.enable-lifecycle",
                          "--rules.alert.resend-delay=3s"])
        wait_for(f"Prometheus at {site}", PATIENCE_S, lambda: request(f"http://{self.address(site)}/-/ready")[0] == 200)

    def fire(self, name, sites, severity="critical", **labels):
        for site in sites:
            self.rules[site].append({"alert": name, "expr": "vector(1)", "labels": {"severity": severity, **labels}})
            self.write_rules(site)
            assert request(f"http://{self.address(site)}/-/reload", method="POST", timeout=PATIENCE_S)[0] == 200

    def sites_in_chat(self, name):
        return sorted({alert["labels"][self.label] for row in list(self.receiver.rows) if row["path"] == "/chat"
                       for alert in row["body"]["alerts"] if alert["labels"]["alertname"] == name})

    def pages(self):
        pages = [(row["path"], row["body"]["tocsin"]) for row in self.receiver.pages()]
        return [(page["title"], path, page["affected_sites"]) for path, page in pages if page["event"] == "page"]

    def next_page(self, action):
        before = len(self.pages())
        action()
        return wait_for("the next page", PATIENCE_S, lambda: self.pages()[before:])[0]


@pytest.fixture(name="c", params=["site", "datacenter"])
def company(request, tmp_path):
    c = Company(tmp_path, request.param)
    c.fetched.mkdir(parents=True, exist_ok=True)
    subprocess.run(["bash", "-ec", '. deploy/lib/packages.sh; fetch_prometheus "$1"; fetch_alertmanager "$1"', "fetch", c.fetched],
                   check=True, cwd=ROOT)
    (tmp_path / "share").symlink_to(c.fetched / "prometheus-alertmanager/usr/share")
    yield c
    c.stop()
    c.receiver.close()


def replace_alertmanagers(c):
    c.start_global("g1")
    c.start_link("fra1", "g1")
    for edge in EDGES:
        assert c.kill(f"fra1/{edge}", signal.SIGTERM) == 0
        c.start_edge("fra1", edge)
        c.wait_ready(f"fra1/{edge}", PATIENCE_S)
    wait_for("paging duty", PATIENCE_S, lambda: c.duty_holder("fra1"))


def set_up_hub(c):
    c.extend("global.yml", c.guide("Set up a hub", "yaml"))
    c.reload("g1")
    for edge in EDGES:
        c.extend(f"fra1-{edge}.yml", c.guide("Set up a hub", "yaml", 1))
    (Path(c.folder) / "federation.yml").symlink_to("fra1-e1.yml")
    checked = c.run(c.guide("Set up a hub", "sh"))
    assert f"{c.label}: ams1, fra1, lon1" in checked and "not permitted" not in checked and "per_site" not in checked
    c.reload(*(f"fra1/{edge}" for edge in EDGES))

    heartbeats, status = c.guide("Set up a hub", "sh", 1).splitlines()
    wait_for("the monitors", PATIENCE_S, lambda: c.run(heartbeats, range(4)).split().count("ok") == len(SITES), every=1)
    printed = c.run(status, range(3))
    assert "reports_for" not in printed and "not permitted" not in printed and "per_site" not in printed, printed


def test_edges_replace_a_central_cluster(c):
    c.make_pki()
    c.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
    for edge in EDGES:
        c.start_alertmanager(edge)
    for site in SITES:
        c.start_prometheus(site)
    c.fire("Before", SITES, "warning")
    wait_for("Alertmanager's notification", PATIENCE_S, lambda: c.sites_in_chat("Before") == SITES)
    for edge in EDGES:
        assert len(request(c.edge_url("fra1", edge) + "/api/v2/status")[1]["cluster"]["peers"]) == len(EDGES)

    replace_alertmanagers(c)
    set_up_hub(c)
    assert c.next_page(lambda: c.fire("DNSDown", SITES)) == ("DNSDown", "/sre", SITES)
    wait_for("the edges' notification", PATIENCE_S, lambda: c.sites_in_chat("DNSDown") == SITES)

    c.extend("global.yml", c.guide("Match a site", "yaml"))
    c.reload("g1")
    assert c.next_page(lambda: c.fire("PSUFailed", ["ams1"], team="hardware")) == ("PSUFailed", "/alice", ["ams1"])

    # The window applies at both tiers. Without it, the alert at ams1 would page Alice.
    c.run(c.guide("Match a site", "sh"))
    for edge in EDGES:
        wait_for("the window", PATIENCE_S, lambda e=edge: request(c.edge_url("fra1", e) + "/api/v2/silences")[1])
    assert c.next_page(lambda: c.fire("SwitchDown", SITES, team="hardware")) == ("SwitchDown", "/sre", ["fra1", "lon1"])
    wait_for("the edges' notification", PATIENCE_S, lambda: c.sites_in_chat("SwitchDown") == ["fra1", "lon1"])

    alarm = c.next_page(lambda: [c.links[f"lon1>{edge}"].cut() for edge in EDGES])
    assert alarm == ("TocsinHeartbeatMissing watchdog", "/sre", ["lon1"])
    remaining = c.guide("Give a site its own edges", "sh")
    wait_for("lon1's alerts to expire", PATIENCE_S, lambda: "DNSDown" not in c.run(remaining.replace("ams1", "lon1")), every=1)
    assert "DNSDown" in c.run(remaining)  # The window does not hide the alerts of ams1 from this command.
    assert len(c.pages()) == 4, c.pages()
