"""Checks which event tocsin-mail makes of a message, and the order in which it sends events."""

import base64
import importlib.machinery
import itertools
import json
import random
import subprocess
import sys
import time
import types

import pytest
from saved_mails import DOMAIN, EXAMPLES, FORMATS, MULTIPART, PROGRAM, TRAPTOEMAIL, mail

sys.path.append(str(PROGRAM.parent))
program = types.ModuleType("tocsin_mail")
program.__file__ = str(PROGRAM)
importlib.machinery.SourceFileLoader("tocsin_mail", str(PROGRAM)).exec_module(program)
CONFIG = program.load_config(EXAMPLES / "mail.ini")
UPS = program.find_address(CONFIG, f"ups@{DOMAIN}")


def dry_run(message, config=EXAMPLES / "mail.ini"):
    done = subprocess.run(["prlimit", f"--data={96 << 20}", PROGRAM, "--config", config, "--dry-run", f"UPS+rack4@{DOMAIN}"],
                          input=message, capture_output=True, check=False)
    return done.returncode, (done.stdout + done.stderr).decode()


def test_the_dry_run_shows_the_event():
    assert dry_run(mail("ups3: self-test passed", "Replace\nthe battery")) == (0, f"""\
section: ups@{DOMAIN}
action: trigger
dedup_key: ups3: self-test passed
severity: warning
source: device@example.org
summary: ups3: self-test passed
description: Replace
  the battery
""")


@pytest.mark.parametrize("settings, error", [
    ("[*]\nkey_file = k\nresolve.subject = OK", "needs a dedup_key"), ("[*]\nkey_file = k\nignore.body = (", "not a valid regular"),
    ("[*]\nkey_file = k\nignore.body =", "is empty"), ("[*]\nkey_file = k\nignore = x", "unknown setting"), ("[*]", "key_file"),
    ("", "no section matches"), ("nonsense", "cannot read")])
def test_a_configuration_error_asks_postfix_to_retry(tmp_path, settings, error):
    (tmp_path / "mail.ini").write_text(f"[tocsin]\nedges = http://edge.invalid\n{settings}\n")
    status, output = dry_run(mail("Down"), tmp_path / "mail.ini")
    assert status == 75 and error in output


def test_a_message_larger_than_the_memory_cap_pages_with_its_beginning():
    status, output = dry_run(mail("Backup failed") + b"skipped a file\n" * 8_000_000)
    assert status == 0 and "summary: Backup failed" in output and "note: Only the first 1 MiB" in output


def test_a_pattern_that_never_finishes_still_pages(monkeypatch):
    monkeypatch.setattr(program, "PARSE_CPU_S", 0.1)
    event = program.to_event(mail("Down", "a" * 99 + "!"), UPS._replace(rules={"ignore": {"body": program.re.compile("(a+)+$")}}))
    assert (event.action, event.summary) == ("trigger", "Down") and "TimeoutError" in event.note


@pytest.mark.parametrize("header", [
    "X-Tocsin: notification", "Auto-Submitted: Auto-Replied (vacation)", "Content-Type: multipart/report; report-type=delivery-status",
    "Precedence: auto_reply", "From: Mail Delivery System <Mailer-Daemon@example.org>",
    f"x-ms-exchange-parent-message-id: <page-{'0' * 32}@tocsin>",
    "X-MS-Exchange-Inbox-Rules-Loop: ann@example.org\nSubject: Automatic reply: Down",
    f"Auto-Submitted: auto-generated\nIn-Reply-To: <page-{'0' * 32}@tocsin>"])
def test_a_message_that_a_page_can_cause_is_ignored(header):
    assert program.to_event(f"{header}\n".encode() + mail("Down"), UPS).action == "ignore"


@pytest.mark.parametrize("body, headers, text", [
    (base64.b64encode("Disk 4".encode("utf-16")).decode(), "Content-Type: text/plain; charset=utf-16\nContent-Transfer-Encoding: base64",
     "Disk 4"),
    ("--0\n\nBanner\n--0\nContent-Type: text/html\n\n<p>Disk 4\n--0\n\nFooter\n--0--", MULTIPART, "Banner\nDisk 4\nFooter"),
    ("--0\nContent-Type: text/html\n\n<p>HTML\n--0\n\nDisk 4\n--0--", MULTIPART.replace("mixed", "alternative"), "Disk 4"),
    ("--0\n\n\n--0\nContent-Disposition: attachment\n\nDisk 4\n--0--", MULTIPART, "Disk 4"),
    ("\x1b[1;31mDisk 4\x1b[0m", "Precedence: bulk", "Disk 4")])
def test_the_subject_and_the_whole_body_are_readable(body, headers, text):
    event = program.to_event(mail("Down", body, headers), UPS)
    assert (event.summary, event.description) == ("Down", text)


def test_an_alert_that_an_exchange_rule_forwards_pages():
    message = mail("FW: Down", "", "X-MS-Exchange-Inbox-Rules-Loop: ann@example.org", "X-MS-Exchange-Parent-Message-Id: <1@ups3>")
    assert program.to_event(message, UPS).action == "trigger"


