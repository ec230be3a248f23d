"""Single sign-on in Chromium, against npm's oidc-provider on loopback. The package is fetched into $FETCHED instead of being installed."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import browser
import pytest
from access_world import PATIENCE_S, World
from cluster import HOST, PASSWORD, USER, wait_for
from terminal_login import TerminalLogin

pytestmark = pytest.mark.skipif(browser.missing != "", reason=browser.missing)
long_only = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="runs with TOCSIN_LONG=1")
PROVIDER = Path(sys.prefix, "node_modules/oidc-provider/lib/index.js")
CLIENT = {"client_id": "tocsin", "client_secret": "secret of the client"}


class SsoWorld(World):
    """Dave is a responder for storage only through his group at the provider."""

    def __init__(self, directory):
        super().__init__(directory)
        self.provider, self.issuer = None, f"http://{self.address('provider')}"
        self.config["access"]["oidc"] = {"name": "Example ID", "issuer": self.issuer, **CLIENT}
        self.config["access"]["grants"].append({"role": "responder", "team": "storage", "groups": ["storage-engineers"]})

    def start_provider(self):
        client = {**CLIENT, "redirect_uris": [f"{self.url(node)}/auth/callback" for node in self.globals]}
        settings = {"host": HOST, "port": self.port("provider"), "client": client, "groups": {"dave": ["staff", "storage-engineers"]}}
        with open(self.path("provider.log"), "wb") as log:
            self.provider = subprocess.Popen(["node", Path(__file__).with_name("oidc_provider.js"), PROVIDER, json.dumps(settings)],
                                             stdout=log, stderr=log)
        wait_for("the provider", PATIENCE_S, lambda: "listening" in self.log("provider") or self.provider.poll() is not None)
        assert self.provider.poll() is None, self.log("provider")

    def stop_provider(self):
        if self.provider is not None:
            self.provider.kill()
            self.provider.wait()
        self.provider = None

    def incident(self, node, incident):
        return next(i for i in self.incidents(node) if i["id"] == incident)


@pytest.fixture(scope="module", name="shared")
def shared_fixture(tmp_path_factory):
    directory = str(tmp_path_factory.mktemp("sso"))
    world, phone = SsoWorld(directory), browser.Browser(directory)
    try:
        yield world.run(), phone
    finally:
        phone.close()
        world.stop_provider()
        world.close()


@pytest.fixture(name="world")
def world_fixture(shared):
    if shared[0].provider is None:
        shared[0].start_provider()
    return shared[0]


@pytest.fixture(name="phone")
def phone_fixture(shared):
    shared[1].open("about:blank")
    shared[1].cdp("Network.clearBrowserCookies")
    return shared[1]


def log_in_at_provider(phone, login):
    phone.until("Sign-in")
    phone.type("[name=login]", login)
    phone.type("[name=password]", "any password\n")
    phone.until("Authorize")
    phone.click("button[type=submit]")


def test_a_session_survives_a_killed_node_and_ends_at_logout(world, phone):
    incident = world.fire("storage")
    phone.open(f"{world.url('g1')}/#/incidents/{incident}")
    phone.until("Log in with Example ID")
    phone.click("#sso")
    log_in_at_provider(phone, "dave")
    phone.until("You are responding as dave.")
    assert phone.run("return location.href") == f"{world.url('g1')}/#/incidents/{incident}"
    cookie = {"Cookie": "; ".join(f"{c['name']}={c['value']}" for c in phone.ask("GET", "/cookie") if "tocsin_s_" in c["value"])}
    assert [world.whoami(node, cookie) for node in world.globals] == ["dave", "dave"]
    assert world.call("g1", "POST", f"/api/v1/incidents/{incident}/ack", world.log_in("g1", "dave"), {}).status == 403
    phone.click("#ack")
    phone.until("Acknowledged by dave.")
    wait_for("replication", PATIENCE_S, lambda: world.incident("g2", incident).get("acked_by") == "dave")

    world.kill("g1")
    phone.run("dispatchEvent(new Event('online'))")  # Refreshes the view immediately.
    phone.until("Other nodes: g2")
    phone.click("#unseen a")
    phone.until("Log out")
    wait_for("the other node", PATIENCE_S, lambda: phone.run("return location.href") == f"{world.url('g2')}/#/incidents/{incident}")
    phone.until("You are responding as dave.")
    phone.type("#note", "continuing here\n")
    phone.until("Note added by dave: continuing here")

    phone.until("Log out")
    phone.click("#logout")
    phone.until("You have logged out.")
    assert world.whoami("g2", cookie) is None
    phone.ask("POST", "/refresh")
    phone.until("Log in with Example ID")  # Although the session at the provider is still valid.
    phone.click("#sso")
    log_in_at_provider(phone, "alice")  # The provider must not log Dave in again.
    phone.until("You are responding as alice.")
    assert "tocsin-logged-out" not in [c["name"] for c in phone.ask("GET", "/cookie")]
    world.start_global("g1")
    world.wait_ready("g1")
    wait_for("the restarted node to reject the cookie", PATIENCE_S, lambda: world.whoami("g1", cookie) is None)
    assert world.whoami("g1", world.log_in("g2", "dave")) == "dave"


@long_only
def test_a_login_without_a_user_is_explained(world, phone):
    phone.open(f"{world.url('g2')}/#/teams")
    phone.until("Log in with Example ID")
    phone.click("#sso")
    log_in_at_provider(phone, "stranger")
    phone.until("does not belong to a tocsin user")
    phone.submit_login(USER, PASSWORD)
    phone.until("Log out")
    assert phone.run("return location.hash") == "#/teams"


def test_tocsinctl_logs_in_with_the_device_flow(world, phone, tmp_path):
    command, env = os.path.abspath(os.environ["TOCSINCTL"]), {**os.environ, "HOME": str(tmp_path), "XDG_STATE_HOME": str(tmp_path)}
    with subprocess.Popen([command, "login", "--global.url", world.url("g1")], env=env, stderr=subprocess.PIPE, text=True) as login:
        try:
            prompt = "".join(login.stderr.readline() for _ in range(3))
            found = re.search(r"URL: +(\S+)\s+Code: (\S+)", prompt)
            assert found, prompt
            phone.open(found[1])
            phone.until(found[2])
            phone.click("button[autofocus]")
            log_in_at_provider(phone, "dave")
            phone.until("Sign-in Success")
            assert login.wait(PATIENCE_S) == 0, login.stderr.read()
        finally:
            login.kill()
    whoami = subprocess.check_output([command, "whoami", "--global.url", world.url("g2")], env=env, text=True)
    assert "dave" in whoami and "responder of storage" in whoami


def test_tocsinctl_is_approved_in_the_browser(world, phone, tmp_path):
    with TerminalLogin(tmp_path / "local", world.url("g1")) as login:
        phone.open(login.url)
        phone.until("Log in with Example ID")
        phone.click("#sso")
        log_in_at_provider(phone, "dave")
        phone.until("The command will act as dave")
        phone.click("#approve")
        phone.until("return to your terminal")
        assert "as dave" in login.result() and "responder of storage" in login.whoami()

    with TerminalLogin(tmp_path / "denied", world.url("g1")) as login:
        phone.open(login.url)
        phone.until("The command will act as dave")
        phone.click("#deny")
        assert "denied in the browser" in login.result(1)

    # This command could be someone else's. It gets nothing unless the user pastes the code.
    with TerminalLogin(tmp_path / "remote", world.url("g2"), SSH_CONNECTION="192.0.2.1 50000 192.0.2.2 22") as login:
        phone.open(login.url)
        phone.until("The command will act as dave")
        phone.click("#approve")
        phone.until("Never send this code to anyone")
        assert "authentication required" in login.whoami() and login.process.poll() is None
        login.type(phone.run("return document.getElementById('login-code').value") + "\n")
        assert "as dave" in login.result()


def test_links_and_local_accounts_work_without_the_provider(world, phone):
    world.stop_provider()
    incident = world.fire("storage")
    link = next(url for page in world.receiver.pages() if incident in (url := page["body"]["tocsin"]["url"]))
    phone.open(link)
    phone.until("You are responding as carol, using the link from your page")
    phone.click("#ack")
    phone.until("Acknowledged by carol")

    world.kill("g1")  # Without its cache of the provider's endpoints, the node notices the outage itself.
    world.start_global("g1")
    world.wait_ready("g1")
    phone.open("about:blank")
    phone.open(f"{world.url('g1')}/#/incidents/{incident}")
    phone.until("Log in with Example ID")
    phone.click("#sso")
    phone.until("The identity provider is unavailable")
    phone.submit_login(USER, PASSWORD)
    phone.until(f"You are responding as {USER}.")
    phone.type("#note", "the provider is down\n")
    phone.until(f"Note added by {USER}: the provider is down")
