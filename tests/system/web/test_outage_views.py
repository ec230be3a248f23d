"""Compares what the web interface says about paging with the pages that the receivers get, during three kinds of outage.

The tests share one installation and run in order. Site lon1 is cut off and goes on standby. Then the global
node that pages for fra1 is killed. These are the statements, and the tests that check them:

  Status and escalation path   Who is paged next, who was paged, and whether an acknowledgement, snooze or silence stops the pages
  Dialogs and their results    Escalate, Add responder, Reassign and Resolve
  Digest                       The notice about an unreachable site, and Acknowledge all
  Banners, Sites and Status    Which sites and nodes are unreachable, and whether a site is on standby
"""
from __future__ import annotations

import json
import os
import re
import time
from collections.abc import Iterator
from typing import Any

import browser
import pytest
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, wait_for
from web_company import moment

PEOPLE = ("ann", "bob", "cem", "dora", "root")
NOTICE = "Site lon1 is unreachable, so its edges may still page, even after you respond here."
PROMISES = ("No one else will be paged", "No one is being paged", "No one is paged", "stops all pages")


def policy(name: str, *steps: tuple[str, str]) -> dict[str, Any]:
    return {"name": name, "steps": [{"notify": [{"user": user}], "delay": delay} for user, delay in steps]}


def webhook(name: str, **more: object) -> dict[str, Any]:
    return {"name": name, "webhook_configs": [{"url": f"@RECEIVER@/{name}", "send_resolved": False}], **more}


POLICIES = [policy("root", ("root", "1h")), policy("held", ("ann", "30s"), ("bob", "1h")), policy("quick", ("ann", "20s"), ("bob", "1h")),
            policy("storm", ("eve", "1h")), policy("office", ("cem", "1h"))]
DAY = time.strftime("%A", time.gmtime(time.time() + 3 * 86400)).lower()
HOURS_IN_THREE_DAYS = {"time_zone": "UTC", "time_intervals": [{"weekdays": [DAY]}]}
GLOBAL_YML = "globals: @GLOBALS@\n" + "".join(f"{key}: {json.dumps(value)}\n" for key, value in {
    "cluster": {"secret_file": "cluster.key"}, "silent_after": "20s",
    "receivers": [webhook("push", digest=False), webhook("bundle", digest=True)],
    "users": [*({"name": name, "notify": [{"receiver": "push"}]} for name in PEOPLE), {"name": "eve", "notify": [{"receiver": "bundle"}]}],
    "escalation_policies": POLICIES,
    "rules": [{"name": "held", "matchers": ['team="held"'], "on_site_silent": "hold"},
              {"name": "office", "matchers": ['team="office"'], "outside_support_hours": "wait"}],
    "teams": [{"name": "root", "escalation_policy": "root", "support_hours": HOURS_IN_THREE_DAYS},
              *({"name": p["name"], "parent": "root", "owns": [f'team="{p["name"]}"'], "escalation_policy": p["name"]}
                for p in POLICIES[1:])],
}.items())
FEDERATION_YML = f"""\
duty: {{heartbeat: 2s}}
receivers: {json.dumps([webhook("sms-1", digest=False), webhook("sms-2", digest=False), webhook("sms-bundle", digest=True)])}
standby:
  steps:
  - {{notify: [{{receiver: sms-1, user: ann}}], delay: 10s}}
  - {{notify: [{{receiver: sms-2, user: bob}}, {{receiver: sms-bundle, user: eve}}], delay: 1h}}
"""


