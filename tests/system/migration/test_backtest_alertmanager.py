"""A backtest of today's routes agrees with Debian's Alertmanager and amtool."""
import contextlib
import datetime
import itertools
import json
import os
import subprocess
import time

import amtool_peers
import pytest
from backtest_data import HOUR, INHIBITION, firing
from cluster import wait_for
from loopback import serve_http

pytestmark = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="needs TOCSIN_LONG=1")

# Alerts change at multiples of 10 seconds, and groups are flushed halfway between them.
LENGTH_S = 120
TIMERS = {"group_by": ["alertname"], "group_wait": "5s", "group_interval": "20s", "repeat_interval": "30s"}
FIRINGS = [firing(0, 120), firing(10, 30, "db2"), firing(30, 40, "db3"), firing(30, 120, "db4"), firing(20, 90, "db4", "NodeDown"),
           firing(0, 10, "web1", "Flaps"), firing(20, 30, "web1", "Flaps"), firing(60, 80, "web1", "Flaps"),
           firing(0, 60, "web2", "Minor", severity="warning")]


def test_both_sides_page_for_the_routes_that_amtool_finds(backtest, tmp_path):
    file = {"route": {"receiver": "chat", "group_by": ["..."], "routes": [
                {"matchers": ["env=test"]},
                {"matchers": ["pager=yes"], "receiver": "ops-pager", "continue": True},
                {"match": {"team": "db"}, "routes": [{"match_re": {"severity": "page|critical"}, "receiver": "db-pager"}]},
                {"matchers": ["severity=page"], "receiver": "ops-pager"}]},
            "receivers": [{"name": "chat"}, {"name": "ops-pager", "pagerduty_configs": [{"routing_key": "key"}]},
                          {"name": "db-pager", "opsgenie_configs": [{"api_key": "key"}]}]}
    values = {"env": ["test", "live"], "pager": ["yes", "no"], "team": ["db", "web"], "severity": ["page", "critical", "info"]}
    alerts = {f"host{n}": dict(zip(values, row, strict=True)) for n, row in enumerate(itertools.product(*values.values()))}
    report = backtest([firing(0, HOUR, host, **labels) for host, labels in alerts.items()], "--follow-routes", alertmanager=file)
    amtool = [f"{amtool_peers.fetch()}/usr/bin/amtool", "config", "routes", "test", f"--config.file={tmp_path}/alertmanager.yml"]
    expected = {(host, receiver) for host, labels in alerts.items()
                for receiver in subprocess.check_output([*amtool, *map("=".join, labels.items())], text=True).strip().split(",")
                if receiver != "chat"}
    assert {(page["alerts"][0]["instance"], page["receiver"]) for page in report["comparison"]["today_pages"]} == expected
    assert {alert["instance"] for page in report["pages"] for alert in page["alerts"]} == {host for host, _ in expected}


class Pagers:
    """Plays a phone, and a service that pages when an event opens an incident."""

    def __init__(self):
        self.pages, self.open_keys = [], set()
        self.url, self.close = serve_http(self.take)

    def take(self, _method, path, _headers, body):
        message = json.loads(body)
        if path == "/phone":
            self.pages.append(("phone", sorted(alert["labels"]["instance"] for alert in message["alerts"])))
        elif message["event_action"] == "resolve":
            self.open_keys.discard(message["dedup_key"])
        elif message["dedup_key"] not in self.open_keys:
            self.open_keys.add(message["dedup_key"])
            self.pages.append(("service", sorted(message["payload"]["summary"].split())))
        return 200, {}, "{}"


def play(server):
    origin = time.time()

    def timestamp(second):
        return datetime.datetime.fromtimestamp(origin + second, datetime.UTC).isoformat()

    for second in range(0, LENGTH_S + 1, 10):
        wait_for(f"second {second}", LENGTH_S, lambda due=origin + second: time.time() >= due)
        alerts = [{"labels": {name: f[name] for name in ("alertname", "instance", "severity")}, "startsAt": timestamp(f["start_s"]),
                   "endsAt": timestamp(second if second == f["end_s"] else HOUR)} for f in FIRINGS if second in (f["start_s"], f["end_s"])]
        assert not alerts or server.ask("/alerts", alerts)[0] == 200


def test_a_backtest_predicts_the_pages_of_a_real_alertmanager(backtest, tmp_path, monkeypatch):
    with contextlib.ExitStack() as stack:
        pagers = stack.enter_context(contextlib.closing(Pagers()))
        service = {"url": f"{pagers.url}/service", "routing_key": "key",
                   "description": "{{ range .Alerts.Firing }}{{ .Labels.instance }} {{ end }}"}
        routes = [{"matchers": ["severity=critical"], "receiver": name, "continue": True} for name in ("phone", "service")]
        file = {"route": {"receiver": "chat", "routes": routes, **TIMERS},
                "inhibit_rules": [INHIBITION | {"equal": ["instance"]}],
                "receivers": [{"name": "chat"}, {"name": "service", "pagerduty_configs": [service]},
                              {"name": "phone", "webhook_configs": [{"url": f"{pagers.url}/phone", "send_resolved": False}]}]}
        monkeypatch.setattr(amtool_peers, "CONFIG", json.dumps(file))
        server = amtool_peers.start_alertmanager(amtool_peers.fetch(), tmp_path)
        stack.callback(server.stop)
        play(server)
    predicted = backtest(FIRINGS, "--pager=phone", alertmanager=file)["comparison"]["today_pages"]
    assert len(pagers.pages) >= 10
    assert sorted((page["receiver"], sorted(alert["instance"] for alert in page["alerts"])) for page in predicted) == sorted(pagers.pages)
