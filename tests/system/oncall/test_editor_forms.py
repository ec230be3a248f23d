"""A lead changes a rotation and a policy in Chromium, and the next pages follow. Set SCREENSHOTS to a directory to keep pictures."""
import json
import os
from contextlib import closing

import pytest
from editor_world import PASSWORD, PATIENCE_S, POLICY, ROTATION, USER, EditorWorld, day, policy, wait_for, weekly

# isort: split
import browser
import web_checks
from web_catalog import OBSERVER

SIZES = {"phone": (360, 740), "desktop": (1280, 900)}
TESTED_SIZES = list(SIZES) if os.environ.get("TOCSIN_LONG") == "1" else ["phone"]  # Tests without a size use the desktop.


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    with closing(EditorWorld(tmp_path_factory.mktemp("editors"), ["g1", "g2"])) as made:
        made.config["rosters"] = [{"sites": ["fra1"], "schedules": ["storage"], "contacts": ["phone"]}]
        made.federation_extra = "".join(f"{key}: {json.dumps(value)}\n" for key, value in {
            "duty": {"lease": "10s", "heartbeat": "1s"},
            "standby": {"steps": [{"notify": [{"schedule": "storage", "receiver": "local"}], "delay": "1h"},
                                  {"notify": [{"receiver": "desk"}]}]},
            "receivers": [{"name": name, "digest": False, "webhook_configs": [{"url": f"@RECEIVER@/{path}"}]}
                          for name, path in (("local", "standby/{{ .User.name }}"), ("desk", "desk"))]}.items())
        made.write_configs("", "route: {receiver: none}\nreceivers: [{name: none}]\n")
        made.run()
        wait_for("the nodes to synchronize", PATIENCE_S, lambda: made.api("GET", "edits")["synchronized"])
        yield made


@pytest.fixture
def w(world):
    world.reset_all()
    return world


class Screen(browser.Browser):
    def show(self, w, view, size="desktop"):
        self.size = size
        self.log_in("lead", PASSWORD)
        self.open("about:blank")
        self.open(f"{w.global_url('g1')}/#/{view}")
        self.emulate(*SIZES[size])

    def has(self, selector):
        return self.run("return document.querySelector(arguments[0]) !== null", selector)

    def tap(self, *selectors):
        for selector in selectors:
            wait_for(selector, PATIENCE_S, lambda s=selector: self.has(s))
            self.click(selector)

    def effect(self):
        wait_for("the preview", PATIENCE_S, lambda: self.has("#effect:not([aria-busy]) > *"))
        return " ".join(self.run("return document.getElementById('effect').innerText").split())

    def submit(self):
        self.effect()
        self.run("document.getElementById('effect').scrollIntoView()")
        self.tap("#dialog-submit")
        wait_for("the dialog to close", PATIENCE_S, lambda: not self.has("dialog"))

    def check(self, name):
        assert self.run("return innerWidth") == SIZES[self.size][0]
        for end in ("start", "end") if "SCREENSHOTS" in os.environ else ():
            self.run("document.querySelector('.editor-parts')?.scrollTo(0, arguments[0])", 0 if end == "start" else 9999)
            self.picture(f"{os.environ['SCREENSHOTS']}/editor-{name}-{self.size}-{end}.png")
        assert web_checks.accessibility(self) + web_checks.layout(self, SIZES[self.size][0]) == []


@pytest.fixture(scope="module")
def screen(tmp_path_factory):
    if browser.missing:
        pytest.skip(browser.missing)
    with closing(Screen(str(tmp_path_factory.mktemp("browser")), *SIZES["desktop"])) as made:
        made.cdp("Page.addScriptToEvaluateOnNewDocument", source=OBSERVER)
        yield made


@pytest.mark.parametrize("size", TESTED_SIZES)
def test_a_lead_changes_and_resets_a_rotation(w, screen, size):
    screen.show(w, "schedules/storage", size)
    screen.tap("#edit", "button[value=dave]", "[aria-label='Move dave up']")
    assert "On call now bob (no change)" in screen.effect()
    assert "dave instead of carol" in screen.effect()
    screen.check("rotation")
    screen.submit()
    screen.until("Changed by lead")
    assert w.shifts(4) == ["bob", "dave", "carol", "alice"]
    assert w.next_pages("storage") == ["bob"]
    screen.tap("#reset")
    assert "carol instead of dave" in screen.effect()
    screen.check("reset")
    screen.submit()
    assert w.shifts(3) == ["bob", "carol", "alice"]


