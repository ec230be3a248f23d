"""Edges that expect each other (`peers` of the federation file), as real daemons: who is missing is waited for, and then done without."""
import os
import signal

import pytest

from cluster import HOST, Cluster, free_port_base, request, wait_for

ALERTMANAGER_YML = "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"


@pytest.fixture
def cluster(tmp_path):
    c = Cluster(str(tmp_path), os.environ["PROGRAMS"], free_port_base(12), {"fra1": ["e1", "e2"]}, ["g1"])
    c.make_pki()
    expect(c, 2)
    yield c
    c.stop()


def expect(c, n):
    c.federation_extra = f"peers: {{expected: {n}}}\n"
    c.write_configs("globals: @GLOBALS@\n", ALERTMANAGER_YML)


def gossip(c, node):
    return f"{HOST}:{c.port(node + '/gossip')}"


def start(c, node, settle):
    c.start(f"fra1/{node}",
            [c.program("tocsin-edge"), "--config.file=alertmanager.yml", f"--federation.config=fra1-{node}.yml",
             f"--storage.path=data-{node}", f"--web.listen-address={HOST}:{c.port(f'fra1/{node}')}",
             f"--cluster.listen-address={gossip(c, node)}", f"--cluster.peer-name={node}",
             *(f"--cluster.peer={gossip(c, n)}" for n in ("e1", "e2")),
             "--cluster.gossip-interval=50ms", "--cluster.reconnect-interval=500ms", f"--cluster.settle-timeout={settle}"])


def ready(c, node):
    return request(c.edge_url("fra1", node) + "/-/ready")


def wait_says(c, node, status, text):
    wait_for(f"{node} to say {text}", 60, lambda: ready(c, node) == (status, text))


def test_a_missing_peer_is_waited_for_and_then_done_without(cluster):
    start(cluster, "e1", "10m")
    wait_says(cluster, "e1", 503, "waiting for the cluster to settle: 1 of 2 expected edges are in the cluster\n")
    cluster.kill("fra1/e1")
    start(cluster, "e1", "1s")
    wait_says(cluster, "e1", 200, "OK, degraded: 1 of 2 expected edges are in the cluster\n")
    start(cluster, "e2", "10m")  # with both there it need not wait for that
    for node in ("e1", "e2"):
        wait_says(cluster, node, 200, "OK")
    peers = request(cluster.edge_url("fra1", "e1") + "/api/v2/status")[1]["cluster"]["peers"]
    assert {p["name"]: p.get("url") for p in peers} == {"e1": None, "e2": cluster.edge_url("fra1", "e2")}  # its own one it need not say
    metrics = request(cluster.edge_url("fra1", "e2") + "/metrics")[1]
    assert "\ntocsin_cluster_peers_expected 2\n" in metrics and "\ntocsin_cluster_peers_missing 0\n" in metrics
    expect(cluster, 3)
    cluster.processes["fra1/e1"].send_signal(signal.SIGHUP)
    wait_says(cluster, "e1", 200, "OK, degraded: 2 of 3 expected edges are in the cluster\n")
