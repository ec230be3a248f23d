"""Imported Opsgenie policies page the people whom Opsgenie's documentation names, or the verdict names the policy.

The expected pages come from the account alone, by these documented rules:
- A team applies only its first routing rule that matches. A rule for a schedule notifies the people who are on call at that time.
- Each rule of an escalation counts its delay from the start of the escalation.
- A rule for a team applies that team's routing rules.
- A rule for a schedule notifies the current, next or previous participant of each rotation.
"""

import json
import os
from datetime import UTC, timedelta
from zoneinfo import ZoneInfo

import pytest
from mock_opsgenie import WEEKDAYS, Opsgenie, escalation_rule, period, recipient, render_rotation, restricted_slots
from test_import_accounts import Imported
from vendor import DAY, HOUR, SLOT_S, iso, parse, tocsinctl

MINUTE = timedelta(minutes=1)
BERLIN, NEW_YORK = "Europe/Berlin", "America/New_York"
NIGHT = {"type": "time-of-day", "restriction": {"startHour": 18, "startMin": 0, "endHour": 8, "endMin": 30}}
WEEKEND = {"type": "weekday-and-time-of-day",
           "restrictions": [{"startDay": "friday", "startHour": 18, "startMin": 0, "endDay": "monday", "endHour": 8, "endMin": 30}]}
OFFICE = {"type": "weekday-and-time-of-day",
          "restrictions": [{"startDay": day, "startHour": 8, "startMin": 30, "endDay": day, "endHour": 18, "endMin": 0}
                           for day in WEEKDAYS[:5]]}


class Account(Opsgenie):
    def __init__(self, seed=0):
        super().__init__(seed)
        self.lists["escalations"].clear()
        self.lists["teams/STORAGE/routing-rules"].clear()
        self.lists["teams"].append({"id": "NETWORK", "name": "Network", "members": [{"user": {"id": u}} for u in ("DEE", "ELI", "FAY")]})
        self.lists[f"schedules/{self.primary}/rotations"][0]["participants"].append(recipient("CEM"))
        self.other = self.add_schedule("Other", NEW_YORK, [self.rotation(["ELI", "FAY"], parse("2025-01-06T07:00-05:00"), "daily", 3)])
        self.cache = {}

    def escalation(self, name, *rules, **settings):
        self.lists["escalations"].append({"id": name, "name": name, "ownerTeam": {"id": "STORAGE"}, "rules": list(rules), **settings})
        return recipient(name, "escalation")

    def route(self, team, to, times=None, zone=BERLIN):
        rules = self.lists[f"teams/{team}/routing-rules"]
        rules.append({"name": f"Rule {len(rules)}", "order": len(rules), "criteria": {"type": "match-all"}, "timezone": zone, "notify": to}
                     | ({"timeRestriction": times} if times else {}))

    def on_call(self, schedule, notify, time):
        slot, users = int(time.timestamp()) // SLOT_S, set()
        for rotation in self.lists[f"schedules/{schedule}/rotations"]:
            if rotation["id"] not in self.cache:
                self.cache[rotation["id"]] = render_rotation(rotation, self.find("schedules", schedule)["timezone"], self.now + 92 * DAY)
            order = [p["id"] for p in rotation["participants"]]
            if user := self.cache[rotation["id"]].get(slot):
                users.add(order[(order.index(user) + {"default": 0, "next": 1, "previous": -1}[notify]) % len(order)])
        return {o["user"]["id"] for o in self.lists[f"schedules/{schedule}/overrides"] if slot in period(o)} or users

    def notified(self, to, time, notify="default"):
        """Yields the time and the user of each notification, if no one acknowledges."""
        if to["type"] == "user":
            yield time, to["id"]
        elif to["type"] == "schedule":
            yield from ((time, user) for user in self.on_call(to["id"], notify, time))
        elif to["type"] == "team":
            for rule in self.lists[f"teams/{to['id']}/routing-rules"]:
                local = time.astimezone(ZoneInfo(rule["timezone"])).replace(second=0)
                if "timeRestriction" not in rule or time.timestamp() // SLOT_S in restricted_slots(rule["timeRestriction"], local, local):
                    yield from self.notified(rule["notify"], time)
                    break
        elif to["type"] == "escalation":
            escalation = self.find("escalations", to["id"])
            repeat = escalation.get("repeat", {"count": 0, "waitInterval": 0})
            for _ in range(repeat["count"] + 1):
                for rule in escalation["rules"]:
                    yield from self.notified(rule["recipient"], time + rule["delay"]["timeAmount"] * MINUTE, rule["notifyType"])
                time += (max(rule["delay"]["timeAmount"] for rule in escalation["rules"]) + repeat["waitInterval"]) * MINUTE


