"""Edits together with the files, tocsinctl and the data directory. tests/unit/global/oncall/edit_store covers network faults."""
import copy
import json
import os
import re
import shutil
import signal
import subprocess
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
import yaml
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, request, wait_for
from passwords import bcrypt

PATIENCE_S = 60
LAYERS, PHONE, NEW_NUMBER = "schedule/db/layers", "user/ann/contacts.phone", "+4915177777777"


def person(name, number):
    return {"name": name, "contacts": {"phone": f"+491510000000{number}"}, "notify": [{"receiver": "sms"}]}


def rotation(*users):
    return [{"users": list(users), "start": "2020-01-06 09:00", "every": "1d"}]


def policy(*targets):
    return {"steps": [{"notify": [target], "delay": "1h"} for target in targets]}


def hook(name, path=""):
    return {"name": name, "webhook_configs": [{"url": f"@RECEIVER@/{name}{path}"}]}


FILES = {
    "global.yml": {
        "cluster": {"secret_file": "cluster.key"},
        "editing": {"users": True, "schedules": True, "teams": True},
        "profiles": {"contacts": ["phone"], "phone_prefixes": ["+49"], "receivers": ["sms"]},
        "access": {"accounts": [USER], "grants": [{"role": "admin", "team": "root", "users": [USER]},
                                                  {"role": "admin", "team": "db", "users": ["bob"]}]},
        "receivers": [hook("sms", "/{{ .User.phone }}"), hook("noc"), hook("chat")],
        "users": [person("ann", 1), person("bob", 2)],
        "escalation_policies": [{"name": "top", **policy({"receiver": "noc"})}],
        "teams": [{"name": "root", "escalation_policy": "top"}, {"name": "web", "owns": ["team=web"]},
                  {"name": "db", "owns": ["team=db"], "delegate": "db/team.yml"}]},
    "db/team.yml": {
        "team": "db", "users": [person("cat", 3), person("dan", 4)], "teams": [{"name": "backup", "owns": ["job=backup"]}],
        "schedules": [{"name": "db", "time_zone": "Europe/Berlin", "layers": rotation("ann", "bob")}],
        "escalation_policies": [{"name": "db", **policy({"schedule": "db"})}], "escalation_policy": "db", "roles": {"primary": "db"}},
}


class Installation(Cluster):
    def __init__(self, directory):
        super().__init__(directory, os.environ["PROGRAMS"], free_port_base(20), {"fra1": ["e1"]}, ["g1", "g2"])
        self.receiver, self.files = Receiver(self.port("receiver"), self.path("rows.jsonl")), copy.deepcopy(FILES)
        self.federation_extra = "duty: {lease: 10s, heartbeat: 1s}\n"
        self.make_pki()
        self.write_configs("", "route: {receiver: none}\nreceivers: [{name: none}]\n")
        self.write("web.yml", json.dumps({"basic_auth_users": dict.fromkeys((USER, "bob"), bcrypt(PASSWORD))}))
        self.write_files(".")

    def close(self):
        self.stop()
        self.receiver.close()

    def write_files(self, directory):
        os.makedirs(self.path(directory, "db"), exist_ok=True)
        self.files["global.yml"]["globals"] = [{"name": n, "url": self.global_url(n)} for n in self.globals]
        for name, content in self.files.items():
            self.write(f"{directory}/{name}", json.dumps(content).replace("@RECEIVER@", f"http://{self.address('receiver')}"))

    def roll_out(self):
        self.write_files(".")
        for node in self.globals:
            status, body = self.ask(node, "/-/reload", {})
            assert status == 200, body

    def edit(self, *args, user=USER, answer="", status=0):
        url = f"--global.url=http://{user}:{PASSWORD}@{self.address('g1/web')}"
        done = subprocess.run([self.program("tocsinctl"), "edit", *args, url], input=answer, capture_output=True, text=True, check=False)
        assert done.returncode == status, done.stderr
        return done

    def set(self, setting, value, *args, **options):
        return self.edit("set", setting, json.dumps(value), *args, *["--skip-confirmation"] * (setting == PHONE), **options)

    def setting(self, name, node="g2"):
        return self.ask(node, f"/api/v1/edits/{name}")[1]

    def edited(self):
        return [f"{e['kind']}/{e['name']}/{e['setting']}" for e in json.loads(self.edit("list", "-o", "json").stdout)["edits"]]

    def plan(self):
        self.write_files("next")
        done = self.tocsinctl("plan", self.path("global.yml"), self.path("next/global.yml"), check=False)
        assert done.returncode in (0, 2), done.stderr
        return " ".join(done.stdout.split())

    def alarms(self, name):
        return [i for node in self.globals for i in self.incidents(node) if name in i["title"] and i["state"] != "resolved"]

    def paged(self, name, **labels):
        assert self.post_alerts("fra1", "e1", [{"labels": {"alertname": name, "severity": "critical", **labels}}]) == 200
        return wait_for("the page", PATIENCE_S, lambda: [p["path"] for p in self.receiver.pages() if name in str(p["body"])])[0]

    def notices(self, setting):
        return [r for r in self.receiver.rows if f"Your change to {setting} no longer applies" in str(r["body"])]

    def shifts(self):
        response = self.ask("g2", "/api/v1/schedules/db?from=2040-01-01T00:00:00Z&until=2040-01-21T00:00:00Z")[1]
        return [(s["from"], s["users"]) for s in response["shifts"]]

    def wait_synchronized(self):
        for node in self.globals:
            self.wait_ready(node)
            wait_for("the edits", PATIENCE_S, lambda n=node: self.ask(n, "/api/v1/edits")[1]["synchronized"])


