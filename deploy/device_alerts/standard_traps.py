"""The built-in rules and keys, for the traps of IF-MIB, UPS-MIB, BGP4-MIB and OSPF-TRAP-MIB."""

from __future__ import annotations

import re

from . import mibs
from .snmptrapd import Trap

# These also apply with a user's dedup_key.
LINK_AND_UPS_RULES = {
    mibs.LINK_DOWN: {"resolved_by": mibs.LINK_UP},
    mibs.UPS_ALARM_ADDED: {"resolved_by": mibs.UPS_ALARM_REMOVED},
    mibs.UPS_TEST_COMPLETED: {f"resolve{mibs.UPS_TEST_RESULT}": "1", f"ignore{mibs.UPS_TEST_RESULT}": "4|5|6"},
}

# A user's dedup_key replaces these, because it may contain the state or leave out the peer.
ROUTING_RULES = {
    # bgpPeerState is not tested, because some versions of FRR report "established" in a backward transition.
    **{oid: {"resolved_by": " ".join(mibs.BGP_ESTABLISHED)} for oid in mibs.BGP_BACKWARD},
    # A failing adjacency falls back to down, init or exchangeStart. twoWay is the final state if neither router is a designated router.
    mibs.OSPF_NBR_CHANGE: {f"resolve{mibs.OSPF_NBR_STATE}": "4|8", f"ignore{mibs.OSPF_NBR_STATE}": "2|6|7"},
    mibs.OSPF_VIRT_NBR_CHANGE: {f"resolve{mibs.OSPF_VIRT_NBR_STATE}": "8", f"ignore{mibs.OSPF_VIRT_NBR_STATE}": "2|4|6|7"},
    mibs.OSPF_IF_CHANGE: {f"resolve{mibs.OSPF_IF_STATE}": "2|4|5|6|7", f"ignore{mibs.OSPF_IF_STATE}": "3"},
    mibs.OSPF_VIRT_IF_CHANGE: {f"resolve{mibs.OSPF_VIRT_IF_STATE}": "4"},
}

# What each trap is about, and its state variable.
OSPF_OBJECTS = {
    mibs.OSPF_NBR_CHANGE: ("neighbor", mibs.OSPF_NBR_STATE),
    mibs.OSPF_VIRT_NBR_CHANGE: ("virtual-neighbor", mibs.OSPF_VIRT_NBR_STATE),
    mibs.OSPF_IF_CHANGE: ("interface", mibs.OSPF_IF_STATE),
    mibs.OSPF_VIRT_IF_CHANGE: ("virtual-link", mibs.OSPF_VIRT_IF_STATE),
}


def interface_index(trap: Trap) -> str:
    """Some devices leave out ifIndex, but it is also the instance of the interface's other variables."""
    instances = (variable.oid.removeprefix(f"{table}.").partition(".")[2]
                 for variable in trap.variables for table in (mibs.IF_ENTRY, mibs.IF_X_ENTRY) if mibs.is_within(variable.oid, table))
    return trap.value(mibs.IF_INDEX) or next((instance for instance in instances if instance not in ("", "0")), "")


def ups_alarm(trap: Trap) -> str:
    """In RFC 1628, upsAlarmDescr is unique among a UPS's alarms. The battery alarm has its own trap, but is removed like the others."""
    if trap.oid == mibs.UPS_ON_BATTERY:
        return mibs.UPS_ALARM_ON_BATTERY
    alarm = trap.value(mibs.UPS_ALARM_DESCR) if trap.oid == mibs.UPS_ALARM_ADDED else ""
    return re.sub(r"(\.0){1,2}$", "", alarm)  # .0.0 means that the alarm is unknown.


def bgp_peer(trap: Trap) -> str:
    """The traps of RFC 1657 have the peer's address only as a suffix."""
    suffix = trap.suffix(mibs.BGP_PEER_STATE)
    return suffix if "." in suffix else trap.value(mibs.BGP_PEER_ADDRESS)


def ospf_index(trap: Trap) -> tuple[str, str]:
    """Each table's first two columns are its index, and the first is an address. Routers may leave out either a column or the suffix."""
    state = OSPF_OBJECTS[trap.oid][1]
    entry, suffix = mibs.parent(state), trap.suffix(state).split(".")
    address = ".".join(suffix[:4]) if len(suffix) >= 4 else ""
    return trap.value(f"{entry}.1") or address, trap.value(f"{entry}.2") or ".".join(suffix[4:]) or "0"


def identity(trap: Trap) -> list[str]:
    """Returns the parts of the built-in key. A part is empty if the trap lacks its variable."""
    if trap.oid == mibs.LINK_DOWN:
        return ["link", interface_index(trap)]
    if trap.oid == mibs.UPS_TEST_COMPLETED:
        return ["ups-test", trap.value(mibs.UPS_TEST_ID)]
    if trap.oid in (mibs.UPS_ON_BATTERY, mibs.UPS_ALARM_ADDED):
        return ["ups-alarm", ups_alarm(trap)]
    if trap.oid in mibs.BGP_BACKWARD:
        return ["bgp", bgp_peer(trap)]
    if trap.oid in OSPF_OBJECTS:  # The router ID separates OSPF processes whose addresses overlap.
        return [f"ospf-{OSPF_OBJECTS[trap.oid][0]}", *ospf_index(trap), *trap.value(mibs.OSPF_ROUTER_ID).split()]
    return []


def routing_subject(trap: Trap) -> str:
    """Names the peer, neighbor or interface of a BGP or OSPF trap."""
    if trap.oid not in ROUTING_RULES or not all(identity(trap)):
        return ""
    if trap.oid in mibs.BGP_BACKWARD:
        return f"peer {bgp_peer(trap)}"
    if trap.oid in (mibs.OSPF_VIRT_NBR_CHANGE, mibs.OSPF_VIRT_IF_CHANGE):
        area, neighbor = ospf_index(trap)
        return f"neighbor {neighbor} in area {area}"
    address, if_index = ospf_index(trap)
    return f"{OSPF_OBJECTS[trap.oid][0]} {address}" + ("" if if_index == "0" else f" (ifIndex {if_index})")
