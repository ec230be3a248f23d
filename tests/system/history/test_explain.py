"""Nights on which somebody asks why a page came, or why none did: `tocsinctl explain` names the reason in its first two lines."""
import os
import re
import subprocess
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from cluster import Cluster, Receiver, free_port_base, request, wait_for

from edge import Edge

SITE = "fra1"
GLOBAL_YML = """\
globals: @GLOBALS@
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/pager"}]}, {name: push, webhook_configs: [{url: "@RECEIVER@/push"}]}]
users: [{name: ann, notify: [{receiver: push}]}]
teams: [{name: root, escalation_policy: default}]
escalation_policies: [{name: default, steps: [{notify: [{receiver: pager}], delay: 1h}, {notify: [{user: ann}], delay: 1h}]}]
"""
ALERTMANAGER_YML = """\
route:
  receiver: team
  group_by: [alertname]
  group_wait: 0s
  group_interval: 1h
  routes:
    - {matchers: ['team="storage"'], receiver: storage}
    - {matchers: ['alertname="Refused"'], receiver: broken}
    - {matchers: ['alertname="Short"'], group_wait: 1h}
    - {matchers: ['alertname="Holiday"'], mute_time_intervals: [always]}
time_intervals: [{name: always, time_intervals: [{weekdays: ['sunday:saturday']}]}]
inhibit_rules: [{source_matchers: ['alertname="SiteDown"'], target_matchers: ['alertname="Inhibited"']}]
receivers:
  - {name: team, webhook_configs: [{url: "@RECEIVER@/team"}]}
  - {name: storage, webhook_configs: [{url: "@RECEIVER@/storage"}]}
  - {name: broken, webhook_configs: [{url: "@RECEIVER@/broken"}]}
  - {name: spare, webhook_configs: [{url: "@RECEIVER@/spare"}]}
"""
TIME = r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d"
NIGHTS = [
    (["Quiet"], rf'firing since {TIME}',
     rf'No one was notified. The alert has been suppressed since {TIME} by silence \S+ \(created by ann: "planned"\)'),
    (["Inhibited"], "firing since",
     rf"No one was notified. The alert was inhibited starting at {TIME} by SiteDown, which resolved at {TIME}"),
    (["DiskFull", "instance=db2"], "firing since",
     rf"No one was notified. The alert joined a group that was already sent to team/webhook\[0\] at {TIME}, .*\(group_interval is 1h\)"),
    (["Holiday"], "firing since", f"No one was notified. The alert has been muted since {TIME} by time interval always"),
    (["DiskFull", "instance=db1"], "firing since", rf"team/webhook\[0\] was notified at {TIME} by edge e[12] \(first notification"),
    (["Refused"], "firing since", (r"The notification to broken/webhook\[0\] failed: the request was rejected or invalid \(clientError\). "
                                   rf"spare/webhook\[0\] was notified at {TIME}")),
    (["Mistyped"], "firing since", 'team/webhook.* no route uses team="storag"; did you mean "storage"[?]'),
    (["Mistyped", "--receiver=storage"], "firing since",
     r'storage was not notified because its route requires team="storage" \(the alert has team="storag"\). The alert is routed to team '),
    (["Late"], "was rejected",
     r"No one was notified. The edge rejected the alert: the alert was already resolved when it arrived \(its end time was 10m in the "),
    (["RaidDegraded"], "firing since",
     rf"pager was paged at {TIME} \(policy default, round 1, step 1\). demo acknowledged the incident at {TIME} \(\"on it\"\)"),
    (["RaidDegraded", "--user=ann"], "firing since", rf'ann was not paged. demo acknowledged the incident at {TIME} \("on it"\)'),
    (["Nothing"], f"No matching alert has been received since {TIME}", "No similar alert was found either"),
    (["DiskFull", "instance=db3"], "No matching alert has been received",
     r'The closest match is DiskFull\{instance="db\d"\}, which has instance="db\d"'),
    (["Short"], f"resolved at {TIME}", r"No one was notified. The alert resolved after .*, before its group was due \(group_wait is 1h\)"),
]
CUT = "The global tier has not paged anyone because it has not received the alert. The edge cannot reach any global node"


def ago(**span: float) -> str:
    return (datetime.now(UTC) - timedelta(**span)).isoformat()


