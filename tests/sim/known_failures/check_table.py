#!/usr/bin/env python3
"""Checks that the manual publishes the seeds and the failures in measured.txt."""
import re
import sys
from pathlib import Path

DIRECTORY = Path(__file__).resolve().parent
DOCUMENT = DIRECTORY.parents[2] / "docs/guarantees/exceptions.md"
HARMS = {
    "not_named": "An alert that no page names",
    "answer_lost": "A lost confirmed answer",
    "never_sent": "An expected page or step that is not sent",
    "after_answer": "A page despite a confirmed answer",
    "late_page": "A late page or escalation",
    "wrong_step": "A page for the wrong step or person",
    "wrong_state": "A wrong state, or a request that does not take effect in time",
    "extra_page": "An extra page or a wrong duplicate mark",
    "wrong_followup": "A missing or wrong follow-up",
}


def expected_text() -> str:
    entries = (DIRECTORY / "measured.txt").read_text(encoding="utf-8")
    [(arguments, count)] = re.findall(r"^# (--first \d+ --seeds (\d+))$", entries, re.MULTILINE)
    seeds: dict[str, set[int]] = {harm: set() for harm in HARMS}
    for harm, seed in re.findall(r"^(\w+) \S+ --oracle --seed (\d+)", entries, re.MULTILINE):
        seeds[harm].add(int(seed))
    total = len(set().union(*seeds.values()))
    return "\n".join([
        "```sh", f"tests/sim/run --oracle {arguments}", "```", "",
        "| Harm | Seeds |", "|---|---|",
        *(f"| {title} | {len(seeds[harm])} |" for harm, title in HARMS.items()),
        f"| Any harm | {total} ({total / int(count):.2%}) |", "", ""])


if __name__ == "__main__":
    if expected_text() not in DOCUMENT.read_text(encoding="utf-8"):
        sys.exit(f"{DOCUMENT} differs from measured.txt. Replace its command and table with:\n\n{expected_text()}")
