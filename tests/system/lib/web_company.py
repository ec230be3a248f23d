"""The configuration and the alerts of a fictional company with 3 sites, 12 teams and 60 users. web_world.py runs it."""
from __future__ import annotations

import json
import time
from datetime import UTC, datetime, timedelta
from typing import Any

# Each team has a time zone and members. The first member is on call today, the second is the backup, and the last is the lead.
TEAMS = {
    "root": ("Europe/Berlin", "sam rita noah elif maya"),
    "infrastructure": ("Europe/Berlin", "ines viktor hassan greta tomasz"),
    "storage": ("Europe/Berlin", "alice bob chen dmitri emma"),
    "network": ("Europe/Amsterdam", "carol daan femke goran hugo"),
    "databases": ("Europe/London", "oliver priya quentin ruth sofia"),
    "compute": ("America/New_York", "james keisha luis megan nate"),
    "product": ("Europe/London", "amara ben chloe dev eva"),
    "shop": ("Europe/Berlin", "felix giulia henrik isabel jonas"),
    "payments": ("America/Los_Angeles", "kai laura miguel nina owen"),
    "search": ("Asia/Tokyo", "haruto mei ren sakura yuki"),
    "data-platform": ("Asia/Kolkata", "arjun divya kiran lakshmi rohan"),
    "security": ("Australia/Sydney", "tess umar wendy zoe maximilian.oberhauser"),
}
PARENTS = {"storage": "infrastructure", "network": "infrastructure", "databases": "infrastructure", "compute": "infrastructure",
           "shop": "product", "payments": "product", "search": "product"}
DELEGATED = ("payments", "search", "data-platform")
# The logins, which all have the same password.
ADMIN, RESPONDER, VIEWER = "alice", "felix", "auditor"
WORKDAYS = {"weekdays": ["monday:friday"], "times": [{"start_time": "09:00", "end_time": "17:00"}]}
ALERTMANAGER_YML = """\
route:
  receiver: site-chat
  group_by: [alertname, service]
  routes:
    - {matchers: [service="export"], receiver: batch-mail, mute_time_intervals: [always]}
receivers: [{name: site-chat, webhook_configs: [{url: "@RECEIVER@/chat"}]}, {name: batch-mail}]
inhibit_rules: [{source_matchers: [alertname="RackDown"], target_matchers: [severity="warning"], equal: [rack]}]
time_intervals: [{name: always, time_intervals: [{years: ["2020:2099"]}]}]
"""
FEDERATION_YML = """\
duty: {lease: 30s, heartbeat: 2s}
receivers: [{name: sms-gateway, webhook_configs: [{url: "@RECEIVER@/standby"}]}]
standby: {steps: [{notify: [{receiver: sms-gateway, user: oliver}], delay: 10m}]}
"""


def moment(seconds: float) -> str:
    return datetime.fromtimestamp(time.time() + seconds, UTC).isoformat()


def members(team: str) -> list[str]:
    return TEAMS[team][1].split()


def users(team: str) -> list[dict[str, Any]]:
    first = 5 * list(TEAMS).index(team)
    rules = [{"receiver": "push"}, {"receiver": "sms", "after": "2m"}, {"receiver": "phone", "after": "5m"},
             {"receiver": "email", "urgency": "low"}]
    return [{"name": name, "time_zone": {"chen": "Asia/Singapore", "luis": "America/Sao_Paulo"}.get(name, TEAMS[team][0]),
             "contacts": {"email": f"{name}@example.org", "phone": f"+1 202 555 01{first + n:02}"}, "notify": rules}
            for n, name in enumerate(members(team))]


def schedules(team: str) -> list[dict[str, Any]]:
    """The rotations began 15 weeks and 2 days ago, so the same people are on call whenever the tests run."""
    zone, people = TEAMS[team][0], members(team)
    start = datetime.now(UTC) - timedelta(weeks=15, days=2)
    weekly = {"users": people, "start": f"{start:%F} 09:00", "every": "1w"}
    later = [f"{datetime.now(UTC) + timedelta(days=days):%A}".lower() for days in (3, 4)]
    layers = {
        "storage": [weekly, {"users": ["chen", "dmitri"], "start": f"{start:%F} 12:00", "every": "1d",
                             "time_intervals": [{"weekdays": later, "times": [{"start_time": "22:00", "end_time": "06:00"}]}]}],
        "databases": [weekly, {"users": [["ruth", "sofia"]], "time_intervals": [{"weekdays": later[:1]}]}],
        "security": [{**weekly, "users": [people[0], [], *people[2:]]}],  # The second shift is a gap.
        "compute": [{**weekly, "users": people[:3], "every": "5d"}],
    }.get(team, [weekly])
    found = [{"name": team, "time_zone": zone, "layers": layers}]
    if team in ("storage", "network", "payments"):
        found.append({"name": f"{team}-backup", "time_zone": zone, "layers": [{**weekly, "users": [*people[1:], people[0]]}]})
    return found


