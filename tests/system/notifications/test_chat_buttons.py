"""Buttons in Slack, Telegram and Pushover, with two global nodes and mock services. Slack's SDK signs the requests and validates the
blocks."""
import json
import os
import time
import urllib.parse

import loopback
import pytest
from button_world import CONTACTS, PATIENCE_S, SECRET, SITE, configuration, running, send
from cluster import wait_for
from slack_sdk.models.blocks import Block
from slack_sdk.signature import SignatureVerifier

JSON = {"Content-Type": "application/json"}


class Services:
    def __init__(self):
        self.messages, self.presses, self.acknowledged = [], 0, 0
        self.url, self.close = loopback.serve_http(self.on_chat)

    def on_chat(self, method, path, headers, body):
        message = {"ts": f"1700000000.{len(self.messages):06}", **json.loads(body)}
        self.messages.append((path, message))
        return (200, {}, "ok") if path == "/hook" else (200, JSON, json.dumps({"ok": True, "channel": "D1", "ts": message["ts"]}))

    def on_pushover(self, method, path, headers, body):
        is_poll = (method, path) == ("GET", f"/1/receipts/{'r' * 30}.json?token=app")
        state = {"acknowledged": self.acknowledged, "acknowledged_at": int(time.time()), "expired": 0}
        return 200, JSON, json.dumps({"status": 1, **(state if is_poll else {"receipt": "r" * 30})})

    def message(self, path, text=""):
        found = wait_for(f"{text} at {path}", PATIENCE_S, lambda: [m for p, m in self.messages if p == path and text in json.dumps(m)])[0]
        for block in blocks(found):
            assert Block.parse(block).to_dict() == block  # The conversion validates the block.
        return found

    def click(self, message, label, user=CONTACTS["slack"]):
        """Returns the body of Slack's request."""
        self.presses += 1
        return urllib.parse.urlencode({"payload": json.dumps({
            "type": "block_actions", "user": {"id": user}, "container": {"type": "message_attachment", "message_ts": message["ts"]},
            "message": message, "response_url": f"{self.url}/actions/{self.presses}", "actions": [buttons(message)[label]]})})

    def press(self, world, node, *click):
        """Returns the answer that is sent to the response URL."""
        assert post_signed(world, node, self.click(*click)) == 200
        return self.message(f"/actions/{self.presses}")

    def keyboard(self, name):
        [row] = self.message("/bot1:a/sendMessage", name)["reply_markup"]["inline_keyboard"]
        assert all(1 <= len(button["callback_data"].encode()) <= 64 for button in row)
        return {button["text"]: button["callback_data"] for button in row}


def blocks(message):
    return [block for part in (message, *message.get("attachments", [])) for block in part.get("blocks", [])]


def buttons(message):
    return {e["text"]["text"]: {**e, "block_id": block["block_id"]} for block in blocks(message) for e in block.get("elements", [])}


def text_of(answer):
    return blocks(answer)[0]["text"]["text"]


def post_signed(world, node, body, secret=SECRET, age_s=0, appended=""):
    timestamp = str(int(time.time()) - age_s)
    signature = SignatureVerifier(secret).generate_signature(timestamp=timestamp, body=body)
    return send(world.global_url(node) + "/api/v1/slack", body + appended,
                {"X-Slack-Request-Timestamp": timestamp, "X-Slack-Signature": signature})[0]


@pytest.fixture(scope="module")
def services():
    s = Services()
    yield s
    s.close()


@pytest.fixture(scope="module")
def world(services, tmp_path_factory):
    directory = tmp_path_factory.mktemp("world")
    config = configuration(
        {"ann": {"slack_configs": [{"app_url": services.url + "/chat.postMessage", "app_token": "xoxb-1", "channel": "{{ .User.slack }}",
                                    "buttons": True}]},
         "hook": {"slack_configs": [{"api_url": services.url + "/hook", "buttons": True}]},
         "telegram": {"telegram_configs": [{"api_url": services.url, "bot_token": "1:a", "chat_id": 1, "buttons": True}]}},
        buttons={"slack": {"signing_secrets": ["the-previous-secret", SECRET], "response_url": services.url + "/actions"},
                 "telegram": {"webhook_secrets": [SECRET]}})
    environment = {"LD_PRELOAD": os.environ["CRASHVFS"], "ASAN_OPTIONS": "verify_asan_link_order=0",
                   "CRASHVFS_STALL_WHILE": str(directory / "stall")}
    with running(directory, config, ("g1", "g2"), environment) as w:
        yield w


@pytest.fixture(scope="module", autouse=True)
def failed_over(services, tmp_path_factory):
    """A second cluster, whose paging node is killed after a Pushover page. The failover takes 30 seconds, so it starts first."""
    pushover = loopback.load("pushover")
    proxy, close = pushover.serve(services.on_pushover)
    config = configuration({"pushover": {"pushover_configs": [{**pushover.ENTRY(proxy), "token": "app", "read_receipts": True}]}})
    with running(tmp_path_factory.mktemp("failed_over"), config, ("g1", "g2")) as w:
        w.fire("Emergency", "pushover")
        w.wait_paged("Emergency")
        holder = wait_for("paging duty", PATIENCE_S, lambda: w.duty_holder(SITE))
        w.kill(holder)
        w.globals.remove(holder)
        services.acknowledged = 1
        yield w
    close()


