"""The API, the link's view, the web interface and the CLI say what an incident is about, at a global node and on standby."""
import contextlib
import datetime
import html
import os
import pty
import re
import subprocess
import termios

import browser
import pytest
from cluster import request, wait_for
from link_world import SITE, LinkWorld

PATIENCE_S = 120
RUNBOOK = "https://wiki.example.org/pods?a=1&b=2"
GRAPH = "https://prometheus.example.org/graph?g0.expr=" + "x" * 900
TITLE, SUBJECT, DESCRIPTION = "PodCrashing (shop)", "cart-2, cart-1", "Pod shop/cart-2 prints <img src=x> and exits."
STARTED = datetime.datetime.now(datetime.UTC).isoformat()


def pod(name, alertname="PodCrashing", runbook=RUNBOOK, graph=GRAPH, **more):
    return {"labels": {"alertname": alertname, "severity": "critical", "service": "kube-state-metrics", "instance": "10.0.0.7:8080",
                       "namespace": "shop", "pod": name},
            "annotations": {"summary": "A pod keeps restarting.", "description": f"Pod shop/{name} prints <img src=x> and exits.",
                            "runbook": runbook.replace("//", "//ann:secret@")},
            "generatorURL": graph.replace("//", "//ann:secret@"), "startsAt": STARTED, "endsAt": "2100-01-01T00:00:00Z", **more}


class Tier:
    def __init__(self, world, on_standby):
        self.world, self.url = world, world.url(f"{SITE}/e1" if on_standby else "g1")
        if on_standby:
            self.post(pod("first", "Earlier"))
            earlier = wait_for("the first incident", PATIENCE_S, lambda: world.incidents("g1"))[0]["id"]
            # The edge confirms an acknowledgement after a poll, whose response also has the key for the edge's own links.
            wait_for("a confirmation", PATIENCE_S, lambda: world.ask("g1", f"/api/v1/incidents/{earlier}/ack", {})[0] == 200)
            self.post(pod("first", "Earlier", endsAt=datetime.datetime.now(datetime.UTC).isoformat()))
            world.kill("g1")
        self.post(pod("cart-1"))
        self.link = world.link("/standby" if on_standby else "/page", "?i=")
        self.call(f"/{self.search('PodCrashing')[0]['id']}/ack", {})
        self.post(pod("cart-2"))
        self.incident = self.wait_subject("PodCrashing", SUBJECT)  # The unacknowledged alert comes first.

    def post(self, *alerts):
        assert self.world.post_alerts(SITE, "e1", alerts) == 200

    def call(self, path, body=None):
        status, response = request(f"{self.url}/api/v1/incidents{path}", body, user=self.world.edge_user, timeout=PATIENCE_S)
        assert status in (200, 202), response
        return response

    def search(self, words):
        return self.call(f"?q={words}")["incidents"]

    def wait_subject(self, name, pattern):
        """Returns the incident's ID."""
        return wait_for(pattern, PATIENCE_S, lambda: [i["id"] for i in self.search(name) if re.fullmatch(pattern, i.get("subject", ""))])[0]

    def command(self, *args):
        return ["incidents", *args, "--global.url", self.url.replace("//", f"//{self.world.edge_user}@")]

    def on_terminal(self, *args):
        reader, terminal = pty.openpty()
        termios.tcsetwinsize(terminal, (50, 200))
        output = b""
        with subprocess.Popen([self.world.program("tocsinctl"), *self.command(*args)], stdout=terminal):
            os.close(terminal)
            with contextlib.suppress(OSError):  # Linux reports the end of the output as an error.
                while data := os.read(reader, 65536):
                    output += data
        os.close(reader)
        return output.decode()


@pytest.fixture(scope="module", params=[False, True], ids=["global", "standby"])
def tier(request, tmp_path_factory):
    world = LinkWorld(tmp_path_factory.mktemp("world"))
    world.federation_extra = world.federation_extra.replace("lease: 30s", "lease: 10s")
    with world:
        yield Tier(world, request.param)


