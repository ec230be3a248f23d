"""The run for an earlier firing does not delay or hide the page for a new one (rule M2)."""
import datetime
import os
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from cluster import wait_for
from one_phone import PATIENCE_S, hosts_of
from three_steps import SHORT_WAIT, ThreeSteps, steps


@pytest.fixture(name="c")
def make_team(tmp_path: Path) -> Iterator[ThreeSteps]:
    with closing(ThreeSteps(tmp_path)) as c:
        c.launch()
        yield c


def test_a_run_ends_with_its_firings_beside_an_acknowledged_host(c: ThreeSteps) -> None:
    c.configure([SHORT_WAIT, *steps("1h")], reopen_window="2s")
    c.fire("a")
    c.expect(1, "ann", "step")
    c.act("ack")
    c.configure([SHORT_WAIT, *steps("1s", "1h", "1h")], reopen_window="2s")
    c.fire("b")
    c.expect(3, "bob", "step")
    c.fire("b", firing=False)
    c.wait_until(state="acknowledged")
    c.fire("x", service="clock")
    wait_for("the other incident's page", PATIENCE_S, lambda: [p for p in c.pages() if p["commonLabels"].get("service") == "clock"])
    c.fire("x", service="clock", firing=False)
    wait_for("a resolved notification, which takes reopen_window", PATIENCE_S, lambda: c.pages("resolved"))
    c.fire("c")
    c.wait_until(state="acknowledged", new_alerts=1)
    assert c.incident()["next"] == ["ann"]
    if os.environ.get("TOCSIN_LONG") == "1":  # The page waits for 4 minutes.
        assert "c" in hosts_of(c.expect(4, "ann", "new_alerts:2", 300 + PATIENCE_S))


@pytest.mark.parametrize("fate", ["recovers", "is_silenced"])
def test_the_primary_is_paged_for_a_host_that_outlasts_the_named_one(c: ThreeSteps, fate: str) -> None:
    c.configure([SHORT_WAIT, *steps("2s", "1h", "1h")])
    c.fire("a")
    c.expect(2, "bob", "step")
    c.fire("b")
    wait_for("both hosts from both edges", PATIENCE_S, lambda: len(c.incident()["members"]) == 4)
    if fate == "recovers":
        c.fire("a", firing=False)
    else:
        c.silence("a")
    assert "b" in hosts_of(c.expect(3, "ann", "step"))
    assert c.incident()["next"] == ["cleo"]


def test_the_spacing_starts_again_after_the_resolved_notification(c: ThreeSteps) -> None:
    c.use_link(c.begin_second_run(), "ack")
    c.fire("a", "b", firing=False)
    wait_for("the resolved notification", PATIENCE_S, lambda: c.pages("resolved"))
    c.fire("a")
    c.use_link(c.expect(3, "ann", "step"), "ack")
    c.fire("c")
    c.expect(4, "ann", "new_alerts:2")


def test_a_host_that_returns_for_good_pages_after_the_policy_has_stopped(c: ThreeSteps) -> None:
    c.configure([SHORT_WAIT, *steps("5s")], on_exhausted="stop", reopen_window="15s")
    c.fire("a", age_s=60)
    c.expect(1, "ann", "step")
    path = f"/api/v1/incidents/{c.incident()['id']}"
    c.fire("a", firing=False)
    wait_for("the gap", PATIENCE_S, lambda: c.ask("g1", path)[1]["state"] == "resolved")
    c.fire("a")
    c.expect(2, "ann", "step")


def test_the_wait_step_comes_before_the_page_to_the_acknowledger(c: ThreeSteps) -> None:
    c.configure(steps("1h"))
    c.fire("a")
    c.use_link(c.expect(1, "ann", "step"), "ack")
    c.configure([{"wait": True, "delay": "1h"}, *steps("1h")])
    fired = datetime.datetime.now(datetime.UTC)
    c.fire("b")
    c.wait_until(new_alerts=1)
    assert datetime.datetime.fromisoformat(c.incident()["next_step_at"]) > fired + datetime.timedelta(minutes=59)
    c.configure([SHORT_WAIT, *steps("1h")])
    c.expect(2, "ann", "new_alerts:1")
