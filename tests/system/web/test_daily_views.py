"""What an engineer and a team lead see every day: texts, calls, the link's view, Home, Reports and Alerts. The tests run in order."""
import os
import re
import urllib.request
from datetime import datetime
from zoneinfo import ZoneInfo

import browser
import phones
import pytest
import web_checks
import web_company as company
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, request, wait_for
from one_phone import as_yaml
from web_catalog import View, Visitor

TEAM, ZONE = "data-platform-streaming", "Asia/Kolkata"
ENGINEER, BACKUP, LEAD, OUTSIDER = "ann", "bob", "lena", "nico"


class World(Cluster):
    """The team's policy waits, and then pages the engineer, the backup and the lead. The edge has no logins."""

    def __init__(self, folder):
        super().__init__(folder, os.environ["PROGRAMS"], free_port_base(20), {"fra1": ["e1"]}, ["g1", "g2"])
        self.receiver = Receiver(self.port("receiver"), self.path("pages.jsonl"))
        self.phones = phones.Phones(lambda: self.url("g1"))
        self.federation_extra = company.FEDERATION_YML.replace("lease: 30s, heartbeat: 2s", "lease: 10s, heartbeat: 1s")

    def launch(self):
        number = phones.NUMBERS[ENGINEER]
        call = self.phones.receiver("call", number, "call")
        del call["twilio_configs"][0]["speech"]
        steps = [{"notify": [{"role": role}], "delay": "1h"} for role in ("primary", "secondary", "lead")]
        steps[0]["notify"].append({"receiver": "chat"})
        self.make_pki()
        self.write_configs("globals: @GLOBALS@\n" + as_yaml(
            cluster={"secret_file": "cluster.key"},
            access={"accounts": [USER], "grants": [{"role": "admin", "team": "root", "users": [USER]}]},
            receivers=[self.phones.receiver("sms", number, answer_url=self.url("g1") + "/api/v1/twilio"), call,
                       {"name": "hook", "webhook_configs": [{"url": "@RECEIVER@/hook"}]},
                       {"name": "chat", "request_configs": [
                           {"url": "@RECEIVER@/chat-text", "send_acknowledged": True,
                            "json": {"text": '{{ template "twilio.default.text" . }}'}}]}],
            users=[{"name": ENGINEER, "full_name": "Ann Richardson", "time_zone": ZONE, "contacts": {"phone": number},
                    "notify": [{"receiver": "sms"}]},
                   {"name": BACKUP, "notify": [{"receiver": "call"}]},
                   *({"name": name, "notify": [{"receiver": "hook"}]} for name in (LEAD, OUTSIDER))],
            teams=[{"name": "root", "escalation_policy": "root"},
                   {"name": "office", "parent": "root", "owns": ['team="office"'], "members": [OUTSIDER]},
                   {"name": TEAM, "parent": "root", "owns": [f'team="{TEAM}"'], "members": [ENGINEER, BACKUP, LEAD],
                    "roles": {"primary": ENGINEER, "secondary": BACKUP, "lead": LEAD}, "escalation_policy": "team"}],
            escalation_policies=[{"name": "root", "steps": [{"notify": [{"receiver": "hook"}], "delay": "1h"}]},
                                 {"name": "team", "steps": [{"wait": True, "delay": "1s"}, *steps]}]), company.ALERTMANAGER_YML)
        with open(self.path("web.yml"), "r+", encoding="utf-8") as f:
            hashed = f.read().split()[-1]
            f.writelines(f"  {name}: {hashed}\n" for name in (ENGINEER, BACKUP, LEAD, OUTSIDER))
        self.start_all()
        wait_for("paging duty", 120, lambda: self.duty_holder("fra1"))
        self.fire("DiskFull", TEAM)
        self.text()

    def fire(self, name, team, service="kafka", firing=True):
        alert = company.alert(name, "db1", "critical", team, 0, "The disk is 97% full", service=service)
        assert self.post_alerts("fra1", "e1", [alert if firing else alert | {"endsAt": company.moment(0)}]) == 200

    def text(self):
        return wait_for("the text", 120, lambda: self.phones.pages(ENGINEER, "sms"))[0]

    def api(self, user, path, body=None, node="g1"):
        return request(f"{self.url(node)}/api/v1/{path}", body, user=f"{user}:{PASSWORD}", timeout=60)

    def wait_for_state(self, title, state):
        wait_for(f"{title} to be {state}", 120, lambda: all(
            any((i["title"], i["state"]) == (title, state) and i["step"] >= 0 for i in self.incidents(node)) for node in self.globals))

    def close(self):
        self.stop()
        self.receiver.close()
        self.phones.close()


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    made = World(tmp_path_factory.mktemp("world"))
    try:
        made.launch()
        yield made
    finally:
        made.close()