@pytest.fixture(scope="module")
def phone(tmp_path_factory):
    if browser.missing:
        pytest.skip(browser.missing)
    with contextlib.closing(browser.Browser(str(tmp_path_factory.mktemp("browser")))) as screen:
        yield screen


def test_the_list_keeps_the_detail_and_searches_the_subject(tier):
    [incident] = tier.search("cart-2")
    assert (incident["detail"], incident["display_detail"]) == ("kube-state-metrics", "shop")
    assert not tier.search("10.0.0.7")


def test_the_view_of_the_link(tier):
    body = request(tier.link)[1]
    assert "<img" not in body and "secret" not in body
    for part in (f"<h1>{TITLE}</h1><div><b>{SUBJECT}</b>", DESCRIPTION, "<b>shop, cart-1</b>"):
        assert part in html.unescape(body)
    assert re.findall(r"href='(http[^']*)'>(\w+)", html.unescape(body)) == [(RUNBOOK, "Runbook"), (GRAPH, "Graph")]


def test_the_cli(tier):
    assert f"{TITLE}: {SUBJECT}" in tier.on_terminal("list")
    assert tier.world.tocsinctl(*tier.command("list", "--search=cart")).stdout.endswith(f"  {TITLE}: {SUBJECT}\n")
    shown = tier.on_terminal("show", tier.incident)
    assert {f"Description: {DESCRIPTION}", f"Runbook: {RUNBOOK}", f"Graph: {GRAPH}"} <= set(shown.splitlines())
    assert re.search(f"Subject +{SUBJECT}", shown)


def test_the_web_interface(tier, phone):
    phone.log_in(*tier.world.edge_user.split(":"))
    phone.open(f"{tier.url}/#/incidents")
    assert TITLE in phone.until(f"{SUBJECT} · A pod keeps restarting.")
    phone.open(f"{tier.url}/#/incidents/{tier.incident}")
    text = phone.until(DESCRIPTION)
    assert TITLE in text and SUBJECT in text and "shop, cart-1" in text and "secret" not in text
    assert set(phone.run("return [...document.querySelectorAll('main a[rel]')].map(a => a.href)")) == {RUNBOOK, GRAPH}
    assert phone.run("return document.documentElement.scrollWidth <= innerWidth && !document.querySelector('main img')")


def test_resolved_and_silenced_alerts_are_not_named(tier):
    silence = {"matchers": [{"name": "pod", "value": "planned", "isRegex": False}], "startsAt": STARTED,
               "endsAt": "2100-01-01T00:00:00Z", "createdBy": "ann", "comment": "maintenance"}
    assert request(tier.world.url(f"{SITE}/e1") + "/api/v2/silences", silence, user=tier.world.edge_user)[0] == 200
    tier.post(*(pod(name, "Mixed") for name in ("planned", "web-1", "web-2", "web-3")))
    tier.wait_subject("Mixed", r"web-\d, web-\d, web-\d")
    tier.post(pod("web-1", "Mixed", endsAt=datetime.datetime.now(datetime.UTC).isoformat()))
    tier.wait_subject("Mixed", "web-[23], web-[23]")


def test_only_small_incidents_are_counted_and_only_web_urls_are_links(tier):
    alerts = [pod(f"job-{n}", "Large", "javascript:alert(1)", "ftp://example.org/") for n in range(31)]
    tier.post(*alerts[:30])
    tier.wait_subject("Large", r"(job-\d+,? ){4}and 26 more")
    tier.post(alerts[30])
    details = tier.call("/" + tier.wait_subject("Large", r"(job-\d+,? ){4}and many more"))
    assert details["runbook_urls"] == [] and "graph_url" not in details
    assert {m["subject"] for m in details["members"]} == {f"shop, job-{n}" for n in range(31)}
