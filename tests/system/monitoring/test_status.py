"""`tocsinctl status` on two sites with two edges each and three global nodes. Each test injects one fault and then repairs it."""
import contextlib
import json
import os
import re
import shlex
import signal
import subprocess
from pathlib import Path

import pytest
from alert_rules import prometheus_folder
from cluster import USER, Cluster, Receiver, free_port_base, request, wait_for
from passwords import bcrypt
from web_company import moment

SITES, GLOBALS = {"ams1": ["e1", "e2"], "fra1": ["e1", "e2"]}, ["g1", "g2", "g3"]
EDGES = [f"{site}/{edge}" for site, edges in SITES.items() for edge in edges]
DAY = 86400
WATCHDOG = """heartbeats: [{name: watchdog, matchers: ['alertname="Watchdog"'], every: 1h, wait_for_first: true}]\n"""
OK, WARNING, CRITICAL, UNKNOWN = range(4)
GLOBAL_YML = f"""\
globals: @GLOBALS@
cluster: {{secret_file: cluster.key}}
receivers:
  - {{name: push, webhook_configs: [{{url_file: push.url}}]}}
users:
  - {{name: {USER}, notify: [{{receiver: push}}]}}
  - {{name: ann, notify: [{{receiver: push}}]}}
schedules: [{{name: db, time_zone: UTC, layers: [{{users: [ann], start: "2020-01-06 09:00", every: 1w}}]}}]
teams:
  - {{name: root, escalation_policy: default}}
  - {{name: db, owns: ['team="db"'], escalation_policy: db}}
escalation_policies:
  - {{name: default, steps: [{{notify: [{{user: {USER}}}], delay: 1h}}]}}
  - {{name: db, steps: [{{notify: [{{schedule: db}}], delay: 1h}}]}}
"""
ALERTMANAGER_YML = "route: {receiver: team, group_wait: 0s}\nreceivers: [{name: team}]\n"
STANDBY = "standby: {steps: [{notify: [{receiver: pager, user: ann}], delay: 1h}]}\n"
FEDERATION = f"""\
duty: {{lease: 10s, heartbeat: 1s}}
peers: {{expected: 2}}
receivers: [{{name: pager, webhook_configs: [{{url: "@RECEIVER@/standby"}}]}}]
{STANDBY}"""


class Deployment(Cluster):
    @staticmethod
    def web_files(nodes):
        return [f"web-{node.replace('/', '-')}.yml" for node in nodes]

    def start(self, name, argv):
        """Gives each node its own web.yml, because the nodes read that file without a reload."""
        [own] = self.web_files([name])
        self.write(own, Path(self.path("web.yml")).read_text())
        super().start(name, [word.replace("=web.yml", f"={own}") for word in argv])

    def status(self, *args, node="g1"):
        return subprocess.run([self.program("tocsinctl"), "status", "--global.url", self.global_url(node, credentials=True), *args],
                              capture_output=True, text=True, check=False)

    def expect(self, code, pattern="", *args, node="g1"):
        """Waits for an answer with this exit status whose text matches the pattern."""
        answers = []

        def matches():
            answers.append(self.status(*args, node=node))
            return answers[-1].returncode == code and re.search(pattern, answers[-1].stdout)
        try:
            wait_for("the status", 90, matches, every=0.3)
        except TimeoutError:
            pytest.fail(f"expected {code} and {pattern!r}, but got {answers[-1].returncode}:\n{answers[-1].stdout}{answers[-1].stderr}")
        if pattern:
            print(answers[-1].stdout)
        return answers[-1].stdout

    def follow(self, text, pattern, status=0):
        """Runs the command in the next step of the problem that matches the pattern."""
        command = shlex.split(re.search(rf"{pattern}.*\n  Next: .*: tocsinctl (.*)", text)[1])
        # An operator's settings would have the login.
        command = [re.sub(r"url=http://[^:]*", f"url=http://{self.edge_user}@127.0.0.1", word) for word in command]
        done = subprocess.run([self.program("tocsinctl"), *command], capture_output=True, text=True, check=False,
                              env={**os.environ, "TOCSIN_GLOBAL_URL": self.global_url("g1", credentials=True)})
        assert done.returncode == status, done
        return done.stdout + done.stderr

    def silence(self, node, seconds, **labels):
        body = {"matchers": [{"name": name, "value": value, "isRegex": False} for name, value in labels.items()],
                "startsAt": moment(0), "endsAt": moment(seconds), "createdBy": USER, "comment": "Maintenance"}
        return request(f"{self.url(node)}/api/v2/silences", body, user=self.edge_user)[1]["silenceID"]

    def expire(self, node, *ids):
        self.tocsinctl("silence", "expire", *ids, "--alertmanager.url", self.url(node).replace("//", f"//{self.edge_user}@"))

    def send_watchdog(self, site):
        assert self.post_alerts(site, "e1", [{"labels": {"alertname": "Watchdog", "cluster": "k8s"}}]) == 200

    def reload(self, nodes):
        for node in nodes:
            request(self.url(node) + "/-/reload", {}, user=self.edge_user)

    @contextlib.contextmanager
    def edited(self, names, old, new, nodes):
        before = {name: Path(self.path(name)).read_text() for name in names}
        for name, text in before.items():
            assert old in text
            self.write(name, text.replace(old, new))
        self.reload(nodes)
        try:
            yield
        finally:
            for name, text in before.items():
                self.write(name, text)
            self.reload(nodes)


