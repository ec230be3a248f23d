"""Follows every stage of docs/operate/setup.md from real Alertmanager pairs and Prometheus servers to SMS pages, and back.

A new alert starts every 40 seconds throughout, and each must reach the old pager or a phone. The tests have the same requirements as
test_packages.py. Their hosts share a loopback interface, so each program gets flags for its address."""
import json
import os
import re
import subprocess
import textwrap
import time

import loopback
import pytest
import yaml
from ansible_guide import DIRECTORY, PATIENCE_S, guide, on_nodes, run
from ansible_hosts import Hosts
from cluster import wait_for
from hosts import ROOT, bare_system, package
from released import PREVIOUS

pytestmark = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="TOCSIN_LONG=1 runs the Ansible role against containers")
twilio = loopback.load("twilio")
ROLLOUT = guide("setup.md", "Install and start the nodes")[0].strip()
GLOBALS, DATACENTERS, PERIOD_S = ["g1", "g2"], ["fra1", "ams1"], 40
INTEGRATION = """\
    pagerduty_configs: [{url: "http://127.0.0.1:8080/pager", routing_key: key, description: '{{ template "own" . }}'}]
"""
ALERTMANAGER_YML = f"""\
templates: ['@TEMPLATES@/*.tmpl']
route:
  receiver: chat
  group_by: [alertname]
  group_wait: 1s
  group_interval: 5s
  repeat_interval: 1m
  routes:
    - {{matchers: ['team="storage"', 'severity="critical"'], receiver: storage-pager}}
    - {{matchers: ['team="web"', 'severity="critical"'], receiver: web-pager}}
receivers:
  - name: chat
    webhook_configs: [{{url: "http://127.0.0.1:8080/chat", http_config: {{authorization: {{credentials_file: @ETC@/chat.key}}}}}}]
  - name: web-pager
  - name: storage-pager
{INTEGRATION}"""


@pytest.fixture(scope="module")
def packages():
    return package("PACKAGES", ROOT, "HEAD")


@pytest.fixture
def system(packages):
    return bare_system(), packages  # Each call gives the hosts an empty directory.


def edit(hosts, name, old, new):
    text = hosts.control.read(f"{DIRECTORY}/{name}")
    assert old in text, text
    hosts.control.write(f"{DIRECTORY}/{name}", text.replace(old, new, 1), 0o600)


def follow(hosts, heading):
    return "".join(run(hosts, "editor() { :; }\n" + script) for script in guide("setup.md", heading))


def write_inventory(hosts, edges, variables):
    def listening(name, ports):
        return [f"--{kind}.listen-address={hosts.net.address(name)}:{port}" for kind, port in ports.items()]

    inventory = yaml.safe_load(hosts.control.read(f"{DIRECTORY}/inventory.yml"))
    inventory["all"]["vars"] |= variables
    inventory["tocsin_global"]["hosts"] = {
        f"{name}.example.org": {"tocsin_flags": listening(name, {"web": 9193, "cluster": 9194, "federation": 9195})} for name in GLOBALS}
    inventory["tocsin_edge"]["hosts"] = {f"{name}.example.org": {"tocsin_site": name[3:]} for name in edges}
    hosts.control.write(f"{DIRECTORY}/inventory.yml", yaml.safe_dump(inventory))
    return inventory


