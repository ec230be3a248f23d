"""Whatever stands in a label or an annotation, a message stays the message it would be without it. 500 hostile values go through
every integration that has a sender, ten in each of fifty notifications; every request and mail is read again, must have the members
that a harmless one has, and in each of them the harmless text with the hostile one in its place. SEED=N makes other values."""
import email.header
import html
import html.parser
import json
import os
import random
import re
import signal
import threading
import time
import urllib.parse

import pytest

import receivers
from cluster import wait_for
from edge import EDGE, Edge

SEED = os.environ.get("SEED", "1")
VALUES, IN_EACH = 500, 10
NAMES = ["alertname", "instance", "severity", "team", "zone"]  # of labels; the annotations get the others
ANNOTATIONS = ["summary", "description", "runbook_url", "title", "note"]
HARMLESS = {n: f"Qz{i}Q" for i, n in enumerate(NAMES + ANNOTATIONS)}  # short, so that no limit is reached
RECIPES = {
    "line ends": ["a\r\nBcc: evil@example.org", "\r\n\r\n<html>", "x\nX-Evil: 1\n\n.\r\nQUIT", "\n- name: evil\n  x: 1", "\r", "\u2028a\u2029b\x85c\x0bd\x0c"],
    "quotes": ['","evil":"', "\\", '\\"', "'; DROP TABLE alerts; --", '"}],"evil":[{"', "`$(reboot)`", "\\u0022\\n", "\\x00\\"],
    "markup": ["<script>alert(1)</script>", "<b>", "</td></table><a href=\"http://evil\">", "&lt;b&gt;&amp;&#x3c;", "<!-- ", "]]>",
               "<http://evil|click>", "[x](http://evil)", "<@U0> <!channel>", "*_~`|", "javascript:alert(1)", "</p></b></i></code>"],
    "templates": ["{{ .ExternalURL }}", "{{ template \"slack.default.title\" . }}", "{{", "}}", "{{ range .Alerts }}", "{{/*", "$(x)", "%s%n%d"],
    "controls": ["\x00", "a\x00b", "\x01\x02\x1b[31m\x7f", "\t\t", "\x08" * 3, "\x1f\x9f", "\ufeff", "\u202e\u2066rtl"],
    "forms": ["a&evil=1", "a=b;c=d", "%0d%0aX: 1", "+%2B%", "?x#y", "../../..", "/v2/alerts?x", "&MessageAttributes.entry.1.Name=evil"],
    "mail": ["=?utf-8?q?=0D=0ABcc:_evil?=", "\n.\n", ".", "--BOUNDARY--", "=\r\n=3D", "a@b>, <evil@example.org", "\r\n--0--\r\n", "=20 \t "],
    "words": ["null", "true", "1e3", "[1, 2", "{a: b}", "~", "- x", "ü🔥e\u0301\u200d", "\U0010ffff\ufdd0", "Ω" * 300, "😀" * 80],
    "long": ["l" * 7000, "é" * 3000, ("word " * 1500).strip(), "<" * 2000, "=" * 3000],
}
# What is no UTF-8, or half a surrogate pair: as it stands in the JSON of the request, and what arrives.
RAW = [(b"\xff", 1), (b"\xc3", 1), (b"\xed\xa0\x80", 3), (b"\xf5\x80\x80\x80", 4), (b"\xc0\xaf", 2), (b"\\ud800", 1), (b"\\udc00", 1),
       (b"\xe2\x82", 2)]


def hostile_values(rng):
    """Distinct ones: every recipe as it is, then recipes joined and repeated."""
    recipes = [v for kind in RECIPES.values() for v in kind]
    values = list(recipes)
    while len(values) < VALUES:
        v = rng.choice(["", "x", " "]).join(rng.choice(recipes) for _ in range(rng.randint(1, 3))) + rng.choice(["", "y", str(len(values))])
        if v not in values and len(v) < 9000:
            values.append(v)
    rng.shuffle(values)
    return values


def as_bytes(rng, value):
    """(its JSON string, what must arrive): one in eight ends with bytes that are not UTF-8."""
    text = json.dumps(value, ensure_ascii=rng.random() < 0.5).encode()
    if rng.randrange(8):
        return text, value
    raw, replaced = rng.choice(RAW)
    return text[:-1] + raw + b'"', value + "\ufffd" * replaced


