"""One edge and one global node whose databases are kept in stores/, so that the tests need not build the release that wrote them.

usage: stored_site.py VERSION PROGRAMS
Runs the programs of a release, and writes stores/VERSION.tar.xz. The archive has both data directories, a backup of each, and what
the API returned.
"""

import json
import os
import signal
import sys
import tarfile
import tempfile
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "deploy/lib"))

from cluster import Cluster, Receiver, free_port_base, request, wait_for

STORES = Path(__file__).resolve().parent / "stores"
DATA = ("data-fra1-e1", "data-g1")
PATIENCE_S = 120
FOREVER = "2100-01-01T00:00:00Z"
# The archives get older every day, so nothing in them may expire. This retention is 50 years.
RETENTION = "438000h"
GLOBAL_YML = """\
globals: @GLOBALS@
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/pager"}]}]
teams: [{name: root, escalation_policy: default, roles: {primary: pager}}]
escalation_policies: [{name: default, steps: [{notify: [{role: primary}], delay: 1h}]}]
"""
ALERTMANAGER_YML = """\
route: {receiver: team, group_by: [alertname], group_wait: 0s, group_interval: 1s}
receivers: [{name: team, webhook_configs: [{url: "@RECEIVER@/team"}]}]
"""


def select(items: list[dict[str, Any]], *keys: str) -> list[dict[str, Any]]:
    return sorted(({key: item[key] for key in keys if key in item} for item in items), key=json.dumps)


class StoredSite(Cluster):
    def __init__(self, folder: Path, programs: str, has_history: bool = True) -> None:
        super().__init__(folder, programs, free_port_base(10), {"fra1": ["e1"]}, ["g1"])
        self.has_history, self.federation_extra = has_history, "duty: {lease: 10s, heartbeat: 1s}\n"
        self.has_full_disk = ""  # The name of a node.
        self.receiver = Receiver(self.port("receiver"), self.path("rows.jsonl"))
        self.make_pki()
        self.write_configs(GLOBAL_YML, ALERTMANAGER_YML)

    def start(self, name: str, argv: list[str]) -> None:
        super().start(name, argv + [f"--history.retention={RETENTION}"] * self.has_history)

    def wait_ready(self, name: str, seconds: int = 30) -> None:
        if name == self.has_full_disk:  # A global node is not ready while it cannot write.
            wait_for(f"{name} to start", seconds, lambda: request(self.url(name) + "/-/healthy", user=self.edge_user)[0] == 200)
        else:
            super().wait_ready(name, seconds)

    def close(self) -> None:
        self.stop()
        self.receiver.close()

    def fire(self, name: str, severity: str = "critical", count: int = 1, ends: str = FOREVER) -> None:
        assert self.post_alerts("fra1", "e1", [
            {"labels": {"alertname": name, "severity": severity, "n": str(n)}, "annotations": {"summary": f'"{n}" <of> Zürich'},
             "generatorURL": f"http://p/?n={n}&x", "startsAt": "2026-01-01T00:00:00Z", "endsAt": ends} for n in range(count)]) == 200

    def paged(self) -> list[str]:
        return [page["body"]["commonLabels"]["alertname"] for page in self.receiver.pages() if page["body"]["status"] == "firing"]

    def incident(self, title: str) -> Any:
        return next(i for i in self.incidents("g1") if i["title"] == title)

    def state(self) -> dict[str, list[dict[str, Any]]]:
        """Returns the stored state that does not change over time, as both APIs show it."""
        edge = self.edge_url("fra1", "e1")
        incidents = [self.ask("g1", f"/api/v1/incidents/{i['id']}")[1] for i in self.incidents("g1", "?state=open")]
        found = {
            "alerts": select(request(edge + "/api/v2/alerts")[1], "labels", "annotations", "generatorURL", "startsAt", "endsAt"),
            "silences": select(request(edge + "/api/v2/silences")[1], "id", "matchers", "createdBy", "comment", "startsAt", "endsAt"),
            "incidents": select(incidents, "id", "title", "state", "team", "generation", "affected_sites", "opened_at", "acked_by"),
            "members": select([m for i in incidents for m in i["members"]], "site", "node", "fingerprint", "labels", "starts_at"),
            "acks": select([ack for i in incidents for ack in i.get("acks", [])], "user", "at"),
            "timelines": select([entry for i in incidents for entry in i.get("timeline", [])], "at", "what", "who", "text"),
        }
        if self.has_history:
            for name, history in (("edge history", request(edge + "/api/tocsin/v1/history?limit=1000")),
                                  ("global history", self.ask("g1", "/api/v1/history?limit=1000"))):
                found[name] = select(history[1]["lines"], "at_ms", "what", "fp", "incident")
        return {kind: items for kind, items in found.items() if items}  # The API of 0.1.0 lacks some of these.


def populate(c: StoredSite, version: str) -> None:
    silence = {"matchers": [{"name": "alertname", "value": "Silenced", "isRegex": False}], "createdBy": "a", "comment": "b",
               "startsAt": "2020-01-01T00:00:00Z", "endsAt": FOREVER}
    assert request(c.edge_url("fra1", "e1") + "/api/v2/silences", silence)[0] == 200
    c.fire("Warning", "warning", count=20)
    for name in "Silenced", "Triggered", "Acknowledged", "Resolved":
        c.fire(name, count=2)
    wait_for("the pages", PATIENCE_S, lambda: len(set(c.paged())) == 3)
    path = f"/api/v1/incidents/{c.incident('Acknowledged')['id']}"
    assert c.ask("g1", f"{path}/ack", {"comment": "On it"})[0] == 200
    if version != "0.1.0":
        assert c.ask("g1", f"{path}/note", {"comment": "The disk is ordered"})[0] == 200
    if version not in ("0.1.0", "0.2.0"):
        manual = c.ask("g1", "/api/v1/incidents", {"title": "Water leak", "team": "root"})[1]
        wait_for("the page", PATIENCE_S, lambda: "ManualIncident" in c.paged())
        assert c.ask("g1", f"/api/v1/incidents/{manual['id']}/ack", {})[0] == 200
    c.fire("Resolved", count=2, ends=time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()))
    wait_for("the resolve", PATIENCE_S, lambda: c.incident("Resolved")["state"] == "resolved")


def record(version: str, programs: str) -> None:
    with tempfile.TemporaryDirectory() as folder:
        c = StoredSite(Path(folder), programs, has_history=version != "0.1.0")
        try:
            c.start_all()
            populate(c, version)
            c.write("state.json", json.dumps(c.state(), indent=1))
            backups = {data: f"{data}.tar" for data in DATA if version != "0.1.0"}
            for data, backup in backups.items():
                c.tocsinctl("backup", "make", c.path(backup), "--data", c.path(data))
            for name in "fra1/e1", "g1":
                assert c.kill(name, signal.SIGTERM) == 0
        finally:
            c.close()
        with tarfile.open(STORES / f"{version}.tar.xz", "w:xz") as archive:
            for name in *DATA, *backups.values(), "state.json":  # A node creates its secret again, so the directories need none.
                archive.add(os.path.join(folder, name), name, filter=lambda member: None if member.name.endswith(".key") else member)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    record(*sys.argv[1:])
