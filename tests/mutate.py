#!/usr/bin/env python3
"""Makes small random changes to the paging code, one at a time, and reports which of them the tests catch. See README.md."""
import argparse
import json
import os
import random
import re
import select
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
DIRECTORIES = ["global/core/incidents/paging", "global/core/incidents/lifecycle", "global/core/incidents/record",
               "global/core/incidents/standby", "edge/core/standby"]
REPLACEMENTS = {" && ": " || ", " || ": " && ", " == ": " != ", " != ": " == ", " < ": " >= ", " >= ": " < ", " > ": " <= ", " <= ": " > ",
                "min_i64": "max_i64", "max_i64": "min_i64", "true": "false", "false": "true"}
# Comments, literals, preprocessor lines and assertions are not mutated.
IGNORED = re.compile(r"""/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|^#(?:\\\n|[^\n])*"""
                     r"|\b(?:REQUIRE|assert|_Static_assert)\(.*?\);$", re.DOTALL | re.MULTILINE)
# Calls that release memory are not deleted, because only the sanitizers can detect a leak.
RELEASES_MEMORY = re.compile(r"(\w+_)?free(_\w+)?|json_object_put|VEC_CLEAR|(buf|arena|target_list)_clear")
# The number of seeds for each mode of the simulator. These are the first of the seeds in sim/CMakeLists.txt.
SEEDS = {"oracle": 10, "escalation": 20, "digests": 10, "inhibition": 5, "cuts": 10, "verdicts": 5, "default": 2}
MEMORY_LIMIT = 4 << 30


@dataclass(frozen=True)
class Mutation:
    file: str
    start: int
    end: int
    replacement: str

    def apply(self, text: str) -> str:
        return text[:self.start] + self.replacement + text[self.end:]

    def describe(self, text: str) -> str:
        line, column = text.count("\n", 0, self.start) + 1, self.start - text.rfind("\n", 0, self.start)
        old, new = (" ".join(code.split())[:50] for code in (text[self.start:self.end], self.replacement))
        return f"{self.file}:{line}:{column} `{old}` -> `{new}`"


@dataclass
class Test:
    name: str
    program: str  # Relative to the build directory.
    command: list[str]
    cpu_seconds: float = 0  # Measured without a mutation.


def after_parentheses(code: str, opening: int) -> int:
    depth = 0
    for position in range(opening, len(code)):
        depth += {"(": 1, ")": -1}.get(code[position], 0)
        if depth == 0:
            return position + 1
    raise ValueError(f"unbalanced parentheses: {code[opening:opening + 80]}")


def mutations_in(file: str, text: str) -> Iterator[Mutation]:
    code = IGNORED.sub(lambda match: " " * len(match[0]), text).replace("\n", " ")
    for old, new in REPLACEMENTS.items():
        for match in re.finditer(rf"\b{old}\b" if old.isidentifier() else re.escape(old), code):
            yield Mutation(file, *match.span(), new)
    for match in re.finditer(r"\bif (?=\()", code):
        end = after_parentheses(code, match.end())
        yield Mutation(file, match.end(), end, f"(!{text[match.end():end]})")
    # A call statement is indented, and follows another statement, a brace, a condition or a label.
    for match in re.finditer(r"(?:[;{})]|\w:|\belse) {5,}((?:\(void\))?(\w+))(?=\()", code):
        end = after_parentheses(code, match.end())
        if code[end] == ";" and not RELEASES_MEMORY.fullmatch(match[2]):
            yield Mutation(file, match.start(1), end, "(void)0")


def shuffled_mutations(source: Path, seed: int) -> list[Mutation]:
    files = sorted(path for directory in DIRECTORIES for path in (source / directory).glob("*.c"))
    mutations = [mutation for path in files for mutation in mutations_in(str(path.relative_to(source)), path.read_text())]
    random.Random(seed).shuffle(mutations)
    return mutations


def find_tests(source: Path) -> Iterator[Test]:
    sim, scenario = "tests/sim/sim", "tests/scenario/scenario"
    for tier in ("global", "edge"):
        for path in sorted(source.glob(f"tests/unit/{tier}/**/test_*.c")):
            name = "_".join(path.relative_to(source / "tests").with_suffix("").parts)
            yield Test(name, f"tests/{name}", [f"tests/{name}"])
    for path in sorted(source.glob("tests/sim/timelines/*.txt")):
        yield Test(f"sim_oracle_{path.stem}", sim, [str(path.with_name("check")), sim, str(path)])
    for path in sorted(source.glob("tests/scenario/[a-z]*.txt")):
        yield Test(f"scenario_{path.stem}", scenario, [scenario, str(path)])
    for mode, seeds in SEEDS.items():
        flags = [] if mode == "default" else [f"--{mode}"]
        for seed in range(1, seeds + 1):
            yield Test(f"seed_{mode}_{seed}", sim, [sim, *flags, "--seed", str(seed)])


def tests_for(mutation: Mutation, tests: list[Test]) -> Iterator[Test]:
    """Yields the tests that can catch a mutation, starting with those that are most likely to."""
    tier, _, directory, _ = mutation.file.split("/")
    own = f"unit_{tier}_{directory}_"
    for pattern in (own, "sim_oracle_", f"(?!{own})unit_{tier}_", "scenario_", "seed_"):
        yield from sorted((test for test in tests if re.match(pattern, test.name)), key=lambda test: test.cpu_seconds)


