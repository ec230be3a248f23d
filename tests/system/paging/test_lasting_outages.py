"""A lasting outage reaches the engineer on call, whatever has happened in its incident before (rules M2, M4 and M5)."""
import datetime
import os
import signal
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from cluster import wait_for
from one_phone import PATIENCE_S, hosts_of
from three_steps import SHORT_WAIT, ThreeSteps, steps


class Team(ThreeSteps):
    def skip(self, minutes: int) -> None:
        """Restarts all nodes with their clocks set ahead."""
        for name in list(self.processes):
            self.kill(name, signal.SIGTERM)
        self.environment |= {"LD_PRELOAD": os.environ["CLOCK_SHIFT"], "CLOCK_SHIFT_SECONDS": str(60 * minutes),
                             "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}
        self.start_all()

    def replace_host(self, old: str, new: str) -> None:
        def firing_hosts() -> set[str]:
            return {member["labels"]["host"] for member in self.incident()["members"] if member["state"] == "firing"}

        self.fire(new)
        self.fire(old, firing=False)
        wait_for(f"only host {new}", PATIENCE_S, lambda: firing_hosts() == {new})


@pytest.fixture(name="c")
def make_team(tmp_path: Path) -> Iterator[Team]:
    with closing(Team(tmp_path)) as c:
        c.launch()
        yield c


def test_a_lasting_outage_does_not_wait_for_the_spacing(c: Team) -> None:
    c.use_link(c.begin_second_run(), "ack")
    before = datetime.datetime.now(datetime.UTC)
    c.fire("c")
    c.wait_until(state="acknowledged", new_alerts=1)
    counts_from = datetime.datetime.fromisoformat(c.incident()["next_step_at"]) - datetime.timedelta(minutes=4)
    rounding = datetime.timedelta(seconds=1)
    assert before - rounding <= counts_from <= datetime.datetime.now(datetime.UTC) + rounding
    c.skip(minutes=4)
    assert "c" in hosts_of(c.expect(3, "ann", "new_alerts:2"))


def test_the_primary_is_paged_after_a_long_silence(c: Team) -> None:
    c.configure(steps("1s", "1h", "1h"))
    c.fire("a")
    c.expect(2, "bob", "step")
    c.silence("a", seconds=1200)
    c.wait_until(suppressed="silenced")
    c.skip(minutes=20)
    c.expect(3, "ann", "suppression_ended")


def test_a_step_about_only_new_hosts_also_pages_the_primary(c: Team) -> None:
    def paged_for_last_host() -> list[str]:
        return sorted(page["tocsin"]["target"] for page in c.pages() if "c" in hosts_of(page))

    c.configure([SHORT_WAIT, *steps("2s", "1h", "1h")])
    c.fire("a")
    c.expect(2, "bob", "step")
    c.replace_host("a", "b")
    c.expect(3, "ann", "step")
    c.replace_host("b", "c")
    c.configure([SHORT_WAIT, *steps("1h", "1s", "1h")])
    wait_for("two pages", PATIENCE_S, lambda: len(paged_for_last_host()) >= 2)
    assert paged_for_last_host() == ["ann/hook", "cleo/hook"]


def test_the_forecast_begins_with_the_page_for_a_new_host(c: Team) -> None:
    c.configure([SHORT_WAIT, *steps("2s", "1h", "1h")])
    c.fire("a")
    c.expect(2, "bob", "step")
    c.configure([{"wait": True, "delay": "10m"}, *steps("1h", "1h", "1h")])
    c.replace_host("a", "b")
    incident = c.incident()
    forecast = incident["escalation"]["steps"][:2]
    assert [(step["step"], [page["user"] for page in step["pages"]]) for step in forecast] == [(2, ["ann"]), (4, ["cleo"])]
    assert (incident["next"], incident["next_step_at"]) == (["ann"], forecast[0]["at"])
    c.configure([{"wait": True, "delay": "2h"}, *steps("1h", "1h", "1h")])
    incident = c.incident()
    assert incident["next"] == [page["user"] for page in incident["escalation"]["steps"][0]["pages"]] == ["cleo", "ann"]