@contextlib.contextmanager
def deployed(directory, sites, global_nodes, federation, has_alerts=True):
    d = Deployment(directory, os.environ["PROGRAMS"], free_port_base(40), sites, global_nodes)
    d.mesh, d.federation_extra, d.edge_user = True, federation, "demo:demo"
    d.receiver = Receiver(d.port("receiver"), d.path("pages.jsonl"))
    d.make_pki()
    d.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
    d.write("push.url", f"http://{d.address('receiver')}/push")
    try:
        d.start_all()
        if has_alerts:
            for site in sites:
                d.send_watchdog(site)
            d.expect(OK)
        yield d
    finally:
        d.stop()
        d.receiver.close()


def small_deployment(directory, **options):
    return deployed(directory, {"fra1": ["e1"]}, ["g1"], FEDERATION.replace("expected: 2", "expected: 1"), **options)


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    with deployed(tmp_path_factory.mktemp("status"), SITES, GLOBALS, FEDERATION) as d:
        yield d


@pytest.fixture
def d(running):
    yield running
    running.expect(OK)


def states(text):
    """Maps the title of each check to its state."""
    return dict(re.findall(r"^(\S+(?: \S+)?)  +(ok|warning|critical|unknown)  ", text, re.MULTILINE))


def test_every_node_gives_the_same_healthy_answer_and_no_one_is_paged(d):
    for node in GLOBALS:
        answer = json.loads(d.expect(OK, '"state":"ok"', "-o", "json", node=node))
        assert answer["problems"] == [] and {c["state"] for c in answer["checks"]} == {"ok"}
        assert [(n["name"], n["state"]) for n in answer["nodes"]] == [(name, "up") for name in GLOBALS]
        assert {s["site"]: [e["name"] for e in s["edges"]] for s in answer["sites"]} == SITES
        assert all(s["paging_node"] in GLOBALS and s["probe_ms"] >= 0 for s in answer["sites"])
    assert d.expect(OK, "Paging works").startswith("OK: ")
    assert d.receiver.rows == []
    for node in GLOBALS:
        assert d.incidents(node, "?state=all") == [] and d.ask(node, "/api/v2/alerts")[1] == []
        assert "probe" not in json.dumps(d.ask(node, "/api/v1/history")[1]).lower()
    assert request(d.url(EDGES[0]) + "/api/v2/alerts?filter=alertname!%3DWatchdog", user=d.edge_user) == (200, [])


def test_the_version_of_every_node_includes_its_commit(d):
    printed = subprocess.run([d.program("tocsin-global"), "--version"], capture_output=True, text=True, check=True).stdout
    commit = re.search(r"commit: +(\S+)", printed)[1][:8]
    answer = json.loads(d.expect(OK, '"state":"ok"', "-o", "json"))
    nodes = answer["nodes"] + [edge for site in answer["sites"] for edge in site["edges"]]
    assert {node["version"].partition("+")[2] for node in nodes} == {commit}


