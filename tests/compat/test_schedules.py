"""Compares a year of shifts in four time zones, minute by minute, with an independent calculation that uses Python's zoneinfo.

There is one schedule for each shape that a layer can have. Handoffs, ends and time ranges fall into the hours that daylight saving time
skips or repeats. The program computes each answer directly, while this file plays the rotation turn by turn. Both read this machine's tz
database."""
from __future__ import annotations

import calendar
import collections
import dataclasses
import datetime as dt
import functools
import itertools
import json
import os
import subprocess
import zoneinfo

import pytest

PROBE = os.environ.get("SCHEDULE_PROBE", "build/dev/tests/compat/schedule_probe")
ZONES = ("Europe/Berlin", "America/Santiago", "Asia/Kolkata", "Australia/Lord_Howe")
PEOPLE = ("ann", "bob", "eve", "joe", "kim", "lee", "max")
WEEKDAYS = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
WORKDAYS = WEEKDAYS[:5]
DAY = 24 * 60
ORIGIN = dt.datetime(2025, 1, 1)  # Times are minutes since this date, in UTC or on a local clock.
EPOCH = int(ORIGIN.replace(tzinfo=dt.UTC).timestamp()) // 60


def minute(text: str) -> int:
    return (dt.datetime.fromisoformat(text) - ORIGIN) // dt.timedelta(minutes=1)


FROM, TO, LAST = minute("2026-01-01"), minute("2027-01-01"), minute("2027-01-03")

# Start and end in UTC, user, the user to replace, and whether it is a swap. They apply in this order.
OVERRIDES = tuple((minute(start), minute(end), *rest) for start, end, *rest in (
    ("2026-03-28 20:00", "2026-03-29 01:30", "max", None, False),
    ("2026-04-01 00:00", "2026-04-20 00:00", "ann", "bob", True),
    ("2026-04-03 00:00", "2026-04-12 00:00", "lee", "ann", False),
    ("2026-04-05 12:00", "2026-04-05 18:07", "joe", None, False),
    ("2026-10-24 00:00", "2026-10-26 00:00", "kim", "eve", False),
))


def times(start: str, end: str, **days: object) -> dict:
    return {"times": [{"start_time": start, "end_time": end}], **days}


