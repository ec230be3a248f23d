"""An engineer's views while pods keep crashing: the silence form, the alert and incident lists, and the postmortem."""
import os
import re
from contextlib import closing

import browser
import pytest
import web_checks
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, wait_for
from one_phone import PATIENCE_S, as_yaml
from web_catalog import NAVIGATE, OBSERVER
from web_company import moment

SITES = {"fra1": ["e1", "e2"], "ams1": ["e1"]}
GLOBAL_YML = "globals: @GLOBALS@\n" + as_yaml(
    receivers=[{"name": "pager", "digest": False, "webhook_configs": [{"url": "@RECEIVER@/pager"}]}],
    users=[{"name": name, "notify": [{"receiver": "pager"}]} for name in (USER, "ann", "bob")],
    teams=[{"name": "root", "members": [USER], "escalation_policy": "slow"}, {"name": "search", "owns": ['team="search"']},
           {"name": "shop", "owns": ['team="shop"'], "escalation_policy": "fast"}],
    rules=[{"name": "local", "matchers": ['alertname="Local"'], "mode": "per-site"},
           {"name": "separate", "matchers": ['alertname="Separate"'], "dedup": False}, {"name": "gold", "matchers": ['tier=~"gold.*"']}],
    escalation_policies=[{"name": "slow", "steps": [{"notify": [{"user": USER}], "delay": "1h"}]},
                         {"name": "fast", "steps": [{"notify": [{"user": "ann"}], "delay": "1s"},
                                                    {"notify": [{"user": "ann"}, {"user": "bob"}], "delay": "1h"}]}])
# Returns the texts of the elements that a user can read completely without scrolling.
READABLE = """return [...document.querySelectorAll(arguments[0])].filter(e => {
  const { left, right, top, bottom } = e.getBoundingClientRect();
  return [[left + 4, top + 4], [right - 4, bottom - 4]].every(point => e.contains(document.elementFromPoint(...point)));
}).map(e => e.textContent)"""


@pytest.fixture(name="c", scope="module")
def cluster(tmp_path_factory):
    c = Cluster(tmp_path_factory.mktemp("pods"), os.environ["PROGRAMS"], free_port_base(20), SITES, ["g1"])
    with closing(Receiver(c.port("receiver"), c.path("rows.jsonl"))) as c.receiver:
        try:
            c.make_pki()
            c.write_configs(GLOBAL_YML, "route: {receiver: nobody, group_wait: 0s}\nreceivers: [{name: nobody}]\n")
            c.start_all()
            wait_for("paging duty", PATIENCE_S, lambda: all(map(c.duty_holder, SITES)))
            yield c
        finally:
            c.stop()


@pytest.fixture(name="screen", scope="module")
def logged_in_browser(c):
    if browser.missing:
        pytest.skip(browser.missing)
    with closing(browser.Browser(c.folder)) as screen:
        screen.cdp("Page.addScriptToEvaluateOnNewDocument", source=OBSERVER)
        screen.open(f"{c.url('g1')}/#/silences")
        screen.submit_login(USER, PASSWORD)
        screen.until("New silence")
        yield screen


def fire(c, name, pods, site="fra1", ends=3600, **labels):
    scrape = {"instance": "10.244.13.107:8080", "job": "kube-state-metrics", "service": "metrics", "endpoint": "http"}
    alerts = [{"labels": {"alertname": name, "severity": "critical", "namespace": "checkout-production", "pod": pod, **scrape, **labels},
               "annotations": {"summary": "The pod has restarted more than five times in the last quarter of an hour."},
               "startsAt": moment(0), "endsAt": moment(ends)} for pod in pods]
    for node in SITES[site]:
        assert c.post_alerts(site, node, alerts) == 200


def page_about(c, pod):
    return wait_for(f"a page about {pod}", PATIENCE_S, lambda: next(
        (row["body"]["tocsin"] for row in c.receiver.pages() if any(a["labels"].get("pod") == pod for a in row["body"]["alerts"])), None))


def incident(c, title, alerts=1):
    found = wait_for(f"{alerts} alerts in {title}", PATIENCE_S,
                     lambda: next((i for i in c.incidents("g1") if (i["title"], i["alerts"]) == (title, alerts)), None))
    return c.ask("g1", f"/api/v1/incidents/{found['id']}")[1]


def show(screen, address, width=360):
    screen.emulate(width, 740)
    screen.run_async(NAVIGATE, f"#/{address}", [])


