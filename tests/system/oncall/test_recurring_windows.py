"""A recurring maintenance window repeats in the time zone in which its start was read."""
import re
from contextlib import closing

import pytest
from access_world import World


@pytest.fixture(name="w", scope="module")
def make_world(tmp_path_factory):
    with closing(World(str(tmp_path_factory.mktemp("windows")), ["g1"])) as w:
        yield w.run()


@pytest.mark.parametrize("local, flags, zone", [
    ("America/Chicago", [], "America/Chicago"),
    ("America/Chicago", ["--start=03:00"], "America/Chicago"),
    ("America/Chicago", ["--start=2h"], "America/Chicago"),
    ("America/Chicago", ["--start=2035-03-09T03:00:00-06:00"], "America/Chicago"),
    ("America/Chicago", ["--start=2035-03-09T03:00:00+09:00"], "UTC"),
    ("America/Chicago", ["--start=03:00", "--time-zone=Europe/Berlin"], "Europe/Berlin"),
    ("Europe/London", ["--start=2035-03-09T03:00:00Z"], "UTC"),
    (":/usr/share/zoneinfo/Australia/Sydney", [], "Australia/Sydney"),
    ("JST-9", [], "UTC")])
def test_the_list_shows_the_zone_of_the_start(w, local, flags, zone):
    w.environment["TZ"] = local
    added = w.tocsinctl("maintenance", "add", "host=db1", "--every=1d", *flags)
    [row] = [line for line in w.tocsinctl("maintenance", "list").stdout.splitlines() if added.stdout.strip() in line]
    assert zone in row.split()


def test_a_daily_window_keeps_its_local_time_when_the_clocks_change(w):
    w.environment["TZ"] = "America/Chicago"
    preview = w.tocsinctl("maintenance", "preview", "host=db1", "--start=2035-03-09 05:00", "--every=1d").stdout
    assert re.findall(r"repeats at 2035-03-(\S+)", preview) == ["10T05:00:00-06:00", "11T05:00:00-05:00", "12T05:00:00-05:00"]


def test_a_silence_that_repeats_by_its_annotation_gets_the_zone(w):
    w.environment["TZ"] = "America/Denver"
    w.tocsinctl("silence", "add", "--all-sites", "host=db2", "--comment=backup", "--annotation=repeat_every=1w")
    assert "America/Denver" in w.tocsinctl("maintenance", "list").stdout


def test_a_zone_with_clock_changes_needs_a_name(w):
    w.environment["TZ"] = "CST6CDT,M3.2.0,M11.1.0"
    rejected = w.tocsinctl("maintenance", "add", "host=db1", "--every=1d", check=False)
    assert rejected.returncode == 1 and "set TZ to a name" in rejected.stderr
