"""Absences, warnings about overrides and test pages, in Chromium at the size of a phone and in tocsinctl."""
import os
import pty
import re
import subprocess
from datetime import UTC, datetime, timedelta

import browser
import pytest
from access_world import World, password
from cluster import PASSWORD, USER, wait_for

FIRST_DAY = datetime.now(UTC).date() + timedelta(days=3)
ROTATIONS = {"primary": ["alice", "bob", "carol"], "secondary": ["carol", "alice", "bob"], "network": ["alice", "dave", "erin", "kim"]}
# A date picker takes one tap to open it, one to turn to the next month, one for the day and one to close it.
TAPS_FOR_A_DATE = 4


def day(n):
    return f"{FIRST_DAY + timedelta(days=n)}"


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    """On FIRST_DAY, the first user of each weekly rotation starts a shift."""
    made = World(str(tmp_path_factory.mktemp("world")), edges=["e1", "e2"])
    config = made.config
    config["users"] += [{"name": name, "notify": [{"receiver": "hook"}]} for name in ("erin", "kim")]
    config["schedules"] = [{"name": name, "time_zone": "UTC", "layers": [{"users": users, "start": f"{day(-84)} 00:00", "every": "1w"}]}
                           for name, users in ROTATIONS.items()]
    config["escalation_policies"][1]["steps"] = [{"notify": [{"schedule": name}], "delay": "1h"} for name in ("primary", "secondary")]
    config["teams"][2] |= {"members": ["alice", "dave"], "roles": {"primary": "network"}}
    call = {"api_url": "@RECEIVER@", "account_sid": "AC1", "secret": "t", "way": "call", "from": "+1 202 555 0100"}
    config["receivers"].append({"name": "call", "twilio_configs": [{**call, "to": "{{ .User.phone }}"}]})
    config["users"][0]["notify"].append({"receiver": "call", "after": "5m"})
    try:
        yield made.run()
    finally:
        made.close()


@pytest.fixture(scope="module")
def screen(tmp_path_factory):
    if browser.missing:
        pytest.skip(browser.missing)
    made = browser.Browser(str(tmp_path_factory.mktemp("browser")))
    yield made
    made.close()


def api(world, path, node="g1"):
    return world.call(node, "GET", f"/api/v1/{path}", password(USER)).body


def on_call(world, node):
    """Returns who is on call in each schedule in the next three weeks."""
    return {name: [s["user"] for s in api(world, f"schedules/{name}?from={day(0)}&until={day(21)}", node)["shifts"]] for name in ROTATIONS}


def show(world, screen, address, node="g1"):
    screen.cdp("Emulation.setTimezoneOverride", timezoneId="UTC")
    screen.emulate(360, 740)
    screen.log_in("alice", PASSWORD)
    screen.open("about:blank")
    screen.open(f"{world.global_url(node)}/#/{address}")


def values(screen, selector, value="e.textContent"):
    return screen.run(f"return [...document.querySelectorAll(arguments[0])].map(e => {value})", selector)


def tap(screen, selector):
    wait_for(selector, 60, lambda: values(screen, selector))
    screen.click(selector)


def set_value(screen, selector, value):
    screen.run("const e = document.querySelector(arguments[0]); e.value = arguments[1]; e.dispatchEvent(new Event('change'))",
               selector, value)


