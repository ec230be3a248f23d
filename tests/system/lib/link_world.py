"""One site and one global node, whose pages and standby pages carry the link as a person receives it."""
import os
from pathlib import Path
from typing import Self

from cluster import Cluster, Receiver, free_port_base, wait_for

SITE = "fra1"
RUNBOOK = "https://wiki.example.org/disk?a=1&b=2"
RECEIVER = """{name: phone, digest: true, request_configs: [{url: "@RECEIVER@/%s", json: {link: "{{ .Incident.URL }}"}}],
      webhook_configs: [{url: "@RECEIVER@/webhook"}]}"""
GLOBAL_YML = f"""\
cluster: {{secret_file: cluster.key}}
receivers:
  - {RECEIVER % "page"}
  - {{name: backup, webhook_configs: [{{url: "@RECEIVER@/backup"}}]}}
users: [{{name: ann, notify: [{{receiver: phone}}]}}, {{name: bob, notify: [{{receiver: backup}}]}}]
teams: [{{name: root, escalation_policy: default}}]
escalation_policies: [{{name: default, steps: [{{notify: [{{user: ann}}], delay: 1h}}, {{notify: [{{user: bob}}], delay: 1h}}]}}]
"""
FEDERATION = f"""\
duty: {{lease: 30s, heartbeat: 1s}}
receivers:
  - {RECEIVER % "standby"}
standby: {{steps: [{{notify: [{{receiver: phone, user: ann}}], delay: 1h}}]}}
"""


class LinkWorld(Cluster):
    def __init__(self, folder: Path) -> None:
        super().__init__(folder, os.environ["PROGRAMS"], free_port_base(10), {SITE: ["e1"]}, ["g1"])
        self.federation_extra, self.edge_user = FEDERATION, "demo:demo"
        self.receiver = Receiver(self.port("receiver"), self.path("pages.jsonl"))

    def start(self, name: str, argv: list[str]) -> None:
        super().start(name, argv if name in self.globals else [*argv, f"--web.external-url={self.url(name)}"])

    def __enter__(self) -> Self:
        self.make_pki()
        self.write_configs(GLOBAL_YML, "route: {receiver: team}\nreceivers: [{name: team}]\n")
        self.start_all()
        return self

    def __exit__(self, *error: object) -> None:
        self.stop()
        self.receiver.close()

    def fire(self, *names: str, summary: str = "The disk is 97% full.", runbook: str = RUNBOOK, ends: str = "", **labels: str) -> None:
        alerts = [{"labels": {"alertname": name, "severity": "critical", **labels},
                   "annotations": {"summary": summary, "runbook_url": runbook}, **({"endsAt": ends} if ends else {})} for name in names]
        assert self.post_alerts(SITE, "e1", alerts) == 200

    def link(self, path: str, part: str) -> str:
        """Waits for a link that contains `part` in a message to /page, /standby or /webhook."""
        def links() -> list[str]:
            bodies = [row["body"] for row in list(self.receiver.rows) if row["path"] == path]
            return [url for url in (body.get("link") or body.get("tocsin", {}).get("url", "") for body in bodies) if part in url]
        return wait_for(f"a link with {part}", 150, links)[0]

    def states(self) -> dict[str, str]:
        return {i["title"]: i["state"] for i in self.incidents("g1")}
