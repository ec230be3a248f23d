"""Checks the OID sections of traps.ini, and combines them with the built-in rules."""

from __future__ import annotations

import re

from . import mibs
from .edges import SEVERITIES
from .settings import Failure
from .snmptrapd import Trap, v1_form
from .standard_traps import LINK_AND_UPS_RULES, ROUTING_RULES

# The pattern that each setting must match, and its description.
SETTINGS = {
    "name": (".+", "one line of text"),
    "key_file": (".+", "the path of a file"),
    "severity": ("|".join((*SEVERITIES, "ignore")), f"{', '.join(SEVERITIES)} or ignore"),
    "dedup_key": (rf"device(?:\s+{mibs.OID_PATTERN}(?:\.\*)?)*",
                  'the word "device", optionally followed by the numeric OIDs of variables; write OID.* for a variable\'s suffix'),
    "resolved_by": (rf"{mibs.OID_PATTERN}(?:\s+{mibs.OID_PATTERN})*", "numeric OIDs that start with a dot"),
    "same_as": (mibs.OID_PATTERN, "one numeric OID that starts with a dot"),
}
CONDITION = re.compile(rf"(resolve|ignore|error|warning|info)({mibs.OID_PATTERN})")
# "normal(1)" and "1, 4" are valid patterns, but match no number.
MISWRITTEN_NUMBERS = re.compile(r"[\w-]+ ?\(\d+\)|[\d|]+[ ,][\d ,|]+")
DECORATED = re.compile(r"""(["']?)(.+?)\1(?:\s+[#;].*)?""")


def without_decoration(pattern: str) -> str:
    """Removes enclosing quotes and a trailing comment, unless they are part of the regular expression's syntax."""
    found = DECORATED.fullmatch(pattern)
    try:
        return re.compile(found[2]).pattern if found else pattern
    except (re.error, OverflowError, RecursionError):
        return pattern


def matches(pattern: str, value: str) -> bool:
    """A value can itself contain quotes or a number sign, so the pattern also counts as it was written."""
    return any(re.fullmatch(reading, value) for reading in (pattern, without_decoration(pattern)))


def check_condition(where: str, variable: str, pattern: str) -> None:
    try:
        re.compile(pattern)
    except (re.error, OverflowError, RecursionError) as error:
        raise Failure(f"{where} is not a valid regular expression: {error}") from error
    if "\n" in pattern or matches(pattern, ""):
        raise Failure(f"{where} must be one line that does not match an empty value; list the values, as in 1|4")
    if MISWRITTEN_NUMBERS.fullmatch(without_decoration(pattern)):
        raise Failure(f"{where} matches no number; write only the numbers, as in 1|4")
    known = mibs.values_of(variable)
    if known and not any(matches(pattern, value) for value in known):
        choices = ", ".join(f"{number} for {name}" for number, name in known.items())
        raise Failure(f"{where} matches none of the variable's values; use {choices}")


def check_syntax(oid: str, section: dict[str, str]) -> None:
    if not re.fullmatch(mibs.OID_PATTERN, oid):
        raise Failure(f"[{oid}] is not a valid section; use [tocsin], [devices] or a numeric OID that starts with a dot")
    for name, value in section.items():
        if condition := CONDITION.fullmatch(name):
            check_condition(f"[{oid}] {name}", condition[2], value)
        elif name not in SETTINGS:
            raise Failure(f'[{oid}] has the unknown setting "{name}"; use one of {", ".join(SETTINGS)}, or test a variable with '
                          "resolve, ignore, error, warning or info and its numeric OID, as in resolve.1.3.6.1.2.1.2.2.1.8 = 1")
        elif not re.fullmatch(SETTINGS[name][0], value):
            raise Failure(f"[{oid}] {name} must be {SETTINGS[name][1]}")


def with_defaults(section: dict[str, str], defaults: dict[str, str]) -> dict[str, str]:
    """The section's own settings come first, because the first matching condition decides."""
    return section | {name: value for name, value in defaults.items() if name not in section}


