"""A week of a fleet with 250 standing alerts and one dead switch, and every text message that each engineer gets.

The nodes run in virtual time. By default, the quiet hours between the events and notices are skipped, and TOCSIN_LONG=1 runs through them.
TOCSIN_ALERTS=DIR takes the standing alerts from DIR/*.jsonl, where each line has `labels` and `annotations`.
TOCSIN_MESSAGES=FILE saves the messages."""
from __future__ import annotations

import json
import os
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from fleet import DAY, DAYS, HOUR, MINUTE, PEOPLE, ROTATIONS, Alert, Fleet, Message, alert, seconds

IS_LONG = os.environ.get("TOCSIN_LONG") == "1"
TEAMS = ("network", "database", "storage", "web")
PAGING = ("critical", "page")
NOTICE_TIMES = sorted({*(seconds(f"{day} 10:00") for day in DAYS),
                       *(seconds(handover) - before for _, _, handover in ROTATIONS.values() for before in (0, HOUR))})


def standing_alerts() -> list[Alert]:
    """The alerts began before the week, and are divided among the teams and sites. Those with a low severity page no one."""
    if folder := os.environ.get("TOCSIN_ALERTS"):
        rows = [json.loads(line) for path in sorted(Path(folder).glob("*.jsonl")) for line in path.read_text(encoding="utf-8").splitlines()]
        rows = [rows[n * len(rows) // 250] for n in range(250)]
    else:
        rows = [{"labels": {"alertname": f"Standing{n}", "instance": f"host{n}", "severity": ("critical", "warning", "info")[n % 3]},
                 "annotations": {"summary": f"Check {n} is failing"}} for n in range(250)]
    return [Alert(("fra1", "ams1")[n // len(TEAMS) % 2], row["labels"] | {"team": TEAMS[n % len(TEAMS)]}, row["annotations"],
                  DAY + n * HOUR) for n, row in enumerate(rows)]


def down(team: str, *hosts: str, site: str = "fra1") -> list[Alert]:
    return [alert("InstanceDown", team, host, site) for host in hosts]


STANDING = standing_alerts()
SWITCH = alert("SwitchDown", "network", "sw3")
SURVIVOR = down("database", "db1")
SYMPTOMS = [*down("database", "db2"), *down("storage", "nas1", "nas2"), *down("web", "web1", "web2", "web3")]
LATE_SYMPTOM = alert("ReplicationLag", "database", "db3")
UNRELATED = down("database", "db7", site="ams1")


def idle_until(f: Fleet, when: str) -> None:
    end = seconds(when)
    f.wait(10)  # The last action reaches all nodes before they pause.
    if IS_LONG:
        f.clock.run_until(end - MINUTE / 2, stride_s=4)
    for at in (at for at in NOTICE_TIMES if f.clock.now < at < end):
        f.clock.skip_to(at - MINUTE / 2)
        f.wait(MINUTE)
    f.clock.skip_to(end - MINUTE / 2)
    f.run_until(when)


def monday(f: Fleet) -> None:
    """The teams move their standing alerts to tocsin one by one. Then three teams each lose a host that stays down for the week."""
    for hour, team in enumerate(TEAMS, 12):
        idle_until(f, f"Mon {hour}:00")
        f.fire(*(a for a in STANDING if a.labels["team"] == team))
        f.wait(MINUTE)
        f.reply(ROTATIONS[team][0])
    for when, person, hosts in (("Mon 16:00", "dana", down("database", "db9")), ("Mon 17:00", "sam", down("storage", "nas9")),
                                ("Mon 18:00", "wendy", down("web", "web9", site="ams1"))):
        idle_until(f, when)
        f.fire(*hosts)
        f.wait(MINUTE)
        f.reply(person)


def thursday(f: Fleet) -> None:
    idle_until(f, "Thu 08:30")
    f.fire(SWITCH, *SURVIVOR, *SYMPTOMS)
    f.run_until("Thu 08:32")
    cause = f.incident("SwitchDown", "network")
    f.run_as("noah", "incidents", "ack", cause, "--comment", "sw3 has no power")
    f.reply("dana")
    f.run_until("Thu 08:34")
    f.run_as("olga", "incidents", "attach", cause, "--all", "--yes", "--comment", "switch 3 is down")

    f.run_until("Thu 08:40")
    f.fire(LATE_SYMPTOM)
    f.run_until("Thu 08:42")
    f.run_as("olga", "incidents", "attach", cause, f.incident("ReplicationLag", "database"))
    f.run_until("Thu 08:50")
    f.run_as("olga", "incidents", "update", cause, "a spare switch is on its way")

    f.run_until("Thu 09:02")  # Dave took over from Dana at 09:00.
    f.fire(*UNRELATED)
    f.run_until("Thu 09:04")
    f.reply("dave")
    f.run_until("Thu 09:06")
    f.resolve(*UNRELATED)
    f.run_until("Thu 09:08")
    f.run_as("olga", "incidents", "update", cause, "the spare switch is booting")

    f.run_until("Thu 09:10")
    f.resolve(SWITCH)
    f.run_until("Thu 09:11")
    f.resolve(*SYMPTOMS)
    f.run_until("Thu 09:13")
    f.resolve(LATE_SYMPTOM)
    f.run_until("Thu 09:17")
    f.reply("dave")
    idle_until(f, "Thu 14:00")
    f.resolve(*SURVIVOR)
    f.wait(MINUTE)


@pytest.fixture(scope="module")
def week(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Fleet]:
    with Fleet(str(tmp_path_factory.mktemp("fleet"))) as f:
        f.federation_extra = f"""forward: {{matchers: ['severity=~"{"|".join(PAGING)}"']}}\n"""
        if IS_LONG:
            f.federation_extra += "duty: {fast_failover: false}\n"  # A short lease would expire in each stride.
        try:
            f.launch()
            monday(f)
            thursday(f)
            idle_until(f, "Mon2 11:00")
        finally:
            if path := os.environ.get("TOCSIN_MESSAGES"):
                Path(path).write_text("".join(f"{m.person}, {m.when}\n{m.text}\n\n" for person in PEOPLE for m in f.messages
                                              if m.person == person), encoding="utf-8")
        yield f


def answered(team: str, hosts: int = 0) -> int:
    return hosts + sum(a.labels["team"] == team and a.labels.get("severity") in PAGING for a in STANDING)


def digest(team: str) -> list[str]:
    return [f"Mon {team}: {answered(team)} incidents at ams1, fra1"]


def daily(days: str, incidents: int) -> list[str]:
    return [f"{day} Daily reminder: {incidents} answered incidents are still firing" for day in days.split()]


def shift(day: str, team: str, incidents: int) -> list[str]:
    summary = f"{incidents} open incidents, 0 unacknowledged" if incidents else "no open incidents"
    return [f"{day} Upcoming on-call shift: {team}, from {day} DATE 09:00 UTC until {day} DATE 09:00 UTC",
            f"{day} You are now on call: {team} until {day} DATE 09:00 UTC ({summary})"]


FOUND, UPDATE = "Thu Cause found: SwitchDown", "Thu Update: SwitchDown"
NEWS = [FOUND, UPDATE, UPDATE]  # Only the database team is told about the late symptom.
EXPECTED = {
    "olga": ["Thu root: TocsinOutageAcrossTeams at fra1", *NEWS, "Thu Resolved: TocsinOutageAcrossTeams at fra1"],
    "omar": shift("Fri", "root", 0),
    "nina": digest("network"),
    "noah": [*shift("Tue", "network", answered("network")), *daily("Tue Wed", answered("network")),
             "Thu network: SwitchDown at fra1", *NEWS, "Thu Resolved: SwitchDown at fra1",
             *daily("Thu Fri Sat Sun Mon2", answered("network"))],
    "dana": [*digest("database"), "Mon database: InstanceDown at fra1", *daily("Tue Wed", answered("database", 1)),
             "Thu database, new alerts: InstanceDown at fra1", FOUND, "Thu database: ReplicationLag at fra1", FOUND, UPDATE, UPDATE,
             "Thu Resolved: ReplicationLag at fra1"],
    "dave": [*shift("Thu", "database", answered("database", 2)), "Thu database, new alerts: InstanceDown at ams1, fra1", UPDATE,
             "Thu database, unacknowledged: InstanceDown at fra1", *daily("Thu Fri Sat Sun Mon2", answered("database", 1))],
    "sam": [*digest("storage"), "Mon storage: InstanceDown at fra1", *daily("Tue Wed", answered("storage", 1)),
            "Thu storage, new alerts: InstanceDown at fra1", *NEWS, *daily("Thu Fri", answered("storage", 1))],
    "sara": [*shift("Sat", "storage", answered("storage", 1)), *daily("Sat Sun Mon2", answered("storage", 1))],
    "wendy": [*digest("web"), "Mon web: InstanceDown at ams1", *daily("Tue Wed", answered("web", 1)),
              "Thu web, new alerts: InstanceDown at fra1, ams1", *NEWS, *daily("Thu Fri Sat", answered("web", 1))],
    "will": [*shift("Sun", "web", answered("web", 1)), *daily("Sun Mon2", answered("web", 1))],
    "max": [],
}


def headline(message: Message) -> str:
    """Returns the day and the first line, without dates and without the alert that a digest gives as an example."""
    line = re.sub(r", including .*", "", message.text.splitlines()[0])
    return DAYS[message.at // DAY] + " " + re.sub(r"\d+ [A-Z][a-z]{2} (\d{4} )?(?=\d\d:)", "DATE ", line)


def texts(f: Fleet, person: str, start: str) -> list[str]:
    return [m.text for m in f.messages if m.person == person and m.text.startswith(start)]


@pytest.mark.parametrize("person", PEOPLE)
def test_each_person_gets_exactly_these_messages(week, person):
    assert [headline(m) for m in week.messages if m.person == person] == EXPECTED[person]


def test_the_alarm_names_the_teams_whose_old_incidents_have_new_hosts(week):
    [page] = texts(week, "olga", "root:")
    assert "Teams paged at fra1 within 5 minutes: database, network, storage, web." in page


@pytest.mark.parametrize(("person", "hosts"), [("dana", ["db1", "db2"]), ("sam", ["nas1", "nas2"]), ("wendy", ["web1", "web2", "web3"]),
                                               ("dave", ["db7"])])
def test_a_page_for_new_hosts_names_only_those_hosts(week, person, hosts):
    [page] = [text for text in texts(week, person, "") if ", new alerts: " in text]
    assert re.findall(r"InstanceDown (\w+) critical", page) == hosts


def test_updates_name_the_responder_the_site_and_the_incidents_of_the_reader(week):
    for person, own in (("olga", ""), ("sam", ": InstanceDown"), ("dave", ": InstanceDown, ReplicationLag")):
        _, comment, status, link = texts(week, person, "Update")[-1].splitlines()
        assert comment == "Olga: the spare switch is booting" and "/#/incidents/" in link
        assert re.fullmatch(rf"Noah is handling it at fra1, with 4 attached incidents\. Attached until .* 12:\d\d UTC{own}\.", status)


def test_the_page_for_the_late_symptom_names_the_outage(week):
    [page] = texts(week, "dana", "database: ReplicationLag")
    assert "Also open at this site: SwitchDown." in page


def test_the_handover_during_the_outage_names_the_cause(week):
    [summary] = texts(week, "dave", "You are now on call")
    assert "SwitchDown" in summary


def test_the_page_after_the_repair_names_the_survivor_and_the_cause(week):
    [page] = texts(week, "dave", "database, unacknowledged")
    assert "InstanceDown db1 " in page and "its cause SwitchDown is resolved" in page


def test_the_page_after_the_repair_does_not_list_the_old_host_with_the_survivor(week):
    [page] = texts(week, "dave", "database, unacknowledged")
    assert re.findall(r"InstanceDown (\w+) critical", page) == ["db1"]
