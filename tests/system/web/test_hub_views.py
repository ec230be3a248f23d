"""The sites of a hub in the API, the CLI and the web interface. The hub also reports for lon1, which has an edge of its own."""
import os

import pytest
from browser import Browser
from cluster import PASSWORD, USER, request, wait_for
from datacenters import PATIENCE_S, alert, silence
from hub import Hub
from test_site_views import check, show, values
from web_catalog import OBSERVER


def sites(c, query="?local=true"):
    body = c.ask("g1", "/api/v1/sites" + query)[1]
    return {s["site"]: s for s in body["sites"] + body["sites_without_edges"]}


def counts(c):
    return {name: (s["alerts"]["critical"], s["alerts"]["warning"]) for name, s in sites(c).items()}


def rows(c, *args):
    header, *lines = c.tocsinctl("sites", *args).stdout.splitlines()
    assert header.split()[-1] == "HUB"
    return {line.split()[0]: line.split()[1:] for line in lines}


@pytest.fixture(scope="module")
def c(tmp_path_factory):
    c = Hub(tmp_path_factory.mktemp("hub"), "datacenter", lon1=["e1"])
    c.config["hubs"][0]["reports_for"].append("osl1")
    with c:
        c.fire(c.alert("PSUFailed", "ams1", team="hardware"), c.alert("DiskSlow", "ams1", "warning"), c.alert("UplinkDown", "lon1"),
               c.alert("FanSlow", "fra1", "warning"), c.alert("Unpermitted", "forbidden", "warning"))
        c.fire(alert("DatabaseDown", "critical"), at="lon1")
        for labels in ({"datacenter": "ams1", "instance": "one"}, {"datacenter": "fra1", "instance": "hub"}, {"instance": "any"}):
            assert request(c.url("fra1/e1") + "/api/v2/silences", silence(**labels) | {"comment": labels["instance"]})[0] == 200
        wait_for("the alerts", PATIENCE_S, lambda: sum(map(sum, counts(c).values())) == 6 and sites(c)["fra1"]["local"]["silences"] == 3)
        yield c


@pytest.fixture(scope="module")
def screen(c):
    browser = Browser(c.folder)
    browser.cdp("Page.addScriptToEvaluateOnNewDocument", source=OBSERVER)
    browser.log_in(USER, PASSWORD)
    yield browser
    browser.close()


def test_each_site_is_listed_once_with_its_own_alerts(c):
    body = c.ask("g1", "/api/v1/sites")[1]
    hubs = [{"site": "fra1", "reachable": True}]
    assert {s["site"]: s.get("hubs") for s in body["sites"]} == {"fra1": None, "lon1": hubs}
    assert body["sites_without_edges"] == [{"site": "ams1", "hubs": hubs}, {"site": "osl1", "hubs": hubs}]
    assert counts(c) == {"fra1": (0, 2), "ams1": (1, 1), "lon1": (2, 0), "osl1": (0, 0)}
    assert [a["alertname"] for a in sites(c)["ams1"]["worst_alerts"]] == ["PSUFailed", "DiskSlow"]
    assert sites(c, "?local=true&alerts=false")["ams1"]["local"]["alerts"] == 1


@pytest.mark.parametrize(("site", "expected"), [("ams1", ["any", "one"]), ("fra1", ["any", "hub"]), ("lon1", ["any"]), ("other", [])])
def test_a_site_lists_the_hubs_silences_that_can_apply_to_it(c, site, expected):
    assert sorted(s["comment"] for s in c.ask("g1", f"/api/v1/silences?local=true&site={site}")[1]["local_silences"]) == expected


def test_the_cli_names_the_hub(c):
    listed = rows(c)
    assert "live" not in listed["ams1"] and listed["ams1"][-1] == listed["lon1"][-1] == "fra1"
    assert rows(c, "overview")["ams1"][:3] == ["1", "1", "1"]
    text = c.tocsinctl("sites", "alerts", "--site", "ams1").stdout
    assert "PSUFailed" in text and "DiskSlow" in text and "FanSlow" not in text


