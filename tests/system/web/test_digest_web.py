"""The digest view and the display of urgency, in Chromium on a phone. Text from alerts must stay text."""
from __future__ import annotations

import datetime
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import browser
import pytest
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, wait_for

SITE = "fra1"
ALERTMANAGER_YML = "route: {receiver: dc-team}\nreceivers:\n  - {name: dc-team}\n"
HOSTILE = "<img src=x onerror=\"document.title='hit'\"><script>document.title='hit'</script>\u202e"
GLOBAL_YML = """\
receivers: [{name: push, digest: true, webhook_configs: [{url: "@RECEIVER@/push"}]}]
users: [{name: ann, notify: [{receiver: push}]}]
teams:
  - {name: root, escalation_policy: default}
  - name: office
    parent: root
    owns: ['team="office"']
    escalation_policy: default
    support_hours: {time_zone: UTC, time_intervals: [{weekdays: [@WEEKDAY@]}]}
rules:
  - {name: low, matchers: ['alertname="BackupSlow"'], urgency: low}
  - {name: office, matchers: ['team="office"'], outside_support_hours: wait}
escalation_policies: [{name: default, steps: [{notify: [{user: ann}], delay: 1h}]}]
"""
SERVICES = ["db", "x" * 100, HOSTILE]
FITS = "return document.documentElement.scrollWidth <= innerWidth"

pytestmark = pytest.mark.skipif(bool(browser.missing), reason=browser.missing)


class World(NamedTuple):
    cluster: Cluster
    receiver: Receiver
    phone: browser.Browser

    def fire(self, *label_sets: dict[str, str]) -> None:
        assert self.cluster.post_alerts(SITE, "e1", [{"labels": {"severity": "critical", **labels}} for labels in label_sets]) == 200

    def incident(self, title: str) -> Any:
        return wait_for(title, 60, lambda: next((i for i in self.cluster.incidents("g1") if i["title"] == title), None))


@pytest.fixture(name="world")
def make_world(tmp_path: Path) -> Iterator[World]:
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {SITE: ["e1"]}, ["g1"])
    cluster.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
    weekday = f"{datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=3):%A}".lower()
    world = World(cluster, Receiver(cluster.port("receiver"), cluster.path("pages.jsonl")), browser.Browser(str(tmp_path)))
    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML.replace("@WEEKDAY@", weekday), ALERTMANAGER_YML)
        cluster.start_all()
        wait_for("paging duty", 90, lambda: cluster.duty_holder(SITE))
        yield world
    finally:
        world.phone.close()
        cluster.stop()
        world.receiver.close()


def click_during_refresh(phone: browser.Browser, selector: str) -> None:
    """On a slow device, the view refreshes between the start and the end of a click."""
    button = phone.find(selector)
    phone.run("document.querySelector('main').append('Outdated'); dispatchEvent(new Event('refreshview'))")
    wait_for("the refresh", 60, lambda: "Outdated" not in phone.text())
    phone.ask("POST", f"/element/{button}/click")


def test_the_link_of_a_digest_lists_and_acknowledges_its_incidents(world: World) -> None:
    cluster, receiver, phone = world
    world.fire(*({"alertname": "DiskFull", "service": service} for service in SERVICES))
    link = wait_for("the digest", 90, lambda: [r["body"]["tocsin"]["url"] for r in receiver.pages() if "digest" in r["body"]["tocsin"]])[0]
    world.fire({"alertname": "Later"})
    world.incident("Later")

    phone.open(link)
    text = phone.until("You are responding as ann, using the link from your page")
    assert all(part in text for part in ("Digest of 3 incidents", "3 of them are unacknowledged", "Triggered (3)"))
    assert all(f"DiskFull ({service})" in text for service in SERVICES) and "Later" not in text
    assert phone.run("return document.querySelectorAll('main img, main script').length") == 0
    assert phone.run("return document.title") == "● 3 · Digest · tocsin"
    assert phone.run("return innerWidth") == 360 and phone.run(FITS)
    assert phone.run("return document.getElementById('ack').getBoundingClientRect().bottom <= innerHeight")

    phone.click("main a.name")  # The key of the digest also opens its incidents.
    assert "DiskFull (" in phone.until("Triggered\ncritical")
    phone.open(link)
    phone.until("Acknowledge all")
    click_during_refresh(phone, "#ack")
    assert "Acknowledge all" not in phone.until("Acknowledged (3)")
    assert sorted((i["title"], i.get("acked_by", "")) for i in cluster.incidents("g1")) == [("DiskFull", "ann")] * 3 + [("Later", "")]

    phone.open("about:blank")
    phone.log_in(USER, PASSWORD)
    phone.open(link.partition("?")[0])
    assert "You are responding" not in phone.until("None of them are unacknowledged")
    phone.open(f"{cluster.global_url('g1')}/#/digests/{'1' * 16}")
    phone.until("Digest not found")


def test_low_urgency_and_waiting_for_support_hours_are_shown(world: World) -> None:
    cluster, receiver, phone = world
    world.fire({"alertname": "PrinterJam", "team": "office"}, {"alertname": "BackupSlow"})
    wait_for("the low-urgency page", 90, receiver.pages)
    phone.log_in(USER, PASSWORD)

    phone.open(f"{cluster.global_url('g1')}/#/incidents")
    assert phone.until("Waiting for support hours · Next page in").count("Waiting for support hours") == 1
    assert phone.run(FITS)

    phone.open(f"{cluster.global_url('g1')}/#/incidents/{world.incident('BackupSlow')['id']}")
    assert "support hours" not in phone.until("Triggered\ncritical\nlow urgency")
    assert phone.run(FITS)

    phone.open(f"{cluster.global_url('g1')}/#/incidents/{world.incident('PrinterJam')['id']}")
    phone.until("Waiting for support hours. Pages ann in")
    assert phone.run("return [!!document.getElementById('ack'), !!document.getElementById('escalate')]") == [True, True]
    assert phone.run(FITS)
    assert [(r["body"]["groupLabels"]["alertname"], r["body"]["tocsin"]["urgency"]) for r in receiver.pages()] == [("BackupSlow", "low")]
