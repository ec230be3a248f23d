"""A higher priority pages again, although all priorities have the same severity label (rule R10)."""
import hashlib
from contextlib import closing
from pathlib import Path

import pytest
from cluster import request
from one_phone import PATIENCE_S, SITE, OnePhone, as_yaml

KEY = "7" * 32


def trigger(c: OnePhone, severity: str) -> None:
    event = {"routing_key": KEY, "event_action": "trigger", "dedup_key": "disk",
             "payload": {"summary": "Disk full", "source": "db1", "severity": severity}}
    assert request(c.edge_url(SITE, "e1") + "/v2/enqueue", event, timeout=PATIENCE_S)[0] == 202


@pytest.mark.parametrize("state", ["unanswered", "snoozed", "snoozed_on_standby"])
def test_a_rise_from_error_to_critical_pages(tmp_path: Path, state: str) -> None:
    with closing(OnePhone(tmp_path)) as c:
        c.federation_extra += as_yaml(senders=[{"name": "tool", "key_hashes": ["sha256:" + hashlib.sha256(KEY.encode()).hexdigest()]}])
        c.launch()
        trigger(c, "error")
        first = c.page(1)["tocsin"]
        if state != "unanswered":
            assert c.ask("g1", f"/api/v1/incidents/{first['incident']}/snooze", {"duration": "2h"})[0] == 200
        if state == "snoozed_on_standby":
            c.silence("unused")  # The snooze reaches the edges before this silence.
            c.kill("g1")
            c.wait_for_standby()
        trigger(c, "critical")
        page = c.page(2)
        assert "critical" in [alert["annotations"]["sender_severity"] for alert in page["alerts"]]
        if state == "unanswered":
            assert (page["tocsin"]["incident"], page["tocsin"]["reason"]) == (first["incident"], "severity")
