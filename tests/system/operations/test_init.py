"""tocsinctl init: the setups that it generates really page, and invalid input leaves nothing behind."""

import json
import os
import pty
import random
import re
import shlex
import socket
import subprocess
import textwrap
from pathlib import Path

import pytest
import yaml
from cluster import Receiver, free_port_base, request, wait_for

PROGRAMS = os.environ["PROGRAMS"]
TOCSINCTL = os.environ["TOCSINCTL"]
ROOT = Path(__file__).parents[3]


def run(*command, status=0, **options):
    done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False, **options)
    assert done.returncode == status, done
    return done.stdout + done.stderr


def init(directory, *args, status=0):
    return run(TOCSINCTL, "init", directory, *args, status=status, stdin=subprocess.DEVNULL)


def load(path):
    return yaml.safe_load(path.read_text())


def check_nodes(setup, *flags):
    nodes = [d for d in setup.iterdir() if (d / "global.yml").exists() or (d / "federation.yml").exists()]
    assert len(nodes) >= 2
    for node in nodes:
        run(TOCSINCTL, "check-config", *flags, *node.glob("*.yml"))


def explain(setup, *args):
    return subprocess.run([setup / "tocsinctl", "explain", *args], capture_output=True, text=True, check=False).stdout


def pages(receiver):
    return [row for row in receiver.rows if "tocsin" in row["body"] and row["body"]["status"] == "firing"]


@pytest.mark.parametrize(("local", "zone"), [("Australia/Sydney", "Australia/Sydney"), ("Etc/UTC", "UTC"), ("JST-9", "UTC")])
def test_a_new_setup_uses_the_local_time_zone(tmp_path, monkeypatch, local, zone):
    monkeypatch.setenv("TZ", local)
    init(tmp_path / "setup")
    [config] = map(load, (tmp_path / "setup").glob("*/global.yml"))
    assert config.get("time_zone", "UTC") == config["schedules"][0]["time_zone"] == zone


def test_two_sites_on_one_machine_share_an_incident(tmp_path):
    setup, base = tmp_path / "it's a $(setup)", free_port_base(6)
    receiver = Receiver(base + 5, str(tmp_path / "rows.jsonl"))
    printed = init(setup, "--site=fra1", "--site=no", "--user=null", f"--port-base={base}", f"--webhook=http://127.0.0.1:{base + 5}/a'b")
    check_nodes(setup, "--pedantic")
    assert [path for path in [setup, *setup.rglob("*")] if path.stat().st_mode & 0o077 and "pki" not in path.parts] == []
    start, send, acknowledge = (line for line in printed.splitlines() if line.startswith("  "))
    try:
        assert run("sh", "-c", start).count("Started") == 3
        assert run("sh", "-c", start).count("already running") == 3
        run("sh", "-c", send)
        run("sh", "-c", f"{send} --alertmanager.url=http://127.0.0.1:{base + 4}")
        wait_for("both sites", 60, lambda: "fra1,no" in run(setup / "tocsinctl", "incidents", "list"))
        assert wait_for("the page", 60, lambda: pages(receiver))[0]["path"] == "/a'b"
        assert "acknowledged" in run("sh", "-c", acknowledge)
        assert request(f"http://127.0.0.1:{base}/api/v1/incidents")[0] == 401

        second_edge = f"--alertmanager.url=http://127.0.0.1:{base + 4}"
        silence = run(setup / "tocsinctl", "silence", "add", "alertname=Quiet", "--comment=c", "--author=a", second_edge).split()[0]
        run(setup / "tocsinctl", "alert", "add", "alertname=Quiet", "severity=critical", second_edge)
        wait_for("the silenced incident", 60, lambda: "Quiet" in run(setup / "tocsinctl", "incidents", "list"))
        wait_for("a hint for the other site", 60, lambda: f"expire {silence} --alertmanager.url=URL" in explain(setup, "Quiet"))
        assert f"expire {silence}\n" in explain(setup, "Quiet", second_edge)

        assert run(setup / "stop", "g1") == "Stopped g1\n"
        assert "Unknown process" in run(setup / "start", "g2", status=1)
        run(setup / "start", "g1")
        assert "acknowledged" in run(setup / "tocsinctl", "incidents", "list")
        assert "web" in run(setup / "tocsinctl", "config", "files", "--alertmanager.url=")  # This needs the saved login.
        assert "global.g1.pem" in run(TOCSINCTL, "pki", "renew", "g1", f"--dir={setup}/pki")
    finally:
        run(setup / "stop")
        receiver.close()
    assert len(pages(receiver)) == 1


