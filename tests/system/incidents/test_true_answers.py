"""What tocsinctl and the web interface say about silences and pages is what happens. One site with two edges."""
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import browser
import pytest
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, request, wait_for

SITE, EDGES = "fra1", ["e1", "e2"]
GLOBAL_YML = f"""\
globals: @GLOBALS@
receivers:
  - {{name: push, webhook_configs: [{{url: "@RECEIVER@/push"}}]}}
  - {{name: call, webhook_configs: [{{url: "@RECEIVER@/call"}}]}}
users: [{{name: ann, notify: [{{receiver: push}}, {{receiver: call, after: 20m}}]}}]
teams:
  - {{name: root, escalation_policy: default, members: [rita]}}
  - {{name: shop, owns: ['team="shop"'], members: [{USER}]}}
  - {{name: storage, owns: ['team="storage"']}}
escalation_policies: [{{name: default, steps: [{{notify: [{{user: ann}}], delay: 1h}}, {{notify: [{{receiver: call}}], delay: 1h}}]}}]
heartbeats: [{{name: backup, every: 1s, labels: {{team: storage}}}}, {{name: export, every: 1d}}]
"""
ALERTMANAGER_YML = "route: {receiver: team, group_wait: 0s, group_interval: 1s}\nreceivers: [{name: team}]\n"


class Site:
    def __init__(self, folder: Path) -> None:
        self.cluster = Cluster(folder, os.environ["PROGRAMS"], free_port_base(20), {SITE: EDGES}, ["g1"])
        self.cluster.federation_extra = "duty: {lease: 10s, heartbeat: 1s}\n"
        self.receiver = Receiver(self.cluster.port("receiver"), self.cluster.path("pages.jsonl"))

    def fire(self, name: str, team: str, severity: str = "critical") -> None:
        for edge in EDGES:
            assert self.cluster.post_alerts(SITE, edge, [{"labels": {"alertname": name, "team": team, "severity": severity}}]) == 200

    def incident(self, name: str) -> dict[str, Any]:
        listed = wait_for(name, 60, lambda: [i for i in self.cluster.incidents("g1") if i["title"].startswith(name)])
        return self.cluster.ask("g1", f"/api/v1/incidents/{listed[0]['id']}")[1]

    def page(self, name: str, team: str) -> str:
        self.fire(name, team)
        wait_for("the page", 60, lambda: self.incident(name).get("notified", {}).get("ann/push"))
        wait_for("both edges", 60, lambda: len(self.incident(name)["members"]) == len(EDGES))
        return self.incident(name)["id"]

    def ctl(self, *args: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.cluster.program("tocsinctl"), *args], capture_output=True, text=True, check=False)

    def at_global(self, *args: str) -> subprocess.CompletedProcess[str]:
        flag = "--alertmanager.url" if args[0] in ("silence", "history") else "--global.url"
        done = self.ctl(*args, flag, self.cluster.global_url("g1", credentials=True))
        assert done.returncode == 0, done.stderr
        return done

    def explain(self, *args: str) -> str:
        return self.at_global("explain", "--alertmanager.url", self.cluster.edge_url(SITE, "e1"), *args).stdout

    def silence(self, name: str) -> str:
        silence = self.at_global("silence", "add", name, "--comment", name).stdout.strip()
        for edge in EDGES:
            wait_for("the copy", 60, lambda edge=edge: name in str(request(self.cluster.edge_url(SITE, edge) + "/api/v2/silences")[1]))
        return silence


@pytest.fixture(name="site", scope="module")
def fixture_site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    site = Site(tmp_path_factory.mktemp("site"))
    try:
        site.cluster.make_pki()
        site.cluster.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        site.cluster.start_all()
        wait_for("paging duty", 90, lambda: site.cluster.duty_holder(SITE))
        yield site
    finally:
        site.cluster.stop()
        site.receiver.close()


