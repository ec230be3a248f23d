"""Absences as stored facts: substitutes, later changes that put an absent user on call, notices, and clock changes."""
import copy
import json
import os
import re
import shlex
import subprocess
from datetime import UTC, date, datetime, time, timedelta
from zoneinfo import ZoneInfo

import browser
import pytest
import yaml
from access_world import World, password
from cluster import PASSWORD, USER, wait_for

PATIENCE_S = 90
FIRST_DAY = datetime.now(UTC).date() + timedelta(days=3)
ROTATION = ["alice", "bob", "carol", "dave"]
ZONES = {"berlin": "Europe/Berlin", "sydney": "Australia/Sydney"}


def day(n):
    return f"{FIRST_DAY + timedelta(days=n)}"


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    """On FIRST_DAY, alice starts a week's shift. The user erin is in the team, but not in its rotation."""
    made = World(str(tmp_path_factory.mktemp("world")))
    config = made.config
    config["receivers"][0]["slack_configs"] = [{"api_url": "@RECEIVER@/chat", "channel": "@{{ .User.name }}"}]
    config["users"] += [{"name": name, "notify": [{"receiver": "hook"}]} for name in ("erin", "kim", "lee", "sam")]
    config["schedules"][0]["layers"] = [{"users": list(ROTATION), "start": f"{day(-84)} 00:00", "every": "1w"}]
    weekly = {"start": "2024-01-01 09:00", "every": "1w"}
    config["schedules"] += [{"name": name, "time_zone": zone, "layers": [dict(weekly, users=["lee", "sam"])]}
                            for name, zone in ZONES.items()]
    config["teams"][1]["members"].append("erin")
    try:
        yield made.run()
    finally:
        made.close()


@pytest.fixture
def world(running):
    """Undoes the test's changes."""
    config = copy.deepcopy(running.config)
    running.earlier_messages = len(running.pages())
    yield running
    for absence in api(running, "overrides?absences=true")["absences"]:
        ctl(running, "schedule", "cancel", absence["id"])
    for override in api(running, "schedules/storage")["overrides"]:
        if not override["cancelled"]:
            ctl(running, "schedule", "cancel", override["id"])
    running.config = config
    running.reload()
    wait_for("the other node", PATIENCE_S, lambda: not api(running, "schedules/storage", "g2")["absences"])


def api(world, path, node="g1"):
    return world.call(node, "GET", f"/api/v1/{path}", password(USER)).body


def ctl(world, *args, status=(0,), node="g1", zone="UTC"):
    url = world.global_url(node).replace("://", f"://{USER}:{PASSWORD}@")
    done = subprocess.run([os.environ["TOCSINCTL"], *args, f"--global.url={url}"], text=True, timeout=PATIENCE_S, check=False,
                          env=os.environ | {"TZ": zone}, stdin=subprocess.DEVNULL, capture_output=True)
    assert done.returncode in status, done
    return done


def book(world, user, first, days, *options):
    return ctl(world, "schedule", "away", user, f"--from={day(first)}", f"--for={days}d", "--yes", *options).stdout.split()[-1]


def on_call(world, n, node="g1"):
    return api(world, f"schedules/storage?from={day(n)}", node)["shifts"][0]["user"]


def notices(world, text):
    """Returns the recipient and the alert of each webhook notice of this test whose title has the text."""
    bodies = [json.loads(line) for line in world.pages()[world.earlier_messages:].splitlines(keepends=True) if line.endswith("\n")]
    return [(b["path"].strip("/"), b["body"]["alerts"][0]) for b in bodies
            if "alerts" in b["body"] and text in b["body"]["alerts"][0]["labels"]["alertname"]]


def status_findings(world):
    status = json.loads(ctl(world, "status", "-o", "json", status=range(4)).stdout)
    return [p for p in status["problems"] if "is away" in p["problem"]]


def plan(world, *options):
    """Compares the nodes' file with `world.config`."""
    os.replace(world.path("global.yml"), world.path("before.yml"))
    world.save()
    done = ctl(world, "plan", world.path("before.yml"), world.path("global.yml"), *options, status=(0, 2))
    os.replace(world.path("before.yml"), world.path("global.yml"))
    return done.stdout


def restart(world, *nodes):
    for node in nodes:
        world.processes[node].terminate()
        assert world.processes[node].wait(PATIENCE_S) == 0
    for node in nodes:
        world.start_global(node)
        world.wait_ready(node, PATIENCE_S)


def edit_the_rotation(world):
    book(world, "alice", 7, 7)
    world.config["schedules"][0]["layers"][0]["users"] = ["bob", "alice", "carol", "dave"]
    return 7


def remove_the_substitute(world):
    book(world, "alice", 0, 7, "--substitute=kim")
    world.config["users"] = [user for user in world.config["users"] if user["name"] != "kim"]
    return 0


