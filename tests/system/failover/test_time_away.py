"""Time away changes nothing (M10). A global node and an edge are off while every kind of replicated record is changed or ended.

To let time pass, the test restarts the other nodes with their clocks set ahead."""
import datetime
import hashlib
import os
import re
import signal
import subprocess
from collections.abc import Callable, Iterator
from contextlib import closing
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, request, wait_for
from one_phone import PATIENCE_S, SITE, as_yaml

ROOT = Path(__file__).resolve().parents[3]
GLOBALS, EDGES = ("g1", "g2"), (f"{SITE}/e1", f"{SITE}/e2")
STAYING, LEAVING = zip(GLOBALS, EDGES, strict=True)
SENDER_KEY = "k" * 32
FULL_NAME = "/api/v1/edits/user/ann/full_name"
SESSION = "/api/tocsin/v1/session"


class Installation(Cluster):
    def __init__(self, folder: Path) -> None:
        super().__init__(folder, os.environ["PROGRAMS"], free_port_base(20), {SITE: ["e1", "e2"]}, list(GLOBALS), {
            "LD_PRELOAD": os.environ["CLOCK_SHIFT"], "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"})
        self.mesh, self.days = True, 0
        self.pki_flags = {"init": ["--crl-days=365"], "issue": ["--days=365"]}
        self.receiver = Receiver(self.port("receiver"), self.path("rows.jsonl"))

    def tocsinctl(self, *args: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        return super().tocsinctl(*args, *self.pki_flags.get(args[1], []), check=check)

    def launch(self) -> None:
        self.federation_extra = as_yaml(duty={"lease": "10s", "heartbeat": "1s"}, senders=[
            {"name": "tool", "key_hashes": [f"sha256:{hashlib.sha256(SENDER_KEY.encode()).hexdigest()}"]}],
            standby={"steps": [{"notify": [{"schedule": "site", "receiver": "local"}, {"receiver": "local"}]}]},
            receivers=[{"name": "local", "request_configs": [{"url": "@RECEIVER@/standby", "json": {"user": "{{ .User.name }}"}}]}])
        self.make_pki()
        self.write_configs("globals: @GLOBALS@\n" + as_yaml(
            cluster={"secret_file": "cluster.key"}, receivers=[{"name": "hook", "webhook_configs": [{"url": "@RECEIVER@/hook"}]}],
            users=[{"name": name, "notify": [{"receiver": "hook"}]} for name in (USER, "ann")],
            editing={"users": True},
            access={"session_lifetime": "90d", "grants": [{"role": "admin", "team": "root", "users": [USER]}]},
            schedules=[{"name": name, "time_zone": "UTC", "layers": [{"users": [USER]}]} for name in ("ops", "site")],
            rosters=[{"sites": [SITE], "schedules": ["site"]}],
            teams=[{"name": "root", "escalation_policy": "default"}],
            escalation_policies=[{"name": "default", "steps": [{"notify": [{"receiver": "hook"}], "delay": "1h"}]}]),
            "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
        self.start_all()

    def close(self) -> None:
        self.stop()
        self.receiver.close()

    def switch_off(self, *nodes: str) -> None:
        for node in nodes:
            assert self.kill(node, signal.SIGTERM) == 0

    def switch_on(self, *nodes: str) -> None:
        for node in nodes:
            if node in GLOBALS:
                self.start_global(node)
            else:
                self.start_edge(*node.split("/"))
        for node in nodes:
            self.wait_ready(node, PATIENCE_S)

    def skip(self, days: int) -> None:
        running = sorted(self.processes)
        self.switch_off(*running)
        self.days += days
        self.environment["CLOCK_SHIFT_SECONDS"] = str(self.days * 86400)
        self.switch_on(*running)

    def time(self, days: float = 0) -> str:
        return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=self.days + days)).isoformat()

    def call(self, node: str, path: str, body: object = None, method: str | None = None) -> Any:
        status, response = request(self.url(node) + path, body, f"{USER}:{PASSWORD}" if node in GLOBALS else None, method, PATIENCE_S)
        assert status in (200, 201, 202), (node, path, status, response)
        return response

    def pages(self, name: str) -> list[Any]:
        return [row for row in self.receiver.pages() if row["body"]["status"] == "firing" and name in str(row["body"])]

    def synchronize(self) -> None:
        """Waits until a new record from each running node has reached the others, and therefore the older records too."""
        for node in self.processes:
            name = f"{node} {self.time()}"
            silence(self, node, name)
            for other in (n for n in self.processes if node in GLOBALS or n in EDGES):
                wait_for(f"a silence from {node} at {other}", PATIENCE_S, partial(is_silenced, self, other, name))


