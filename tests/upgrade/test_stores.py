"""The databases and backups that each release wrote open completely and are converted, and the nodes continue to page with them."""

import contextlib
import json
import os
import shutil
import signal
import sqlite3
import subprocess
import tarfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from cluster import wait_for
from released import BY_VERSION, RELEASES, VERSIONS, Release
from shift_replay import Replay
from stored_site import ALERTMANAGER_YML, DATA, FOREVER, GLOBAL_YML, PATIENCE_S, STORES, StoredSite

FORMAT = 3
NODES = dict(zip(["fra1/e1", "g1"], DATA, strict=True))  # The data directory of each node.
ROWS = "SELECT kind, key, seq, value, crc FROM rows ORDER BY kind, key"
WITH_BACKUPS = [release for release in RELEASES if not release.precedes("0.2.0")]

# For each kind of record in 0.8.0: a condition for its rows at both nodes, and the beginnings of two problems that their loss must cause.
# The first problem is in a response, and the second is a lost effect.
LOSSES = {
    "snooze": ("value GLOB '*Waiting for the rebuild*'", "g1 Snoozed snoozed_until", "missing after the snooze: Snoozed"),
    "override": ("key GLOB '*override/*'", "g1 schedules/ops overrides", "missing for new alerts: New page cleo"),
    "edit": ("key GLOB 'edit/schedule/db/*'", "g1 edits", "missing for new alerts: Db page dan"),
    "global silence": ("value GLOB '*Planned work*'", "g1 /api/v2/silences", "unexpected for new alerts: DbBackup"),
    "standby record": ("kind = 16 AND value GLOB '*On site*' AND value GLOB '*StandbyAcknowledged*'",
                       "fra1/e1 StandbyAcknowledged incident state", "unexpected after the edge has started: StandbyAcknowledged"),
    "attachment": ("value GLOB '*\"attached*'", "g1 Attached attached_to", "missing after the cause: Attached"),
    "added person": ("key GLOB 'edit/person/*'", "g1 edits?contacts=true people", "missing for new alerts: WebBackup page eve"),
}


def unpack(writer: Release, folder: Path) -> dict[str, list[dict[str, object]]]:
    """Returns the recorded state. The directory `original` gets the same files, which no node opens."""
    with tarfile.open(STORES / f"{writer.version}.tar.xz") as archive:
        archive.extractall(folder)
        archive.extractall(folder / "original")
    return json.loads((folder / "state.json").read_text())


def query(database: Path, sql: str) -> list[tuple[object, ...]]:
    with contextlib.closing(sqlite3.connect(database)) as db:
        return db.execute(sql).fetchall()


def shut_down(c: StoredSite) -> None:
    for name in NODES:
        assert c.kill(name, signal.SIGTERM) == 0


def log_of(c: StoredSite, name: str) -> str:
    return Path(c.path(name.replace("/", "-") + ".log")).read_text()


def assert_complete(c: StoredSite, stored: dict[str, list[dict[str, object]]], allows_alarms: bool = False) -> None:
    found = c.state()
    for kind, items in stored.items():
        # A later version may return more fields, and a running node adds entries to its timelines and history.
        assert [item for item in items if not any(item.items() <= other.items() for other in found[kind])] == [], kind
        assert len(found[kind]) == len(items) or kind == "timelines" or "history" in kind or allows_alarms, kind


def assert_converted(data: Path, writer: Release) -> None:
    copy = writer.database_copy(data)
    assert list(data.glob("tocsin.db.*")) == [copy]
    assert copy.stat().st_mode & 0o777 == 0o600
    assert query(copy, "PRAGMA user_version") == [(writer.database_format,)]
    assert query(copy, ROWS) == query(data.parent / "original" / data.name / "tocsin.db", ROWS)
    assert query(data / "tocsin.db", "PRAGMA user_version") == [(FORMAT,)]


def test_the_table_of_releases_has_the_current_version() -> None:
    output = subprocess.check_output([Path(os.environ["PROGRAMS"], "tocsin-edge"), "--version"], text=True)
    assert output.splitlines()[0] == f"tocsin-edge, version {VERSIONS[-1]}"


@pytest.mark.parametrize("writer", RELEASES, ids=lambda release: release.version)
def test_the_databases_of_a_release_open_completely(tmp_path: Path, writer: Release) -> None:
    stored = unpack(writer, tmp_path)
    assert len(stored["alerts"]) == 26 and len(stored["incidents"]) >= 3 and stored["silences"]
    with contextlib.closing(StoredSite(tmp_path, os.environ["PROGRAMS"])) as c:
        c.start_all()
        assert_complete(c, stored)

        story = c.ask("g1", f"/api/v1/postmortem?incident={c.incident('Acknowledged')['id']}")[1]["story"]
        assert {"first alert", "first page", "first answer"} <= {line["label"] for line in story}

        c.fire("New")
        wait_for("a page for a new alert", PATIENCE_S, lambda: "New" in c.paged())
        assert set(c.paged()) <= {"New", "Triggered"}
        assert c.ask("g1", f"/api/v1/incidents/{c.incident('Acknowledged')['id']}/unack", {})[0] == 200
        wait_for("a page for a stored incident", PATIENCE_S, lambda: "Acknowledged" in c.paged())

        shut_down(c)
        for data in DATA:
            assert_converted(tmp_path / data, writer)
            writer.database_copy(tmp_path / data).unlink()
        c.start_all()
        shut_down(c)
        assert list(tmp_path.glob("data-*/tocsin.db.*")) == []


