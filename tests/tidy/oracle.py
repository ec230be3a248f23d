"""Checks that the oracle judges from outside. It may include only its own headers and those of common/base.

usage: oracle.py SOURCE
"""
import re
import sys
from pathlib import Path

ALLOWED = ("tests/sim/oracle/", "common/base/")


def offences(name: str, text: str) -> list[str]:
    return [f"{name}:{number}: the oracle must not use the engines, their ledger or the simulator: {line.strip()}"
            for number, line in enumerate(text.splitlines(), 1)
            if ((found := re.match(r'\s*#\s*include\s+[<"](.*/.*)[">]', line)) and (".." in found[1] or not found[1].startswith(ALLOWED)))
            or re.search(r"\bledger|^\s*extern\b.*\(", line, re.IGNORECASE)]


if __name__ == "__main__":
    # These examples show that the check can fail.
    for bad in '#include "global/core/global.h"', '#include "tests/sim/history.h"', "struct ledger_row *row;", "extern int engine(void);":
        assert offences("", bad), bad
    files = sorted(Path(sys.argv[1], ALLOWED[0]).glob("*.[ch]"))
    found_offences = [line for path in files for line in offences(ALLOWED[0] + path.name, path.read_text(encoding="utf-8"))]
    print(*found_offences, sep="\n")
    sys.exit(1 if found_offences or not files else 0)
