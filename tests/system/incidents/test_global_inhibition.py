"""Inhibition across sites, with two sites and two global nodes."""

import os
from datetime import UTC, datetime

from cluster import Cluster, Receiver, free_port_base, wait_for

GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers:
  - {name: pager, webhook_configs: [{url: "@RECEIVER@/pager", send_resolved: false}]}
teams:
  - {name: root, escalation_policy: default, roles: {primary: pager}}
escalation_policies:
  - {name: default, steps: [{notify: [{role: primary}], delay: 10m}]}
inhibit_rules:
  - name: backbone
    source_matchers: [alertname="BackboneDown", site="fra1"]
    target_matchers: [alertname="UpstreamUnreachable"]
"""
ALERTMANAGER_YML = "route: {receiver: site-team}\nreceivers:\n  - {name: site-team}\n"
SOURCE = {"labels": {"alertname": "BackboneDown", "severity": "critical"}}
TARGET = {"labels": {"alertname": "UpstreamUnreachable", "severity": "critical"}}


def test_an_incident_inhibits_alerts_at_all_sites_until_it_resolves(tmp_path):
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(30), {"fra1": ["e1"], "ams1": ["e1"]}, ["g1", "g2"])
    cluster.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
    receiver = Receiver(cluster.port("receiver"), cluster.path("pages.jsonl"))

    def inhibited(node):
        return next((i for i in cluster.incidents(node) if "inhibited_by" in i and len(i["affected_sites"]) == 2), None)

    def paged():
        return [row["body"]["tocsin"]["incident"] for row in receiver.pages()]

    def ctl(*args):
        return cluster.tocsinctl(*args).stdout

    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        cluster.start_all()
        wait_for("paging duty", 90, lambda: cluster.duty_holder("fra1") and cluster.duty_holder("ams1"))
        assert cluster.post_alerts("fra1", "e1", [SOURCE, TARGET]) == 200
        wait_for("the source at both nodes", 30, lambda: all(cluster.incidents(node) for node in cluster.globals))
        assert cluster.post_alerts("ams1", "e1", [TARGET]) == 200
        for node in cluster.globals:
            target = wait_for(f"the inhibition at {node}", 30, lambda n=node: inhibited(n))
        source = target["inhibited_by"][0]["id"]
        assert target["suppressed"] == "inhibited" and "next_step_at" not in target
        assert target["inhibited_by"] == [{"id": source, "team": "root", "rule": "backbone", "title": "BackboneDown"}]
        assert [i["id"] for i in cluster.ask("g2", f"/api/v1/incidents/{source}")[1]["inhibits"]] == [target["id"]]
        assert "\ntocsin_global_incidents_inhibited 1\n" in cluster.ask("g1", "/metrics")[1]

        states = {(row.split()[0], name, "suppressed" in row) for row in ctl("sites", "alerts").splitlines()
                  for name in ("BackboneDown", "UpstreamUnreachable") if name in row}
        assert states == {("fra1", "BackboneDown", False), ("fra1", "UpstreamUnreachable", True), ("ams1", "UpstreamUnreachable", True)}
        lists = [cluster.ask("g1", f"/api/tocsin/v1/alerts?{query}")[1] for query in ("", "active=false", "inhibited=false")]
        assert [(found["alerts"], found["active"]) for found in lists] == [(3, 1), (2, 0), (1, 1)]
        sites = cluster.ask("g1", "/api/v1/sites?local=true")[1]["sites"]
        assert {s["site"]: (s["alerts"]["critical"], s["alerts"]["suppressed"]) for s in sites} == {"fra1": (1, 1), "ams1": (0, 1)}

        row = next(line.split() for line in ctl("incidents", "list").splitlines() if line.startswith(target["id"]))
        assert (row[1], row[-1]) == ("inhibited", source)
        assert f"because incident {source} (BackboneDown) inhibits this incident" in ctl("incidents", "show", target["id"])
        assert target["id"] in ctl("incidents", "show", source).split("Inhibited incidents")[1]
        reason = f"inhibited by incident {source[:8]} (BackboneDown) under rule backbone"
        wait_for("the explanation", 30, lambda: f"because the incident is {reason}" in ctl("explain", "UpstreamUnreachable"))
        wait_for("the history", 30, lambda: f"the incident was {reason}" in ctl("explain", "UpstreamUnreachable"))
        inhibited_at = datetime.now(UTC).isoformat()
        assert paged() == [source]

        assert cluster.post_alerts("fra1", "e1", [SOURCE | {"endsAt": inhibited_at}]) == 200
        wait_for("the page for the target, a minute after its source has resolved", 150, lambda: target["id"] in paged())
        assert "inhibition ended" in wait_for("the timeline", 30, lambda: "paged" in (t := ctl("incidents", "show", target["id"])) and t)
        assert f", the incident was {reason}." in ctl("explain", "UpstreamUnreachable", "--at", inhibited_at)
    finally:
        cluster.stop()
        receiver.close()