def test_copies_share_the_default_key_and_a_later_message_does_not():
    first, copy, later = (program.to_event(mail("Down", "", f"Received: by {relay}", f"Date: {day} Jan 2027"), UPS).dedup_key
                          for relay, day in (("mx1", 1), ("mx2", 1), ("mx1", 2)))
    assert first == copy != later


def test_traps_from_devices_without_a_name_have_separate_keys():
    def key(number, address, index):
        trap = mail(f"trap received from <UNKNOWN>: .1.3.6.1.6.3.1.1.5.{number}",
                    f"Host: <UNKNOWN> (UDP: [{address}]:4000{number}->[192.0.2.9]:162)\n  .1.3.6.1.2.1.2.2.1.1{index}  7")
        return program.to_event(trap, program.load_address(program.read_ini(TRAPTOEMAIL / "mail.ini")[f"snmp@{DOMAIN}"])).dedup_key

    for index in (".7", ".0", ""):
        assert key(3, "192.0.2.1", index) == key(4, "192.0.2.1", index) == "192.0.2.1 7 trap" != key(3, "192.0.2.2", index)


def test_randomly_damaged_messages_make_valid_triggers():
    rng = random.Random(1)
    for _ in range(2000):
        message = bytearray(rng.choice(list(FORMATS.values()))[0][:500])
        for _ in range(rng.randrange(1, 6)):
            start = rng.randrange(len(message) + 1)
            message[start:start + rng.randrange(9)] = rng.choice([rng.randbytes(3), b"\n", b"=?utf-7?q?+2AA-?=", b"<![", b"*=", b""])
        event = program.to_event(bytes(message), UPS)
        assert event.action == "trigger" and event.summary.strip() and event.source.strip(), message
        assert 0 < len(event.dedup_key) <= 255 and b"\\u0000" not in json.dumps(event, ensure_ascii=False).encode(), message


@pytest.mark.parametrize("actions", itertools.product(["trigger", "resolve"], repeat=3), ids="-".join)
def test_in_any_order_of_delivery_every_problem_is_sent_and_the_last_message_decides(actions, tmp_path, monkeypatch):
    sent, start = [], time.time() - 60
    monkeypatch.setattr(program, "read_key", lambda _: "key")
    monkeypatch.setattr(CONFIG.edges, "post_event", lambda _key, event: sent.append(event))
    events = [program.Event(action, "ups3", summary=str(number)) for number, action in enumerate(actions)]
    for order in itertools.permutations(range(3)):
        sent.clear()
        for number in order:
            program.post_in_order(CONFIG._replace(journal=tmp_path / str(order)), UPS, events[number], str(number), start + number)
        assert sent[-1] == events[-1] and all(event in sent for event in events if event.action == "trigger"), order


@pytest.mark.parametrize("deferred, delivered, expected", [
    pytest.param("T0 T1", "R2", "R2", id="deleted-problems-are-not-sent"),
    pytest.param("T0 R1", "T2", "R1 T2", id="a-problem-that-returns-pages-again"),
    pytest.param("T0 T1", "R2 T1 T0", "R2 T1 T0 R2", id="overtaken-problems-page-once"),
    pytest.param("T0 R1", "T2 R1 T2", "R1 T2", id="retries-repeat-nothing")])
def test_the_events_after_an_outage(deferred, delivered, expected, tmp_path, monkeypatch):
    sent, start = [], time.time() - 60

    def deliver(name):
        event = program.Event({"T": "trigger", "R": "resolve"}[name[0]], "ups3", summary=name)
        program.post_in_order(CONFIG._replace(journal=tmp_path / "journal"), UPS, event, name, start + int(name[1]))

    monkeypatch.setattr(program, "read_key", lambda _: "key")
    monkeypatch.setattr(CONFIG.edges, "urls", [])
    for name in deferred.split():
        with pytest.raises(program.Failure, match="no edge accepted"):
            deliver(name)
    monkeypatch.setattr(CONFIG.edges, "post_event", lambda _key, event: sent.append(event.summary))
    for name in delivered.split():
        deliver(name)
    assert sent == expected.split()


def test_an_indented_setting_causes_a_warning(tmp_path):
    (tmp_path / "mail.ini").write_text((EXAMPLES / "mail.ini").read_text().replace("\nresolve.", "\n  resolve."))
    status, output = dry_run(mail("ups3: overload cleared"), tmp_path / "mail.ini")
    assert status == 0 and all(f"{place}: In [ups@{DOMAIN}], resolve.subject is indented" in output for place in ("warning", "note"))


@pytest.mark.parametrize("subject", ["ups3: self-test FAILED", "ups3: overload not cleared", "ups3: overload could not be cleared",
                                     "1 Successful Backup, 1 Failed Copy", "0 Successful Backups"])
def test_the_example_pages_for_a_failure_with_harmless_words(subject):
    for section in CONFIG.addresses.values():
        event = program.to_event(mail(subject), program.load_address(section))
        assert (event.action, event.severity) == ("trigger", "critical")
