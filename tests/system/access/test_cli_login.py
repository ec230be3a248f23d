"""tocsinctl login, logout, whoami and token create, and the notes of check-config about the access section."""

import hashlib
import http.server
import json
import os
import subprocess
import threading
import time

import pytest
import yaml
from access_world import PATIENCE_S, World, bearer, edge_access, global_config, token, token_entry
from cluster import PASSWORD, USER, wait_for
from terminal_login import TerminalLogin

SESSION = "/api/tocsin/v1/session"


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    w = World(str(tmp_path_factory.mktemp("world")))
    try:
        yield w.run()
    finally:
        w.close()


@pytest.fixture
def ctl(tmp_path):
    """Runs tocsinctl in an empty home directory, and returns its output."""
    def run(*args, status=0, stdin="", **environment):
        inherited = {k: v for k, v in os.environ.items() if not k.startswith(("XDG_", "TOCSIN_"))}
        done = subprocess.run([os.environ["TOCSINCTL"], *args], input=stdin, capture_output=True, text=True, cwd=tmp_path, check=False,
                              env=inherited | {"HOME": str(tmp_path)} | environment, timeout=PATIENCE_S)
        assert done.returncode == status, done
        return done.stdout + done.stderr
    return run


def saved(home):
    return list(home.glob(".local/state/tocsin/sessions/*"))


def at(world, node):
    return f"--global.url={world.url(node)}"


# ---- real nodes ----

def test_session_works_at_every_global_node_until_logout(world, ctl, tmp_path):
    g1, g2 = at(world, "g1"), at(world, "g2")
    assert 'run "tocsinctl login"' in ctl("teams", g1, status=1)
    assert "use --user" in ctl("login", g1, status=1)
    assert "authentication failed" in ctl("login", g1, "-u", "alice", stdin="wrong\n", status=1) and not saved(tmp_path)
    assert "as alice." in ctl("login", g1, "-u", "alice@example.org", stdin=PASSWORD)
    [file] = saved(tmp_path)
    assert (file.stat().st_mode & 0o777, file.parent.stat().st_mode & 0o777) == (0o600, 0o700)
    assert all(text in ctl("whoami", g2) for text in ("alice", "session", "responder of storage", "Expires:"))
    ctl("config", "files", TOCSIN_GLOBAL_URL=world.url("g1"))
    ctl("silence", "query", f"--alertmanager.url={world.url('g2')}")
    assert "needs the responder role for team network" in ctl("incidents", "resolve", world.fire("network"), "--force", g1, status=1)
    for extra in {}, {"TOCSIN_TOKEN": token("scraper")}:  # The edge would accept this token, and respond with 403.
        assert "authentication required" in ctl("alert", f"--alertmanager.url={world.url('fra1/e1')}", status=1,
                                                TOCSIN_GLOBAL_URL=world.url("g1"), **extra)
    content = file.read_text()
    assert "Logged out" in ctl("logout", g1) and not saved(tmp_path)
    assert "not logged in" in ctl("logout", g1)
    file.write_text(content)
    assert 'was logged out; run "tocsinctl login"' in ctl("teams", g1, status=1)
    assert "other sessions" in ctl("logout", "--all", g1, status=1)
    file.write_text(content[:20])
    assert "authentication required" in ctl("teams", g1, status=1)


def test_logout_of_all_sessions(world, ctl, tmp_path):
    browser = world.log_in("g2", "bob")
    for node in "g1", "g2":
        ctl("login", at(world, node), "-u", "bob", stdin=PASSWORD)
    ctl("logout", "--all", at(world, "g1"))
    assert not saved(tmp_path)
    wait_for("the logout", PATIENCE_S, lambda: world.whoami("g2", browser) is None)


def test_no_login_at_an_edge(world, ctl, tmp_path):
    assert "not a global node" in ctl("login", at(world, "fra1/e1"), "-u", USER, stdin=PASSWORD, status=1) and not saved(tmp_path)