class Outage:
    def __init__(self, folder: str, screen: browser.Browser) -> None:
        self.cluster = Cluster(folder, os.environ["PROGRAMS"], free_port_base(20), {"lon1": ["e1"], "fra1": ["e1"]}, ["g1", "g2"])
        self.receiver = Receiver(self.cluster.port("receiver"), self.cluster.path("pages.jsonl"))
        self.screen, self.node, self.loads = screen, "g2", 0

    def start(self) -> None:
        c = self.cluster
        c.federation_extra, c.edge_user = FEDERATION_YML, f"{USER}:{PASSWORD}"
        c.make_pki()
        c.write_configs(GLOBAL_YML, "route: {receiver: none}\nreceivers: [{name: none}]\n")
        c.write("lon1-e1.yml", c.federation_yml("lon1", "e1") + f"web_url: {c.url('lon1/e1')}\n")
        c.start_all()
        for site in c.sites:
            wait_for(f"paging duty for {site}", 120, lambda site=site: c.duty_holder(site))
        self.node = "g2" if c.duty_holder("fra1") == "g1" else "g1"  # The node that will survive.

    def fire(self, site: str, team: str, *names: str) -> None:
        alerts = [{"labels": {"alertname": name, "severity": "critical", "team": team}, "endsAt": moment(3600)} for name in names]
        assert self.cluster.post_alerts(site, "e1", alerts) == 200

    def pages(self, name: str) -> list[tuple[str, str]]:
        """Returns the recipient and the link of each page for the alert. The recipient is a user, or the receiver of an edge."""
        return [(p["body"]["tocsin"]["target"].split("/")[0] if p["path"] == "/push" else p["path"][1:], p["body"]["tocsin"]["url"])
                for p in self.receiver.pages() if p["body"]["commonLabels"].get("alertname") == name and "bundle" not in p["path"]]

    def paged(self, name: str) -> list[str]:
        """Omits repeated pages, which a failover can cause."""
        return list(dict.fromkeys(user for user, _ in self.pages(name)))

    def until_paged(self, name: str, user: str) -> str:
        """Returns the link in the page."""
        return wait_for(f"a page to {user} for {name}", 120, lambda: dict(self.pages(name)).get(user))

    def open(self, url: str, login: bool = False) -> None:
        """Loads the document again, as a reload does."""
        if login:
            self.screen.log_in(USER, PASSWORD)
        else:
            self.screen.cdp("Network.setExtraHTTPHeaders", headers={})
        self.loads += 1
        self.screen.open(url.replace("/#/", f"/?{self.loads}#/"))

    def follow(self, link: str) -> None:
        """Opens a global node's link at the surviving node, as a load balancer would."""
        self.open(f"{self.cluster.url(self.node)}/#/{link.split('#/')[1]}")

    def view(self, address: str) -> None:
        self.open(f"{self.cluster.url(self.node)}/#/{address}", login=True)

    def incident(self, name: str) -> str:
        return wait_for(name, 60, lambda: next((i["id"] for i in self.cluster.incidents(self.node) if i["title"] == name), ""))

    def show(self, name: str) -> str:
        incident = self.incident(name)
        self.view(f"incidents/{incident}")
        self.screen.until("You are responding as")
        return incident

    def text(self, selector: str) -> str:
        return self.screen.run("return document.querySelector(arguments[0])?.innerText ?? ''", selector)

    def until(self, selector: str, pattern: str) -> re.Match[str]:
        """Refreshes the view until the element's text matches."""
        def found() -> re.Match[str] | None:
            return re.search(pattern, self.text(selector)) or self.screen.run("dispatchEvent(new Event('refreshview'))") and None
        try:
            return wait_for(pattern, 120, found, every=0.5)
        except TimeoutError as e:
            raise AssertionError(f"no {pattern!r} in {selector} of:\n{self.screen.text()}") from e

    def choose(self, action: str, user: str) -> str:
        """Submits the dialog for a user, and returns the dialog's text."""
        self.screen.click(f"#{action}")
        self.screen.click("#kind-user")
        wait_for("the names", 60, lambda: user in self.text("#target"))
        self.screen.click(f"#target option[value='{user}']")
        text = self.text("dialog[open]")
        self.screen.click("#dialog-submit")
        return text

    def assert_no_promise(self) -> None:
        assert [promise for promise in PROMISES if promise in self.screen.text()] == []

    def assert_notice(self) -> None:
        assert NOTICE in self.until("#outage", ".+").string
        links = self.screen.run("return [...document.querySelectorAll('#outage a')].map(a => a.href)")
        assert links == [f"{self.cluster.url('lon1/e1')}/#/incidents"]
        self.assert_no_promise()


