"""Continues a shift of stored_shift.py with the current programs, and lists each record that is missing or has lost its effect."""

import json
import os
import shutil
import tarfile
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from cluster import PASSWORD
from released import Release
from stored_shift import COMMENTS, EDGE, EDITED_PHONE, GLOBAL, HIRE_PASSWORD, HIRE_PHONE, MINUTE, Message, Shift, read_back
from stored_site import DATA, STORES

# The fields of the responses that show stored data. The others are computed, or change with the time.
FIELDS = {
    "incident", "id", "known_as", "title", "state", "team", "generation", "acked_by", "snoozed_by", "snoozed_until", "assignee",
    "attached_to", "cause_title", "members", "fingerprint", "starts_at", "covered", "acks", "user", "at", "holds", "timeline", "what",
    "who", "text", "overrides", "absences", "groups", "absence", "schedule", "from", "until", "instead_of", "by", "comment", "group",
    "silences", "status", "createdBy", "created_by", "startsAt", "endsAt", "ends_at", "teams", "at_edges", "edits", "edit", "kind", "name",
    "setting", "version", "author", "edited_at", "file_changed", "people", "key", "wall_ms", "record", "password_login", "locks", "roster",
    "users", "updated_at", "expires_at"}
WHOLE_FIELDS = {"labels", "matchers", "value"}
STANDBY_RECIPIENTS = "desk", "lead", "roster/cleo"


def stored_fields(value: Any) -> Any:
    """A later version may reword a text, so only the comments in it count. It may also correct when an incident opened."""
    if isinstance(value, list):
        return [stored_fields(item) for item in value if not isinstance(item, dict) or item.get("what") != "opened"]
    if not isinstance(value, dict):
        return value
    fields = {key: item if key in WHOLE_FIELDS else stored_fields(item) for key, item in value.items() if key in FIELDS | WHOLE_FIELDS}
    return fields | ({"text": [comment for comment in COMMENTS if comment in value["text"]]} if "text" in value else {})


def missing(stored: Any, found: Any, path: str) -> Iterator[str]:
    """Describes the parts of `stored` that `found` lacks."""
    if isinstance(stored, dict) and isinstance(found, dict):
        for key, item in stored.items():
            yield from missing(item, found.get(key), f"{path} {key}")
    elif isinstance(stored, list) and isinstance(found, list):
        yield from (f"{path} lacks {item}" for item in stored if all(any(missing(item, other, path)) for other in found))
    elif stored != found:
        yield f"{path} is {found} instead of {stored}"


def pages(recipient: str, *alerts: str) -> list[Message]:
    return [Message(alert, "page", recipient) for alert in alerts]


