"""The commands `tocsinctl users` and `tocsinctl password`."""
import json
from contextlib import closing

import pytest
from access_world import PATIENCE_S
from cluster import PASSWORD, USER, wait_for
from people_commands import at_terminal, ctl
from people_world import PeopleWorld, basic


@pytest.fixture(name="w", scope="module")
def start_world(tmp_path_factory):
    with closing(PeopleWorld(tmp_path_factory.mktemp("commands"), ["g1", "g2"])) as world:
        yield world.run()


def rotation(w):
    return w.value("schedule/storage/layers")[-1]["users"]


def test_a_lead_adds_a_person_at_a_terminal(w):
    phone, current = "+4915200000001", w.shifts(1)
    with at_terminal(w, "users", "add", "nina", "--full-name=Nina Ito", f"--contact=phone={phone}", "--rotation=storage") as (run, enter):
        enter("y")
        wait_for("the code", PATIENCE_S, lambda: phone in w.pages())
        enter("1")
        enter(w.code_for(phone))
        printed, prompts = run.communicate(timeout=PATIENCE_S)
    assert run.returncode == 0 and "Add nina to team storage?" in prompts and prompts.count("Enter the code") == 2
    assert "/#/password?login=nina&key=" in printed and "nina joins the rotation storage" in printed
    assert "nina" in rotation(w) and w.shifts(1) == current and w.api("GET", "users/nina")["full_name"] == "Nina Ito"


def test_a_script_adds_and_confirms_a_person(w):
    added = json.loads(ctl(w, "users", "add", "omar", "--contact=phone=+4915200000002", "-ojson").stdout)
    assert added["results"][0]["accepted"] and "login=omar" in added["invitation"]["url"]
    assert "specify --code" in ctl(w, "users", "confirm", "omar", status=1).stderr
    assert "users confirm omar --code CODE" in ctl(w, "users", "confirm", "omar", "--contact=phone=+4915200000003").stdout
    ctl(w, "users", "confirm", "omar", "--code", w.code_for("+4915200000002"), status=1)
    assert "Sent a code" in ctl(w, "users", "confirm", "omar", "--resend").stdout
    assert "omar can now be paged" in ctl(w, "users", "confirm", "omar", "--code", w.code_for("+4915200000003")).stdout
    assert "not waiting" in ctl(w, "users", "confirm", "omar", status=1).stderr


def test_only_a_root_admin_skips_the_code(w):
    assert "--contact KEY=VALUE" in ctl(w, "users", "add", "pia").stdout
    skip = ["users", "confirm", "pia", "--contact=phone=+4915200000004", "--skip-confirmation"]
    assert "canceled" in ctl(w, *skip, who=USER, status=1).stderr
    assert "root team" in ctl(w, *skip, "--yes", status=1).stderr
    ctl(w, *skip, "--yes", who=USER)
    assert "unconfirmed" not in w.api("GET", "users/pia")


def test_invalid_input_adds_no_one(w):
    assert "KEY=VALUE" in ctl(w, "users", "add", "quinn", "--contact=+4915200000005", status=1).stderr
    assert "only a team's admin" in ctl(w, "users", "add", "quinn", who="alice", status=1).stderr
    assert "permission denied" in ctl(w, "users", "add", "quinn", "--team=network", status=1).stderr
    w.config["access"]["grants"] += [{"role": "admin", "team": team, "users": ["zk"]} for team in ("storage", "network")]
    w.accounts["zk"] = w.accounts["lead"]
    w.reload()
    assert "--team is required" in ctl(w, "users", "add", "quinn", who="zk", status=1).stderr
    w.api("GET", "users/quinn", status=404)


def test_a_token_locks_and_a_root_admin_unlocks(w):
    assert "canceled" in ctl(w, "users", "lock", "dave", who=USER, status=1).stderr
    assert "Locked dave." in ctl(w, "users", "lock", "dave@example.org", "--yes", who="lock-token").stdout
    ctl(w, "users", "lock", "dave", "--reason=lost phone", who=USER, typed="y\n")
    assert w.whoami("g2", basic("dave")) is None
    for who in ("lock-token", "lead"):
        ctl(w, "users", "unlock", "dave", "--yes", who=who, status=1)
    printed = ctl(w, "users", "unlock", "dave", "--yes", who=USER).stdout
    assert "token:lock-token" in printed and "lost phone" in printed and w.whoami("g2", basic("dave")) == "dave"
    assert "dave is not locked" in ctl(w, "users", "unlock", "dave", who=USER, status=1).stderr


def test_an_offboarding_without_a_substitute_only_locks(w):
    done = ctl(w, "users", "offboard", "bob", "--yes", who=USER, status=1)
    assert "bob has the current shift in schedule storage" in done.stdout and "locked but not offboarded" in done.stderr
    assert "where it still works:\n  fra1/e1\n" in done.stdout and "these files:\n  global.yml\n" in done.stdout
    result = json.loads(ctl(w, "users", "offboard", "bob", "--substitute=carol", "--yes", "-ojson", who=USER).stdout)
    assert result["offboarded"] and result["edge_logins"] == ["fra1/e1"] and w.shifts(1) == ["carol"]


def test_memberships(w):
    def teams():
        return w.api("GET", "users/dave")["teams"]

    ctl(w, "users", "members", "storage", "--add=dave")
    assert teams() == ["storage"] and ctl(w, "users", "members", "storage").stdout.splitlines()[1].split()[:3] == ["dave", "added", "lead"]
    ctl(w, "users", "members", "storage", "--remove=dave")
    assert teams() == []
    ctl(w, "users", "members", "storage", "--reset=dave")
    assert "No memberships" in ctl(w, "users", "members", "storage").stdout
    assert "only one of" in ctl(w, "users", "members", "storage", "--add=dave", "--remove=alice", status=1).stderr


def test_passwords(w):
    first, second = "the first password", "the second password"
    assert "at least 12" in ctl(w, "password", who="alice", typed="short\n", status=1).stderr
    with at_terminal(w, "password", who="alice") as (run, enter):
        enter(first)
        enter(second)
        assert "differ" in run.communicate(timeout=PATIENCE_S)[1]
    ctl(w, "login", who="alice")
    ctl(w, "password", who=None, typed=f"wrong\n{first}\n", status=1)
    ctl(w, "password", who=None, typed=f"{PASSWORD}\n{first}\n")
    assert w.whoami("g2", basic("alice", first)) == "alice"

    ctl(w, "users", "password-link", "alice", status=1)
    key = ctl(w, "users", "password-link", "alice", who=USER).stdout.partition("key=")[2].strip()
    assert w.call("g2", "POST", "/api/tocsin/v1/password/link", body={"login": "alice", "key": key, "password": second}).status == 200


def test_a_change_names_the_nodes_that_lack_it(w):
    w.kill("g2")
    assert "until they reconnect: g2" in ctl(w, "users", "lock", "erin", "--yes").stderr
