"""The real binaries report configuration files that differ between global nodes or between edges."""

import json
import os
import shutil
from pathlib import Path

from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, request, wait_for

PATIENCE_S = 90
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers: [{name: hook, webhook_configs: [{url: "@RECEIVER@/hook"}]}]
escalation_policies: [{name: top, steps: [{notify: [{receiver: hook}], delay: 1h}]}]
teams: [{name: root, escalation_policy: top}]
templates: ["*.tmpl"]
"""
ANN = "users: [{name: ann, notify: [{receiver: hook}]}]\n"
ALERTMANAGER_YML = 'route: {receiver: none}\nreceivers: [{name: none}]\ntemplates: ["*.tmpl"]\n'
EDGES = ["fra1/e1", "fra1/e2"]


class Installation(Cluster):
    """Three global nodes and two edges, which each have their own configuration directory."""

    def __init__(self, directory):
        super().__init__(directory, os.environ["PROGRAMS"], free_port_base(24), {"fra1": ["e1", "e2"]}, ["g1", "g2", "g3"])
        self.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
        self.edge_user = f"{USER}:{PASSWORD}"
        self.receiver = Receiver(self.port("receiver"), self.path("pages.jsonl"))
        self.make_pki()
        self.write_configs(GLOBAL_YML + ANN, ALERTMANAGER_YML)
        for node in self.globals + EDGES:
            self.file(node, "").mkdir(parents=True)
            for name in ("global.yml", "cluster.key", "alertmanager.yml", "web.yml"):
                shutil.copy(self.path(name), self.file(node, name))

    def file(self, node, name):
        return Path(self.path("etc", node, name))

    def start(self, name, argv):
        super().start(name, [a.replace("config.file=", f"config.file=etc/{name}/") for a in argv])

    def change(self, node, path, edit):
        path.write_text(edit(path.read_text() if path.exists() else ""))
        assert request(self.url(node) + "/-/reload", {}, self.edge_user)[0] == 200

    def config_files(self, *args):
        return self.tocsinctl("config", "files", "--global.url", self.global_url("g3", credentials=True), *args, check=False)

    def wait_for_differences(self, expected):
        def matches():
            found = [f for f in json.loads(self.config_files("-o", "json").stdout) if f.get("kind") in ("difference", "not_compared")]
            return {(f["name"], f.get("site"), f.get("description")) for f in found} == expected
        wait_for(f"the differences {expected}", PATIENCE_S, matches)


def test_differences_are_reported_until_the_nodes_agree(tmp_path):
    c = Installation(tmp_path)
    try:
        c.start_all()
        wait_for("paging duty", PATIENCE_S, lambda: c.duty_holder("fra1"))
        c.change("fra1/e2", c.file("fra1/e2", "alertmanager.yml"), lambda text: "# Only a comment.\n" + text)
        for node in ("g1", "g2"):
            c.change(node, c.file(node, "global.yml"), lambda text: text.replace(ANN, ""))
        expected = {("global.yml", None, "g3 differs from g1, g2")}
        c.wait_for_differences(expected)
        done = c.config_files()
        assert done.returncode == 2 and "Different global.yml (global tier): g3 differs from g1, g2\n" in done.stdout
        metrics = c.ask("g3", "/metrics")[1]
        assert 'tocsin_global_config_difference_info{file="global.yml",group="",nodes="g3 differs from g1, g2",site=""} 1\n' in metrics

        c.change("g3", c.file("g3", "global.yml"), lambda text: text.replace(ANN, ""))
        c.wait_for_differences(set())
        assert c.config_files().returncode == 0

        for node in ("g2", "fra1/e2"):
            c.change(node, c.file(node, "web.yml"), lambda text: text + f"  bob: {text.split()[-1]}\n")
            c.change(node, c.file(node, "a.tmpl"), lambda _: '{{ define "a" }}a{{ end }}')
        c.change("fra1/e2", c.file("fra1/e2", "alertmanager.yml"), lambda text: text + "global: {resolve_timeout: 1m}\n")
        c.change("fra1/e2", Path(c.path("fra1-e2.yml")), lambda text: text + "forward: {matchers: [severity=page]}\n")
        c.wait_for_differences({(name, None, "g2 differs from g1, g3") for name in ("logins", "templates")} | {
            (name, "fra1", "e1 differs from e2") for name in ("alertmanager.yml", "federation.yml", "logins", "templates")})

        done = c.config_files("--alertmanager.url", c.edge_url("fra1", "e1"))
        assert done.returncode == 1 and "not both" in done.stderr
    finally:
        c.stop()