def test_a_reset_has_a_current_preview_after_the_view_refreshes(w, screen):
    w.save_edit(ROTATION, [weekly("alice", "bob", "dave")], who=USER)
    screen.show(w, "schedules/storage")
    screen.until("Changed by")
    w.save_edit(ROTATION, [weekly("alice", "bob", "erin")])
    screen.until("Changed by lead")
    screen.tap("#reset")
    assert "carol instead of erin" in screen.effect()


@pytest.mark.parametrize("size", TESTED_SIZES)
def test_a_lead_changes_a_policy(w, screen, size):
    screen.show(w, "teams/storage", size)
    screen.tap("#edit", "#step-add")
    assert "Add a recipient to step 2" in screen.effect()
    if size == "phone":
        screen.tap("#step-1-add option[value='user=erin']")
    else:
        screen.type("#step-1-add", "erin\n")
    screen.tap("[aria-label='Move step 2 up']")
    screen.act("#step-0-delay", "clear")
    screen.type("#step-0-delay", "50")
    assert "Immediately erin After 50 min bob" in screen.effect()
    screen.check("policy")
    screen.submit()
    screen.until("Changed by lead")
    screen.check("team")
    assert w.next_pages("disks") == ["erin"]


def test_the_forms_keep_settings_that_they_cannot_show(w, screen):
    layers = [weekly(["alice", "bob"], [], "carol", every="1d12h", joins={"carol": day(30)}, start=f"{day(-73)}:30", end=day(400)[:10]),
              {"users": ["erin"], "time_intervals": [{"months": ["december"], "location": "Asia/Tokyo", "weekdays": ["monday:tuesday"]},
                                                     {"times": [{"start_time": "friday 18:00", "end_time": "monday 09:00"}]}]}]
    w.save_edit(ROTATION, layers)
    screen.show(w, "schedules/storage")
    screen.tap("#edit", "#layer-1-hours-0-friday", "option[value=now]")
    screen.effect()
    screen.check("layers")
    screen.submit()
    layers[1]["time_intervals"][0]["weekdays"] = ["monday", "tuesday", "friday"]
    assert w.value(ROTATION) == layers

    value = {"steps": [{"wait": True, "delay": "1m30s"}, {"notify": [{"team": "parent"}, {"receiver": "hook"}]}], "ack_timeout": "1w"}
    w.save_edit(POLICY, value)
    screen.show(w, "teams/storage")
    screen.tap("#edit", "option[value=stop]")
    screen.submit()
    assert w.value(POLICY) == value | {"on_exhausted": "stop"}


def test_a_lead_ends_a_trial(w, screen):
    w.save_edit(POLICY, policy({"user": "dave"}) | {"trial": True})
    screen.show(w, "teams/storage")
    screen.tap("#edit", "#trial")
    screen.submit()
    assert not w.value(POLICY).get("trial")


def test_saving_again_drops_a_removed_receiver(w, screen):
    w.config["receivers"].append({"name": "chat", "webhook_configs": [{"url": "@RECEIVER@/chat"}]})
    w.reload()
    w.save_edit(POLICY, policy({"receiver": "chat"}, {"user": "dave"}))
    w.config["receivers"].pop()
    w.reload()
    screen.show(w, "teams/storage")
    screen.until("applies only in part")
    screen.tap("#edit")
    screen.submit()
    assert w.api("GET", f"edits/{POLICY}")["edit"]["state"] == "active"


@pytest.mark.long
def test_a_person_who_has_left_can_be_added_again(w, screen):
    w.save_edit(ROTATION, [weekly("dave", "bob", leaves={"dave": day(-20)})])
    screen.show(w, "schedules/storage")
    screen.tap("#edit", "button[value=dave]")
    screen.submit()
    assert w.shifts(3) == ["bob", "dave", "bob"]


@pytest.mark.parametrize("size", TESTED_SIZES)
def test_a_lead_finds_a_person_and_schedules_two_changes(w, screen, size):
    screen.show(w, "schedules/storage", size)
    screen.tap("#edit", "[aria-label='Remove bob']")
    screen.submit()
    screen.until("Changed by lead")
    screen.tap("#edit", "option[value=date]")
    assert not screen.has("#layer-1-every")
    screen.run("const e = document.getElementById('effective-date'); e.value = arguments[0]; e.dispatchEvent(new Event('input'))",
               day(15)[:10])
    screen.type("#layer-0-turn-add", "kovacs\n")
    assert "Zoltán Kovács instead of carol" in screen.effect()
    screen.check("dated")
    assert screen.run("""document.querySelector('.editor-parts').scrollTo(0, 0);
                         const box = document.getElementById('dialog-submit').getBoundingClientRect();
                         return document.elementFromPoint(box.x + 9, box.y + 9).id""") == "dialog-submit"
    if size == "phone":  # The first tap shows the warning, which is below the form.
        screen.tap("#dialog-submit")
        assert screen.run("return document.querySelector('.editor-parts').scrollTop") > 0
    screen.submit()
    assert w.shifts(5) == ["bob", "carol", "alice", "zk", "carol"]


