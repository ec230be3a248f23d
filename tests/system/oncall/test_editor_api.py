"""Previews of rotations and policies, their commands, and the permissions to edit."""
import json
import random
from contextlib import closing
from pathlib import Path

import pytest
import yaml
from editor_world import POLICY, ROTATION, USER, EditorWorld, day, login, policy, weekly

NON_MEMBER = "dave is not a member of team storage"


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    with closing(EditorWorld(tmp_path_factory.mktemp("editors"), ["g1"])) as made:
        made.config["teams"].append({"name": "db", "owns": ["team=db"], "delegate": "db.yml"})
        made.write("db.yml", json.dumps({
            "team": "db", "escalation_policy": "top",
            "receivers": [{"name": "db-hook", "webhook_configs": [{"url": f"http://{made.address('receiver')}/db"}]}],
            "users": [{"name": "dba", "notify": [{"receiver": "db-hook"}]}]}))
        made.config["teams"][1]["members"] += ["erin"]
        yield made.run()


@pytest.fixture
def w(world):
    yield world
    world.reset_all()


# ---- keeping the current shift ----

@pytest.mark.parametrize(("users", "shifts"), [
    (["alice", "bob", "carol", "dave"], "bob carol dave alice bob"),
    (["bob", "carol"], "bob carol bob carol bob"),
    (["bob", "alice", "carol"], "bob alice carol bob alice"),
    (["alice", "carol"], "bob carol alice carol alice"),
    (["dave", "erin"], "bob dave erin dave erin"),
    (["alice", ["bob", "dave"], "carol"], "bob carol alice bob+dave carol"),
])
@pytest.mark.parametrize("timing", [{}, {"effective": "next-handoff"}])
def test_a_change_of_people_keeps_the_current_shift(w, users, shifts, timing):
    preview = w.preview(ROTATION, [weekly(*users)], **timing)
    assert (preview["on_call"], preview["teams"]) == ({"old": ["bob"], "new": ["bob"]}, ["storage", "disks"])
    assert [text.split(", and")[0] for text in preview["warnings"]] == [NON_MEMBER] * ("dave" in shifts)
    assert w.shifts(4) == ["bob", "carol", "alice", "bob"]
    w.save_edit(ROTATION, preview["value"])
    assert w.shifts(5) == shifts.split()


@pytest.mark.parametrize("every", ["1w", "5d", "1mo"])
def test_repeated_random_changes_keep_the_current_shift(w, every):
    rng = random.Random(every)
    w.save_edit(ROTATION, [weekly("alice", "bob", every=every)])
    current = w.shifts(1)
    for _ in range(15):
        users = rng.sample(["alice", "bob", "carol", "dave", "erin"], rng.randint(1, 5))
        w.save_edit(ROTATION, w.preview(ROTATION, [weekly(*users, every=every, start=w.value(ROTATION)[0]["start"])])["value"])
        assert w.shifts(1) == current, users


def test_shared_shifts_single_users_and_moved_layers_keep_the_current_shift(w):
    w.save_edit(ROTATION, [weekly("alice", ["bob", "dave"], "carol")])
    w.save_edit(ROTATION, w.preview(ROTATION, [weekly("alice", "dave")])["value"])
    assert w.shifts(3) == ["bob+dave", "alice", "dave"]
    w.save_edit(ROTATION, [{"users": ["bob"]}])
    w.save_edit(ROTATION, w.preview(ROTATION, [{"users": ["erin"]}, weekly("alice", "bob")], origins=[None, 0])["value"])
    assert w.shifts(2) == ["bob", "alice"]


@pytest.mark.parametrize("changes", [{"every": "2d"}, {"start": day(6)}, {"start": day(-72)},
                                     {"users": ["carol", "erin", "bob", "alice"]}])
@pytest.mark.parametrize("timing", [{}, {"effective": "next-handoff"}])
def test_other_changes_keep_the_current_shift_and_leave_no_gap(w, changes, timing):
    layer = weekly("alice", "bob", "carol", "erin", joins={"erin": day(-10)})
    w.save_edit(ROTATION, [layer])
    preview = w.preview(ROTATION, [layer | changes], **timing)
    assert preview["warnings"] == []
    assert preview["shifts"][0]["from"] >= day(4).replace(" ", "T")


# ---- changes at a date ----

@pytest.mark.parametrize(("origins", "shifts"), [([1, 0], "erin carol"), ([0], "erin carol"), ([0, 1, None], "erin dave"),
                                                 ([None], "erin dave")])