@pytest.fixture(scope="module")
def installation(tmp_path_factory):
    with closing(Installation(tmp_path_factory.mktemp("edits"))) as c:
        c.start_all()
        c.wait_synchronized()
        yield c


@pytest.fixture
def c(installation):
    installation.edit("reset", "--all", "--yes")
    installation.files = copy.deepcopy(FILES)
    installation.roll_out()
    installation.receiver.rows.clear()
    return installation


def merge(file, exported):
    for key, value in exported.items():
        if not isinstance(value, list):
            file[key] = value
            continue
        entries = {entry["name"]: entry for entry in file[key]}
        for entry in value:
            entries.setdefault(entry["name"], {}).update(entry)
        file[key] = list(entries.values())


def test_exporting_and_resetting_changes_no_shift_and_no_page(c):
    values = {PHONE: NEW_NUMBER, "user/ann/full_name": 'Änn "no": {{ .X }} #1', "user/cat/full_name": "No",
              "user/ann/time_zone": "Asia/Tokyo", "user/cat/notify": [{"receiver": "sms"}, {"receiver": "sms", "after": "5m"}],
              LAYERS: rotation("cat", ["bob", "dan"], "ann"), "team/web/escalation": policy({"receiver": "chat"}),
              "team/db/escalation": policy({"user": "ann"}, {"role": "primary"}) | {"repeat": 2}}
    c.files["db/team.yml"]["schedules"][0]["layers"][0]["leaves"] = {"ann": "2040-01-10 09:00"}
    c.roll_out()
    for setting, value in values.items():
        c.set(setting, value)

    def observe(name):
        return (c.paged(f"{name}Backup", team="db", job="backup"), c.paged(f"{name}Web", team="web"), c.shifts(),
                [c.setting(setting)["value"] for setting in values])

    before = observe("Edited")
    assert before[0].endswith(NEW_NUMBER[1:]) and before[1] == "/chat"
    assert "ann" in str(before[2][:9]) and "ann" not in str(before[2][10:]), "The file's leaves date applies to the edit."
    assert "no edits found" in c.edit("reset", "--redundant", "--yes").stdout
    for document in c.edit("export", "--contacts").stdout.split("--- # Merge into ")[1:]:
        name, text = document.split("\n", 1)
        merge(c.files[name], yaml.safe_load(text))
    assert "No changes to paging" in c.plan() and "conflict" not in c.plan()
    sent = len(c.receiver.rows)
    c.roll_out()
    c.edit("reset", "--redundant", "--yes")
    assert c.edited() == []
    assert observe("Exported") == before
    assert [r for r in c.receiver.rows[sent:] if "Exported" not in str(r)] == []


