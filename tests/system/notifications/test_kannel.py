"""One real Kannel serves both tiers, with the files in deploy/examples/sms. The cases form one story, so run them in order."""
import os
import signal
import struct
from contextlib import closing
from pathlib import Path
from urllib.parse import urlencode

import pytest
import yaml
from cluster import request
from gateway_cluster import EDGES, GLOBALS, PHONES, SECRETS, Installation, until
from kannel import PASSWORD, Kannel, example
from nginx import Nginx

STRANGER = "+4917155509999"


class WithKannel(Installation):
    def __init__(self, folder):
        super().__init__(folder)
        self.kannel = Kannel(folder, self.port)
        self.write("kannel-password", PASSWORD)
        Path(self.path("clock")).write_bytes(struct.pack("l", 0))

    def gateway(self, prefix):
        self.write(f"secret-{prefix}", SECRETS[prefix])
        text = example("kannel.yml", {"FRA": prefix, "sms-secret": f"secret-{prefix}", "/etc/tocsin": self.folder,
                                      "kannel.example.org:13013": self.address("sendsms")})
        return yaml.safe_load(text)["receivers"][0] | {"digest": False}

    def proxy(self):
        """The second edge gets the replies, and the first edge sends the pages."""
        return Nginx(Path(self.path("nginx")), self.port("proxy"), example("nginx.conf", {
            "127.0.0.1:13080": self.address("proxy"), "FRA_SECRET": SECRETS["FRA"], "GLOBAL_SECRET": SECRETS["G"],
            "edge1.fra1.example.org:9093": self.address(EDGES[0]) + " backup", "edge2.fra1.example.org:9093": self.address(EDGES[1]),
            "global1.example.org:9193": self.address("g1/web"), "global2.example.org:9193": self.address("g2/web") + " backup"}))

    def start(self, name, argv):
        super().start(name, ["env", f"LD_PRELOAD={os.environ['CLOCK_SHIFT']}", f"CLOCK_SHIFT_FILE={self.path('clock')}",
                             f"ASAN_OPTIONS={os.environ.get('ASAN_OPTIONS', '')}:verify_asan_link_order=0", *argv])

    def texts(self, user):
        return self.kannel.texts(PHONES[user])

    def exchange(self, user, reply, response):
        before = len(self.texts(user))
        self.kannel.reply(PHONES[user].replace("+", "00"), reply)
        return until(repr(response), lambda: [text for text in self.texts(user)[before:] if response in text])[0]

    def ignored_reply(self, number, text, result):
        before = self.callbacks(result)
        self.kannel.reply(number, text)
        until(result, lambda: self.callbacks(result) > before)


@pytest.fixture(name="c", scope="module")
def installation(tmp_path_factory):
    with closing(WithKannel(tmp_path_factory.mktemp("kannel"))) as c, closing(c.kannel), closing(c.proxy()):
        c.kannel.start()
        c.launch([{"notify": [{"schedule": "site", "receiver": "sms"}, {"receiver": "desk"}], "delay": "5s"}])
        yield c


def check_bad_callbacks(c, node, prefix, user, title):
    code, url = c.codes(user, title)[-1], c.url(node) + "/api/v1/sms"
    fields = {"secret": SECRETS[prefix], "from": PHONES[user], "text": code}
    for secret in ("", SECRETS[prefix][:-1], SECRETS["G" if prefix == "FRA" else "FRA"]):
        assert request(f"{url}?{urlencode(fields | {'secret': secret})}")[0] == 403
    assert request(url, fields | {"padding": "x" * 20000})[0] == 413
    assert request(url, {"secret": SECRETS[prefix]})[0] == 400
    assert request(url, fields | {"text": code.replace(prefix, "AMS")}) == (200, "")
    c.ignored_reply(STRANGER, code, "unknown_number")
    c.exchange("ann", code, "this code is wrong")
    c.exchange(user, f"{code} I cannot", "Reply with only the code")
    listed = c.exchange(user, "1", "Reply with a code")
    assert any(f"{code} {title}" in listed for code in c.codes(user, title))
    assert c.incident(node, title)["state"] == "triggered"
    assert not c.kannel.texts(STRANGER)


def check_throttle(c, node, prefix, user, title):
    for guess in range(5):
        c.exchange(user, f"{prefix}{guess:08}", "this code is wrong" if guess < 4 else "too many wrong codes")
    c.ignored_reply(PHONES[user], c.codes(user, title)[-1], "throttled")
    assert c.incident(node, title)["state"] == "triggered"


def test_a_page_fits_one_sms_and_is_reported_as_delivered(c):
    c.fire("Replication", description="🔥 The replica “db1” is behind — 41°C. " * 20)
    code = c.code("dba", "Replication")
    text = next(text for text in c.texts("dba") if text.startswith(code))
    assert code.startswith("G") and 150 < len(text) <= 160 and text.endswith("(..)")
    assert '* The replica "db1" is behind - 41C.' in text
    until("the report", lambda: c.callbacks("delivered", GLOBALS))


