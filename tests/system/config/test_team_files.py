"""Delegated team files with the real binaries: failure isolation, reloads, `tocsinctl config files` and `check-config`."""

import errno
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import pytest
from cluster import USER, Cluster, Receiver, free_port_base, wait_for

PATIENCE_S = 90
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers: [{name: shared, webhook_configs: [{url: "@RECEIVER@/shared"}]}]
user_files: [users/*.yml]
escalation_policies: [{name: top, steps: [{notify: [{receiver: shared}], delay: 1h}]}]
teams:
- {name: root, escalation_policy: top}
"""
TEAM_YML = """\
team: {team}
escalation_policy: own
receivers: [{{name: {team}-hook, webhook_configs: [{{url_file: url}}]}}]
users:
- {{name: {team}-ann, notify: [{{receiver: {team}-hook}}]}}
- {{name: {team}-bob, notify: [{{receiver: {team}-hook}}]}}
schedules: [{{name: {team}, time_zone: UTC, layers: [{{users: [{user}]}}]}}]
escalation_policies: [{{name: own, steps: [{{notify: [{{schedule: {team}}}], delay: 1h}}]}}]
"""
TYPO, TYPO_LINE = "memebrs: [ann]\n", 9


def team_yml(team, user=None):
    return TEAM_YML.format(team=team, user=user or f"{team}-ann")


def user_yml(name):
    return f"users: [{{name: {name}, notify: [{{receiver: shared}}]}}]\n"


def global_yml(teams):
    return GLOBAL_YML + "".join(f"- {{name: {t}, owns: [team={t}], delegate: teams/{t}/team.yml}}\n" for t in teams)


def write(path, text):
    """Replaces the file atomically."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.with_name(".new").write_text(text)
    path.with_name(".new").replace(path)


class Installation(Cluster):
    """One edge, and global nodes that each have their own configuration directory."""

    def __init__(self, directory, teams, nodes):
        super().__init__(directory, os.environ["PROGRAMS"], free_port_base(12), {"fra1": ["e1"]}, nodes)
        self.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
        self.receiver = Receiver(self.port("receiver"), self.path("pages.jsonl"))
        self.serial, self.flags = itertools.count(), []
        self.make_pki()
        self.write_configs(global_yml(teams), "route: {receiver: none}\nreceivers: [{name: none}]\n")
        for node in nodes:
            write(self.file("users/olga.yml", node), user_yml("olga"))
            for name in ("global.yml", "cluster.key"):
                shutil.copy(self.path(name), self.file(name, node))
            for team in teams:
                write(self.file(f"teams/{team}/team.yml", node), team_yml(team))
                write(self.file(f"teams/{team}/url", node), self.hook(team))

    def file(self, name, node="g1"):
        return Path(self.path(f"etc-{node}", name))

    def hook(self, path):
        return f"http://{self.address('receiver')}/{path}"

    def start(self, name, argv):
        if name in self.globals:
            argv = [argv[0], f"--config.file=etc-{name}/global.yml", *argv[2:], *self.flags]
        super().start(name, argv)

    def run(self):
        self.start_all()
        wait_for("paging duty", PATIENCE_S, lambda: self.duty_holder("fra1"))

    def restart(self):
        assert self.kill("g1", signal.SIGTERM) == 0
        self.start_global("g1")
        self.wait_ready("g1")

    def reload(self, node="g1"):
        status, body = self.ask(node, "/-/reload", {})
        assert status == 200, body

    def log(self):
        return Path(self.path("g1.log")).read_text()

    def files(self, node="g1"):
        return {f["name"]: f for f in self.ask(node, "/api/v1/team-files")[1]["files"]}

    def config_files(self, *args):
        done = self.tocsinctl("config", "files", *args, check=False)
        assert done.stderr == ""
        return done.returncode, json.loads(done.stdout) if "json" in args else done.stdout

    def fire(self, team, **labels):
        name = f"Alert{next(self.serial)}"
        assert self.post_alerts("fra1", "e1", [{"labels": {"alertname": name, "severity": "critical", "team": team} | labels}]) == 200
        return name

    def pages_of(self, title):
        return [r for r in self.receiver.pages() if r["body"]["tocsin"]["event"] == "page" and title(r["body"]["tocsin"]["title"])]

    def paged_for(self, name):
        """Waits for the alert's first page, and returns the path and the target of all its pages."""
        rows = wait_for(f"a page for {name}", PATIENCE_S, lambda: self.pages_of(lambda title: title == name), every=0.02)
        return [(r["path"], r["body"]["tocsin"]["target"]) for r in rows]

    def check_paged(self, teams, user="ann"):
        for team, name in [(team, self.fire(team)) for team in teams]:
            assert self.paged_for(name) == [(f"/{team}", f"{team}-{user}/{team}-hook")]


@contextmanager
def installation(directory, teams, nodes=("g1",)):
    c = Installation(directory, teams, list(nodes))
    try:
        yield c
        processes = dict(c.processes)
        c.stop()
        assert {name: p.returncode for name, p in processes.items()} == dict.fromkeys(processes, 0)
    finally:
        c.stop()
        c.receiver.close()


def rows_of(text, name):
    return [re.split(r" {2,}", line.strip()) for line in text.splitlines() if line.startswith(name + " ")]


# ---- failure isolation ----


def test_twelve_teams_are_paged_after_a_restart_with_a_broken_file(tmp_path):
    teams = [f"t{n:02}" for n in range(12)]
    broken, others = "teams/t05/team.yml", teams[:5] + teams[6:]
    with installation(tmp_path, teams) as c:
        c.run()
        c.check_paged(teams)
        status, text = c.config_files()
        assert status == 0 and "13 total, 0 rejected, 0 differing" in text
        good_hash = c.files()[broken]["hash"]
        edge = c.tocsinctl("config", "files", "--alertmanager.url", c.edge_url("fra1", "e1"))
        assert edge.stderr == "" and "Team files" not in edge.stdout

        for team in teams:
            write(c.file(f"teams/{team}/team.yml"), team_yml(team, f"{team}-bob") + TYPO * (team == "t05"))
        c.reload()
        [alarm] = wait_for("the alarm", PATIENCE_S, lambda: c.pages_of(lambda title: "TocsinTeamFileRejected" in title))
        about = alarm["body"]["tocsin"]
        assert (alarm["path"], about["target"], about["urgency"]) == ("/t05", "t05-ann/t05-hook", "low")
        assert re.search(rf"{broken}:{TYPO_LINE}: [^\n]*memebrs", json.dumps(alarm["body"]))

        c.restart()
        c.check_paged(others, "bob")
        c.check_paged(["t05"], "ann")
        assert c.pages_of(lambda title: "Tocsin" in title) == [alarm]
        status, text = c.config_files()
        [row] = rows_of(text, broken)
        assert (status, row[1:6]) == (1, ["t05", "g1", "last_good", good_hash[:8], "no"]) and row[6].startswith(f"{broken}:{TYPO_LINE}: ")
        status, entries = c.config_files("-o", "json")
        own = c.ask("g1", "/api/tocsin/v1/files")[1]["files"]
        assert status == 1 and entries[:len(own)] == own and [e["name"] for e in entries if not e["in_force"]] == [broken]
        assert entries[len(own)]["nodes"] == [{"node": "g1", "state": "last_good", "hash": good_hash, "error": row[6]}]

        write(c.file(broken), team_yml("t05", "t05-bob"))
        c.reload()
        c.check_paged(["t05"], "bob")
        assert c.config_files()[0] == 0
        wait_for("the alarm to resolve", PATIENCE_S, lambda: all("Tocsin" not in i["title"] for i in c.incidents("g1", "?state=open")))


def check_half_written_file(c):
    text = team_yml("a", "a-bob")
    for size in (0, text.index("escalation_policy"), text.index("url_file"), text.index("schedules"), len(text) - 5):
        c.file("teams/a/team.yml").write_text(text[:size])
        c.reload()
        assert [f["state"] for f in c.files().values()] == ["current", "last_good", "current"]
        c.check_paged(["a", "b"])
    write(c.file("teams/a/team.yml"), team_yml("a"))
    c.reload()


def check_open_incident_follows_its_alerts(c):
    """A further alert joins the open incident after a new subteam has taken it over."""
    name = c.fire("a", service="db")
    c.paged_for(name)
    write(c.file("teams/a/team.yml"), team_yml("a") + "teams: [{name: db, owns: [service=db]}]\n")
    c.reload()
    c.fire("a", service="db", alertname=name, instance="second")
    c.check_paged(["a"])
    assert [i["team"] for i in c.incidents("g1") if i["title"] == name] == ["db"]
    write(c.file("teams/a/team.yml"), team_yml("a"))
    c.reload()


def check_templates(c):
    """Both teams define the same template name."""
    for team in "ab":
        slack = f"{{name: {team}-chat, slack_configs: [{{api_url_file: url, text: '{{{{ template \"text\" . }}}}'}}]}}, "
        text = team_yml(team).replace("receivers: [", "receivers: [" + slack)
        text = text.replace("{schedule:", f"{{receiver: {team}-chat}}, {{schedule:")
        write(c.file(f"teams/{team}/team.yml"), text + "templates: ['*.tmpl']\n")
        write(c.file(f"teams/{team}/chat.tmpl"), f'{{{{ define "text" }}}}{team}: {{{{ .CommonLabels.alertname }}}}{{{{ end }}}}')
    for state in ("current", "last_good"):
        c.reload()
        assert c.files()["teams/a/team.yml"]["state"] == state
        expected = {(f"/{team}", f"{team}: {c.fire(team)}") for team in "ab"}
        wait_for("the chat messages", PATIENCE_S, lambda e=expected: e <= {
            (r["path"], r["body"]["attachments"][0]["text"]) for r in list(c.receiver.rows) if "attachments" in r["body"]})
        write(c.file("teams/a/chat.tmpl"), '{{ define "text" }}{{ if }}')
    for team in "ab":
        write(c.file(f"teams/{team}/team.yml"), team_yml(team))
    c.reload()


def check_secret_replaced_by_link(c):
    write(c.file("teams/b/private"), c.hook("private"))
    c.file("teams/a/link").symlink_to("../b/private")
    c.file("teams/a/link").replace(c.file("teams/a/url"))
    wait_for("the link to be rejected", PATIENCE_S, lambda: "link to a file outside" in json.dumps(c.ask("g1", "/api/tocsin/v1/files")))
    c.fire("a")
    wait_for("the page to fail", PATIENCE_S, lambda: re.search(r"failed to send page.*read etc-g1/teams/a/url: .*file outside", c.log()))
    c.reload()
    assert re.match(r"teams/a/team.yml:3: .*link to a file outside", c.files()["teams/a/team.yml"]["error"])
    c.check_paged(["b"])
    write(c.file("teams/a/url"), c.hook("a"))
    c.reload()
    c.check_paged(["a"])
    assert all(r["path"] != "/private" for r in c.receiver.rows)


def test_half_written_files_templates_and_links(tmp_path):
    with installation(tmp_path, "ab") as c:
        c.run()
        check_half_written_file(c)
        check_open_incident_follows_its_alerts(c)
        check_templates(c)
        check_secret_replaced_by_link(c)


# ---- reloads ----


def test_auto_reload(tmp_path):
    with installation(tmp_path, "ab") as c:
        c.flags = ["--config.auto-reload"]
        c.run()
        before, open_alert = c.files()["teams/a/team.yml"]["hash"], c.fire("a")
        c.paged_for(open_alert)
        write(c.file("teams/a/team.yml"), team_yml("a", "a-bob"))
        wait_for("the changed team file", PATIENCE_S, lambda: c.files()["teams/a/team.yml"]["hash"] != before)
        c.check_paged(["a"], "bob")
        wait_for("the page for the incoming engineer", PATIENCE_S, lambda: ("/a", "a-bob/a-hook") in c.paged_for(open_alert))

        write(c.file("teams/b/team.yml"), team_yml("b", "nina"))
        c.reload()
        assert c.files()["teams/b/team.yml"]["state"] == "current"
        write(c.file("users/nina.yml"), user_yml("nina"))
        wait_for("the new user file", PATIENCE_S, lambda: "users/nina.yml" in c.files())
        assert c.paged_for(c.fire("b")) == [("/shared", "nina/shared")]


def publish_config_map(source, mount, version):
    """Updates a volume as the kubelet does. Each top-level name is a link into `..data`, which is replaced atomically."""
    shutil.copytree(source, mount / f"..{version}")
    (mount / "..data_tmp").symlink_to(f"..{version}")
    (mount / "..data_tmp").replace(mount / "..data")
    for entry in source.iterdir():
        if not (mount / entry.name).is_symlink():
            (mount / entry.name).symlink_to(f"..data/{entry.name}")
    shutil.rmtree(mount / f"..{version - 1}", ignore_errors=True)


def test_a_kubernetes_config_map(tmp_path):
    with installation(tmp_path, "ab") as c:
        mount, source = c.file(""), c.file("").rename(tmp_path / "source")
        write(source / "teams/b/team.yml", team_yml("b") + "teams: [{name: db, owns: [service=db], delegate: db/team.yml}]\n")
        write(source / "teams/b/db/team.yml", team_yml("db"))
        write(source / "teams/b/db/url", c.hook("db"))
        publish_config_map(source, mount, 1)
        c.flags = ["--config.auto-reload"]
        c.run()
        c.check_paged(["a", "b"])
        assert c.paged_for(c.fire("b", service="db")) == [("/db", "db-ann/db-hook")]

        write(source / "teams/a/team.yml", team_yml("a", "a-bob") + TYPO)
        write(source / "teams/b/db/team.yml", team_yml("db", "db-bob"))
        write(source / "teams/b/db/url", c.hook("rotated"))
        write(source / "users/nina.yml", user_yml("nina"))
        publish_config_map(source, mount, 2)
        wait_for("the new version", PATIENCE_S, lambda: "users/nina.yml" in c.files())
        assert [name for name, f in c.files().items() if f["state"] != "current"] == ["teams/a/team.yml"]
        c.check_paged(["a", "b"])
        assert c.paged_for(c.fire("b", service="db")) == [("/rotated", "db-bob/db-hook")]


@contextmanager
def held_reload(c, pool):
    """Starts a reload and keeps it from finishing, by supplying global.yml through a named pipe. Yields the request's future."""
    path = c.file("global.yml")
    text = path.read_text()
    path.unlink()
    os.mkfifo(path)
    response = pool.submit(c.ask, "g1", "/-/reload", {})

    def open_pipe():
        try:
            return os.open(path, os.O_WRONLY | os.O_NONBLOCK)
        except OSError as e:
            assert e.errno == errno.ENXIO
            return None

    with os.fdopen(wait_for("the reload to begin", PATIENCE_S, open_pipe, every=0.02), "w") as pipe:
        write(path, text)
        yield response
        pipe.write(text)


def test_concurrent_reloads_and_a_stop_during_a_reload(tmp_path):
    with installation(tmp_path, "ab") as c, ThreadPoolExecutor(9) as pool:
        c.run()
        with held_reload(c, pool) as first:
            write(c.file("global.yml"), c.file("global.yml").read_text() + "- {name: c, owns: [team=c], delegate: teams/c/team.yml}\n")
            later = [pool.submit(lambda: (c.ask("g1", "/-/reload", {})[0], "teams/c/team.yml" in c.files())) for _ in range(8)]
            c.check_paged(["a", "b"])
            assert not any(response.done() for response in [first, *later])
        # A response means that the files were read after the request arrived.
        assert first.result()[0] == 200 and [response.result() for response in later] == [(200, True)] * 8
        assert c.files()["teams/c/team.yml"]["state"] == "not_loaded"
        assert c.paged_for(c.fire("c")) == [("/shared", "shared")]

        write(c.file("teams/a/team.yml"), team_yml("a") + TYPO)
        node = c.processes.pop("g1")
        try:
            with held_reload(c, pool):
                node.terminate()
                wait_for("the node to begin its shutdown", PATIENCE_S, lambda: c.ask("g1", "/-/ready")[0] != 200, every=0.02)
            assert node.wait(PATIENCE_S) == 0
        finally:
            node.kill()
        c.start_global("g1")
        c.wait_ready("g1")
        c.check_paged(["a", "b"])


# ---- several nodes ----


def test_nodes_with_different_versions_lose_no_page(tmp_path):
    teams = ["a"] + [f"t{n:02}" for n in range(24)]
    with installation(tmp_path, teams, ["g1", "g2"]) as c:
        c.run()
        status, text = c.config_files()
        assert status == 0 and "teams/" not in text and "26 total, 0 rejected, 0 differing" in text and "checked: 2 of 2" in text
        assert [row[2:4] for row in rows_of(c.config_files("-o", "extended")[1], "teams/t23/team.yml")] == [["g1,g2", "current"]]

        # The nodes disagree on who is on call, and on which team owns the alerts of service db.
        write(c.file("teams/a/team.yml", "g2"), team_yml("a", "a-bob") + "teams: [{name: db, owns: [service=db]}]\n")
        write(c.file("users/nina.yml", "g2"), user_yml("nina"))
        c.reload("g2")
        status, text = c.config_files()
        assert status == 2 and "teams/t" not in text
        assert [(row[2], row[3], row[5]) for name in ("teams/a/team.yml", "users/nina.yml") for row in rows_of(text, name)] == [
            ("g1", "current", "yes"), ("g2", "current", "yes"), ("g1", "absent", "yes"), ("g2", "current", "yes")]
        assert [e["name"] for e in c.config_files("-o", "json")[1] if e.get("differs")] == ["teams/a/team.yml", "users/nina.yml"]
        wait_for("the nodes to compare hashes", PATIENCE_S, lambda: all(c.files(n)["teams/a/team.yml"]["differs"] for n in c.globals))

        expected = {"g1": ("/a", "a-ann/a-hook"), "g2": ("/a", "a-bob/a-hook")}
        first = c.duty_holder("fra1")
        [second] = set(c.globals) - {first}
        assert expected[first] in c.paged_for(c.fire("a", service="db"))
        c.check_paged(["t00"])
        assert c.kill(first, signal.SIGTERM) == 0
        assert expected[second] in c.paged_for(c.fire("a", service="db"))
        c.check_paged(["t00"])

        url = ["--alertmanager.url", c.global_url(second, credentials=True)]
        status, text = c.config_files(*url)
        assert status == 2 and "checked: 1 of 2" in text and f"Cannot check global node {first}: " in text
        entries = c.config_files(*url, "-o", "json")[1]
        assert [(e["name"], e["kind"]) for e in entries if not e["in_force"]] == [(first, "unreachable_node")]
        assert {"node": first, "state": "unknown"} in entries[-1]["nodes"]

        for team in teams:
            write(c.file(f"teams/{team}/team.yml", second), TYPO)
        c.reload(second)
        status, text = c.config_files(*url)
        assert status == 1 and text.count("last_good") == 20 and "25 rejected" in text and "-o extended" in text


# ---- check-config ----


@pytest.fixture
def repository(tmp_path):
    """The organization's repository without its secret files, and team a's own repository."""
    write(tmp_path / "org/global.yml", global_yml("ab").replace("globals: @GLOBALS@\n", "").replace("@RECEIVER@", "http://127.0.0.1"))
    write(tmp_path / "org/users/olga.yml", user_yml("olga"))
    write(tmp_path / "org/teams/b/team.yml", team_yml("b") + TYPO)
    for directory in ("org/teams/a", "own"):
        write(tmp_path / directory / "team.yml", team_yml("a"))
        write(tmp_path / directory / "scenarios.yml", "scenarios:\n- {labels: {alertname: A, team: a}, team: a, paged: [olga]}\n")
    return tmp_path


def check_config(directory, *args):
    done = subprocess.run([os.path.abspath(os.environ["TOCSINCTL"]), "check-config", *args], cwd=directory, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    return done.returncode, done.stdout


@pytest.mark.parametrize(("directory", "options"), [("org/teams/a", []), ("own", ["--global.config", "../org/global.yml"])])
def test_check_a_team_file_against_the_files_above_it(repository, directory, options):
    own = repository / directory
    status, text = check_config(own, *options, "team.yml", "scenarios.yml")
    assert status == 1 and "'team.yml'  SUCCESS" in text and "not all scenarios pass" in text
    write(own / "team.yml", team_yml("a", "olga"))
    status, text = check_config(own, *options, "team.yml", "scenarios.yml")
    assert status == 0 and "teams/b" not in text and "were not run" not in text, text
    write(own / "team.yml", team_yml("a", "nobody"))
    status, text = check_config(own, *options, "team.yml")
    assert status == 1 and re.search(r" team.yml:7: .*nobody", text), text


def test_check_a_team_file_by_itself(repository):
    own = repository / "own"
    write(own / "team.yml", team_yml("a", "olga"))
    status, text = check_config(own, "team.yml", "scenarios.yml")
    assert status == 0 and '"olga" is not defined in this file' in text and "the scenarios were not run" in text, text
    write(own / "team.yml", team_yml("a") + TYPO)
    status, text = check_config(own, "team.yml")
    assert status == 1 and f"team.yml:{TYPO_LINE}: " in text


def test_check_several_team_files(repository):
    write(repository / "own/team.yml", team_yml("a", "nobody"))
    files = ["org/teams/b/team.yml", "org/teams/a/team.yml", "own/team.yml", "org/teams/a/team.yml"]
    status, text = check_config(repository, "--global.config", "org/global.yml", *files)
    assert status == 1 and re.findall(r"Checking '(.*)' +(\w+)", text) == list(zip(files, ["FAILED", "SUCCESS"] * 2, strict=True))


@pytest.mark.parametrize("checked, other", ["ab", "ba"])
def test_a_name_conflict_is_an_error_in_the_checked_file(repository, checked, other):
    for team in "ab":
        write(repository / f"org/teams/{team}/team.yml",
              f"team: {team}\nescalation_policy: own\nreceivers: [{{name: same, webhook_configs: [{{url: 'http://r/'}}]}}]\n"
              "escalation_policies: [{name: own, steps: [{notify: [{receiver: same}]}]}]\n")
    status, text = check_config(repository / "org", f"teams/{checked}/team.yml")
    assert status == 1 and "SUCCESS" not in text, text
    assert re.search(rf'{checked}/team.yml:3: receiver "same" is \w+ defined at teams/{other}/team.yml:3', text), text


# ---- removals, backups and shared resources ----


def test_a_removed_user_becomes_a_gap_and_the_team_is_notified(tmp_path):
    with installation(tmp_path, ["a"]) as c:
        two_steps = team_yml("a", "olga").replace("delay: 1h}", "delay: 1h}, {notify: [{user: a-bob}], delay: 1h}")
        write(c.file("teams/a/team.yml"), two_steps)
        c.run()
        write(c.file("users/olga.yml"), "# " + user_yml("olga"))
        assert 'undefined user "olga"' in c.tocsinctl("check-config", c.file("global.yml"), check=False).stdout
        c.reload()
        assert {f["state"] for f in c.files().values()} == {"current"}
        assert c.paged_for("TocsinUserMissing a") == [("/a", "a-bob/a-hook")]
        c.restart()
        c.check_paged(["a"], "bob")
        write(c.file("teams/a/team.yml"), team_yml("a"))
        c.reload()
        assert not [i for i in c.incidents("g1", "?state=open") if i["title"].startswith("Tocsin")]
        for removed in ("user olga", "steps of team a (1 of 2 left)"):
            wait_for("the audit entry", PATIENCE_S, lambda text=removed: text in c.tocsinctl("audit", "-o", "json").stdout)
            assert f'removed="{removed}"' in c.log()


@pytest.mark.parametrize("name", ["global.yml", "teams/a/team.yml"])
def test_a_rejected_file_ends_the_access_of_the_user_whom_it_removes(tmp_path, name):
    def status():
        return c.ask("g1", "/api/v1/incidents")[0]

    with installation(tmp_path, ["a"]) as c:
        write(c.file("global.yml"), c.file("global.yml").read_text() + "access: {}\nusers:\n- {name: pat, notify: [{receiver: shared}]}\n")
        without = c.file(name).read_text()
        write(c.file(name), without.replace("\nusers:\n", f"\nusers:\n- {{name: {USER}, notify: [{{receiver: shared}}]}}\n"))
        c.run()
        write(c.file(name), c.file(name).read_text().replace("\nusers:", "\nuser:"))
        c.processes["g1"].send_signal(signal.SIGHUP)
        wait_for("the rejection of the typo", PATIENCE_S, lambda: "did you mean" in c.log())
        assert status() == 200
        write(c.file(name), without + TYPO)
        c.processes["g1"].send_signal(signal.SIGHUP)
        wait_for("the end of the access", PATIENCE_S, lambda: status() in (401, 403))
        c.check_paged(["a"])
        if name != "global.yml":
            write(c.file(name), "{")
            c.restart()
            assert status() in (401, 403)


def test_a_restored_backup_has_the_last_good_versions(tmp_path):
    with installation(tmp_path, ["a", "b"]) as c:
        c.run()
        write(c.file("teams/a/team.yml"), team_yml("a").replace("a-bob", "b-bob"))
        c.reload()
        assert c.kill("g1", signal.SIGTERM) == 0
        c.tocsinctl("backup", c.path("backup.tar"), "--data", c.path("data-g1"))
        shutil.rmtree(c.path("data-g1"))
        c.tocsinctl("restore", c.path("backup.tar"), "--data", c.path("data-g1"))
        c.start_global("g1")
        c.wait_ready("g1")
        assert [c.files()[f"teams/{team}/team.yml"]["state"] for team in "ab"] == ["last_good", "current"]


def test_a_version_that_could_not_be_saved_to_its_file_survives_a_crash(tmp_path):
    with installation(tmp_path, ["a"]) as c:
        c.run()
        saved, aside = Path(c.path("data-g1", "last-good-files")), tmp_path / "aside"
        saved.rename(aside)
        saved.mkdir()  # This makes the write fail, as a full disk would.
        write(c.file("teams/a/team.yml"), team_yml("a", "a-bob"))
        c.reload()
        c.check_paged(["a"], "bob")
        saved.rmdir()
        aside.rename(saved)
        write(c.file("teams/a/team.yml"), "{")
        c.kill("g1")
        c.start_global("g1")
        c.check_paged(["a"], "bob")


def test_a_template_that_never_ends_is_replaced_by_a_fallback_text(tmp_path):
    with installation(tmp_path, ["a", "b"]) as c:
        endless = "slack_configs: [{api_url_file: url, channel: c, text: '{{ range 100000000 }}{{ end }}'}]"
        write(c.file("teams/a/team.yml"), team_yml("a").replace("webhook_configs: [{url_file: url}]", endless))
        c.run()
        c.fire("a")
        assert "execution steps" in json.dumps(wait_for("the page", PATIENCE_S, lambda: c.receiver.rows)[0]["body"])