def alert(values, encoded=None):
    """The JSON of one alert; encoded: name -> bytes instead of values."""
    def obj(names):
        return b"{" + b",".join(json.dumps(n).encode() + b":" + (encoded or {}).get(n, json.dumps(values[n]).encode()) for n in names) + b"}"
    return (b'[{"labels":' + obj(NAMES) + b',"annotations":' + obj(ANNOTATIONS) + b',"startsAt":"2026-01-01T00:00:00Z",'
            b'"generatorURL":"http://prometheus.example/graph"}]')


# ---- reading ----

class Tags(html.parser.HTMLParser):
    """HTML as a list of tags, with the names of their attributes, and the text between."""

    def __init__(self, text):
        super().__init__()
        self.shape, self.text = [], []
        self.feed(text)
        self.close()

    def handle_starttag(self, tag, attrs):
        self.shape.append(f"<{tag} {' '.join(n for n, _ in attrs)}>")
        self.text += [v or "" for _, v in attrs]

    def handle_endtag(self, tag):
        self.shape.append(f"</{tag}>")

    def handle_data(self, data):
        self.text.append(data)

    def handle_comment(self, data):
        self.shape.append("<!-- -->")

    def handle_decl(self, decl):
        self.shape.append("<!>")

    def unknown_decl(self, data):
        self.shape.append("<![ ]>")

    def handle_pi(self, data):
        self.shape.append("<? ?>")


def lines(text):
    return re.sub(r"\r\n|\r|\n", "\n", text)


def is_html(kind, variant, path):
    return (kind, path) == ("telegram", ".body.json.text") and variant == "default" or \
        (kind, variant, path) == ("pushover", "full", ".query.message") or path == ".html"


def header_text(value):
    """Unfolded and decoded; a value that only looks like an encoded word is what it looks like."""
    value = re.sub(r"\r\n(?=[ \t])", "", value)
    parts = email.header.decode_header(value)
    return "".join(p.decode(c or "latin-1") if isinstance(p, bytes) else p for p, c in parts)


def plain_mail(mail):
    names = mail["mail"]["header"]
    parts = []
    for p in mail["mail"]["parts"]:
        html_part = p["headers"]["Content-Type"].startswith("text/html")
        parts.append({"headers": p["headers"], "html" if html_part else "text": "\n".join(p["lines"])})
    return {"from": mail["from"], "session": mail["session"], "defects": mail["mail"]["defects"], "order": mail["mail"]["order"],
            "header": {n: [header_text(x) for x in v] for n, v in names.items()}, "parts": parts}


# What depends on the values by its nature: times, lengths, and texts that quote or sum up others. Sums of groups' keys are replaced.
OF_THEIR_OWN = re.compile(r"\.(header\.(Content-Length|X-Amz-Date|Authorization|Message-Id|Date)\[\d\]|body\.text|query text|order of headers|"
                          r"body\.json\.(groupKey|alerts\[\d\]\.fingerprint))$")
# Read as YAML again, so that any value can come of it; JSON it is in any case.
OPEN = re.compile(r"\.body\.json(\.payload)?\.custom_details\b")


def leaves(value, path=""):
    """path -> text of every leaf; what has no counterpart to compare is named alone."""
    if isinstance(value, dict):
        for k in value:
            yield from leaves(value[k], f"{path}.{k}")
    elif isinstance(value, list):
        for i, x in enumerate(value):
            yield from leaves(x, f"{path}[{i}]")
    else:
        yield path, value


def without_truncated(form):
    """SNS's attribute `truncated`, which a long message has, is no change of the form."""
    entry = next((k[:-len("Name")] for k, v in form.items() if k.startswith("MessageAttributes.") and v == "truncated"), None)
    return {k: v for k, v in form.items() if entry is None or not k.startswith(entry)}