def test_explain_reports_a_page_that_is_still_being_retried(tmp_path):
    """The login in the generated tocsinctl.yml must not turn into explain's --user filter."""
    init(tmp_path / "s", "--user=alice", f"--port-base={free_port_base(4)}")

    try:
        run(tmp_path / "s/start", "g1", "dc1-e1")  # Nothing accepts the pages.
        run(tmp_path / "s/tocsinctl", "alert", "add", "alertname=TestPage", "severity=critical")
        wait_for("the first step", 60, lambda: "escalation step started (" in explain(tmp_path / "s", "TestPage"))
        printed = explain(tmp_path / "s", "TestPage")
    finally:
        run(tmp_path / "s/stop")
    assert "No one was paged. An escalation step started at" in printed
    assert "no receiver has accepted its pages" in printed


def test_a_test_page_reaches_the_contact_method(tmp_path):
    init(tmp_path / "s", "--user=alice", f"--port-base={free_port_base(4)}")
    ctl = tmp_path / "s/tocsinctl"
    try:
        run(tmp_path / "s/start", "page-log", "g1")
        assert run(ctl, "test-page").splitlines()[1].split() == ["page-log", "request", "accepted"]
        assert "You requested this test page from global node g1" in (tmp_path / "s/pages.log").read_text()
        assert "one test page per minute" in run(ctl, "test-page", status=1)
        assert "TestPage" not in run(ctl, "incidents", "list")
        run(tmp_path / "s/stop")
        run(tmp_path / "s/start", "g1")
        assert "failed" in run(ctl, "test-page", status=1)
    finally:
        run(tmp_path / "s/stop")


def test_a_user_who_comes_on_call_gets_a_handover_and_sees_the_shift(tmp_path):
    init(tmp_path / "s", "--user=alice", f"--port-base={free_port_base(4)}")
    ctl, config = tmp_path / "s/tocsinctl", tmp_path / "s/g1/global.yml"
    config.write_text(config.read_text().replace("start: 2026-01-05", "start: 2099-01-05"))
    try:
        run(tmp_path / "s/start", "page-log", "g1")
        assert "You (alice) are not on call now.\nYou have no shifts before 2" in run(ctl, "oncall", "--me")
        run(ctl, "schedule", "override", "sre", "alice", "--for=1h")
        wait_for("the handover summary", 30, lambda: "You are now on call: sre until" in (tmp_path / "s/pages.log").read_text())
        lines = run(ctl, "oncall", "--me").splitlines()
        assert lines[0] == "You (alice) are on call now."
        assert lines[3].split()[:2] == ["sre", "now"]
        assert "cannot be combined" in run(ctl, "oncall", "--me", "--team=root", status=1)
    finally:
        run(tmp_path / "s/stop")


