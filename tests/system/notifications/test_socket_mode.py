"""Slack's Socket Mode, with three global nodes that reach a local Slack server over TLS, through a proxy."""
import json
import os
import re
import ssl
import struct
import subprocess
from pathlib import Path

import pytest
from button_world import CONTACTS, PATIENCE_S, SITE, configuration, running, send
from cluster import wait_for
from slack_sdk import WebClient
from slack_sdk.socket_mode import SocketModeClient
from slack_sdk.socket_mode.response import SocketModeResponse
from slack_server import BINARY, PING, TEXT, Proxy, Slack, frame

TOKEN = "xapp-1-A1-secret"


def until(what, condition):
    return wait_for(what, PATIENCE_S, condition)


@pytest.fixture(scope="module")
def slack(tmp_path_factory):
    directory = tmp_path_factory.mktemp("slack")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=slack",
                    "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "key.pem", "-out", "cert.pem"], cwd=directory, check=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(directory / "cert.pem", directory / "key.pem")
    with Slack(TOKEN, tls) as server, Proxy(server.address) as server.proxy:
        server.http_config = {"proxy_url": server.proxy.url, "tls_config": {"ca_file": str(directory / "cert.pem")}}
        yield server


@pytest.fixture(scope="module")
def cluster(slack, tmp_path_factory):
    directory = tmp_path_factory.mktemp("world")
    (directory / "token").write_text(TOKEN + "\n")
    receiver = {"app_url": slack.url + "/api/chat.postMessage", "app_token": "xoxb-1", "channel": "{{ .User.slack }}", "buttons": True,
                "http_config": slack.http_config}
    config = configuration({"ann": {"slack_configs": [receiver]}}, buttons={"slack": {
        "app_token_file": "token", "api_url": slack.url + "/api", "response_url": slack.url + "/actions",
        "http_config": slack.http_config}})
    with running(directory, config, ("g1", "g2", "g3")) as w:
        yield w


@pytest.fixture
def world(slack, cluster):
    """Each test starts with one new connection for each node."""
    reconnect(slack, cluster)
    return cluster


def reload(world):
    for node in world.globals:
        assert world.ask(node, "/-/reload", method="POST")[0] == 200


def reconnect(slack, world):
    old = set(slack.connections)
    reload(world)
    wait_replaced(slack, world, old)


def wait_replaced(slack, world, old):
    until("new connections", lambda: len(slack.open()) == len(world.globals) == total(world, "slack_socket_connected")
          and not set(old) & set(slack.open()))


def total(world, metric):
    pattern = rf"^tocsin_global_{re.escape(metric)} (\d+)$"
    return sum(int(n) for node in world.globals for n in re.findall(pattern, world.ask(node, "/metrics")[1], re.MULTILINE))


def log(world):
    return "".join(Path(world.path(node + ".log")).read_text(encoding="utf-8") for node in world.globals)


def page(slack, world, name):
    """Fires an alert, and returns the envelope for a press of its page's Acknowledge button."""
    world.fire(name, "ann")
    message = until("the page", lambda: [m for path, m in slack.messages if path.endswith("postMessage") and name in json.dumps(m)])[0]
    world.wait_paged(name)
    [action] = [{**e, "block_id": block["block_id"]} for part in message["attachments"] for block in part.get("blocks", [])
                for e in block.get("elements", []) if e["text"]["text"] == "Acknowledge"]
    return slack.envelope(message, action, CONTACTS["slack"])


def deliver(connection, envelope):
    connection.send(**envelope)
    until("the envelope's acknowledgement", lambda: envelope["envelope_id"] in connection.acknowledged)


