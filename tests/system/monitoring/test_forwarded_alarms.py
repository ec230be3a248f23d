"""An edge forwards a critical alarm about itself if its own routes would notify no one."""
import os
import signal

import pytest
from cluster import Cluster, Receiver, free_port_base, request, wait_for
from one_phone import PATIENCE_S, as_yaml

ALARM = "TocsinStoreFailing"


def alertmanager_yml(url=None):
    return as_yaml(route={"receiver": "team", "group_wait": "0s"},
                   receivers=[{"name": "team", "webhook_configs": [{"url": url}] if url else []}])


class FillableSite(Cluster):
    def start(self, name, argv):
        self.environment["CRASHVFS_FULL_WHILE"] = self.path(f"{name.replace('/', '-')}-full")
        super().start(name, argv)

    def launch(self, url):
        self.make_pki()
        self.write_configs(as_yaml(
            cluster={"secret_file": "cluster.key"}, group_wait="0s", teams=[{"name": "root", "escalation_policy": "default"}],
            receivers=[{"name": "pager", "digest": False, "webhook_configs": [{"url": "@RECEIVER@/pager"}]}],
            escalation_policies=[{"name": "default", "steps": [{"notify": [{"receiver": "pager"}], "delay": "1h"}]}]),
            alertmanager_yml(url))
        self.start_all()
        wait_for("paging duty", PATIENCE_S, lambda: self.duty_holder("fra1"))
        self.write("fra1-e1-full", "")
        request(self.edge_url("fra1", "e1") + "/api/v2/alerts", [{"labels": {"alertname": "Any", "severity": "critical"}}], timeout=60)

    def alarms(self, path, status="firing"):
        return [alert for row in list(self.receiver.rows) if row["path"] == path
                for alert in row["body"]["alerts"] if (alert["labels"]["alertname"], alert["status"]) == (ALARM, status)]


@pytest.fixture(name="c")
def make_site(tmp_path):
    c = FillableSite(tmp_path, os.environ["PROGRAMS"], free_port_base(20), {"fra1": ["e1"]}, ["g1"],
                     {"LD_PRELOAD": os.environ["CRASHVFS"], "ASAN_OPTIONS": "verify_asan_link_order=0"})
    c.federation_extra = as_yaml(duty={"lease": "10s", "heartbeat": "1s"})
    c.receiver = Receiver(c.port("receiver"), c.path("pages.jsonl"))
    try:
        yield c
    finally:
        c.stop()
        c.receiver.close()


def test_a_failing_disk_pages_if_the_receiver_is_empty(c):
    c.launch(url=None)
    labels = wait_for("the page", PATIENCE_S, lambda: c.alarms("/pager"))[0]["labels"]
    assert (labels["site"], labels["node"]) == ("fra1", "e1")
    os.remove(c.path("fra1-e1-full"))
    wait_for("the resolve", PATIENCE_S, lambda: c.incidents("g1") and not any(
        i["title"].startswith(ALARM) and i["state"] != "resolved" for i in c.incidents("g1")))


def test_an_alarm_stays_local_until_a_reload_empties_its_receiver(c):
    c.launch(url="@RECEIVER@/team")
    wait_for("the local notification", PATIENCE_S, lambda: c.alarms("/team"))
    assert ALARM not in str(c.incidents("g1"))
    c.write("alertmanager.yml", alertmanager_yml())
    c.processes["fra1/e1"].send_signal(signal.SIGHUP)
    wait_for("the page", PATIENCE_S, lambda: c.alarms("/pager"))
