"""Checks how the built-in rules and those in traps.ini pair failures with recoveries."""

import random
import re
import sys

import pytest
from saved_mails import EXAMPLES, ROOT
from trap_samples import BGP, CISCO_BGP, ENV_MON, OSPF, SAMPLES, VENDOR_RULES, apc, bgp, env_mon, fan, interface, link, neighbor, ospf

sys.path.append(str(ROOT / "deploy"))

from device_alerts.former_keys import KEYS_MAX, FormerKeys
from device_alerts.settings import Failure
from device_alerts.trap_config import TrapConfig
from device_alerts.trap_events import former_resolves, to_events
from device_alerts.trap_queue import TrapQueue

TYPES = {"i": "INTEGER", "a": "IpAddress", "o": "OID", "x": "Hex-STRING", "s": "Hex-STRING"}
DEVICES = "[devices]\nsw1 = 192.0.2.1 192.0.2.2 2001:db8::1\nsw2 = 192.0.2.3\n"
BGP_DOWN, BGP_UP = bgp(f"{BGP}.7.2", 1), bgp(f"{BGP}.7.1", 6)


@pytest.fixture
def load(tmp_path):
    def load(rules=""):
        (tmp_path / "traps.ini").write_text(f"[tocsin]\nedges = http://edge.invalid\nkey_file = default\n{rules}\n")
        return TrapConfig(tmp_path / "traps.ini")

    return load


def line(trap, n=1, source="192.0.2.1", agent=None):
    """Returns snmptrapd's output. A trap with an agent address uses SNMPv1."""
    oid, *words = trap.format(n=n).split()
    enterprise, _, number = oid.rpartition(".")
    header = f"{agent} {enterprise} 6 .{number}" if agent else f"\t.1.3.6.1.6.3.1.1.4.1.0 = OID: {oid}"
    variables = [f"{name} = {TYPES[kind]}: {value.encode().hex() if kind == 's' else value}"
                 for name, kind, value in zip(words[::3], words[1::3], words[2::3], strict=True)]
    return "\t".join(["trap", f"UDP: [{source}]:4000->[192.0.2.9]:162", header, *variables])


def event(config, trap, **options):
    [item] = to_events(config, line(trap, **options))
    return item.event


def resolved_keys(config, trap, **options):
    return [each.dedup_key for each, _ in to_events(config, line(trap, **options)) if each.action == "resolve"]


def test_each_shipped_rule_has_a_sample(tmp_path):
    (tmp_path / "traps.ini").write_text((EXAMPLES / "traps.ini").read_text() + VENDOR_RULES)
    sections = TrapConfig(tmp_path / "traps.ini").rules.sections
    rules = {oid for oid, section in sections.items() if section.keys() - {"key_file", "severity"}}
    assert rules <= {sample.failure.split()[0] for sample in SAMPLES}


@pytest.mark.parametrize("trap, actions", [
    (neighbor, "trigger ignore trigger resolve trigger ignore ignore resolve trigger"),
    (interface, "trigger resolve ignore resolve resolve resolve resolve trigger"),
    (lambda state: bgp(f"{BGP}.0.2", state), "trigger " * 6),
    (lambda state: bgp(f"{CISCO_BGP}.0.1", state), "trigger ignore ignore ignore ignore resolve trigger"),
    (lambda state: env_mon(5, state), "resolve" + " trigger" * 6)])
def test_all_states_share_a_key_and_an_unknown_state_pages(load, trap, actions):
    config = load(VENDOR_RULES)
    events = [event(config, trap(state)) for state, _ in enumerate(actions.split(), 1)]
    assert [each.action for each in events] == actions.split() and len({each.dedup_key for each in events}) == 1


@pytest.mark.parametrize("failure, recovery", [
    (ospf(2, 10, "", {1: "a 10.0.0.{n}", 2: "i 0", 6: "i 1"}), neighbor(8)),
    (ospf(2, 10, ".0", {1: "a 10.0.0.{n}", 3: "a 0.0.0.0", 6: "i 1"}), neighbor(8)),
    (ospf(2, 10, ".10.0.0.{n}.0", {6: "i 1"}), neighbor(8)),
    (f"{BGP}.0.2 {BGP}.3.1.7.0 a 10.0.0.{{n}} {BGP}.3.1.2.0 i 1", BGP_UP)])
def test_a_peer_is_found_in_a_value_or_a_suffix(load, failure, recovery):
    config = load()
    assert [event(config, failure).dedup_key] == resolved_keys(config, recovery) != [event(config, failure, n=2).dedup_key]


def test_two_ospf_processes_have_separate_alerts(load):
    assert event(load(), neighbor(1)).dedup_key != event(load(), neighbor(1).replace("10.9.9.9", "10.8.8.8")).dedup_key


def test_a_trap_without_its_state_or_suffix_pages_and_says_what_is_missing(load):
    first, second = (event(load(VENDOR_RULES), f"{ENV_MON}.3.0.9 .1.3.1 i {{n}}", n=n) for n in (1, 2))
    assert first.action == "trigger" and first.dedup_key != second.dedup_key and "lacks a variable" in first.description


