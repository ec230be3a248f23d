"""Compares a year of cron run times with an independent calculation. The calculation wakes up every minute as Debian's cron daemon does,
and takes the local time from Python's zoneinfo. Both sides read this machine's tz database."""
import collections
import datetime as dt
import os
import random
import subprocess
import zoneinfo

import pytest

PROBE = os.environ.get("CRON_PROBE", "build/dev/tests/compat/cron_probe")
FROM, TO = (int(dt.datetime(year, 1, 1, tzinfo=dt.UTC).timestamp()) // 60 for year in (2028, 2029))  # A leap year.
# The clocks change at midnight in Santiago, by 30 minutes on Lord Howe Island, and by 2 hours at Troll.
ZONES = ("UTC", "Europe/Berlin", "America/New_York", "America/Santiago", "Asia/Kathmandu", "Australia/Lord_Howe", "Antarctica/Troll")
RANGES = ((0, 59), (0, 23), (1, 31), (1, 12), (0, 7))
NAMES = dict(zip(["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"], range(1, 13), strict=True))
NAMES |= dict(zip(["sun", "mon", "tue", "wed", "thu", "fri", "sat"], range(7), strict=True))
SHORTCUTS = {"@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0", "@monthly": "0 0 1 * *",
             "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *"}
EXPRESSIONS = [*SHORTCUTS, "30 2 * * *", "0 2 * * *", "0 3 * * *", "30 1 * * *", "59 1 * * *", "15,45 0-3 * * *", "30 23 * * *",
               "*/20 2 * * *", "* 1-2 * * sun", "30 * * * *", "30 0-23 * * *", "10 */2 * * *", "0 0 29 2 *", "0 12 31 * *",
               "0 9 1,15 * FRI", "0 9 */2 * fri", "0 9 1-31/2 * fri", "0 9 1-7 * */7", "5-50/15 8-18/5 * Mar-oct/2 mon-fri", "0 4 * * 5-7"]

# For each minute of the day, the (time, local day) pairs at which the daemon looks for jobs with that minute.
Lookups = dict[int, list[tuple[int, int]]]


def random_expressions(seed: str, count: int) -> list[str]:
    r = random.Random(seed)

    def item(low: int, high: int) -> str:
        first, last = sorted((r.randint(low, high), r.randint(low, high)))
        return r.choice((f"{first}", f"{first}-{last}", f"{first}-{last}/{r.randint(2, 9)}", f"*/{r.randint(5, 30)}"))

    def field(low: int, high: int, star: float) -> str:
        return "*" if r.random() < star else ",".join(item(low, high) for _ in range(r.randint(1, 2)))

    return [" ".join((field(0, 59, 0), field(0, 4, 0), field(1, 29, 0.6), field(1, 12, 0.7), field(0, 7, 0.6))) for _ in range(count)]


def values(text: str, low: int, high: int) -> set[int]:
    result: set[int] = set()
    for item in text.lower().split(","):
        span, _, step = item.partition("/")
        ends = [low, high] if span == "*" else [NAMES[end] if end in NAMES else int(end) for end in span.split("-")]
        result.update(range(ends[0], ends[-1] + 1, int(step or 1)))
    return result


def run_daemon(zone: str) -> tuple[Lookups, Lookups]:
    """Returns the lookups for wildcard jobs, which use the clock, and for fixed-time jobs, which use a time that never goes back."""
    wildcard, fixed, tz = collections.defaultdict(list), collections.defaultdict(list), zoneinfo.ZoneInfo(zone)
    offset, done = 0, None
    for now in range(FROM, TO):
        if now % 15 == 0:
            offset = dt.datetime.fromtimestamp(now * 60, tz).utcoffset() // dt.timedelta(minutes=1)
        clock = now + offset
        wildcard[clock % 1440].append((now, clock // 1440))
        done = clock - 1 if done is None else done
        while done < clock:
            done += 1
            fixed[done % 1440].append((now, done // 1440))
    return wildcard, fixed


def run_times(expression: str, wildcard: Lookups, fixed: Lookups) -> list[int]:
    fields = SHORTCUTS.get(expression, expression).split()
    minutes, hours, days, months, weekdays = (values(text, *limits) for text, limits in zip(fields, RANGES, strict=True))
    combine = all if "*" in (fields[2][0], fields[4][0]) else any
    dates = {n: dt.date(1970, 1, 1) + dt.timedelta(n) for n in range(FROM // 1440 - 1, TO // 1440 + 2)}
    matching = {n for n, date in dates.items()
                if date.month in months and combine((date.day in days, date.isoweekday() % 7 in {day % 7 for day in weekdays}))}
    lookups = wildcard if "*" in (fields[0][0], fields[1][0]) else fixed
    return sorted({now for hour in hours for minute in minutes for now, day in lookups[60 * hour + minute] if day in matching})


@pytest.mark.parametrize("zone", ZONES)
def test_a_year_of_run_times_matches_the_daemon(zone: str) -> None:
    expressions = EXPRESSIONS + random_expressions(zone, 500 if os.environ.get("TOCSIN_LONG") == "1" else 15)
    output = subprocess.run([PROBE, zone, str(FROM - 1), str(TO), *expressions], capture_output=True, text=True, check=True).stdout
    lookups = run_daemon(zone)
    for expression, line in zip(expressions, output.splitlines(), strict=True):
        assert [int(word) for word in line.split()] == run_times(expression, *lookups), expression
