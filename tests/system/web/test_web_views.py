"""Checks every view and dialog in web_catalog.py for accessibility, layout and hostile values, and uses the main ones by keyboard."""
from __future__ import annotations

import itertools
import os
import re
import urllib.parse
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import browser
import pytest
import web_checks
from cluster import PASSWORD, wait_for
from hostile_front import Front
from web_catalog import View, Visitor, views
from web_company import alert
from web_world import World

LONG = os.environ.get("TOCSIN_LONG") == "1"
SEED, VALUES = int(os.environ.get("SEED", "1")), 500
PHONE, DESKTOP = (360, 740), (1280, 800)
NEW = "PowerLost"
TRIGGERED = "PaymentGatewayTimeouts"  # No one has responded to this incident, and its site is reachable.
pytestmark = pytest.mark.skipif(browser.missing != "", reason=browser.missing)


class Night:
    def __init__(self, folder: str) -> None:
        self.world = World(folder, os.environ["PROGRAMS"])
        self.screen = browser.Browser(folder)
        self.visitor = Visitor(self.screen)

    def show(self, address: str, node: str = "g1") -> None:
        self.visitor.visit(self.world.cluster.url(node), View("", address))

    def press(self, *keys: str) -> None:
        codes = {"Tab": "\ue004", "Enter": "\ue007", "Escape": "\ue00c", "Space": " "}
        steps = [{"type": kind, "value": codes.get(key, key)} for key in keys for kind in ("keyDown", "keyUp")]
        self.screen.ask("POST", "/actions", {"actions": [{"type": "key", "id": "keys", "actions": steps}]})

    def move_to(self, condition: str, key: str = "Tab") -> None:
        for _ in range(40):
            if self.at(condition):
                return
            self.press(key)
        raise AssertionError(f"the {key} key does not reach {condition}")

    def at(self, expression: str) -> Any:
        """Evaluates an expression in which `e` is the focused element."""
        return self.screen.run(f"const e = document.activeElement; return {expression}")


@pytest.fixture(scope="module")
def night(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Night]:
    made = Night(str(tmp_path_factory.mktemp("night")))
    try:
        made.world.add_history()
        made.world.boot()
        made.world.populate()
        yield made
    finally:
        made.screen.close()
        made.world.close()


def test_every_view_is_accessible_and_fits_the_screen(night: Night) -> None:
    """The short form checks every view on a phone in dark mode, and a sample on a desktop. The long form checks all combinations."""
    problems = list[str]()
    modes = [(PHONE, True), (DESKTOP, False), *([(DESKTOP, True), (PHONE, False)] if LONG else [])]
    for (width, height), dark in modes:
        night.screen.emulate(width, height, dark)
        for view in itertools.islice(views(night.world, variants=LONG), 0, None, 1 if LONG or dark else 4):
            night.visitor.visit(night.world.cluster.url(view.node), view)
            found = web_checks.accessibility(night.screen, LONG) + web_checks.layout(night.screen, width)
            if bool(error := web_checks.load_error(night.screen)) != view.name.startswith("error-"):
                found.append(f"unexpected load result: {error}")
            problems += [f"{view.name} {width}{' dark' * dark}: {problem}" for problem in found]
    assert not problems, "\n".join(problems)


def test_the_catalog_has_every_route(night: Night) -> None:
    if "ONLY" in os.environ:
        pytest.skip("ONLY is set")
    routes = set(re.findall(r'{ name: "(\w+)"', (Path(__file__).parent / "../../../common/web/routes.js").read_text()))
    assert routes and routes <= {re.split("[/?]", view.address)[0] for view in views(night.world)}


def hostile_round(night: Night, front: Front, view: View, at: int | None) -> list[str]:
    front.begin(at)
    address, error_allowed = view.address, view.name.startswith("error-")
    if front.broken and address.startswith("schedules"):  # A timeline cannot be drawn from invalid times.
        view, error_allowed = view._replace(clicks=()), True
    if named := re.match(r"(?:teams|schedules|profile)/([\w-]+)", address):
        # Some hostile values cannot be part of a URL, so the name in the address is only hostile in the first round.
        name = front.instead(named[1]) if at is None else front.same.setdefault(named[1], named[1])
        address = address.replace(named[1], urllib.parse.quote(name, safe=""), 1)
    if "#attach" in view.clicks and at is not None:  # The button needs a request that has the incident's ID in its URL.
        front.same[address.removeprefix("incidents/")] = address.removeprefix("incidents/")
    night.visitor.visit(front.url, view._replace(address=f"{address}{'&' if '?' in address else '?'}round={at}"))
    error = "" if error_allowed else web_checks.load_error(night.screen)
    return web_checks.injection(night.screen, PHONE[0]) + ([f"not displayed: {error}"] if error else [])


