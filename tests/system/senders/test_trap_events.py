"""Checks which events tocsin-trap makes of snmptrapd's output, and how it queues them."""

import json
import random
import sys

import pytest
from saved_mails import EXAMPLES, ROOT

sys.path.append(str(ROOT / "deploy"))

from device_alerts import mibs, snmptrapd, trap_queue
from device_alerts.edges import Rejected
from device_alerts.settings import Failure
from device_alerts.trap_config import TrapConfig
from device_alerts.trap_delivery import send_waiting
from device_alerts.trap_events import to_events

CONFIG = TrapConfig(EXAMPLES / "traps.ini")
VENDOR = ".1.3.6.1.4.1.32473"


def string(text):
    return "Hex-STRING: " + text.encode().hex(" ")


def line(oid, *variables, source="192.0.2.1"):
    return "\t".join(["trap", f"UDP: [{source}]:4000->[192.0.2.9]:162", "", f"{mibs.TRAP_OID}.0 = OID: {oid}", *variables])


def items(*args, **options):
    return to_events(CONFIG, line(*args, **options))


def event(*args, **options):
    [item] = items(*args, **options)
    return item.event


def link(oid, index, **options):
    return items(oid, f"{mibs.IF_INDEX}.0 = INTEGER: {index}", **options)


@pytest.mark.parametrize("first, second, is_repeat", [
    *((f"{name}: 1", f"{name}: 2", True) for name in ("Counter32", "Counter64", "Gauge32", "Timeticks", "Opaque: Float")),
    ("Hex-STRING: 07 EB 01 01 0A 00 00 00", "Hex-STRING: 07 EB 01 01 0A 01 00 00 2B 01 00", True),
    (string("2027-01-01T10:00:00Z Disk 1"), string("2027-01-01T10:01:00Z Disk 1"), True),
    (string("Fri Jan  1 23:59:00 2027"), string("Sat Jan  2 00:00:00 2027"), True),
    (string("1/1/2027 10:00:00 Disk 1"), string("1/1/2027 10:00:00 Disk 2"), False),
    (string("Disk 01:02:03"), string("Disk 01:02:04"), False), ("INTEGER: 1", "INTEGER: 2", False),
    ("Hex-STRING: 09", "Hex-STRING: 0A", False), ("Hex-STRING: 41 81", "Hex-STRING: 41 8D", False)])
def test_the_default_key_leaves_out_only_times_counters_and_gauges(first, second, is_repeat):
    assert (event(VENDOR, f".1.3.1 = {first}").dedup_key == event(VENDOR, f".1.3.1 = {second}").dedup_key) == is_repeat


def test_other_devices_traps_and_instances_have_other_keys():
    agent = f"{mibs.TRAP_ADDRESS}.0 = IpAddress: 192.0.2.77"
    events = [event(VENDOR), event(f"{VENDOR}.5"), event(VENDOR, source="2001:db8::1"), event(VENDOR, agent),
              event(VENDOR, agent, source="192.0.2.2"), event(VENDOR, ".1.3.1 = Gauge32: 9"), event(VENDOR, ".1.3.2 = Gauge32: 9"),
              *(event(mibs.LINK_DOWN, f"{mibs.IF_DESCR}.0 = {string(name)}") for name in ("eth0", "eth1")),
              *(event(mibs.UPS_ALARM_ADDED, f".1.3.1 = INTEGER: {n}", f"{mibs.UPS_ALARM_DESCR} = OID: .0.0") for n in (1, 2))]
    assert len({each.dedup_key for each in events}) == len(events)


def test_the_example_names_pairs_and_ignores_traps():
    failed, other = (event(f"{VENDOR}.0.1", f"{VENDOR}.1.1.0 = INTEGER: {fan}", f".1.3.1 = {string('rear')}") for fan in (1, 2))
    recovered = event(f"{VENDOR}.0.2", f"{VENDOR}.1.1.0 = INTEGER: 1")
    assert (failed.summary, recovered.action) == ("sw1: fanFailed rear", "resolve")
    assert recovered.dedup_key == failed.dedup_key != other.dedup_key
    assert [event(f"{mibs.GENERIC_TRAPS}.{number}").action for number in (5, 55)] == ["ignore", "trigger"]


