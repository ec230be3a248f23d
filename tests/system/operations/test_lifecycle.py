"""Runs the commands in upgrading.md, lifecycle.md and backup.md of docs/operate against an installation with an open incident. The test
upgrades nodes, rolls one back, moves one, restores backups and retires a site, and checks that none of this pages anyone. The test starts
and stops the daemons in place of systemctl, and replaces apt and rsync with stubs."""

import contextlib
import os
import re
import sqlite3
import subprocess
import textwrap
from typing import Any

from cluster import Cluster, Receiver, free_port_base, wait_for

GUIDES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../docs/operate")
SITES = {"fra1": ["e1", "e2"], "nyc1": ["e1"]}
GLOBALS = ["g1", "g2"]
PREVIOUS_FORMAT = 2
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
silent_after: 20s
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/pager"}]}]
teams: [{name: root, escalation_policy: default, roles: {primary: pager}}]
escalation_policies: [{name: default, steps: [{notify: [{role: primary}], delay: 1h}]}]
"""
ALERTMANAGER_YML = """\
route: {receiver: dc-team, group_by: [alertname], group_wait: 0s, group_interval: 1s}
receivers: [{name: dc-team, webhook_configs: [{url: "@RECEIVER@/dc-team"}]}]
"""
STUBS = """\
rsync() { mkdir -p "$3" && cp -a "$2." "$3"; }
apt() { local args="$*"; test "${args/ --allow-downgrades/}" = "install ./${PROGRAM}_*.deb ./tocsinctl_*.deb"; }
"""


def blocks(guide: str) -> dict[str, list[list[str]]]:
    """Returns the commands in the sh blocks of each section, by heading."""
    with open(os.path.join(GUIDES, guide), encoding="utf-8") as f:
        sections = re.split(r"^###? ", f.read(), flags=re.MULTILINE)[1:]
    return {
        s.split("\n", 1)[0]: [textwrap.dedent(b).splitlines() for b in re.findall(r"```sh\n(.*?) *```", s, re.DOTALL)] for s in sections
    }


class World(Cluster):
    def __init__(self, folder: str) -> None:
        super().__init__(folder, os.environ["PROGRAMS"], free_port_base(30), SITES, GLOBALS)
        self.mesh = True
        self.moved: dict[str, str] = {}  # node -> its data directory after a move
        self.make_pki()
        self.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        self.receiver = Receiver(self.port("receiver"), self.path("pages.jsonl"))

    def state(self, node: str) -> str:
        return self.moved.get(node, f"data-{node.replace('/', '-')}")

    def start(self, name: str, argv: list[str]) -> None:
        super().start(name, [f"--storage.path={self.state(name)}" if a.startswith("--storage.path=") else a for a in argv])

    def systemctl(self, node: str, words: str) -> None:
        if words in ("stop", "disable --now"):
            assert self.kill(node, 15) == 0
            return
        assert words in ("start", "enable --now"), words
        if node in self.globals:
            self.start_global(node)
        else:
            self.start_edge(*node.split("/"))
        self.wait_ready(node)

    def upgrade(self, node: str) -> None:
        """Restarts the node, as its package does. The database gets the previous format number, so that the node keeps a copy."""
        self.systemctl(node, "stop")
        with contextlib.closing(sqlite3.connect(os.path.join(self.path(self.state(node)), "tocsin.db"))) as db:
            db.execute(f"PRAGMA user_version={PREVIOUS_FORMAT}")
        self.systemctl(node, "start")

    def run(self, node: str, lines: list[str]) -> str:
        """Runs the commands as if on the node's machine, and returns the output of the last one."""
        out, program = "", "tocsin-global" if node in self.globals else "tocsin-edge"
        for line in lines:
            line = line.replace("tocsin-edge", program)
            if line.startswith("systemctl "):
                assert line.endswith(" " + program), line
                self.systemctl(node, line.removeprefix("systemctl ").removesuffix(" " + program))
                continue
            here = line.replace(f"NEW:/var/lib/{program}", "new").replace(f"/var/lib/{program}", self.state(node))
            here = here.replace(f"/var/backups/{program}", "backups")
            env = dict(
                self.environment,
                PATH=f"{self.programs}:{os.environ['PATH']}",
                PROGRAM=program,
                TOCSIN_GLOBAL_URL=self.global_url("g1", credentials=True),
            )
            done = subprocess.run(
                ["bash", "-c", STUBS + here], capture_output=True, text=True, timeout=60, cwd=self.folder, env=env, check=False
            )
            assert done.returncode == 0, f"{line}\n{done}"
            out = done.stdout
            if line.startswith("apt install ./"):
                self.upgrade(node)
        return out

    def silent(self, node: str) -> set[str]:
        return {s["site"] for s in self.ask(node, "/api/v1/sites")[1]["sites"] if s["state"] == "silent"}

    def settled(self) -> bool:
        """Returns whether every live site has only reachable edges and a global node with paging duty, as the guides require."""
        rows = [line.split() for line in self.tocsinctl("sites").stdout.splitlines()[1:]]
        return all(row[4] == "true" and row[6] in GLOBALS for row in rows if row[1] == "live") and {
            r[0] for r in rows if r[1] == "live"
        } >= {"fra1"}