def assert_acknowledged_once(slack, world, name, envelope, deliveries=1):
    def answers():
        return [json.dumps(m) for path, m in slack.messages if path == "/actions/" + envelope["envelope_id"]]
    until("the answers", lambda: len(answers()) == deliveries)
    assert any("Acknowledged by ann." in answer for answer in answers())
    world.wait_state(name, "acknowledged")
    for node in world.globals:
        timeline = world.ask(node, f"/api/v1/incidents/{world.incident(name, node)['id']}")[1]["timeline"]
        assert len([entry for entry in timeline if "via Slack" in json.dumps(entry)]) == 1, timeline
    return answers()


def test_the_server_works_with_the_sdk(monkeypatch):
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    with Slack(TOKEN) as slack:  # The SDK uses TLS only on port 443.
        client = SocketModeClient(TOKEN, web_client=WebClient(base_url=slack.url + "/api/"))
        requests = []

        def on_request(_, request):
            requests.append(request)
            client.send_socket_mode_response(SocketModeResponse(request.envelope_id))
        client.socket_mode_request_listeners.append(on_request)
        try:
            client.connect()
            for n in range(2):
                until("the SDK's connection", lambda n=n: len(slack.connections) > n and client.is_connected())
                envelope = slack.envelope({"ts": "1.2"}, {"value": "v"}, "U1")
                deliver(slack.connections[-1], envelope)
                assert (requests[-1].type, requests[-1].payload) == ("interactive", envelope["payload"])
                if n == 0:
                    slack.connections[-1].send(type="disconnect", reason="refresh_requested")
        finally:
            client.close()


def test_a_press_acknowledges_once_although_it_is_redelivered_to_every_node(slack, world):
    envelope = page(slack, world, "Redelivered")
    for n, connection in enumerate(slack.open()):
        deliver(connection, {**envelope, "retry_attempt": n})
        world.wait_state("Redelivered", "acknowledged")
    answers = assert_acknowledged_once(slack, world, "Redelivered", envelope, 3)
    assert sum("Nothing was changed" in answer for answer in answers) == 2


def test_a_press_acknowledges_once_if_all_nodes_receive_it_together(slack, world):
    envelope = page(slack, world, "Together")
    for connection in slack.open():
        connection.send(**envelope)
    assert_acknowledged_once(slack, world, "Together", envelope, 3)


def test_connections_use_the_proxy_and_the_request_url_is_disabled(slack, world):
    assert {c.handler.client_address[1] for c in slack.open()} <= slack.proxy.ports
    assert send(world.global_url("g1") + "/api/v1/slack", "payload={}")[0] == 404
    assert TOKEN not in log(world) and "ticket" not in log(world)


def test_presses_during_a_refresh(slack, world):
    early, late = page(slack, world, "Early"), page(slack, world, "Late")
    old, failures = slack.open(), total(world, "slack_socket_failures_total")
    old[1].before_close = frame(TEXT, json.dumps(late).encode())  # This press crosses the node's close frame.
    with slack.lock:  # No replacement gets its hello yet.
        for connection, reason in zip(old, ("warning", "warning", "refresh_requested"), strict=True):
            connection.send(type="disconnect", reason=reason)
        deliver(old[0], early)
        assert slack.open() == old and total(world, "slack_socket_connected") == 3
    wait_replaced(slack, world, old)
    assert_acknowledged_once(slack, world, "Early", early)
    assert_acknowledged_once(slack, world, "Late", late)
    assert [c.close_code for c in old] == [1000] * 3 and total(world, "slack_socket_failures_total") == failures


def test_malformed_messages_are_ignored(slack, world):
    connection, before = slack.open()[0], total(world, "slack_socket_malformed_messages_total")
    malformed = [b"", b"{", b"[]", b"[" * 100_000, b'{"type": 1}', b'{"type": "interactive", "envelope_id": "bad", "payload": 1}',
                 json.dumps({"type": "interactive", "envelope_id": "x" * 1000, "payload": {}}).encode(), *[b"?"] * 500]
    connection.write(b"".join(frame(TEXT, text) for text in malformed) + frame(BINARY, b"\xff"))
    connection.send(type="events_api", envelope_id="event", payload={})
    envelope = page(slack, world, "Malformed")
    text = json.dumps(envelope).encode()
    connection.write(frame(TEXT, text[:100], final=False) + frame(PING, b"ping") + frame(0, text[100:]))
    assert_acknowledged_once(slack, world, "Malformed", envelope)
    until("the acknowledgements", lambda: connection.acknowledged == ["bad", "event", envelope["envelope_id"]])
    assert connection.pongs == [b"ping"] and total(world, "slack_socket_malformed_messages_total") == before + len(malformed)


