"""A hierarchy of the previous release is upgraded node by node while alerts fire. No one is paged or notified twice, and silences,
acknowledgements and notes reach the nodes of both versions."""

import os
import signal
import time
from collections import Counter
from pathlib import Path

from cluster import Cluster, Receiver, free_port_base, request, wait_for
from released import Release

NEW = os.environ["PROGRAMS"]
SITES = {"fra1": ["e1", "e2"], "ams1": ["e1"]}
ORDER = ["fra1/e1", "g1", "fra1/e2", "g2"]
PATIENCE_S = 120
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/pager"}]}]
teams: [{name: root, escalation_policy: default, roles: {primary: pager}}]
escalation_policies: [{name: default, steps: [{notify: [{role: primary}], delay: 1h}]}]
"""
ALERTMANAGER_YML = """\
global: {resolve_timeout: 1h}
route: {receiver: team, group_by: [alertname], group_wait: 0s, group_interval: 1s, repeat_interval: 4h}
receivers: [{name: team, webhook_configs: [{url: "@RECEIVER@/team"}]}]
"""


class Mixed(Cluster):
    """Nodes run the released programs until they are upgraded, and again after a rollback."""

    def __init__(self, folder: Path, release: Release) -> None:
        super().__init__(folder, NEW, free_port_base(40), SITES, ["g1", "g2"])
        self.release, self.mesh, self.upgraded = release, True, set[str]()
        self.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"

    def start(self, name: str, argv: list[str]) -> None:
        folder = NEW if name in self.upgraded else self.release.programs
        super().start(name, [os.path.join(folder, os.path.basename(argv[0])), *argv[1:]])

    def change_version(self, name: str) -> None:
        """Upgrades the node, or rolls it back if it is upgraded."""
        assert self.kill(name, signal.SIGTERM) == 0
        if name in self.upgraded:
            self.release.roll_back(Path(self.path("data-" + name.replace("/", "-"))))
        self.upgraded ^= {name}
        if name in self.globals:
            self.start_global(name)
        else:
            self.start_edge(*name.split("/"))
        self.wait_ready(name, PATIENCE_S)

    def fire(self, site: str, alert: str, firing: bool = True) -> None:
        """At all edges of the site, as its Prometheus does."""
        at = time.time() + (3600 if firing else -1)
        body = [{"labels": {"alertname": alert, "severity": "critical"}, "endsAt": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(at))}]
        for node in self.sites[site]:
            wait_for(f"{site}/{node} to take {alert}", PATIENCE_S, lambda node=node: self.post_alerts(site, node, body) == 200)

    def silence(self, site: str, node: str, alert: str) -> None:
        body = {"matchers": [{"name": "alertname", "value": alert, "isRegex": False}], "createdBy": "a", "comment": "b",
                "startsAt": "2020-01-01T00:00:00Z", "endsAt": "2100-01-01T00:00:00Z"}
        assert request(self.edge_url(site, node) + "/api/v2/silences", body)[0] == 200

    def states(self, node: str) -> dict[str, str]:
        return {i["title"]: i["state"] for i in self.incidents(node)}

    def knows(self, node: str, incidents: set[str], acked: set[str]) -> bool:
        states = self.states(node)
        return set(states) >= incidents and all(states[i] == "acknowledged" for i in acked)


def test_upgraded_one_by_one(tmp_path: Path, release: Release) -> None:
    c = Mixed(tmp_path, release)
    receiver = Receiver(c.port("receiver"), c.path("rows.jsonl"))

    def said(path: str, status: str = "firing") -> Counter[str]:
        return Counter(r["body"]["groupLabels"]["alertname"] for r in receiver.rows
                       if r["path"] == path and r["body"]["status"] == status)

    c.make_pki()
    c.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
    try:
        c.start_all()
        c.silence("fra1", "e1", "Muted")
        wait_for("the silence at the other edge", PATIENCE_S, lambda: request(c.edge_url("fra1", "e2") + "/api/v2/silences")[1])
        expected, acked, notes = set[str](), set[str](), list[tuple[str, str]]()
        for step, name in enumerate(["", *ORDER]):
            if name:
                c.change_version(name)
            for site in SITES:
                c.fire(site, f"{site}-{step}")
                expected.add(f"{site}-{step}")
            c.fire("fra1", "Muted")
            wait_for(f"all to be paged after {name}", PATIENCE_S, lambda: set(said("/pager")) >= expected)
            wait_for(f"the teams to be notified after {name}", PATIENCE_S, lambda: set(said("/team")) >= expected)
            for node in c.globals:
                wait_for(f"{node} to have all, and the acks, after {name}", PATIENCE_S, lambda node=node: c.knows(node, expected, acked))
            taker = c.globals[step % 2]
            ack = next(i["id"] for i in c.incidents(taker) if i["title"] == f"fra1-{step}")
            assert c.ask(taker, f"/api/v1/incidents/{ack}/ack", {})[0] in (200, 202)
            acked.add(f"fra1-{step}")
            for node in c.globals:
                note = f"{node} {step}"
                assert c.ask(node, f"/api/v1/incidents/{ack}/note", {"comment": note})[0] in (200, 202)
                notes.append((ack, note))
        for node in c.globals:
            wait_for(f"{node} to have the notes", PATIENCE_S,
                     lambda node=node: all(note in str(c.ask(node, f"/api/v1/incidents/{i}")[1]) for i, note in notes))
        c.fire("fra1", "fra1-0", firing=False)
        wait_for("the end", PATIENCE_S, lambda: said("/team", "resolved")["fra1-0"])
        wait_for("the end at the global tier", PATIENCE_S,
                 lambda: all(c.states(n).get("fra1-0", "resolved") == "resolved" for n in c.globals))
        assert said("/pager") == Counter(expected)
        assert said("/team") == Counter(expected)
    finally:
        c.stop()
        receiver.close()