@pytest.fixture(scope="module")
def show(world, tmp_path_factory):
    if browser.missing:
        pytest.skip(browser.missing)
    screen = browser.Browser(str(tmp_path_factory.mktemp("browser")), 1366, 768)
    visitor = Visitor(screen)
    screen.emulate(1366, 768)

    def visit(address, user, node="g1", clicks=()):
        visitor.visit(world.url(node), View("", address, clicks, node, user))
        return screen
    yield visit
    screen.close()


def texts(screen, selector):
    return screen.run("return [...document.querySelectorAll(arguments[0])].map(e => e.textContent)", selector)


def local(time, layout="%-d %b %H:%M %Z"):
    return datetime.fromisoformat(time).astimezone(ZoneInfo(ZONE)).strftime(layout)


def test_the_first_text_after_a_wait_has_whole_names_and_no_step(world):
    text = world.text().text
    assert text.startswith(f"{TEAM}: DiskFull (kafka) at fra1\n")
    assert not re.search("step|unacknowledged", text, re.IGNORECASE)


def test_a_test_call_speaks_plain_words(world):
    assert world.api(BACKUP, "test-page", {})[0] == 200
    (call,) = (sent["text"] for sent in world.phones.twilio.said() if sent["sid"].startswith("CA"))
    assert "Test page from tocsin. " in call and "FIRING" not in call


def test_home_shows_a_lead_the_state_of_the_team(show):
    screen = show("home", LEAD)
    assert texts(screen, "#on-call h2") == ["You are an escalation contact"]
    assert f"On call for {TEAM}: Ann Richardson" in texts(screen, "#on-call")[0]
    assert "DiskFull" in screen.until(f"Open in team {TEAM}") and "No open incidents" not in screen.text()
    assert web_checks.accessibility(screen) == []
    screen.click("#calendar")
    screen.until("Subscribe to shifts")
    assert f"calendar.ics?user={LEAD}&key=" in screen.run("return document.getElementById('calendar-url').value")


def test_home_lists_an_incident_once_for_the_engineer_who_is_paged_first(show):
    screen = show("home", ENGINEER)
    assert texts(screen, "#on-call h2") == ["You are on call"]
    assert len(texts(screen, ".incident-table tbody tr")) == 1


def test_a_follow_up_omits_the_id_of_the_reply(world):
    wait_for("the snooze", 120, lambda: "Snoozed until" in phones.reply(world.text(), "snooze 2h"), every=1)
    sent = wait_for("the follow-up", 120, lambda: re.findall(r"via text message[^)]*", str(list(world.receiver.rows))))
    assert set(sent) == {"via text message"}
    assert "Acknowledged by Ann Richardson: DiskFull" in str(list(world.receiver.rows))


