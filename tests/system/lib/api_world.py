"""A node with a real object for every path parameter, and a valid request for every route from every kind of caller."""

import base64
import contextlib
import hashlib
import http.client
import json
import re
import ssl
import time
from pathlib import Path

from access_world import PATIENCE_S, Response, World, bearer, password, token, token_entry
from cluster import HOST, USER, wait_for

ROOT = Path(__file__).resolve().parents[3]
NODES = {"global": "g1", "edge": "fra1/e1"}
TLS = {"cert_file": "pki/global.g1.pem", "key_file": "pki/global.g1.key", "client_ca_file": "pki/ca.pem",
       "client_auth_type": "VerifyClientCertIfGiven"}
PROXY = "127.0.0.9"
STANDBY = """\
receivers:
  - {name: hook, webhook_configs: [{url: "@RECEIVER@/hook"}]}
  - {name: batch, webhook_configs: [{url: "@RECEIVER@/batch"}], digest: true}
duty: {lease: 10s, heartbeat: 1s}
standby: {steps: [{notify: [{receiver: hook, user: carol}, {receiver: batch, user: carol}], delay: 1h}]}
"""

SENDER_KEY = "5e" * 16
SENDERS = f"senders: [{{name: tool, key_hashes: ['sha256:{hashlib.sha256(SENDER_KEY.encode()).hexdigest()}'], mapping: {{summary: Probe}},"
SENDERS += " default_severity: info}]\n"
SENDER_PATHS = ("/v2/", "/generic/", "/integration/", "/webhooks/")
# A body that is valid in every sender protocol.
EVENT = {"routing_key": SENDER_KEY, "event_action": "trigger", "payload": {"summary": "Probe", "source": "test", "severity": "info"},
         "service_key": SENDER_KEY, "event_type": "trigger", "description": "Probe", "message": "Probe", "alerts": []}

# The incident, the silence and the schedule belong to the team storage. The session, the proxy user and the certificate are Alice's.
PASSWORDS = {"unknown login": "stranger", "viewer": "dave", "other responder": "bob", "paged user": "carol", "own responder": "alice",
             "team admin": "lead", "root admin": USER}
CERTIFICATES = {"user certificate": "pki/user.alice", "node certificate": "pki/site.fra1.edge.e1"}
TOKENS = ["viewer token", "responder token", "admin token", "alerts token", "heartbeats token", "metrics token", "lock token",
          "expired token"]
CALLERS = ["anonymous", "wrong password", *PASSWORDS, "session", "logged-out session", "proxy user", *CERTIFICATES, "link key", *TOKENS]

SILENCE = {"matchers": [{"name": "team", "value": "storage", "isRegex": False}, {"name": "alertname", "value": "Quiet", "isRegex": False}],
           "startsAt": "2020-01-01T00:00:00Z", "endsAt": "2099-01-01T00:00:00Z", "createdBy": "someone", "comment": "test"}
# The request bodies and queries, by the end of the path.
BODIES = {"/v1/incidents": {"title": "Manual", "team": "network", "idempotency_key": "once"}, "/snooze": {"duration": "1h"},
          "/note": {"comment": "test"}, "/update": {"comment": "test"}, "/senders/resolve": {"sender": "tool", "all": True},
          "/resolve": {"force": True}, "/reassign": {"team": "office"}, "/responders": {"user": "bob"},
          "/silences": SILENCE, "/preview": SILENCE, "/simulate": {"labels": {"team": "storage"}},
          "/v2/alerts": [{"labels": {"alertname": "Probe"}}]}
QUERIES = {"/logout": "?check", "GET /api/status.v3.StatusService/GetStatus": "?encoding=json&message=%7B%7D", "/shifts": "?user=alice",
           "/substitutes": "?user=alice"}
# The object that a successful change uses up.
USES_UP = {"}/resolve": "incident", "/reassign": "incident", "/silence/{id}": "silence", "/overrides/{id}": "override",
           "/session": "session", "/locks": "person", "/offboarding": "person"}
# The paths whose user is a person whom an admin has added.
PERSON_PATHS = re.compile(r"/api/v1/users/\{name\}/(onboarding/.*|record|unlock|offboarding|password-link)")


