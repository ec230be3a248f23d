"""The incident list in the API, the CLI and Chromium, with roles and two edges. The tests share one installation and run in order."""
from __future__ import annotations

import os
import re
from collections.abc import Iterator
from typing import Any

import browser
import pytest
from access_world import PATIENCE_S, World, password
from cluster import PASSWORD, USER, wait_for

long_form = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="runs only with TOCSIN_LONG=1")

HOSTILE = "<img src=x onerror=alert(1)>" + "x" * 100
ALERTS = [  # From oldest to newest. Carol is paged for storage and its subteam, and Bob for network.
    ("DiskFull", "storage", "critical", {}, "Volume pgdata is 97% full"),
    ("SlowQueries", "storage", "warning", {"kind": "db"}, HOSTILE),
    ("LinkDown", "network", "critical", {}, "Uplink 2 is down"),
    ("HostDown", "network", "critical", {"service": "web"}, ""),
    ("HostDown", "network", "critical", {"service": "mail"}, ""),
    ("BackupLate", "storage", "error", {}, ""),
]


class Installation(World):
    def post(self, *alerts: tuple[str, str, str, dict[str, str], str]) -> None:
        body = [{"labels": {"alertname": name, "team": team, "severity": severity, **more}, "annotations": {"summary": summary},
                 "endsAt": "2100-01-01T00:00:00Z"}
                for name, team, severity, more, summary in alerts]
        for edge in ("fra1/e1", "fra1/e2"):
            assert self.call(edge, "POST", "/api/v2/alerts", password(USER), body).status == 200

    def listing(self, query: str = "", user: str = USER, node: str = "g1") -> Any:
        return self.call(node, "GET", f"/api/v1/incidents?{query}", password(user)).body

    def grouping(self, query: str) -> Any:
        return self.call("g1", "GET", f"/api/v1/incident-counts?{query}", password(USER)).body

    def titles(self, query: str = "", user: str = USER, node: str = "g1") -> list[str]:
        return [i["title"] for i in self.listing(query, user, node)["incidents"]]

    def one(self, search: str) -> Any:
        (incident,) = self.listing(f"q={search}")["incidents"]
        return incident


@pytest.fixture(name="world", scope="module")
def make_world(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Installation]:
    world = Installation(tmp_path_factory.mktemp("list"), nodes=("g1",), edges=("e1", "e2"))
    world.config["teams"].append({"name": "db", "parent": "storage", "owns": ["kind=db"]})
    world.config["rules"] = [{"name": "low", "matchers": ["alertname=BackupLate"], "urgency": "low"}]
    world.config["inhibit_rules"] = [{"name": "link", "source_matchers": ["alertname=LinkDown"], "target_matchers": ["alertname=HostDown"]}]
    world.federation_extra = ('forward: {matchers: [\'severity=~".+"\']}\nduty: {lease: 10s, heartbeat: 1s}\n'
                              'receivers: [{name: sms, webhook_configs: [{url: "@RECEIVER@/sms"}]}]\n'
                              "standby: {steps: [{notify: [{receiver: sms}], delay: 1h}]}\n")
    world.write_configs("", "route: {receiver: none}\nreceivers: [{name: none}]\n")
    try:
        world.run()
        for n, alert in enumerate(ALERTS):
            world.post(alert)
            wait_for(alert[0], PATIENCE_S, lambda n=n: world.listing()["matching"] > n)
        wait_for("pages", PATIENCE_S, lambda: world.listing("fold=true")["folded"] == 2 and len(world.titles("mine=true", "carol")) == 3)
        yield world
    finally:
        world.close()


