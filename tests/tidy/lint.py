#!/usr/bin/env python3
"""Checks the lines that differ from the lint base, including those of tests and uncommitted files.

usage: lint.py CHECK --source DIR [--build DIR] [--fix]
  clang   clang-tidy on the changed lines of C and C++ files, and clang's warnings for the whole of these files
  format  clang-format on the statements with changed lines; --fix formats them
  shell   ShellCheck on the changed lines of shell scripts

Without --build, `clang` configures the preset `clang`. TOCSIN_LONG=1 selects a deeper static analysis.
Prints each finding, and exits 1 if there was any.
"""
import argparse
import concurrent.futures
import functools
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Container
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parent.parent))
from cache import cache_directory

# Each version of these tools has different rules.
CLANG_TIDY = "clang-tidy-22"
CLANG_FORMAT = "clang-format-22"
LINT_BASE = "tests/tidy/lint_base.txt"
# The static analyzer follows paths until it has this many states for a function. TOCSIN_LONG=1 uses the default of 225,000.
QUICK_ANALYSIS = [f"--extra-arg={word}" for word in ("-Xclang", "-analyzer-config", "-Xclang", "max-nodes=30000")]
C_SUFFIXES = (".c", ".cc", ".h")

Entry = dict[str, str]  # An element of compile_commands.json.
Ranges = list[tuple[int, int]]  # The first and the last line of each range.
ALL_LINES: Ranges = [(1, 1_000_000)]


def run(*command: str, cwd: str | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=cwd, capture_output=True, text=True, errors="replace", check=False)


def require(tool: str) -> None:
    if not shutil.which(tool):
        sys.exit(f"{tool} is not installed; run apt-get install {tool}")


def git(*args: str) -> list[str]:
    return subprocess.check_output(["git", "-c", "core.quotePath=false", *args], text=True, errors="replace").split("\n")[:-1]


def lint_base() -> str:
    """Returns the lint base. It must be a release, because a clone has no other record of which commits have passed CI."""
    base = Path(LINT_BASE).read_text().strip()
    releases = re.findall(r"^\| [\d.]+ \| [\d-]+ \| `([0-9a-f]{7,40})` \|", Path("CHANGELOG.md").read_text(), re.MULTILINE)
    if not base.startswith(tuple(releases)):
        sys.exit(f"{LINT_BASE}:1: {base} is not a release, so new code could escape the linters; use a commit from CHANGELOG.md")
    if run("git", "merge-base", "--is-ancestor", base, "HEAD").returncode != 0:
        sys.exit(f"{LINT_BASE}:1: the history of this clone has no commit {base}; run git fetch --unshallow")
    return base


def new_lines(base: str) -> dict[str, Ranges]:
    """Returns the added and changed lines of each changed file. A file that only lost lines, or was only moved, has no ranges."""
    changed: dict[str, Ranges] = {name: [] for name in git("diff", "--name-only", "--diff-filter=d", base)}
    name = ""
    for line in git("diff", "--unified=0", "--find-renames", "--diff-filter=d", "--no-color", "--no-ext-diff", "--dst-prefix=b/",
                    "--output-indicator-new=>", base):
        if line.startswith("+++ b/"):
            name = line.removeprefix("+++ b/").rstrip("\t")
        elif (hunk := re.match(r"@@ \S+ \+(\d+)(?:,(\d+))? @@", line)) and hunk[2] != "0":
            changed[name].append((int(hunk[1]), int(hunk[1]) + int(hunk[2] or 1) - 1))
    return changed | dict.fromkeys(git("ls-files", "--others", "--exclude-standard"), ALL_LINES)


def overlaps(ranges: Ranges, first: int, last: int) -> bool:
    return any(start <= last and first <= end for start, end in ranges)


def is_shell_script(path: Path) -> bool:
    if not path.is_file():
        return False
    with path.open("rb") as f:
        return path.suffix == ".sh" or re.match(rb"#!.*\b(ba|da)?sh\b", f.readline(100)) is not None


