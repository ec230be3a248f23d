"""Side by side with Debian's Alertmanager 0.25: the same receivers and alerts; everything that both send is caught on loopback and
compared header by header and field by field (receivers.py). Each difference needs a row of the table below. An integration that our
edge has no sender for is left out, and named."""
import datetime
import json
import os
import re
import subprocess
import sys

import pytest
import yaml

from compare import ABSENT, REASONS, Explained, differences, short
from pair import (EXTERNAL_URL, HOST, OURS, PEER, PEER_WITH_ITSELF, fetch_alertmanager, free_port_base,
                  request, wait_for)

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../system"))

import receivers  # noqa: E402

SUMMARY = "Käse & <b>\"quotes\"</b> 'n' \\ back\tslash 🔥"
LONG = "It is as long as it is. " * 40


def alert(name, instance, **more):
    return {"labels": {"alertname": name, "instance": instance, "severity": "critical", **more},
            "annotations": {"summary": SUMMARY, "description": LONG, "runbook_url": "http://wiki.example/r?a=1&b=<2>"},
            "generatorURL": "http://prometheus.example/graph?g0.expr=up%3D%3D0&g0.tab=1"}


PAIR = [alert("Disk almost full", "db-1"), alert("Disk almost full", "db-2", zone="ü=1, \"z\"")]
MANY = [alert("Many", f"n-{i:02}", job=f"job {i % 3}") for i in range(12)]
BARE = [{"labels": {"alertname": "Bare"}}]
# (alerts, how many of them have resolved), one after the other; each makes one notification of every entry
STEPS = [(PAIR, 0), (PAIR, 1), (PAIR, 2), (MANY, 0), (MANY, 12), (BARE, 0), (BARE, 1)]


def explanations():
    """What may differ, and why."""
    def cut(n):
        return lambda p, o: len(p) > n and o == p[:n - 1] + "…"

    def fewer_alerts(p, o):
        listed = re.fullmatch(r"(.*?)…?\n\n… and \d+ more alerts?", o, re.DOTALL) if isinstance(o, str) else None
        return listed is not None and all(alert in p for alert in listed[1].split("Labels:"))

    def read_as_yaml(p, o):
        return isinstance(p, str) and not isinstance(o, str) and yaml.safe_load(p) == o

    return [
        Explained(r".*\.header\.User-Agent\[\]", lambda p, o: p == "Alertmanager/0.25.0" and o == "Alertmanager/0.35.0",
                  "the version", added=True),
        Explained(r".*\.order of headers", lambda p, o: sorted(p.split(", ")) == sorted(o.split(", ")),
                  "the order of different headers, which has no meaning (RFC 9110 §5.3)", added=True),
        Explained(r"webhook .*\.notification_reason", lambda p, o: p == ABSENT and o in REASONS, "0.34 tells the reason"),
        Explained(r"webhook .*\.routeLabels", lambda p, o: p == ABSENT and o == {}, "0.34 has labels of routes"),
        Explained(r"email default.*\.lines\[\]", lambda p, o: o == p.replace("http://schema.org", "https://schema.org"),
                  "the default HTML of 0.34 names schema.org by https"),
        Explained(r"pagerduty .*\.custom_details\.(num_\w+|n)", read_as_yaml, "0.34 reads a rendered detail as YAML"),
        Explained(r"pagerduty .*\.custom_details\.(firing|resolved)",
                  lambda p, o: isinstance(o, list) and len(o) == p.count("Labels:\n"),
                  "the default details of 0.34 are lists of alerts"),
        Explained(r"pushover .*\.query\.device", lambda p, o: (p, o) == (ABSENT, ""), "0.34 has `device`, and sends it empty"),
        Explained(r"sns .*\.header\.User-Agent\[\]", lambda p, o: p.startswith("aws-sdk-go/") and o == "Alertmanager/0.35.0",
                  "Amazon's library names itself; nothing depends on it"),
        Explained(r"sns .*\.header\.Authorization\[\]", lambda p, o: o == p.replace("content-length;", ""),
                  "which headers are signed is left open; both signatures were checked"),
        Explained(r"sns .*\.header\.Content-Type\[\]", lambda p, o: p == o + "; charset=utf-8",
                  "the library of 0.34 says no charset"),
        Explained(r"sns .*\.form\.MessageAttributes", lambda p, o: (p, o) == ("", ABSENT),
                  "the library of 0.34 leaves out attributes that are none"),
        Explained(r"(discord|opsgenie|pushover|telegram|webex|wechat) .*\.(description|message|text|markdown|content)", fewer_alerts,
                  "a list of alerts that has no room has fewer of them, what is new first, and says how many are missing"),
        Explained(r"discord .*\.title", cut(256), "0.34 cuts to the service's limits"),
        Explained(r"discord .*\.description", cut(4096), "0.34 cuts to the service's limits"),
        Explained(r"sns phone.*\.form\.Message", lambda p, o: len(p.encode()) > 1590 and 1590 < len(o) <= 1600,
                  "the same, where an attribute says so"),
        Explained(r"sns fifo.*\.form\.MessageDeduplicationId", lambda p, o: len(p) == len(o) == 64,
                  "with one for all SNS drops every further message of five minutes"),
        Explained(r"email .*\.header\.From\[\]", lambda p, o: p == o.replace("?= <", "_<").replace(">", ">?="),
                  "an address is none within an encoded word"),
        Explained(r"opsgenie .*\.message", lambda p, o: len(o.encode("utf-16-le")) == 2 * 130 and p.startswith(o[:-1]),
                  "Opsgenie counts what is beyond U+FFFF as two"),
        Explained(r"opsgenie .*\.priority", lambda p, o: p not in ("P1", "P2", "P3", "P4", "P5") and o == ABSENT,
                  "a priority that Opsgenie refuses is left out"),
        Explained(r"pagerduty .*\.severity", lambda p, o: p not in ("critical", "error", "warning", "info") and o == "error",
                  "a severity that PagerDuty refuses is the nearest one"),
        Explained(r"pagerduty .*\.images", lambda p, o: all(i["src"].startswith("http://") for i in p) and o == ABSENT,
                  "PagerDuty takes images by https only"),
    ]


