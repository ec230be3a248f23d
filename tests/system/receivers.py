"""What receivers are sent, as values that can be compared: requests and mails caught on loopback, read member by member. The table of
integrations says how each is configured and what its service answers."""
import datetime
import email
import email.policy
import email.utils
import functools
import json
import re
import threading
import urllib.parse

import loopback
import smtp_server

SECRET = "s3cret&+"
TOPIC = "arn:aws:sns:eu-west-1:123456789012:alerts"
SIGV4 = {"region": "eu-west-1", "access_key": "AKIDEXAMPLE", "secret_key": SECRET}
PARTS = "{{ .Status }}|{{ .CommonLabels.alertname }}|{{ .CommonAnnotations.summary }}|{{ len .Alerts.Firing }}"
PADDING = [True]  # texts beyond the services' limits, too
LABELS = {"rule": "{{ .GroupLabels.alertname }}", "n": "{{ .Alerts | len }}", "plain": "a b"}


class Kind:
    """variants: name -> entry(url) of the receiver; every variant has a service of its own. answer: as loopback's services."""

    def __init__(self, variants, answer=lambda method, path, headers, body: (200, {}, b""), serve=loopback.serve_http, needs=None):
        self.variants, self.answer, self.serve, self.needs = variants, answer, serve, needs


def pad(n):
    return PARTS + "x" * (n if PADDING[0] else 0)


def json_answer(status, value):
    return lambda *_: (status, {"Content-Type": "application/json"}, json.dumps(value))


def wechat(_, path, *__):
    return json_answer(200, {"errcode": 0, "errmsg": "ok", "access_token": "tok"} if "gettoken" in path else {"errcode": 0})()


def serve_mail(take):
    server = smtp_server.Server(take, {"alerts": SECRET})
    return server.address, server.close


@functools.cache
def module(name):
    return loopback.load(name) if name in loopback.names() else None


def serve_pushover(take):
    return module("pushover").serve(take)


def mail(**more):
    return lambda url: {"to": "Team <team@example.org>, other@example.org", "from": "Al\u00e9rts <alerts@example.org>", "smarthost": url,
                        "auth_username": "alerts", "auth_password": SECRET, "require_tls": False, "send_resolved": True, **more}