def test_layers_are_moved_removed_and_added_at_the_handoff(w, origins, shifts):
    layers = {0: weekly("alice", "bob", "carol"), 1: weekly("erin", "lead"), None: {"users": ["dave"]}}
    w.save_edit(ROTATION, [layers[0], layers[1]])
    w.api("PUT", f"edits/{ROTATION}", {"value": [layers[n] for n in origins], "origins": origins, "effective": "next-handoff"})
    assert w.shifts(2) == shifts.split()


def test_invalid_dates_are_rejected(w):
    for effective in ("soon", day(-1), day(400), 7):
        w.preview(ROTATION, [weekly("bob")], status=400, effective=effective)
    w.preview(ROTATION, [weekly("bob")] * 2, status=400, effective=day(9), origins=[0, 0])
    w.preview(ROTATION, [weekly("bob", end=day(8))], status=400, effective=day(9), origins=[None])
    w.preview(POLICY, policy({"user": "erin"}), status=400, effective=day(9))
    assert "apply now" in w.ctl("schedule", "edit", "storage", "--reset", "--effective", day(9), status=1)


def test_the_export_omits_ended_versions_and_can_replace_the_edit(w):
    w.save_edit(ROTATION, [weekly("alice", end=day(-3)), weekly("bob", "erin", start=day(-3))])
    layers = yaml.safe_load(w.ctl("edit", "export"))["schedules"][0]["layers"]
    assert layers == [weekly("bob", "erin", start=day(-3))]
    schedule = w.config["schedules"][0]
    w.config["schedules"][0] = schedule | {"layers": layers}
    w.reload()
    [edit] = w.api("GET", "edits")["edits"]
    w.config["schedules"][0] = schedule
    w.reload()
    assert edit["redundant"] and not edit["edit"]["file_changed"]


def test_a_deleted_user_can_be_removed_at_a_date(w):
    w.config["users"].append({"name": "gone", "notify": [{"receiver": "hook"}]})
    w.reload()
    w.save_edit(ROTATION, [weekly("gone", "bob", "carol")])
    w.config["users"].pop()
    w.reload()
    w.ctl("schedule", "edit", "storage", "--remove=gone", "--effective", day(9), "--yes")
    assert w.shifts(4) == ["bob", "carol", "bob", "carol"]


# ---- the effect ----

def test_the_preview_lists_the_same_shifts_and_gaps_as_plan(w):
    layers = [weekly("alice", "dave", [])]
    preview = w.preview(ROTATION, layers, keep_current_shift=False)
    for name, value in (("old.yml", w.value(ROTATION)), ("new.yml", layers)):
        schedules = [w.config["schedules"][0] | {"layers": value}, *w.config["schedules"][1:]]
        w.write(name, json.dumps(w.config | {"schedules": schedules}).replace("@RECEIVER@", f"http://{w.address('receiver')}"))
    plan = json.loads(w.tocsinctl("plan", w.path("old.yml"), w.path("new.yml"), "-o", "json", check=False).stdout)
    assert preview["shifts"][1:3] == plan["shifts"][1:3] != []
    gaps = [gap["text"].split(", and")[0] for gap in plan["gaps"]]
    assert len(gaps) == 3
    assert [text.split(", and")[0] for text in preview["warnings"]] == ["This changes who is on call right now.", *gaps, NON_MEMBER]


def test_the_preview_warns_of_absent_people_and_lost_overrides(w):
    period = {"from": f"{day(5)}:00Z".replace(" ", "T"), "until": f"{day(6)}:00Z".replace(" ", "T")}
    saved = [w.api("POST", "overrides", body, who=USER) for body in (
        {"absence": {"user": "erin", **period}, "overrides": []},
        {"overrides": [{"schedule": "storage", "user": "dave", "instead_of": "carol", **period}]})]
    absent, override = w.preview(ROTATION, [weekly("alice", "bob", "erin")])["warnings"]
    assert "erin is away but on call in schedule storage" in absent
    assert "the user that it replaces is not on call" in override
    assert "erin is away but is paged by step 1" in w.preview(POLICY, policy({"user": "erin"}))["warnings"][0]
    for group in saved:
        w.api("DELETE", f"overrides/{group['id']}", who=USER)


def test_the_preview_warns_of_a_swap_whose_shifts_move(w):
    swap = w.api("POST", "schedules/storage/overrides",
                 {"user": "alice", "instead_of": "carol", "swap": True, "from": day(4), "until": day(18)}, who=USER)
    warnings = w.preview(ROTATION, [weekly("alice", "bob", "carol", "erin")], effective="next-handoff")["warnings"]
    w.api("DELETE", f"overrides/{swap['id']}", who=USER)
    assert len(warnings) == 1 and "Check the swap" in warnings[0] and "moves from alice to erin" in warnings[0]


