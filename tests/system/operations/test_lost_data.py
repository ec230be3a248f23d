"""A lone global node that has lost data raises an alarm, because no peer can give its edits back."""
import os
import shutil
import signal
from contextlib import closing
from pathlib import Path

import pytest
from access_world import PATIENCE_S
from cluster import wait_for
from editor_world import ROTATION, EditorWorld


@pytest.fixture(name="world")
def world_fixture(tmp_path):
    with closing(EditorWorld(tmp_path, ["g1"])) as w:
        w.run()
        w.save_edit(ROTATION, [{"users": ["erin"]}])
        yield w


def truncate(world, share):
    for file in Path(world.path("data-g1")).glob("*.db*"):
        if not file.name.endswith("-shm"):
            os.truncate(file, int(file.stat().st_size * share))


def start(world):
    world.start_global("g1")
    world.wait_ready("g1")


def alarms(world):
    return [i for i in world.incidents("g1") if "TocsinDataLost" in i["title"] and i["state"] != "resolved"]


@pytest.mark.parametrize("share", [0, 0.5])
def test_the_alarm_advises_a_restore_and_the_restore_ends_it(world, share):
    os.mkdir(world.path("backups"))
    world.tocsinctl("backup", world.path("backups"), "--data", world.path("data-g1"))
    world.kill("g1", signal.SIGTERM)
    truncate(world, share)
    start(world)
    wait_for("the alarm's page", PATIENCE_S, lambda: "TocsinDataLost" in world.pages())
    assert "tocsinctl restore" in world.pages()
    assert "has lost data" in world.tocsinctl("status", check=False).stdout

    world.kill("g1", signal.SIGTERM)
    world.tocsinctl("restore", world.path("backups"), "--data", world.path("data-g1"), "--force")
    start(world)
    assert world.next_pages("storage") == ["erin"]
    assert alarms(world) == []


def test_the_alarm_stays_until_a_user_resolves_it_and_a_later_loss_raises_it_again(world):
    world.kill("g1", signal.SIGTERM)  # A new node may not have written a high-water mark for its first commits yet.
    start(world)
    world.kill("g1")
    truncate(world, 0)
    start(world)
    alarm, = alarms(world)
    world.kill("g1", signal.SIGTERM)
    start(world)
    assert [i["id"] for i in alarms(world)] == [alarm["id"]]
    world.tocsinctl("incidents", "resolve", alarm["id"], "--force")
    world.kill("g1")
    start(world)
    assert alarms(world) == []

    world.kill("g1", signal.SIGTERM)
    truncate(world, 0)
    start(world)
    assert len(alarms(world)) == 1


def test_an_edge_reveals_that_the_data_directory_is_gone(world):
    world.api("POST", f"incidents/{world.fire('storage')}/ack", {})
    assert alarms(world) == []
    world.kill("g1", signal.SIGTERM)
    shutil.rmtree(world.path("data-g1"))
    start(world)
    wait_for("the alarm's page", PATIENCE_S, lambda: "TocsinDataLost" in world.pages())
    assert len(alarms(world)) == 1