ALL_YEAR = {"users": ["ann", "bob", "eve"], "start": "2025-12-01 09:00", "every": "1w"}
SHAPES: dict[str, dict] = {
    "layers": {"layers": [
        {"users": ["ann", "bob", "eve"], "start": "2026-01-05 09:00", "every": "1w"},
        {"users": ["joe", "kim"], "start": "2025-11-01 02:15", "every": "1d", "time_intervals": [
            times("00:00", "02:45", weekdays=WORKDAYS), times("22:00", "24:00", weekdays=WORKDAYS),
            times("00:00", "24:00", weekdays=WEEKDAYS[5:])]},
        {"users": ["lee", "ann", "lee", "max"], "start": "2026-02-01 01:40", "every": "5h", "time_intervals": [
            times("01:00", "03:20", weekdays=["sunday"]), times("10:00", "10:01", weekdays=["wednesday"])]}]},
    "ends": {"layers": [
        {**ALL_YEAR, "end": "2026-12-02 13:07"},
        {"users": ["joe", "kim"], "start": "2026-06-01 09:00", "every": "3d", "end": "2026-10-25 02:30"},
        {"users": ["lee"], "start": "2026-05-01 00:00", "end": "2026-10-04 02:10"},
        {"users": ["kim"], "start": "2026-08-01 00:00", "end": "2026-09-06 00:30"},
        {"users": ["joe"], "end": "2026-04-05 01:45"},
        {"users": ["max"], "end": "2026-03-29 02:30"}]},
    "empty_turns": {"layers": [
        {"users": ["ann", [], "bob"], "start": "2025-12-01 09:00", "every": "1w"},
        {"users": [[], "joe", [], [], "kim"], "start": "2025-11-01 02:15", "every": "1d"}]},
    "several_people": {"layers": [
        {"users": [["ann", "bob"], "eve", ["eve", "kim", "ann"], ["lee", "ann"], ["bob", "joe"]], "start": "2025-11-01 02:15",
         "every": "11h"},
        {"users": [["lee", "max"]], "time_intervals": [times("12:00", "13:00")]}]},
    "monthly": {"layers": [
        {"users": ["ann", "bob", "eve"], "start": "2025-01-31 23:30", "every": "1mo"},
        {"users": ["joe", [], "kim"], "start": "2025-11-29 02:30", "every": "2mo", "time_intervals": [times("01:00", "05:00")]},
        {"users": ["lee", "max"], "start": "2026-02-25 02:30", "every": "1mo", "time_intervals": [times("02:10", "02:50")]}]},
    "when_active": {"layers": [
        {"users": list(PEOPLE), "start": "2025-03-01 00:00", "every": "1d", "advance": "when_active",
         "time_intervals": [times("09:00", "17:00", weekdays=WORKDAYS)]},
        {"users": ["joe", ["kim", "lee"], "max", []], "start": "2025-11-01 02:15", "every": "5h", "advance": "when_active",
         "time_intervals": [times("22:00", "02:40", weekdays=["tuesday", "saturday"])]}]},
    "past_midnight": {"layers": [
        {**ALL_YEAR, "time_intervals": [times("22:00", "02:30", weekdays=["monday", "friday", "saturday"])]},
        {"users": ["joe"], "time_intervals": [times("18:00", "00:00", weekdays=["wednesday"])]},
        {"users": ["kim"], "time_intervals": [times("09:00", "09:00", days_of_month=["31", "4"])]}]},
    "around_the_week": {"layers": [
        {"users": ["max"], "time_intervals": [times("sunday 02:45", "sunday 00:15")]},
        {**ALL_YEAR, "time_intervals": [times("friday 18:00", "monday 09:00", days_of_month=[str(n) for n in range(8, 22)])]},
        {"users": ["joe"], "time_intervals": [times("tuesday 08:00", "tuesday 09:30"), times("wednesday 23:00", "thursday 24:00")]}]},
    "joins_and_leaves": {"layers": [
        {"users": ["joe", "ann", "bob", ["eve", "kim"], [], "ann", "lee"], "start": "2025-06-02 09:00", "every": "3d",
         "joins": {"joe": "2026-02-11", "kim": "2026-05-01 12:00", "lee": "2025-01-01", "bob": "2026-09-01"},
         "leaves": {"ann": "2026-07-15", "eve": "2026-03-02 09:00", "bob": "2026-04-01", "kim": "2026-11-01"}},
        {"users": ["max", "eve", "bob"], "start": "2025-12-03 00:00", "every": "1d", "advance": "when_active",
         "time_intervals": [times("09:00", "17:00", weekdays=WORKDAYS)],
         "joins": {"max": "2026-03-07"}, "leaves": {"eve": "2026-06-06", "bob": "2026-06-07", "max": "2026-12-01"}},
        {"users": ["kim", "lee"], "start": "2025-10-31 06:00", "every": "1mo", "time_intervals": [times("05:00", "07:00")],
         "joins": {"lee": "2026-02-28 06:00"}, "leaves": {"kim": "2026-06-30 06:01"}}]},
    "intended_gaps": {"layers": [{**ALL_YEAR, "time_intervals": [times("09:00", "17:00", weekdays=WORKDAYS)]}],
                      "intended_gaps": [times("18:00", "02:30"), times("saturday 08:00", "monday 09:00")]},
}


