"""A run reaches the engineer on call, and a request to escalate reaches someone else (rule M4)."""
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from cluster import wait_for
from one_phone import PATIENCE_S
from three_steps import SHORT_WAIT, ThreeSteps, hours_from_now, steps


@pytest.fixture(name="c")
def make_team(tmp_path: Path) -> Iterator[ThreeSteps]:
    with closing(ThreeSteps(tmp_path)) as c:
        c.launch()
        yield c


def test_the_acknowledger_escalates_to_the_backup(c: ThreeSteps) -> None:
    c.use_link(c.begin_second_run(), "escalate")
    assert c.expect(3, "bob", "step")["tocsin"]["by"] == "ann"


def test_an_assignee_escalates_past_their_own_step(c: ThreeSteps) -> None:
    c.configure(steps("1h", "1h"))
    c.fire("a")
    c.expect(1, "ann", "step")
    c.act("reassign", user="ann")
    c.use_link(c.expect(2, "ann", "given:1"), "escalate")
    c.expect(3, "bob", "step")


def test_an_acknowledger_from_outside_the_policy_is_not_paged(c: ThreeSteps) -> None:
    c.configure([SHORT_WAIT, *steps("1h")])
    c.fire("a")
    c.expect(1, "ann", "step")
    c.act("responders", user="sam")
    c.use_link(c.expect(2, "sam", "responder:1"), "ack")
    c.fire("b")
    c.expect(3, "ann", "new_alerts:1")


def test_an_absent_acknowledger_is_not_paged_first(c: ThreeSteps) -> None:
    c.configure(steps("1h"))
    c.fire("a")
    c.use_link(c.expect(1, "ann", "step"), "ack")
    c.configure([SHORT_WAIT, {"notify": [{"user": "ann"}, {"user": "bob"}], "delay": "1h"}])
    c.post("/api/v1/overrides", absence={"user": "ann", "from": hours_from_now(-1), "until": hours_from_now(24)}, overrides=[])
    c.fire("b")
    wait_for("bob's page", PATIENCE_S, lambda: [p for p in c.pages() if p["tocsin"]["target"] == "bob/hook"])


def test_the_backup_follows_one_page_to_the_acknowledger(c: ThreeSteps) -> None:
    c.begin_second_run()
    assert c.incident()["next"] == ["bob"]
    c.configure([SHORT_WAIT, *steps("1s", "1h")])
    c.expect(3, "bob", "step")


def test_a_shift_change_ends_the_wait_for_the_acknowledger(c: ThreeSteps) -> None:
    c.begin_second_run()
    c.post("/api/v1/schedules/day/overrides", user="sam", until=hours_from_now(24))
    c.expect(3, "sam", "shift_change")


def test_a_policy_retries_its_failed_steps_before_it_stops(c: ThreeSteps) -> None:
    rejected = {"ann/hook": 401, "bob/hook": 401}
    c.receiver.answer = lambda row: rejected.pop(row["body"]["tocsin"]["target"], 200)
    c.configure(steps("3s", "3s", "3s"), on_exhausted="stop")
    c.fire("a")
    for number, user in enumerate(["cleo", "ann", "bob"], 1):
        c.expect(number, user, "step")
    wait_for("the end of the policy", PATIENCE_S, lambda: c.incident().get("terminal"))