def test_the_api_filters_counts_and_sorts(world: Installation) -> None:
    assert world.titles() == [alert[0] for alert in reversed(ALERTS)]
    assert world.titles("order=priority") == ["LinkDown", "DiskFull", "SlowQueries", "BackupLate", "HostDown", "HostDown"]
    assert world.titles("order=priority&offset=1&limit=2") == ["DiskFull", "SlowQueries"]
    assert world.titles(f"offset={2**64 - 1}") == []
    assert world.titles("team=storage") == ["BackupLate", "DiskFull"]
    assert world.titles("team=storage&subteams=true") == world.titles("mine=true", "carol") == ["BackupLate", "SlowQueries", "DiskFull"]
    assert world.titles("mine=true", "dave") == world.titles("site=ams1") == world.titles("q=pgdata+uplink") == []
    assert world.titles("urgency=low") == ["BackupLate"]
    assert world.titles("q=PGDATA++disk+fra1") == world.titles(f"q={world.one('diskfull')['id'][:10]}") == ["DiskFull"]
    assert world.listing("state=resolved&team=network")["counts"] == {
        "open": 3, "triggered": 3, "acknowledged": 0, "resolved": 0, "unacknowledged": 1, "suppressed": 2, "triggered_suppressed": 2}
    assert (world.one("diskfull")["summary"], world.one("diskfull")["responder_names"]) == ("Volume pgdata is 97% full", ["carol"])
    for query in ("state=x", "urgency=x", "order=x", "offset=-1", "limit=0", "q=" + "x" * 201, "permissions=true&limit=101"):
        assert "error" in world.listing(query), query


def test_the_api_folds_an_incident_only_if_its_source_is_listed(world: Installation) -> None:
    folded = world.listing("fold=true&team=network")
    assert (folded["matching"], [(i["title"], i["folded"]) for i in folded["incidents"]]) == (3, [("LinkDown", 2)])
    assert world.titles(f"folded_under={folded['incidents'][0]['id']}") == world.titles("fold=true&q=hostdown") == ["HostDown"] * 2


def test_the_api_says_which_actions_are_denied(world: Installation) -> None:
    def denied(user: str, search: str) -> list[str]:
        response = world.listing(f"permissions=true&q={search}", user)
        return [*response["denied"], *response["incidents"][0]["denied"]]

    assert denied("alice", "diskfull") == []
    assert denied("alice", "linkdown") == ["resolve", "reassign"]
    assert denied("carol", "diskfull") == ["create", "resolve", "reassign"]  # Carol has no role, but she was paged.
    assert denied("dave", "diskfull") == ["create", "ack", "snooze", "note", "resolve", "reassign"]


def test_the_api_groups_the_matching_incidents(world: Installation) -> None:
    def groups(query: str) -> list[tuple[str, int, int]]:
        return [(g["name"], g["incidents"], g["unacknowledged"]) for g in world.grouping(query)["groups"]]

    assert groups("group_by=team") == [("storage", 2, 2), ("network", 3, 1), ("db", 1, 1)]
    assert groups("group_by=team&team=storage&subteams=true&urgency=high") == [("db", 1, 1), ("storage", 1, 1)]
    assert groups("group_by=title&team=network&fold=true&limit=1") == [("LinkDown", 1, 1), ("HostDown", 2, 0)]
    assert groups("group_by=site") == groups("group_by=site&site=fra1") == [("fra1", 6, 4)]
    assert groups("group_by=site&site=ams1") == groups("group_by=site&state=resolved") == world.grouping("group_by=site")["members"] == []
    assert [i["id"] for i in world.grouping("group_by=team&group=network")["members"]] == [world.one("linkdown")["id"]]
    assert "error" in world.grouping("group_by=x") and "error" in world.grouping("group_by=team&state=x")


def test_the_cli_passes_the_filters(world: Installation) -> None:
    def titles(*options: str) -> list[str]:
        return [line.split()[-1] for line in world.tocsinctl("incidents", "list", *options).stdout.splitlines()[1:]]

    assert titles("--team=storage", "--subteams", "--urgency=high", "--order=priority") == ["DiskFull", "SlowQueries"]
    assert titles("--search=97% full") == ["DiskFull"]
    assert titles("--mine") == []


# ---- The web interface ----

ROWS = "return [...document.querySelectorAll('main tbody a.name')].map(a => a.textContent.split(' ')[0])"
TABS = "return [...document.querySelectorAll('main .tabs a')].map(a => a.textContent.toLowerCase().split(' '))"
FITS = "return innerWidth === 360 && document.documentElement.scrollWidth <= innerWidth"