def paint(entries: list[dict]) -> bytearray:
    """Marks the minutes on the local clock that the time intervals cover, by drawing each range from the day on which it starts."""
    covered = bytearray(LAST + 8 * DAY)
    for entry, day in itertools.product(entries, range(LAST // DAY)):
        date = ORIGIN + dt.timedelta(days=day)
        *first, start = entry["times"][0]["start_time"].split()
        *last, end = entry["times"][0]["end_time"].split()
        if WEEKDAYS[date.weekday()] not in (first or entry.get("weekdays", WEEKDAYS)):
            continue
        if str(date.day) not in entry.get("days_of_month", [str(date.day)]):
            continue
        begin, stop = (day * DAY + int(text[:2]) * 60 + int(text[3:]) for text in (start, end))
        while stop <= begin or (last and WEEKDAYS[date.weekday()] != last[0]):
            stop += DAY
            date += dt.timedelta(days=1)
        covered[begin:stop] = b"\1" * (stop - begin)
    return covered


def handoffs(layer: dict) -> list[int]:
    start, every = dt.datetime.fromisoformat(layer.get("start", "2025-01-01")), layer.get("every", "1w")
    found: list[int] = []
    while not found or found[-1] < LAST:
        if every.endswith("mo"):
            year, month = divmod(start.year * 12 + start.month - 1 + len(found) * int(every[:-2]), 12)
            at = start.replace(year=year, month=month + 1, day=min(start.day, calendar.monthrange(year, month + 1)[1]))
        else:
            at = start + len(found) * dt.timedelta(hours=int(every[:-1]) * {"h": 1, "d": 24, "w": 168}[every[-1]])
        found.append(minute(at.isoformat()))
    return found


def is_member(layer: dict, user: str, at: int) -> bool:
    events = sorted((minute(layer[key][user]), key == "joins") for key in ("joins", "leaves") if user in layer.get(key, {}))
    member = not events or not events[0][1]
    for when, joins in events:
        member = joins if when <= at else member
    return member


@dataclasses.dataclass
class Played:
    """For each minute on the local clock, whose turn it is and whether the layer is active."""

    turns: list[tuple[str, ...]]
    active: bytearray


def play(layer: dict) -> Played:
    active = paint(layer.get("time_intervals", [times("00:00", "24:00")]))
    queue = collections.deque([entry] if isinstance(entry, str) else entry for entry in layer["users"])
    starts = handoffs(layer)
    turns: list[tuple[str, ...]] = [()] * starts[0]
    people: tuple[str, ...] = ()
    for start, end in itertools.pairwise(starts):
        if layer.get("advance") != "when_active" or any(active[start:end]):
            people = ()
            for n, entry in enumerate(queue):
                people = tuple(user for user in entry if is_member(layer, user, start))
                if people or not entry:
                    queue.rotate(-n - 1)
                    break
        turns += [people] * (end - start)
    if "end" in layer:
        turns[minute(layer["end"]):] = [()] * (len(turns) - minute(layer["end"]))
    return Played(turns, active)


@functools.cache
def clock(zone: str) -> tuple[list[int], list[int]]:
    """For each minute of the year, returns what the local clock shows, and the latest time that it has shown so far."""
    tz = zoneinfo.ZoneInfo(zone)
    shown = [n + dt.datetime.fromtimestamp((EPOCH + n) * 60, tz).utcoffset() // dt.timedelta(minutes=1) for n in range(FROM, TO)]
    return shown, list(itertools.accumulate(shown, max))


def calculate(schedule: dict, layers: list[Played], zone: str) -> list[tuple[str, ...]]:
    shown, latest = clock(zone)
    intended = paint(schedule.get("intended_gaps", []))
    found: list[tuple[str, ...]] = [()] * len(shown)
    for layer in layers:
        turns, active = layer.turns, layer.active
        found = [(active[now] and turns[reached]) or below for now, reached, below in zip(shown, latest, found)]
    for start, end, user, instead, swap in OVERRIDES:
        replace = {instead: user, **({user: instead} if swap else {})}
        for n in range(start - FROM, end - FROM):
            found[n] = tuple(dict.fromkeys(replace.get(who, who) for who in found[n])) if instead else (user,)
    return [people or (("intended",) if intended[now] else ("-",)) for people, now in zip(found, shown)]


def probe(schedule: dict, directory) -> dict[str, list[tuple[str, ...]]]:
    """Returns who is on call in each time zone, minute by minute, according to the program."""
    config, overrides = directory / "global.yml", directory / "overrides"
    config.write_text(json.dumps({
        "receivers": [{"name": "r", "webhook_configs": [{"url": "http://localhost:1/"}]}],
        "escalation_policies": [{"name": "p", "steps": [{"notify": [{"receiver": "r"}]}]}],
        "teams": [{"name": "root", "escalation_policy": "p"}],
        "users": [{"name": name, "notify": [{"receiver": "r"}]} for name in PEOPLE],
        "schedules": [{"name": zone.replace("/", "."), "time_zone": zone, **schedule} for zone in ZONES]}), encoding="utf-8")
    overrides.write_text("".join(f"{EPOCH + start} {EPOCH + end} {user} {instead or '-'} {int(swap)}\n"
                                 for start, end, user, instead, swap in OVERRIDES), encoding="utf-8")
    done = subprocess.run([PROBE, config, overrides, str(EPOCH + FROM), str(EPOCH + TO)], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    found = collections.defaultdict(list)
    for line in done.stdout.splitlines():
        name, start, until, users = line.split()
        found[name.replace(".", "/")] += [tuple(users.split(","))] * (int(until) - int(start))
    return found


@pytest.mark.parametrize("shape", SHAPES)
def test_a_year_of_minutes(shape: str, tmp_path) -> None:
    schedule = SHAPES[shape]
    layers, answers = [play(layer) for layer in schedule["layers"]], probe(schedule, tmp_path)
    for zone in ZONES:
        wanted, got = calculate(schedule, layers, zone), answers[zone]
        assert len(got) == len(wanted) == 365 * DAY
        assert len(set(wanted)) > 4, "the schedule is too simple to show anything"
        if got != wanted:
            n = next(n for n, (a, b) in enumerate(zip(wanted, got)) if a != b)
            pytest.fail(f"{zone} at {ORIGIN + dt.timedelta(minutes=FROM + n)} UTC: expected {wanted[n]}, got {got[n]}")
