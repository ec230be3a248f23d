"""Three global nodes and the site fra1, with eight teams. Each team pages the user TEAM-oncall, and then the user backup."""
from __future__ import annotations

import contextlib
import json
import os
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from cluster import Cluster, Receiver, free_port_base, wait_for

TEAMS = ("network", "database", "storage", "search", "payments", "checkout", "mail", "platform")
PATIENCE_S = 180
CAUSE, ALARM = "SwitchDown", "TocsinOutageAcrossTeams"


def global_yml(**settings: object) -> str:
    steps = [{"notify": [{"role": "primary"}], "delay": "2h"}, {"notify": [{"user": "backup"}], "delay": "1h"}]
    return "globals: @GLOBALS@\n" + "".join(f"{key}: {json.dumps(value)}\n" for key, value in {
        "cluster": {"secret_file": "cluster.key"}, "outage_alarm": {"enabled": True},
        "receivers": [{"name": "push", "digest": False, "webhook_configs": [
            {"url": "@RECEIVER@/{{ .User.name }}", "send_acknowledged": True, "send_resolved": False}]}],
        "users": [{"name": name, "notify": [{"receiver": "push"}]} for name in ("backup", *(f"{t}-oncall" for t in ("root", *TEAMS)))],
        "escalation_policies": [{"name": "default", "steps": steps}],
        "teams": [{"name": "root", "escalation_policy": "default", "roles": {"primary": "root-oncall"}},
                  *({"name": t, "owns": [f'team="{t}"'], "roles": {"primary": f"{t}-oncall"}} for t in TEAMS)],
        **settings}.items())


def outage(symptoms: int) -> dict[str, str]:
    """Returns the team of each alert name."""
    return {CAUSE: "network"} | {f"Unreachable{n}": TEAMS[n % len(TEAMS)] for n in range(1, symptoms + 1)}


def from_now(seconds: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + seconds))


class Company(Cluster):
    def __init__(self, folder: str, programs: str, edge_programs: str, nodes: Sequence[str] = ("g1", "g2", "g3")) -> None:
        super().__init__(folder, programs, free_port_base(20), {"fra1": ["e1"]}, list(nodes))
        self.edge_programs = edge_programs
        self.starts: dict[str, str] = {}  # By host.
        self.receiver = Receiver(self.port("receiver"), self.path("messages.jsonl"))

    def program(self, name: str) -> str:
        return os.path.join(self.edge_programs, name) if name == "tocsin-edge" and self.edge_programs else super().program(name)

    def fire(self, alerts: dict[str, str], host: str = "host1", lasts_s: int = 3600) -> None:
        start, end = self.starts.setdefault(host, from_now(0)), from_now(lasts_s)
        assert self.post_alerts("fra1", "e1", [
            {"labels": {"alertname": name, "team": team, "severity": "critical", "instance": host}, "startsAt": start, "endsAt": end}
            for name, team in alerts.items()]) == 200

    def pages(self, title: str = "") -> list[dict[str, Any]]:
        """A busy node may repeat a page with a mark, so this drops such copies as a real receiver does."""
        pages = [p for p in self.receiver.pages()
                 if p["body"]["tocsin"]["event"] == "page" and title in ("", p["body"]["commonLabels"]["alertname"])]
        return list({p["body"]["tocsin"]["dedup_key"]: p for p in pages}.values())

    def shorten_first_step(self) -> None:
        """Makes the backup's page overdue for each incident that is older than a minute and still escalates."""
        with open(self.path("global.yml"), encoding="utf-8") as f:
            text = f.read()
        self.write("global.yml", text.replace('"2h"', '"1m"'))
        for node in self.globals:
            wait_for(f"the reload of {node}", PATIENCE_S, lambda node=node: self.ask(node, "/-/reload", {})[0] == 200)

    def until_all_nodes(self, what: str, condition: Callable[[dict[str, dict[str, Any]]], object]) -> None:
        """Waits until the incidents of each node, by title, meet the condition."""
        wait_for(what, PATIENCE_S, lambda: all((found := self.by_title(node)) and condition(found) for node in self.globals), every=0.5)

    def updated(self, text: str) -> list[str]:
        """Returns the recipient of each update that has the text."""
        return sorted(r["path"][1:] for r in list(self.receiver.rows)
                      if r["body"]["notification_reason"] == "update" and text in r["body"]["commonAnnotations"]["summary"])

    def by_title(self, node: str = "g1") -> dict[str, dict[str, Any]]:
        return {i["title"]: i for i in self.incidents(node, "?limit=1000")}

    def page_for(self, alerts: dict[str, str]) -> None:
        self.fire(alerts)
        wait_for("the pages", PATIENCE_S, lambda: {p["body"]["commonLabels"]["alertname"] for p in self.pages()} >= {ALARM, *alerts})
        self.until_all_nodes("the incidents", lambda found: set(found) >= {ALARM, *alerts})


@contextlib.contextmanager
def running(folder: str, programs: str, edge_programs: str = "", federation: str = "", **settings: object) -> Iterator[Company]:
    c = Company(folder, programs, edge_programs)
    try:
        c.federation_extra = federation
        c.make_pki()
        c.write_configs(global_yml(**settings), "route: {receiver: none}\nreceivers: [{name: none}]\n")
        c.start_all()
        wait_for("paging duty", PATIENCE_S, lambda: c.duty_holder("fra1"))
        yield c
    finally:
        c.stop()
        c.receiver.close()
