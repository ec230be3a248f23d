"""Users change their own profiles through the API, tocsinctl and Chromium. The last tests stop the global nodes, so keep them last.

Set TOCSIN_SCREENSHOTS to a directory to save the screens."""
import json
import os
import re
import subprocess
from contextlib import closing
from datetime import UTC, datetime, timedelta
from urllib.parse import quote, unquote

import browser
import phones
import pytest
import web_catalog
import web_checks
import yaml
from access_world import PATIENCE_S, World, bearer, password, token, token_entry
from cluster import PASSWORD, USER, wait_for

PHONES = {"alice": "+491715550101", "bob": "+491715550102", "carol": "+491715550103", "dave": "+491715550104"}
NEW = "+491715550199"


def hook(name, url):
    return {"name": name, "digest": False, "webhook_configs": [{"url": url}]}


@pytest.fixture(name="w", scope="module")
def world(tmp_path_factory):
    """Carol is on call for storage."""
    with closing(World(str(tmp_path_factory.mktemp("profiles")))) as w, closing(phones.Phones(lambda: w.global_url("g1"))) as fake:
        c, w.twilio = w.config, fake.twilio
        c["receivers"] += [fake.receiver(name, "{{ .User.mobile }}", method, w.global_url("g1") + "/api/v1/twilio")
                           for name, method in (("call", "call"), ("text", "sms"))]
        c["receivers"] += [hook("sms", "@RECEIVER@/sms/{{ .User.phone }}"), hook("mail", "@RECEIVER@/mail/{{ .User.email }}"),
                           hook("push", "@RECEIVER@/push/{{ .User.topic }}"), hook("own", "{{ .User.server }}"),
                           hook("broken", f"http://{w.address('unused')}/{{{{ .User.pager }}}}")]
        for user in c["users"]:
            name = user["name"]
            user |= {"full_name": f"{name.title()} Meyer", "contacts": {"phone": PHONES[name], "email": f"{name}@example.org"},
                     "notify": [{"receiver": "sms"}, {"receiver": "mail", "urgency": "low"}]}
        c["users"][0]["contacts"] |= {"server": "@RECEIVER@/own", "badge": "17", "pager": "p1"}
        c["users"][0]["notify"] += [{"receiver": "own", "after": "90s"}, {"receiver": "broken", "after": "1h"}]
        c["editing"] = {"users": True}
        c["profiles"] = {"contacts": ["phone", "mobile", "email", "topic", "server", "badge", "pager"], "visible_contacts": ["phone"],
                         "receivers": ["push", "call", "text"], "phone_prefixes": ["+49"], "email_domains": ["example.org"]}
        c["access"]["tokens"].append(token_entry("root", role="admin"))
        c["rosters"] = [{"sites": ["fra1"], "schedules": ["storage"], "contacts": ["phone"]}]
        w.federation_extra = yaml.safe_dump({
            "duty": {"lease": "10s", "heartbeat": "1s"},
            "receivers": [hook("sms", "@RECEIVER@/standby/{{ .User.phone }}"), hook("desk", "@RECEIVER@/desk")],
            "standby": {"steps": [{"notify": [{"schedule": "storage", "receiver": "sms"}, {"receiver": "desk"}], "delay": "1h"}]}})
        w.write_configs("", "route: {receiver: none}\nreceivers: [{name: none}]\n")
        w.run()
        for node in w.globals:
            wait_for("synchronized edits", PATIENCE_S, lambda node=node: put(w, "dave/time_zone", "UTC", node=node).status == 200)
        yield w


@pytest.fixture(autouse=True)
def without_edits(w):
    for e in get(w, "edits")["edits"]:
        assert reset(w, f"{e['name']}/{e['setting']}", USER).status in (200, 202)


@pytest.fixture(scope="module")
def screen(tmp_path_factory):
    if browser.missing:
        pytest.skip(browser.missing)
    with closing(browser.Browser(str(tmp_path_factory.mktemp("browser")), 1280, 740)) as made:
        made.cdp("Page.addScriptToEvaluateOnNewDocument", source=web_catalog.OBSERVER)
        yield made


def credentials(who):
    return password(who) if isinstance(who, str) else who


def get(w, path, who=USER):
    return w.call("g1", "GET", f"/api/v1/{path}", credentials(who)).body