def test_replacing_a_pending_change_needs_a_confirmation_on_screen(w, screen):
    w.ctl("schedule", "edit", "storage", "--add=dave", f"--effective={day(60)}", "--yes")
    scheduled = w.value(ROTATION)
    assert "It adds dave." in w.ctl("schedule", "show", "storage")
    assert "It adds dave." in w.ctl("schedule", "edit", "storage", "--remove=carol", status=1)
    screen.show(w, "schedules/storage", "phone")
    screen.until("It adds dave.")
    screen.check("pending")
    screen.tap("#edit", "[aria-label='Remove carol']")
    screen.effect()
    assert screen.run("""const box = document.getElementById('replace-pending').getBoundingClientRect();
                         return document.elementFromPoint(box.x + 5, box.y + 5).id""") == "replace-pending"
    screen.until("Start both changes together")
    screen.check("replace")
    screen.tap("#dialog-submit", "#dialog-submit")
    assert screen.has("dialog form:invalid:not([aria-busy])") and w.value(ROTATION) == scheduled
    screen.tap("#replace-pending")
    screen.submit()
    screen.until("It adds dave. It removes carol.")


def test_a_person_who_is_about_to_leave_can_be_added_again(w, screen):
    w.save_edit(ROTATION, [weekly("alice", "bob", "carol", leaves={"bob": day(4)})])
    screen.show(w, "schedules/storage")
    screen.tap("#edit", "button[value=bob]")
    screen.submit()
    assert w.shifts(4) == ["bob", "carol", "alice", "bob"]


def test_the_search_for_a_substitute_ignores_accents(w, screen):
    screen.show(w, "schedules/storage", "phone")
    screen.tap("#add-override")
    screen.act("#user", "clear")
    screen.type("#user", "KOVACS")
    screen.check("override")
    screen.tap(".people-matches > button")
    assert screen.run("return document.getElementById('user').value") == "zk"


def test_a_form_does_not_overwrite_a_newer_edit(w, screen):
    screen.show(w, "teams/storage")
    screen.tap("#edit", "option[value=stop]")
    screen.effect()
    w.save_edit(POLICY, policy({"user": "dave"}), who=USER)
    screen.tap("#dialog-submit")
    screen.until("in the meantime")
    assert w.value(POLICY) == policy({"user": "dave"})


def test_an_absence_can_last_until_the_handoff(w, screen):
    w.save_edit(ROTATION, [weekly("alice", "lead", "carol")])
    screen.cdp("Emulation.setTimezoneOverride", timezoneId="UTC")
    screen.show(w, "home", "phone")
    screen.tap("#away")
    screen.run("const e = document.getElementById('last-day'); e.value = arguments[0]; e.dispatchEvent(new Event('change'))", day(3)[:10])
    screen.until("Stay away until the handoff")

    def shifts():
        return screen.run("return document.getElementById('away-shifts').innerText")
    until_handoff = shifts()
    assert "09:00" in until_handoff
    screen.check("absence")
    screen.tap("#until-handoff")
    wait_for("a shorter absence", PATIENCE_S, lambda: shifts() not in ("", until_handoff))


@pytest.mark.long
def test_pages_follow_the_changes_after_a_failover_and_on_standby(w, screen):
    """This test stops the global nodes, so it comes last."""
    screen.show(w, "schedules/storage")
    screen.tap("#edit", "[aria-label='Remove bob']", "button[value=dave]", "[aria-label='Move dave up']", "option[value=now]")
    assert "On call now dave instead of bob" in screen.effect()
    screen.submit()
    screen.show(w, "teams/storage")
    screen.tap("#edit", "option[value='user=erin']")
    screen.submit()
    screen.open("about:blank")
    assert w.next_pages("storage", 2) == ["dave", "erin"]
    first = w.duty_holder("fra1")
    w.kill(first)
    assert w.next_pages("storage", 2) == ["dave", "erin"]
    w.kill("g2" if first == "g1" else "g1")
    assert w.next_pages("storage") == ["standby/dave"]
