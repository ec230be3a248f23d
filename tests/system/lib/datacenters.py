"""Runs the organization of deploy/examples/datacenters, with edges that share their local alerts."""
import os
import time
from pathlib import Path

import yaml
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, request, wait_for
from passwords import bcrypt

EXAMPLE = Path(__file__).parents[3] / "deploy/examples/datacenters/global.yml"
PATIENCE_S = 240
STARTED = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
FUTURE = "2100-01-01T00:00:00Z"


def alert(name, severity="warning", summary="", **labels):
    return {"labels": {"alertname": name, "severity": severity, **labels}, "annotations": {"summary": summary},
            "startsAt": STARTED, "endsAt": FUTURE}


def silence(*more, **labels):
    return {"matchers": [*more, *({"name": name, "value": value, "isRegex": False} for name, value in labels.items())],
            "startsAt": "2020-01-01T00:00:00Z", "endsAt": FUTURE, "createdBy": "frank", "comment": "Replacing a power strip"}


class Datacenters(Cluster):
    def __init__(self, folder, sites, edges, nodes=("g1",), **settings):
        super().__init__(folder, os.environ["PROGRAMS"], free_port_base(40), dict.fromkeys(sites, edges), list(nodes))
        self.receiver = Receiver(self.port("receiver"), self.path("pages.jsonl"))
        self.mesh = len(edges) > 1
        self.federation_extra = "share: {enabled: true}\nduty: {heartbeat: 2s}\n"
        self.config = yaml.safe_load(EXAMPLE.read_text().replace("https://pager.example.org", f"http://{self.address('receiver')}"))
        self.config |= {"globals": [{"name": name, "url": self.global_url(name)} for name in nodes], **settings}
        self.config["access"]["accounts"].append(USER)
        self.config["access"]["grants"][0]["users"].append(USER)

    def __enter__(self):
        self.make_pki()
        self.write_configs(yaml.safe_dump(self.config), "global: {resolve_timeout: 1s}\nroute: {receiver: r}\nreceivers: [{name: r}]\n")
        logins = [USER, "frank", "anouk", "wei", "remote-hands"]
        self.write("web.yml", yaml.safe_dump({"basic_auth_users": dict.fromkeys(logins, bcrypt(PASSWORD))}))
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

    def fire(self, site, *alerts):
        for edge in self.sites[site]:
            if f"{site}/{edge}" in self.processes:
                assert self.post_alerts(site, edge, alerts) == 200

    def call(self, user, path, body=None, method=None):
        return request(self.url("g1") + path, body, user=f"{user}:{PASSWORD}", method=method, timeout=60)

    def shown(self, query, node="g1"):
        status, found = self.ask(node, f"/api/tocsin/v1/alerts?local=true&by=site&groups=500&alerts=500&{query}")
        return [a for group in found["groups"] for a in group["shown"]] if status == 200 else []

    def site(self, name, node="g1"):
        return next(s for s in self.ask(node, "/api/v1/sites?local=true")[1]["sites"] if s["site"] == name)
