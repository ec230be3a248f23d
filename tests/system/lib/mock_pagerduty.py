"""A mock of PagerDuty's REST API, with layered and shift-based schedules."""

from collections import defaultdict
from datetime import timedelta

from dateutil.rrule import rrulestr
from vendor import DAY, DAY_CODES, HOUR, KEY, NAMES, PAGE_SIZE, USERS, WEEK, ZONES, Vendor, iso, local, parse, slots, spans, steps


def ref(kind, identifier):
    return {"id": identifier, "type": f"{kind}_reference", "summary": identifier}


def member(user):
    return {"type": "user_member", "user_id": user} if user else {"type": "empty_member"}


def page(key, items, query):
    offset = int(query.get("offset", 0))
    return {key: items[offset:offset + PAGE_SIZE], "offset": offset, "limit": PAGE_SIZE, "more": offset + PAGE_SIZE < len(items)}


def restricted_slots(restrictions, zone, since, until):
    for day in steps(local(iso(since), zone) - 8 * DAY, until + DAY, DAY):
        for r in restrictions:
            if r["type"] == "daily_restriction" or r["start_day_of_week"] == day.isoweekday():
                start = day.replace(hour=int(r["start_time_of_day"][:2]), minute=int(r["start_time_of_day"][3:5]))
                yield from slots(start, start + timedelta(seconds=r["duration_seconds"]))


def render_layered(schedule, overrides, since, until):
    grid, zone = {}, schedule["time_zone"]
    for layer in reversed(schedule["schedule_layers"]):
        active = set(slots(max(since, parse(layer["start"])), parse(layer["end"]) if "end" in layer else until))
        if layer["restrictions"]:
            active &= set(restricted_slots(layer["restrictions"], zone, since, until))
        length, users = timedelta(seconds=layer["rotation_turn_length_seconds"]), layer["users"]
        first, first_turn = local(layer["rotation_virtual_start"], zone), 0
        while first > since:
            first, first_turn = first - length, first_turn - 1
        for turn, start in enumerate(steps(first, until, length), first_turn):
            grid |= dict.fromkeys(active.intersection(slots(start, start + length)), (users[turn % len(users)]["user"]["id"],))
    for o in overrides:
        grid |= dict.fromkeys(slots(parse(o["start"]), parse(o["end"])), (o["user"]["id"],))
    entries = [{"start": a, "end": b, "user": ref("user", user)} for a, b, user in spans(grid, since, until)]
    return {"name": "Final Schedule", "rendered_schedule_entries": entries}


