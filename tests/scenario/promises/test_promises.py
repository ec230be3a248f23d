"""Runs the situations in docs/guarantees/promises.md, and compares that document with the results."""

import re
from pathlib import Path

import pytest
from situation_player import play

HERE = Path(__file__).resolve().parent
DOCUMENT = (HERE.parents[2] / "docs/guarantees/promises.md").read_text()
TIME = re.compile(r"\b\d\d:\d\d(?::\d\d)?")


def read_situations(name):
    """Returns the quotation and the transcript of each situation, by its name."""
    situations = {}
    for block in (HERE / name).read_text().split("\n\n"):
        title, *lines = block.splitlines()
        quotation = [line.removeprefix("> ") for line in lines if line.startswith("> ")]
        assert quotation, f"{title} does not quote the document"
        assert title[2:] not in situations
        situations[title[2:]] = " ".join(quotation), lines[len(quotation):]
    return situations


def read_table():
    """Returns the pages of each row, by the text of its other cells."""
    lines = DOCUMENT.split("\n## What happens if")[1].splitlines()
    rows = [line.strip("| ").split(" | ") for line in lines if line.startswith("|") and not line.startswith(("| If", "|-"))]
    return {f"{situation} | {explanation}": pages for situation, pages, explanation in rows}


ROWS, SENTENCES = read_situations("rows.txt"), read_situations("sentences.txt")


def check_transcript(transcript):
    assert "\n".join(play([line for line in transcript if not line.startswith(" ")])) == "\n".join(transcript)


def test_every_row_has_a_situation_with_the_same_text():
    assert list(read_table()) == [quotation for quotation, _ in ROWS.values()]


@pytest.mark.parametrize("name", ROWS)
def test_row(name):
    quotation, transcript = ROWS[name]
    check_transcript(transcript)
    text = "\n".join(transcript)
    first, *further = (" ".join(page) for page in re.findall(r"(\S+) page to (.*?):", text))
    assert first.startswith("03:00:02 alice (db1")
    assert transcript[-1] == "03:20 end"
    assert read_table()[quotation] == (", ".join(further).replace(" (db1)", "") or "None")
    assert set(TIME.findall(quotation)) <= set(TIME.findall(text))


@pytest.mark.parametrize("name", SENTENCES)
def test_sentence(name):
    quotation, transcript = SENTENCES[name]
    assert quotation in " ".join(DOCUMENT.split())
    check_transcript(transcript)