@pytest.fixture(name="c")
def make_installation(tmp_path: Path) -> Iterator[Installation]:
    with closing(Installation(tmp_path)) as c:
        yield c


# Each of the following functions acts on the record called `name` at one node.

def silence(c: Installation, node: str, name: str, **fields: Any) -> None:
    c.call(node, "/api/v2/silences", {"matchers": [{"name": "alertname", "value": name, "isRegex": False}], "createdBy": USER,
                                      "comment": name, "startsAt": c.time(), "endsAt": c.time(80), **fields})


def silences(c: Installation, node: str, name: str) -> list[Any]:
    return [s for s in c.call(node, "/api/v2/silences") if s["comment"] == name]


def is_silenced(c: Installation, node: str, name: str) -> bool:
    return any(s["status"]["state"] != "expired" for s in silences(c, node, name))


def expire(c: Installation, node: str, name: str) -> None:
    c.call(node, f"/api/v2/silence/{silences(c, node, name)[0]['id']}", method="DELETE")


def shorten(c: Installation, node: str, name: str) -> None:
    [old] = silences(c, node, name)
    silence(c, node, name, id=old["id"], startsAt=old["startsAt"], endsAt=c.time(0.5))


def replace(c: Installation, node: str, name: str) -> None:
    silence(c, node, f"after {name}", id=silences(c, node, name)[0]["id"])


def repeat(c: Installation, node: str, name: str) -> None:
    silence(c, node, name, endsAt=c.time(3), annotations={"repeat_every": "1w"})


def override(c: Installation, node: str, name: str, schedule: str = "ops") -> None:
    c.call(node, "/api/v1/overrides", {"overrides": [{"schedule": schedule, "user": "ann", "for": "80d", "comment": name}]})


def overrides(c: Installation, node: str, name: str, schedule: str = "ops") -> list[Any]:
    return [o for o in c.call(node, f"/api/v1/schedules/{schedule}")["overrides"] if o["comment"] == name and not o["cancelled"]]


def book(c: Installation, node: str, name: str) -> None:
    c.call(node, "/api/v1/overrides", {"absence": {"user": "ann", "from": c.time(81), "until": c.time(85), "comment": name}})


def absences(c: Installation, node: str, _name: str) -> list[Any]:
    return c.call(node, "/api/v1/overrides?absences=true")["absences"]


def cancel(find: Callable[..., list[Any]], c: Installation, node: str, name: str) -> None:
    c.call(node, f"/api/v1/overrides/{find(c, node, name)[0]['id']}", method="DELETE")


def edit(c: Installation, node: str, name: str) -> None:
    wait_for("the edits", PATIENCE_S, lambda: c.call(node, "/api/v1/edits")["synchronized"])
    c.call(node, FULL_NAME, {"value": name}, "PUT")


def reset(c: Installation, node: str, _name: str) -> None:
    c.call(node, FULL_NAME, method="DELETE")


def is_edited(c: Installation, node: str, name: str) -> bool:
    return bool(c.call(node, FULL_NAME)["value"] == name)


def join_roster(c: Installation, _node: str, name: str) -> None:
    override(c, "g2", name, "site")


def leave_roster(c: Installation, _node: str, name: str) -> None:
    cancel(partial(overrides, schedule="site"), c, "g1", name)


def is_in_roster(c: Installation, node: str, _name: str) -> bool:
    return "ann" in c.call(node, "/api/v1/standby")["roster"].get("users", [])


def log_in(c: Installation, node: str, name: str) -> None:
    c.write(name, c.call(node, f"{SESSION}?token=true", {})["token"])


def use_session(method: str, path: str, c: Installation, node: str, name: str) -> bool:
    headers = {"Authorization": f"Bearer {Path(c.path(name)).read_text()}"}
    return request(c.url(node) + path, method=method, headers=headers, timeout=PATIENCE_S)[0] == 200


def send_event(action: str, c: Installation, node: str, name: str) -> None:
    c.call(node, "/v2/enqueue", {"routing_key": SENDER_KEY, "event_action": action, "dedup_key": name,
                                 "payload": {"summary": name, "source": "db1", "severity": "critical"}})


def is_firing(c: Installation, node: str, name: str) -> bool:
    return name in str(c.call(node, "/api/v2/alerts"))


def fire(c: Installation, _node: str, name: str, days: float = 0.1) -> None:
    alert = {"labels": {"alertname": name, "severity": "critical"}, "endsAt": c.time(days)}
    for edge in set(EDGES) & set(c.processes):
        c.call(edge, "/api/v2/alerts", [alert])


