"""The page that the link in a page opens, and how the other files of the web interface are served. The tests run in order."""
import gzip
import html
import json
import re
import time
import urllib.error
import urllib.request

import browser
import pytest
import web_checks
from cluster import request, wait_for
from link_world import RUNBOOK, SITE, LinkWorld

HOSTILE = "<img src=x onerror=alert(1)> & '$' \"</main>"
needs_browser = pytest.mark.skipif(bool(browser.missing), reason=browser.missing)


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    with LinkWorld(tmp_path_factory.mktemp("links")) as w:
        w.fire("DiskFull", summary=HOSTILE)
        w.link("/page", "?i=")
        w.fire("Second", HOSTILE)
        yield w


@pytest.fixture(scope="module")
def phone(tmp_path_factory):
    screen = browser.Browser(str(tmp_path_factory.mktemp("browser")))
    yield screen
    screen.close()


def fetch(url, post=False, form=b"", **headers):
    """Returns the status, the headers and the body as it was sent."""
    r = urllib.request.Request(url, data=form if post else None, headers={k.replace("_", "-"): v for k, v in headers.items()})
    try:
        with urllib.request.urlopen(r, timeout=30) as response:
            return response.status, response.headers, response.read()
    except urllib.error.HTTPError as e:
        return e.code, e.headers, e.read()


def tap(phone, *ids):
    """Taps elements while scripts are disabled. The driver's own clicks need scripts."""
    for name in ids:
        x, y = phone.run("const e = document.getElementById(arguments[0]); e.scrollIntoView(); const box = e.getBoundingClientRect();"
                         "return [box.x + 9, box.y + 9]", name)
        assert phone.run("return document.scripts.length") == 0
        phone.cdp("Emulation.setScriptExecutionDisabled", value=True)
        try:
            for event in ("mousePressed", "mouseReleased"):
                phone.cdp("Input.dispatchMouseEvent", type=event, x=x, y=y, button="left", clickCount=1)
        finally:
            phone.cdp("Emulation.setScriptExecutionDisabled", value=False)


def check_page(phone):
    for dark in (False, True):
        phone.emulate(360, 740, dark)
        assert web_checks.accessibility(phone, thorough=True) == []
    assert phone.run("return document.documentElement.scrollWidth <= innerWidth && !document.querySelector('img')")
    assert phone.run("return getComputedStyle(document.body).maxWidth") != "none"  # The policy allows the style.


def test_files_are_compressed_and_cached_under_their_hash(world):
    for base in (world.url("g1"), world.url(f"{SITE}/e1") + "/act"):
        _, headers, index = fetch(base + "/")
        assert headers["Cache-Control"] == "no-cache" and "Content-Encoding" not in headers
        imports = json.loads(re.search(rb'"importmap">(.*?)</script>', index)[1])["imports"]
        for path in (imports["./web/tier.js"], imports["./web/ui.js"], re.search(rb'"(web/style.css[^"]*)', index)[1].decode()):
            _, headers, body = fetch(f"{base}/{path.removeprefix('./')}", Accept_Encoding="br, gzip;q=0.5")
            _, plain_headers, plain = fetch(f"{base}/{path.removeprefix('./')}0", Accept_Encoding="gzip;q=0")
            assert "immutable" in headers["Cache-Control"] and headers["Vary"] == "Accept-Encoding"
            assert plain_headers["Cache-Control"] == "no-cache"  # This hash belongs to another release.
            assert (gzip.decompress(body) if headers["Content-Encoding"] else body) == plain
        assert len(body) < len(plain) / 3
        for tags in (headers["ETag"], f'"old", {headers["ETag"].removeprefix("W/")} , W/"x"', "*"):
            assert fetch(f"{base}/{path}", If_None_Match=tags)[0] == 304
        assert fetch(f"{base}/{path}", If_None_Match='"old", W/"x"')[0] == 200


def test_the_first_response_has_the_summary_and_changes_nothing(world):
    link = world.link("/page", "?i=")
    assert re.fullmatch(re.escape(world.url("g1")) + r"/\?i=[0-9a-f]{24}\.\w+-[0-9a-f]{8}", link)
    status, headers, body = fetch(link + "&utm_source=mail")
    assert status == 200 and headers["Cache-Control"] == "no-store" and headers["Referrer-Policy"] == "no-referrer"
    assert b"<h1>DiskFull</h1>" in body and b"onerror" in body and b"<button" in body
    assert b"<h1>DiskFull</h1>" in fetch(link.replace("?", "?utm_source=mail&d=1&"))[2]
    assert f"href='{RUNBOOK}'>Runbook<" in html.unescape(body.decode())
    assert fetch(link + "&do=escalate")[0] == 200 and fetch(link + "&do=resolve", post=True)[0] == 200
    assert not re.search(rb"<img|<script|stylesheet", body)
    assert world.states()["DiskFull"] == "triggered"


def test_the_view_has_the_product_colors_and_fits_in_the_first_packets(world):
    body = fetch(world.link("/page", "?i="), Accept_Encoding="gzip")[2]
    assert len(body) < 3000
    page, sheet = gzip.decompress(body).decode(), fetch(world.url("g1") + "/web/style.css")[2].decode()
    assert "<section class=Triggered><mark>Triggered</mark>" in page
    names = set(re.findall(r"--[\w-]+(?=:#)", page))
    assert "--critical" in names
    for name in names:
        assert re.findall(name + r":(#\w+)", page) == re.findall(name + r": (#\w+)", sheet)[:2]  # Light and dark mode.


