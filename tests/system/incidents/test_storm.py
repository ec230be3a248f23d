"""A storm of incidents against two global nodes and a receiver that keeps up with a part of it: each is paged once, at the first attempt.
When all of it is over, and the node that pages dies, the other one pages neither that again nor what is acknowledged.
TOCSIN_LONG=1: 50 000 incidents."""
import collections
import datetime
import os
import time

import pytest
from cluster import Cluster, Receiver, free_port_base, wait_for
from test_global_mesh import metric

LONG = os.environ.get("TOCSIN_LONG") == "1"
INCIDENTS = 50000 if LONG else 300
PATIENCE_S = 900 if LONG else 120
BATCH = 1000
ANSWER_S = 0.02
SITE = "fra1"
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers:
  - {name: pager, webhook_configs: [{url: "@RECEIVER@/pager", send_resolved: false}]}
teams:
  - {name: root, escalation_policy: default, roles: {primary: pager}}
escalation_policies:
  - {name: default, steps: [{notify: [{role: primary}], delay: 2h}]}
"""
ALERTMANAGER_YML = "route: {receiver: dc-team}\nreceivers:\n  - {name: dc-team}\n"


def answer_slowly(_row):
    time.sleep(ANSWER_S)
    return 200


@pytest.fixture
def cluster(tmp_path):
    c = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(20), {SITE: ["e1"]}, ["g1", "g2"])
    c.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
    receiver = Receiver(c.port("receiver"), c.path("pages.jsonl"), answer_slowly)
    try:
        c.make_pki()
        c.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        c.start_all()
        yield c, receiver
    finally:
        c.stop()
        receiver.close()


def post(c, names, ended=False):
    """Nobody repeats them, and they may have to wait for their pages for long."""
    ends = datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=0 if ended else 2)
    alerts = [{"labels": {"alertname": name, "severity": "critical"}, "endsAt": ends.isoformat()} for name in names]
    for i in range(0, len(alerts), BATCH):
        assert c.post_alerts(SITE, "e1", alerts[i:i + BATCH]) == 200


def paged(receiver):
    """How often, by name."""
    return collections.Counter(a["labels"]["alertname"] for p in receiver.pages() for a in p["body"]["alerts"])


def matching(c, node, query):
    status, body = c.ask(node, f"/api/v1/incidents?limit=1&{query}")
    return body["matching"] if status == 200 else None


def test_what_is_over_neither_comes_again_nor_crowds_out_an_ack(cluster):
    c, receiver = cluster
    storm = [f"Storm{i:05}" for i in range(INCIDENTS)]
    late = [f"Late{i:02}" for i in range(40)]
    holder = wait_for("paging duty", 90, lambda: c.duty_holder(SITE))
    other = "g2" if holder == "g1" else "g1"

    post(c, storm)
    wait_for("a page for each", PATIENCE_S, lambda: len(receiver.pages()) >= INCIDENTS, every=0.5)
    wait_for("the node to have counted them", 30, lambda: metric(c, holder, "tocsin_global_pages_total") >= INCIDENTS)
    assert metric(c, holder, "tocsin_global_page_attempts_total") == INCIDENTS
    post(c, storm, ended=True)
    for node in (holder, other):
        wait_for(f"the end of the storm at {node}", PATIENCE_S, lambda n=node: matching(c, n, "state=open") == 0, every=0.5)
        assert matching(c, node, "") == INCIDENTS

    post(c, late)
    # R12: a page that has no response when its node is killed is rightly sent again.
    wait_for("their pages", 120, lambda: metric(c, holder, "tocsin_global_pages_total") >= INCIDENTS + len(late), every=0.2)
    ids = {i["title"]: i["id"] for i in c.incidents(holder, "?state=open&limit=100")}
    for name in late[:20]:
        ack = f"/api/v1/incidents/{ids[name]}/ack"
        wait_for(f"the ack of {name} to hold", 60, lambda a=ack: c.ask(holder, a, {}) == (200, {"v": 1, "effective": True}))
    c.kill(holder)

    # Whoever pages a new alert has duty, and would have paged the others as well.
    wait_for("the other node to page", 120, lambda: c.duty_holder(SITE) == other)
    post(c, ["Last"])
    wait_for("its page", 120, lambda: paged(receiver)["Last"])
    assert paged(receiver) == collections.Counter([*storm, *late, "Last"])
    assert matching(c, other, "state=acknowledged") == 20
