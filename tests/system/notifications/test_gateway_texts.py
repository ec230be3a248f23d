"""The texts and reply codes of an SMS gateway at both tiers, with the receivers of the standby guide. Run the cases in order."""
import re
import textwrap
import time
from contextlib import closing
from pathlib import Path

import pytest
import yaml
from cluster import request
from gateway_cluster import EDGES, GLOBALS, PHONES, SECRETS, Installation, until

GUIDE = Path(__file__).parents[3] / "docs/operate/standby.md"
STEPS = [{"notify": [{"schedule": "site", "receiver": "sms"}], "delay": "1h"}, {"notify": [{"receiver": "desk"}], "delay": "1h"}]


class FromGuide(Installation):
    as_documented = False

    def gateway(self, prefix):
        example = re.search(r"# federation.yml\n(.*?) *```", GUIDE.read_text(), re.DOTALL)[1]
        receiver = yaml.safe_load(textwrap.dedent(example))["receivers"][0] | {"name": "sms"}
        modem = receiver["request_configs"][0]
        modem.update(url="@RECEIVER@/sms", json=modem.pop("form"))
        self.write(prefix, SECRETS[prefix])
        modem["sms"].update(code_prefix=prefix, callback_secret_file=self.path(prefix))
        return receiver if self.as_documented else receiver | {"digest": False}

    def reload(self):
        self.configure(STEPS)
        assert all(self.ask(node, "/-/reload", {})[0] == 200 for node in GLOBALS)
        assert all(request(self.url(node) + "/-/reload", {})[0] == 200 for node in EDGES)

    def texts(self, user):
        return [row["body"]["text"] for row in self.receiver.rows if row["body"].get("to") == PHONES[user]]

    def page(self, user, title):
        code = self.code(user, title)
        return next(text for text in self.texts(user) if text.startswith(code))

    def acknowledge(self, nodes, user, title, text):
        """Replies to the node that did not send the page, until that node knows the page."""
        fields = {"secret": SECRETS["G" if nodes == GLOBALS else "FRA"], "from": PHONES[user], "text": text}

        def is_acknowledged():
            assert request(self.url(nodes[1]) + "/api/v1/sms", fields)[0] == 200
            return self.incident(nodes[1], title)["state"] == "acknowledged"
        until(f"the reply {text} to count", is_acknowledged)
        self.wait_for_state(nodes, title, "acknowledged")


@pytest.fixture(name="c", scope="module")
def installation(tmp_path_factory):
    with closing(FromGuide(tmp_path_factory.mktemp("texts"))) as c:
        c.launch(STEPS)
        yield c


def check_copies(c, nodes, user, title):
    """The gateway reports each failed text with the recipient's number, the text and its own ID."""
    def post(text, **more):
        fields = {"secret": SECRETS["G" if nodes == GLOBALS else "FRA"], "from": PHONES[user], "text": text, "id": "4711", **more}
        for node in nodes:
            assert request(c.url(node) + "/api/v1/sms", fields)[0] == 200

    def response(start):
        return until(start, lambda: next((text for text in c.texts(user) if text.startswith(start)), None))

    post(f"{c.code(user, title)} 1 disk has failed")  # A custom text has no known ending, so it gets one response.
    post("Resolved: Fan at fra1.")
    for text in c.page(user, title), response("Nothing was acknowledged"), response("Reply with a code"):
        ignored = c.callbacks("ignored_report")
        post(text)
        post(text, status="unlisted")
        assert c.callbacks("ignored_report") == ignored + 2 * len(nodes)
    assert "acknowledged" not in [c.incident(node, title)["state"] for node in nodes]


def check_texts(c, nodes, user):
    latin, russian, long = (f"{name}{user.title()}" for name in ("Link", "Disk", "Lag"))
    c.fire(latin, labels={"instance": "gw7"}, summary="The line from Córdoba to Łódź is down")
    c.fire(russian, labels={"instance": "db7"}, summary="На диске закончилось место")
    c.fire(long, labels={"pod": "queue-7"}, summary="The consumer is behind. " * 10 + "See queue-7")
    text = c.page(user, latin)
    assert len(text) <= 160 and "gw7" in text and "from Cordoba to Lodz is down" in text
    digits = c.code(user, latin)[-8:]
    c.acknowledge(nodes, user, latin, f"“{text.partition(digits)[0]} {digits[:4]}-{digits[4:]}”")
    text = c.page(user, russian)
    assert len(text) <= 70 and "db7" in text and "На диске закончилось место" in text
    text = c.page(user, long)
    assert len(text) == 160 and "queue-7" in text and "Reply" not in text
    check_copies(c, nodes, user, long)
    for title in russian, long:
        c.acknowledge(nodes, user, title, c.code(user, title))


def test_status_warns_about_a_national_number_in_the_roster(c, monkeypatch):
    def has_warning():
        return "cannot recognize replies from ann" in c.tocsinctl("status", "-o", "json", check=False).stdout
    monkeypatch.setitem(PHONES, "ann", "017155501001")
    c.reload()
    until("the warning", has_warning)
    monkeypatch.undo()
    c.reload()
    until("the corrected roster", lambda: not has_warning())


def test_global_texts_name_the_object_and_their_copies_are_ignored(c):
    check_texts(c, GLOBALS, "dba")


def test_standby_texts_name_the_object_and_their_copies_are_ignored(c):
    c.cut("fra1")
    check_texts(c, EDGES, "ann")


def test_simultaneous_standby_pages_have_different_codes(c):
    c.cut("fra1")
    c.fire(*(f"Port{n:03}" for n in range(100)))
    until("all pages", lambda: all(c.codes("ann", f"Port{n:03}") for n in range(100)))
    assert len({c.code("ann", f"Port{n:03}") for n in range(100)}) == 100


def test_the_example_of_the_guide_sends_a_storm_as_a_short_digest(c):
    # A digest reserves no code, so it could share one with a page of the previous case.
    until("a new second", lambda: all(int(time.time()) > row["at"] for row in c.receiver.rows))
    c.as_documented = True
    c.reload()
    c.cut("fra1")
    c.fire(*(f"Rack{n}" for n in range(60)))
    digest = c.page("ann", " incidents")
    assert len(digest) <= 160 and len(c.codes("ann", "Rack")) <= 2
    c.acknowledge(EDGES, "ann", "Rack59", digest.split()[0])
