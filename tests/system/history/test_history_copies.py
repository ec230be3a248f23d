"""The history of two global nodes: one row per event in PostgreSQL, and no loss of entries in a restore."""
import os
import shutil
import subprocess
from pathlib import Path

import pytest
from access_world import World, password
from cluster import PASSWORD, USER, wait_for
from postgres import Postgres, Refused

PATIENCE_S = 90


@pytest.fixture(scope="module")
def postgres():
    made = Postgres()
    made.start()
    yield made
    made.close()


@pytest.fixture(scope="module")
def world(tmp_path_factory, postgres):
    made = World(str(tmp_path_factory.mktemp("world")))
    made.write("dsn", postgres.dsn)
    made.config["history"] = {"postgres": {"dsn_file": "dsn"}}
    try:
        yield made.run()
    finally:
        made.close()


def ctl(*args):
    return subprocess.run([os.environ["TOCSINCTL"], *args], text=True, timeout=PATIENCE_S, check=True, capture_output=True)


def counts(postgres, table, incident):
    try:
        rows = postgres.ask(f"SELECT what, count(*) FROM tocsin.{table} WHERE incident = '{incident}' GROUP BY 1")
    except Refused:  # The tables do not exist yet.
        return {}
    return {what: int(n) for what, n in rows}


def test_the_timeline_has_one_row_for_each_event(world, postgres):
    incident = world.fire("storage")
    labels = {"alertname": "Alert0x", "severity": "critical", "team": "storage"}
    assert world.call("g2", "POST", f"/api/v1/incidents/{incident}/ack", password(USER), {}).status in (200, 202)
    for n, (what, times) in enumerate([("ended", {"endsAt": "2001-01-01T00:00:00Z"}), ("fires", {})], 1):
        assert world.call("fra1/e1", "POST", "/api/v2/alerts", password(USER), [{"labels": labels, **times}]).status == 200
        wait_for(f"both nodes' entries for {what}", PATIENCE_S,
                 lambda n=n, what=what: counts(postgres, "history", incident).get(what) == 2 * n)
    assert counts(postgres, "history", incident)["opened"] == 2
    found = counts(postgres, "timeline", incident)
    assert [found[what] for what in ("opened", "fires", "ended", "acknowledged", "site_affected")] == [1, 2, 1, 1, 1]


def stop(world):
    world.processes["g1"].terminate()
    assert world.processes["g1"].wait(PATIENCE_S) == 0


def start(world):
    world.start_global("g1")
    world.wait_ready("g1", PATIENCE_S)


def acknowledge(world):
    """Returns the text that identifies the acknowledgement in the audit log of g1."""
    incident = world.fire("storage")
    assert world.call("g1", "POST", f"/api/v1/incidents/{incident}/ack", password(USER), {}).status in (200, 202)
    return incident[:8]


def audit_log(world):
    return ctl("audit", "--action=incident", "--global.url=" + world.global_url("g1").replace("://", f"://{USER}:{PASSWORD}@")).stdout


def test_a_restore_keeps_every_readable_audit_entry(world):
    data, backup = world.path("data-g1"), world.path("backup.tar")

    def restore():
        done = ctl("restore", backup, "--data", data, "--force")
        start(world)
        return done

    before = acknowledge(world)
    stop(world)
    ctl("backup", backup, "--data", data)
    start(world)
    after = acknowledge(world)
    stop(world)
    assert "history and audit log were kept" in restore().stdout
    assert [audit_log(world).count(entry) for entry in (before, after)] == [1, 1]

    stop(world)
    shutil.rmtree(data)
    start(world)
    on_new_disk = acknowledge(world)
    stop(world)
    restore()
    assert [audit_log(world).count(entry) for entry in (before, on_new_disk)] == [1, 1]

    stop(world)
    Path(data, "history.db").write_bytes(b"damaged" * 1000)
    assert "the existing history cannot be read" in restore().stderr
    assert audit_log(world).count(before) == 1