def test_a_step_pages_the_members_of_the_team_or_of_its_parent(w):
    members = sorted(w.config["teams"][1]["members"])
    [step] = w.preview(POLICY, policy({"team": "members"}))["policy"]["steps"]
    assert sorted(user for target in step["targets"] for user in target["users"]) == members
    w.save_edit(POLICY, policy({"team": "members"}))
    assert w.next_pages("storage", len(members)) == w.next_pages("disks", len(members)) == members


def test_the_preview_warns_if_someone_becomes_their_own_backup(w):
    w.save_edit(POLICY, policy({"schedule": "storage"}, {"role": "backup"}))
    w.save_edit("schedule/shared/layers", [weekly("bob", "carol", "alice")])
    assert w.preview(ROTATION, [weekly("alice", "bob", "erin")], effective="next-handoff")["warnings"] == []
    [warning] = w.preview(ROTATION, [weekly("carol", "bob", "alice")], effective="next-handoff")["warnings"]
    assert "alice would be on call both in this schedule and for step 2 of team storage" in warning


def test_a_policy_preview_says_who_would_be_paged(w):
    preview = w.preview(POLICY, policy({"role": "lead"}, {"schedule": "disks"}, {"team": "parent"}))
    assert [step["targets"][0]["users"] for step in preview["policy"]["steps"]] == [["lead"], ["bob"], ["bob"]]
    assert preview["teams"] == ["storage", "disks"]
    for target, teams in (({"user": "erin"}, ["storage"]), ({"team": "parent"}, ["storage", "disks"])):
        w.save_edit("team/disks/escalation", policy(target))
        assert w.preview(POLICY, policy({"role": "lead"}))["teams"] == teams


def test_a_complex_schedule_is_checked_for_a_shorter_period(w):
    assert w.preview(ROTATION, [weekly("alice", "bob", every="1h")] * 50)["until"] < day(40)


def test_invalid_and_outdated_changes_are_rejected(w):
    for value in (None, [], {}, 7, [7], [None], [{"users": "bob"}], [weekly("nobody")], [weekly("bob", every="1s")], ["x" * 40000]):
        w.preview(ROTATION, value, status=400)
    w.preview(ROTATION, [weekly("bob")], status=400, origins=[])
    w.preview("schedule/unknown/layers", [], status=404)
    w.preview("user/lead/notify", [], status=404)
    version = w.api("GET", f"editors/{ROTATION}")["version"]
    w.save_edit(ROTATION, [weekly("bob")])
    w.preview(ROTATION, [weekly("dave")], status=409, version=version)


def test_a_policy_must_page_someone(w):
    for value in ({"steps": []}, {"steps": [{"wait": True}]}, policy({"receiver": "sms"})):
        assert w.preview(POLICY, value, status=400) == w.save_edit(POLICY, value, status=400)


# ---- commands ----

def test_schedule_edit_previews_asks_and_saves(w):
    change = ["schedule", "edit", "storage", "--add=dave", "--remove=bob"]
    assert "The change takes effect on" in w.ctl(*change, "--dry-run")
    assert "This changes who is on call right now" in w.ctl(*change, "--no-keep-shift", status=1)
    assert w.api("GET", "edits")["edits"] == []
    w.ctl(*change, "--yes")
    assert w.shifts(5) == ["bob", "carol", "dave", "alice", "carol"]
    w.ctl("schedule", "edit", "storage", "--order=erin,dave", "--no-keep-shift", "--yes")
    assert w.value(ROTATION)[0]["users"] == ["erin", "dave"]
    w.ctl("schedule", "edit", "storage", "--reset", "--yes")
    assert w.shifts(3) == ["bob", "carol", "alice"]
    assert "not in this rotation" in w.ctl("schedule", "edit", "storage", "--remove=erin", status=1)


def test_a_removed_person_gets_shifts_when_added_again(w):
    for remove in (lambda: w.ctl("schedule", "edit", "storage", "--remove=bob", "--yes"),
                   lambda: w.save_edit(ROTATION, [weekly("alice", "bob", "carol", leaves={"bob": day(4)})])):
        remove()
        assert w.shifts(4) == ["bob", "carol", "alice", "carol"]
        w.ctl("schedule", "edit", "storage", "--add=bob", "--yes")
        assert w.shifts(4) == ["bob", "carol", "alice", "bob"]


