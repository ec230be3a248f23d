"""Records part of an on-call shift with the programs of a release: answers, overrides, edits, silences and two periods on standby.

usage: stored_shift.py VERSION PROGRAMS
PROGRAMS is a build of the current code, which supplies the virtual clock. First build the release with `released.py VERSION`.
Writes stores/VERSION-shift.tar.xz, which has both data directories, a backup of each, and what the APIs returned.

Most of these records expire, so the nodes run on a virtual clock that always starts at EPOCH_S. That clock requires nodes without a
history. The archives of stored_site.py have one. On that clock, a node of 0.5.0 sometimes fails to stop, and the script times out. In
that case, run it again.
"""

import contextlib
import json
import os
import signal
import subprocess
import sys
import tarfile
import tempfile
import time
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

sys.path[:0] = [str(Path(__file__).resolve().parents[2] / path) for path in ("deploy/lib", "tests/system/lib")]

from cluster import HOST, PASSWORD, TRUST_DOMAIN, USER, Cluster, free_port_base, request
from passwords import bcrypt
from released import BY_VERSION, Release
from stored_site import DATA, FOREVER, PATIENCE_S, STORES
from virtual_time import Clock

MINUTE, HOUR, DAY = 60, 3600, 86400
EPOCH_S = 1780272000  # Monday, 2026-06-01 00:00 UTC
EDGE, GLOBAL = "fra1/e1", "g1"
LOGIN = f"{USER}:{PASSWORD}"
PEOPLE = ("ann", "bob", "cleo", "dan")
FILE_PHONE, EDITED_PHONE, HIRE_PHONE = "+4915100000001", "+4915100000002", "+4915100000003"
HIRE_PASSWORD = "a password for tests"
COMMENTS = "On it", "On site", "The uplink is down", "Waiting for the rebuild", "Switch 3 is down"

# The first release that has each feature.
SINCE = {"schedules": "0.2.0", "global silences": "0.2.0", "standby": "0.2.0", "requests": "0.2.0", "backups": "0.2.0",
         "snoozes": "0.3.0", "absences": "0.4.0", "edits": "0.5.0", "rosters": "0.5.0", "attachments": "0.7.0", "people": "0.8.0"}


def timestamp(at: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(EPOCH_S + at))


def webhook(name: str, path: str = "") -> dict[str, Any]:
    return {"name": name, "webhook_configs": [{"url": f"@RECEIVER@/{path or name}", "send_resolved": True}]}


def step(delay: str, **target: str) -> dict[str, Any]:
    return {"notify": [target], "delay": delay}


def rotation(*users: str) -> list[dict[str, Any]]:
    return [{"users": list(users), "start": "2026-05-31 09:00", "every": "1w"}]


def as_yaml(settings: dict[str, Any]) -> str:
    return "".join(f"{key}: {json.dumps(value)}\n" for key, value in settings.items())


class Message(NamedTuple):
    alert: str
    event: str
    recipient: str


