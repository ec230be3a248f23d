"""A standby page is recorded with its alerts when it is sent, and the receiver's response adds the result (rule R12)."""
from contextlib import closing

import phones
import pytest
from cluster import wait_for
from one_phone import PATIENCE_S, SITE, OnePhone

EDGE = f"{SITE}/e1"


@pytest.fixture(name="c")
def site_on_standby(tmp_path):
    with closing(OnePhone(tmp_path)) as c:
        c.sites[SITE] = ["e1"]
        c.launch()
        c.cut(SITE)
        c.wait_for_standby()
        c.receiver.responses.allowed.clear()
        c.phones.twilio.responses.allowed.clear()
        yield c


def respond(c):
    c.receiver.responses.allowed.set()
    c.phones.twilio.responses.allowed.set()


def events(c, page, node=EDGE):
    status, incident = phones.ask(f"{c.url(node)}/api/v1/incidents/{page['tocsin']['incident']}")
    return [entry["what"] for entry in incident["timeline"]] if status == 200 else []


def resolved_hosts(c):
    notices = wait_for("the resolved notification", PATIENCE_S, lambda: c.pages("resolved"))
    return [alert["labels"].get("host") for notice in notices for alert in notice["alerts"]]


def explanation(c, host):
    return wait_for("the standby page in the history", PATIENCE_S,
                    lambda: "on standby" in (text := c.tocsinctl("explain", f"host={host}", check=False).stdout) and text)


def test_an_answer_and_a_resolve_before_the_response(c):
    c.fire("db1")
    page, _ = c.page(1), c.text(1)
    assert c.acknowledge(page, EDGE) == 200
    assert events(c, page) == ["page unconfirmed", "page unconfirmed", "acknowledged"]
    c.fire("web1", service="web")
    c.page(2)
    c.fire("web1", service="web", firing=False)
    c.wait_for_incident(EDGE, service="web", state="resolved")

    respond(c)
    wait_for("the results", PATIENCE_S, lambda: events(c, page) == ["paged", "paged", "acknowledged"])
    assert resolved_hosts(c) == ["web1"]
    c.heal(SITE)
    assert "sms was paged at" in explanation(c, "db1")
    assert len(c.pages()) == 2


def test_a_page_whose_result_is_lost_in_a_crash_gets_its_resolved_notification(c):
    c.fire("db1")
    assert c.acknowledge(c.page(1), EDGE) == 200
    c.kill(EDGE)
    respond(c)
    c.start_edge(SITE, "e1")
    c.wait_ready(EDGE)
    c.fire("db1", firing=False)
    assert resolved_hosts(c) == ["db1"]
    c.heal(SITE)
    wait_for("the page at the global node", PATIENCE_S, lambda: "page unconfirmed" in events(c, c.page(1), "g1"))