def test_precedence_of_credentials(world, ctl, tmp_path):
    def user(*args, **environment):
        return json.loads(ctl("whoami", "-o", "json", at(world, "g1"), *args, **environment))["user"]

    (tmp_path / "password").write_text(PASSWORD)
    (tmp_path / "token").write_text(token("ci") + "\n")
    ctl("login", at(world, "g1"), "-u", "carol", "--password-file=password")
    assert user() == user("-u", "carol") == "carol"
    ctl("whoami", at(world, "g1"), "-u", "bob", status=1)
    environment = {"TOCSIN_TOKEN": token("dashboard")}
    assert user(**environment) == "token:dashboard"
    assert user("--token-file=token", **environment) == "token:ci"
    assert user("-u", "bob", "--password-file=password", **environment) == "bob"
    (tmp_path / ".config/tocsin").mkdir(parents=True)
    (tmp_path / ".config/tocsin/tocsinctl.yml").write_text("token-file: token\n")
    assert (user(), user(**environment)) == ("token:ci", "token:dashboard")
    assert "takes precedence" in ctl("login", at(world, "g1"), "-u", "carol", stdin=PASSWORD)
    assert "API token has expired" in ctl("teams", at(world, "g1"), status=1, TOCSIN_TOKEN=token("expired"))
    assert "nothing else" in ctl("teams", at(world, "g1"), status=1, TOCSIN_TOKEN="a\r\nX: b")
    assert "error: permission denied: token scraper" in ctl("silence", f"--alertmanager.url={world.url('g1')}", status=1,
                                                            TOCSIN_GLOBAL_URL=world.url("g1"), TOCSIN_TOKEN=token("scraper"))


def test_created_tokens_work(world, ctl, tmp_path):
    deploy = json.loads(ctl("token", "create", "null", "--role=responder", "--team=storage", "-o", "json"))
    text = ctl("token", "create", "job", "--purpose=heartbeats", "--heartbeat=backup", "--heartbeat=export", "--output-file=job")
    assert "tocsin_t_" not in text and "expires: never" in text and (tmp_path / "job").stat().st_mode & 0o777 == 0o600
    assert f"sha256:{hashlib.sha256((tmp_path / 'job').read_bytes()).hexdigest()}" in text  # A Kubernetes Secret keeps every byte.
    for entry in deploy["yaml"], text[text.index("access:"):]:
        world.config["access"]["tokens"] += yaml.load(entry, yaml.BaseLoader)["access"]["tokens"]
    assert world.reload("g1")[0].status == 200
    assert world.whoami("g1", bearer(deploy["token"])) == "token:null"
    assert "purpose: lock" in ctl("token", "create", "hook", "--purpose=lock")
    assert "File exists" in ctl("token", "create", "job", "--role=viewer", "--output-file=job", status=1)
    assert "heartbeats" in ctl("whoami", at(world, "g1"), "--token-file=job")
    assert "expires: 2999-01-31\n" in ctl("token", "create", "a", "--role=viewer", "--expires=2999-01-31")
    for bad in ("a", "a --role=boss", "a:b --role=admin", "a --role=admin --purpose=alerts", "a --purpose=alerts --team=x",
                "a --role=admin --team=", "a --purpose=all", "a --role=admin --heartbeat=x", "a --role=admin --expires=2020-01-01",
                "a --role=admin --expires=soon"):
        assert "tocsin_t_" not in ctl("token", "create", *bad.split(), status=1)


# ---- check-config ----

def test_findings_about_access_are_notes(ctl, tmp_path):
    def check(name, content):
        (tmp_path / name).write_text(yaml.safe_dump(content).replace("@RECEIVER@", "https://example.org"))
        return ctl("check-config", "--strict", name)

    config = global_config()
    config["escalation_policies"][0]["steps"][0]["notify"].append({"user": "alice"})  # One person alone would get another note.
    access = config["access"]
    access["grants"].pop(0)
    access["tokens"].append(token_entry("soon", time.strftime("%F", time.gmtime(time.time() + 5 * 86400)), purpose="heartbeats",
                                        heartbeats=["backup", "bakup"]))
    access["oidc"] = {"issuer": "https://example.org", "client_id": "a", "client_secret_file": "client.secret"}
    notes = ["no user is an admin", '"expired" expired on 2020-01-01', '"soon" expires', '"bakup"', "client secret", "responders (carol)"]
    output = check("global.yml", config)
    assert all(note in output for note in notes) and output.count("(note)") == len(notes), output
    (tmp_path / "client.secret").write_text("x")
    access |= {"tokens": [], "grants": [{"role": "admin", "team": "root", "groups": ["sre"]}]}
    assert "(note)" not in check("global.yml", config)
    del config["access"]
    config["teams"][0]["members"] = ["bob"]
    assert 'no "access" section' in check("global.yml", config)
    output = check("web.yml", {"access": edge_access()})
    assert '"expired" expired' in output and output.count("(note)") == 1
    assert "can send alerts" in check("web.yml", {"access": {"tokens": [token_entry("scraper", purpose="metrics")]}})


# ---- scripted nodes ----

