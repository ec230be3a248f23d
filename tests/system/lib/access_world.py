"""An installation with roles, API tokens and local accounts, and an HTTP client that can use each kind of credential."""

import base64
import hashlib
import http.client
import itertools
import json
import os
from collections import namedtuple
from urllib.parse import urlsplit

import yaml
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, wait_for
from passwords import bcrypt

PATIENCE_S = 60
Response = namedtuple("Response", "status body headers")


def token(name):
    return f"tocsin_t_secret-of-{name}"


def token_entry(name, expires="never", **settings):
    return {"name": name, "hash": "sha256:" + hashlib.sha256(token(name).encode()).hexdigest(), "expires": expires, **settings}


def password(login):
    return {"Authorization": "Basic " + base64.b64encode(f"{login}:{PASSWORD}".encode()).decode()}


def bearer(value):
    return {"Authorization": f"Bearer {value}"}


def password_hash(text=PASSWORD):
    return bcrypt(text)


def call(url, method="GET", headers=None, body=None, source=None):
    """Sends one request from the address `source`, without following redirects."""
    parts = urlsplit(url)
    connection = http.client.HTTPConnection(parts.netloc, timeout=PATIENCE_S, source_address=source and (source, 0))
    try:
        sent = {"Content-Type": "application/json"} if body is not None else {}
        connection.request(method, url.partition(parts.netloc)[2], None if body is None else json.dumps(body), sent | (headers or {}))
        response = connection.getresponse()
        text = response.read().decode(errors="replace")
    finally:
        connection.close()
    is_json = text and "json" in response.headers.get("Content-Type", "")
    return Response(response.status, json.loads(text) if is_json else text, response.headers)


def global_config():
    """Alice is a responder for storage and Bob for network. Carol is paged for storage but has no role, and Dave is never paged."""
    return {
        "cluster": {"secret_file": "cluster.key"},
        "receivers": [{"name": "hook", "webhook_configs": [{"url": "@RECEIVER@/{{ .User.name }}"}]}],
        "users": [{"name": name, "logins": [f"{name}@example.org"], "notify": [{"receiver": "hook"}]}
                  for name in ("alice", "bob", "carol", "dave")],
        "schedules": [{"name": "storage", "time_zone": "UTC", "layers": [{"users": ["carol"]}]}],
        "escalation_policies": [{"name": "top", "steps": [{"notify": [{"user": "bob"}], "delay": "1h"}]},
                                {"name": "storage", "steps": [{"notify": [{"schedule": "storage"}], "delay": "1h"}]}],
        "teams": [{"name": "root", "escalation_policy": "top"},
                  {"name": "storage", "owns": ["team=storage"], "members": ["alice"], "escalation_policy": "storage"},
                  {"name": "network", "owns": ["team=network"], "members": ["bob"]}],
        "heartbeats": [{"name": "backup", "every": "1h"}, {"name": "export", "every": "1h"}],
        "access": {
            "accounts": [USER, "lead"],
            "grants": [{"role": "admin", "team": "root", "users": [USER]}, {"role": "admin", "team": "storage", "users": ["lead"]}],
            "tokens": [token_entry("ci", role="responder", team="storage"), token_entry("dashboard", "2999-01-01", role="viewer"),
                       token_entry("backup", purpose="heartbeats", heartbeats=["backup"]), token_entry("scraper", purpose="metrics"),
                       token_entry("expired", "2020-01-01", role="admin")]},
    }


def edge_access():
    return {"roles": {USER: "admin", "dave": "viewer"}, "session_secret": "0123456789abcdef" * 2,
            "tokens": [token_entry("prometheus", purpose="alerts"), token_entry("scraper", purpose="metrics"),
                       token_entry("expired", "2020-01-01", purpose="alerts")]}


class World(Cluster):
    """Change `config`, `accounts` or `edge_access`, and then call run() or reload()."""

    def __init__(self, directory, nodes=("g1", "g2"), edges=("e1",)):
        super().__init__(directory, os.environ["PROGRAMS"], free_port_base(20), {"fra1": list(edges)}, list(nodes))
        self.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
        self.receiver = Receiver(self.port("receiver"), self.path("pages.jsonl"))
        self.config, self.edge_access, self.serial = global_config(), edge_access(), itertools.count()
        self.accounts = dict.fromkeys((USER, "lead", "alice", "bob", "carol", "dave", "alice@example.org", "stranger"), password_hash())
        self.make_pki()
        self.write_configs("", "route: {receiver: none}\nreceivers: [{name: none}]\n")

    def save(self):
        config = {"globals": [{"name": n, "url": self.global_url(n)} for n in self.globals], **self.config}
        self.write("global.yml", yaml.safe_dump(config).replace("@RECEIVER@", f"http://{self.address('receiver')}"))
        self.save_logins()

    def save_logins(self):
        self.write("web.yml", yaml.safe_dump({"basic_auth_users": self.accounts}))
        access = {"access": self.edge_access} if self.edge_access is not None else {}
        self.write("edge-web.yml", yaml.safe_dump({"basic_auth_users": self.accounts, **access}))

    def start(self, name, argv):
        super().start(name, argv if name in self.globals else [*argv, "--web.config.file=edge-web.yml"])

    def wait_ready(self, name, seconds=30):
        self.edge_user = f"{USER}:{PASSWORD}"
        super().wait_ready(name, seconds)
        self.edge_user = None

    def run(self):
        self.save()
        self.start_all()
        wait_for("paging duty", PATIENCE_S, lambda: self.duty_holder("fra1"))
        return self

    def close(self):
        self.stop()
        self.receiver.close()

    def call(self, node, method, path, headers=None, body=None, source=None):
        return call(self.url(node) + path, method, headers, body, source)

    def reload(self, *nodes):
        self.save()
        return [self.call(node, "POST", "/-/reload", password(USER)) for node in nodes or self.globals]

    def log_in(self, node, login):
        """Returns the header with the session cookie."""
        response = self.call(node, "POST", "/api/tocsin/v1/session", password(login))
        assert response.status == 200, response.body
        return {"Cookie": response.headers.get_all("Set-Cookie")[0].split(";")[0]}

    def whoami(self, node, headers):
        """Returns the user's name, or None if the credentials are rejected."""
        response = self.call(node, "GET", "/api/tocsin/v1/login", headers)
        return response.body["user"] if response.status == 200 else None

    def fire(self, team):
        """Opens an incident, waits until it has been paged, and returns its ID."""
        name = f"Alert{next(self.serial)}x"
        alerts = [{"labels": {"alertname": name, "severity": "critical", "team": team}}]
        assert self.call("fra1/e1", "POST", "/api/v2/alerts", password(USER), alerts).status == 200
        wait_for("the page", PATIENCE_S, lambda: name in self.pages())
        found = [wait_for("the incident", PATIENCE_S, lambda n=n: [i["id"] for i in self.incidents(n) if name in i["title"]])
                 for n in self.globals if n in self.processes]
        return found[0][0]

    def pages(self):
        if not os.path.exists(self.path("pages.jsonl")):
            return ""
        with open(self.path("pages.jsonl"), encoding="utf-8") as f:
            return f.read()

    def log(self, node):
        with open(self.path(node.replace("/", "-") + ".log"), encoding="utf-8") as f:
            return f.read()
