"""Calendars of who is on call, by an independent reader of the format: what stands there is what the API says."""
import datetime
import os
import urllib.parse
import urllib.request

import icalendar
from cluster import Cluster, free_port_base

GLOBAL_YML = """\
receivers:
  - {name: push, webhook_configs: [{url: "http://127.0.0.1:9/"}]}
users:
  - {name: ann, notify: [{receiver: push}]}
  - {name: bob, notify: [{receiver: push}]}
schedules:
  - {name: disks, time_zone: Europe/Berlin, layers: [{users: [ann, bob], start: "2026-01-05 09:00", every: 1w}]}
teams:
  - {name: root, escalation_policy: default, roles: {primary: disks}}
escalation_policies:
  - {name: default, steps: [{notify: [{role: primary}]}]}
"""
COMMENT = "Äußerst wichtig: Umzug; Kisten, Pflanzen und ein großer Wagen 🚚, der morgens kommt \\ oder abends"


def read(url: str, node: str) -> icalendar.Calendar:
    """As a program without a login has it from the node."""
    parts = urllib.parse.urlsplit(url)
    with urllib.request.urlopen(f"{node}{parts.path}?{parts.query}", timeout=30) as answer:
        assert answer.headers["Content-Type"] == "text/calendar; charset=utf-8"
        text = answer.read()
    lines = text.split(b"\r\n")
    assert lines.pop() == b"" and not any(b"\r" in line or b"\n" in line for line in lines)
    assert max(map(len, lines)) <= 75
    for line in lines:
        line.decode()  # no character is cut
    calendar = icalendar.Calendar.from_ical(text)
    assert calendar["VERSION"] == "2.0" and calendar["PRODID"]
    assert not any(part.errors for part in calendar.walk())
    return calendar


def events(calendar: icalendar.Calendar) -> list[tuple[datetime.datetime, datetime.datetime, str]]:
    found = calendar.walk("VEVENT")
    assert len({str(e["UID"]) for e in found}) == len(found) and all("DTSTAMP" in e for e in found)
    return [(e.decoded("DTSTART"), e.decoded("DTEND"), str(e["SUMMARY"])) for e in found]


def test_a_program_reads_what_the_api_says(tmp_path) -> None:
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {"fra1": ["e1"]}, ["g1"])
    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML, "route: {receiver: none}\nreceivers: [{name: none}]\n")
        cluster.start_global("g1")
        cluster.wait_ready("g1")
        node = cluster.global_url("g1")
        url = cluster.tocsinctl("schedule", "calendar", "disks").stdout.strip()
        before = read(url, node)
        status, said = cluster.ask("g1", "/api/v1/schedules/disks?until=" + (datetime.date.today() + datetime.timedelta(60)).isoformat())
        assert status == 200
        wanted = [(datetime.datetime.fromisoformat(s["until"]), f"{s['user']} (disks)") for s in said["shifts"]][:-1]
        assert len(wanted) >= 7
        assert [(end, text) for _, end, text in events(before)][:len(wanted)] == wanted

        today = datetime.datetime.now(datetime.UTC).replace(microsecond=0)
        there = events(before)[0][2].split()[0]
        other = {"ann": "bob", "bob": "ann"}[there]
        assert cluster.ask("g1", "/api/v1/schedules/disks/overrides",
                           {"user": other, "from": today.isoformat(), "for": "1h", "comment": COMMENT})[0] == 200
        after = read(url, node)
        texts = [str(e["DESCRIPTION"]) for e in after.walk("VEVENT") if "DESCRIPTION" in e]
        assert texts == [f"Covering for {there}: {COMMENT}"]
        mine = read(cluster.tocsinctl("schedule", "calendar", "--of", other).stdout.strip(), node)
        assert [e[:2] for e in events(mine)] == [e[:2] for e in events(after) if e[2].startswith(other)]
    finally:
        cluster.stop()
