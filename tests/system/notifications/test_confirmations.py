"""What pages ask for and what confirmations promise, with three sites and mocks of Twilio and ntfy. Run the cases in order."""
import json
import os
import re
import uuid
from contextlib import closing

import loopback
import pytest
from cluster import Cluster, Receiver, free_port_base, request, wait_for
from twilio_callbacks import TOKEN, post, twilio

SITES = ("fra1", "ams1", "lon1")
PHONES = {"ann": "+491715550100", "bob": "+491715550101"}
REMAINING = "2 alerts at ams1, lon1 are still unacknowledged."
SNOOZE_ENDS = "The snooze ends if the incident resolves."


def until(what, condition):
    return wait_for(what, 120, condition)


class World(Cluster):
    def __init__(self, folder):
        super().__init__(folder, os.environ["PROGRAMS"], free_port_base(24), {site: ["e1"] for site in SITES}, ["g1"])
        self.receiver = Receiver(self.port("receiver"), self.path("rows.jsonl"))
        self.twilio = loopback.Loopback(twilio)
        self.answer_url = f"{self.global_url('g1')}/api/v1/twilio"

    def launch(self):
        sms = {**twilio.ENTRY(self.twilio.url), "to": "{{ .User.phone }}", "answer_url": self.answer_url, "auth_token": TOKEN,
               "send_interval": "0s"}
        push = {"name": "push", "digest": False, "ntfy_configs": [{"url": "@RECEIVER@", "topic": "pages"}]}
        self.federation_extra = ("duty: {lease: 10s, heartbeat: 1s}\nstandby: {steps: [{notify: [{receiver: push}], delay: 1h}]}\n"
                                 f"receivers: [{json.dumps(push)}]\n")
        self.make_pki()
        self.write_configs(json.dumps({
            "silent_after": "1h", "receivers": [{"name": "sms", "digest": False, "twilio_configs": [sms]}, push],
            "users": [{"name": name, "contacts": {"phone": phone}, "notify": [{"receiver": "sms"}, {"receiver": "push"}]}
                      for name, phone in PHONES.items()],
            "teams": [{"name": "root", "escalation_policy": "ann"},
                      {"name": "network", "parent": "root", "owns": ['alertname=~"Link.*"'], "escalation_policy": "bob"}],
            "escalation_policies": [{"name": name, "steps": [{"notify": [{"user": name}], "delay": "1h"}]} for name in PHONES]}),
            "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
        self.start_all()
        until("paging duty", lambda: all(self.duty_holder(site) for site in SITES))

    def close(self):
        self.stop()
        self.receiver.close()
        self.twilio.close()

    def fire(self, name, site):
        alert = {"labels": {"alertname": name, "severity": "critical"}, "annotations": {"summary": f"Failure in {site}"}}
        assert self.post_alerts(site, "e1", [alert]) == 200

    def push(self, title):
        return until(title, lambda: [row["body"] for row in self.receiver.rows if title in row["body"]["title"]])[0]

    def requested_reply(self, title):
        text = until(title, lambda: [sms["text"] for sms in self.twilio.said() if title in sms["text"]])[0]
        return re.search(r"Reply (\w+) to acknowledge", text)[1]

    def reply(self, user, text):
        return post(self.answer_url, {"MessageSid": f"SM{uuid.uuid4().hex}", "From": PHONES[user], "Body": text})[1]


@pytest.fixture(name="w", scope="module")
def world(tmp_path_factory):
    with closing(World(tmp_path_factory.mktemp("confirmations"))) as w:
        w.launch()
        yield w


def test_confirmations_name_the_sites_that_failed_after_the_page(w):
    w.fire("DiskFull", "fra1")
    [button] = w.push("DiskFull")["actions"]
    assert w.requested_reply("DiskFull") == "1"
    for site in SITES[1:]:
        w.fire("DiskFull", site)
    until("all sites", lambda: len(w.incidents("g1")[0]["affected_sites"]) == len(SITES))
    assert REMAINING in str(request(button["url"], json.loads(button["body"]))[1])
    update = w.push("Acknowledged by ann")
    assert update["title"].endswith("DiskFull at fra1")
    assert REMAINING in update["message"] and "Failure in ams1" not in update["message"]
    assert REMAINING in w.reply("ann", "1")
    confirmation = w.reply("ann", f"snooze {w.incidents('g1')[0]['id']} 8h")
    assert REMAINING in confirmation and SNOOZE_ENDS in confirmation


def test_a_page_asks_for_its_id_while_another_site_is_unreachable(w):
    w.kill("lon1/e1")
    until("the outage", lambda: not all(site["reachable"] for site in w.ask("g1", "/api/v1/sites")[1]["sites"]))
    w.fire("LinkDown", "fra1")
    code = w.requested_reply("LinkDown")
    assert "lon1 is unreachable" in w.reply("bob", "1")
    assert "Acknowledged: LinkDown." in w.reply("bob", code)


def test_the_notification_of_a_snooze_says_that_it_ends_with_the_incident(w):
    w.fire("LinkFlaps", "fra1")
    assert SNOOZE_ENDS in w.reply("bob", f"snooze {w.requested_reply('LinkFlaps')} 8h")
    assert SNOOZE_ENDS in w.push("Acknowledged by bob: LinkFlaps")["message"]
