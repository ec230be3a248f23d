"""The audit log and the reports in Chromium. They share one installation, and every entry and figure is compared with the API."""
import csv
import io
import json
import os
from datetime import datetime
from urllib.parse import parse_qsl, urlencode
from zoneinfo import ZoneInfo

import pytest
import web_company as company
from cluster import PASSWORD, USER, request, wait_for

long_only = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="runs with TOCSIN_LONG=1")
HOSTILE = "<img src=x onerror=alert(1)>" + "W" * 120
HOME, RIGHT, ENTER = "\ue011", "\ue014", "\ue007"  # WebDriver's key codes.
OUTCOMES = {"ok": "Succeeded", "denied": "Denied", "failed": "Failed"}


@pytest.fixture(scope="module", autouse=True)
def activity(world):
    for site in ("fra1", "ams1"):
        world.fire(site, world.alerts[site])
    world.fire("fra1", [company.alert(HOSTILE, "db9", "critical", "storage", 1, "Hostile")])
    world.until_paged(HOSTILE[:20])
    world.act("felix", "ack", "CheckoutErrors")
    world.act("alice", "escalate", "DiskFull")
    world.act("amara", "resolve", "ApiErrorRate", force=True)
    world.act("bob", "note", "DiskFull", comment=HOSTILE)


def get(world, path, node="g1", **params):
    status, body = request(f"{world.cluster.url(node)}{path}?{urlencode(params)}", user=f"{USER}:{PASSWORD}")
    assert status == 200, body
    return body


def replacing(screen, action):
    """Runs an action, and waits until it has replaced the results."""
    script = "return document.querySelector('[data-key^=results]')?.dataset.key"
    before = screen.run(script)
    action()
    wait_for("new results", 60, lambda: screen.run(script) not in (None, before))


def visit(world, screen, view, node="g1", user=USER):
    screen.log_in(user, PASSWORD)
    screen.open("about:blank")
    screen.open(f"{world.cluster.url(node)}/#/{view}")
    wait_for(view, 60, lambda: screen.run("return !!document.querySelector('main h1')"))


def texts(screen, selector):
    return screen.run("return [...document.querySelectorAll(arguments[0])].map(e => e.textContent)", selector)


def cells(screen, selector):
    return screen.run("return [...document.querySelectorAll(arguments[0])].map(r => [...r.children].map(c => c.textContent))", selector)


def address(screen):
    return dict(parse_qsl(screen.run("return location.hash").partition("?")[2]))


def assert_fits_a_phone(screen):
    screen.cdp("Emulation.setDeviceMetricsOverride", width=360, height=740, deviceScaleFactor=1, mobile=True)
    overflowing = screen.run("""return [...document.querySelectorAll('main *:not(option, optgroup)')]
        .filter(e => e.checkVisibility() && e.getBoundingClientRect().right > 360).map(e => e.outerHTML.slice(0, 80))""")
    assert (screen.run("return innerWidth"), overflowing, texts(screen, "main img")) == (360, [], [])
    screen.cdp("Emulation.setDeviceMetricsOverride", width=1280, height=800, deviceScaleFactor=1, mobile=False)


def assert_entries(world, screen, node="g1", **params):
    expected = get(world, "/api/tocsin/v1/audit", node, **params)["entries"]
    shown = screen.run("""return [...document.querySelectorAll('tr[data-position]')].map(r => [r.dataset.position,
        r.querySelector('time').dateTime, ...['.person', '.badge', '.optional'].map(s => r.querySelector(s)?.textContent || '')])""")
    assert shown and shown == [[e["position"], e["at"], e["user"], OUTCOMES[e["outcome"]], e.get("from", "")] for e in expected]
    assert f" {len(shown)} " in texts(screen, "#audit-count")[0] or len(shown) == 1


