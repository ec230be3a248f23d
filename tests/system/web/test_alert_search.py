"""Central SRE's tasks in the Alerts view, while one site is dark.

ALERTS names a directory with further alerts in .jsonl files, SITES a larger number of sites, and SCREENSHOTS a directory for pictures."""
import json
import os
from pathlib import Path

import pytest
import web_checks
from browser import Browser
from cluster import PASSWORD, request, wait_for
from datacenters import FUTURE, PATIENCE_S, STARTED, Datacenters, alert, silence
from web_catalog import OBSERVER

SITES = ["ams1", "fra1", "lon1", *(f"dc{n}" for n in range(3, int(os.environ.get("SITES", "3"))))]
MARKUP = "<img src=x id=injected>"
ENTER = "\ue007"


def linked(body, **annotations):
    return body | {"annotations": body["annotations"] | annotations}


@pytest.fixture(scope="module", name="c")
def datacenters(tmp_path_factory):
    files = sorted(Path(os.environ["ALERTS"]).glob("*.jsonl")) if "ALERTS" in os.environ else []
    more = [json.loads(line) | {"startsAt": STARTED, "endsAt": FUTURE} for path in files for line in path.read_text().splitlines()]
    with Datacenters(tmp_path_factory.mktemp("search"), SITES, ["e1"], silent_after="30s") as c:
        c.fire("lon1", linked(alert("UPSOnBattery", summary="12 minutes left", team="facilities"), runbook_url="https://wiki.invalid/ups"),
               alert("FanSlow", summary="A fan is below 900 rpm", team="web", instance="web1"))
        c.fire("ams1", linked(alert("DiskSlow", summary="Writes to NAS1 take 2 s", team="storage", instance="db1:9100"),
                              runbook="https://wiki.invalid/disk", dashboard="https://grafana.invalid/d/1"),
               linked(alert("Markup", "info", MARKUP), runbook_url="javascript:alert(1)", dashboard=f"https://x.invalid/{MARKUP}"))
        c.fire("fra1", alert("RAIDDegraded", "critical", "A disk has failed", team="storage", instance="nas1:9100"),
               *(alert("FanSlow", summary="A fan is below 900 rpm", team="web", instance=f"web{n}", job="node") for n in range(3)))
        for n, site in enumerate(SITES):
            c.fire(site, alert("NTPDrift", "info", instance="time1"), *more[n::len(SITES)])
        assert request(c.url("lon1/e1") + "/api/v2/silences", silence(instance="web1"))[0] == 200
        wait_for("the alerts", PATIENCE_S, lambda: len(c.shown("q=NTPDrift")) == len(SITES) and len(c.shown("q=fan+900")) == 4 and
                 any("local_silence" in a for a in c.shown("filter=site=lon1")), every=1)
        c.cut("lon1")
        wait_for("the outage", PATIENCE_S, lambda: c.site("lon1")["local"]["state"] == "stale", every=1)
        yield c


@pytest.fixture(name="screen")
def alerts_view(c, browser):
    browser.emulate(1280, 900)
    browser.open(f"{c.url('g1')}/#/alerts")
    browser.until("Out of date")
    return browser


@pytest.fixture(scope="module", name="browser")
def logged_in(c):
    browser = Browser(c.folder)
    browser.cdp("Page.addScriptToEvaluateOnNewDocument", source=OBSERVER)
    browser.log_in("wei", PASSWORD)
    yield browser
    browser.close()


def search(screen, text, expected):
    screen.run("document.getElementById('filter').value = ''")
    screen.type("#filter", text + ENTER)
    return screen.until(expected)


def texts(screen, selector):
    return screen.run("return [...document.querySelectorAll(arguments[0])].filter(e => e.offsetParent).map(e => e.innerText)", selector)


def test_a_hosts_name_finds_its_alerts_by_label_and_by_summary(c, screen):
    search(screen, "nas1", "2 alerts, 2 active")
    assert texts(screen, ".group-name") == ["RAIDDegraded", "DiskSlow"]
    assert "Silence all" not in screen.text()
    search(screen, 'nas1 site = "ams1" writes', "1 alert, 1 active")
    assert texts(screen, ".site-column") == ["ams1"]
    listed = c.tocsinctl("sites", "alerts", "--search", "nas1", "-o", "extended").stdout
    assert len(listed.splitlines()) == 3
    assert "https://wiki.invalid/disk" in listed


def test_an_edge_has_the_same_search(c, browser):
    browser.open(f"{c.url('fra1/e1')}/#/alerts")
    browser.until("receiver: r")
    search(browser, "900 web2", "1 alert, 1 active")


def test_a_warning_of_the_dark_site_has_its_runbook(screen):
    search(screen, "UPSOnBattery", "1 alert, 1 active")
    assert screen.run("return [...document.querySelectorAll('#alerts .alert-links a')].find(a => a.innerText == 'Runbook').href") == (
        "https://wiki.invalid/ups")


def test_a_silenced_alert_of_the_dark_site_names_the_author_and_the_reason(screen):
    assert "1 Jan 2100 00:00 UTC: Replacing a power strip" in search(screen, "web1 lon1", "silenced at its site by frank")


def test_one_click_lists_a_teams_alerts(screen):
    search(screen, "RAIDDegraded", "1 alert, 1 active")
    screen.click(".team-column")
    wait_for("the team's filter", PATIENCE_S, lambda: screen.run("return document.getElementById('scope-team').value") == "storage")


def test_links_and_texts_stay_harmless(screen):
    search(screen, "Markup", "1 alert, 1 active")
    screen.click(".expand")
    assert MARKUP in screen.text()
    assert screen.run("return document.querySelectorAll('#injected, a[href^=javascript]').length") == 0


def test_the_site_and_the_team_have_fixed_columns_and_other_labels_are_folded(screen):
    for column in (".site-column", ".team-column", "#alerts .age"):
        lefts = screen.run("return [...document.querySelectorAll(arguments[0])].map(e => Math.round(e.getBoundingClientRect().left))",
                           column)
        assert len(set(lefts[:8])) == 1, column
    search(screen, "fra1 FanSlow", "3 alerts, 3 active")
    assert 'job="node"' not in texts(screen, ".chip")
    screen.click(".expand")
    assert 'job="node"' in texts(screen, ".chip")


def test_sites_stand_side_by_side(screen):
    screen.click("#by-site")
    wait_for("the sites", PATIENCE_S, lambda: sorted(texts(screen, ".by-site .group-name")[:3]) == SITES[:3] or len(SITES) > 3)
    tops = screen.run("return [...document.querySelectorAll('.alert-group')].slice(0, 2).map(e => e.getBoundingClientRect().top)")
    assert tops[0] == tops[1]


def test_a_phone_folds_the_filters(screen):
    screen.emulate(360, 740)
    assert texts(screen, "#scope, .alert-states") == []
    screen.click("#alert-filters")
    assert len(texts(screen, "#scope, .alert-states")) == 2
    screen.click("#alert-filters")


@pytest.mark.parametrize("view", ["alerts", "alerts?group=site"])
def test_both_layouts_fit_and_are_accessible(c, screen, view):
    screen.open(f"{c.url('g1')}/#/{view}")
    screen.until("Out of date")
    problems = []
    for width, height in ((360, 900), (1440, 900)):
        for dark in (False, True):
            screen.emulate(width, height, dark)
            if "SCREENSHOTS" in os.environ:
                screen.picture(f"{os.environ['SCREENSHOTS']}/{view.replace('?group=', '-by-')}-{width}{'-dark' * dark}.png")
            problems += web_checks.layout(screen, width) + web_checks.accessibility(screen)
    assert problems == []
