"""The web views of the sites' local alerts and silences. SCREENSHOTS names a directory for pictures."""
import json
import os

import pytest
import web_checks
from browser import Browser
from cluster import PASSWORD, request, wait_for
from datacenters import PATIENCE_S, Datacenters, alert, silence
from web_catalog import OBSERVER

MARKUP = "<img src=x id=injected>"
# Adds copies of the first reachable site to the node's response.
SIXTY_SITES = """const original = window.fetch;
window.fetch = async (url, options) => {
  const response = await original(url, options);
  if (!String(url).includes("v1/sites")) return response;
  const list = await response.json(), model = list.sites.find(s => s.reachable);
  for (let n = 4; n <= 60; n++) list.sites.push({ ...model, site: `dc${n}`, alerts: { warning: n % 7 },
    worst_alerts: ["DiskSlow", "KubeDeploymentReplicasMismatch"].slice(0, n % 7).map(alertname => ({ alertname, severity: "warning" })),
    streams: [...model.streams, { ...model.streams[0], node: "e2", sharing: "off" }],
    local: { ...model.local, silences: n % 3, silences_off: false, state: n === 7 ? "off" : "current", age_ms: n === 7 ? -1 : 3000 } });
  return Response.json(list);
};"""


@pytest.fixture(scope="module")
def c(tmp_path_factory):
    with Datacenters(tmp_path_factory.mktemp("views"), ["ams1", "fra1", "lon1"], ["e1"], ["g1", "g2"], silent_after="30s") as c:
        c.fire("lon1", alert("UPSOnBattery", summary="UPS 2 has 12 minutes left", team="facilities", instance="ups2"),
               *(alert(f"BackupFailed{n}", "error") | {"startsAt": "2020-01-01T00:00:00Z"} for n in range(5)))
        c.fire("ams1", alert("DiskSlow", team="storage", instance="db1:9100"), alert(MARKUP, "info", MARKUP, note=MARKUP))
        c.fire("fra1", alert("DatabaseDown", "critical", "PostgreSQL does not respond", team="database", instance="db1:9187"),
               alert("RAIDDegraded", summary="One disk of md0 has failed", team="storage", instance="db1:9100"),
               *(alert("FanSlow", summary="A fan is below 900 rpm", team="web", instance=f"web{n}") for n in range(3)))
        assert request(c.url("fra1/e1") + "/api/v2/silences", silence(instance="web1") | {"comment": MARKUP})[0] == 200
        wait_for("the alerts", PATIENCE_S, lambda: len(c.shown("")) >= 13 and c.site("fra1")["local"]["silences"], every=1)
        c.cut("lon1")
        wait_for("the outage", PATIENCE_S, lambda: (s := c.site("lon1"))["state"] == "silent" and not s["reachable"], every=2)
        yield c


@pytest.fixture(scope="module")
def screen(c):
    browser = Browser(c.folder)
    browser.cdp("Page.addScriptToEvaluateOnNewDocument", source=OBSERVER)
    browser.log_in("wei", PASSWORD)
    yield browser
    browser.close()


def show(c, screen, view, text, node="g1"):
    screen.open(f"{c.url(node)}/#/{view}")
    return screen.until(text)


def check(screen, name):
    for width, height in ((360, 1400), (1280, 900)):
        for theme in ("dark", "light") if "SCREENSHOTS" in os.environ else ():
            screen.emulate(width, height, dark=theme == "dark")
            screen.picture(f"{os.environ['SCREENSHOTS']}/{name}-{width}-{theme}.png")
        screen.emulate(width, height)
        assert web_checks.layout(screen, width) == []
    assert web_checks.accessibility(screen) == []
    assert screen.run("return document.getElementById('injected')") is None


def values(screen, selector, name="innerText"):
    return screen.run("return [...document.querySelectorAll(arguments[0])].map(e => e[arguments[1]])", selector, name)