def test_bad_callbacks_change_nothing_at_the_global_tier(c):
    check_bad_callbacks(c, "g1", "G", "dba", "Replication")


def test_a_repeated_reply_does_not_acknowledge_a_newer_global_page(c):
    code = c.code("dba", "Replication")
    c.exchange("dba", f"{code.lower()}\nSent from my phone", "Acknowledged: Replication")
    c.exchange("dba", code, "already been processed")
    assert c.ask("g1", f"/api/v1/incidents/{c.incident('g1', 'Replication')['id']}/unack", {})[0] in (200, 202)
    newer = c.code("dba", "Replication", 1)
    c.exchange("dba", code, "from an earlier page")
    assert c.incident("g1", "Replication")["state"] == "triggered"
    c.exchange("dba", f"snooze {newer} 8h", "Snoozed until")


def test_the_substitute_gets_the_text_from_restarted_edges(c):
    assert c.ask("g1", "/api/v1/overrides", {"overrides": [{"schedule": "site", "user": "sub", "for": "1h"}]})[0] in (200, 201, 202)
    c.wait_for_roster("sub")
    c.cut("fra1")
    for edge in EDGES:
        assert c.kill(edge, signal.SIGTERM) == 0
    for edge in EDGES:
        c.start_edge(*edge.split("/"))
        c.wait_ready(edge)
    c.fire("DiskFull")
    assert c.code("sub", "DiskFull").startswith("FRA")
    assert not c.codes("ann", "DiskFull")
    until("the report", lambda: c.callbacks("delivered", EDGES))


def test_bad_callbacks_change_nothing_at_an_edge(c):
    c.wait_for_state(EDGES, "DiskFull", "triggered")
    check_bad_callbacks(c, EDGES[1], "FRA", "sub", "DiskFull")


def test_a_late_reply_does_not_acknowledge_a_newer_standby_page(c):
    late, code = c.code("sub", "DiskFull"), c.code("sub", "DiskFull", 1)
    assert late != code
    c.exchange("sub", f"{code} snooze until 09:00", "Use a duration")
    c.exchange("sub", f"{code} snooze 2s", "Snoozed for 2s. The snooze ends if the incident resolves.")
    c.code("sub", "DiskFull", len(c.codes("sub", "DiskFull")))
    c.wait_for_state(EDGES, "DiskFull", "triggered")
    for reply in (f"{code} snooze 2s", late):
        c.exchange("sub", reply, "from an earlier page")
    assert c.incident(EDGES[1], "DiskFull")["state"] == "triggered"


def test_an_edge_throttles_guesses(c):
    check_throttle(c, EDGES[1], "FRA", "sub", "DiskFull")


def test_the_successor_stops_the_steps_at_the_other_edge(c):
    with open(c.path("clock"), "r+b") as f:
        f.write(struct.pack("l", 3700))
    c.exchange("ann", c.code("ann", "DiskFull"), "Acknowledged: DiskFull")
    assert c.callbacks("delivered", EDGES[:1]) and not c.callbacks("accepted", EDGES[:1])
    c.wait_for_state(EDGES, "DiskFull", "acknowledged")
    c.fire("Later")  # Its pages measure the time in which the first incident stays quiet.
    c.code("ann", "Later")
    before = c.codes("ann", "DiskFull")
    c.code("ann", "Later", 1)
    assert c.codes("ann", "DiskFull") == before


def test_both_tiers_take_replies_while_an_edge_is_down(c):
    c.kill(EDGES[1])
    c.exchange("ann", c.code("ann", "Later"), "Acknowledged: Later")
    c.tocsinctl("incidents", "create", "Сбой", "--to-user", "dba")
    c.exchange("dba", c.code("dba", "Сбой"), "Acknowledged: Сбой")


def test_replies_count_after_the_reconnect(c):
    c.fire("Flood")
    c.code("ann", "Flood")
    c.heal("fra1")
    for title in ("DiskFull", "Later"):
        c.wait_for_state(GLOBALS, title, "acknowledged")
    until("the end of standby", lambda: "tocsin_standby_active 0" in c.get(EDGES[0], "/metrics"))
    c.exchange("ann", c.codes("ann", "Flood")[-1], "Acknowledged: Flood")
    c.wait_for_state(GLOBALS, "Flood", "acknowledged")
    assert not c.codes("dba", "DiskFull")


def test_a_global_node_throttles_guesses_and_a_code_survives_its_failure(c):
    c.fire("Deadlock")
    code = c.code("dba", "Deadlock")
    check_throttle(c, "g1", "G", "dba", "Deadlock")
    until("the page at g2", lambda: "'paged'" in str(c.get("g2", f"/api/v1/incidents/{c.incident('g1', 'Deadlock')['id']}")))
    c.kill("g1")
    c.exchange("dba", code, "Acknowledged: Deadlock")


def test_the_logs_contain_no_numbers_or_secrets(c):
    logs = "".join(path.read_text() for path in Path(c.folder).glob("*.log"))
    assert "page sent" in logs
    assert not [text for text in (*PHONES.values(), *SECRETS.values(), PASSWORD) if text[4:] in logs]