def put(w, setting, value, who=None, node="g1", **more):
    return w.call(node, "PUT", f"/api/v1/edits/user/{setting}", credentials(who or setting.split("/")[0]), {"value": value, **more})


def reset(w, setting, who=None):
    return w.call("g1", "DELETE", f"/api/v1/edits/user/{setting}", credentials(who or setting.split("/")[0]))


def send_code(w, user, key, value, who=None, **more):
    return w.call("g1", "POST", f"/api/v1/users/{user}/contact-code", credentials(who or user), {"key": key, "value": value, **more})


def messages(w, text):
    """Returns the path and the body of each message that contains the text."""
    return [(unquote(p["path"]), json.dumps(p["body"])) for p in list(w.receiver.rows) if text in json.dumps(p["body"])]


def last_code(w, address):
    path, body = messages(w, "Enter code")[-1]
    assert path.endswith(address)
    return re.search(r"Enter code (\d{8})", body)[1]


def next_page(w, prefix="/"):
    name = f"Alert{next(w.serial)}x"
    alert = {"labels": {"alertname": name, "severity": "critical", "team": "storage"}}
    assert w.call("fra1/e1", "POST", "/api/v2/alerts", password(USER), [alert]).status == 200
    return wait_for("the page", PATIENCE_S, lambda: [path for path, _ in messages(w, name) if path.startswith(prefix)])[0]


def history(w):
    return str([w.call(node, "GET", "/api/tocsin/v1/history", password("dave")).body for node in w.globals])


def rejected(response, status, text):
    assert response.status == status and text in response.body["error"], response.body


def ctl(w, user, *args, status=0):
    url = w.global_url("g1").replace("://", f"://{user}:{PASSWORD}@")
    done = subprocess.run([os.environ["TOCSINCTL"], *args, f"--global.url={url}"], text=True, timeout=PATIENCE_S, check=False,
                          capture_output=True)
    assert done.returncode == status, done
    return done.stdout + done.stderr


def test_a_number_applies_only_with_its_code(w):
    rejected(put(w, "carol/contacts.phone", NEW), 400, "needs the code")
    response = send_code(w, "carol", "phone", "+49 (0)171 555-0199")
    code = last_code(w, f"/sms/{NEW}")
    assert response.body["results"][0]["accepted"] and code not in str(response.body)
    assert len(messages(w, code)) == 1
    assert next_page(w) == f"/sms/{PHONES['carol']}"
    rejected(put(w, "carol/contacts.phone", "+491715550198", code=code), 400, "code is wrong")
    rejected(put(w, "bob/contacts.phone", NEW, code=code), 400, "code is wrong")
    assert put(w, "carol/contacts.phone", NEW, "bob", code=code).status == 403

    assert put(w, "carol/contacts.phone", "0049 171 5550199", node="g2", code=code).status == 200
    assert next_page(w) == f"/sms/{NEW}"
    [(path, notice)] = wait_for("the notice", PATIENCE_S, lambda: messages(w, "carol changed the phone contact"))
    assert path == f"/sms/{PHONES['carol']}" and NEW not in notice
    assert reset(w, "carol/contacts.phone").status == 200
    rejected(put(w, "carol/contacts.phone", NEW, code=code), 400, "code is wrong")

    rejected(put(w, "carol/contacts.phone", NEW, skip_confirmation=True), 403, "only an admin")
    assert put(w, "carol/contacts.phone", NEW, USER, skip_confirmation=True).status == 200
    wait_for("the audit entry", PATIENCE_S, lambda: "contact.skip_confirmation" in ctl(w, USER, "audit"))
    wait_for("the history", PATIENCE_S, lambda: "Alert1x" in history(w))
    records = ctl(w, USER, "audit", "-o", "json") + history(w) + w.log("g1") + w.log("g2")
    assert "contact.send_code" in records
    assert not re.findall(f".{{0,200}}(?:{code}|555-?0199)", records)


