"""One alert is acknowledged and another is resolved by force, and both keep firing."""
import datetime
import os
import re
import signal
from contextlib import closing
from zoneinfo import ZoneInfo

import phones
import pytest
from cluster import wait_for
from one_phone import PATIENCE_S, SITE, OnePhone

ZONE = "Asia/Kathmandu"


@pytest.fixture(name="c", scope="module")
def make_site(tmp_path_factory):
    with closing(OnePhone(tmp_path_factory.mktemp("site"))) as c:
        c.launch(time_zone=ZONE, shift_notices={"daily": "10:00"})
        for number, service in enumerate(("db", "web"), 1):
            alert = {"labels": {"alertname": "DiskFull", "severity": "critical", "service": service}, "endsAt": "2100-01-01T00:00:00Z"}
            assert c.post_alerts(SITE, "e1", [alert]) == 200
            assert c.acknowledge(c.page(number), "g1") in {200, 202}
        assert c.ask("g1", f"/api/v1/incidents/{c.page(2)['tocsin']['incident']}/resolve", {"force": True})[0] in {200, 202}
        yield c


def test_explain_suggests_unack_only_for_the_acknowledged_incident(c):
    def explain(service):
        return c.tocsinctl("explain", f"service={service}").stdout
    wait_for("the forced resolve in the history", PATIENCE_S, lambda: "manually" in explain("web"))
    assert "unack" not in explain("web")
    assert "unack" in explain("db")


def restart_after_notice_time(c, days):
    now = datetime.datetime.now(ZoneInfo(ZONE))
    shift = now.replace(hour=10, minute=1) + datetime.timedelta(days=days) - now
    for name in list(c.processes):
        c.kill(name, signal.SIGTERM)
    c.environment |= {"LD_PRELOAD": os.environ["CLOCK_SHIFT"], "CLOCK_SHIFT_SECONDS": str(int(shift.total_seconds())),
                      "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}
    c.start_all()


def test_the_daily_notice_lists_both_alerts_once(c):
    restart_after_notice_time(c, days=2)
    text = wait_for("the notice", PATIENCE_S, lambda: [sent["text"] for sent in c.phones.twilio.said() if "Daily" in sent["text"]])[0]
    assert "2 answered incidents are still firing" in text
    assert re.search(r" at fra1.*acknowledged by \w+, firing for", text) and re.search(r"resolved manually by \w+, firing for", text)
    restart_after_notice_time(c, days=2)
    assert phones.metric(c.url("g1"), "tocsin_global_shift_daily_notices_total") == 0