def test_a_recent_answer_can_be_reused(d):
    first = d.ask("g1", "/api/v1/status")[1]
    assert d.ask("g1", "/api/v1/status?max_age=1h")[1]["checked_at"] == first["checked_at"]
    assert d.ask("g1", "/api/v1/status")[1]["checked_at"] != first["checked_at"]
    assert d.ask("g1", "/api/v1/status?max_age=soon")[0] == 400


def test_a_check_that_cannot_run_is_unknown(d):
    nowhere = ["--global.url", f"http://{d.address('unused')}"]
    assert json.loads(d.expect(UNKNOWN, "unknown", *nowhere, "-o", "json"))["state"] == "unknown"
    assert d.expect(UNKNOWN, "another global node", *nowhere).startswith("UNKNOWN: ")
    d.expect(UNKNOWN, "is not a global node", "--global.url", d.url(EDGES[0]).replace("//", f"//{d.edge_user}@"))
    d.expect(UNKNOWN, "SITE/EDGE", "--expect", "fra1")
    assert d.status("--no-such-option").returncode == UNKNOWN


def test_an_expected_edge_has_never_connected(d):
    d.expect(OK, "", "--expect", "fra1/e1", "--expect", "ams1/e2")
    d.expect(WARNING, r"Edge fra1/e3 is not responding\. It has never connected", "--expect", "fra1/e3")
    d.expect(CRITICAL, "Site nyc1 is unreachable", "--expect", "nyc1/e1")


def test_the_nodes_have_different_configurations(d):
    with d.edited(["global.yml"], "delay: 1h", "delay: 2h", ["g3"]):
        d.expect(WARNING, "different versions of global.yml: g3 differs from g1, g2")


def test_the_edges_have_different_configurations(d):
    with d.edited(["alertmanager.yml"], "0s", "5s", ["fra1/e2"]):
        d.expect(WARNING, "different versions of alertmanager.yml at fra1")


def test_a_reload_has_failed(d):
    with d.edited(["alertmanager.yml"], "receiver: team", "receiver: typo", ["ams1/e2"]):
        d.expect(WARNING, "failed to load on edge ams1/e2: .*typo")


def test_a_site_does_not_forward_critical_alerts(d):
    files, edges = ["fra1-e1.yml", "fra1-e2.yml"], ["fra1/e1", "fra1/e2"]
    with d.edited(files, STANDBY, STANDBY + "forward: {matchers: ['severity=\"page\"']}\n", edges):
        d.expect(CRITICAL, r"forward\.matchers on edge fra1/e1 does not match the probe")
        with d.edited(files, "forward: {", "forward: {probe_labels: {severity: page}, ", edges):
            d.expect(OK)


@pytest.mark.parametrize(("node", "place"), [("fra1/e1", "on edge fra1/e2"), ("g2", "at the global tier")])
def test_a_silence_mutes_all_critical_alerts(d, node, place):
    ids = [d.silence(node, 3600, alertname="DiskFull")]
    d.expect(OK)
    ids.append(d.silence(node, 3600, severity="critical"))
    assert states(d.expect(WARNING, f"A silence {place} mutes"))["Silences"] == "warning"
    d.expire(node, *ids)


@pytest.mark.parametrize(("node", "seconds", "labels", "problem"), [
    ("g1", 90 * DAY, {"team": "db"}, "at the global tier mutes all critical alerts of team db for another 89d"),
    ("g1", DAY, {"site": "fra1"}, "at the global tier mutes all critical alerts of site fra1"),
    ("g1", 90 * DAY, {"env": "prod"}, 'at the global tier mutes critical alerts of every name .*{env="prod"}'),
    ("fra1/e1", 90 * DAY, {"env": "prod"}, 'at site fra1 mutes critical alerts of every name .*{env="prod"}, created by demo')])
def test_a_broad_silence_lasts_long(d, node, seconds, labels, problem):
    d.silence(node, seconds, **labels)
    d.follow(d.expect(WARNING, problem), problem)