def check_shell(changed: dict[str, Ranges]) -> list[str]:
    findings = []
    for name in sorted(name for name in changed if is_shell_script(Path(name))):
        dialect = [] if Path(name).read_bytes().startswith(b"#!") else ["--shell=bash"]
        out = run("shellcheck", "--format=json1", "--external-sources", *dialect, name)
        if out.returncode not in (0, 1):
            sys.exit(f"{name}:1: ShellCheck failed: {out.stderr}")
        # After a syntax error, which may be reported on an old line, ShellCheck checks nothing else.
        findings += [f"{name}:{c['line']}: SC{c['code']}: {c['message']}" for c in json.loads(out.stdout)["comments"]
                     if c["code"] == 1072 or overlaps(changed[name], c["line"], c["endLine"])]
    return findings


def check_format(changed: dict[str, Ranges], fix: bool) -> list[str]:
    require(CLANG_FORMAT)
    findings = []
    for name in sorted(name for name in changed if name.endswith(C_SUFFIXES) and changed[name]):
        out = run(CLANG_FORMAT, "-i" if fix else "--dry-run", *(f"--lines={first}:{last}" for first, last in changed[name]), name)
        if out.returncode != 0:
            sys.exit(f"{name}:1: clang-format failed: {out.stderr}")
        if found := re.search(r":(\d+):\d+: warning: ", out.stderr):
            findings.append(f"{name}:{found[1]}: the code is not formatted; run tests/tidy/lint.py format --source . --fix")
    return findings


def configure_clang() -> Path:
    """Configures the preset `clang` in the current directory, and generates the files that the sources embed."""
    for command in ("cmake --preset clang", "cmake --build --preset clang --target web_files"):
        if (out := run(*command.split())).returncode != 0:
            sys.exit(out.stdout + out.stderr)
    return Path("build/clang").resolve()


def compile_commands(build: Path) -> dict[str, Entry]:
    """Returns the command for each source file, except for the files that only a build generates."""
    return {os.path.relpath(e["file"]): e for e in json.loads((build / "compile_commands.json").read_text()) if os.path.exists(e["file"])}


def run_compiler(entry: Entry, *options: str) -> subprocess.CompletedProcess[str]:
    """Runs a file's command with the given options instead of those that write an object file."""
    return run(*shlex.split(re.sub(r" -o \S+| -c(?= )", "", entry["command"])), *options, cwd=entry["directory"])


def compiler_warnings(entry: Entry) -> list[str]:
    out = run_compiler(entry, "-fsyntax-only")
    return [out.stderr.strip()] if out.returncode != 0 or "warning:" in out.stderr else []


def relevant_findings(output: str, lines: dict[str, Ranges]) -> tuple[list[str], bool]:
    """Selects from clang-tidy's output. Also returns whether the output had any finding.

    A finding of a check is relevant if it or one of its notes is on a changed line, such as the allocation that a later line leaks.
    A compiler warning is always relevant, because a change can leave an old variable unused. --line-filter would hide that warning.
    """
    findings, finding = [], ""
    for match in re.finditer(r"^(?:(.+?):(\d+):\d+: )?(warning|error|note): .*", output, re.MULTILINE):
        if match[3] != "note":
            finding = match[0].removeprefix(os.getcwd() + "/")
        is_changed = match[1] and overlaps(lines.get(os.path.relpath(match[1]), []), int(match[2]), int(match[2]))
        if (is_changed or "[clang-diagnostic-" in finding) and finding not in findings:
            findings.append(finding)
    return findings, bool(finding)


@functools.cache
def file_hash(name: str) -> str:
    return hashlib.sha256(Path(name).read_bytes()).hexdigest()


