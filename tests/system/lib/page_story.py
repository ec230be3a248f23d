"""An incident as those see it who are paged for it: the real programs tell it to every kind of receiver, and what arrives is read as people
do: a title, a text and where a tap leads. `first` is told of the page, the acknowledgement and the end, `later` of the second step and what
follows it; `edge` is paged by a site's own edge when no global node can."""
from __future__ import annotations

import email
import email.policy
import functools
import html.parser
import json
import re
import urllib.parse
from collections.abc import Callable
from typing import Any, NamedTuple

import receivers
from cluster import Cluster, free_port_base, wait_for

SITES = {"ams1": ["e1"], "fra1": ["e1"]}
COMMENT = "I see to it, *please* sleep on"
HOSTILE = "97 % of <b>/data</b> & \"more\" [free](http://evil.example/) <!channel> `x` @here"
DESCRIPTION = "Writes will fail within the hour."
RUNBOOK = "https://wiki.example.org/disk-full"
GRAPH = "https://prometheus.example.org/graph?g0.expr=free"
ALERTMANAGER_YML = "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"
FEDERATION = """\
duty: {lease: 10s, heartbeat: 1s}
standby: {steps: [{notify: [{receiver: edge}], delay: 1h}]}
"""


class Said(NamedTuple):
    title: str
    text: str
    url: str  # behind a tap on the title or on a button; "": it stands in the text
    raw: Any  # as the service got it