def responsibilities(team: str) -> dict[str, Any]:
    names = [schedule["name"] for schedule in schedules(team)]
    roles = {"primary": names[0], "secondary": names[1] if len(names) > 1 else members(team)[1], "lead": members(team)[-1]}
    policy = {"root": "sre", "databases": "databases"}.get(team, "standard")
    return {"members": members(team), "roles": roles, "escalation_policy": policy}


def team_entry(team: str) -> dict[str, Any]:
    if team == "root":
        return {"name": team, **responsibilities(team)}
    owned = [team, *(child for child, parent in PARENTS.items() if parent == team)]
    entry = {"name": team, "parent": PARENTS.get(team, "root"), "owns": [f'team=~"{"|".join(owned)}"' if owned[1:] else f'team="{team}"']}
    if team in DELEGATED:
        return {**entry, "delegate": f"teams/{team}/team.yml"}
    hours = {"support_hours": {"time_zone": TEAMS[team][0], "time_intervals": [WORKDAYS]}} if team in ("shop", "security") else {}
    return {**entry, **responsibilities(team), **hours}


def as_yaml(sections: dict[str, Any]) -> str:
    """Writes one list item on each line, so that the line numbers in error messages are realistic."""
    return "".join(f"{key}:\n" + "".join(f"  - {json.dumps(item)}\n" for item in value) if isinstance(value, list)
                   else f"{key}: {json.dumps(value)}\n" for key, value in sections.items())


def team_yml(team: str) -> str:
    return as_yaml({"team": team, **responsibilities(team), "users": users(team), "schedules": schedules(team)})


def global_yml() -> str:
    def step(delay: str, *roles: str) -> dict[str, Any]:
        return {"notify": [{"role": role} for role in roles], "delay": delay}

    central = [team for team in TEAMS if team not in DELEGATED]
    return "globals: @GLOBALS@\n" + as_yaml({
        "cluster": {"secret_file": "cluster.key"}, "silent_after": "10s", "time_zone": "Europe/Berlin",
        "receivers": [{"name": name, "digest": name == "push", "webhook_configs": [{"url": f"@RECEIVER@/{name}"}]}
                      for name in ("push", "sms", "phone", "email", "ops-chat")],
        "users": [user for team in central for user in users(team)],
        "schedules": [schedule for team in central for schedule in schedules(team)],
        "teams": [team_entry(team) for team in TEAMS],
        "escalation_policies": [
            {"name": "sre", "repeat": 3,
             "steps": [{"notify": [{"role": "primary"}, {"receiver": "ops-chat"}], "delay": "15m"}, step("15m", "secondary", "lead")]},
            {"name": "standard", "repeat": 1, "ack_timeout": "4h",
             "steps": [step("10m", "primary"), step("10m", "secondary"), step("15m", "lead")]},
            {"name": "databases", "steps": [step("2s", "primary"), step("20m", "primary", "secondary"),
                                            {"notify": [{"role": "lead"}, {"team": "parent"}], "delay": "30m"}]}],
        "rules": [{"name": "not-urgent", "matchers": ['alertname=~"CertificateExpiring|BackupTooOld"'], "urgency": "low"}],
        "inhibit_rules": [{"name": "rack", "source_matchers": ['alertname="RackDown"'],
                           "target_matchers": ['alertname=~"NodeNotReady|CacheUnreachable"'], "equal": ["rack"]}],
        "heartbeats": [{"name": "nightly-backup", "every": "26h", "labels": {"team": "storage"}}],
        "access": {"accounts": ["demo", VIEWER], "grants": [{"role": "admin", "team": "root", "users": ["demo", ADMIN]},
                                                            {"role": "admin", "team": "product", "users": ["eva"]}]},
    })