class Daemon:
    def __init__(self, name, folder, argv, cwd, catchers):
        self.name, self.folder, self.catchers = name, folder, catchers
        self.port = free_port_base(1)
        os.makedirs(folder)
        with open(f"{folder}/am.yml", "w", encoding="utf-8") as f:
            json.dump(self.config(), f)
        with open(f"{folder}/log", "wb") as log:
            self.process = subprocess.Popen(
                [*argv, f"--config.file={folder}/am.yml", f"--storage.path={folder}/data", f"--web.listen-address={HOST}:{self.port}",
                 f"--web.external-url={EXTERNAL_URL}", "--log.level=warn", "--cluster.listen-address="],
                stdout=log, stderr=log, stdin=subprocess.DEVNULL, cwd=cwd, env={**os.environ, "HOME": folder})
        wait_for(f"{name} to be ready", 60, self.ready)

    def config(self):
        team = {"name": "team"}
        for (kind, variant), catcher in self.catchers.items():
            team.setdefault(f"{kind}_configs", []).append(receivers.KINDS[kind].variants[variant](catcher.url))
        return {"global": {"resolve_timeout": "1h"},
                "route": {"receiver": "team", "group_by": ["alertname"], "group_wait": "1s", "group_interval": "300ms",
                          "repeat_interval": "1h"}, "receivers": [team]}

    def log(self):
        with open(f"{self.folder}/log", encoding="utf-8", errors="replace") as f:
            return f.read()

    def ready(self):
        assert self.process.poll() is None, self.log()
        return request(f"http://{HOST}:{self.port}/-/ready")[0] == 200

    def post(self, alerts):
        status, body = request(f"http://{HOST}:{self.port}/api/v2/alerts", alerts)
        assert status == 200, body

    def attempts(self, kind):
        assert self.process.poll() is None, self.log()
        text = request(f"http://{HOST}:{self.port}/metrics")[1] or ""
        found = re.search(rf'^alertmanager_notification_latency_seconds_count\{{integration="{kind}"[^}}]*\}} (\d+)', text, re.M)
        return int(found[1]) if found else 0

    def stop(self):
        self.process.terminate()
        code = self.process.wait(timeout=60)
        for c in self.catchers.values():
            c.close()
        return code


# What follows from other members: looked at only when those are equal.
DERIVED = [(r"\.body\.(json|form)\b.*", r"\.body\.(text|order)|\.header\.Content-Length\[\]"),
           (r"\.query\b.*", r"\.query text"),
           (r"\.mail\.parts\[\]\.lines.*", r"\.mail\.parts\[\]\.encoded")]


def compared(peer, ours):
    """Differences of two requests."""
    found = list(differences(peer, ours))
    for cause, effect in DERIVED:
        if any(re.fullmatch(cause, path) for path, _, _ in found):
            found = [f for f in found if not re.fullmatch(effect, f[0])]
    return found