def start_alertmanager(hosts, name, is_central):
    """The central pair has its own unit and directories, as after an installation from a release archive."""
    host, address = hosts.machines[name], hosts.net.address(name)
    etc, templates = ("/etc/alertmanager", "/srv/templates") if is_central else ("/etc/prometheus", "/etc/prometheus/own")
    flags = (f"--web.listen-address={address}:9093 --cluster.listen-address={address}:9094 --data.retention 200h --cluster.peer-timeout=2s "
             + " ".join(f"--cluster.peer={edge}.{name[3:]}.example.org:9094" for edge in ("e1", "e2")))
    host.run(f"mkdir -p {etc} {templates}; echo s3cret >{etc}/chat.key")
    host.write(f"{etc}/alertmanager.yml", ALERTMANAGER_YML.replace("@TEMPLATES@", templates).replace("@ETC@", etc))
    host.write(f"{templates}/own.tmpl", '{{ define "own" }}Own text for {{ .GroupLabels.alertname }}{{ end }}')
    if is_central:
        host.write("/etc/systemd/system/alertmanager.service", "[Install]\nWantedBy=multi-user.target\n[Service]\nUser=prometheus\n"
                   "StateDirectory=alertmanager\nExecStart=/usr/bin/prometheus-alertmanager --storage.path=/var/lib/alertmanager "
                   f"--config.file {etc}/alertmanager.yml {flags}\n")
    else:
        host.write("/etc/default/prometheus-alertmanager", f'ARGS="{flags}"\n')
    host.run(f"systemctl enable --now {'alertmanager' if is_central else 'prometheus-alertmanager'}")


