"""Two global nodes in a mesh and one edge: an ack is taken by the node that does not page and holds at the one that does, also
when no edge can carry it there."""
import os
import re

from cluster import HOST, Cluster, Receiver, free_port_base, wait_for

SITE = "fra1"
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers:
  - {name: pager, webhook_configs: [{url: "@RECEIVER@/pager", send_resolved: false}]}
teams:
  - {name: root, escalation_policy: default, roles: {primary: pager}}
escalation_policies:
  - {name: default, steps: [{notify: [{role: primary}], delay: 10m}]}
"""
ALERTMANAGER_YML = "route: {receiver: dc-team}\nreceivers:\n  - {name: dc-team}\n"
ALERT = {"labels": {"alertname": "DiskFull", "severity": "critical"}, "generatorURL": "http://prometheus.example/"}


def metric(cluster, node, name):
    text = cluster.ask(node, "/metrics")[1]
    found = re.search("^" + re.escape(name) + r" ([0-9.e+]+)$", text, re.M)
    return float(found.group(1)) if found else None


def open_incident(cluster, node, title):
    return next((i for i in cluster.incidents(node, "?state=open") if i["title"] == title), None)


def test_an_ack_holds_whichever_node_took_it(tmp_path):
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(20), {SITE: ["e1"]}, ["g1", "g2"])
    cluster.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
    receiver = Receiver(cluster.port("receiver"), cluster.path("pages.jsonl"))
    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        cluster.start_all()
        for node in cluster.globals:
            wait_for(f"{node} to see both", 30, lambda n=node: len(cluster.ask(n, "/api/v2/status")[1]["cluster"]["peers"]) == 2)
        pager = wait_for("paging duty", 90, lambda: cluster.duty_holder(SITE))
        other = next(n for n in cluster.globals if n != pager)
        assert cluster.post_alerts(SITE, "e1", [ALERT]) == 200
        wait_for("the page", 30, receiver.pages)
        incident = wait_for("the incident at both", 30, lambda: open_incident(cluster, other, "DiskFull"))
        wait_for("the claimed step at both", 30, lambda: open_incident(cluster, other, "DiskFull")["step"] == 0)

        cluster.links[f"{SITE}>{other}"].cut()  # nobody but the mesh can carry it
        ack = f"/api/v1/incidents/{incident['id']}/ack"
        wait_for("the ack to hold", 30, lambda: cluster.ask(other, ack, {})[0] == 200)  # 202: not within 3 s, ask again
        assert open_incident(cluster, pager, "DiskFull")["state"] == "acknowledged"
        assert metric(cluster, pager, 'tocsin_global_mesh_mirrors_total{direction="in"}') >= 1
        assert len(receiver.pages()) == 1

        wait_for("the cluster to settle", 90, lambda: cluster.ask(other, "/api/v2/status")[1]["cluster"]["status"] == "ready")
        out = cluster.tocsinctl("--alertmanager.url", cluster.global_url(other, credentials=True), "cluster", "show", "-o", "extended").stdout
        assert "ready" in out and f"{HOST}:{cluster.port(f'{pager}/cluster')}" in out
    finally:
        cluster.stop()
        receiver.close()
