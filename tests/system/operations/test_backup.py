"""tocsinctl backup, backup verify and restore beside one edge: what they keep, refuse and leave alone. Hierarchies: test_restores.py."""

import fcntl
import json
import os
import shutil
import sqlite3
import subprocess
import tarfile
from pathlib import Path

import pytest
from cluster import Cluster, free_port_base, wait_for
from test_store_files import known, post, silence

from edge import GOOD, Edge

TOCSINCTL = os.path.join(os.environ["PROGRAMS"], "tocsinctl")


def ctl(*args: str, cwd: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([TOCSINCTL, *args], capture_output=True, text=True, timeout=120, check=False, cwd=cwd)


def works(*args: str, cwd: str) -> str:
    out = ctl(*args, cwd=cwd)
    assert out.returncode == 0, out
    return out.stdout


def refused(words: str, *args: str, cwd: str) -> None:
    out = ctl(*args, cwd=cwd)
    assert out.returncode == 1 and words in out.stderr, out


@pytest.fixture
def folder(tmp_path: Path) -> str:
    (tmp_path / "am.yml").write_text(GOOD)
    return str(tmp_path)


def test_a_running_edge_is_backed_up_and_comes_back(folder: str) -> None:
    edge = Edge(folder).ready()
    assert edge.metric("tocsin_store_last_backup_timestamp_seconds") == 0
    post(edge, "Before")
    found = (["Before"], [silence(edge)])
    works("backup", "b.tar", "--data", "data", cwd=folder)
    assert os.stat(f"{folder}/b.tar").st_mode & 0o777 == 0o600
    assert "1 firing alert and 1 silence\n" in works("backup", "verify", "b.tar", cwd=folder)
    post(edge, "Since")
    refused("stop the daemon first", "restore", "b.tar", "--data", "data", "--force", cwd=folder)
    assert known(edge)[0] == ["Before", "Since"]
    assert edge.end() == 0

    refused("--force", "restore", "b.tar", "--data", "data", cwd=folder)
    works("restore", "b.tar", "--data", "data", "--force", cwd=folder)
    again = Edge(folder).ready()
    assert "the database may have lost committed changes" in again.log
    assert known(again) == found
    assert again.metric("tocsin_store_last_backup_timestamp_seconds") > 0
    assert again.end() == 0
    (replaced,) = Path(folder, "data").glob("replaced-*")
    assert {"tocsin.db", "hwm"} <= set(os.listdir(replaced))
    assert sorted(os.listdir(folder)) == ["am.yml", "b.tar", "data"]  # nothing is left of the work


def test_restore_saves_a_key_that_it_replaces(folder: str) -> None:
    assert Edge(folder).ready().end() == 0
    data = Path(folder, "data")
    (data / "cluster-g1.key").write_text("old")
    (data / "cluster-g2.key").write_text("unchanged")
    works("backup", "b.tar", "--data", "data", cwd=folder)
    (data / "cluster-g1.key").write_text("new")
    works("restore", "b.tar", "--data", "data", "--force", cwd=folder)
    assert (data / "cluster-g1.key").read_text() == "old"
    assert [key.read_text() for key in data.glob("replaced-*/*.key")] == ["new"]

    only_key = Path(folder, "only_key")  # The database is lost, so --force is not needed.
    only_key.mkdir()
    (only_key / "cluster-g1.key").write_text("new")
    works("restore", "b.tar", "--data", "only_key", cwd=folder)
    assert [key.read_text() for key in only_key.glob("replaced-*/*.key")] == ["new"]


def test_so_many_are_kept(folder: str) -> None:
    edge = Edge(folder).ready()
    os.mkdir(f"{folder}/kept")
    first = os.path.basename(works("backup", "kept", "--data", "data", cwd=folder).split(":")[0])
    series, _, _ = first.rpartition("_")
    for day in range(10, 15):
        shutil.copy(f"{folder}/kept/{first}", f"{folder}/kept/{series}_202001{day}T000000Z.tar")
    Path(folder, "kept", "mine.tar").touch()
    works("backup", "kept", "--data", "data/", "--keep", "3", "--verify", cwd=folder)
    left = sorted(os.listdir(f"{folder}/kept"))
    assert "mine.tar" in left and len(left) == 4 and first in left
    refused("--keep requires a directory", "backup", "one.tar", "--data", "data", "--keep", "3", cwd=folder)
    refused("expected a number from 1", "backup", "kept", "--data", "data", "--keep", "0", cwd=folder)
    assert edge.end() == 0
    assert "backup of tocsin-edge on" in works("restore", "kept", "--data", "data", "--force", cwd=folder)
    refused("specify the backup file", "restore", "kept", "--data", "other", cwd=folder)


def test_a_global_node_with_open_alarms_is_verified(tmp_path: Path) -> None:
    jobs = [{"name": f"job{n}", "every": "1s"} for n in range(6)]
    c = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {}, ["g1"])
    c.make_pki()
    c.write_configs(json.dumps({
        "heartbeats": jobs, "receivers": [{"name": "pager", "webhook_configs": [{"url": "@RECEIVER@/pager"}]}],
        "teams": [{"name": "root", "escalation_policy": "default"}],
        "escalation_policies": [{"name": "default", "steps": [{"notify": [{"receiver": "pager"}], "delay": "1h"}]}]}), GOOD)

    def has_all_alarms() -> bool:
        out = ctl("backup", "b.tar", "--data", "data-g1", "--verify", cwd=str(tmp_path))
        assert out.returncode == 0, out
        return "loaded 6 incidents (6 open)" in out.stdout
    try:
        c.start_all()
        wait_for("the alarms", 600, lambda: len(c.incidents("g1")) == len(jobs))
        wait_for("the alarms in a backup", 60, has_all_alarms)
    finally:
        c.stop()