def test_oversized_and_invalid_frames_only_end_their_connection(slack, world):
    old = slack.open()
    old[0].write(struct.pack(">BBQ", 0x81, 127, 1 << 40) + b"{")
    old[1].write(frame(TEXT, b" " * 100_000, final=False) + frame(0, b" " * 100_000, final=False) * 2)
    old[2].write(frame(TEXT, b"\xff"))
    envelope = page(slack, world, "Oversized")
    wait_replaced(slack, world, old)
    assert log(world).count("more than 262144 bytes") == 2 and "invalid WebSocket frame" in log(world)
    deliver(slack.open()[0], envelope)
    assert_acknowledged_once(slack, world, "Oversized", envelope)


def test_nodes_make_room_at_the_connection_limit(slack, world, monkeypatch):
    monkeypatch.setattr(slack, "limit", 3)
    old = slack.open()
    for connection in old:
        connection.send(type="disconnect", reason="warning")
    wait_replaced(slack, world, old)
    assert "limit of 10 connections" in log(world)


def test_a_token_is_rotated_after_socket_mode_was_turned_off(slack, world):
    slack.token = "xapp-1-A1-rotated"
    for connection in slack.open():
        connection.send(type="disconnect", reason="link_disabled")
    until("the errors", lambda: log(world).count("returned the error invalid_auth") == 3)
    assert total(world, "slack_socket_connected") == 0 and "Socket Mode is turned off" in log(world)
    world.write("token", slack.token)
    wait_replaced(slack, world, [])


def test_status_reports_a_lost_connection(slack, world, monkeypatch):
    def status():
        return " ".join(world.tocsinctl("status", check=False).stdout.split())
    with monkeypatch.context() as patch:
        patch.setattr(slack, "limit", 0)
        for connection in slack.open():
            connection.send(type="disconnect", reason="link_disabled")
        until("the findings", lambda: status().count("is not connected to Slack") == 3)
    reconnect(slack, world)
    until("the findings to end", lambda: "Slack" not in status())


def test_a_url_without_tls_is_rejected_and_the_old_connection_stays(slack, world, monkeypatch):
    monkeypatch.setattr(slack, "socket_url", f"ws://{slack.address}")
    old = slack.open()
    reload(world)
    until("the errors", lambda: log(world).count("returned no wss URL") == 3)
    assert slack.open() == old and total(world, "slack_socket_connected") == 3


def test_a_reload_turns_socket_mode_off(slack, world):
    with open(world.path("global.yml"), encoding="utf-8") as f:
        text = f.read()
    world.write("global.yml", json.dumps({**json.loads(text), "buttons": {}}))
    reload(world)
    until("the connections to close", lambda: not slack.open())
    world.write("global.yml", text)


def test_a_press_after_the_paging_node_is_killed(slack, world):
    envelope = page(slack, world, "Killed")
    holder = until("paging duty", lambda: world.duty_holder(SITE))
    world.kill(holder)
    world.globals.remove(holder)
    until("the connection to end", lambda: len(slack.open()) == 2)
    for connection in slack.open():
        deliver(connection, envelope)
    assert_acknowledged_once(slack, world, "Killed", envelope, 2)


def test_a_node_that_stops_closes_its_connection(slack, world):
    old, node = slack.open(), world.globals.pop()
    assert world.kill(node, 15) == 0
    until("the close frame", lambda: [c for c in old if c.close_code == 1000])
