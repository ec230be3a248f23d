"""`tocsinctl status` names the setups of Prometheus and vmalert that cause extra or late pages."""

import pytest
from cluster import request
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


def test_vmalert_has_a_custom_alert_source(d):
    send_twice(d, {"alertgroup": "web"}, agent="Go-http-client/1.1")
    d.expect("warning", "vmalert with a custom alert source.*User-Agent: vmalert")
    send_twice(d, {"alertgroup": "web"}, agent="vmalert")
    d.expect("ok")


def test_the_replica_label_is_not_dropped(d):
    for name in "ab":
        send_twice(d, {"alertname": "DatabaseLag", "replica": name})
    d.expect("ok")
    for name in "ab":
        send_twice(d, {"replica": name}, server=name)
    d.expect("warning", "differ only in the label replica.*labeldrop")