@pytest.mark.parametrize("writer", WITH_BACKUPS, ids=lambda release: release.version)
def test_the_backups_of_a_release_restore_completely_with_their_history(tmp_path: Path, writer: Release) -> None:
    stored = unpack(writer, tmp_path)
    with contextlib.closing(StoredSite(tmp_path, os.environ["PROGRAMS"])) as c:
        for data in DATA:
            shutil.rmtree(c.path(data))
            c.tocsinctl("restore", c.path(f"{data}.tar"), "--data", c.path(data))
        c.start_all()
        assert_complete(c, stored)
        shut_down(c)
    for data in DATA:
        assert query(tmp_path / data / "tocsin.db", "PRAGMA user_version") == [(FORMAT,)]


def test_the_previous_release_rejects_a_converted_database_without_changing_it(tmp_path: Path, release: Release) -> None:
    def contents() -> dict[Path, bytes]:
        return {path: path.read_bytes() for pattern in ("data-*/tocsin.db*", "data-*/hwm") for path in tmp_path.glob(pattern)}

    unpack(release, tmp_path)
    with contextlib.closing(StoredSite(tmp_path, os.environ["PROGRAMS"])) as c:
        c.start_all()
        shut_down(c)
        before = contents()
        c.programs = release.programs
        c.start_global("g1")
        c.start_edge("fra1", "e1")
        for name in NODES:
            assert c.processes[name].wait(PATIENCE_S) == 1
            assert f"has schema version {FORMAT}" in log_of(c, name)
        assert contents() == before


@contextlib.contextmanager
def small_disk(directory: Path) -> Iterator[None]:
    directory.mkdir()
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1m,mode=700", "none", directory], check=False).returncode != 0:
        pytest.skip("cannot mount a small file system")
    try:
        yield
    finally:
        subprocess.run(["umount", "--lazy", directory], check=True)


@pytest.mark.parametrize("name", NODES, ids=["edge", "global"])
def test_a_node_with_a_full_disk_pages_and_converts_its_database_later(tmp_path: Path, name: str) -> None:
    writer, data = RELEASES[0], tmp_path / NODES[name]  # The oldest release needs the most conversions.
    with small_disk(data), contextlib.closing(StoredSite(tmp_path, os.environ["PROGRAMS"], has_history=False)) as c:
        stored = unpack(writer, tmp_path)
        # The archives have no secret, and a node cannot create one on a full disk.
        c.write_configs(GLOBAL_YML + "cluster: {secret_file: cluster.key}\n", ALERTMANAGER_YML)
        with pytest.raises(OSError, match="No space left"):
            (data / "filler").write_bytes(bytes(2 << 20))
        c.has_full_disk = name
        c.start_all()
        c.has_full_disk = ""
        assert "cannot write the converted database" in log_of(c, name)
        assert_complete(c, stored, allows_alarms=True)
        assert c.post_alerts("fra1", "e1", [{"labels": {"alertname": "New", "severity": "critical"}, "endsAt": FOREVER}]) in (200, 503)
        wait_for("a page for a new alert", PATIENCE_S, lambda: "New" in c.paged())
        assert not writer.database_copy(data).exists()

        subprocess.run(["mount", "-o", "remount,size=1g", data], check=True)
        wait_for("the recovery", PATIENCE_S, lambda: "database writes are working again" in log_of(c, name))
        shut_down(c)
        assert_converted(data, writer)
        c.start_all()
        assert_complete(c, stored, allows_alarms=True)


@pytest.mark.parametrize("writer", RELEASES, ids=lambda release: release.version)
def test_the_records_of_a_shift_keep_their_effect(tmp_path: Path, writer: Release) -> None:
    with contextlib.closing(Replay(tmp_path, writer)) as c:
        assert c.run() == []


@pytest.mark.parametrize("writer", WITH_BACKUPS, ids=lambda release: release.version)
def test_the_records_of_a_shift_keep_their_effect_after_a_restore(tmp_path: Path, writer: Release) -> None:
    with contextlib.closing(Replay(tmp_path, writer)) as c:
        c.restore_backups()
        assert c.run() == []


@pytest.mark.parametrize("version", ["0.3.0", "0.4.0"])
def test_an_acknowledgement_that_lists_only_alerts_covers_them_at_a_new_edge(tmp_path: Path, version: str) -> None:
    with contextlib.closing(Replay(tmp_path, BY_VERSION[version])) as c:
        assert c.run_with_new_edge() == []


@pytest.mark.parametrize("kind", LOSSES)
def test_a_record_that_is_not_read_is_detected(tmp_path: Path, kind: str) -> None:
    condition, *expected = LOSSES[kind]
    with contextlib.closing(Replay(tmp_path, BY_VERSION["0.8.0"])) as c:
        for data in DATA:
            with contextlib.closing(sqlite3.connect(tmp_path / data / "tocsin.db", autocommit=True)) as db:
                texts = "SELECT place, kind, CAST(key AS TEXT) AS key, CAST(value AS TEXT) AS value FROM rows"
                db.execute(f"DELETE FROM rows WHERE place IN (SELECT place FROM ({texts}) WHERE {condition})")
        problems = c.run()
    assert [start for start in expected if not any(problem.startswith(start) for problem in problems)] == [], problems
