"""Simulations, explanations, the history, comparisons and postmortems use the site that a hub has named for an alert."""
import json
from datetime import UTC, datetime

import pytest
import yaml
from cluster import wait_for
from datacenters import PATIENCE_S
from hub import Hub


class HubWithOldPager(Hub):
    def write_configs(self, global_yml, alertmanager_yml):
        config = yaml.safe_load(alertmanager_yml)
        config["route"] |= {"receiver": "old", "group_by": ["..."], "group_wait": "0s"}
        config["receivers"].append({"name": "old", "pagerduty_configs": [{"routing_key": "key", "url": "@RECEIVER@/old"}]})
        super().write_configs(global_yml, yaml.safe_dump(config))


@pytest.fixture(scope="module", params=["site", "datacenter"])
def c(request, tmp_path_factory):
    """The alerts differ only in their site, and each has an incident of its own. The hub's own alert has no such label."""
    c = HubWithOldPager(tmp_path_factory.mktemp("hub"), request.param)
    c.config["rules"] = [{"name": "each-site", "matchers": ['alertname="PSUFailed"'], "by": ["alertname"], "mode": "per-site"}]
    c.config["silent_after"] = "10s"
    with c:
        c.fire(*(c.alert("PSUFailed", site, team="hardware") for site in (None, "ams1", "lon1")))
        wait_for("the pages", PATIENCE_S, lambda: global_history(c, "PSUFailed").count(" was paged ") >= 3)
        wait_for("the old pager", PATIENCE_S, lambda: ctl(c, "history", "PSUFailed").count(" was notified ") >= 3)
        yield c


def ctl(c, *args):
    return c.tocsinctl(*args, "--alertmanager.url", c.edge_url("fra1", "e1"), check=False).stdout


def global_history(c, matcher):
    return c.tocsinctl("history", matcher, "--alertmanager.url", c.global_url("g1", credentials=True)).stdout


@pytest.mark.parametrize("option", [[], ["--site", "fra1"], ["--site", "ams1"]])
def test_simulate(c, option):
    result = json.loads(c.tocsinctl("simulate", "-o", "json", *option, "alertname=PSUFailed", "team=hardware", f"{c.label}=ams1").stdout)
    assert result["site"] == "ams1" and "exported_site" not in result["labels"] and "ams1-ops" in json.dumps(result["timeline"])


@pytest.mark.parametrize("value", ["forbidden", "unlisted"])
def test_simulate_gives_other_values_to_the_hub(c, value):
    assert json.loads(c.tocsinctl("simulate", "-o", "json", "--site", "fra1", "alertname=A", f"{c.label}={value}").stdout)["site"] == "fra1"


def test_explain_keeps_the_sites_apart(c):
    parts = ctl(c, "explain", "PSUFailed").split("has been firing since")[1:]
    assert sorted("ams1-ops" in part for part in parts) == [False, False, True]
    assert all("was notified at" in part and "was paged at" in part for part in parts)
    text = ctl(c, "explain", "PSUFailed", "site=ams1")
    assert text.count("has been firing since") == 1 and "ams1-ops" in text


def test_history(c):
    text = global_history(c, "site=ams1")
    assert "ams1-ops" in text and "lon1" not in text
    assert "ams1" not in global_history(c, "site=fra1")
    text = ctl(c, "history", f"{c.label}=ams1")  # An edge has the labels as they were sent.
    assert text.count("started firing") == 1


def test_compare_finds_the_page_of_each_site(c):
    result = json.loads(ctl(c, "compare-paging", "-o", "json", "PSUFailed"))
    assert result["both_n"] == 3 and result["differences"] == [] and "--global.url" not in str(result["not_compared"])


def test_a_postmortem_has_the_alerts_site_and_the_outage_of_its_hub(c):
    def events():
        return {(e["what"], e["site"]) for e in postmortem()["events"] if "site" in e}

    def postmortem():
        return json.loads(c.tocsinctl("postmortem", "-o", "json", "--team=ams1-ops").stdout)

    # After another firing, only the history has the first one.
    alert = c.alert("PSUFailed", "ams1", team="hardware")
    c.fire(alert | {"endsAt": datetime.now(UTC).isoformat()})
    wait_for("the end", PATIENCE_S, lambda: "alert resolved" in dict(events()))
    c.fire(alert | {"startsAt": datetime.now(UTC).isoformat()})
    wait_for("the next firing", PATIENCE_S, lambda: global_history(c, "site=ams1").count("started firing") == 2)
    assert events() == {("alert firing", "ams1"), ("alert resolved", "ams1")} and "at 1 site" in postmortem()["summary"]
    if c.label == "site":  # The outage takes 10 seconds, and does not depend on the label.
        return
    c.cut("fra1")
    wait_for("the outage", PATIENCE_S, lambda: ("site unreachable", "fra1") in events(), every=1)
    assert [s["site"] for s in postmortem()["chart"]["sites"]] == ["ams1"]
