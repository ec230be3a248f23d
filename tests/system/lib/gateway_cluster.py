"""Two global nodes and one site with two edges, which page through an SMS gateway."""
import os
import re

from cluster import USER, Cluster, Receiver, free_port_base, request, wait_for
from one_phone import PATIENCE_S, as_yaml

EDGES, GLOBALS = ("fra1/e1", "fra1/e2"), ("g1", "g2")
PHONES = {"ann": "+4917155501001", "sub": "+4917155501002", "dba": "+4917155501003", USER: "+4917155501004"}
SECRETS = {"G": "secret+of/the-global-tier=", "FRA": "secret-of-the-site-fra1"}


def until(what, condition):
    return wait_for(what, PATIENCE_S, condition, every=0.25)


class Installation(Cluster):
    """Subclasses define gateway(prefix), which returns the receiver "sms", and texts(user)."""

    def __init__(self, folder):
        super().__init__(folder, os.environ["PROGRAMS"], free_port_base(24), {"fra1": ["e1", "e2"]}, list(GLOBALS))
        self.mesh = True
        self.receiver = Receiver(self.port("receiver"), self.path("rows.jsonl"))

    def configure(self, steps):
        hooks = [{"name": name, "webhook_configs": [{"url": f"@RECEIVER@/{name}"}]} for name in ("desk", "siren")]
        rules = [{"receiver": "sms"}, {"receiver": "desk", "after": "30m"}, {"receiver": "siren", "after": "40m"}]
        self.federation_extra = as_yaml(duty={"lease": "10s", "heartbeat": "1s"}, standby={"steps": steps},
                                        receivers=[self.gateway("FRA"), hooks[0]])
        self.write_configs("globals: @GLOBALS@\ncluster: {secret_file: cluster.key}\n" + as_yaml(
            silent_after="1h", rosters=[{"sites": ["fra1"], "schedules": ["site"], "contacts": ["phone"]}],
            receivers=[self.gateway("G"), *hooks],
            users=[{"name": name, "notify": rules, "contacts": {"phone": f"{phone[:3]} {phone[3:]}"}} for name, phone in PHONES.items()],
            schedules=[{"name": "site", "time_zone": "UTC", "layers": [{"users": ["ann"]}]}],
            teams=[{"name": "root", "escalation_policy": "default"}],
            escalation_policies=[{"name": "default", "steps": [{"notify": [{"user": "dba"}], "delay": "12h"}]}]),
            "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")

    def launch(self, steps):
        self.make_pki()
        self.configure(steps)
        self.start_all()
        self.wait_for_roster("ann")

    def start(self, name, argv):
        super().start(name, [*argv, *([f"--web.external-url={self.url(name)}"] if name in EDGES else [])])

    def close(self):
        self.stop()
        self.receiver.close()

    def wait_for_roster(self, user):
        until(f"{user} in the roster", lambda: all(user in self.get(e, "/api/v1/standby")["roster"].get("users", []) for e in EDGES))

    def get(self, node, path):
        return (self.ask(node, path) if node in GLOBALS else request(self.url(node) + path))[1]

    def fire(self, *names, labels=None, **annotations):
        alerts = [{"labels": {"alertname": name, "severity": "critical", **(labels or {})}, "annotations": annotations,
                   "endsAt": "2100-01-01T00:00:00Z"} for name in names]
        for edge in self.processes.keys() & EDGES:
            assert self.post_alerts(*edge.split("/"), alerts) == 200

    def incident(self, node, title):
        return next((i for i in self.get(node, "/api/v1/incidents")["incidents"] if i["title"] == title), {"state": None})

    def wait_for_state(self, nodes, title, state):
        until(f"{title} to be {state}", lambda: all(self.incident(node, title)["state"] == state for node in nodes))

    def callbacks(self, result, nodes=(*GLOBALS, *EDGES)):
        pattern = rf'tocsin_sms_callbacks_total{{result="{result}"}} (\d+)'
        return sum(int(re.search(pattern, self.get(node, "/metrics"))[1]) for node in self.processes.keys() & nodes)

    def codes(self, user, title):
        return [text.split()[0] for text in self.texts(user) if re.match(r"[A-Z]+\d{8} ", text) and title in text]

    def code(self, user, title, index=0):
        return until(f"page {index + 1} for {title} to {user}", lambda: self.codes(user, title)[index:])[0]

    def hooks(self, name, title):
        return [row for row in self.receiver.pages()
                if (row["path"], row["body"]["tocsin"]["title"], row["body"]["tocsin"]["event"]) == (f"/{name}", title, "page")]