def assert_reported_until_fixed(world, first):
    assert on_call(world, first) == "alice"
    shown = ctl(world, "schedule", "show", "storage")
    assert f"alice is away but on call from {day(first)} 00:00 UTC until {day(first + 7)} 00:00 UTC" in shown.stderr
    text = "User alice is away but on call in schedule storage"
    wait_for("the notices", PATIENCE_S, lambda: len(notices(world, text)) >= 5)
    assert {user for user, _ in notices(world, text)} == {*ROTATION, "erin"}
    (finding,) = status_findings(world)
    assert finding["state"] == "warning" and finding["problem"].startswith(text)
    assert "1 absence is not covered" in ctl(world, "status", status=range(1, 4)).stdout
    command = re.search(r'"tocsinctl (.*)"', finding["action"])[1]
    ctl(world, *shlex.split(command.replace("SUBSTITUTE", "erin")))
    assert on_call(world, first) == "erin" and status_findings(world) == []
    assert len(notices(world, text)) == 5


@pytest.mark.parametrize("change", [edit_the_rotation, remove_the_substitute])
def test_a_configuration_change_that_puts_an_absent_user_on_call_is_reported(world, change):
    first = change(world)
    assert status_findings(world) == []
    assert "User alice is away but on call in schedule storage from" in plan(world)
    (conflict,) = json.loads(plan(world, "-o", "json"))["absences"]
    assert [period["from"][:10] for period in conflict["periods"]] == [day(first)]
    world.reload()
    assert json.loads(plan(world, "-o", "json"))["absences"] == []
    assert_reported_until_fixed(world, first)


def test_canceling_an_overlapping_absence_that_covered_a_shift_is_reported(world):
    earlier = book(world, "alice", 0, 7)
    book(world, "alice", -1, 10)
    ctl(world, "schedule", "cancel", earlier)
    assert_reported_until_fixed(world, 0)


def test_a_long_absence_sends_one_notice_with_a_link_to_the_schedule(world):
    absence = book(world, "alice", 0, 84, "--substitute=kim")
    ctl(world, "schedule", "cancel", absence)
    wait_for("the last notice", PATIENCE_S, lambda: notices(world, "You are no longer covering"))
    ((user, alert),) = wait_for("the first notice", PATIENCE_S, lambda: notices(world, "You are covering"))
    link = f"{world.global_url('g1')}/#/schedules/storage"
    assert user == "kim" and alert["generatorURL"] == link and alert["annotations"]["summary"].endswith(link)
    assert alert["annotations"]["summary"].count("You are covering alice's shifts: storage, from") == 3
    assert len(notices(world, "You are no longer covering")) == 1
    wait_for("the link in the chat message", PATIENCE_S, lambda: f'"title_link": "{link}"' in world.pages()[world.earlier_messages:])
    assert "/#/alerts" not in world.pages()


def next_week_with_clock_change(hours):
    """Returns a schedule and the start of its next shift that has `hours` more than a week."""
    today = datetime.now(UTC).date()
    for monday in (today + timedelta(days=n) for n in range(2, 358) if (today + timedelta(days=n)).weekday() == 0):
        for schedule, zone in ZONES.items():
            start = datetime.combine(monday, time(9), ZoneInfo(zone))
            if start.utcoffset() - (start + timedelta(days=7)).utcoffset() == timedelta(hours=hours):
                return schedule, start
    raise AssertionError("the clocks never change")