def test_the_first_two_lines_name_the_reason(tmp_path: Any) -> None:
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(20), {SITE: ["e1", "e2"]}, ["g1"])
    cluster.mesh = True
    cluster.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\nfallback: {broken: spare}\n"
    receiver = Receiver(cluster.port("receiver"), cluster.path("pages.jsonl"), lambda row: 400 if row["path"] == "/broken" else 200)

    def url(edge: str) -> str:
        return str(cluster.edge_url(SITE, edge))

    def explain(*args: str) -> list[str]:
        """Asks the edge that did not notify."""
        run = subprocess.run([cluster.program("tocsinctl"), "explain", "--alertmanager.url", url("e2"), "--global.url",
                              cluster.global_url("g1", credentials=True), *args], capture_output=True, text=True, check=False)
        assert run.returncode == 0, run.stderr
        return run.stdout.splitlines()

    def fire(name: str, edges: tuple[str, ...] = ("e1", "e2"), **more: Any) -> None:
        labels = {"alertname": name, **more.pop("labels", {})}
        for edge in edges:
            assert cluster.post_alerts(SITE, edge, [{"labels": labels, **more}]) == 200

    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        cluster.start_all()
        wait_for("paging duty", 90, lambda: cluster.duty_holder(SITE))
        fire("RaidDegraded", labels={"severity": "critical"})
        silence = {"matchers": [{"name": "alertname", "value": "Quiet", "isRegex": False}], "createdBy": "ann", "comment": "planned",
                   "startsAt": ago(days=1), "endsAt": ago(days=-1)}
        assert request(url("e1") + "/api/v2/silences", silence)[0] == 200
        wait_for("the silence at both", 30, lambda: request(url("e2") + "/api/v2/silences")[1])
        fire("SiteDown")
        for name in ("Quiet", "Inhibited", "Holiday", "Refused", "Short"):
            fire(name)
        fire("DiskFull", labels={"instance": "db1"})
        fire("Mistyped", labels={"team": "storag"})
        fire("Late", startsAt=ago(minutes=20), endsAt=ago(minutes=10))
        wait_for("notifications", 30, lambda: {"/team", "/spare", "/pager"} <= {row["path"] for row in receiver.rows}
                 and sum(row["path"] == "/team" for row in receiver.rows) >= 4)
        wait_for("the responses of the site's receivers", 60,
                 lambda: all("was notified at" in explain(name)[1] for name in ("Refused", "DiskFull", "SiteDown", "Mistyped")))
        fire("DiskFull", labels={"instance": "db2"})
        fire("Short", endsAt=ago(seconds=0))
        fire("SiteDown", endsAt=ago(seconds=0))
        assert re.match(rf"  Unless someone acknowledges the incident, the next step will page ann at {TIME}", explain("RaidDegraded")[3])
        incident = cluster.incidents("g1")[0]["id"]
        wait_for("the ack", 30, lambda: cluster.ask("g1", f"/api/v1/incidents/{incident}/ack", {"comment": "on it"})[0] == 200)
        for args, state, reason in NIGHTS:
            said = explain(*args)
            assert re.search(state, said[0]) and re.match("  " + reason, said[1]), said
        cluster.cut(SITE)
        wait_for("the edge to notice", 30,
                 lambda: not request(url("e2") + "/api/v2/status")[1]["cluster"]["globalNodes"][0]["answers"])
        fire("LinkDown", labels={"severity": "critical"})
        assert explain("LinkDown")[1].startswith("  " + CUT)
        fire("PortDown", labels={"severity": "page"})
        assert explain("PortDown")[1].startswith("  " + CUT)
        fire("PortSlow", labels={"severity": "p2"})
        said = "\n".join(explain("PortSlow"))
        assert "The edge cannot reach any global node" in said and CUT not in said
    finally:
        cluster.stop()
        receiver.close()


def test_the_failing_matcher_of_a_parent_route_is_named(tmp_path: Any) -> None:
    (tmp_path / "am.yml").write_text("""\
route:
  receiver: team
  routes: [{matchers: ['env="prod"'], routes: [{matchers: ['team="storage"'], receiver: storage}]}]
receivers: [{name: team}, {name: storage}]
""")
    edge = Edge(str(tmp_path)).ready()
    url = f"http://127.0.0.1:{edge.port}"
    try:
        assert request(url + "/api/v2/alerts", [{"labels": {"alertname": "Disk", "env": "test", "team": "storage"}}])[0] == 200
        run = subprocess.run([os.path.join(os.environ["PROGRAMS"], "tocsinctl"), "explain", "--alertmanager.url", url, "Disk",
                              "--receiver=storage"], capture_output=True, text=True, check=False)
        assert ('storage was not notified because its route requires env="prod" (the alert has env="test"). '
                "The alert is routed to team instead.") in run.stdout, run
    finally:
        edge.end()