def test_audit_filters_links_and_details(world, screen):
    incident = world.incident("DiskFull")
    world.ask("/api/v1/schedules/storage/overrides", {"user": "bob", "from": company.moment(86400), "for": "1h"})
    world.silence("", {"alertname": "Quiet"}, "Test")
    assert request(f"{world.cluster.url('g1')}/api/v1/incidents/{incident}/ack", {}, user=f"{company.VIEWER}:{PASSWORD}")[0] == 403
    silence = get(world, "/api/tocsin/v1/audit", action="silence", outcome="ok")["entries"][0]["object"]
    visit(world, screen, "audit")
    assert_entries(world, screen, limit=50)
    assert {"Acknowledge incident", "Add note", "Create override", "Start node"} <= set(texts(screen, "td.audit-action"))
    links = screen.run("return [...document.querySelectorAll('.audit-object a')].map(a => a.hash)")
    assert {f"#/incidents/{incident}", f"#/silences/{silence}", "#/schedules/storage"} <= set(links)

    screen.click("#audit-action option[value=incident]")
    screen.click("#audit-outcome option[value=ok]")
    screen.type("#audit-user", "bob")
    screen.run("document.getElementById('audit-since').value = '2020-01-02T03:04'")
    replacing(screen, lambda: screen.type("#audit-object", incident[:6] + ENTER))
    since = screen.run("return new Date(2020, 0, 2, 3, 4).toISOString().replace('.000', '')")
    filters = {"user": "bob", "action": "incident", "object": incident[:6], "outcome": "ok", "since": since}
    assert address(screen) == filters
    assert_entries(world, screen, **filters)
    assert screen.run("return [...document.querySelectorAll('main :is(input, select)')].map(e => e.value)") == [
        "bob", "incident", incident[:6], "ok", "2020-01-02T03:04", ""]
    assert "only the entries of global node g1" in screen.text()
    assert screen.run("return document.querySelector('#audit-scope a').href") == f"{world.cluster.url('g2')}/#/audit?{urlencode(filters)}"

    screen.click(".audit-toggle button")
    assert HOSTILE in texts(screen, ".audit-details pre")[0]
    assert_fits_a_phone(screen)
    screen.click(".audit-toggle button")
    assert not texts(screen, ".audit-details")
    replacing(screen, lambda: screen.type("#audit-user", "by" + ENTER))
    assert "No matching entries" in screen.text()
    replacing(screen, lambda: screen.run("location.hash = '#/audit?since=yesterday'"))
    assert "not a valid RFC 3339 timestamp" in texts(screen, "main .wrong")[0]
    replacing(screen, lambda: screen.click("#audit-clear"))
    assert_entries(world, screen, limit=50)


@long_only
def test_audit_at_an_edge_shows_older_entries_on_demand(world, screen):
    for n in range(55):
        world.silence("ams1/e1", {"alertname": f"Quiet{n}"}, "Test")
    visit(world, screen, "audit?action=silence.save", "ams1/e1")
    assert "only the entries of edge e1" in screen.text() and "Other edges: e2" in screen.text()
    assert_entries(world, screen, "ams1/e1", action="silence.save", limit=50)
    screen.click("#audit-older")
    screen.until("Showing all 55 entries.")
    assert_entries(world, screen, "ams1/e1", action="silence.save")
    assert "Show older" not in screen.text()
    world.silence("ams1/e1", {"alertname": "Newest"}, "Test")
    replacing(screen, lambda: screen.click("#audit-refresh"))
    assert_entries(world, screen, "ams1/e1", action="silence.save", limit=50)


def test_audit_explains_a_denial_and_does_not_ask_again(world, screen):
    visit(world, screen, "audit", user="eva")
    assert "Only admins can read the audit log" in screen.text()
    checks = "return performance.getEntriesByType('resource').filter(r => r.name.endsWith('logout?check')).length"
    screen.run("dispatchEvent(new Event('online'))")  # This starts the periodic refresh immediately.
    wait_for("the refresh", 60, lambda: screen.run(checks))
    (denial,) = get(world, "/api/tocsin/v1/audit", user="eva", action="audit.query")["entries"]
    assert denial["reason"].lower() in screen.text().lower()