KINDS = {
    "webhook": Kind({
        "default": lambda url: {"url": f"{url}/a?b=c"},
        "max": lambda url: {"url": url, "max_alerts": 1},
        "auth": lambda url: {"url": url, "http_config": {"basic_auth": {"username": "u", "password": SECRET}}}}),
    "email": Kind({
        "default": mail(),
        "full": mail(hello="edge.example.org", text=PARTS + "\n.\n..x\n{{ range .Alerts }}{{ .Labels.instance }} \t\n{{ end }}",
                     html="<p title=\"{{ .CommonAnnotations.summary }}\">{{ .CommonAnnotations.description }}</p>\n" + "=" * 80,
                     headers={"subject": PARTS, "x-rule": "{{ .CommonLabels.alertname }}", "reply-to": "r@example.org"}),
        "text": mail(html="", text=PARTS)}, serve=serve_mail),
    "pagerduty": Kind({
        "default": lambda url: {"url": f"{url}/v2/enqueue", "routing_key": SECRET},
        "full": lambda url: {"url": url, "routing_key": SECRET, "client": "c {{ .Status }}", "client_url": "{{ .ExternalURL }}/x",
                             "description": PARTS, "severity": "{{ .Status }}", "class": "{{ .Receiver }}", "component": "x",
                             "group": "{{ .GroupLabels.alertname }}", "details": LABELS,
                             "images": [{"src": "{{ .ExternalURL }}/i.png", "alt": "{{ .Status }}", "href": "http://h"}],
                             "links": [{"href": "{{ .ExternalURL }}", "text": "{{ .Status }}"}]}}, json_answer(202, {"status": "success"})),
    "opsgenie": Kind({
        "default": lambda url: {"api_url": url, "api_key": SECRET},
        "full": lambda url: {"api_url": f"{url}/x/", "api_key": SECRET, "message": pad(200), "description": PARTS,
                             "source": "{{ .ExternalURL }}", "details": LABELS, "tags": "a, {{ .Status }},b", "note": PARTS,
                             "priority": "P{{ len .Alerts }}", "entity": "{{ .Receiver }}", "actions": "x,{{ .Status }}",
                             "responders": [{"name": "{{ .Receiver }}", "type": "team"}, {"username": "u", "type": "user"}],
                             "update_alerts": True}}, json_answer(202, {"result": "ok"})),
    "wechat": Kind({
        "default": lambda url: {"api_url": url, "api_secret": SECRET, "corp_id": "corp", "send_resolved": True},
        "full": lambda url: {"api_url": f"{url}/x/", "api_secret": SECRET, "corp_id": "c &", "send_resolved": True, "message": PARTS,
                             "message_type": "markdown", "to_user": "{{ .Status }}", "to_party": "p", "to_tag": "t",
                             "agent_id": "7"}}, wechat),
    "slack": Kind({
        "default": lambda url: {"api_url": f"{url}/services/T/B/x", "channel": "#ops", "send_resolved": True},
        "full": lambda url: {"api_url": url, "channel": "#{{ .Status }}", "send_resolved": True, "username": "{{ .Receiver }}",
                             "color": "{{ if eq .Status \"firing\" }}danger{{ else }}#00ff00{{ end }}", "title": PARTS,
                             "title_link": "{{ .ExternalURL }}", "pretext": PARTS, "text": PARTS, "short_fields": True, "footer": "f",
                             "fallback": PARTS, "callback_id": "cb", "icon_emoji": ":x:", "image_url": "http://i", "link_names": True,
                             "fields": [{"title": "t {{ .Status }}", "value": PARTS}, {"title": "u", "value": "v", "short": False}],
                             "actions": [{"type": "button", "text": "{{ .Status }}", "url": "http://u", "style": "danger"},
                                         {"type": "button", "text": "b", "name": "n", "value": "v",
                                          "confirm": {"text": "{{ .Status }}?", "title": "T", "ok_text": "ok", "dismiss_text": "no"}}],
                             "mrkdwn_in": ["text"]}}, lambda *_: (200, {"Content-Type": "text/plain"}, b"ok")),
    "victorops": Kind({
        "default": lambda url: {"api_url": f"{url}/integrations/", "api_key": SECRET, "routing_key": "team"},
        "full": lambda url: {"api_url": url, "api_key": SECRET, "routing_key": "{{ .Receiver }}", "message_type": "WARNING",
                             "state_message": PARTS, "entity_display_name": PARTS, "monitoring_tool": "t {{ .Status }}",
                             "custom_fields": LABELS}}, json_answer(200, {"result": "success"})),
    "pushover": Kind({
        "default": lambda url: {"user_key": "u", "token": SECRET, **pushover_http(url)},
        "full": lambda url: {"user_key": "u", "token": SECRET, "title": pad(300), "message": pad(1100), "url": "http://u",
                             "url_title": "{{ .Status }}", "sound": "siren", "priority": "1", "retry": "90s", "expire": "2h",
                             "html": True, **pushover_http(url)}}, json_answer(200, {"status": 1}), serve_pushover, "pushover"),
    "sns": Kind({
        "topic": lambda url: {"api_url": url, "topic_arn": TOPIC, "sigv4": SIGV4},
        "fifo": lambda url: {"api_url": url, "topic_arn": TOPIC + ".fifo", "subject": "", "message": PARTS, "sigv4": SIGV4},
        "phone": lambda url: {"api_url": url, "phone_number": "+1 {{ .Status }}", "message": pad(2000), "subject": "s",
                              "attributes": {"b": PARTS, "a": "{{ .Status }}"}, "sigv4": SIGV4}},
        lambda *_: (200, {"Content-Type": "text/xml"}, b"<PublishResponse><PublishResult><MessageId>1</MessageId></PublishResult>"
                                                       b"</PublishResponse>")),
    "telegram": Kind({
        "default": lambda url: {"api_url": url, "bot_token": "1:" + SECRET, "chat_id": -1001},
        "full": lambda url: {"api_url": url, "bot_token": "1:t", "chat_id": 7, "message": PARTS, "disable_notifications": True,
                             "parse_mode": "MarkdownV2"}}, json_answer(200, {"ok": True, "result": {"message_id": 1, "date": 1, "chat": {"id": 7, "type": "private"}}})),
    "discord": Kind({
        "default": lambda url: {"webhook_url": f"{url}/api/webhooks/1/x"},
        "full": lambda url: {"webhook_url": url, "title": pad(300), "message": pad(5000)}}),
    "webex": Kind({
        "default": lambda url: {"api_url": f"{url}/v1/messages", "room_id": "room", **bearer()},
        "full": lambda url: {"api_url": url, "room_id": "r", "message": pad(8000), **bearer()}}, json_answer(200, {"id": "1"})),
}


