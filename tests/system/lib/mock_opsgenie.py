"""A mock of Opsgenie's API. docs/internals/migration.md lists the rules that are assumed instead of documented."""

import itertools
from collections import defaultdict

from vendor import DAY, HOUR, HOURS, KEY, NAMES, PAGE_SIZE, USERS, WEEK, ZONES, Vendor, iso, local, parse, slots, spans, steps

WEEKDAYS = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"]


def recipient(identifier, kind="user"):
    return {"type": kind, "id": identifier, "name": identifier} if identifier else {"type": "none"}


def escalation_rule(minutes, to, notify="default", condition="if-not-acked"):
    return {"condition": condition, "notifyType": notify, "delay": {"timeAmount": minutes, "timeUnit": "minutes"}, "recipient": to}


def period(o):
    return slots(parse(o["startDate"]), parse(o["endDate"]))


def restricted_slots(restriction, first, until):
    for day in steps(first - 8 * DAY, until + DAY, DAY):
        for r in restriction.get("restrictions") or [restriction["restriction"]]:
            if r.get("startDay") in (None, WEEKDAYS[day.weekday()]):
                start, end = day.replace(hour=r["startHour"], minute=r["startMin"]), day.replace(hour=r["endHour"], minute=r["endMin"])
                while end <= start or r.get("endDay") not in (None, WEEKDAYS[end.weekday()]):
                    end += DAY
                yield from slots(start, end)


def render_rotation(rotation, zone, until):
    first, grid = local(rotation["startDate"], zone), {}
    length = {"hourly": HOUR, "daily": DAY, "weekly": WEEK}[rotation["type"]] * rotation["length"]
    active = set(period({"endDate": iso(until)} | rotation))
    if "timeRestriction" in rotation:
        active &= set(restricted_slots(rotation["timeRestriction"], first, until))
    participants = itertools.cycle(rotation["participants"])
    for start in steps(first, until, length):
        if shift := active.intersection(slots(start, start + length)):
            grid |= dict.fromkeys(shift, next(participants).get("id", ""))
    return grid


