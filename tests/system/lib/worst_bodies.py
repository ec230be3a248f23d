"""The permitted bodies that cost an edge the most memory and time, and an edge with capped memory to send them to."""

import contextlib
import http.client
import json
import resource
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

from cluster import HOST
from sender_world import PATIENCE_S, SenderEdge, event, key, sender

MIB = 1 << 20
MEMORY_CAP, LARGEST, WEBHOOK, VENDOR = 512 * MIB, 32 * MIB - 1000, 4 * MIB - 1000, MIB // 2 - 1000
MAPPING = {"action": "trigger", "dedup_key": "{{ .id }}", "summary": "Down"}
ALERTS, ENQUEUE = "/api/v2/alerts", "/v2/enqueue"


class Body(NamedTuple):
    """A request whose JSON has the bytes from `filler` in place of the string "@"."""
    path: str
    template: object
    filler: Callable[[], bytes]
    status: int
    fires: bool = True

    def encode(self) -> bytes:
        return json.dumps(self.template).encode().replace(b'"@"', self.filler())


def repeated(item: bytes, size: int, brackets: bytes = b"[]") -> Callable[[], bytes]:
    return lambda: brackets[:1] + (item + b",") * (size // (len(item) + 1)) + item + brackets[1:]


def numbered(item: bytes, n: int, brackets: bytes = b"[]") -> Callable[[], bytes]:
    """The numbers are out of order, which makes sorting expensive."""
    return lambda: brackets[:1] + b",".join(item.replace(b"#", b"%x" % (k * 7919 % n)) for k in range(n)) + brackets[1:]


def string(part: bytes) -> Callable[[], bytes]:
    return lambda: b'"' + part * (LARGEST // len(part)) + b'"'


def alert(**fields: object) -> dict[str, object]:
    return {"labels": {"alertname": "Large"}, **fields}


def grafana(**fields: object) -> dict[str, object]:
    return {"status": "firing", **alert(**fields)}


def with_details(filler: Callable[[], bytes]) -> dict[str, Body]:
    """Returns a request for each protocol, with the fields that an event needs after its details."""
    details = {"value": "@"}
    v1 = {"details": details, "service_key": key("tool"), "event_type": "trigger", "description": "Down"}
    v2 = dict(reversed(event("trigger", "large", custom_details=details).items()))
    return {"PagerDuty v2": Body(ENQUEUE, v2, filler, 202),
            "PagerDuty v1": Body("/generic/2010-04-15/create_event.json", v1, filler, 200),
            "PagerDuty URL": Body(f"/integration/{key('tool')}/enqueue", v2, filler, 202),
            "Opsgenie": Body("/v2/alerts", {"details": details, "message": "Down"}, filler, 202),
            "Grafana": Body("/webhooks/grafana", {"alerts": [{"annotations": details} | grafana()]}, filler, 200),
            "JSON": Body("/webhooks/json", {"samples": "@", "id": 1}, filler, 200)}


DETAILS = {"4 MiB of objects": repeated(b"{}", WEBHOOK), "512 KiB of objects": repeated(b"{}", VENDOR),
           "32 MiB of objects": repeated(b"{}", LARGEST), "fractions": repeated(b"0.1", 790_000),
           "keys": numbered(b'"#":0', 199_000, b"{}"), "too many keys": numbered(b'"#":0', 390_000, b"{}"),
           "control characters": string(b"\x01"), "invalid UTF-8": string(b"\xff")}
WIDE_ALERT = b'{"labels":{"n":"#",' + numbered(b'"#":"x"', 9000, b"{}")()[1:] + b"}"
BODIES = {
    "empty alerts": Body(ALERTS, [alert(), "@"], repeated(b"{}", LARGEST, b"  "), 413),
    "tiny alerts": Body(ALERTS, "@", numbered(b'{"labels":{"n":"#"}}', 1_200_000), 413),
    "resolved alerts": Body(ALERTS, "@", numbered(b'{"labels":{"n":"#"},"endsAt":"2020-01-01T00:00:00Z"}', 100_000), 503, False),
    "long alerts": Body(ALERTS, "@", numbered(b'{"labels":{"n":"#"},"annotations":{"a":"' + b"#" * 56 + b'"}}', 100_000), 503),
    "wide alerts": Body(ALERTS, "@", numbered(WIDE_ALERT, 300), 413),
    "labels": Body(ALERTS, [{"labels": "@"}, alert()], repeated(b'"":""', LARGEST, b"{}"), 400),
    "annotations": Body(ALERTS, [alert(annotations="@")], repeated(b'"a":""', LARGEST, b"{}"), 200),
    "unknown field": Body(ALERTS, [alert(other="@")], repeated(b"0", LARGEST), 200),
    "escapes": Body(ALERTS, [alert(annotations={"a": "@"})], string(b"\\n"), 200),
    "invalid UTF-8": Body(ALERTS, [alert(annotations={"a": "@"})], string(b"\xff" * 98 + b"\\n"), 200),
    "quotes without a key": Body(ENQUEUE, "@", string(b'"'), 400, False),
    "objects as a key": Body(ENQUEUE, {"routing_key": "@"}, repeated(b"{}", VENDOR), 400, False),
    "spaces": Body("/webhooks/json", "@", lambda: b"{" + b" " * LARGEST + b"}", 413, False),
    "events": Body("/webhooks/grafana", {"alerts": "@"},
                   numbered(json.dumps(grafana(fingerprint="#", annotations={"a": [{}] * 1000})).encode(), 5000), 200),
    **{f"{name} for {protocol}": body for name, filler in DETAILS.items() for protocol, body in with_details(filler).items()}}


@contextlib.contextmanager
def capped_edge(directory: Path) -> Iterator[SenderEdge]:
    with SenderEdge(directory, {"senders": [sender("tool", mapping=MAPPING)]}) as edge:
        if "libasan" not in Path(f"/proc/{edge.process.pid}/maps").read_text():  # The sanitizer needs far more than the cap.
            resource.prlimit(edge.process.pid, resource.RLIMIT_DATA, (MEMORY_CAP, MEMORY_CAP))
        yield edge


def post(edge: SenderEdge, path: str, body: bytes) -> int:
    with contextlib.closing(http.client.HTTPConnection(HOST, edge.port, timeout=PATIENCE_S)) as connection:
        with contextlib.suppress(ConnectionError):  # The edge can respond before it has read the body.
            connection.request("POST", path, body, {"Content-Type": "application/json", "Authorization": f"GenieKey {key('tool')}"})
        return connection.getresponse().status