def jira(_, path, *__):
    if "/search" in path:
        return json_answer(200, {"issues": []})()
    return json_answer(201, {"id": "1", "key": "OPS-1"})()


# Those that only global.yml and the federation file have.
OWN = {
    "twilio": Kind({"default": lambda url: {"api_url": url, "account_sid": "AC1", "secret": SECRET, "from": "+14155550100",
                                            "to": "+491715550100"}}, json_answer(201, {"sid": "SM1", "status": "queued"})),
}
# Those that Debian's Alertmanager does not have.
RECENT = {
    "incidentio": Kind({"default": lambda url: {"url": url, "alert_source_token": SECRET}}, json_answer(202, {"status": "accepted"})),
    "jira": Kind({"default": lambda url: {"api_url": f"{url}/rest/api/2/", "project": "OPS", "issue_type": "Bug", "priority": "High",
                                          "summary": pad(300), "description": PARTS, "labels": ["{{ .CommonLabels.alertname }}"]}}, jira),
    "mattermost": Kind({
        "default": lambda url: {"webhook_url": url},
        "full": lambda url: {"webhook_url": url, "channel": "c", "text": pad(17000), "username": "{{ .CommonLabels.alertname }}",
                             "attachments": [{"fallback": PARTS, "text": PARTS, "title": PARTS, "author_name": "{{ .Receiver }}",
                                              "fields": [{"title": "t", "value": PARTS}]}]}}),
    "msteams": Kind({"default": lambda url: {"webhook_url": url}}),
    "msteamsv2": Kind({"default": lambda url: {"webhook_url": url}, "full": lambda url: {"webhook_url": url, "title": PARTS, "text": PARTS}}),
    "rocketchat": Kind({
        "default": lambda url: {"api_url": url, "token": SECRET, "token_id": "id", "channel": "#c"},
        "full": lambda url: {"api_url": url, "token": SECRET, "token_id": "id", "channel": "#c", "title": PARTS, "text": PARTS,
                             "fields": [{"title": "t", "value": PARTS}]}}, json_answer(200, {"success": True})),
}


def bearer():
    return {"http_config": {"authorization": {"credentials": SECRET}}}


def pushover_http(url):
    return {"http_config": {"proxy_url": url, "tls_config": {"ca_file": module("pushover").CERTIFICATE}}}


class Catcher:
    """The service of one variant for one daemon: keeps what came, in order, and answers."""

    def __init__(self, kind, changed=None):
        self.came, self.answer, self.changed = [], kind.answer, changed or threading.Condition()
        self.url, self.close = kind.serve(self.take)

    def take(self, method, path, headers, body):
        with self.changed:
            self.came.append((method, path, headers, body))
            self.changed.notify_all()
        return self.answer(method, path, headers, body)


