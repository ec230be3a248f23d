"""Global nodes and the sites fra1 and ams1 in virtual time. Five teams have weekly rotations, and everyone is paged by text message."""
from __future__ import annotations

import json
import os
import re
import signal
import subprocess
import time
import uuid
from collections.abc import Iterable
from functools import partial
from typing import Any, NamedTuple, Self

from cluster import PASSWORD, Cluster, free_port_base, request
from passwords import bcrypt
from twilio_callbacks import TOKEN, post, twilio
from virtual_time import PATIENCE_S, Clock

MINUTE, HOUR, DAY = 60, 3600, 86400
DAYS = ("Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun", "Mon2")
# For each team, the engineer on call when the week begins, the next engineer, and the time of the handover.
ROTATIONS = {"root": ("olga", "omar", "Fri 09:00"), "network": ("nina", "noah", "Tue 09:00"), "database": ("dana", "dave", "Thu 09:00"),
             "storage": ("sam", "sara", "Sat 09:00"), "web": ("wendy", "will", "Sun 09:00")}
MANAGER = "max"  # The second step of every escalation.
PEOPLE = (*(name for first, second, _ in ROTATIONS.values() for name in (first, second)), MANAGER)
NUMBERS = {name: f"+4917155501{n:02}" for n, name in enumerate(PEOPLE)}


def seconds(when: str) -> int:
    """Converts a time such as "Thu 08:30" to seconds since the start of the week."""
    day, clock = when.split()
    return DAYS.index(day) * DAY + int(clock[:2]) * HOUR + int(clock[3:]) * MINUTE


class Alert(NamedTuple):
    site: str
    labels: dict[str, str]
    annotations: dict[str, str]
    age_s: int = 0  # How long the alert has been firing when it is first posted.


def alert(name: str, team: str, host: str, site: str = "fra1") -> Alert:
    return Alert(site, {"alertname": name, "team": team, "instance": host, "severity": "critical"}, {})


class Message(NamedTuple):
    person: str
    at: int
    text: str

    @property
    def when(self) -> str:
        return f"{DAYS[self.at // DAY]} {time.strftime('%H:%M:%S', time.gmtime(self.at))}"


