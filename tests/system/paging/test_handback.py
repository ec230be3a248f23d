"""What happens to an escalation, a link and the history when a site reconnects after standby (rule M6)."""
import re
import time
import urllib.request
from collections.abc import Iterator
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import phones
import pytest
from cluster import wait_for
from one_phone import PATIENCE_S, SITE
from test_runs import Team

EDGE = f"{SITE}/e1"
PAGE_BOB = {"notify": [{"user": "bob"}], "delay": "1h"}


@pytest.fixture(name="c")
def make_site(tmp_path: Path) -> Iterator[Team]:
    with closing(Team(tmp_path)) as c:
        yield c


def pages_of(c: Team, standby: bool) -> list[Any]:
    return [page for page in c.pages() if (page["tocsin"]["reason"] == "standby") == standby]


@pytest.mark.parametrize("first", [{"wait": True, "delay": "15s"}, PAGE_BOB | {"delay": "15s"}], ids=["wait", "page"])
def test_an_overdue_step_does_not_wait_for_the_standby_delay(c: Team, first: dict[str, Any]) -> None:
    c.launch()
    c.configure([first, PAGE_BOB])
    c.fire("a")
    c.incident()
    c.silence("unused")  # The incident's mirror reaches the edges before this silence does.
    c.cut(SITE)
    wait_for("the standby page", PATIENCE_S, lambda: pages_of(c, standby=True))
    c.heal(SITE)
    wait_for("the team's second step", PATIENCE_S, lambda: len(pages_of(c, standby=False)) == 1 + ("notify" in first))


def test_a_standby_link_acknowledges_after_the_reconnect(c: Team) -> None:
    c.launch()
    c.cut(SITE)
    c.fire("a")
    page = c.page(1)
    c.heal(SITE)
    wait_for("the team's page", PATIENCE_S, lambda: pages_of(c, standby=False))
    wait_for("the end of standby", PATIENCE_S, lambda: not phones.metric(c.url(EDGE), "tocsin_standby_active"))
    incident, key = re.findall(r"#/incidents/(.*)\?key=(.*)", page["tocsin"]["url"])[0]
    with urllib.request.urlopen(f"{c.url(EDGE)}/act/?i={incident}.{key}", timeout=PATIENCE_S) as view:
        assert b">Acknowledge<" in view.read()
    assert c.acknowledge(page, EDGE) == 202
    c.wait_for_incident("g1", state="acknowledged", acked_by="ann")


def test_explain_shows_standby_events_at_their_real_times(c: Team) -> None:
    c.environment["TZ"] = "UTC"
    c.launch()
    c.cut(SITE)
    c.wait_for_standby()
    fired_at = time.time()
    c.fire("a")
    assert c.acknowledge(c.page(1), EDGE) == 200
    received_at = c.receiver.pages()[0]["at"]
    c.fire("c", service="clock")
    c.page(2)
    c.fire("c", service="clock", firing=False)
    wait_for("a resolved notification, which takes 15 seconds", PATIENCE_S, lambda: c.pages("resolved"))
    reconnected_at = time.time()
    c.heal(SITE)

    def explain() -> str:
        text = c.tocsinctl("explain", "host=a", check=False).stdout
        return text if "while the site was on standby" in text and "ann acknowledged" in text else ""

    text = wait_for("the standby page and its acknowledgement in the history", PATIENCE_S, explain)
    timestamp = r"(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d)"
    for event, earliest in (("sms was paged", fired_at), ("ann acknowledged the incident", received_at)):
        in_summary, in_history = re.findall(f"{event} at {timestamp}", text), re.findall(f"{timestamp} +{event}", text)
        assert in_summary and in_history, text
        for shown in in_summary + in_history:
            assert int(earliest) <= datetime.fromisoformat(shown).replace(tzinfo=UTC).timestamp() < int(reconnected_at), text