def left_out(edge):
    """Maps each kind that cannot be tested with this edge binary to the reason."""
    why = {}
    for kind, k in {**KINDS, **RECENT}.items():
        if k.needs and module(k.needs) is None:
            why[kind] = f"there is no services/{k.needs}.py"
        elif getattr(module(kind), "missing", lambda _: "")(edge):
            why[kind] = module(kind).missing(edge)
    return why


# ---- read ----

def read_json(body):
    return {"json": json.loads(body), "text": body.decode()}


def read_form(body):
    pairs = urllib.parse.parse_qsl(body.decode(), keep_blank_values=True, strict_parsing=True)
    return {"form": dict(pairs), "order": [k for k, _ in pairs], "text": body.decode()}


NOW = "(now)"


def near(at):
    """Of a time that a daemon has chosen, there is nothing to compare when it is right."""
    at = at.replace(tzinfo=at.tzinfo or datetime.timezone.utc)
    return NOW if abs((datetime.datetime.now(datetime.timezone.utc) - at).total_seconds()) < 60 else f"{at}"


def known(name, value):
    """What is time or chance in a mail's header, by its shape."""
    if name == "Message-Id":
        return re.sub(r"^<\d{19}\.\d+@", "<(nanoseconds).(random)@", value)
    return near(email.utils.parsedate_to_datetime(value)) if name == "Date" else value


def read_mail(body):
    """Headers by name and in their order, that of the configured ones being left open; parts as they are encoded, and their text."""
    m = email.message_from_bytes(body, policy=email.policy.compat32)
    del m["X-Tocsin"]  # This loop protection is the only intended difference from Alertmanager's mail. test_postfix.py checks it.
    parts = [{"headers": dict(p.items()), "encoded": p.get_payload(), "lines": p.get_payload(decode=True).decode().split("\r\n")}
             for p in m.walk() if not p.is_multipart()]
    headers = {}
    for name, value in m.items():
        headers.setdefault(name, []).append(known(name, value))
    first = list(m.keys()).index("Message-Id")
    return {"defects": [str(d) for d in m.defects], "header": headers, "order": sorted(list(m.keys())[:first]) + list(m.keys())[first:],
            "parts": parts, "preamble": m.preamble, "epilogue": m.epilogue}


def read_signature(method, path, headers, body):
    """An SNS request's signature, checked; what is left of it to compare is who has signed which headers."""
    who = module("sns").check_signature("sns", method, path, headers, body, {SIGV4["access_key"]: (SECRET, None)})
    signed = re.search(r"SignedHeaders=([^,]*)", headers["Authorization"])[1]
    at = datetime.datetime.strptime(headers["X-Amz-Date"], "%Y%m%dT%H%M%SZ")
    return {"Authorization": [f"signed by {who}: {signed}"], "X-Amz-Date": [near(at)]}


def read(caught, url):
    """A request as nested values. The service's own address is the only thing in it that differs by construction."""
    method, path, headers, body = caught
    if method == "MAIL":
        boundary = re.search(rb"boundary=\"?([0-9a-f]+)", body)
        if boundary:
            body = body.replace(boundary[1], b"BOUNDARY")
        return {"from": path, "session": headers, "mail": read_mail(body)}
    host = url.split("://", 1)[-1].split("/")[0]
    values = {}
    for name, value in headers.items():
        values.setdefault(name, []).append(value.replace(host, "SERVICE"))
    if "X-Amz-Date" in values:
        values.update(read_signature(method, path, headers, body))
    kind = (values.get("Content-Type") or [""])[0]
    path, _, query = path.partition("?")
    out = {"line": f"{method} {path}", "header": values, "order of headers": ", ".join(headers.keys()), "query text": query,
           "query": dict(urllib.parse.parse_qsl(query, keep_blank_values=True, strict_parsing=True)) if query else {}}
    if not body:
        out["body"] = ""
    elif kind.startswith("application/json"):
        out["body"] = read_json(body)
    elif kind.startswith("application/x-www-form-urlencoded"):
        out["body"] = read_form(body)
    else:
        out["body"] = body.decode()
    return out
