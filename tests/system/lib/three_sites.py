"""Three sites with one edge each, and two global nodes that page ann through a webhook."""
import os
import re

from cluster import Cluster, Receiver, free_port_base, request, wait_for
from one_phone import PATIENCE_S, as_yaml

SITES = {"ams1", "fra1", "lon1"}


class ThreeSites(Cluster):
    def __init__(self, folder):
        super().__init__(folder, os.environ["PROGRAMS"], free_port_base(30), {site: ["e1"] for site in sorted(SITES)}, ["g1", "g2"])
        self.receiver = Receiver(self.port("receiver"), self.path("pages.jsonl"))

    def launch(self, teams=(), integrations=None, **settings):
        push = {"name": "push", "webhook_configs": [{"url": "@RECEIVER@/ann"}], **(integrations or {})}
        self.federation_extra = as_yaml(
            duty={"lease": "10s", "heartbeat": "1s"}, receivers=[{"name": "desk", "webhook_configs": [{"url": "@RECEIVER@/desk"}]}],
            standby={"steps": [{"notify": [{"receiver": "desk"}], "delay": "1h"}]})
        self.make_pki()
        self.write_configs("globals: @GLOBALS@\n" + as_yaml(
            cluster={"secret_file": "cluster.key"}, receivers=[push],
            users=[{"name": "ann", "notify": [{"receiver": "push"}]}],
            teams=[{"name": "root", "escalation_policy": "default"}, *({"name": team, "owns": [f'team="{team}"']} for team in teams)],
            escalation_policies=[{"name": "default", "steps": [{"notify": [{"user": "ann"}], "delay": "1h"}]}], **settings),
            "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
        self.start_all()
        wait_for("paging duty", PATIENCE_S, lambda: all(map(self.duty_holder, SITES)))

    def pages(self, path="/ann"):
        return [row["body"] for row in self.receiver.pages()
                if row["path"] == path and row["body"]["tocsin"]["event"] == "page" and row["body"]["tocsin"]["title"] == "DiskFull"]

    def page(self, number, path="/ann"):
        return wait_for(f"page {number}", PATIENCE_S, lambda: self.pages(path)[number - 1:])[0]

    def close(self):
        self.stop()
        self.receiver.close()


def acknowledge(page):
    base, path, key = re.findall(r"(.*)/#/(.*)\?key=(.*)", page["tocsin"]["url"])[0]
    assert request(f"{base}/api/v1/{path}/ack", {}, headers={"Tocsin-Key": key}, timeout=60)[0] in {200, 202}


def sites_of(page):
    return {alert["labels"]["site"] for alert in page["alerts"]}