def duration(seconds):
    if seconds is None:
        return "–"
    rest, parts = int(seconds + 0.5), []
    for name, size in (("d", 86400), ("h", 3600), ("min", 60), ("s", 1)):
        n, rest = divmod(rest, size)
        if n or parts:
            parts.append((n, name))
    return " ".join(f"{n} {name}" for n, name in parts[:2] if n) or "0 s"


def counts(row, *names):
    return [f"{row[name]:,}" for name in names]


def timings(row, actions=("acknowledge", "resolve")):
    return [duration(row[f"time_to_{action}"][figure]) for action in actions for figure in ("median", "p90")]


def csv_parameters(screen, table="summary"):
    return dict(parse_qsl(screen.run("return document.getElementById(arguments[0]).search", f"csv-{table}")[1:]))


def shown_report(world, screen):
    """Reloads the view between two equal responses of the API, because pages may still be arriving. Returns that report."""
    def figures(**params):
        report = get(world, "/api/v1/report", **params)
        return report, (report["summary"], report["complete"])

    def stable():
        _, before = figures(**{k: v for k, v in csv_parameters(screen).items() if k in ("team", "since")})
        replacing(screen, lambda: screen.click("#report-refresh"))
        report, after = figures(**{k: v for k, v in csv_parameters(screen).items() if k not in ("format", "table")})
        return before == after and report
    return wait_for("a stable report", 60, stable)


def tooltips(screen, chart, n):
    """Returns the title and the values of each point, using the arrow keys."""
    return screen.run("""const plot = document.querySelector(arguments[0]);
        return Array.from({length: arguments[1]}, (_, i) => {
          plot.dispatchEvent(new KeyboardEvent('keydown', {key: i ? 'ArrowRight' : 'Home'}));
          return [...plot.querySelectorAll('.tooltip :is(strong, dd)')].map(e => e.textContent);
        })""", f"#chart-{chart} .plot", n)


def assert_tiles(screen, report):
    s, people = report["summary"], report["people"]
    timed = [[duration(t["median"]), f"Median\np90: {duration(t['p90'])}" if t["count"] else "No data"]
             for t in (s["time_to_acknowledge"], s["time_to_resolve"])]
    paged, woken = (f"{(n := sum(p[key] > 0 for p in people))} {'person' if n == 1 else 'people'}" for key in ("messages", "wakeups"))
    assert cells(screen, ".stat") == [
        ["Incidents", *counts(s, "incidents"), f"{s['high_urgency']} high urgency\n{s['low_urgency']} low urgency"],
        ["Escalated", *counts(s, "escalated"), f"{int(100 * s['escalated'] / s['incidents'] + 0.5)}% of incidents"],
        ["Time to acknowledge", *timed[0]], ["Time to resolve", *timed[1]],
        ["Messages", *counts(s, "messages"), f"{s['night_messages']} at night\n{paged} paged"],
        ["Wake-ups", *counts(s, "wakeups"), f"{woken} woken\n{s['night_incidents']} night incident{'s' * (s['night_incidents'] != 1)}"]]
    assert len(texts(screen, "#report-gaps li")) == len(report["gaps"])
    assert ("The history is incomplete" in screen.text()) != report["complete"]


def assert_tables(screen, report):
    screen.run("document.querySelectorAll('.report-table > .acts button').forEach(b => b.click())")
    expected = {
        "people": [[p["user"], p["time_zone"], *counts(p, "paged_incidents", "night_incidents", "messages", "night_messages", "wakeups"),
                    *counts(p, "acknowledged"), f"{p['on_call_hours']:.2f}"] for p in report["people"]],
        "teams": [[t["team"], *counts(t, "incidents", "messages", "wakeups"), *timings(t)] for t in report["teams"]],
        "alerts": [[a["name"], a["team"], str(a["incidents"] + a["flaps"]), *counts(a, "incidents", "flaps", "messages", "night_messages")]
                   for a in report["alerts"]]}
    for table, rows in expected.items():
        assert rows and sorted(cells(screen, f"#report-{table} tbody tr")) == sorted(rows)
    assert [row[1:] for row in cells(screen, "#report-series tbody tr")] == [
        [*counts(b, "incidents", "high_urgency", "low_urgency", "messages"), *timings(b)] for b in report["series"]]


