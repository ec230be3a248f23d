"""A silenced host changes nothing for the other hosts of its incident, and pages when its silence ends (rule M9)."""
import datetime
import signal
from contextlib import closing
from pathlib import Path

import pytest
import yaml
from cluster import wait_for
from one_phone import PATIENCE_S, SITE, OnePhone, as_yaml


class Site(OnePhone):
    def federation_yml(self, site, node, cert=None):
        return super().federation_yml(site, node, cert).partition("standby:")[0]

    def begin_maintenance(self, hosts):
        """Silences the hosts at the global tier, lets them fail, and returns the silence's ID."""
        now = datetime.datetime.now(datetime.UTC)
        status, body = self.ask("g1", "/api/v2/silences", {
            "matchers": [{"name": "host", "value": "old.*", "isRegex": True}], "createdBy": "ann", "comment": "maintenance",
            "startsAt": now.isoformat(), "endsAt": (now + datetime.timedelta(hours=1)).isoformat()})
        assert status == 200, body
        self.fire(*hosts)
        self.wait_for_alerts(len(hosts))
        return body["silenceID"]

    def end_silence(self, silence):
        assert self.ask("g1", f"/api/v2/silence/{silence}", method="DELETE")[0] == 200

    def wait_for_alerts(self, count):
        wait_for(f"{count} alerts", PATIENCE_S, lambda: len(self.ask("g1", "/api/v2/alerts")[1]) == count)

    def paged(self, number):
        return wait_for(f"page {number}", PATIENCE_S, lambda: [p for p in self.pages() if p["tocsin"]["event"] == "page"][number - 1:])[0]

    def restart(self):
        self.kill("g1", signal.SIGTERM)
        self.start_global("g1")
        self.wait_ready("g1")


@pytest.fixture(name="c")
def make_site(tmp_path):
    with closing(Site(tmp_path)) as c:
        yield c


def named(page):
    return {alert["labels"]["host"] for alert in page["alerts"] if not alert.get("suppressed")}


def test_each_outage_beside_a_silenced_host_pages_and_resolves(c):
    c.launch(reopen_window="3s")
    silence = c.begin_maintenance(["old"])
    for number, host in enumerate(["a", "b", "c", "c"], 1):
        c.fire(host)
        page = c.paged(number)
        assert c.acknowledge(page, "g1") in (200, 202)
        c.fire(host, firing=False)
        resolved = wait_for("the resolved notification", PATIENCE_S, lambda n=number: c.pages("resolved")[n - 1:])[0]
        assert named(page) == {host}
        assert resolved["tocsin"]["suppressed_alerts"] == 1
    c.wait_for_incident("g1", state="triggered")
    c.end_silence(silence)
    assert named(c.paged(5)) == {"old"}
    assert c.paged(5)["tocsin"]["incident"] != page["tocsin"]["incident"]


def test_an_answer_for_many_hosts_leaves_out_the_silenced_ones_after_a_restart(c):
    c.launch()
    silence = c.begin_maintenance([f"old{n}" for n in range(100)])
    c.fire(*(f"new{n}" for n in range(100)))
    c.wait_for_alerts(200)
    assert c.ask("g1", f"/api/v1/incidents/{c.paged(1)['tocsin']['incident']}/ack", {})[0] in (200, 202)
    c.end_silence(silence)
    c.restart()
    page = c.paged(2)
    assert page["tocsin"]["reason"] == "new_alerts:1"
    assert {host[:3] for host in named(page)} == {"old"}


def test_the_incident_after_a_reassigned_one_belongs_to_the_owner(c):
    c.globals, c.global_mesh, c.sites = ["g1", "g2"], True, {SITE: ["e1"]}
    c.launch(reopen_window="1s")
    path = Path(c.path("global.yml"))
    config = yaml.safe_load(path.read_text())
    config["teams"] += [{"name": name, "owns": [f'service="{name}"'], "escalation_policy": "default"} for name in ("db", "net")]
    path.write_text(as_yaml(**config))
    assert [c.ask(node, "/-/reload", {})[0] for node in c.globals] == [200, 200]
    c.fire("a")
    first = c.paged(1)["tocsin"]["incident"]
    assert c.ask("g1", f"/api/v1/incidents/{first}/reassign", {"team": "net"})[0] in (200, 202)
    assert c.paged(2)["tocsin"]["team"] == "net"
    c.cut(SITE)
    c.fire("a", firing=False)
    wait_for("the end of paging duty, which takes longer than reopen_window", PATIENCE_S, lambda: not c.duty_holder(SITE))
    c.fire("a")
    c.links[f"{SITE}>g2"].heal()  # The relay brings g1 the new firing without the resolve.
    second = wait_for("the next page", PATIENCE_S, lambda: [p["tocsin"] for p in c.pages() if p["tocsin"]["incident"] != first])[0]
    assert second["team"] == "db"
    found = wait_for("the new incident at g1", PATIENCE_S, lambda: [i for i in c.incidents("g1") if i["id"] == second["incident"]])
    assert found[0]["team"] == "db"