class Linked(html.parser.HTMLParser):
    """What is seen of HTML, and where its links lead."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.seen, self.links, self.unseen = "", list[str](), 0
        self.feed(text)
        self.close()

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.unseen += tag in ("title", "style")
        self.seen += "\n" if tag in ("br", "p", "h1", "tr", "div") else ""
        self.links += [value or "" for name, value in attrs if name == "href"]

    def handle_endtag(self, tag: str) -> None:
        self.unseen -= tag in ("title", "style")

    def handle_data(self, data: str) -> None:
        self.seen += "" if self.unseen else data


def read_mail(body: bytes) -> Said:
    message = email.message_from_bytes(body, policy=email.policy.default)
    plain, marked = message.get_body(("plain",)), message.get_body(("html",))
    assert plain is not None and marked is not None, "a mail has both parts"
    links = Linked(marked.get_content()).links
    assert links[1:] in ([], [RUNBOOK, GRAPH]), f"unexpected links: {links}"
    return Said(message["Subject"], plain.get_content(), links[0], marked.get_content())


def in_card(v: dict[str, Any]) -> Said:
    title, text = (b["text"] for b in v["attachments"][0]["content"]["body"])
    return Said(title, text, "", v)


def in_attachment(a: dict[str, Any]) -> Said:
    fields = "".join(f"\n{f['title']}: {f['value']}" for f in a.get("fields", []))
    return Said(a["title"], a["text"] + fields, a["title_link"], a)


def read_form(text: str) -> dict[str, str]:
    return dict(urllib.parse.parse_qsl(text, keep_blank_values=True, strict_parsing=True))


def read_pushover(path: str) -> Said | None:
    form = read_form(path.partition("?")[2])
    return None if "message" not in form else Said(form["title"], form["message"], form["url"], form)


def read_telegram(v: dict[str, Any]) -> Said:
    marked = Linked(v["text"])
    title, _, text = marked.seen.partition("\n")
    return Said(title, text, marked.links[0], v["text"])


def lines(text: str, raw: Any) -> Said:
    title, _, rest = text.partition("\n")
    return Said(title, rest, "", raw)


# By kind, of a request's JSON; "" is told of by programs only.
READERS: dict[str, Callable[[dict[str, Any]], Said]] = {
    "discord": lambda v: Said(v["embeds"][0]["title"], v["embeds"][0]["description"], "", v["embeds"][0]),
    "jira": lambda v: Said(v["fields"]["summary"], v["fields"]["description"], "", v),
    "mattermost": lambda v: in_attachment(v["attachments"][0]),
    "msteams": lambda v: Said(v["title"], v["text"], "", v),
    "msteamsv2": in_card,
    "opsgenie": lambda v: Said(v["message"], v["description"], "", v),
    "pagerduty": lambda v: Said(v["payload"]["summary"], json.dumps(v["payload"]["custom_details"]), v["client_url"], v),
    "rocketchat": lambda v: in_attachment(v["attachments"][0]),
    "slack": lambda v: in_attachment(v["attachments"][0]),
    "telegram": read_telegram,
    "victorops": lambda v: Said(v["entity_display_name"], v["state_message"], "", v),
    "webex": lambda v: lines(v["markdown"].replace("**", ""), v),
    "wechat": lambda v: lines(v["text"]["content"], v),
}


def read(kind: str, caught: tuple[str, str, Any, bytes]) -> Said | None:
    """None: the request says nothing to people (a search, a token, a key that is closed)."""
    method, path, _, body = caught
    if method == "MAIL":
        return read_mail(body)
    if kind == "pushover":
        return read_pushover(path if "?" in path else "?" + body.decode())
    if kind == "sns":
        form = read_form(body.decode())
        return lines(form["Message"], form)
    if kind == "twilio":
        form = read_form(body.decode())
        return lines(form["Body"], form)
    try:
        return READERS[kind](json.loads(body))
    except (KeyError, TypeError, ValueError):
        return None


class Story:
    """One hierarchy with a receiver of every kind, and what each has heard."""

    def __init__(self, folder: str, programs: str, kinds: list[str]) -> None:
        table = receivers.KINDS | receivers.RECENT | receivers.OWN
        self.kinds = {name: table[name] for name in kinds}
        self.caught = {(who, name): receivers.Catcher(kind) for who in ("first", "later", "edge") for name, kind in self.kinds.items()}
        self.cluster = Cluster(folder, programs, free_port_base(20), SITES, ["g1"])
        self.cluster.federation_extra = f"{FEDERATION}receivers: {json.dumps([self.receiver('edge')])}\n"
        self.cluster.make_pki()
        self.cluster.write_configs(json.dumps(self.config()), ALERTMANAGER_YML)

    def receiver(self, who: str) -> dict[str, Any]:
        receiver: dict[str, Any] = {"name": who, "digest": False}  # The story needs a separate message for each incident.
        for name, kind in self.kinds.items():
            entry = next(iter(kind.variants.values()))(self.caught[who, name].url) | {"send_resolved": True}
            own = ("summary", "description")  # Jira's; the others have the default texts
            receiver[f"{name}_configs"] = [{key: value for key, value in entry.items() if key not in own}]
        return receiver

    def config(self) -> dict[str, Any]:
        steps = [{"notify": [{"role": "primary"}], "delay": "10s"}, {"notify": [{"role": "secondary"}], "delay": "1h"}]
        return {"reopen_window": "1s", "receivers": [self.receiver("first"), self.receiver("later")],
                "teams": [{"name": "root", "escalation_policy": "default", "roles": {"primary": "first", "secondary": "later"}},
                          {"name": "storage", "parent": "root", "owns": ['team="storage"'], "escalation_policy": "default"}],
                "escalation_policies": [{"name": "default", "steps": steps}]}

    def start(self) -> None:
        self.cluster.start_all()
        for site in SITES:
            wait_for(f"paging duty for {site}", 120, functools.partial(self.cluster.duty_holder, site))

    def post(self, site: str, name: str, summary: str, n: int = 1, **more: str) -> None:
        """So many alerts of that site, or their end."""
        labels = {"alertname": name, "severity": "critical", "team": "storage"}
        context = {"annotations": {"summary": summary, "description": DESCRIPTION, "runbook_url": RUNBOOK}, "generatorURL": GRAPH}
        alerts = [{"labels": {**labels, "instance": f"db{i + 1}"}, **context, **more} for i in range(n)]
        assert self.cluster.post_alerts(site, "e1", alerts) == 200

    def heard(self, who: str, kind: str, name: str) -> list[Said]:
        said = [read(kind, c) for c in list(self.caught[who, kind].came)]
        return [s for s in said if s is not None and name in s.title]

    def until_heard(self, who: str, name: str, words: str, kinds: list[str]) -> dict[str, Said]:
        """By kind, the message about that incident whose title matches."""
        def all_heard() -> dict[str, Said] | None:
            found = {kind: s for kind in kinds for s in self.heard(who, kind, name) if re.search(words, s.title)}
            return found if len(found) == len(kinds) else None
        try:
            return wait_for(f"{words!r} of {name}", 120, all_heard)
        except TimeoutError as e:
            titles = {kind: [s.title for s in self.heard(who, kind, name)] for kind in kinds}
            raise AssertionError(f"{e}: {titles}") from e

    def incident(self, name: str) -> str:
        return next(i["id"] for i in self.cluster.incidents("g1") if i["title"] == name)

    def acknowledge(self, name: str) -> None:
        path = f"/api/v1/incidents/{self.incident(name)}/ack"
        wait_for("the ack to hold", 60, lambda: self.cluster.ask("g1", path, {"comment": COMMENT})[0] == 200)

    def close(self) -> None:
        self.cluster.stop()
        for catcher in self.caught.values():
            catcher.close()