def around(p, o):
    """Of long texts what is around the first difference."""
    if not (isinstance(p, str) and isinstance(o, str) and len(p) > 200):
        return p, o
    same = len(os.path.commonprefix([p, o]))
    return tuple(("…" if same > 30 else "") + x[max(0, same - 30):same + 90] for x in (p, o))


def run(daemons):
    """Both are told the same, step by step; what each step made them send: [{(kind, variant): [request…]} for each daemon]."""
    def text(t):
        return t.strftime("%Y-%m-%dT%H:%M:%S.%f")[:-3] + "Z"

    kinds = {kind for kind, _ in daemons[0].catchers}
    sent, starts = [], None
    for i, (alerts, resolved) in enumerate(STEPS):
        now = datetime.datetime.now(datetime.timezone.utc)
        if resolved == 0:  # older than group_wait they would be told one by one, as Alertmanager takes them in
            starts = now
        ends = [now if j < resolved else now + datetime.timedelta(hours=1) for j in range(len(alerts))]
        body = [{**a, "startsAt": text(starts), "endsAt": text(e)} for a, e in zip(alerts, ends)]
        before = [{k: len(c.came) for k, c in d.catchers.items()} for d in daemons]
        for d in daemons:
            d.post(body)
        for d in daemons:
            for kind in kinds:
                want = (i + 1) * sum(k == kind for k, _ in d.catchers)
                wait_for(f"{d.name} to notify {kind} in step {i}:\n{d.log()}", 60, lambda d=d, k=kind, n=want: d.attempts(k) >= n)
        sent.append([{k: [receivers.read(x, c.url) for x in c.came[b[k]:]] for k, c in d.catchers.items()}
                     for d, b in zip(daemons, before)])
    return sent


class Judge:
    def __init__(self):
        self.table, self.unexplained, self.requests, self.different = explanations(), {}, {}, {}

    def take(self, kind, variant, step, peer, ours):
        what = f"{kind} {variant}"
        if len(peer) != len(ours):
            self.unexplained.setdefault(what, []).append((f"step {step}: requests", len(peer), len(ours)))
            return
        for p, o in zip(peer, ours):
            found = compared(p, o)
            rules = [next((r for r in self.table if r.covers(f"{what}{path}", a, b)), None) for path, a, b in found]
            self.requests[kind] = self.requests.get(kind, 0) + 1
            self.different[kind] = self.different.get(kind, 0) + any(r is None or not r.added for r in rules)
            for rule, (path, a, b) in zip(rules, found):
                if rule is None:
                    self.unexplained.setdefault(what, []).append((f"step {step}: {path}", a, b))
                else:
                    rule.occurred += 1
                    rule.scenarios.add(what)

    def print(self, why):
        for kind, n in sorted(self.requests.items()):
            print(f"{kind:12} {n:4} requests, {n - self.different[kind]:4} the same in every byte but for the version, the order of headers, "
                  "time and chance")
        for kind, text in sorted(why.items()):
            print(f"{kind:12} left out: {text}")
        print(f"{'field':70} {'times':>5}  why")
        for r in self.table:
            if r.occurred:
                print(f"{r.field.pattern[:-1]:70} {r.occurred:5}  {r.text}")
        for what, found in sorted(self.unexplained.items()):
            for path, p, o in found[:int(os.environ.get("SHOW", "8"))]:
                p, o = around(p, o)
                print(f"UNEXPLAINED {what}: {path}:\n    {PEER} {short(p)}\n    {OURS} {short(o)}")


def test_the_same_is_sent(tmp_path):
    peer = fetch_alertmanager(os.environ["FETCHED"])
    ours = [peer] if PEER_WITH_ITSELF else [os.path.join(os.path.abspath(os.environ["PROGRAMS"]), "tocsin-edge")]
    why = {kind: reason for kind, reason in receivers.left_out(ours[0]).items() if kind in receivers.KINDS}
    variants = [(kind, v) for kind, k in receivers.KINDS.items() if kind not in why for v in k.variants]
    if not variants:
        pytest.skip("our edge has no sender for any of them")
    daemons = [Daemon(name, str(tmp_path / name), argv, cwd, {x: receivers.Catcher(receivers.KINDS[x[0]]) for x in variants})
               for name, argv, cwd in ((PEER, [peer], os.path.dirname(peer)),
                                       (OURS, ours, os.path.dirname(peer) if PEER_WITH_ITSELF else str(tmp_path)))]
    try:
        sent = run(daemons)
    finally:
        codes = [d.stop() for d in daemons]
    judge = Judge()
    for step, (p, o) in enumerate(sent):
        for x in variants:
            judge.take(*x, step, p[x], o[x])
    judge.print(why)
    assert not judge.unexplained
    assert codes[1] == 0, daemons[1].log()
