"""A manual incident on two global nodes: one node pages, and the other continues after the creator is killed."""
import http.server
import json
import os
import threading

import pytest
from cluster import HOST, PASSWORD, USER, Cluster, Receiver, free_port_base, wait_for

GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers:
  - {name: push, webhook_configs: [{url: "@RECEIVER@/push", send_resolved: false}]}
  - {name: pager, webhook_configs: [{url: "@RECEIVER@/pager", send_resolved: false}]}
users: [{name: bob, notify: [{receiver: push}]}]
teams: [{name: root, escalation_policy: default}]
escalation_policies:
  - {name: default, steps: [{notify: [{receiver: pager}], delay: 1h}]}
"""
ALERTMANAGER_YML = "route: {receiver: team}\nreceivers: [{name: team}]\n"
PATIENCE_S = 60
TITLE = "Water <leak>"


@pytest.fixture
def nodes(tmp_path):
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(20), {"fra1": ["e1"]}, ["g1", "g2"])
    cluster.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
    receiver = Receiver(cluster.port("receiver"), cluster.path("pages.jsonl"))
    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        cluster.start_all()
        yield cluster, receiver
    finally:
        cluster.stop()
        receiver.close()


def node_that_fails(cluster):
    """Starts a proxy for g1 that closes the connection instead of returning the response to a POST."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps(cluster.ask("g1", self.path)[1]).encode())

        def do_POST(self):
            cluster.ask("g1", self.path, json.loads(self.rfile.read(int(self.headers["Content-Length"]))))

    server = http.server.HTTPServer((HOST, cluster.port("proxy")), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


def test_the_incident_survives_the_node_that_created_it(nodes):
    cluster, receiver = nodes
    create = ["incidents", "create", TITLE, "--to-user", "bob", "-d", "Rack {{ 4 }}", "--label", "rack=4"]

    def pages(path):
        return [p["body"] for p in receiver.pages() if p["path"] == path and p["body"]["groupLabels"]["alertname"] == TITLE]

    def incident(node):
        return cluster.ask(node, f"/api/v1/incidents/{incident_id}")[1]

    # Status 200 shows that a node has replicated the incident.
    for node in cluster.globals:
        wait_for(f"{node} to see both", PATIENCE_S, lambda n=node: len(cluster.ask(n, "/api/v2/status")[1]["cluster"]["peers"]) == 2)
        body = {"title": "Warm-up", "user": "bob", "idempotency_key": node}
        wait_for(f"{node} to replicate an incident", PATIENCE_S, lambda n=node, b=body: cluster.ask(n, "/api/v1/incidents", b)[0] == 200)
    assert 'user "eve" is not defined' in cluster.tocsinctl("incidents", "create", "A", "--to-user", "eve", check=False).stderr
    assert "exactly one of --to-team" in cluster.tocsinctl("incidents", "create", "A", check=False).stderr
    for command in ("create", "page", "reassign"):
        out = cluster.tocsinctl("incidents", command, "A", "--to-user", "bob", "--to-user", "carol", check=False)
        assert out.returncode == 1 and "--to-user can be specified only once" in out.stderr

    proxy = node_that_fails(cluster)
    try:
        out = cluster.tocsinctl(*create, "--global.url", f"http://{USER}:{PASSWORD}@{cluster.address('proxy')}")
    finally:
        proxy.shutdown()
        proxy.server_close()
    assert "retrying at global node g2" in out.stderr
    (incident_id,) = [i["id"] for i in cluster.incidents("g1") if i["title"] == TITLE]
    assert out.stdout.startswith(f"incident {incident_id}: ")
    wait_for("the page in the timeline of g2", PATIENCE_S, lambda: any(e["what"] == "paged" for e in incident("g2")["timeline"]))
    assert [p["commonAnnotations"]["summary"] for p in pages("/push")] == [f"Created by {USER}: Rack {{{{ 4 }}}}"]

    cluster.kill("g1")
    assert cluster.ask("g2", f"/api/v1/incidents/{incident_id}/escalate", {})[0] in (200, 202)
    wait_for("the policy to follow", PATIENCE_S, lambda: pages("/pager"))
    resolve = ["incidents", "resolve", incident_id, "--global.url", cluster.global_url("g2", credentials=True)]
    cluster.start_global("g1")
    cluster.wait_ready("g1")
    wait_for("the resolve to be accepted", PATIENCE_S, lambda: cluster.tocsinctl(*resolve, check=False).returncode == 0)
    for node in cluster.globals:
        wait_for(f"the resolve at {node}", PATIENCE_S, lambda n=node: incident(n)["state"] == "resolved")
    assert (len(pages("/push")), len(pages("/pager"))) == (1, 1)
    assert [e["who"] for e in incident("g2")["timeline"] if e["what"] == "opened"] == [USER]


def test_a_listed_node_that_has_never_started_blocks_no_action(tmp_path):
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(20), {"fra1": ["e1"]}, ["g1", "g2"])
    receiver = Receiver(cluster.port("receiver"), cluster.path("pages.jsonl"))

    def incidents():
        return {i["title"]: i for i in cluster.incidents("g1")}

    def post(path, **body):
        status, response = cluster.ask("g1", f"/api/v1/incidents{path}", body)
        assert status in (200, 202), response
        return response

    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        cluster.start_global("g1")
        cluster.start_link("fra1", "g1")
        cluster.start_edge("fra1", "e1")
        for name in "g1", "fra1/e1":
            cluster.wait_ready(name)
        alerts = [{"labels": {"alertname": name, "severity": "critical"}} for name in ("Snoozed", "Attached")]
        assert cluster.post_alerts("fra1", "e1", alerts) == 200
        wait_for("the incidents", 2 * PATIENCE_S, lambda: incidents().keys() >= {"Snoozed", "Attached"})

        cause = post("", title="Water leak", team="root")
        post(f"/{incidents()['Snoozed']['id']}/snooze", duration="1h")
        post(f"/{cause['id']}/attach", incidents=[incidents()["Attached"]["id"]])
        assert (incidents()["Snoozed"]["snoozed_by"], incidents()["Attached"]["cause_title"]) == (USER, "Water leak")
    finally:
        cluster.stop()
        receiver.close()