def ctl(world, *args, status=0, **streams):
    url = world.global_url("g1").replace("://", f"://alice:{PASSWORD}@")
    done = subprocess.run([os.environ["TOCSINCTL"], *args, f"--global.url={url}"], text=True, timeout=60, check=False,
                          env=os.environ | {"TZ": "UTC"},
                          **{"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE} | streams)
    assert done.returncode == status, done
    return done


def test_two_weeks_in_three_schedules_take_at_most_eight_taps(world, screen):
    regular = on_call(world, "g1")
    show(world, screen, "home")
    screen.until("My shifts")
    screen.run("window.taps = 0; addEventListener('click', () => taps++, true)")
    tap(screen, "#away")
    set_value(screen, "#first-day", day(0))
    tap(screen, "#days-14")
    wait_for("the shifts", 60, lambda: values(screen, ".away-shift strong") == ["network", "primary", "secondary"])
    tap(screen, "#dialog-submit")
    screen.until("Covered by erin, bob, carol")
    assert screen.run("return taps") + TAPS_FOR_A_DATE <= 8
    covered = {"primary": ["bob", "bob", "carol"], "secondary": ["carol", "carol", "bob"], "network": ["erin", "dave", "erin"]}
    assert on_call(world, "g1") == covered
    wait_for("the other node", 60, lambda: on_call(world, "g2") == covered)

    show(world, screen, "home", "g2")
    tap(screen, "[id^=absence-]")
    assert len(values(screen, ".group-part")) == 3
    tap(screen, "#dialog-submit")
    wait_for("the regular shifts", 60, lambda: on_call(world, "g1") == on_call(world, "g2") == regular)


def test_the_form_warns_about_a_changed_substitute(world, screen):
    show(world, screen, "home", "g2")
    tap(screen, "#away")
    set_value(screen, "#first-day", day(0))
    wait_for("the shifts", 60, lambda: values(screen, ".away-shift strong") == ["network", "primary"])
    set_value(screen, "#substitute-0", "")
    set_value(screen, "#substitute-1", "carol")
    text = screen.until("carol would fill two steps of the escalation policy of team storage")
    assert "alice stays on call (schedule network" in text and "Save anyway" in text
    tap(screen, "#dialog-close")


def test_an_override_can_replace_anyone_and_warns_before_saving(world, screen):
    show(world, screen, "schedules/primary", "g2")
    tap(screen, "#add-override")
    assert sorted(values(screen, "#instead option", "e.value")) == ["", "alice", "bob", "carol"]
    for field, value in (("user", "carol"), ("instead", "alice"), ("from", f"{day(0)}T00:00"), ("until", f"{day(1)}T00:00")):
        set_value(screen, f"#{field}", value)
    tap(screen, "#dialog-submit")
    screen.until("carol would fill two steps")
    assert on_call(world, "g2")["primary"][0] == "alice"
    tap(screen, "#dialog-submit")
    tap(screen, "button.cancel")
    assert on_call(world, "g2")["primary"][0] == "carol"
    wait_for("the other node", 60, lambda: on_call(world, "g1")["primary"][0] == "carol")
    tap(screen, "#dialog-submit")
    wait_for("the cancellation", 60, lambda: on_call(world, "g1")["primary"][0] == "alice")


def test_the_people_in_a_schedule_have_distinct_colors(world, screen):
    show(world, screen, "schedules/network?range=month&date=" + day(40), "g2")
    wait_for("the legend", 60, lambda: values(screen, ".timeline-legend .person") == ROTATIONS["network"])
    assert len(set(values(screen, ".timeline-legend .person", "e.className"))) == 4
    usual, distinct = screen.run_async("""const { hueOf, withDistinctHues } = await import("./web/ui.js"), names = [..."aiqyAIQY"];
        return [names.map(hueOf), withDistinctHues(names, () => names.map(hueOf))]""")
    assert (len(set(usual)), len(set(distinct))) == (1, 8)


def test_an_absence_on_the_command_line(world):
    away = ["schedule", "away", f"--from={day(0)}", "--for=14d", "--substitute=network=kim", "--substitute=3=", "-c", "Skiing"]
    regular = on_call(world, "g1")
    declined = ctl(world, *away, status=1)
    assert [line.split()[-1] for line in declined.stdout.splitlines()[1:]] == ["kim", "bob", "ONE"]
    assert "alice stays on call (schedule secondary" in declined.stderr and on_call(world, "g1") == regular
    saved = ctl(world, *away, "--yes").stdout.split()[-1]
    assert [shifts[0] for shifts in on_call(world, "g1").values()] == ["bob", "carol", "kim"]
    assert re.search(rf"{saved} .* kim \(network\), bob \(primary\) +Skiing", ctl(world, "schedule", "away").stdout)
    assert re.search(rf"{saved} .* alice \(away\)", ctl(world, "schedule", "show", "primary").stdout)
    ctl(world, "schedule", "cancel", saved)
    assert on_call(world, "g1") == regular


def test_an_absence_that_starts_now_is_covered_to_its_end(world):
    assert "no substitute" not in ctl(world, "schedule", "away", "--for=30d", "--substitute=kim", status=1).stderr


def test_an_absence_says_that_its_substitute_was_removed(world, screen):
    world.config["users"].append({"name": "leaver", "notify": [{"receiver": "hook"}]})
    world.reload()
    saved = ctl(world, "schedule", "away", f"--from={day(0)}", "--for=2d", "--substitute=leaver", "--yes").stdout.split()[-1]
    world.config["users"].pop()
    world.reload()
    assert "leaver was removed, so the shift is not covered" in ctl(world, "schedule", "away").stdout
    show(world, screen, "home")
    assert "Covered by no one" in screen.until("leaver was removed from the configuration")
    ctl(world, "schedule", "cancel", saved)


def test_a_swap_asks_in_a_terminal_but_only_warns_in_a_script(world):
    swap = ["schedule", "swap", "primary", "alice", "bob", f"--from={day(0)}", "--for=14d"]
    keyboard, terminal = pty.openpty()
    os.write(keyboard, b"n\n")
    assert "alice would fill two steps" in ctl(world, *swap, status=1, stdin=terminal, stdout=terminal).stderr
    os.close(keyboard)
    os.close(terminal)
    assert on_call(world, "g1")["primary"][0] == "alice"
    saved = ctl(world, *swap)
    assert "alice would fill two steps" in saved.stderr and on_call(world, "g1")["primary"][0] == "bob"
    ctl(world, "schedule", "cancel", saved.stdout.split()[2])


def test_a_test_page_is_confirmed_with_its_code(world, screen):
    sent = ctl(world, "test-page", status=1).stdout
    assert sent.splitlines()[1].split() == ["hook", "webhook", "accepted"] and "user alice in global.yml, line" in sent
    code = wait_for("the page", 60, lambda: re.search(r"Confirm with code (\d+)", world.pages()))[1]
    assert "does not match" in ctl(world, "test-page", "--confirm=1", status=1).stderr
    show(world, screen, "home")
    screen.until("Code in a test page")
    screen.type("#test-code", code)
    tap(screen, "#confirm-code")
    screen.until("Confirmed after")
    assert values(screen, "#contact-methods .badge") == ["Confirmed", "Failed"]
    assert re.search(r"hook +webhook +confirmed +[\d.]+s +[\d.]+s", ctl(world, "test-page", "--results", status=1).stdout)

    tap(screen, "#phone-setup")
    screen.run("URL.createObjectURL = blob => { window.card = blob; return '#'; }; HTMLAnchorElement.prototype.click = () => {}")
    tap(screen, "#contact-card")
    assert "\r\nTEL;TYPE=WORK:+12025550100\r\nEND:VCARD\r\n" in screen.run_async("return card.text()")
