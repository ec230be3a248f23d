"""The databases and backups that each release wrote open completely, and the nodes continue to page with them."""

import contextlib
import json
import os
import shutil
import signal
import sqlite3
import subprocess
import tarfile
from pathlib import Path

import pytest
from cluster import wait_for
from released import BY_VERSION, RELEASES, VERSIONS, Release
from shift_replay import Replay
from stored_site import DATA, PATIENCE_S, STORES, StoredSite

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


def assert_complete(c: StoredSite, stored: dict[str, list[dict[str, object]]]) -> None:
    found = c.state()
    for kind, items in stored.items():
        # A later version may return more fields, and a running node adds entries to its timelines and history.
        assert [item for item in items if not any(item.items() <= other.items() for other in found[kind])] == [], kind
        assert len(found[kind]) == len(items) or kind == "timelines" or "history" in kind, kind


def test_the_table_of_releases_has_the_current_version() -> None:
    output = subprocess.check_output([Path(os.environ["PROGRAMS"], "tocsin-edge"), "--version"], text=True)
    assert output.splitlines()[0] == f"tocsin-edge, version {VERSIONS[-1]}"


@pytest.mark.parametrize("writer", RELEASES, ids=lambda release: release.version)
def test_the_databases_of_a_release_open_completely(tmp_path: Path, writer: Release) -> None:
    with tarfile.open(STORES / f"{writer.version}.tar.xz") as archive:
        archive.extractall(tmp_path)
        archive.extractall(tmp_path / "original")
    stored = json.loads((tmp_path / "state.json").read_text())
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

        for name in "fra1/e1", "g1":
            assert c.kill(name, signal.SIGTERM) == 0


@pytest.mark.parametrize("writer", WITH_BACKUPS, ids=lambda release: release.version)
def test_the_backups_of_a_release_restore_completely_with_their_history(tmp_path: Path, writer: Release) -> None:
    with tarfile.open(STORES / f"{writer.version}.tar.xz") as archive:
        archive.extractall(tmp_path)
    with contextlib.closing(StoredSite(tmp_path, os.environ["PROGRAMS"])) as c:
        for data in DATA:
            shutil.rmtree(c.path(data))
            c.tocsinctl("restore", c.path(f"{data}.tar"), "--data", c.path(data))
        c.start_all()
        assert_complete(c, json.loads((tmp_path / "state.json").read_text()))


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
