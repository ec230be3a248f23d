"""Paging by routes with the real programs, the advice of check-config, and tocsinctl compare-paging."""

import json
import os
import re
import subprocess
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cluster import Cluster, Receiver, free_port_base, request, wait_for

GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers: [{name: person, digest: false, webhook_configs: [{url: "@RECEIVER@/person"}]}]
teams: [{name: root, escalation_policy: default, roles: {primary: person}}]
escalation_policies: [{name: default, steps: [{notify: [{role: primary}], delay: 1h}]}]
"""
ALERTMANAGER_YML = """\
route:
  receiver: chat
  group_by: [alertname]
  group_wait: 0s
  routes:
    - {matchers: ['env="staging"'], receiver: nobody}
    - {matchers: ['team="db"'], mute_time_intervals: [night], continue: true}
    - {matchers: ['kind="symptom"'], receiver: old/pager, group_wait: 1h}
    - {matchers: ['kind="brief"'], receiver: old/pager, group_wait: 3s}
    - {matchers: ['kind="batch"'], receiver: old/pager, active_time_intervals: [past], mute_time_intervals: [night]}
    - {matchers: ['severity="page"'], receiver: old/pager}
inhibit_rules:
  - {source_matchers: ['alertname="Cause"'], target_matchers: ['kind=~"symptom|brief"']}
  - {source_matchers: ['severity="critical"'], target_matchers: ['severity="warning"'], equal: [alertname]}
time_intervals:
  - {name: night, time_intervals: [{years: ['2000:2999']}]}
  - {name: past, time_intervals: [{months: [january]}]}
receivers:
  - {name: nobody}
  - {name: chat, webhook_configs: [{url: "@RECEIVER@/chat"}]}
  - {name: old/pager, pagerduty_configs: [{routing_key: key, url: "@RECEIVER@/pagerduty"}]}
"""
FEDERATION = """\
version: 1
site: fra1
uplink:
  trust_domain: example.org
  tls: {cert_file: edge.pem, key_file: edge.key, ca_file: ca.pem}
  globals: [{name: g1, url: "https://127.0.0.1:9195"}]