def test_maintenance_windows_and_narrow_silences_are_ok(d):
    at_global = [d.silence("g1", 7200, team="db"), d.silence("g1", 7200, site="fra1"), d.silence("g1", DAY, team="db", instance="db1"),
                 d.silence("g1", 90 * DAY, team="db", alertname="Slow"), d.silence("g1", 90 * DAY, team="db", severity="warning")]
    at_edge = d.silence("fra1/e1", 7200, env="prod")
    wait_for("the silences at the edge", 60, lambda: [
        s["status"]["state"] for s in request(d.url("fra1/e1") + "/api/v2/silences", user=d.edge_user)[1]].count("active") == 6)
    d.expect(OK, "maintenance window for (team db, site fra1|site fra1, team db)")
    d.expire("g1", *at_global)
    d.expire("fra1/e1", at_edge)


def test_a_silence_mutes_everything_from_one_prometheus(d):
    with d.edited(["fra1-e1.yml", "fra1-e2.yml"], STANDBY, STANDBY + WATCHDOG, ["fra1/e1", "fra1/e2"]):
        d.send_watchdog("fra1")
        d.silence("fra1/e1", DAY, cluster="k8s")
        problem = "mutes all critical alerts from the sender of watchdog"
        d.follow(d.expect(WARNING, problem), problem)


def test_a_secret_was_rotated_on_one_node(d):
    """The nodes share a directory, so one of them gets another path, and at first the same content."""
    receivers = "receivers:\n  - {name: chat, webhook_configs: [{url: 'http://127.0.0.1:1', http_config: {bearer_token_file: a.token}}]}\n"
    d.write("a.token", "old\n")
    d.write("b.token", "old")
    with d.edited(["global.yml"], "receivers:\n", receivers, GLOBALS), d.edited(["global.yml"], "a.token", "b.token", ["g3"]):
        d.expect(WARNING, "Secret files +ok +the same on all nodes for 2 receivers")
        d.write("b.token", "new")
        d.expect(WARNING, "The secret files of receiver chat on g3 differ from those on g1, g2")
        d.write("a.token", "new")
        d.expect(WARNING, "Secret files +ok")


def test_a_secret_was_rotated_on_one_edge(d):
    url, edges = f'url: "http://{d.address("receiver")}/standby"', ["fra1/e1", "fra1/e2"]
    d.write("e2.url", f"http://{d.address('receiver')}/rotated")
    with d.edited(["fra1-e1.yml"], url, "url_file: push.url", edges), d.edited(["fra1-e2.yml"], url, "url_file: e2.url", edges):
        d.expect(WARNING, "The secret files of receiver pager at site fra1 on e2 differ from those on e1")


def test_postgresql_is_down(d):
    d.write("postgres.dsn", f"host=127.0.0.1 port={d.port('unused')}")
    with d.edited(["global.yml"], "users:\n  - ", "history: {postgres: {dsn_file: postgres.dsn}}\nusers:\n  - ", GLOBALS):
        # A reload makes the node check its health without waiting for a minute.
        wait_for("the finding", 90, lambda: d.reload(["g2"]) or "export from global node g2 to PostgreSQL is failing" in d.status().stdout)


def test_a_job_has_missed_its_heartbeat(d):
    with d.edited(["global.yml"], "users:\n  - ", "heartbeats: [{name: backup, every: 1s}]\nusers:\n  - ", GLOBALS):
        d.expect(WARNING, "Heartbeat backup is missing at the global tier")


def test_a_site_has_no_standby_steps(d):
    with d.edited(["fra1-e1.yml", "fra1-e2.yml"], STANDBY, "", ["fra1/e1", "fra1/e2"]):
        d.expect(WARNING, "no standby steps on edge fra1/e1")


def test_a_standby_page_cannot_be_built(d):
    with d.edited(["fra1-e1.yml", "fra1-e2.yml"], f'url: "http://{d.address("receiver")}/standby"', "url_file: lost.url", EDGES):
        d.expect(CRITICAL, "A page to pager cannot be built on edge fra1/e2: .*lost.url")


def test_a_page_cannot_be_built(d):
    with d.edited(["push.url"], "http://", "no scheme", GLOBALS):
        assert states(d.expect(CRITICAL, "A page to demo/push cannot be built on global node"))["Probe"] == "critical"


