"""An action on one host does not hide a suppressed or inhibited host of the same incident (rule M9)."""
import datetime
import signal
from contextlib import closing

import pytest
from cluster import wait_for
from one_phone import PATIENCE_S, SITE, hosts_of
from three_steps import SHORT_WAIT, ThreeSteps, steps

POLICY = [SHORT_WAIT, *steps("1h", "1h", "1h")]
RULES = [{"source_matchers": ['service="switch"'], "target_matchers": ['service="db"', 'host=~"rack1.*"']}]


class Team(ThreeSteps):
    def wait_for_hosts(self, *hosts):
        wait_for(f"the hosts {hosts}", PATIENCE_S,
                 lambda: {m["labels"]["host"] for m in self.incident()["members"] if m["state"] == "firing"} == set(hosts))

    def page_beside_maintenance(self):
        self.configure(POLICY)
        self.silence("a")
        self.fire("a", "b")
        self.wait_for_hosts("a", "b")
        return self.expect(1, "ann", "step")

    def end_silence(self, host):
        for silence in self.ask("g1", "/api/v2/silences")[1]:
            if silence["matchers"][0]["value"] == host:
                assert self.ask("g1", f"/api/v2/silence/{silence['id']}", method="DELETE")[0] == 200

    def page_beside_inhibition(self):
        self.configure(POLICY, inhibit_rules=RULES)
        self.fire("rack1", service="switch")
        self.post(f"/api/v1/incidents/{self.page(1)['tocsin']['incident']}/ack")
        self.fire("rack1-a")
        self.wait_until(suppressed="inhibited")
        self.fire("rack2-a")
        return self.expect(1, "ann", "step")

    def restart(self):
        self.kill("g1", signal.SIGTERM)
        self.start_global("g1")
        self.wait_ready("g1", PATIENCE_S)


def named(page):
    return {alert["labels"]["host"] for alert in page["alerts"] if not alert.get("suppressed")}


@pytest.fixture(name="c")
def make_team(tmp_path):
    with closing(Team(tmp_path)) as c:
        c.launch()
        yield c


def test_a_forced_resolve_spares_a_host_in_maintenance(c):
    first = c.page_beside_maintenance()
    c.act("resolve", force=True)
    c.wait_for_hosts("a")
    c.restart()
    c.end_silence("a")
    second = c.expect(2, "ann", "step")
    assert hosts_of(second) == {"a"}
    assert second["tocsin"]["incident"] != first["tocsin"]["incident"]


def test_a_forced_resolve_spares_a_recovered_host_that_fails_again_in_maintenance(c):
    c.use_link(c.begin_second_run(reopen_window="0s"), "ack")  # Any gap ends a firing.
    c.fire("a", firing=False)
    c.wait_for_hosts("b")
    c.silence("a")
    c.fire("a")
    c.wait_for_hosts("a", "b")
    c.act("resolve", force=True)
    c.end_silence("a")
    assert hosts_of(c.expect(3, "ann", "step")) == {"a"}


def test_an_answer_by_id_spares_a_host_in_maintenance(c):
    c.page_beside_maintenance()
    c.silence("b")
    c.wait_until(suppressed="silenced")
    c.act("ack")
    c.end_silence("b")
    c.end_silence("a")
    c.expect(2, "ann", "new_alerts:1")
    assert c.incident()["new_alerts"] == 1


def test_an_inhibited_host_pages_only_when_its_inhibition_ends(c):
    assert named(c.page_beside_inhibition()) == {"rack2-a"}
    c.act("ack")
    c.fire("rack1-b")
    c.wait_for_hosts("rack1-a", "rack1-b", "rack2-a")
    assert (c.incident()["state"], c.incident().get("new_alerts", 0)) == ("acknowledged", 0)
    explain = ("explain", "host=rack1-b", "--alertmanager.url", c.edge_url(SITE, "e1"))
    wait_for("the explanation", PATIENCE_S, lambda: "Pages leave out this alert" in str(c.tocsinctl(*explain, check=False)))
    c.fire("rack2-a", firing=False)
    c.wait_until(suppressed="inhibited")
    c.restart()
    c.configure(POLICY)
    assert named(c.expect(2, "ann", "new_alerts:1")) == {"rack1-a", "rack1-b"}


def test_a_forced_resolve_spares_an_inhibited_host(c):
    c.page_beside_inhibition()
    c.act("resolve", force=True)
    assert wait_for("the resolved notification", PATIENCE_S, lambda: c.pages("resolved"))[0]["tocsin"]["reason"] == "resolved"
    c.configure(POLICY)
    assert named(c.expect(2, "ann", "step")) == {"rack1-a"}


def test_alerts_that_inhibit_each_other_both_page(c):
    rules = [{"source_matchers": [f'host="{a}"'], "target_matchers": [f'host="{b}"']} for a, b in ("xy", "yx")]
    c.configure(POLICY, inhibit_rules=rules)

    def fire(*alerts):
        ends = (datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=1)).isoformat()
        body = [{"labels": {"alertname": name, "severity": "critical", "service": "db", "host": host}, "endsAt": ends}
                for name, host in alerts]
        assert c.post_alerts(SITE, "e1", body) == 200

    fire(("Slow", "a"), ("Down", "b"))
    for number in (1, 2):
        c.use_link(c.expect(number, "ann", "step"), "ack")
    fire(("Slow", "x"), ("Down", "y"))
    assert named(c.expect(3, "ann", "new_alerts:1")) | named(c.expect(4, "ann", "new_alerts:1")) >= {"x", "y"}