def test_a_silence_states_its_scope_and_can_cover_all_sites(tmp_path):
    base = free_port_base(5)
    init(tmp_path / "s", "--site=fra1", "--site=ams1", f"--port-base={base}")
    ctl, ams1, g1 = tmp_path / "s/tocsinctl", f"--alertmanager.url=http://127.0.0.1:{base + 4}", f"--global.url=http://127.0.0.1:{base}"
    try:
        run(tmp_path / "s/start")
        local = subprocess.run([ctl, "silence", "add", "Local", "-c", "c"], capture_output=True, text=True, check=True)
        assert len(local.stdout.split()) == 1 and "only at site fra1" in local.stderr and "--all-sites" in local.stderr
        silence, scope = run(ctl, "silence", "add", "Quiet", "-c", "c", "--all-sites").splitlines()
        assert "covers all sites" in scope
        for edge in [], [ams1]:
            wait_for("the silence at the edge", 60, lambda edge=edge: "Quiet" in run(ctl, "silence", "query", *edge))
        assert run(ctl, "silence", "query", "-q", g1) == f"{silence}\n"
        assert "longer" in run(ctl, "silence", "update", silence, "-c", "longer", "--all-sites")
        run(ctl, "silence", "expire", silence, "--all-sites")
        assert run(ctl, "silence", "query", "-q", "--all-sites") == ""
        assert "cannot be combined" in run(ctl, "silence", "add", "Quiet", "-c", "c", "--all-sites", ams1, status=1)
        assert f":{base}/api/v1/heartbeats" in run(ctl, "heartbeats", "-v", g1)

        # A default in the settings applies unless the command names an edge.
        with open(tmp_path / "s/config/tocsin/tocsinctl.yml", "a") as file:
            file.write("all-sites: true\n")
        assert "covers all sites" in run(ctl, "silence", "add", "Other", "-c", "c")
        assert "only at site ams1" in run(ctl, "silence", "add", "Other", "-c", "c", ams1)
    finally:
        run(tmp_path / "s/stop")


@pytest.mark.parametrize("offset", range(5))
def test_init_rejects_a_port_that_is_in_use(tmp_path, offset):
    base = free_port_base(5)
    with socket.create_server(("127.0.0.1", base + offset)):
        printed = init(tmp_path / "s", "--site=a", "--site=b", f"--port-base={base}", status=1)
    assert f"port {base + offset} is already in use" in printed and "--port-base" in printed
    assert os.listdir(tmp_path) == []


def test_start_reports_a_port_that_is_in_use(tmp_path):
    base = free_port_base(4)
    init(tmp_path / "s", f"--port-base={base}")
    occupant = Receiver(base + 3, str(tmp_path / "rows.jsonl"))
    try:
        printed = run(tmp_path / "s/start", status=1)
    finally:
        run(tmp_path / "s/stop")
        occupant.close()
    assert "dc1-e1 failed to start" in printed
    assert "in use" in printed


def install_and_start(node, host, root):
    """Installs the node below `root`, and starts it with the flags that systemd would use, but listening only on its own host."""
    binary, ports = ("tocsin-global", (9193, 9194)) if (node / "global.yml").exists() else ("tocsin-edge", (9093, 9094))
    env, defaults = {**os.environ, "DESTDIR": str(root)}, root / "etc/default" / binary
    assert "package first" in run(node / "install", env=env, status=1)
    (root / "etc/tocsin").mkdir(parents=True)
    defaults.parent.mkdir()
    defaults.write_text((ROOT / f"deploy/debian/{binary}.default").read_text())
    (root / "etc/tocsin/ca.pem").write_text("another CA")
    assert "already exists" in run(node / "install", env=env, status=1)
    assert os.listdir(root / "etc/tocsin") == ["ca.pem"]
    (root / "etc/tocsin/ca.pem").unlink()
    run(node / "install", env=env)
    assert "already has flags" in run(node / "install", env=env, status=1)

    unit = (ROOT / f"deploy/systemd/{binary}.service").read_text().split("\nExecStart=")[1].split("\n")[0]
    args = shlex.split(run("sh", "-c", f". {defaults}; echo {unit}").replace("=/", f"={root}/"))[1:]
    args.append(f"--web.listen-address={host}:{ports[0]}")
    if "--cluster.listen-address=" not in args:
        args.append(f"--cluster.listen-address={host}:{ports[1]}")
    if binary == "tocsin-global":
        args.append(f"--federation.listen-address={host}:9195")
    with open(root / "log", "w") as log:
        return subprocess.Popen([f"{PROGRAMS}/{binary}", *args], stderr=log)


