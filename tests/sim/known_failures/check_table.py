#!/usr/bin/env python3
"""Checks that the manual publishes the seeds that the tests run, and the failures that list.txt has for them."""
import argparse
import re
import sys
from pathlib import Path

DIRECTORY = Path(__file__).resolve().parent
DOCUMENT = DIRECTORY.parents[2] / "docs/guarantees/exceptions.md"
HARMS = {
    "late_page": "A late page or escalation",
    "wrong_step": "A page for the wrong step or person",
    "wrong_state": "A wrong state, or a request that does not take effect in time",
    "extra_page": "An extra page or a wrong duplicate mark",
    "wrong_followup": "A missing or wrong follow-up",
}


def expected_text(first: int, count: int) -> str:
    seeds: dict[str, set[int]] = {harm: set() for harm in HARMS}
    entries = (DIRECTORY / "list.txt").read_text(encoding="utf-8")
    for harm, seed in re.findall(r"^ *(\w+) \S+ --oracle --seed (\d+)", entries, re.MULTILINE):
        if first <= int(seed) < first + count:
            seeds[harm].add(int(seed))
    total = len(set().union(*seeds.values()))
    return "\n".join([
        "```sh", f"tests/sim/run --oracle --first {first} --seeds {count}", "```", "",
        "| Harm | Seeds |", "|---|---|",
        "| An alert that no page names | 0 |", "| A lost confirmed answer | 0 |",  # The simulator rejects such entries.
        *(f"| {title} | {len(seeds[harm])} |" for harm, title in HARMS.items()),
        f"| Any harm | {total} ({total / count:.2%}) |", "", ""])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--first", type=int, required=True)
    parser.add_argument("--seeds", type=int, required=True)
    arguments = parser.parse_args()
    text = expected_text(arguments.first, arguments.seeds)
    if text not in DOCUMENT.read_text(encoding="utf-8"):
        sys.exit(f"{DOCUMENT} differs from the list of known failures. Replace its command and table with:\n\n{text}")


if __name__ == "__main__":
    main()