@pytest.mark.parametrize("oid", [f"{mibs.SYSTEM}.5.0", f"{mibs.IF_NAME}.4"])
def test_the_name_of_a_host_or_interface_does_not_replace_the_trap_in_the_summary(oid):
    assert event(VENDOR, f"{oid} = {string('a1')}").summary == f"sw1: trap {VENDOR} a1"


def test_an_alert_names_the_unsigned_values_that_its_key_leaves_out():
    assert f"differ only in {VENDOR}.1.1.0 do not page" in event(VENDOR, f"{VENDOR}.1.1.0 = Gauge32: 1").description
    first, second = (event(f"{VENDOR}.0.1", f"{VENDOR}.1.1.0 = Gauge32: {fan}") for fan in (1, 2))
    assert first.dedup_key != second.dedup_key and "do not page" not in first.description + event(VENDOR).description


def test_only_a_failed_ups_test_pages():
    events = [event(mibs.UPS_TEST_COMPLETED, f"{mibs.UPS_TEST_ID}.0 = OID: .1.3.1", f"{mibs.UPS_TEST_RESULT}.0 = INTEGER: {result}")
              for result in (1, 2, 3, 4, 99)]
    assert [each.action for each in events] == ["resolve", "trigger", "trigger", "ignore", "trigger"]
    assert len({each.dedup_key for each in events}) == 1 and "upsTestResultsSummary: doneError" in events[2].description


def test_randomly_damaged_lines_make_valid_triggers():
    rng = random.Random(1)
    for _ in range(1000):
        value = "Hex-STRING: " + rng.randbytes(rng.choice([1, 8, 11, 2000])).hex(" ")
        text = list(rng.choice([line(mibs.LINK_DOWN, f"{mibs.IF_INDEX}.7 = {value}"),
                                f"trap\tUDP: [192.0.2.1]:1\t0.0.0.0 {mibs.UPS_TRAPS} 6 .3\t{mibs.UPS_ALARM_DESCR} = {value}"]))
        for _ in range(rng.randrange(3)):
            start = rng.randrange(160)
            text[start:start + rng.randrange(9)] = rng.choice(["\t", " = ", ": ", ".", "-", " ", ""])
        [(made, _)] = to_events(CONFIG, "".join(text))
        assert made.action == "trigger" and made.summary and made.source and 0 < len(made.dedup_key) <= 255, text
        assert len(made.description) <= 4000 and b"\\u0000" not in json.dumps(made, ensure_ascii=False).encode(), text


@pytest.mark.parametrize("settings, error", [
    ("queue = 1", "unknown setting"), ("[linkDown]", "numeric OID"), ("[.1.3]\nkey = x", "unknown setting"),
    ("[.1.3]\nseverity = low", "must be critical"), ("[.1.3]\nresolved_by = .1.4", "needs dedup_key"),
    ("[.1.3]\ndedup_key = device\nresolved_by = .1.3", "never page"), ("[.1.3]\nname = a\n severity = info", "is indented"),
    ("[devices]\n192.0.2.1 = sw1", "NAME = ADDRESS")])
def test_configuration_errors(tmp_path, settings, error):
    (tmp_path / "traps.ini").write_text(f"[tocsin]\nedges = http://edge.invalid\nkey_file = k\n{settings}\n")
    with pytest.raises(Failure, match=error):
        TrapConfig(tmp_path / "traps.ini")


@pytest.mark.parametrize("text", ["", "# authCommunity log a", "authComunity log a", "authCommunity execute log"])
def test_a_file_that_accepts_no_traps_is_an_error(text):
    with pytest.raises(Failure, match="accepts no traps"):
        snmptrapd.check_permissions("snmptrapd.conf", text)