def test_a_setup_for_several_machines_pages_once(tmp_path):
    setup, port, network = tmp_path / "s", free_port_base(1), f"127.{random.randrange(1, 255)}.{random.randrange(255)}"
    hosts = {name: f"{network}.{i + 1}" for i, name in enumerate(["g1", "g2", "fra1-e1", "fra1-e2", "ams1-e1"])}
    receiver, processes = Receiver(port, str(tmp_path / "rows.jsonl")), []
    printed = init(setup, "--global", hosts["g1"], "--global", hosts["g2"], "--site", f"fra1={hosts['fra1-e1']},{hosts['fra1-e2']}",
                   "--site", f"ams1={hosts['ams1-e1']}", "--user", "alice", "--webhook", f"http://127.0.0.1:{port}/")
    check_nodes(setup, "--pedantic")
    assert all(f"{name} root@{host}:" in printed for name, host in hosts.items())
    assert [path.parent.name for path in setup.rglob("ca.key")] == ["pki"]
    targets = load(setup / "prometheus.fra1.yml")["alerting"]["alertmanagers"][0]["static_configs"][0]["targets"]
    assert targets == [f"{hosts['fra1-e1']}:9093", f"{hosts['fra1-e2']}:9093"]

    def ask(*args):
        done = subprocess.run([setup / "tocsinctl", *args, "-o", "json"], capture_output=True, text=True, check=False)
        return json.loads(done.stdout) if done.returncode == 0 else {}

    try:
        for name, host in hosts.items():
            processes.append(install_and_start(setup / name, host, tmp_path / name))
        wait_for("both edges of fra1", 90, lambda: len(ask("cluster", "show").get("peers", [])) == 2)
        run(setup / "tocsinctl", "alert", "add", "alertname=TestPage", "severity=critical")
        wait_for("the page", 90, lambda: pages(receiver))
        wait_for("the incident at g1", 60, lambda: "TestPage" in json.dumps(ask("incidents", "list")))
        assert "acknowledged" in run(setup / "tocsinctl", "incidents", "ack", "--yes", "alertname=TestPage")
    finally:
        for process in processes:
            process.terminate()
        statuses = [process.wait() for process in processes]
        receiver.close()
    assert statuses == [0] * 5
    assert len(pages(receiver)) == 1


def test_prometheus_scrapes_a_generated_setup_with_the_jobs_of_the_guide(tmp_path):
    setup, port, network = tmp_path / "s", free_port_base(1), f"127.{random.randrange(1, 255)}.{random.randrange(255)}"
    hosts, fetched = {"g1": f"{network}.1", "fra1-e1": f"{network}.2"}, Path(os.environ["FETCHED"]).absolute()
    fetched.mkdir(parents=True, exist_ok=True)
    run("bash", "-ec", '. deploy/lib/packages.sh; fetch_prometheus "$1"', "fetch", fetched, cwd=ROOT)
    init(setup, "--global", hosts["g1"], "--site", f"fra1={hosts['fra1-e1']}", "--webhook", f"http://127.0.0.1:{port}/unused")
    printed = run(TOCSINCTL, "token", "create", "scraper", "--purpose=metrics", f"--output-file={tmp_path}/tocsin-global.token")
    config = load(setup / "g1/global.yml")
    config["access"] |= yaml.safe_load(re.search(r"^ *access:\n( .*\n)+", printed, re.MULTILINE)[0])["access"]
    (setup / "g1/global.yml").write_text(yaml.safe_dump(config))
    (tmp_path / "tocsin-ca.pem").write_text((setup / "pki/ca.pem").read_text())

    block = re.search(r"```yaml\n( *# prometheus.yml\n.*?)```", (ROOT / "docs/operate/monitoring.md").read_text(), re.DOTALL)[1]
    jobs = yaml.safe_load(textwrap.dedent(block).replace("/etc/prometheus", str(tmp_path)))["scrape_configs"]
    for job, target in zip(jobs, [f"{hosts['fra1-e1']}:9093", f"{hosts['g1']}:9193"], strict=True):
        job["static_configs"][0]["targets"] = [target]
    (tmp_path / "prometheus.yml").write_text(yaml.safe_dump({"global": {"scrape_interval": "1s"}, "scrape_configs": jobs}))

    def health():
        status, body = request(f"http://127.0.0.1:{port}/api/v1/targets")
        return status == 200 and [target["health"] for target in body["data"]["activeTargets"]]

    processes = []
    try:
        for name, host in hosts.items():
            processes.append(install_and_start(setup / name, host, tmp_path / name))
        processes.append(subprocess.Popen([fetched / "prometheus/usr/bin/prometheus", "--config.file=prometheus.yml",
                                           "--storage.tsdb.path=data", f"--web.listen-address=127.0.0.1:{port}"], cwd=tmp_path))
        wait_for("both targets to be up", 90, lambda: health() == ["up", "up"])
    finally:
        for process in processes:
            process.terminate()
            process.wait()


