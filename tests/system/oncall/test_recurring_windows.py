"""A recurring maintenance window shows its time zone, and the command warns if that is UTC by default."""
from contextlib import closing

import pytest
from access_world import World


@pytest.fixture(name="w", scope="module")
def make_world(tmp_path_factory):
    with closing(World(str(tmp_path_factory.mktemp("windows")), ["g1"])) as w:
        yield w.run()


@pytest.mark.parametrize("local, flags, zone, warns", [
    ("Europe/Berlin", ["--every=1d"], "UTC", True), ("Europe/Berlin", ["--every=1w", "--time-zone=Europe/Berlin"], "Europe/Berlin", False),
    ("Asia/Tokyo", ["--every=1d"], "UTC", False), ("Europe/Berlin", ["--every=6h"], "UTC", False)])
def test_a_warning_gives_the_flag_and_the_list_shows_the_zone(w, local, flags, zone, warns):
    w.environment["TZ"] = local
    added = w.tocsinctl("maintenance", "add", "host=db1", *flags)
    assert ("add --time-zone Europe/Berlin" in added.stderr) == warns
    [row] = [line for line in w.tocsinctl("maintenance", "list").stdout.splitlines() if added.stdout.strip() in line]
    assert zone in row.split()
