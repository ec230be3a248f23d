"""A failure and a recovery for each built-in and example rule, with the variables that the MIBs list.

A trap is its OID, followed by snmptrap's arguments for the variables. {n} is the number of the peer or component.
"""

from typing import NamedTuple

from saved_mails import EXAMPLES

MIB2, ENTERPRISES = ".1.3.6.1.2.1", ".1.3.6.1.4.1"
BGP, OSPF, UPS = f"{MIB2}.15", f"{MIB2}.14", f"{MIB2}.33"
ENV_MON, CISCO_BGP = f"{ENTERPRISES}.9.9.13", f"{ENTERPRISES}.9.9.187"
VENDOR_RULES = "".join(path.read_text() for path in sorted(EXAMPLES.glob("trap-rules/*.ini")))


class Sample(NamedTuple):
    summary: str  # a part of the page's summary
    failure: str
    recovery: str
    between: tuple[str, ...] = ()  # what the device sends on its way to the recovery


def link(number):
    return f".1.3.6.1.6.3.1.1.5.{number} {MIB2}.2.2.1.1.{{n}} i {{n}}"


def ups_alarm(number, alarm):
    return f"{UPS}.2.{number} {UPS}.1.6.2.1.1.{{n}} i {{n}} {UPS}.1.6.2.1.2.{{n}} o {UPS}.1.6.3.{alarm}"


def ups_test(result):
    return f"{UPS}.2.2 {UPS}.1.7.1.0 o {UPS}.1.7.7.{{n}} {UPS}.1.7.3.0 i {result}"


def bgp(oid, state, error="0400"):
    address = f"{BGP}.3.1.7.10.0.0.{{n}} a 10.0.0.{{n}}" if oid.startswith(f"{BGP}.0.") else ""
    return f"{oid} {address} {BGP}.3.1.14.10.0.0.{{n}} x {error} {BGP}.3.1.2.10.0.0.{{n}} i {state}"


def ospf(number, table, suffix, columns):
    variables = " ".join(f"{OSPF}.{table}.1.{column}{suffix} {value}" for column, value in columns.items())
    return f"{OSPF}.16.2.{number} {OSPF}.1.1.0 a 10.9.9.9 {variables}"


def neighbor(state):
    return ospf(2, 10, ".10.0.0.{n}.0", {1: "a 10.0.0.{n}", 2: "i 0", 3: "a 10.9.9.{n}", 6: f"i {state}"})


def interface(state):
    return ospf(16, 7, ".0.0.0.0.{n}", {1: "a 0.0.0.0", 2: "i {n}", 12: f"i {state}"})


def virtual(number, table, column, state):
    return ospf(number, table, ".0.0.0.1.10.9.9.{n}", {1: "a 0.0.0.1", 2: "a 10.9.9.{n}", column: f"i {state}"})


def env_mon(number, state):
    table, column = [(2, 7), (3, 6), (4, 3), (5, 3)][(number - 2) % 4]
    entry = f"{ENV_MON}.1.{table}.1"
    return f"{ENV_MON}.3.0.{number} {entry}.2.100{{n}} s Part{{n}}-{'Good' if state == 1 else 'Bad'} {entry}.{column}.100{{n}} i {state}"


def cisco_peer2(number, state):
    entry = f"{CISCO_BGP}.1.2.5.1"
    return f"{CISCO_BGP}.0.{number} {entry}.17.1.4.10.0.0.{{n}} x 0400 {entry}.3.1.4.10.0.0.{{n}} i {state}"


def juniper(number, table, column):
    entry = f"{ENTERPRISES}.2636.3.1.{table}.1"
    return f"{ENTERPRISES}.2636.4.{number} {entry}.1.2.{{n}}.0.0 i 2 {entry}.2.2.{{n}}.0.0 i {{n}} {entry}.{column}.2.{{n}}.0.0 s Part{{n}}"


