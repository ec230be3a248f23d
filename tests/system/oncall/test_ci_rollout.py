"""Runs the rollout script of the example repository against two global nodes, whose checkouts are local directories."""
import hashlib
import os
import shutil
import subprocess
from pathlib import Path

import yaml
from cluster import USER, Cluster, free_port_base

EXAMPLE = Path(__file__).resolve().parents[3] / "deploy/examples/config-repository"
TOKEN = "tocsin_t_rollout"
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers: [{name: hook, webhook_configs: [{url: "@RECEIVER@/{{ .User.name }}"}]}]
user_files: [users/*.yml]
teams: [{name: root, escalation_policy: default, members: [USER]}]
escalation_policies: [{name: default, steps: [{notify: [{user: USER}], delay: 10m}]}]
access:
  grants: [{role: admin, team: root, users: [USER]}]
  tokens: [{name: rollout, role: admin, expires: never, hash: "sha256:HASH"}]
""".replace("USER", USER).replace("HASH", hashlib.sha256(TOKEN.encode()).hexdigest())


class Checkouts(Cluster):
    def start(self, name, argv):
        super().start(name, [word.replace("=global.yml", f"={name}/global.yml") for word in argv])


def test_a_merged_change_reaches_each_node_and_a_rejected_one_is_undone(tmp_path):
    c = Checkouts(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {}, ["g1", "g2"])
    c.make_pki()
    c.write_configs(GLOBAL_YML, "")
    repository = tmp_path / "repository"
    (repository / "users").mkdir(parents=True)
    shutil.copy(tmp_path / "global.yml", repository)

    def git(*args):
        subprocess.run(["git", "-c", "user.name=ann", "-c", "user.email=ann@example.org", *args], cwd=repository, check=True)

    def add_user(name):
        (repository / f"users/{name}.yml").write_text(f"users: [{{name: {name}, notify: [{{receiver: hook}}]}}]\n")
        git("add", ".")
        git("commit", "-m", f"Add {name}")

    def roll_out():
        environment = os.environ | {"PATH": f"{c.programs}:{os.environ['PATH']}", "TOCSIN_TOKEN": TOKEN}
        nodes = [word for node in c.globals for word in (c.path(node), c.url(node))]
        return subprocess.run([EXAMPLE / "ci/rollout", *nodes], cwd=repository, env=environment, check=False).returncode

    def nodes_with(user):
        return [node for node in c.globals if user in c.ask(node, "/api/v1/targets")[1]["users"]]

    git("init", "-b", "main")
    add_user(USER)
    try:
        for node in c.globals:
            git("clone", "-c", "receive.denyCurrentBranch=updateInstead", ".", c.path(node))
            shutil.copy(c.path("cluster.key"), c.path(node))
            c.start_global(node)
            c.wait_ready(node)
        add_user("bob")
        assert roll_out() == 0 and nodes_with("bob") == c.globals

        os.remove(c.path("g1/cluster.key"))
        add_user("cat")
        assert roll_out() != 0 and nodes_with("cat") == []
        assert list(tmp_path.glob("g?/users/cat.yml")) == []
    finally:
        c.stop()


def test_the_workflow_updates_every_configured_node():
    steps = yaml.safe_load((EXAMPLE / ".github/workflows/rollout.yml").read_text())["jobs"]["rollout"]["steps"]
    nodes = yaml.safe_load((EXAMPLE / "global.yml").read_text())["globals"]
    assert steps[1]["run"].split()[::2] == ["ci/rollout", *(node["url"] for node in nodes)]
