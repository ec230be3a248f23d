"""The commands that set up a hub: init, check-config and plan."""
import json
import os
import subprocess

import pytest
import yaml
from cluster import free_port_base, wait_for
from datacenters import PATIENCE_S
from hub import Hub

HUB = ["--site=fra1", "--site=nyc1", "--hub=fra1=lon1, no", "--hub-label=datacenter"]


def run(*command, status=0, **options):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False, **options)
    assert done.returncode == status, done
    return done.stdout + done.stderr


def tocsinctl(*args, **options):
    return run(os.environ["TOCSINCTL"], *args, **options)


def load(path):
    return yaml.load(path.read_text(), yaml.BaseLoader)


def change(path, **settings):
    path.write_text(json.dumps(yaml.safe_load(path.read_text()) | settings))


@pytest.fixture
def setup(tmp_path):
    tocsinctl("init", tmp_path / "s", "--user=alice", f"--port-base={free_port_base(5)}", *HUB)
    return tmp_path / "s"


def check(setup, *args, status=0):
    return tocsinctl("check-config", "fra1-e1/federation.yml", "fra1-e1/alertmanager.yml", *args, cwd=setup, status=status)


# ---- init ----

def test_a_generated_hub_pages_for_its_sites(setup):
    assert " - hub for these values of the label datacenter: fra1, lon1, no\n" in check(setup, "--pedantic", "g1/global.yml")
    assert load(setup / "fra1-e1/federation.yml")["heartbeats"][0]["per_site"] == "true"
    assert "per_site" not in (other := (setup / "nyc1-e1/federation.yml").read_text()) and "reports_for" not in other
    for site in ("fra1", "lon1", "no"):
        prometheus = load(setup / f"prometheus.{site}.yml")
        assert prometheus["global"] == {"external_labels": {"datacenter": site}}
        assert prometheus["alerting"] == load(setup / "prometheus.fra1.yml")["alerting"] != load(setup / "prometheus.nyc1.yml")["alerting"]
    try:
        run(setup / "start", "page-log", "g1", "fra1-e1")
        run(setup / "tocsinctl", "alert", "add", "alertname=TestPage", "severity=critical", "datacenter=lon1")
        wait_for("the page", PATIENCE_S, lambda: (setup / "pages.log").exists() and "lon1" in (setup / "pages.log").read_text())
        assert json.loads(run(setup / "tocsinctl", "incidents", "list", "-o", "json"))["incidents"][0]["affected_sites"] == ["lon1"]
    finally:
        run(setup / "stop")


@pytest.mark.parametrize(("args", "error"), [
    (["--hub=fra1"], "as in fra1=ams1,lon1"), (["--hub=fra1="], "as in fra1=ams1,lon1"), (["--hub=ams1=lon1"], "add it with --site"),
    (["--hub=fra1=../a"], "invalid site name"), (["--hub=fra1=a,,b"], "invalid site name"), (["--hub=fra1=" + "a" * 55], "too long"),
    (["--hub=fra1=" + ",".join(f"s{n}" for n in range(1000))], "1 to 1000 sites"), (["--site=ams1", "--hub=fra1=ams1"], "its own edges"),
    (["--hub=fra1=ams1", "--hub-label=severity"], "label cannot be"), (["--hub-label=dc"], "only with --hub")])
def test_init_rejects_an_invalid_hub(tmp_path, args, error):
    assert error in tocsinctl("init", tmp_path / "s", "--site=fra1", *args, status=1)
    assert list(tmp_path.iterdir()) == []


# ---- check-config ----

def test_forbidden_sites_get_a_warning(setup):
    change(setup / "g1/global.yml", hubs=[{"site": "fra1", "reports_for": ["no"]}, {"site": "nyc1", "reports_for": "*"}])
    assert "hub fra1 is not permitted to report for lon1, so" in check(setup, "--strict", "g1/global.yml", status=1)
    check(setup, "--pedantic")
    change(setup / "fra1-e1/federation.yml", reports_for={"sites": [f"s{n:03}" for n in range(1000)]})
    assert "s008, s009 and 990 more" in check(setup, "g1/global.yml")
    change(setup / "g1/global.yml", hubs=[{"site": "fra1", "reports_for": "*"}])
    check(setup, "--pedantic", "g1/global.yml")


def test_a_hub_without_a_monitor_for_its_sites_gets_a_note(setup):
    change(setup / "fra1-e1/federation.yml", heartbeats=[{"name": "watchdog", "matchers": ['alertname="Watchdog"']}])
    check(setup, "--strict")
    assert "no heartbeat monitor with per_site" in check(setup, "--pedantic", status=1)


@pytest.mark.parametrize(("matcher", "muted"), [('datacenter=""', None), ('datacenter=~"lon1|no"', "lon1"), ('site="no"', "no")])
def test_routes_are_checked_with_the_labels_of_each_sites_alarm(setup, matcher, muted):
    change(setup / "fra1-e1/federation.yml", forward={"receivers": ["paged-by-global-tier"]})
    change(setup / "fra1-e1/alertmanager.yml", time_intervals=[{"name": "weekend", "time_intervals": [{"weekdays": ["sunday"]}]}],
           route={"receiver": "paged-by-global-tier",
                  "routes": [{"matchers": [matcher], "receiver": "site-team", "mute_time_intervals": ["weekend"]}]})
    notes = [line for line in check(setup).splitlines() if "alerts of heartbeat monitor" in line]
    assert [note.split('"')[1] for note in notes] == ([f"watchdog.{muted}"] if muted else [])


# ---- plan ----

def test_a_replay_keeps_the_site_of_each_alert(tmp_path):
    with Hub(tmp_path, "datacenter") as c:
        def replay():
            files = [c.path("global.yml")] * 2
            return json.loads(c.tocsinctl("plan", *files, "--replay=1h", "--list-pages", "-o", "json").stdout)

        c.fire(c.alert("PSUFailed", "ams1", team="hardware"), c.alert("FanFailed", "typo", team="hardware"))
        wait_for("the history", PATIENCE_S, lambda: sum(team["recorded_pages"] for team in replay()["replay_teams"]) == 2)
        pages = {page["title"]: page["team"] for page in replay()["replay_pages"]}
        assert pages == {"PSUFailed": "ams1-ops", "FanFailed": "root"}


def test_plan_shows_a_change_of_hubs(setup):
    new = setup / "g1/new.yml"
    new.write_text((setup / "g1/global.yml").read_text())
    change(new, hubs=[{"site": "fra1", "reports_for": "*"}])
    printed = tocsinctl("plan", setup / "g1/global.yml", new, "-o", "json", status=2, env=os.environ | {"TOCSIN_GLOBAL_URL": ""})
    [found] = json.loads(printed)["changes"]
    assert (found["attribute"], found["old"], found["new"]) == ("hubs[0].reports_for", "fra1, lon1, no", "*")
