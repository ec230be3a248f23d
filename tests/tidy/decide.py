"""Checks that `decide` includes only the facts, so that it cannot depend on nodes, leases or clocks.

usage: decide.py SOURCE
"""
import re
import sys
from pathlib import Path

DIRECTORY = "common/core/escalation"
ALLOWED = {"common/base/vec.h", *(f"{DIRECTORY}/{name}.h" for name in ("decide", "decide_rules", "shared_incident"))}


def offences(name: str, text: str) -> list[str]:
    return [f"{name}:{number}: decide must not use nodes, leases or clocks; add the observation to its input instead: {line.strip()}"
            for number, line in enumerate(text.splitlines(), 1)
            if ((found := re.match(r'\s*#\s*include\s+[<"](.*)[">]', line)) and found[1] not in ALLOWED) or "wall_ms" in line]


if __name__ == "__main__":
    # These examples show that the check can fail.
    for bad in '#include "common/base/now.h"', f'#include "{DIRECTORY}/lease_times.h"', "return facts->step_wall_ms;":
        assert offences("", bad), bad
    files = sorted(Path(sys.argv[1], DIRECTORY).glob("decide*.[ch]"))
    found_offences = [line for path in files for line in offences(f"{DIRECTORY}/{path.name}", path.read_text(encoding="utf-8"))]
    print(*found_offences, sep="\n")
    sys.exit(1 if found_offences or not files else 0)
