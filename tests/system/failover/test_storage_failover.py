"""Paging duty leaves a global node whose disk is full. libcrashvfs.so fails the node's writes while a file exists."""
import os
import re

import pytest
from cluster import Cluster, Receiver, free_port_base, request, wait_for

PATIENCE_S = 120
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers: [{name: pager, digest: false, webhook_configs: [{url: "@RECEIVER@/pager"}]}]
users: [{name: ann, notify: [{receiver: pager}]}]
teams: [{name: root, escalation_policy: default}]
escalation_policies: [{name: default, steps: [{notify: [{user: ann}], delay: 1h}]}]
"""


class FillableCluster(Cluster):
    def start(self, name, argv):
        self.environment["CRASHVFS_FULL_WHILE"] = self.path(f"{name}-full")
        super().start(name, argv)


@pytest.fixture(name="c")
def make_cluster(tmp_path):
    c = FillableCluster(tmp_path, os.environ["PROGRAMS"], free_port_base(20), {"fra1": ["e1"]}, ["g1", "g2"],
                        {"LD_PRELOAD": os.environ["CRASHVFS"], "ASAN_OPTIONS": "verify_asan_link_order=0"})
    c.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
    c.receiver = Receiver(c.port("receiver"), c.path("pages.jsonl"))
    try:
        c.make_pki()
        c.write_configs(GLOBAL_YML, "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
        c.start_all()
        yield c
    finally:
        c.stop()
        c.receiver.close()


def wait_for_page(c, name, node):
    def find():
        return [row["body"] for row in c.receiver.pages()
                if row["body"]["commonLabels"]["alertname"] == name and row["body"]["tocsin"]["url"].startswith(c.url(node))]
    return wait_for(f"the page for {name} from {node}", PATIENCE_S, find)[0]


def test_a_healthy_node_takes_over_and_its_link_works(c):
    failing = wait_for("paging duty", PATIENCE_S, lambda: c.duty_holder("fra1"))
    healthy = next(node for node in c.globals if node != failing)
    c.write(f"{failing}-full", "")
    assert c.post_alerts("fra1", "e1", [{"labels": {"alertname": "DatabaseDown", "severity": "critical"}}]) == 200

    page = wait_for_page(c, "DatabaseDown", healthy)
    assert page["tocsin"]["possible_duplicate"]
    path, key = re.findall(r"#/(.*)\?key=(.*)", page["tocsin"]["url"])[0]
    assert request(f"{c.url(healthy)}/api/v1/{path}/ack", {}, headers={"Tocsin-Key": key}, timeout=60)[0] in {200, 202}
    assert f"the disk of data-{failing}" in wait_for_page(c, "TocsinStoreFailing", failing)["commonAnnotations"]["summary"]

    os.remove(c.path(f"{failing}-full"))
    wait_for("the recovery", PATIENCE_S, lambda: [i["state"] for i in c.incidents(failing) if i["state"] != "resolved"] == ["acknowledged"])
