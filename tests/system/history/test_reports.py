"""Tests on-call reports against real nodes. The expected figures come from what the receivers and the tests themselves record."""
import collections
import csv
import io
import json
import math
import os
import signal
import time
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, request, wait_for
from history_lines import HistoryFile
from replay_history import entry, event
from report_history import DAY_MS, write_history

SITE, EDGES, NODES = "fra1", ["e1", "e2"], ["g1", "g2"]
HOSTILE = '=HYPERLINK("http://example.org");+1'
TOLERANCE_S = 1  # The durations in a report are rounded down to whole seconds.


def zone_where_it_is(hour: int) -> str:
    offset = (hour - datetime.now(UTC).hour + 12) % 24 - 12
    return f"Etc/GMT{-offset:+}"


ZONES = {"ann": zone_where_it_is(2), "bob": zone_where_it_is(13), USER: zone_where_it_is(2)}
AT_NIGHT = {"ann", USER}


def global_yml(extra: str = "") -> str:
    def step(user: str, delay: str) -> dict[str, Any]:
        return {"notify": [{"user": user}], "delay": delay}

    return extra + "".join(f"{key}: {json.dumps(value)}\n" for key, value in {
        "receivers": [{"name": "push", "webhook_configs": [{"url": "@RECEIVER@/{{ .User.name }}"}]}],
        "users": [{"name": name, "time_zone": zone, "notify": [{"receiver": "push"}]} for name, zone in ZONES.items()],
        "schedules": [{"name": "storage", "time_zone": "UTC", "layers": [{"users": ["ann"]}]}],
        "escalation_policies": [{"name": "default", "steps": [{"notify": [{"role": "primary"}], "delay": "1h"}]},
                                {"name": "quick", "steps": [step("bob", "1s"), step("ann", "1h")]}],
        "teams": [{"name": "root", "escalation_policy": "default", "roles": {"primary": "bob"}},
                  {"name": "storage", "owns": ['team="storage"'], "roles": {"primary": "storage"}},
                  {"name": "network", "owns": ['team="network"'], "escalation_policy": "quick"}],
        "rules": [{"name": "later", "matchers": ['alertname="BackupOld"'], "urgency": "low"}]}.items())


def rfc3339(seconds: float) -> str:
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%dT%H:%M:%S.%f}Z"


def get_report(cluster: Cluster, node: str, query: str = "") -> Any:
    status, body = cluster.ask(node, "/api/v1/report" + query)
    assert status == 200, body
    return body


def figures(report: dict[str, Any]) -> dict[str, Any]:
    return {key: value for key, value in report.items() if key not in ("complete", "gaps")}


def gap_kinds(report: dict[str, Any]) -> set[str]:
    assert report["complete"] == (not report["gaps"])
    return {gap["kind"] for gap in report["gaps"]}


def percentiles(seconds: list[float]) -> dict[str, Any]:
    ordered = sorted(seconds)
    return {"count": len(ordered), "median": ordered[math.ceil(len(ordered) / 2) - 1], "p90": ordered[math.ceil(len(ordered) * 9 / 10) - 1]}


# ---- a run with a failover and a standby period ----