def test_the_worst_site_comes_first_with_its_last_alerts(c, screen):
    show(c, screen, "sites", "UPS 2 has 12 minutes left")
    assert values(screen, ".sites h2") == ["lon1", "fra1", "ams1"]
    assert all(text in values(screen, ".sites .panel")[0] for text in ("lola", "Out of date", "Last known alerts"))
    assert values(screen, ".sites .first") == ["View alerts"]
    check(screen, "sites")
    screen.click("[data-key='panel fra1'] .alert-counts a:has(.warning)")
    screen.until("3 alerts, 3 active. 3 local")


def test_a_healthy_card_names_alerts_and_leaves_the_details_to_the_site(c, screen):
    show(c, screen, "sites", "PostgreSQL does not respond")
    assert values(screen, "nav a", "hash")[2:4] == ["#/alerts", "#/sites"]
    assert values(screen, "[data-key='panel fra1'] .top-alerts a") == ["DatabaseDown", "FanSlow", "RAIDDegraded"]
    assert values(screen, "[data-key='panel ams1'] .top-alerts a") == ["DiskSlow", MARKUP]
    assert ["Paging duty" in text for text in values(screen, ".sites .panel")] == [True, False, False]
    screen.click("[aria-label='Details of fra1']")
    assert "Edge e1" in screen.until("Not on standby")


def test_the_page_about_a_dark_site_and_its_incident_show_the_newest_warning(c, screen):
    warning = "Newest warning: UPSOnBattery began "
    wait_for("the page", PATIENCE_S, lambda: warning in json.dumps(c.receiver.rows))
    incident = next(i["id"] for i in c.incidents("g1") if i["title"] == "TocsinSiteSilent lon1")
    assert "before the last contact (UPS 2 has 12 minutes left)." in show(c, screen, f"incidents/{incident}", warning)
    check(screen, "dark-site-incident")


def suggested(screen, *expected):
    wait_for(f"the suggestions {expected}", PATIENCE_S, lambda: values(screen, "#suggestions button") == list(expected))


def test_the_silence_form_suggests_the_labels_of_shared_alerts(c, screen):
    assert "Creator" not in show(c, screen, 'silences/new?filter={site="ams1"}', "Labels:")
    assert "site" not in values(screen, "#suggestions button")
    screen.type("#matchers", "\nalertn")
    suggested(screen, "alertname")
    screen.click("#suggestions button")
    suggested(screen, MARKUP, "DiskSlow")
    screen.until("Select or enter a value")
    check(screen, "silence-form-values")
    screen.click("#suggestions button:last-of-type")
    suggested(screen, "instance", "severity", "team")
    assert values(screen, "#matchers", "value") == ['site="ams1"\nalertname="DiskSlow"']
    screen.click("#suggestions button")
    suggested(screen, "db1:9100")
    assert values(screen, "#matchers", "value") == ['site="ams1"\nalertname="DiskSlow"\ninstance="']


def test_alerts_are_filtered_by_site_team_and_severity(c, screen):
    assert "Out of date: lon1" in show(c, screen, "alerts", MARKUP)
    check(screen, "alerts")
    for name, value, text in (("site", "fra1", "5 alerts, 4"), ("severity", "warning", "4 alerts, 3"), ("team", "web", "3 alerts, 2")):
        screen.click(f"#scope-{name} [value={value}]")
        screen.until(text)


def test_a_local_silence_is_read_only(c, screen):
    assert MARKUP in show(c, screen, "silences?site=fra1", "Local to fra1")
    assert values(screen, ".silences button") == []
    assert f":{c.port('fra1/e1')}/#/silences/" in values(screen, ".silences a", "href")[0]
    check(screen, "silences")
    screen.click("#scope-site [value=ams1]")
    screen.until("No silences match")


def test_an_incident_shows_the_warnings_of_its_hosts(c, screen):
    incident = next(i["id"] for i in c.incidents("g1") if i["title"] == "DatabaseDown")
    show(c, screen, f"incidents/{incident}", "Local alerts on the same hosts")
    assert values(screen, ".top-alerts a") == ["RAIDDegraded"]
    check(screen, "incident")


