"""The timeline of a storm with 30 incidents at three sites, one of which is on standby for a while."""
import html
import json
import os
import re
from collections import Counter
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path

import browser
import pytest
import web_catalog
import web_checks
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, request, wait_for
from history_lines import HistoryFile
from one_phone import PATIENCE_S, as_yaml
from replay_history import entry

MARKUP = "<b>x</b> | `y` **z** [a](/b) @all\n# c"
NAMES = {"fra1": [MARKUP, *(f"DiskFull{n}" for n in range(11))], "ams1": [f"LinkDown{n}" for n in range(10)],
         "lon1": [f"PowerLoss{n}" for n in range(8)]}
TEAMS = {"fra1": "storage", "ams1": "network", "lon1": "facilities"}
STORM = "team=storage&team=infrastructure"
GLOBAL_YML = "globals: @GLOBALS@\n" + as_yaml(
    cluster={"secret_file": "cluster.key"}, editing={"schedules": True},
    access={"accounts": [USER], "grants": [{"role": "admin", "team": "root", "users": [USER]}]},
    receivers=[{"name": name, "digest": False, "webhook_configs": [{"url": f"@RECEIVER@/{name}"}]} for name in ("pager", "channel")],
    users=[{"name": name, "full_name": f"{name.title()} Lee", "notify": [{"receiver": "pager"}]} for name in ("ann", "bob", "dana")],
    schedules=[{"name": "day", "time_zone": "UTC", "announce": "channel", "layers": [{"users": ["ann"]}]}],
    teams=[{"name": "root", "escalation_policy": "default", "roles": {"primary": "day"}},
           {"name": "infrastructure", "owns": ['team="infrastructure"']},
           *({"name": t, "members": ["dana"], "parent": "root" if t == "storage" else "infrastructure", "owns": [f'team="{t}"']}
             for t in TEAMS.values())],
    escalation_policies=[{"name": "default", "steps": [{"notify": [{"role": "primary"}], "delay": "1h"}]}])


