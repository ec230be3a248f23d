"""The frame around the views, the manifest, and the controls in the silence and status views that depend on the user's role."""
import os

import pytest
from cluster import HOST, PASSWORD, USER, request, wait_for
from web_company import VIEWER, alert

from edge import GOOD, Edge

long_only = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="runs with TOCSIN_LONG=1")
SECRET = "$2b$04$HBGfGmVgz4o7cZt61MSLVOtoxPy/dndhWel9yVOWFL/dNQ3MYxaxG"  # "secret"
DENIED = "return [...document.querySelectorAll('main [aria-disabled]')].map(e => [e.textContent, e.title])"


def show(screen, url, text, user=USER):
    screen.log_in(user, PASSWORD)
    screen.open("about:blank")
    screen.open(url)
    return screen.until(text)


def test_the_header_names_the_node_and_errors_replace_the_view(world, screen):
    show(screen, f"{world.cluster.url('fra1/e2')}/#/teams", "Edge · fra1 · e2")
    assert "only available at a global node" in screen.text()
    show(screen, f"{world.cluster.url('g2')}/#/nothing", "Global · g2")
    assert screen.run("return document.title") == "View not found · tocsin"
    show(screen, f"{world.cluster.url('g2')}/#/silences/00000000-0000-0000-0000-000000000000/edit", "Global · g2")
    screen.run_async("dispatchEvent(new Event('online')); await fetch('api/tocsin/v1/node');")  # A refresh must keep the error.
    assert "Silence not found." in screen.text() and screen.run("return document.title") == "Not found · tocsin"
    screen.run("location.hash = '#/history?until=soon'")
    wait_for("the error below the form", 30, lambda: screen.run("return document.querySelector('main form ~ .wrong')"))


def test_a_view_needs_only_its_own_modules_and_recovers_if_they_failed_to_load(world, screen):
    def is_requested(module):
        return screen.run(f"return performance.getEntriesByType('resource').some(e => e.name.includes('/web/{module}'))")

    screen.cdp("Network.enable")
    try:
        screen.cdp("Network.setBlockedURLs", urls=["*/web/status.js*"])
        show(screen, f"{world.cluster.url('g1')}/#/status", "could not load the scripts of this view")
        show(screen, f"{world.cluster.url('g1')}/#/silences", "Active and pending")
        wait_for("the other views to load in the background", 60, lambda: is_requested("status.js"))
    finally:
        screen.cdp("Network.setBlockedURLs", urls=[])
    screen.run("location.hash = '#/status'")
    screen.until("This node")


@long_only
def test_a_phone_can_unfold_the_navigation(world, screen):
    hidden = "return [...document.querySelectorAll('nav a')].filter(a => a.getBoundingClientRect().right > innerWidth).length"
    assert "More" not in show(screen, f"{world.cluster.url('g1')}/#/alerts", "Global · g1")
    screen.emulate(360, 740)
    try:
        screen.until("More")
        assert screen.run(hidden) > 0
        screen.click("#nav-more")
        assert screen.run(hidden) == 0
        screen.click("nav a[href$=status]")
        screen.until("This node")
        assert screen.run("return document.getElementById('nav-more').ariaExpanded") == "false"
    finally:
        screen.emulate(1280, 800)


def test_denied_controls_show_the_error_of_the_api(world, screen):
    url = world.cluster.url("g1")
    world.fire("fra1", [alert("Slow", f"db{n}", "critical", "storage", 1, "Slow disk") for n in range(3)])
    world.silence("", {"alertname": "Slow"}, "For all teams")
    silence = world.ask("/api/v2/silences")[0]

    show(screen, f"{url}/#/silences/{silence['id']}", "3 alerts", "felix")  # A responder for one team may expire it, but not edit it.
    status, error = request(f"{url}/api/v2/silences", silence, user=f"felix:{PASSWORD}")
    assert status == 403 and screen.run(DENIED) == [["Extend 1h", error], ["Edit", error]]

    show(screen, f"{url}/#/silences/new", "Matchers (an alert", "felix")
    assert "Creator" not in screen.text()

    show(screen, f"{url}/#/silences", "For all teams", VIEWER)
    error = request(f"{url}/api/v2/silences", silence, user=f"{VIEWER}:{PASSWORD}")[1]["error"]
    assert screen.run(DENIED) == [[text, error] for text in ("New silence", "Extend 1h", "Edit", "Expire")]
    screen.run("location.hash = '#/silences/new'")
    assert "needs the responder role" in screen.until("Matchers (an alert")
    screen.run("location.hash = '#/status'")
    screen.until("This node")
    assert screen.run(DENIED) == [["Reload configuration", request(f"{url}/-/reload", {}, user=f"{VIEWER}:{PASSWORD}")[1]["error"]]]


