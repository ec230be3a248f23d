"""Runs the first play of the Ansible rollout, which needs no hosts, and checks the files that it renders."""
import os
import re
import subprocess
from pathlib import Path

import yaml

ANSIBLE = Path(__file__).resolve().parents[2] / "deploy/ansible"
TOCSINCTL = os.path.abspath(os.path.join(os.environ["PROGRAMS"], "tocsinctl"))
BOB = "  - {name: bob, groups: [sre], contacts: {email: bob@example.org, phone: +4917100}, notify: [{receiver: email}]}\n"


def prepare(directory, *options):
    environment = {**os.environ, "LC_ALL": "C.UTF-8", "XDG_CONFIG_HOME": str(directory / "settings"), "PYTHONDONTWRITEBYTECODE": "1",
                   "ANSIBLE_HOME": str(directory / "ansible"), "ANSIBLE_REMOTE_TMP": str(directory / "ansible")}
    done = subprocess.run(["ansible-playbook", "-i", "inventory.yml", ANSIBLE / "rollout.yml", "--tags", "prepare", "-vvv", "--diff",
                           "-e", f"tocsin_ctl={TOCSINCTL} tocsin_packages=", *options], cwd=directory, env=environment, check=False,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    print(done.stdout)
    return done.returncode, done.stdout


def replace(path, old, new):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


def test_the_example_inventory_renders_valid_files(tmp_path):
    config, rendered = tmp_path / "config", tmp_path / ".rollout/next/files"
    (tmp_path / "inventory.yml").write_text((ANSIBLE / "inventory.yml").read_text())
    status, output = prepare(tmp_path, "--check")
    assert status == 0 and "unlikely to wake anyone" in output
    secrets = [(tmp_path / "secrets" / name).read_text().strip() for name in ("password", "cluster.key", "rollout.token")]
    assert not [secret for secret in [*secrets, "$2y$", "PRIVATE KEY"] if secret in output]

    # With a contact method that wakes people, there are no warnings.
    replace(config / "global/global.yml", "email_configs:", "webhook_configs: [{url: 'https://pager.example.org'}]\n    email_configs:")
    (config / "people.yml").write_text((config / "people.yml").read_text() + BOB)
    for site in ("ams1", "fra1"):
        (config / "sites" / site).mkdir(parents=True)
    (config / "sites/ams1/web.yml").write_text("access: {roles: {people(admins): admin}}\n")
    # Only the files of fra1 name people who do not exist.
    (config / "sites/fra1/federation.yml").write_text((config / "edge/federation.yml").read_text().replace("people(sre)", "carol"))
    (config / "sites/fra1/web.yml").write_text(f"basic_auth_users: {{dave: $2y$10${'e' * 53}}}\n")
    status, output = prepare(tmp_path, "-e", "tocsin_strict=true")
    assert status != 0 and re.search(r"fra1/federation.yml:\d+: .*carol", output) and re.search(r"fra1/web.yml:\d+: .*dave", output)

    subprocess.run([TOCSINCTL, "check-config", "--strict", rendered / "global/global.yml", rendered / "global/web.yml",
                    *rendered.glob("sites/ams1/*.yml")], check=True)
    assert 'members: ["alice", "bob"]' in (rendered / "global/global.yml").read_text()
    assert "phone: +4917100\n" in (rendered / "global/people.yml").read_text()
    federation = yaml.safe_load((rendered / "sites/ams1/federation.yml").read_text())
    assert (federation["site"], federation["peers"], len(federation["uplink"]["globals"])) == ("ams1", {"expected": 2}, 3)
    addresses = {receiver["name"]: receiver["email_configs"][0]["to"] for receiver in federation["receivers"]}
    assert {to["user"]: addresses[to["receiver"]] for to in federation["standby"]["steps"][0]["notify"]} == {
        "alice": "alice@example.org", "bob": "bob@example.org"}
    web = yaml.safe_load((rendered / "sites/ams1/web.yml").read_text())
    assert list(web["basic_auth_users"]) == ["alice"] and web["access"]["roles"] == {"alice": "admin"}
    assert not list(rendered.rglob("ca.key"))