def next_and_previous_user(v):
    primary = recipient(v.primary, "schedule")
    v.route("STORAGE", v.escalation("Day", escalation_rule(0, primary), escalation_rule(5, primary, "next"),
                                    escalation_rule(15, primary, "previous"), repeat={"count": 1, "waitInterval": 10}))


def night_rule(v):
    repeat = {"count": 1, "waitInterval": 10}
    v.route("STORAGE", v.escalation("Night", escalation_rule(0, recipient(v.other, "schedule")), escalation_rule(10, recipient("GUS")),
                                    repeat=repeat), NIGHT)
    v.route("STORAGE", v.escalation("Day", escalation_rule(0, recipient(v.primary, "schedule")), escalation_rule(10, recipient("DEE")),
                                    repeat=repeat))
    v.add_override(v.other, "DEE", v.now + 3 * DAY, v.now + 12 * DAY)
    v.add_override(v.primary, "FAY", v.now + 8 * DAY, v.now + 20 * DAY)


def overlapping_rules_for_schedules(v):
    rotation = v.rotation(["DEE", "GUS", "ELI"], parse("2025-01-06T00:00+01:00"), "daily") | {"timeRestriction": OFFICE}
    v.route("STORAGE", recipient(v.primary, "schedule"), WEEKEND)
    v.route("STORAGE", recipient(v.other, "schedule"), NIGHT)
    v.route("STORAGE", recipient(v.add_schedule("Office", BERLIN, [rotation]), "schedule"))


def handover(v):
    v.route("NETWORK", v.escalation("Net", escalation_rule(0, recipient(v.other, "schedule")), escalation_rule(7, recipient("DEE"))))
    v.route("STORAGE", v.escalation("Day", escalation_rule(0, recipient(v.primary, "schedule")),
                                    escalation_rule(10, recipient("NETWORK", "team")), escalation_rule(15, recipient("GUS"))))


def handover_to_a_night_rule(v):
    other = recipient(v.other, "schedule")
    v.route("NETWORK", v.escalation("Night", escalation_rule(0, other), escalation_rule(5, other, "next")), NIGHT)
    v.route("NETWORK", v.escalation("Net", escalation_rule(0, recipient("DEE")), escalation_rule(5, recipient("GUS"))))
    v.route("STORAGE", v.escalation("Day", escalation_rule(2, recipient(v.primary, "schedule")),
                                    escalation_rule(10, recipient("NETWORK", "team"))))


def different_delays(v):
    v.route("STORAGE", v.escalation("Night", escalation_rule(0, recipient("ELI")), escalation_rule(20, recipient("GUS"))), NIGHT)
    v.route("STORAGE", v.escalation("Day", escalation_rule(0, recipient("ANN")), escalation_rule(5, recipient("DEE"))))


def starts(v):
    """Yields a time on every fourth of 90 days. They are by day, by night, and shortly before and after each change of rule or shift."""
    times = ["03:00", "08:22", "08:31", "08:52", "12:00", "17:45", "17:57", "18:01", "23:50"]
    for day in range(1, 91, 1 if os.environ.get("TOCSIN_LONG") == "1" else 4):
        date = (v.now + day * DAY).date()
        for time in times if os.environ.get("TOCSIN_LONG") == "1" else [times[day % len(times)]]:
            yield parse(f"{date}T{time}").replace(tzinfo=ZoneInfo(BERLIN)).astimezone(UTC)


