"""The global view agrees with each edge. AMTOOL names another amtool, and ALERTS a directory with further alerts in .jsonl files."""
import json
import os
import re
import subprocess
import time
from datetime import datetime
from pathlib import Path

import pytest
from cluster import request, wait_for
from datacenters import FUTURE, PATIENCE_S, Datacenters, alert, silence

SITES = ["ams1", "fra1", "lon1"]


@pytest.fixture(scope="module")
def c(tmp_path_factory):
    files = sorted(Path(os.environ["ALERTS"]).glob("*.jsonl")) if "ALERTS" in os.environ else []
    more = [json.loads(line) | {"endsAt": FUTURE} for path in files for line in path.read_text().splitlines()]
    with Datacenters(tmp_path_factory.mktemp("sites"), SITES, ["e1", "e2"], ["g1", "g2"], silent_after="30s") as c:
        for n, site in enumerate(SITES):
            c.fire(site, alert("UPSOnBattery", summary="12 minutes left", team="facilities"), alert("FanSlow", "info", team="web"),
                   alert("DiskFull", "critical", team="storage"), *more[n::len(SITES)])
        assert request(c.url("fra1/e1") + "/api/v2/silences", silence(alertname="FanSlow"))[0] == 200
        yield c


def agrees(c, edge):
    site = edge.split("/")[0]
    command = [os.environ.get("AMTOOL") or c.program("tocsinctl"), "alert", "query", "-a", "-s", "-i", "-o", "json"]
    listed = json.loads(subprocess.check_output([*command, f"--alertmanager.url={c.url(edge)}"]))
    expected = {a["fingerprint"]: (a["labels"] | {"site": site}, a["status"]["state"] == "active") for a in listed}
    return all(expected == {a["fingerprint"]: (a["labels"], a["local"]["state"] == "active" if "local" in a else not a["suppressed"])
                            for a in c.shown(f"filter=site={site}", node)} for node in c.globals)


def wait_for_agreement(c):
    began = time.monotonic()
    for edge in set(c.processes) - set(c.globals):
        wait_for(f"agreement with {edge}", PATIENCE_S, lambda edge=edge: agrees(c, edge), every=2)
    print(f"agreement after {time.monotonic() - began:.0f} s")


def test_the_view_agrees_with_each_edge(c):
    wait_for_agreement(c)
    assert request(c.url("g1") + "/api/tocsin/v1/alerts?local=true")[0] == 401
    assert "UPSOnBattery" not in json.dumps([c.incidents("g1"), c.ask("g1", "/api/v2/alerts"), c.receiver.rows])


def test_the_cli_filters_by_site_team_and_severity(c):
    def rows(*args):
        return [" ".join(line.split()) for line in c.tocsinctl("sites", *args).stdout.splitlines()[1:]]

    [row] = rows("alerts", "--team=dc-fra1")
    assert row.startswith("fra1 UPSOnBattery warning dc-fra1 local active 12 minutes left")
    [row] = rows("alerts", "--site=ams1", "--severity=critical", "DiskFull")
    assert row.startswith("ams1 DiskFull critical storage pages active")
    [row] = rows("silences", "--site=fra1")
    assert 'fra1 active {alertname="FanSlow"}' in row
    assert not rows("silences", "--site=ams1") and not rows("silences", "--team=dc-ams1")
    assert sorted(row.split()[0] for row in rows("overview")) == SITES
    for option in ("--site=nowhere", "--team=nobody"):
        assert "not found" in c.tocsinctl("sites", "alerts", option, check=False).stderr


def test_it_agrees_after_an_edge_dies_and_a_node_restarts(c):
    wait_for("settled edges", PATIENCE_S, lambda: {e["sharing"] for e in c.site("fra1")["streams"]} == {"current"}, every=2)
    c.kill("fra1/e1")
    c.fire("fra1", alert("UPSOnBattery", team="facilities") | {"endsAt": datetime.now().astimezone().isoformat()}, alert("DoorOpen"))
    wait_for_agreement(c)
    c.kill("g2")
    c.start_global("g2")
    c.wait_ready("g2", PATIENCE_S)
    wait_for_agreement(c)


def test_a_dark_site_keeps_its_last_alerts(c):
    c.cut("lon1")
    wait_for("the outage", PATIENCE_S, lambda: (s := c.site("lon1"))["state"] == "silent" and not s["reachable"], every=2)
    listed = c.tocsinctl("sites", "alerts", "--site=lon1")
    assert "UPSOnBattery" in listed.stdout and re.search(r"local alerts of lon1: \w+ old", listed.stderr)
    assert c.site("lon1")["roster"] == [{"user": "lola"}]
    site, reachable, triggered, *_ = c.tocsinctl("sites", "overview").stdout.splitlines()[1].split()
    assert (site, reachable) == ("lon1", "false") and int(triggered) > 0


def wait_for_incident(c, team, title):
    return wait_for(title, PATIENCE_S, lambda: [i for i in c.incidents("g1", f"?team={team}") if i["title"] == title], every=1)[0]


def times_at_lon1(c, incident, what):
    events = json.loads(c.tocsinctl("postmortem", incident["id"], "-o", "json").stdout)["events"]
    return [e["at"] for e in events if e["what"] == what and e.get("site") == "lon1"]


@pytest.mark.parametrize(("team", "title"), [("storage", "DiskFull"), ("root", "TocsinSiteSilent lon1")])
def test_the_postmortem_dates_an_outage_at_the_last_contact(c, team, title):
    incident = wait_for_incident(c, team, title)
    since = c.site("lon1")["unreachable_since"]
    wait_for("the outage in the postmortem", PATIENCE_S, lambda: since in times_at_lon1(c, incident, "site unreachable"), every=1)
    noticed = re.findall(r'ts=(\S+) .*msg="site is unreachable" site=lon1', Path(c.path("g1.log")).read_text())[-1]
    assert (datetime.fromisoformat(noticed) - datetime.fromisoformat(since)).total_seconds() > 29


def starting_now(name):
    return alert(name, "critical", team="storage") | {"startsAt": datetime.now().astimezone().isoformat()}


def test_the_postmortem_shows_an_earlier_outage_only_if_an_alert_fired_during_it(c):
    since = c.site("lon1")["unreachable_since"]
    delayed = starting_now("ArrivedLate")
    c.fire("lon1", starting_now("DuringOutage"))
    c.heal("lon1")
    during = wait_for_incident(c, "storage", "DuringOutage")
    wait_for("the end of the outage", PATIENCE_S, lambda: times_at_lon1(c, during, "site reachable"), every=1)
    assert times_at_lon1(c, during, "site unreachable")[:1] == [since]
    c.fire("lon1", delayed, starting_now("AfterOutage"))
    late = wait_for_incident(c, "storage", "ArrivedLate")
    assert times_at_lon1(c, late, "site unreachable")[:1] == [since] and times_at_lon1(c, late, "site reachable")
    after = wait_for_incident(c, "storage", "AfterOutage")
    assert times_at_lon1(c, after, "alert firing")
    assert not times_at_lon1(c, after, "site unreachable") and not times_at_lon1(c, after, "site reachable")
