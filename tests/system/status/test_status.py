"""`tocsinctl status` on two sites with two edges each and three global nodes. Each test injects one fault and then repairs it."""
import contextlib
import json
import os
import re
import signal
import subprocess
from pathlib import Path

import pytest
from cluster import USER, Cluster, Receiver, free_port_base, request, wait_for
from web_company import moment

SITES, GLOBALS = {"ams1": ["e1", "e2"], "fra1": ["e1", "e2"]}, ["g1", "g2", "g3"]
EDGES = [f"{site}/{edge}" for site, edges in SITES.items() for edge in edges]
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
def deployed(directory, sites, global_nodes, federation):
    d = Deployment(directory, os.environ["PROGRAMS"], free_port_base(40), sites, global_nodes)
    d.mesh, d.federation_extra, d.edge_user = True, federation, "demo:demo"
    d.receiver = Receiver(d.port("receiver"), d.path("pages.jsonl"))
    d.make_pki()
    d.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
    d.write("push.url", f"http://{d.address('receiver')}/push")
    try:
        d.start_all()
        d.expect(OK)
        yield d
    finally:
        d.stop()
        d.receiver.close()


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
    assert request(d.url(EDGES[0]) + "/api/v2/alerts", user=d.edge_user) == (200, [])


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
    def silence(name, value):
        body = {"matchers": [{"name": name, "value": value, "isRegex": False}], "startsAt": moment(0), "endsAt": moment(3600),
                "createdBy": USER, "comment": "Maintenance"}
        return request(f"{url}/api/v2/silences", body, user=d.edge_user)[1]["silenceID"]
    url = d.url(node)
    ids = [silence("alertname", "DiskFull")]
    d.expect(OK)
    ids.append(silence("severity", "critical"))
    assert states(d.expect(WARNING, f"A silence {place} mutes"))["Silences"] == "warning"
    d.tocsinctl("silence", "expire", *ids, "--alertmanager.url", url.replace("//", f"//{d.edge_user}@"))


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
    with d.edited(["web.yml"], "basic_auth_users:\n", f"basic_auth_users:\n  carl: {hashed}\n", EDGES + GLOBALS):
        d.expect(WARNING, "Edge fra1/e2 has the login carl")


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

    with deployed(tmp_path, {"fra1": ["e1"]}, ["g1"], FEDERATION.replace("expected: 2", "expected: 1")) as d:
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
