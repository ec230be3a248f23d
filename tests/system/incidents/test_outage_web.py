"""An outage at a busy site in the web interface, as the database engineer sees it. The cause belongs to the network team.

The tests share one installation and run in order. SCREENS=DIR saves screenshots for a phone and a desktop."""
from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from typing import Any

import browser
import pytest
import web_checks
from cluster import PASSWORD, request, wait_for
from eight_teams import CAUSE, TEAMS, Company, global_yml
from web_catalog import View, Visitor

PATIENCE_S = 60
ME, NINA = "database-oncall", "network-oncall"
SYMPTOMS = {f"Unreachable{n}": "database" for n in range(1, 41)}
ANSWERED = {f"DiskFull{n}": TEAMS[2 + n % 6] for n in range(8)}  # These began with the outage, but have other causes.
MIXED, LATE = "InstanceDown", "ReplicationLag"
UPDATE = "the <b>spare</b> switch is booting"
PHONE, DESKTOP = (360, 740), (1280, 800)
pytestmark = pytest.mark.skipif(browser.missing != "", reason=browser.missing)


class Outage:
    def __init__(self, c: Company, screen: browser.Browser) -> None:
        self.c, self.screen, self.visitor = c, screen, Visitor(screen)

    def id(self, title: str) -> str:
        return self.c.by_title()[title]["id"]

    def act(self, action: str, title: str, **body: object) -> None:
        status, response = request(f"{self.c.url('g1')}/api/v1/incidents/{self.id(title)}/{action}", body, user=f"{NINA}:{PASSWORD}")
        assert status in (200, 202), response

    def show(self, address: str, *clicks: str) -> None:
        self.visitor.visit(self.c.url("g1"), View("", address, clicks, user=ME))

    def texts(self, selector: str) -> list[str]:
        return self.screen.run("return [...document.querySelectorAll(arguments[0])].map(e => e.innerText)", selector)

    def selected(self) -> set[str]:
        return set(self.texts(".attach-list label:has([type=checkbox]:checked) bdi"))

    def in_sight(self, selector: str) -> list[str]:
        """Returns the texts of the elements that are visible without scrolling."""
        return self.screen.run("""return [...document.querySelectorAll(arguments[0])].filter(e => {
            const { left, top, bottom } = e.getBoundingClientRect();
            return [top + 2, bottom - 2].every(y => e.contains(document.elementFromPoint(left + 8, y)));
          }).map(e => e.innerText)""", selector)

    def review(self, name: str, text: str) -> None:
        self.screen.until(text, PATIENCE_S)
        for size, dimensions in {"desktop": DESKTOP, "phone": PHONE}.items() if os.environ.get("SCREENS") else ():
            self.screen.emulate(*dimensions)
            self.screen.picture(os.path.join(os.environ["SCREENS"], f"{name}-{size}.png"))
        assert web_checks.accessibility(self.screen) + web_checks.layout(self.screen, PHONE[0]) == []


def open_incidents(c: Company, alerts: dict[str, str], host: str = "host1") -> None:
    c.fire(alerts, host)
    wait_for("the incidents", PATIENCE_S, lambda: set(c.by_title()) >= set(alerts))


def start(c: Company, minutes_ago: int) -> None:
    """Starts or restarts the nodes with their clocks set back."""
    for name in list(c.processes):
        c.kill(name, signal.SIGTERM)
    c.environment["CLOCK_SHIFT_SECONDS"] = str(-60 * minutes_ago)
    c.start_all()
    wait_for("paging duty", PATIENCE_S, lambda: c.duty_holder("fra1"))