def flat(kind, caught, url):
    value = receivers.read(caught, url)
    value = plain_mail(value) if "mail" in value else value
    if kind == "pushover" and value["body"]:  # no URL has room for it
        value.update(query=value["body"]["form"], body="", header={**value["header"], "Content-Type": ["text/plain"]})
    if "body" in value and "form" in value["body"]:
        value["body"]["form"] = without_truncated(value["body"]["form"])
        assert value["body"].pop("order") == sorted(urllib.parse.unquote_plus(x.split("=")[0]) for x in value["body"]["text"].split("&"))
    if kind == "jira" and "labels" in value["body"]["json"].get("fields", ()):  # they are sorted: the group's own goes first
        value["body"]["json"]["fields"]["labels"].sort(key=lambda x: not x.startswith("ALERT{"))
    out = {}
    for path, leaf in leaves(value):
        if OPEN.match(path):
            out["(what was read as YAML)"] = ""
        else:
            out[path] = re.sub(r"[0-9a-f]{64}", "(sum)", leaf) if isinstance(leaf, str) else leaf
    return out


def substituted(text, values):
    for name, harmless in HARMLESS.items():
        text = text.replace(harmless, values[name])
    return text


def cut_or_equal(got, want):
    """A service's limit may have taken the end."""
    units = len(got.encode("utf-16-le", "surrogatepass")) // 2  # as some services count
    return got == want or (got.endswith("…") and want.startswith(got[:-1]) and units >= 99)


def same_html(got, want, values):
    """The tags of the harmless one, and its text with the hostile values in their places; NUL is none of HTML's characters."""
    a, b = Tags(got), Tags(want)
    expected = "".join(lines(substituted(t, values)) for t in b.text).replace("\0", "\ufffd")
    return a.shape == b.shape and cut_or_equal(lines("".join(a.text)), expected)


def shortened(values: dict[str, str], size: int) -> dict[str, str]:
    """As in a message that would be too large otherwise."""
    def cut(v: str) -> str:
        return v if len(v.encode()) <= size else v.encode()[:size - 3].decode(errors="ignore") + "…"
    return {n: cut(v) for n, v in values.items()}


def agrees(kind, variant, path, got, want, values):
    """Whether a member is what the harmless one is with the hostile values in it."""
    if type(got) is not type(want):
        return False
    if not isinstance(want, str) or OF_THEIR_OWN.search(path):
        return isinstance(want, str) or got == want
    if is_html(kind, variant, path.split("]")[-1] if path.startswith(".parts") else path):
        return same_html(got, want, values) or (got.endswith("…") and kind in ("pushover", "telegram"))
    expected = substituted(want, values)
    if kind == "email" and path.startswith(".header."):  # white space at its ends is none of a header's value
        return got.strip() in (header_text(expected).strip(), expected.strip())
    if path.startswith((".parts", ".body.form.Subject")):
        got, expected = lines(got), lines(expected)
    if path == ".body.form.Subject":
        expected = re.sub(r"[\x00-\x1f\x7f]", " ", substituted(want, values))
    if (kind, path) == ("pushover", ".query.message"):
        got, expected = got.strip(), expected.strip()  # its white space is cut off
    if path == ".body.json.fields.summary":  # it has one line
        expected = re.sub(r"[\x00-\x1f\x7f]", " ", expected)
    if path.startswith(".body.json.fields.labels"):  # they have no blanks
        expected = re.sub(r"[ \t-\r]", "_", expected)
    if path == ".body.form.Message" and len(got.encode()) > 1590:
        return expected.startswith(got)
    return cut_or_equal(got, expected)


# ---- the run ----