class ClangTidy:
    """Checks source files, and caches each clean result under a hash of everything that it depends on."""

    def __init__(self, build: Path, options: list[str]) -> None:
        self.build, self.options, self.cache = build, options, cache_directory("clang-tidy")
        self.entries = compile_commands(build)
        self.known_inputs: dict[str, list[str]] = {}
        self.cached: list[str] = []

    def inputs(self, name: str) -> list[str]:
        """Returns the absolute paths of a source file and of all headers that it includes, or nothing if one is missing."""
        if name not in self.known_inputs:
            entry = self.entries[name]
            out = run_compiler(entry, "-M", "-MT", "target")
            paths = shlex.split(out.stdout.replace("\\\n", " "))[1:] if out.returncode == 0 else []
            self.known_inputs[name] = [os.path.realpath(os.path.join(entry["directory"], path)) for path in paths]
        return self.known_inputs[name]

    def includer(self, header: str, preferred: Container[str]) -> str | None:
        """Returns a preferred or else the nearest source file that includes a header. Tests come last, because they have fewer checks."""
        direct = set(run("git", "grep", "--untracked", "-lF", f'{header}"', "--", "*.c", "*.cc").stdout.splitlines())
        nearest = sorted(self.entries, key=lambda name: (name.startswith("tests/") != header.startswith("tests/"), name not in preferred,
                                                         name not in direct, Path(name).stem != Path(header).stem,
                                                         -len(os.path.commonpath([name, header])), name))
        return next((name for name in nearest if os.path.realpath(header) in self.inputs(name)), None)

    def check(self, name: str, lines: dict[str, Ranges]) -> list[str]:
        """Returns the findings in the given lines of a source file and its headers, and the compiler's warnings in all lines."""
        if not any(lines.values()):
            return compiler_warnings(self.entries[name])
        command = [CLANG_TIDY, "--quiet", *self.options, "--header-filter=.*", name]
        settings = [str(path) for directory in Path(name).parents if (path := directory / ".clang-tidy").exists()]
        files = [str(shutil.which(CLANG_TIDY)), *settings, *self.inputs(name)]
        key = json.dumps([command, sorted(lines.items()), self.entries[name]["command"], [(file, file_hash(file)) for file in files]])
        passed = self.cache / hashlib.sha256(key.replace(os.getcwd(), "").encode()).hexdigest()
        if self.inputs(name) and passed.exists():
            self.cached.append(name)
            return []
        out = run(*command, "-p", str(self.build))
        findings, has_any = relevant_findings(out.stdout, lines)
        if findings or out.returncode not in (0, int(has_any)):
            return findings or [f"{name}:1: clang-tidy failed: {out.stderr.strip()}"]
        passed.touch()
        return []


def check_clang(changed: dict[str, Ranges], build: Path | None) -> list[str]:
    require(CLANG_TIDY)
    if not any(name.endswith(C_SUFFIXES) for name in changed):
        return []
    tidy, findings = ClangTidy(build or configure_clang(), [] if os.environ.get("TOCSIN_LONG") == "1" else QUICK_ANALYSIS), []
    jobs = {name: {name: changed[name]} for name in changed if name in tidy.entries}
    for header in (name for name in changed if name.endswith(".h")):
        if includer := tidy.includer(header, preferred=jobs):
            jobs.setdefault(includer, {})[header] = changed[header]
        elif changed[header]:
            findings.append(f"{header}:1: no source file that compiles includes this header, so it cannot be checked")
    with concurrent.futures.ThreadPoolExecutor(os.process_cpu_count()) as pool:
        findings += [line for found in pool.map(tidy.check, jobs, jobs.values()) for line in found]
    print(f"checked {len(jobs)} files, {len(tidy.cached)} of them from the cache", file=sys.stderr)
    return findings


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("check", choices=["clang", "format", "shell"])
    parser.add_argument("--source", type=Path, required=True)
    parser.add_argument("--build", type=lambda name: Path(name).resolve())
    parser.add_argument("--fix", action="store_true")
    args = parser.parse_args()
    os.chdir(args.source)
    if not os.path.exists(".git"):
        print("skipped: this copy has no Git history, so the new code cannot be determined", file=sys.stderr)
        return 0
    changed = new_lines(lint_base())
    match args.check:
        case "clang":
            findings = check_clang(changed, args.build)
        case "format":
            findings = check_format(changed, args.fix)
        case _:
            findings = check_shell(changed)
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
