"""A change to alertmanager.yml removes a receiver that the federation file names."""

import json
import re
from pathlib import Path

import pytest
import yaml
from cluster import wait_for
from switched import STORAGE_ROUTE, switched

EDGE, ALARM = "fra1/e1", "TocsinReceiverMissing"
GUIDE = Path(__file__).resolve().parents[3] / "docs/operate/prometheus-operator.md"


@pytest.fixture
def d(tmp_path):
    with switched(tmp_path, {"fra1": ["e1"]}) as running:
        yield running


def wait_for_page(d, name):
    return wait_for(f"a page for {name}", 90,
                    lambda: [p["body"] for p in d.receiver.pages() if p["body"]["commonLabels"]["alertname"] == name])


def missing(d):
    return {a["labels"]["receiver"] for a in d.post(EDGE, f"/api/v2/alerts?filter=alertname%3D{ALARM}", method="GET")}


def teams(d):
    return {i["title"].split()[0]: i["team"] for i in d.incidents("g1")}


def test_a_renamed_receiver_pages_the_root_team_and_its_alerts_still_page(d):
    with d.edited("alertmanager.yml", "storage-pager", "disks-pager", EDGE):
        assert "storage-pager" in json.dumps(wait_for_page(d, ALARM))
        assert d.tocsinctl("check-config", d.path("alertmanager.yml"), d.path("fra1-e1.yml"), check=False).returncode == 1
        d.kill(EDGE)
        d.start_edge("fra1", "e1")
        d.wait_ready(EDGE)
        d.post(EDGE, "/-/reload")
        for severity in "warning", "page", "critical":
            d.fire("fra1", severity.title(), team="storage", severity=severity)
        wait_for_page(d, "Page")
        wait_for_page(d, "Critical")
        assert teams(d) == {ALARM: "root", "Page": "storage", "Critical": "storage"}
        d.expect("critical", "A receiver is missing at site fra1.*storage-pager")
    assert missing(d) == set()
    d.fire("fra1", "Unrouted", team="storage", severity="critical")
    d.fire("fra1", "Routed", team="storage", severity="page")
    wait_for_page(d, "Routed")
    assert "Unrouted" not in teams(d)


def test_a_pattern_follows_a_rename(d):
    with d.edited("fra1-e1.yml", ", storage-pager]", "], receiver_patterns: ['(.+/)?storage-pager']", EDGE):
        with d.edited("alertmanager.yml", "storage-pager", "disks/v2/storage-pager", EDGE):
            d.expect("ok", "forwarded for 2 teams")
            d.fire("fra1", "DiskFull", team="storage", severity="page")
            wait_for_page(d, "DiskFull")
            assert missing(d) == set()
        with d.edited("alertmanager.yml", STORAGE_ROUTE, "", EDGE):
            assert missing(d) == {"(.+/)?storage-pager"}


def test_the_patterns_in_the_guide_detect_the_loss_of_one_team(d):
    example = re.search(r"(?s)## Page by routes\n.*?# federation.yml\n(.*?)```", GUIDE.read_text())[1]
    patterns = yaml.safe_load(example)["forward"]["receiver_patterns"]
    with (d.edited("fra1-e1.yml", "receivers: [web-pager, storage-pager]", f"receiver_patterns: {json.dumps(patterns)}"),
          d.edited("alertmanager.yml", "-pager", "/alerts/pager", EDGE)):
        assert missing(d) == set()
        with d.edited("alertmanager.yml", "storage/alerts/pager", "storage/alerts/on-call", EDGE):
            d.fire("fra1", "DiskFull", team="storage", severity="critical")
            wait_for_page(d, ALARM)
            wait_for_page(d, "DiskFull")


def test_the_last_route_is_removed(d):
    with d.edited("fra1-e1.yml", "web-pager, ", "", EDGE), d.edited("alertmanager.yml", STORAGE_ROUTE, "", EDGE):
        assert missing(d) == {"storage-pager"}
        d.fire("fra1", "DiskFull", team="storage", severity="page")
        wait_for_page(d, "DiskFull")


def test_standby_steps_and_fallbacks_skip_a_missing_receiver(d):
    uses_chat = "fallback: {web-pager: chat}\nstandby: {steps: [{notify: [{receiver: chat}, {schedule: storage, receiver: chat}]}, "
    with (d.edited("fra1-e1.yml", "standby: {steps: [", uses_chat),
          d.edited("fra1-e1.yml", "forward: {", "forward: {matchers: [tier=1], ", EDGE),
          d.edited("alertmanager.yml", "chat", "talk", EDGE)):
        wait_for_page(d, ALARM)
        assert missing(d) == {"chat"}
        d.tocsinctl("standby", "drill", f"--alertmanager.url={d.url(EDGE)}")
        wait_for("the drill", 60, lambda: any(row["path"] == "/standby" for row in list(d.receiver.rows)))
        with d.edited("fra1-e1.yml", "{receiver: standby}", "{receiver: chat}", EDGE):
            d.expect("critical", "no standby steps")
