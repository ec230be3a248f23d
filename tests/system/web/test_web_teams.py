"""The home, team, simulation and sites views, and their API. The tests share one installation and run in order."""
import json
import os
from pathlib import Path

import pytest
import web_company as company
from cluster import PASSWORD, USER, request, wait_for

long_only = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="runs only with TOCSIN_LONG=1")
STATES = ("triggered", "acknowledged")
HOSTILE = '<img src=x onerror="alert(1)">'


def show(world, screen, view, text, user="alice"):
    screen.log_in(user, PASSWORD)
    screen.open(f"{world.cluster.url('g1')}/#/{view}")
    screen.run("dispatchEvent(new Event('refreshview'))")
    return screen.until(text)


def texts(screen, selector):
    return screen.run("return [...document.querySelectorAll(arguments[0])].map(e => e.innerText.replace(/\\s+/g, ' ').trim())", selector)


def status(world, path):
    return world.cluster.ask("g1", path)[0]


def listed(world, query):
    """Counts with the incident list, which does not share its code with the counts that the views use."""
    return {state: world.ask(f"/api/v1/incidents?state={state}&{query}")["matching"] for state in STATES}


def count_badges(world, query):
    return [f"{n} {state}" for state, n in listed(world, query).items() if n]


def reconfigure(world, old, new, node="g1"):
    path = Path(world.cluster.path("global.yml"))
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new, 1))
    code, body = request(world.cluster.url(node) + "/-/reload", {}, user=f"{USER}:{PASSWORD}", timeout=120)
    assert code == 200, body


@pytest.fixture(scope="module", autouse=True)
def incidents(world):
    """DiskFull fires at both edges of two sites, but is one incident."""
    for site, name, team in (("fra1", "DiskFull", "storage"), ("ams1", "DiskFull", "storage"), ("fra1", "RaidDegraded", "storage"),
                             ("lon1", "LinkDown", "network")):
        world.fire(site, [company.alert(name, site, "critical", team, 1, "Summary")])
    world.act("alice", "ack", "RaidDegraded")
    world.until_paged("LinkDown")
    wait_for("both sites", 60, lambda: len((world.find("DiskFull") or {}).get("affected_sites", [])) == 2)
    world.cluster.cut("lon1")  # The site is unreachable by the time of the last tests.


def until_unreachable(world):
    wait_for("lon1 to be unreachable", 60, lambda: world.incident("TocsinSiteSilent"))


def test_the_team_api(world):
    tree = world.ask("/api/v1/team-tree")
    assert [t["name"] for t in tree["teams"]] == list(company.TEAMS) and tree["matching"] == 12
    primaries = {d["team"]: d["users"] for d in world.ask("/api/v1/oncall")["oncall"] if d["role"] == "primary"}
    assert {t["name"]: t["on_call"][0]["users"] for t in tree["teams"]} == primaries
    for query, names in (("below=product", ["shop", "payments", "search"]), ("below=shop", []), ("offset=11", ["security"]),
                         ("search=DATA", ["databases", "data-platform"])):
        assert [t["name"] for t in world.ask(f"/api/v1/team-tree?{query}")["teams"]] == names
    assert [status(world, f"/api/v1/{path}") for path in ("teams/none", "team-tree?below=none", "team-tree?offset=-1")] == [404, 404, 400]
    last_step = world.ask("/api/v1/teams/databases")["policy"]["steps"][-1]
    assert [(t["team"], t["users"]) for t in last_step["targets"]] == [("databases", ["sofia"]), ("infrastructure", ["ines"])]
    assert world.ask("/api/v1/teams/shop")["support_hours"]["periods"] == ["Monday to Friday, 09:00 to 17:00"]


