"""On standby, a silenced, snoozed or recovered host does not hide the other hosts of its incident (rules M2, M3 and M9)."""
import datetime
import os
import re
import signal
from contextlib import closing

import phones
import pytest
from cluster import request, wait_for
from one_phone import PATIENCE_S, SITE, OnePhone

EDGE = f"{SITE}/e1"
long = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="set TOCSIN_LONG=1 to run this test")


class Site(OnePhone):
    def begin_standby(self):
        self.cut(SITE)
        self.wait_for_standby()

    def begin_maintenance(self, hosts):
        """Silences the hosts at the edges, lets them fail, and returns the silence's ID."""
        now = datetime.datetime.now(datetime.UTC)
        status, body = request(f"{self.url(EDGE)}/api/v2/silences", {
            "matchers": [{"name": "host", "value": "old.*", "isRegex": True}], "createdBy": "ann", "comment": "maintenance",
            "startsAt": now.isoformat(), "endsAt": (now + datetime.timedelta(hours=1)).isoformat()})
        assert status == 200, body
        wait_for("the silence at the peer", PATIENCE_S,
                 lambda: "maintenance" in str(phones.ask(f"{self.edge_url(SITE, 'e2')}/api/v2/silences")[1]))
        self.fire(*hosts)
        return body["silenceID"]

    def end_silence(self, silence):
        assert request(f"{self.url(EDGE)}/api/v2/silence/{silence}", method="DELETE")[0] == 200

    def page_for(self, host, after=0):
        """Waits for a page that leads with the host, apart from the first `after` pages."""
        return wait_for(f"a page for {host}", PATIENCE_S,
                        lambda: [p for p in self.pages()[after:] if p["alerts"][0]["labels"].get("host", "").startswith(host)])[0]

    def follow(self, page, verb="", body=None):
        path, key = re.findall(r"#/(.*)\?key=(.*)", page["tocsin"]["url"])[0]
        status, response = request(f"{self.url(EDGE)}/act/api/v1/{path}{verb}", body, headers={"Tocsin-Key": key}, timeout=60)
        assert status == 200, response
        return response

    def restart_edges(self):
        for edge in self.sites[SITE]:
            self.kill(f"{SITE}/{edge}", signal.SIGTERM)
        for edge in self.sites[SITE]:
            self.start_edge(SITE, edge)
        for edge in self.sites[SITE]:
            self.wait_ready(f"{SITE}/{edge}", PATIENCE_S)
        self.wait_for_standby()


@pytest.fixture(name="c")
def make_site(tmp_path):
    with closing(Site(tmp_path)) as c:
        c.launch(reopen_window="3s", silent_after="1h")
        c.begin_standby()
        yield c


def test_each_outage_beside_silenced_hosts_pages_and_resolves(c):
    silence = c.begin_maintenance([f"old{n}" for n in range(12)])
    for number, host in enumerate(["a", "b", "b"]):
        before = len(c.pages())
        c.fire(host)
        page = c.page_for(host, before)
        assert [a["labels"]["host"] for a in page["alerts"] if not a.get("suppressed")] == [host]
        c.follow(page, "/ack", {})
        c.fire(host, firing=False)
        resolved = wait_for("the resolved notification", PATIENCE_S, lambda n=number: c.pages("resolved")[n:])[0]
        assert (len(resolved["alerts"]), resolved["tocsin"]["suppressed_alerts"]) == (1, 12)
    c.end_silence(silence)
    c.page_for("old")


@long
def test_an_answer_for_200_hosts_leaves_out_a_silenced_host_after_a_restart(c):
    silence = c.begin_maintenance(["old"])
    c.fire(*(f"web{n}" for n in range(200)))
    c.follow(c.page(1), "/ack", {})
    c.restart_edges()
    c.wait_for_incident(EDGE, state="acknowledged")
    c.end_silence(silence)
    c.page_for("old", 1)


@long
def test_an_answer_leaves_out_a_silenced_host_after_the_reconnect(c):
    silence = c.begin_maintenance(["old"])
    c.fire("a")
    c.follow(c.page(1), "/ack", {})
    c.heal(SITE)
    c.wait_for_incident("g1", state="acknowledged")
    c.end_silence(silence)
    c.page_for("old", 1)


@long
def test_an_answer_covers_the_hosts_that_its_view_listed(c):
    c.fire("a")
    page = c.page(1)
    c.fire("b")
    c.wait_for_incident(EDGE, alerts=2)
    c.follow(page, "/ack", {"viewed": c.follow(page).get("viewed", "")})
    for edge in c.sites[SITE]:
        c.wait_for_incident(f"{SITE}/{edge}", state="acknowledged")


@long
def test_a_host_that_outlasts_the_named_host_does_not_wait_for_the_next_step(c):
    c.fire("a")
    c.page(1)
    c.fire("b")
    c.wait_for_incident(EDGE, alerts=2)
    c.fire("a", firing=False)
    c.page_for("b")


@long
def test_a_short_snooze_for_a_second_host_leaves_the_first_one_snoozed(c):
    c.fire("a")
    c.follow(c.page(1), "/snooze", {"duration": "1d"})
    c.fire("b")
    c.follow(c.page(2), "/snooze", {"duration": "1m"})
    members = c.follow(c.page(3))["members"]
    assert {m["labels"]["host"]: m.get("covered") for m in members} == {"a": True, "b": False}


@long
def test_the_resolved_notification_marks_an_alert_that_only_expired(c):
    ends_at = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=20)
    for edge in c.sites[SITE]:
        alert = {"labels": {"alertname": "DiskFull", "severity": "critical"}, "endsAt": ends_at.isoformat()}
        assert c.post_alerts(SITE, edge, [alert]) == 200
    resolved = wait_for("the resolved notification", PATIENCE_S, lambda: c.pages("resolved"))[0]
    assert resolved["tocsin"].get("expired_alerts") == 1