def test_a_pattern_must_match_the_whole_value(load):
    config = load("[.1.3.0.1]\ndedup_key = device\nresolve.1.4 = 1|OK")
    actions = [event(config, f".1.3.0.1 {variable}").action for variable in (".1.4.7 s OK", ".1.4 s NOK", ".1.4 i 11", ".1.44 i 1")]
    assert actions == ["resolve", "trigger", "trigger", "trigger"]


@pytest.mark.parametrize("severity, expected", [("critical", ["warning", "critical"]), ("info", ["info"] * 2), ("ignore", ["ignore"] * 2)])
def test_a_condition_only_lowers_the_severity(load, severity, expected):
    config = load(f"[{ENV_MON}]\nseverity = {severity}\n{VENDOR_RULES}")
    assert [event(config, env_mon(7, state)).severity for state in (2, 3)] == expected


def test_own_conditions_precede_the_built_in_ones(load):
    config = load(f"[{OSPF}.16.2.2]\nignore{OSPF}.10.1.6 = [2-7]")
    assert [event(config, neighbor(state)).action for state in (1, 3, 4, 8)] == ["trigger", "ignore", "ignore", "resolve"]


# The actions and keys were recorded with 0.6.0.
@pytest.mark.parametrize("rules, trap, agent, expected", [
    (f"[{OSPF}]\ndedup_key = device", neighbor(8), None, f"trigger 192.0.2.1 {OSPF}.16.2.2"),
    (f"[{OSPF}.16.2.2]\ndedup_key = device {OSPF}.10.1.6", neighbor(8), None, f"trigger 192.0.2.1 {OSPF}.16.2.2 8"),
    (f"[{OSPF}.16.2.0.2]\ndedup_key = device", neighbor(8), "192.0.2.1", f"trigger 192.0.2.1 {OSPF}.16.2.0.2"),
    (f"[{BGP}.7.1]\ndedup_key = device", BGP_UP, None, f"trigger 192.0.2.1 {BGP}.7.1"),
    (f"[{BGP}.7.2]\ndedup_key = device\nresolved_by = {BGP}.7.1", BGP_UP, None, f"resolve 192.0.2.1 {BGP}.7.2"),
    (f"[{BGP}.7.0.2]\ndedup_key = device\nresolved_by = {BGP}.7.0.1", BGP_UP, "192.0.2.1", f"resolve 192.0.2.1 {BGP}.7.0.2"),
    ("[.1.3.6.1.6.3.1.1.5.3]\ndedup_key = device", link(4), None, "resolve 192.0.2.1 .1.3.6.1.6.3.1.1.5.3"),
    ("[.1.3.6.1.4.1.318.1]\nseverity = ignore\ndedup_key = device", apc(1), "192.0.2.1",
     "trigger 192.0.2.1 .1.3.6.1.4.1.318.0.1 4d084fcb586abaf9732c25972ecd539e"),
    (DEVICES, link(3), None, "trigger 192.0.2.1 link 1")])
def test_rules_for_0_6_0_keep_their_meaning(load, rules, trap, agent, expected):
    assert expected in [f"{each.action} {each.dedup_key}" for each, _ in to_events(load(rules), line(trap, agent=agent))]


def test_ignoring_one_form_or_the_recovery_keeps_the_other_form_working(load):
    config = load(f"[{BGP}.0.2]\nseverity = ignore\n[{BGP}.7.1]\nseverity = ignore")
    assert [event(config, trap).action for trap in (bgp(f"{BGP}.0.2", 1), BGP_DOWN)] == ["ignore", "trigger"]
    assert resolved_keys(config, BGP_UP) == [event(config, BGP_DOWN).dedup_key]


def test_a_recovery_reaches_the_sender_of_each_form_of_the_failure(load, tmp_path):
    config, queue = load(f"[{BGP}.7.0.2]\nkey_file = v1\n[{CISCO_BGP}]\nkey_file = cisco\n{VENDOR_RULES}"), TrapQueue(tmp_path / "queue.db")
    queue.add(to_events(config, line(BGP_UP)))
    assert sorted(config.key_file_for(item.oids) for item in queue.waiting().values()) == ["cisco", "default", "v1"]


def test_only_the_listed_addresses_of_a_device_share_its_keys(load):
    def key(source, agent=None):
        return event(config, fan(1), source=source, agent=agent).dedup_key

    config = load(DEVICES)
    assert key("192.0.2.1") == key("192.0.2.2") == key("2001:db8::1") == key("192.0.2.2", "192.0.2.1") != key("192.0.2.3")
    assert key("192.0.2.50", "192.0.2.1") == key("192.0.2.50", "192.0.2.2") != key("192.0.2.51", "192.0.2.1")


