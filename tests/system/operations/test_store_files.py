"""People at an edge's files: a database deleted while it runs, one that root has put back, one that a backup reads at the start."""

import json
import os
import shutil
import signal
import sqlite3
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from cluster import wait_for

from edge import GOOD, Edge

NOBODY = 65534


@pytest.fixture
def folder(tmp_path: Path) -> str:
    (tmp_path / "am.yml").write_text(GOOD)
    return str(tmp_path)


def post(edge: Edge, name: str) -> None:
    assert edge.ask("POST", "/api/v2/alerts", json.dumps([{"labels": {"alertname": name}}]))[0] == 200


def silence(edge: Edge) -> str:
    body = {"matchers": [{"name": "a", "value": "b", "isRegex": False}], "startsAt": "2020-01-01T00:00:00Z",
            "endsAt": "2100-01-01T00:00:00Z", "createdBy": "test", "comment": "test"}
    return json.loads(edge.ask("POST", "/api/v2/silences", json.dumps(body))[1])["silenceID"]


def known(edge: Edge) -> tuple[list[str], list[str]]:
    alerts = json.loads(edge.ask("GET", "/api/v2/alerts")[1])
    silences = json.loads(edge.ask("GET", "/api/v2/silences")[1])
    return sorted(a["labels"]["alertname"] for a in alerts), [s["id"] for s in silences]


def test_a_folder_emptied_under_a_running_edge_is_written_anew(folder: str) -> None:
    edge = Edge(folder).ready()
    post(edge, "Before")
    found = (["Before"], [silence(edge)])
    shutil.rmtree(f"{folder}/data")
    log = edge.wait_log('msg="database writes are working again"')
    assert "was deleted or replaced while it was in use" in log
    wait_for("the rows to be written", 30, lambda: edge.metric("tocsin_store_unconfirmed_bytes") == 0)
    edge.end(signal.SIGKILL)
    again = Edge(folder).ready()
    assert known(again) == found
    assert again.end() == 0


def test_a_reader_is_waited_for_at_the_start(folder: str) -> None:
    edge = Edge(folder).ready()
    post(edge, "Before")
    assert edge.end() == 0
    reader = sqlite3.connect(f"{folder}/data/tocsin.db", isolation_level=None)
    reader.execute("BEGIN")
    assert reader.execute("SELECT count(*) FROM rows").fetchone()[0] > 0
    edge = Edge(folder)
    edge.wait_log('msg="waiting for another process to release the database"')
    reader.close()
    assert known(edge.ready())[0] == ["Before"]
    assert edge.end() == 0


def test_a_vacuum_is_no_damage(folder: str) -> None:
    edge = Edge(folder).ready()
    post(edge, "Before")
    found = (["Before"], [silence(edge)])
    assert edge.end() == 0
    db = sqlite3.connect(f"{folder}/data/tocsin.db", isolation_level=None)
    db.execute("VACUUM")
    db.close()
    again = Edge(folder).ready()
    assert known(again) == found
    assert again.end() == 0
    assert not [name for name in os.listdir(f"{folder}/data") if "damaged" in name]


@pytest.fixture
def nobodys() -> Iterator[tuple[str, Callable[[], subprocess.CompletedProcess[str]]]]:
    """A folder with a store that nobody owns, and a start as nobody. Those of pytest are closed to others, and so may be the programs'."""
    if os.geteuid() != 0:
        pytest.skip("needs root, to become somebody else")
    with tempfile.TemporaryDirectory() as folder:
        program = shutil.copy(os.path.join(os.environ["PROGRAMS"], "tocsin-edge"), folder)
        Path(f"{folder}/am.yml").write_text(GOOD)
        edge = Edge(folder).ready()
        post(edge, "Before")
        assert edge.end() == 0
        for path in (folder, f"{folder}/data", *(f"{folder}/data/{name}" for name in os.listdir(f"{folder}/data"))):
            os.chown(path, NOBODY, NOBODY)

        def start() -> subprocess.CompletedProcess[str]:
            return subprocess.run(
                [program, f"--config.file={folder}/am.yml", f"--storage.path={folder}/data", "--web.listen-address=127.0.0.1:0",
                 "--cluster.listen-address="],
                user=NOBODY, group=NOBODY, extra_groups=[], capture_output=True, text=True, timeout=60, check=False)

        yield folder, start


def test_a_database_that_root_has_put_back_is_left_alone(nobodys: tuple[str, Callable[[], subprocess.CompletedProcess[str]]]) -> None:
    folder, start = nobodys
    os.chown(f"{folder}/data/tocsin.db", 0, 0)
    os.chmod(f"{folder}/data/tocsin.db", 0o644)
    refused = start()
    assert refused.returncode == 1
    assert "tocsin.db for reading and writing: Permission denied; it is owned by root (mode 0644)" in refused.stderr
    assert not [name for name in os.listdir(f"{folder}/data") if "damaged" in name]


def test_a_folder_of_somebody_else_is_named(nobodys: tuple[str, Callable[[], subprocess.CompletedProcess[str]]]) -> None:
    folder, start = nobodys
    os.unlink(f"{folder}/data/tocsin.db-wal")
    for owner, mode in ((0, 0o755), (0, 0o700), (NOBODY, 0o500), (NOBODY, 0o600)):
        os.chown(f"{folder}/data", owner, owner)
        os.chmod(f"{folder}/data", mode)
        refused = start()
        name = "root" if owner == 0 else "nobody"
        assert refused.returncode == 1
        assert (f"cannot access {folder}/data for reading and writing: Permission denied; it is owned by {name} (mode {mode:04o}), "
                "and this process is running as nobody") in refused.stderr
    os.chmod(f"{folder}/data", 0o700)
    os.rename(f"{folder}/data", f"{folder}/away")
    os.chown(folder, 0, 0)
    os.chmod(folder, 0o755)
    refused = start()
    assert refused.returncode == 1
    assert (f"mkdir {folder}/data: cannot access {folder} for reading and writing: Permission denied; "
            "it is owned by root (mode 0755)") in refused.stderr


def test_a_file_of_somebody_else_is_named(nobodys: tuple[str, Callable[[], subprocess.CompletedProcess[str]]]) -> None:
    folder, start = nobodys
    os.chown(f"{folder}/am.yml", 0, 0)
    os.chmod(f"{folder}/am.yml", 0o600)
    refused = start()
    assert refused.returncode == 1
    assert (f"open {folder}/am.yml: Permission denied; it is owned by root (mode 0600), "
            "and this process is running as nobody") in refused.stderr
