"""Decides which alerts a trap triggers or resolves, and writes their text."""

from __future__ import annotations

from typing import NamedTuple

from . import mibs
from .edges import DESCRIPTION_CHARS_MAX, SEVERITIES, Event
from .former_keys import FormerKeys
from .snmptrapd import Trap, Variable, parse_source, parse_trap
from .standard_traps import interface_index, routing_subject, ups_alarm
from .trap_config import TrapConfig
from .trap_keys import dedup_key, format_key, key_parts, known_identity

SUMMARY_CHARS_MAX = 200


class TrapEvent(NamedTuple):
    event: Event
    oids: list[str]  # They select the sender at delivery, so a corrected key_file also applies to queued events.


def describe(config: TrapConfig, variable: Variable) -> str:
    known = variable.oid
    while known and known not in config.names:
        known = mibs.parent(known)
    name = config.names.get(known, "") + variable.oid.removeprefix(known).removesuffix(".0" if known else "")
    value = mibs.ENUMERATIONS.get(f"{known}.{variable.value}") or config.names.get(variable.value, variable.value)
    return f"{name}: {value}"


def headline_details(config: TrapConfig, trap: Trap) -> str:
    """Names the failed part and its state."""
    rules, problem = config.rules, config.rules.problem(trap.oid)
    strings = [routing_subject(trap._replace(oid=problem)), *(variable.value for variable in trap.variables if variable.type == "Text")]
    has_interface_name = trap.value(mibs.IF_NAME) or trap.value(mibs.IF_DESCR)
    if interface_index(trap) and not has_interface_name:
        strings.insert(0, f"interface {interface_index(trap)}")
    suffixes = [trap.suffix(oid.removesuffix(".*")) for oid in rules.key_variables(problem) if oid.endswith(".*")]
    strings += [f"index {suffix}" for suffix in suffixes if suffix]
    states = [variable for _, variable, _ in rules.conditions(rules.v2_form(trap.oid)) if variable in mibs.STATES]
    strings += [mibs.ENUMERATIONS.get(f"{state}.{trap.value(state)}", "") for state in states]
    return ", ".join(dict.fromkeys(filter(None, strings)))


def headline(config: TrapConfig, trap: Trap) -> str:
    named = (oid for oid in (trap.oid, config.rules.v2_form(trap.oid), config.rules.problem(trap.oid)) if oid in config.names)
    subject = ups_alarm(trap) or next(named, trap.oid)
    text = headline_details(config, trap)
    if subject in config.names:
        return f"{config.names[subject]} {text}".strip()
    context = (mibs.SYSTEM, mibs.IF_ENTRY, mibs.IF_X_ENTRY)
    has_message = any(variable.type == "Text" and not mibs.is_within(variable.oid, *context) for variable in trap.variables)
    return text if has_message else f"trap {subject} {text}".strip()


def gauge_warning(config: TrapConfig, trap: Trap) -> str:
    """SNMP sends Unsigned32 as a gauge, so only a person can distinguish a disk's number from a measurement."""
    gauges = [variable.oid for variable in trap.variables if variable.type == "Gauge32"]
    if not gauges or known_identity(config, trap):
        return ""
    return (f"Traps that differ only in {', '.join(gauges)} do not page again. "
            "If such a value identifies the failed part, set dedup_key in traps.ini.")


def key_warning(config: TrapConfig, trap: Trap) -> str:
    if all(key_parts(config, trap)):
        return ""
    return "This trap lacks a variable of its deduplication key, so a recovery may not resolve it. Check dedup_key in traps.ini."


def make_event(config: TrapConfig, trap: Trap, action: str, severity_max: str = "critical") -> TrapEvent:
    alarm = ups_alarm(trap)
    oids = [alarm, mibs.UPS_ALARM_ADDED] if alarm else list(dict.fromkeys([config.rules.v2_form(trap.oid), trap.oid]))
    if alarm == mibs.UPS_ALARM_ON_BATTERY:  # The problem and its recovery must select the same sender.
        oids = [alarm, mibs.UPS_ON_BATTERY]
    severity = max(config.rules.setting("severity", oids, "critical"), severity_max, key=(*SEVERITIES, "ignore").index)
    device = config.devices.get(trap.agent, trap.agent)
    variables = sorted(trap.variables, key=lambda variable: variable.type != "Text")
    details = "\n".join(describe(config, variable) for variable in variables)[:DESCRIPTION_CHARS_MAX - SUMMARY_CHARS_MAX]
    lines = [details, f"Trap {trap.oid} from {trap.source}", key_warning(config, trap), gauge_warning(config, trap)]
    description = "\n".join(filter(None, lines))
    return TrapEvent(Event("ignore" if severity == "ignore" else action, dedup_key(config, trap), severity, device,
                           f"{device}: {headline(config, trap)}"[:SUMMARY_CHARS_MAX], description[:DESCRIPTION_CHARS_MAX]), oids)


def classify(config: TrapConfig, trap: Trap) -> list[TrapEvent]:
    if trap.oid == mibs.HEARTBEAT:
        return [TrapEvent(Event("heartbeat"), [])]
    resolves: dict[tuple[str, str, str], TrapEvent] = {}  # The traps that report one problem can have different senders.
    for oid in config.rules.resolved_traps(trap):
        item = make_event(config, trap._replace(oid=oid), "resolve")
        resolves.setdefault((item.event.action, item.event.dedup_key, config.key_file_for(item.oids)), item)
    return list(resolves.values()) or [make_event(config, trap, "trigger", config.rules.evaluate(trap) or "critical")]


def former_resolves(config: TrapConfig, line: str, former_keys: FormerKeys) -> list[TrapEvent]:
    """Returns the additional events for a line that to_events has recognized as a recovery."""
    recovery, items = parse_trap(line), []
    for oid, key in former_keys.take(config, recovery):
        event, oids = make_event(config, recovery._replace(oid=oid), "resolve")
        items.append(TrapEvent(event._replace(dedup_key=key), oids))
    return items


def to_events(config: TrapConfig, line: str) -> list[TrapEvent]:
    try:
        return classify(config, parse_trap(line))
    except ValueError:  # The alert leaves out the line, because it may contain a community.
        source = parse_source(line)
        device = config.devices.get(source, source)
        return [TrapEvent(Event("trigger", format_key(source, source, ["unreadable"]), "critical", device, f"{device}: unreadable trap",
                                "Check the device's log, and remove any format and outputOption lines from snmptrapd.conf."), [])]
