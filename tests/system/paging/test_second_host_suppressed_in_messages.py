"""Messages lead with the failed host, and only count the suppressed hosts (M9)."""
import json
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from all_channels import BOTH_TIERS, Site
from cluster import wait_for
from one_phone import PATIENCE_S


@pytest.fixture(name="c")
def make_site(tmp_path: Path) -> Iterator[Site]:
    with closing(Site(tmp_path)) as c:
        yield c


@BOTH_TIERS
def test_messages_name_the_failed_host_and_count_the_hosts_in_maintenance(c: Site, on_standby: bool) -> None:
    c.begin(on_standby)
    c.post(*(f"planned{n}" for n in range(12)), host="maintenance")
    c.post("failed")
    call = wait_for("the call", PATIENCE_S, lambda: c.phones.pages("ann", "call"))[0]
    slack = wait_for("the Slack message", PATIENCE_S, lambda: [row["body"] for row in c.receiver.rows if row["path"] == "/slack"])[0]
    for text in c.text(1).text, call.text, json.dumps(slack):
        assert "planned" not in text
        assert "No space is left (failed)" in text
        assert "12 other alerts are firing but suppressed." in text
    assert [alert.get("suppressed") for alert in c.page(1)["alerts"]] == [None] + [True] * 12

    c.post("failed", seconds=0)
    assert [alert["labels"]["instance"] for alert in c.resolved()["alerts"]] == ["failed"]
    assert c.resolved()["tocsin"]["suppressed_alerts"] == 12
    assert "expired_alerts" not in c.resolved()["tocsin"]
