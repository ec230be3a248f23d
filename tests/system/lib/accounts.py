"""Accounts with settings that are hard to translate. The functions add to the small account that each mock starts with."""

import pytest
from mock_oncall import OnCall
from mock_opsgenie import Opsgenie, escalation_rule, recipient
from mock_pagerduty import PagerDuty, ref
from vendor import DAY

each_service = pytest.mark.parametrize("service", [PagerDuty, Opsgenie, OnCall])


def complex_pagerduty():
    v = PagerDuty()
    v.add_team("NETWORK", "Network")
    v.add_user("HAL", "Hal", "hal@example.org", teams=["STORAGE", "NETWORK"])
    v.add_rule("HAL", "push_notification", "device-token", minutes=1)
    v.add_rule("HAL", "sms", "1715550188", minutes=2)
    v.add_rule("HAL", "phone", "305550199", minutes=3)
    v.add_rule("HAL", "phone", "305550199", urgency="low")
    v.add_service("Routers", v.add_policy("Network", ["NETWORK"], [ref("schedule", v.primary), ref("user", "GONE")]))
    backups = v.add_policy("Backups", ["STORAGE"], [ref("user", "HAL")], escalation_rule_assignment_strategy="round_robin")
    v.add_service("Tapes", backups, acknowledgement_timeout=1800, auto_resolve_timeout=14400)
    v.add_service("Reports", backups, incident_urgency_rule={"type": "constant", "urgency": "low"})
    rule = {"type": "use_support_hours", "during_support_hours": {"urgency": "high"}, "outside_support_hours": {"urgency": "low"}}
    hours = {"time_zone": "Europe/Berlin", "days_of_week": [1, 2, 7], "start_time": "09:00:00", "end_time": "17:00:00"}
    v.add_service("Office", backups, incident_urgency_rule=rule, support_hours=hours)
    v.add_service("Retired", backups, status="disabled")
    v.add_policy("Security", [], [ref("user", "ELI")])
    v.add_policy("Nobody", ["NETWORK"], [ref("schedule", v.add_schedule("Empty", "UTC", []))])
    return v


def complex_opsgenie():
    v = Opsgenie()
    pair = v.add_schedule("Pair", "UTC", [v.rotation([user], v.now - DAY) for user in ("ELI", "FAY")])
    v.lists["escalations"].append({"id": "LATE", "name": "Late", "ownerTeam": {"id": "STORAGE"}, "rules": [
        escalation_rule(3, recipient("STORAGE", "team"), "admins"), escalation_rule(3, recipient("BOB"), condition="if-not-closed"),
        escalation_rule(10, recipient(v.primary, "schedule"), "next")]})
    criteria = {"type": "match-all-conditions", "conditions": [{"field": "priority", "operation": "equals", "expectedValue": "P1"}]}
    v.lists["teams/STORAGE/routing-rules"] += [{"name": "Urgent", "order": 0, "criteria": criteria, "notify": recipient(pair, "schedule")},
                                               {"name": "Muted", "order": 1, "criteria": criteria, "notify": recipient("")}]
    v.lists["users/ANN/contacts"][1]["status"]["enabled"] = False
    v.lists["users/BOB/notification-rules"] += [
        {"id": "P1", "name": "Only P1", "actionType": "create-alert", "order": 0, "criteria": criteria, "steps": []},
        {"id": "START", "name": "Shift", "actionType": "schedule-start"}]
    return v


def complex_oncall():
    v = OnCall()
    v.add_rules("ANN", True, "notify_by_phone_call", 60, "notify_by_slack")
    v.add_chain("Other", {"type": "notify_person_next_each_time", "persons_to_notify_next_each_time": ["ANN", "BOB"], "important": True},
                60, "trigger_webhook", 60, {"type": "notify_team_members", "team_to_notify": "STORAGE"}, "resolve")
    v.add_schedule("External", "UTC", "ical", ical_url_primary="https://calendar.invalid/private-token.ics")
    v.add_shift(v.add_schedule("Payday", "UTC", "calendar"), "recurrent_event", v.now, DAY, users=["DEE"], frequency="monthly", interval=1,
                by_day=None)
    return v