def mark_event(grid, event, until):
    first, end = (local(event[key]["date_time"], event[key]["time_zone"]) for key in ("start_time", "end_time"))
    effective = slots(parse(event["effective_since"]), parse(event.get("effective_until", iso(until))))
    strategy = event["assignment_strategy"]
    members = [m.get("user_id", "") for m in strategy["members"]]
    for n, start in enumerate(rrulestr(event["recurrence"][0], dtstart=first).between(first, until, inc=True)):
        users = [members[n // strategy["shifts_per_member"] % len(members)]] if "shifts_per_member" in strategy else members
        for slot in slots(start, start + (end - first)):
            if slot in effective:
                grid[slot].update(users)


def render_shift_based(schedule, custom_shifts, overrides, since, until):
    grids = defaultdict(lambda: defaultdict(set))
    for rotation in schedule["rotations"]:
        for event in rotation["events"]:
            mark_event(grids[rotation["id"]], event, until)
    for shift in custom_shifts:
        for slot in slots(parse(shift["start_time"]), parse(shift["end_time"])):
            grids[shift["id"]][slot].add(shift["assignments"][0]["member"]["user_id"])
    for o in overrides:
        grid = grids[o.get("rotation_id") or o["custom_shift_id"]]
        old, new = (o[key].get("user_id", "") for key in ("overridden_member", "overriding_member"))
        for slot in slots(parse(o["start_time"]), parse(o["end_time"])):
            grid[slot] = {new if user == old else user for user in grid[slot]}
    custom = {shift["id"] for shift in custom_shifts}
    entries = [{"type": "computed_shift_assignment", "start_time": a, "end_time": b, "member": member(user),
                "source": {"type": "custom_shift" if source in custom else "schedule_rotation"}}
               for source, grid in grids.items() for a, b, user in spans(grid, since, until)]
    return {"type": "final_schedule", "rendered_coverage_percentage": 100, "computed_shift_assignments": entries}


class PagerDuty(Vendor):
    name, authorization = "pagerduty", f"Token token={KEY}"

    def __init__(self, seed=0):
        super().__init__(seed)
        self.lists, self.schedules = defaultdict(list), {}
        self.contacts, self.rules, self.overrides, self.custom_shifts = (defaultdict(list) for _ in range(4))
        self.add_team("STORAGE", "Storage")
        for n, name in enumerate(NAMES):
            self.add_user(name.upper(), name.title(), f"{name}@example.org", role="owner" if name == "gus" else "user")
            self.add_rule(name.upper(), "phone", f"171555010{n}", minutes=5)
        self.primary = self.add_schedule("Primary", "Europe/Berlin", [self.layer(["ANN", "BOB"], parse("2025-01-06T09:00+01:00"))])
        self.add_service("Disks", self.add_policy("Standard", ["STORAGE"], [ref("schedule", self.primary)], [ref("user", "CEM")]))

    def add_team(self, identifier, name):
        self.lists["teams"].append({"id": identifier, "type": "team", "name": name})

    def add_user(self, identifier, name, email, teams=("STORAGE",), role="user"):
        self.lists["users"].append({"id": identifier, "type": "user", "name": name, "email": email, "role": role,
                                    "time_zone": "Europe/Berlin", "teams": [ref("team", t) for t in teams]})
        self.add_rule(identifier, "email", email)

    def add_rule(self, user, kind, address, minutes=0, urgency="high"):
        contact = {"id": self.new_id(), "type": f"{kind}_contact_method", "label": "Work", "address": address}
        self.contacts[user].append(contact | {"email": {}, "push_notification": {"device_type": "ios"}}.get(kind, {"country_code": 49}))
        self.rules[user].append({"id": self.new_id(), "type": "assignment_notification_rule", "start_delay_in_minutes": minutes,
                                 "urgency": urgency, "contact_method": ref(contact["type"], contact["id"])})

    def add_policy(self, name, teams, *targets, **rule):
        policy = {"id": self.new_id(), "type": "escalation_policy", "name": name, "num_loops": 5, "teams": [ref("team", t) for t in teams],
                  "escalation_rules": [{"escalation_delay_in_minutes": 10 * n, "targets": t} | rule for n, t in enumerate(targets, 1)]}
        self.lists["escalation_policies"].append(policy)
        return policy["id"]

    def add_service(self, name, policy, **more):
        service = {"id": self.new_id(), "type": "service", "name": name, "escalation_policy": ref("escalation_policy", policy)}
        self.lists["services"].append(service | more)

    def layer(self, users, start, length=WEEK):
        return {"name": f"Layer {self.new_id()}", "start": start.isoformat(), "rotation_virtual_start": start.isoformat(),
                "rotation_turn_length_seconds": int(length.total_seconds()), "users": [{"user": ref("user", u)} for u in users],
                "restrictions": []}

    def add_schedule(self, name, zone, layers=None, rotations=None):
        content = {"type": "schedule_v3", "rotations": rotations} if rotations else {"type": "schedule", "schedule_layers": layers}
        identifier = self.new_id()
        self.schedules[identifier] = {"id": identifier, "name": name, "time_zone": zone} | content
        return identifier

    def add_override(self, schedule, user, start, end):
        self.overrides[schedule].append({"id": self.new_id(), "start": iso(start), "end": iso(end), "user": ref("user", user)})

    def get(self, path, query):
        since, until = (parse(query[key]) if key in query else None for key in ("since", "until"))
        match path:
            case ["users" | "teams" | "escalation_policies" | "services" as key]:
                return page(key, self.lists[key], query)
            case ["users", user, "contact_methods"]:
                return {"contact_methods": self.contacts[user]}
            case ["users", user, "notification_rules"]:
                return {"notification_rules": [r for r in self.rules[user] if query.get("urgency", "high") in ("all", r["urgency"])]}
            case ["schedules"]:
                layered = [s for s in self.schedules.values() if s["type"] == "schedule"]
                return page("schedules", [{key: s[key] for key in ("id", "type", "name", "time_zone")} for s in layered], query)
            case ["schedules", s]:
                final = render_layered(self.schedules[s], self.overrides[s], since, until)
                return {"schedule": self.schedules[s] | {"final_schedule": final}}
            case ["schedules", s, "overrides"]:
                return {"overrides": [o for o in self.overrides[s] if parse(o["start"]) < until and parse(o["end"]) > since]}
            case ["v3", "schedules"]:
                return page("schedules", [ref(s["type"], s["id"]) for s in self.schedules.values() if "rotations" in s], query)
            case ["v3", "schedules", s] if query["include[]"] == "final_schedule":
                final = render_shift_based(self.schedules[s], self.custom_shifts[s], self.overrides[s], since, until)
                return {"schedule": self.schedules[s] | {"final_schedule": final}}
            case ["v3", "schedules", s, "overrides" | "custom_shifts" as key]:
                return page(key, [o for o in getattr(self, key)[s]
                                  if parse(o["start_time"]) < until and parse(o["end_time"]) > since], query)
        return None

    def random_layer(self, zone):
        length = self.random.choice([5 * HOUR, 12 * HOUR, DAY, 3 * DAY, WEEK, 2 * WEEK])
        layer = self.layer(self.some_users(), self.some_time(-250, 30, zone), length)
        if self.chance(0.5):
            layer["start"] = self.some_time(-30, 40, zone).isoformat()
        if self.chance(0.3):
            layer["end"] = self.some_time(-10, 100, zone).isoformat()
        daily = self.chance(0.5)
        for _ in range(self.random.randint(0, 2)):
            start = self.some_time(0, 6, zone).replace(minute=self.random.choice([0, 30]))
            kind = {"type": "daily_restriction"} if daily else {"type": "weekly_restriction", "start_day_of_week": start.isoweekday()}
            seconds = int(self.some_length(start, 16 if daily else 130).total_seconds())
            layer["restrictions"].append(kind | {"start_time_of_day": f"{start:%H:%M:%S}", "duration_seconds": seconds})
        return layer

    def random_event(self, zone):
        start, interval = self.some_time(-200, 20, zone), self.random.choice([1, 1, 2, 3])
        days = ",".join(sorted({DAY_CODES[start.weekday()], *self.random.sample(DAY_CODES, self.random.randint(0, 5))}))
        rule, hours = self.random.choice([(f"WEEKLY;INTERVAL={interval}", 168), (f"DAILY;INTERVAL={interval}", 24 * interval),
                                          (f"WEEKLY;INTERVAL={interval};BYDAY={days}", 24), (f"WEEKLY;BYDAY={days}", 40),
                                          (f"DAILY;BYDAY={days}", 24)])
        rule += self.random.choice(["", "", "", ";COUNT=30", f";UNTIL={self.now + 40 * DAY:%Y%m%dT%H%M%SZ}"])
        end = start + (hours * HOUR if hours % 24 == 0 and self.chance(0.5) else self.some_length(start, hours))
        strategy = {"type": "every_member_assignment_strategy", "members": [member(u) for u in self.some_users(3)]}
        if self.chance(0.8):
            strategy |= {"type": "rotating_member_assignment_strategy", "shifts_per_member": self.random.choice([1, 1, 2, 5])}
            strategy["members"] += [member("")] * self.chance(0.3)
        return {"id": self.new_id(), "type": "schedule_event", "name": rule, "effective_since": iso(start),
                "recurrence": [f"RRULE:FREQ={rule}"],
                "start_time": {"date_time": start.isoformat(), "time_zone": zone},
                "end_time": {"date_time": end.isoformat(), "time_zone": zone}, "assignment_strategy": strategy}

    def random_rotation(self, zone):
        events = [self.random_event(zone) for _ in range(self.random.randint(1, 2))]
        if len(events) == 2:
            events[0]["effective_until"] = events[1]["effective_since"] = iso(self.some_time(21, 70, zone))
        return {"id": self.new_id(), "type": "schedule_rotation", "events": events}

    def add_random_schedule(self):
        """Adds one schedule of each kind."""
        zone, count = self.random.choice(ZONES), self.random.randint(1, 3)
        layered = self.add_schedule("Layered", zone, [self.random_layer(zone) for _ in range(count)])
        for start, end in self.some_periods(zone):
            self.add_override(layered, self.random.choice(USERS), start, end)
        rotations = [self.random_rotation(self.random.choice([zone, zone, "Asia/Tokyo"])) for _ in range(count)]
        schedule = self.add_schedule("Shifts", zone, rotations=rotations)
        sources = [({"rotation_id": r["id"]}, m) for r in rotations for m in r["events"][0]["assignment_strategy"]["members"]]
        for start, end in self.some_periods(zone, 2):
            assignment = {"id": self.new_id(), "type": "shift_assignment", "member": member(self.random.choice(USERS))}
            shift = {"id": self.new_id(), "type": "custom_shift", "start_time": iso(start), "end_time": iso(end),
                     "assignments": [assignment]}
            self.custom_shifts[schedule].append(shift)
            sources.append(({"custom_shift_id": shift["id"]}, assignment["member"]))
        for start, end in self.some_periods(zone, 6):
            source, old = self.random.choice(sources)
            self.overrides[schedule].append({"id": self.new_id(), "type": "override_shift", "start_time": iso(start), "end_time": iso(end),
                                             "overridden_member": old, "overriding_member": member(self.random.choice(USERS))} | source)
