"""Two edges with the example's senders, and a global node."""

import hashlib
import json
import os

import yaml
from cluster import Cluster, Receiver, free_port_base, request, wait_for
from mail_servers import PATIENCE_S
from saved_mails import EXAMPLES

EDGES = ["e1", "e2"]
GLOBAL_YML = """\
globals: @GLOBALS@
silent_after: 1h
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/pager", send_resolved: false}]}]
teams: [{name: root, escalation_policy: default}]
escalation_policies: [{name: default, steps: [{notify: [{receiver: pager}], delay: 1h}]}]
"""


class DeviceSite(Cluster):
    def __init__(self, directory, public):
        base = free_port_base(30)
        super().__init__(directory, os.environ["PROGRAMS"], base, {"fra1": EDGES}, ["g1"])
        self.mesh, self.global_mesh = True, False
        self.receiver = Receiver(self.port("receiver"), self.path("pages.jsonl"))
        self.device_port = base + 29
        federation = yaml.safe_load((EXAMPLES / "senders.yml").read_text())
        federation["senders"] += [{"name": "endless"}, {"name": "brief", "resolve_after": "3s"}]
        for sender in federation["senders"]:
            (public / f"{sender['name']}.key").write_text(f"key-of-{sender['name']}\n")
            sender["key_hashes"] = ["sha256:" + hashlib.sha256(f"key-of-{sender['name']}".encode()).hexdigest()]
        self.federation_extra = yaml.safe_dump({**federation, "duty": {"heartbeat": "1s"}})

    def paged(self, name):
        return [page["body"] for page in self.receiver.pages() if page["body"]["commonLabels"].get("alertname", "").startswith(name)]

    def wait_for_page(self, name, number=1):
        return wait_for(f"page {number} for {name}", PATIENCE_S, lambda: self.paged(name)[number - 1:])[0]

    def wait_for_resolve(self, name):
        wait_for(f"the resolve of {name}", PATIENCE_S, lambda: name in json.dumps(self.ask("g1", "/api/v1/incidents?state=resolved")[1]))

    def open_keys(self, edge="e1"):
        return [alert["dedup_key"] for alert in request(self.edge_url("fra1", edge) + "/api/tocsin/v1/senders/alerts")[1]["alerts"]]