def declare(c: Installation, node: str, name: str) -> None:
    c.call(node, "/api/v1/incidents", {"title": name, "team": "root"})


def open_incidents(c: Installation, node: str, name: str) -> list[Any]:
    return [i for i in c.call(node, "/api/v1/incidents")["incidents"] if i["title"].startswith(name) and i["state"] != "resolved"]


def act(verb: str, c: Installation, node: str, name: str) -> None:
    [incident] = wait_for(name, PATIENCE_S, lambda: open_incidents(c, node, name))
    # A node responds with 503 while paging duty moves.
    wait_for(verb, PATIENCE_S, lambda: c.ask(node, f"/api/v1/incidents/{incident['id']}/{verb}", {})[0] in (200, 202), every=1)


def declare_and_acknowledge(c: Installation, node: str, name: str) -> None:
    declare(c, node, name)
    act("ack", c, node, name)


def is_acknowledged(c: Installation, node: str, name: str) -> bool:
    return any(i["state"] == "acknowledged" for i in open_incidents(c, node, name))


Action = Callable[[Installation, str, str], object]


@dataclass
class Record:
    name: str
    kind: str               # The entry in the table of mirror kinds or gossip parts.
    nodes: tuple[str, ...]  # The record applies at these nodes. The second one creates it, and the first one ends it.
    create: Action
    end: Action
    applies: Action
    pages_once: bool = False


RECORDS = [
    Record("ExpiredEdgeSilence", "PART_SILENCES", EDGES, silence, expire, is_silenced),
    Record("ShortenedEdgeSilence", "PART_SILENCES", EDGES, silence, shorten, is_silenced),
    Record("ReplacedEdgeSilence", "PART_SILENCES", EDGES, silence, replace, is_silenced),
    Record("SenderAlert", "PART_SENDERS", EDGES, partial(send_event, "trigger"), partial(send_event, "resolve"), is_firing, True),
    Record("RosterSubstitute", "PART_ROSTER", EDGES, join_roster, leave_roster, is_in_roster),
    Record("ExpiredSilence", "silence_mirror_kind", GLOBALS + EDGES, silence, expire, is_silenced),
    Record("ShortenedSilence", "silence_mirror_kind", GLOBALS + EDGES, silence, shorten, is_silenced),
    Record("ReplacedSilence", "silence_mirror_kind", GLOBALS + EDGES, silence, replace, is_silenced),
    Record("RecurringSilence", "silence_mirror_kind", GLOBALS + EDGES, repeat, expire, is_silenced),
    Record("Override", "override_mirror_kind", GLOBALS, override, partial(cancel, overrides), overrides),
    Record("Absence", "absence_mirror_kind", GLOBALS, book, partial(cancel, absences), absences),
    Record("Edit", "edit_table", GLOBALS, edit, reset, is_edited),
    Record("Session", "logouts_mirror_kind", GLOBALS, log_in, partial(use_session, "DELETE", SESSION),
           partial(use_session, "GET", "/api/v1/incidents")),
    Record("AlertIncident", "incident_mirror_kind", GLOBALS, fire, partial(fire, days=0), open_incidents, True),
    Record("DeclaredIncident", "incident_mirror_kind", GLOBALS, declare, partial(act, "resolve"), open_incidents, True),
    Record("Acknowledgement", "incident_mirror_kind", GLOBALS, declare_and_acknowledge, partial(act, "unack"), is_acknowledged),
]

# The kinds that have no record that a returning node could revive, by reason.
EXEMPT = {
    "Only the node that it describes writes it.": ["file_hashes_mirror_kind", "node_status_mirror_kind", "PART_SOURCES"],
    "Its entries are never ended, and are deleted with their incident.": ["action_mirror_kind", "timeline_mirror_kind"],
    "The newest version does not expire.": ["phone_mirror_kind", "daily_receipts_mirror_kind", "PART_HEARTBEATS", "PART_DRILL"],
    "It expires by itself unless it is repeated.": ["PART_TURNS", "PART_DUTY", "PART_ALERTS", "PART_NFLOG"],
    "It applies only to the firings that it names.": ["PART_STANDBY"],
    "It only carries the mirror kinds.": ["PART_PEER_MIRRORS"],
}


def test_every_replicated_kind_is_in_the_table() -> None:
    kinds = re.findall(r"^    &(\w+),", (ROOT / "global/core/mirror_kinds.c").read_text(), re.MULTILINE)
    kinds += re.findall(r"^    \{(PART_\w+),", (ROOT / "edge/core/edge.c").read_text(), re.MULTILINE)
    kinds.append("edit_table")  # Edits have their own cluster messages.
    assert set(kinds) == {r.kind for r in RECORDS}.union(*EXEMPT.values())