class FakeNode(http.server.ThreadingHTTPServer):
    """Responds to each path from a list, whose last entry repeats. The status 0 closes the connection."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), FakeHandler)
        self.url, self.requests = f"http://127.0.0.1:{self.server_port}", []
        self.script = {SESSION: [(200, {"sso": True, "password": True})], "/api/v1/teams": [(200, {})], "/api/v1/incidents": [(200, {})]}
        self.offer_code()
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def offer_code(self, **more):
        self.script[SESSION + "/device"] = [(200, {"device_code": "sealed", "user_code": "ABCD\x1b", "interval": 1, "expires_in": 600,
                                                   "verification_uri": self.url + "/verify", **more})]


class FakeHandler(http.server.BaseHTTPRequestHandler):
    def respond(self):
        path, body = self.path.split("?")[0], self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((path, body, time.monotonic()))
        script = self.server.script.get(path, [(404, {})])
        status, content = script.pop(0) if len(script) > 1 else script[0]
        if status:
            self.send_response(status)
            self.send_header("Location", content.get("url", "/"))
            self.end_headers()
            self.wfile.write(json.dumps(content).encode())

    do_GET = do_POST = do_DELETE = respond

    def log_message(self, *args):
        pass


@pytest.fixture
def nodes():
    pair = FakeNode(), FakeNode()
    yield pair
    for node in pair:
        node.shutdown()
        node.server_close()


POLL = SESSION + "/device/token"
DONE = (200, {"user": "alice", "token": "tocsin_s_x", "expires_at": "2999-01-01T00:00:00.000Z"})


def test_device_flow_slows_down_and_continues_at_another_node(nodes, ctl, tmp_path):
    first, second = nodes
    listed = [{"url": node.url} for node in nodes]
    first.offer_code(globals=listed)
    first.script |= {POLL: [(202, {"status": "pending"}), (0, {})], SESSION: [*first.script[SESSION], (0, {})]}
    second.script |= {POLL: [(202, {"status": "slow_down"}), DONE], "/api/v1/incidents": [(200, {"globals": listed})]}
    output = ctl("login", f"--global.url={first.url}")
    assert f"{first.url}/verify" in output and "ABCD?" in output and "as alice" in output and "tocsin_s_" not in output
    polls = [request for node in nodes for request in node.requests if request[0] == POLL]
    assert [json.loads(body) for _, body, _ in polls] == [{"device_code": "sealed"}] * 4
    assert polls[1][2] - polls[0][2] > 0.99 and polls[3][2] - polls[2][2] > 5.99  # Lower bounds hold under any load.
    ctl("logout", f"--global.url={first.url}")
    assert second.requests[-1][0] == SESSION and not saved(tmp_path)


def test_device_flow_failures(nodes, ctl, tmp_path):
    node = nodes[0]
    node.script[POLL] = [(403, {"error": "access_denied"})]
    assert "login failed: access_denied" in ctl("login", f"--global.url={node.url}", status=1)
    node.offer_code(expires_in=1)
    assert "the code expired" in ctl("login", f"--global.url={node.url}", status=1)
    node.script[SESSION + "/device"] = [(503, {"error": "the provider is down"})]
    assert "use --user" in ctl("login", f"--global.url={node.url}", status=1)
    node.script[SESSION] = [(401, {})]
    assert "does not support" in ctl("login", f"--global.url={node.url}", status=1) and not saved(tmp_path)


def test_an_approval_is_never_polled_for_and_is_redeemed_at_another_node(nodes, ctl, tmp_path):
    first, second = nodes
    first.script |= {SESSION: [(200, {"password": True}), DONE, (200, {"sso": True})],
                     "/api/v1/incidents": [(200, {"globals": [{"url": node.url} for node in nodes]})], SESSION + "/code/token": [(0, {})]}
    second.script[SESSION + "/code/token"] = [DONE]
    ctl("login", f"--global.url={first.url}", "-u", "alice", stdin="x")
    first.requests.clear()
    with TerminalLogin(tmp_path, first.url) as login:
        login.type("pasted\n")
        assert "as alice" in login.result()
    assert [path for path, _, _ in first.requests] == [SESSION, SESSION + "/code/token"]
    assert json.loads(second.requests[0][1])["code"] == "pasted"


def test_session_is_not_sent_to_other_hosts(nodes, ctl):
    node, other = nodes
    node.script[SESSION].append(DONE)
    ctl("login", f"--global.url={node.url}", "-u", "alice", stdin="x")
    for status, url in (421, other.url), (307, other.url), (421, f"{node.url}@{other.url.removeprefix('http://')}"):
        node.script["/api/v1/teams"] = node.script["/api/v2/silences"] = [(status, {"url": url})]
        ctl("teams", f"--global.url={node.url}", status=1)
        ctl("silence", f"--alertmanager.url={node.url}", status=1)
    assert other.requests == []