class Shift(Cluster):
    """One edge and one global node in virtual time, with a configuration that `release` accepts."""

    def __init__(self, folder: Path, programs: str, release: Release, now: int = 0) -> None:
        super().__init__(folder, programs, free_port_base(10), {"fra1": ["e1"]}, [GLOBAL])
        self.release, self.clock = release, Clock(EPOCH_S, now)
        self.edge_user, self.edge_links, self.global_mesh = LOGIN, True, False
        self.ports["fra1>g1"] = self.port("g1/federation")
        self.messages: list[Message] = []
        self.rejects: str | None = None  # The name of an alert whose pages fail.
        self.clock.serve(self.port("receiver"), self.receive)

    def close(self) -> None:
        self.clock.cleanup.close()

    def has(self, feature: str) -> bool:
        return not self.release.precedes(SINCE[feature])

    def make_pki(self) -> None:
        """OpenSSL uses the real time, and tocsin the virtual time, so the certificates must be valid at both."""
        self.run_tocsinctl("pki", "init", "--dir=pki", f"--trust-domain={TRUST_DOMAIN}", "--days=30000", "--crl-days=29000")
        self.run_tocsinctl("pki", "issue", "site", EDGE, "--dir=pki", "--days=29000")
        self.run_tocsinctl("pki", "issue", "global", GLOBAL, "--dir=pki", f"--ip={HOST}", "--days=29000")

    def run_tocsinctl(self, *arguments: str) -> None:
        done = subprocess.run([self.program("tocsinctl"), *arguments], cwd=self.folder, capture_output=True, text=True, check=False,
                              env=self.environment | self.clock.client_environment())
        assert done.returncode == 0, done.stderr

    def settings(self) -> dict[str, Any]:
        """Ann is on call, unless a stored record replaces her."""
        settings: dict[str, Any] = {
            "cluster": {"secret_file": "cluster.key"}, "silent_after": "1h", "reopen_window": "30m",
            "receivers": [webhook("manager"), webhook("person", "{{ .User.name }}{{ .User.phone }}" if self.has("schedules") else "ann")],
            "teams": [{"name": "root", "escalation_policy": "default", "roles": {"primary": "ops" if self.has("schedules") else "person"}},
                      {"name": "batch", "owns": ['team="batch"'], "escalation_policy": "once"}],
            "escalation_policies": [{"name": "default", "steps": [step("3h", role="primary"), step("1d", receiver="manager")]},
                                    {"name": "once", "steps": [step("1m", receiver="manager")], "on_exhausted": "stop"}]}
        if self.has("schedules"):
            settings["users"] = [{"name": name, "contacts": {"phone": FILE_PHONE}, "notify": [{"receiver": "person"}]}
                                 for name in (USER, *PEOPLE)]
            settings["schedules"] = [{"name": name, "time_zone": "UTC", "layers": rotation("ann", "bob")} for name in ("ops", "db", "web")]
            settings["teams"] += [{"name": name, "owns": [f'team="{name}"'], "roles": {"primary": name}, "members": [member]}
                                  for name, member in (("db", "dan"), ("web", "ann"))]
        if self.has("snoozes"):
            settings["access"] = {"grants": [{"role": "admin", "team": "root", "users": [USER]}]}
            for receiver in settings["receivers"]:
                receiver["digest"] = False
        if self.has("edits"):
            settings["editing"] = {"users": True, "schedules": True, "teams": True}
            settings["profiles"] = {"contacts": ["phone"], "phone_prefixes": ["+49"], "receivers": ["person"]}
            settings["teams"].append({"name": "net", "owns": ['team="net"']})
        if self.has("rosters"):
            settings["rosters"] = [{"sites": ["fra1"], "schedules": ["ops"], "contacts": ["phone"]}]
        if self.has("people"):
            settings["editing"] |= {"people": True, "passwords": True}
            settings["default_notify"] = [{"receiver": "person"}]
        return settings

    def configure(self, settings: dict[str, Any]) -> None:
        federation: dict[str, Any] = {}
        if self.has("standby"):
            receivers, steps = [webhook("desk"), webhook("lead")], [step("10m", receiver="desk"), step("1d", receiver="lead")]
            if self.has("rosters"):
                receivers.append(webhook("person", "roster/{{ .User.name }}"))
                steps[1]["notify"].append({"schedule": "ops", "receiver": "person"})
            federation = {"receivers": [receiver | ({"digest": False} if self.has("snoozes") else {}) for receiver in receivers],
                          "standby": {"steps": steps}}
        self.federation_extra = as_yaml(federation)
        self.write("cluster.key", "The stored mirrors are signed with this secret for tests.\n")
        self.write_configs("globals: @GLOBALS@\n" + as_yaml(settings), "route: {receiver: none}\nreceivers: [{name: none}]\n")
        with open(self.path("web.yml"), "a", encoding="utf-8") as f:
            f.writelines(f"  {name}: {bcrypt(PASSWORD)}\n" for name in PEOPLE)

    def start(self, name: str, argv: list[str]) -> None:
        has_history = self.programs != self.release.programs or not self.release.precedes("0.2.0")
        self.processes[name] = self.clock.start(name, argv + ["--history.retention=0"] * has_history, self.folder,
                                                self.path(name.replace("/", "-") + ".log"))

    def shut_down(self, name: str) -> None:
        process = self.processes.pop(name)
        process.send_signal(signal.SIGTERM)
        assert self.clock.call(partial(process.wait, PATIENCE_S)) == 0

    def wait(self, duration_s: float) -> None:
        self.clock.run_until(self.clock.now + duration_s, stride_s=2)
        assert set(self.clock.deadlines) == set(self.processes), f"a node has exited; see the logs in {self.folder}"

    def receive(self, path: str, _: dict[str, str], body: bytes) -> tuple[int, str]:
        message = json.loads(body)
        name, event = message["commonLabels"].get("alertname", ""), message.get("tocsin", {}).get("event")
        if name == self.rejects:
            return 503, "{}"
        if event is not None:  # Notices about shifts have no event.
            self.messages.append(Message(name, event, path[1:].removesuffix(FILE_PHONE)))
        return 200, "{}"

    def call(self, node: str, path: str, body: object = None, method: str | None = None, login: str = LOGIN) -> tuple[int, Any]:
        url = self.url(node) + (path if path.startswith("/") else f"/api/v1/{path}")
        return self.clock.call(partial(request, url, body, login, method, PATIENCE_S))

    def api(self, node: str, path: str, body: object = None, method: str | None = None, login: str = LOGIN) -> Any:
        status, response = self.call(node, path, body, method, login)
        assert status in (200, 202), (path, status, response)
        return response

    def post(self, *names: str, ends: str = FOREVER, **labels: str) -> None:
        self.api(EDGE, "/api/v2/alerts", [{"labels": {"alertname": name, "severity": "critical", "instance": "a"} | labels,
                                           "startsAt": timestamp(self.clock.now), "endsAt": ends} for name in names])

    def resolve(self, *names: str) -> None:
        self.post(*names, ends=timestamp(self.clock.now))

    def open_incidents(self, node: str) -> dict[str, str]:
        """Returns the IDs by title."""
        return {i["title"]: i["id"] for i in self.api(node, "incidents")["incidents"] if i["state"] != "resolved"}

    def act(self, node: str, title: str, action: str, **body: object) -> None:
        self.api(node, f"incidents/{self.open_incidents(node)[title]}/{action}", body)


