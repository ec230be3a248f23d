"""Runs the first play of the Ansible rollout, which needs no hosts, and checks the files that it renders."""
import base64
import json
import os
import random
import re
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml
from cluster import wait_for
from hosts import blocks

ANSIBLE = Path(__file__).resolve().parents[2] / "deploy/ansible"
TOCSINCTL = os.path.abspath(os.path.join(os.environ["PROGRAMS"], "tocsinctl"))
# The interpreter of the modules. It needs ansible-core, PyYAML and cryptography.
MODULE_PYTHON = os.environ.get("MODULE_PYTHON", "/usr/bin/python3")
EDGE_HASH = f"$2y$10${'e' * 53}"
BOB = "  - {name: bob, groups: [sre], contacts: {email: bob@example.org, phone: +4917100}, notify: [{receiver: email}]}\n"
ADOPTED = """\
templates: [/etc/tocsin/own/*.tmpl]
route: {receiver: chat}
receivers: [{name: chat, slack_configs: [{api_url: "https://chat.example.org", text: '{{ template "own" . }}'}]}]
"""


def prepare(directory, *options, is_verbose=True):
    environment = {**os.environ, "LC_ALL": "C.UTF-8", "XDG_CONFIG_HOME": str(directory / "settings"), "PYTHONDONTWRITEBYTECODE": "1",
                   "ANSIBLE_HOME": str(directory / "ansible"), "ANSIBLE_REMOTE_TMP": str(directory / "ansible"),
                   "ANSIBLE_CALLBACK_PLUGINS": str(ANSIBLE / "callback_plugins"), "ANSIBLE_VERBOSITY": "3" if is_verbose else "0"}
    done = subprocess.run(["ansible-playbook", "-i", "inventory.yml", ANSIBLE / "rollout.yml", "--tags", "prepare", "--diff",
                           "-e", f"tocsin_ctl={TOCSINCTL} tocsin_packages= ansible_python_interpreter={MODULE_PYTHON}", *options],
                          cwd=directory, env=environment, check=False, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True)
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
    bob = BOB.replace("bob,", f"bob, password_hash: $2y$10${'g' * 52}e,", 1)
    (config / "people.yml").write_text((config / "people.yml").read_text() + bob)
    replace(config / "people.yml", "    password_hash:", f"    edge_password_hash: {EDGE_HASH}\n    password_hash:")
    for site in ("ams1", "fra1"):
        (config / "sites" / site).mkdir(parents=True)
    (config / "sites/ams1/web.yml").write_text("access: {roles: {people(admins): admin}}\n")
    # Only the files of fra1 name people who do not exist.
    (config / "sites/fra1/federation.yml").write_text((config / "edge/federation.yml").read_text().replace("people(admins)", "carol"))
    replace(config / "sites/fra1/federation.yml", "{{ .User.email }}", "carol@example.org")
    (config / "sites/fra1/web.yml").write_text(f"basic_auth_users: {{dave: $2y$10${'e' * 53}}}\n")
    existing = (config / "global/global.yml").read_bytes()
    status, output = prepare(tmp_path, "-e", "tocsin_strict=true")
    assert (config / "global/global.yml").read_bytes() == existing
    assert status != 0 and re.search(r"fra1/federation.yml:\d+: .*carol", output) and re.search(r"fra1/web.yml:\d+: .*dave", output)
    assert "cannot log in at the edges: bob." in " ".join(output.split())

    subprocess.run([TOCSINCTL, "check-config", "--strict", rendered / "global/global.yml", rendered / "global/web.yml",
                    *rendered.glob("sites/ams1/*.yml")], check=True)
    assert 'members: ["alice", "bob"]' in (rendered / "global/global.yml").read_text()
    settings = yaml.safe_load((rendered / "global/global.yml").read_text())
    assert settings["schedules"][0]["layers"][0]["users"] == ["alice"] and "hubs" not in settings
    assert settings["escalation_policies"][0]["steps"][1]["notify"] == [{"team": "members"}]
    assert "phone: +4917100\n" in (rendered / "global/people.yml").read_text()
    federation = yaml.safe_load((rendered / "sites/ams1/federation.yml").read_text())
    assert (federation["site"], federation["peers"], len(federation["uplink"]["globals"])) == ("ams1", {"expected": 2}, 3)
    addresses = {receiver["name"]: receiver["email_configs"][0]["to"] for receiver in federation["receivers"]}
    assert federation["standby"]["steps"][0]["notify"] == [{"receiver": "standby", "schedule": "sre-oncall"}]
    assert addresses["standby"] == "{{ .User.email }}"
    assert {to["user"]: addresses[to["receiver"]] for to in federation["standby"]["steps"][2]["notify"]} == {"alice": "alice@example.org"}
    assert federation["standby"]["steps"][1]["notify"] == [{"receiver": "standby", "roster_user": user} for user in ("alice", "bob")]
    web = yaml.safe_load((rendered / "sites/ams1/web.yml").read_text())
    assert web["basic_auth_users"] == {"alice": EDGE_HASH} and web["access"]["roles"] == {"alice": "admin"}
    assert not list(rendered.rglob("ca.key"))
    assert EDGE_HASH not in "".join(path.read_text() for path in (rendered / "global").iterdir())


