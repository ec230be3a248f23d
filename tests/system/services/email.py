"""A mail server with STARTTLS and AUTH; each mail is read by Python's own parser and must have the parts that people see."""
import email
import email.policy
import re
import tempfile

import smtp_server

USER, PASSWORD = "alerts", "a b:c\"d"
FOLDER = tempfile.TemporaryDirectory()
CERTIFICATE = smtp_server.make_certificate(FOLDER.name)


def ENTRY(url):
    return {"send_resolved": True, "to": "Team <team@example.org>, oncall@example.org", "from": "Alerts <alerts@example.org>",
            "smarthost": url, "hello": "edge.example.org", "auth_username": USER, "auth_password": PASSWORD, "require_tls": True,
            "tls_config": {"ca_file": CERTIFICATE[0]}, "text": "{{ .CommonLabels.alertname }} is {{ .Status }}",
            "headers": {"X-Team": "{{ .Receiver }}"}, "threading": {"enabled": True, "thread_by_date": "none"}}


CROWDS = {}
BUSY = (450, {}, b"")


def serve(take):
    server = smtp_server.Server(take, {USER: PASSWORD}, certificate=CERTIFICATE)
    return server.address, server.close


ONCE = ["From", "To", "Subject", "Date", "Message-Id", "Content-Type", "Mime-Version", "References", "In-Reply-To", "X-Team", "X-Tocsin"]


class Service:
    def __init__(self):
        self.seen, self.ids = [], set()

    def answer(self, method, path, headers, body):
        assert method == "MAIL", path
        assert (path, headers["to"]) == ("alerts@example.org", ["team@example.org", "oncall@example.org"]), (path, headers)
        assert (headers["tls"], headers["user"], headers["hello"]) == (True, USER, "edge.example.org"), headers
        m = email.message_from_bytes(body, policy=email.policy.default)
        assert not m.defects, m.defects
        assert sorted(k.lower() for k in m.keys()) == sorted(k.lower() for k in ONCE), m.keys()
        assert m["Message-Id"] not in self.ids and re.fullmatch(r"<\d+\.\d+@[^\s@>]+>", m["Message-Id"]), m["Message-Id"]
        self.ids.add(m["Message-Id"])
        assert m["References"] == m["In-Reply-To"] and re.fullmatch(r"<alert-[0-9a-f]{16}-@alertmanager>", m["References"])
        assert m["Date"].datetime is not None and m["X-Team"] == "team", (m["Date"], m["X-Team"])
        assert m.get_content_type() == "multipart/alternative", m.get_content_type()
        text, html = m.iter_parts()
        assert (text.get_content_type(), html.get_content_type()) == ("text/plain", "text/html")
        name, status = text.get_content().strip().split(" is ")
        assert re.match(rf"\[{'RESOLVED' if status == 'resolved' else 'FIRING:[0-9]+'}\] {name}", m["Subject"]), m["Subject"]
        assert name in html.get_content() and max(map(len, body.splitlines())) <= 998
        self.seen.append({"status": status, "text": m["Subject"] + "\n" + html.get_content()})
        return 200, {}, b""

    def said(self):
        return self.seen