@pytest.mark.parametrize("fix", [("set", LAYERS, json.dumps(rotation("ann", "cat"))), ("reset", LAYERS, "--yes")], ids=["save", "reset"])
def test_an_edit_wins_over_a_changed_file_with_an_alarm(c, fix):
    c.set(LAYERS, rotation("ann", "cat"))
    c.files["db/team.yml"]["schedules"][0]["layers"] = rotation("dan", "cat")
    assert "The edit omits dan. The edit retains ann." in c.plan()
    c.roll_out()
    assert c.setting(LAYERS)["value"] == rotation("ann", "cat")
    alarm = wait_for("the alarm", PATIENCE_S, lambda: c.alarms("TocsinEditConflict"))[0]
    assert (alarm["team"], alarm["urgency"]) == ("db", "low")
    assert "omits dan" in alarm["summary"]
    assert any("omits dan" in c.ask(node, f"/api/v1/incidents/{alarm['id']}")[1].get("alarm_summary", "") for node in c.globals)
    assert "\ntocsin_global_edit_conflicts 1\n" in c.ask("g2", "/metrics")[1]
    c.edit(*fix)
    wait_for("the alarm to resolve", PATIENCE_S, lambda: not c.alarms("TocsinEditConflict"))


def days_from_now(n):
    return f"{datetime.now(UTC).date() + timedelta(days=n)} 09:00"


def weekly(*users, **more):
    """The second entry has the current shift, which ends in four days."""
    return [{"users": list(users), "start": days_from_now(-10), "every": "1w", **more}]


def set_file_layers(c, layers):
    c.files["db/team.yml"]["schedules"][0]["layers"] = layers
    c.roll_out()


@pytest.mark.parametrize(("layers", "conflicts"), [
    (weekly("ann", ["bob", "dan"], "cat", leaves={"cat": "2040-01-01", "ann": "2039-01-01"}), False),
    (weekly("ann", "bob", "cat", leaves={"cat": "2040-01-01"}), False),
    (weekly("ann", "bob", "cat", leaves={"cat": "2041-01-01"}), True),
    (weekly("ann", "bob", "cat", leaves={"cat": "2040-01-01"}, every="2w"), True),
    (weekly("ann", ["bob", "dan"]), True),
], ids=["new_date", "deleted_from_both", "later_date", "other_change", "retained_by_the_edit"])
def test_a_departure_in_the_file_conflicts_only_if_the_edit_ignores_it(c, layers, conflicts):
    set_file_layers(c, weekly("ann", ["bob", "dan"], "cat", leaves={"cat": "2040-01-01"}))
    c.set(LAYERS, weekly("cat", "bob", "ann"))
    c.files["db/team.yml"]["schedules"][0]["layers"] = layers
    assert ("still applies" in c.plan()) == conflicts
    c.roll_out()
    assert c.setting(LAYERS)["edit"]["file_changed"] == conflicts


@pytest.mark.parametrize("edited", [False, True], ids=["file", "edit"])
@pytest.mark.parametrize(("last_day", "has_shift"), [(4, False), (5, True)], ids=["no_shift_left", "one_shift_left"])
def test_a_deleted_user_raises_an_alarm_only_with_a_shift_left(c, edited, last_day, has_shift):
    def alarms():
        return c.alarms("TocsinUserMissing") + c.alarms("TocsinEditConflict")

    wait_for("earlier alarms to resolve", PATIENCE_S, lambda: not alarms())
    layers = weekly("ann", "bob", "dan", leaves={"dan": days_from_now(last_day)})
    if edited:
        c.set(LAYERS, layers)
    else:
        set_file_layers(c, layers)
    c.files["db/team.yml"]["users"].pop()
    c.roll_out()
    assert bool(alarms()) == has_shift


def test_a_rotation_can_be_edited_while_it_names_a_deleted_leaver(c):
    c.set(LAYERS, weekly("dan", "ann", "bob", leaves={"dan": days_from_now(-20)}))
    c.files["db/team.yml"]["users"].pop()
    c.roll_out()
    c.tocsinctl("schedule", "edit", "db", "--add=cat", "--yes")
    shifts = c.ask("g2", f"/api/v1/schedules/db?until={days_from_now(30)[:10]}")[1]["shifts"]
    assert [shift["user"] for shift in shifts] == ["bob", "cat", "ann", "bob", "cat"]
    assert "dan" not in str(c.setting(LAYERS)["value"][-1])


