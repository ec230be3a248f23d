"""An edge with 512 MiB of memory survives the most expensive bodies. tests/bench/bodies measures how long they delay a page."""

import contextlib
import json
import select
import socket
from concurrent.futures import ThreadPoolExecutor

import pytest
from cluster import HOST
from sender_world import PATIENCE_S
from worst_bodies import ALERTS, BODIES, LARGEST, MIB, alert, capped_edge, post

USUAL = {"empty alerts", "annotations", "4 MiB of objects for Grafana", "4 MiB of objects for JSON",
         "keys for JSON", "too many keys for JSON", "32 MiB of objects for PagerDuty v2"}


@pytest.fixture
def edge(tmp_path):
    with capped_edge(tmp_path) as running:
        yield running


@pytest.mark.parametrize("name", [pytest.param(name, marks=() if name in USUAL else pytest.mark.long) for name in BODIES])
def test_the_edge_survives_and_the_alert_fires(edge, name):
    body = BODIES[name]
    assert post(edge, body.path, body.encode()) == body.status
    assert edge.metric("tocsin_alerts_stored") >= body.fires


def test_large_requests_that_arrive_together_are_all_answered(edge):
    body = BODIES["keys for Grafana"]
    text = body.encode()
    with ThreadPoolExecutor(4) as pool:
        assert list(pool.map(lambda _: post(edge, body.path, text), range(4))) == [200] * 4


def test_a_retry_adds_the_remaining_new_alerts(edge):
    body = json.dumps([{"labels": {"n": str(n)}} for n in range(25_000)]).encode()
    assert [post(edge, ALERTS, body) for _ in range(2)] == [503, 200]
    assert edge.metric("tocsin_alerts_stored") == 25_000


def test_unfinished_large_requests_leave_room_for_a_small_one(edge):
    with contextlib.ExitStack() as stack:
        for size in [30 * MIB] * 20 + [2 * MIB] * 20:
            client = stack.enter_context(socket.create_connection((HOST, edge.port), PATIENCE_S))
            client.sendall(f"POST {ALERTS} HTTP/1.1\r\nHost: edge\r\nContent-Length: {LARGEST}\r\n\r\n".encode())
            for _ in range(size // MIB):
                if not select.select([client], [], [], 0)[0]:
                    client.sendall(b" " * MIB)
        assert post(edge, ALERTS, json.dumps([alert(annotations={"text": "x" * 500_000})]).encode()) == 200