class Run:
    """Drives the installation, and records for each event the interval in which it must have happened."""

    def __init__(self, directory: Path) -> None:
        self.cluster = c = Cluster(directory, os.environ["PROGRAMS"], free_port_base(20), {SITE: EDGES}, NODES)
        c.mesh, c.edge_user = True, f"{USER}:{PASSWORD}"
        c.federation_extra = ('receivers: [{name: sms, webhook_configs: [{url: "@RECEIVER@/' + USER + '"}]}]\n'
                              "duty: {lease: 6s, heartbeat: 1s}\n"
                              "standby: {steps: [{notify: [{receiver: sms, user: " + USER + "}], delay: 1h}]}\n")
        self.receiver = Receiver(c.port("receiver"), c.path("pages.jsonl"))
        self.started = rfc3339(time.time())
        self.teams: dict[str, str] = {}
        self.times: dict[str, dict[str, tuple[float, float]]] = collections.defaultdict(dict)

    def pages(self, title: str | None = None) -> list[dict[str, Any]]:
        return [p for p in self.receiver.pages()
                if p["body"]["tocsin"]["event"] == "page" and title in (None, p["body"]["commonLabels"]["alertname"])]

    def post(self, title: str, **fields: str) -> None:
        alert = {"labels": {"alertname": title, "severity": "critical", "team": self.teams[title]}, "startsAt": self.started, **fields}
        assert [self.cluster.post_alerts(SITE, edge, [alert]) for edge in EDGES] == [200, 200]

    def incident(self, node: str, title: str, state: str) -> Any:
        return next((i for i in self.cluster.incidents(node, f"?state={state}") if i["title"] == title), None)

    def fire(self, title: str, team: str, pages: int = 1) -> None:
        self.teams[title], before = team, time.time()
        self.post(title, endsAt=rfc3339(before + 3600))
        self.times["opened"][title] = before, wait_for(f"a page for {title}", 90, lambda: self.pages(title))[0]["at"]
        wait_for(f"all pages for {title}", 60, lambda: len(self.pages(title)) >= pages)

    def acknowledge(self, url: str, title: str) -> None:
        """Waits until the sender has the receiver's responses, because an acknowledgement cancels the pages in flight."""
        url, login = f"{url}/api/v1/incidents/{self.pages(title)[0]['body']['tocsin']['incident']}", f"{USER}:{PASSWORD}"
        wait_for(f"the pages in the timeline of {title}", 60,
                 lambda: sum(e["what"] == "paged" for e in request(url, user=login)[1].get("timeline", [])) >= len(self.pages(title)))
        before = time.time()
        assert request(f"{url}/ack", {}, user=login)[0] in (200, 202)
        self.times["time_to_acknowledge"][title] = before, time.time()

    def resolve(self, title: str, node: str, reconnect: bool = False) -> None:
        before = time.time()
        self.post(title, endsAt=rfc3339(before))
        if reconnect:
            self.cluster.heal(SITE)
        wait_for(f"{title} to resolve", 90, lambda: self.incident(node, title, "resolved"))
        self.times["time_to_resolve"][title] = before, time.time()

    def check_durations(self, row: dict[str, Any], titles: list[str]) -> None:
        for key in ("time_to_acknowledge", "time_to_resolve"):
            spans = [(self.times["opened"][title], self.times[key][title]) for title in titles if title in self.times[key]]
            least = percentiles([end[0] - start[1] for start, end in spans])
            most = percentiles([end[1] - start[0] for start, end in spans])
            assert row[key]["count"] == len(spans)
            assert all(least[p] - TOLERANCE_S <= row[key][p] <= most[p] + TOLERANCE_S for p in ("median", "p90")), (key, row, least, most)


def play(run: Run) -> str:
    """Returns the node that failed."""
    c = run.cluster
    first = wait_for("paging duty", 90, lambda: c.duty_holder(SITE))
    second = next(node for node in NODES if node != first)
    run.fire("BackupOld", "storage")
    run.fire("DiskFull", "storage")
    run.acknowledge(c.global_url(second), "DiskFull")
    run.fire("LinkDown", "network", pages=2)
    run.resolve("DiskFull", first)
    wait_for("replication", 60, lambda: get_report(c, second)["summary"]["pages"] == len(run.pages()))

    c.kill(first)
    run.fire("RouterDown", "network", pages=2)
    run.acknowledge(c.global_url(second), "LinkDown")
    run.resolve("LinkDown", second)
    c.start_global(first)
    c.wait_ready(first)
    wait_for("the restarted node to catch up", 90, lambda: run.incident(first, "RouterDown", "triggered"))
    run.acknowledge(c.global_url(first), "RouterDown")
    run.acknowledge(c.global_url(first), "BackupOld")

    c.cut(SITE)
    run.fire("RaidDegraded", "storage")
    run.fire("FanFailed", "storage")
    for title in ("RaidDegraded", "FanFailed"):
        run.acknowledge(run.pages(title)[0]["body"]["tocsin"]["url"].split("/act/")[0], title)
    run.resolve("FanFailed", first, reconnect=True)
    return first


