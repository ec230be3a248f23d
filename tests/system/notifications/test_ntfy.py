"""Pages through a real ntfy server, with the test in the role of the phone. The server comes from conda-forge, so these tests are
skipped without micromamba."""
import json
import os
import shutil
import subprocess

import browser
import pytest
from button_world import CONTACTS, PATIENCE_S, SITE, configuration, running, send
from cluster import USER, free_port_base, request, wait_for
from passwords import bcrypt

TOKEN = "tk_" + "a" * 29


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    """The server's URL. Publishing requires the token, except to the topic "open"."""
    prefix = os.path.join(os.environ["FETCHED"], "ntfy-env")
    if not os.path.exists(f"{prefix}/bin/ntfy"):
        if not shutil.which("micromamba"):
            pytest.skip("needs micromamba on the PATH")
        subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "--channel", "conda-forge", "ntfy=2.21.0"],
                       check=True)
    directory, address = tmp_path_factory.mktemp("ntfy"), f"127.0.0.1:{free_port_base(1)}"
    password = bcrypt("unused", cost=10)
    (directory / "server.yml").write_text(json.dumps({
        "listen-http": address, "visitor-request-limit-exempt-hosts": "127.0.0.1", "auth-file": str(directory / "auth.db"),
        "auth-default-access": "read-only", "auth-users": [f"tocsin:{password}:admin"], "auth-tokens": [f"tocsin:{TOKEN}"],
        "auth-access": ["*:open:rw"]}))
    with subprocess.Popen([f"{prefix}/bin/ntfy", "serve", "--config", directory / "server.yml"]) as process:
        try:
            wait_for("ntfy", PATIENCE_S, lambda: request(f"http://{address}/v1/health")[0] == 200)
            yield f"http://{address}"
        finally:
            process.kill()


@pytest.fixture(scope="module")
def world(server, tmp_path_factory):
    config = configuration(
        {"ann": {"ntfy_configs": [{"url": server, "token": TOKEN, "topic": "{{ .User.ntfy }}"}]},
         "bob": {"ntfy_configs": [{"url": server, "token": TOKEN, "topic": "bob", "follow_ups": "clear"}]},
         USER: {"ntfy_configs": [{"url": server, "token": TOKEN, "topic": USER}]}},
        rules=[{"name": "low", "matchers": ['alertname="Minor"'], "urgency": "low"}])
    with running(tmp_path_factory.mktemp("world"), config) as w:
        yield w


def notification(server, text, topic=CONTACTS["ntfy"]):
    """Waits for the first event that contains the text."""
    return json.loads(wait_for(text, PATIENCE_S,
                               lambda: next((e for e in send(f"{server}/{topic}/json?poll=1")[1].splitlines() if text in e), None)))


def tap(action):
    assert action["action"] == "http" and action["clear"]
    return send(action["url"], action["body"], action["headers"], action["method"])[0]


def test_the_action_acknowledges_once(server, world):
    world.fire("DiskFull", "ann", summary='The "data" disk is <full>')
    page = notification(server, "DiskFull")
    world.wait_paged("DiskFull")
    [action] = page["actions"]
    assert (page["priority"], action["label"]) == (5, "Acknowledge") and 'The "data" disk is <full>' in page["message"]
    assert page["click"].startswith(f"{world.global_url('g1')}/?i={world.incident('DiskFull')['id']}.")
    for body, status in ((action["body"].replace('"ann"', '"bob"'), 401), ("[]", 400), (" " * 2000, 413)):
        assert tap({**action, "body": body}) == status
    assert world.incident("DiskFull")["state"] == "triggered"

    wait_for("the confirmation", PATIENCE_S, lambda: tap(action) == 200)
    assert world.incident("DiskFull")["acked_by"] == "ann"
    update = notification(server, "Acknowledged by ann")
    assert (update["sequence_id"], update["priority"], update.get("actions")) == (page["sequence_id"], 2, None)

    world.act("DiskFull", "unack")
    assert tap(action) == 409 and world.incident("DiskFull")["state"] == "triggered"
    again = notification(server, "unacknowledged")
    assert again["sequence_id"] != page["sequence_id"]
    wait_for("the confirmation", PATIENCE_S, lambda: tap(again["actions"][0]) == 200)

    audit = world.ask("g1", "/api/tocsin/v1/audit")[1]["entries"]
    assert [(e["user"], e["login"]) for e in audit if e["action"] == "incident.ack"] == [("ann", "ntfy")] * 2
    with open(world.path("g1.log"), encoding="utf-8") as log:
        recorded = log.read() + json.dumps(audit)
    assert not [secret for secret in (TOKEN, CONTACTS["ntfy"], json.loads(action["body"])["token"]) if secret in recorded]


