"""The schedule views in Chromium: timelines, time zones, overrides, swaps and permissions."""
import os
import subprocess
from datetime import UTC, datetime, timedelta

import pytest
from access_world import World, call, password, token
from cluster import PASSWORD, USER, wait_for

HOSTILE = "<img src=x onerror=\"document.title='hit'\">\u202e" + "w" * 120
ENTER, RIGHT = "\ue007", "\ue014"
FIRST_DAY = datetime.now(UTC).date() + timedelta(days=3)
FUTURE = f"daily?zone=schedule&date={FIRST_DAY}"


def at(day, hour=9):
    return f"{FIRST_DAY + timedelta(days=day)}T{hour:02}:00"


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    """On FIRST_DAY at 09:00, alice starts a shift in the daily schedule. Bob and carol follow."""
    made = World(str(tmp_path_factory.mktemp("world")), nodes=["g1"], edges=["e1", "e2"])
    office = {"weekdays": ["monday", "tuesday", "wednesday", "thursday", "friday"]}
    made.config["users"].append({"name": "leaver", "notify": [{"receiver": "hook"}]})
    made.config["teams"][1]["roles"] = {"primary": "daily"}
    made.config["schedules"] += [
        {"name": "daily", "time_zone": "UTC",
         "layers": [{"users": ["alice", "bob", "carol"], "start": f"{FIRST_DAY - timedelta(days=30)} 09:00", "every": "1d"}]},
        {"name": "berlin", "time_zone": "Europe/Berlin", "intended_gaps": [{"weekdays": ["saturday"]}],
         "layers": [{"users": ["alice"], "time_intervals": [office]},
                    {"users": [["bob", "carol"]], "time_intervals": [{"weekdays": ["sunday"], "times": [
                        {"start_time": "12:00", "end_time": "24:00"}]}]}]}]
    try:
        yield made.run()
    finally:
        made.close()


class View:
    def __init__(self, world, screen):
        self.world, self.screen = world, screen

    def open(self, address, user="alice", width=1280):
        """Loads the interface again only for another user, because loading is the most expensive step."""
        if self.screen.run("return document.querySelector('#who .person')?.textContent") == user:
            self.screen.run("""document.querySelector('dialog')?.close(); document.querySelector('main').replaceChildren();
                location.hash = arguments[0]; dispatchEvent(new Event('refreshview'))""", f"#/schedules/{address}")
        else:
            self.screen.log_in(user, PASSWORD)
            self.screen.open("about:blank")
            self.screen.open(f"{self.world.global_url('g1')}/#/schedules/{address}")
        wait_for("the view", 60, lambda: self.all("main h1"))
        self.screen.emulate(width, 800)

    def all(self, selector, value="e.textContent"):
        return self.screen.run(f"return [...document.querySelectorAll(arguments[0])].map(e => {value})", selector)

    def fill(self, **values):
        for name, value in values.items():
            self.screen.run("document.getElementById(arguments[0]).value = arguments[1]", name, value)

    def save(self, overrides):
        """The overrides must appear as one row, because they are a single override or a swap."""
        self.screen.click("#dialog-submit")
        wait_for("the overrides", 60, lambda: not self.all("dialog") and len(self.all("tbody tr")) == min(overrides, 1))
        assert len(self.overrides()) == overrides

    def api(self, path, method="GET", body=None):
        response = self.world.call("g1", method, f"/api/v1/{path}", password(USER), body)
        assert response.status == 200, response.body
        return response.body

    def overrides(self):
        return [o for o in self.api("schedules/daily")["overrides"] if not o["cancelled"]]

    def shifts(self, days):
        return [(s["from"][:16], s["user"]) for s in self.api(f"schedules/daily?from={at(0)}:00Z&until={at(days)}:00Z")["shifts"]]


@pytest.fixture
def view(world, screen):
    made = View(world, screen)
    yield made
    while overrides := made.overrides():
        made.api(f"overrides/{overrides[0]['id']}", "DELETE")


@pytest.fixture(scope="module", autouse=True)
def browser_in_new_york(screen):
    screen.cdp("Emulation.setTimezoneOverride", timezoneId="America/New_York")


def test_the_list_shows_each_schedule(view):
    view.open("")
    assert view.all("tbody a.name") == [s["name"] for s in view.api("schedules")["schedules"]]
    assert view.all("[data-key=storage] td:nth-child(2) .person") == ["carol"]
    assert view.all("[data-key=daily] .primary small") == ["Team: storage"]
    now, following = view.all("[data-key=daily] .person")
    assert now + following in ("alicebob", "bobcarol", "carolalice")
    view.screen.type("#filter", f"berl{ENTER}")
    wait_for("the search result", 60, lambda: view.all("tbody a.name") == ["berlin"])


@pytest.mark.parametrize(("date", "hours"), [("2026-03-29", 23), ("2026-10-25", 25)])
def test_a_day_with_a_daylight_saving_change(view, date, hours):
    view.open(f"berlin?range=day&date={date}&zone=schedule")
    assert len(view.all(".axis > div")) == hours
    assert view.all(".final .shift") == ["No one on call", "bob, carol"]
    assert view.all(".final .shift", "parseFloat(e.style.width)")[1] == pytest.approx(100 * 12 / hours, abs=0.01)