def output(directory: Path, *command: str) -> str:
    result = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        sys.exit(f"{command[0]} failed:\n{result.stdout[-4000:]}{result.stderr}")
    return result.stdout


def cpu_seconds_used() -> float:
    times = os.times()
    return times.children_user + times.children_system


class Workspace:
    """A copy of the checkout and its build directory. Both are kept, so that the next run builds only what has changed."""

    def __init__(self, directory: Path) -> None:
        self.source, self.build = directory / "source", directory / "build"
        self.commands: dict[str, str] = {}

    def copy_checkout(self) -> None:
        listed = output(ROOT, "git", "ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0")
        originals = {self.source / name: ROOT / name for name in listed if (ROOT / name).is_file()}
        for path in self.source.rglob("*"):
            if path.is_file() and path not in originals:
                path.unlink()
        for copy, original in originals.items():
            if not copy.exists() or copy.read_bytes() != original.read_bytes():
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(original, copy)

    def build_tests(self, tests: list[Test], jobs: int) -> None:
        # A release build would apply the planted bugs, whose patches can conflict with a mutation.
        output(self.source, "cmake", "-G", "Ninja", "-B", str(self.build), "-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_C_FLAGS_DEBUG=-O1",
               "-DCMAKE_CXX_FLAGS_DEBUG=-O1", "-DTOCSIN_WERROR=OFF", "-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=mold -Wl,--no-threads,--no-fork,-s")
        output(self.build, "ninja", f"-j{jobs}", "edge_core", "global_core", *{test.program for test in tests})
        self.commands = {rule["output"]: rule["command"] for rule in json.loads(output(self.build, "ninja", "-t", "compdb"))}

    def make(self, target: str) -> None:
        """Runs one build command directly, because starting Ninja takes longer than most tests."""
        output(self.build, "sh", "-c", self.commands[target])

    def compile(self, file: str, text: str) -> bool:
        """Replaces a source file and updates its library. Returns false if the text does not compile."""
        library = file.split("/")[0] + "_core"
        (self.source / file).write_text(text)
        command = self.commands[f"CMakeFiles/{library}.dir/{file}.o"]
        if subprocess.run(command, shell=True, cwd=self.build, capture_output=True, check=False).returncode != 0:
            return False
        self.make(f"lib{library}.a")
        return True

    def passes(self, test: Test, cpu_limit: int) -> bool:
        """A hang counts as a failure. The main limit is on CPU time, so that a busy machine does not change the result."""
        command = ["prlimit", f"--cpu={cpu_limit}", f"--as={MEMORY_LIMIT}", "--core=0", *test.command]
        with subprocess.Popen(command, cwd=self.build, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, process_group=0) as process:
            exited = os.pidfd_open(process.pid)  # Popen.wait() with a timeout polls, which slows down the short tests.
            try:
                select.select([exited], [], [], 30 * cpu_limit)
                return process.poll() == 0
            finally:
                os.close(exited)
                if process.poll() is None:
                    os.killpg(process.pid, signal.SIGKILL)

    def check_baseline(self, tests: list[Test]) -> None:
        for test in tests:
            before = cpu_seconds_used()
            if not self.passes(test, cpu_limit=600):
                sys.exit(f"{test.name} fails without a mutation. To see why, run this in {self.build}: {' '.join(test.command)}")
            test.cpu_seconds = cpu_seconds_used() - before

    def first_failure(self, tests: Iterator[Test]) -> Test | None:
        linked = set()
        for test in tests:
            if test.program not in linked:
                self.make(test.program)
                linked.add(test.program)
            if not self.passes(test, cpu_limit=5 + int(10 * test.cpu_seconds)):
                return test
        return None


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--count", type=int, default=100, help="number of mutations (default: 100)")
    parser.add_argument("--seed", type=int, default=1, help="seed that selects the mutations (default: 1)")
    parser.add_argument("--only", type=int, nargs="+", metavar="N", help="run only the mutations with these numbers")
    parser.add_argument("--tests", default="", metavar="REGEX", help="run only the tests whose names match")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="number of parallel jobs for the initial build")
    return parser.parse_args()


def main() -> None:
    arguments = parse_arguments()
    workspace = Workspace(ROOT / "build/mutate")
    workspace.copy_checkout()
    mutations = shuffled_mutations(workspace.source, arguments.seed)
    tests = [test for test in find_tests(workspace.source) if re.search(arguments.tests, test.name)]
    if not tests:
        sys.exit(f"no test matches {arguments.tests}")
    workspace.build_tests(tests, arguments.jobs)
    workspace.check_baseline(tests)
    print(f"{len(tests)} tests pass without a mutation. There are {len(mutations)} possible mutations.", flush=True)

    caught = tried = 0
    for number, mutation in enumerate(mutations, start=1):
        if arguments.only and number not in arguments.only:
            continue
        if tried == arguments.count:
            break
        original = (workspace.source / mutation.file).read_text()
        result = "does not compile"
        if workspace.compile(mutation.file, mutation.apply(original)):
            failure = workspace.first_failure(tests_for(mutation, tests))
            result = f"caught by {failure.name}" if failure else "SURVIVED"
            caught += failure is not None
            tried += 1
        print(f"{number:3} {mutation.describe(original)}: {result}", flush=True)
        if not workspace.compile(mutation.file, original):
            sys.exit(f"{mutation.file} does not compile without the mutation")
    print(f"The tests caught {caught} of {tried} mutations.")


if __name__ == "__main__":
    main()
