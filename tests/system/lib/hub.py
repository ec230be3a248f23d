"""Runs the hub fra1, whose edges receive the alerts of ams1 and lon1. The team ams1-ops owns the hardware at ams1."""
import os

import yaml
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, request, wait_for
from datacenters import PATIENCE_S, alert, silence
from passwords import bcrypt

TEAMS = {"root": [], "ams1-ops": ['site="ams1"', 'team="hardware"'], "db": ['team="db"'], "web": ['team="web"']}
LOGINS = [USER, "frank"]  # Frank has a grant for the hub.


class Hub(Cluster):
    """Each team is paged at the path /TEAM, and standby pages /standby."""

    def __init__(self, folder, label="site", edges=("e1",), nodes=("g1",), **other_sites):
        super().__init__(folder, os.environ["PROGRAMS"], free_port_base(60), {"fra1": list(edges), **other_sites}, list(nodes))
        self.receiver = Receiver(self.port("receiver"), self.path("pages.jsonl"))
        self.mesh, self.label = len(edges) > 1, label
        self.federation_extra = ("share: {enabled: true}\nduty: {heartbeat: 1s}\n"
                                 "standby: {steps: [{notify: [{receiver: standby}], delay: 1h}]}\n")
        self.hub_settings = {"reports_for": {"label": label, "sites": ["ams1", "lon1", "forbidden"]}}
        self.config = {
            "globals": [{"name": name, "url": self.global_url(name)} for name in nodes], "cluster": {"secret_file": "cluster.key"},
            "hubs": [{"site": "fra1", "reports_for": ["ams1", "lon1"]}], "group_wait": "0s",
            "receivers": [self.webhook(team) | {"digest": False} for team in TEAMS],
            "escalation_policies": [{"name": "one", "steps": [{"notify": [{"role": "primary"}], "delay": "2h"}]}],
            "teams": [{"name": team, "escalation_policy": "one", "roles": {"primary": team}} | ({"owns": owns} if owns else {})
                      for team, owns in TEAMS.items()],
            "access": {"accounts": LOGINS, "grants": [{"role": "admin", "team": "root", "users": [USER]},
                                                      {"sites": ["fra1"], "users": ["frank"]}]}}

    def webhook(self, name):
        return {"name": name, "webhook_configs": [{"url": f"http://{self.address('receiver')}/{name}", "send_resolved": True}]}

    def federation_yml(self, site, edge):
        return super().federation_yml(site, edge) + (yaml.safe_dump(self.hub_settings) if site == "fra1" and self.hub_settings else "")

    def __enter__(self):
        self.make_pki()
        self.write_configs(yaml.safe_dump(self.config), yaml.safe_dump(
            {"global": {"resolve_timeout": "1s"}, "route": {"receiver": "r"}, "receivers": [{"name": "r"}, self.webhook("standby")]}))
        self.write("web.yml", yaml.safe_dump({"basic_auth_users": dict.fromkeys(LOGINS, bcrypt(PASSWORD))}))
        try:
            self.start_all()
            wait_for("paging duty", PATIENCE_S, lambda: all(map(self.duty_holder, self.sites)))
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *error):
        self.stop()
        self.receiver.close()

    def alert(self, name, site, severity="critical", **labels):
        return alert(name, severity, **({self.label: site} if site else {}), **labels)

    def fire(self, *alerts, at="fra1"):
        for edge in self.sites[at]:
            if f"{at}/{edge}" in self.processes:
                assert self.post_alerts(at, edge, alerts) == 200

    def reload_hub(self):
        for edge in self.sites["fra1"]:
            self.write(f"fra1-{edge}.yml", self.federation_yml("fra1", edge))
            assert request(self.edge_url("fra1", edge) + "/-/reload", method="POST")[0] == 200

    def window(self, *matchers, user=USER, **labels):
        status, body = request(self.url("g1") + "/api/v2/silences", silence(*matchers, **labels), user=f"{user}:{PASSWORD}")
        assert status == 200, body
        return body["silenceID"]

    def messages(self, title, event="page"):
        """Returns the recipient and the sites of each message about the incident."""
        return [(r["path"].strip("/"), r["body"]["tocsin"]["affected_sites"]) for r in self.receiver.pages()
                if r["body"]["tocsin"]["title"].startswith(title) and r["body"]["tocsin"]["event"] == event]

    def paged(self, title):
        return wait_for(f"a page for {title}", PATIENCE_S, lambda: self.messages(title))

    def incident(self, title, node="g1"):
        return next((i for i in self.ask(node, "/api/v1/incidents")[1]["incidents"] if i["title"].startswith(title)), None)

    def muted_at(self, edge="e1"):
        """Returns the instances that a silence mutes at the edge."""
        alerts = request(self.edge_url("fra1", edge) + "/api/v2/alerts")[1]
        return sorted(a["labels"].get("instance", "") for a in alerts if a["status"]["silencedBy"])