# The keys were recorded with 0.6.0, for the failures in the comments.
@pytest.mark.parametrize("recovery, agent, key", [
    (link(4), None, "192.0.2.2 link 1"),  # link(3) from the second address
    (BGP_UP, None, f"192.0.2.1 {BGP}.7.2 63f5fdcf63ee273d947060696de0f86b"),  # BGP_DOWN
    (BGP_UP, "192.0.2.1", f"192.0.2.1@192.0.2.2 {BGP}.7.0.2 63f5fdcf63ee273d947060696de0f86b"),  # BGP_DOWN from the second address
    (neighbor(8), None, f"192.0.2.1 {OSPF}.16.2.2 7e4d93d6aa0b0bc24aacae369645247b"),  # neighbor(1)
    (neighbor(8), "192.0.2.7", f"192.0.2.7@192.0.2.1 {OSPF}.16.2.0.2 7e4d93d6aa0b0bc24aacae369645247b")])
def test_a_recovery_resolves_the_key_of_0_6_0_once_and_no_other_peer(load, recovery, agent, key):
    def keys(n):
        return [each.dedup_key for each, _ in former_resolves(config, line(recovery, n, agent=agent), former) if each.action == "resolve"]

    config, former = load(DEVICES), FormerKeys()
    assert key not in keys(2) and key in keys(1) and not keys(1)


def test_a_storm_of_recoveries_adds_a_limited_number_of_events(load):
    config, former = load(), FormerKeys()
    assert sum(len(former_resolves(config, line(neighbor(8), n), former)) for n in range(250)) == KEYS_MAX


@pytest.mark.parametrize("settings, error", [
    ("resolve.1.4 = 1", "needs dedup_key"), ("resolve = .1.4 1", "test a variable with"), ("resolve.state = 1", "numeric OID"),
    ("ignore.1.4 = (", "not a valid regular expression"), ("ignore.1.4 = 1{99999999999}", "not a valid regular expression"),
    *((f"ignore.1.4 = {value}", "empty value") for value in ("", ".*", "1|", "1\n 2")),
    *((f"ignore.1.4 = {value}", "only the numbers") for value in ("1 2", "1, 2", "1 | 2", "normal(1)", '"1, 2"', "1, 2 # normal")),
    (f"ignore{OSPF}.10.1.6 = full", "8 for full"), ("dedup_key = device .1.4*", r"OID\.\*"),
    ("dedup_key = device .1.4\nresolve.1.4 = 1", "has the state"), ("same_as = .1.5", "must name a section"),
    ("same_as = .1.9", "must name a section"), (f"same_as = {BGP}.0.2\ndedup_key = device", "remove its own"),
    ("same_as = .1.5\n[.1.5]\ndedup_key = device\nresolved_by = .1.9", "never page"),
    ("same_as = .1.5\n[.1.5]\ndedup_key = device .1.4\nresolve.1.4 = 1", "has the state"),
    ("ignore.1.4 = 1\n[.1.5]\ndedup_key = device\nresolved_by = .1.9", "no effect")])
def test_a_bad_rule_is_rejected(load, settings, error):
    with pytest.raises(Failure, match=error):
        load(f"[.1.9]\n{settings}")


@pytest.mark.parametrize("pattern, variable", [
    ('"1"', "i 1"), ("'1|4' ; recovered", "i 4"), ("1 # normal", "i 1"), ("normal # ok", "s normal"), ('"normal" # ok', "s normal"),
    ("a[ #]b", "s a#b"), ('"on"', 's "on"')])
def test_quotes_and_a_comment_are_not_part_of_a_pattern(load, pattern, variable):
    config = load(f"[.1.9]\ndedup_key = device\nresolve.1.4 = {pattern}")
    assert [event(config, f".1.9 .1.4 {value}").action for value in (variable, "i 2")] == ["resolve", "trigger"]


def damage(rng, text, pieces):
    for _ in range(rng.randrange(3)):
        start = rng.randrange(len(text))
        text = text[:start] + rng.choice(pieces) + text[start + rng.randrange(9):]
    return text


@pytest.mark.filterwarnings("ignore::FutureWarning")
def test_randomly_damaged_rules_are_rejected_or_handle_damaged_traps(load):
    rng, accepted = random.Random(1), 0
    sections = re.findall(r"(?m)^\[(.*)\]\n((?:\w.*\n)+)", VENDOR_RULES)
    oids = [trap.split()[0] for sample in SAMPLES for trap in (sample.failure, sample.recovery)]
    for _ in range(500):
        sample = rng.choice(SAMPLES)
        oid, other = sample.failure.split()[0], rng.choice(oids)
        second = rng.choice([rng.choice(sections)[1], f"same_as = {oid}", f"resolved_by = {oid}"])
        rules = f"[{oid}]\n{dict(sections).get(oid, '')}[{other}]\n{second}"
        try:
            config = load(DEVICES + damage(rng, rules, [*".*|([\\=\n 0", ".*", ".0", ""]))
        except Failure:
            continue
        accepted += 1
        for trap in (sample.failure, sample.recovery, other):
            text = damage(rng, line(trap, agent=rng.choice([None, "192.0.2.2"])), ["\t", " = ", ".", ".0", ".1" * 200, ""])
            items = to_events(config, text)
            if any(each.action == "resolve" for each, _ in items):
                items += former_resolves(config, text, FormerKeys())
            assert items and all(each.summary and 0 < len(each.dedup_key) <= 255 for each, _ in items), (rules, text)
    assert accepted > 50