def check(run: Run, report: dict[str, Any], hours: float) -> None:
    pages = [(p["path"][1:], p["body"]["commonLabels"]["alertname"]) for p in run.pages()]
    # The run is shorter than an hour, so only the first high-urgency page wakes a person.
    wakeups = [next(page for page in pages if page[0] == user and page[1] != "BackupOld") for user in AT_NIGHT]

    def counts(titles: list[str], users: list[str]) -> dict[str, int]:
        selected = [(user, title) for user, title in pages if title in titles and user in users]
        at_night = [title for user, title in selected if user in AT_NIGHT]
        return {"pages": len(selected), "night_pages": len(at_night), "messages": len(selected), "night_messages": len(at_night),
                "paged_incidents": len({title for _, title in selected}), "night_incidents": len(set(at_night)),
                "wakeups": sum(page in selected for page in wakeups)}

    everyone, everything = list(ZONES), list(run.teams)
    assert [row["team"] for row in report["teams"]] == ["storage", "network"]
    for row in (report["summary"], *report["teams"]):
        titles = [title for title, team in run.teams.items() if row.get("team", team) == team]
        expected = counts(titles, everyone) | {"incidents": len(titles), "low_urgency": titles.count("BackupOld"),
                                               "escalated": sum(run.teams[title] == "network" for title in titles)}
        assert {key: row[key] for key in expected} == expected
        run.check_durations(row, titles)
    assert sum(row["pages"] for row in report["series"]) == len(pages)
    assert {row["name"]: row for row in report["alerts"]} == {
        title: {"name": title, "team": team, "incidents": 1, "flaps": 0} | counts([title], everyone) for title, team in run.teams.items()}
    assert {row["user"]: row for row in report["people"]} == {
        user: {"user": user, "time_zone": zone, "acknowledged": len(run.times["time_to_acknowledge"]) * (user == USER),
               "on_call_hours": pytest.approx(hours * (user != USER), abs=0.006)} | counts(everything, [user])
        for user, zone in ZONES.items()}


def test_both_nodes_report_what_happened(tmp_path: Path) -> None:
    run = Run(tmp_path)
    c = run.cluster
    try:
        c.make_pki()
        c.write_configs(global_yml("globals: @GLOBALS@\ncluster: {secret_file: cluster.key}\n"),
                        "route: {receiver: none}\nreceivers: [{name: none}]\n")
        c.start_all()
        since = time.time()
        failed = play(run)
        until = time.time()
        query = f"?since={rfc3339(since)}&until={rfc3339(until)}"

        def settled() -> list[Any] | None:
            reports = [get_report(c, node, query) for node in NODES]
            return reports if figures(reports[0]) == figures(reports[1]) and reports[0]["summary"]["pages"] >= len(run.pages()) else None

        for node, report in zip(NODES, wait_for("the same figures at both nodes", 60, settled, every=0.5), strict=True):
            check(run, report, (until - since) / 3600)
            assert gap_kinds(report) == ({"node_down"} if node == failed else set())

        # A node that has lost its history summarizes its incidents again, and an ordinary restart adds no summaries.
        expected, counts = figures(get_report(c, failed, query)), []
        for lose_history in (True, False):
            c.kill(failed, signal.SIGTERM)
            for file in (tmp_path / f"data-{failed}").glob("history.db*") if lose_history else ():
                file.unlink()
            c.start_global(failed)
            c.wait_ready(failed)
            assert figures(get_report(c, failed, query)) == expected
            counts.append(len(c.ask(failed, "/api/v1/history?export=incident_summary")[1]["lines"]))
        assert counts == [len(run.teams)] * 2
        assert not {"incident_summary", "stopped"} & {line["what"] for line in c.ask(failed, "/api/v1/history")[1]["lines"]}
    finally:
        c.stop()
        run.receiver.close()


def test_a_digest_counts_as_one_message(tmp_path: Path) -> None:
    c = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(20), {SITE: ["e1"]}, ["g1"])
    receiver = Receiver(c.port("receiver"), c.path("pages.jsonl"))
    try:
        c.make_pki()
        c.write_configs(global_yml().replace('{"name": "push",', '{"name": "push", "digest": true,'),
                        "route: {receiver: none}\nreceivers: [{name: none}]\n")
        c.start_all()
        alerts = [{"labels": {"alertname": f"Storm{n}", "severity": "critical", "team": "storage"}} for n in range(71)]
        assert c.post_alerts(SITE, "e1", alerts) == 200
        ann = wait_for("all pages", 120, lambda: next((p for p in get_report(c, "g1")["people"] if p["pages"] == 71), None), every=0.5)
        assert ann["messages"] == ann["night_messages"] == len(receiver.pages()) < 71
        assert ann["paged_incidents"] == ann["night_incidents"] == 71
        assert f"Messages:             {ann['messages']} ({ann['messages']} at night)" in c.tocsinctl("report").stdout
    finally:
        c.stop()
        receiver.close()