def test_a_standby_step_names_a_removed_user(d):
    with d.edited(["global.yml"], "ann", "bob", GLOBALS):
        d.expect(WARNING, "Standby step 1 of edge ams1/e1 pages ann, who is not a user")


def test_an_edge_has_the_login_of_a_removed_user(d):
    hashed = Path(d.path("web.yml")).read_text().split()[-1]
    with d.edited(d.web_files(EDGES + GLOBALS), "basic_auth_users:\n", f"basic_auth_users:\n  carl: {hashed}\n", EDGES + GLOBALS):
        d.expect(WARNING, "Edge fra1/e2 has the login carl")


@pytest.mark.parametrize(("changed", "rest", "problem"), [
    (["g1", "g2"], "g3", "The password hash of ann on g3 differs from that on g1, g2"),
    (["fra1/e1"], "fra1/e2", "The password hash of ann at site fra1 on e2 differs from that on e1")])
def test_a_password_was_changed_on_only_some_nodes(d, changed, rest, problem):
    old, new = bcrypt("old"), bcrypt("new")
    with d.edited(d.web_files(EDGES + GLOBALS), "users:\n", f"users:\n  ann: {old}\n", EDGES + GLOBALS), \
            d.edited(d.web_files(changed), old, new, changed):
        answer = d.expect(WARNING, problem, "-o", "json", node="g3")
        assert "hash of demo" not in answer and not re.search(r"\$2|[0-9a-f]{16}", answer)
        with d.edited(d.web_files([rest]), old, new, [rest]):  # Other sites and the other tier may have their own passwords.
            d.expect(OK)


def test_two_sites_share_an_edge_url(d):
    shared = STANDBY + "web_url: https://fra1.example.org\n"
    with d.edited(["fra1-e1.yml", "fra1-e2.yml", "ams1-e1.yml", "ams1-e2.yml"], STANDBY, shared, EDGES):
        assert states(d.expect(WARNING, "Sites ams1 and fra1 have the same edge URL https://fra1.example.org,"))["Standby"] == "warning"
        with d.edited(["ams1-e1.yml", "ams1-e2.yml"], "fra1.example", "ams1.example", EDGES):
            d.expect(OK)


def test_no_one_is_on_call(d):
    with d.edited(["global.yml"], "every: 1w", 'every: 1w, end: "2021-01-04 09:00"', GLOBALS):
        d.expect(CRITICAL, r"No one is on call for team db\.\n  Next: Add an override to the schedule db")


def test_a_certificate_expires_soon(d):
    def install(days):
        d.tocsinctl("pki", "issue", "site", "fra1/e2", "--dir", d.path("pki"), "--days", days, "--out", d.path(days))
        for suffix in (".pem", ".key"):
            os.replace(d.path(days + suffix), d.path("pki", "site.fra1.edge.e2" + suffix))
        d.reload(["fra1/e2"])
    install("20")
    d.expect(WARNING, "The certificate of edge fra1/e2 expires in (19|20)d")
    install("90")


def test_the_last_page_to_a_receiver_has_failed(d):
    d.receiver.answer = lambda row: 500
    assert d.post_alerts("fra1", "e1", [{"labels": {"alertname": "Down", "severity": "critical", "team": "db"}}]) == 200
    d.expect(CRITICAL, r"to ann/push/webhook\[0\] failed .* 500", node="g2")
    d.receiver.answer = None


def test_a_site_cannot_reach_one_global_node(d):
    d.links["fra1>g3"].cut()
    assert states(d.expect(WARNING, "Global node g3 has no contact with edge fra1/e1"))["Probe"] == "ok"
    d.expect(WARNING, "Global node g3 has no contact with edge fra1/e1", node="g3")
    d.heal("fra1")


def test_an_edge_is_down(d):
    d.kill("fra1/e2")
    checks = states(d.expect(WARNING, "Edge fra1/e2 is not responding"))
    assert (checks["Edges"], checks["Certificates"], checks["Receivers"]) == ("warning", "unknown", "unknown")
    d.start_edge("fra1", "e2")