def test_who_may_edit_a_profile(w):
    next_page(w)
    link = {"Tocsin-Key": re.search(r"key=([^\"&]+)", messages(w, "key=")[-1][1])[1]}
    table = [("carol", True), (w.log_in("g1", "carol"), True), (USER, True), ("alice", False), ("lead", False), ("stranger", False),
             (bearer(token("ci")), False), (bearer(token("root")), False), (link, False), ({"Accept": "*/*"}, False)]
    for who, allowed in table:
        statuses = {put(w, f"carol/{setting}", value, who).status for setting, value in (
            ("full_name", "C"), ("time_zone", "Asia/Tokyo"), ("notify", [{"receiver": "sms"}]), ("contacts.email", None))}
        statuses.add(send_code(w, "carol", "topic", "mine", who).status)
        assert statuses <= ({200} if allowed else {401, 403}), who
    for setting in ("logins", "name", "calendar"):
        assert put(w, f"carol/{setting}", USER).status == 404


@pytest.mark.parametrize(("key", "value", "status", "error"), [
    ("phone", "+12025550100", 400, "must start with +49"), ("phone", "01715550199", 400, "country code"),
    ("phone", f"{NEW}&to=1", 400, "number"), ("email", "alice@example.com", 400, "must be example.org"),
    ("email", "a@example.com,a@example.org", 400, "one email address"), ("topic", "../admin", 400, "only letters"),
    ("topic", "{{ .User.server }}", 400, "only letters"), ("topic", "x" * 255, 400, "254 bytes"),
    ("server", "localhost", 400, "determine the host"), ("badge", "18", 400, "no receiver can send"), ("slack", "U1", 400, "not listed"),
    ("phone", "+49 171 555 0102", 409, "another user"), ("topic", "491715550102", 409, "another user"),
    ("email", "BOB@example.org", 409, "another user")], ids=lambda value: str(value)[:20])
def test_rejected_contacts(w, key, value, status, error):
    rejected(send_code(w, "alice", key, value), status, error)
    rejected(put(w, f"alice/contacts.{key}", value, USER, skip_confirmation=True), status, error)


def test_a_reset_does_not_take_back_a_reassigned_number(w):
    assert put(w, "alice/contacts.phone", NEW, USER, skip_confirmation=True).status == 200
    assert put(w, "bob/contacts.phone", PHONES["alice"], USER, skip_confirmation=True).status == 200
    rejected(reset(w, "alice/contacts.phone"), 409, "another user")


def test_twilio_delivers_the_code_and_a_reply_counts_for_the_paged_user(w):
    number = "+491715550166"
    send_code(w, "carol", "mobile", number)
    send_code(w, "carol", "mobile", number, receiver="call")
    text, call = w.twilio.said()
    assert [(sent["sid"][:2], sent["to"]) for sent in (text, call)] == [("SM", number), ("CA", number)]
    assert re.search(r"code( \d){8}", call["text"])
    assert put(w, "carol/contacts.mobile", number, code=re.search(r"code (\d{8})", text["text"])[1]).status == 200
    assert put(w, "carol/notify", [{"receiver": "text"}, {"receiver": "mail"}]).status == 200

    w.config["users"][1]["contacts"]["mobile"] = number  # A rollout gives Bob the same number.
    assert [response.status for response in w.reload()] == [200, 200]
    incident = w.fire("storage")
    wait_for("the recorded page", PATIENCE_S, lambda: "carol/text" in str(get(w, f"incidents/{incident}")["timeline"]))
    status, answer = phones.post(w.global_url("g1") + "/api/v1/twilio", {"MessageSid": "SM" + "1" * 32, "From": number, "Body": "1"})
    assert status == 200 and get(w, f"incidents/{incident}").get("acked_by") == "carol", answer
    assert reset(w, "carol/contacts.mobile", USER).status == 200
    wait_for("the notice", PATIENCE_S, lambda: "changed the mobile contact" in str(w.twilio.said()))
    assert "contacts.mobile" not in str(w.twilio.said()), "The notice must not list labels, as an alert does."


def test_a_user_stays_reachable(w):
    rejected(put(w, "bob/notify", [{"receiver": "hook"}]), 400, "profiles.receivers")
    rejected(put(w, "bob/notify", [{"receiver": "push"}]), 400, 'needs the contact "topic"')
    rejected(put(w, "bob/notify", [{"receiver": "sms", "after": "5m"}]), 400, "immediately")
    assert put(w, "bob/notify", [{"receiver": "sms", "urgency": "low"}]).status == put(w, "bob/notify", []).status == 400
    rejected(put(w, "bob/contacts.phone", None), 400, "remove that rule")
    for user in ("bob", "carol"):
        assert put(w, f"{user}/notify", [{"receiver": "mail"}]).status == 200
    assert put(w, "bob/contacts.phone", None).status == 200
    rejected(reset(w, "bob/notify"), 400, 'needs the contact "phone"')
    rejected(put(w, "carol/contacts.phone", None), 400, "standby")
    assert next_page(w) == "/mail/carol@example.org"