standby: {steps: [{notify: [{receiver: chat}]}]}
"""
BY_ROUTES = "forward: {receivers: [old/pager]}\n"
HONORED = "forward: {receivers: [old/pager], honor_group_wait: true}\n"
NO_INHIBITIONS = re.sub(r"inhibit_rules:\n(  .*\n)+", "", ALERTMANAGER_YML)


@pytest.fixture
def check(tmp_path):
    def check(forward, *flags, routes=ALERTMANAGER_YML):
        (tmp_path / "am.yml").write_text(routes.replace("@RECEIVER@", "http://127.0.0.1:9199"))
        (tmp_path / "fed.yml").write_text(FEDERATION + forward)
        done = subprocess.run([os.environ["TOCSINCTL"], "check-config", *flags, "am.yml", "fed.yml"], cwd=tmp_path, capture_output=True,
                              text=True, timeout=60, check=False)
        done.notes = [(int(line), text) for line, text in re.findall(r"^am.yml:(\d+): (.*) \(note\)$", done.stdout, re.MULTILINE)]
        return done

    return check


def assert_notes(done, *wanted):
    assert [line for line, _ in done.notes] == [line for line, _ in wanted], done.stdout
    assert all(part in text for (_, text), (_, part) in zip(done.notes, wanted, strict=True)), done.stdout


def test_matchers_get_advice_about_routes_and_inhibitions(check):
    done = check("", "--strict")
    assert done.returncode == 0, done.stdout
    assert_notes(done, (6, 'receiver "nobody" has no integrations'), (7, 'do not page during "night"'),
                 (10, 'during "night", and outside "past"'), (13, "does not wait for group_wait"))
    assert check("", "--pedantic").returncode == 1


def test_receivers_get_advice_only_about_their_own_routes(check):
    assert_notes(check(BY_ROUTES), (10, 'the alerts of this route do not page during "night"'))
    monitor = "heartbeats: [{name: watchdog, matchers: [alertname=Watchdog], every: 5m, labels: {team: db}}]\n"
    assert_notes(check(BY_ROUTES + monitor), (10, "night"), (7, 'heartbeat monitor "watchdog"'))
    assert "remove it to page only for" in check("forward: {receivers: [old/pager], matchers: [severity=critical]}\n").stdout


@pytest.mark.parametrize("route", [
    "{receiver: nobody, routes: [{matchers: ['severity=~\"critical|page\"'], receiver: chat}]}",
    "{receiver: chat, routes: [{matchers: [severity=info], receiver: nobody, mute_time_intervals: [night]}]}",
    "{receiver: chat, routes: [{matchers: [severity=critical]}, {receiver: nobody, mute_time_intervals: [night]}]}",
    "{receiver: chat, routes: [{matchers: [severity=critical, 'alertname!~\"Tocsin.*\"'], receiver: nobody}]}",
])
def test_a_route_that_surprises_no_critical_alert_gets_no_note(check, route):
    done = check("", routes=f"route: {route}\n" + ALERTMANAGER_YML[ALERTMANAGER_YML.index("time_intervals:\n"):])
    assert (done.returncode, done.notes) == (0, []), done.stdout


@pytest.mark.parametrize(("forward", "has_note"), [
    ("matchers: [severity=critcal]", True), ("matchers: [severity=page]", True), ("matchers: [severity=critical, tier=1]", True),
    ("matchers: [severity=page], probe_labels: {severity: page}", False), ("matchers: ['severity=~\"critical|page\"']", False),
    ("receivers: [pager]", False), ("receivers: [pager], probe_labels: {team: web}", False),
    ("receivers: [pager], probe_labels: {team: db}", True)])
def test_a_selection_that_misses_the_probe_gets_only_a_note(check, forward, has_note):
    routes = ("route: {receiver: chat, routes: [{matchers: [team=web], receiver: pager}]}\n"
              "receivers: [{name: pager}, {name: chat, webhook_configs: [{url: '@RECEIVER@'}]}]\n")
    done = check(f"forward: {{{forward}}}\n", "--strict", routes=routes)
    assert done.returncode == 0, done.stdout
    assert bool(re.search(r"fed.yml:8: .*does not select a typical alert.*\(note\)", done.stdout)) == has_note


def test_an_ignored_group_wait_gets_a_note_until_the_setting_is_chosen(check):
    done = check(BY_ROUTES, "--strict", routes=NO_INHIBITIONS)
    assert done.returncode == 0
    assert_notes(done, (10, "night"), (8, "before its group_wait of 1h has passed; set forward.honor_group_wait"))
    for forward in HONORED, HONORED.replace("true", "false"):
        assert_notes(check(forward, routes=NO_INHIBITIONS), (10, "night"))
    done = check("forward: {honor_group_wait: true}\n")
    assert done.returncode == 1 and "requires forward.receivers" in done.stdout


def test_an_unknown_or_unrouted_receiver_fails_the_check(check):
    done = check("forward: {receivers: [old/pager, pagr]}\n")
    assert done.returncode == 1 and 'fed.yml:8: undefined receiver "pagr"' in done.stdout
    deleted = re.sub(r".*receiver: old/pager.*\n", "", ALERTMANAGER_YML)
    done = check(BY_ROUTES, routes=deleted)
    assert done.returncode == 1 and 'no route uses the receiver "old/pager"' in done.stdout
    assert check("forward: {receivers: [old/pager, nobody]}\n", routes=deleted).returncode == 0
    assert check("forward: {receivers: [old/pager, nobody]}\n", "--strict", routes=deleted).returncode == 1


@pytest.mark.parametrize(("matcher", "typo"), [
    ("severity=critcal", "critcal"), ("severity=Critical", "Critical"), ("severty=critical", "severty"), ("severity=urgnet", "urgnet"),
    ("severity=crit", "crit"), ('severity=~"p1,urgent"', "p1,urgent"),
    ('severity="~critical"', "~critical"), ('severity=~"crit.*"', None), ("severity=critical-db", None), ("severity=c", None),
    ('severity=~"p1|critcal"', "critcal"), ('severity=~"Critical|critical"', None), ("severity=p1", None), ("severity!=critcal", None)])
def test_a_misspelled_severity_gets_a_note(check, matcher, typo):
    forward = "forward: {receivers: [old/pager], probe_labels: {severity: urgent}, honor_group_wait: false}\n"
    routes = ALERTMANAGER_YML.replace('severity="page"', matcher)
    done = check(forward, "--strict", routes=routes)
    assert done.returncode == 0 and re.findall(r'am.yml:11: .* has "(\S+)" instead', done.stdout) == ([typo] if typo else [])
    assert "instead of" not in check(forward, routes=routes.replace("inhibit_rules:", "    - {receiver: old/pager}\ninhibit_rules:")).stdout


@pytest.mark.parametrize(("patterns", "error"), [
    ("[pager]", "matches no receiver"), ("['*/pager']", "invalid regular expression"), ("[]", "at least one pattern"),
    ("[[a]]", "must be a regular expression"), ("['.+/pager', gone]", '"gone" matches no receiver')])
def test_a_bad_receiver_pattern_fails_the_check(check, patterns, error):
    done = check(f"forward: {{receiver_patterns: {patterns}}}\n")
    assert done.returncode == 1 and error in done.stdout


class Site(Cluster):
    def __init__(self, directory, edges):
        super().__init__(directory, os.environ["PROGRAMS"], free_port_base(12), {"fra1": edges}, ["g1"])
        self.mesh = len(edges) > 1
        self.receiver = Receiver(self.port("receiver"), self.path("pages.jsonl"))

    def begin(self, forward, routes=ALERTMANAGER_YML):
        self.federation_extra = "duty: {heartbeat: 1s}\n" + forward
        self.make_pki()
        self.write_configs(GLOBAL_YML, routes)
        self.start_all()
        wait_for("paging duty", 60, lambda: self.duty_holder("fra1"))

    def fire(self, name, **labels):
        for edge in self.sites["fra1"]:
            assert self.post_alerts("fra1", edge, [{"labels": {"alertname": name} | labels}]) == 200

    def paged(self):
        return {row["body"]["groupLabels"]["alertname"] for row in self.receiver.pages()}

    def suppressed(self):
        return {i["title"]: i.get("suppressed") for i in self.incidents("g1")}

    def compare(self, *args):
        return self.tocsinctl("compare-paging", f"--alertmanager.url={self.url('fra1/e1')}", *args, check=False)


@pytest.fixture
def site(tmp_path, request):
    s = Site(tmp_path, getattr(request, "param", ["e1"]))
    yield s
    s.stop()
    s.receiver.close()


def test_routes_decide_what_pages_and_a_bad_reload_changes_nothing(site):
    site.begin(BY_ROUTES)
    site.write("fra1-e1.yml", site.federation_yml("fra1", "e1").replace("old/pager", "pagr"))
    status, text = request(site.url("fra1/e1") + "/-/reload", method="POST")
    assert status == 500 and 'undefined receiver "pagr"' in text
    site.fire("Staging", severity="critical", env="staging")
    site.fire("Batch", kind="batch")
    site.fire("AtNight", severity="page", team="db")
    wait_for("the page", 90, site.paged)
    assert site.suppressed() == {"Batch": "muted", "AtNight": None}
    assert site.paged() == {"AtNight"}


def test_a_symptom_before_its_cause_does_not_page_across_a_crash(site):
    site.begin(BY_ROUTES)
    for n in range(20):
        site.fire(f"Symptom{n}", kind="symptom", severity="critical")
    site.kill("fra1/e1")
    site.start_edge("fra1", "e1")
    site.wait_ready("fra1/e1")
    wait_for("the waiting symptoms", 90, lambda: list(site.suppressed().values()) == ["muted"] * 20)
    site.fire("Cause", severity="page")
    wait_for("the inhibition", 90, lambda: list(site.suppressed().values()).count("inhibited") == 20)
    assert wait_for("the page", 90, site.paged) == {"Cause"}


def test_a_waiting_alert_pages_although_its_edge_has_died(site):
    site.begin(BY_ROUTES)
    site.fire("Brief", kind="brief")
    wait_for("the incident", 60, site.suppressed, every=0.02)
    site.kill("fra1/e1")
    wait_for("the page", 110, lambda: "Brief" in site.paged())


@pytest.mark.parametrize("path", ["/person", pytest.param("/standby", marks=pytest.mark.skipif(
    os.environ.get("TOCSIN_LONG") != "1", reason="waits for standby to begin"))])
def test_only_an_alert_that_outlasts_an_honored_wait_pages_across_a_crash(site, path):
    site.begin(HONORED + """\