def test_a_setup_is_healthy_once_prometheus_is_connected(tmp_path):
    setup, base, fetched = tmp_path / "s", free_port_base(5), Path(os.environ["FETCHED"]).absolute()
    fetched.mkdir(parents=True, exist_ok=True)
    run("bash", "-ec", '. deploy/lib/packages.sh; fetch_prometheus "$1"', "fetch", fetched, cwd=ROOT)
    init(setup, "--user=alice", f"--port-base={base}")
    (setup / "prometheus.yml").write_text("global: {evaluation_interval: 1s}\n" + (setup / "prometheus.dc1.yml").read_text())

    def status():
        text = subprocess.run([setup / "tocsinctl", "status"], capture_output=True, text=True, check=False).stdout
        print(text)  # pytest shows it after a failure.
        return text

    prometheus = None
    try:
        run(setup / "start")
        wait_for("the warning", 90, lambda: "Site dc1 has never received an alert" in status())
        prometheus = subprocess.Popen([fetched / "prometheus/usr/bin/prometheus", "--config.file=prometheus.yml",
                                       "--rules.alert.resend-delay=1s", "--storage.tsdb.path=data",
                                       f"--web.listen-address=127.0.0.1:{base + 4}"], cwd=setup)
        wait_for("a healthy status", 90, lambda: status().startswith("OK: "))
        assert re.search(r"sre +alice +standby-oncall +immediately", run(setup / "tocsinctl", "standby", "show"))
        assert "discard" in run(setup / "tocsinctl", "alert", "query", "Watchdog", "-o", "json")
        run(setup / "tocsinctl", "maintenance", "add", "site=dc1", "--duration=2h", "--comment=upgrade")
        wait_for("the silence at the edge", 60, lambda: "upgrade" in run(setup / "tocsinctl", "silence", "query"))
        wait_for("a healthy status", 90, lambda: re.match(r"(?s)OK: .*at 1 of 1 sites.*maintenance window for site dc1", status()))
    finally:
        if prometheus:
            prometheus.terminate()
            prometheus.wait()
        run(setup / "stop")


def answer_questions(directory, answers, status=0):
    terminal, stdin = pty.openpty()
    os.write(terminal, answers.encode())
    try:
        return run(TOCSINCTL, "init", directory, stdin=stdin, status=status, env={**os.environ, "USER": "bob"})
    finally:
        os.close(terminal)
        os.close(stdin)


def test_the_default_answers_give_one_machine(tmp_path):
    answer_questions(tmp_path / "s", "\n" * 5)
    check_nodes(tmp_path / "s", "--pedantic")
    assert load(tmp_path / "s/g1/global.yml")["users"][0]["name"] == "bob"


