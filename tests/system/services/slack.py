"""Slack's chat.postMessage and chat.update, as a bot calls them: https://docs.slack.dev/reference/methods/chat.update"""
import json

TOKEN = "xoxb-0123-abcd"
MEMBERS = {"channel", "username", "icon_emoji", "icon_url", "link_names", "text", "attachments"}
CHANNELS = {"#ops": "C024BE91L", "U0ANN": "D069C7QFK"}
PARTS = {"title", "title_link", "pretext", "text", "fallback", "callback_id", "fields", "actions", "image_url", "thumb_url",
         "footer", "color", "mrkdwn_in"}
COLOURS = {"danger": "firing", "warning": "acknowledged", "good": "resolved"}


def GLOBAL(url):
    return {"slack_app_url": url + "/api/chat.postMessage", "slack_app_token": TOKEN}


def ENTRY(url):
    return {"send_resolved": True, "channel": "#ops", "text": "{{ .CommonAnnotations.description }}", "icon_emoji": ":bell:",
            "short_fields": True, "fields": [{"title": "severity", "value": "{{ .CommonLabels.severity }}"}],
            "actions": [{"type": "button", "text": "Silence", "url": "{{ .ExternalURL }}"}], "timeout": "5s"}


CROWDS = {"text": "{{ range .Alerts }}{{ .Labels.instance }}: {{ .Annotations.summary }}\n{{ end }}"}
BUSY = (200, {"Content-Type": "application/json; charset=utf-8"}, '{"ok": false, "error": "internal_error"}')


class Service:
    def __init__(self):
        self.seen = []
        self.messages = {}  # The current state of each message outside a thread, by its channel ID and timestamp.

    def check_attachment(self, part):
        assert set(part) <= PARTS, f"an attachment has {set(part)}"
        assert {"text", "fallback", "callback_id", "footer"} <= set(part), f"an attachment has {set(part)}"
        assert len(part["title"]) <= 1024, "the title is longer than 1024 characters"
        assert len(part["text"]) <= 8000, "the text is longer than 8000 characters and would be cut"
        assert set(part["mrkdwn_in"]) <= {"pretext", "text", "fallback", "fields"}, part["mrkdwn_in"]
        for field in part["fields"]:
            assert field["title"] and field["value"] and field["short"] is True, field
        assert len(part["actions"]) <= 5, "more than five actions"
        for action in part["actions"]:
            assert action["type"] == "button" and action["text"] and action["url"], action

    def answer(self, method, path, headers, body):
        assert method == "POST" and path in ("/api/chat.postMessage", "/api/chat.update"), f"{method} {path}"
        assert headers["Content-Type"] == "application/json", headers["Content-Type"]
        assert headers.get_all("Authorization") == [f"Bearer {TOKEN}"], "invalid_auth"
        answer = self.store(json.loads(body), is_update=path == "/api/chat.update")
        return 200, {"Content-Type": "application/json; charset=utf-8"}, json.dumps(answer)

    def store(self, message, is_update):
        assert set(message) <= MEMBERS | {"ts" if is_update else "thread_ts"}, message
        channel = message["channel"] if is_update else CHANNELS.get(message["channel"], message["channel"])
        assert channel in CHANNELS.values(), "channel_not_found"
        [part] = message["attachments"]
        self.check_attachment(part)
        shown = {"status": COLOURS[part["color"]], "text": part["title"] + part["text"]}
        ts = message["ts"] if is_update else f"1503435956.{len(self.seen) + 1:06}"
        if is_update and (channel, ts) not in self.messages:
            return {"ok": False, "error": "message_not_found"}
        if "thread_ts" in message:
            self.messages[channel, message["thread_ts"]]["replies"].append(shown["status"])
        else:
            self.messages.setdefault((channel, ts), {"replies": []}).update(shown)
        self.seen.append(shown)
        return {"ok": True, "channel": channel, "ts": ts}

    def said(self):
        return self.seen