def test_documented_commands(tmp_path: Any) -> None:
    w, upgrading, lifecycle = World(str(tmp_path)), blocks("upgrading.md"), blocks("lifecycle.md")
    try:
        w.start_all()
        wait_for("paging duty", 120, w.settled)
        alert = [{"labels": {"alertname": "DiskFull", "severity": "critical"}, "endsAt": "2099-01-01T00:00:00Z"}]
        assert w.post_alerts("nyc1", "e1", alert) == w.post_alerts("fra1", "e1", alert) == 200
        wait_for("the page", 60, w.receiver.pages)

        (upgrade,), (rollback,) = upgrading["Upgrade without Ansible"], upgrading["Roll back an upgrade"]
        for node in [*GLOBALS, "fra1/e1"]:
            assert "fra1" in w.run(node, upgrade)
            wait_for(f"recovery after the upgrade of {node}", 90, w.settled)
        w.run("fra1/e1", rollback)
        wait_for("recovery after the rollback", 90, w.settled)

        leave, arrive = lifecycle["Move a node"]
        w.run("fra1/e2", leave)
        w.moved["fra1/e2"] = "new"
        assert "fra1" in w.run("fra1/e2", arrive)
        wait_for("recovery after the move", 90, w.settled)

        (restore,) = blocks("backup.md")["Restore a backup"]
        os.mkdir(w.path("backups"))
        for node in ("fra1/e1", "g1"):
            w.tocsinctl("backup", w.path("backups"), "--data", w.path(w.state(node)), "--verify")
            assert "fra1" in w.run(node, restore)
            wait_for(f"recovery after the restore of {node}", 90, w.settled)

        announce, stop, revoke, check, retire = lifecycle["Retire a site"]
        w.run("g1", announce)
        w.run("nyc1/e1", stop)
        w.run("g1", revoke)
        for node in GLOBALS:
            wait_for(f"nyc1 to be silent to {node}", 60, lambda n=node: w.silent(n) == {"nyc1"})
        assert re.search(r"^nyc1 +silent ", w.run("g1", check), re.MULTILINE)
        assert "g2: retired site nyc1" in w.run("g1", retire)
        for node in GLOBALS:
            assert [s["site"] for s in w.ask(node, "/api/v1/sites")[1]["sites"]] == ["fra1"]
        assert [i["title"] for i in w.incidents("g1", "?state=open")] == ["DiskFull"]
        assert {p["body"]["groupLabels"]["alertname"] for p in w.receiver.pages()} == {"DiskFull"}
        assert w.tocsinctl("sites", "retire", "nyc1", check=False).returncode == 1
        refused = w.tocsinctl("sites", "retire", "fra1", check=False)
        assert refused.returncode == 1 and "site fra1 is still connected" in refused.stderr
    finally:
        w.stop()
        w.receiver.close()
