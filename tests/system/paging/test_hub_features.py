"""Rules, inhibition, the outage alarm, attachments and relays use the site that a hub's alert is about (R18)."""
import shutil

import pytest
from fleet import MINUTE
from hub_fleet import HUB, HubFleet, hosts_paged, summary

ALARM = "TocsinOutageAcrossTeams"


@pytest.fixture(name="f")
def fleet(tmp_path):
    with HubFleet(str(tmp_path), "datacenter") as f:
        yield f


def test_on_sites_counts_the_sites_of_the_alerts(f):
    f.launch(rules=[{"name": "wide", "matchers": ["alertname=Wide"], "on_sites": [3]}])
    f.post("Wide", ["ams1"], team="db")
    assert summary(f.during(MINUTE, "Wide")) == [("db", "page", ["ams1"])]
    f.post("Wide", ["lon1"], team="db")
    assert f.during(2 * MINUTE, "Wide") == []
    f.post("Wide", ["fra1"], team="db")
    assert summary(f.during(MINUTE, "Wide")) == [("db", "page", ["ams1", "fra1", "lon1"])]


def test_a_per_site_rule_opens_one_incident_for_each_site(f):
    f.launch(rules=[{"name": "local", "matchers": ["alertname=Local"], "mode": "per-site"}])
    f.post("Local", ["ams1", "lon1", "none", "typo"], team="db")
    pages = sorted(f.during(MINUTE, "Local"), key=lambda page: page.sites)
    assert [(page.sites, page.hosts) for page in pages] == [(["ams1"], ["ams1"]), (["fra1"], ["none", "typo"]), (["lon1"], ["lon1"])]
    for page in pages[:2]:
        f.acknowledge(page, "g1")
    [repeated] = f.during(10 * MINUTE, "Local")
    assert repeated.hosts == ["lon1"]
    f.acknowledge(repeated, "g1")
    f.wait(5)
    f.cut(HUB)
    assert f.during(12 * MINUTE, "Local") == []


def test_a_global_inhibition_applies_only_at_the_sources_site(f):
    f.launch(inhibit_rules=[{"name": "power", "source_matchers": ["alertname=PowerLost"], "target_matchers": ["alertname=HostDown"],
                             "equal": ["site"]}])
    f.post("PowerLost", ["ams1"])
    f.post("HostDown", ["ams1", "fra1", "lon1"], team="db")
    assert hosts_paged(f.during(MINUTE, "HostDown")) == ["fra1", "lon1"]
    f.post("PowerLost", ["ams1"], lasts_s=0)
    assert "ams1" in hosts_paged(f.during(11 * MINUTE, "HostDown"))


def test_the_outage_alarm_names_the_site_and_an_attachment_spares_other_sites(f):
    f.launch(outage_alarm={"enabled": True})
    for name, team, place in [("Lag", "db", "lon1"), ("Slow", "web", "fra1"), ("Fan", "hardware", "ams1")]:
        f.post(name, [place], team=team)
    assert f.during(2 * MINUTE, ALARM) == []

    f.post("Down", ["ams1"], team="db")
    f.post("Errors", ["ams1"], team="web")
    assert summary(f.during(2 * MINUTE, ALARM)) == [("root", "page", ["ams1"])]

    ids = {i["title"]: i["id"] for i in f.open_incidents()}
    f.call("g1", f"/api/v1/incidents/{ids['Fan']}/attach", {"incidents": [ids["Down"], ids["Errors"]], "duration": "2h"})
    f.notifications.clear()
    f.post("Down", ["lon1"], team="db")
    assert "lon1" in hosts_paged(f.during(11 * MINUTE, "Down"))
    assert hosts_paged(f.during(0, "Errors")) == []


def test_a_relayed_alert_keeps_its_site(tmp_path):
    with HubFleet(str(tmp_path), "datacenter", ("g1", "g2", "g3")) as f:
        f.launch()
        f.post("DNSDown", ["nyc1"], to="nyc1", team="db")
        f.wait(5)
        f.cut(HUB, f.duty_holder("nyc1"))
        f.post("DNSDown", ["ams1"], team="db")
        f.post("PSUFailed", ["lon1"], team="hardware")
        f.wait(2 * MINUTE)
        assert summary(f.during(0, "PSUFailed")) == [("lon1-ops", "page", ["lon1"])]
        for node in f.globals:
            assert {i["title"]: (i["team"], i["affected_sites"]) for i in f.incidents(node) if i["team"] != "root"} == {
                "DNSDown": ("db", ["ams1", "nyc1"]), "PSUFailed": ("lon1-ops", ["lon1"])}, node


def test_the_list_of_a_replaced_edge_no_longer_applies(f):
    f.launch()
    f.listed = []
    f.configure()
    for edge in f.edges(HUB):
        f.kill(edge)
        shutil.rmtree(f.path("data-" + edge.replace("/", "-")))
        f.start_edge(*edge.split("/"))
    f.wait(2 * MINUTE)
    f.post("PSUFailed", ["ams1"], team="hardware")
    assert summary(f.during(MINUTE, "PSUFailed")) == [("root", "page", ["fra1"])]