def test_hostile_values_stay_text(night: Night) -> None:
    """Every field gets a value that combines several attacks, and then other values from the list."""
    night.screen.emulate(*PHONE)
    fronts, problems = dict[tuple[str, str], Front](), list[str]()
    try:
        for n, view in enumerate(views(night.world, variants=LONG)):
            if (view.node, view.user) not in fronts:
                front = Front(night.world.cluster.url(view.node), view.user and f"{view.user}:{PASSWORD}", SEED, VALUES)
                fronts[view.node, view.user] = front
                policy = front.answer("/")[1]["Content-Security-Policy"]
                assert "unsafe" not in policy and "default-src 'none'" in policy
            for at in [None, *(range(0, VALUES, 25) if LONG else [n * 50 % VALUES])]:
                problems += [f"{view.name} {at}: {problem}" for problem in hostile_round(night, fronts[view.node, view.user], view, at)]
    finally:
        for front in fronts.values():
            front.close()
    assert not problems, "\n".join([f"SEED={SEED}", *problems])


def history_at(world: World, what: str, **fields: str) -> tuple[str, str]:
    """Returns the address and the node of the history that ends with the first such event since the nodes started.

    The view shows only the latest 100 events, and the escalations add more of them the longer the other tests take."""
    query = urllib.parse.urlencode({"limit": 1000, "since": world.booted})

    def find() -> tuple[str, str] | None:
        for node in world.cluster.globals:
            for line in reversed(world.cluster.ask(node, f"/api/v1/history?{query}")[1]["lines"]):
                if line["what"] == what and fields.items() <= line.items():
                    return f"history?until={datetime.fromtimestamp((line['at_ms'] + 2) / 1000, UTC):%FT%T.%f}Z", node
        return None
    return wait_for(f"the event {what} with {fields}", 60, find, every=1)


def test_views_report_failures_and_responders(night: Night) -> None:
    night.screen.emulate(*PHONE)
    night.world.until_unreachable()
    for (address, node), texts in [
        (("sites", "g1"), ["1 of 3 sites unreachable", "2 triggered"]),
        (("teams", "g1"), ["carol"]),
        (("teams/network", "g1"), ["role primary · schedule network · until ", "RackDown"]),
        ((f"incidents/{night.world.incident('TocsinSiteSilent')}", "g1"), ["Site lon1 is unreachable", "Open incidents in lon1"]),
        (history_at(night.world, "site", site="lon1", cause="silent"), ["Site lon1 became unreachable"]),
        (history_at(night.world, "paged", user="carol", cause="step"), ["Paged carol via push (step 1)"]),
        (history_at(night.world, "acknowledged", user="felix"), ["Acknowledged by felix: Rolling back release"]),
        (history_at(night.world, "site_affected", site="ams1"), ["Affected site: ams1"]),
        (("status", "g1"), ["g1", "g2"]),
        (("status", "fra1/e1"), ["g1", "Reachable"]),
    ]:
        night.show(address, node)
        for text in texts:
            night.screen.until(text)


def test_axe_reports_a_violation(night: Night) -> None:
    """Shows that the accessibility check can fail."""
    night.show("status")
    night.screen.run("""const faint = Object.assign(document.createElement("p"), { className: "faint", textContent: "Faint text" });
        faint.style.color = "var(--line)";
        document.querySelector("main").before(faint, document.createElement("button"));""")
    found = {problem.split()[0] for problem in web_checks.accessibility(night.screen)}
    night.screen.run("document.querySelectorAll('#content > :is(.faint, button)').forEach(e => e.remove())")
    assert found == {"button-name", "color-contrast"}


