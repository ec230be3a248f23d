#!/usr/bin/env python3
"""Checks the structure of the product's C code and prints each violation.

- A directory may include and call only the directories listed before it in COMPONENTS. Calls are read from the object files, so
  the programs must be built first.
- The top-level struct of each engine is visible to at most MAX_VISIBILITY source files.
"""
import argparse
import functools
import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

SHARED = "common/base common/core"
RUNTIME = f"{SHARED} common/io"

# For each component: the other components that it may use, and its own directories from the bottom up. "." is the component's
# top-level directory.
COMPONENTS = {
    "common/base": ("", ". text json log yaml"),
    "common/core": ("common/base", ("metrics model escalation escalation/facts escalation/decide schema mute gossip/wire gossip engine "
                    "page_text template/text template/defaults template calendar integrations integrations/services receivers roster "
                    "sharing route config alerts group notify monitoring api api/overview sms access web")),
    "edge/core": (SHARED, ("config node spool uplink alerts cluster standby/roster standby standby/drill standby/relay standby/api "
                           "health senders/protocols senders sharing api .")),
    "global/core": (SHARED, ("config/settings config config/delegation config/edit_overlay "
                             "cluster/node cluster/sites cluster/replication "
                             "oncall oncall/comparison oncall/edit_store oncall/rosters "
                             "incidents/silences incidents/record incidents/firings incidents/paging incidents/inhibition "
                             "incidents/handover incidents/lifecycle incidents/causes incidents/standby "
                             "health health/status "
                             "views/sharing views/simulation views/report views/incidents views/organization views/postmortem "
                             "api/access api/federation api/webhooks api/profiles api/schedules api/edits api/people api .")),
    "common/io": (SHARED, "sys tls store history server client websocket cluster recorder"),
    "common/daemon": (RUNTIME, "."),
    "global/io": (f"{RUNTIME} global/core", "."),
    "edge": (f"{RUNTIME} common/daemon edge/core", "io ."),
    "global": (f"{RUNTIME} common/daemon global/core global/io", "."),
    "common/cli": (f"{RUNTIME} common/daemon edge/core global/core global/io",
                   ("lib simulate plan config receivers check alerts history incidents oncall sites admin init senders login edits "
                    "people backtest/input backtest/html backtest import/model import/readers import .")),
}

MAX_VISIBILITY = 15
PRIVATE_STRUCTS = ("edge", "global")

@functools.cache
def locate(path: str) -> tuple[str, int] | None:
    """Returns the component of a file and the position of its directory, or None if COMPONENTS does not list the directory."""
    directory = os.path.dirname(path)
    for component, (_, directories) in COMPONENTS.items():
        for position, name in enumerate(directories.split()):
            if os.path.normpath(f"{component}/{name}") == directory:
                return component, position
    return None

def may_use(user: str, used: str) -> bool:
    here, there = locate(user), locate(used)
    if here is None or there is None:
        return here is None  # An unlisted directory is reported once, by check_directories.
    return there[1] <= here[1] if here[0] == there[0] else there[0] in COMPONENTS[here[0]][0].split()

def read_sources(source: Path) -> dict[str, str]:
    paths = [p for top in ("common", "edge", "global") for p in (source / top).rglob("*") if p.suffix in (".c", ".cc", ".h")]
    return {str(p.relative_to(source)): p.read_text(encoding="utf-8") for p in sorted(paths)}

def includes(text: str) -> list[str]:
    return re.findall(r'^\s*#\s*include\s+"([^"]+)"', text, re.MULTILINE)

def check_directories(files: dict[str, str]) -> Iterator[str]:
    for directory in sorted({os.path.dirname(name) for name in files}):
        if locate(f"{directory}/") is None:
            yield f"{directory}: add this directory to COMPONENTS in tests/tidy/layers.py"

def check_includes(files: dict[str, str]) -> Iterator[str]:
    for name, text in files.items():
        for header in includes(text):
            if not may_use(name, header):
                yield f"{name}: must not include {header}"

def check_calls(files: dict[str, str], source: Path, build: Path) -> Iterator[str]:
    objects = {}
    for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
        name, output = os.path.relpath(entry["file"], source), entry["command"].split(" -o ")[1].split()[0]
        if name in files and not output.startswith("tests/"):  # Some tests compile product files again.
            objects[output] = name
    nm = subprocess.run(["nm", "--extern-only", "--portability", "--print-file-name", *objects], cwd=build,
                        capture_output=True, text=True, check=False)
    if nm.returncode != 0:
        yield f"cannot read the object files; build the programs first: {nm.stderr.splitlines()[0]}"
        return
    symbols = [(objects[row[0].rstrip(":")], row[1], row[2]) for row in map(str.split, nm.stdout.splitlines())]
    definitions = {symbol: name for name, symbol, kind in symbols if kind in "TDBR"}
    for name, symbol, kind in symbols:
        if kind == "U" and symbol in definitions and not may_use(name, definitions[symbol]):
            yield f"{name}: must not use {symbol}, which is defined in {definitions[symbol]}"

def visibility(files: dict[str, str], struct: str) -> list[str]:
    """Returns the source files that can see the members of the struct, directly or through any chain of headers."""
    included = {name: includes(text) for name, text in files.items()}
    seeing = {name for name, text in files.items() if f"\nstruct {struct} {{" in text}
    while more := {name for name in files if name not in seeing and seeing.intersection(included[name])}:
        seeing |= more
    return sorted(name for name in seeing if not name.endswith(".h"))

def check_visibility(files: dict[str, str]) -> Iterator[str]:
    for struct in PRIVATE_STRUCTS:
        if (count := len(visibility(files, struct))) > MAX_VISIBILITY:
            yield f"struct {struct} is visible to {count} source files, more than {MAX_VISIBILITY}"

def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--source", type=Path, required=True)
    parser.add_argument("--build", type=Path, required=True)
    args = parser.parse_args()
    source = args.source.resolve()
    files = read_sources(source)
    violations = [*check_directories(files), *check_includes(files), *check_calls(files, source, args.build), *check_visibility(files)]
    for violation in violations:
        print(violation)
    sizes = ", ".join(f"struct {struct} is visible to {len(visibility(files, struct))}" for struct in PRIVATE_STRUCTS)
    print(f"{len(violations)} violations in {len(files)} files; {sizes}")
    return 1 if violations else 0

if __name__ == "__main__":
    sys.exit(main())