@long_only
def test_an_edge_with_roles_under_a_prefix(screen, tmp_path):
    (tmp_path / "am.yml").write_text(GOOD)
    users = f"basic_auth_users: {{ann: '{SECRET}', bob: '{SECRET}'}}\n"
    (tmp_path / "web.yml").write_text(users + f"access: {{roles: {{ann: admin, bob: viewer}}, session_secret: {'ab' * 16}}}\n")
    edge = Edge(tmp_path, f"--web.config.file={tmp_path}/web.yml", "--web.route-prefix=/alerting").ready()
    url = f"http://{HOST}:{edge.port}/alerting/"
    screen.cdp("Network.setExtraHTTPHeaders", headers={})
    try:
        screen.open(f"{url}#/silences")
        screen.submit_login("bob", "secret")
        screen.until("No silences")
        screen.click("main [aria-disabled]")
        screen.until("bob needs the responder role")
        screen.click("#dialog-close")
        screen.click("#logout")
        screen.submit_login("ann", "secret")
        screen.until("No silences")
        assert screen.run(DENIED) == []

        screen.run("location.hash = '#/status'")
        screen.until("This node")
        (tmp_path / "am.yml").write_text("route: {receiver: missing}")
        screen.click("#reload")
        screen.click("#dialog-submit")
        assert "missing" in wait_for("the error", 30, lambda: screen.run("return document.querySelector('dialog .wrong')?.textContent"))
        (tmp_path / "am.yml").write_text(GOOD + "time_intervals: [{name: added, time_intervals: []}]\n")
        screen.click("#dialog-submit")
        assert "added" in screen.until("The configuration was reloaded.")
    finally:
        screen.open("about:blank")
        edge.end()


@long_only
def test_the_manifest_loads_with_a_password_under_a_prefix(screen, tmp_path):
    (tmp_path / "am.yml").write_text(GOOD)
    (tmp_path / "web.yml").write_text(f"basic_auth_users: {{ann: '{SECRET}'}}\n")
    edge = Edge(tmp_path, f"--web.config.file={tmp_path}/web.yml", "--web.route-prefix=/alerting").ready()
    url = f"http://{HOST}:{edge.port}/alerting/"

    def page(command):
        return screen.ask("POST", "/goog/cdp/execute", {"cmd": f"Page.{command}", "params": {}})

    screen.cdp("Network.setExtraHTTPHeaders", headers={})
    try:
        screen.open(url.replace("//", "//ann:secret@"))  # The browser remembers the password, as it does after its own prompt.
        screen.open("about:blank")
        screen.open(url)
        screen.until("No alerts.")
        found = page("getAppManifest")
        assert (found["errors"], found["manifest"]["startUrl"], found["manifest"]["scope"]) == ([], url, url)
        assert page("getInstallabilityErrors")["installabilityErrors"] == []  # This also downloads an icon.
    finally:
        screen.open("about:blank")
        edge.end()


@long_only
def test_banners_follow_a_network_partition(world, screen):
    world.cluster.cut("lon1")
    show(screen, f"{world.cluster.url('g1')}/#/silences/new", "Matchers (an alert")  # A view that does not refresh.
    screen.until("Site lon1 is unreachable.", 180)
    show(screen, f"{world.cluster.url('lon1/e2')}/#/history", "History")
    screen.until("This site is on standby.", 180)
    world.cluster.heal("lon1")
    wait_for("the end of standby", 180, lambda: "This site is on standby." not in screen.text())


@long_only
def test_slow_responses_are_shown_as_loading_and_stale(world, screen):
    show(screen, f"{world.cluster.url('g1')}/#/status", "This node")
    screen.run("""const real = fetch, held = new Promise(resolve => { window.release = resolve; });
        window.fetch = async (...request) => { await held; return real(...request); };
        location.hash = "#/silences";""")
    wait_for("the loading state", 30, lambda: screen.run("return getComputedStyle(document.querySelector('main')).opacity < 1"))
    screen.run("const real = Date.now; Date.now = () => real() + 25000; dispatchEvent(new Event('online'))")
    screen.until("This data is out of date.")
    screen.run("release()")
    assert "out of date" not in screen.until("Active and pending")
