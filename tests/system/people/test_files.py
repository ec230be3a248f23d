"""The commands that compare, export, back up and convert an installation with added people and leavers."""
import json
import signal
from contextlib import closing
from pathlib import Path

import pytest
import yaml
from cluster import USER
from people_commands import ctl
from people_world import PeopleWorld, basic

PHONE = "+4915200000001"


@pytest.fixture(name="w")
def start_world(tmp_path):
    """Nina has been added, Omar is unconfirmed, Carol has left, Erin is locked, and Dave has joined the storage team."""
    with closing(PeopleWorld(tmp_path, ["g1"])) as world:
        world.run()
        world.hire("nina", PHONE, rotations=["storage"], full_name="Nina Ito", login="n.ito@example.org")
        world.add("omar")
        world.api("POST", "users/carol/offboarding", {})
        world.lock("erin")
        world.api("PUT", "members/storage/dave", {"member": True})
        yield world


def plan(w, change, status):
    config = yaml.safe_load(Path(w.path("global.yml")).read_text())
    change(config)
    w.write("new.yml", yaml.safe_dump(config))
    return json.loads(ctl(w, "plan", w.path("global.yml"), w.path("new.yml"), "-ojson", who="dashboard-token", status=status).stdout)


def conflicts(result):
    return {row["setting"]: row["state"] for row in result["edits"]}


def test_plan_knows_the_people(w):
    user, leaver = {"notify": [{"receiver": "hook"}]}, {"person/carol": "offboarded"}
    assert conflicts(plan(w, lambda _: None, 0)) == leaver
    shadowed = plan(w, lambda c: c["users"].append({"name": "nina", **user}), 2)
    assert conflicts(shadowed).items() >= {("person/nina", "shadowed")} and PHONE not in json.dumps(shadowed)
    for name in ("Nina", "n.ito"):
        w.write("web-team.yml", yaml.safe_dump({"team": "web", "escalation_policy": "top", "users": [{"name": name, **user}]}))
        rejected = plan(w, lambda c: c["teams"].append({"name": "web", "owns": ["team=web"], "delegate": "web-team.yml"}), 2)
        assert conflicts(rejected) == leaver | {"person/nina": "rejected"}
    assert "nina" in json.dumps(plan(w, lambda c: c["default_notify"].append({"receiver": "sms", "after": "5m"}), 2)["changes"])

    del w.config["editing"]
    assert w.reload()[0].status == 200
    assert conflicts(plan(w, lambda _: None, 0)) == leaver


def test_a_rollout_continues_while_the_files_name_leavers(w):
    """The rollout accepts the exit statuses 0 and 1. Dave is a fixed recipient of standby, and has a login at the edge."""
    w.api("POST", "users/dave/offboarding", {}, USER)
    assert w.reload()[0].status == 200 and w.call("fra1/e1", "POST", "/-/reload", basic(USER)).status == 200
    printed = ctl(w, "status", who="dashboard-token", status=1).stdout
    assert "pages dave" in printed and "login carol" in printed
    assert "nina" in ctl(w, "schedule", "show", "storage").stdout


def test_an_export_moves_the_people_into_the_files(w):
    shifts, hidden = w.shifts(6), ctl(w, "edit", "export")
    assert PHONE not in hidden.stdout and "add --contacts" in hidden.stderr and "omar has no confirmed contact" in hidden.stderr
    assert yaml.safe_load(ctl(w, "edit", "export", "team/storage").stdout).keys() == {"teams"}
    printed = ctl(w, "edit", "export", "--contacts", who=USER).stdout
    assert "# carol has been offboarded." in printed and "# erin is locked." in printed
    export = yaml.safe_load(printed)
    assert export["users"] == [{"name": "nina", "full_name": "Nina Ito", "logins": ["n.ito@example.org"], "contacts": {"phone": PHONE},
                                "notify": [{"receiver": "sms"}]}]
    assert export["teams"] == [{"name": "storage", "members": ["alice", "erin", "nina", "dave"]}]

    assert "no file defines nina" in ctl(w, "users", "forget", "nina", who=USER, status=1).stderr
    w.config["users"] += export["users"]
    w.config["teams"][1] |= export["teams"][0]
    w.config["schedules"][0] |= export["schedules"][0]
    assert w.reload()[0].status == 200
    ctl(w, "edit", "reset", "--redundant", "--yes", who=USER)
    ctl(w, "users", "forget", "nina", who=USER)
    nina = w.api("GET", "users/nina")
    assert "recorded" not in nina and nina["teams"] == ["storage"] and w.shifts(6) == shifts
    assert "no edits found" in ctl(w, "edit", "list").stdout


def test_a_broad_reset_keeps_the_contacts_of_added_people(w):
    assert "user/nina/contacts.phone" in ctl(w, "edit", "list").stdout
    assert "added people are kept" in ctl(w, "edit", "reset", "--by=lead", "--yes", who=USER).stderr
    assert "unconfirmed" not in w.api("GET", "users/nina")
    assert [e["name"] for e in w.api("GET", "edits")["edits"]] == ["nina"]


def test_a_restore_warns_about_leavers(w):
    data, backup = w.path("data-g1"), w.path("backup.tar")
    assert w.call("g1", "POST", "/api/tocsin/v1/password", basic("alice"), {"password": "a long new password"}).status == 200
    w.lock("dave")
    w.unlock("dave")
    runs = [w.tocsinctl("backup", "make", backup, "--data", data), w.tocsinctl("backup", "verify", backup)]
    w.kill("g1", signal.SIGTERM)
    restored = w.tocsinctl("restore", backup, "--data", data, "--force")
    assert "offboarded after the backup can log in again" in restored.stderr
    assert not any("$2" in done.stdout + done.stderr for done in (*runs, restored))