class Alerts:
    def __init__(self, hosts, sms):
        self.hosts, self.sms, self.start = hosts, sms, int(time.time()) + PERIOD_S

    def start_prometheus(self, datacenter, site):
        control, directory = self.hosts.control, f"/srv/prometheus-{datacenter}"
        config = yaml.safe_load(guide("setup.md", "Connect Prometheus", "yaml")[0].replace("fra1", site))
        config |= {"global": {"evaluation_interval": "5s", "external_labels": {"datacenter": datacenter}}, "rule_files": ["*rules.yml"]}
        expressions = {f"{datacenter}_{n}_": f"vector(time()) >= {self.start + n * PERIOD_S} < {self.start + (n + 3) * PERIOD_S}"
                       for n in range(180)} | {"Muted": "vector(1)"}
        rules = [{"alert": name, "expr": expression, "labels": {"team": "storage", "severity": "critical"}}
                 for name, expression in expressions.items()]
        control.run(f"mkdir {directory}; echo '{self.hosts.net.address('control')} prometheus.{datacenter}.example.org' >>/etc/hosts")
        control.write(f"{directory}/prometheus.yml", yaml.safe_dump(config))
        control.write(f"{directory}/rules.yml", yaml.safe_dump({"groups": [{"name": "all", "rules": rules}]}))
        address = f"{self.hosts.net.address('control')}:{9090 - DATACENTERS.index(datacenter)}"
        control.run(f"systemd-run --unit=prometheus-{datacenter} --working-directory={directory} prometheus --config.file=prometheus.yml "
                    f"--storage.tsdb.path=data --web.listen-address={address}")

    def at_old_pager(self):
        summaries = [row["body"]["payload"]["summary"] for row in list(self.hosts.receiver.rows)
                     if row["path"] == "/pager" and row["body"]["event_action"] == "trigger"]
        assert all(summary.startswith("Own text for ") for summary in summaries)
        return {summary.split()[-1] for summary in summaries}

    def texted(self):
        return {name for sent in self.sms.said() if sent["status"] == "firing" for name in re.findall(r"\w{4}_\d+_|Muted", sent["text"])}

    def expect_next(self, received):
        """Waits for the next alerts at this destination, and for all earlier ones at any destination."""
        last = max(int(time.time() - self.start) // PERIOD_S + 1, 0)
        wait_for(f"alert {last}", PATIENCE_S, lambda: {f"{name}_{last}_" for name in DATACENTERS} <= received())
        everything = self.at_old_pager() | self.texted()
        assert {f"{name}_{n}_" for name in DATACENTERS for n in range(last)} - everything == set() and "Muted" not in everything
        print(f"All {2 * (last + 1)} alerts have arrived.")
        return {f"{name}_{last}_" for name in DATACENTERS}


def add_sms_and_people(hosts, sms):
    (text,), (people,) = (guide("setup.md", "Add SMS and people", language) for language in ("yaml", "text"))
    added = yaml.safe_load(text)
    added["receivers"][0]["twilio_configs"][0] |= {"api_url": sms.url, "account_sid": twilio.ACCOUNT, "api_key": twilio.KEY}
    hosts.control.write(f"{DIRECTORY}/config/global/twilio-key", twilio.SECRET + "\n")
    for key, entries in added.items():
        edit(hosts, "config/global/global.yml", f"\n{key}:\n", f"\n{key}:\n" + textwrap.indent(yaml.safe_dump(entries), "  "))
    edit(hosts, "config/global/global.yml", "escalation_policy: default", "escalation_policy: trial")
    names, bob = [f"user{n}" for n in range(2, 25)], people.splitlines(keepends=True)[-1]
    people += "".join(bob.replace("bob", name).replace("0101", f"01{n:02}") for n, name in enumerate(names, 2))
    password = re.search(r"(?m)^ +password_hash: (.*)", hosts.control.read(f"{DIRECTORY}/config/people.yml"))[1]
    hosts.control.write(f"{DIRECTORY}/config/people.yml", people.replace("…", password))
    edit(hosts, "config/global/global.yml", 'users: ["alice"]', f"users: [alice, bob, {', '.join(names)}]")
    return added["receivers"][0]["twilio_configs"]


def silences(hosts, edges):
    query = "tocsinctl --alertmanager.url=http://{}.example.org:9093 silence query -q 2>/dev/null"
    return [set(run(hosts, query.format(edge)).split()) for edge in edges]


def services(hosts, edges):
    script = "for s in tocsin-edge prometheus-alertmanager alertmanager; do ! systemctl is-active --quiet $s || echo $s; done"
    return set(on_nodes(hosts, script, edges).values())


def follow_the_guide(hosts, sms, sites):
    edges, alerts, is_central = [f"{edge}.{site}" for site in sites for edge in ("e1", "e2")], Alerts(hosts, sms), len(sites) == 1
    alertmanager = {"alertmanager" if is_central else "prometheus-alertmanager"}
    hosts.control.run(f"mkdir {DIRECTORY}")
    for edge in edges:
        start_alertmanager(hosts, edge, is_central)
    settled = "journalctl -q -g 'gossip settled' || true"
    wait_for("the clusters", PATIENCE_S, lambda: all(on_nodes(hosts, settled, edges).values()), every=2)
    for site in sites:
        url = f"http://e1.{site}.example.org:9093"
        hosts.machines[f"e1.{site}"].run(f"amtool --alertmanager.url={url} silence add alertname=Muted --duration=1d --comment=x")
    for datacenter in DATACENTERS:
        alerts.start_prometheus(datacenter, sites[0] if is_central else datacenter)
    alerts.expect_next(alerts.at_old_pager)

    follow(hosts, "Prepare the admin machine")
    assert "firing" in follow(hosts, "Preview the pages")
    muted = silences(hosts, edges)
    assert all(muted)

    follow(hosts, "List the hosts")
    hub = yaml.safe_load(*guide("setup.md", "List the hosts", "text")) if is_central else {}
    write_inventory(hosts, edges, {"tocsin_phone_prefixes": ["+49"], "tocsin_evaluation_interval": "5s"} | hub)
    assert "Alertmanager still runs on e1." in run(hosts, ROLLOUT) and services(hosts, edges) == alertmanager
    run(hosts, guide("setup.md", "Install and start the nodes")[1])
    assert any("Test" in mail["Subject"].title() for mail in hosts.mails)

    if not is_central:
        run(hosts, "scp /srv/packages/tocsin[c-][te]*.deb e1.ams1.example.org:\n"
                   "ssh e1.ams1.example.org 'apt-get install -qq -y ./*.deb && tocsin-takeover --yes'")
    run(hosts, guide("setup.md", "Replace Alertmanager")[0].strip() + " --check")
    assert alertmanager <= services(hosts, edges)
    output = follow(hosts, "Replace Alertmanager")
    assert "Muted" in output and "not defined" not in output and services(hosts, edges) == {"tocsin-edge"}
    assert all("--data.retention=200h" in flags for flags in on_nodes(hosts, "cat /etc/default/tocsin-edge", edges).values())
    assert silences(hosts, edges) == muted
    alerts.expect_next(alerts.at_old_pager)

    twilio_configs = add_sms_and_people(hosts, sms)
    rollout, test_page = guide("setup.md", "Add SMS and people")[0].splitlines()
    run(hosts, rollout)
    wait_for("the limit of one test a minute", PATIENCE_S, lambda: hosts.control.run(test_page, check=False)[0] == 0, every=5)
    assert [sent["to"] for sent in sms.said()] == ["+491715550100"]

    for site in sites:
        routes = f"config/sites/{site}/alertmanager.yml"
        edit(hosts, routes, "  routes:\n", "  routes:\n    - {matchers: [alertname=Watchdog], receiver: none}\n")
        edit(hosts, routes, "receivers:\n", "receivers:\n  - name: none\n")
    (forward,) = guide("setup.md", "Compare the pages", "yaml")
    edit(hosts, "config/edge/federation.yml", "forward:\n  matchers: ['severity=\"critical\"']\n", forward)
    assert len(run(hosts, ROLLOUT).splitlines()) < 60
    names = alerts.expect_next(alerts.at_old_pager)
    for datacenter in DATACENTERS:  # A reload of Prometheus delays a starting alert by a minute, so it comes between two alerts.
        hosts.control.write(f"/srv/prometheus-{datacenter}/watchdog.rules.yml", guide("setup.md", "Connect Prometheus", "yaml")[1])
        hosts.control.run(f"systemctl kill --signal=HUP prometheus-{datacenter}")
    wait_for("the trial page", PATIENCE_S, lambda: any(m["To"] == "trial@example.org" and min(names) in str(m) for m in list(hosts.mails)))
    comparison = run(hosts, guide("setup.md", "Compare the pages")[0].splitlines()[0] + " || true")
    assert re.search(r"Alerts in both systems: [1-9]", comparison) and alerts.texted() == set()

    run(hosts, "cp config/global/twilio-key config/edge")
    edit(hosts, "config/edge/federation.yml", "name: standby\n", f"name: standby\n    twilio_configs: {json.dumps(twilio_configs)}\n")
    edit(hosts, "config/global/global.yml", "escalation_policy: trial", "escalation_policy: default")
    run(hosts, ROLLOUT)
    alerts.expect_next(alerts.at_old_pager)
    for site in sites:
        edit(hosts, f"config/sites/{site}/alertmanager.yml", INTEGRATION, "")
    run(hosts, ROLLOUT)
    assert not alerts.expect_next(alerts.texted) & alerts.at_old_pager()
    send, acknowledge = guide("setup.md", "Send a test page")
    run(hosts, send)
    wait_for("the test page", PATIENCE_S, lambda: "TestPage" in str(sms.said()))
    run(hosts, acknowledge)

    run(hosts, "tocsinctl silence add alertname=Later --comment=x")
    for site in sites:
        edit(hosts, f"config/sites/{site}/alertmanager.yml", "  - name: storage-pager\n", f"  - name: storage-pager\n{INTEGRATION}")
    run(hosts, ROLLOUT)
    alerts.expect_next(alerts.at_old_pager)
    edit(hosts, "config/global/global.yml", "escalation_policy: default", "escalation_policy: trial")
    run(hosts, ROLLOUT)
    muted = silences(hosts, edges)
    assert "Later" in follow(hosts, "Go back") and services(hosts, edges) == alertmanager and silences(hosts, edges) == muted
    alerts.expect_next(alerts.at_old_pager)
    for site in sites:
        wait_for("retirement", PATIENCE_S, lambda s=site: hosts.control.run(f"tocsinctl sites retire {s}", check=False)[0] == 0, every=5)
    assert "Alertmanager still runs on e1." in run(hosts, ROLLOUT) and services(hosts, edges) == alertmanager
    assert sms.refused == []


@pytest.mark.parametrize("sites", [DATACENTERS, ["fra1"]], ids=["separate", "central"])
def test_alertmanager_pairs_are_replaced_and_restored_without_losing_an_alert(system, sites):
    names = [*GLOBALS, *(f"{edge}.{site}" for site in sites for edge in ("e1", "e2"))]
    with Hosts(*system, names, installed=["prometheus-alertmanager"], loopback=True) as hosts:
        with hosts.net.inside():
            sms = loopback.Loopback(twilio)
        try:
            follow_the_guide(hosts, sms, sites)
        finally:
            sms.close()


def test_logins_and_paths_are_kept_and_a_failed_takeover_restores_alertmanager(system):
    edges = prefixed, locked, failing = ["e1.ams1", "e1.fra1", "e1.nyc1"]
    with Hosts(*system, [*GLOBALS, *edges], installed=["prometheus-alertmanager"], loopback=True) as hosts:
        hosts.control.run(f"mkdir {DIRECTORY}")
        follow(hosts, "Prepare the admin machine")
        follow(hosts, "List the hosts")
        write_inventory(hosts, edges, {})
        password = run(hosts, "echo x | tocsinctl hash-password")
        hosts.machines[locked].write("/etc/prometheus/web.yml", f"basic_auth_users:\n  ops: {password}")
        hosts.machines[failing].run("cd /etc/systemd/system; mkdir tocsin-edge.service.d\n"
                                    "printf '[Service]\\nExecStartPre=false\\n' >tocsin-edge.service.d/fail.conf")
        for edge, flag in zip(edges, ["--web.external-url=http://proxy.example.org/am", "--web.config.file=/etc/prometheus/web.yml", ""]):
            host = hosts.machines[edge]
            host.write("/etc/prometheus/alertmanager.yml", "{route: {receiver: none}, receivers: [{name: none}]}\n")
            host.write("/etc/default/prometheus-alertmanager",
                       f'ARGS="--web.listen-address={hosts.net.address(edge)}:9000 \\\n  --cluster.listen-address= {flag}"\n')
            host.run("systemctl enable --now prometheus-alertmanager")

        output = " ".join(run(hosts, guide("setup.md", "Replace Alertmanager")[0], fails=True).split())
        assert "prometheus-alertmanager was started again" in output
        assert services(hosts, [prefixed, locked]) == {"tocsin-edge"} and services(hosts, [failing]) == {"prometheus-alertmanager"}
        urls = f"{prefixed}.example.org:9000/am {locked}.example.org:9000 ops:x@{locked}.example.org:9000"
        statuses = run(hosts, f"for url in {urls}; do curl -so /dev/null -w '%{{http_code}} ' http://$url/api/v2/alerts; done")
        assert statuses.split() == ["200", "401", "200"]
        run(hosts, guide("setup.md", "Go back")[0].splitlines()[0])
        assert services(hosts, edges) == {"prometheus-alertmanager"}


def test_the_inventory_and_files_of_a_released_role_roll_out_unchanged(system):
    names = [*GLOBALS, "e1.fra1", "e2.fra1"]
    with Hosts(*system, names, loopback=True) as hosts:
        archive = subprocess.check_output(["git", "archive", f"{PREVIOUS.commit}:deploy/ansible"], cwd=ROOT)
        role = "/usr/share/tocsin/ansible"
        hosts.control.run(f"mkdir {DIRECTORY}")
        follow(hosts, "Prepare the admin machine")
        run(hosts, f"mv {role} {role}.new; mkdir {role}")
        subprocess.run(["tar", "-xC", hosts.control.path(role)], input=archive, check=True)
        run(hosts, f"cp {role}/inventory.yml .")
        inventory = write_inventory(hosts, names[2:], {})
        for name in names:
            address, group = hosts.net.address(name), "tocsin_global" if name in GLOBALS else "tocsin_edge"
            settings = inventory[group]["hosts"][f"{name}.example.org"]
            settings.setdefault("tocsin_flags", [f"--web.listen-address={address}:9093", f"--cluster.listen-address={address}:9094"])
            settings["tocsin_local_address"] = settings["tocsin_flags"][0].partition("=")[2]
        hosts.control.write(f"{DIRECTORY}/inventory.yml", yaml.safe_dump(inventory))
        run(hosts, f"{ROLLOUT}; rm -r {role}; mv {role}.new {role}")

        state = "find config inventory.yml -type f | sort | xargs sha256sum"
        before = run(hosts, state)
        assert re.findall(r"changed=(\d+)", run(hosts, ROLLOUT)) == ["0"] * len(names) and run(hosts, state) == before
