"""Reconstructs the keys that a problem had before its rule or its device was configured, so that a recovery resolves those alerts too."""

from __future__ import annotations

import itertools
from collections.abc import Iterator

from . import mibs
from .snmptrapd import Trap
from .standard_traps import LINK_AND_UPS_RULES
from .trap_config import TrapConfig
from .trap_keys import dedup_key, default_identity, format_key, known_identity

KEYS_MAX = 1000  # Most of these keys have no alert, but they use up the queue and the sender's rate limit.


def identities(config: TrapConfig, trap: Trap) -> Iterator[list[str]]:
    """The default key contains the failure's state, which the recovery does not report, so each known state is tried."""
    yield known_identity(config, trap) or default_identity(trap)
    if config.rules.problem(trap.oid) in LINK_AND_UPS_RULES:
        return
    yield default_identity(trap)
    for state in filter(trap.value, mibs.STATES):
        for number in mibs.values_of(state):
            variables = [each._replace(value=number) if mibs.is_within(each.oid, state) else each for each in trap.variables]
            yield default_identity(trap._replace(variables=variables))


def candidates(config: TrapConfig, trap: Trap) -> Iterator[str]:
    agents, sources = config.addresses(trap.agent), config.addresses(trap.source)
    origins = [(trap.agent, trap.source), *((trap.agent, source) for source in sources),
               *((agent, agent if agents == sources else trap.source) for agent in agents)]
    for (agent, source), identity in itertools.product(dict.fromkeys(origins), identities(config, trap)):
        yield format_key(agent, source, identity)


class FormerKeys:
    """Returns each key only once, because its alert can only have opened before this process started."""

    def __init__(self) -> None:
        self.taken: set[str] = set()

    def take(self, config: TrapConfig, recovery: Trap) -> Iterator[tuple[str, str]]:
        """Yields the OID and key of each failure. A device sends both traps in the same form, so OIDs next to the recovery's suffice."""
        oids = config.rules.resolved_traps(recovery)
        for oid in [oid for oid in oids if mibs.parent(oid) == mibs.parent(recovery.oid)] or oids:
            failure = recovery._replace(oid=oid)
            current = dedup_key(config, failure)
            for key in candidates(config, failure):
                if len(self.taken) == KEYS_MAX:
                    return
                if key != current and key not in self.taken:
                    self.taken.add(key)
                    yield oid, key