class Replay(Shift):
    def __init__(self, folder: Path, writer: Release) -> None:
        with tarfile.open(STORES / f"{writer.version}-shift.tar.xz") as archive:
            archive.extractall(folder)
        self.stored = json.loads((folder / "state.json").read_text())
        super().__init__(folder, os.environ["PROGRAMS"], writer, self.stored["now"] + 30)
        self.problems: list[str] = []
        # Cleo has an override, and has edited her phone number.
        self.on_call = "ann" if not self.has("schedules") else "cleo" + EDITED_PHONE * self.has("edits")

    def restore_backups(self) -> None:
        for data in DATA:
            shutil.rmtree(self.path(data))
            self.run_tocsinctl("restore", f"{data}.tar", f"--data={data}")
        if self.release.version == "0.3.0":
            # A known error: the restored edge applies the acknowledgements from before these incidents reopened.
            del self.stored[EDGE]["Flapping"], self.stored[EDGE]["Reopened"]

    def compare(self, node: str, changed: Iterable[str] = ()) -> None:
        stored = {key: response for key, response in self.stored[node].items() if key not in changed}
        found = read_back(self, node, []) | {key: self.call(node, key)[1] for key in stored if not key[0].isupper()}
        for key, response in stored.items():
            self.problems += missing(stored_fields(response), stored_fields(found.get(key)), f"{node} {key}")

    def expect(self, when: str, required: list[Message], allowed: Iterable[Message] = ()) -> None:
        """Checks the messages since the last call."""
        sent, self.messages = self.messages, []
        for message in required:
            if message in sent:
                sent.remove(message)
            else:
                self.problems.append(f"missing {when}: {' '.join(message)}")
        self.problems += [f"unexpected {when}: {' '.join(message)}" for message in sent if message not in allowed]

    def skip_to(self, minute: int) -> None:
        """The edge cannot tell the skipped time from an outage, so its standby pages are dropped."""
        self.clock.skip_to(minute * MINUTE)
        self.wait(20)
        self.messages = [message for message in self.messages if message.recipient not in STANDBY_RECIPIENTS]

    def if_has(self, feature: str, messages: list[Message]) -> list[Message]:
        return messages if self.has(feature) else []

    def check_standby(self) -> None:
        """The global node is still down, so the edge has only its own records."""
        # An upgrade from 0.4.0 or earlier may repeat the current step. The earliest releases also page for more incidents on standby.
        repeated = ["StandbyTriggered", "StandbyResolving"] * self.release.precedes("0.4.1")
        others = ["Flapping", "Reopened"] * self.release.precedes("0.4.0")
        others += ["EarlierTriggered", "EarlierResolving"] * self.release.precedes("0.3.0")
        self.wait(44)
        self.compare(EDGE)
        self.expect("after the edge has started", [], pages("desk", *repeated, *others))

        self.resolve("StandbyResolving")
        self.post("Maintenance", service="maintenance")
        self.post("Canceled", service="canceled")
        self.wait(20)
        self.expect("on standby", [Message("StandbyResolving", "resolved", "desk"), *pages("desk", "Canceled")])

        self.clock.skip_to(self.stored["now"] + 10 * MINUTE)
        self.wait(10)
        second_step = pages("lead", "StandbyTriggered") + self.if_has("rosters", pages("roster/cleo", "StandbyTriggered"))
        self.expect("at the second standby step", second_step, pages("lead", *others))

    def check_global_start(self) -> None:
        self.start_global(GLOBAL)
        self.wait(40)
        self.compare(GLOBAL, changed=["Recovered"] * self.has("standby"))
        from_standby = [*pages(self.on_call, "StandbyTriggered", "Canceled"), Message("Recovered", "resolved", self.on_call)]
        # After standby, 0.2.0 has waited for the delay of the standby step, so these incidents have had no page from it.
        postponed = pages(self.on_call, "EarlierTriggered", "EarlierResolving") if self.release.version == "0.2.0" else []
        expected = pages(self.on_call, "Undelivered") + self.if_has("standby", from_standby) + postponed
        self.expect("after the global node has started", expected)
        if self.has("standby"):
            incident = self.api(GLOBAL, f"incidents/{self.open_incidents(GLOBAL)['StandbyAcknowledged']}")
            answers = {"timeline": [{"what": "acknowledged", "text": ["On site"]}, {"what": "note", "text": ["The uplink is down"]}]}
            self.problems += missing(answers, stored_fields(incident), f"{GLOBAL} StandbyAcknowledged")

    def check_new_alerts(self, settings: dict[str, Any]) -> None:
        self.post("New")
        self.resolve("Resolving")
        expected = pages(self.on_call, "New")
        if self.has("schedules"):
            # Dan joins the web team, but his silence must keep covering only the teams that he had.
            next(team for team in settings["teams"] if team["name"] == "web")["members"].append("dan")
            self.configure(settings)
            self.api(GLOBAL, "/-/reload", {})
            self.post("DbBackup", team="db", service="backup")
            self.post("WebBackup", team="web", service="backup")
            self.post("Db", team="db")
            self.post("Acknowledged", instance="b")
            expected += pages("eve" + HIRE_PHONE if self.has("people") else "ann", "WebBackup")
            expected += pages("dan" if self.has("edits") else "ann", "Db")
            expected += [*pages(self.on_call, "Acknowledged"), Message("Resolving", "resolved", self.on_call)]
        if self.has("edits"):
            self.post("Net", team="net")
            expected += pages("dan", "Net")
        self.wait(40)
        self.expect("for new alerts", expected)
        for title in self.open_incidents(GLOBAL).keys() & {"New", "WebBackup", "Db", "Net", "Acknowledged", "Canceled", "StandbyTriggered"}:
            self.act(GLOBAL, title, "ack")

    def check_people(self) -> None:
        def can_log_in(login: str) -> bool:
            return self.call(GLOBAL, "/api/v1/me", login=login)[0] == 200
        facts = {"eve's password": can_log_in(f"eve:{HIRE_PASSWORD}"), "bob's lock": not can_log_in(f"bob:{PASSWORD}"),
                 "eve's membership": "eve" in json.dumps(self.api(GLOBAL, "teams/db")["members"])}
        self.problems += [f"{record} has no effect" for record, applies in facts.items() if not applies]

    def check_timers(self) -> None:
        """Nothing was due in the earlier checks, so each of these pages proves that a stored time has been read."""
        self.skip_to(55)
        # The acknowledgements from before the gap end after reopen_window. Up to 0.3.0, this includes those of a flapping incident.
        reopened = pages(self.on_call, "Reopened", *["Flapping"] * self.release.precedes("0.4.0"))
        self.expect("after reopen_window", reopened if self.release.version != "0.1.0" else [])
        if self.has("snoozes"):
            self.skip_to(80)
            self.expect("after the snooze", pages(self.on_call, "Snoozed"))
            self.skip_to(140)
            self.expect("after the snoozes from standby", pages(self.on_call, "EarlierSnoozed", "StandbySnoozed"))
        if self.has("attachments"):
            self.resolve("Cause")
            self.wait(20)
            self.skip_to(150)
            self.expect("after the cause", [Message("Cause", "resolved", self.on_call), *pages(self.on_call, "Attached")])

        self.skip_to(200)
        due = pages("manager", "Triggered", "Undelivered")
        due += pages("manager", *["Recovered"] * (not self.has("standby")), *["Flapping"] * (not self.release.precedes("0.4.0")))
        due += self.if_has("snoozes", pages("manager", "EarlierTriggered", "EarlierResolving"))
        due += self.if_has("people", pages("manager", "TocsinUserLocked"))
        # Since 0.4.1, the policy starts again if the assignee does not answer.
        due += self.if_has("requests", pages("manager" if self.release.precedes("0.4.1") else self.on_call, "Assigned"))
        self.expect("at the second step", due)

    def run(self) -> list[str]:
        settings = self.settings()
        if self.has("edits"):
            # This change does not conflict with the edited rotation. Up to 0.6.0, the edit has only a hash of the file's earlier value.
            next(s for s in settings["schedules"] if s["name"] == "db")["layers"][0]["leaves"] = {"bob": "2026-12-01 09:00"}
        self.make_pki()
        self.configure(settings)
        self.start_edge("fra1", "e1")
        if self.has("standby"):
            self.check_standby()
        self.check_global_start()
        self.check_new_alerts(settings)
        if self.has("people"):
            self.check_people()
        self.check_timers()
        return self.problems

    def run_with_new_edge(self) -> list[str]:
        """The edge has lost its database, so it reports an acknowledged alert again in a new stream, with a new start time."""
        shutil.rmtree(self.path(DATA[0]))
        self.make_pki()
        self.configure(self.settings())
        self.start_global(GLOBAL)
        self.start_edge("fra1", "e1")
        self.post("Acknowledged")
        self.wait(2 * MINUTE)
        self.messages = [message for message in self.messages if message.alert == "Acknowledged"]
        self.expect("for the acknowledged alert", [])
        incident = self.api(GLOBAL, f"incidents/{self.open_incidents(GLOBAL)['Acknowledged']}")
        return self.problems + list(missing("acknowledged", incident["state"], "the state"))