class Fleet(Cluster):
    """`other_programs` has the directory of each node that runs another release, and of `tocsinctl` if it does."""

    def __init__(self, folder: str, global_nodes: Iterable[str] = ("g1", "g2", "g3")) -> None:
        super().__init__(folder, os.environ["PROGRAMS"], free_port_base(30), {"fra1": ["e1"], "ams1": ["e1"]}, list(global_nodes))
        first_monday = 4 * DAY
        self.clock = Clock(first_monday + ((int(time.time()) - first_monday) // (7 * DAY) + 1) * 7 * DAY, seconds("Mon 11:00"))
        self.other_programs: dict[str, str] = {}
        self.twilio = twilio.Service()
        self.messages: list[Message] = []
        self.starts: dict[str, str] = {}
        for site in self.sites:
            for node in self.globals:
                self.ports[f"{site}>{node}"] = self.port(f"{node}/federation")
        self.clock.serve(self.port("receiver"), self.receive)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.clock.cleanup.close()

    def timestamp(self, at: float, layout: str = "%Y-%m-%dT%H:%M:%SZ") -> str:
        return time.strftime(layout, time.gmtime(self.clock.epoch_s + at))

    def settings(self) -> dict[str, Any]:
        sms = twilio.ENTRY("@RECEIVER@") | {"to": "{{ .User.phone }}", "auth_token": TOKEN,
                                           "answer_url": self.global_url(self.globals[-1]) + "/api/v1/twilio"}
        return {
            "cluster": {"secret_file": "cluster.key"}, "time_zone": "UTC", "group_wait": "35s", "outage_alarm": {"enabled": True},
            "shift_notices": {"reminder": "1h", "handover": True, "daily": "10:00"},
            "receivers": [{"name": "sms", "twilio_configs": [sms]}],
            "users": [{"name": name, "full_name": name.title(), "contacts": {"phone": number}, "notify": [{"receiver": "sms"}]}
                      for name, number in NUMBERS.items()],
            "schedules": [{"name": team, "time_zone": "UTC", "layers": [
                {"users": [first, second], "start": self.timestamp(seconds(handover) - 7 * DAY, "%Y-%m-%d %H:%M"), "every": "1w"}]}
                for team, (first, second, handover) in ROTATIONS.items()],
            "escalation_policies": [{"name": "default", "steps": [{"notify": [{"role": "primary"}], "delay": "15m"},
                                                                  {"notify": [{"user": MANAGER}], "delay": "15m"}]}],
            "teams": [{"name": team, "members": [first, second], "roles": {"primary": team},
                       **({"escalation_policy": "default"} if team == "root" else {"owns": [f'team="{team}"']})}
                      for team, (first, second, _) in ROTATIONS.items()]}

    def configure(self, **settings: Any) -> None:
        sections = "".join(f"{key}: {json.dumps(value)}\n" for key, value in (self.settings() | settings).items())
        self.write_configs("globals: @GLOBALS@\n" + sections, "route: {receiver: none}\nreceivers: [{name: none}]\n")
        with open(self.path("web.yml"), "a", encoding="utf-8") as f:
            f.writelines(f"  {name}: {bcrypt(PASSWORD)}\n" for name in PEOPLE)

    def launch(self, **settings: Any) -> None:
        self.make_pki()
        self.configure(**settings)
        for node in self.globals:
            self.start_global(node)
        for site, edges in self.sites.items():
            for edge in edges:
                self.start_edge(site, edge)
        self.wait(MINUTE)
        assert all(self.duty_holder(site) for site in self.sites)

    def start(self, name: str, argv: list[str]) -> None:
        folder, program = os.path.split(argv[0])
        flags = [*argv[1:], *(["--history.retention=0"] if name in self.globals else [])]
        self.processes[name] = self.clock.start(name, [os.path.join(self.other_programs.get(name, folder), program), *flags],
                                                self.folder, self.path(name.replace("/", "-") + ".log"))

    def kill(self, name: str, how: signal.Signals = signal.SIGKILL) -> int:
        process = self.processes.pop(name)
        process.send_signal(how)
        if how == signal.SIGKILL:
            process.wait()
            self.clock.forget(name)
        return self.clock.call(partial(process.wait, PATIENCE_S))

    def start_node(self, name: str) -> None:
        if name in self.globals:
            self.start_global(name)
        else:
            self.start_edge(*name.split("/"))

    def upgrade(self, name: str) -> None:
        """Restarts a node with the current programs."""
        assert self.kill(name, signal.SIGTERM) == 0
        del self.other_programs[name]
        self.start_node(name)
        self.wait(MINUTE / 2)

    # ---- time ----

    def wait(self, duration_s: float) -> None:
        self.clock.run_until(self.clock.now + duration_s)
        assert set(self.clock.deadlines) == set(self.processes), "a node has exited"

    def run_until(self, when: str) -> None:
        self.wait(seconds(when) - self.clock.now)

    # ---- Prometheus ----

    def send(self, alerts: Iterable[Alert], lasts_s: int) -> None:
        """Only changes are posted, so a firing alert ends after the week."""
        bodies: dict[str, list[object]] = {}
        now = self.clock.now
        for a in alerts:
            start = self.starts.setdefault(repr(a), self.timestamp(now - a.age_s))
            if not lasts_s:
                del self.starts[repr(a)]
            bodies.setdefault(a.site, []).append(
                {"labels": a.labels, "annotations": a.annotations, "startsAt": start, "endsAt": self.timestamp(now + lasts_s)})
        for site, body in bodies.items():
            url = self.edge_url(site, "e1") + "/api/v2/alerts"
            status, response = self.clock.call(partial(request, url, body, timeout=PATIENCE_S, headers={"User-Agent": "Prometheus/3.0.0"}))
            assert status == 200, response

    def fire(self, *alerts: Alert) -> None:
        self.send(alerts, 10 * DAY)

    def resolve(self, *alerts: Alert) -> None:
        self.send(alerts, 0)

    # ---- people ----

    def receive(self, path: str, headers: dict[str, str], body: bytes) -> tuple[int, str]:
        status, _, response = self.twilio.answer("POST", path, headers, body)
        assert status == 201, response
        sent = self.twilio.seen[-1]
        self.messages.append(Message(next(p for p in PEOPLE if NUMBERS[p] == sent["to"]), int(self.clock.now), sent["text"]))
        return status, response

    def reply(self, person: str, text: str = "") -> str:
        """Texts a reply and returns the response. The default is the reply that the person's last message asks for."""
        text = text or re.findall(r"Reply (.+?) to ack", [m for m in self.messages if m.person == person][-1].text)[0]
        form = {"MessageSid": f"SM{uuid.uuid4().hex}", "From": NUMBERS[person], "Body": text}
        status, response = self.clock.call(partial(post, self.global_url(self.globals[-1]) + "/api/v1/twilio", form))
        assert status == 200, response
        return re.sub(r"<[^>]*>", "", response).strip()

    def run_as(self, person: str, *arguments: str) -> str:
        """Runs tocsinctl and returns its output."""
        url = f"http://{person}:{PASSWORD}@{self.address(f'{self.globals[-1]}/web')}"
        program = os.path.join(self.other_programs.get("tocsinctl", self.programs), "tocsinctl")
        done = self.clock.call(partial(subprocess.run, [program, *arguments], capture_output=True, text=True,
                                       stdin=subprocess.DEVNULL, timeout=PATIENCE_S,
                                       env=self.environment | self.clock.client_environment() | {"TOCSIN_GLOBAL_URL": url, "TZ": "UTC"}))
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout + done.stderr

    def ask(self, name: str, path: str, body: object = None, method: str | None = None) -> tuple[int, Any]:
        return self.clock.call(partial(request, self.global_url(name) + path, body, f"olga:{PASSWORD}", method, PATIENCE_S))

    def open_incidents(self) -> list[dict[str, Any]]:
        return [i for i in self.incidents(self.globals[-1], "?limit=1000") if i["state"] != "resolved"]

    def incident(self, title: str, team: str) -> str:
        """Returns the short ID of an open incident."""
        [found] = [i["id"][:8] for i in self.open_incidents() if (i["title"], i["team"]) == (title, team)]
        return found
