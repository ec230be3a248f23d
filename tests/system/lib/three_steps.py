"""A team whose policy pages the schedule `day` (ann), bob and cleo through webhooks. sam is in no policy."""
import datetime
import re
from pathlib import Path
from typing import Any

from cluster import request, wait_for
from one_phone import PATIENCE_S, OnePhone, as_yaml

SHORT_WAIT = {"wait": True, "delay": "1s"}  # It replaces the 30 seconds that a new firing would wait.


def steps(*delays: str) -> list[dict[str, Any]]:
    targets = [{"schedule": "day"}, {"user": "bob"}, {"user": "cleo"}]
    return [{"notify": [target], "delay": delay} for target, delay in zip(targets, delays, strict=False)]


def hours_from_now(hours: int) -> str:
    return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=hours)).isoformat()


class ThreeSteps(OnePhone):
    def configure(self, policy: list[Any], on_exhausted: str = "root", **settings: Any) -> None:
        Path(self.path("global.yml")).write_text(as_yaml(
            cluster={"secret_file": "cluster.key"},
            receivers=[{"name": "hook", "digest": False, "webhook_configs": [{"url": f"http://{self.address('receiver')}/hook"}]}],
            users=[{"name": name, "notify": [{"receiver": "hook"}]} for name in ("ann", "bob", "cleo", "sam")],
            schedules=[{"name": "day", "time_zone": "UTC", "layers": [{"users": ["ann"], "start": "2024-01-01", "every": "1w"}]}],
            teams=[{"name": "root", "escalation_policy": "default"}, {"name": "db", "owns": ['service="db"'], "escalation_policy": "db"}],
            escalation_policies=[{"name": "default", "steps": [{"notify": [{"receiver": "hook"}]}]},
                                 {"name": "db", "steps": policy, "on_exhausted": on_exhausted}],
            **settings), encoding="utf-8")
        self.post("/-/reload")

    def post(self, path: str, **body: Any) -> None:
        status, response = self.ask("g1", path, body)
        assert status in {200, 201}, response

    def incident(self) -> Any:
        found = wait_for("the incident", PATIENCE_S, lambda: [i for i in self.incidents("g1") if i["team"] == "db"])
        return self.ask("g1", f"/api/v1/incidents/{found[0]['id']}")[1]

    def wait_until(self, **fields: Any) -> None:
        wait_for(f"an incident with {fields}", PATIENCE_S, lambda: fields.items() <= self.incident().items())

    def act(self, verb: str, **body: Any) -> None:
        self.post(f"/api/v1/incidents/{self.incident()['id']}/{verb}", **body)

    def expect(self, number: int, user: str, reason: str, patience_s: int = PATIENCE_S) -> Any:
        """Waits for the team's page with this number, checks its recipient and its reason, and returns it."""
        def pages() -> list[Any]:
            return [p for p in self.pages() if p["tocsin"]["event"] == "page" and p["tocsin"]["team"] == "db"]
        page = wait_for(f"page {number}", patience_s, lambda: pages()[number - 1:])[0]
        assert (page["tocsin"]["target"], page["tocsin"]["reason"]) == (f"{user}/hook", reason)
        return page

    def use_link(self, page: Any, verb: str, **body: Any) -> None:
        path, key = re.findall(r"#/(.*)\?key=(.*)", page["tocsin"]["url"])[0]
        status, response = request(f"{self.url('g1')}/api/v1/{path}/{verb}", body, headers={"Tocsin-Key": key}, timeout=60)
        assert status in {200, 202}, response

    def begin_second_run(self, **settings: Any) -> Any:
        """ann acknowledges host a. Returns her page for host b."""
        self.configure([SHORT_WAIT, *steps("1h", "1h", "1h")], **settings)
        self.fire("a")
        self.use_link(self.expect(1, "ann", "step"), "ack")
        self.fire("b")
        return self.expect(2, "ann", "new_alerts:1")
