"""A receiver that takes its time gets each page once: 80 incidents at once for a webhook that answers eight at a time, one answer
that takes longer than a page needs of the term, and one that comes when the node is told to stop."""
import os
import re
import signal
import threading
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from cluster import Cluster, Receiver, free_port_base, wait_for

SITE = "fra1"
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers:
  - {name: pager, webhook_configs: [{url: "@RECEIVER@/pager"}]}
teams:
  - {name: root, escalation_policy: default, roles: {primary: pager}}
escalation_policies:
  - {name: default, steps: [{notify: [{role: primary}], delay: 10m}]}
"""
ALERTMANAGER_YML = "route: {receiver: dc-team}\nreceivers:\n  - {name: dc-team}\n"
INCIDENTS = 80
ANSWER_S, LONG_ANSWER_S, STOP_ANSWER_S = 0.9, 12, 3


class Slow:
    def __init__(self, first_answer_s: float) -> None:
        self.first_answer_s = first_answer_s
        self.lock, self.closing = threading.Lock(), threading.Event()
        self.titles: list[str] = []

    def answer(self, row: dict[str, Any]) -> int:
        with self.lock:
            self.titles.append(row["body"]["groupLabels"]["alertname"])
            first = len(self.titles) == 1
        self.closing.wait(self.first_answer_s if first else ANSWER_S)
        return 200


def metric(cluster: Cluster, name: str) -> float:
    return float(re.search(rf"^{name} (\S+)$", cluster.ask("g1", "/metrics")[1], re.MULTILINE)[1])


Start = Callable[[list[str], float], tuple[Cluster, Slow]]


@pytest.fixture
def started(tmp_path: Path) -> Iterator[Start]:
    """(cluster, slow) of so many global nodes, once one has duty."""
    open_ones = []

    def start(global_nodes: list[str], first_answer_s: float) -> tuple[Cluster, Slow]:
        cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(20), {SITE: ["e1"]}, global_nodes)
        cluster.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
        slow = Slow(first_answer_s)
        open_ones.append((cluster, slow, Receiver(cluster.port("receiver"), cluster.path("pages.jsonl"), slow.answer)))
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        cluster.start_all()
        wait_for("paging duty", 90, lambda: cluster.duty_holder(SITE))
        return cluster, slow

    yield start
    for cluster, slow, receiver in open_ones:
        slow.closing.set()
        cluster.stop()
        receiver.close()


def fire(cluster: Cluster, names: list[str]) -> None:
    assert cluster.post_alerts(SITE, "e1", [{"labels": {"alertname": n, "severity": "critical"}} for n in names]) == 200


def test_each_page_is_sent_once(started: Start) -> None:
    cluster, slow = started(["g1"], LONG_ANSWER_S)
    names = sorted(f"Disk{n}" for n in range(INCIDENTS))
    fire(cluster, names)
    wait_for("all pages", 120, lambda: metric(cluster, "tocsin_global_pages_total") == INCIDENTS)
    assert sorted(slow.titles) == names
    assert metric(cluster, "tocsin_global_page_failures_total") == 0


def test_a_node_that_stops_waits_for_its_answers(started: Start) -> None:
    cluster, slow = started(["g1", "g2"], STOP_ANSWER_S)
    pager = cluster.duty_holder(SITE)
    fire(cluster, ["First"])
    wait_for("the first page", 30, lambda: slow.titles)
    cluster.kill(pager, signal.SIGTERM)
    fire(cluster, ["Second"])
    wait_for("the next node's page", 90, lambda: "Second" in slow.titles)
    assert slow.titles == ["First", "Second"]
