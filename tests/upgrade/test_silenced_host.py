"""A silenced host pages when its silence ends, although another host was acknowledged and has recovered (M9).

The current version records the acknowledgement, and a node of the release must not apply it to the silenced host.
"""

import datetime
import json
import shutil
import sqlite3
import tempfile
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from cluster import Receiver, request, wait_for
from one_phone import as_yaml, hosts_of
from released import Release
from test_nodes import ALERTMANAGER_YML, GLOBAL_YML, PATIENCE_S, Mixed

SITE = "ams1"
MIRROR_ROW = 15


class TwoHosts(Mixed):
    """The edge runs the release, and both global nodes run the current version."""

    def __init__(self, folder: Path, release: Release) -> None:
        super().__init__(folder, release)
        self.sites, self.upgraded = {SITE: ["e1"]}, {"g1", "g2"}
        self.receiver = Receiver(self.port("receiver"), self.path("rows.jsonl"))
        self.federation_extra = as_yaml(
            duty={"lease": "10s", "heartbeat": "1s"}, receivers=[{"name": "local", "webhook_configs": [{"url": "@RECEIVER@/standby"}]}],
            standby={"steps": [{"notify": [{"receiver": "local"}], "delay": "1h"}]})

    def launch(self) -> tuple[str, str]:
        """Returns the node with paging duty, and its peer."""
        self.make_pki()
        self.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        self.start_all()
        holder = wait_for("paging duty", PATIENCE_S, lambda: self.duty_holder(SITE))
        return holder, "g2" if holder == "g1" else "g1"

    def close(self) -> None:
        self.stop()
        self.receiver.close()

    def post(self, host: str, firing: bool = True) -> None:
        ends = datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=firing)
        labels = {"alertname": "HostDown", "severity": "critical", "host": host}
        assert self.post_alerts(SITE, "e1", [{"labels": labels, "endsAt": ends.isoformat()}]) == 200

    def messages(self, path: str, event: str = "page") -> list[Any]:
        bodies = (row["body"] for row in self.receiver.pages() if row["path"] == path)
        return [body for body in bodies if body["tocsin"]["title"] == "HostDown" and body["tocsin"]["event"] == event]

    def states_at_edge(self) -> dict[str, str]:
        """Returns the incident's state in the mirror that the edge has stored from each global node."""
        incident = self.messages("/pager")[0]["tocsin"]["incident"]
        with tempfile.TemporaryDirectory() as copy:  # The edge locks its database.
            for name in ("tocsin.db-wal", "tocsin.db"):
                shutil.copy(self.path(f"data-{SITE}-e1/{name}"), copy)
            with closing(sqlite3.connect(Path(copy, "tocsin.db"))) as db:
                mirrors = [json.loads(value) for (value,) in db.execute("SELECT value FROM rows WHERE kind = ?", (MIRROR_ROW,))]
        return {mirror["origin"]: json.loads(mirror["body"])["state"] for mirror in mirrors if mirror["incident"] == incident}

    def page_the_other_host(self) -> str:
        """db1 is silenced, and db2 pages. Returns the path of the incident."""
        silence = {"matchers": [{"name": "host", "value": "db1", "isRegex": False}], "createdBy": "a", "comment": "b",
                   "startsAt": "2020-01-01T00:00:00Z", "endsAt": "2100-01-01T00:00:00Z"}
        assert request(self.edge_url(SITE, "e1") + "/api/v2/silences", silence)[0] == 200
        self.post("db1")
        self.post("db2")
        return "/api/v1/incidents/" + wait_for("the page for db2", PATIENCE_S, lambda: self.messages("/pager"))[0]["tocsin"]["incident"]

    def answer_the_other_host(self, node: str) -> None:
        self.answer_and_recover(node, self.page_the_other_host())

    def answer_and_recover(self, node: str, path: str) -> None:
        assert self.ask(node, f"{path}/ack", {})[0] in (200, 202)
        running = [name for name in self.globals if name in self.processes]
        wait_for("the acknowledgement", PATIENCE_S, lambda: all(self.states(name).get("HostDown") == "acknowledged" for name in running))
        self.post("db2", firing=False)
        wait_for("the recovery", PATIENCE_S, lambda: all("resolved" in str(self.ask(name, path)[1]["members"]) for name in running))

    def end_silence_and_expect_page(self, path: str) -> None:
        before, api = len(self.messages(path)), self.edge_url(SITE, "e1") + "/api/v2"
        assert request(f"{api}/silence/{request(f'{api}/silences')[1][0]['id']}", method="DELETE")[0] == 200
        wait_for("the page for db1", PATIENCE_S, lambda: {"db1"} in map(hosts_of, self.messages(path)[before:]))


@pytest.fixture(name="c")
def make_site(tmp_path: Path, release: Release) -> Iterator[TwoHosts]:
    with closing(TwoHosts(tmp_path, release)) as c:
        yield c


@pytest.mark.parametrize("takes_over", [False, True], ids=["watches", "takes_over"])
def test_with_a_global_peer_of_the_release(c: TwoHosts, takes_over: bool) -> None:
    c.upgraded.remove("g2")
    c.launch()
    c.answer_the_other_host("g1")
    if takes_over:
        c.kill("g1")
        wait_for("the failover", PATIENCE_S, lambda: c.duty_holder(SITE) == "g2")
    c.end_silence_and_expect_page("/pager")


@pytest.mark.parametrize("notified", [False, True], ids=["in_the_gap", "after_the_notification"])
def test_with_an_edge_of_the_release_on_standby(c: TwoHosts, notified: bool) -> None:
    c.answer_the_other_host(c.launch()[0])
    # While any mirror shows a run, an edge of the release waits for that run's next step, as it does with its own global nodes.
    wait_for("the resolve at the edge", PATIENCE_S, lambda: set(c.states_at_edge().values()) == {"resolved"})
    if notified:
        wait_for("the resolved notification", PATIENCE_S, lambda: c.messages("/pager", "resolved"))
    c.cut(SITE)
    c.end_silence_and_expect_page("/standby")


def test_an_upgraded_edge_on_standby_pages_despite_an_outdated_mirror(c: TwoHosts) -> None:
    c.upgraded.add(f"{SITE}/e1")
    holder, peer = c.launch()
    path = c.page_the_other_host()
    wait_for("the peer's mirror", PATIENCE_S, lambda: c.states_at_edge().get(peer) == "triggered")
    c.kill(peer)
    c.answer_and_recover(holder, path)
    wait_for("the resolve at the edge", PATIENCE_S, lambda: c.states_at_edge() == {holder: "resolved", peer: "triggered"})
    c.cut(SITE)
    c.end_silence_and_expect_page("/standby")