def record_answers(c: Shift) -> None:
    c.post("Triggered", "Acknowledged", "Reopened", "Flapping", "Resolving", "Recovered")
    c.post("Exhausted", team="batch")
    c.wait(10)
    for title in "Acknowledged", "Reopened", "Flapping":
        c.act(GLOBAL, title, "ack", comment="On it")
    if c.has("requests"):
        c.post("Assigned", "Escalated")
        c.wait(10)
        c.act(GLOBAL, "Assigned", "reassign", user="dan")
        c.act(GLOBAL, "Escalated", "escalate")
    if c.has("snoozes"):
        c.post("Snoozed")
        c.wait(10)
        c.act(GLOBAL, "Snoozed", "snooze", duration="1h", comment="Waiting for the rebuild")
    if c.has("attachments"):
        c.post("Cause", "Attached")
        c.wait(10)
        c.act(GLOBAL, "Cause", "attach", incidents=[c.open_incidents(GLOBAL)["Attached"]], duration="1d", comment="Switch 3 is down")
    c.resolve("Flapping")
    c.wait(80)
    c.resolve("Reopened")
    c.wait(10)
    c.post("Flapping", "Reopened")
    c.wait(10)


def record_overrides(c: Shift) -> list[str]:
    """Like the next three functions, returns the paths that show the new records."""
    c.api(GLOBAL, "schedules/ops/overrides", {"user": "cleo", "for": "2d", "comment": "Covering for Ann"})
    if not c.has("absences"):
        return ["schedules/ops"]
    absence = {"user": "bob", "from": timestamp(7 * DAY), "until": timestamp(9 * DAY)}
    cover = {"schedule": "ops", "user": "dan", "instead_of": "bob", "from": absence["from"], "until": absence["until"]}
    c.api(GLOBAL, "overrides", {"absence": absence, "overrides": [cover]})
    return ["schedules/ops", "overrides?user=bob"]


def record_silences(c: Shift) -> list[str]:
    def create(service: str, days: int, user: str = USER) -> str:
        silence = {"matchers": [{"name": "service", "value": service, "isRegex": False}], "createdBy": user, "comment": "Planned work",
                   "startsAt": timestamp(0), "endsAt": timestamp(days * DAY)}
        return c.api(GLOBAL, "/api/v2/silences", silence, login=f"{user}:{PASSWORD}")["silenceID"]
    create("maintenance", 5)
    create("backup", 5, "dan")  # It covers only his team.
    canceled = create("canceled", 30)
    c.wait(10)
    c.api(GLOBAL, f"/api/v2/silence/{canceled}", method="DELETE")
    return ["/api/v2/silences", "silences"]