def alert(name: str, instance: str, severity: str, team: str, minutes: float, summary: str, **labels: str) -> dict[str, Any]:
    """Returns an alert that started the given number of minutes ago."""
    notes = {"summary": summary, "runbook_url": f"https://runbooks.example/{name}"}
    if name == "DiskFull":
        notes["description"] = "Writes fail for all tenants on this server when the volume is full. Delete old snapshots, or add a disk."
    return {"labels": {"alertname": name, "instance": instance, "severity": severity, "team": team, "job": "node", **labels},
            "annotations": notes, "startsAt": moment(-60 * minutes), "endsAt": moment(6 * 3600),
            "generatorURL": "https://prometheus.example/graph?g0.expr=node_filesystem_avail_bytes"}


def alerts(site: str) -> list[dict[str, Any]]:
    """Returns the alerts that the site's Prometheus sends. Only the critical alerts become incidents."""
    def critical(name: str, host: str, team: str, minutes: float, summary: str, service: str, **labels: str) -> dict[str, Any]:
        return alert(name, f"{host}.{site}", "critical", team, minutes, summary, service=service, **labels)

    def warning(name: str, host: str, team: str, minutes: float, summary: str, **labels: str) -> dict[str, Any]:
        return alert(name, f"{host}.{site}", "warning", team, minutes, summary, **labels)

    disks = [critical("DiskFull", f"blob{n}", "storage", 12 - n, f"/var/lib/blob is {95 + n}% full", "blobstore") for n in (1, 2, 3)]
    if site == "lon1":
        return [critical("UpsOnBattery", "ups2", "infrastructure", 6, "UPS 2 is on battery with 24 minutes left", "power"),
                warning("FanSpeedHigh", "n4", "compute", 40, "Fan 3 is running at 14,200 rpm", service="hardware")]
    if site == "ams1":
        return [disks[0],
                critical("CheckoutErrors", "shop", "shop", 31, "4.2% of checkouts are failing", "checkout"),
                critical("ReplicationLag", "pg7", "databases", 19, "The replica pg7 is 14 minutes behind its primary", "orders-db"),
                critical("PaymentGatewayTimeouts", "pay1", "payments", 8, "12% of card authorizations time out", "gateway"),
                critical("CertificateExpiring", "lb1", "security", 400, "The certificate for shop.example.org expires in 6 days", "tls"),
                critical("IndexingStalled", "es3", "search", 55, "No products have been indexed for 50 minutes", "indexer"),
                critical("BgpSessionDown", "rt2", "network", 75, "The session with transit provider AS64500 is down", "transit"),
                critical("ApiErrorRate", "api2", "product", 44, "2.8% of API requests return status 500", "public-api"),
                warning("SlowQueries", "pg2", "databases", 9, "31 queries per minute take longer than 1 s", service="orders-db")]
    return [*disks,
            critical("RackDown", "sw7", "network", 22, "Rack r7 has lost both uplinks", "fabric", rack="r7"),
            *[critical("NodeNotReady", f"k{n}", "compute", 21, f"Kubernetes node k{n} is not ready", "kubernetes", rack="r7")
              for n in (1, 2)],
            critical("CacheUnreachable", "redis4", "shop", 21, "The session cache is not accepting connections", "sessions", rack="r7"),
            critical("RaidDegraded", "blob9", "storage", 95, "Array md0 is rebuilding after a disk failure", "archive"),
            critical("BackupTooOld", "backup1", "storage", 180, "The last successful backup is 29 hours old", "backup"),
            critical("KafkaConsumerLag", "kafka2", "data-platform", 26, "The click consumer is 4 million messages behind", "events"),
            critical("ConnectionPoolExhausted", "pg1", "databases", 14, "All 400 connections are in use", "accounts-db"),
            critical("ObjectStoreLatency", "s3gw1", "storage", 62, "The p99 read latency is 3.2 s", "gateway"),
            critical("DnsResolutionFailing", "ns1", "network", 48, "18% of internal DNS queries fail", "dns"),
            *[warning("HostDown", f"n{n}", "network", 21, f"n{n} is not responding to pings", rack="r7") for n in range(1, 9)],
            warning("HighLatency", "web1", "shop", 3, "The p99 checkout latency is 2.4 s", service="checkout"),
            warning("HighLatency", "web2", "shop", 2, "The p99 checkout latency is 2.1 s", service="checkout"),
            warning("QueueGrowing", "mq1", "shop", 47, "12,000 orders are waiting in the queue", service="orders"),
            alert("ClockSkew", f"n31.{site}", "info", "network", 1500, "The clock is off by 80 ms", service="ntp"),
            *[warning("JobSlow", f"batch{n}", "data-platform", 90, "The nightly export has been running for 3 hours", service="export")
              for n in range(1, 5)]]
