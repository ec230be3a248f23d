"""A page by phone, and its acknowledgement by a key that is pressed in the call: the form that Twilio posts, signed as it does."""
import json
import os
from collections.abc import Iterator
from typing import Any

import loopback
import pytest
from cluster import Cluster, free_port_base, wait_for
from twilio_callbacks import TOKEN, post, twilio

SITE = "fra1"
ALERTMANAGER_YML = "route: {receiver: dc-team}\nreceivers:\n  - {name: dc-team}\n"


@pytest.fixture(name="service")
def make_service() -> Iterator[Any]:
    service = loopback.Loopback(twilio)
    yield service
    service.close()


def test_a_key_in_the_call_acknowledges(tmp_path: Any, service: Any) -> None:
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {SITE: ["e1"]}, ["g1"])
    cluster.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
    url = f"{cluster.global_url('g1')}/api/v1/twilio"
    entry = {**twilio.ENTRY(service.url), "to": "{{ .User.phone }}", "answer_url": url, "auth_token": TOKEN}
    config = {"receivers": [{"name": "sms", "twilio_configs": [entry]}, {"name": "call", "twilio_configs": [{**entry, "way": "call"}]}],
              "users": [{"name": "ann", "contacts": {"phone": "+49 171 5550100"},
                         "notify": [{"receiver": "sms"}, {"receiver": "call", "after": "1h"}]}],
              "teams": [{"name": "root", "escalation_policy": "default", "roles": {"primary": "ann"}}],
              "escalation_policies": [{"name": "default", "steps": [{"notify": [{"role": "primary"}], "delay": "1h"}]}]}
    alert = {"labels": {"alertname": "DiskFull", "severity": "critical"}, "annotations": {"summary": "The disk of db1 is full"}}
    try:
        cluster.make_pki()
        cluster.write_configs(json.dumps(config), ALERTMANAGER_YML)
        cluster.start_all()
        wait_for("paging duty", 90, lambda: cluster.duty_holder(SITE))
        assert cluster.post_alerts(SITE, "e1", [alert]) == 200
        assert service.until(lambda said: len(said) == 1) and not service.refused, (service.said(), service.refused)
        sms = service.said()[0]
        assert sms["report"].startswith(f"{url}?incident=")
        assert post(sms["report"], {"MessageSid": sms["sid"], "MessageStatus": "undelivered", "ErrorCode": "30003"})[0] == 204
        assert service.until(lambda said: len(said) == 2) and not service.refused, (service.said(), service.refused)
        call = next(s for s in service.said() if s["action"])
        assert "DiskFull at fra1" in call["text"] and call["action"].startswith(f"{url}?incident=")

        form = {"CallSid": call["sid"], "To": call["to"], "Digits": "1", "CallStatus": "in-progress"}
        assert post(call["action"], form, "guessed")[0] == 403
        assert [i["state"] for i in cluster.incidents("g1")] == ["triggered"]
        status, answer = post(call["action"], form)
        assert status == 200 and "<Say>Acknowledged: DiskFull" in answer, answer
        assert [(i["state"], i["acked_by"]) for i in cluster.incidents("g1")] == [("acknowledged", "ann")]

        status, answer = post(url, {"MessageSid": "SM" + "1" * 32, "From": call["to"], "Body": "1"})
        assert status == 200 and "<Message>DiskFull was already acknowledged by ann.</Message>" in answer, answer
        assert [s["status"] for s in service.said()] == ["firing", "firing"]  # she needs no message about what she has done

        incident = cluster.incidents("g1")[0]["id"]
        for digit, text in enumerate((f"snooze {incident} 2h", "STOP", "START"), 2):
            assert post(url, {"MessageSid": "SM" + str(digit) * 32, "From": call["to"], "Body": text})[0] == 200
        audit = cluster.ask("g1", "/api/tocsin/v1/audit?user=twilio")[1]["entries"]
        assert [(e["action"], e["object"]) for e in audit] == [
            ("phone.opt_in", "ann"), ("phone.opt_out", "ann"), ("incident.snooze", incident), ("incident.ack", incident)]
        assert {(e["user"], e["by"]) for e in audit} == {("ann", "service")}
    finally:
        cluster.stop()