def record_edits(c: Shift) -> list[str]:
    c.api(GLOBAL, "edits/user/cleo/contacts.phone", {"value": EDITED_PHONE, "skip_confirmation": True}, "PUT")
    c.api(GLOBAL, "edits/schedule/db/layers", {"value": rotation("dan", "ann")}, "PUT")
    c.api(GLOBAL, "edits/team/net/escalation", {"value": {"steps": [step("1d", user="dan")]}}, "PUT")
    c.api(GLOBAL, "edits/user/ann/time_zone", {"value": "Asia/Tokyo"}, "PUT")
    c.api(GLOBAL, "edits/user/ann/time_zone", method="DELETE")
    return ["edits?contacts=true", "edits/user/ann/time_zone"]


def record_people(c: Shift) -> list[str]:
    added = c.api(GLOBAL, "users", {"name": "eve", "full_name": "Eve Müller", "team": "web", "contact_key": "phone", "contact": HIRE_PHONE})
    c.api(GLOBAL, "users/eve/onboarding/confirm", {"skip_confirmation": True})
    c.api(GLOBAL, "members/db/eve", {"member": True}, "PUT")
    key = added["invitation"]["url"].split("key=")[1]
    c.api(GLOBAL, "/api/tocsin/v1/password/link", {"login": "eve", "key": key, "password": HIRE_PASSWORD})
    c.api(GLOBAL, "edits/schedule/web/layers", {"value": rotation("eve", "ann")}, "PUT")
    c.api(GLOBAL, "locks", {"login": "bob", "reason": "Lost laptop"})
    return ["users/eve/access", "locks"]


def record_standby(c: Shift, prefix: str) -> None:
    c.shut_down(GLOBAL)
    c.wait(2 * MINUTE)
    c.post(f"{prefix}Triggered", f"{prefix}Acknowledged", f"{prefix}Resolving")
    c.wait(20)
    c.act(EDGE, f"{prefix}Acknowledged", "ack", comment="On site")
    c.act(EDGE, f"{prefix}Acknowledged", "note", comment="The uplink is down")
    if c.has("snoozes"):
        c.post(f"{prefix}Snoozed")
        c.wait(20)
        c.act(EDGE, f"{prefix}Snoozed", "snooze", duration="2h")
    c.wait(10)


def read_back(c: Shift, node: str, paths: list[str]) -> dict[str, Any]:
    """Returns the responses by path, and the open incidents by title."""
    incidents = {title: c.api(node, f"incidents/{incident}") for title, incident in c.open_incidents(node).items()}
    return {path: c.api(node, path) for path in paths} | incidents


def record(c: Shift) -> dict[str, Any]:
    """Ends with the site on standby, so the edge has records that the global node has not seen."""
    c.make_pki()
    c.configure(c.settings())
    c.start_global(GLOBAL)
    c.start_edge("fra1", "e1")
    c.wait(MINUTE)
    paths = []
    for feature, create in (("schedules", record_overrides), ("global silences", record_silences), ("edits", record_edits),
                            ("people", record_people)):
        if c.has(feature):
            paths += create(c)
    c.wait(MINUTE)
    if c.has("standby"):
        record_standby(c, "Earlier")
        c.start_global(GLOBAL)
        c.wait(MINUTE)
    record_answers(c)
    c.rejects = "Undelivered"
    c.post("Undelivered")
    c.wait(6)
    state = {GLOBAL: read_back(c, GLOBAL, paths)}
    if c.has("standby"):
        record_standby(c, "Standby")
        c.resolve("Recovered")
        c.wait(30)
        state[EDGE] = read_back(c, EDGE, ["/api/v2/silences", *["standby"] * c.has("rosters")])
    for name in list(c.processes):
        c.shut_down(name)
    if c.has("backups"):
        for data in DATA:
            c.run_tocsinctl("backup", "make", f"{data}.tar", f"--data={data}")
    return state | {"now": int(c.clock.now)}


def main(version: str, programs: str) -> None:
    os.environ["PROGRAMS"] = programs
    release = BY_VERSION[version]
    with tempfile.TemporaryDirectory() as folder:
        with contextlib.closing(Shift(Path(folder), release.programs, release)) as c:
            c.write("state.json", json.dumps(record(c), indent=1))
        with tarfile.open(STORES / f"{version}-shift.tar.xz", "w:xz") as archive:
            for name in *DATA, *(f"{data}.tar" for data in DATA if c.has("backups")), "state.json":
                archive.add(c.path(name), name)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