def test_sending_and_guessing_are_limited(w):
    assert [send_code(w, "dave", "phone", NEW).status for _ in range(11)] == [200] * 10 + [429]
    assert [put(w, "dave/contacts.phone", NEW, code=str(n)).status for n in range(10)] == [400] * 10
    rejected(put(w, "dave/contacts.phone", NEW, code=last_code(w, NEW)), 429, "too many wrong codes")


def test_colleagues_see_only_visible_contacts(w):
    assert get(w, "users/carol", "bob")["contacts"] == [{"key": "phone", "value": PHONES["carol"]}]
    assert get(w, "users/carol", bearer(token("dashboard")))["contacts"] == []
    assert [who for who in ("bob", "lead", "carol") if "carol@example.org" in str(get(w, "users/carol/profile", who))] == ["carol"]
    assert [u["name"] for u in get(w, "users?search=NETW")["users"]] == ["bob"]
    assert re.search(r"carol +Carol Meyer +storage \(on call\) +\+491715550103", ctl(w, "bob", "people", "l meyer"))


def test_a_root_admins_token_reads_no_contacts(w):
    for path in ("users/carol/profile", "edits/user/carol/contacts.email"):
        assert "carol@example.org" in str(get(w, path, USER))
        assert "carol@example.org" not in str(get(w, path, bearer(token("root"))))
    rejected(w.call("g1", "GET", "/api/v1/edits?contacts=true", bearer(token("root"))), 403, "API token")


def test_the_search_ignores_accents(w):
    assert put(w, "dave/full_name", "Łukasz Kovács-Nguyễn 김").status in (200, 202)
    for text, names in (("kovacs", ["dave"]), ("LUKASZ KOVA\u0301CS", ["dave"]), ("nguyen", ["dave"]), ("김", ["dave"]), ("강", [])):
        assert [u["name"] for u in get(w, f"users?search={quote(text)}")["users"]] == names


def test_a_mistyped_or_former_address_does_not_fail_the_status_check(w):
    assert not send_code(w, "alice", "pager", "typo").body["results"][0]["accepted"]
    assert put(w, "alice/contacts.pager", "p3", USER, skip_confirmation=True).status == 200
    wait_for("the failed notice", PATIENCE_S, lambda: re.search("attempt failed.*user/alice/contacts.pager", w.log("g1")))
    report = w.tocsinctl("status", check=False).stdout
    assert "Receivers" in report and "alice/broken" not in report


def test_tocsinctl(w):
    ctl(w, "bob", "profile", "set", "full_name", "Bob Ó Sé")
    assert "Mars" in ctl(w, "bob", "profile", "set", "time_zone", "Mars/Base", status=1)
    assert "could not be sent" in ctl(w, "alice", "profile", "contact", "pager", "p2", status=1)
    assert "does not send to this contact" in ctl(w, "bob", "profile", "contact", "topic", "bobs", "--via=sms", status=1)
    assert "--code" in ctl(w, "bob", "profile", "contact", "topic", "bobs")
    ctl(w, "bob", "profile", "contact", "topic", "bobs", "--code", last_code(w, "/push/bobs"))
    ctl(w, "bob", "profile", "rules", "push", "sms@5m", "push:low")
    ctl(w, USER, "profile", "contact", "email", "--remove", "--of=bob")
    shown = " ".join(ctl(w, "bob", "profile").split())
    for line in ("full_name Bob Ó Sé edit by bob", f"contacts.email edit by {USER}", "+491715550102 global.yml", "push sms@5m push:low"):
        assert line in shown


# ---- the web interface ----

def show(w, screen, user, address, width=390):
    screen.log_in(user, PASSWORD)
    screen.open("about:blank")
    screen.open(f"{w.global_url('g1')}/#/{address}")
    screen.emulate(width, 740)


