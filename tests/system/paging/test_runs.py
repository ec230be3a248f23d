"""Every restart of an escalation begins at the first step, and only new firings use the wait step (rule M4)."""
import datetime
from contextlib import closing
from pathlib import Path

import pytest
from cluster import wait_for
from one_phone import PATIENCE_S, OnePhone, as_yaml

WAIT = {"wait": True, "delay": "1h"}
STEPS = [{"notify": [{"user": name}], "delay": "1h"} for name in ("ann", "bob")]


class Team(OnePhone):
    """ann and then bob are paged through webhooks. ann's second rule stands for a call."""

    def configure(self, steps, team=None, **settings):
        path = Path(self.path("global.yml"))
        url = f"http://{self.address('receiver')}/"
        path.write_text(as_yaml(
            cluster={"secret_file": "cluster.key"},
            receivers=[{"name": name, "webhook_configs": [{"url": url + name}]} for name in ("text", "call")],
            users=[{"name": "ann", "notify": [{"receiver": "text"}, {"receiver": "call", "after": "1s"}]},
                   {"name": "bob", "notify": [{"receiver": "text"}]}],
            teams=[{"name": "root", "escalation_policy": "default"},
                   {"name": "db", "owns": ['service="db"'], "escalation_policy": "db", **(team or {})}],
            escalation_policies=[{"name": "default", "steps": [{"notify": [{"receiver": "call"}]}]}, {"name": "db", "steps": steps}],
            **settings))
        status, body = self.ask("g1", "/-/reload", {})
        assert status == 200, body

    def incident(self):
        found = wait_for("the incident", PATIENCE_S, lambda: [i for i in self.incidents("g1") if i["team"] == "db" and i["step"] >= 0])
        return self.ask("g1", f"/api/v1/incidents/{found[0]['id']}")[1]

    def act(self, verb, **body):
        status, response = self.ask("g1", f"/api/v1/incidents/{self.incident()['id']}/{verb}", body)
        assert status == 200, response

    def paged(self, count):
        """Waits for that many pages, and returns the target and the reason of each."""
        def pages():
            return [f"{t['target']} {t['reason']}" for t in (page["tocsin"] for page in self.pages()) if t["event"] == "page"]
        wait_for(f"{count} pages", PATIENCE_S, lambda: len(pages()) >= count)
        return pages()

    def reach_backup(self):
        self.configure(STEPS)
        self.fire("a")
        self.paged(2)
        self.act("escalate")
        assert self.paged(3)[2] == "bob/text step"


@pytest.fixture(name="c")
def make_team(tmp_path):
    with closing(Team(tmp_path)) as c:
        c.launch()
        yield c


def test_a_new_firing_starts_all_rules_of_the_first_step(c):
    c.reach_backup()
    c.fire("a", firing=False)
    wait_for("the resolved notification", PATIENCE_S, lambda: c.pages("resolved"))
    c.fire("a")
    assert "ann" in c.paged(4)[3]
    assert sorted(c.paged(5)[3:]) == ["ann/call firing_again", "ann/text firing_again"]


def test_a_firing_does_not_join_a_paused_run(c):
    c.configure([STEPS[0] | {"delay": "2s"}, STEPS[1]])  # A request to escalate would outrank the silence.
    c.fire("a")
    c.paged(3)
    c.silence("a")
    c.fire("b")
    assert "ann" in c.paged(4)[3]


def test_raising_the_urgency_wakes_the_primary(c):
    c.configure(STEPS, rules=[{"name": "disks", "matchers": ['alertname="DiskFull"'], "urgency": "low"}])
    c.fire("a")
    c.paged(2)
    c.act("escalate", urgency="high")
    assert c.paged(3)[2] in ("ann/text urgency", "ann/call urgency")


def test_the_first_step_follows_an_assignee(c):
    c.reach_backup()
    c.act("reassign", user="bob")
    assert c.paged(4)[3] == "bob/text given:1"
    wait_for("the assignee's run", PATIENCE_S, lambda: c.incident()["next"] == ["ann"])


def test_the_wait_step_is_skipped_after_a_snooze(c):
    c.configure([WAIT, *STEPS])
    c.fire("a")
    c.act("snooze", duration="1m")
    assert c.incident()["after_ack"] == ["ann"]
    assert sorted(c.paged(2)) == ["ann/call ack_ended", "ann/text ack_ended"]


@pytest.mark.parametrize(("before", "after"), [([], [WAIT]), ([WAIT | {"delay": "1s"}], [])], ids=["added", "removed"])
def test_a_run_keeps_its_place_if_the_wait_step_changes(c, before, after):
    c.configure(before + STEPS)
    c.fire("a")
    c.paged(2)
    c.configure(after + STEPS)
    assert c.incident()["next"] == ["bob"]
    c.act("escalate")
    assert c.paged(3)[2:] == ["bob/text step"]


def test_the_wait_step_is_skipped_when_support_hours_begin(c):
    begins = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=75)
    hours = [{"days_of_month": [str(begins.day)], "times": [{"start_time": begins.strftime("%H:%M"), "end_time": "24:00"}]},
             {"days_of_month": [str((begins + datetime.timedelta(days=1)).day)]}]
    c.configure([WAIT, *STEPS], team={"support_hours": {"time_zone": "UTC", "time_intervals": hours}},
                rules=[{"name": "disks", "matchers": ['alertname="DiskFull"'], "outside_support_hours": "wait"}])
    c.fire("a")
    assert "ann" in c.paged(1)[0]


def test_a_silence_of_the_new_alerts_pauses_their_run(c):
    c.configure(STEPS)
    c.fire("a")
    c.paged(2)
    c.act("ack")
    c.fire("b")
    c.paged(4)
    c.silence("b", seconds=15)
    assert sorted(c.paged(6)[4:]) == ["ann/call suppression_ended", "ann/text suppression_ended"]
