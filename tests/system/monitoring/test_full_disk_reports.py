"""The status check and rejected actions name a full disk. libcrashvfs.so fails the writes of a node while a file exists."""
import os
from contextlib import closing
from pathlib import Path

import pytest
from access_world import World, password
from cluster import USER


class FillableWorld(World):
    def start(self, name, argv):
        self.environment.update(LD_PRELOAD=os.environ["CRASHVFS"], ASAN_OPTIONS="verify_asan_link_order=0",
                                CRASHVFS_FULL_WHILE=self.path(f"{name.split('/')[-1]}-full"))
        super().start(name, argv)
        del self.environment["LD_PRELOAD"]

    def fill(self, node):
        Path(self.path(f"{node}-full")).touch()


@pytest.fixture(name="world")
def world_fixture(tmp_path):
    with closing(FillableWorld(tmp_path, ["g1"])) as w:
        yield w.run()


@pytest.mark.parametrize(("node", "name"), [("e1", "edge fra1/e1"), ("g1", "global node g1")])
def test_every_status_check_names_the_disk(world, node, name):
    world.fill(node)
    for run in range(20 if os.environ.get("TOCSIN_LONG") == "1" else 3):
        text = " ".join(world.tocsinctl("status", check=False).stdout.split())
        assert f"The disk of {name} is full or failing" in text, (run, text)
        assert "latency" not in text, (run, text)


def test_a_rejected_action_names_the_disk(world):
    incident = world.fire("storage")
    world.fill("g1")
    response = world.call("g1", "POST", f"/api/v1/incidents/{incident}/note", password(USER), {"comment": "Looking"})
    assert (response.status, response.body["error"]) == (503, "not_stored")
    assert "disk is full" in response.body["detail"]
    for command in (["incidents", "ack", incident], ["incidents", "create", "Outage", "--to-team", "storage"]):
        done = world.tocsinctl(*command, check=False)
        assert done.returncode == 1
        assert "not_stored" in done.stderr
        assert "disk is full" in done.stderr
