"""What people are told, and what their answers do, when an edge or a site is disconnected or a global node restarts."""
import datetime
import json
import signal
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import phones
import pytest
from cluster import wait_for
from one_phone import PATIENCE_S, SITE, OnePhone, hosts_of


class Site(OnePhone):
    has_standby = True
    direct_edge = ""  # This edge bypasses the link that `cut` interrupts.

    def federation_yml(self, site: str, node: str, cert: str | None = None) -> str:
        text = super().federation_yml(site, node, cert)
        if node == self.direct_edge:
            text = text.replace(self.address(f"{site}>g1"), self.address("g1/federation"))
        return text if self.has_standby else text.partition("standby:")[0]


@pytest.fixture(name="c")
def make_site(tmp_path: Path) -> Iterator[Site]:
    with closing(Site(tmp_path)) as c:
        yield c


def from_now(seconds: int) -> str:
    return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=seconds)).isoformat()


def test_a_disconnected_edge_gets_an_acknowledgement_and_a_snooze_from_its_peer(c: Site) -> None:
    c.direct_edge = "e2"
    # The next step is overdue when standby begins, so an unanswered incident pages immediately.
    c.launch({"steps": [{"notify": [{"user": "ann"}], "delay": "10s"}]}, standby_delay="2s")
    c.cut(SITE)
    c.fire("a")
    assert c.acknowledge(c.page(1), "g1") in (200, 202)
    database = [Path(c.path(f"data-{SITE}-e1", name)) for name in ("tocsin.db-wal", "tocsin.db")]
    wait_for("the acknowledgement at e1", PATIENCE_S, lambda: any(b"acknowledged" in path.read_bytes() for path in database))
    c.fire("b", service="mail")
    page = wait_for("the page for b", PATIENCE_S, lambda: [page for page in c.pages() if hosts_of(page) == {"b"}])[0]
    assert c.ask("g1", f"/api/v1/incidents/{page['tocsin']['incident']}/snooze", {"duration": "1h"})[0] in (200, 202)
    wait_for("the snooze at e1", PATIENCE_S, lambda: any(b"snooze_ms" in path.read_bytes() for path in database))
    assert phones.metric(c.edge_url(SITE, "e1"), "tocsin_peer_mirrors_applied_total") > 0
    c.kill(f"{SITE}/e2")
    c.sites[SITE].remove("e2")
    c.wait_for_standby()
    c.fire("control", service="web")

    def standby_hosts() -> list[str]:
        return [host for page in c.pages() if page["tocsin"]["reason"] == "standby" for host in hosts_of(page)]

    wait_for("two standby pages for the control alert", PATIENCE_S, lambda: standby_hosts().count("control") >= 2)
    assert set(standby_hosts()) == {"control"}
    c.wait_for_incident(f"{SITE}/e1", state="acknowledged", acked_by="ann")
    incidents = phones.ask(f"{c.edge_url(SITE, 'e1')}/api/v1/incidents")[1]["incidents"]
    assert [i["detail"] for i in incidents if "snoozed_until" in i] == ["mail"]


def test_one_alarm_lists_the_incidents_that_resolved_during_a_partition(c: Site) -> None:
    c.has_standby = False
    c.launch()
    c.silence("silenced")
    c.cut(SITE)
    alerts = [{"labels": {"alertname": "DiskFull", "severity": "critical", "service": name, "host": name},
               "startsAt": from_now(0), "endsAt": from_now(12)} for name in ("db", "web", "silenced")]
    for edge in c.sites[SITE]:
        assert c.post_alerts(SITE, edge, alerts) == 200
    wait_for("the end of the alerts", PATIENCE_S,
             lambda: all("DiskFull" not in str(phones.ask(f"{c.edge_url(SITE, e)}/api/v2/alerts")[1]) for e in c.sites[SITE]))
    c.heal(SITE)
    alarm = c.page(1)
    assert alarm["alerts"][0]["labels"]["alertname"] == "TocsinAlertsMissed"
    assert alarm["tocsin"]["urgency"] == "low"
    for text in ("2 incidents", f"DiskFull (db) in {SITE}", f"DiskFull (web) in {SITE}"):
        assert text in alarm["alerts"][0]["annotations"]["summary"]
    assert len(c.incidents("g1")) == 1


def test_a_reply_needs_an_id_while_a_site_may_be_on_standby(c: Site) -> None:
    c.launch()
    c.fire("a")
    incident, text = c.page(1)["tocsin"]["incident"][:8], c.text(1)
    c.silence("unused")  # The edges then also know of the page.
    c.cut(SITE)
    c.fire("b", service="web")
    assert c.page(2)["tocsin"]["reason"] == "standby"
    question = phones.reply(text, "1")
    assert f"{SITE} is unreachable" in question
    assert incident in question
    assert "Nothing was snoozed" in phones.reply(text, "snooze 1h")
    c.wait_for_incident("g1", state="triggered")
    phones.reply(text, incident)
    c.wait_for_incident("g1", state="acknowledged", acked_by="ann")


def test_pages_that_waited_for_a_digest_during_a_restart_are_no_duplicates(c: Site) -> None:
    c.launch(digest=True)
    c.fire("a")
    c.page(1)

    def duplicates(notifications: int) -> dict[str, int] | None:
        result = json.loads(c.tocsinctl("duplicates", "-o", "json", f"--global.url={c.global_url('g1', True)}").stdout)
        return result if result["notifications"] >= notifications else None

    wait_for("the text and the webhook in the history", PATIENCE_S, lambda: duplicates(2), every=1)
    for service in ("web", "mail"):
        c.fire("a", service=service)
        c.wait_for_incident("g1", service, step=0)
    c.silence("unused")  # The steps are then stored.
    c.kill("g1", signal.SIGKILL)
    c.start_global("g1")
    c.wait_ready("g1")
    result = wait_for("the digests in the history", PATIENCE_S, lambda: duplicates(6), every=1)
    assert (result["notifications"], result["duplicates_n"]) == (6, 0)
