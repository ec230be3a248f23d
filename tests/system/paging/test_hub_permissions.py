"""A client cannot affect a site that its certificate may not report for (I12, R18)."""
import itertools
import uuid
from contextlib import closing

import pytest
from fleet import MINUTE
from hub_fleet import HubFleet, hosts_paged, summary
from test_identity import Client, batch, heartbeat, issue

POWER = {"name": "power", "source_matchers": ["alertname=PowerLost"], "target_matchers": ["alertname=HostDown"], "equal": ["site"]}


class Impostor:
    """An additional edge of a site, which writes its own requests."""

    def __init__(self, f, site, node="extra"):
        self.f, self.stream, self.sequence = f, str(uuid.uuid4()), itertools.count(1)
        self.certificate = issue(f, f"{site}/{node}")

    def send(self, path, body):
        def ask():
            with closing(Client(self.f, self.certificate)) as client:
                return client.ask("POST", path, body)
        status, response = self.f.clock.call(ask)
        assert status == 200, response
        return response

    def report(self, name, labels, **fields):
        seq, now_ms = next(self.sequence), int(self.f.clock.epoch_s + self.f.clock.now) * 1000
        row = {"seq": seq, "fp": f"{seq:016x}", "labels": {"alertname": name, "severity": "critical", **labels},
               "starts_at_ms": now_ms, "first_seen_ms": now_ms}
        self.send("batches", batch(self.stream, [row | fields]))

    def announce(self, *sites):
        assert "wants_reports_for" not in self.send("heartbeats", heartbeat(self.stream) | {
            "snapshots": True, "reports_for": {"hash": "0123456789abcdef", "label": "site", "sites": sites}})


@pytest.fixture(name="f")
def fleet(tmp_path):
    with HubFleet(str(tmp_path)) as f:
        yield f


# A site that is no hub claims a hub's site, and the hub claims a site with its own edges.
@pytest.fixture(name="claim", params=[("nyc1", "ams1", "fra1"), ("fra1", "nyc1", "nyc1")], ids=["no_hub", "not_permitted"])
def make_claim(request, f):
    """Returns the certificate's site, the claimed site, and the site whose edges receive the claimed site's alerts."""
    f.launch(inhibit_rules=[POWER])
    return request.param


def test_a_batch_cannot_page_for_inhibit_or_resolve_the_other_site(f, claim):
    own, other, edges = claim
    client = Impostor(f, own)
    client.report("PowerLost", {"site": other, "team": "hardware"}, for_site=other)
    assert summary(f.during(30, "PowerLost")) == [("root", "page", [own])]

    f.post("HostDown", [other], to=edges, team="db")
    [page] = f.during(30, "HostDown")
    assert page.sites == [other]
    copy = {"fp": f.call(f"{edges}/e1", "/api/v2/alerts")[0]["fingerprint"], "for_site": other}
    labels = {"site": other, "instance": other, "team": "db"}
    client.report("HostDown", labels, suppressed="silenced", **copy)
    client.report("HostDown", labels, state="resolved", reason="explicit", **copy)
    assert [(n.event, n.hosts) for n in f.during(10 * MINUTE, "HostDown")] == [("page", [other])]


def test_the_other_sites_window_does_not_mute_the_client(f, claim):
    own, other, _ = claim
    f.window(f"site={other}")
    Impostor(f, own).report("Down", {"site": other}, for_site=other)
    assert summary(f.during(30, "Down")) == [("root", "page", [own])]


def test_a_snapshot_is_shown_only_at_the_clients_site(f, claim):
    own, other, _ = claim
    client = Impostor(f, own)
    client.announce(other)
    record = {"key": "0223b772b51c29e1", "labels": {"alertname": "FanSlow", "site": other}, "starts_ms": 1, "for_site": other}
    client.send("snapshots", {"v": 1, "stream": client.stream, "series": "5be1c07a9d3f2e11", "settled": True, "first": True,
                              "url": "", "removed": [], "records": [record], "complete": True})
    f.wait(5)
    shown = {site: "FanSlow" in str(f.call("g1", f"/api/tocsin/v1/alerts?local=true&filter=site={site}")) for site in (own, other)}
    assert shown == {own: True, other: False}


def test_a_heartbeats_list_moves_no_alert_to_the_other_site(f, claim):
    own, other, _ = claim
    Impostor(f, own).announce(other)
    Impostor(f, own, "without-list").report("Listed", {"site": other})
    f.post("Real", [other], to=own)
    assert summary(f.during(30, "Listed")) == summary(f.during(0, "Real")) == [("root", "page", [own])]


def test_an_invalid_name_belongs_to_a_hub_that_may_report_for_all_sites(f):
    f.permitted = "*"
    f.launch()
    client, names = Impostor(f, "fra1"), ["*", "a|b", "AMS 1", "../ams1", "ams1\0", "x" * 300]
    for n, name in enumerate(names):
        client.report("Odd", {"instance": str(n)}, for_site=name)
    pages = f.during(30, "Odd")
    assert summary(pages) == [("root", "page", ["fra1"])] and len(hosts_paged(pages)) == len(names)
