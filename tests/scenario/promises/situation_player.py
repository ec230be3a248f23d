"""Plays Prometheus, the responders and their phones for one situation. ../README.md describes the actions."""

import html
import json
import os
import re
import subprocess
from pathlib import Path
from urllib.parse import parse_qs, urlencode

import yaml

SETTINGS = Path(__file__).with_name("settings.yml").read_text()
PHONES = {user["name"]: user["contacts"]["phone"] for user in yaml.safe_load(SETTINGS)["global"]["users"]}
USERS = {phone: name for name, phone in PHONES.items()}
START, RESEND, EXPIRY = 3 * 3600, 60, 240
LINK = re.compile(r"http://(?P<node>\w+):\d+/\S*\?(?P<kind>[id])=(?P<id>\w+)\.(?P<key>[^\s#]+)\S*")


def seconds(time):
    return sum(int(part) * unit for part, unit in zip(time.split(":"), (3600, 60, 1), strict=False))


def clock(time):
    return f"{time // 3600:02}:{time // 60 % 60:02}:{time % 60:02}".removesuffix(":00")


def timestamp(time):
    return f"2026-01-01T{time // 3600:02}:{time // 60 % 60:02}:{time % 60:02}Z"


class Player:
    def __init__(self, driver):
        self.driver, self.now, self.node = driver, START, "g1"
        self.alerts = {}  # The labels, start and end of each host's alert.
        self.links = []  # The recipient and link of each page.
        self.hosts, self.transcript = set(), []
        self.run_until(START)

    def send(self, *words):
        print(*words, file=self.driver.stdin, flush=True)

    def post(self, path, body, user="", node=None, query=""):
        self.send("request", node or self.node, user, "POST", path, query, json.dumps(body))

    def advance(self, time):
        for minute in range(self.now - self.now % RESEND + RESEND, time, RESEND):
            self.run_until(minute)
            self.post_alerts()
        self.run_until(time)

    def run_until(self, time):
        self.now = time
        self.send("until", self.now * 1000)
        while (line := self.driver.stdout.readline()) != "\n":
            self.observe(**json.loads(line))

    def observe(self, ms, url, request, status, response):
        time, form = clock(ms // 1000), {name: values[0] for name, values in parse_qs(request).items()}
        if url.startswith("http://twilio/"):
            self.receive_text(time, USERS[form["To"]], form["Body"])
        elif url.startswith("/") and status not in (200, 201):
            self.record(time, f"status {status}", json.loads(response or "{}").get("error", ""))
        elif url == "/api/v1/twilio":
            self.record(time, f"response to {USERS[form['From']]}", html.unescape(re.sub("<.*?>", "", response)))

    def receive_text(self, time, user, body):
        link = LINK.search(body)
        title, text = LINK.sub("", body).split("\n", 1)
        hosts = ", ".join(host for host in sorted(self.hosts) if host in text)
        # A page on standby cannot ask for a reply, but an edge's other messages have no link.
        is_page = link is not None and ("to acknowledge" in text or link["node"] == "e1")
        if is_page:
            self.links.append((user, link))
        self.record(time, f"{'page' if is_page else 'notice'} to {user}" + (f" ({hosts})" if hosts else ""), title)

    def record(self, time, kind, text):
        text = re.sub(r"\b[0-9a-f]{8,}\b", "ID", text)
        self.transcript.append(f"    {time} {kind}: {' '.join(text.split())}")

    def post_alerts(self):
        for site in ("ams1", "fra1"):
            alerts = [{"labels": labels, "startsAt": timestamp(start), "endsAt": timestamp(end or self.now + EXPIRY)}
                      for labels, start, end in self.alerts.values() if labels["site"] == site]
            if alerts:
                self.post("/api/v2/alerts", alerts, node=f"{site}/e1")

    def do_fire(self, host, **labels):
        defaults = {"alertname": "DiskFull", "severity": "critical", "team": "storage", "site": "fra1", "instance": host}
        self.alerts[host] = (defaults | labels, self.now, None)
        self.hosts.add(host)

    def do_recover(self, host):
        self.alerts[host] = (*self.alerts[host][:2], self.now)

    def do_forget(self, host):
        del self.alerts[host]

    def do_link(self, user, action, **body):
        link = [link for to, link in self.links if to == user][-1]
        path = f"/api/v1/{'digests' if link['kind'] == 'd' else 'incidents'}/{link['id']}/{action}"
        if link["node"] == "e1":
            self.post("/act" + path, body, node="fra1/e1", query=f"key={link['key']}")
        else:
            self.post(path, body, query=f"key={link['key']}")

    def do_login(self, user, action, /, **body):
        incident = next(link["id"] for _, link in self.links if link["kind"] == "i")
        self.post(f"/api/v1/incidents/{incident}/{action}", {name: yaml.safe_load(value) for name, value in body.items()}, user)

    def do_reply(self, user, *words):
        self.send("twilio", self.node, urlencode({"Body": " ".join(words), "From": PHONES[user], "MessageSid": f"SM{self.now:032}"}))

    def do_silence(self, host, until):
        self.post("/api/v2/silences", {"matchers": [{"name": "instance", "value": host, "isRegex": True}], "createdBy": "carol",
                                       "comment": "repair", "startsAt": timestamp(self.now), "endsAt": timestamp(seconds(until))}, "carol")

    def do_override(self, user):
        self.post("/api/v1/schedules/storage-oncall/overrides", {"user": user, "for": "8h"}, "carol")

    def do_crash(self):
        self.send("crash", self.node)
        self.node = "g2"

    def do_disconnect(self):
        for node in ("g1", "g2"):
            self.send("cut", "fra1/e1", node)

    def do_end(self):
        """The last action only lets the time pass."""

    def play_line(self, line):
        time, actions = line.split(" ", 1)
        assert seconds(time) >= self.now, f"this line is out of order: {line}"
        self.advance(seconds(time))
        self.transcript.append(line)
        for verb, *words in map(str.split, actions.split(", ")):
            options = dict(word.split("=") for word in words if "=" in word)
            getattr(self, f"do_{verb}")(*(word for word in words if "=" not in word), **options)
        self.post_alerts()


def play(lines):
    """Returns the lines, with the resulting messages between them."""
    settings, changes = yaml.safe_load(SETTINGS), [line for line in lines if line.startswith("with ")]
    sections = settings | {"policy": settings["global"]["escalation_policies"][0]}
    for line in changes:
        _, section, text = line.split(" ", 2)
        sections[section].update(yaml.safe_load(text))
    command = [os.environ["PROMISES_DRIVER"], *map(yaml.safe_dump, settings.values())]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as driver:
        player = Player(driver)
        for line in lines[len(changes):]:
            player.play_line(line)
    assert driver.returncode == 0
    return changes + player.transcript
