"""Two edges in one mesh and no fault, and alerts whose end reaches one of them just before the group is due and the other just after
it. Whoever is told hears that each alert fires, and then that it has ended, once; nobody says that something fires whose end is known to
him. Receivers answer after 1, 100 and 1000 ms. TOCSIN_LONG=1: 1000 groups, and the default peer timeout."""
import datetime
import heapq
import os
import random
import re
import subprocess
import threading
import time
from typing import Any

from cluster import HOST, Receiver, free_port_base, request, wait_for

LONG = os.environ.get("TOCSIN_LONG") == "1"
GROUPS, EVERY_S = (1000, 0.1) if LONG else (90, 0.08)
PEER_TIMEOUT_S, GROUP_WAIT_S, GROUP_INTERVAL_S = (15, 1, 20) if LONG else (3, 1, 5)
SPREAD_S = 0.3  # an end comes so much before or after the flush
ANSWERS_MS = (1, 100, 1000)
CONFIG = """\
route:
  receiver: after-1
  group_by: [group]
  group_wait: %ds
  group_interval: %ds
  repeat_interval: 4h
  routes:
"""


def config(edge: int, receiver_port: int) -> str:
    routes = "".join(f"  - {{matchers: [answer = \"{ms}\"], receiver: after-{ms}}}\n" for ms in ANSWERS_MS)
    receivers = "".join(f"- {{name: after-{ms}, webhook_configs: [{{url: \"http://{HOST}:{receiver_port}/{edge}/{ms}\"}}]}}\n"
                        for ms in ANSWERS_MS)
    return CONFIG % (GROUP_WAIT_S, GROUP_INTERVAL_S) + routes + "receivers:\n" + receivers


class Source(threading.Thread):
    """What one edge is told: each group's alert begins, and ends near the first flush after that or near the second."""

    def __init__(self, edge: int, url: str, seed: int) -> None:
        super().__init__(daemon=True)
        self.url, self.error = url, ""
        self.ended: dict[int, float] = {}  # group: when the edge had taken the end
        own, both = random.Random(f"{seed}/{edge}"), random.Random(seed)
        begin = time.time() + 1
        self.plan = [(begin + g * EVERY_S + own.uniform(0, SPREAD_S), g, both.random() < 0.25, own.uniform(-SPREAD_S, SPREAD_S))
                     for g in range(GROUPS)]

    def post(self, group: int, starts: float, ends: float) -> None:
        def text(t: float) -> str:
            return datetime.datetime.fromtimestamp(t, datetime.UTC).isoformat()

        labels = {"alertname": "Ends", "group": str(group), "answer": str(ANSWERS_MS[group % len(ANSWERS_MS)])}
        status, answer = request(self.url, [{"labels": labels, "startsAt": text(starts), "endsAt": text(ends)}])
        assert status == 200, answer

    def run(self) -> None:
        due: list[tuple[float, int, float, float, bool]] = [(at, g, 0.0, offset, first) for at, g, first, offset in self.plan]
        heapq.heapify(due)
        try:
            while due:
                at, group, starts, offset, first = heapq.heappop(due)
                time.sleep(max(at - time.time(), 0))
                now = time.time()
                if starts:
                    self.post(group, starts, now)
                    self.ended[group] = time.time()
                else:
                    self.post(group, now, now + 3600)
                    flush = time.time() + GROUP_WAIT_S + (0 if first else GROUP_INTERVAL_S)
                    heapq.heappush(due, (flush + offset, group, now, 0.0, first))
        except AssertionError as e:
            self.error = str(e)


def metric(port: int, name: str) -> float:
    found = re.search(rf"^{name} (\S+)$", str(request(f"http://{HOST}:{port}/metrics")[1]), re.MULTILINE)
    return float(found[1]) if found else -1


def settled(ports: list[int]) -> bool:
    answers = [request(f"http://{HOST}:{p}/api/v2/status") for p in ports]
    return all(status == 200 and body["cluster"]["status"] == "ready" and len(body["cluster"]["peers"]) == len(ports)
               for status, body in answers)


def faults(rows: list[dict[str, Any]], sources: list[Source], first: set[int]) -> list[str]:
    """What the receivers were told that they should not have been, and the other way round."""
    told: dict[int, list[tuple[float, int, str]]] = {g: [] for g in range(GROUPS)}
    for r in rows:
        told[int(r["body"]["groupLabels"]["group"])].append((r["at"], int(r["path"].split("/")[1]), r["body"]["status"]))
    found = []
    for group, words in told.items():
        words.sort()
        said = [status for _, _, status in words]
        if said != ["firing", "resolved"] and not (group in first and not said):
            found.append(f"group {group}: {said}")
        # What was on its way when the end came may arrive a moment later.
        found += [f"group {group}: said to fire {at - sources[edge].ended[group]:.1f} s after edge {edge} knew the end"
                  for at, edge, status in words if status == "firing" and at > sources[edge].ended[group] + PEER_TIMEOUT_S / 2]
    return found


def test_an_end_near_the_flush_is_the_last_word(tmp_path) -> None:
    seed, closing = int(os.environ.get("SEED", "1")), threading.Event()
    base = free_port_base(5)
    ports = [base, base + 2]

    def answer(row: dict[str, Any]) -> int:
        closing.wait(int(row["path"].split("/")[2]) / 1000)
        return 200

    receiver = Receiver(base + 4, tmp_path / "told.jsonl", answer)
    edges = []
    for i, port in enumerate(ports):
        (tmp_path / f"{i}.yml").write_text(config(i, base + 4))
        with open(tmp_path / f"{i}.log", "wb") as log:
            edges.append(subprocess.Popen(
                [os.path.join(os.environ["PROGRAMS"], "tocsin-edge"), f"--config.file={tmp_path}/{i}.yml", f"--storage.path={tmp_path}/{i}",
                 f"--web.listen-address={HOST}:{port}", f"--cluster.listen-address={HOST}:{port + 1}",
                 f"--cluster.peer-timeout={PEER_TIMEOUT_S}s", *(f"--cluster.peer={HOST}:{p + 1}" for p in ports)],
                stdout=log, stderr=log))
    try:
        wait_for("the mesh to settle", 120, lambda: settled(ports))
        sources = [Source(i, f"http://{HOST}:{port}/api/v2/alerts", seed) for i, port in enumerate(ports)]
        for s in sources:
            s.start()
        for s in sources:
            s.join()
            assert not s.error, s.error
        wait_for("all groups to be told", 300,
                 lambda: all(metric(p, "alertmanager_dispatcher_aggregation_groups") == 0 for p in ports))
        first = {g for _, g, is_first, _ in sources[0].plan if is_first}
        found = faults(receiver.rows, sources, first)
        print(f"{GROUPS} groups, {len(receiver.rows)} notifications, {len(found)} faults, seed {seed}", flush=True)
        assert not found, "\n".join(found)
    finally:
        closing.set()
        for e in edges:
            e.terminate()
        for e in edges:
            e.wait(60)
        receiver.close()