def test_three_taps_silence_the_current_and_future_alerts_of_one_incident(c, screen):
    fire(c, "Restarting", ["first"])
    page_about(c, "first")
    assert c.ask("g1", f"/api/v1/incidents/{incident(c, 'Restarting')['id']}/ack", {})[0] in (200, 202)
    fire(c, "Restarting", ["second"])
    url = page_about(c, "second")["url"]

    screen.open(url)  # The complete view, to which a digest leads, opens the same form.
    screen.until("1 new alert")
    screen.click("#silence")
    screen.until("Also silences alerts that join")
    screen.click(".tabs a:last-child")
    screen.until("New alerts still page")
    assert 'site="fra1"' in screen.run("return document.getElementById('matchers').value")

    screen.open("about:blank")
    screen.open(url, quick=True)
    screen.until("Acknowledge all")
    assert screen.run(READABLE, "#silence") == ["Silence…"]
    screen.click("#silence")
    screen.until("This silence affects 2 alerts")
    assert screen.run(READABLE, "button.first") == ["Create silence"]
    screen.click("button.first")
    screen.until("Active · ends")

    [silence] = c.ask("g1", "/api/v2/silences")[1]
    assert screen.run("return Math.round((Date.parse(arguments[0].endsAt) - Date.parse(arguments[0].startsAt)) / 60e3)", silence) == 60
    fire(c, "Restarting", ["third"], "ams1", namespace="other", instance="10.9.9.9:8080")
    assert incident(c, "Restarting", 3)["suppressed"] == "silenced"
    for name, value in (("team", "search"), ("tier", "gold"), ("service", "other")):
        fire(c, "Restarting", [f"other-{name}"], "ams1", **{name: value})
        page_about(c, f"other-{name}")
    assert "third" not in str(c.receiver.pages())


@pytest.mark.parametrize(("title", "names"), [
    ("Local", "alertname service site"), ("Separate", "alertname endpoint instance job namespace pod service severity site")])
def test_the_silence_follows_the_incidents_rule(c, title, names):
    fire(c, title, ["only"])
    matchers = {m["name"]: m["value"] for m in incident(c, title)["silence_matchers"]}
    assert sorted(matchers) == names.split() and matchers["site"] == "fra1"


@pytest.mark.parametrize("width", [1280, 360])
def test_a_large_group_leaves_room_and_no_pod_is_cut_off(c, screen, width):
    for title, n in (("PodCrashLooping", 30), ("PodNotReadyForALongTime", 1)):
        fire(c, title, [f"payment-gateway-7d9f8c6b5d-x{k:04}" for k in range(n)], team="search")
        incident(c, title, n)
    show(screen, "alerts?filter=%7Balertname%3D~%22Pod.*%22%7D", width)
    screen.emulate(width, 1200 if width == 360 else 740)
    assert screen.until("27 alerts hidden").count("The pod has restarted") <= 2
    wait_for("both namespaces and four pods", 30, lambda: sorted(
        re.findall(r"\b(namespace|pod)=", " ".join(screen.run(READABLE, ".chip")))) == ["namespace"] * 2 + ["pod"] * 4)
    assert web_checks.layout(screen, width) == []


def test_the_incident_list_counts_each_firing_alert_once(c, screen):
    fire(c, "Evicted", ["a", "b", "c"])
    incident(c, "Evicted", 3)
    fire(c, "Evicted", ["a"], ends=0)
    incident(c, "Evicted", 2)
    show(screen, "incidents?q=Evicted")
    assert screen.run(READABLE, ".alert-count") == ["2 alerts"]


def test_the_first_screen_of_a_postmortem_has_the_whole_story(c, screen):
    def story():
        return {line["label"]: line.get("who") for line in c.ask("g1", "/api/v1/postmortem?team=shop")[1]["story"]}

    pods = [f"cart-{n}" for n in range(40)]
    fire(c, "OutOfMemory", pods, team="shop")
    path = f"/api/v1/incidents/{incident(c, 'OutOfMemory', 40)['id']}"
    assert wait_for("the escalation", PATIENCE_S, lambda: story().get("escalation")) == "bob"
    for action, comment in (("ack", ""), ("note", "standby, step 2 was resolved"), ("note", "Rolled back")):
        assert c.ask("g1", f"{path}/{action}", {"comment": comment})[0] in (200, 202)
    assert "recovery" not in story()
    fire(c, "OutOfMemory", pods, ends=0, team="shop")
    wait_for("the recovery", PATIENCE_S, lambda: "recovery" in story())

    show(screen, "postmortem?team=shop")
    assert screen.run(READABLE, "#postmortem-story strong") == [
        "First alert", "First page", "Escalation", "First answer", "Note", "Note", "Recovery"]
    assert "Team shop" in screen.run(READABLE, ".chip")
    assert "cart-39" not in screen.until("1 incident with 40 alerts at 1 site, resolved.")
    screen.click("#postmortem-events summary")
    screen.until("cart-39")


@pytest.mark.parametrize(("minutes", "ticks"), [(11, ["09:00", "09:05"]), (200, ["09:00", "10:00", "11:00", "12:00"]),
                                                (4000, ["6 Jan", "7 Jan", "8 Jan"])])
def test_the_chart_has_round_local_times(screen, minutes, ticks):
    screen.cdp("Emulation.setTimezoneOverride", timezoneId="Asia/Kathmandu")
    assert screen.run_async("""const { roundTimes } = await import("./web/postmortem.js");
        return roundTimes(Date.parse("2026-01-05T03:12:00Z"), arguments[0] * 60e3).map(mark => mark.tick)""", minutes) == ticks