def now():
    return datetime.now(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def post(c, site, names, firing=True):
    alerts = [{"labels": {"alertname": name, "severity": "critical", "team": TEAMS[site]}, "startsAt": now(),
               "endsAt": "2100-01-01T00:00:00Z" if firing else now()} for name in names]
    assert c.post_alerts(site, "e1", alerts) == 200


def timeline(c, query=STORM, node="g1"):
    status, body = c.ask(node, f"/api/v1/postmortem?{query}")
    assert status == 200, body
    return body


def events(c, what, node="g1"):
    return [e for e in timeline(c, node=node)["events"] if e["what"] == what]


def wait_for_events(c, what, n):
    wait_for(f"{n} times {what}", PATIENCE_S, lambda: all(len(events(c, what, node)) >= n for node in c.globals), every=0.5)


def pages(c, path):
    return [row for row in c.receiver.pages() if row["path"] == path and row["body"]["tocsin"]["event"] == "page"
            and not row["body"]["tocsin"]["title"].startswith("Tocsin")]


def play_storm(c):
    post(c, "fra1", NAMES["fra1"])
    wait_for_events(c, "paged", 12)
    c.cut("lon1")
    post(c, "ams1", NAMES["ams1"])
    wait_for_events(c, "paged", 22)
    post(c, "lon1", NAMES["lon1"])
    first = timeline(c)["incidents"][0]["id"]
    assert c.ask("g1", f"/api/v1/incidents/{first}/ack", {})[0] in (200, 202)
    assert c.ask("g2", f"/api/v1/incidents/{first}/note", {"comment": MARKUP})[0] in (200, 202)
    post(c, "ams1", NAMES["ams1"][:4], firing=False)
    wait_for_events(c, "alert resolved", 4)
    wait_for("the standby pages", PATIENCE_S, lambda: len(pages(c, "/desk")) == 8)
    incident, key = pages(c, "/desk")[0]["body"]["tocsin"]["url"].split("/")[-1].split("?key=")
    assert request(f"{c.url('lon1/e1')}/act/api/v1/incidents/{incident}/ack", {}, headers={"Tocsin-Key": key})[0] in (200, 202)
    post(c, "ams1", ["LinkDown0"])
    post(c, "lon1", ["PowerLoss7"], firing=False)
    wait_for("the outage", PATIENCE_S, lambda: any(gap["kind"] == "site_unreachable" for gap in timeline(c)["gaps"]), every=1)
    # The follow-up for this resolve is delayed, which separates the events on standby from the reconnect.
    post(c, "ams1", ["LinkDown4"], firing=False)
    wait_for("the follow-up", PATIENCE_S, lambda: any(e["title"] == "LinkDown4" for e in events(c, "told")), every=1)
    c.healed = now()
    c.heal("lon1")
    wait_for_events(c, "alert firing", 31)
    wait_for_events(c, "acknowledged", 2)
    for site, names in (("fra1", NAMES["fra1"]), ("ams1", ["LinkDown0", *NAMES["ams1"][5:]]), ("lon1", NAMES["lon1"][:7])):
        post(c, site, names, firing=False)
    wait_for_events(c, "alert resolved", 31)
    wait_for_events(c, "paged", len(pages(c, "/pager")) + 8)


@pytest.fixture(name="c", scope="module")
def storm(tmp_path_factory):
    c = Cluster(tmp_path_factory.mktemp("storm"), os.environ["PROGRAMS"], free_port_base(20), {s: ["e1"] for s in NAMES}, ["g1", "g2"])
    c.federation_extra = as_yaml(duty={"lease": "10s", "heartbeat": "1s"},
                                 standby={"steps": [{"notify": [{"receiver": "desk", "user": "dana"}], "delay": "1h"}]},
                                 receivers=[{"name": "desk", "digest": False, "webhook_configs": [{"url": "@RECEIVER@/desk"}]}])
    with closing(Receiver(c.port("receiver"), c.path("rows.jsonl"))) as c.receiver:
        try:
            c.make_pki()
            c.write_configs(GLOBAL_YML + "silent_after: 15s\n", "route: {receiver: nobody, group_wait: 0s}\nreceivers: [{name: nobody}]\n")
            c.start_all()
            wait_for("paging duty", PATIENCE_S, lambda: all(map(c.duty_holder, NAMES)))
            play_storm(c)
            yield c
        finally:
            c.stop()


@pytest.mark.parametrize("node", ["g1", "g2"])
def test_each_node_lists_every_event_once_and_in_order(c, node):
    result = timeline(c, node=node)
    times, counts = [e["at"] for e in result["events"]], Counter(e["what"] for e in result["events"])
    assert len(result["incidents"]) == 30 and times == sorted(times) and not result["gaps"]
    assert [counts[what] for what in ("opened", "alert firing", "alert resolved", "acknowledged", "note")] == [30, 31, 31, 2, 1]
    assert counts["paged"] == len(pages(c, "/pager")) + len(pages(c, "/desk"))
    assert {s["site"]: (max(s["firing"]), sum(s["standby_pages"])) for s in result["chart"]["sites"]} == {
        "fra1": (12, 0), "ams1": (10, 0), "lon1": (8, 8)}


def test_folding_keeps_each_event_once(c):
    result = timeline(c)
    assert sorted(n for line in result["folded"] for n in line["events"]) == list(range(len(result["events"])))
    assert all(result["events"][n]["what"] == line["what"] for line in result["folded"] for n in line["events"])
    assert len(result["folded"]) < len(result["events"]) / 5
    assert datetime.fromisoformat(result["chart"]["from"]).timestamp() % 60 == 0 and 60000 % result["chart"]["interval_ms"] == 0


@pytest.mark.parametrize("output", ["simple", "markdown"])
def test_the_output_starts_with_the_story(c, output):
    wait_for("the recovery", PATIENCE_S, lambda: "all resolved" in timeline(c)["summary"])
    start = "\n".join(c.tocsinctl("postmortem", "--team=storage", "--team=infrastructure", "-o", output).stdout.splitlines()[:24])
    assert re.search("30 incidents with 30 alerts at 3 sites.*first alert.*first page.*first answer.*note.*recovery", start, re.DOTALL)
    assert "paged on standby" in start and "site unreachable" in start


def test_the_cli_shows_when_folded_events_ended(c):
    line = next(line for line in timeline(c)["folded"] if line["what"] == "opened" and line["count"] > 1)
    output = c.tocsinctl("postmortem", "--team=storage", "--team=infrastructure").stdout
    assert re.search(rf"^{line['at']} .* opened .* {line['count']} +{line['until']}$", output, re.MULTILINE)


def test_events_on_standby_keep_their_times(c):
    before = timeline(c, f"{STORM}&until={c.healed}")["events"]
    assert Counter(e["what"] for e in before if e.get("site") == "lon1") == {
        "alert firing": 8, "paged": 8, "alert resolved": 1, "site unreachable": 1}
    assert [e["who"] for e in before if e["what"] == "acknowledged"] == [USER, "dana"]


def test_the_cli_selects_by_id_team_and_period(c):
    def selected(*args):
        return [i["id"] for i in json.loads(c.tocsinctl("postmortem", "-o", "json", *args).stdout)["incidents"]]
    ids = selected("--since=1h", "--team=network", "--team=facilities")
    assert len(ids) == 18 and selected("--until=1h") == []
    assert selected(ids[-1], ids[0][:8], ids[0]) == [ids[0], ids[-1]]
    assert re.search(r"PowerLoss.* lon1 +paged +desk +sent on standby", c.tocsinctl("postmortem", "--all", ids[-1]).stdout)


def test_alert_text_stays_text_in_markdown(c):
    text = c.tocsinctl("postmortem", "--team=storage", "--team=infrastructure", "-o", "markdown").stdout
    c.write("postmortem.md", text)
    shown = MARKUP.replace("\n", " ").replace("|", "\\|")
    assert f"| note | `{USER}` | `` {shown} `` |" in text and "| `lon1` | Standby pages |" in text
    rendered = pytest.importorskip("markdown").markdown(text, extensions=["tables"])
    assert set(re.findall(r"<(\w+)", rendered)) == {"h1", "h2", "p", "code", "table", "thead", "tbody", "tr", "th", "td"}
    assert f"alertname={shown}" in html.unescape(rendered) and "@all" not in re.sub("<code>.*?</code>", "", rendered)


@pytest.mark.parametrize(("query", "status", "message"), [
    ("incident=ffffffff", 404, "not found"), ("team=typo", 404, "not found"), ("team=root&incident=ffffffff", 400, "either"),
    ("since=yesterday", 400, "since"), ("format=csv", 400, "json or markdown"), ("time_zone=Mars", 400, "unknown time zone")])
def test_invalid_requests_are_rejected(c, query, status, message):
    response = c.ask("g1", f"/api/v1/postmortem?{query}")
    assert response[0] == status and message in response[1]["error"]


@pytest.mark.skipif(bool(browser.missing), reason="needs a browser")
def test_the_view_shows_a_period_or_the_selected_incidents(c):
    with closing(browser.Browser(c.folder)) as screen:
        screen.cdp("Page.addScriptToEvaluateOnNewDocument", source=web_catalog.OBSERVER)
        screen.log_in(USER, PASSWORD)
        screen.open(f"{c.url('g1')}/#/postmortem?{STORM}")
        assert "<b>x</b>" in screen.until("in 30 incidents")
        assert screen.run("return [...document.querySelectorAll('.lanes h3')].map(e => e.textContent)") == sorted(NAMES)
        screen.emulate(1366, 1200)
        screen.picture(c.path("postmortem.png"))
        screen.click("#postmortem-change")
        screen.click("input[value=storage]")
        screen.click("#dialog-submit")
        screen.until("in 18 incidents")
        screen.open(f"{c.url('g1')}/#/incidents?state=resolved&team=storage")
        screen.until("Select all")
        screen.click("#select-all")
        screen.click("#bulk-timeline")
        screen.until("in 12 incidents")
        download = screen.run_async("return (await fetch(document.getElementById('postmortem-markdown').href)).text()")
        assert download.startswith("# Postmortem") and "DiskFull" in download and "LinkDown" not in download
        screen.emulate(360, 1200, dark=True)
        screen.picture(c.path("postmortem-phone.png"))
        assert web_checks.layout(screen, 360) == []


def test_an_edit_and_an_override_are_announced(c):
    def announced():
        return [row["body"]["commonLabels"]["alertname"].split(" until")[0] for row in c.receiver.rows if row["path"] == "/channel"]
    status, body = c.ask("g1", "/api/v1/edits/schedule/day/layers", {"value": [{"users": ["bob"]}]}, "PUT")
    assert status in (200, 202), body
    wait_for("the announcement of the edit", PATIENCE_S, announced)
    assert c.ask("g2", "/api/v1/schedules/day/overrides", {"user": "ann", "for": "1h"})[0] in (200, 202)
    wait_for("the announcement of the override", PATIENCE_S, lambda: announced()[1:])
    assert announced() == ["Now on call for day: Bob Lee", "Now on call for day: Ann Lee"]


def test_a_paging_service_cannot_announce_shifts(c):
    text = Path(c.path("global.yml")).read_text()
    c.write("wrong.yml", text.replace('"name": "channel",', '"name": "channel", "pagerduty_configs": [{"routing_key": "k"}],'))
    check = c.tocsinctl("check-config", c.path("wrong.yml"), check=False)
    assert check.returncode == 1 and "cannot announce shifts" in check.stdout + check.stderr


def test_only_history_lost_since_the_first_incident_gives_a_warning(c):
    first = timeline(c, node="g2")["incidents"][0]
    opened = int(datetime.fromisoformat(first["opened_at"]).timestamp() * 1000)
    c.kill("g2")
    with closing(HistoryFile(Path(c.path("data-g2")))) as history:
        history.add([entry(at, "dropped", entries=5, from_ms=at - 1, until_ms=at) for at in (opened - 3600000, opened + 1000)])
    c.start_global("g2")
    c.wait_ready("g2", PATIENCE_S)
    assert [gap["kind"] for gap in timeline(c, f"incident={first['id']}", "g2")["gaps"]].count("entries_dropped") == 1


def test_a_node_without_history_shows_the_latest_firings(c):
    c.kill("g2")
    c.start_global("g2", "--history.retention=0")
    c.wait_ready("g2", PATIENCE_S)
    assert "history_disabled" in [gap["kind"] for gap in timeline(c, node="g2")["gaps"]]
    assert len(events(c, "alert firing", "g2")) == 30


def test_too_many_incidents_are_rejected(c):
    post(c, "fra1", [f"More{n}" for n in range(171)])
    wait_for("the limit", PATIENCE_S, lambda: "maximum 200" in c.ask("g1", "/api/v1/postmortem")[1].get("error", ""), every=1)
