"""An answer concerns its own firings, and leaves those of another host alone (rules M3 and M9)."""
import html
import os
import re
import urllib.request
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import phones
import pytest
from cluster import wait_for
from one_phone import PATIENCE_S, SITE, OnePhone, hosts_of

long_form = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="takes more than a minute; set TOCSIN_LONG=1")


@pytest.fixture(name="c")
def make_site(tmp_path: Path) -> Iterator[OnePhone]:
    with closing(OnePhone(tmp_path)) as c:
        yield c


def incident_path(c: OnePhone) -> str:
    return f"/api/v1/incidents/{c.incidents('g1')[0]['id']}"


def members(c: OnePhone) -> list[Any]:
    return c.ask("g1", incident_path(c))[1]["members"]


def covered(c: OnePhone) -> set[str]:
    return {m["labels"]["host"] for m in members(c) if m.get("covered")}


def join(c: OnePhone, host: str) -> None:
    c.fire(host)
    wait_for(f"{host} from both edges", PATIENCE_S,
             lambda: c.incidents("g1") and sum(m["labels"]["host"] == host for m in members(c)) == 2)


def answer(c: OnePhone, verb: str, **body: str) -> None:
    status, response = c.ask("g1", f"{incident_path(c)}/{verb}", body)
    assert status in (200, 202), response


def wait_for_end_of_answer(c: OnePhone) -> None:
    wait_for("the page after the answer", PATIENCE_S, lambda: any(p["tocsin"]["reason"] == "ack_ended" for p in c.pages()))


@pytest.mark.parametrize(("verb", "body"), [("ack", {}), ("snooze", {"duration": "2s"})], ids=["ack", "snooze"])
def test_a_short_answer_ends_beside_a_long_snooze(c: OnePhone, verb: str, body: dict[str, str]) -> None:
    c.launch({"ack_timeout": "2s"})
    join(c, "db1")
    c.page(1)
    answer(c, "snooze", duration="1d")
    join(c, "db2")
    answer(c, verb, **body)
    wait_for_end_of_answer(c)
    assert covered(c) == {"db1"}
    c.fire("db2", firing=False)
    c.wait_for_incident("g1", state="acknowledged")
    assert "snoozed_until" in c.incidents("g1")[0]


@long_form
def test_a_snooze_pages_after_the_run_for_another_host_has_finished(c: OnePhone) -> None:
    c.launch({"steps": [{"notify": [{"user": "ann"}], "delay": "2s"}], "on_exhausted": "stop"})
    join(c, "db1")
    c.page(1)
    answer(c, "snooze", duration="60s")
    join(c, "db2")
    wait_for_end_of_answer(c)


def test_a_reply_counts_while_the_second_host_dips(c: OnePhone) -> None:
    c.launch()
    join(c, "db1")
    c.text(1)
    answer(c, "ack")
    join(c, "db2")
    text = c.text(2)
    c.fire("db2", firing=False)
    c.wait_for_incident("g1", state="acknowledged")
    assert "Acknowledged: " in phones.reply(text, "1")
    c.fire("db2")
    wait_for("the return", PATIENCE_S, lambda: all(m["state"] == "firing" for m in members(c)))
    assert covered(c) == {"db1", "db2"}


def test_an_answer_from_the_link_covers_what_its_view_listed(c: OnePhone) -> None:
    c.launch()
    c.silence("quiet")
    join(c, "db1")
    incident, key = re.findall(r"#/incidents/(.*)\?key=(.*)", c.page(1)["tocsin"]["url"])[0]
    join(c, "db2")
    join(c, "quiet")
    with urllib.request.urlopen(f"{c.url('g1')}/?i={incident}.{key}", timeout=PATIENCE_S) as response:
        view = response.read().decode()
    assert "host: <b>db2</b>" in view
    join(c, "db3")
    action = html.unescape(re.findall(r"action='([^']*)'><button id=ack", view)[0])
    urllib.request.urlopen(f"{c.url('g1')}/{action}", data=b"", timeout=PATIENCE_S).close()
    assert covered(c) == {"db1", "db2"}


def test_a_silenced_incident_pages_after_a_bulk_acknowledgement(c: OnePhone) -> None:
    c.launch()
    c.silence("db1")
    join(c, "db1")
    c.fire("web1", service="web")
    c.page(1)
    assert len(c.ask("g1", "/api/v1/incidents/acts", {"act": "ack", "site": SITE})[1]["incidents"]) == 1
    for silence in c.ask("g1", "/api/v2/silences")[1]:
        assert c.ask("g1", f"/api/v2/silence/{silence['id']}", method="DELETE")[0] == 200
    assert hosts_of(c.page(2)) == {"db1"}
