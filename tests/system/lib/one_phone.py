"""A site with two edges and one global node, which page ann by SMS. Each alert is DiskFull for one host."""
from __future__ import annotations

import datetime
import json
import os
import re
from pathlib import Path
from typing import Any

import phones
from cluster import Cluster, Receiver, free_port_base, request, wait_for

SITE = "fra1"
PATIENCE_S = 120


class OnePhone(Cluster):
    """Every page also goes to a webhook, whose body has the alerts and the full form of the link."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder, os.environ["PROGRAMS"], free_port_base(20), {SITE: ["e1", "e2"]}, ["g1"])
        self.mesh = True
        self.other_programs: dict[str, str] = {}
        self.receiver = Receiver(self.port("receiver"), self.path("rows.jsonl"))
        self.phones = phones.Phones(lambda: self.global_url("g1"))

    def start(self, name: str, argv: list[str]) -> None:
        folder, program = os.path.split(argv[0])
        super().start(name, [os.path.join(self.other_programs.get(name, folder), program), *argv[1:]])

    def launch(self, policy: dict[str, Any] | None = None, standby_delay: str = "1h", digest: bool = False, **settings: Any) -> None:
        sms = self.phones.receiver("sms", phones.NUMBERS["ann"], answer_url=self.global_url("g1") + "/api/v1/twilio")
        hook = {"digest": digest, "webhook_configs": [{"url": "@RECEIVER@/ann"}]}
        self.federation_extra += as_yaml(
            duty={"lease": "10s", "heartbeat": "1s"}, receivers=[self.phones.receiver("sms", phones.NUMBERS["ann"]) | hook],
            standby={"steps": [{"notify": [{"receiver": "sms", "user": "ann"}], "delay": standby_delay}]})
        self.make_pki()
        self.write_configs(as_yaml(
            cluster={"secret_file": "cluster.key"}, receivers=[sms | hook], teams=[{"name": "root", "escalation_policy": "default"}],
            users=[{"name": "ann", "contacts": {"phone": phones.NUMBERS["ann"]}, "notify": [{"receiver": "sms"}]}],
            escalation_policies=[{"name": "default", "steps": [{"notify": [{"user": "ann"}], "delay": "1h"}], **(policy or {})}],
            **settings), "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
        self.start_all()
        wait_for("paging duty", PATIENCE_S, lambda: self.duty_holder(SITE))
        # Silences travel with the site's key and settings. The second one follows the registration of both edges.
        for _ in range(2):
            self.silence("unused")

    def silence(self, host: str, seconds: int = 3600) -> None:
        """Silences the host at the global node, and waits until the edges have the silence."""
        now = datetime.datetime.now(datetime.UTC)
        status, body = self.ask("g1", "/api/v2/silences", {
            "matchers": [{"name": "host", "value": host, "isRegex": False}], "createdBy": "ann", "comment": now.isoformat(),
            "startsAt": now.isoformat(), "endsAt": (now + datetime.timedelta(seconds=seconds)).isoformat()})
        assert status == 200, body
        wait_for("the silence at both edges", PATIENCE_S,
                 lambda: all(now.isoformat() in str(phones.ask(f"{self.edge_url(SITE, e)}/api/v2/silences")[1]) for e in self.sites[SITE]))

    def close(self) -> None:
        self.stop()
        self.receiver.close()
        self.phones.close()

    def wait_for_standby(self) -> None:
        wait_for("standby", PATIENCE_S,
                 lambda: all(phones.metric(self.edge_url(SITE, e), "tocsin_standby_active") for e in self.sites[SITE]))

    def fire(self, *hosts: str, firing: bool = True, service: str = "db", age_s: int = 0) -> None:
        now = datetime.datetime.now(datetime.UTC)
        alerts = [{"labels": {"alertname": "DiskFull", "severity": "critical", "service": service, "host": host},
                   "startsAt": (now - datetime.timedelta(seconds=age_s)).isoformat(),
                   "endsAt": (now + datetime.timedelta(hours=firing)).isoformat()} for host in hosts]
        for edge in self.sites[SITE]:
            assert self.post_alerts(SITE, edge, alerts) == 200

    def pages(self, status: str = "firing") -> list[Any]:
        return [row["body"] for row in self.receiver.pages() if row["body"]["status"] == status]

    def page(self, number: int) -> Any:
        return wait_for(f"page {number}", PATIENCE_S, lambda: self.pages()[number - 1:])[0]

    def text(self, number: int) -> phones.Page:
        return wait_for(f"text {number}", PATIENCE_S, lambda: self.phones.pages("ann", "sms")[number - 1:])[0]

    def wait_for_incident(self, node: str, service: str = "db", **fields: Any) -> None:
        def has_fields() -> bool:
            incidents = phones.ask(f"{self.url(node)}/api/v1/incidents")[1]["incidents"]
            return fields.items() <= next((i for i in incidents if i.get("detail") == service), {"state": "resolved"}).items()
        wait_for(f"{fields} at {node}", PATIENCE_S, has_fields)

    def acknowledge(self, page: Any, node: str) -> int:
        """Uses the page's link at any node, and returns the HTTP status."""
        path, key = re.findall(r"#/(.*)\?key=(.*)", page["tocsin"]["url"])[0]
        prefix = "" if node in self.globals else "/act"
        return request(f"{self.url(node)}{prefix}/api/v1/{path}/ack", {}, headers={"Tocsin-Key": key}, timeout=60)[0]


def as_yaml(**sections: Any) -> str:
    return "".join(f"{key}: {json.dumps(value)}\n" for key, value in sections.items())


def hosts_of(page: Any) -> set[str]:
    return {alert["labels"]["host"] for alert in page["alerts"] if alert["status"] == "firing"}
