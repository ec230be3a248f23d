"""Checks every command in the guides. Shell blocks must parse, and tocsin's programs must know each subcommand and flag.

Other tests also run the commands of the tutorial, the setup guides, the day 2 checklists and the runbooks."""

import functools
import itertools
import os
import re
import shlex
import subprocess
import textwrap
from pathlib import Path

import pytest
from test_navigation import DOCS, SECTIONS

PROGRAMS = Path(os.environ["TOCSINCTL"]).parent
PROGRAM = "(?:tocsinctl|tocsin-edge|tocsin-global)"
GUIDES = ["../README.md", *(name for title in SECTIONS if title != "Reference" for name in SECTIONS[title])]


@functools.cache
def output(program, *args):
    return subprocess.run([PROGRAMS / program, *args], capture_output=True, text=True, check=True).stdout


def flags_in(text):
    return set(re.findall(r"(?<![\w-])--?[A-Za-z][\w.-]*\w|(?<![\w-])-[A-Za-z]\b", text.replace("[no-]", "")))


@functools.cache
def commands():
    """Maps each command of tocsinctl to its flags."""
    helps = re.split(r"^usage: tocsinctl ", output("tocsinctl", "--help-long"), flags=re.MULTILINE)[2:]
    return {re.split(r" [A-Z\[]|\n", text)[0]: flags_in("\n".join(re.findall(r"^ +(-.*?)(?:  |$)", text, re.MULTILINE))) | {"--help"}
            for text in helps}


def is_flag(word):
    return re.match(r"--?[A-Za-z]", word) is not None


def problem(line):
    """Returns what is wrong with a command line that starts with one of the programs, or None."""
    lexer = shlex.shlex(line, posix=True, punctuation_chars="|&;<>()")
    lexer.whitespace_split = True
    program, *args = itertools.takewhile(lambda word: not re.fullmatch(r"[|&;<>()]+", word), lexer)
    if args[:1] in ([], ["help"], ["--help"], ["--help-long"], ["--version"]):
        return None
    if program == "tocsinctl":
        words = list(itertools.takewhile(re.compile("[a-z][a-z-]*").fullmatch, itertools.dropwhile(is_flag, args)))
        name = next((name for n in (4, 3, 2, 1) if (name := " ".join(words[:n])) in commands()), None)
        # A group such as "silence" runs its default command.
        group = [flags for other, flags in commands().items() if other.startswith(" ".join(words) + " ")]
        if name is None and not group:
            return f"{line}: unknown command"
        known = commands()[name] if name else set().union(*group)
    else:
        known = flags_in(output(program, "--help"))
    unknown = {re.sub(r"^--no-", "--", arg.partition("=")[0]) for arg in args if is_flag(arg)}
    unknown -= {re.sub(r"^--no-", "--", flag) for flag in known}
    return f"{line}: unknown flags {sorted(unknown)}" if unknown else None


def scripts(text):
    for language, block in re.findall(r"^ *```(sh|console)\n(.*?)^ *```", text, re.MULTILINE | re.DOTALL):
        script = textwrap.dedent(block).replace("\\\n", " ")
        yield script if language == "sh" else "\n".join(re.findall(r"^\$ (.*)", script, re.MULTILINE))


@pytest.mark.parametrize("guide", GUIDES)
def test_the_commands_of_a_guide(guide):
    text = (DOCS / guide).read_text()
    lines = re.findall(rf"(?<!`)`({PROGRAM} [^`]+)`", text)
    for script in scripts(text):
        parsed = subprocess.run(["bash", "-n"], input=script, capture_output=True, text=True, check=False)
        assert parsed.returncode == 0, script + parsed.stderr
        lines += re.findall(rf"(?:^|[|&;(]|sudo(?: -u \S+)?) *(?:[\w./]+/)?({PROGRAM} .*)", script, re.MULTILINE)
    assert [found for line in lines if (found := problem(line))] == []


@pytest.mark.parametrize("line", ["tocsinctl incidents akc 1", "tocsinctl status --expected a/b", "tocsin-edge --config=a.yml"])
def test_a_wrong_command_is_found(line):
    assert problem(line) is not None