receivers: [{name: standby, digest: false, webhook_configs: [{url: "@RECEIVER@/standby"}]}]
standby: {steps: [{notify: [{receiver: standby}], delay: 1h}]}
""", NO_INHIBITIONS)

    def paged():
        return [alert["labels"]["alertname"] for row in list(site.receiver.rows) if row["path"] == path for alert in row["body"]["alerts"]]

    if path == "/standby":
        site.cut("fra1")
    site.fire("Waiting", kind="symptom")
    site.fire("Recovered", kind="symptom")
    site.fire("Lasting", kind="brief")
    site.kill("fra1/e1")
    site.start_edge("fra1", "e1")
    site.wait_ready("fra1/e1")
    assert wait_for("the page", 180, paged) == ["Lasting"]
    ended = {"labels": {"alertname": "Recovered", "kind": "symptom"}, "endsAt": datetime.now(UTC).isoformat()}
    assert site.post_alerts("fra1", "e1", [ended]) == 200
    site.write("alertmanager.yml", Path(site.path("alertmanager.yml")).read_text().replace("group_wait: 1h", "group_wait: 1s"))
    assert request(site.url("fra1/e1") + "/-/reload", method="POST")[0] == 200
    wait_for("the end of the wait", 90, lambda: "Waiting" in paged())
    assert paged() == ["Lasting", "Waiting"]


@pytest.mark.parametrize("site", [["e1", "e2"]], indirect=True)
def test_the_comparison_lists_both_kinds_of_difference(site):
    site.begin("forward: {matchers: ['severity=~\"critical|page\"', 'tier!=\"2\"']}\n")
    empty = site.compare()
    assert empty.returncode == 0 and "no alert that started in this period" in empty.stderr
    now = datetime.now(UTC)
    silence = {"matchers": [{"name": "alertname", "value": "Silenced", "isRegex": False}], "createdBy": "test", "comment": "test",
               "startsAt": now.isoformat(), "endsAt": (now + timedelta(hours=1)).isoformat()}
    for edge in "e1", "e2":
        assert request(site.url(f"fra1/{edge}") + "/api/v2/silences", silence)[0] == 200
    site.fire("Silenced", severity="page")
    site.fire("AtNight", severity="critical", team="db")
    site.fire("Staging", severity="critical", env="staging")
    site.fire("Missed", severity="page", tier="2")
    site.fire("Both", severity="page")

    def differences(*args):
        result = json.loads(site.compare("-o", "json", *args).stdout)
        return result["both_n"], *(sorted((result["alerts"][d["alert"]]["alertname"], d["detail"]) for d in result[key])
                                   for key in ("only_old_pager", "only_forwarded"))

    expected = 1, [("Missed", "not forwarded")], [("Staging", "firing, not notified so far")]
    wait_for("the comparison", 90, lambda: differences() == expected, every=0.5)
    ended = {"labels": {"alertname": "Both", "severity": "page"}, "startsAt": now.isoformat(), "endsAt": datetime.now(UTC).isoformat()}
    assert site.post_alerts("fra1", "e1", [ended]) == 200
    site.fire("Both", severity="page")  # The old pager is not notified of a short gap, so it is no difference.
    wait_for("the gap in the history", 60, lambda: " resolved" in site.tocsinctl(
        "history", "Both", f"--alertmanager.url={site.url('fra1/e1')}").stdout)
    assert differences("--receiver", "old/pager") == expected
    assert differences("--receiver", "old")[:2] == (0, [])
    assert differences("alertname=Both") == (1, [], [])
    wait_for("the page in the history", 60, lambda: site.compare("alertname=Both").returncode == 0)
    done = site.compare()
    assert done.returncode == 2
    assert re.match(r"Alerts in both systems: 1\. Only in the old pager: 1\. Only in tocsin: 1\.\n\nSent only to the old pager.*\n"
                    r"Started .*\n.*Missed\{.*not forwarded *\n\nForwarded only .*\nStarted .*\n.*Staging\{.*\n", done.stdout)
    assert "Showing the newest 0 of 1 alerts" in site.compare("--limit=0").stdout
