"""Generates a global node's history for reports, with the entries and the small blocks that a real node writes."""
import ctypes
import random
import sqlite3
import struct
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from history_lines import NAMES, HistoryFile
from replay_history import alert, digest, entry

SECOND_MS, MINUTE_MS, HOUR_MS, DAY_MS = 1000, 60_000, 3_600_000, 86_400_000
BLOCK_MS, SETTLE_MS = 2 * SECOND_MS, 30 * SECOND_MS  # HISTORY_BLOCK_MS in history.h and SETTLE_MS in summary_feed.c.
LZ4 = ctypes.CDLL("liblz4.so.1")
LOW_URGENCY = 1  # A flag of a page in a summary.
LOW_URGENCY_ALERTS = ("CertificateExpiresSoon", "BackupMissing", "NodeClockSkewDetected")


@dataclass
class Incident:
    id: str
    team: str
    title: str
    opened_ms: int
    resolved_ms: int
    acknowledged: tuple[int, str] | None
    escalated_ms: int | None
    pages: list[tuple[int, str, int]]  # The time, the target and the flags.

    def summary(self, now_ms: int) -> dict[str, Any]:
        state: dict[str, Any] = {"id": self.id, "team": self.team, "title": self.title, "opened_ms": self.opened_ms}
        if self.acknowledged and self.acknowledged[0] <= now_ms:
            state |= {"acknowledged_ms": self.acknowledged[0], "acknowledged_by": self.acknowledged[1]}
        if self.resolved_ms <= now_ms:
            state["resolved_ms"] = self.resolved_ms
        if self.title in LOW_URGENCY_ALERTS:
            state["low_urgency"] = True
        if self.escalated_ms and self.escalated_ms <= now_ms:
            state["escalated"] = True
        return state | {"pages": [page for page in self.pages if page[0] <= now_ms]}

    def entries(self) -> Iterator[tuple[int, str]]:
        def event(at_ms: int, what: str, **fields: Any) -> tuple[int, str]:
            return entry(at_ms, what, incident=self.id, title=self.title, team=self.team, **fields)

        labels = {"alertname": self.title, "instance": f"host-{self.id[:6]}.example.org:9100", "job": "node", "severity": "critical",
                  "site": "fra1", "team": self.team}
        yield alert(self.opened_ms, labels, self.id)
        yield from (event(self.opened_ms, what) for what in ("opened", "site_affected", "step"))
        for at_ms, target, _ in self.pages:
            yield event(at_ms, "paged", to=f"{target}/webhook[0]", user=target.split("/")[0], cause="step", tries=1, round=1, step=1)
        if self.acknowledged:
            yield event(self.acknowledged[0], "acknowledged", user=self.acknowledged[1])
        yield alert(self.resolved_ms, labels, self.id, firing=False)
        yield event(self.resolved_ms, "resolved", cause="all alerts are resolved")
        written_ms = 0
        for at_ms in sorted([self.resolved_ms, *(page[0] for page in self.pages), *(self.acknowledged or ())[:1]]):
            if at_ms > written_ms:
                written_ms = at_ms + SETTLE_MS
                yield entry(written_ms, "incident_summary", summary=self.summary(written_ms))


def make_incident(r: random.Random, number: int, opened_ms: int, team: str, people: list[str]) -> Incident:
    """The people take weekly turns. An unanswered page is followed by an SMS after 2 minutes, and by the next person after 10."""
    first = sum(team.encode())
    title = NAMES[(first + min(int(r.expovariate(0.45)), len(NAMES) - 1)) % len(NAMES)][0]
    low = title in LOW_URGENCY_ALERTS
    primary, secondary = (people[(opened_ms // (7 * DAY_MS) + n) % len(people)] for n in (0, 1))
    answered_ms = opened_ms + int(r.lognormvariate(0, 1.1) * (25 * MINUTE_MS if low else 100 * SECOND_MS)) + 5 * SECOND_MS
    answered_ms = min(answered_ms, opened_ms + HOUR_MS)
    resolved_ms = min(answered_ms + int(r.lognormvariate(0, 1) * 20 * MINUTE_MS), opened_ms + 4 * HOUR_MS)
    ends_by_itself = r.random() < 0.12
    plan = [(0, f"{primary}/email")] if low else [(0, f"{primary}/push"), (2, f"{primary}/sms"), (10, f"{secondary}/push")]
    pages = [(opened_ms + minutes * MINUTE_MS + 40, target, LOW_URGENCY * low) for minutes, target in plan
             if opened_ms + minutes * MINUTE_MS < answered_ms]
    escalated = len(pages) == 3
    return Incident(digest(str(number), 24), team, title, opened_ms, answered_ms if ends_by_itself else resolved_ms,
                    None if ends_by_itself else (answered_ms, secondary if escalated else primary),
                    pages[2][0] if escalated else None, pages)


def make_incidents(teams: dict[str, list[str]], count: int, from_ms: int, until_ms: int) -> list[Incident]:
    """Some days and some teams are much busier than others, and most incidents open during the European day."""
    r = random.Random(1)
    hours = range(from_ms, until_ms - 5 * HOUR_MS, HOUR_MS)
    days = {day: r.lognormvariate(0, 0.45) * (0.5 if (day + 3) % 7 >= 5 else 1) for day in range(from_ms // DAY_MS, until_ms // DAY_MS + 1)}
    starts = r.choices(hours, [days[at // DAY_MS] * (3 if 7 <= at // HOUR_MS % 24 < 19 else 1) for at in hours], k=count)
    owners = r.choices(list(teams), [r.lognormvariate(0, 0.7) for _ in teams], k=count)
    return [make_incident(r, n, starts[n] + r.randrange(HOUR_MS), team, teams[team]) for n, team in enumerate(owners)]


def compress(text: bytes) -> bytes:
    """Does what history_body_pack does. The preferences are an LZ4F_preferences_t."""
    preferences = struct.pack("4IQ2I6I", 5, 1, 0, 0, len(text), 0, 1, *[0] * 6)
    room = ctypes.create_string_buffer(2 * len(text) + 100)
    size = LZ4.LZ4F_compressFrame(room, ctypes.c_size_t(len(room)), text, ctypes.c_size_t(len(text)), preferences)
    return room.raw[:size] if 0 < size < len(text) else text


def write_history(directory: str | Path, teams: dict[str, list[str]], count: int = 600, days: int = 35,
                  until_ms: int | None = None) -> list[Incident]:
    """Writes history.db into the data directory of a node that has not started yet. `teams` lists the users of each team. With the same
    `until_ms`, every node gets the same history. Start the node with a --history.retention of more than `days`."""
    until_ms = until_ms or int(time.time() * 1000)
    incidents = make_incidents(teams, count, until_ms - days * DAY_MS, until_ms)
    Path(directory).mkdir(parents=True, exist_ok=True)
    with sqlite3.connect(Path(directory) / "history.db") as db:
        db.executescript("PRAGMA page_size=16384; VACUUM")
    db.close()
    history = HistoryFile(Path(directory))
    history.db.execute("BEGIN")
    block: list[tuple[int, str]] = []
    for line in [*sorted((line for i in incidents for line in i.entries()), key=lambda line: line[0]), (until_ms + DAY_MS, "")]:
        if block and line[0] > block[0][0] + BLOCK_MS:
            history.db.execute("INSERT INTO blocks(from_ms, to_ms, lines, body) VALUES(?, ?, ?, ?)",
                               (block[0][0], block[-1][0], len(block), compress("".join(text for _, text in block).encode())))
            block = []
        block.append(line)
    history.db.execute("COMMIT")
    history.close()
    return incidents