# ---- a single node with a prepared history ----

@pytest.fixture
def node(tmp_path: Path) -> Iterator[Cluster]:
    c = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(5), {}, ["g1"])
    c.make_pki()
    c.write_configs(global_yml(), "")
    os.mkdir(c.path("data-g1"))
    yield c
    c.stop()


def start(c: Cluster, *flags: str) -> None:
    c.start_global("g1", *flags)
    c.wait_ready("g1")


def test_all_formats_show_the_same_figures(node: Cluster) -> None:
    now = int(time.time())
    incidents = write_history(node.path("data-g1"), {"storage": ["ann", "bob"], "network": ["bob", USER]}, 300, 20, now * 1000)
    start(node)
    since, until = rfc3339(now - 14 * 86400), rfc3339(now - 86400)
    query = f"?team=storage&since={since}&until={until}&time_zone=Asia/Kolkata"
    command = ["report", "--team=storage", f"--since={since}", f"--until={until}", "--time-zone=Asia/Kolkata"]
    report = get_report(node, "g1", query)
    period = range(now * 1000 - 14 * DAY_MS, now * 1000 - DAY_MS)
    own = [i for i in incidents if i.team == "storage"]
    assert report["complete"] and report["bucket"] == "day" and report["series"][0]["start"].endswith("T00:00:00+05:30")
    assert report["summary"]["pages"] == sum(page[0] in period for i in own for page in i.pages)
    durations = [(i.resolved_ms - i.opened_ms) // 1000 for i in own if i.opened_ms in period]
    assert report["summary"]["time_to_resolve"] == percentiles(durations)
    assert json.loads(node.tocsinctl(*command, "-o", "json").stdout) == report
    assert f"Incidents:            {report['summary']['incidents']} (" in node.tocsinctl(*command).stdout
    for table in ("summary", "series", "teams", "people", "alerts"):
        text = get_report(node, "g1", f"{query}&format=csv&table={table}")
        assert node.tocsinctl(*command, "-o", "csv", "--table", table).stdout.splitlines() == text.splitlines()
        rows = [report[table]] if table == "summary" else report[table]
        assert [int(row["pages"]) for row in csv.DictReader(io.StringIO(text))] == [row["pages"] for row in rows]
    for bad, status in (("team=none", 404), ("since=x", 400), (f"since={until}&until={since}", 400), ("since=1980-01-01", 400),
                        ("time_zone=Mars/Base", 400), ("format=xml", 400), ("format=csv&table=x", 400)):
        assert node.ask("g1", f"/api/v1/report?{bad}")[0] == status, bad


def test_gaps_and_hostile_names(node: Cluster) -> None:
    at = int(time.time() * 1000) - DAY_MS
    history = HistoryFile(Path(node.path("data-g1")))
    history.add([entry(at, "configuration", hash="0" * 16, cause="start"),
                 event(at + 1, "paged", "from an earlier release", "storage", user="ann"),
                 entry(at + 2, "dropped", entries=5, from_ms=at, until_ms=at + 1),
                 entry(at + 3, "incident_summary", summary={"id": "1" * 24, "team": "gone", "title": HOSTILE + "\x1b[2J", "opened_ms": at,
                                                            "truncated": True, "pages": [[at, "@left/push", 0]]})])
    history.close()
    start(node)
    assert gap_kinds(get_report(node, "g1")) == {"before_history", "configuration_changed", "not_summarized", "entries_dropped",
                                                 "timeline_truncated", "node_down"}
    for table, cell in (("alerts", """'=HYPERLINK("http://example.org");'+1 [2J"""), ("people", "'@left")):
        assert list(csv.reader(io.StringIO(get_report(node, "g1", f"?format=csv&table={table}"))))[1][0] == cell
    shown = node.tocsinctl("report")
    assert HOSTILE in shown.stdout and "\x1b" not in shown.stdout and "could not write its history" in shown.stderr


def test_disabled_history(node: Cluster) -> None:
    start(node, "--history.retention=0")
    assert gap_kinds(get_report(node, "g1")) == {"history_disabled"}
