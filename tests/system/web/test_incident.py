"""Tests the view of one incident in Chromium, on a phone with a page link and on a desktop with a login."""
from __future__ import annotations

import re
from typing import Any

import pytest
from browser import Browser
from cluster import PASSWORD, wait_for
from web_company import VIEWER, alert, moment
from web_world import World

HOSTILE = "<img src=x onerror=\"document.title='hit'\"><script>document.title='hit'</script>\u202e"
RENDER_TIMELINE = """
const [entries, done] = arguments, at = new Date().toISOString();
const rendered = m => m.timeline(entries.map(e => ({at, ...e}))).children;
import("/web/incident_timeline.js").then(m => done([...rendered(m)].map(li => [li.className, li.querySelector("div").textContent])));
"""


def critical(name: str, instance: str, team: str, **labels: str) -> dict[str, Any]:
    return alert(name, instance, "critical", team, 1, f"97% full {HOSTILE}", service="blob", **labels)


def resize(screen: Browser, width: int, height: int) -> None:
    screen.cdp("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=width < 500)


def show(world: World, screen: Browser, title: str, user: str) -> str:
    """Opens the incident as the user, and returns the path of its API."""
    incident = wait_for(title, 60, lambda: world.incident(title))
    resize(screen, 1280, 800)
    screen.open("about:blank")
    screen.log_in(user, PASSWORD)
    screen.open(f"{world.cluster.url('g1')}/#/incidents/{incident}")
    screen.until(f"You are responding as {user}.")
    return f"/api/v1/incidents/{incident}"


def texts(screen: Browser, selector: str) -> list[str]:
    return screen.run("return [...document.querySelectorAll(arguments[0])].map(e => e.textContent)", selector)


def until_result(screen: Browser, text: str) -> None:
    screen.until(text)
    wait_for("the result to have the focus", 20, lambda: screen.run("return document.activeElement.id") == "outcome")


def refresh(screen: Browser) -> None:
    screen.run("dispatchEvent(new Event('refreshview'))")


def choose(screen: Browser, kind: str, name: str) -> None:
    screen.click(f"#kind-{kind}")
    wait_for("the names", 20, lambda: name in texts(screen, "#target option"))
    screen.click(f"#target option[value='{name}']")
    screen.click("#dialog-submit")


def test_a_page_link_on_a_phone(world: World, screen: Browser) -> None:
    world.fire("fra1", [critical("DiskFull", "blob1", "storage")])
    link = world.link("DiskFull")
    screen.open(link)
    resize(screen, 360, 640)
    screen.until("You are responding as alice, using the link from your page")
    assert screen.until("Paged: alice via push").count("Resolve") == 0
    assert texts(screen, "#badges .badge") == ["Triggered", "critical", "high urgency"]
    box = screen.run("return document.getElementById('ack').getBoundingClientRect()")
    assert box["bottom"] <= 640 and box["width"] > 280 and box["height"] >= 56
    assert screen.run("return document.documentElement.scrollWidth <= innerWidth")

    screen.click("#add")
    assert "Enter a note" in screen.run("return document.getElementById('note').validationMessage")
    screen.type("#note", "on it\n")
    until_result(screen, "Incident acknowledged.")
    assert "Affected site: fra1\n" in screen.until("Acknowledged by alice: on it (via link)")
    screen.type("#note", "the disk is new\n")
    screen.until("Note added by alice: the disk is new (via link)")

    screen.click("#snooze")
    screen.click("#snooze-until")
    screen.run("document.getElementById('snooze-end').value = arguments[0]", moment(30 * 86400)[:16])
    screen.click("#dialog-submit")
    screen.until("the snooze is too long (maximum 7 days)")
    screen.run("document.getElementById('snooze-end').value = arguments[0]", moment(2 * 86400)[:16])
    screen.click("#dialog-submit")
    until_result(screen, "Snoozed by alice until")
    assert "or until the incident resolves" in screen.text()
    screen.click("#snooze")
    screen.click("#snooze-4h")
    screen.click("#dialog-submit")
    screen.until("Paging resumes in 3 h 59 min")
    incident = world.ask(f"/api/v1/incidents/{world.incident('DiskFull')}")
    assert incident["escalation"]["steps"][0]["at"][:16] == incident["snoozed_until"][:16]

    screen.click("#escalate")
    screen.until("This will page bob.")
    screen.click("#dialog-submit")
    until_result(screen, "Incident escalated.")
    wait_for("the page to bob", 60, lambda: world.ask(f"/api/v1/incidents/{incident['id']}")["notified"].get("bob/push"))

    screen.open(link[:-1])
    screen.until("link is incomplete")
    screen.click("#login")
    screen.until("Log in to tocsin")
    assert screen.run("return location.href") == link.split("?")[0].replace("/#/", "/?full#/")


def test_the_view_matches_the_api(world: World, screen: Browser) -> None:
    unsafe = critical("LinkDown", "sw3", "network", where=HOSTILE)
    unsafe["annotations"] |= {"runbook_url": "javascript:document.title='hit'", "graph": "https://graphs.example/1"}
    world.fire("fra1", [critical("LinkDown", f"sw{n}", "network") for n in (1, 2)])
    world.fire("ams1", [unsafe])
    path = f"/api/v1/incidents/{world.until_paged('LinkDown')}"
    wait_for("both edges of both sites", 60, lambda: len(world.ask(path)["members"]) == 6)
    show(world, screen, "LinkDown", "carol")
    assert f"97% full {HOSTILE}" in screen.until("Firing alerts (3)")
    assert re.findall(r"sw\d", texts(screen, ".incident-head .subject")[0]).count("sw1") == 1  # Both edges report it.
    assert texts(screen, ".alert-site") == [" ams1 1 alert", " fra1 2 alerts"]
    assert screen.run("return document.querySelectorAll('main img, main script').length") == 0
    links = screen.run("return [...document.querySelectorAll('main a')].map(a => a.href)")
    assert {url for url in links if not url.startswith(world.cluster.url("g1"))} == {
        "https://runbooks.example/LinkDown", "https://graphs.example/1", unsafe["generatorURL"]}
    assert screen.run("return document.title").startswith("● LinkDown")

    screen.until("Escalates to daan in")
    steps = world.ask(path)["escalation"]["steps"]
    assert [(s["team"], s["round"], s["step"], s["pages"][0]["user"]) for s in steps] == [
        ("network", 1, 2, "daan"), ("network", 1, 3, "hugo"), ("network", 2, 1, "carol"), ("network", 2, 2, "daan"),
        ("network", 2, 3, "hugo"), ("root", 1, 1, "sam"), ("root", 1, 2, "rita")]
    assert texts(screen, "#path .next .person") == ["daan", "hugo", "carol", "sam", "rita", "maya"]
    shown = screen.run("return [...document.querySelectorAll('#path .next time')].map(e => e.dateTime.slice(0, 16))")
    assert shown == [s["at"][:16] for s in steps[:4] + steps[5:]]
    assert all(text in screen.text() for text in ("2 more steps for daan, hugo", "Fallback to team root", "Repeats until acknowledged"))


def test_every_action_with_a_login(world: World, screen: Browser) -> None:
    gateway = critical("GatewayDown", "gw1", "compute")
    world.fire("fra1", [gateway])
    world.until_paged("GatewayDown")
    path = show(world, screen, "GatewayDown", "alice")
    screen.type("#note", "on it")
    screen.click("#ack")
    screen.until("Acknowledged by alice: on it")
    assert world.ask(path)["acked_by"] == "alice"
    screen.click("#unack")
    screen.until("unless acknowledged")

    screen.click("#responders")
    choose(screen, "schedule", "payments")
    until_result(screen, "Schedule payments, added by alice")
    assert [(r["whom"], r["name"]) for r in world.ask(path)["responders"]] == [("schedule", "payments")]
    screen.click("#reassign")
    wait_for("all teams", 20, lambda: texts(screen, "#target option")[1:] == sorted(t["name"] for t in world.ask("/api/v1/teams")["teams"]))
    choose(screen, "team", "infrastructure")
    until_result(screen, "Incident reassigned.")
    assert world.ask(path)["team"] == "infrastructure"

    screen.click("#resolve")
    screen.until("An alert is still firing in fra1. Resolve anyway?")
    screen.click("#dialog-close")
    assert world.ask(path)["state"] == "triggered"
    screen.click("#resolve")
    screen.until("Resolve anyway?")
    screen.click("#dialog-submit")
    until_result(screen, "Incident resolved.")
    assert re.search(r"Resolved \d+ \w+ ago\.", screen.text()) and "escalation" not in world.ask(path)
    screen.click(".panel-head a")
    screen.until("Acknowledged by alice: on it")


@pytest.mark.parametrize(("title", "action", "user"), [("BackupTooOld", "escalate", "mei"),
                                                       pytest.param("CertificateExpiring", "responders", "ren", marks=pytest.mark.long)])
def test_a_request_raises_the_urgency(world: World, screen: Browser, title: str, action: str, user: str) -> None:
    world.fire("fra1", [critical(title, "index1", "search")])
    world.until_paged(title)
    path = show(world, screen, title, "haruto")
    assert "low urgency" in texts(screen, "#badges .badge")

    screen.click(f"#{action}")
    screen.click("dialog option[value=high]")
    if action == "escalate":
        screen.click("#dialog-submit")
    else:
        choose(screen, "user", user)
    until_result(screen, f"Paging {user}.")
    screen.until("(urgency raised)")
    assert "high urgency" in texts(screen, "#badges .badge")
    wait_for("a high-urgency page", 20, lambda: world.ask(path)["notified"].get(f"{user}/push"))

    screen.click(f"#{action}")
    assert "Urgency" not in texts(screen, "dialog label")
    screen.click("#dialog-close")


def test_inhibition_silencing_and_roles(world: World, screen: Browser) -> None:
    world.fire("fra1", [critical("RackDown", "sw7", "product", rack="r7")])
    world.act("amara", "ack", "RackDown")
    world.fire("fra1", [critical("NodeNotReady", "k1", "databases", rack="r7")])
    wait_for("the inhibition", 60, lambda: (world.find("NodeNotReady") or {}).get("suppressed") == "inhibited")
    path = show(world, screen, "NodeNotReady", VIEWER)
    assert "Inhibited by 1 incident" in screen.until("No one is paged while the incident is inhibited.")
    assert texts(screen, "#path .next .person") and not texts(screen, "#path .next time")
    assert not texts(screen, "#response button:not([aria-disabled])")
    screen.click("#resolve")
    screen.until(world.ask(path, user=VIEWER)["denied"]["resolve"][1:])
    screen.click("#dialog-close")
    screen.click("main a.name")
    screen.until("Inhibits 1 incident")

    assert sorted(world.ask(path, user="felix")["denied"]) == ["reassign", "resolve", "silence"]
    show(world, screen, "RackDown", "amara")
    screen.click("#silence")
    screen.until("This silence affects 1 alert")


def test_the_timeline_folds_repetitions_and_marks_failures(world: World, screen: Browser) -> None:
    screen.open(f"{world.cluster.url('g1')}/#/status")
    failed = {"what": "not delivered", "who": "ann/sms", "text": "busy"}
    rounds = [e for n in (1, 2, 3) for e in ({"what": "step", "text": f"policy p, round {n}, step 1"}, failed)]
    entries = [failed, {"what": "note", "who": "bob", "text": "hello"}, *rounds]
    rows = screen.ask("POST", "/execute/async", {"script": RENDER_TIMELINE, "args": [entries]})
    assert [(tone, text.split(" since ")[0]) for tone, text in rows] == [
        ("critical", "Page not delivered to ann via sms: busy 3 times"),
        ("neutral", "Escalation step started: policy p, round 3, step 1 3 times"),
        ("info", "Note added by bob: hello"), ("critical", "Page not delivered to ann via sms: busy")]
    late = "import('/web/incident.js').then(m => arguments[0](m.outcome('ack', {effective: false, node: 'g2'}).text))"
    message = screen.ask("POST", "/execute/async", {"script": late, "args": []})
    assert "has not reached all nodes yet" in message and "g2" in message


def test_the_view_follows_changes_while_a_note_is_typed(world: World, screen: Browser) -> None:
    fan = critical("FanFailed", "blob2", "security")
    world.fire("fra1", [fan])
    world.until_paged("FanFailed")
    path = show(world, screen, "FanFailed", "alice")
    screen.click("#ack")
    until_result(screen, "Incident acknowledged.")
    screen.type("#note", "half a sentence")
    world.act("tess", "unack", "FanFailed")
    refresh(screen)
    assert "Incident acknowledged." not in screen.until("unless acknowledged")
    assert texts(screen, "#ack") == ["Acknowledge"]

    world.fire("fra1", [{**fan, "endsAt": moment(-1)}])
    wait_for("the incident to resolve", 60, lambda: world.ask(path)["state"] == "resolved")
    refresh(screen)
    wait_for("the resolved state", 60, lambda: texts(screen, "#badges .badge")[0] == "Resolved")
    wait_for("the end of the gap, during which the page can be answered", 60, lambda: not world.ask(path).get("may_return"))
    refresh(screen)
    wait_for("the answers to disappear", 60, lambda: texts(screen, "#response button") == ["Add note"])
    assert screen.run("return document.activeElement.value") == "half a sentence"


def test_a_view_turns_gray_when_its_incident_is_not_found(world: World, screen: Browser) -> None:
    world.fire("fra1", [critical("QueueStuck", "mq1", "shop")])
    show(world, screen, "QueueStuck", "alice")
    screen.run("""const real = fetch;
        window.fetch = (url, ...more) => real(String(url).replace(/incidents.[0-9a-f]+/, "incidents/ffffffff"), ...more);""")
    refresh(screen)
    wait_for("the gray view", 60, lambda: texts(screen, "#unseen ~ main.old"))
    assert "not responding" not in screen.text()


def test_a_description_replaces_a_summary_that_repeats_the_title(world: World, screen: Browser) -> None:
    mail = alert("On battery (0a1b2c3d)", "mail", "critical", "compute", 1, "On battery")
    mail["annotations"]["description"] = "Device:\n\nups3 " + "x" * 400
    expected = ["Device: ups3 ".ljust(300, "x") + "…"]
    world.fire("fra1", [mail])
    screen.open("about:blank")
    screen.cdp("Network.setExtraHTTPHeaders", headers={})
    screen.open(world.link("On battery"))
    assert wait_for("the summary", 20, lambda: texts(screen, ".incident-head .lead")) == expected
    assert texts(screen, "h1") == [mail["labels"]["alertname"]]

    screen.log_in(VIEWER, PASSWORD)
    screen.open(f"{world.cluster.url('g1')}/?alerts#/alerts?filter=instance%3Dmail")
    assert wait_for("the alert", 20, lambda: texts(screen, ".headline")) == expected


def test_an_action_at_a_killed_node_reports_the_failure(world: World, screen: Browser) -> None:
    """This test must be the last one, because it leaves g1 stopped."""
    world.fire("fra1", [critical("PumpFailed", "pump1", "infrastructure")])
    world.until_paged("PumpFailed")
    show(world, screen, "PumpFailed", "alice")
    screen.type("#note", "on it")
    world.cluster.kill("g1")
    refresh(screen)
    screen.until("This node is not responding")
    screen.click("#ack")
    until_result(screen, "your action may not have been saved")
    assert screen.run("return document.getElementById('note').value") == "on it"