def test_the_next_backup_removes_what_a_killed_one_left(folder: str) -> None:
    assert Edge(folder).ready().end() == 0
    kept = Path(folder, "kept")
    kept.mkdir()
    series = os.path.basename(works("backup", "kept", "--data", "data", cwd=folder).split(":")[0]).rpartition("_")[0]
    killed, running, foreign = (kept / f"{name}T000000Z.tar.part"
                                for name in (f"{series}_20200110", f"{series}_20200111", "other_20200110"))
    for directory in killed, running, foreign:
        directory.mkdir()
        (directory / "backup").write_text("half")
    lock = os.open(running, os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    works("backup", "kept", "--data", "data", cwd=folder)
    os.close(lock)
    assert {path.parent for path in kept.glob("*.part/backup")} == set(kept.glob("*.part")) == {running, foreign}


def test_what_is_no_good_backup_is_refused(folder: str) -> None:
    edge = Edge(folder).ready()
    post(edge, "Before")
    works("backup", "b.tar", "--data", "data", cwd=folder)
    assert edge.end() == 0
    whole = Path(folder, "b.tar").read_bytes()
    at = whole.index(b"SQLite format 3")
    bad = {
        "the archive is corrupt": whole[:at] + b"s" + whole[at + 1 :],
        "the archive is truncated": whole[:-600],
        "not a tocsin backup": b"x" * 4096,
    }
    for words, content in bad.items():
        Path(folder, "bad.tar").write_bytes(content)
        refused(words, "backup", "verify", "bad.tar", cwd=folder)
        refused(words, "restore", "bad.tar", "--data", "data", "--force", cwd=folder)
    refused("No such file", "restore", "none.tar", "--data", "data", cwd=folder)
    refused("No such file", "backup", "c.tar", "--data", "none", cwd=folder)

    os.mkdir(f"{folder}/newer")
    with tarfile.open(f"{folder}/b.tar") as tar:
        tar.extractall(f"{folder}/newer")
    with sqlite3.connect(f"{folder}/newer/tocsin.db") as db:
        db.execute("PRAGMA user_version=99")
    db.close()
    Path(folder, "newer", "lock").touch()
    refused("schema version 99", "backup", "c.tar", "--data", "newer", cwd=folder)

    again = Edge(folder).ready()  # nothing of all that has touched it
    assert known(again)[0] == ["Before"] and "lost committed changes" not in again.log and "lost alert updates" not in again.log
    assert again.end() == 0
    assert json.loads(Path(folder, "newer", "MANIFEST.json").read_text())["program"] == "tocsin-edge"
