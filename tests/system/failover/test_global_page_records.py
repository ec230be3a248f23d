"""Every global node knows a page while its sender still waits for the provider's response (rule R12)."""
import os
import uuid
from contextlib import closing
from datetime import UTC, datetime

import phones
import pytest
from cluster import Cluster, free_port_base, wait_for
from one_phone import PATIENCE_S, SITE, as_yaml
from twilio_callbacks import post


class TwoNodes(Cluster):
    def __init__(self, folder):
        super().__init__(folder, os.environ["PROGRAMS"], free_port_base(20), {SITE: ["e1"]}, ["g1", "g2"])
        self.phones = phones.Phones(lambda: self.global_url("g1"))
        self.responses = self.phones.twilio.responses.allowed

    def send_unconfirmed_page(self):
        sms = self.phones.receiver("sms", phones.NUMBERS["ann"], answer_url=self.global_url("g1") + "/api/v1/twilio")
        sms["twilio_configs"][0]["send_resolved"] = True
        self.federation_extra = as_yaml(duty={"lease": "10s", "heartbeat": "1s"})
        self.make_pki()
        self.write_configs("cluster: {secret_file: cluster.key}\nglobals: @GLOBALS@\n" + as_yaml(
            receivers=[sms], teams=[{"name": "root", "escalation_policy": "default"}],
            users=[{"name": "ann", "contacts": {"phone": phones.NUMBERS["ann"]}, "notify": [{"receiver": "sms"}]}],
            escalation_policies=[{"name": "default", "steps": [{"notify": [{"user": "ann"}], "delay": "1h"}]}]),
            "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
        self.start_all()
        self.sender = wait_for("paging duty", PATIENCE_S, lambda: self.duty_holder(SITE))
        self.peer = next(node for node in self.globals if node != self.sender)
        self.responses.clear()
        phones.fire(self, SITE, ["db"])
        self.page = wait_for("the page", PATIENCE_S, lambda: self.phones.pages("ann", "sms"))[0]
        self.incident = "/api/v1/incidents/" + self.incidents(self.sender)[0]["id"]
        assert self.events(self.sender) == ["page unconfirmed"]
        self.wait_for_events(self.peer, ["page unconfirmed"])

    def events(self, node):
        timeline = self.ask(node, self.incident)[1].get("timeline", [])
        return [e["what"] for e in timeline if e["what"] in {"page unconfirmed", "paged", "acknowledged", "told"}]

    def wait_for_events(self, node, expected):
        wait_for(f"{expected} at {node}", PATIENCE_S, lambda: self.events(node) == expected)

    def reply_at_peer(self):
        form = {"MessageSid": f"SM{uuid.uuid4().hex}", "From": phones.NUMBERS["ann"], "Body": "1"}
        return post(self.global_url("g1") + "/api/v1/twilio", form, to=self.global_url(self.peer) + "/api/v1/twilio")[1]

    def close(self):
        self.responses.set()
        self.stop()
        self.phones.close()


@pytest.fixture(name="c")
def page_in_flight(tmp_path):
    with closing(TwoNodes(tmp_path)) as c:
        c.send_unconfirmed_page()
        yield c


def test_a_reply_at_a_peer_precedes_the_response(c):
    wait_for("the page in the explanation", PATIENCE_S,
             lambda: "The receiver has not confirmed the page" in c.tocsinctl("explain", "service=db", check=False).stdout)
    assert "Acknowledged" in c.reply_at_peer()
    c.responses.set()
    for node in c.globals:
        c.wait_for_events(node, ["paged", "acknowledged"])


def test_a_peer_retries_the_page_with_a_mark(c):
    c.kill(c.sender)
    c.responses.set()
    c.wait_for_events(c.peer, ["page unconfirmed", "paged"])
    assert "possible duplicate" in next(e["text"] for e in c.ask(c.peer, c.incident)[1]["timeline"] if e["what"] == "paged")


def test_a_peer_sends_the_resolved_notification(c):
    assert "Acknowledged" in c.reply_at_peer()
    c.kill(c.sender)
    c.responses.set()
    assert c.post_alerts(SITE, "e1", [{"labels": {"alertname": "DiskFull", "service": "db", "severity": "critical"},
                                       "endsAt": datetime.now(UTC).isoformat()}]) == 200
    c.wait_for_events(c.peer, ["page unconfirmed", "acknowledged", "told"])
    assert [text["status"] for text in c.phones.twilio.said()] == ["firing", "resolved"]