def test_the_plan_warns_of_an_edit_that_outlasts_a_trial(c):
    c.set("team/db/escalation", policy({"receiver": "chat"}) | {"trial": True})
    c.files["db/team.yml"]["escalation_policies"][0] |= policy({"user": "ann"})
    assert "The edit is a trial policy, which wakes no one." in c.plan()


def test_the_saving_node_and_its_peer_show_the_same_edit(c):
    for setting, value in ((LAYERS, rotation("cat")), (PHONE, "+49 151 7777-7777")):
        c.set(setting, value)
        assert c.setting(setting, "g1") == c.setting(setting, "g2")


def test_removed_names_never_break_paging(c):
    c.set(LAYERS, rotation("cat", "dan"))
    c.set("team/db/escalation", policy({"receiver": "chat"}, {"user": "dan"}, {"user": "cat"}))
    c.set("team/web/escalation", policy({"receiver": "chat"}))
    shifts = c.shifts()
    c.files["global.yml"]["receivers"].pop()
    c.files["db/team.yml"]["users"].pop()
    assert "applies only in part" in c.plan()
    c.roll_out()
    assert c.shifts() == [(start, [] if users == ["dan"] else users) for start, users in shifts]
    assert c.paged("Partial", team="db").endswith("0003")
    assert c.paged("Fallback", team="web") == "/noc"
    assert wait_for("the alarm", PATIENCE_S, lambda: c.alarms("TocsinEditUnusable"))[0]["team"] == "web"


def rename_schedule(c):
    file = c.files["db/team.yml"]
    file["schedules"][0] |= {"name": "dba", "layers": rotation("dan")}
    file["escalation_policies"][0] |= policy({"schedule": "dba"})
    file["roles"] = {"first": "dba"}


@pytest.mark.parametrize(("name", "steps"), [
    ("Schedule", [[{"schedule": "db"}, {"receiver": "chat"}], [{"user": "ann"}]]),
    ("Role", [[{"role": "primary"}, {"receiver": "chat"}], [{"user": "ann"}]]),
    ("User", [[{"user": "cat"}, {"receiver": "chat"}], [{"user": "ann"}]]),
    ("LaterStep", [[{"receiver": "chat"}], [{"schedule": "db"}]])])
def test_an_escalation_that_loses_its_people_gives_way_to_the_file(c, name, steps):
    c.set("team/db/escalation", {"steps": [{"notify": targets, "delay": "1h"} for targets in steps]}, user="bob")
    rename_schedule(c)
    del c.files["db/team.yml"]["users"][0]
    plan = c.plan()
    assert "replaced by the file's value" in plan and "still applies" not in plan
    c.roll_out()
    assert c.paged(f"Lost{name}", team="db").endswith("0004")
    assert wait_for("the notice", PATIENCE_S, lambda: c.notices("the escalation of team db"))[0]["path"].endswith("0002")


def test_rules_that_lose_the_immediate_one_give_way_to_the_file(c):
    c.files["global.yml"]["receivers"].append(hook("push", "/{{ .User.phone }}"))
    c.files["global.yml"]["profiles"]["receivers"].append("push")
    c.roll_out()
    c.set("user/bob/notify", [{"receiver": "push"}, {"receiver": "sms", "after": "30m"}], user="bob")
    c.set("user/ann/notify", [{"receiver": "sms"}, {"receiver": "push", "after": "30m"}])
    c.set(LAYERS, rotation("bob"))
    c.files = copy.deepcopy(FILES)
    c.roll_out()
    assert [c.setting(f"user/{name}/notify")["edit"]["state"] for name in ("bob", "ann")] == ["unusable", "partial"]
    assert c.paged("LostRule", team="db").endswith("0002")
    wait_for("the notice", PATIENCE_S, lambda: c.notices("the notification rules of user bob"))


def test_the_author_is_notified_of_a_renamed_schedule_and_moves_the_edit(c):
    c.set(LAYERS, rotation("cat"), user="bob")
    assert "still exists" in c.edit("move", "schedule/db", "dba", status=1).stderr
    rename_schedule(c)
    assert "edit move schedule/db NEW_NAME" in c.plan()
    c.roll_out()
    assert "edit move schedule/db" in str(wait_for("the notice", PATIENCE_S, lambda: c.notices("the layers of schedule db")))
    c.roll_out()
    assert "not found" in c.edit("move", "schedule/db", "typo", status=1).stderr
    c.edit("move", "schedule/db", "dba", user="bob")
    assert c.edited() == ["schedule/dba/layers"]
    assert c.paged("Moved", team="db").endswith("0003")
    assert len(c.notices("the layers of schedule db")) == 1