class TrapRules:
    """A problem is the OID of the section that defines an alert's key. Several traps can report it."""

    def __init__(self, sections: dict[str, dict[str, str]]) -> None:
        for oid, section in sections.items():
            check_syntax(oid, section)
        self.sections = dict(sections)
        self.with_key = {oid for oid, section in sections.items() if "dedup_key" in section}
        self._add_built_in_rules()
        # Only these sections are certainly about one trap. The SNMPv1 form of a subtree's OID could be an unrelated trap.
        traps = [oid for oid, section in self.sections.items() if section.keys() & {"resolved_by", "same_as"} or self.conditions(oid)]
        self.v2_forms = {v1_form(oid): oid for oid in traps if v1_form(oid) not in traps and not self._has_key_for_v1(oid)}
        self.reporters: dict[str, list[str]] = {}  # the traps that report each problem
        for oid in (*traps, *self.v2_forms):
            self.reporters.setdefault(self.problem(oid), []).append(oid)
        self.recoveries: dict[str, list[str]] = {}  # the problems that each trap resolves
        for oid in traps:
            for recovery in self.sections[oid].get("resolved_by", "").split():
                for form in {recovery} if self._has_key_for_v1(recovery) else {recovery, v1_form(recovery)}:
                    self.recoveries.setdefault(form, []).append(oid)
        for oid in traps:
            self._check_references(oid, sections.get(oid, {}))

    def _add_built_in_rules(self) -> None:
        def is_replaced(oid: str) -> bool:
            return bool(self.setting("dedup_key", [oid]))

        for oid, rule in (LINK_AND_UPS_RULES | ROUTING_RULES).items():
            own, is_routing = self.sections.get(oid, {}), oid in ROUTING_RULES
            if "same_as" in own or (is_routing and is_replaced(oid)):
                continue
            recoveries = [each for each in rule.get("resolved_by", "").split() if not (is_routing and is_replaced(each))]
            self.sections[oid] = with_defaults(own, rule) | {"resolved_by": " ".join([own.get("resolved_by", ""), *recoveries])}
            self.with_key.add(oid)

    def _has_key_for_v1(self, oid: str) -> bool:
        return not self.with_key.isdisjoint((v1_form(oid), mibs.parent(v1_form(oid))))

    def _check_references(self, oid: str, own: dict[str, str]) -> None:
        problem = self.problem(oid)
        states = [variable for result, variable, _ in self.conditions(oid) if result == "resolve"]
        if "same_as" in own and own.keys() & {"dedup_key", "resolved_by"}:
            raise Failure(f"[{oid}] has same_as, so it uses the dedup_key and resolved_by of [{problem}]; remove its own")
        if "same_as" in own and problem not in self.with_key:
            raise Failure(f"[{oid}] same_as must name a section with dedup_key, or a trap with a built-in rule")
        if (states or "resolved_by" in own) and problem not in self.with_key:
            raise Failure(f"[{oid}] needs dedup_key, so that a recovery can find its problem")
        if problem in self.recoveries.get(oid, []):
            raise Failure(f"[{oid}] is resolved by itself, so it would never page; remove it from resolved_by, "
                          "and test its state with resolve.OID = VALUE")
        if oid in self.recoveries and ("same_as" in own or any(map(CONDITION.fullmatch, own))):
            raise Failure(f"[{oid}] always resolves [{self.recoveries[oid][0]}]; remove its conditions and same_as, which have no effect")
        for variable in self.key_variables(problem):
            if f"resolve{variable}" in own:
                raise Failure(f"[{oid}] has the state {variable} in dedup_key, so a recovery would not find its problem; "
                              f"remove it, or write {variable}.* for its suffix")

    def setting(self, name: str, oids: list[str], default: str = "") -> str:
        """Returns the value from the most specific section that has the setting and contains one of the OIDs."""
        found = [root for root, section in self.sections.items() if name in section and any(mibs.is_within(oid, root) for oid in oids)]
        return self.sections[max(found, key=lambda root: root.count("."))][name] if found else default

    def v2_form(self, oid: str) -> str:
        return self.v2_forms.get(oid, oid)

    def problem(self, oid: str) -> str:
        oid = self.v2_form(oid)
        return self.sections.get(oid, {}).get("same_as", oid)

    def key_variables(self, problem: str) -> list[str]:
        return self.setting("dedup_key", [problem]).split()[1:]

    def conditions(self, oid: str) -> list[tuple[str, str, str]]:
        """Returns the result, variable and pattern of each condition that a section has or inherits."""
        own = self.sections.get(oid, {})
        section = with_defaults(own, self.sections.get(own.get("same_as", ""), {}))
        return [(found[1], found[2], pattern) for name, pattern in section.items() if (found := CONDITION.fullmatch(name))]

    def evaluate(self, trap: Trap) -> str:
        """Returns the result of the first matching condition, if any."""
        conditions = self.conditions(self.v2_form(trap.oid))
        return next((result for result, variable, pattern in conditions if matches(pattern, trap.value(variable))), "")

    def resolved_traps(self, trap: Trap) -> list[str]:
        """Returns the OIDs of the traps whose alerts this trap resolves."""
        problems = self.recoveries.get(trap.oid) or ([self.problem(trap.oid)] if self.evaluate(trap) == "resolve" else [])
        return [oid for problem in problems for oid in dict.fromkeys([problem, *self.reporters[problem]])]