class Phone(browser.Browser):
    def visit(self, url: str, user: str) -> None:
        self.open("about:blank")
        self.log_in(user, PASSWORD)
        self.open(url)
        self.until(" a response")

    def shows(self, listing: Any) -> None:
        """Waits until the rows and all counts equal those in the API's response."""
        counts, titles = listing["counts"], [i["title"] for i in listing["incidents"]]
        counts = counts | {"triggered": counts["triggered"] - counts["triggered_suppressed"]}
        states = ["open", "triggered", "acknowledged"] + ([] if "standby" in listing else ["resolved"])
        wait_for(f"{titles} and {counts}", PATIENCE_S, lambda: self.run(ROWS) == titles and self.run(TABS) == [
            [state, str(counts[state])] for state in states])
        assert re.search(rf"\b{counts['open']} (matching )?open incidents?, {counts['unacknowledged']} needs? a response", self.text())
        assert not counts["suppressed"] or f", {counts['suppressed']} suppressed" in self.text()
        assert not titles or f" of {listing['matching'] - listing.get('folded', 0)}" in self.text()
        assert self.run(FITS)

    def press(self, selector: str) -> None:
        """Clicks an element once it exists and no action is in progress."""
        wait_for(selector, PATIENCE_S, lambda: self.run(
            "const e = document.querySelector(arguments[0]); e?.scrollIntoView({block: 'center'}); return e && !e.closest('[inert]')",
            selector))
        self.click(selector)

    def bulk(self, action: str, *incidents: Any) -> None:
        for incident in incidents:
            self.press(f"#select-{incident['id']}")
        self.press(f"#bulk-{action}")


@pytest.fixture(name="phone", scope="module")
def make_phone(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Phone]:
    if browser.missing:
        pytest.skip(browser.missing)
    phone = Phone(str(tmp_path_factory.mktemp("browser")))
    yield phone
    phone.close()


def page_of(world: Installation, query: str = "", user: str = USER, node: str = "g1") -> Any:
    return world.listing(f"state=open&order=priority&fold=true&limit=50&{query}", user, node)


def test_filters_are_kept_in_the_url(world: Installation, phone: Phone) -> None:
    phone.visit(f"{world.url('g1')}/#/incidents?team=storage", "bob")
    phone.shows(page_of(world, "team=storage"))
    assert phone.run("return document.querySelector('tbody tr').getBoundingClientRect().top < innerHeight / 2")
    phone.press("#more-filters")
    phone.press("#clear-filters")
    phone.shows(page_of(world))
    assert HOSTILE in phone.text() and phone.run("return document.querySelector('main img')") is None
    for control, query in (("#team [value=storage]", "team=storage&subteams=true"),
                           ("#urgency [value=low]", "team=storage&subteams=true&urgency=low"),
                           ("#mine", "team=storage&subteams=true&urgency=low&mine=true")):
        phone.press(control)
        phone.shows(page_of(world, query, "bob"))
        assert phone.run("return location.hash") == f"#/incidents?{query}"
    phone.until("No open incidents match the filters")
    phone.press("#clear-filters")
    phone.shows(page_of(world))
    phone.type("#filter", "97% FULL\n")
    phone.shows(page_of(world, "q=pgdata"))


def test_inhibited_incidents_are_folded_and_a_refresh_keeps_the_selection(world: Installation, phone: Phone) -> None:
    phone.open(f"{world.url('g1')}/#/incidents?team=network")
    phone.until("Showing 1–1 of 1, plus 2 inhibited")
    phone.press("#select-all")
    phone.type("#filter", "unsent")
    phone.press("button.fold")
    phone.until("1 of 3 selected")
    assert phone.run(ROWS) == ["LinkDown", "HostDown", "HostDown"] and "Inhibited by LinkDown" in phone.text()
    assert phone.run("return document.getElementById('filter').value") == "unsent"


def test_suppressed_incidents_are_neither_listed_as_triggered_nor_answered_in_bulk(world: Installation, phone: Phone) -> None:
    phone.visit(f"{world.url('g1')}/#/incidents?state=triggered&q=hostdown", "bob")
    phone.until("No triggered incidents match")
    phone.open(f"{world.url('g1')}/#/home")
    wait_for("the count on Home", PATIENCE_S, lambda: "● 4 · Home" in phone.run("return document.title"))
    phone.visit(f"{world.url('g1')}/#/incidents?q=hostdown", "bob")
    phone.press("#select-all")
    phone.press("#bulk-ack")
    phone.until("Skipped 2 suppressed incidents")
    assert world.titles("state=acknowledged") == []