@pytest.mark.long
def test_one_variable_makes_a_site_a_hub(tmp_path):
    inventory, rendered = yaml.safe_load((ANSIBLE / "inventory.yml").read_text()), tmp_path / ".rollout/next/files"
    inventory |= yaml.safe_load(blocks("hubs.md", "Use Ansible, Helm or init", "text")[0])
    (tmp_path / "inventory.yml").write_text(yaml.safe_dump(inventory))
    assert prepare(tmp_path)[0] == 0
    settings, federation = (yaml.safe_load((rendered / name).read_text()) for name in ("global/global.yml", "sites/fra1/federation.yml"))
    assert settings["hubs"] == [{"site": "fra1", "reports_for": ["fra1", "ams1", "lon1"]}] and settings["group_wait"] == "65s"
    assert federation["reports_for"] == {"label": "datacenter", "sites": ["fra1", "ams1", "lon1"]}
    assert [monitor["name"] for monitor in federation["heartbeats"] if monitor.get("per_site")] == ["site-watchdog"]

    inventory["tocsin_edge"]["hosts"] = {"e3.fra1.example.org": {"tocsin_site": "fra1"}}
    (tmp_path / "inventory.yml").write_text(yaml.safe_dump(inventory))
    status, output = prepare(tmp_path)
    assert status != 0 and "set the same value for all edges of fra1" in output


@pytest.mark.long
def test_names_groups_and_lists_are_read_as_tocsin_reads_them(tmp_path: Path) -> None:
    config, rendered = tmp_path / "config", tmp_path / ".rollout/next/files"
    (tmp_path / "inventory.yml").write_text("""\
all: {vars: {tocsin_starter: {user: alice, webhook: "https://pager.example.org/"}}}
tocsin_global: {hosts: {g1: {}}}
tocsin_edge: {hosts: {e1: {tocsin_site: 007}}}
""")
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/tocsin_edge.yml").write_text("tocsin_reports_for: {label: shop, sites: [007, 012, no]}\n")
    status, output = prepare(tmp_path, is_verbose=False)
    assert status == 0 and "no file uses" not in output
    assert yaml.safe_load((rendered / "global/global.yml").read_text())["hubs"] == [{"site": "007", "reports_for": ["007", "012", "no"]}]

    people = (config / "people.yml").read_text()
    (config / "people.yml").write_text(people + "  - {name: carol, groups: [Sre], notify: [{receiver: webhook}]}\n"
                                       "  - &dave {name: dave, groups: [sre], removed: No, notify: [{receiver: webhook}]}\n"
                                       "  - {<<: *dave, name: erin, removed: ~}\n")
    replace(config / "global/global.yml", "members: people(sre)", "members:\n    - carol # new\n    - people(sre)\n    - people(admins)")
    replace(config / "global/global.yml", "users: people(admins)", "users: [people(admins), carol]")
    status, output = prepare(tmp_path, is_verbose=False)
    assert status == 0 and f"people.yml:{people.count('\n') + 1}: no file uses people(Sre)" in " ".join(output.split())
    written, result = ((directory / "global/global.yml").read_text() for directory in (config, rendered))
    assert yaml.safe_load(result)["teams"][0]["members"] == ["carol", "alice", "dave", "erin"] and 'users: ["alice", carol]' in result
    assert written.splitlines().index("access:") == result.splitlines().index("access:")