def test_the_text_its_link_and_reports_use_the_users_zone_and_one_format(world, show):
    incident = world.api(ENGINEER, f"incidents/{world.text().id}")[1]
    assert f"Started {local(incident['opened_at'])}." in world.text().text
    with urllib.request.urlopen(world.url("g1") + "/?" + phones.link_of(world.text()).split("?")[1], timeout=60) as response:
        view = response.read().decode()
    assert f"Started<dd>{local(incident['opened_at'])}<" in view and f"Since {local(incident['members'][0]['starts_at'])}<" in view
    assert f"until {local(incident['snoozed_until'])}." in view and "<mark>Snoozed</mark>" in view and " UTC" not in view
    screen = show("reports", ENGINEER)
    until = screen.run("return new URL(document.getElementById('csv-summary').href).searchParams.get('until')")
    assert texts(screen, "#report-scope")[0].endswith(f" to {local(until, '%-d %b %Y %H:%M')} ({ZONE})")


def test_reports_open_on_the_own_team_and_rank_a_flapping_alert_first(world, show):
    def noisiest(node):
        return [(a["name"], a["incidents"], a["flaps"]) for a in world.api(OUTSIDER, "report?team=office", node=node)[1]["alerts"]]

    for service in ("printer", "scanner"):
        world.fire("PaperJam", "office", service)
    for firing in (True, False) * 4:
        world.fire("WifiDown", "office", firing=firing)
        world.wait_for_state("WifiDown", "triggered" if firing else "resolved")
    wait_for("the flaps", 120, lambda: noisiest("g1") == noisiest("g2") == [("WifiDown", 1, 3), ("PaperJam", 2, 0)], every=0.5)
    screen = show("reports", OUTSIDER)
    assert texts(screen, "#report-scope")[0].startswith("Team office ")
    assert texts(screen, "#report-alerts td")[:5] == ["WifiDown", "office", "4", "1", "3"]
    screen.click("#report-team option[value='']")
    assert "DiskFull" in screen.until("All teams, from")


def test_only_the_current_team_can_reassign_as_the_guide_says(world):
    path = f"incidents/{world.text().id}"
    assert world.api(OUTSIDER, f"{path}/reassign", {"team": "office"})[0] == 403
    assert world.api(OUTSIDER, f"{path}/ack", {})[0] in (200, 202)
    assert world.api(LEAD, f"{path}/reassign", {"team": "office"})[0] in (200, 202)


@pytest.mark.parametrize("node", ["g1", "fra1/e1"])
def test_twenty_alerts_fit_on_a_laptop(world, show, node):
    assert world.post_alerts("fra1", "e1", company.alerts("fra1") + company.alerts("ams1")) == 200
    screen = show("alerts", OUTSIDER, node)
    visible = """return [...document.querySelectorAll('.alert')].map(e => e.getBoundingClientRect())
        .filter(box => box.height >= 20 && box.bottom <= 768).length"""
    wait_for("20 alerts on the screen", 60, lambda: screen.run(visible) >= 20)
    assert web_checks.layout(screen, 1366) + web_checks.accessibility(screen) == []


def test_a_group_shows_shared_labels_once_and_stays_expanded(world, show):
    screen = show("alerts?filter=%7Bservice%3D%22blobstore%22%7D", OUTSIDER, "fra1/e1")
    assert 'team="storage"' not in screen.until("4 alerts") and "Delete old snapshots" not in screen.text()
    screen.click(".expand")
    assert screen.until("Delete old snapshots").count('team="storage"') == 1
    assert world.post_alerts("fra1", "e1", company.alerts("lis1")[:1]) == 200
    assert screen.until("blob1.lis1").count("Delete old snapshots") == 1


def test_an_edge_without_logins_says_how_to_acknowledge(world, show):
    world.cut("fra1")
    world.fire("Offline", "office")
    incident = wait_for("standby", 120, lambda: next(
        (i["id"] for i in request(world.url("fra1/e1") + "/api/v1/incidents")[1]["incidents"] if i["title"] == "Offline"), None), every=0.5)
    for address in ("incidents", f"incidents/{incident}"):
        show(address, OUTSIDER, "fra1/e1").until("use the link in your page")