@long_form
def test_a_viewer_is_told_why_an_action_is_denied(world: Installation, phone: Phone) -> None:
    phone.visit(f"{world.url('g1')}/#/incidents", "dave")
    phone.press("#select-all")
    assert phone.run("return document.querySelectorAll('main button:not(.fold, #more-filters, [aria-disabled])').length") == 0
    phone.press("#bulk-ack")
    phone.until("dave needs the responder role")


def test_actions_on_one_or_several_incidents(world: Installation, phone: Phone) -> None:
    disk, link, slow, backup = map(world.one, ("diskfull", "linkdown", "slowqueries", "backuplate"))
    phone.visit(f"{world.url('g1')}/#/incidents", "alice")
    phone.press(f"#ack-{disk['id']}")
    wait_for("the acknowledgement", PATIENCE_S, lambda: world.titles("mine=true", "alice") == ["DiskFull"])
    phone.shows(page_of(world))

    phone.bulk("ack", link, slow)
    phone.until("Acknowledged 2 incidents.")
    assert world.titles("mine=true&state=acknowledged", "alice") == ["LinkDown", "SlowQueries", "DiskFull"]

    phone.bulk("snooze", backup)
    phone.press("#dialog-submit")
    phone.until("Snoozed 1 incident.")
    assert world.one("backuplate")["snoozed_by"] == "alice"

    phone.bulk("note", disk, link)
    phone.type("#bulk-text", "Same rack")
    phone.press("#dialog-submit")
    phone.until("Added the note to 2 incidents.")
    assert all("Same rack" in str(world.ask("g1", f"/api/v1/incidents/{i['id']}")[1]["timeline"]) for i in (disk, link))

    phone.bulk("reassign", slow)
    phone.press("#target [value=network]")
    phone.press("#dialog-submit")
    phone.until("Reassigned 1 incident.")
    assert world.one("slowqueries")["team"] == "network"

    phone.bulk("reassign", backup)
    phone.press("#target [value=db]")
    assert phone.run("return [...document.querySelectorAll('dialog label')].every(label => label.control.closest('dialog'))")
    phone.press("dialog [value=high]")
    phone.press("#dialog-submit")
    wait_for("the raised urgency", PATIENCE_S, lambda: world.one("backuplate")["urgency"] == "high" and "Low urgency" not in phone.run(
        "return document.querySelector('tbody').textContent"))

    phone.bulk("resolve", disk, link)  # Alice has no role for the team of LinkDown.
    phone.press("#force")
    phone.press("#dialog-submit")
    text = phone.until("Resolved 1 of 2 incidents.")
    assert "LinkDown: Permission denied" in text and "1 of 3 selected" in text
    wait_for("the result to be visible", PATIENCE_S, lambda: phone.run(
        "return document.getElementById('bulk-result').getBoundingClientRect().top >= 0"))
    assert world.titles("state=resolved") == ["DiskFull"]
    phone.shows(page_of(world))
    phone.press(".tabs a:last-child")
    phone.shows(page_of(world, "state=resolved"))


def test_creating_an_incident_pages_its_recipient(world: Installation, phone: Phone) -> None:
    phone.press("#create")
    phone.type("#new-title", "CheckoutDown")
    phone.press("#new-recipient [value='user:dave']")
    phone.type("#new-description", "Customers cannot pay")
    phone.press("#dialog-submit")
    wait_for("the page", PATIENCE_S, lambda: "CheckoutDown" in world.pages())
    incident = world.one("cannot+pay")
    assert incident["created_by"] == "alice" and world.titles("mine=true", "dave") == ["CheckoutDown"]
    wait_for("the incident view", PATIENCE_S, lambda: phone.run("return location.hash") == f"#/incidents/{incident['id']}")