def evaluate(program: str) -> str:
    """Runs code in the scope of tocsin_render, which is much faster than a play."""
    return subprocess.run([MODULE_PYTHON, "-B", "-c", f"from tocsin_render import *\n{program}"], cwd=ANSIBLE / "roles/tocsin/library",
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout


def test_a_group_is_expanded_among_other_names_and_an_unused_one_is_found() -> None:
    people = b"users:\n- &a {name: ann, groups: [ops], removed: no}\n- {<<: *a, name: bo}\n- {name: cy, groups: [Ops]}"
    lists = b"flow: [people(ops), cy, bo]\nblock:\n- cy\n- people(ops)\n"
    output = evaluate(f"people = People({people!r})\nprint(people.expand_lists('', {lists!r}).decode(), people.unused, sep='unused: ')")
    assert yaml.safe_load(output) == {"flow": ["ann", "cy", "bo"], "block": ["cy", "ann", "bo"], "unused": {"Ops": "people.yml:4"}}
    assert output.splitlines()[4].startswith("unused")


def test_a_site_keeps_its_spelling_in_the_inventory(tmp_path: Path) -> None:
    inventory = tmp_path / "inventory.yml"
    program = (f"node = Node('e1', False, 10, 'e1', '', [], {{'sites': [10, False, 3]}})\nrestore_names([node], ['{inventory}'])\n"
               "print(node.site, *node.reports_for['sites'])")
    inventory.write_text("all: {vars: {tocsin_site: 012, tocsin_reports_for: {sites: [012, no, 3]}}}\n")
    assert evaluate(program) == "012 012 no 3\n"
    inventory.write_text(inventory.read_text() + "other: {vars: {tocsin_site: 10}}\n")
    assert "inventory.yml:2: Ansible reads 012 and 10 as the same value" in evaluate(program)


def test_an_error_in_the_people_file_names_its_line() -> None:
    assert "people.yml:3: groups must be a list" in evaluate(r"People(b'users:\n- name: bob\n  groups: sre')")


def paging_settings(settings, federation, routes):
    """Leaves out the nodes and logins, which the role takes from the inventory, and the names of schedules and standby receivers."""
    receivers = {receiver.pop("name"): receiver for receiver in federation.pop("receivers")}
    for step in federation["standby"]["steps"]:
        step["notify"] = [to | {"receiver": receivers[to["receiver"]]} for to in step["notify"]]
    del settings["globals"], federation["uplink"]
    settings["access"].pop("tokens", None)
    return json.loads(json.dumps([settings, federation, routes], default=str).replace("sre-oncall", "sre"))


@pytest.mark.parametrize(("contact", "prefixes", "interval"), [
    ({"email": "alice@example.org", "smtp": "smtp.example.org:587"}, ["+1", 49], "1m15s"),
    pytest.param({"webhook": "https://pager.example.org/"}, [], "5m", marks=pytest.mark.long),
], ids=["email", "webhook"])
def test_the_role_and_init_generate_the_same_configuration(tmp_path, monkeypatch, contact, prefixes, interval):
    monkeypatch.setenv("TZ", "America/Chicago")
    (tmp_path / "inventory.yml").write_text(yaml.safe_dump({
        "all": {"vars": {"tocsin_starter": {"user": "alice", "team_email": "alice@example.org", **contact},
                         "tocsin_phone_prefixes": prefixes, "tocsin_evaluation_interval": interval}},
        "tocsin_global": {"hosts": {"g1": {}}},
        "tocsin_edge": {"hosts": {"e1": {"tocsin_site": "fra1"}, "e2": {"tocsin_site": "ams1"}}}}))
    assert prepare(tmp_path)[0] == 0
    subprocess.run([TOCSINCTL, "init", tmp_path / "init", "--global=g1", "--site=fra1=e1", "--site=ams1=e2", "--user=alice",
                    f"--phone-prefixes={','.join(f'+{int(prefix)}' for prefix in prefixes)}", f"--evaluation-interval={interval}",
                    *(f"--{key}={value}" for key, value in contact.items())], check=True)

    def load(global_node, edge):
        return [yaml.safe_load((tmp_path / name).read_text())
                for name in (f"{global_node}/global.yml", f"{edge}/federation.yml", f"{edge}/alertmanager.yml")]

    role = load(".rollout/next/files/global", ".rollout/next/files/sites/fra1")
    [people] = role[0].pop("user_files")
    role[0] |= yaml.safe_load((tmp_path / ".rollout/next/files/global" / people).read_text())
    assert role[0]["time_zone"] == role[0]["schedules"][0]["time_zone"] == "America/Chicago"
    assert paging_settings(*role) == paging_settings(*load("init/g1", "init/fra1-e1"))


def test_an_invalid_evaluation_interval_creates_no_configuration(tmp_path):
    (tmp_path / "inventory.yml").write_text((ANSIBLE / "inventory.yml").read_text())
    status, output = prepare(tmp_path, "-e", "tocsin_evaluation_interval=60")
    assert status != 0 and "such as 30s or 1m" in output and not (tmp_path / "config").exists()


def bundle(directory, host):
    files = json.loads(base64.b64decode((directory / ".rollout/next/bundles" / host).read_text()))["files"]
    return {name: base64.b64decode(content) for name, content in files.items()}


def check_later_changes(directory, hosts):
    """Makes several unrelated changes together, because each run of Ansible takes seconds."""
    config, rendered = directory / "config", directory / ".rollout/next/files"
    shutil.copytree(rendered / "global", directory / ".rollout/current")
    shutil.copytree(rendered / "sites", directory / ".rollout/current-sites")
    replace(config / "edge/federation.yml", '"critical"', '"critcal"')
    (config / "jobs.yml").unlink()
    (directory / "secrets/trusted").mkdir()
    subprocess.run([TOCSINCTL, "pki", "init", "--dir=secrets/trusted/new", "--trust-domain=tocsin.internal"], cwd=directory, check=True)

    status, output = prepare(directory, "--vault-password-file=vault.password", "--check")
    shown = output[output.index("Show the plan"):]
    assert status != 0 and "does not select a typical alert" in shown
    assert re.search("At fra1: forward changes from .*critical.* to .*critcal", shown) and "No changes to paging" not in shown
    assert '"backups": null' in output and '"renewal": null' in output
    both = b"".join((directory / "secrets" / name / "ca.pem").read_bytes() for name in ("pki", "trusted/new"))
    assert {bundle(directory, host)["/etc/tocsin/ca.pem"] for host in hosts} == {both, (directory / "secrets/trusted.pem").read_bytes()}


def start_node(directory, host):
    """Installs a node's files under another root, and runs the node with their flags at its own loopback address."""
    root, binary = directory / "hosts" / host, "tocsin-global" if host.endswith(".1") else "tocsin-edge"
    for name, content in bundle(directory, host).items():
        (root / name[1:]).parent.mkdir(parents=True, exist_ok=True)
        (root / name[1:]).write_bytes(content.replace(b"/etc/tocsin", bytes(root / "etc/tocsin")))
    flags = re.findall(r'--[^\s"]+', (root / "etc/default" / binary).read_text())
    if binary == "tocsin-global":
        flags += ["--config.file=global.yml", f"--web.listen-address={host}:9193", f"--federation.listen-address={host}:9195"]
    else:
        flags += ["--config.file=alertmanager.yml", f"--web.listen-address={host}:9093"]
    with open(root / "node.log", "w") as log:
        return subprocess.Popen([Path(TOCSINCTL).with_name(binary), *flags], cwd=root / "etc/tocsin", stderr=log)


@pytest.mark.long
def test_encrypted_secrets_are_decrypted_and_the_deployment_is_healthy(tmp_path):
    network = f"127.{random.randrange(1, 255)}.{random.randrange(255)}"
    config, hosts, url = tmp_path / "config", [f"{network}.1", f"{network}.2"], f"http://{network}.3/s3cret\n"
    (tmp_path / "inventory.yml").write_text(yaml.safe_dump({
        "all": {"vars": {"tocsin_starter": {"user": "alice", "webhook": f"http://{network}.3/"}}},
        "tocsin_global": {"hosts": {hosts[0]: {"tocsin_name": "g1"}}},
        "tocsin_edge": {"hosts": {hosts[1]: {"tocsin_name": "e1", "tocsin_site": "fra1"}}}}))
    assert prepare(tmp_path)[0] == 0
    assert yaml.safe_load((config / "jobs.yml").read_text()) == {"renewal": True, "backups": True}
    leaver = f"  - {{name: leaver, groups: [sre, admins], password_hash: {EDGE_HASH}, notify: [{{receiver: webhook}}], removed: true}}\n"
    (config / "people.yml").write_text((config / "people.yml").read_text() + leaver)

    key = (tmp_path / "secrets/cluster.key").read_text()
    replace(config / "global/global.yml", f'url: "http://{network}.3/"', "url_file: /etc/tocsin/pager.url")
    (config / "global/pager.url").write_text(url)
    (tmp_path / "vault.password").write_text("sesame\n")
    subprocess.run(["ansible-vault", "encrypt", "--vault-password-file=vault.password", "config/global/pager.url", "config/people.yml",
                    "secrets/cluster.key"], cwd=tmp_path, check=True, stdin=subprocess.DEVNULL, capture_output=True,
                   env={**os.environ, "LC_ALL": "C.UTF-8", "ANSIBLE_HOME": str(tmp_path / "ansible")})
    inline = config / "edge/inline.yml"
    inline.write_text("url: !vault |\n" + re.sub(r"(?m)^", "  ", (config / "global/pager.url").read_text()))
    status, output = prepare(tmp_path, "--vault-password-file=vault.password")
    assert status != 0 and "inline.yml contains ansible-vault data" in output
    inline.unlink()

    status, output = prepare(tmp_path, "--vault-password-file=vault.password")
    rendered = tmp_path / ".rollout/next/files"
    assert status == 0
    assert ((rendered / "global/pager.url").read_text(), (rendered / "global/cluster.key").read_text()) == (url, key)
    assert [name for host in hosts for name, text in bundle(tmp_path, host).items() if b"leaver" in text] == ["/etc/tocsin/global.yml"]
    assert "s3cret" not in output and base64.b64encode(url.encode()).decode() not in output

    def ctl(command):
        return subprocess.run([TOCSINCTL, *shlex.split(command)], env={"XDG_CONFIG_HOME": str(tmp_path / "settings")},
                              capture_output=True, text=True, check=False).stdout

    processes = [start_node(tmp_path, host) for host in hosts]
    try:
        wait_for("the warning", 90, lambda: "Heartbeat watchdog has never been received at site fra1" in ctl("status"))
        ctl("alert add alertname=Watchdog")
        wait_for("the roster", 60, lambda: re.search(r"sre-oncall +alice +standby +immediately", ctl("standby show")))
        ctl("maintenance add site=fra1 --duration=2h --comment=upgrade")
        wait_for("the silence at the edge", 60, lambda: "upgrade" in ctl("silence query"))
        wait_for("a healthy status", 90, lambda: re.match(r"(?s)OK: .*at 1 of 1 sites.*maintenance window for site fra1", ctl("status")))
        check_later_changes(tmp_path, hosts)
    finally:
        for process in processes:
            process.terminate()
            process.wait()


def running(flags, **files):
    files = {"alertmanager.yml": ADOPTED, "own/a.tmpl": '{{ define "own" }}s3cret{{ end }}'} | files
    return {"flags": flags, "files": {name: base64.b64encode(text.encode()).decode() for name, text in files.items()}}


def take_over(directory, hosts):
    """Runs the first play as if tocsin_inspect had found these hosts."""
    status, output = prepare(directory, "-e", f"tocsin_running={base64.b64encode(json.dumps(hosts).encode()).decode()}")
    assert "s3cret" not in output
    return status, " ".join(output.split())


def test_running_files_and_flags_are_adopted(tmp_path):
    e1, e2, config = "e1.fra1.example.org", "e2.fra1.example.org", tmp_path / "config"
    shutil.copy(ANSIBLE / "inventory.yml", tmp_path)
    status, output = take_over(tmp_path, {e1: running(["--cluster.peer=e1.ams1.example.org:9094"])})
    assert status != 0 and "form one cluster, but have different sites" in output
    status, output = take_over(tmp_path, {e1: running([]), e2: running([], **{"own/a.tmpl": ""})})
    assert status != 0 and "different versions of own/a.tmpl" in output and not (config / "sites").exists()

    (config / "flags").mkdir()
    (config / "flags" / e1).write_text("--from-a-failed-attempt\n")
    own = ["--web.external-url=https://alerts.example.org/am", "--cluster.listen-address=:7000", "--cluster.peer=old.example.org:9094"]
    status, output = take_over(tmp_path, {e1: running([*own, f"--cluster.peer={e2}:9094"]),
                                          e2: running(["--cluster.listen-address=", r"--web.cors.origin=https://a\.org"])})
    assert status == 0 and "not defined" not in output and (config / "flags" / e1).read_text().split() == own
    assert bundle(tmp_path, e2)["/etc/tocsin/alertmanager.yml"].decode() == ADOPTED
    assert "/etc/tocsin/own/a.tmpl" in bundle(tmp_path, e2).keys() - bundle(tmp_path, "e1.ams1.example.org").keys()
    first, second = (re.findall(r'--[^\s"]+', bundle(tmp_path, host)["/etc/default/tocsin-edge"].decode()) for host in (e1, e2))
    assert first == ["--federation.config=/etc/tocsin/federation.yml", "--cluster.peer-name=e1", f"--cluster.peer={e1}:7000",
                     f"--cluster.peer={e2}:9094", *own]
    assert f"--cluster.peer={e1}:7000" in second and "--cluster.listen-address=" not in second
    assert r"--web.cors.origin=https://a\\\\.org" in second

    replace(config / "sites/fra1/alertmanager.yml", "receiver: chat", "receiver: chat, group_wait: 1s")
    status, output = take_over(tmp_path, {e2: running([])})
    assert status != 0 and "config/sites/fra1 have different versions of alertmanager.yml" in output


@pytest.mark.long
def test_a_misspelled_route_stops_the_rollout_unless_the_operator_overrides_that(tmp_path):
    shutil.copy(ANSIBLE / "inventory.yml", tmp_path)
    shutil.copy(ANSIBLE / "ansible.cfg", tmp_path)
    assert prepare(tmp_path)[0] == 0
    replace(tmp_path / "config/edge/federation.yml", """matchers: ['severity="critical"']""", "receivers: [pager]")
    replace(tmp_path / "config/edge/alertmanager.yml", "paged-by-global-tier", "pager")
    replace(tmp_path / "config/edge/alertmanager.yml", 'severity="critical"', 'severity="critcal"')
    status, output = prepare(tmp_path, is_verbose=False)
    assert status != 0 and re.search("critcal.*may page no one\nNo node was changed", output) and len(output.splitlines()) < 25
    assert prepare(tmp_path, "-e", "tocsin_check_forwarding=false")[0] == 0


def run_module(name, arguments, **environment):
    done = subprocess.run([MODULE_PYTHON, "-B", ANSIBLE / f"roles/tocsin/library/{name}.py"], env=os.environ | environment, check=True,
                          input=json.dumps({"ANSIBLE_MODULE_ARGS": arguments}), capture_output=True, text=True)
    return json.loads(done.stdout)


@pytest.mark.parametrize(("check", "earlier", "runs"), [("On call", [], 1), ("Edges", ["Edges"], 1), ("Edges", ["On call"], 2)])
def test_the_rollout_waits_only_for_a_warning_that_it_can_have_caused(check, earlier, runs):
    text = f"WARNING: Paging needs attention.\n\nCHECK  STATE  DETAILS\nGlobal nodes  ok  1 of 1 up\n{check}  warning  1 problem"
    result = run_module("tocsin_status", {"command": ["sh", "-c", 'echo "$0"; exit 1', text], "options": [], "attempts": 2,
                                          "earlier_problems": earlier})
    assert (result["runs"], result["summary"]) == (runs, ["WARNING: Paging needs attention."])


@pytest.mark.parametrize(("other", "status"), [("WARNING", 0), ("CRITICAL", 2)])
def test_a_global_tier_needs_no_edges_while_all_hosts_run_alertmanager(other, status):
    text = f"CRITICAL: Pages may be missed.\n\nCRITICAL: No edge has connected to the global tier.\n  Next: Start them.\n{other}: Other."
    result = run_module("tocsin_status", {"command": ["sh", "-c", 'echo "$0"; exit 2', text], "options": [], "allow_no_edges": True})
    assert (result["exit_status"], result["summary"]) == (status, ["The global tier has no edges.", f"{other}: Other."])


@pytest.mark.parametrize(("state", "last_command"), [("activating", "restart"), ("inactive", "stop")])
def test_a_failed_rollout_does_not_stop_a_node_that_was_trying_to_start(tmp_path: Path, state: str, last_command: str) -> None:
    (tmp_path / "systemctl").write_text(f'#!/bin/sh\necho "$1" >{tmp_path}/last; echo {state}; exit 3\n')
    (tmp_path / "systemctl").chmod(0o755)
    arguments = {"service": "tocsin-edge", "address": "", "bundle": base64.b64encode(b'{"token": "", "files": {}}').decode()}
    program = "import tocsin_node as node; node.install = node.read = lambda _: None; node.Service.log = lambda *_: []; node.main()"
    done = subprocess.run([MODULE_PYTHON, "-B", "-c", program], cwd=ANSIBLE / "roles/tocsin/library", check=False, capture_output=True,
                          input=json.dumps({"ANSIBLE_MODULE_ARGS": arguments}), text=True,
                          env=os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}"})
    assert "The previous files were restored" in done.stdout and (tmp_path / "last").read_text().strip() == last_command


def test_the_files_and_flags_of_a_running_service_are_read(tmp_path):
    """A shell that waits for input stands in for Alertmanager, and a script for systemctl."""
    config = f"templates: [own/*.tmpl, '{tmp_path}/far/*.tmpl']\nglobal: {{slack_api_url_file: {tmp_path}/etc/url}}\n"
    for name, text in {"etc/am.yml": config, "etc/own/a.tmpl": "a", "etc/url": "url", "etc/unrelated": "", "far/b.tmpl": "b"}.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    flags = ["--data.retention", "200h", f"--config.file={tmp_path}/etc/am.yml", "--storage.path", "/data", "--log.level=warn",
             "--web.external-url=http://localhost:9093/"]
    with subprocess.Popen(["alertmanager", "-s", "--", *flags], executable="sh", stdin=subprocess.PIPE) as service:
        (tmp_path / "systemctl").write_text(f'#!/bin/sh\ncase $* in show*) echo {service.pid} ;; *" alertmanager") ;; *) exit 3 ;; esac\n')
        (tmp_path / "systemctl").chmod(0o755)
        script = (ANSIBLE / "roles/tocsin/files/tocsin-takeover").read_text()
        kept, found = (run_module("tocsin_inspect", {"script": script, "takeover": takeover, "overwrite": False},
                                  PATH=f"{tmp_path}:{os.environ['PATH']}") for takeover in (False, True))
    assert kept["keeps_alertmanager"] and "copy_of_host" not in kept and found["replaces"] == "alertmanager"
    assert found["copy_of_host"]["flags"] == ["-s", "--", "--data.retention=200h", "--log.level=warn"]
    assert {name: base64.b64decode(content).decode() for name, content in found["copy_of_host"]["files"].items()} == {
        "alertmanager.yml": f"templates: [own/*.tmpl, '/etc/tocsin/templates{tmp_path}/far/*.tmpl']\n"
                            "global: {slack_api_url_file: /etc/tocsin/url}\n",
        "own/a.tmpl": "a", "url": "url", f"templates{tmp_path}/far/b.tmpl": "b"}
