"""Two global nodes and a site with two edges in virtual time, while some of them run the previous release."""

import signal
from pathlib import Path

import pytest
from fleet import DAY, HOUR, MINUTE
from hub_fleet import HUB, HubFleet, Notification, hosts_paged
from released import Release

GLOBALS, EDGES = ["g1", "g2"], [f"{HUB}/e1", f"{HUB}/e2"]
ALARM = "TocsinUpgradeIncomplete"
ALERT_INTERVAL_S = 10


def fleet_with(folder: Path, release: Release, old_nodes: list[str]) -> HubFleet:
    f = HubFleet(str(folder), nodes=GLOBALS)
    f.sites = {HUB: f.sites[HUB]}
    f.other_programs = dict.fromkeys(old_nodes, release.programs)
    return f


def by_title(f: HubFleet, node: str) -> dict[str, dict]:
    return {i["title"]: i for i in f.call(node, "/api/v1/incidents?limit=1000")["incidents"]}


class Load:
    """Fires alerts at the running edges, and answers each page. The running global nodes take turns, as do the two kinds of answer."""

    def __init__(self, f: HubFleet) -> None:
        self.f = f
        self.alerts: dict[str, dict] = {}
        self.unanswered: dict[str, Notification] = {}
        self.answers: dict[str, str] = {}

    def run(self, duration_s: int, adds_alerts: bool = True) -> None:
        f = self.f
        for _ in range(duration_s // ALERT_INTERVAL_S):
            if adds_alerts:
                name = f"Alert{len(self.alerts)}"
                self.alerts[name] = {"labels": {"alertname": name, "severity": "critical", "team": "db", "site": HUB},
                                     "startsAt": f.timestamp(f.clock.now), "endsAt": f.timestamp(f.clock.now + DAY)}
            for edge in EDGES:
                if edge in f.processes:  # Like Prometheus, this also resends the earlier alerts.
                    f.call(edge, "/api/v2/alerts", list(self.alerts.values()))
            f.wait(ALERT_INTERVAL_S)
            self.answer_pages()

    def answer_pages(self) -> None:
        f = self.f
        self.unanswered |= {n.title: n for n in f.notifications if n.event == "page" and n.title in self.alerts}
        f.notifications.clear()
        assert self.unanswered.keys() & self.answers.keys() == set(), "an answered incident has paged again"
        running = [node for node in GLOBALS if node in f.processes]
        for title in list(self.unanswered):
            turn, is_snooze = divmod(len(self.answers), 2)
            node = running[turn % len(running)]
            incident = by_title(f, node).get(title)
            if incident is None or incident["step"] < 0:
                continue  # The node has just started, and does not know about the page yet.
            page = self.unanswered.pop(title)
            if is_snooze:
                f.call(node, f"/api/v1/incidents/{incident['id']}/snooze", {"duration": "4h"})
            else:
                f.acknowledge(page, node)
            self.answers[title] = "snoozed" if is_snooze else "acknowledged"

    def assert_nothing_is_lost(self) -> None:
        self.run(2 * MINUTE, adds_alerts=False)
        assert self.answers.keys() == self.alerts.keys()
        for node in GLOBALS:
            found = {title: "snoozed" if "snoozed_by" in i else i["state"] for title, i in by_title(self.f, node).items()}
            assert {title: found.get(title) for title in self.alerts} == self.answers, node


def test_a_rolling_upgrade_and_a_rollback_miss_no_page_and_lose_no_answer(tmp_path: Path, release: Release) -> None:
    with fleet_with(tmp_path, release, GLOBALS + EDGES) as f:
        load = Load(f)

        def change_version(node: str) -> None:
            assert f.kill(node, signal.SIGTERM) == 0
            load.run(20)
            if f.other_programs.pop(node, None) is None:
                release.roll_back(tmp_path / f"data-{node.replace('/', '-')}")
                f.other_programs[node] = release.programs
            f.start_node(node)
            load.run(40)

        f.launch()
        load.run(MINUTE)
        for node in "g1", EDGES[0], "g2", EDGES[1]:
            change_version(node)
        load.assert_nothing_is_lost()
        for node in "g1", EDGES[0]:
            change_version(node)
        load.assert_nothing_is_lost()

        # An edge shows the answers only on standby.
        assert f.kill(EDGES[1], signal.SIGTERM) == 0
        f.cut(HUB)
        f.wait(2 * MINUTE)
        assert {title for title, i in by_title(f, EDGES[0]).items() if "acked_by" in i} >= load.answers.keys()


def test_the_previous_release_keeps_its_features_next_to_upgraded_nodes(tmp_path: Path, release: Release) -> None:
    """That release uses these features only if its peers send the flags in the files previous_release.h."""
    with fleet_with(tmp_path, release, ["g2", EDGES[0]]) as f:
        f.launch(editing={"users": True})
        for name in "Snoozed", "Attached":
            f.post(name, ["ams1"], team="db")
        for edge in EDGES:
            f.post("FanSlow", [HUB], to=edge, severity="info", fan=edge)
        f.wait(MINUTE)

        ids = {title: i["id"] for title, i in by_title(f, "g2").items()}
        f.call("g2", f"/api/v1/incidents/{ids['Snoozed']}/snooze", {"duration": "4h"})
        cause = f.call("g2", "/api/v1/incidents", {"title": "Water leak", "team": "web"})
        f.call("g2", f"/api/v1/incidents/{cause['id']}/attach", {"incidents": [ids["Attached"]]})
        f.call("g2", "/api/v1/edits/user/db/time_zone", {"value": "Asia/Tokyo"}, "PUT")
        f.wait(10)
        for node in GLOBALS:
            incidents = by_title(f, node)
            assert (incidents["Snoozed"]["snoozed_by"], incidents["Attached"]["cause_title"]) == ("root", "Water leak")
            assert f.call(node, "/api/v1/edits/user/db/time_zone")["value"] == "Asia/Tokyo"
            shared = f.call(node, "/api/tocsin/v1/alerts?local=true&filter=alertname=FanSlow")["groups"]
            assert sorted(alert["labels"]["fan"] for group in shared for alert in group["shown"]) == EDGES

        f.upgrade("g2")  # Now only upgraded nodes send flags to the edge.
        f.cut(HUB)
        f.post("OnStandby", ["ams1"])
        [page] = f.during(2 * MINUTE, "OnStandby")
        f.answer(page, EDGES[0], "snooze", duration="90s")
        assert hosts_paged(f.during(MINUTE, "OnStandby")) == []
        assert hosts_paged(f.during(MINUTE, "OnStandby")) == ["ams1"]


@pytest.mark.parametrize("old", ["g2", EDGES[1]], ids=["global", "edge"])
def test_a_node_that_is_not_upgraded_within_an_hour_raises_an_alarm(tmp_path: Path, release: Release, old: str) -> None:
    with fleet_with(tmp_path, release, [old]) as f:
        start = f.clock.now
        f.launch()
        f.wait(2 * MINUTE)  # The nodes compare their protocols once a minute.
        f.clock.skip_to(start + HOUR - 2 * MINUTE)
        assert f.during(2 * MINUTE, ALARM) == [] and ALARM not in by_title(f, "g1")

        [page] = f.during(5 * MINUTE, ALARM)
        assert (page.to, page.event, by_title(f, "g1")[ALARM]["urgency"]) == ("root", "page", "low")
        assert f"upgrade {old}." in page.body["commonAnnotations"]["summary"]
        f.post("DiskFull", ["ams1"], to=EDGES[1], team="db")
        assert [(n.to, n.event) for n in f.during(90, "DiskFull")] == [("db", "page")]

        f.upgrade(old)
        assert "page" not in [n.event for n in f.during(2 * MINUTE, ALARM)]
        for node in GLOBALS:
            assert ALARM not in [i["title"] for i in f.incidents(node) if i["state"] != "resolved"]