def test_a_storm_is_selected_across_pages_and_acknowledged_by_group(world: Installation, phone: Phone) -> None:
    def storm(name: str, *services: int, **more: str) -> None:
        world.post(*((name, "storage", "critical", {"service": f"s{n:02}", **more}, "gale") for n in services))

    def triggered() -> list[str]:
        return sorted(f"{i['title']} {i['detail']}" for i in world.listing("q=gale&state=triggered")["incidents"])

    storm("Storm", *range(70))
    storm("StormWarning", 70)
    wait_for("the incidents", PATIENCE_S, lambda: len(triggered()) == 71)
    phone.visit(f"{world.url('g1')}/#/incidents?q=gale", "alice")
    phone.press("#select-all")
    phone.press("#select-all-pages")
    phone.until("71 of 71 selected")
    phone.press("#bulk-note")
    phone.type("#bulk-text", "Power loss")
    phone.press("#dialog-submit")
    phone.until("Added the note to 71 incidents.")

    phone.press("#group_by [value=title]")
    phone.until("70 need a response")
    assert phone.run("return location.hash") == "#/incidents?q=gale&group_by=title"
    assert phone.run(ROWS) == ["Storm", "StormWarning"] and phone.run(FITS)
    phone.press("#ack-group-Storm")
    phone.until("Acknowledge 70 incidents")
    # While the dialog is open, one incident opens, one gets a new alert, and one is acknowledged by another user.
    storm("Storm", 71)
    storm("Storm", 1, instance="db2.example")
    assert world.call("g1", "POST", f"/api/v1/incidents/{world.one('gale+s02')['id']}/ack", password(USER), {}).status == 200
    grown = f"/api/v1/incidents/{world.one('gale+s01')['id']}"
    wait_for("the changes", PATIENCE_S, lambda: len(triggered()) == 71 and "db2.example" in str(world.ask("g1", grown)[1]["members"]))
    phone.press("#dialog-submit")
    text = phone.until("Acknowledged 68 of 70 incidents.")
    assert "Storm (s01): Skipped because it got new alerts" in text and "Storm (s02): Skipped because it was acknowledged" in text
    assert triggered() == ["Storm s01", "Storm s71", "StormWarning s70"]

    phone.visit(f"{world.url('g1')}/#/incidents?q=gale+s7&group_by=team", "dave")
    phone.type("#ack-group-storage", "\n")
    phone.press("#dialog-submit")
    assert "Storm (s71): Permission denied" in phone.until("Acknowledged 0 of 2 incidents.")
    phone.press("tbody a.name")
    phone.shows(page_of(world, "q=gale+s7"))


@long_form
def test_a_long_list_has_pages(world: Installation, phone: Phone) -> None:
    world.post(*((f"Many{n}", "storage", "critical", {}, "") for n in range(52)))
    wait_for("the incidents", PATIENCE_S, lambda: world.listing("q=many")["matching"] == 52)
    phone.open(f"{world.url('g1')}/#/incidents?q=many")
    phone.shows(page_of(world, "q=many"))
    phone.press("#next")
    phone.shows(page_of(world, "q=many&offset=50"))
    assert "Showing 51–52 of 52" in phone.text()


@long_form
def test_an_edge_on_standby_lists_and_acknowledges_incidents(world: Installation, phone: Phone) -> None:
    world.kill("g1")
    wait_for("standby", PATIENCE_S, lambda: world.listing("q=many5", node="fra1/e1")["matching"] == 3)
    assert list(world.listing("permissions=true", "dave", "fra1/e1")["denied"]) == ["ack", "snooze", "note", "silence"]
    phone.visit(f"{world.url('fra1/e1')}/#/incidents?q=many5", USER)
    listing = page_of(world, "q=many5", node="fra1/e1")
    phone.shows(listing)
    phone.bulk("ack", *listing["incidents"][:2])
    phone.until("Acknowledged 2 incidents.")
    phone.shows(page_of(world, "q=many5", node="fra1/e1"))
    assert phone.run(ROWS)[0] == listing["incidents"][2]["title"]
    phone.press("#select-all")
    assert phone.run("return [...document.querySelectorAll('#bulk button, #create')].map(b => b.textContent)") == [
        "Acknowledge", "Snooze", "Add note"]