def test_the_period_and_the_time_zone_are_kept_in_the_url(view):
    view.open("berlin?date=2026-03-23&zone=schedule")
    assert view.all(".row-name") == ["", "Layer 1", "Layer 2", "Overrides", "Final schedule"]
    assert view.all(".final .shift") == ["alice", "Intended gap", "No one on call", "bob, carol"]
    assert "12:00 to Mon 30 Mar" in view.all(".final .shift", "e.title")[3]
    for link, part, columns in (("zone-mine", "date=2026-03-23", 7), ("next", "date=2026-03-30", 7),
                                ("range-month", "date=2026-03-30&range=month", 31), ("previous", "date=2026-02-01&range=month", 28)):
        before = view.all(".period-bar h2")
        view.screen.click(f"#{link}")
        wait_for(link, 60, lambda before=before: view.all(".period-bar h2") != before)
        assert view.screen.run("return location.hash") == f"#/schedules/berlin?{part}"
        assert len(view.all(".axis > div")) == columns
    assert "06:00 to 18:00" in view.all(".final .shift:not(.gap)", "e.title")[0]


def test_override_part_of_a_shift_by_keyboard_and_cancel_it(view):
    view.open(FUTURE)
    view.screen.type(".final [tabindex='0']", RIGHT + ENTER)
    assert view.all("#from, #until, #instead", "e.value") == ["alice", at(0), at(1)]
    view.fill(user="nobody", until=at(0, 18), comment=HOSTILE)
    view.screen.click("#dialog-submit")
    view.screen.until('"nobody" is not defined')
    view.fill(user="dave")
    view.save(overrides=1)
    assert view.shifts(1) == [(at(0), "dave"), (at(0, 18), "alice")]
    assert view.all(".final .replaced") == view.all(".overrides .shift") == ["dave"]
    assert view.all("td bdi") == [HOSTILE] and not view.all("main img")
    view.screen.click("button.cancel")
    view.save(overrides=0)


def test_a_swap_on_a_phone_exchanges_only_the_two_shifts(view):
    view.open(FUTURE, width=360)
    view.screen.click(".agenda li:first-child button:last-child")
    view.screen.click("#mode-swap")
    later = FIRST_DAY + timedelta(days=4)
    wanted = f"bob: {later:%a} {later.day} {later:%b} 09:00"
    index = wait_for("the shifts", 60, lambda: [n for n, text in enumerate(view.all("#other option")) if text.startswith(wanted)])[0]
    view.screen.click(f"#other option:nth-child({index + 1})")
    view.fill(comment=HOSTILE)
    view.save(overrides=2)
    assert [user for _, user in view.shifts(5)] == ["bob", "bob", "carol", "alice", "alice"]
    assert view.screen.run("return [...document.querySelectorAll('main td, .agenda button')].every(e => e.scrollWidth <= innerWidth)")
    view.screen.click("button.cancel")
    view.screen.until("Cancel swap")
    view.save(overrides=0)


@pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="runs with TOCSIN_LONG=1")
def test_a_failed_swap_changes_nothing(view):
    view.open(FUTURE)
    view.screen.click(".final .shift:nth-child(2)")
    view.screen.click("#mode-swap")
    wait_for("the shifts", 60, lambda: len(view.all("#other option")) > 1)
    view.screen.click("#other option:last-child")
    view.api("schedules/daily/overrides", "POST", {"user": "dave", "from": f"{at(1)}:00Z", "for": "200d"})
    view.screen.click("#dialog-submit")
    view.screen.until("would have no effect")
    assert [o["user"] for o in view.overrides()] == ["dave"]


def test_a_viewer_is_told_why_and_can_copy_the_calendar_url(view):
    view.open(FUTURE, user="bob")
    reason = "bob needs the responder role for team storage"
    assert reason in view.all("#add-override[aria-disabled]", "e.title")[0]
    view.screen.click(".final .shift:nth-child(2)")
    assert reason in view.all("dialog")[0] and not view.all("#dialog-submit")
    view.screen.click("#dialog-close")
    view.screen.click("#calendar")
    url = wait_for("the URL", 60, lambda: view.all("#calendar-url", "e.value"))[0]
    assert url.startswith(view.world.global_url("g1")) and "BEGIN:VCALENDAR" in call(url).body
    view.screen.click("#copy")
    view.screen.until("Copied")


def test_an_override_of_a_removed_user_is_marked(view, world):
    view.open(FUTURE)
    view.screen.click("#add-override")
    view.fill(user="leaver")
    view.save(overrides=1)
    world.config["users"].pop()
    assert world.reload()[0].status == 200
    view.open(FUTURE)
    view.screen.until("No effect: user removed")
    world.write("token", token("dashboard"))
    shown = subprocess.run([os.environ["TOCSINCTL"], "schedule", "show", "daily", f"--global.url={world.global_url('g1')}",
                            f"--token-file={world.path('token')}"], capture_output=True, text=True, check=True)
    assert "leaver (removed)" in shown.stdout and "has no effect" in shown.stderr
