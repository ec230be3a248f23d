"""WeCom's API: a token for a corporation's secret, good for the next hours, then messages by it."""
import json
import urllib.parse

CORP, SECRET = "ww1", "s&cret/+"


def ENTRY(url):
    return {"send_resolved": True, "api_url": f"{url}/cgi-bin", "corp_id": CORP, "api_secret": SECRET, "to_user": "@all",
            "agent_id": "1000002"}


CROWDS = {"message": "{{ .CommonLabels.alertname }}\n{{ range .Alerts }}{{ .Labels.instance }}: {{ .Annotations.summary }}\n{{ end }}"}
BUSY = (200, {"Content-Type": "application/json"}, '{"errcode": -1, "errmsg": "system busy"}')
PARALLEL = 1  # Messages that begin together each request a token, and those requests may arrive after the first message.


class Service:
    def __init__(self):
        self.seen, self.token, self.tokens = [], None, 0

    def answer(self, method, path, headers, body):
        path, _, query = path.partition("?")
        q = dict(urllib.parse.parse_qsl(query, strict_parsing=True))
        if path == "/cgi-bin/gettoken":
            self.tokens += 1
            assert method == "GET" and not body and (not self.seen or self.tokens <= PARALLEL), f"{method}, or a token that is still good"
            assert q == {"corpid": CORP, "corpsecret": SECRET}, q
            self.token = "tok/en+=&"
            return 200, {"Content-Type": "application/json"}, json.dumps(
                {"errcode": 0, "errmsg": "ok", "access_token": self.token, "expires_in": 7200})
        assert (method, path) == ("POST", "/cgi-bin/message/send"), f"{method} {path}"
        assert q == {"access_token": self.token}, q
        assert headers["Content-Type"] == "application/json", headers["Content-Type"]
        m = json.loads(body)
        assert set(m) <= {"text", "touser", "toparty", "totag", "agentid", "safe", "msgtype", "markdown"}, m
        assert m["touser"] == "@all" and m["agentid"] == "1000002" and m["safe"] == "0" and m["msgtype"] == "text", m
        text = m["text"]["content"]
        assert 0 < len(text.encode()) <= 2048 and m["markdown"] == {"content": ""}, m
        self.seen.append({"status": "resolved" if "Alerts Resolved" in text else "firing", "text": text})
        return 200, {"Content-Type": "application/json"}, json.dumps({"errcode": 0, "errmsg": "ok", "msgid": "1"})

    def said(self):
        return self.seen