@pytest.fixture(scope="module")
def o(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Outage]:
    if browser.missing:
        pytest.skip(browser.missing)
    screen = browser.Browser(str(tmp_path_factory.mktemp("browser")), 1280, 800)
    made = Outage(str(tmp_path_factory.mktemp("outage")), screen)
    try:
        screen.cdp("Network.enable")
        made.start()
        yield made
    finally:
        screen.close()
        made.cluster.stop()
        made.receiver.close()


def digest_link(o: Outage, receiver: str) -> str:
    def links() -> list[str]:
        return [url for p in o.receiver.pages() if p["path"] == f"/{receiver}" and "/digests/" in (url := p["body"]["tocsin"]["url"])]
    return wait_for("a digest", 180, links)[0]


def test_sites_reports_the_lost_contact_before_the_site_is_silent(o: Outage) -> None:
    o.fire("lon1", "held", "Acked", "Silenced", "Resolved", "Shared", "Unanswered", "AckedAtEdge", "Snoozed")
    o.fire("lon1", "office", "Waiting")
    o.fire("lon1", "storm", *(f"Storm{n}" for n in range(8)))
    o.fire("lon1", "quick", "Continuing")
    for name in ("Acked", "Silenced", "Resolved", "Shared", "Unanswered", "AckedAtEdge", "Snoozed", "Continuing"):
        o.until_paged(name, "ann")
    o.incident("Waiting")
    o.cluster.cut("lon1")
    o.view("sites")
    # The state before silent_after is too short for a busy machine to observe, so the badge is also rendered from a fixed response.
    badges = o.screen.run_async("""const { healthBadge } = await import("./web/sites.js");
        const site = (state, reachable) => ({ state, reachable,
            streams: [{ live: state === "live", reachable, last_seen_ms_ago: 40100 }] });
        return [site("live", false), site("silent", true)].map(s => healthBadge(s).textContent);""")
    assert badges == ["No contact for 40 s", "Reachable from another node"]
    o.until(".sites", r"lon1\s+(No contact for \d+ s|Unreachable)[\s\S]*Unknown\. If standby is configured[\s\S]*fra1\s+Reachable")
    o.until("#node-state", "Site lon1 is unreachable.*its edges may page on standby")


def test_an_acknowledgement_through_a_link_does_not_promise_that_paging_stops(o: Outage) -> None:
    link = o.until_paged("Acked", "ann")
    o.follow(link)
    o.assert_notice()
    o.screen.click("#ack")
    o.until("#outcome", "saved but has not reached .*so another page may still be sent")
    o.follow(link)
    o.until("#status", r"^Acknowledged by ann\. The global tier will page no one else\.$")
    o.assert_notice()
    assert "No contact with lon1" in o.text("#path")


def test_a_silence_and_a_resolve_do_not_promise_that_paging_stops(o: Outage) -> None:
    silence = {"matchers": [{"name": "alertname", "value": "Silenced", "isRegex": False}], "startsAt": moment(0), "endsAt": moment(3600),
               "createdBy": USER, "comment": "Maintenance"}
    assert o.cluster.ask(o.node, "/api/v2/silences", silence)[0] in (200, 202)
    o.show("Silenced")
    o.until("#status", "The global tier is paging no one because this incident is silenced")
    o.assert_notice()
    o.show("Resolved")
    o.screen.click("#resolve")
    o.until("#status", "^Resolved")
    o.assert_notice()
    o.fire("fra1", "held", "Shared")  # Resolving asks for confirmation only if an alert is firing at a reachable site.
    o.show("Shared")
    o.until(".incident-facts", "fra1")
    o.screen.click("#resolve")
    o.screen.until("Resolving stops the global tier's pages, but the edges of lon1 may still page.")
    o.screen.click("#dialog-submit")
    o.until("#status", "^Resolved")
    o.assert_notice()


