"""Paging a schedule through an inherited or shared policy gives a team no permission for it."""
import subprocess
from contextlib import closing

import pytest
from editor_world import USER, EditorWorld, policy, weekly


@pytest.fixture(name="w", scope="module")
def make_world(tmp_path_factory):
    with closing(EditorWorld(tmp_path_factory.mktemp("owners"), ["g1"])) as w:
        w.config["schedules"] += [{"name": name, "time_zone": "UTC", "layers": [weekly("dave")]} for name in ("sre", "dba")]
        w.config["escalation_policies"][0] |= policy({"user": "bob"}, {"schedule": "sre"})  # The network team inherits it.
        w.config["escalation_policies"][1] |= policy({"schedule": "storage"}, {"schedule": "dba"})
        w.config["teams"].append({"name": "db", "owns": ["team=db"], "roles": {"primary": "dba"}, "members": ["erin"]})
        for team, user in ("network", "bob"), ("db", "erin"):
            w.config["access"]["grants"].append({"role": "admin", "team": team, "users": [user]})
        w.accounts["erin"] = w.accounts[USER]
        yield w.run()


@pytest.mark.parametrize("schedule, owner, other", [("sre", USER, "bob"), ("dba", "erin", "lead"), ("storage", "lead", "bob")])
def test_only_the_owners_edit_and_override_a_schedule(w, schedule, owner, other):
    for who, status in (other, 403), (owner, 200):
        w.save_edit(f"schedule/{schedule}/layers", [weekly("carol")], who=who, status=status)
        w.api("POST", f"schedules/{schedule}/overrides", {"user": "alice", "for": "1h"}, who=who, status=status)


def test_a_note_names_each_schedule_whose_owners_have_changed(w):
    done = subprocess.run([w.program("tocsinctl"), "check-config", w.path("global.yml")], capture_output=True, text=True, check=False)
    lines = [line for line in (done.stdout + done.stderr).splitlines() if "belongs to team" in line]
    assert all("note" in line for line in lines)
    assert {tuple(line.split('"')[1:4:2]) for line in lines} == {("storage", "storage"), ("sre", "root"), ("dba", "db")}
