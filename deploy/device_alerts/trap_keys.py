"""Computes the deduplication key of a trap."""

from __future__ import annotations

import json
import re

from . import standard_traps
from .edges import KEY_CHARS_MAX
from .snmptrapd import Trap
from .text import digest
from .trap_config import TrapConfig

CHANGING_TYPES = ("Timeticks", "DateAndTime", "Counter32", "Counter64", "Gauge32", "Float", "Double")
# A time counts only after a date, because 01:02:03 can also be the position of a disk.
MONTH = "(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)"
DATE = rf"\d{{4}}[-/]\d\d?[-/]\d\d?|\d\d?[-/.]\d\d?[-/.]\d{{4}}|(?:(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun) )?{MONTH} \d\d?(?: \d{{4}})?"
TIMESTAMP = re.compile(rf"\b(?:{DATE})[T, ]+\d\d?:\d\d?:\d\d?(?:\.\d+)?(?: [AP]M)?")


def key_parts(config: TrapConfig, trap: Trap) -> list[str]:
    """Returns the parts of the configured or built-in key, if there is one. A part is empty if the trap lacks its variable."""
    problem = config.rules.problem(trap.oid)
    if not config.rules.setting("dedup_key", [problem]):
        return standard_traps.identity(trap._replace(oid=problem))
    return [problem, *(trap.suffix(oid.removesuffix(".*")) if oid.endswith(".*") else trap.value(oid)
                       for oid in config.rules.key_variables(problem))]


def known_identity(config: TrapConfig, trap: Trap) -> list[str]:
    parts = key_parts(config, trap)
    return parts if all(parts) else []


def default_identity(trap: Trap) -> list[str]:
    # The OID of a changing variable still counts, because its instance says which sensor or disk it belongs to.
    stable = [(variable.oid, "" if variable.type in CHANGING_TYPES else TIMESTAMP.sub("", variable.value)) for variable in trap.variables]
    return [trap.oid, digest(json.dumps(sorted(stable)).encode())]


def format_key(agent: str, source: str, identity: list[str]) -> str:
    # Neither address is unique: a proxy forwards for many devices, and many devices report the same factory address.
    key = " ".join([agent if agent == source else f"{agent}@{source}", *identity])
    return key if len(key) <= KEY_CHARS_MAX else digest(key.encode())


def dedup_key(config: TrapConfig, trap: Trap) -> str:
    """Uses a device's first address instead of its name, so that naming or renaming the device does not change its keys."""
    identity = known_identity(config, trap) or default_identity(trap)
    return format_key(config.addresses(trap.agent)[0], config.addresses(trap.source)[0], identity)
