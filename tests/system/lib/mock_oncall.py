"""A mock of Grafana OnCall's public API. Like OnCall, it gives each group in a rotation a recurring event of its own."""

from collections import defaultdict
from datetime import UTC, timedelta
from zoneinfo import ZoneInfo

from dateutil.rrule import rrulestr
from vendor import DAY, DAY_CODES, HOUR, KEY, NAMES, PAGE_SIZE, USERS, WEEK, ZONES, Vendor, iso, parse, slots, spans, steps

UNITS = {"hourly": HOUR, "daily": DAY, "weekly": WEEK}


def plain(time):
    return f"{time:%Y-%m-%dT%H:%M:%S}"


def recurrence(shift, start, groups=1):
    rule = f"FREQ={shift['frequency'].upper()};INTERVAL={shift['interval'] * groups};WKST={shift.get('week_start', 'SU')}"
    return rrulestr(rule + (";BYDAY=" + ",".join(shift["by_day"]) if shift["by_day"] else ""), dtstart=start)


def rolling_starts(shift, start, until):
    index, days = shift["start_rotation_from_user_index"], shift["by_day"]
    groups = shift["rolling_users"][index:] + shift["rolling_users"][:index]
    week_start = DAY_CODES.index(shift.get("week_start", "SU"))
    if days and DAY_CODES[start.weekday()] not in days:
        first = next(day for day in (DAY_CODES * 2)[week_start:] if day in days)
        while DAY_CODES[start.weekday()] != first:
            start += DAY
    if days and shift["frequency"] == "daily":
        for n, day in enumerate(day for day in steps(start, until, DAY) if DAY_CODES[day.weekday()] in days):
            yield day, groups[n // shift["interval"] % len(groups)]
        return
    for group in groups:
        yield from ((at, group) for at in recurrence(shift, start, len(groups)).between(start, until, inc=True))
        rest_of_week = (week_start - start.weekday() - 1) % 7 * DAY
        start = recurrence(shift, start).after(start + rest_of_week if shift["frequency"] == "weekly" else start)


def shift_events(shift, schedule, until):
    """Yields (start, end, users) for each occurrence."""
    web = schedule["type"] == "web"
    start = parse(shift["start"]).replace(tzinfo=ZoneInfo(shift["time_zone"] or ("UTC" if web else schedule["time_zone"])))
    last = parse(shift["until"] + "Z") if shift.get("until") else until
    if "frequency" not in shift:
        starts = [(start, shift["users"])]
    elif shift["type"] == "recurrent_event":
        starts = [(at, shift["users"]) for at in recurrence(shift, start).between(start, until, inc=True)]
    else:
        starts = rolling_starts(shift, start, until)
    for at, users in starts:
        end = at + timedelta(seconds=shift["duration"])
        if web and not shift.get("from_api"):
            yield max(at, parse(shift["rotation_start"] + "Z")), min(end, last), users
        elif at <= last:
            yield at, end, users


class OnCall(Vendor):
    name, authorization = "oncall", KEY

    def __init__(self, seed=0):
        super().__init__(seed)
        self.lists = defaultdict(list)
        self.lists["teams"].append({"id": "STORAGE", "name": "Storage"})
        for name in NAMES:
            self.lists["users"].append({"id": name.upper(), "username": name, "email": f"{name}@example.org", "timezone": "Europe/Berlin",
                                        "role": "admin" if name == "gus" else "editor", "teams": ["STORAGE"]})
            self.add_rules(name.upper(), False, "notify_by_email", 300, "notify_by_email")
        self.primary = self.add_schedule("Primary", "Europe/Berlin", "calendar")
        self.add_shift(self.primary, "rolling_users", parse("2025-01-06T09:00"), WEEK, frequency="weekly", interval=1, by_day=None,
                       week_start="MO", rolling_users=[["ANN"], ["BOB"]], start_rotation_from_user_index=0)
        self.add_chain("Standard", {"type": "notify_on_call_from_schedule", "notify_on_call_from_schedule": self.primary}, 600,
                       {"type": "notify_persons", "persons_to_notify": ["CEM"]}, 900, 300, "repeat_escalation")

    def add_entries(self, key, owner, entries):
        """A number is a wait, and a string is a type. The list is stored in reverse, because only the positions count."""
        for position, e in enumerate(entries):
            entry = {"type": "wait", "duration": e} if isinstance(e, int) else {"type": e} if isinstance(e, str) else e
            self.lists[key].insert(0, {"id": self.new_id(), "position": position} | owner | entry)

    def add_rules(self, user, important, *entries):
        self.add_entries("personal_notification_rules", {"user_id": user, "important": important}, entries)

    def add_chain(self, name, *entries):
        self.lists["escalation_chains"].append({"id": name.upper(), "name": name, "team_id": "STORAGE"})
        self.add_entries("escalation_policies", {"escalation_chain_id": name.upper()}, entries)

    def add_schedule(self, name, zone, kind, **more):
        self.lists["schedules"].append({"id": self.new_id(), "name": name, "type": kind, "time_zone": zone, "shifts": []} | more)
        return self.lists["schedules"][-1]["id"]

    def find(self, key, identifier):
        return next(o for o in self.lists[key] if o["id"] == identifier)

    def add_shift(self, schedule, kind, start, length, **more):
        shift = {"id": self.new_id(), "schedule": schedule, "name": kind, "type": kind, "time_zone": None, "start": plain(start),
                 "rotation_start": plain(start), "duration": int(length.total_seconds())}
        self.lists["on_call_shifts"].append(shift | more)
        self.find("schedules", schedule)["shifts"].append(shift["id"])

    def add_override(self, schedule, user, start, end):
        self.add_shift(schedule, "override", start.astimezone(UTC), end - start, users=[user], time_zone="UTC")

    def final_shifts(self, schedule, since, until):
        levels, grid = defaultdict(lambda: defaultdict(set)), {}
        for shift in (self.find("on_call_shifts", identifier) for identifier in schedule["shifts"]):
            level = levels[shift["type"] == "override", shift.get("level", 0)]
            for start, end, users in shift_events(shift, schedule, until):
                for slot in slots(max(start, since), end):
                    level[slot].update(users)
        for level in sorted(levels):
            grid |= levels[level]
        for swap in self.lists["shift_swaps"]:
            if swap["schedule"] == schedule["id"] and swap["benefactor"]:
                for slot in slots(parse(swap["swap_start"]), parse(swap["swap_end"])):
                    grid[slot] = {swap["benefactor"] if user == swap["beneficiary"] else user for user in grid.get(slot, ())}
        return [{"user_pk": user, "user_email": f"{user.lower()}@example.org", "shift_start": a, "shift_end": b}
                for a, b, user in spans(grid, since, until)]

    def get(self, path, query):
        match path[2:]:
            case ["schedules", schedule, "final_shifts"]:
                since, until = (parse(query[key]).replace(tzinfo=UTC) for key in ("start_date", "end_date"))
                return {"next": None, "results": self.final_shifts(self.find("schedules", schedule), since, until)}
            case [key, identifier]:
                return self.find(key, identifier)
        filters = {"user_id": "user_id", "escalation_chain_id": "escalation_chain_id", "schedule_id": "schedule"}
        items = [o for o in self.lists[path[2]] if all(o[field] == query[name] for name, field in filters.items() if name in query)]
        page = int(query.get("page", 1))
        if path[2] == "shift_swaps":
            items = [o for o in items if o["swap_start"] >= query.get("starting_after", iso(self.now))]
        if path[2] == "on_call_shifts" and page > 1:  # OnCall sorts this list by a column that is not unique.
            items.reverse()
        link = f"{self.link_url}/{'/'.join(path)}/?page={page + 1}" if page * PAGE_SIZE < len(items) else None
        return {"count": len(items), "next": link, "results": items[(page - 1) * PAGE_SIZE:page * PAGE_SIZE]}

    def add_random_rotation(self, schedule, web):
        pick = self.random.choice
        start = self.some_time(-200, 20, "UTC")
        frequency, interval = pick([("hourly", 12), ("daily", 1), ("daily", 2), ("weekly", 1), ("weekly", 1), ("weekly", 2)])
        days = self.random.sample(DAY_CODES, self.random.randint(interval, 7)) if frequency != "hourly" and self.chance(0.5) else None
        longest = DAY if days else UNITS[frequency] * interval
        length = longest if self.chance(0.5) else self.some_length(start, longest // HOUR)
        shift = {"frequency": frequency, "interval": interval, "by_day": days, "level": pick([1, 1, 2, 3])}
        if frequency == "weekly":
            shift["week_start"] = pick(["MO", "SU", "TH"])
        if self.chance(0.3):
            shift["until"] = plain(self.some_time(45, 100, "UTC"))
        if self.chance(0.3):
            shift |= {"rotation_start": plain(max(start, self.some_time(-10, 40, "UTC")))} if web else {"time_zone": pick(ZONES)}
        if not web and interval == 1 and self.chance(0.3):
            self.add_shift(schedule, "recurrent_event", start, length, users=self.some_users(2), **shift)
            return
        groups = [self.some_users(2) for _ in range(self.random.randint(1, 4))]
        first = self.random.randrange(len(groups))
        self.add_shift(schedule, "rolling_users", start, length, rolling_users=groups, start_rotation_from_user_index=first, **shift)

    def add_random_schedule(self):
        zone, web = self.random.choice(ZONES), self.chance(0.5)
        schedule = self.add_schedule("Random", zone, "web" if web else "calendar")
        for _ in range(self.random.randint(1, 4)):
            self.add_random_rotation(schedule, web)
        for start, end in self.some_periods(zone):
            if web:
                self.add_override(schedule, self.random.choice(USERS), start, end)
            else:
                self.add_shift(schedule, "single_event", start, end - start, users=self.some_users(2), level=self.random.randint(0, 4))
        for start, end in self.some_periods(zone, 3):
            old, new = self.random.sample(USERS, 2)
            self.lists["shift_swaps"].append({"id": self.new_id(), "schedule": schedule, "swap_start": iso(start), "swap_end": iso(end),
                                              "beneficiary": old, "benefactor": new, "status": "taken"})