def expect(c: Installation, applies: bool) -> None:
    def wrong() -> list[str]:
        return [f"{r.name} at {n}" for r in RECORDS for n in r.nodes if n in c.processes and bool(r.applies(c, n, r.name)) != applies]
    try:
        wait_for("the records", PATIENCE_S, lambda: not wrong(), every=1)
    except TimeoutError:
        pytest.fail(f"{'Missing' if applies else 'Revived'}: {wrong()}")


@pytest.mark.parametrize("days", [1, 7, 61], ids=["one_day", "one_week", "two_months"])
def test_a_returning_node_revives_nothing(c: Installation, days: int) -> None:
    paging = [r.name for r in RECORDS if r.pages_once]
    c.launch()
    wait_for("paging duty", PATIENCE_S, lambda: c.duty_holder(SITE))
    for r in RECORDS:
        r.create(c, r.nodes[1], r.name)
    expect(c, applies=True)
    wait_for("the pages", PATIENCE_S, lambda: all(map(c.pages, paging)))
    c.synchronize()

    c.switch_off(*LEAVING)
    wait_for("paging duty at g1", PATIENCE_S, lambda: c.duty_holder(SITE))
    for r in RECORDS:
        r.end(c, r.nodes[0], r.name)
    wait_for("the resolves", PATIENCE_S, lambda: not any(open_incidents(c, "g1", name) for name in paging))
    c.synchronize()
    paged = {name: len(c.pages(name)) for name in paging}
    c.skip(days)
    c.skip(0)  # The tombstones must survive a restart too.
    expect(c, applies=False)

    for nodes in [[node] for node in LEAVING] if days == 1 else [LEAVING]:
        c.switch_on(*nodes)
        c.synchronize()
        expect(c, applies=False)
    for node, name in zip(STAYING, ["ExpiredSilence", "ExpiredEdgeSilence"], strict=True):
        assert bool(silences(c, node, name)) == (days == 1), "A tombstone must be hidden."
        fire(c, node, name)
        wait_for(f"a page for {name}", PATIENCE_S, partial(c.pages, name))
    assert {name: len(c.pages(name)) for name in paging} == paged


def test_nodes_share_an_incident_whose_predecessor_passed_retention_while_one_was_away(c: Installation) -> None:
    c.launch()
    fire(c, "g1", "DiskFull")
    wait_for("the first page", PATIENCE_S, lambda: c.pages("DiskFull") and open_incidents(c, "g2", "DiskFull"))
    fire(c, "g1", "DiskFull", days=0)
    wait_for("the resolve", PATIENCE_S, lambda: not any(open_incidents(c, node, "DiskFull") for node in GLOBALS))
    c.synchronize()
    c.switch_off("g2")
    c.skip(33)
    c.synchronize()
    c.switch_off("g1")  # The restarted edges have reminded g1 of the deleted incident.
    c.switch_on("g1")
    c.switch_on("g2")
    c.synchronize()

    before = len(c.pages("DiskFull"))
    fire(c, "g1", "DiskFull")
    wait_for("the second page", PATIENCE_S, lambda: c.pages("DiskFull")[before:])
    act("ack", c, "g1", "DiskFull")
    wait_for("the acknowledgement at g2", PATIENCE_S, lambda: is_acknowledged(c, "g2", "DiskFull"))
    assert len({i["id"] for node in GLOBALS for i in open_incidents(c, node, "DiskFull")}) == 1
    before = len(c.pages("DiskFull"))
    c.switch_off("g1")
    fire(c, "g2", "Later")
    wait_for("a page from g2", PATIENCE_S, lambda: c.pages("Later"))
    assert len(c.pages("DiskFull")) == before


def test_the_alarm_about_the_ca_comes_before_renewals_fail(c: Installation) -> None:
    c.pki_flags = {"init": ["--days=100"]}
    c.launch()
    [page, *_] = wait_for("the global tier's alarm", PATIENCE_S, lambda: c.pages("TocsinCertificateExpiring"))
    assert {"what": "ca", "within": "120d"}.items() <= page["body"]["commonLabels"].items()
    wait_for("the edge's alarm", PATIENCE_S, lambda: is_firing(c, EDGES[0], "replace the CA"))
    renew = ["pki", "renew", "g1", "--dir", c.path("pki")]
    c.tocsinctl(*renew)
    c.environment["CLOCK_SHIFT_SECONDS"] = str(40 * 86400)
    assert "replace the CA" in c.tocsinctl(*renew, check=False).stderr
