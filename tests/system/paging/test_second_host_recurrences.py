"""An answer does not hide a recurrence, whatever a sender's clock or replicas do (rule M1)."""
from collections.abc import Iterator
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cluster import request, wait_for
from one_phone import PATIENCE_S, SITE, OnePhone


@pytest.fixture(name="c")
def make_site(tmp_path: Path) -> Iterator[OnePhone]:
    with closing(OnePhone(tmp_path)) as c:
        c.launch()
        yield c


def post(c: OnePhone, replica: str, starts: datetime, valid_s: int = 3600) -> None:
    alert = {"labels": {"alertname": "DiskFull", "severity": "critical", "service": "db", "host": "a"},
             "generatorURL": f"http://{replica}.example/graph", "startsAt": starts.isoformat(),
             "endsAt": (datetime.now(UTC) + timedelta(seconds=valid_s)).isoformat()}
    for edge in c.sites[SITE]:
        url = c.edge_url(SITE, edge) + "/api/v2/alerts"
        assert request(url, [alert], headers={"User-Agent": "Prometheus/3.5.0"}, timeout=PATIENCE_S)[0] == 200


def fire_and_acknowledge(c: OnePhone, *replicas: str) -> datetime:
    starts = datetime.now(UTC) - timedelta(minutes=1)
    for replica in replicas:
        post(c, replica, starts)
    wait_for("the answer", PATIENCE_S, lambda: c.acknowledge(c.page(1), "g1") == 200)
    return starts


def test_a_resolve_from_a_fast_clock_counts(c: OnePhone) -> None:
    post(c, "left", fire_and_acknowledge(c, "left"), valid_s=4)
    wait_for("the resolved notification", PATIENCE_S, lambda: c.pages("resolved"))
    post(c, "left", datetime.now(UTC))
    assert c.page(2)["tocsin"]["reason"] == "reopened"


def test_an_alert_pages_again_after_it_recovered_during_the_restart_of_a_replica(c: OnePhone) -> None:
    post(c, "left", fire_and_acknowledge(c, "left", "right"), valid_s=0)
    c.fire("c", service="clock")  # Its resolved notification shows that the gap is long enough.
    c.page(2)
    c.fire("c", service="clock", firing=False)
    wait_for("the other alert's resolved notification", PATIENCE_S, lambda: c.pages("resolved"))
    assert [page["commonLabels"]["service"] for page in c.pages("resolved")] == ["clock"]
    for replica in ("left", "right"):
        post(c, replica, datetime.now(UTC))
    assert c.page(3)["commonLabels"]["service"] == "db"