def fortigate(number):
    root = f"{ENTERPRISES}.12356.101"
    return f"{root}.2.0.{number} {root}.12.3.2.0 a 10.9.9.9 {root}.12.3.3.0 a 10.0.0.1 {root}.12.3.4.0 s branch{{n}}"


def apc(number):
    return f"{ENTERPRISES}.318.0.{number} {ENTERPRISES}.318.2.3.3.0 s Event{number}"


def fan(number):
    return f"{ENTERPRISES}.32473.0.{number} {ENTERPRISES}.32473.1.1.0 i {{n}}"


PEER = "bgpBackwardTransition peer 10.0.0.{n}"
SAMPLES = [
    Sample("linkDown interface {n}", link(3), link(4)),
    Sample("upsAlarmOnBattery", f"{UPS}.2.1 {UPS}.1.2.3.0 i 30", ups_alarm(4, 2)),
    Sample("upsAlarm", ups_alarm(3, "1{n}"), ups_alarm(4, "1{n}")),
    Sample("upsTrapTestCompleted", ups_test(3), ups_test(1), (ups_test(5),)),
    Sample(PEER, bgp(f"{BGP}.0.2", 1), bgp(f"{BGP}.0.1", 6), (bgp(f"{BGP}.7.2", 1),)),
    Sample(PEER, bgp(f"{BGP}.7.2", 1), bgp(f"{BGP}.7.1", 6, "0000"), (bgp(f"{BGP}.7.2", 3, "0605"),)),
    Sample("ospfNbrStateChange neighbor 10.0.0.{n}, down", neighbor(1), neighbor(8), tuple(map(neighbor, (2, 3, 5, 6, 7)))),
    Sample("ospfIfStateChange interface 0.0.0.0 (ifIndex {n}), down", interface(1), interface(5), (interface(3),)),
    Sample("ospfVirtIfStateChange neighbor 10.9.9.{n} in area 0.0.0.1, down", virtual(1, 9, 7, 1), virtual(1, 9, 7, 4)),
    Sample("ospfVirtNbrStateChange neighbor 10.9.9.{n} in area 0.0.0.1, down", virtual(3, 11, 5, 1), virtual(3, 11, 5, 8)),
    Sample("fanFailed", fan(1), fan(2)),
    *(Sample("problem Part{n}-Bad, index 100{n}, critical", env_mon(failure, 3), env_mon(change, 1), (env_mon(change, 2),))
      for change in (6, 7, 8, 9) for failure in (change, change - 4)),
    Sample(PEER, bgp(f"{CISCO_BGP}.0.1", 1), bgp(f"{CISCO_BGP}.0.1", 6), (bgp(f"{BGP}.7.2", 1), bgp(f"{CISCO_BGP}.0.1", 4))),
    Sample(PEER, bgp(f"{CISCO_BGP}.0.2", 1), bgp(f"{BGP}.7.1", 6)),
    *(Sample("10.0.0.{n}", cisco_peer2(failure, 1), cisco_peer2(recovery, 6)) for failure, recovery in ((6, 5), (7, 7), (8, 5))),
    *(Sample("Part{n}", juniper(f"1.{number}", 8, 6), juniper(f"2.{number}", 8, 6)) for number in (1, 2, 3)),
    *(Sample("Part{n}", juniper(f"1.{failure}", 15, 5), juniper(recovery, 15, 5))
      for failure, recovery in ((5, "1.6"), (7, "1.8"), (9, "2.4"), (10, "1.11"), (12, "2.4"))),
    Sample("fgTrapVpnTunDown branch{n}", fortigate(302), fortigate(301)),
    *(Sample(f"Event{failure}", apc(failure), apc(recovery))
      for failure, recovery in {1: 8, 2: 33, 3: 10, 4: 38, 5: 9, 6: 34, 7: 11, 17: 36, 20: 23, 21: 23, 22: 23, 31: 35, 53: 54}.items()),
]