@pytest.mark.parametrize("routes, receiver, reason", [
    ("""[{matchers: ['env="prod"'], receiver: prod}, {matchers: ['team="storage"'], receiver: storage}]""", "storage",
     'the earlier route {env="prod"} matches the alert and does not set "continue: true"'),
    ("""[{matchers: ['env="test"']}, {matchers: ['alertname="Disk"'], continue: true}, {receiver: prod},
         {matchers: ['env="prod"'], routes: [{matchers: ['team="storage"'], receiver: storage}]}]""", "storage",
     'an earlier route without matchers matches the alert and does not set "continue: true"'),
    ("""[{matchers: ['alertname="Other"']}, {matchers: ['env="prod"'], receiver: prod}]""", "team",
     'its route passes the alert to the child route {env="prod"}'),
    ("[{receiver: prod}]", "storage", "no route on this edge sends the alert to it"),
], ids=["earlier sibling", "earlier sibling of the parent", "child", "no route"])
def test_the_route_that_takes_the_alert_is_named(tmp_path: Any, routes: str, receiver: str, reason: str) -> None:
    (tmp_path / "am.yml").write_text(f"route: {{receiver: team, routes: {routes}}}\n"
                                     "receivers: [{name: team}, {name: storage}, {name: prod}]\n")
    edge = Edge(str(tmp_path)).ready()
    url = f"http://127.0.0.1:{edge.port}"
    try:
        assert request(url + "/api/v2/alerts", [{"labels": {"alertname": "Disk", "env": "prod", "team": "storage"}}])[0] == 200
        run = subprocess.run([os.path.join(os.environ["PROGRAMS"], "tocsinctl"), "explain", "--alertmanager.url", url, "Disk",
                              f"--receiver={receiver}"], capture_output=True, text=True, check=False)
        assert f"{receiver} was not notified because {reason}. The alert is routed to " in run.stdout, run
    finally:
        edge.end()


PEOPLE_YML = """\
globals: @GLOBALS@
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/pager"}]}, {name: push, webhook_configs: [{url: "@RECEIVER@/push"}]}]
users:
  - {name: ann, notify: [{receiver: push}, {receiver: push, after: 5s}]}
  - {name: bob, notify: [{receiver: push}, {receiver: push, after: 5s}]}
schedules: [{name: disks, time_zone: UTC, layers: [{users: [ann], start: "2026-01-05 09:00", every: 1w}]}]
teams:
  - {name: root, escalation_policy: default}
  - {name: storage, parent: root, owns: ['team="storage"'], escalation_policy: disks}
  - {name: batch, parent: root, owns: ['team="batch"'], escalation_policy: patient}
escalation_policies:
  - {name: default, steps: [{notify: [{receiver: pager}], delay: 1h}]}
  - {name: disks, steps: [{notify: [{schedule: disks}], delay: 1h}]}
  - {name: patient, steps: [{wait: true, delay: 1h}, {notify: [{user: ann}], delay: 1h}]}
"""


