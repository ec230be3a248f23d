"""An answer covers the firings that its message named, through short gaps, and every other firing pages (rules M1 to M3)."""
import re
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import phones
import pytest
from cluster import wait_for
from one_phone import PATIENCE_S, SITE, OnePhone, hosts_of

PEER = f"{SITE}/e2"
BOTH_TIERS = pytest.mark.parametrize("node", ["g1", PEER], ids=["global", "standby"])


@pytest.fixture(name="c")
def make_site(tmp_path: Path) -> Iterator[OnePhone]:
    with closing(OnePhone(tmp_path)) as c:
        yield c


def hand_paging_to(c: OnePhone, node: str) -> None:
    if node == PEER:
        c.kill("g1")
        c.wait_for_standby()


@pytest.mark.parametrize(("node", "answer"), [("g1", "1"), ("g1", "snooze 2h"), (PEER, "link")], ids=["reply", "snooze", "standby"])
def test_an_answer_during_a_gap_of_a_flapping_alert_counts(c: OnePhone, node: str, answer: str) -> None:
    c.launch()
    hand_paging_to(c, node)
    c.fire("a")
    c.page(1)
    c.fire("a", firing=False)
    wait_for("the resolved notification", PATIENCE_S, lambda: c.pages("resolved"))
    c.fire("a")
    page, text = c.page(2), c.text(2)
    c.wait_for_incident(node, state="triggered")  # Otherwise, the next wait could still see the first gap.
    c.fire("a", firing=False)
    c.wait_for_incident(node, state="resolved")
    if answer == "link":
        assert c.acknowledge(page, node) == 200
    else:
        assert re.search("Acknowledged|Snoozed", phones.reply(text, answer))
    c.fire("a")
    c.wait_for_incident(node, state="acknowledged", acked_by="ann")
    assert len(c.pages()) == 2


@pytest.mark.parametrize(("node", "answer"), [("g1", "1"), ("g1", "link"), (PEER, "link")], ids=["reply", "link", "standby"])
def test_an_answer_after_a_dip_counts(c: OnePhone, node: str, answer: str) -> None:
    c.launch()
    hand_paging_to(c, node)
    c.fire("a", age_s=60)
    page, text = c.page(1), c.text(1)
    for _ in range(2):
        c.wait_for_incident(node, state="triggered")
        c.fire("a", firing=False)
        c.wait_for_incident(node, state="resolved")
        c.fire("a")
    c.wait_for_incident(node, state="triggered")
    if answer == "link":
        assert c.acknowledge(page, node) == 200
    else:
        assert re.search("Acknowledged|Snoozed", phones.reply(text, answer))
    c.wait_for_incident(node, state="acknowledged", acked_by="ann")
    assert len(c.pages()) == 1


@BOTH_TIERS
def test_a_host_that_fails_again_pages_while_another_is_acknowledged(c: OnePhone, node: str) -> None:
    c.launch(reopen_window="2s")
    hand_paging_to(c, node)
    c.fire("a", "b")
    first = c.page(1)
    c.fire("c", service="clock")
    c.page(2)
    wait_for("the answer", PATIENCE_S, lambda: c.acknowledge(first, node) == 200)
    c.wait_for_incident(node.replace("e2", "e1"), state="acknowledged")
    c.fire("b", firing=False)
    c.fire("c", service="clock", firing=False)
    wait_for("a resolved notification, which takes reopen_window", PATIENCE_S, lambda: c.pages("resolved"))
    c.fire("b")
    assert "b" in hosts_of(c.page(3))


@BOTH_TIERS
def test_a_new_host_pages_after_the_policy_has_stopped(c: OnePhone, node: str) -> None:
    c.launch({"steps": [{"notify": [{"user": "ann"}], "delay": "5s"}] * 2, "on_exhausted": "stop"})
    c.fire("a")
    c.page(2)
    wait_for("the end of the policy", PATIENCE_S, lambda: c.incidents("g1")[0].get("terminal"))
    c.fire("b")
    path = f"/api/v1/incidents/{c.incidents('g1')[0]['id']}"
    wait_for("both hosts from both edges", PATIENCE_S, lambda: len(c.ask("g1", path)[1]["members"]) == 4)
    hand_paging_to(c, node)
    assert "b" in hosts_of(c.page(3))


@pytest.mark.parametrize("age_s", [0, 600], ids=["just_after", "older_start"])
def test_a_standby_link_leaves_an_alert_that_its_page_did_not_name(c: OnePhone, age_s: int) -> None:
    c.launch()
    hand_paging_to(c, PEER)
    c.fire("a")
    first = c.page(1)
    if age_s:
        c.fire("c", service="clock")  # Its page comes a second later, which ends the burst.
        c.page(2)
    before = len(c.pages())
    c.fire("b", age_s=age_s)
    c.wait_for_incident(PEER, alerts=2, steps=1)
    wait_for("the answer", PATIENCE_S, lambda: c.acknowledge(first, PEER) == 200)
    assert "b" in hosts_of(c.page(before + 1))
    c.start_global("g1")
    wait_for("the team's page", PATIENCE_S, lambda: [p for p in c.pages() if p["tocsin"]["reason"] != "standby" and "b" in hosts_of(p)])


def test_a_standby_link_leaves_an_alert_whose_page_waits_for_a_digest(c: OnePhone) -> None:
    c.launch(standby_delay="5s", digest=True)
    hand_paging_to(c, PEER)
    c.fire("a")
    first = c.page(1)
    c.fire("c", service="other")
    c.fire("b")
    c.wait_for_incident(PEER, alerts=2, steps=2)
    assert c.acknowledge(first, PEER) == 200
    wait_for("a digest of both incidents", PATIENCE_S, lambda: [p for p in c.pages() if p["tocsin"].get("digest", {}).get("count") == 2])