@pytest.fixture(scope="module")
def o(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Outage]:
    c = Company(str(tmp_path_factory.mktemp("company")), os.environ["PROGRAMS"], "", ["g1"])
    screen = browser.Browser(str(tmp_path_factory.mktemp("browser")))
    try:
        screen.emulate(*PHONE)
        c.environment |= {"LD_PRELOAD": os.environ["CLOCK_SHIFT"], "CLOCK_SHIFT_SECONDS": "-3600",
                          "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}
        c.make_pki()
        access: dict[str, Any] = {"accounts": ["demo"], "grants": [{"role": "admin", "team": "root", "users": ["demo", ME, NINA]}]}
        c.write_configs(global_yml(outage_alarm={"enabled": False}, access=access), "route: {receiver: none}\nreceivers: [{name: none}]\n")
        with open(c.path("web.yml"), "r+", encoding="utf-8") as f:
            hashed = f.read().split()[-1]
            f.writelines(f"  {name}: {hashed}\n" for name in (ME, NINA))
        start(c, minutes_ago=20)
        open_incidents(c, {LATE: "storage", MIXED: "storage"}, "host0")
        start(c, minutes_ago=0)
        open_incidents(c, {MIXED: "storage"} | ANSWERED)
        open_incidents(c, {CAUSE: "network"} | SYMPTOMS)
        wait_for("the page whose link a test opens", PATIENCE_S, lambda: c.pages("Unreachable3"))  # An attachment would cancel it.
        made = Outage(c, screen)
        for title in ANSWERED:
            made.act("ack", title, comment="deleting old snapshots")
        made.act("ack", CAUSE, comment="switch 3 is dead")
        yield made
    finally:
        screen.close()
        c.stop()
        c.receiver.close()


def test_the_dialog_preselects_only_the_symptoms_and_shows_them_with_the_cause(o: Outage) -> None:
    o.show(f"incidents/{o.id('Unreachable1')}", "#attach")
    o.review("dialog", "40 of 50 selected")
    assert o.selected() == set(SYMPTOMS)
    visible = o.in_sight(".attach-list bdi")
    assert CAUSE in visible and len(set(visible) & set(SYMPTOMS)) >= 2
    remarks = dict(zip(o.texts(".attach-list bdi"), o.texts(".attach-list small"), strict=True))
    assert f"acknowledged by {NINA}" in remarks["DiskFull0"] and "has unrelated alerts" in remarks[MIXED]


def test_select_all_selects_everything_except_the_cause(o: Outage) -> None:
    o.show(f"incidents/{o.id('Unreachable1')}", "#attach", "#attach-all", f"#cause-{o.id(CAUSE)}")
    assert o.selected() == {MIXED, *SYMPTOMS, *ANSWERED}
    o.screen.click("#attach-all")
    assert o.selected() == set()


def test_home_folds_the_symptoms_under_the_cause_of_another_team(o: Outage) -> None:
    o.show(f"incidents/{o.id('Unreachable1')}", "#attach", f"#cause-{o.id(CAUSE)}", "#dialog-submit")
    o.screen.until("Attached 40 incidents.", PATIENCE_S)
    o.show("home")
    assert o.texts(".incident-table .name") == [CAUSE]
    assert "40 attached incidents" in o.texts(".incident-table")[0] and "View all 40" in o.screen.text()
    assert [i["title"] for i in o.c.incidents("g1", "?team=database&fold=true&limit=1")] != [CAUSE]


def test_the_cause_its_site_and_home_show_the_latest_update(o: Outage) -> None:
    o.show(f"incidents/{o.id(CAUSE)}", "#update")
    o.screen.type("#update-text", UPDATE)
    o.screen.click("#dialog-submit")
    wait_for("the update", PATIENCE_S, lambda: o.texts(".latest-update .text") == [UPDATE])
    o.screen.run("scrollTo(0, 0)")
    o.review("cause", UPDATE)
    assert o.in_sight("#update, .latest-update .text") == ["Send update", UPDATE]
    wait_for("the outage", PATIENCE_S, lambda: o.c.ask("g1", "/api/v1/sites")[1]["outages"])
    for name, address in {"home": "home", "sites": "sites", "site": "sites/fra1"}.items():
        o.show(address)
        o.review(name, UPDATE)
        [outage] = o.in_sight(".outages > li")
        assert all(part in outage for part in (CAUSE, f"{NINA} is handling it", "40 attached incidents at fra1", UPDATE))


def test_the_silence_form_warns_that_the_symptoms_will_page(o: Outage) -> None:
    warning = "40 attached incidents will page"
    o.show(f"incidents/{o.id(CAUSE)}", "#silence")
    o.review("silence", warning)
    assert warning in o.in_sight("#preview-warning")[0]
    for address in (f"silences/new?incident={o.id(CAUSE)}", f"silences/new?filter=%7Balertname%3D%22{CAUSE}%22%7D"):
        o.show(address)
        o.screen.until(warning, PATIENCE_S)


def test_an_incident_that_began_at_another_time_offers_the_open_cause(o: Outage) -> None:
    assert o.c.ask("g1", f"/api/v1/incidents/{o.id(LATE)}")[1]["open_causes"] == 1
    o.show(f"incidents/{o.id(LATE)}")
    o.screen.run("document.getElementById('attach').scrollIntoView({ block: 'center' })")
    o.review("late-symptom", "An outage is also open at this site. This incident may have another cause")
    o.screen.click("#attach")
    o.review("late-dialog", "Choose the cause")
    assert o.texts(".attach-list bdi")[0] == CAUSE and o.selected() == {LATE}
    o.screen.click(f"#cause-{o.id(CAUSE)}")
    o.screen.click("#dialog-submit")
    o.screen.until("Attached 1 incident.", PATIENCE_S)


def test_only_take_back_ends_an_attachment(o: Outage) -> None:
    title = "Unreachable2"
    o.act("ack", title)
    o.show(f"incidents/{o.id(title)}", "#ack")
    o.review("symptom", f"Incident acknowledged. The incident stays attached to {CAUSE}")
    o.show(f"incidents/{o.id(title)}", "#snooze", "#dialog-submit")
    o.screen.until(f"resolves. The incident stays attached to {CAUSE}", PATIENCE_S)
    assert o.c.by_title()[title]["cause_title"] == CAUSE
    o.screen.click("#takeback")
    o.screen.until(f"Taken back by {ME}", PATIENCE_S)
    assert "attached_to" not in o.c.by_title()[title] and o.texts("#takeback, #cause") == []


def test_the_link_in_a_page_says_that_an_answer_keeps_the_attachment(o: Outage) -> None:
    url = o.c.pages("Unreachable3")[0]["body"]["tocsin"]["url"]
    o.visitor.load(o.c.url("g1"), View("", url.split("#/")[1], user=""))
    o.screen.until("log in and press Take back", PATIENCE_S)
    assert o.texts("#takeback") == []
    o.screen.open(url, quick=True)
    o.screen.until("The incident stays attached if you acknowledge or snooze it", PATIENCE_S)


def test_a_new_cause_keeps_the_selection_and_does_not_page_its_author(o: Outage) -> None:
    title = "Cooling <i>failure</i>"
    o.show("incidents?q=DiskFull", "#select-all", "#bulk-attach", "#cause-new")
    o.screen.type("#cause-title", title)
    o.review("new-cause", "no one is paged")
    assert o.selected() == set(ANSWERED)
    o.screen.click("#dialog-submit")
    o.screen.until("Attached 8 incidents.", PATIENCE_S)
    cause = o.c.ask("g1", f"/api/v1/incidents/{o.id(title)}")[1]
    assert cause["acked_by"] == ME and cause["step"] < 0 and cause["pages"] == []
    wait_for("both outages", PATIENCE_S, lambda: len(o.c.ask("g1", "/api/v1/sites")[1]["outages"]) == 2)
    o.show("home")
    assert sorted(o.texts(".outages .name")) == [title, CAUSE]