@pytest.fixture(name="phone", scope="module")
def fixture_phone(tmp_path_factory: pytest.TempPathFactory) -> Iterator[browser.Browser]:
    if browser.missing:
        pytest.skip(browser.missing)
    phone = browser.Browser(str(tmp_path_factory.mktemp("browser")))
    phone.log_in(USER, PASSWORD)
    yield phone
    phone.close()


def test_a_silence_reports_the_teams_that_it_covers(site: Site, phone: browser.Browser) -> None:
    site.page("Foreign", "storage")
    phone.open(site.cluster.global_url("g1") + "/#/silences/new?filter=alertname%3D%22Foreign%22&comment=x")
    phone.until("This silence does not affect any current alerts. Applies only to team shop. "
                "1 matching alert belongs to another team and is not silenced.")
    phone.click("button[type=submit]")
    assert "Applies only to team shop." in phone.until("1 matching alert is not silenced")
    assert "1 matching alert is not silenced" in site.at_global("silence", "add", "Foreign", "--comment=x").stderr
    assert re.search(r" 0 +demo .*Foreign.* shop\n", site.at_global("maintenance", "list").stdout)
    assert "suppressed" not in site.incident("Foreign")


def test_an_incident_lists_each_alert_once_and_pending_pages_as_pending(site: Site, phone: browser.Browser) -> None:
    incident = site.page("Twice", "shop")
    phone.open(f"{site.cluster.global_url('g1')}/#/incidents/{incident}")
    text = phone.until("Firing alerts (1)")
    assert re.search(r"Paged: ann via push at .*\n+Pending: ann via call at ", text), text
    assert site.at_global("incidents", "show", incident).stdout.count('"Twice"') == 1
    history = site.cluster.ask("g1", "/api/v1/history?filter=alertname%3DTwice")[1]
    assert [line["what"] for line in history["lines"]].count("fires") == 1
    phone.click("#ack")
    assert "via call" not in phone.until("Acknowledged by")


def test_explain_names_the_global_silence(site: Site) -> None:
    before = site.silence("SilencedFirst")
    warning = site.silence("NotForwarded")
    site.fire("SilencedFirst", "shop")
    site.fire("NotForwarded", "shop", "warning")
    assert site.incident("SilencedFirst")["severity"] == "critical"
    site.page("PagedFirst", "shop")
    after = site.silence("PagedFirst")
    for name, silence, reason in [
            ("SilencedFirst", before, f"No one was paged because the incident is suppressed by global silence {before}"),
            ("PagedFirst", after, f"escalation is paused because the incident is suppressed by global silence {after}"),
            ("NotForwarded", warning, "The alert has been suppressed since")]:
        text = wait_for(reason, 30, lambda name=name, reason=reason: reason in (text := site.explain(name)) and text)
        assert text.count(f"tocsinctl maintenance end {silence}") == 1, text
        assert "silence expire" not in text and "1970-01-01" not in text and "next step will page" not in text, text
    site.at_global("maintenance", "end", before)
    wait_for("the page", 60, lambda: "ann/push was paged" in site.explain("SilencedFirst"))


def test_explain_knows_heartbeats(site: Site) -> None:
    wait_for("the page", 90, lambda: site.incident("TocsinHeartbeatMissing backup").get("notified", {}).get("ann/push"))
    for matcher in ("TocsinHeartbeatMissing", "name=backup"):
        assert re.match(r'TocsinHeartbeatMissing.*name="backup".* has been firing since .*\n  ann/push was paged at', site.explain(matcher))
    assert site.explain("backup").startswith('Heartbeat monitor backup is in state "missing"')
    assert site.explain("name=export").startswith('Heartbeat monitor export is in state "waiting"')


def test_a_wrong_password_is_not_reported_as_a_missing_one(site: Site) -> None:
    url = site.cluster.global_url("g1")
    for command in (["incidents", "list", "--global.url"], ["silence", "query", "--alertmanager.url"]):
        assert "authentication failed" in site.ctl(*command, url.replace("://", f"://{USER}:wrong@")).stderr
        assert "authentication required" in site.ctl(*command, url).stderr