def test_the_simulation_keeps_its_input_in_the_url(world, screen):
    show(world, screen, "teams/storage?tab=simulate", "Enter the labels")
    screen.type("#labels", ", broken\n")
    screen.until("Invalid label: broken")
    screen.act("#labels", "clear")
    labels = {"alertname": "BackupTooOld", "team": "network", "note": HOSTILE + ", a+b & c"}
    screen.run("document.getElementById('site').value = 'ams1'; document.getElementById('at').value = '2031-01-06T03:00'")
    screen.type("#labels", ", ".join(f"{name}={json.dumps(value)}" for name, value in labels.items()) + "\n")
    screen.until("belongs to network, not to storage")
    typed = screen.run("return document.getElementById('labels').value")
    screen.ask("POST", "/refresh")
    text = screen.until("not-urgent")
    assert screen.run("return ['labels', 'site', 'at'].map(id => document.getElementById(id).value)") == [typed, "ams1", "2031-01-06T03:00"]
    at = screen.run("return new Date('2031-01-06T03:00').toISOString()")
    expected = world.ask("/api/v1/simulate", {"labels": labels, "site": "ams1", "at": at})
    assert texts(screen, "tbody .person") == [e["user"] for e in expected["timeline"]] != [] and "The rule sets low urgency" in text


def test_a_team_shows_the_error_from_another_node(world, screen):
    world.write_team_file("search", company.team_yml("search").replace('"standard"', '"<b>standrad</b>"'))
    assert world.cluster.ask("g2", "/-/reload", {})[0] == 200
    error = next(f["error"] for f in world.cluster.ask("g2", "/api/v1/team-files")[1]["files"] if f["team"] == "search")
    show(world, screen, "teams/search", error)
    assert texts(screen, ".file-nodes .spread") == ["g1 (this node) Loaded", "g2 Rejected"]
    assert texts(screen, ".policy-steps .person") == ["haruto", "mei", "yuki"]
    assert texts(screen, ".policy-steps > li > strong") == ["Immediately", "After 10 min", "After 20 min"]
    assert screen.run("return document.querySelectorAll('main a[href=\"#/reports?team=search\"], main b').length") == 1
    world.write_team_file("search", company.team_yml("search"))
    assert world.cluster.ask("g2", "/-/reload", {})[0] == 200
    wait_for("the fix", 60, lambda: [n["state"] for n in world.ask("/api/v1/teams/search")["file"]["nodes"]] == ["current"] * 2)
    wait_for("the alarm to resolve", 60, lambda: not any(listed(world, "team=search").values()))


def test_the_teams_view_lists_the_files_that_differ(world, screen):
    world.write_team_file("search", company.team_yml("search").rstrip() + "\nrules: [{name: extra, matchers: [a=b]}]\n")
    assert world.cluster.ask("g2", "/-/reload", {})[0] == 200
    show(world, screen, "teams", "g1 differs from g2")
    cells = texts(screen, "[aria-label='Configuration differences'] td")
    assert cells[:3] == ["teams/search/team.yml", "global tier", "g1 differs from g2"]
    world.write_team_file("search", company.team_yml("search"))
    assert world.cluster.ask("g2", "/-/reload", {})[0] == 200
    wait_for("the nodes to agree", 60, lambda: not world.ask("/api/v1/team-files?files=false")["differences"])


def test_the_tree_shows_who_is_on_call_and_exact_counts(world, screen):
    until_unreachable(world)
    show(world, screen, "teams", "12 teams")
    assert texts(screen, "tbody .name") == list(company.TEAMS)
    assert texts(screen, "tbody .person") == [company.members(team)[0] for team in company.TEAMS]
    assert count_badges(world, "team=storage") == ["1 triggered", "1 acknowledged"]
    for team in company.TEAMS:
        assert texts(screen, f"tr[data-key='{team}'] .open-counts a") == count_badges(world, f"team={team}")
    screen.type("#filter", "sto\n")
    screen.until("1 matching team")


def test_home_is_the_default_view(world, screen):
    show(world, screen, "", "You are on call")
    shifts = world.ask("/api/v1/shifts", user="alice")["shifts"]
    assert screen.run("return document.querySelector('#on-call time').dateTime") == shifts[0]["until"]
    assert texts(screen, ".totals strong") == [*map(str, listed(world, "").values()), "2 of 3"]
    mine = world.ask("/api/v1/incidents?state=open&mine=true", user="alice")
    assert len(texts(screen, ".incident-table tbody tr")) == mine["matching"] == 2
    screen.click(f"#ack-{world.incident('DiskFull')}")
    wait_for("the new counts", 60, lambda: texts(screen, ".totals strong")[1] == "2")