def test_a_renamed_team_raises_an_alarm_until_its_edit_is_moved(c):
    c.set("team/web/escalation", policy({"receiver": "chat"}))
    c.files["global.yml"]["teams"][1]["name"] = "www"
    c.roll_out()
    wait_for("the alarm", PATIENCE_S, lambda: "edit move team/web" in str(c.alarms("TocsinEditUnusable root")))
    c.edit("reset", "team/web", "--yes", user="bob", status=1)
    c.set("team/www/escalation", policy({"user": "ann"}))
    assert "already has an edit" in c.edit("move", "team/web", "www", status=1).stderr
    c.edit("reset", "team/www", "--yes")
    c.edit("move", "team/web", "www")
    assert c.paged("RenamedTeam", team="web") == "/chat"
    wait_for("the alarm to resolve", PATIENCE_S, lambda: not c.alarms("TocsinEditUnusable"))


def test_the_edits_of_a_removed_user_are_dormant(c):
    c.set("user/dan/time_zone", "Asia/Tokyo")
    c.set("user/cat/time_zone", "Asia/Tokyo")
    dan = c.files["db/team.yml"]["users"].pop()
    assert "tocsinctl edit reset user/dan/time_zone" in c.plan()
    c.roll_out()
    wait_for("the finding", PATIENCE_S, lambda: "of user dan by demo is dormant" in str(c.ask("g1", "/api/v1/status")), every=1)
    assert "dan" not in c.edit("export").stdout
    c.files["db/team.yml"]["users"].append(dan)
    assert "will apply again" in c.plan()
    c.edit("reset", "--dormant", "--yes")
    assert c.edited() == ["user/cat/time_zone"]


def test_the_documented_offboarding_resets_all_edits_of_the_user(c):
    guide = (Path(__file__).parents[3] / "docs/operate/people.md").read_text()
    [command] = re.findall(r"`tocsinctl edit ([^`]+)`", guide.split("### Remove a user\n")[1].split("\n#")[0])
    settings = {"full_name": "Dan", "time_zone": "Asia/Tokyo", "notify": [{"receiver": "sms"}, {"receiver": "sms", "after": "5m"}]}
    for name, value in settings.items():
        c.set(f"user/dan/{name}", value)
    c.set("user/dan/contacts.phone", NEW_NUMBER, "--skip-confirmation")
    c.set("user/cat/time_zone", "Asia/Tokyo")
    c.files["db/team.yml"]["users"].pop()
    c.roll_out()
    assert len(c.edited()) == 5

    c.edit(*command.replace("NAME", "dan").split(), answer="y\n")
    assert c.edited() == ["user/cat/time_zone"]
    c.files["db/team.yml"]["users"].append(person("dan", 5))  # A new colleague with the same name inherits nothing.
    c.roll_out()
    assert c.setting("user/dan/contacts.phone")["value"] == "+4915100000005"


def test_a_rejected_file_keeps_edits_and_still_locks_out_a_removed_user(c):
    c.set(LAYERS, rotation("cat"))
    c.files["global.yml"]["users"].pop()
    c.files["global.yml"]["typo"] = True
    c.write_files(".")
    assert c.ask("g1", "/-/reload", {})[0] != 200
    c.set(LAYERS, rotation("dan"), user="bob", status=1)
    assert "cat" in c.tocsinctl("simulate", "alertname=A", "severity=critical", "team=db").stdout


def test_the_files_apply_while_editing_is_off(c):
    c.set(LAYERS, rotation("cat"))
    del c.files["global.yml"]["editing"]
    assert "Shifts that change" in c.plan()
    c.roll_out()
    assert c.setting(LAYERS)["value"] == rotation("ann", "bob")
    assert "editing.schedules is off" in c.set(LAYERS, rotation("dan"), status=1).stderr


