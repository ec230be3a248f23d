"""A page, its ack and its end at services that wake people by themselves, and in chat: each told once, in its own terms, and nothing
stays open there."""
import json
import os

import loopback
import pytest
from cluster import Cluster, free_port_base, wait_for

SITE = "fra1"
SERVICES = ("pagerduty", "opsgenie", "victorops", "slack", "request", "twilio")
ALERTMANAGER_YML = "route: {receiver: dc-team}\nreceivers:\n  - {name: dc-team}\n"


def alert(**more: str) -> dict[str, object]:
    return {"labels": {"alertname": "DiskFull", "severity": "critical"}, "annotations": {"summary": "The disk of db1 is full"}, **more}


@pytest.fixture(name="services")
def make_services():
    made = {name: loopback.Loopback(loopback.load(name)) for name in SERVICES}
    yield made
    for service in made.values():
        service.close()


def test_each_hears_of_the_page_the_ack_and_the_end(tmp_path, services) -> None:
    team: dict[str, object] = {"name": "team"}
    shared: dict[str, object] = {}
    for name, service in services.items():
        module = loopback.load(name)
        team[f"{name}_configs"] = [module.ENTRY(service.url)]
        shared |= getattr(module, "GLOBAL", lambda url: {})(service.url)
    config = {"global": shared, "receivers": [team], "reopen_window": "1s",
              "teams": [{"name": "root", "escalation_policy": "default", "roles": {"primary": "team"}}],
              "escalation_policies": [{"name": "default", "steps": [{"notify": [{"role": "primary"}], "delay": "1h"}]}]}
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {SITE: ["e1"]}, ["g1"])
    cluster.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"

    def heard(*statuses: str) -> None:
        for name, service in services.items():
            assert service.until(lambda said: len(said) >= len(statuses)) and not service.refused, (name, service.said(), service.refused)
            assert [s["status"] for s in service.said()] == list(statuses), name

    try:
        cluster.make_pki()
        cluster.write_configs(json.dumps(config), ALERTMANAGER_YML)
        cluster.start_all()
        wait_for("paging duty", 90, lambda: cluster.duty_holder(SITE))
        assert cluster.post_alerts(SITE, "e1", [alert()]) == 200
        heard("firing")
        incident = cluster.incidents("g1", "?state=open")[0]["id"]
        path = f"/api/v1/incidents/{incident}"
        wait_for("all to have accepted", 30, lambda: all(p["accepted"] for p in cluster.ask("g1", path)[1]["pages"]))
        wait_for("the ack to hold", 60, lambda: cluster.ask("g1", f"{path}/ack", {})[0] == 200)
        heard("firing", "acknowledged")
        assert cluster.post_alerts(SITE, "e1", [alert(endsAt="2026-01-01T00:00:00Z")]) == 200
        heard("firing", "acknowledged", "resolved")
        assert not any(service.service.open for name, service in services.items() if name != "slack")
        assert "DiskFull at fra1" in services["slack"].said()[0]["text"]
    finally:
        cluster.stop()
