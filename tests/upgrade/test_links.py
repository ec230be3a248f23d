"""The link in a page still acknowledges after an upgrade, and at an edge of the other version."""

import signal
from contextlib import closing
from pathlib import Path

import pytest
from one_phone import PATIENCE_S, SITE, OnePhone
from released import Release

EDGE, PEER = f"{SITE}/e1", f"{SITE}/e2"


@pytest.fixture(name="c")
def make_site(tmp_path: Path):
    with closing(OnePhone(tmp_path)) as c:
        yield c


def page_from(c: OnePhone, nodes: list[str]) -> None:
    c.launch()
    if EDGE in nodes:
        c.kill("g1")
        c.wait_for_standby()
    c.fire("a")
    c.page(1)
    c.text(1)


def restart(c: OnePhone, nodes: list[str]) -> None:
    for node in nodes:
        assert c.kill(node, signal.SIGTERM) == 0
        if node in c.globals:
            c.start_global(node)
        else:
            c.start_edge(*node.split("/"))
        c.wait_ready(node, PATIENCE_S)
    for node in nodes:
        c.wait_for_incident(node, title="DiskFull")


def wait_for_acknowledgement(c: OnePhone, nodes: list[str]) -> None:
    for node in nodes:
        c.wait_for_incident(node, state="acknowledged", acked_by="ann")


@pytest.mark.parametrize("nodes", [["g1"], [EDGE, PEER]], ids=["global", "standby"])
def test_a_link_from_before_the_upgrade_acknowledges(c: OnePhone, release: Release, nodes: list[str]) -> None:
    c.other_programs = dict.fromkeys(["g1", EDGE, PEER], release.programs)
    page_from(c, nodes)
    c.other_programs = {}
    restart(c, nodes)
    assert c.acknowledge(c.page(1), nodes[-1]) in (200, 202)
    wait_for_acknowledgement(c, nodes)


@pytest.mark.parametrize("older", [EDGE, PEER], ids=["older_sender", "older_peer"])
def test_a_standby_link_works_at_an_edge_of_the_other_version(c: OnePhone, release: Release, older: str) -> None:
    c.other_programs = {older: release.programs}
    c.federation_extra = f"web_url: {c.url(PEER)}\n"
    page_from(c, [EDGE])
    c.wait_for_incident(PEER, steps=1, alerts=1)
    assert c.acknowledge(c.page(1), PEER) == 200
    wait_for_acknowledgement(c, [EDGE, PEER])