def routes(tier):
    """Returns the method and path of each row in the route table."""
    found = re.findall(r'^ +ROUTE\("(\w+)", "([^"]+)"', (ROOT / tier / "core/api/routes.c").read_text(), re.MULTILINE)
    assert found
    if tier == "global":
        actions = re.findall(r"^ +ACTION\((\w+),", (ROOT / "common/core/model/incident_actions.h").read_text(), re.MULTILINE)
        assert actions
        at = found.index(("POST", "/api/v1/incidents/acts")) + 1
        found[at:at] = [("POST", f"/api/v1/incidents/{{id}}/{name}") for name in actions]
    return [(method, "/act/" if path == "/act" else path) for method, path in found]  # A row has no trailing slash.


def by_suffix(table, path, default):
    return next((value for suffix, value in table.items() if path.endswith(suffix)), default)


def tokens(tier):
    team = {"team": "storage"} if tier == "global" else {}
    purposes = [token_entry("heartbeats", purpose="heartbeats", heartbeats=["backup"]) if tier == "global" else
                token_entry("alerts", purpose="alerts"), token_entry("metrics", purpose="metrics")]
    purposes += [token_entry("lock", purpose="lock")] if tier == "global" else []
    return [token_entry("viewer", role="viewer"), token_entry("responder", role="responder", **team), token_entry("admin", role="admin"),
            token_entry("expired", "2020-01-01", role="admin"), *purposes]


