"""Runs the hub fra1 and the site nyc1 in virtual time. The hub reports for ams1 and lon1, and each team's engineer has the team's name."""
from __future__ import annotations

import contextlib
import json
import re
import socket
from collections.abc import Iterable
from functools import partial
from typing import Any, NamedTuple

from cluster import HOST, PASSWORD, free_port_base, request
from fleet import DAY, HOUR, MINUTE, Fleet
from passwords import bcrypt
from virtual_time import PATIENCE_S, Clock

HUB = "fra1"
TEAMS = {"root": [], "ams1-ops": ['site="ams1"', 'team="hardware"'], "lon1-ops": ['site="lon1"', 'team="hardware"'],
         "db": ['team="db"'], "web": ['team="web"']}
LOGINS = [*TEAMS, "frank"]  # Frank has a grant for the hub.


class Link:
    """Like cluster.Link, but no time passes while data is in transit."""

    def __init__(self, clock: Clock, port: int, target: int) -> None:
        self.clock, self.port, self.target, self.is_open = clock, port, target, True
        self.sockets: set[socket.socket] = set()
        self.listener = clock.cleanup.enter_context(socket.create_server((HOST, port)))
        clock.cleanup.callback(self.cut)
        clock.watch(self.listener, self.accept)

    def accept(self) -> None:
        near, far = self.listener.accept()[0], socket.socket()
        if not self.is_open or far.connect_ex((HOST, self.target)) != 0:
            self.disconnect(near, far)
            return
        for source, sink in ((near, far), (far, near)):
            source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.sockets.add(source)
            self.clock.watch(source, partial(self.pump, source, sink))

    def pump(self, source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            if data := source.recv(1 << 16):
                sink.sendall(data)
                return
        self.disconnect(source, sink)

    def disconnect(self, *sockets: socket.socket) -> None:
        for s in sockets:
            self.sockets.discard(s)
            s.close()

    def cut(self) -> None:
        self.is_open = False
        self.disconnect(*self.sockets)


class Notification(NamedTuple):
    to: str  # A team, or "standby".
    event: str
    title: str
    sites: list[str]
    hosts: list[str]  # The firing, unsuppressed alerts.
    body: dict[str, Any]


def matcher(text: str) -> dict[str, Any]:
    name, operator, value = re.split("(=~|!~|!=|=)", text)
    return {"name": name, "value": value, "isRegex": "~" in operator, "isEqual": "!" not in operator}


class HubFleet(Fleet):
    """The edge of ams1 has a certificate and a configuration, but starts only when a test starts it."""

    def __init__(self, folder: str, label: str = "site", nodes: Iterable[str] = ("g1",)) -> None:
        super().__init__(folder, nodes)
        self.next_port = free_port_base(30)
        self.sites = {HUB: ["e1", "e2"], "nyc1": ["e1"], "ams1": ["e1"]}
        self.mesh, self.label = True, label
        self.listed, self.permitted = ["ams1", "lon1"], ["ams1", "lon1"]
        self.standby_user = "root"
        self.extra_settings: dict[str, Any] = {}
        self.notifications: list[Notification] = []
        self.uplinks: dict[str, Link] = {}

    def edges(self, place: str = "") -> list[str]:
        """`place` is a site, an edge such as fra1/e1, or empty for all edges."""
        return [f"{site}/{edge}" for site, edges in self.sites.items() for edge in edges if f"{site}/{edge}".startswith(place)]

    # ---- configuration ----

    def settings(self) -> dict[str, Any]:
        hook = {"url": "@RECEIVER@/{{ .User.name }}", "send_resolved": True}
        return {
            "cluster": {"secret_file": "cluster.key"}, "group_wait": "20s", "hubs": [{"site": HUB, "reports_for": self.permitted}],
            "receivers": [{"name": "push", "digest": False, "webhook_configs": [hook]}],
            "users": [{"name": name, "notify": [{"receiver": "push"}]} for name in LOGINS],
            "escalation_policies": [{"name": "one", "steps": [{"notify": [{"role": "primary"}], "delay": "10m"}], "repeat": 9}],
            "teams": [{"name": team, "escalation_policy": "one", "members": [team], "roles": {"primary": team}}
                      | ({"owns": owns} if owns else {}) for team, owns in TEAMS.items()],
            "access": {"grants": [{"role": "admin", "team": "root", "users": ["root"]}, {"sites": [HUB], "users": ["frank"]}]},
            **self.extra_settings}

    def federation_yml(self, site: str, node: str, cert: str | None = None) -> str:
        text = super().federation_yml(site, node, cert)
        for name in self.globals:
            text = text.replace(self.address(f"{site}>{name}"), f"{HOST}:{self.uplink(site, name).port}")
        sections: dict[str, Any] = {
            "share": {"enabled": True},
            "receivers": [{"name": "standby", "digest": False, "webhook_configs": [{"url": f"http://{self.address('receiver')}/standby"}]}],
            "standby": {"steps": [{"notify": [{"receiver": "standby", "user": self.standby_user}], "delay": "10m"}]}}
        if site == HUB and self.listed:
            sections["reports_for"] = {"label": self.label, "sites": self.listed}
        return text + "".join(f"{key}: {json.dumps(value)}\n" for key, value in sections.items())

    def configure(self, **settings: Any) -> None:
        super().configure(**settings)
        self.write("web.yml", json.dumps({"basic_auth_users": dict.fromkeys(LOGINS, bcrypt(PASSWORD))}))

    def launch(self, **settings: Any) -> None:
        self.extra_settings = settings
        self.make_pki()
        self.configure()
        for node in self.globals:
            self.start_global(node)
        for edge in self.edges(HUB) + self.edges("nyc1"):
            self.start_edge(*edge.split("/"))
        self.wait(MINUTE)
        assert all(self.duty_holder(site) for site in self.sites if site != "ams1")

    def reload(self, *names: str) -> None:
        self.configure()
        for name in names:
            self.call(name, "/-/reload", {})

    # ---- the network ----

    def uplink(self, site: str, node: str) -> Link:
        """A site's edges must have the same configuration, so they share a link."""
        name = f"{site} to {node}"
        if name not in self.uplinks:
            self.uplinks[name] = Link(self.clock, self.port(name), self.port(f"{node}/federation"))
        return self.uplinks[name]

    def cut(self, site: str, node: str = "") -> None:
        for name in [node] if node else self.globals:
            self.uplink(site, name).cut()

    def heal(self, site: str) -> None:
        for name in self.globals:
            self.uplink(site, name).is_open = True

    def ask(self, name: str, path: str, body: object = None, method: str | None = None, user: str = "root") -> tuple[int, Any]:
        login = f"{user}:{PASSWORD}" if name in self.globals else None
        headers = {"User-Agent": "Prometheus/3.0.0"} if path == "/api/v2/alerts" else {}
        return self.clock.call(partial(request, self.url(name) + path, body, login, method, PATIENCE_S, headers))

    def call(self, name: str, path: str, body: object = None, method: str | None = None, user: str = "root") -> Any:
        status, response = self.ask(name, path, body, method, user)
        assert status in {200, 202}, response
        return response

    # ---- Prometheus ----

    def post(self, name: str, places: Iterable[str], to: str = HUB, lasts_s: int = DAY, **labels: str) -> None:
        """Posts one alert for each place, whose host has the place's name. The alert of the place "none" lacks the site's label."""
        alerts = []
        for place in places:
            all_labels = {"alertname": name, "severity": "critical", "instance": place, **labels}
            all_labels |= {} if place == "none" else {self.label: place}
            alerts.append({"labels": all_labels, "endsAt": self.timestamp(self.clock.now + lasts_s),
                           "startsAt": self.starts.setdefault(repr(all_labels), self.timestamp(self.clock.now))})
        for edge in self.edges(to):
            self.call(edge, "/api/v2/alerts", alerts)

    def muted(self, name: str, edge: str) -> list[str]:
        return sorted(a["labels"]["instance"] for a in self.call(edge, "/api/v2/alerts")
                      if a["labels"]["alertname"] == name and a["status"]["silencedBy"])

    # ---- people ----

    def window(self, *matchers: str, user: str = "root", lasts_s: int = HOUR, **fields: Any) -> str:
        body = {"matchers": [matcher(text) for text in matchers], "createdBy": user, "comment": "Maintenance",
                "startsAt": self.timestamp(self.clock.now), "endsAt": self.timestamp(self.clock.now + lasts_s), **fields}
        return str(self.call(self.globals[0], "/api/v2/silences", body, user=user)["silenceID"])

    def end_window(self, window: str) -> None:
        self.call(self.globals[0], f"/api/v2/silence/{window}", method="DELETE")

    def receive(self, path: str, headers: dict[str, str], body: bytes) -> tuple[int, str]:
        sent = json.loads(body)
        if "tocsin" not in sent:  # An announcement, such as that of an attachment.
            return 200, "{}"
        hosts = [a["labels"].get("instance", "") for a in sent["alerts"] if a["status"] == "firing" and not a.get("suppressed")]
        self.notifications.append(Notification(path.strip("/"), sent["tocsin"]["event"], sent["tocsin"]["title"],
                                               sent["tocsin"]["affected_sites"], sorted(hosts), sent))
        return 200, "{}"

    def during(self, duration_s: float, title: str) -> list[Notification]:
        """Lets time pass, and returns the notifications about the title since the previous call."""
        self.wait(duration_s)
        found = [n for n in self.notifications if n.title == title]
        self.notifications = [n for n in self.notifications if n.title != title]
        return found

    def acknowledge(self, page: Notification, node: str) -> None:
        self.answer(page, node, "ack")

    def answer(self, page: Notification, node: str, action: str, **body: object) -> None:
        """Uses the page's link."""
        path, key = re.findall(r"#/(.*)\?key=(.*)", page.body["tocsin"]["url"])[0]
        url = f"{self.url(node)}{'' if node in self.globals else '/act'}/api/v1/{path}/{action}"
        status, response = self.clock.call(partial(request, url, body, headers={"Tocsin-Key": key}, timeout=PATIENCE_S))
        assert status in {200, 202}, response


def hosts_paged(notifications: Iterable[Notification]) -> list[str]:
    return sorted({host for n in notifications if n.event == "page" for host in n.hosts})


def summary(notifications: Iterable[Notification]) -> list[tuple[str, str, list[str]]]:
    return sorted((n.to, n.event, n.sites) for n in notifications)