def test_the_edge_pages_for_the_incidents_that_were_answered_at_the_global_tier(o: Outage) -> None:
    for name in ("Acked", "Silenced", "Resolved", "Shared"):
        wait_for(f"a standby page for {name}", 120, lambda name=name: any(user.startswith("sms") for user in o.paged(name)))


def test_a_snooze_and_support_hours_do_not_promise_that_no_one_is_paged(o: Outage) -> None:
    o.show("Snoozed")
    o.screen.click("#snooze")
    o.screen.click("#dialog-submit")
    o.until("#status", r"^Acknowledged by demo\. Paging resumes in (59 min|1 h)")
    o.assert_notice()
    o.show("Waiting")
    o.until("#status", r"^Waiting for support hours\. Pages cem in")
    o.assert_notice()
    o.until_paged("Snoozed", "sms-2")
    assert o.paged("Snoozed") == ["ann", "sms-1", "sms-2"]
    assert o.paged("Waiting") == []  # The edge learned about the support hours before the partition.


def test_escalation_continues_or_pauses_as_announced(o: Outage) -> None:
    o.follow(o.until_paged("Continuing", "bob"))
    o.until("#status", "^Escalates to root in .* or later, unless acknowledged")
    o.until("#path", "Paged: bob via push")
    assert re.findall(r"Paged: (\w+)", o.text("#path")) == [user for user in o.paged("Continuing") if user in PEOPLE] == ["ann", "bob"]
    o.until("#path", r"Waiting for the site\s+.*the root team's policy has already run once")
    o.show("Unanswered")
    o.until("#status", "^Not escalating: escalation is paused because the site is unreachable")
    o.assert_notice()
    assert "bob" not in o.paged("Unanswered")


def test_standby_names_the_users_that_it_pages(o: Outage) -> None:
    o.fire("lon1", "held", "New")
    o.open(o.until_paged("New", "sms-1"))
    o.until("#path", "Paged: ann via sms-1")
    assert o.text("#status").startswith("Escalates to bob, eve in") or "Paged: bob" in o.text("#path")
    o.until_paged("New", "sms-2")
    o.until("#status", r"^Escalates to ann in (59 min|1 h)")
    o.until("#path", "Paged: bob")
    assert re.findall(r"Paged: (\w+) via (sms-\d)", o.text("#path")) == [("ann", "sms-1"), ("bob", "sms-2")]
    assert o.paged("New") == ["sms-1", "sms-2"]


def test_an_acknowledgement_on_standby_does_not_speak_for_the_global_tier(o: Outage) -> None:
    o.open(o.until_paged("AckedAtEdge", "sms-2"))
    o.until("#outage", "the global tier may still page, even after you respond here")
    o.screen.click("#ack")
    o.until("#status", r"^Acknowledged by bob\. (This edge will page no one else|The acknowledgement times out)")
    o.assert_no_promise()
    o.show("AckedAtEdge")
    o.screen.click("#escalate")
    o.screen.until("This will page bob.")
    o.screen.click("#dialog-submit")
    o.until_paged("AckedAtEdge", "bob")


def assert_dialogs_page(o: Outage, name: str) -> None:
    o.show(name)
    assert "The responder is paged" in o.choose("responders", "cem")
    o.until_paged(name, "cem")
    o.until("#path", "Paged: cem via push")
    assert "pages the new team or user" in o.choose("reassign", "dora")
    o.until_paged(name, "dora")
    o.until("#path", "Paged: dora via push")


def test_dialogs_page_whom_they_name_while_the_site_is_cut_off(o: Outage) -> None:
    assert_dialogs_page(o, "Unanswered")


