"""A lone edge names a Watchdog that stops, and tells a snitch that it is well as long as it is."""
import json
import os
import signal
import subprocess
import threading
from collections.abc import Callable, Iterator
from typing import Any

import loopback
import pytest

from edge import Edge, run

ALERTMANAGER_YML = """\
route:
  receiver: team
  group_by: [alertname]
  group_wait: 0s
  group_interval: 1s
  routes: [{matchers: ['alertname="Watchdog"'], receiver: nobody}]
receivers: [{name: nobody}, {name: team, webhook_configs: [{url: "URL/team"}]}]
"""
HEARTBEATS_YML = """\
heartbeats: [{name: watchdog, matchers: ['alertname="Watchdog"'], every: 3s}]
snitch: {url: "URL/snitch", every: 1s}
"""
WATCHDOG = [{"labels": {"alertname": "Watchdog", "severity": "none"}}]


class World:
    """An edge, who is notified by it, and a Prometheus that repeats its Watchdog."""

    def __init__(self, folder: Any) -> None:
        self.notified: list[dict[str, Any]] = []
        self.snitched = 0
        self.changed = threading.Condition()
        self.url, self.close_http = loopback.serve_http(self.take)
        self.folder = folder
        (folder / "am.yml").write_text(ALERTMANAGER_YML.replace("URL", self.url))
        (folder / "heartbeats.yml").write_text(HEARTBEATS_YML.replace("URL", self.url))
        self.fires = threading.Event()
        self.over = threading.Event()
        self.start()
        self.prometheus = threading.Thread(target=self.repeat)
        self.prometheus.start()

    def start(self) -> None:
        self.edge = Edge(self.folder, f"--heartbeats.config={self.folder}/heartbeats.yml").ready()

    def take(self, _method: str, path: str, _headers: Any, body: bytes) -> tuple[int, dict[str, str], bytes]:
        with self.changed:
            if path == "/snitch":
                self.snitched += 1
            else:
                self.notified.append(json.loads(body))
            self.changed.notify_all()
        return 200, {}, b""

    def repeat(self) -> None:
        while not self.over.wait(0.5):
            if self.fires.is_set():
                self.edge.ask("POST", "/api/v2/alerts", json.dumps(WATCHDOG))

    def until(self, condition: Callable[[], bool]) -> None:
        with self.changed:
            assert self.changed.wait_for(condition, timeout=60), (self.notified, self.snitched)

    def told(self, status: str) -> int:
        return sum(n["status"] == status for n in self.notified)

    def states(self) -> tuple[int, str]:
        r = subprocess.run([os.environ["TOCSINCTL"], "heartbeats", f"--alertmanager.url=http://127.0.0.1:{self.edge.port}"],
                           capture_output=True, text=True, timeout=60, check=False)
        return r.returncode, r.stdout + r.stderr

    def close(self) -> None:
        self.over.set()
        self.prometheus.join()
        self.edge.end(signal.SIGKILL)
        self.close_http()


@pytest.fixture
def world(tmp_path: Any) -> Iterator[World]:
    w = World(tmp_path)
    yield w
    w.close()


def test_a_watchdog_that_stops_is_named_and_nothing_else(world: World) -> None:
    world.fires.set()
    world.until(lambda: world.snitched >= 5)  # more than an interval has passed
    assert world.notified == []
    code, text = world.states()
    assert code == 0 and "watchdog" in text and "ok" in text
    world.fires.clear()
    world.until(lambda: world.told("firing") == 1)
    assert world.notified[0]["commonLabels"] == {"alertname": "TocsinHeartbeatMissing", "name": "watchdog", "severity": "critical"}
    code, text = world.states()
    assert code == 1 and "missing" in text
    world.fires.set()
    world.until(lambda: world.told("resolved") == 1)
    assert len(world.notified) == 2


def test_what_is_missing_stays_so_over_a_restart(world: World) -> None:
    world.until(lambda: world.told("firing") == 1)
    assert world.edge.end() == 0
    world.start()
    assert "missing" in world.states()[1]
    before = world.snitched
    world.until(lambda: world.snitched >= before + 5)
    assert world.told("firing") == 1


def test_bad_files_and_flags(tmp_path: Any) -> None:
    (tmp_path / "am.yml").write_text(ALERTMANAGER_YML.replace("URL", "http://127.0.0.1:9"))
    (tmp_path / "h.yml").write_text("heartbeats: [{name: a}]\nsnitch: {url: nowhere}\n")
    r = run(f"--config.file={tmp_path}/am.yml", f"--storage.path={tmp_path}/data", f"--heartbeats.config={tmp_path}/h.yml")
    assert r.returncode == 1 and "h.yml:1: missing matchers in heartbeat" in r.stderr and "h.yml:2 err=" in r.stderr
    r = run("--federation.config=a.yml", "--heartbeats.config=b.yml")
    assert r.returncode == 1 and "--heartbeats.config cannot be used with --federation.config" in r.stderr
