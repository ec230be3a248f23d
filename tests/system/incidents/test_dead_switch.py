"""A dead switch opens 40 incidents in 8 teams, and central SRE handles them as one outage on a phone.

The tests share one installation and run in order. SCREENS=DIR saves a screenshot of each view."""
from __future__ import annotations

import json
import os
from collections.abc import Iterator

import browser
import pytest
import web_catalog
import web_checks
from cluster import PASSWORD, USER, wait_for
from eight_teams import ALARM, CAUSE, PATIENCE_S, TEAMS, Company, outage, running

ALERTS = outage(39)
WOKEN = sorted(f"{team}-oncall" for team in ("root", *TEAMS))
SURVIVOR, GROWING = "Unreachable1", "Unreachable2"
WIDTH = 360
IS_LONG = os.environ.get("TOCSIN_LONG") == "1"


@pytest.fixture(scope="module")
def c(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Company]:
    with running(str(tmp_path_factory.mktemp("company")), os.environ["PROGRAMS"]) as company:
        company.page_for(ALERTS)
        yield company


@pytest.fixture(scope="module")
def screen(tmp_path_factory: pytest.TempPathFactory) -> Iterator[browser.Browser]:
    phone = browser.Browser(str(tmp_path_factory.mktemp("browser")))
    try:
        phone.emulate(WIDTH, 740)
        phone.cdp("Page.addScriptToEvaluateOnNewDocument", source=web_catalog.OBSERVER)
        phone.log_in(USER, PASSWORD)
        yield phone
    finally:
        phone.close()


def review(screen: browser.Browser, name: str, text: str) -> None:
    screen.until(text, PATIENCE_S)
    if os.environ.get("SCREENS"):
        screen.picture(os.path.join(os.environ["SCREENS"], f"{name}.png"))
    assert web_checks.accessibility(screen) + web_checks.layout(screen, WIDTH) == []


def tap(screen: browser.Browser, selector: str) -> None:
    wait_for(selector, PATIENCE_S, lambda: screen.run("return document.querySelector(arguments[0]) !== null", selector))
    screen.click(selector)


def until_all_get(c: Company, text: str) -> None:
    wait_for(f"the update with {text}", PATIENCE_S, lambda: len(c.updated(text)) >= len(WOKEN))
    assert c.updated(text) == WOKEN


def test_the_root_team_gets_one_page_with_the_site_and_the_teams(c):
    [page] = c.pages(ALARM)
    where, teams = page["body"]["commonAnnotations"]["summary"].split(": ")
    assert page["path"] == "/root-oncall" and "fra1" in where
    assert sum(team in teams for team in TEAMS) >= 3


def test_other_teams_see_the_comment_of_the_network_engineer(c):
    incidents = c.by_title()
    c.tocsinctl("incidents", "ack", incidents[CAUSE]["id"], "-c", "switch 3 is dead")
    assert "switch 3 is dead" in c.tocsinctl("incidents", "related", incidents[SURVIVOR]["id"]).stdout


def test_five_taps_attach_everything_to_the_cause(c, screen):
    cause = c.by_title()[CAUSE]["id"]
    screen.open(c.pages(ALARM)[0]["body"]["tocsin"]["url"], quick=True)
    review(screen, "link", "40 incidents of other teams")
    tap(screen, "#related")
    review(screen, "alarm", "switch 3 is dead")
    tap(screen, "#attach")
    tap(screen, f"#cause-{cause}")
    review(screen, "dialog", "Choose the cause")
    tap(screen, "#dialog-submit")
    review(screen, "attached", "Attached 40 incidents.")
    until_all_get(c, "39 attached incidents")  # The alarm is only acknowledged.


def test_the_list_has_only_the_cause_and_the_alarm(c, screen):
    for node in c.globals:
        wait_for(f"two rows at {node}", PATIENCE_S,
                 lambda node=node: sorted(i["title"] for i in c.incidents(node, "?fold=true")) == [CAUSE, ALARM])
    screen.open(c.url("g2") + "/#/incidents")
    review(screen, "list", "39 attached incidents")


def test_a_new_host_pages_and_each_person_gets_one_update(c, screen):
    c.fire({GROWING: ALERTS[GROWING]}, host="host2")
    screen.open(f"{c.url('g2')}/#/incidents/{c.by_title()[CAUSE]['id']}")
    tap(screen, "#update")
    screen.type("#update-text", "the <b>spare</b> is booting")
    tap(screen, "#dialog-submit")
    review(screen, "cause", "the <b>spare</b> is booting")
    screen.open("about:blank")
    page = wait_for("the page for the new host", PATIENCE_S, lambda: c.pages(GROWING)[1:])[0]
    assert page["path"] == "/storage-oncall" and CAUSE in page["body"]["tocsin"]["explanation"]
    until_all_get(c, "is booting")
    # Only the network engineer's own acknowledgement may have a follow-up.
    assert {p["body"]["commonLabels"]["alertname"] for p in c.receiver.pages() if p["body"]["tocsin"]["event"] != "page"} <= {CAUSE}