def assert_charts(screen, report):
    series = report["series"]
    starts = [datetime.fromisoformat(b["start"]).astimezone(ZoneInfo(report["time_zone"])) for b in series]
    titles = [f"{t:%a} {t.day} {t:%b}" + (f" {t:%H:%M}" if report["bucket"] == "hour" else "") for t in starts]
    assert tooltips(screen, "incidents", len(series)) == [
        [title, *counts(b, "high_urgency", "low_urgency", "incidents", "messages")] for title, b in zip(titles, series)]
    for action in ("acknowledge", "resolve"):
        if report["summary"][f"time_to_{action}"]["count"]:
            assert tooltips(screen, action, len(series)) == [
                [title, *timings(b, [action]), *counts(b[f"time_to_{action}"], "count")] for title, b in zip(titles, series)]
        else:
            assert f"No incidents were {action}d" in screen.text()
    top = sorted((p for p in report["people"] if p["messages"]), key=lambda p: -p["messages"])[:6]
    assert tooltips(screen, "people", len(top)) == [
        [p["user"], *counts(p, "messages", "wakeups", "night_messages", "paged_incidents")] for p in top]
    # Measure the marks against the axis, as a reader does.
    for chart, size, values in (("incidents", "height", [b[key] for key in ("high_urgency", "low_urgency") for b in series if b[key]]),
                                ("people", "width", [p[key] for key in ("messages", "wakeups") for p in top])):
        assert screen.run("""const [id, size] = arguments, ticks = [...document.querySelectorAll(`${id} .value-tick`)];
            const [zero, end] = [ticks[0], ticks.at(-1)].map(t => t.previousSibling.getBBox()[size === 'width' ? 'x' : 'y']);
            return [...document.querySelectorAll(`${id} .plot g > rect`)]
              .map(r => r[size].baseVal.value / Math.abs(end - zero) * ticks.at(-1).textContent)""",
                          f"#chart-{chart}", size) == pytest.approx(values, abs=0.01)


def assert_report(world, screen):
    report = shown_report(world, screen)
    for check in (assert_tiles, assert_tables, assert_charts):
        check(screen, report)
    return report


def test_report_figures_sorting_and_downloads(world, screen):
    visit(world, screen, "reports", user=company.VIEWER)
    report = assert_report(world, screen)
    assert all(report["summary"][key] for key in ("high_urgency", "low_urgency", "acknowledged", "resolved", "pages"))
    assert HOSTILE in texts(screen, "#report-alerts td")
    screen.click("#report-data summary")
    assert_fits_a_phone(screen)

    names = sorted(t["team"] for t in report["teams"])
    for order, expected in (("ascending", names), ("descending", names[::-1])):
        screen.click("#report-teams-sort-0")
        assert texts(screen, "#report-teams td.primary") == expected
        assert screen.run("return document.activeElement.parentElement.ariaSort") == order
    screen.click("#report-teams-sort-4")
    assert cells(screen, "#report-teams tbody tr")[0][4] != "–"

    screen.type("#chart-people .plot", HOME + RIGHT)
    assert texts(screen, "#chart-people .tooltip strong") == texts(screen, "#chart-people ol li")[1:2]
    screen.run("document.querySelector('#chart-people .plot').blur()")
    x, y = screen.run("const box = document.querySelector('#chart-people .plot').getBoundingClientRect(); return [box.x + 5, box.y + 5]")
    screen.cdp("Input.dispatchMouseEvent", type="mouseMoved", x=x, y=y)
    wait_for("the tooltip", 60, lambda: texts(screen, "#chart-people .tooltip strong") == texts(screen, "#chart-people ol li")[:1])

    for table in ("summary", "series", "people", "teams", "alerts"):
        script = "fetch(document.getElementById(arguments[0]).href).then(r => r.text()).then(arguments[1])"
        rows = list(csv.DictReader(io.StringIO(screen.ask("POST", "/execute/async", {"script": script, "args": [f"csv-{table}"]}))))
        assert [int(row["pages"]) for row in rows] == [r["pages"] for r in ([report[table]] if table == "summary" else report[table])]


