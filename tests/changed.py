"""Selects the tests for the directories that differ from a commit. tests/run --changed calls it.

usage: changed.py COMMIT BUILD
Prints the build targets on the first line, and a regular expression for ctest -R on the second.
"""
import json
import re
import subprocess
import sys
from pathlib import Path, PurePosixPath

ROOT = Path(__file__).resolve().parent.parent
# The directory below tests/unit that mirrors each source directory.
UNIT_DIRECTORIES = {"common/base": "base", "common/core": "core", "common/io": "io", "common/daemon": "daemon", "common/cli": "cli",
                    "edge/core": "edge", "global/core": "global", "global/io": "global_io"}
# The tests for the directories that unit tests do not cover.
OTHER_TESTS = {"common/web": "system_(web_files|frame|list|incident)$", "common/openapi": "system_openapi$",
               "common/cli": "system_(tocsinctl|manuals)$", "edge/io": "system_daemon$", "edge": "system_daemon$",
               "global": "system_lone_global$", "docs": "docs_", "deploy": "system_(quickstart|installed)$", "tests/lib": "unit_",
               "tests/sim": "(sim|scenario)_", "tests/fuzz": "fuzz_", "tests/tidy": "tidy_"}
ALWAYS = ["sim_few_seeds$", "tidy_bugs$"]


def output(*command: str) -> str:
    return subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, check=True).stdout


def patterns_for(name: str, tests: dict[str, list[str]]) -> list[str]:
    """Returns patterns for the tests of a changed file. `tests` has the command of each test."""
    directories = [str(parent) for parent in PurePosixPath(name).parents]
    if own := [f"{test}$" for test, command in tests.items() if any(Path(word) == ROOT / name for word in command)]:
        return own
    if re.match(r"tests/unit/.*\.c$", name):
        return [name.removeprefix("tests/").removesuffix(".c").replace("/", "_") + "$"]
    found = []
    for source, unit in [*UNIT_DIRECTORIES.items(), ("tests/unit", "")]:
        if source in directories:
            # A directory without tests of its own is tested by those of its parent.
            mirrors = (re.sub("[/_]+", "_", f"unit/{unit}/{d.removeprefix(source)}/") for d in directories if d.startswith(source))
            found = [next(prefix for prefix in mirrors if any(test.startswith(prefix) for test in tests))]
    if not found or name.startswith("common/cli/"):
        found += [OTHER_TESTS[d] for d in directories if d in OTHER_TESTS][:1]
    if not found and name.startswith("tests/") and directories[0] != "tests":  # A helper of the tests in its directory.
        found = [f"{test}$" for test, command in tests.items() if any(Path(word).parent == ROOT / directories[0] for word in command)]
    return found


def main(commit: str, build: Path) -> None:
    names = (output("git", "diff", "--name-only", commit, "--") + output("git", "ls-files", "--others", "--exclude-standard")).splitlines()
    tests = {test["name"]: test.get("command", [])
             for test in json.loads(output("ctest", "--test-dir", str(build), "--show-only=json-v1"))["tests"]}
    patterns = {*ALWAYS}
    for name in names:
        if not (found := patterns_for(name, tests)):
            print(f"no test is selected for {name}; run tests/run --full to test it", file=sys.stderr)
        patterns.update(found)
    selected = [test for test in tests if re.match("|".join(patterns), test)]
    # Unit tests and fuzz targets are named after their programs. The other kinds of test may need any program.
    targets = {test if test.startswith(("unit_", "fuzz_")) else "sim" if f"{test}$" in ALWAYS else "all" for test in selected}
    print(*sorted(targets))
    print(f"^({'|'.join(sorted(patterns))})")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(sys.argv[1], Path(sys.argv[2]))