def test_a_week_that_misses_the_handoff_because_the_clocks_change_gets_a_warning(world):
    for hours, effect in ((1, "leaves out the last"), (-1, "includes the first")):
        schedule, start = next_week_with_clock_change(hours)
        override = ["schedule", "override", schedule, "kim", f"--from={start:%F %R}"]
        warning = ctl(world, *override, "--for=7d").stderr
        end = (start + timedelta(days=7)).isoformat()
        assert f"{effect} 60 minutes of a shift" in warning and f"end it at {end}" in warning
        if hours > 0:
            user = ["lee", "sam"][(start.date() - date(2024, 1, 1)).days // 7 % 2]
            ctl(world, "schedule", "cancel", api(world, f"schedules/{schedule}")["overrides"][0]["id"])
            away = ctl(world, "schedule", "away", user, f"--from={start:%F %R}", "--for=7d", status=(1,), zone=ZONES[schedule])
            assert f"{effect} 60 minutes of a shift of {user} in schedule {schedule}; to match the handoff, end it at {end}" in away.stderr
        assert "clocks" not in ctl(world, *override, f"--until={end}").stderr


def test_a_swap_by_dates_gets_the_flags_for_whole_shifts(world):
    monday = FIRST_DAY + timedelta(days=-FIRST_DAY.weekday() % 7)
    swap = ["schedule", "swap", "berlin", "lee", "sam"]
    warning = ctl(world, *swap, f"--from={monday}", f"--until={monday + timedelta(days=14)}").stderr
    flags = re.search(r"--from \S+ --until \S+", warning)[0].split()
    assert [flag[:16] for flag in flags[1::2]] == [f"{monday + timedelta(days=days)}T09:00" for days in (0, 14)]
    ctl(world, "schedule", "cancel", api(world, "schedules/berlin")["overrides"][0]["id"])
    assert "whole shifts" not in ctl(world, *swap, *flags).stderr


@pytest.mark.parametrize(("until", "end"), [(day(0), f"{day(1)} 00:00"), (f"{day(4)} 18:00", f"{day(4)} 18:00")], ids=["date", "time"])
def test_an_absence_until_a_date_includes_that_day(world, until, end):
    ctl(world, "schedule", "away", "alice", f"--from={day(0)}", f"--until={until}", "--yes", zone="Asia/Tokyo")
    [override] = [o for o in api(world, "schedules/storage")["overrides"] if not o["cancelled"]]
    assert datetime.fromisoformat(override["until"]) == datetime.fromisoformat(f"{end}+09:00")


def test_a_leaver_is_removed_without_moving_a_shift(world):
    layer = world.config["schedules"][0]["layers"][0]
    layer["leaves"] = {"carol": day(-30)}
    world.reload()
    shifts = api(world, f"schedules/storage?from={day(-7)}&until={day(70)}")["shifts"]
    layer["users"].remove("carol")
    del layer["leaves"]
    layer["start"] = re.search(r"To keep that shift, set the layer's start to (.*)\.", plan(world))[1]
    report = json.loads(plan(world, "-o", "json"))
    assert report["shifts"] == [] and "To keep" not in str(report["notes"])
    world.reload()
    assert api(world, f"schedules/storage?from={day(-7)}&until={day(70)}")["shifts"] == shifts


@pytest.mark.parametrize(("settings", "start"), [
    ({"start": "2029-01-31 09:00", "every": "1mo"}, "2029-12-31 09:00"),
    ({"start": "2030-01-08 00:00", "every": "1d", "advance": "when_active", "time_intervals": [{"weekdays": ["monday:friday"]}]},
     "2030-03-06 00:00")])
def test_plan_keeps_the_current_shift_of_monthly_and_weekday_rotations(running, tmp_path, settings, start):
    def compare(**changes):
        for name, layer in (("old", {"users": ["lee", *ROTATION]}), ("new", {"users": ROTATION, **changes})):
            schedules = [{"name": "storage", "time_zone": "UTC", "layers": [settings | layer]}]
            (tmp_path / name).write_text(yaml.safe_dump({key: running.config[key] for key in ("users", "escalation_policies", "teams")} | {
                "schedules": schedules, "receivers": [{"name": "hook", "webhook_configs": [{"url": "http://127.0.0.1/"}]}]}))
        return ctl(running, "plan", tmp_path / "old", tmp_path / "new", "--from=2030-03-06T12:00:00Z", "--for=3d", status=(2,)).stdout

    assert f"set the layer's start to {start}." in compare()
    assert "Shifts that change" not in compare(start=start)


def test_the_web_interface_saves_an_absence_without_shifts_and_shows_a_conflict(world, tmp_path):
    if browser.missing:
        pytest.skip(browser.missing)
    screen = browser.Browser(str(tmp_path))
    try:
        screen.cdp("Emulation.setTimezoneOverride", timezoneId="UTC")
        screen.log_in("alice", PASSWORD)
        screen.open(f"{world.global_url('g1')}/#/home")
        screen.until("My shifts")
        screen.click("#away")
        screen.run("const e = document.querySelector('#first-day'); e.value = arguments[0]; e.dispatchEvent(new Event('change'))", day(7))
        screen.until("alice has no shifts in this period")
        screen.click("#dialog-submit")
        screen.until("No shifts handed over")
        ctl(world, "schedule", "override", "storage", "alice", f"--from={day(8)}", "--for=1d")
        screen.open(f"{world.global_url('g1')}/#/schedules/storage")
        assert "Still on call" in screen.until("alice is away but on call")
        screen.click("[id^=absence-]")
        screen.until("Cancel absence")
        screen.click("#dialog-submit")
        wait_for("the cancellation", PATIENCE_S, lambda: not api(world, "schedules/storage")["absences"])
    finally:
        screen.close()


def test_an_absence_without_shifts_is_replicated_stored_and_respected(world):
    """This test is last, because a node sends no notices for a while after a restart."""
    away = ["schedule", "away", "alice", f"--from={day(0)}", "--for=7d"]
    assert ctl(world, *away, status=(1,)).stdout.split()[-1] == "carol"
    saved = ctl(world, "schedule", "away", "carol", f"--from={day(0)}", "--for=7d", "-c", "Skiing").stdout
    assert "no shifts in this period" in saved
    wait_for("the other node", PATIENCE_S, lambda: api(world, "schedules/storage", "g2")["absences"])
    restart(world, "g1", "g2")
    for node in world.globals:
        assert re.search(rf"{saved.split()[-1]} .* none +Skiing", ctl(world, "schedule", "away", "carol", node=node).stdout)
        assert re.search(rf"{saved.split()[-1]} .* carol", ctl(world, "schedule", "show", "storage", node=node).stdout)
        assert ctl(world, *away, status=(1,), node=node).stdout.split()[-1] == "bob"
        assert "carol" not in api(world, f"substitutes?user=alice&from={day(0)}", node)["overrides"][0]["candidates"]
    assert "carol would be on call while away" in ctl(world, *away, "--substitute=carol", status=(1,)).stderr