def test_invalid_slack_requests_change_nothing(services, world):
    world.fire("Forged", "ann")
    page = services.message("/chat.postMessage", "Forged")
    body = services.click(page, "Acknowledge")
    for fault in ({"secret": "another"}, {"age_s": 600}, {"age_s": -600}, {"appended": "&x=1"}):
        assert post_signed(world, "g1", body, **fault) == 401
    assert send(world.global_url("g1") + "/api/v1/slack", body)[0] == 401
    for other, status in (("ssl_check=1&" + body, 200), ("payload={", 400), ("payload={}", 200), ("x" * 300_000, 413)):
        assert post_signed(world, "g1", other) == status
    assert post_signed(world, "g1", services.click(page, "Acknowledge", "U0NEW").replace("%2Factions", "%2Factions-other")) == 200
    answer = services.press(world, "g1", page, "Acknowledge", "U0NEW")
    assert answer["response_type"] == "ephemeral" and not answer["replace_original"] and 'add slack: "U0NEW"' in text_of(answer)
    assert world.incident("Forged")["state"] == "triggered"
    assert not [path for path, _ in services.messages if "other" in path]


def test_a_bot_message_follows_the_incident(services, world):
    world.fire("DiskFull", "ann")
    page = services.message("/chat.postMessage", "DiskFull")
    world.wait_paged("DiskFull")
    assert list(buttons(page)) == ["Acknowledge", "Snooze 1h", "Escalate"]
    answer = services.press(world, "g2", page, "Acknowledge")
    assert "Acknowledged by ann." in text_of(answer) and not answer["replace_original"]
    update = services.message("/chat.update", "Acknowledged by ann")
    assert (update["channel"], update["ts"], list(buttons(update))) == ("D1", page["ts"], ["Snooze 1h", "Escalate"])
    world.wait_state("DiskFull", "acknowledged")
    assert "Snoozed by ann for 1h. The snooze ends if" in text_of(services.press(world, "g1", update, "Snooze 1h"))
    assert "Escalated by ann." in text_of(services.press(world, "g1", update, "Escalate"))
    world.wait_state("DiskFull", "triggered")
    for node in world.globals:
        assert "outdated" in text_of(services.press(world, node, page, "Acknowledge"))
    world.act("DiskFull", "resolve", force=True)
    update = services.message("/chat.update", "Resolved")
    assert update["ts"] == page["ts"] and not buttons(update)


def test_a_webhook_message_is_updated_by_its_press(services, world):
    world.fire("Hooked", "hook")
    page = services.message("/hook", "Hooked")
    answer = services.press(world, "g1", page, "Acknowledge")
    assert "Acknowledged by ann." in text_of(answer)
    assert answer["replace_original"] and answer["attachments"][0] == page["attachments"][0]
    assert list(buttons(answer)) == ["Snooze 1h", "Escalate"]


def test_telegram(services, world):
    world.fire("Inline", "telegram")
    data = services.keyboard("Inline")["Acknowledge"]
    for secret in ("", SECRET[:-1], SECRET[::-1]):
        assert world.press_telegram("g2", data, secret)[0] == 401
    assert world.incident("Inline", "g2")["state"] == "triggered"
    status, answer = world.press_telegram("g2", data)
    assert (status, answer["method"], answer["callback_query_id"]) == (200, "answerCallbackQuery", "42")
    world.wait_state("Inline", "acknowledged")
    world.act("Inline", "unack")
    world.wait_state("Inline", "triggered")
    assert all("outdated" in world.press_telegram(node, data)[1]["text"] for node in world.globals)


def test_presses_are_answered_in_a_storm_without_the_disks_and_the_site(services, world):
    """The disks hang until the answers have arrived, so an answer that waited for a commit would never arrive."""
    for node in world.globals:
        world.fire(f"Slack{node}", "ann")
        world.fire(f"Telegram{node}", "telegram")
    pages = {g: (services.message("/chat.postMessage", f"Slack{g}"), services.keyboard(f"Telegram{g}")) for g in world.globals}
    world.storm(range(500))
    world.wait_state("Storm0", "triggered")
    world.write("stall", "")
    world.cut(SITE)
    try:
        for node, (page, keyboard) in pages.items():
            assert text_of(services.press(world, node, page, "Acknowledge")).startswith("Not saved yet")
            assert world.press_telegram(node, keyboard["Acknowledge"])[1]["text"].startswith("Not saved yet")
    finally:
        os.remove(world.path("stall"))
        world.heal(SITE)
    for node in world.globals:
        world.wait_state(f"Slack{node}", "acknowledged")
        world.wait_state(f"Telegram{node}", "acknowledged")


def test_a_pushover_receipt_is_read_after_the_paging_node_is_killed(failed_over):
    failed_over.wait_state("Emergency", "acknowledged")
