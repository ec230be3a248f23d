"""A real edge notifies the alerts of a Prometheus whose clock is ten minutes or three hours off, and reports the expired alerts of
other senders. The posts repeat twice a second, so the test does not wait for Prometheus' resend delay."""
import datetime
import json
import time

from cluster import wait_for
from loopback import serve_http

from edge import Edge

OFF = {"Behind10m": -600, "Behind3h": -10800, "Ahead10m": 600, "Ahead3h": 10800, "Right": 0}


def stamp(seconds: float) -> str:
    return datetime.datetime.fromtimestamp(seconds, datetime.UTC).isoformat()


def posts(offsets: dict[str, int], began: float, ended: float | None) -> str:
    return json.dumps([{
        "labels": {"alertname": name}, "generatorURL": f"http://{name.lower()}.example:9090/graph?g0.expr=up",
        "startsAt": stamp(began + off), "endsAt": stamp((ended or time.time() + 240) + off)} for name, off in offsets.items()])


def test_alerts_of_wrong_clocks_are_notified(tmp_path) -> None:
    notified: dict[str, list[str]] = {name: [] for name in [*OFF, "Script"]}

    def take(_method, _path, _headers, body):
        for alert in json.loads(body)["alerts"]:
            notified[alert["labels"]["alertname"]].append(alert["status"])
        return 200, {}, ""

    url, close = serve_http(take)
    (tmp_path / "am.yml").write_text(json.dumps({
        "route": {"receiver": "team", "group_by": ["alertname"], "group_wait": "0s", "group_interval": "1s"},
        "receivers": [{"name": "team", "webhook_configs": [{"url": url}]}]}))
    edge = Edge(tmp_path).ready()
    try:
        def repeat(ended: float | None = None) -> None:
            for agent, offsets in (("Prometheus/3.5.0", OFF), ("curl/8.5.0", {"Script": -10800})):
                headers = {"Content-Type": "application/json", "User-Agent": agent}
                assert edge.send("POST", "/api/v2/alerts", posts(offsets, began, ended), headers).status == 200

        began = time.time()
        wait_for("all notifications", 60, lambda: repeat() or all(notified[name] for name in OFF), every=0.5)
        ended = time.time()
        wait_for("the resolves", 60, lambda: repeat(ended) or all(
            notified[name][-1] == "resolved" for name in ("Right", "Behind10m", "Behind3h")), every=0.5)
        assert notified["Script"] == []
        assert edge.metric('tocsin_alerts_received_expired_total{address="127.0.0.1",sender="script.example:9090"}') == 1
    finally:
        edge.end()
        close()
    assert "the Prometheus server's clock is behind" in edge.log and "the sender reports local time as UTC" in edge.log