def expected(v, start):
    return {((time - start) // MINUTE, user.lower()) for time, user in v.notified(recipient("STORAGE", "team"), start)}


def simulated(result, start):
    """Leaves out the pages that tocsin adds for people who come on call while no one has acknowledged."""
    done = tocsinctl("simulate", "--global.config", result.directory / "global.yml", "alertname=A", "team=storage", "--site=a", "--at",
                     iso(start), "-o", "json")
    pages = json.loads(done.stdout)["timeline"]
    return {(p["after_ms"] // 60_000, p["user"]) for p in pages
            if p.get("receiver") == "email" and not p["reason"].startswith("shift_change")}


def verdict(result):
    return result.report.split("On-call comparison")[1]


@pytest.mark.parametrize("seed", [0, 1] if os.environ.get("TOCSIN_LONG") == "1" else [0])
@pytest.mark.parametrize("build", [next_and_previous_user, night_rule, overlapping_rules_for_schedules, handover, handover_to_a_night_rule])
def test_the_same_people_are_paged_at_the_same_times_for_90_days(build, seed, tmp_path):
    v = Account(seed)
    build(v)
    result = Imported(v, tmp_path, 0 if build is handover else 3)  # The other policies need additional schedules, which get a note.
    assert "differ" not in verdict(result).split("\n", 1)[1]
    for start in starts(v):
        assert simulated(result, start) == expected(v, start) != set(), start
    with v:
        assert v.verify(result.directory).returncode == 0


def test_policies_with_different_delays_reach_each_person_in_time(tmp_path):
    def first_pages(pages):
        return {user: minute for minute, user in sorted(pages, reverse=True)}

    v = Account()
    different_delays(v)
    result = Imported(v, tmp_path, 3)
    assert 'Policy "Storage" (storage-routing) differs:\n  At some times, a step pages the previous recipients again' in verdict(result)
    for start in starts(v):
        assert first_pages(simulated(result, start)) == first_pages(expected(v, start)), start


def test_a_rule_that_notifies_no_one_at_night_becomes_support_hours(tmp_path):
    v = Account()
    v.route("STORAGE", recipient(""), NIGHT)
    v.route("STORAGE", recipient(v.primary, "schedule"))
    result = Imported(v, tmp_path, 3)
    assert "wait for the support hours" in verdict(result) and result.steps("storage-routing") == [(["primary"], "5m")]
    assert simulated(result, v.now) == expected(v, v.now)
    assert [minute for minute, _ in simulated(result, v.now + 20 * HOUR)] == [60]


def cycle(v):
    v.route("NETWORK", v.escalation("Net", escalation_rule(0, recipient("DEE")), escalation_rule(5, recipient("STORAGE", "team"))))
    v.route("STORAGE", v.escalation("Day", escalation_rule(0, recipient("NETWORK", "team"))))


def random_member_after_a_handover(v):
    v.route("NETWORK", v.escalation("Net", escalation_rule(0, recipient("NETWORK", "team"), "random")))
    v.route("STORAGE", v.escalation("Day", escalation_rule(0, recipient("NETWORK", "team"))))


def handover_to_conditions(v):
    v.route("NETWORK", recipient(v.other, "schedule"))
    v.lists["teams/NETWORK/routing-rules"][0]["criteria"] = {"type": "match-any-condition"}
    handover(v)


def two_time_zones(v):
    v.route("NETWORK", recipient(v.primary, "schedule"), WEEKEND, NEW_YORK)
    v.route("NETWORK", recipient(v.primary, "schedule"), NIGHT)
    handover(v)


def rule_that_skips_shifts(v):
    rotation = v.rotation(["DEE", "GUS", "ELI"], parse("2025-01-06T12:00+01:00"), "daily") | {"timeRestriction": NIGHT}
    v.route("NETWORK", recipient(v.add_schedule("Nights", BERLIN, [rotation]), "schedule"), WEEKEND)
    handover(v)


def next_user_with_an_override(v):
    next_and_previous_user(v)
    v.add_override(v.primary, "FAY", v.now + DAY, v.now + 2 * DAY)


def forwarded_user(v):
    handover(v)
    v.lists["forwarding-rules"].append({"fromUser": {"id": "DEE"}, "toUser": {"id": "GUS"}, "startDate": iso(v.now),
                                        "endDate": iso(v.now + DAY)})


@pytest.mark.parametrize(("build", "reason"), [
    (cycle, "handover back"), (random_member_after_a_handover, '"random"'), (handover_to_conditions, "have conditions"),
    (two_time_zones, "clocks change"), (rule_that_skips_shifts, "another order"), (next_user_with_an_override, "ignores overrides"),
    (forwarded_user, "forwarding rule"),
])
def test_the_verdict_names_a_policy_that_cannot_be_translated(build, reason, tmp_path):
    v = Account()
    build(v)
    assert reason in verdict(Imported(v, tmp_path, 3)).split('Policy "Day" (day) differs:')[1].split("Policy")[0]