def test_a_new_incident_pages_the_chosen_team_while_the_site_is_cut_off(o: Outage) -> None:
    o.view("incidents")
    o.screen.until("New incident")
    o.screen.run_async('(await import("./web/incident_create.js")).createIncidentDialog("held")')
    o.until("dialog[open]", r"held[\s\S]*A team is paged according to its escalation policy")
    o.screen.type("#new-title", "ByHand")
    o.screen.click("#dialog-submit")
    o.until("#path", "Paged: ann via push")
    manual = [p["body"]["tocsin"]["target"] for p in o.receiver.pages() if "ByHand" in json.dumps(p["body"])]
    assert manual[0] == "ann/push"


def test_a_digest_and_the_cli_name_the_unreachable_site(o: Outage) -> None:
    link = digest_link(o, "bundle")
    o.follow(link)
    o.assert_notice()
    o.screen.click("#ack")
    o.screen.until("so another page may still be sent")
    o.follow(link)
    o.screen.until("None of them are unacknowledged")
    o.assert_notice()
    url = f"--global.url={o.cluster.global_url(o.node, credentials=True)}"
    for command, address in (("digest", link), ("incidents", o.until_paged("Acked", "ann"))):
        shown = o.cluster.tocsinctl(command, "show", re.split("[/?]", address.split("#/")[1])[1], url).stdout
        assert NOTICE in " ".join(shown.split()) and o.cluster.url("lon1/e1") in shown and "stopped the escalation" not in shown


def test_the_announced_step_is_paged_after_the_paging_node_is_killed(o: Outage) -> None:
    o.fire("fra1", "quick", "Stopped")
    o.until_paged("Stopped", "ann")
    assert o.cluster.ask(o.node, f"/api/v1/incidents/{o.incident('Stopped')}/ack", {})[0] in (200, 202)
    o.fire("fra1", "quick", "Escalating")
    o.follow(o.until_paged("Escalating", "ann"))
    o.until("#path", "Paged: ann via push")
    o.cluster.kill("g1" if o.node == "g2" else "g2")
    status = o.until("#status", "^Escalates to (bob|root) in").string
    assert "to bob" in status or "bob" in o.paged("Escalating")
    o.until_paged("Escalating", "bob")
    o.until("#status", "^Escalates to root in")
    o.until("#path", "Paged: bob via push")
    assert re.findall(r"Paged: (\w+)", o.text("#path")) == o.paged("Escalating") == ["ann", "bob"]
    assert o.text("#outage") == ""


def test_an_acknowledgement_keeps_its_promise_after_the_paging_node_is_killed(o: Outage) -> None:
    o.show("Stopped")
    o.until("#status", r"^Acknowledged by demo\. No one else will be paged\.$")
    assert o.paged("Stopped") == ["ann"]  # Its second step was due before that of Escalating.
    o.screen.click("#escalate")
    o.screen.until("This will page bob.")
    o.screen.click("#dialog-submit")
    o.until_paged("Stopped", "bob")
    assert_dialogs_page(o, "Stopped")


def test_status_lists_the_killed_node_as_down(o: Outage) -> None:
    o.view("status")
    o.until("main", rf"{'g1' if o.node == 'g2' else 'g2'}\s+(\S+\s+)?Down")
    assert "has no peers" not in o.screen.text() and not re.search(r"Cluster\W+ready", o.screen.text(), re.IGNORECASE)


def test_a_digest_on_standby_does_not_speak_for_the_global_tier(o: Outage) -> None:
    o.open(digest_link(o, "sms-bundle"))
    o.until("#outage", "the global tier may still page, even after you respond here")


def test_the_notice_disappears_when_the_site_reconnects(o: Outage) -> None:
    assert [user for name in ("Acked", "Silenced", "Resolved") for user in o.paged(name) if user in PEOPLE] == ["ann"] * 3
    o.cluster.heal("lon1")
    incident = o.show("Acked")
    o.until("#status", r"^Acknowledged by ann\. No one else will be paged\.$")
    assert o.text("#outage") == ""
    o.until("#path", "Paged: bob via sms-2")
    assert o.cluster.ask(o.node, f"/api/v1/incidents/{incident}/resolve", {"force": True})[0] == 200
    o.until("#status", "^Resolved")
    assert "resolved by" not in o.screen.run("return document.body.textContent")
