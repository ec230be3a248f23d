"""`tocsinctl status` names the setups of Prometheus and vmalert that cause extra or late pages."""

import itertools
import json
import os
import subprocess
from pathlib import Path

import pytest
from cluster import Receiver, request, wait_for
from switched import switched
from web_company import moment


@pytest.fixture
def d(tmp_path):
    with switched(tmp_path, {"fra1": ["e1", "e2"]}) as deployment:
        yield deployment


def send_twice(d, labels, edges=("e1", "e2"), agent="Prometheus/3.0", server="a"):
    alert = {"labels": {"alertname": "Down", "team": "web", "severity": "page"} | labels, "startsAt": moment(0),
             "generatorURL": f"http://{server}.example.org/graph?expr=up"}
    for seconds in 600, 660:
        for edge in edges:
            assert request(d.url(f"fra1/{edge}") + "/api/v2/alerts", [alert | {"endsAt": moment(seconds)}],
                           headers={"User-Agent": agent})[0] == 200


def test_a_load_balancer_sends_everything_to_one_edge(d):
    send_twice(d, {}, edges=["e1"])
    d.expect("warning", "Edge fra1/e2 receives none of the alerts.*load balancer")
    send_twice(d, {})
    d.expect("ok")


@pytest.mark.parametrize("turns", [["e1", "e2", "e1"], ["e2", "e2"]], ids=["alternating", "always_the_same_turn"])
def test_a_load_balancer_takes_turns(d, turns):
    alert = {"labels": {"alertname": "Always"}, "startsAt": moment(0), "generatorURL": "http://a.example.org/graph?g0.expr=up"}
    wait_for("edges that have been running for a while", 60, lambda: all(
        moment(-7) > request(d.url(f"fra1/{edge}") + "/api/v2/status")[1]["uptime"] for edge in ("e1", "e2")), every=0.5)
    for n, edge in enumerate(turns):
        d.post(f"fra1/{edge}", "/api/v2/alerts", [alert | {"endsAt": moment(600 + 60 * n)}])
    d.expect("warning", "do not reach every edge of site fra1.*load balancer")
    for edge in "e1", "e2":
        d.post(f"fra1/{edge}", "/api/v2/alerts", [alert | {"endsAt": moment(900)}])
    d.expect("ok")


@pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="waits for several resends")
def test_prometheus_behind_a_round_robin_proxy(d):
    fetched, turns = Path(os.environ["FETCHED"]).resolve(), itertools.cycle(["fra1/e1", "fra1/e2"])
    fetched.mkdir(parents=True, exist_ok=True)
    subprocess.run(["bash", "-ec", '. deploy/lib/packages.sh; fetch_prometheus "$1"', "fetch", fetched], check=True,
                   cwd=Path(__file__).resolve().parents[3])

    class Proxy(Receiver):
        def take(self, path, body):
            d.post(next(turns), path, json.loads(body))
            return super().take(path, body)

    def send_to(*names):
        d.write("prometheus.yml", json.dumps({"global": {"evaluation_interval": "1s"}, "rule_files": ["rules.yml"], "alerting": {
            "alertmanagers": [{"static_configs": [{"targets": [d.address(name) for name in names]}]}]}}))

    proxy, ends = Proxy(d.port("proxy"), d.path("proxy.jsonl")), set()
    d.write("rules.yml", "groups: [{name: all, rules: [{alert: Always, expr: vector(1)}]}]")
    send_to("proxy")
    d.start("prometheus", [str(fetched / "prometheus/usr/bin/prometheus"), "--config.file=prometheus.yml", "--web.enable-lifecycle",
                           f"--web.listen-address={d.address('prometheus')}", "--rules.alert.resend-delay=8s"])
    try:
        d.expect("warning", "do not reach every edge of site fra1.*load balancer")
    finally:
        proxy.close()
    send_to("fra1/e1", "fra1/e2")
    assert request(f"http://{d.address('prometheus')}/-/reload", method="POST", timeout=60)[0] == 200

    def stays_ok():
        ends.add(request(d.url("fra1/e1") + "/api/v2/alerts?filter=alertname=Always")[1][0]["endsAt"])
        assert len(ends) < 2 or "load balancer" not in d.tocsinctl("status", check=False).stdout
        return len(ends) == 4

    wait_for("three resends to both edges", 90, stays_ok, every=1)


def test_vmalert_has_a_custom_alert_source(d):
    send_twice(d, {"alertgroup": "web"}, agent="Go-http-client/1.1")
    d.expect("warning", "vmalert with a custom alert source.*User-Agent: vmalert")
    send_twice(d, {"alertgroup": "web"}, agent="vmalert")
    d.expect("ok")


def test_the_replica_label_is_not_dropped(d):
    for name in "ab":
        send_twice(d, {"alertname": "DatabaseLag", "replica": name})
    d.expect("ok")
    for severity in "page", "warning":
        for name, server in "aa", "ab", "bb", "ba":
            send_twice(d, {"alertname": "LagSeenByAPair", "replica": name, "severity": severity}, server=server)
    d.expect("ok")
    for name in "ab":
        send_twice(d, {"replica": name}, server=name)
    d.expect("warning", "differ only in the label replica.*labeldrop")


def test_replicas_share_an_address_and_an_external_url(d):
    times = {seconds: moment(seconds) for seconds in (-900, -60, -30, -10, 600, 660)}

    def send(name, *posts, agent="Prometheus/3.0"):
        for (server, starts, ends), edge in itertools.product(posts, ("e1", "e2")):
            alert = {"labels": {"alertname": name, "team": "web", "severity": "page"}, "startsAt": times[starts], "endsAt": times[ends],
                     "generatorURL": f"http://{server}.example.org/graph?expr=up"}
            assert request(d.url(f"fra1/{edge}") + "/api/v2/alerts", [alert], headers={"User-Agent": agent})[0] == 200

    firing, resolved, repeated = ("a", -900, 600), ("a", -900, -30), ("a", -900, 660)
    send("Relapse", firing, resolved, ("a", -10, 660))
    send("Restart", firing, ("a", -10, 660))
    send("DistinctUrls", firing, ("b", -900, 600), resolved, ("b", -900, 660))
    send("DistinctStarts", firing, ("a", -60, 600), resolved, ("a", -60, 660))
    send("ExpiredInTransit", ("a", -900, -60), ("a", -900, -30), firing)
    send("RetriedByProxy", firing, resolved, firing)
    send("Script", firing, resolved, repeated, agent="curl/8.0")
    d.expect("ok")
    send("Twins", firing, firing, resolved, repeated)
    assert len(d.expect("warning", "share an address and an external URL.*distinct external URLs")) == 1
