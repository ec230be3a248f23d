"""A hub's edges report for other sites (R18)."""
import pytest
from cluster import wait_for
from datacenters import PATIENCE_S
from hub import Hub


@pytest.fixture(scope="module", name="c", params=["site", "datacenter"])
def hub(request, tmp_path_factory):
    c = Hub(tmp_path_factory.mktemp("hub"), request.param)
    c.hub_settings["heartbeats"] = [{"name": "watchdog", "matchers": ['alertname="Watchdog"'], "every": "3s", "per_site": True,
                                     "wait_for_first": True}]
    with c:
        yield c


def test_a_common_failure_gives_one_page_that_names_all_sites(c):
    c.fire(*(c.alert("DNSDown", site) for site in ("ams1", "lon1", "fra1")))
    assert c.paged("DNSDown") == [("root", ["ams1", "fra1", "lon1"])]


def test_a_sites_own_team_is_paged(c):
    c.fire(c.alert("PSUFailed", "ams1", team="hardware"))
    assert c.paged("PSUFailed") == [("ams1-ops", ["ams1"])]
    assert [i["title"] for i in c.ask("g1", "/api/v1/incidents?site=ams1&team=ams1-ops")[1]["incidents"]] == ["PSUFailed"]
    assert c.ask("g1", "/api/v1/incidents?site=fra1&team=ams1-ops")[1]["incidents"] == []


@pytest.mark.parametrize("value", ["typo", "forbidden", ""])
def test_any_other_value_pages_as_the_hub(c, value):
    c.fire(c.alert(f"Odd-{value}-", value, team="hardware"))
    assert c.paged(f"Odd-{value}-") == [("root", ["fra1"])]
    assert value != "forbidden" or "tocsin_global_site_forbidden_total 1" in c.ask("g1", "/metrics")[1]


def test_status_names_the_unlisted_and_the_forbidden_value(c):
    c.fire(c.alert("Typo", "typo", "warning"))
    text = str(c.ask("g1", "/api/v1/status")[1])
    assert "forwarded for 4 teams" in text  # This includes the team that owns only alerts of ams1.
    assert f'{c.label}="typo", which reports_for does not list' in text and "not permitted to report for forbidden" in text


def test_a_warning_is_shown_at_its_site(c):
    c.fire(c.alert("FanSlow", "lon1", "warning"))
    wait_for("the warning", PATIENCE_S, lambda: "FanSlow" in str(c.ask("g1", "/api/tocsin/v1/alerts?local=true&filter=site=lon1")[1]))


def test_a_lost_watchdog_raises_an_alarm_for_its_site(c):
    def only_ams1_sends():
        c.fire(c.alert("Watchdog", "ams1", "none"))
        return c.messages("TocsinHeartbeatMissing")

    c.fire(c.alert("Watchdog", "lon1", "none"))
    assert wait_for("the alarm", PATIENCE_S, only_ams1_sends, every=0.2) == [("root", ["lon1"])]


def test_the_sites_survive_a_restart_of_both_tiers(tmp_path):
    with Hub(tmp_path, "datacenter") as c:
        c.fire(c.alert("LinkDown", "ams1"))
        c.paged("LinkDown")
        for name in ("fra1/e1", "g1"):
            c.kill(name)
        c.start_global("g1")
        incident = wait_for("the incident", PATIENCE_S, lambda: c.ask("g1", "/api/v1/incidents")[0] == 200 and c.incident("LinkDown"))
        assert incident["affected_sites"] == ["ams1"]
        alerts = c.ask("g1", f"/api/v1/incidents/{incident['id']}")[1]["members"]
        assert [(a["site"], a["hub"], a["labels"]["site"]) for a in alerts] == [("ams1", "fra1", "ams1")]


def test_a_reload_moves_firing_alerts_and_translates_windows_again(tmp_path):
    c = Hub(tmp_path, "datacenter")
    settings, c.hub_settings = c.hub_settings, {}
    with c:
        c.window(site="fra1")
        c.fire(c.alert("Down", "ams1", instance="a"), c.alert("Down", "", instance="own"))
        wait_for("the window", PATIENCE_S, lambda: c.muted_at() == ["a", "own"])
        c.fire(c.alert("Watchdog", "lon1", "none", instance="w"))
        assert "reports_for: {label: datacenter, sites: [ams1, lon1]}" in str(c.ask("g1", "/api/v1/status")[1])
        for c.hub_settings, muted in [(settings, ["own"]), ({}, ["a", "own", "w"]), (settings, ["own"])]:
            c.reload_hub()
            assert c.muted_at() == muted
            assert c.paged("Down")[0][0] == "root" and "ams1" in c.incident("Down")["affected_sites"]