def test_a_site_is_cut_off(d):
    d.cut("ams1")
    checks = states(d.expect(CRITICAL, "Site ams1 is unreachable"))
    assert checks["Paging duty"] == checks["Probe"] == checks["Standby"] == "unknown"
    d.heal("ams1")


def test_a_global_node_is_frozen(d):
    d.processes["g3"].send_signal(signal.SIGSTOP)
    try:
        d.expect(WARNING, "Global node g3 (did not respond|is down)")
    finally:
        d.processes["g3"].send_signal(signal.SIGCONT)


def test_the_paging_node_is_down(d):
    d.kill("g1")
    d.expect(WARNING, r"(?s)Global node g1 is down.*assigned for 2 of 2 sites.*completed for 2 of 2 sites", node="g2")
    d.start_global("g1")


def test_failed_pages_are_remembered_until_a_delivery_succeeds(tmp_path):
    at_global, at_edge = "from global node g1 to ann/push/webhook.* 404", "from edge fra1/e1 to pager/webhook.* 404"

    def fire(name):
        assert d.post_alerts("fra1", "e1", [{"labels": {"alertname": name, "severity": "critical", "team": "db"}}]) == 200

    def restart():
        assert d.kill("fra1/e1", signal.SIGTERM) == d.kill("g1", signal.SIGTERM) == 0
        d.start_global("g1")
        d.start_edge("fra1", "e1")
        return d.expect(CRITICAL, at_edge)

    with small_deployment(tmp_path) as d:
        d.receiver.answer = lambda row: 404
        d.cut("fra1")
        fire("Rejected")
        wait_for("the standby page", 90, lambda: any(row["path"] == "/standby" for row in d.receiver.rows))
        d.heal("fra1")
        d.expect(CRITICAL, at_edge)
        d.expect(CRITICAL, at_global)
        assert re.search(at_global, restart())
        d.receiver.answer = None
        fire("Delivered")
        d.expect(CRITICAL, f"(?s)^(?!.*{at_global}).*{at_edge}")
        assert not re.search(at_global, restart())
        d.follow(d.expect(CRITICAL, at_edge), at_edge)
        d.expect(OK, r"pager +fra1 +\d+[sm] ago")


def test_the_suggested_test_clears_a_failed_delivery(tmp_path):
    at_global, at_edge = "from global node g1 to ann/push/webhook", "from edge fra1/e1 to it's chat/webhook"
    with small_deployment(tmp_path) as d:
        d.expect(OK, "push +global tier +not since the last restart")
        d.write("alertmanager.yml", f"""route: {{receiver: it's chat, group_wait: 0s, group_interval: 1h}}
receivers: [{{name: it's chat, webhook_configs: [{{url: "http://{d.address('receiver')}/chat"}}]}}]""")
        d.receiver.answer = lambda row: 404
        d.reload(["fra1/e1"])
        assert d.post_alerts("fra1", "e1", [{"labels": {"alertname": "Down", "severity": "critical", "team": "db"}}]) == 200
        failing = d.expect(CRITICAL, f"(?s){at_global}.*{at_edge}")
        assert "404" in d.follow(failing, at_global, status=1)
        d.expect(CRITICAL, at_global)

        # The root team is paged instead of ann, and fails too until the receiver is repaired.
        d.tocsinctl("incidents", "ack", "--yes", "alertname=Down", "--global.url", d.global_url("g1", credentials=True))
        d.receiver.answer = None
        failing = d.expect(CRITICAL, at_global)
        for problem in re.findall(r"The last delivery (.*) failed", failing):
            assert "accepted" in d.follow(failing, re.escape(problem))
        d.expect(OK, r"push +global tier +\d+[sm] ago\nit's chat +fra1 +\d+[sm] ago")
        assert {row["path"] for row in d.receiver.rows if "TocsinReceiverTest" in str(row["body"])} == {"/push", "/chat"}
        assert "no failed delivery" in d.follow(failing, at_global, status=1)


