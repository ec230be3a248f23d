"""Many alerts at an edge, seen by its web page: what is sent stays small, and costs nothing while nothing changes."""
from __future__ import annotations

import json
import time
from datetime import UTC, datetime
from pathlib import Path

import browser
import pytest
from cluster import wait_for

from edge import Edge

CONFIG = """\
route: {receiver: team, group_by: [alertname], group_wait: 1h}
receivers: [{name: team, webhook_configs: [{url: "http://127.0.0.1:9/"}]}]
"""
JSON = {"Content-Type": "application/json"}
LIST = "/api/tocsin/v1/alerts"
DAY_S = 86400


def iso(seconds: float) -> str:
    return datetime.fromtimestamp(time.time() + seconds, UTC).isoformat()


def alerts(first: int, n: int) -> list[dict[str, object]]:
    """Some days old, so that "3 days" stands there for the length of the test."""
    return [{"labels": {"alertname": f"Alert{i % 700}", "instance": f"db{i}", "severity": "warning"},
             "annotations": {"summary": "s" * 200}, "startsAt": iso(-3.5 * DAY_S), "endsAt": iso(DAY_S)} for i in range(first, first + n)]


def start(tmp_path: Path) -> Edge:
    (tmp_path / "am.yml").write_text(CONFIG)
    return Edge(tmp_path).ready()


def post(edge: Edge, some: list[dict[str, object]]) -> None:
    assert edge.send("POST", "/api/v2/alerts", json.dumps(some), JSON).status == 200


def counted(page: browser.Browser, status: int) -> int:
    """Lists that the page has asked for, by how they were answered."""
    return page.run("return performance.getEntriesByType('resource').filter(r => r.name.includes('/v1/alerts') && "
                    "r.responseStatus === arguments[0]).length", status)


def test_an_answer_stays_small(tmp_path: Path) -> None:
    edge = start(tmp_path)
    try:
        post(edge, alerts(0, 2000))
        some = len(edge.send("GET", LIST).body)
        for first in range(2000, 20000, 2000):
            post(edge, alerts(first, 2000))
        many = edge.send("GET", LIST)
        assert json.loads(many.body)["alerts"] == 20000
        assert len(many.body) < 1.1 * some < 150_000
        assert edge.send("GET", LIST, headers={"If-None-Match": many.headers["ETag"]}).status == 304
        post(edge, alerts(0, 1))  # a repetition says nothing new
        assert edge.send("GET", LIST, headers={"If-None-Match": many.headers["ETag"]}).status == 304
    finally:
        edge.process.kill()
        edge.process.communicate()


@pytest.mark.skipif(browser.missing != "", reason=browser.missing)
def test_a_page_at_rest_renders_nothing(tmp_path: Path) -> None:
    edge = start(tmp_path)
    page = browser.Browser(str(tmp_path), 1280, 900)
    try:
        post(edge, alerts(0, 2000))
        page.open(f"http://127.0.0.1:{edge.port}/")
        page.until("2000 alerts, 2000 active.")
        wait_for("the whole list", 60, lambda: page.run("return document.getElementById('alerts').children.length") == 50)
        page.run("window.seen = 0; new MutationObserver(all => { window.seen += all.length; })"
                 ".observe(document.getElementById('main'), { childList: true, subtree: true, characterData: true, attributes: true });")
        lists, unchanged = counted(page, 200), counted(page, 304)
        wait_for("three polls", 120, lambda: counted(page, 304) >= unchanged + 3)
        assert counted(page, 200) == lists
        assert page.run("return window.seen") == 0

        new = {"labels": {"alertname": "New", "severity": "critical"}, "annotations": {"summary": "just now"}, "endsAt": iso(DAY_S)}
        post(edge, [new])
        text = " ".join(page.until("just now").split())
        assert text.index("New critical") < text.index("warning 3")  # without a reload, and first
        page.run("[...document.querySelectorAll('main a')].find(a => a.textContent === 'Show more (651 groups hidden)').click()")
        page.until("Show more (601 groups hidden)")

        page.type("#filter", "inst")
        wait_for("names", 60, lambda: 'instance="' in ends(page))
        page.type("#filter", 'ance="db1999')
        wait_for("values", 60, lambda: 'instance="db1999"' in ends(page))
        page.type("#filter", '"\n')
        page.until("1 alert, 1 active.")
    finally:
        page.close()
        edge.process.kill()
        edge.process.communicate()


def ends(page: browser.Browser) -> list[str]:
    return page.run("return [...document.querySelectorAll('#filter-ends option')].map(o => o.value)")