class Paging:
    """One edge and one global node. Each user receives a page and, five seconds later, a reminder."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def open_incident(self, name: str) -> str:
        assert self.cluster.post_alerts(SITE, "e1", [{"labels": {"alertname": name, "severity": "critical"}}]) == 200
        self.wait_for_page(name, "pager", "step")
        return next(str(i["id"]) for i in self.cluster.incidents("g1") if name in i["title"])

    def wait_for_page(self, name: str, who: str, reason: str) -> None:
        def paged() -> bool:
            lines = self.cluster.ask("g1", f"/api/v1/history?filter=alertname={name}")[1]["lines"]
            return any(x["what"] == "paged" and x["to"].startswith(who + "/") and re.fullmatch(reason, x["cause"]) for x in lines)
        wait_for(f"a page to {who} with the reason {reason}", 30, paged)

    def explain(self, name: str, user: str) -> str:
        return str(self.cluster.tocsinctl("explain", name, "--user", user).stdout.splitlines()[1])


@pytest.fixture
def paging(tmp_path: Any) -> Iterator[Paging]:
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(20), {SITE: ["e1"]}, ["g1"])
    receiver = Receiver(cluster.port("receiver"), cluster.path("pages.jsonl"))
    try:
        cluster.make_pki()
        cluster.write_configs(PEOPLE_YML, ALERTMANAGER_YML)
        cluster.start_all()
        wait_for("paging duty", 90, lambda: cluster.duty_holder(SITE))
        yield Paging(cluster)
    finally:
        cluster.stop()
        receiver.close()


def test_a_reassignment_to_a_user_is_not_mistaken_for_an_added_responder(paging: Paging) -> None:
    incident = paging.open_incident("Raid")
    paging.cluster.tocsinctl("incidents", "reassign", incident, "--to-user", "bob", "--comment", "yours")
    paging.wait_for_page("Raid", "bob", r"responder:\d+")
    paging.cluster.tocsinctl("incidents", "page", incident, "--to-schedule", "disks")
    for user in ("bob", "ann"):
        paging.wait_for_page("Raid", user, r"responder:\d+:reminder:1")
    assert re.match(rf"  bob/push was paged at {TIME} because demo reassigned the incident to them\.", paging.explain("Raid", "bob"))
    assert re.match(rf"  ann/push was paged at {TIME} at the request of demo\.", paging.explain("Raid", "ann"))


def test_a_reminder_has_the_reason_of_its_page(paging: Paging) -> None:
    def check(user: str, reason: str, text: str) -> None:
        paging.wait_for_page("Raid", user, reason + ":reminder:1")
        assert re.match(rf"  {user}/push was paged at {TIME} {text}\. This page was a reminder\.", paging.explain("Raid", user))

    incident = paging.open_incident("Raid")
    paging.cluster.tocsinctl("incidents", "reassign", incident, "--to-team", "storage")
    check("ann", "owner", "because the owning team changed at the request of demo")
    paging.cluster.tocsinctl("incidents", "ack", incident)
    paging.cluster.tocsinctl("incidents", "unack", incident)
    check("ann", "ack_ended", "because the acknowledgement or snooze ended")
    paging.cluster.tocsinctl("schedule", "override", "disks", "bob", "--for", "1h")
    check("bob", "shift_change", "because the on-call shift changed")


def test_a_wait_step_is_named(paging: Paging) -> None:
    def post(line: str, **more: str) -> None:
        alert = {"labels": {"alertname": "Lag", "severity": "critical", "team": "batch"}, "startsAt": began, **more}
        assert paging.cluster.post_alerts(SITE, "e1", [alert]) == 200
        wait_for(line, 30, lambda: any(x["what"] == line for x in paging.cluster.ask("g1", history)[1]["lines"]))

    began, history = ago(seconds=5), "/api/v1/history?filter=alertname=Lag"
    post("step")
    text = paging.cluster.tocsinctl("explain", "Lag").stdout
    assert re.search(rf"No one was paged\. The incident is in the wait step of its escalation policy, which began at {TIME}\.", text), text
    assert re.search(r"the next step will page ann\S* at ", text), text
    post("resolved", endsAt=ago(seconds=1))
    wait_for("the explanation", 30, lambda: "The alert resolved during the wait step" in paging.explain("Lag", "ann"))


class Demo:
    """The setup that `tocsinctl init` generates for two sites, with an inhibition rule. Commands query the edge of fra1."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        base = free_port_base(5)
        self.urls = {"fra1": f"http://127.0.0.1:{base + 3}", "ams1": f"http://127.0.0.1:{base + 4}"}
        subprocess.run([os.path.join(os.environ["PROGRAMS"], "tocsinctl"), "init", directory, "--user=alice", "--site=fra1", "--site=ams1",
                        f"--port-base={base}"], stdin=subprocess.DEVNULL, capture_output=True, check=True)
        for site in self.urls:
            with open(directory / f"{site}-e1/alertmanager.yml", "a", encoding="utf-8") as config:
                config.write("inhibit_rules: [{source_matchers: [alertname=RackDown], target_matchers: [alertname=HostDown], "
                             "equal: [rack]}]\n")

    def run(self, script: str, *args: str, status: int = 0) -> str:
        done = subprocess.run([self.directory / script, *args], capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == status, done
        return done.stdout if status == 0 else done.stderr

    def fire(self, name: str, site: str = "fra1", severity: str = "critical", **labels: str) -> None:
        assert request(self.urls[site] + "/api/v2/alerts", [{"labels": {"alertname": name, "severity": severity, **labels}}])[0] == 200

    def explain(self, *args: str, until: str = "") -> str:
        return str(wait_for(until, 60, lambda: until in (text := self.run("tocsinctl", "explain", *args)) and text))


@pytest.fixture
def demo(tmp_path: Path) -> Iterator[Demo]:
    setup = Demo(tmp_path / "demo")
    try:
        setup.run("start")
        yield setup
    finally:
        setup.run("stop")


@pytest.mark.parametrize("site, severity, labels", [
    ("fra1", "critical", 'severity="critical"'), ("fra1", "warning", 'severity="warning"'),
    ("ams1", "critical", 'severity="critical",site="ams1"')])
def test_the_inhibitor_of_a_critical_alert_is_named(demo: Demo, site: str, severity: str, labels: str) -> None:
    for rack in ("r3", "r4", "r5"):
        demo.fire("RackDown", site, severity, rack=rack)
    demo.fire("HostDown", site, rack="r4")
    text = demo.explain("HostDown", "--user=alice", until="alice was not paged. The alert has been inhibited")
    inhibitor = rf'RackDown\{{rack="r4",{labels}(,site="{site}")?\}}'
    assert re.search(rf"inhibited since {TIME} by {inhibitor}\.", text) and re.search(f"was inhibited by {inhibitor}\n", text), text


def test_missing_paging_duty_is_reported(demo: Demo) -> None:
    nodes = ("g1", "fra1-e1")
    demo.fire("Before")
    demo.explain("Before", until="alice/page-log was paged")
    demo.run("stop", *nodes)
    for node in nodes:
        where = (str(demo.directory / f"{node}.tar"), f"--data={demo.directory / node}/data")
        demo.run("tocsinctl", "backup", *where)
        demo.run("tocsinctl", "restore", *where, "--force")
    assert "loaded 1 incident (1 open)" in demo.run("tocsinctl", "backup", "verify", str(demo.directory / "g1.tar"))
    demo.run("start", *nodes)
    demo.fire("After")
    new, paged = demo.explain("After", until="belongs to incident"), demo.explain("Before")
    assert new.splitlines()[1].startswith("  No one was paged. No global node has paging duty for fra1 yet."), new
    for text in (new, paged):
        assert "The escalation is paused until an edge assigns paging duty for fra1" in text and "next step will page" not in text, text


def test_the_copy_of_a_global_silence_is_marked(demo: Demo) -> None:
    original = demo.run("tocsinctl", "maintenance", "add", "alertname=Quiet").strip()
    copy = wait_for("the copy", 60, lambda: request(demo.urls["fra1"] + "/api/v2/silences")[1])[0]["id"]
    demo.fire("Quiet")
    text = demo.explain("Quiet", until=f"was suppressed by silence {copy} (the edge's copy of a global silence)\n")
    assert f"global silence {original} (created by alice" in text, text
    assert f"by silence {copy} (the edge's copy of a global silence, created by alice" in text, text
    for silence, reason in [(copy, "this is the ID of an edge's copy of a global silence"),
                            ("typo", "no maintenance window or global silence has this ID")]:
        assert f'{silence}: {reason}; run "tocsinctl maintenance list"' in demo.run("tocsinctl", "maintenance", "end", silence, status=1)


def test_the_page_comes_before_the_receivers_of_the_site(demo: Demo) -> None:
    demo.fire("Disk")
    lines = demo.explain("Disk", until="alice/page-log was paged").splitlines()
    assert lines[1].startswith("  alice/page-log was paged at "), lines
    assert lines[2].startswith("  The site's own receivers were not notified. The alert is routed to receiver paged-by-global-tier"), lines


def test_a_search_without_result_names_the_edge(demo: Demo) -> None:
    demo.fire("Far", "ams1", "warning")
    text = demo.explain("Far")
    assert f"sends its alerts to the edge at {demo.urls['fra1']}.\n" in text, text
    assert "Alerts that are not critical are known only at their own site." in text, text
    assert "has been firing since" in demo.explain("Far", "--alertmanager.url", demo.urls["ams1"])


def test_an_unknown_user_is_reported(demo: Demo) -> None:
    demo.fire("Disk")
    text = demo.explain("Disk", "--user=carl", until="alice/page-log was paged")
    assert text.startswith('User "carl" is not defined in global.yml') and "carl was not paged" not in text, text
    assert "not defined" not in demo.explain("Nothing", "--user=alice")
    demo.explain("Disk", until="accepted an alert update")
    demo.run("stop", "g1")
    demo.fire("Later")
    demo.explain("Later", until=CUT)  # The edge has noticed the outage.
    assert "Cannot determine whether carl was paged" in demo.explain("Disk", "--user=carl")