def test_an_invalid_answer_repeats_the_question(tmp_path):
    password = 'a "b" \\ #c {{d}} é'
    answers = ["http://g1", "one.example.org, two.example.org", "", "fra1", "fra1=a.example.org", "", "al ice", "alice", "log", "email",
               "alice", "alice@example.org", "smtp.example.org", "smtp.example.org:587", "alice", password, "49", "+49, +1"]
    printed = answer_questions(tmp_path / "s", "\n".join(answers) + "\n")
    for complaint in "not a host name", "invalid user name", "listed contact methods", "not an email address", "invalid SMTP server":
        assert complaint in printed
    assert "invalid phone prefix" in printed
    check_nodes(tmp_path / "s")
    config = load(tmp_path / "s/two/global.yml")
    assert [node["name"] for node in config["globals"]] == ["one", "two"]
    assert config["receivers"][0]["email_configs"][0]["auth_password"] == password
    assert config["rosters"] == [{"sites": ["*"], "schedules": ["sre"], "users": ["alice"], "contacts": ["email", "phone"]}]
    assert config["profiles"]["phone_prefixes"] == ["+49", "+1"] and "group_wait" not in config
    receivers = load(tmp_path / "s/fra1-a/federation.yml")["receivers"]
    assert [receiver["email_configs"][0]["to"] for receiver in receivers] == ["{{ .User.email }}", "alice@example.org"]


@pytest.mark.parametrize(("interval", "group_wait"), [("", "65s"), ("15s", "20s"), ("1m30s", "95s"), ("5m", "120s")])
def test_the_wait_for_other_sites_follows_from_the_evaluation_interval(tmp_path, interval, group_wait):
    answer_questions(tmp_path / "s", f"g1\nfra1=a\nams1=b\n\n\nwebhook\nhttps://pager.example.org/\n\n{interval}\n")
    assert load(tmp_path / "s/g1/global.yml")["group_wait"] == group_wait
    check_nodes(tmp_path / "s", "--pedantic")


def test_low_urgency_sends_no_text_and_does_not_page_the_whole_team(tmp_path):
    init(tmp_path / "s", "--user=alice", "--email=alice@example.org", "--smtp=smtp.example.org:587", f"--port-base={free_port_base(4)}")
    path, guide = tmp_path / "s/g1/global.yml", (ROOT / "docs/team-leads/phone.md").read_text()
    config, sms = load(path), yaml.safe_load(textwrap.dedent(re.search(r"```yaml\n(.*?)```", guide, re.DOTALL)[1]))
    assert config["users"][0]["notify"][-1] == sms["users"][0]["notify"][-1] == {"receiver": "email", "urgency": "low"}
    config["receivers"] += sms["receivers"]
    config["users"] = [sms["users"][0], sms["users"][0] | {"name": "bob"}]
    config["teams"][0]["members"].append("bob")
    config["rules"] = [{"name": "minor", "matchers": ["alertname=Minor"], "urgency": "low"}]
    path.write_text(yaml.safe_dump(config))

    def paged(alert):
        result = json.loads(run(TOCSINCTL, "simulate", f"--global.config={path}", alert, "severity=critical", "-o", "json"))
        return {(page["user"], page["receiver"]) for page in result["timeline"]}

    assert paged("Minor") == {("alice", "email")}
    assert paged("Down") == {(user, receiver) for user in ("alice", "bob") for receiver in ("sms", "call")}


def test_the_backup_step_of_standby_follows_a_changed_phone_number(tmp_path):
    setup, base = tmp_path / "s", free_port_base(5)
    receiver, url = Receiver(base + 4, str(tmp_path / "rows.jsonl")), f"http://127.0.0.1:{base + 4}"
    init(setup, "--user=alice", f"--port-base={base}", f"--webhook={url}/fixed", "--phone-prefixes=+1,+49")
    config, federation = load(setup / "g1/global.yml"), load(setup / "dc1-e1/federation.yml")
    sms = {"request_configs": [{"url": url + "/{{ .User.phone }}", "body": "{}"}]}
    config["receivers"] = [{"name": "webhook", **sms}]
    config["users"][0]["contacts"] = {"phone": "+12025550100"}
    config["schedules"][0]["layers"][0]["start"] = "2099-01-05 09:00"  # The first step has no one to page.
    federation["receivers"][0] = {"name": "standby-oncall", **sms}
    (setup / "g1/global.yml").write_text(yaml.safe_dump(config))
    (setup / "dc1-e1/federation.yml").write_text(yaml.safe_dump(federation))
    ctl = setup / "tocsinctl"
    try:
        run(setup / "start")
        assert "+49" in run(ctl, "profile", "contact", "phone", "+33155501000", "--skip-confirmation", status=1)
        wait_for("the roster", 60, lambda: re.search(r"alice +standby-oncall +immediately", run(ctl, "standby", "show")))
        before = json.loads(run(ctl, "standby", "show", "-o", "json"))["roster"]["updated_at"]
        run(ctl, "profile", "contact", "phone", "+491715550100", "--skip-confirmation")
        wait_for("the new roster", 60, lambda: json.loads(run(ctl, "standby", "show", "-o", "json"))["roster"]["updated_at"] != before)
        run(ctl, "standby", "drill")
        assert receiver.rows[-1]["path"].endswith("491715550100")
        assert re.search(r"alice +standby-pager .*10m", run(ctl, "standby", "show"))
    finally:
        run(setup / "stop")
        receiver.close()