def test_the_silence_form_counts_local_alerts_or_links_to_the_edge(c, screen):
    for instance, text in (("web0", "It silences 1 local alert."), ("db1:9100", "use the form of its edge")):
        show(c, screen, f'alerts?kind=local&filter={{site="fra1",instance="{instance}"}}', "1 alert, 1 active")
        screen.click(".alert-links a[href^='#/silences/new']")
        screen.until(text)
    [link] = values(screen, "#preview a", "href")
    assert f":{c.port('fra1/e1')}/#/silences/new?" in link and "fra1" not in link
    show(c, screen, 'silences/new?filter={alertname="DiskSlow"}', "1 matching alert belongs to another team")
    assert values(screen, "#preview a") == ["ams1"]


def test_a_site_grant_allows_silencing_from_an_incident(c, screen):
    incident = next(i["id"] for i in c.incidents("g1") if i["title"] == "DatabaseDown")
    assert "silence" in c.call("anouk", f"/api/v1/incidents/{incident}")[1]["denied"]
    screen.log_in("remote-hands", PASSWORD)
    screen.open("about:blank")
    show(c, screen, f"incidents/{incident}", "Firing alerts")
    screen.click("#silence")
    screen.until("This silence affects 1 alert")
    assert "other sites still page" in show(c, screen, f"silences/new?incident={incident}", "Applies only to team database")
    assert 'site="fra1"' in values(screen, "#matchers", "value")[0]


def test_a_site_that_keeps_its_silences_says_so(c, screen):
    c.write("ams1-e1.yml", c.federation_yml("ams1", "e1").replace("{enabled: true}", "{enabled: true, silences: false}"))
    assert request(c.url("ams1/e1") + "/-/reload", method="POST")[0] == 200
    wait_for("the setting", PATIENCE_S, lambda: c.site("ams1")["local"]["silences_off"], every=1)
    show(c, screen, "sites/ams1", "Local not shared")
    show(c, screen, "silences", "Not shared: ams1")
    assert "Not shared" not in show(c, screen, "alerts", "DiskSlow")
    assert "local silences of ams1: not shared" in c.tocsinctl("sites", "silences").stderr
    assert "not shared" not in c.tocsinctl("sites", "alerts").stderr


def test_sixty_sites_are_a_table(c, screen):
    screen.run(SIXTY_SITES)
    show(c, screen, "sites", "1 of 60 sites unreachable")
    assert values(screen, "tbody .name")[:2] == ["lon1", "fra1"] and values(screen, ".sites h2") == ["lon1"]
    assert values(screen, "[data-key=fra1] .worst") == ["DatabaseDown", "FanSlow", "RAIDDegraded"]
    assert values(screen, "[data-key=ams1] .worst") == ["DiskSlow", MARKUP]
    screen.emulate(960, 900)
    assert web_checks.layout(screen, 960) == []
    check(screen, "sixty-sites")
    screen.click("[data-key=fra1] .worst.warning")
    screen.until("3 alerts, 2 active")


def test_a_site_names_an_edge_that_does_not_share(c, screen):
    assert "None known" in show(c, screen, "sites/dc6", "shares no local alerts")


def test_a_restarted_node_links_to_its_peer(c, screen):
    c.kill("g2")
    c.start_global("g2")
    c.wait_ready("g2", PATIENCE_S)
    assert "No data" in show(c, screen, "sites/lon1", "Another node may have them: g1", "g2")


def test_a_global_silence_is_not_also_shown_as_a_silence_of_the_site(c, screen):
    assert c.ask("g1", "/api/v2/silences", silence(alertname="DatabaseDown"))[0] == 200
    wait_for("the edge's copy", PATIENCE_S, lambda: any(a.get("suppressed") for a in c.shown("filter=alertname=DatabaseDown")), every=1)
    assert "silenced at its site" not in show(c, screen, 'alerts?filter={alertname="DatabaseDown"}', "Replacing a power strip")


def test_an_edge_without_roles_suggests_labels_and_asks_for_the_creator(c, screen):
    assert "Creator" in show(c, screen, "silences/new", "Labels:", "fra1/e1")
    check(screen, "silence-form-edge")
    screen.type("#matchers", 'team="web", instance=web')
    suggested(screen, "web0", "web1", "web2")
    screen.click("#suggestions button")
    screen.until("This silence affects 1 alert: FanSlow.")
    assert values(screen, "#matchers", "value") == ['team="web", instance="web0"']
