"""Unmodified clients trigger and resolve alerts."""

import json
import re
import subprocess
import sys
from pathlib import Path

from cluster import HOST, free_port_base, request, wait_for
from sender_world import PATIENCE_S, ROOT, SenderEdge, fetch, key, running, sender, tocsinctl


def test_client_libraries_through_either_of_two_edges(tmp_path):
    pki = tmp_path / "pki"
    tocsinctl("pki", "init", "--dir", pki, "--trust-domain", "demo.example").check_returncode()
    tocsinctl("pki", "issue", "global", "web", "--dir", pki, "--ip", HOST).check_returncode()
    (tmp_path / "web.yml").write_text("tls_server_config: {cert_file: pki/global.web.pem, key_file: pki/global.web.key}")
    config = {"senders": [sender("tool", severities={"P5": "info"})],
              "heartbeats": [{"name": "backup", "matchers": ["heartbeat=backup"], "every": "1h"}]}
    base = free_port_base(2)

    def edge(n):
        (tmp_path / f"e{n}").mkdir()
        return SenderEdge(tmp_path / f"e{n}", config, f"--web.config.file={tmp_path}/web.yml",
                          f"--cluster.listen-address={HOST}:{base + n}", f"--cluster.peer={HOST}:{base}")

    with edge(0) as first, edge(1) as second:
        for started in (first, second):
            started.wait_log("peer joined")
        for edges in ((first, second), (second, first)):
            subprocess.run([sys.executable, Path(__file__).with_name("vendor_sdks.py"),
                            *(f"https://{HOST}:{e.port}" for e in edges), pki / "ca.pem", key("tool")],
                           check=True, timeout=PATIENCE_S, env={})


def test_alertmanager_as_a_sender_and_as_a_peer(tmp_path):
    program = fetch("fetch_alertmanager") / "prometheus-alertmanager/usr/alertmanager"
    base = free_port_base(3)
    web, gossip, edge_gossip = (f"{HOST}:{base + n}" for n in range(3))

    def post(**more):
        return request(f"http://{web}/api/v2/alerts", [{"labels": {"alertname": "DiskFull"}, **more}])[0] == 200

    with (SenderEdge(tmp_path, {"senders": [sender("pagerduty"), sender("opsgenie")]}, f"--cluster.listen-address={edge_gossip}") as edge,
          open(tmp_path / "log", "w", encoding="utf-8") as log):
        (tmp_path / "client.yml").write_text(json.dumps({
            "route": {"receiver": "both", "group_by": ["alertname"], "group_wait": "0s", "group_interval": "1s"},
            "receivers": [{"name": "both", "pagerduty_configs": [{"url": edge.url + "/v2/enqueue", "routing_key": key("pagerduty")}],
                           "opsgenie_configs": [{"api_url": edge.url, "api_key": key("opsgenie"), "update_alerts": True}]}]}))
        with running([program, f"--config.file={tmp_path}/client.yml", f"--storage.path={tmp_path}/client", f"--web.listen-address={web}",
                      f"--cluster.listen-address={gossip}", f"--cluster.peer={edge_gossip}", "--cluster.peer-timeout=0s",
                      "--cluster.settle-timeout=1s"], cwd=program.parent, stderr=log):
            wait_for("the cluster", PATIENCE_S, lambda: len(edge.call("/api/v2/status")[1]["cluster"]["peers"]) == 2)
            wait_for("Alertmanager", PATIENCE_S, post)
            wait_for("both alerts", PATIENCE_S, lambda: len(edge.alerts()) == 2)
            assert all("DiskFull" in a["labels"]["alertname"] and a["labels"]["severity"] == "critical" for a in edge.alerts())
            assert post(endsAt="2020-01-01T00:00:00Z")
            wait_for("both resolves", PATIENCE_S, lambda: not edge.alerts())
            assert edge.metric("tocsin_sender_unconfirmed_responses_total") == 0
    assert "rejected an event" not in edge.log and "tocsin/senders" not in (tmp_path / "log").read_text()


def test_the_script_in_the_icinga_recipe(tmp_path):
    [script] = re.findall(r"```python\n(.*?)```", (ROOT / "docs/operate/senders.md").read_text(), re.DOTALL)
    output = '"full" €'.encode()[:-1]  # The recipe's length limit can split a character.
    with SenderEdge(tmp_path, {"senders": [sender("tool")]}) as edge:
        for kind, count in (("PROBLEM", 1), ("RECOVERY", 0), ("CUSTOM", 0)):
            env = {"TOCSIN_URL": edge.url, "TOCSIN_KEY": key("tool"), "TYPE": kind, "HOST": "db1", "SERVICE": "disk", "OUTPUT": output}
            subprocess.run(["/usr/bin/python3", "-c", script], env=env, check=True)
            assert len(edge.alerts()) == count
