"""Failed and missing delivery reports, which Kannel's fakesmsc cannot produce, and digests. The gateway speaks JSON with its own field
names. The cases form one story, so run them in order."""
import urllib.request
from contextlib import closing
from urllib.parse import urlencode

import pytest
from cluster import USER, request
from gateway_cluster import EDGES, GLOBALS, PHONES, SECRETS, Installation, until
from kannel import example

STEPS = [{"notify": [{"schedule": "site", "receiver": "sms"}], "delay": "1h"}, {"notify": [{"receiver": "desk"}], "delay": "1h"}]


class WithJsonGateway(Installation):
    timeout, digests = "1h", False

    def gateway(self, prefix):
        sms = {"to": "{{ .User.phone }}", "code_prefix": prefix, "callback_secret": SECRETS[prefix], "report_timeout": self.timeout,
               "delivered": ["ok"], "undelivered": ["lost"], "fields": {"from": "sender", "id": "reports.0.ref", "status": "reports.0.is"}}
        body = {"to": "{{ .SMS.To }}", "text": "{{ .SMS.Text }}", "ref": "{{ .SMS.ID }}"}
        receiver = {"name": "sms", "request_configs": [{"url": "@RECEIVER@/sms", "json": body, "sms": sms}]}
        return receiver if self.digests else receiver | {"digest": False}

    def reconfigure(self, timeout, digests=False):
        self.timeout, self.digests = timeout, digests
        self.configure(STEPS)
        for node in GLOBALS:
            assert self.ask(node, "/-/reload", {})[0] == 200
        for node in EDGES:
            assert request(self.url(node) + "/-/reload", {})[0] == 200

    def texts(self, user):
        return [row["body"]["text"] for row in self.receiver.rows if row["body"].get("to") == PHONES[user]]

    def report(self, node, code, status):
        """Repeats the report until the node knows the page."""
        ref = next(row["body"]["ref"] for row in self.receiver.rows if row["body"].get("text", "").startswith(code))
        result = "delivered" if status == "ok" else "undelivered"
        before = self.callbacks(result, [node])

        def is_accepted():
            assert request(self.url(node) + "/api/v1/sms", {"reports": [{"ref": ref, "is": status}]},
                           user=f"gateway:{SECRETS[code[:-8]]}")[0] == 200
            return self.callbacks(result, [node]) > before
        until("the report to count", is_accepted)

    def reply(self, node, user, code):
        form = urlencode({"secret": SECRETS[code.rstrip("0123456789")], "sender": PHONES[user][1:], "text": code})
        with urllib.request.urlopen(self.url(node) + "/api/v1/sms", form.encode()) as response:
            assert response.read() == b""


@pytest.fixture(name="c", scope="module")
def installation(tmp_path_factory):
    with closing(WithJsonGateway(tmp_path_factory.mktemp("reports"))) as c:
        c.launch(STEPS)
        yield c


def check_reports(c, nodes, user):
    """The reports arrive at the node that did not send the pages."""
    arrived, lost, silent = (f"{name}To{user}" for name in ("Arrived", "Lost", "Silent"))
    for title in (arrived, silent, lost):
        c.fire(title)
        c.code(user, title)
    c.report(nodes[1], c.code(user, arrived), "ok")
    c.report(nodes[1], c.code(user, lost), "lost")
    until("the page after the failure", lambda: c.hooks("desk", lost))
    assert not c.hooks("desk", silent)
    c.reconfigure("1s")
    c.fire(f"Timed{user}")
    until("the pages after the timeout", lambda: c.hooks("desk", silent) and c.hooks("desk", f"Timed{user}"))
    assert not c.hooks("desk", arrived) and not c.hooks("siren", silent)
    assert len(c.codes(user, silent)) == 1
    c.reply(nodes[1], user, c.code(user, silent))
    c.wait_for_state(nodes, silent, "acknowledged")
    c.reconfigure("1h")


def check_digest(c, nodes, user):
    titles = [f"{name}Of{user}" for name in ("Fan", "Pump", "Valve")]
    c.reconfigure("1h", digests=True)
    c.fire(*titles)
    code = c.code(user, " incidents")
    c.report(nodes[1], code, "ok")
    c.reply(nodes[0], user, code)
    for title in titles:
        c.wait_for_state(nodes, title, "acknowledged")
    c.reconfigure("1h")


def test_a_reply_confirms_a_test_page(c):
    assert PHONES[USER] in str(c.get("g1", "/api/v1/me"))
    assert c.ask("g1", "/api/v1/test-page", {})[0] == 200
    c.reply("g1", USER, c.texts(USER)[0].split()[0])
    until("the confirmation", lambda: "Your test page is confirmed." in c.texts(USER))


def test_the_next_contact_method_follows_a_failed_or_missing_report(c):
    check_reports(c, GLOBALS, "dba")


def test_one_code_acknowledges_a_global_digest(c):
    check_digest(c, GLOBALS, "dba")


def test_the_next_standby_step_follows_a_failed_or_missing_report(c):
    c.cut("fra1")
    check_reports(c, EDGES, "ann")
    timeline = c.get(EDGES[1], f"/api/v1/incidents/{c.incident(EDGES[1], 'LostToann')['id']}")["timeline"]
    assert [entry["who"] for entry in timeline if entry["what"] == "page refused"] == ["ann/sms"]


def test_the_confirmation_mentions_alerts_that_fired_after_the_page(c):
    c.fire("Raid")
    code = c.code("ann", "Raid")
    c.fire("Raid", labels={"instance": "db2"})
    until("the second alert", lambda: c.incident(EDGES[0], "Raid")["alerts"] == 2)
    c.reply(EDGES[0], "ann", code)
    until("the warning", lambda: any(text.startswith("Acknowledged: Raid. Newer alerts") for text in c.texts("ann")))
    c.reply(EDGES[0], "ann", c.code("ann", "Raid", 1))
    until("the confirmation", lambda: "Acknowledged: Raid." in c.texts("ann"))


def test_one_code_acknowledges_a_standby_digest(c):
    check_digest(c, EDGES, "ann")


def check_config(c, name, changes):
    c.write("recipe.yml", example(name, {"/etc/tocsin/": "", **changes}) + """
users: [{name: ann, contacts: {phone: "+4917155501001"}, notify: [{receiver: sms}]}]
teams: [{name: root, escalation_policy: default}]
escalation_policies: [{name: default, steps: [{notify: [{user: ann}], delay: 5m}]}]
""")
    for secret in ("sms-secret", "smseagle-token", "router-password"):
        c.write(secret, SECRETS["G"])
    return c.tocsinctl("check-config", c.path("recipe.yml"), check=False)


@pytest.mark.parametrize("name", ["smseagle.yml", "teltonika.yml"])
def test_the_recipes_are_valid(c, name):
    result = check_config(c, name, {})
    assert result.returncode == 0, result.stdout + result.stderr


@pytest.mark.parametrize(("old", "new", "error"), [("FRA", "fra1", "capital letters"), (".User.phone", ".Receiver", "one contact"),
                                                   ("callback_secret_file", "callback_secret", "at least 16 characters")])
def test_invalid_settings_are_rejected(c, old, new, error):
    result = check_config(c, "smseagle.yml", {old: new})
    assert result.returncode != 0 and error in result.stdout + result.stderr
