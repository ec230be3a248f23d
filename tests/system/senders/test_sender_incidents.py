"""Follows events from two edges with passwords to the incidents and pages of a global node."""

import json
import os
import shutil
import signal
from datetime import UTC, datetime, timedelta

import pytest
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, request, wait_for
from sender_world import ALERTMANAGER_YML, PATIENCE_S, event, key, sender

SENDERS = [sender("tool", severities={"warning": "warning", "P4": "warning"}), sender("acks", on_acknowledge="acknowledge"),
           sender("sentry", on_acknowledge="resolve")]
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
silent_after: 10s
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/pager", send_resolved: false}]}]
teams: [{name: root, escalation_policy: default}]
escalation_policies: [{name: default, steps: [{notify: [{receiver: pager}], delay: 1h}]}]
"""


class Site(Cluster):
    def __init__(self, directory):
        super().__init__(directory, os.environ["PROGRAMS"], free_port_base(20), {"fra1": ["e1", "e2"]}, ["g1"])
        self.mesh, self.global_mesh, self.edge_user = True, False, f"{USER}:{PASSWORD}"
        self.federation_extra = f"duty: {{heartbeat: 1s}}\npeers: {{expected: 2}}\nsenders: {json.dumps(SENDERS)}\n"
        self.receiver = Receiver(self.port("receiver"), self.path("pages.jsonl"))

    def restart(self, edge):
        self.start_edge("fra1", edge)
        self.wait_ready(f"fra1/{edge}", PATIENCE_S)

    def send(self, edge, action, dedup_key, **more):
        assert request(self.edge_url("fra1", edge) + "/v2/enqueue", event(action, dedup_key, **more), timeout=PATIENCE_S)[0] == 202

    def post(self, edge, path, body, name="tool"):
        assert request(self.edge_url("fra1", edge) + path, body, timeout=PATIENCE_S,
                       headers={"Authorization": f"GenieKey {key(name)}"})[0] in (200, 202)

    def wait_for_state(self, incident, state):
        wait_for(f"the state {state}", PATIENCE_S, lambda: self.state(incident) == state)

    def wait_for_text(self, incident, text):
        wait_for(text, PATIENCE_S, lambda: text in json.dumps(self.ask("g1", f"/api/v1/incidents/{incident}")[1]))

    def open_keys(self, edge):
        body = request(self.edge_url("fra1", edge) + "/api/tocsin/v1/senders/alerts", user=self.edge_user)[1]
        return [alert["dedup_key"] for alert in body["alerts"]]

    def paged(self, dedup_key):
        """Returns the incident of each page for the key."""
        return [page["body"]["tocsin"]["incident"] for page in self.receiver.pages()
                if page["body"]["commonLabels"].get("dedup_key") == dedup_key]

    def wait_for_page(self, dedup_key, number=1):
        return wait_for(f"page {number} for {dedup_key}", PATIENCE_S, lambda: self.paged(dedup_key)[number - 1:])[0]

    def state(self, incident):
        return self.ask("g1", f"/api/v1/incidents/{incident}")[1]["state"]


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    site = Site(tmp_path_factory.mktemp("site"))
    try:
        site.make_pki()
        site.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        site.start_all()
        yield site
    finally:
        site.stop()
        site.receiver.close()


def in_hours(hours):
    return (datetime.now(UTC) + timedelta(hours=hours)).isoformat()


def test_a_repeat_updates_the_text_and_only_raises_the_severity(site):
    site.send("e1", "trigger", "pagerduty", severity="warning")
    site.send("e2", "trigger", "pagerduty", severity="critical")
    site.send("e1", "trigger", "pagerduty", severity="warning", summary="Getting better")
    site.post("e1", "/v2/alerts", {"alias": "opsgenie", "message": "Down", "priority": "P1"})
    site.post("e2", "/v2/alerts", {"alias": "opsgenie", "message": "Getting better", "priority": "P4"})
    for name in ("pagerduty", "opsgenie"):
        incident = site.wait_for_page(name)
        site.wait_for_text(incident, "Getting better")
        assert site.state(incident) == "triggered"
        site.send("e1", "resolve", name)


def test_a_flapping_key_has_one_incident_and_needs_no_forced_resolve(site):
    site.send("e1", "trigger", "flaps", summary="Load is 90")
    incident = site.wait_for_page("flaps")
    for edge, summary in (("e2", "Load is 95"), ("e1", "Load is 99")):
        site.send(edge, "resolve", "flaps")
        site.wait_for_state(incident, "resolved")
        site.send(edge, "trigger", "flaps", summary=summary)
        site.wait_for_state(incident, "triggered")
    assert site.ask("g1", f"/api/v1/incidents/{incident}/resolve", {})[0] in (200, 202)
    assert set(site.paged("flaps")) == {incident}
    site.send("e1", "resolve", "flaps")


def test_a_later_start_from_grafana_pages_despite_an_acknowledgement(site):
    def notify(edge, status, starts, **more):
        site.post(edge, "/webhooks/grafana", {"alerts": [
            {"status": status, "fingerprint": "f1", "labels": {"alertname": "Slow"}, "startsAt": starts, **more}]})

    yesterday = in_hours(-24)
    notify("e1", "firing", yesterday)
    incident = site.wait_for_page("f1")
    assert site.ask("g1", f"/api/v1/incidents/{incident}/ack", {})[0] in (200, 202)
    notify("e2", "firing", in_hours(0), annotations={"summary": "Slow again"})
    notify("e1", "resolved", yesterday, endsAt=in_hours(-23))
    site.wait_for_text(site.wait_for_page("f1", 2), "Slow again")
    site.send("e1", "resolve", "f1")


def test_a_higher_priority_with_the_same_labels_pages_despite_an_acknowledgement(site):
    site.post("e1", "/v2/alerts", {"alias": "worse", "message": "Slow", "priority": "P2"})
    incident = site.wait_for_page("worse")
    assert site.ask("g1", f"/api/v1/incidents/{incident}/ack", {})[0] in (200, 202)
    site.post("e2", "/v2/alerts", {"alias": "worse", "message": "Down", "priority": "P1"})
    assert site.wait_for_page("worse", 2) == incident
    site.send("e1", "resolve", "worse")


def test_a_sender_can_opt_in_to_its_acknowledgements(site):
    site.send("e1", "trigger", "acked", name="acks")
    incident = site.wait_for_page("acked")
    for page, edge in enumerate(("e1", "e2"), 2):
        site.send(edge, "acknowledge", "acked", name="acks")
        site.wait_for_state(incident, "acknowledged")
        site.send("e1", "trigger", "acked", name="acks")
        assert site.wait_for_page("acked", page) == incident
    site.send("e1", "resolve", "acked", name="acks")
    site.post("e1", "/v2/alerts", {"alias": "metric", "message": "Error rate"}, "sentry")
    incident = site.wait_for_page("metric")
    site.post("e2", "/v2/alerts/metric/acknowledge?identifierType=alias", {}, "sentry")
    site.wait_for_state(incident, "resolved")


def test_an_alert_without_a_start_time_reopens_its_incident(site):
    def post(hours, state):
        alert = {"labels": {"alertname": "Undated", "severity": "critical", "dedup_key": "undated"}, "endsAt": in_hours(hours)}
        assert [site.post_alerts("fra1", edge, [alert]) for edge in ("e1", "e2")] == [200, 200]
        site.wait_for_state(site.wait_for_page("undated"), state)

    post(1, "triggered")
    assert site.ask("g1", f"/api/v1/incidents/{site.paged('undated')[0]}/ack", {})[0] in (200, 202)
    post(0, "resolved")
    post(1, "acknowledged")
    post(0, "resolved")
    assert len(site.paged("undated")) == 1


def test_keys_with_the_same_text_page_separately(site):
    site.send("e1", "trigger", "first")
    first = site.wait_for_page("first")
    assert site.ask("g1", f"/api/v1/incidents/{first}/ack", {})[0] in (200, 202)
    site.send("e2", "trigger", "first")
    site.send("e2", "trigger", "second")
    assert site.wait_for_page("second") != first
    assert site.state(first) == "acknowledged" and site.paged("first") == [first]


def test_a_trigger_after_a_manual_resolve_opens_a_new_incident(site):
    incidents = set()
    for number, edge in enumerate(["e1", "e2", "e1"], 1):
        site.send(edge, "trigger", "manual")
        incident = site.wait_for_page("manual", number)
        incidents.add(incident)
        assert site.ask("g1", f"/api/v1/incidents/{incident}/resolve", {"force": True})[0] in (200, 202)
    assert len(incidents) == 3
    wait_for("the edges to resolve the alert", PATIENCE_S, lambda: "manual" not in site.open_keys("e1") + site.open_keys("e2"))


def test_a_rejected_trigger_pages(site):
    assert request(site.edge_url("fra1", "e2") + "/v2/enqueue", event("trigger", "invalid", source=None), timeout=PATIENCE_S)[0] == 400
    [page] = wait_for("the page", PATIENCE_S, lambda: [
        page["body"] for page in site.receiver.pages() if page["body"]["commonLabels"]["alertname"] == "TocsinTriggerRejected"])
    assert page["commonLabels"]["sender"] == "tool" and "payload.source" in page["commonAnnotations"]["summary"]


def test_a_resolve_at_the_peer_of_a_killed_edge_resolves_the_incident(site):
    # The global tier trusts an edge with a new database only after some minutes, or after a clean restart.
    site.kill("fra1/e2", signal.SIGTERM)
    site.restart("e2")
    site.send("e1", "trigger", "forwarded")
    site.wait_for_page("forwarded")
    site.cut("fra1")
    site.send("e1", "trigger", "unforwarded")
    site.kill("fra1/e1")
    site.heal("fra1")
    incidents = {dedup_key: site.wait_for_page(dedup_key) for dedup_key in ("forwarded", "unforwarded")}
    for dedup_key, incident in incidents.items():
        site.send("e2", "resolve", dedup_key)
        wait_for("the incident to resolve", PATIENCE_S, lambda i=incident: site.state(i) == "resolved")

    site.restart("e1")
    site.kill("fra1/e2", signal.SIGTERM)
    site.send("e1", "trigger", "later")
    site.wait_for_page("later")  # The global node has now received the whole spool of e1.
    for dedup_key, incident in incidents.items():
        assert dedup_key not in site.open_keys("e1") and site.state(incident) == "resolved" and site.paged(dedup_key) == [incident]
        assert "reopened" not in json.dumps(site.ask("g1", f"/api/v1/incidents/{incident}")[1]["timeline"])
    site.restart("e2")


def test_a_resolve_ends_an_alert_that_all_edges_have_lost(site):
    site.send("e1", "trigger", "lost")
    site.send("e1", "trigger", "kept")
    incidents = {dedup_key: site.wait_for_page(dedup_key) for dedup_key in ("lost", "kept")}
    for edge in ("e1", "e2"):
        site.kill(f"fra1/{edge}")
        shutil.rmtree(site.path(f"data-fra1-{edge}"))
    site.restart("e1")
    site.send("e1", "resolve", "lost")
    site.wait_for_state(incidents["lost"], "resolved")
    assert site.state(incidents["kept"]) == "triggered"