class Run:
    def __init__(self, folder):
        receivers.PADDING[0] = False
        self.changed = threading.Condition()
        kinds = {**receivers.KINDS, **receivers.RECENT}
        self.catchers = {(kind, v): receivers.Catcher(k, self.changed) for kind, k in kinds.items()
                         if not k.needs or receivers.module(k.needs) for v in k.variants}
        team = {"name": "team"}
        for (kind, v), c in self.catchers.items():
            team.setdefault(f"{kind}_configs", []).append(kinds[kind].variants[v](c.url))
        config = {"global": {"resolve_timeout": "1h"}, "receivers": [team],
                  "route": {"receiver": "team", "group_by": ["alertname"], "group_wait": "50ms", "group_interval": "1h",
                            "repeat_interval": "1h"}}
        (folder / "am.yml").write_text(json.dumps(config))
        self.edge = Edge(folder, "--web.external-url=http://alertmanager.example:9093", env={**os.environ, "HOME": str(folder)}).ready()
        self.why = receivers.left_out(EDGE)
        self.catchers = {x: c for x, c in self.catchers.items() if x[0] not in self.why}

    def count(self):
        return {x: len(c.came) for x, c in self.catchers.items()}

    def tell(self, body, each=None):
        """Posts an alert; waits for as many requests as `each` says, one of every entry at least; returns them."""
        before = self.count()
        status, answer = self.edge.ask("POST", "/api/v2/alerts", body)
        assert status == 200, answer
        end = time.monotonic() + 60
        with self.changed:
            while any(len(c.came) - before[x] < (each or {}).get(x, 1) for x, c in self.catchers.items()):
                assert self.changed.wait(end - time.monotonic()), \
                    ([x for x, c in self.catchers.items() if len(c.came) - before[x] < (each or {}).get(x, 1)], self.edge.log[-3000:])
        return {x: c.came[before[x]:] for x, c in self.catchers.items()}

    def metric_done(self, notifications):
        """Waits until so many notifications of each integration are over."""
        def over(kind):
            text = self.edge.ask("GET", "/metrics")[1]
            found = re.search(rf'^alertmanager_notification_latency_seconds_count\{{integration="{kind}"[^}}]*\}} (\d+)', text, re.M)
            return int(found[1]) >= notifications * sum(k == kind for k, _ in self.catchers)
        for kind in {k for k, _ in self.catchers}:
            wait_for(f"{notifications} notifications of {kind}", 60, lambda k=kind: over(k))


@pytest.fixture
def run(tmp_path):
    r = Run(tmp_path)
    yield r
    if r.edge.process.poll() is None:
        r.edge.end(signal.SIGKILL)
    for c in r.catchers.values():
        c.close()


def check(x, got, harmless, values, url, faults):
    if len(got) != len(harmless):
        faults.append(f"{x}: {len(got)} requests instead of {len(harmless)}")
        return
    for caught, before in zip(got, harmless):
        try:
            a = flat(x[0], caught, url)
        except (ValueError, AssertionError, KeyError) as e:
            faults.append(f"{x}: cannot be read: {e}: {caught[3][:300]}")
            continue
        if list(a) != list(before) and sorted(a) != sorted(before):
            faults.append(f"{x}: members {sorted(set(a) ^ set(before))} for {values}"[:800])
            continue
        for path, want in before.items():
            known = [values] + [shortened(values, n) for n in (4096, 1024, 256) if x[0] in ("msteams", "msteamsv2")]
            if not any(agrees(*x, path, a[path], want, v) for v in known):
                faults.append(f"{x} {path}:\n   got  {a[path]!r:.700}\n   want {substituted(want, values)!r:.700}")


def test_no_value_leaves_its_place(run):
    rng = random.Random(SEED)
    run.tell(alert({**HARMLESS, "alertname": "warm-up"}))  # tokens are asked for
    run.metric_done(1)
    before = run.count()
    run.tell(alert(HARMLESS))
    run.metric_done(2)
    harmless = {x: [flat(x[0], r, c.url) for r in c.came[before[x]:]] for x, c in run.catchers.items()}
    each = {x: len(v) for x, v in harmless.items()}
    values, faults, sent = hostile_values(rng), [], 0
    for i in range(0, VALUES, IN_EACH):
        encoded, arrives = {}, {}
        for name, v in zip(rng.sample(NAMES + ANNOTATIONS, IN_EACH), values[i:i + IN_EACH]):
            encoded[name], arrives[name] = as_bytes(rng, v)
        got = run.tell(alert(arrives, encoded), each)
        sent += sum(map(len, got.values()))
        for x, c in run.catchers.items():
            check(x, got[x], harmless[x], arrives, c.url, faults)
    assert run.edge.end() == 0, run.edge.log[-3000:]
    print(f"seed {SEED}: {VALUES} values in {VALUES // IN_EACH} notifications, {sent} requests of {len(run.catchers)} entries of "
          f"{len({k for k, _ in run.catchers})} integrations; left out: {run.why or 'none'}")
    assert not faults, f"{len(faults)} faults\n" + "\n".join(faults[:20])
