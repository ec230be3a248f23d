"""Edits while a global node runs a release that ignores them."""
import os
import signal
from pathlib import Path

import pytest
from cluster import USER, Cluster, free_port_base, wait_for
from released import Release

NEW = os.environ["PROGRAMS"]
PATIENCE_S = 60
SETTING = "/api/v1/edits/user/ann/time_zone"
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers: [{name: hook, webhook_configs: [{url: "@RECEIVER@/hook"}]}]
users: [{name: ann, notify: [{receiver: hook}]}]
teams: [{name: root, escalation_policy: default}]
escalation_policies: [{name: default, steps: [{notify: [{user: ann}], delay: 1h}]}]
access: {accounts: [USER], grants: [{role: admin, team: root, users: [USER]}]}
""".replace("USER", USER)


def test_an_older_node_blocks_saving_and_keeps_its_stored_edits(tmp_path: Path, release: Release) -> None:
    if release.version != "0.4.1":
        pytest.skip("0.4.1 is the latest release without edits")
    c = Cluster(tmp_path, NEW, free_port_base(10), {}, ["g1", "g2"])
    c.make_pki()
    c.write_configs(GLOBAL_YML, "")
    text = (tmp_path / "global.yml").read_text()

    def start(node: str, programs: str) -> None:
        if node in c.processes:
            assert c.kill(node, signal.SIGTERM) == 0
        c.programs = programs
        c.write("global.yml", text + "editing: {users: true}\n" * (programs == NEW))
        c.start_global(node)
        c.wait_ready(node)

    def save() -> tuple[int, object]:
        return c.ask("g1", SETTING, {"value": "Asia/Tokyo"}, "PUT")

    try:
        start("g1", NEW)
        start("g2", release.programs)
        wait_for("the rejection", PATIENCE_S, lambda: "g2 runs a release that ignores edits" in str(save()))
        start("g2", NEW)
        wait_for("the edit", PATIENCE_S, lambda: save()[0] == 200)
        start("g2", release.programs)
        wait_for("the finding", PATIENCE_S, lambda: "ignores edits" in str(c.ask("g1", "/api/v1/status")), every=1)
        assert save()[0] == 409
        c.kill("g1")
        start("g2", NEW)
        assert c.ask("g2", SETTING)[1]["value"] == "Asia/Tokyo"
    finally:
        c.stop()