def test_a_wrong_key_shows_nothing_and_changes_nothing(world):
    link = world.link("/page", "?i=")
    for post in (False, True):
        status, _, body = fetch(link[:-1], post)
        assert status == 403 and b"Log in" in body and b"DiskFull" not in body
    assert fetch(link.replace(world.url("g1"), world.url(f"{SITE}/e1")))[0] == 401
    assert world.states()["DiskFull"] == "triggered"


@needs_browser
def test_the_link_in_a_webhook_keeps_its_form_and_opens_the_quick_page(world, phone):
    link = world.link("/webhook", "/incidents/")
    assert re.fullmatch(re.escape(world.url("g1")) + r"/#/incidents/[0-9a-f]{24}\?key=\w+-[0-9a-f]{8}", link)
    phone.open(link, quick=True)
    assert HOSTILE in phone.until("Details and more actions")
    check_page(phone)
    phone.click("#more")
    phone.until("Snooze")


@needs_browser
def test_acknowledging_needs_no_javascript(world, phone):
    phone.open(world.link("/page", "?i="))
    tap(phone, "ack")
    wait_for("the acknowledgement", 60, lambda: world.states()["DiskFull"] == "acknowledged")
    phone.until("Acknowledged by ann")
    check_page(phone)
    assert b"Acknowledged by ann" in fetch(world.link("/page", "?i="))[2]
    key = world.link("/page", "?i=").split(".")[-1]
    with open(world.path("g1.log"), encoding="utf-8") as log:
        text = log.read()
    assert "action=incident.ack user=ann by=link" in text and key not in text


@needs_browser
def test_the_link_of_a_digest_acknowledges_its_incidents(world, phone):
    phone.open(world.link("/page", "?d="))
    assert HOSTILE in phone.until("Digest of 2 incidents")
    check_page(phone)
    phone.click("#ack")
    wait_for("the acknowledgements", 60, lambda: set(world.states().values()) == {"acknowledged"})


def test_the_link_shows_new_alerts_and_can_acknowledge_them(world):
    link = world.link("/page", "?i=")
    assert b"Acknowledged by ann" in fetch(link, post=True)[2]
    world.fire("DiskFull", instance="db2", summary="db2 is full", runbook="javascript:alert(1)")
    wait_for("the new alert", 60, lambda: b"1 new alert" in fetch(link)[2])
    body = fetch(link)[2]
    assert b"<button id=ack name=force>" in body and b"<ul id=alerts><li><mark>New</mark> db2 is full" in body
    assert body.count(b"<li>") == 2 and b"instance: <b>db2</b>" in body and b"javascript:" not in body
    body = fetch(link, post=True, form=b"force=")[2]
    assert b"Acknowledged by ann" in body and b"new alert" not in body


def test_the_link_shows_only_the_alerts_that_still_fire(world):
    link = world.link("/page", "?i=")
    world.fire("DiskFull", summary=HOSTILE, ends=time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()))
    wait_for("the resolve", 60, lambda: b"onerror" not in fetch(link)[2])
    assert b"<p>db2 is full</p>" in fetch(link)[2]


def test_a_snooze_shows_its_end_and_needs_a_valid_duration(world):
    link = world.link("/page", "?i=")
    status, _, body = fetch(link + "&do=snooze&for=soon", post=True)
    assert status == 400 and b"Not snoozed" in body
    assert re.search(rb"Snoozed by ann until \d+ \w+ \d\d:\d\d UTC", fetch(link + "&do=snooze&for=1h", post=True, form=b"force=")[2])


@needs_browser
def test_escalating_and_snoozing_need_no_javascript(world, phone):
    phone.open(world.link("/page", "?i="))
    tap(phone, "snooze-menu", "escalate-menu")
    phone.until("This will page bob")
    check_page(phone)
    tap(phone, "escalate")
    phone.until("Incident escalated")
    wait_for("the backup's page", 60, lambda: any(row["path"] == "/backup" for row in list(world.receiver.rows)))
    tap(phone, "snooze-menu", "snooze4h")
    phone.until("Snoozed by ann")  # M3: the link's own page did not name db2, but its view listed it.


def test_the_link_in_a_standby_page_works_at_the_edge(world):
    world.cut(SITE)
    world.fire("Offline")
    link = world.link("/standby", "/act/?i=")
    body = fetch(link)[2]
    assert b"<h1>Offline</h1>" in body and b"<ul id=alerts><li>The disk" in body and b"Runbook" in body and b"Escalate" not in body
    assert fetch(link[:-1], post=True)[0] == 403
    assert b"Acknowledged by ann" in fetch(link, post=True, Origin="null")[2]
    incidents = request(world.url(f"{SITE}/e1") + "/api/v1/incidents", user=world.edge_user)[1]["incidents"]
    assert [i["acked_by"] for i in incidents if i["title"] == "Offline"] == ["ann"]
    assert re.search(b"Snoozed by ann.*The snooze ends if the incident resolves", fetch(link + "&do=snooze&for=1h", post=True)[2])
    world.fire("Offline", instance="db2", summary="db2 is offline")
    wait_for("the new alert", 60, lambda: b"<ul id=alerts><li><mark>New</mark> db2 is offline" in fetch(link)[2])
    viewed = re.findall(r"viewed=[^']+", fetch(link)[2].decode())[0]  # M3: the answer covers what the view listed.
    status, _, body = fetch(f"{link}&{viewed}", post=True)
    assert status == 200 and b"db2 is offline" in body and b"<mark>New" not in body

    old = world.link("/page", "?i=")
    wait_for("the warning", 60, lambda: b"Site fra1 is unreachable" in fetch(old)[2])
    assert world.url(f"{SITE}/e1").encode() in fetch(old, post=True)[2]
