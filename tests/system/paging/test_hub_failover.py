"""Answers to a hub's alerts survive failovers, standby and the move of a site to its own edges (R18)."""
import pytest
from fleet import MINUTE
from hub_fleet import HUB, HubFleet, summary

NODES = ("g1", "g2", "g3")


@pytest.mark.parametrize("at_hub", [["ams1"], ["ams1", "fra1", "lon1"]], ids=["other_site", "all_sites"])
def test_an_acknowledged_incident_pages_no_one_without_the_paging_node_and_the_hub(tmp_path, at_hub):
    with HubFleet(str(tmp_path), "datacenter", NODES) as f:
        f.launch()
        f.post("DNSDown", at_hub, team="db")
        f.post("DNSDown", ["nyc1"], to="nyc1", team="db")
        [page] = f.during(MINUTE, "DNSDown")
        assert (page.to, page.sites) == ("db", [*at_hub, "nyc1"])
        node = f.duty_holder(HUB)
        f.acknowledge(page, node)
        f.kill(node)
        f.cut(HUB)
        f.post("Unanswered", ["ams1"])
        assert f.during(12 * MINUTE, "DNSDown") == []
        assert summary(f.during(0, "Unanswered"))[0] == ("standby", "page", ["ams1"])

        f.heal(HUB)
        f.start_global(node)
        assert f.during(2 * MINUTE, "DNSDown") == []
        for name in NODES:
            [incident] = [i for i in f.incidents(name) if i["title"] == "DNSDown"]
            assert (incident["state"], incident["affected_sites"]) == ("acknowledged", page.sites)


@pytest.mark.parametrize("label", ["site", "datacenter"])
def test_after_one_team_answers_a_standby_page_only_the_other_team_is_paged(tmp_path, label):
    with HubFleet(str(tmp_path), label) as f:
        f.standby_user = "ams1-ops"
        f.launch()
        f.cut(HUB)
        f.post("PSUFailed", ["ams1", "lon1"], team="hardware")
        [page] = f.during(2 * MINUTE, "PSUFailed")
        assert (page.to, page.sites) == ("standby", ["ams1", "lon1"])
        f.acknowledge(page, "fra1/e1")
        f.heal(HUB)
        assert summary(f.during(3 * MINUTE, "PSUFailed")) == [("lon1-ops", "page", ["lon1"])]
        assert {i["team"]: i["state"] for i in f.open_incidents()} == {"ams1-ops": "acknowledged", "lon1-ops": "triggered"}


@pytest.mark.parametrize("label, places", [("site", ["ams1"]), ("datacenter", ["ams1", "lon1"])], ids=["alone", "with_lon1"])
def test_a_site_gets_its_own_edges_during_an_acknowledged_incident(tmp_path, label, places):
    with HubFleet(str(tmp_path), label, NODES[:2]) as f:
        def send_for(minutes, **places_by_site):
            for _ in range(minutes):
                for site, sent in places_by_site.items():
                    f.post("DiskFull", sent, to=site, lasts_s=4 * MINUTE, team="db")
                f.wait(MINUTE)
            return f.during(0, "DiskFull")

        f.launch()
        [page] = send_for(1, fra1=places)
        f.acknowledge(page, "g1")

        f.start_edge("ams1", "e1")
        extra = send_for(7, fra1=places, ams1=["ams1"])
        assert len(extra) <= 1
        for page in extra:
            assert (page.to, page.event, page.sites, page.hosts) == ("db", "page", places, places)
            f.acknowledge(page, "g1")

        assert send_for(10, fra1=places[1:], ams1=["ams1"]) == []
        f.listed = f.permitted = ["lon1"]
        f.reload(*f.edges(HUB), *f.globals)
        assert send_for(2, fra1=places[1:], ams1=["ams1"]) == []
        assert [(i["state"], i["affected_sites"]) for i in f.open_incidents()] == [("acknowledged", places)]
        f.cut("ams1")
        assert send_for(3, fra1=places[1:], ams1=["ams1"]) == []
        f.heal("ams1")

        f.post("DiskFull", ["ams1"], to="ams1", lasts_s=0, team="db")
        f.post("DiskFull", places[1:], lasts_s=0, team="db")
        assert summary(f.during(6 * MINUTE, "DiskFull")) == [("db", "resolved", places)]