def test_the_views_name_the_hub(c, screen):
    show(c, screen, "sites", "4 sites (2 without edges)")
    assert sorted(values(screen, ".sites h2")) == ["ams1", "fra1", "lon1", "osl1"]
    card = values(screen, "[data-key='panel ams1']")[0]
    assert all(text in card for text in ("Via fra1", "1 triggered", "1 critical", "PSUFailed")) and "eachable" not in card
    assert "ams1, lon1, osl1" in values(screen, "[data-key='panel fra1']")[0]
    check(screen, "hub-sites")
    assert "Paging duty" not in show(c, screen, "sites/ams1", "This site has no edges")
    check(screen, "hub-site")
    assert "Via fra1" in show(c, screen, "home", "2 of 2")
    check(screen, "hub-home")


@pytest.mark.parametrize("view", ["alerts", "silences", "incidents", "teams/root?tab=simulate"])
def test_the_menus_offer_a_site_without_edges(c, screen, view):
    screen.open("about:blank")
    screen.open(f"{c.url('g1')}/#/{view}")
    wait_for("the menu", PATIENCE_S, lambda: "osl1" in values(screen, "option", "value"))
    assert values(screen, "option", "value").count("lon1") == 1


def test_an_edge_marks_and_locks_its_copy_of_a_global_silence(c, screen):
    original = c.ask("g1", "/api/v2/silences", silence(alertname="Recabling") | {"comment": "new cables"})[1]["silenceID"]
    url = c.url("fra1/e1")
    [copy] = wait_for("the copy", PATIENCE_S,
                      lambda: [s["id"] for s in request(url + "/api/v2/silences")[1] if s["comment"] == "new cables"])
    assert show(c, screen, "silences", "new cables", "fra1/e1").count("Copy of a global silence") == 1
    assert values(screen, ".silences .expire", "ariaDisabled").count("true") == 1
    assert values(screen, f"[data-key='{copy}'] [aria-disabled]") == ["Extend 1h", "Edit", "Expire"]
    check(screen, "edge-copy")
    assert "Copy of a global silence" in show(c, screen, f"silences/{copy}", "Matching alerts", "fra1/e1")
    screen.click("button.expire")
    screen.until("edit or expire the original on the global node g1")
    rejected = c.tocsinctl("silence", "expire", copy, f"--alertmanager.url={url}", check=False)
    assert rejected.returncode == 1 and f"{original} on the global node g1" in rejected.stderr
    assert "Copy of" not in show(c, screen, "silences", "new cables")
    c.tocsinctl("maintenance", "end", original)


@pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="an edge needs 20 seconds to share that many alerts")
def test_the_omitted_alerts_of_a_hub_count_for_no_site(c):
    c.fire(*(c.alert("Noise", "ams1", "info", instance=str(n)) for n in range(2100)))
    wait_for("the omitted alerts", PATIENCE_S, lambda: sites(c)["fra1"]["local"]["omitted_alerts"])
    assert sites(c)["fra1"]["alerts"]["info"] == 0
    assert sites(c)["ams1"]["local"]["state"] == "partial"
    assert c.ask("g1", "/api/tocsin/v1/alerts?local=true&filter=site%3Dfra1")[1]["alerts"] <= 2


def test_a_site_whose_hub_is_unreachable_is_not_called_unreachable(c, screen):
    c.cut("fra1")
    wait_for("the lost hub", PATIENCE_S, lambda: not sites(c)["ams1"]["hubs"][0]["reachable"])
    assert rows(c)["ams1"][-2:] == ["fra1", "(unreachable)"]
    show(c, screen, "sites", "4 sites (2 without edges), 1 unreachable")
    card = values(screen, "[data-key='panel ams1']")[0]
    assert "Hub fra1 unreachable" in card and "Last known alerts" in card and "Retire" not in card
    check(screen, "hub-lost")
