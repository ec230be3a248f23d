"""An acknowledgement given at PagerDuty, end to end: its webhook has no login; the page is found by the alerts of the incident there."""
import hashlib
import hmac
import json
import os
import time
import urllib.error
import urllib.parse
import urllib.request

import loopback
from cluster import Cluster, free_port_base, wait_for

SITE, SECRET, API_KEY = "fra1", "s3cr3t-of-the-subscription", "u+read-only"
ALERTMANAGER_YML = "route: {receiver: dc-team}\nreceivers:\n  - {name: dc-team}\n"


def post(url: str, body: bytes, signature: str) -> int:
    request = urllib.request.Request(url, data=body, headers={"Content-Type": "application/json", "X-PagerDuty-Signature": signature})
    try:
        with urllib.request.urlopen(request, timeout=30) as answer:
            return int(answer.status)
    except urllib.error.HTTPError as e:
        return e.code


def webhook(kind: str, event: str, status: str = "acknowledged") -> bytes:
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    return json.dumps({"event": {
        "id": event, "event_type": f"incident.{kind}", "resource_type": "incident", "occurred_at": now,
        "agent": {"id": "PLH1HKV", "summary": "Änn Example", "type": "user_reference"},
        "data": {"id": "PGR0VU2", "type": "incident", "status": status, "incident_key": None}}}, ensure_ascii=False).encode()


def later_webhook(kind: str, event: str, status: str) -> bytes:
    """It takes back what was given before its second."""
    second = time.strftime("%S", time.gmtime())
    wait_for("a later second", 5, lambda: time.strftime("%S", time.gmtime()) != second)
    return webhook(kind, event, status)


def sign(body: bytes) -> str:
    return "v1=" + hmac.new(SECRET.encode(), body, hashlib.sha256).hexdigest()


def test_it_stops_the_pages(tmp_path) -> None:
    module = loopback.load("pagerduty")
    service = loopback.Loopback(module)
    asked = []
    others: list[dict[str, str]] = []  # alerts of the same incident there

    def api(method, path, headers, body):
        asked.append((method, path, headers["Authorization"], headers["Accept"]))
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(path).query))
        limit, offset = min(int(query["limit"]), 100), int(query.get("offset", 0))
        alerts = others + [{"alert_key": key} for key in service.service.open]
        return 200, {"Content-Type": "application/json"}, json.dumps({
            "alerts": alerts[offset:offset + limit], "limit": limit, "offset": offset, "more": offset + limit < len(alerts), "total": None})

    api_url, close = loopback.serve_http(api)
    config = {"receivers": [{"name": "team", "pagerduty_configs": [module.ENTRY(service.url)]}],
              "pagerduty": {"webhook_secrets": [SECRET], "api_key": API_KEY, "api_url": api_url},
              "teams": [{"name": "root", "escalation_policy": "default", "roles": {"primary": "team"}}],
              "escalation_policies": [{"name": "default", "steps": [{"notify": [{"role": "primary"}], "delay": "1h"}]}]}
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {SITE: ["e1"]}, ["g1"])
    cluster.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
    try:
        cluster.make_pki()
        cluster.write_configs(json.dumps(config), ALERTMANAGER_YML)
        cluster.start_all()
        wait_for("paging duty", 90, lambda: cluster.duty_holder(SITE))
        assert cluster.post_alerts(SITE, "e1", [{"labels": {"alertname": "DiskFull", "severity": "critical"}}]) == 200
        assert service.until(lambda said: len(said) == 1), service.refused
        wait_for("the page to count", 30, lambda: cluster.ask(
            "g1", "/api/v1/incidents/" + cluster.incidents("g1")[0]["id"])[1]["pages"][0]["accepted"])

        hooks, body = cluster.global_url("g1") + "/api/v1/pagerduty", webhook("acknowledged", "01A")
        assert post(hooks, body, sign(body + b" ")) == 401 and not asked
        assert post(hooks + "/", body, sign(body)) == 401  # nothing but the address itself is open
        assert post(hooks, body, "v1=0000," + sign(body)) == 202
        wait_for("the ack", 30, lambda: cluster.incidents("g1")[0]["state"] == "acknowledged")
        assert asked == [("GET", "/incidents/PGR0VU2/alerts?limit=100&offset=0", f"Token token={API_KEY}",
                          "application/vnd.pagerduty+json;version=2")]
        incident = cluster.incidents("g1")[0]
        assert (incident["state"], incident["acked_by"]) == ("acknowledged", "Änn Example")

        body = later_webhook("unacknowledged", "01B", "triggered")
        assert post(hooks, body, sign(body)) == 202
        wait_for("the ack to end", 30, lambda: cluster.incidents("g1")[0]["state"] == "triggered")

        # Ours comes after many, whose details are longer than an answer may be.
        others += [{"alert_key": f"{i:032x}", "details": "x" * 40_000} for i in range(130)]
        body = webhook("acknowledged", "01C")
        assert post(hooks, body, sign(body)) == 202
        wait_for("the ack", 30, lambda: cluster.incidents("g1")[0]["state"] == "acknowledged")
        others.clear()
        body = later_webhook("reassigned", "01D", "triggered")
        assert post(hooks, body, sign(body)) == 202
        wait_for("the ack to end", 30, lambda: cluster.incidents("g1")[0]["state"] == "triggered")
        assert {s["status"] for s in service.said()} == {"firing"} and len(service.service.open) == 1 and not service.refused
        audit = cluster.ask("g1", f"/api/tocsin/v1/audit?object={incident['id']}")[1]["entries"]
        assert [(e["action"], e["by"]) for e in audit] == [("incident.unack", "service"), ("incident.ack", "service")] * 2
        assert (audit[1]["user"], audit[1]["login"]) == ("Änn Example", "pagerduty")
    finally:
        cluster.stop()
        service.close()
        close()
