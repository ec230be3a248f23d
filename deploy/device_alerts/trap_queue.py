"""The events that no edge has accepted yet. They are kept in memory and copied to a database, so a failing disk prevents no page."""

from __future__ import annotations

import collections
import itertools
import json
import logging
import sqlite3
import threading

from .edges import Event
from .trap_events import TrapEvent

EVENTS_MAX = 5000  # An edge accepts this many at once with a sender's default limits.
log = logging.getLogger(__name__)


def overflow_alarm(device: str) -> TrapEvent:
    return TrapEvent(Event("trigger", "trap queue overflow", "critical", "tocsin-trap", "SNMP traps were dropped",
                           f"More than {EVENTS_MAX:,} traps were waiting, and {device} had sent the most. "
                           "Run `journalctl -u tocsin-trap` to see the dropped traps."), [])


class TrapQueue:
    """The methods without an underscore can be called from any thread."""

    def __init__(self, path: str) -> None:
        self.path = path
        self.lock = threading.Lock()
        self.has_news = threading.Event()
        self.items: dict[int, TrapEvent] = {}  # by ascending ID
        self.latest: dict[str, int] = {}  # the ID of each alert's last event
        self.per_device: collections.Counter[str] = collections.Counter()
        self.database: sqlite3.Connection | None = None
        self.disk_error = ""
        try:
            self._load()
        except (sqlite3.Error, ValueError, TypeError) as error:
            self._report(f"cannot open {path}: {error}; repair or remove it, and restart tocsin-trap")
        self.saved = set(self.items)
        self.ids = itertools.count(max(self.items, default=0) + 1)

    def _load(self) -> None:
        database = sqlite3.connect(self.path, check_same_thread=False)
        database.executescript("""
            PRAGMA locking_mode = EXCLUSIVE;
            PRAGMA journal_mode = WAL;
            PRAGMA synchronous = FULL;
            CREATE TABLE IF NOT EXISTS events (id INTEGER PRIMARY KEY, event TEXT);""")
        for item_id, stored in database.execute("SELECT id, event FROM events ORDER BY id"):
            event, oids = json.loads(stored)
            self._insert(item_id, TrapEvent(Event(*event), oids))
        self.database = database

    def _report(self, error: str) -> None:
        if error != self.disk_error:
            log.error("traps are queued only in memory: %s", error)
        self.disk_error = error

    def _save(self) -> None:
        """Writes all differences, including those that an earlier call failed to write."""
        if not self.database:
            return
        current = set(self.items)
        try:
            with self.database:
                self.database.executemany("DELETE FROM events WHERE id = ?", ((item_id,) for item_id in self.saved - current))
                self.database.executemany("REPLACE INTO events VALUES (?, ?)",
                                          ((item_id, json.dumps(self.items[item_id], ensure_ascii=False))
                                           for item_id in current - self.saved))
            self.saved, self.disk_error = current, ""
        except sqlite3.Error as error:
            self._report(f"cannot write {self.path}: {error}; check the free space")

    def _insert(self, item_id: int, item: TrapEvent) -> None:
        self.items[item_id] = item
        self.latest[item.event.dedup_key] = item_id
        self.per_device[item.event.source] += 1

    def _delete(self, item_id: int) -> None:
        event = self.items.pop(item_id).event
        if self.latest.get(event.dedup_key) == item_id:
            del self.latest[event.dedup_key]
        self.per_device[event.source] -= 1
        if not self.per_device[event.source]:
            del self.per_device[event.source]

    def _append_unless_repeated(self, item: TrapEvent) -> None:
        last = self.items.get(self.latest.get(item.event.dedup_key, 0))
        if not last or (last.event.action, last.event.severity, last.oids) != (item.event.action, item.event.severity, item.oids):
            self._insert(next(self.ids), item)

    def _drop_one(self) -> None:
        """Drops the oldest event of the noisiest device, which preserves the other devices' events and each alert's final state."""
        device = self.per_device.most_common(1)[0][0]
        item_id, event = next((item_id, item.event) for item_id, item in self.items.items() if item.event.source == device)
        log.error("the queue is full; dropped %s: %s", event.action, event.summary)
        self._delete(item_id)
        self._append_unless_repeated(overflow_alarm(device))

    def add(self, items: list[TrapEvent]) -> None:
        with self.lock:
            for item in items:
                self._append_unless_repeated(item)
            while len(self.items) > EVENTS_MAX:
                self._drop_one()
            self._save()
        self.has_news.set()

    def remove(self, item_id: int) -> None:
        with self.lock:
            if item_id in self.items:  # It may have been dropped during its delivery.
                self._delete(item_id)
                self._save()

    def waiting(self) -> dict[int, TrapEvent]:
        with self.lock:
            return dict(self.items)