def test_teams_edit_changes_steps_and_keeps_other_settings(w):
    w.write("policy.yml", "steps: [{notify: [{user: erin}]}]\nack_timeout: 4h\n")
    w.ctl("teams", "edit", "storage", "--file", w.path("policy.yml"), "--yes")
    shown = w.ctl("teams", "edit", "storage", "--step=2", "--add=role=backup", "--delay=10m", "--repeat=2", "--yes")
    assert "1 erin 5m 2 bob 10m" in " ".join(shown.split())
    w.ctl("teams", "edit", "storage", "--step=1", "--remove=erin", "--yes")
    assert w.value(POLICY) == {"steps": [{"notify": [{"role": "backup"}], "delay": "10m"}], "ack_timeout": "4h", "repeat": 2}


# ---- permissions ----

CALLERS = {"Viewer or responder": ["dave", "alice"], "Team admin": ["lead"], "Root admin": [USER], "Team admin token": ["team-token"],
           "Root admin token": ["root-token"]}
COLUMNS = [("user/{}/full_name", "A Name", ["alice", "dave", "lead"]),
           ("schedule/{}/layers", [weekly("erin")], ["storage", "disks", "network", "shared"]),
           ("team/{}/escalation", policy({"user": "erin"}), ["storage", "disks", "network", "root"])]


def documented_cells(row):
    lines = (Path(__file__).parents[3] / "docs/team-leads/editors.md").read_text(encoding="utf-8").splitlines()
    return next(line for line in lines if line.startswith(f"| {row} |")).strip("| ").split(" | ")[1:]


@pytest.mark.parametrize(("row", "who"), [(row, who) for row, callers in CALLERS.items() for who in callers])
def test_the_documented_permissions_apply(w, row, who):
    for cell, (pattern, value, names) in zip(documented_cells(row), COLUMNS, strict=True):
        allowed = {"No": [], "Own": [who], "Team and subteams": ["storage", "disks", "shared"], "All": names}[cell]
        for name in names:
            key, status = pattern.format(name), 200 if name in allowed else 403
            w.save_edit(key, value, who=who, status=status)
            assert ("edit" in w.api("GET", f"edits/{key}")) == (name in allowed), key
            if not key.startswith("user/"):
                w.api("POST", f"editors/{key}/preview", {"value": value}, who, status)
            w.save_edit(key, value, who=USER)
            w.api("DELETE", f"edits/{key}", None, who, 200 if who == "root-token" else status)  # Offboarding scripts reset profiles.


def test_editing_needs_a_login(w):
    for pattern, value, names in COLUMNS:
        for headers in ({}, login("unknown-token")):
            assert w.call("g1", "PUT", f"/api/v1/edits/{pattern.format(names[0])}", headers, {"value": value}).status == 401


def test_an_edit_gains_no_permission(w):
    w.save_edit(POLICY, policy({"schedule": "network"}))
    w.save_edit("schedule/network/layers", [weekly("lead")], status=403)
    w.api("POST", "schedules/network/overrides", {"user": "lead", "for": "1h"}, status=403)
    assert w.api("GET", "schedules/network?timeline=true", who="bob")["denied"] == {}
    w.save_edit(ROTATION, [weekly("dave")])
    w.save_edit(ROTATION, [weekly("erin")], who="dave", status=403)
    for key in ("team/storage/members", "team/storage/owns", "team/storage/roles", "user/lead/logins", "receiver/hook/url"):
        w.save_edit(key, ["dave"], status=404)


def test_an_edit_of_an_inherited_policy_changes_no_other_team(w):
    w.save_edit("team/disks/escalation", policy({"user": "erin"}))
    assert (w.next_pages("disks"), w.next_pages("storage")) == (["erin"], ["bob"])
    w.save_edit(POLICY, policy({"user": "erin"}) | {"name": "top"}, status=400)


def test_an_edit_can_use_only_the_names_that_its_file_can(w):
    own, other = (w.api("GET", f"editors/team/{team}/escalation", who=USER)["choices"] for team in ("storage", "db"))
    assert (own["receivers"], other["receivers"]) == (["hook"], ["db-hook", "hook"])
    assert set(other["users"]) - set(own["users"]) == {"dba"}
    for target in ({"receiver": "db-hook"}, {"user": "dba"}, {"receiver": "hook", "url": w.url("g1")}, {"user": '{{ "bob" }}'}):
        w.save_edit(POLICY, policy(target), status=400)
    w.save_edit(ROTATION, [weekly("dba")], status=400)
