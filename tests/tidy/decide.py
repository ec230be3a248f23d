"""Checks the boundaries of the paging engine.

`decide` may include only the read-only facts, so that it cannot depend on nodes, leases or clocks. Only the facts' own directory may
write them, and the global tier and standby may not search the text of JSON.

usage: decide.py SOURCE
"""
import re
import sys
from pathlib import Path

BASE = "common/core/escalation"
ALLOWED = re.compile(rf"common/base/(vec|invariant)\.h|{BASE}/(decide/\w+|facts/facts|facts/new_fact|reopen)\.h")
FACTS = "facts|shared|owner|at|ends|restart|acks|marks|notified|shifts|actions|messages|deliveries|paged"


def objection(name: str, line: str) -> str | None:
    include = re.match(r'\s*#\s*include\s+[<"](.*)[">]', line)
    if name.startswith(f"{BASE}/decide/") and ((include and not ALLOWED.fullmatch(include[1])) or "wall_ms" in line):
        return "decide must not use nodes, leases or clocks; add the observation to its input instead"
    if not name.startswith(f"{BASE}/facts/") and re.search(rf"WRITES_FACTS|facts/internal\.h|unconst\(&?\w+->({FACTS})\b", line):
        return "facts are read-only here; add a function to facts/record.h instead"
    if name.startswith(("global/", "edge/core/standby")) and re.search(r'(str_contains|strstr|memmem)\(.*"\\"', line):
        return "parse the JSON instead of searching its text"
    return None


if __name__ == "__main__":
    # These examples show that the checks can fail.
    for bad in '#include "common/base/now.h"', f'#include "{BASE}/lease_times.h"', f'#include "{BASE}/facts/record.h"', "f->step_wall_ms":
        assert objection(f"{BASE}/decide/runs.c", bad), bad
    for bad in "#define WRITES_FACTS", "p = unconst(&i->at);", r'str_contains(body, STR("\"yields\":true"))':
        assert objection("global/core/global.c", bad), bad
    source = Path(sys.argv[1])
    assert (source / BASE / "decide/decide.c").exists()
    names = sorted(str(path.relative_to(source)) for top in ("common", "edge", "global") for path in (source / top).rglob("*.[ch]"))
    found = [f"{file}:{number}: {why}: {text.strip()}" for file in names
             for number, text in enumerate((source / file).read_text(encoding="utf-8").splitlines(), 1) if (why := objection(file, text))]
    print(*found, sep="\n")
    sys.exit(1 if found else 0)
