"""What a Slack channel shows when a bot without buttons sends the pages and follow-ups of both tiers."""
import contextlib
import datetime
import json
import os
import signal

import loopback
import pytest
from cluster import PASSWORD, USER, Cluster, free_port_base, request, wait_for

SITE, EDGE, PATIENCE_S = "fra1", "fra1/e1", 120
SLACK = loopback.load("slack")


class Installation(Cluster):
    def __init__(self, directory, nodes):
        super().__init__(directory, os.environ["PROGRAMS"], free_port_base(16), {SITE: ["e1"]}, nodes)
        self.slack, self.edge_user = loopback.Loopback(SLACK), f"{USER}:{PASSWORD}"
        self.started = datetime.datetime.now(datetime.UTC).isoformat()

    def configure(self, channel, on_standby):
        entry = {**SLACK.ENTRY(self.slack.url), "app_url": self.slack.url + "/api/chat.postMessage", "app_token": SLACK.TOKEN,
                 "channel": channel}
        receivers = [{"name": "chat", "slack_configs": [entry]}]
        steps = [{"notify": [{"receiver": "chat"}], "delay": "1h"}] * 2
        self.federation_extra = "duty: {lease: 10s, heartbeat: 1s}\n"
        if on_standby:
            steps = [{**steps[0], "delay": "1s"}, steps[1]]
            self.federation_extra += f"receivers: {json.dumps(receivers)}\nstandby: {json.dumps({'steps': steps})}\n"
        self.make_pki()
        self.write_configs(json.dumps({
            "receivers": receivers, "cluster": {"secret_file": "cluster.key"},
            "globals": [{"name": g, "url": self.global_url(g)} for g in self.globals],
            "teams": [{"name": "root", "escalation_policy": "default"}],
            "escalation_policies": [{"name": "default", "steps": steps}]}), "route: {receiver: none}\nreceivers: [{name: none}]\n")

    def call(self, node, path, body=None):
        status, response = request(self.url(node) + path, body, user=self.edge_user, timeout=PATIENCE_S)
        assert status in (200, 202), response
        return response

    def post(self, name, **times):
        self.call(EDGE, "/api/v2/alerts", [{"labels": {"alertname": name, "severity": "critical"}, "startsAt": self.started, **times}])

    def path_of(self, node, name):
        [incident] = wait_for(name, PATIENCE_S, lambda: self.call(node, f"/api/v1/incidents?q={name}")["incidents"])
        return f"/api/v1/incidents/{incident['id']}"

    def act(self, node, name, action, **body):
        self.call(node, f"{self.path_of(node, name)}/{action}", body)

    def wait_accepted(self, name):
        wait_for("all nodes to know the page", PATIENCE_S,
                 lambda: all(any(p["accepted"] for p in self.call(g, self.path_of(g, name))["pages"]) for g in self.globals))

    def expect(self, name, *expected):
        """Waits for the incident's messages. Each is written as its status, followed by the statuses in its thread."""
        def shown():
            return tuple(" ".join([m["status"], *m["replies"]]) for m in self.slack.service.messages.values() if name in m["text"])
        assert self.slack.until(lambda _: shown() == expected, PATIENCE_S) and not self.slack.refused, (shown(), self.slack.refused)

    def page(self, name):
        self.post(name)
        self.expect(name, "firing")
        self.wait_accepted(name)


@contextlib.contextmanager
def running(directory, nodes, channel="#ops", on_standby=False):
    c = Installation(directory, nodes)
    try:
        c.configure(channel, on_standby)
        c.start_all()
        wait_for("paging duty", PATIENCE_S, lambda: c.duty_holder(SITE))
        yield c
    finally:
        c.stop()
        c.slack.close()


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with running(tmp_path_factory.mktemp("site"), ["g1"]) as c:
        yield c


def test_each_page_is_a_new_message_and_followups_update_them_all(site):
    site.page("Repeated")
    site.act("g1", "Repeated", "ack")
    site.expect("Repeated", "acknowledged")
    site.act("g1", "Repeated", "escalate")
    site.expect("Repeated", "acknowledged", "firing")
    site.wait_accepted("Repeated")
    site.act("g1", "Repeated", "resolve", force=True)
    site.expect("Repeated", "resolved", "resolved")


def test_a_deleted_page_is_replaced_only_once(site):
    site.page("Deleted")
    site.slack.service.messages.clear()
    site.act("g1", "Deleted", "ack")
    site.expect("Deleted", "acknowledged")
    site.act("g1", "Deleted", "resolve", force=True)
    site.expect("Deleted", "resolved")


def test_an_update_that_keeps_failing_becomes_a_new_message(site):
    site.page("Busy")
    site.slack.busy_answers = [SLACK.BUSY] * 3
    site.act("g1", "Busy", "ack")
    site.expect("Busy", "firing", "acknowledged")
    site.act("g1", "Busy", "resolve", force=True)
    site.expect("Busy", "resolved", "resolved")


def test_a_page_is_updated_after_a_reload_has_changed_the_channel(site):
    site.page("Moved")
    with open(site.path("global.yml"), encoding="utf-8") as f:
        site.write("global.yml", f.read().replace("#ops", "U0ANN"))
    site.call("g1", "/-/reload", {})
    site.act("g1", "Moved", "ack")
    site.expect("Moved", "acknowledged")


def test_another_node_updates_a_direct_message_after_a_failover(tmp_path):
    with running(tmp_path, ["g1", "g2"], channel="U0ANN") as c:
        c.page("Failover")
        c.act("g1", "Failover", "escalate")
        c.expect("Failover", "firing", "firing")
        wait_for("all nodes to know the step", PATIENCE_S, lambda: all(c.call(g, c.path_of(g, "Failover"))["step"] == 1 for g in c.globals))
        c.wait_accepted("Failover")
        pager = c.call("g1", c.path_of("g1", "Failover"))["paged_by"]
        c.kill(pager)
        c.globals.remove(pager)
        c.act(c.globals[0], "Failover", "resolve", force=True)
        c.expect("Failover", "resolved", "resolved")


def test_a_standby_page_keeps_its_link_and_is_updated_after_a_restart(tmp_path):
    with running(tmp_path, ["g1"], on_standby=True) as c:
        c.kill("g1")
        c.post("Isolated")
        c.expect("Isolated", "firing", "firing")
        wait_for("the pages' records", PATIENCE_S,
                 lambda: [e["what"] for e in c.call(EDGE, c.path_of(EDGE, "Isolated"))["timeline"]].count("paged") == 2)
        c.act(EDGE, "Isolated", "ack")
        c.expect("Isolated", "firing", "firing acknowledged")
        wait_for("the follow-up's record", PATIENCE_S, lambda: 'told_total{event="acknowledged"} 1' in c.call(EDGE, "/metrics"))
        c.kill(EDGE, signal.SIGTERM)
        c.start_edge(SITE, "e1")
        c.wait_ready(EDGE)
        c.post("Isolated", endsAt=datetime.datetime.now(datetime.UTC).isoformat())
        c.expect("Isolated", "resolved", "resolved acknowledged")
