"""What people read when they are paged: at every kind of receiver the first 80 characters say whose it is, what is wrong and where; there
are links to the incident, the runbook and the graph; and what alerts say stays text."""
from __future__ import annotations

import os
import re
from pathlib import Path

import page_story
from cluster import USER
from page_story import DESCRIPTION, GRAPH, HOSTILE, RUNBOOK, Said

LOCK_SCREEN = 80
KINDS = ["discord", "email", "jira", "mattermost", "msteams", "msteamsv2", "opsgenie", "pagerduty", "pushover", "rocketchat", "slack",
         "sns", "telegram", "twilio", "victorops", "webex", "wechat"]
CHAT = ["discord", "email", "mattermost", "msteams", "msteamsv2", "pushover", "rocketchat", "slack", "sns", "telegram",
        "twilio", "webex", "wechat"]
ENDS = "2026-01-01T00:00:00Z"
# What a service would read in a text, and what must stand there instead.
ESCAPED = {"slack": "&lt;b&gt;/data&lt;/b&gt; &amp; \"more\" [free](http://evil.example/) &lt;!channel&gt;",
           "telegram": "&lt;b&gt;/data&lt;/b&gt; &amp; ", "email": "&lt;b&gt;/data&lt;/b&gt; &amp; ",
           "discord": r"\[free\](http://evil.example/) \<!channel\> \`x\`", "mattermost": r"\[free\](http://evil.example/)",
           "webex": r"\[free\](http://evil.example/)"}


def check_head(kind: str, said: Said, *words: str) -> None:
    head = f"{said.title}\n{said.text}"[:LOCK_SCREEN]
    assert all(w in head for w in words), f"{kind}: {head!r} lacks one of {words}"


def check_context(kind: str, said: Said) -> None:
    text = said.raw if kind == "telegram" else said.text
    for part in (DESCRIPTION, RUNBOOK, GRAPH):
        assert kind == "pagerduty" or (part in text) == (kind not in ("sns", "twilio")), (kind, part, text)


def raw_text(said: Said) -> str:
    return said.raw if isinstance(said.raw, str) else said.raw.get("text") or said.raw.get("description") or said.raw["markdown"]


def test_every_service_says_whose_what_and_where(tmp_path: Path) -> None:
    story = page_story.Story(str(tmp_path), os.environ["PROGRAMS"], KINDS)
    try:
        story.start()
        story.post("fra1", "DiskFull", HOSTILE)
        story.post("fra1", "Crowd", "x" * 900, 50)
        for kind, said in story.until_heard("first", "DiskFull", "^storage: ", KINDS).items():
            check_head(kind, said, "storage", "DiskFull", "fra1")
            check_context(kind, said)
            assert f"/#/incidents/{story.incident('DiskFull')}" in said.url + said.text, (kind, said)
            assert "critical" in said.text and re.search(r"Started:? \d|since\W", said.text), (kind, said)
            assert kind not in ESCAPED or ESCAPED[kind] in raw_text(said), (kind, said.raw)
        for kind, said in story.until_heard("first", "Crowd", "^storage: ", KINDS).items():
            assert kind == "pagerduty" or re.search(r"50 alerts: .* and \d+ more", said.text), (kind, said.text)
        for kind, said in story.until_heard("later", "DiskFull", "step 2", KINDS).items():
            check_head(kind, said, "storage, step 2: DiskFull", "fra1")

        story.acknowledge("DiskFull")
        for kind, said in story.until_heard("first", "DiskFull", f"Acknowledged by {USER}: ", CHAT).items():
            assert "please" in said.text, (kind, said.text)
        story.post("fra1", "DiskFull", HOSTILE, endsAt=ENDS)
        for kind, said in story.until_heard("later", "DiskFull", "^Resolved: ", CHAT).items():
            assert re.search(r"[Rr]esolved after \d|Duration\W+\d", said.text), (kind, said.text)

        story.cluster.cut("fra1")
        story.post("fra1", "NetDown", "No way out")
        for kind, said in story.until_heard("edge", "NetDown", "^storage: ", KINDS).items():
            check_head(kind, said, "storage", "NetDown", "fra1")
            check_context(kind, said)
            assert kind == "pagerduty" or "cannot reach a global node" in said.text, (kind, said.text)
            assert "/#/incidents/" in said.url + said.text, (kind, said)
    finally:
        story.close()