def test_contacts_stay_private_and_a_reset_asks_first(c):
    c.set(PHONE, NEW_NUMBER)
    c.set(PHONE, NEW_NUMBER, user="bob", status=1)
    c.edit("export", "--contacts", user="bob", status=1)
    c.edit("show", PHONE, user="bob", status=1)
    wait_for("the audit entry", PATIENCE_S, lambda: "edit.save" in c.tocsinctl("audit", "--user", "bob", "-o", "json").stdout)
    audit = c.tocsinctl("audit", "-o", "json").stdout
    assert PHONE in audit
    c.files["global.yml"]["users"][0] = person("ann", 9)
    assert "The files have changed the phone contact of user ann" in c.plan()
    at_edge = [file.read_bytes() for file in Path(c.path("data-fra1-e1")).iterdir() if file.is_file()]
    for text in audit, c.plan(), c.edit("export").stdout, c.ask("g1", "/api/v1/edits"), Path(c.path("g1.log")).read_text(), at_edge:
        assert NEW_NUMBER[1:] not in str(text)
    assert "back to +4915100000001" in c.edit("reset", "user/ann", status=1).stdout
    assert c.edited() == [PHONE]
    c.edit("reset", "user/ann", answer="y\n")
    assert c.edited() == []


def test_saving_from_a_file_and_resetting_by_author(c):
    version = c.setting(LAYERS)["version"]
    c.write("layers.yml", c.edit("show", LAYERS).stdout.replace("ann", "dan"))
    c.edit("set", LAYERS, "--file", c.path("layers.yml"), "--if-version", version, user="bob")
    assert c.setting(LAYERS)["value"] == rotation("dan", "bob")
    assert "# Edited by bob" in c.edit("show", LAYERS).stdout
    assert c.ask("g2", f"/api/v1/edits/{LAYERS}", {"value": rotation("cat"), "version": version}, "PUT")[0] == 409
    c.edit("set", "user/ann/full_name", "Ann Lee")
    c.edit("reset", "--yes", status=1)
    c.edit("reset", "user/an", "--yes")
    c.edit("reset", "--by", "bob", "--yes")
    assert c.edited() == ["user/ann/full_name"]


@pytest.mark.parametrize(("setting", "value", "error"), [
    ("team/web/escalation", policy({"user": "cat"}), "belongs to another team's file"), ("team/web/escalation", {"steps": []}, "step"),
    ("team/web/owns", [], "cannot be edited"), (LAYERS, [{"users": ["ann"], "evry": "1w"}], "evry"), (LAYERS, None, "layer"),
    ("user/ann/time_zone", "Mars/Olympus", "Mars/Olympus"), ("user/ann/full_name", "x" * 40000, "too long"),
    ("user/eve/full_name", "Eve", "not found")], ids=range(8))
def test_an_invalid_value_is_rejected(installation, setting, value, error):
    assert error in installation.set(setting, value, status=1).stderr


def test_backups_keep_edits(c):
    data = c.path("data-g2")
    c.set(LAYERS, rotation("cat"))
    c.tocsinctl("backup", "make", c.path("backup.tar"), "--data", data)
    c.kill("g2", signal.SIGTERM)
    assert "reconnect: g2" in c.set(LAYERS, rotation("dan")).stderr
    shutil.rmtree(data)
    c.tocsinctl("restore", c.path("backup.tar"), "--data", data)
    c.kill("g1")
    c.start_global("g2")
    c.wait_ready("g2")
    assert c.setting(LAYERS)["value"] == rotation("cat")
    assert request(f"{c.url('g2')}/api/v1/edits/{LAYERS}", user=f"bob:{PASSWORD}", method="DELETE")[0] == 503
    c.start_global("g1")
    c.wait_synchronized()
    assert c.setting(LAYERS)["value"] == rotation("dan")


def test_editing_requires_roles_and_a_cluster(tmp_path):
    with closing(Installation(tmp_path)) as c:
        c.global_mesh = False
        c.start_global("g1")
        assert c.processes["g1"].wait(PATIENCE_S) != 0
        assert "editing requires a cluster" in (tmp_path / "g1.log").read_text()
        del c.files["global.yml"]["access"]
        c.write_files(".")
        done = c.tocsinctl("check-config", c.path("global.yml"), check=False)
        assert 'editing requires an "access" section' in done.stdout + done.stderr