def test_ending_the_input_writes_nothing(tmp_path):
    assert "canceled" in answer_questions(tmp_path / "s", "\n\x04", status=1)
    assert os.listdir(tmp_path) == []


@pytest.mark.parametrize("user", ["sre", "root", "default", "page-log", "primary", "007", "Yes"])
def test_any_valid_user_name_gives_a_valid_setup(tmp_path, user):
    init(tmp_path / "s", f"--user={user}", f"--port-base={free_port_base(4)}")
    check_nodes(tmp_path / "s", "--pedantic")
    assert load(tmp_path / "s/g1/global.yml")["users"][0]["name"] == user


@pytest.mark.parametrize(("old", "new", "is_noted"), [
    ("", "", False),
    ("{role: primary}], delay: 10m", "{role: primary}], delay: 15m", False),
    ("{role: primary}], delay: 10m", "{role: primary}], delay: 16m", True),
    ("{team: members}", "{role: primary}", True),
    ("{team: members}", "{user: carol}", True),  # She is her own backup in every third week.
])
def test_the_root_policy_reaches_a_second_person_or_gets_a_note(tmp_path, old, new, is_noted):
    init(tmp_path / "s", "--user=alice", f"--port-base={free_port_base(4)}")
    config = tmp_path / "s/g1/global.yml"
    colleagues = "".join(f"  - {{name: {name}, notify: [{{receiver: page-log}}]}}\n" for name in ("bob", "carol"))
    text = config.read_text().replace("\nusers:\n", "\nusers:\n" + colleagues).replace("[alice]", "[alice, bob, carol]")
    config.write_text(text.replace(old, new))
    assert ("no second person" in run(TOCSINCTL, "check-config", "--strict", config)) == is_noted
    if not old:
        printed = run(TOCSINCTL, "simulate", f"--global.config={config}", "Down", "severity=critical", "--at=2026-01-06T03:00:00Z")
        assert re.findall(r"(?m)^(0s|10m) +\S+ +(\w+)", printed) == [("0s", "alice"), ("10m", "alice"), ("10m", "bob"), ("10m", "carol")]


@pytest.mark.parametrize(("count", "team"), [(50, "root"), (51, "root"), (51, "child")])
def test_members_that_a_step_cannot_page_get_one_warning(tmp_path, count, team):
    init(tmp_path / "s", "--user=alice", f"--port-base={free_port_base(4)}")
    path = tmp_path / "s/g1/global.yml"
    config = load(path)
    config["users"] += [{"name": f"user{n}", "notify": [{"receiver": "page-log"}]} for n in range(1, count)]
    config["teams"].append({"name": "child", "owns": ["team=child"]})
    config["teams"][team == "child"]["members"] = [user["name"] for user in config["users"]]
    path.write_text(yaml.safe_dump(config))
    assert re.findall(r'team "(\w+)": step 2 pages only the first 50', run(TOCSINCTL, "check-config", path)) == [team] * (count > 50)


def test_a_misspelled_team_target_gets_one_error(tmp_path):
    init(tmp_path / "s", "--user=alice", f"--port-base={free_port_base(4)}")
    config = tmp_path / "s/g1/global.yml"
    config.write_text(config.read_text().replace("{team: members}", "{team: member}"))
    [error] = re.findall(r"global.yml:\d+: .*", run(TOCSINCTL, "check-config", config, status=1))
    assert 'must be "members" or "parent"' in error