class ApiWorld(World):
    """Starts without an "access" section, and without passwords on the edge. If `tier` is "edge", the site is put on standby."""

    def __init__(self, directory, tier, programs=None):
        super().__init__(directory, nodes=["g1"])
        self.tier, self.node = tier, NODES[tier]
        self.connections, self.objects, self.edge_passwords, self.edge_access = {}, {}, False, None
        self.tocsinctl("pki", "issue", "user", "alice", "--dir", self.path("pki"))
        self.programs = programs or self.programs
        self.federation_extra = STANDBY + SENDERS
        self.write("fra1-e1.yml", self.federation_yml("fra1", "e1"))
        self.global_access = self.config.pop("access") | {"tokens": tokens("global")}
        self.config["users"] = [{"name": user["name"], "notify": user["notify"]} for user in self.config["users"]]
        self.config["teams"][0]["members"] = [USER]
        self.config["teams"][1]["members"].append("lead")
        self.config["teams"].append({"name": "office", "owns": ["team=office"]})
        self.config["receivers"].append({"name": "batch", "digest": True, "webhook_configs": [{"url": "@RECEIVER@/batch"}]})
        self.config["users"][2]["notify"] = [{"receiver": "hook"}, {"receiver": "batch"}]

    def save_logins(self):
        logins = {"auth_proxy": {"networks": [PROXY], "user_header": "X-Forwarded-User"}}
        logins |= {"basic_auth_users": self.accounts} if self.accounts else {}
        self.write("web.yml", json.dumps({"tls_server_config": TLS} | logins))
        access = {"access": self.edge_access} if self.edge_access else {}
        self.write("edge-web.yml", json.dumps({"tls_server_config": TLS} | (logins if self.edge_passwords else {}) | access))

    def apply(self):
        self.save()
        status, body = self.ask(self.node, "/-/reload", method="POST")
        assert status == 200, body
        self.objects.pop("session", None)
        self.objects.pop("ended_session", None)

    @contextlib.contextmanager
    def without_passwords(self):
        """A certificate is a login only on a node that has no passwords."""
        accounts, self.accounts = self.accounts, {}
        self.apply()
        yield
        self.accounts = accounts
        self.apply()

    def enable_passwords(self):
        self.edge_passwords = True
        self.apply()

    def enable_roles(self, passwords=True):
        if self.tier == "global":
            self.config["access"] = self.global_access
            self.config["editing"] = {"schedules": True, "users": True, "people": True, "passwords": passwords}
            self.config["default_notify"] = [{"receiver": "hook"}]
            self.objects.pop("person", None)
        else:
            self.edge_access = {"default_role": "viewer", "session_secret": "0123456789abcdef" * 2, "tokens": tokens("edge"),
                                "roles": {"alice": "responder", "bob": "responder", "lead": "admin", USER: "admin"}}
        self.enable_passwords()

    def run(self):
        super().run()
        if self.tier == "edge":
            self.fire()  # The edge has received the site key by the time that an alert has been paged.
            self.kill("g1")
        return self

    def start_digest(self):
        """The digest is sent a minute after the first page."""
        for _ in range(3):
            self.fire()

    def close(self):
        for connection in self.connections.values():
            connection.close()
        super().close()

    # ---- HTTPS ----

    def global_url(self, name, credentials=False):
        return super().global_url(name, credentials).replace("http:", "https:")

    def edge_url(self, site, node):
        return super().edge_url(site, node).replace("http:", "https:")

    def call(self, node, method, path, headers=None, body=None, source=None, certificate=None):
        if (node, source, certificate) not in self.connections:
            context = ssl.create_default_context(cafile=self.path("pki/ca.pem"))
            if certificate:
                context.load_cert_chain(self.path(certificate + ".pem"), self.path(certificate + ".key"))
            self.connections[node, source, certificate] = http.client.HTTPSConnection(
                self.url(node).removeprefix("https://"), timeout=PATIENCE_S, context=context, source_address=(source or HOST, 0))
        connection = self.connections[node, source, certificate]
        for may_retry in (connection.sock is not None, False):  # The node closes idle connections.
            try:
                connection.request(method, path, None if body is None else json.dumps(body),
                                   ({} if body is None else {"Content-Type": "application/json"}) | (headers or {}))
                response = connection.getresponse()
                break
            except OSError:
                connection.close()
                if not may_retry:
                    raise
        text = response.read().decode(errors="replace")
        is_json = text and "json" in response.headers.get("Content-Type", "")
        return Response(response.status, json.loads(text) if is_json else text, response.headers)

    def ask(self, name, path, body=None, method=None):
        return self.call(name, method or ("GET" if body is None else "POST"), path, {"X-Forwarded-User": USER}, body, PROXY)[:2]

    def wait_ready(self, name, seconds=PATIENCE_S):
        def is_ready():
            assert self.processes[name].poll() is None, self.log(name)
            try:
                return self.ask(name, "/-/ready")[0] == 200
            except OSError:
                return False

        wait_for(f"{name} to be ready", seconds, is_ready)

    # ---- objects ----

    def page_links(self, kind, text=""):
        """Returns the ID and the key from the link in each page that contains the text."""
        pages = [json.dumps(page["body"]) for page in self.receiver.pages() if kind == "digests" or page["path"] != "/batch"]
        return [link for page in pages if text in page for link in re.findall(rf"/{kind}/(\w+)\?key=(\w+)", page)]

    def fire(self, team="storage"):
        name = f"Alert{next(self.serial)}x"
        alert = {"labels": {"alertname": name, "severity": "critical", "team": team}, "endsAt": "2099-01-01T00:00:00Z"}
        assert self.ask(NODES["edge"], "/api/v2/alerts", [alert])[0] == 200
        return wait_for("the page", PATIENCE_S, lambda: self.page_links("incidents", name), 0.01)[0]

    def get(self, kind):
        """Returns the current object of this kind, and creates it if there is none."""
        if kind not in self.objects:
            self.objects[kind] = getattr(self, "new_" + kind)()
        return self.objects[kind]

    def new_incident(self):
        return self.fire()

    def new_digest(self):
        return wait_for("the digest", 2 * PATIENCE_S, lambda: self.page_links("digests"))[0]

    def new_silence(self):
        return self.call(self.node, "POST", "/api/v2/silences", {"X-Forwarded-User": "alice"}, SILENCE, PROXY).body["silenceID"]

    def override_request(self):
        """Each request is for a different hour, because repeating a request creates no override."""
        start = time.gmtime(time.time() + 86400 + 3600 * next(self.serial))
        return {"user": "alice", "from": time.strftime("%Y-%m-%dT%H:00:00Z", start), "for": "1h"}

    def new_override(self):
        return self.ask("g1", "/api/v1/schedules/storage/overrides", self.override_request())[1]["id"]

    def new_integration(self):
        return SENDER_KEY

    def new_request(self):
        return self.ask(self.node, f"/v2/alerts?apiKey={SENDER_KEY}", EVENT)[1]["requestId"]

    def new_alert(self):
        return self.get("request").removesuffix("-create")

    def new_calendar(self):
        return "?" + self.ask("g1", "/api/v1/schedules/storage/calendar")[1]["url"].partition("?")[2]

    def new_person(self):
        """A node without roles cannot add anyone."""
        return self.ask("g1", "/api/v1/users", self.body("/api/v1/users"))[1].get("name", "dave")

    def new_session(self):
        cookie = self.call(self.node, "POST", "/api/tocsin/v1/session", password("alice")).headers.get("Set-Cookie", "no=sessions")
        return {"Cookie": cookie.split(";")[0]}

    def new_ended_session(self):
        session = self.new_session()
        self.call(self.node, "DELETE", "/api/tocsin/v1/session", session)
        return session

    def parameter(self, path):
        """Returns the value for the parameter in the path."""
        if PERSON_PATHS.fullmatch(path):
            return self.get("person")
        if path.startswith("/api/v1/members/"):
            return "storage/" + self.get("person")
        kind = re.search(r"/(\w+)/\{", path)[1]
        names = {"schedules": "storage", "users": "alice", "heartbeats": "backup", "sites": "fra1", "teams": "storage", "web": "app.js",
                 "edges": "fra1/e1", "tests": "test0", "edits": "schedule/storage/layers", "editors": "schedule/storage/layers"}
        if kind in ("incidents", "digests"):
            return self.get(kind[:-1])[0]
        return names.get(kind) or self.get(kind.removesuffix("s"))

    # ---- requests ----

    def credentials(self, caller, path):
        """Returns the arguments for call()."""
        if caller in PASSWORDS:
            return {"headers": password(PASSWORDS[caller])}
        if caller in CERTIFICATES:
            return {"certificate": CERTIFICATES[caller]}
        if caller in TOKENS:
            return {"headers": bearer(token(caller.split()[0]))}
        if caller == "link key":
            return {"headers": {"Tocsin-Key": self.get("digest" if "/digests/" in path else "incident")[1]}}
        if caller.endswith("session"):
            return {"headers": self.get("session" if caller == "session" else "ended_session")}
        return {"anonymous": {}, "wrong password": {"headers": {"Authorization": "Basic " + base64.b64encode(b"alice:wrong").decode()}},
                "proxy user": {"headers": {"X-Forwarded-User": "alice"}, "source": PROXY}}[caller]

    def body(self, path):
        if path == "/api/v1/users":
            return {"name": f"new{next(self.serial)}", "team": "storage"}
        if path.endswith(("/locks", "/forgot")):
            return {"login": self.get("person")}
        if path.endswith("/unlock"):
            return {"locks": [lock["id"] for lock in self.ask("g1", "/api/v1/locks", self.body("/locks"))[1].get("locks", [])]}
        if path.endswith("/password/link"):
            link = self.ask("g1", f"/api/v1/users/{self.get('person')}/password-link", {})[1].get("link", {"url": ""})
            return {"login": self.get("person"), "key": link["url"].partition("key=")[2], "password": "a long new password"}
        if path.endswith("/acts"):
            return {"act": "note", "team": "storage", "only": [self.get("incident")[0]], "with": {"comment": "test"}}
        if path.startswith("/api/v1/overrides"):
            return {"overrides": [{"schedule": "storage", **self.override_request()}]}
        return self.override_request() if path.endswith("/overrides") else by_suffix(BODIES, path, {})

    def attempt(self, caller, method, path):
        """Sends a valid request for the route."""
        target = re.sub(r"\{.+\}", lambda _: self.parameter(path), path)
        target += self.get("calendar") if path == "/calendar.ics" else by_suffix(QUERIES, f"{method} {path}", "")
        body = self.body(path) if method == "POST" else None
        if path.startswith("/api/v1/editors/") and method == "POST":
            body = {"value": [{"users": ["bob"]}]}
        if path.startswith("/api/v1/edits/") and method != "GET":
            layers = {"value": [{"users": ["carol"]}]}
            self.ask("g1", target, layers, "PUT")  # A reset needs an edit.
            body = layers if method == "PUT" else None
        if path.startswith("/api/v1/members/"):
            self.ask("g1", target, {"member": True}, "PUT")
            body = {"member": True} if method == "PUT" else None
        if path.startswith(SENDER_PATHS):
            target, body = f"{target}?apiKey={SENDER_KEY}", None if method == "GET" else EVENT
        # Each caller has its own address, so that the failures of one caller do not slow down the others.
        sender = {"source": f"127.0.1.{CALLERS.index(caller) + 1}"} | self.credentials(caller, path)
        response = self.call(self.node, method, target, body=body, **sender)
        if path.endswith("/unlock"):
            del self.objects["person"]  # The person may still be locked.
        if response.status < 300 and method != "GET":
            self.objects.pop(by_suffix(USES_UP, path, None), None)
        return response


@contextlib.contextmanager
def both_tiers(directory, **settings):
    """Yields a running world for each tier. They start together, so that they wait for their digests at the same time."""
    with contextlib.ExitStack() as stack:
        worlds = {t: stack.enter_context(contextlib.closing(ApiWorld(directory / t, t, **settings))) for t in ("edge", "global")}
        for world in worlds.values():
            world.run()
        for world in reversed(worlds.values()):
            world.start_digest()
        yield worlds