def test_a_test_page_shows_each_result_and_no_secret(world, screen):
    closed = f"http://{world.cluster.address('closed')}/s3cret"
    reconfigure(world, f"http://{world.cluster.address('receiver')}/phone", closed)
    show(world, screen, "home", "My contact methods")
    screen.click("#test-page")
    text = screen.until("1 of 4 test pages failed")
    assert texts(screen, "#contact-methods .badge") == ["Sent", "Sent", "Failed", "Sent"]
    assert "s3cret" not in text + json.dumps(world.ask("/api/v1/me", user="alice"))
    screen.click("#test-page")
    screen.until("one test page per minute")


def test_a_user_sees_only_their_own_address(world):
    closed = world.cluster.address("closed")
    mail = {"to": "{{ .User.email }}", "from": "tocsin@example.org", "smarthost": closed, "auth_username": "u", "auth_password": "s3cret"}
    reconfigure(world, '{"name": "email", ', f'{{"name": "email", "email_configs": [{json.dumps(mail)}], ')
    for user in ("alice", "bob"):
        me = world.ask("/api/v1/me?user=carol", user=user)
        assert [m["address"] for rule in me["notification_rules"] for m in rule["methods"] if m["address"]] == [f"{user}@example.org"]
        assert me["teams"] == ["storage"] and "s3cret" not in json.dumps(me)


def test_home_for_an_account(world, screen):
    assert "contact methods\n" not in show(world, screen, "home", "This login cannot be paged", company.VIEWER)
    assert len(texts(screen, ".incident-table tbody tr")) == sum(listed(world, "").values())


def test_only_an_admin_retires_an_unreachable_site(world, screen):
    show(world, screen, "sites", "1 of 3 sites unreachable", company.RESPONDER)
    assert texts(screen, ".sites .panel-head") == ["lon1 Unreachable", "fra1 Reachable", "ams1 Reachable"]
    assert texts(screen, ".edges strong") == ["e1", "e2"]
    for site in ("lon1", "ams1", "fra1"):
        assert texts(screen, f"[data-key='panel {site}'] .open-counts a") == count_badges(world, f"site={site}")
    screen.click("#retire-lon1")
    screen.until("needs the admin role for team root")
    assert request(world.cluster.url("g1") + "/api/v1/sites/lon1", user=f"{company.RESPONDER}:{PASSWORD}", method="DELETE")[0] == 403
    screen.click("#dialog-close")
    show(world, screen, "sites/fra1", "Site fra1")
    assert f"Paging duty {world.cluster.duty_holder('fra1')} Standby Not on standby" in texts(screen, ".sites .facts")[0]
    show(world, screen, "sites", "Retire")
    wait_for("the admin's view", 60, lambda: not texts(screen, "#retire-lon1[aria-disabled]"))
    screen.click("#retire-lon1")
    screen.until("on the other global nodes too (g2)")
    screen.type("#confirm-site", "fra1\n")
    screen.until("The name does not match")
    screen.act("#confirm-site", "clear")
    screen.type("#confirm-site", "lon1\n")
    screen.until("2 sites, as seen from g1")
    assert sorted(s["site"] for s in world.ask("/api/v1/sites")["sites"]) == ["ams1", "fra1"]


@long_only
def test_thousands_of_teams_are_listed_in_parts(world, screen):
    reconfigure(world, "\nteams:\n", "\nteams:\n" + "".join(f"  - {{name: t{n}, owns: [team=t{n}]}}\n" for n in range(4900)))
    show(world, screen, "teams", "Teams 1 to 100 of 4,912")
    screen.click("main .acts a.button")
    screen.until("Teams 101 to 200 of 4,912")
    assert texts(screen, "tbody .name") == [f"t{n}" for n in range(99, 199)]