@pytest.mark.skipif(bool(browser.missing), reason=browser.missing)
def test_a_browser_can_send_the_action_from_the_origin_of_ntfy(server, world, tmp_path):
    world.fire("Browser", "ann")
    [action] = notification(server, "Browser")["actions"]
    screen = browser.Browser(str(tmp_path))
    try:
        screen.open(f"{server}/v1/health")
        press = "const [action] = arguments; return (await fetch(action.url, action)).status"
        assert screen.run_async(press, {**action, "body": action["body"].replace('"ann"', '"bob"')}) == 401
        wait_for("the confirmation", PATIENCE_S, lambda: screen.run_async(press, action) < 300)
    finally:
        screen.close()
    assert world.incident("Browser")["acked_by"] == "ann"
    assert send(f"{world.global_url('g1')}/api/v1/slack", "{}", {"Origin": server})[0] == 403


def test_a_follow_up_can_clear_the_notification(server, world):
    world.fire("Minor", "bob")
    page = notification(server, "Minor", "bob")
    assert page["priority"] == 2
    world.wait_paged("Minor")
    world.act("Minor", "resolve", force=True)
    assert notification(server, "message_clear", "bob")["sequence_id"] == page["sequence_id"]


@pytest.mark.parametrize("name, character", [("Wide", "\N{FIRE}"), ("Escaped", "\x01")])
def test_a_long_text_is_shortened(server, world, name, character):
    world.fire(name, "ann", summary=character * 3000)
    page = notification(server, name)
    assert character in page["message"] and page["actions"] and "attachment" not in page


def test_no_page_is_lost_when_requests_overlap(server, world):
    """ntfy responds to some of these pages with status 403, because the polls come from the same address."""
    names = [f"Overlap{n}x" for n in range(100)]
    assert world.post_alerts(SITE, "e1", [{"labels": {"alertname": name, "severity": "critical", "team": "bob"}} for name in names]) == 200
    for _ in range(200):
        send(f"{server}/open/json?poll=1")
    for name in names:
        notification(server, name, "bob")


def test_a_test_page_is_loud_and_has_no_button(server, world):
    assert world.ask("g1", "/api/v1/test-page", {})[0] == 200
    page = notification(server, "test page", USER)
    assert page["priority"] == 5 and "actions" not in page


def test_the_receivers_from_init_deliver(server, world, tmp_path):
    assert "do not work on a phone" in world.tocsinctl("init", str(tmp_path / "s"), "--user=ann", f"--ntfy={server}/open").stdout
    global_yml, edge_yml = (str(next(tmp_path.rglob(name))) for name in ("global.yml", "alertmanager.yml"))
    world.tocsinctl("check-config", "--strict", global_yml, edge_yml, str(next(tmp_path.rglob("federation.yml"))))
    world.tocsinctl("receivers", "test", "site-team", "--config.file", edge_yml, "--send")
    assert not notification(server, "title", "open")["message"].startswith("{")
    world.tocsinctl("receivers", "test", "ntfy", "--global.config", global_yml, "--user=ann", "--send")
    notification(server, '"priority":5', "open")
