"""A site for the tests of what messages say."""
import datetime
from typing import Any

import phones
import pytest
from cluster import USER, wait_for
from one_phone import PATIENCE_S, SITE, OnePhone, as_yaml

STARTED = datetime.datetime.now(datetime.UTC).isoformat()
BOTH_TIERS = pytest.mark.parametrize("on_standby", [False, True], ids=["global", "standby"])


def from_now(seconds: int) -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=seconds)


class Site(OnePhone):
    """Pages by text, call, Slack and webhook. Today is outside the support hours."""

    def begin(self, on_standby: bool = False, **settings: Any) -> None:
        channels = {"name": "all", "digest": False, "webhook_configs": [{"url": "@RECEIVER@/ann"}],
                    "slack_configs": [{"api_url": "@RECEIVER@/slack", "channel": "#db"}],
                    "twilio_configs": [self.phones.receiver("", phones.NUMBERS["ann"], way)["twilio_configs"][0]
                                       for way in ("sms", "call")]}
        steps = [{"notify": [{"receiver": "all"}], "delay": "1h"}]
        hours = {"time_zone": "UTC", "time_intervals": [{"weekdays": [from_now(3 * 86400).strftime("%A").lower()]}]}
        self.federation_extra = as_yaml(duty={"lease": "10s", "heartbeat": "1s"})
        if on_standby:
            self.federation_extra += as_yaml(receivers=[channels], standby={"steps": steps})
        self.make_pki()
        self.write_configs(as_yaml(
            receivers=[channels, self.phones.receiver("bob", phones.NUMBERS["bob"])],
            users=[{"name": USER, "notify": [{"receiver": "all"}]}, {"name": "bob", "notify": [{"receiver": "bob"}]}],
            teams=[{"name": "root", "escalation_policy": "default", "support_hours": hours},
                   {"name": "storage", "owns": ["team=storage"], "escalation_policy": "storage"}],
            escalation_policies=[{"name": "default", "steps": steps}, {"name": "storage", "steps": [{"notify": [{"user": "bob"}]}]}],
            **settings), "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
        self.start_all()
        wait_for("paging duty", PATIENCE_S, lambda: self.duty_holder(SITE))
        for _ in range(2):
            self.silence("maintenance")
        if on_standby:
            self.kill("g1")
            self.wait_for_standby()

    def post(self, *instances: str, seconds: int = 3600, **labels: str) -> None:
        alerts = [{"labels": {"alertname": "DiskFull", "severity": "critical", "service": "db", "instance": instance, **labels},
                   "annotations": {"summary": "No space is left"}, "startsAt": STARTED, "endsAt": from_now(seconds).isoformat()}
                  for instance in instances]
        for edge in self.sites[SITE]:
            assert self.post_alerts(SITE, edge, alerts) == 200

    def texts_with(self, part: str) -> list[str]:
        return [sent["text"] for sent in self.phones.twilio.said() if sent["sid"].startswith("SM") and part in sent["text"]]

    def resolved(self) -> Any:
        return wait_for("the resolved notification", PATIENCE_S, lambda: self.pages("resolved"))[0]
