"""Standby drills through a real Kannel. The cases form one story, so run them in order."""
import json
import re
import signal
from contextlib import closing

import pytest
from cluster import request
from gateway_cluster import EDGES, GLOBALS, PHONES, until
from test_kannel import WithKannel

TITLE = "standby drill for fra1"


@pytest.fixture(name="c", scope="module")
def installation(tmp_path_factory):
    with closing(WithKannel(tmp_path_factory.mktemp("drill"))) as c, closing(c.kannel), closing(c.proxy()):
        c.kannel.start()
        c.launch([{"notify": [{"schedule": "site", "receiver": "sms"}, {"receiver": "desk"}]}])
        yield c


def standby(c, edge, *args):
    return c.tocsinctl("standby", *args, f"--alertmanager.url={c.url(edge)}", check=False)


def shared_drill(c):
    def agreed():
        first, second = (c.get(edge, "/api/v1/standby").get("drill") for edge in EDGES)
        return first == second and first
    return until("the same drill at both edges", agreed)


def desk_codes(c):
    return re.findall(r"--confirm (\d{6})", str([row["body"]["commonAnnotations"] for row in c.receiver.rows]))


def expect_status(c, pattern):
    until(pattern, lambda: re.search(pattern, c.tocsinctl("status", check=False).stdout))


def start(c, edge):
    c.start_edge(*edge.split("/"))
    c.wait_ready(edge)


def test_a_drill_reaches_the_person_on_call_without_an_incident(c):
    assert "Last drill: never" in standby(c, EDGES[0], "show").stdout
    sent = standby(c, EDGES[0], "drill")
    assert sent.returncode == 0 and re.search(r"ann +sms +request +accepted", sent.stdout), sent
    assert c.code("ann", TITLE).startswith("FRA")
    assert "one drill per minute" in standby(c, EDGES[0], "drill").stderr
    until("the delivery report", lambda: c.callbacks("delivered", EDGES))
    expect_status(c, r"fra1 +\w+ ago, unconfirmed +never")
    assert not c.get(EDGES[0], "/api/v1/standby")["active"]
    assert "Drill" not in str([c.get(node, "/api/v1/incidents") for node in (*EDGES, *GLOBALS)])


def test_bad_requests_confirm_nothing(c):
    url = c.url(EDGES[1]) + "/api/v1/standby/drill"
    assert request(url)[0] == 405
    for body in ([1], {}, {"code": 5}, {"code": "1234567"}):
        assert request(f"{url}/confirm", body)[0] == 400
    assert c.ask("g1", "/api/v1/overrides", {"overrides": [{"schedule": "site", "user": "sub", "for": "1h"}]})[0] in (200, 201, 202)
    c.wait_for_roster("sub")
    c.exchange("sub", c.code("ann", TITLE), "this code is wrong")
    assert not shared_drill(c)["confirmed"]


def test_a_reply_at_the_other_edge_confirms_the_drill_after_a_shift_change(c):
    assert c.kill(EDGES[0], signal.SIGTERM) == 0
    code = c.code("ann", TITLE)
    c.exchange("ann", "1", f"{code} Standby drill")
    c.exchange("ann", code, "The drill is confirmed")
    start(c, EDGES[0])
    confirmed = shared_drill(c)
    c.exchange("ann", code, "already confirmed by ann")
    assert shared_drill(c) == confirmed
    expect_status(c, r"fra1 +\w+ ago +\w+ ago by ann")
    assert re.search(r"drill_confirmed_timestamp_seconds [1-9]", c.get(EDGES[0], "/metrics"))


def test_old_codes_do_not_confirm_a_new_drill(c):
    assert standby(c, EDGES[1], "drill").returncode == 0
    c.code("sub", TITLE)
    c.exchange("ann", c.code("ann", TITLE), "this code is wrong")
    assert "does not match" in standby(c, EDGES[1], "drill", "--confirm", desk_codes(c)[0]).stderr
    expect_status(c, r"fra1 +\w+ ago, unconfirmed +\w+ ago by ann")


def test_a_typed_code_works_after_both_edges_have_restarted(c):
    before = shared_drill(c)
    for edge in EDGES:
        assert c.kill(edge, signal.SIGTERM) == 0
    for edge in EDGES:
        start(c, edge)
    assert shared_drill(c) == before
    assert "confirmed by desk" in standby(c, EDGES[0], "drill", "--confirm", desk_codes(c)[1]).stdout
    assert shared_drill(c)["confirmed"]
    assert "by desk" in standby(c, EDGES[1], "show").stdout


def test_a_failed_page_is_reported_without_the_contact(c):
    assert c.kill(EDGES[0], signal.SIGTERM) == 0
    c.write("kannel-password", "wrong")
    start(c, EDGES[0])
    sent = standby(c, EDGES[0], "drill", "-o", "json")
    assert sent.returncode == 1 and "403" in sent.stdout and PHONES["sub"][3:] not in sent.stdout
    assert {r["receiver"]: r["accepted"] for r in json.loads(sent.stdout)["results"]} == {"sms": False, "desk": True}
