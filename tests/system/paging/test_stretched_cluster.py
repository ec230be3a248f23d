"""The edges of two sites are in one gossip cluster, and still do not hide each other's pages."""
import datetime
import os

import phones
import pytest
from cluster import Cluster, Receiver, free_port_base, wait_for
from one_phone import PATIENCE_S, as_yaml

EDGES = {"fra1": "fra", "ams1": "ams"}


class StretchedCluster(Cluster):
    def cluster_flags(self, mesh, name, members):
        return super().cluster_flags(True, name, members if name in self.globals else [f"{s}/{e}" for s, e in EDGES.items()])

    def at_edge(self, site, path):
        return phones.ask(self.edge_url(site, EDGES[site]) + path)[1]

    def fire(self, site, name):
        assert self.post_alerts(site, EDGES[site], [{"labels": {"alertname": name, "severity": "critical", "host": site}}]) == 200

    def paged_sites(self, name):
        alerts = [alert["labels"] for row in self.receiver.pages() for alert in row["body"]["alerts"] if not alert.get("suppressed")]
        return {labels["site"] for labels in alerts if labels["alertname"] == name}


@pytest.fixture(name="c", scope="module")
def make_cluster(tmp_path_factory):
    c = StretchedCluster(tmp_path_factory.mktemp("sites"), os.environ["PROGRAMS"], free_port_base(20),
                         {site: [edge] for site, edge in EDGES.items()}, ["g1"])
    c.federation_extra = as_yaml(duty={"lease": "10s", "heartbeat": "1s"})
    c.receiver = Receiver(c.port("receiver"), c.path("pages.jsonl"))
    try:
        c.make_pki()
        c.write_configs(as_yaml(
            cluster={"secret_file": "cluster.key"}, group_wait="0s", teams=[{"name": "root", "escalation_policy": "default"}],
            receivers=[{"name": "pager", "digest": False, "webhook_configs": [{"url": "@RECEIVER@/pager"}]}],
            escalation_policies=[{"name": "default", "steps": [{"notify": [{"receiver": "pager"}], "delay": "1h"}]}]), as_yaml(
            route={"receiver": "nobody"}, receivers=[{"name": "nobody"}],
            inhibit_rules=[{"source_matchers": ["alertname=SwitchDown"], "target_matchers": ["alertname=HostDown"]}]))
        c.start_all()
        wait_for("both sites in one cluster", PATIENCE_S,
                 lambda: all(c.at_edge(s, "/api/tocsin/v1/node").get("other_sites") for s in EDGES))
        yield c
    finally:
        c.stop()
        c.receiver.close()


def test_an_alarm_the_status_and_a_local_silence_report_the_other_site(c):
    for site in EDGES:
        wait_for("the alarm", PATIENCE_S, lambda s=site: "TocsinSitesShareCluster" in str(c.at_edge(s, "/api/v2/alerts")))
    assert "The edges of site fra1 share their cluster with edges of ams1" in " ".join(c.tocsinctl("status", check=False).stdout.split())
    added = c.tocsinctl("silence", "add", "host=unused", "--comment", "Repair", "--alertmanager.url", c.edge_url("fra1", "fra"))
    assert "Silenced at site fra1 and also at ams1" in added.stderr


def test_an_inhibition_stays_at_its_site(c):
    c.fire("fra1", "SwitchDown")
    wait_for("the source's page", PATIENCE_S, lambda: c.paged_sites("SwitchDown"))
    for site in EDGES:
        c.fire(site, "HostDown")
    assert wait_for("the page", PATIENCE_S, lambda: c.paged_sites("HostDown")) == {"ams1"}
    assert "HostDown" not in str(c.at_edge("ams1", "/api/v2/alerts?active=false"))


def test_a_window_for_one_site_spares_the_other(c):
    now = datetime.datetime.now(datetime.UTC)
    assert c.ask("g1", "/api/v2/silences", {
        "matchers": [{"name": "site", "value": "fra1", "isRegex": False}], "createdBy": "ann", "comment": "Window",
        "startsAt": now.isoformat(), "endsAt": (now + datetime.timedelta(hours=1)).isoformat()})[0] == 200
    wait_for("the copy to reach ams1 by gossip", PATIENCE_S, lambda: "Window" in str(c.at_edge("ams1", "/api/v2/silences")))
    for site in EDGES:
        c.fire(site, "DiskFull")
    assert wait_for("the page", PATIENCE_S, lambda: c.paged_sites("DiskFull")) == {"ams1"}