def test_the_main_tasks_work_by_keyboard(night: Night) -> None:
    screen, world = night.screen, night.world
    night.screen.emulate(*DESKTOP)
    night.visitor.load(world.cluster.url("g1"), View("", "incidents"))
    night.show("incidents")

    night.press("Tab")
    before = night.at("e.outerHTML")
    night.press("?")
    assert night.at("e.closest('dialog') !== null") and "Acknowledge" not in screen.run("return document.querySelector('dialog').innerText")
    for _ in range(8):
        night.press("Tab")
        assert night.at("e === document.body || e.closest('dialog') !== null"), "the focus left the dialog"
    night.press("Escape")
    wait_for("the dialog to be gone", 20, lambda: screen.run("return document.querySelector('dialog') === null"))
    assert night.at("e.outerHTML") == before, "the dialog did not restore the focus"

    night.press("s")
    screen.until("Active and pending")
    night.press("/", "x", "Escape")  # Leaves the field, so that the shortcuts work.
    night.press("i")
    screen.until(TRIGGERED)
    night.press("j")
    first = night.at("e.textContent")
    assert first and night.at("e.tagName") == "A"
    assert night.at("getComputedStyle(e).outlineStyle") != "none", "the focus is not visible"
    night.press("j")
    assert night.at("e.textContent") != first
    night.press("k")
    night.move_to(f"e.textContent.startsWith('{TRIGGERED}')", "j")  # The order of the list depends on timing.
    title = night.at("e.textContent")
    world.fire("fra1", [alert(NEW, "ups1.fra1", "critical", "network", 0, "on battery")])
    screen.until(NEW)
    assert night.at("e.textContent") == title, "the focus was lost"
    told = "return document.getElementById('voice').textContent"
    wait_for("the new count to be announced", 30,
             lambda: f"{len(world.cluster.incidents('g1', '?state=open'))} open incidents" in screen.run(told))

    night.press("Enter")
    wait_for(title, 60, lambda: screen.run("return document.querySelector('h1').textContent") == title)
    assert night.at("e.tagName") == "H1"
    night.press("y")
    screen.until("Incident acknowledged.")
    wait_for("the result to have the focus", 20, lambda: night.at("e.id") == "outcome")
    night.press("n")
    night.press(*"a new disk", "Enter")
    screen.until("a new disk")

    night.press("s")
    screen.until("New silence")
    night.press("n")
    screen.until("Matchers (an alert")
    wait_for("the beginning of the form", 20, lambda: night.at("e.tagName") == "H1")
    night.press("Tab", *f'alertname="{NEW}"', "Tab")
    screen.until(f"This silence affects 1 alert: {NEW}.")
    night.move_to("e.id === 'comment'")
    night.press(*"the battery is new", "Enter")
    screen.until("the battery is new")
    wait_for("the beginning of the new silence", 20, lambda: night.at("e.tagName") == "H1")
    night.move_to("e.textContent === 'Expire'")
    night.press("Enter")
    screen.until("Recreate")
    assert night.at("e !== document.body"), "the focus was lost"


def test_a_long_list_renders_its_first_screen_first(night: Night) -> None:
    many = [alert(f"Many{n}", "db1", "info", "storage", n, "a note") for n in range(45)]
    night.world.fire("fra1", many)
    night.show("status", "fra1/e1")
    night.screen.run("""const count = () => document.querySelectorAll("#alerts > li").length;
        new MutationObserver((_, o) => { window.first = count(); if (first) o.disconnect(); })
          .observe(document.body, { childList: true, subtree: true });
        location.hash = "#/alerts?filter=%7Balertname%3D~%22Many.*%22%7D&group=alertname";""")
    names = "return [...document.querySelectorAll('#alerts > li > h2')].map(e => e.textContent.split(' ')[0])"
    wait_for("all groups", 60, lambda: len(night.screen.run(names)) >= 45)
    assert night.screen.run(names) == [f"Many{n}" for n in range(45)], "the newest first"
    assert night.screen.run("return first") < 45

    # The groups below the screen are removed while another list loads, and they return if the user goes back immediately.
    night.screen.run("""const before = location.hash;
        addEventListener("hashchange", () => { window.left = document.querySelectorAll("#alerts > li").length; location.hash = before; },
          { once: true });
        location.hash = "#/alerts?filter=%7Ba%3D%22b%22%7D";""")
    assert wait_for("the other list to be asked for", 60, lambda: night.screen.run("return window.left")) < 45
    wait_for("all groups again", 60, lambda: len(night.screen.run(names)) == 45)
