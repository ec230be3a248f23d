"""An installation whose pages have buttons. The tests and the benchmark use it."""
import contextlib
import json
import os
import urllib.error
import urllib.request

from cluster import Cluster, Receiver, free_port_base, wait_for

SITE, PATIENCE_S = "fra1", 120
SECRET = "8f742231b10e8888abcd99yyyzzz85a5"
CONTACTS = {"slack": "U0ANN", "telegram": "7000000001", "ntfy": "ann-pages"}


def send(url, body=None, headers=None, method=None):
    """Returns the status and the text of the response."""
    request = urllib.request.Request(url, data=body and body.encode(), headers=headers or {}, method=method)
    try:
        with urllib.request.urlopen(request, timeout=PATIENCE_S) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as e:
        return e.code, e.read().decode()


def configuration(receivers, **sections):
    """Each receiver gets a team and a user of the same name. The first user has the contacts. Other alerts go to a webhook."""
    def policy(name, target):
        return {"name": name, "steps": [{"notify": [target], "delay": "1h"}, {"notify": [{"receiver": "sink"}], "delay": "1h"}]}
    return {
        "receivers": [{"name": "sink", "digest": True, "webhook_configs": [{"url": "@RECEIVER@"}]},
                      *({"name": f"to-{name}", "digest": False, **settings} for name, settings in receivers.items())],
        "users": [{"name": name, "contacts": {} if n else CONTACTS, "notify": [{"receiver": f"to-{name}"}]}
                  for n, name in enumerate(receivers)],
        "escalation_policies": [policy("root", {"receiver": "sink"}), *(policy(name, {"user": name}) for name in receivers)],
        "teams": [{"name": "root", "escalation_policy": "root"},
                  *({"name": name, "owns": [f'team="{name}"'], "escalation_policy": name} for name in receivers)],
        **sections}


class World(Cluster):
    def fire(self, name, team, **annotations):
        alert = {"labels": {"alertname": name, "severity": "critical", "team": team}, "annotations": annotations,
                 "endsAt": "2100-01-01T00:00:00Z"}
        assert self.post_alerts(SITE, "e1", [alert]) == 200
        self.wait_state(name, "triggered")

    def storm(self, numbers):
        assert self.post_alerts(SITE, "e1", [{"labels": {"alertname": f"Storm{n}", "severity": "critical"}} for n in numbers]) == 200

    def incident(self, name, node="g1"):
        return next((i for i in self.incidents(node, f"?q={name}") if i["title"] == name), {})

    def wait_state(self, name, state):
        wait_for(f"{name} to be {state}", PATIENCE_S, lambda: all(self.incident(name, g).get("state") == state for g in self.globals))

    def wait_paged(self, name):
        """Waits until every node knows that the service has accepted the page."""
        path = f"/api/v1/incidents/{self.incident(name)['id']}"
        wait_for("the page", PATIENCE_S, lambda: all(any(p["accepted"] for p in self.ask(g, path)[1]["pages"]) for g in self.globals))

    def act(self, name, action, **body):
        status, response = self.ask("g1", f"/api/v1/incidents/{self.incident(name)['id']}/{action}", body)
        assert status in (200, 202), response

    def press_telegram(self, node, data, secret=SECRET):
        update = {"update_id": 1, "callback_query": {"id": "42", "from": {"id": int(CONTACTS["telegram"])}, "data": data}}
        status, text = send(self.global_url(node) + "/api/v1/telegram", json.dumps(update),
                            {"Content-Type": "application/json", "X-Telegram-Bot-Api-Secret-Token": secret})
        return status, json.loads(text)


@contextlib.contextmanager
def running(directory, config, nodes=("g1",), environment=None, programs=None):
    world = World(directory, programs or os.environ["PROGRAMS"], free_port_base(16), {SITE: ["e1"]}, list(nodes), environment)
    world.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
    config = {**config, "cluster": {"secret_file": "cluster.key"}, "globals": [{"name": g, "url": world.global_url(g)} for g in nodes]}
    with contextlib.closing(Receiver(world.port("receiver"), world.path("sink.jsonl"))):
        try:
            world.make_pki()
            world.write_configs(json.dumps(config), "route: {receiver: none}\nreceivers: [{name: none}]\n")
            world.start_all()
            wait_for("paging duty", PATIENCE_S, lambda: world.duty_holder(SITE))
            yield world
        finally:
            world.stop()