def test_slack_is_a_valid_contact_method(tmp_path):
    init(tmp_path / "s", "--slack=https://slack.example.org/services/T/B/x", f"--port-base={free_port_base(4)}")
    check_nodes(tmp_path / "s")


@pytest.mark.parametrize(("args", "error"), [
    ("--site=Fra1", "invalid site name"),
    ("--site=a --site=a", "listed twice"),
    ("--site=a=", "not a host name"),
    ("--site=a=h", "add --global"),
    ("--global=g --site=a", "has no hosts"),
    ("--global=g --site=a=h", "needs a contact method"),
    ("--global=g --site=a=h,h", "listed twice"),
    ("--global=g;reboot", "not a host name"),
    ("--global=127.0.1.999", "not a host name"),
    ("--global=-oProxyCommand", "not a host name"),
    ("--global=a-b --site=a=b --webhook=http://h/", "share the directory"),
    ("--global=" + ",".join(f"g{i}" for i in range(17)), "maximum 16"),
    ("--user=a:b", "invalid user name"),
    ("--email=a@example.org", "add --smtp"),
    ("--smtp=h:25", "only with --email"),
    ("--email=a@example.org --smtp=h:25 --smtp-user=a", "used together"),
    ("--webhook=http://h/{{.X}}", "invalid webhook URL"),
    ("--webhook=http://h/ --slack=http://h/", "only one of"),
    ("--phone-prefixes=+49,0171", "invalid phone prefix"),
    ("--evaluation-interval=60", "invalid evaluation interval"),
    ("--port-base=80", "from 1024"),
    ("--trust-domain=A/b", "invalid trust domain"),
])
def test_invalid_options_write_nothing(tmp_path, args, error):
    assert error in init(tmp_path / "s", *args.split(), status=1)
    assert os.listdir(tmp_path) == []


def test_existing_files_are_never_overwritten(tmp_path):
    (tmp_path / "s").mkdir()
    init(tmp_path / "s", f"--port-base={free_port_base(4)}")
    before = {path: path.read_bytes() for path in tmp_path.rglob("*") if path.is_file()}
    assert "never overwrites" in init(tmp_path / "s", status=1)
    assert "Not a directory" in init(tmp_path / "s/start", status=1)
    assert "No such file" in init(tmp_path / "missing/s", f"--port-base={free_port_base(4)}", status=1)
    assert {path: path.read_bytes() for path in tmp_path.rglob("*") if path.is_file()} == before
    assert os.listdir(tmp_path) == ["s"]


def test_a_hashed_password_logs_in(tmp_path):
    base = free_port_base(4)
    init(tmp_path / "s", f"--port-base={base}")
    with open(tmp_path / "s/g1/web.yml", "a") as file:
        file.write("  bob: " + run(TOCSINCTL, "hash-password", input="pass word\r\n"))
    with open(tmp_path / "s/g1/global.yml", "a") as file:
        file.write("  accounts: [bob]\n")
    try:
        run(tmp_path / "s/start", "g1")
        assert request(f"http://127.0.0.1:{base}/api/v1/incidents", user="bob:pass word")[0] == 200
        assert request(f"http://127.0.0.1:{base}/api/v1/incidents", user="bob:pass")[0] == 401
        # A login in the URL takes precedence over the saved one.
        run(tmp_path / "s/tocsinctl", "teams", f"--global.url=http://bob:pass%20word@127.0.0.1:{base}")
        run(tmp_path / "s/tocsinctl", "teams", f"--global.url=http://bob:wrong@127.0.0.1:{base}", status=1)
    finally:
        run(tmp_path / "s/stop")
    assert "must not be empty" in run(TOCSINCTL, "hash-password", input="\n", status=1)
    assert "maximum 72" in run(TOCSINCTL, "hash-password", input="x" * 73, status=1)
