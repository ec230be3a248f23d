"""An edge on an isolated host misses the sender's posts, so it must recognize a new firing by its start time (rule M1)."""
import os
from datetime import UTC, datetime, timedelta

from cluster import Cluster, Receiver, free_port_base, request, wait_for

PATIENCE_S = 120
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
reopen_window: 2s
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/pager"}]}]
teams: [{name: root, escalation_policy: default, roles: {primary: pager}}]
escalation_policies: [{name: default, steps: [{notify: [{role: primary}], delay: 1h}]}]
"""


class SeparateUplinks(Cluster):
    def federation_yml(self, site, node, cert=None):
        self.start_link(node, "g1")
        return super().federation_yml(site, node, cert).replace(self.address(f"{site}>g1"), self.address(f"{node}>g1"))

    def post(self, edge, name, starts, hours=1):
        ends = datetime.now(UTC) + timedelta(hours=hours)
        alert = {"labels": {"alertname": name, "severity": "critical"}, "startsAt": starts.isoformat(), "endsAt": ends.isoformat()}
        assert request(self.edge_url("fra1", edge) + "/api/v2/alerts", [alert], headers={"User-Agent": "Prometheus/3.5.0"})[0] == 200

    def open_incident(self, name):
        found = [i for i in self.incidents("g1", "?state=open") if i["title"] == name]
        return self.ask("g1", f"/api/v1/incidents/{found[0]['id']}")[1] if found else {}


def test_an_alert_pages_again_through_an_edge_that_missed_its_resolve(tmp_path):
    c = SeparateUplinks(tmp_path, os.environ["PROGRAMS"], free_port_base(15), {"fra1": ["e1", "e2"]}, ["g1"])
    receiver = Receiver(c.port("receiver"), c.path("pages.jsonl"))

    def events():
        bodies = [row["body"] for row in receiver.pages()]
        return [b["tocsin"].get("event", "page") for b in bodies if b["groupLabels"].get("alertname") == "DiskFull"]

    try:
        c.make_pki()
        c.write_configs(GLOBAL_YML, "route: {receiver: none}\nreceivers: [{name: none}]\n")
        c.start_all()
        starts = datetime.now(UTC) - timedelta(minutes=1)
        for edge in c.sites["fra1"]:
            c.post(edge, "DiskFull", starts)
        wait_for("the page and both reports", PATIENCE_S, lambda: events() and len(c.open_incident("DiskFull").get("members", [])) == 2)
        log = tmp_path / "fra1-e2.log"
        c.links["e2>g1"].cut()
        wait_for("a failed request at e2", PATIENCE_S, lambda: "global node failed" in log.read_text().rpartition("node is reachable")[2])
        c.post("e1", "DiskFull", starts, hours=0)
        wait_for("the resolved notification", PATIENCE_S, lambda: "resolved" in events())
        starts = datetime.now(UTC)
        c.kill("fra1/e1")
        c.links["e2>g1"].heal()
        c.post("e2", "Reconnected", datetime.now(UTC))
        wait_for("the reconnect", PATIENCE_S, lambda: c.open_incident("Reconnected"))
        c.post("e2", "DiskFull", starts)
        c.post("e2", "Control", datetime.now(UTC))
        wait_for("the later alert of the same edge", PATIENCE_S, lambda: c.open_incident("Control"))
        assert c.open_incident("DiskFull").get("state") == "triggered"
        wait_for("the second page", PATIENCE_S, lambda: events().count("page") == 2)
    finally:
        c.stop()
        receiver.close()