@long_only
def test_report_team_and_period_are_in_the_url(world, screen):
    visit(world, screen, "reports?time_zone=Asia%2FKolkata")
    replacing(screen, lambda: screen.click("#report-teams a[href*=storage]"))
    replacing(screen, lambda: screen.click("#report-period option[value='24h']"))
    assert address(screen) == {"team": "storage", "period": "24h", "time_zone": "Asia/Kolkata"}
    report = assert_report(world, screen)
    assert (report["team"], report["bucket"], report["time_zone"]) == ("storage", "hour", "Asia/Kolkata")

    screen.click("#report-period option[value=custom]")
    screen.run("document.getElementById('report-from').value = '2024-03-01'; document.getElementById('report-to').value = '2024-03-31'")
    replacing(screen, lambda: screen.click("#report-apply"))
    replacing(screen, lambda: screen.click("#report-team option[value='']"))
    assert address(screen) == {"from": "2024-03-01", "to": "2024-03-31", "time_zone": "Asia/Kolkata"}
    assert texts(screen, "#report-scope") == ["All teams, from 1 Mar 2024 00:00 to 1 Apr 2024 00:00 (Asia/Kolkata)"]
    assert "No incidents in this period" in screen.text() and "The history is incomplete" in screen.text()
    for query, error in (("team=nope", "nope"), ("from=2024-03-02&to=2024-03-01", "after the last day"), ("from=2024-02-30", "invalid")):
        replacing(screen, lambda query=query: screen.run("location.hash = arguments[0]", f"#/reports?{query}"))
        assert error in texts(screen, "main .wrong")[0]


def test_calendar_periods_and_axis_ticks(world, screen):
    visit(world, screen, "reports")

    def evaluate(module, expression):
        script = f"import('/web/{module}.js').then(m => {expression}).catch(String).then(arguments[0])"
        return screen.ask("POST", "/execute/async", {"script": script, "args": []})

    for choice, zone, since, until in (
            ({"period": "week"}, "Europe/Berlin", "2026-03-22T23:00", "2026-03-29T22:00"),  # This week is one hour shorter.
            ({"period": "week"}, "America/New_York", "2026-03-16T04:00", "2026-03-23T04:00"),  # It is still Sunday there.
            ({"period": "month"}, "UTC", "2026-02-01T00:00", "2026-03-01T00:00"),
            # This day starts at 01:00.
            ({"period": "custom", "from": "2024-09-08", "to": "2024-09-08"}, "America/Santiago", "2024-09-08T04:00", "2024-09-09T03:00")):
        assert evaluate("report_period", f"m.periodParameters({choice}, Date.parse('2026-03-30T01:00Z'), async () => '{zone}')") == {
            "since": f"{since}:00.000Z", "until": f"{until}:00.000Z"}
    scales = "[...[0, 3, 82, 41000].map(m.countScale), ...[0.4, 170, 9000, 900000].map(m.durationScale)]"
    assert evaluate("chart_scale", scales + ".map(s => s.ticks.map(s.label).join('|'))") == [
        "0|1", "0|1|2|3", "0|20|40|60|80|100", "0|10k|20k|30k|40k|50k",
        "0|1 s", "0|1 min|2 min|3 min", "0|30 min|60 min|90 min|120 min|150 min", "0|5 d|10 d|15 d"]
    samples = [None, 0, 59.6, 200, 3599.7, 7500, 100000]
    assert evaluate("chart_scale", f"{json.dumps(samples)}.map(m.formatDuration)") == [duration(s) for s in samples]