def test_tocsinctl_attaches_the_new_host_and_sends_an_update(c):
    cause = c.by_title()[CAUSE]["id"][:8]
    c.until_all_nodes("the new host", lambda found: found[GROWING]["state"] == "triggered")
    assert "1 incident attached" in c.tocsinctl("incidents", "attach", cause, "--yes").stdout
    c.until_all_nodes("the attachment", lambda found: found[GROWING]["state"] == "acknowledged")
    shown = c.tocsinctl("incidents", "show", c.by_title()[GROWING]["id"]).stdout
    assert f"This incident is attached to {CAUSE}." in shown and "attached_to" not in shown
    failed = c.tocsinctl("incidents", "attach", cause, "000000", check=False)
    assert failed.returncode == 1 and "skipped incident 000000: the incident was not found" in failed.stderr
    assert "update accepted" in c.tocsinctl("incidents", "update", cause, "almost done").stdout


def test_the_repair_leaves_one_incident_and_no_backup_was_paged(c):
    c.shorten_first_step()
    c.fire({CAUSE: ALERTS[CAUSE]}, lasts_s=-1)
    c.until_all_nodes("the repair", lambda found: "release_at" in found[SURVIVOR])
    assert "no longer active" in c.tocsinctl("incidents", "show", c.by_title()[SURVIVOR]["id"]).stdout
    c.fire({name: team for name, team in ALERTS.items() if name not in (CAUSE, SURVIVOR)}, lasts_s=-1)
    c.fire({GROWING: ALERTS[GROWING]}, host="host2", lasts_s=-1)
    c.until_all_nodes("the recovery", lambda found: [t for t in (ALARM, *ALERTS) if found[t]["state"] != "resolved"] == [SURVIVOR])
    assert "/backup" not in {p["path"] for p in c.pages()}


@pytest.mark.skipif(not IS_LONG, reason="waits for 5 minutes")
def test_after_a_failover_only_the_surviving_alert_pages(c):
    before, holder = len(c.pages()), wait_for("paging duty", PATIENCE_S, lambda: c.duty_holder("fra1"))
    c.kill(holder)
    wait_for("the failover", PATIENCE_S, lambda: c.duty_holder("fra1"))
    c.start_global(holder)
    page = wait_for("the release", 300 + PATIENCE_S, lambda: c.pages(SURVIVOR)[1:], every=1)[0]
    assert f"its cause {CAUSE} is resolved" in page["body"]["tocsin"]["explanation"]
    assert [p["path"] for p in c.pages()[before:] if p["body"]["commonLabels"]["alertname"] in (ALARM, *ALERTS)] == ["/database-oncall"]


def test_the_postmortem_and_the_report_include_the_attached_incidents(c, screen):
    cause = c.by_title()[CAUSE]["id"]
    story = ["41 incidents", "marked as cause", "is booting", "cause resolved", *(["its cause"] if IS_LONG else [])]

    def has_story(text: str) -> bool:
        return all(part in text.lower() for part in story)

    wait_for("the history", PATIENCE_S, lambda: has_story(c.tocsinctl("postmortem", cause).stdout), every=1)
    screen.open(f"{c.url('g1')}/#/postmortem?incident={cause}")
    review(screen, "postmortem", "41 incidents")
    assert has_story(screen.text())
    wait_for("the report", PATIENCE_S, lambda: json.loads(c.tocsinctl("report", "-o", "json").stdout)["summary"]["attached"] == 40, every=1)


def test_selected_incidents_can_be_attached_to_a_new_incident(c, screen):
    c.fire({"HotRack": "mail", "HotDisk": "storage"})
    wait_for("the incidents", PATIENCE_S, lambda: {"HotRack", "HotDisk"} <= set(c.by_title()))
    screen.open(c.url("g1") + "/#/incidents?q=Hot")
    screen.until("HotRack", PATIENCE_S)
    for selector in ("#select-all", "#bulk-attach", "#cause-new"):
        tap(screen, selector)
    screen.type("#cause-title", "Cooling failure")
    tap(screen, "#dialog-submit")
    screen.until("Attached 2 incidents.", PATIENCE_S)
    assert c.by_title()["HotRack"]["cause_title"] == "Cooling failure"
