"""An edge's data directory is upgraded and goes back to a release without loss, through tocsinctl downgrade if the formats differ."""

import contextlib
import os
import signal
import sqlite3
import subprocess
import time
from pathlib import Path

from cluster import Cluster, free_port_base, request, wait_for
from released import Release

NEW = os.environ["PROGRAMS"]
ALERTMANAGER_YML = "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"


def test_there_and_back(tmp_path: Path, release: Release) -> None:
    c = Cluster(tmp_path, NEW, free_port_base(4), {"site": ["e"]}, [])
    url, data = c.edge_url("site", "e"), tmp_path / "data"
    c.write("am.yml", ALERTMANAGER_YML)

    def start(programs: str) -> None:
        c.start("site/e", [os.path.join(programs, "tocsin-edge"), "--config.file=am.yml", "--storage.path=data",
                           f"--web.listen-address={c.address('site/e')}", "--cluster.listen-address="])

    def change_to(programs: str) -> None:
        start(programs)
        c.wait_ready("site/e")

    def post(numbers: range, ends: str) -> None:
        assert c.post_alerts("site", "e", [
            {"labels": {"alertname": f"A{n % 3}", "n": str(n)}, "annotations": {"summary": f'"{n}" <of> many'},
             "generatorURL": f"http://p/?n={n}&x", "endsAt": ends} for n in numbers]) == 200

    def shown() -> list[object]:
        return [{k: v for k, v in a.items() if k != "updatedAt"} for a in request(url + "/api/v2/alerts")[1]]

    def downgrade() -> subprocess.CompletedProcess[str]:
        return subprocess.run([c.program("tocsinctl"), "downgrade", "--data", str(data)], capture_output=True, text=True, check=False)

    assert "No such file" in downgrade().stderr
    try:
        change_to(release.programs)
        post(range(200), "2100-01-01T00:00:00Z")
        assert c.kill("site/e", signal.SIGTERM) == 0
        change_to(NEW)
        post(range(200, 3000), "2100-01-01T00:00:00Z")
        post(range(100, 300), time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()))
        before = shown()
        assert len(before) == 2800
        assert "stop the daemon first" in downgrade().stderr
        assert c.kill("site/e", signal.SIGTERM) == 0

        if release.needs_downgrade:
            start(release.programs)
            wait_for("the refusal", 60, lambda: c.processes["site/e"].poll() is not None)
            assert "has schema 2, but this program knows only up to 1" in (tmp_path / "site-e.log").read_text()
            for _ in range(2):
                assert downgrade().returncode == 0
            with contextlib.closing(sqlite3.connect(data / "history.db")) as db:
                assert db.execute("PRAGMA user_version").fetchone() == (1,)
                assert sum(body.count(b'"what":"alert"') for (body,) in db.execute("SELECT body FROM blocks")) == 3000
        for programs in release.programs, NEW:
            change_to(programs)
            assert shown() == before
            assert c.kill("site/e", signal.SIGTERM) == 0
        assert "missing" not in (tmp_path / "site-e.log").read_text()
    finally:
        c.stop()


def test_large_alerts_are_converted_for_the_release(tmp_path: Path, release: Release) -> None:
    c = Cluster(tmp_path, NEW, free_port_base(4), {"site": ["e"]}, [])
    c.write("am.yml", ALERTMANAGER_YML)
    lines = [f"{n:02000}" for n in range(200)]

    def start(programs: str) -> None:
        c.start("site/e", [os.path.join(programs, "tocsin-edge"), "--config.file=am.yml", "--storage.path=data",
                           f"--web.listen-address={c.address('site/e')}", "--cluster.listen-address="])
        c.wait_ready("site/e")

    def compressed_blocks() -> int:
        with contextlib.closing(sqlite3.connect(tmp_path / "data/tocsin.db")) as db:
            return sum(value[:1] == b"\2" for (value,) in db.execute("SELECT value FROM rows"))

    try:
        start(NEW)
        alerts = [{"labels": {"alertname": "A", "line": line}, "endsAt": "2100-01-01T00:00:00Z"} for line in lines]
        assert c.post_alerts("site", "e", alerts) == 200
        assert c.kill("site/e", signal.SIGTERM) == 0
        assert compressed_blocks() > 0
        subprocess.run([c.program("tocsinctl"), "downgrade", "--data", str(tmp_path / "data")], check=True)
        assert compressed_blocks() == 0
        for programs in release.programs, NEW:
            start(programs)
            assert sorted(a["labels"]["line"] for a in request(c.edge_url("site", "e") + "/api/v2/alerts")[1]) == lines
            assert c.kill("site/e", signal.SIGTERM) == 0
    finally:
        c.stop()