def test_a_site_has_never_received_an_alert_and_then_loses_its_watchdog(tmp_path):
    def restart():
        assert d.kill("fra1/e1", signal.SIGTERM) == 0
        d.start_edge("fra1", "e1")
        d.wait_ready("fra1/e1")

    with small_deployment(tmp_path, has_alerts=False) as d:
        d.expect(WARNING, "Site fra1 has never received an alert")
        restart()
        d.expect(WARNING, "Site fra1 has never received an alert")
        assert d.post_alerts("fra1", "e1", [{"labels": {"alertname": "Brief"}}]) == 200
        d.expect(OK, "monitored by heartbeats at 0 of 1 sites")
        restart()
        d.expect(OK)
        with d.edited(["fra1-e1.yml"], STANDBY, STANDBY + WATCHDOG.replace("1h", "1s"), ["fra1/e1"]):
            d.expect(WARNING, "Heartbeat watchdog has never been received at site fra1")
            d.send_watchdog("fra1")
            d.expect(WARNING, "Heartbeat watchdog is missing at site fra1")
            with d.edited(["fra1-e1.yml"], "every: 1s", "every: 1h", ["fra1/e1"]):
                d.send_watchdog("fra1")
                d.expect(OK, "monitored by heartbeats at 1 of 1 sites")


def test_watchdog_expires_when_prometheus_stops(tmp_path):
    def repeats():
        alerts = request(d.url("fra1/e1") + "/api/v2/alerts?filter=alertname%3DWatchdog", user=d.edge_user)[1]
        ends.update(alert["endsAt"] for alert in alerts)
        return len(ends) > 2

    ends = set()
    with deployed(tmp_path, {"fra1": ["e1"]}, ["g1"], FEDERATION.replace("expected: 2", "expected: 1") + WATCHDOG, has_alerts=False) as d:
        edge = {"static_configs": [{"targets": [d.address("fra1/e1")]}], "basic_auth": {"username": USER, "password": "demo"}}
        d.write("rules.yml", "groups: [{name: watchdog, interval: 2s, rules: [{alert: Watchdog, expr: vector(1)}]}]")
        d.write("prometheus.yml", json.dumps({"rule_files": ["rules.yml"], "alerting": {"alertmanagers": [edge]}}))
        d.start("prometheus", [f"{prometheus_folder()}/prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=tsdb",
                               "--rules.alert.resend-delay=1s", f"--web.listen-address={d.address('prometheus')}"])
        d.expect(OK)
        wait_for("Prometheus to repeat the alert", 90, repeats)
        d.kill("prometheus")
        d.expect(WARNING, "The alert for heartbeat watchdog has expired on edge fra1/e1")
        d.send_watchdog("fra1")
        d.expect(OK)


def test_tokens_expire_soon(tmp_path):
    ends = {"lapsed": moment(-DAY), "soon": moment(13 * DAY), "later": moment(15 * DAY), "permanent": "never"}
    tokens = [{"name": name, "hash": f"sha256:{n:064}", "purpose": "metrics", "expires": at} for n, (name, at) in enumerate(ends.items())]
    with small_deployment(tmp_path) as d:
        for name in ("global.yml", *d.web_files(["fra1/e1"])):
            d.write(name, Path(d.path(name)).read_text() + f"access: {json.dumps({'tokens': tokens})}\n")
        d.reload(["g1"])  # The edge reads its web.yml without a reload.
        assert re.findall("The API token (.*)", d.expect(WARNING, "(?s)soon at the global tier.*soon at site")) == [
            f"{name} at {place} {verb} on {ends[name][:10]} (UTC)."
            for place in ("the global tier", "site fra1") for name, verb in (("lapsed", "expired"), ("soon", "expires"))]


def test_a_disk_is_nearly_full(tmp_path):
    data = tmp_path / "data-g1"
    data.mkdir()
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=100m,mode=700", "none", data], check=False).returncode != 0:
        pytest.skip("cannot mount a small file system")
    try:
        with small_deployment(tmp_path, has_alerts=False) as d:
            d.send_watchdog("fra1")
            d.expect(WARNING, r"The disk of global node g1 has only \d\d MiB of free space")
            subprocess.run(["mount", "-o", "remount,size=1g", data], check=True)
            d.expect(OK)
    finally:
        subprocess.run(["umount", "--lazy", data], check=True)