@pytest.mark.parametrize("grant", ["authuser execute,log tocsin", "includeFile users.conf"])
def test_a_community_without_the_log_permission_gets_a_warning(caplog, grant):
    snmptrapd.check_permissions("snmptrapd.conf", f"{grant}\nauthCommunity execute change-me\n")
    [warning] = caplog.messages
    assert warning.startswith("snmptrapd.conf:2: ") and "change-me" not in warning


@pytest.fixture
def queue(tmp_path):
    return trap_queue.TrapQueue(tmp_path / "queue.db")


@pytest.fixture
def config(tmp_path):
    """Records the requests in `sent` instead of sending them, and rejects the keys and actions in `rejected`."""
    def post(key, _path, body):
        action = body.get("event_action", "heartbeat")
        if (key, action) in config.rejected:
            raise Rejected("status 429")
        config.sent.append((key, action))

    (tmp_path / "traps.ini").write_text((EXAMPLES / "traps.ini").read_text().replace("/etc/tocsin-trap", str(tmp_path)))
    for name in ("ups", "devices"):
        (tmp_path / f"{name}.key").write_text(name)
    config = TrapConfig(tmp_path / "traps.ini")
    config.sent, config.rejected, config.edges.post = [], [], post
    return config


def saved_events(queue):
    queue.database.close()
    return [item.event for item in trap_queue.TrapQueue(queue.path).waiting().values()]


def test_repeats_take_no_space_but_a_problem_that_returns_does(queue):
    queue.add(link(mibs.LINK_DOWN, 1) * 3 + link(mibs.LINK_UP, 1) + link(mibs.LINK_DOWN, 1) * 3)
    assert [each.action for each in saved_events(queue)] == ["trigger", "resolve", "trigger"]


def test_a_full_queue_drops_the_oldest_traps_of_the_noisiest_device_and_pages(queue):
    queue.add(items(mibs.UPS_ON_BATTERY, source="192.0.2.3"))
    queue.add((link(mibs.LINK_DOWN, 1) + link(mibs.LINK_UP, 1)) * 2600 + link(mibs.LINK_DOWN, 2))
    summaries = [each.summary for each in saved_events(queue)]
    assert len(summaries) == 5000 and summaries[0] == "ups3: upsAlarmOnBattery"
    assert summaries[-2:] == ["sw1: linkDown interface 2", "SNMP traps were dropped"]


def test_a_rejected_trigger_delays_its_recovery_and_the_heartbeat_but_no_other_sender(config, queue):
    config.rejected = [("devices", "trigger")]
    queue.add(link(mibs.LINK_DOWN, 1) + link(mibs.LINK_UP, 1) + link(mibs.LINK_UP, 2) + items(mibs.HEARTBEAT) + items(mibs.UPS_ON_BATTERY))
    assert "429" in send_waiting(config, queue) and config.sent == [("devices", "resolve"), ("ups", "trigger")]
    config.rejected = []
    assert not send_waiting(config, queue) and [action for _, action in config.sent[2:]] == ["trigger", "resolve", "heartbeat"]
    assert saved_events(queue) == []


@pytest.mark.parametrize("name", ["queue.db", "ups.key"])
def test_a_damaged_file_stops_the_heartbeat_but_no_other_page(config, tmp_path, name):
    (tmp_path / name).write_text("not what it should be")
    queue = trap_queue.TrapQueue(tmp_path / "queue.db")
    queue.add(items(mibs.HEARTBEAT) + link(mibs.LINK_DOWN, 1))
    send_waiting(config, queue)
    assert config.sent == [("devices", "trigger")]


def test_the_queue_is_saved_when_the_disk_works_again(queue):
    queue.database.execute("PRAGMA query_only = 1")
    queue.add(link(mibs.LINK_DOWN, 1))
    assert "cannot write" in queue.disk_error
    queue.database.execute("PRAGMA query_only = 0")
    queue.add(link(mibs.LINK_DOWN, 2))
    assert not queue.disk_error and len(saved_events(queue)) == 2