class Opsgenie(Vendor):
    name, authorization = "opsgenie", f"GenieKey {KEY}"

    def __init__(self, seed=0):
        super().__init__(seed)
        self.lists = defaultdict(list)  # By path.
        for n, name in enumerate(NAMES):
            user = {"id": name.upper(), "username": f"{name}@example.org", "fullName": name.title(), "timeZone": "Europe/Berlin"}
            contacts = [{"method": "email", "to": user["username"]}, {"method": "voice", "to": f"49-171555010{n}"}]
            self.lists["users"].append(user | {"role": {"name": "Owner" if name == "gus" else "User"}})
            self.lists[f"users/{user['id']}/contacts"] = [c | {"status": {"enabled": True}} for c in contacts]
            self.lists[f"users/{user['id']}/notification-rules"].append({
                "id": "NEW", "name": "New Alert", "actionType": "create-alert", "order": 1, "enabled": True,
                "criteria": {"type": "match-all"},
                "steps": [{"contact": c, "sendAfter": {"timeAmount": 5 * k}, "enabled": True} for k, c in enumerate(contacts)]})
        members = [{"user": {"id": u}, "role": "admin" if u == "DEE" else "user"} for u in USERS]
        self.lists["teams"].append({"id": "STORAGE", "name": "Storage", "members": members})
        self.primary = self.add_schedule("Primary", "Europe/Berlin", [self.rotation(["ANN", "BOB"], parse("2025-01-06T09:00+01:00"))])
        self.lists["escalations"].append({
            "id": "STANDARD", "name": "Standard", "ownerTeam": {"id": "STORAGE"}, "repeat": {"count": 5, "waitInterval": 20},
            "rules": [escalation_rule(10, recipient("CEM")), escalation_rule(0, recipient(self.primary, "schedule"))]})
        self.lists["teams/STORAGE/routing-rules"].append({"name": "Default", "isDefault": True, "order": 9,
                                                          "criteria": {"type": "match-all"},
                                                          "notify": recipient("STANDARD", "escalation")})

    def rotation(self, users, start, kind="weekly", length=1):
        return {"id": self.new_id(), "name": "Rotation", "startDate": iso(start), "type": kind, "length": length,
                "participants": [recipient(u) for u in users]}

    def add_schedule(self, name, zone, rotations):
        identifier = self.new_id()
        self.lists["schedules"].append({"id": identifier, "name": name, "timezone": zone, "enabled": True})
        self.lists[f"schedules/{identifier}/rotations"] = rotations
        return identifier

    def add_override(self, schedule, user, start, end, rotations=()):
        self.lists[f"schedules/{schedule}/overrides"].append({"alias": self.new_id(), "user": recipient(user), "startDate": iso(start),
                                                              "endDate": iso(end), "rotations": [{"id": r["id"]} for r in rotations]})

    def find(self, path, identifier):
        return next(o for o in self.lists[path] if o["id"] == identifier)

    def timeline(self, schedule, query):
        zone = self.find("schedules", schedule)["timezone"]
        since = local(query["date"], zone).replace(hour=0, minute=0)
        until = since + int(query["interval"]) * {"days": DAY, "weeks": WEEK}[query["intervalUnit"]]
        grids = {r["id"]: render_rotation(r, zone, until) for r in self.lists[f"schedules/{schedule}/rotations"]}
        for o in self.lists[f"schedules/{schedule}/overrides"]:
            if not o["rotations"]:
                grids[o["alias"]] = dict.fromkeys(period(o))
            for name in [r["id"] for r in o["rotations"]] or grids:
                grids[name] |= {slot: o["user"].get("id", "") for slot in period(o) if slot in grids[name]}
        for rule, grid in itertools.product(self.lists["forwarding-rules"], grids.values()):
            grid.update({slot: rule["toUser"]["id"] for slot in period(rule) if grid.get(slot) == rule["fromUser"]["id"]})
        rotations = [{"id": name, "periods": [{"startDate": a, "endDate": b, "type": "default", "recipient": recipient(user)}
                                              for a, b, user in spans({slot: (user,) for slot, user in grid.items()}, since, until)]}
                     for name, grid in grids.items()]
        return {"startDate": iso(since), "endDate": iso(until), "finalTimeline": {"rotations": rotations}}

    def get(self, path, query):
        envelope = {"requestId": "1", "took": 0.01, "expandable": []}
        match path[1:]:
            case ["users"]:
                users, end = self.lists["users"], int(query.get("offset", 0)) + PAGE_SIZE
                envelope["paging"] = {"next": f"{self.link_url}/v2/users?offset={end}"} if end < len(users) else {}
                data = users[end - PAGE_SIZE:end]
            case ["schedules", schedule, "timeline"]:
                data = self.timeline(schedule, query)
            case [_, _] | [_, _, _, _]:
                data = self.find("/".join(path[1:-1]), path[-1])
            case _:
                details = ("members", "steps", "criteria", "timeRestriction") if path[-1] in ("teams", "notification-rules") else ()
                data = [{k: v for k, v in o.items() if k not in details} for o in self.lists["/".join(path[1:])]]
        return envelope | {"data": data}

    def random_rotation(self, zone):
        pick = self.random.choice
        kind, length = pick([("hourly", 8), ("hourly", 36), ("daily", 1), ("daily", 2), ("weekly", 1), ("weekly", 2)])
        rotation = self.rotation(self.some_users() + [""] * self.chance(0.3), self.some_time(-200, 30, zone), kind, length)
        hours = [{"startHour": pick(HOURS), "startMin": pick([0, 30]), "endHour": pick(HOURS), "endMin": 0} for _ in range(pick([1, 2]))]
        days = [h | {"startDay": pick(WEEKDAYS), "endDay": pick(WEEKDAYS)} for h in hours]
        if self.chance(0.3):
            rotation["endDate"] = iso(self.some_time(31, 100, zone))
        if self.chance(0.7):
            rotation["timeRestriction"] = pick([{"type": "time-of-day", "restriction": hours[0]},
                                                {"type": "weekday-and-time-of-day", "restrictions": days}])
        return rotation

    def add_random_schedule(self):
        zone = self.random.choice(ZONES)
        rotations = [self.random_rotation(zone) for _ in range(self.random.randint(1, 3))]
        schedule = self.add_schedule("Random", zone, rotations)
        for start, end in self.some_periods(zone):
            self.add_override(schedule, self.random.choice([*USERS, "", ""]), start, end, self.random.sample(rotations, self.chance(0.5)))
        for start, end in self.some_periods(zone, 1):
            old, new = self.random.sample(USERS, 2)
            self.lists["forwarding-rules"].append({"fromUser": {"id": old}, "toUser": {"id": new},
                                                   "startDate": iso(start), "endDate": iso(end)})
