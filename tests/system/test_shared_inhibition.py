"""Two real edges in one cluster: an alert that one of them knows inhibits on the other, unless it is told not to."""

import json
import re
import time

import pytest

from edge import Edge

CONFIG = """\
route: {receiver: team, group_wait: 1h}
inhibit_rules:
- {source_matchers: [severity = critical], target_matchers: [severity = warning], equal: [dc]}
receivers: [{name: team}]
"""
QUICK = ["--cluster.gossip-interval=50ms", "--cluster.probe-interval=300ms", "--cluster.probe-timeout=200ms",
         "--cluster.listen-address=127.0.0.1:0"]
SOURCES = 'tocsin_gossip_sources{direction="%s"}'


@pytest.fixture
def pair(tmp_path):
    started = []

    def start(*args):
        for name in ("e0", "e1"):
            folder = tmp_path / name
            folder.mkdir()
            (folder / "am.yml").write_text(CONFIG)
            peers = [f"--cluster.peer={member_address(e)}" for e in started]
            started.append(Edge(folder, *QUICK, f"--cluster.peer-name={name}", *peers, *args))
            started[-1].ready()
        return started

    yield start
    for e in started:
        e.end()


def member_address(edge):
    peers = json.loads(edge.ask("GET", "/api/v2/status")[1])["cluster"]["peers"]
    return peers[0]["address"]


def post(edge, name, severity):
    alert = {"labels": {"alertname": name, "severity": severity, "dc": "a"}}
    assert edge.ask("POST", "/api/v2/alerts", json.dumps([alert]))[0] == 200


def inhibited_by(edge):
    return [fp for a in json.loads(edge.ask("GET", "/api/v2/alerts")[1]) for fp in a["status"]["inhibitedBy"]]


def wait_until(holds, seconds=60):
    deadline = time.monotonic() + seconds
    while not holds():
        assert time.monotonic() < deadline
        time.sleep(0.02)


def fingerprint(edge):
    return json.loads(edge.ask("GET", "/api/v2/alerts")[1])[0]["fingerprint"]


def members(edge):
    return edge.metric("alertmanager_cluster_members")


def test_a_source_of_one_inhibits_at_the_other_until_it_leaves(pair):
    e0, e1 = pair()
    post(e1, "Down", "warning")
    assert inhibited_by(e1) == []
    post(e0, "Root", "critical")
    wait_until(lambda: inhibited_by(e1) == [fingerprint(e0)])
    assert e1.metric(SOURCES % "in") == 1 and e0.metric(SOURCES % "out") == 1
    assert e0.end() == 0
    wait_until(lambda: inhibited_by(e1) == [])
    assert "removed the inhibiting alerts shared by a peer that has left" in e1.wait_log("removed the inhibiting alerts")


def test_by_the_flag_each_is_alone(pair):
    e0, e1 = pair("--no-cluster.share-inhibitions")
    wait_until(lambda: members(e0) == 2 and members(e1) == 2)
    for e in (e0, e1):
        assert not re.search("^tocsin_gossip_sources", e.ask("GET", "/metrics")[1], re.M)
