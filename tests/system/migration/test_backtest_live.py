"""A Prometheus pair sends alerts to real nodes for five minutes, and a backtest of that time predicts the same pages."""
import contextlib
import os
import re
import threading
import time

from cluster import Cluster, Receiver, free_port_base, request, wait_for
from one_phone import as_yaml
from past_alerts import Saved, long_only, prometheus, seconds

ACK_AFTER_S, LENGTH_S = 10, 300
OUTAGES = [("Lasting", "db1", 10, 280), ("Lasting", "db2", 50, 280), ("Brief", "web1", 20, 26), ("Flaps", "web2", 30, 50),
           ("Flaps", "web2", 56, 70), ("Flaps", "web2", 200, 240), ("OneReplica", "web3", 90, 110), ("Dropped", "web4", 10, 100),
           ("AfterRestart", "db3", 190, 230)]
# Both replicas are down from second 130 to 160.
RESTARTS = [(80, "a", "stop"), (130, "b", "stop"), (160, "a", "start"), (170, "b", "start")]
RELABELING = [{"action": "labeldrop", "regex": "replica"}, {"action": "drop", "source_labels": ["alertname"], "regex": "Dropped"},
              {"source_labels": ["severity"], "regex": "p1", "target_label": "severity", "replacement": "critical"},
              {"source_labels": ["instance"], "regex": "([a-z]+).*", "target_label": "team"}]


def start_nodes(folder, stack):
    c = Cluster(folder, os.environ["PROGRAMS"], free_port_base(10), {"fra1": ["e1"]}, ["g1"])

    def answer(row):
        path, key = re.findall(r"#/(.*)\?key=(.*)", row["body"]["tocsin"]["url"])[0]
        threading.Timer(ACK_AFTER_S, request, [f"{c.url('g1')}/api/v1/{path}/ack", {}], {"headers": {"Tocsin-Key": key}}).start()
        return 200

    receiver = stack.enter_context(contextlib.closing(Receiver(c.port("receiver"), c.path("pages.jsonl"), answer)))
    stack.callback(c.stop)
    c.federation_extra = as_yaml(peers={"expected": 1})
    c.make_pki()
    c.write_configs(as_yaml(
        cluster={"secret_file": "cluster.key"},
        receivers=[{"name": "hook", "webhook_configs": [{"url": "@RECEIVER@/", "send_resolved": False}]}],
        users=[{"name": name, "notify": [{"receiver": "hook"}]} for name in ("ann", "bob")],
        escalation_policies=[{"name": name, "steps": [{"notify": [{"user": name}], "delay": "1m"}]} for name in ("ann", "bob")],
        teams=[{"name": "root", "escalation_policy": "ann"},
               {"name": "db", "parent": "root", "owns": ['team="db"'], "escalation_policy": "bob"}],
    ), "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
    c.start_all()
    wait_for("paging duty", 120, lambda: c.duty_holder("fra1"))
    return c, receiver


def start_replica(folder, name, edge, origin):
    periods = {}
    for alert, host, start, end in OUTAGES:
        periods.setdefault((alert, host), []).append(f"vector(time()) >= {origin + start} < {origin + end}")
    rules = [{"alert": alert, "expr": " or ".join(terms), "labels": {"instance": host, "severity": "p1"}}
             for (alert, host), terms in periods.items()]
    config = {"global": {"external_labels": {"site": "fra1", "replica": name}},
              "alerting": {"alert_relabel_configs": RELABELING, "alertmanagers": [{"static_configs": [{"targets": [edge]}]}]}}
    return prometheus(folder / name, config, [{"name": "all", "interval": "2s", "rules": rules}])


def summary(user, alerts):
    return user, sorted(sorted(labels.items()) for labels in alerts)


@long_only
def test_a_backtest_predicts_the_real_pages(tmp_path):
    with contextlib.ExitStack() as stack:
        c, receiver = start_nodes(tmp_path, stack)
        origin = int(time.time()) + 20
        pair = {name: stack.enter_context(start_replica(tmp_path, name, c.address("fra1/e1"), origin)) for name in "ab"}

        def wait_until(second):
            wait_for(f"second {second}", LENGTH_S, lambda: time.time() >= origin + second)

        for second, name, action in RESTARTS:
            wait_until(second)
            getattr(pair[name], action)()
        wait_until(LENGTH_S)
        saved = Saved(tmp_path, origin, pair["a"].url, pair["b"].url, f"--since={origin}", f"--ack-after={ACK_AFTER_S}s",
                      "--global.config", c.path("global.yml"), "--federation.config", c.path("fra1-e1.yml"),
                      "--alertmanager.config", c.path("alertmanager.yml"))
        rows = receiver.pages()
    real = sorted((summary(row["body"]["tocsin"]["target"].split("/")[0],
                           [alert["labels"] for alert in row["body"]["alerts"] if alert["status"] == "firing"]), row["at"]) for row in rows)
    predicted = sorted((summary(page["user"], page["alerts"]), seconds(page["at"])) for page in saved.report["pages"])
    for kind, pages in (("real", real), ("predicted", predicted)):
        for (user, alerts), at in pages:
            print(f"{kind:10} {at - origin:6.1f} s  {user}", [dict(labels)["instance"] for labels in alerts])
    assert (len(saved.times("Lasting")), len(saved.times("Flaps"))) == (2, 3)
    assert len(real) >= 6
    assert [page for page, _ in predicted] == [page for page, _ in real]
