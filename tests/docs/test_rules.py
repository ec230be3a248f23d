"""Checks that the specification defines each cited rule once, with an example from an existing test."""

import re
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
SPECIFICATION = ROOT / "docs/guarantees/rules.md"
TEXT = SPECIFICATION.read_text()
# Each heading of the third level is a rule, and each of the fourth level is a part of one.
RULES = re.findall(r"^#{3,4} ([^\n]+)\n(.*?)(?=^#|\Z)", TEXT, re.MULTILINE | re.DOTALL)
LABEL = r"[MRI][1-9][0-9]?"
DEFINED = re.findall(rf"^### .* \(({LABEL})\)$", TEXT, re.MULTILINE)
CITING_FILES = ("*.c", "*.h", "*.def", "*.py", "*.md", "*.txt", "*.patch")


def citations():
    """Returns pairs of a file and a label. If a number follows, the match is part of a time zone rule or an SVG path."""
    found = subprocess.run(["grep", "-rIoP", rf"\b{LABEL}\b(?![. ][0-9])", *(f"--include={files}" for files in CITING_FILES),
                            "common", "edge", "global", "docs", "tests"], cwd=ROOT, capture_output=True, text=True, check=True)
    return {tuple(line.rsplit(":", 1)) for line in found.stdout.splitlines()}


def has_test(path, name):
    source = path.read_text()
    if path.suffix == ".py":
        return name.startswith("test_") and f"\ndef {name}(" in source
    if path.suffix == ".c":
        return f"\nstatic void {name}(void **state" in source
    return path in {ROOT / directory / f"{name}.txt" for directory in ("tests/sim/timelines", "tests/scenario")}


def test_each_rule_has_a_label_of_its_own():
    assert len(DEFINED) == TEXT.count("\n### ")
    assert [label for label in DEFINED if DEFINED.count(label) > 1] == []


def test_each_cited_label_has_a_heading():
    assert sorted((file, label) for file, label in citations() if label not in DEFINED) == []


@pytest.mark.parametrize("text", [pytest.param(text, id=heading) for heading, text in RULES])
def test_each_rule_has_one_example_whose_test_exists(text):
    examples = re.findall(r"^\*\*Example\.\*\* (?:.+\n)+Test: \[`(\w+)`\]\((.+)\)$", text, re.MULTILINE)
    assert len(examples) == 1, "write one paragraph that begins with **Example.** and ends with the line Test: [`NAME`](FILE)"
    name, file = examples[0]
    assert has_test((SPECIFICATION.parent / file).resolve(), name), f"{file} has no test {name}"
