"""The expiry of an event is no recovery, and support hours do not hide it (rule M1)."""
import datetime
import json
import signal
from contextlib import closing
from pathlib import Path

import pytest
from cluster import request, wait_for
from one_phone import PATIENCE_S, SITE, OnePhone, as_yaml
from sender_world import event, sender


@pytest.fixture(name="c")
def make_site(tmp_path):
    with closing(OnePhone(tmp_path)) as c:
        c.federation_extra += as_yaml(senders=[sender("tool", resolve_after="10s")])
        c.launch()
        yield c


def trigger(c, key, summary):
    body = event("trigger", key)
    body["payload"]["summary"] = summary
    assert request(c.edge_url(SITE, "e1") + "/v2/enqueue", body, timeout=PATIENCE_S)[0] == 202


def set_support_days(c, *days_from_now):
    now = datetime.datetime.now(datetime.UTC)
    weekdays = [(now + datetime.timedelta(days=days)).strftime("%A").lower() for days in days_from_now]
    hours = {"time_zone": "UTC", "time_intervals": [{"weekdays": weekdays}]}
    file = Path(c.path("global.yml"))
    kept = [line for line in file.read_text().splitlines(keepends=True) if not line.startswith(("teams:", "rules:"))]
    file.write_text("".join(kept) + as_yaml(
        teams=[{"name": "root", "escalation_policy": "default", "support_hours": hours}],
        rules=[{"name": "office", "matchers": ['dedup_key="backup"'], "outside_support_hours": "wait"}]))
    status, body = c.ask("g1", "/-/reload", {})
    assert status == 200, body


def test_an_expired_event_is_reported_as_such(c):
    set_support_days(c, 3)
    trigger(c, "backup", "The nightly backup has failed")
    trigger(c, "fan", "A fan has stopped")
    resolved = wait_for("the resolved notification", PATIENCE_S, lambda: c.pages("resolved"))[0]
    assert [(alert["labels"]["dedup_key"], alert.get("expired")) for alert in resolved["alerts"]] == [("fan", True)]
    c.kill("g1", signal.SIGTERM)
    c.start_global("g1")
    c.wait_ready("g1", PATIENCE_S)
    assert "backup" not in json.dumps(c.pages())
    set_support_days(c, 0, 1)
    notice = wait_for("the notice", PATIENCE_S, lambda: [p for p in c.pages() if p["commonLabels"]["alertname"] == "TocsinAlertsMissed"])
    summary = notice[0]["commonAnnotations"]["summary"]
    assert "1 incident that expired outside support hours" in summary
    assert "The nightly backup has failed" in summary