def tap(screen, selector):
    wait_for(selector, PATIENCE_S, lambda: screen.run("return !!document.querySelector(arguments[0])", selector))
    screen.click(selector)


def inspect(screen, name, width):
    assert screen.run("return innerWidth") == width
    if folder := os.environ.get("TOCSIN_SCREENSHOTS"):
        screen.picture(f"{folder}/profile-{name}-{width}.png")
    assert web_checks.accessibility(screen) + web_checks.layout(screen, width) == []


@pytest.mark.parametrize("width", [360, pytest.param(1280, marks=pytest.mark.long)])
def test_an_engineer_changes_a_number_and_the_rules(w, screen, width):
    show(w, screen, "carol", "home", width)
    tap(screen, "#edit-contacts")
    tap(screen, "#change-contacts-phone")
    screen.type("#contact-value", "+49 171 5550199")
    tap(screen, "#dialog-submit")
    screen.until("A test page with a code was sent")
    screen.type("#contact-code", last_code(w, NEW))
    inspect(screen, "code", width)
    tap(screen, "#dialog-submit")
    screen.until("Changed by Carol Meyer")
    inspect(screen, "saved", width)
    assert next_page(w) == f"/sms/{NEW}"

    for selector in ("#change-notify", "#high-add", "#high-0-receiver [value=mail]"):
        tap(screen, selector)
    inspect(screen, "rules", width)
    tap(screen, "#dialog-submit")
    screen.until("After 5 min: sms")
    assert next_page(w) == "/mail/carol@example.org"

    tap(screen, "#reset-contacts-phone")
    screen.until(f"will apply again: {PHONES['carol']}")
    tap(screen, "#dialog-submit")
    wait_for("the reset", PATIENCE_S, lambda: NEW not in screen.text())
    screen.run("location.hash = '#/people'")
    screen.until(PHONES["bob"])
    inspect(screen, "people", width)
    tap(screen, "[data-key=carol] a.name")
    screen.until("Edit profile")
    inspect(screen, "person", width)


def test_a_name_stays_text_and_a_form_keeps_unusual_rules(w, screen):
    name = "<b>{{ .Status }}</b>"
    show(w, screen, "alice", "profile")
    tap(screen, "#change-full_name")
    screen.act("#full-name", "clear")
    screen.type("#full-name", name)
    tap(screen, "#dialog-submit")
    screen.until(f"Changed by {name}")
    for selector in ("#change-time_zone", "[value='Asia/Tokyo']", "#dialog-submit"):
        tap(screen, selector)
    wait_for("the time zone", PATIENCE_S, lambda: screen.run("return document.getElementById('value-time_zone').innerText") == "Asia/Tokyo")
    for selector in ("#change-notify", "#dialog-submit", "#reset-notify", "#dialog-close", "#calendar", "#calendar-url"):
        tap(screen, selector)
    assert "calendar.ics?user=alice" in screen.run("return document.getElementById('calendar-url').value")
    profile = get(w, "users/alice/profile")
    assert profile["rules"] == profile["file_rules"]

    start = datetime.now(UTC).date() + timedelta(days=2)
    override = {"user": "dave", "from": f"{start}T00:00:00Z", "until": f"{start}T08:00:00Z"}
    assert w.call("g1", "POST", "/api/v1/schedules/storage/overrides", password("alice"), override).status in (200, 202)
    wait_for("the name in a notice", PATIENCE_S, lambda: messages(w, f"{name} created a schedule override"))


def test_pages_follow_a_change_after_a_failover_and_on_standby(w):
    def roster():
        return w.call("fra1/e1", "GET", "/api/v1/standby", password(USER)).body["roster"]

    number = "+491715550177"
    send_code(w, "carol", "phone", number)
    saved = put(w, "carol/contacts.phone", number, code=last_code(w, number))
    assert saved.status == 200
    wait_for("the new roster", PATIENCE_S, lambda: roster().get("updated_at", "") >= saved.body["edit"]["edited_at"])
    first = w.duty_holder("fra1")
    w.kill(first)
    assert next_page(w, "/sms/") == f"/sms/{number}"
    w.kill(next(node for node in w.globals if node != first))
    assert next_page(w, "/standby/") == f"/standby/{number}"
