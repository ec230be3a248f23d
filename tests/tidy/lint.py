#!/usr/bin/env python3
"""Runs clang-tidy or ShellCheck on new code, including tests and uncommitted files.

usage: lint.py CHECK --source DIR [--build DIR]
  clang_changed  clang-tidy on the C files that differ from the lint base, and on the new lines of headers and C++ files
  clang          the same for all C files, with a deeper static analysis
  shell          ShellCheck on the new lines of shell scripts

clang-tidy needs the build directory of the preset `clang`. Prints each finding, and exits 1 if there was any.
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
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parent.parent))
from cache import cache_directory

# Each version of clang-tidy has different checks, and the sources follow those of this version. Debian 13 does not have it.
CLANG_TIDY = "clang-tidy-14"
LINT_BASE = "tests/tidy/lint_base.txt"
# The static analyzer follows paths until it has this many states for a function. The check of all files uses the default of 225,000.
QUICK_ANALYSIS = [f"--extra-arg={word}" for word in ("-Xclang", "-analyzer-config", "-Xclang", "max-nodes=30000")]

Ranges = list[tuple[int, int]]  # The first and the last line of each range.
ALL_LINES: Ranges = [(1, 1_000_000)]


def run(*command: str, cwd: str | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=cwd, capture_output=True, text=True, errors="replace", check=False)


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
                     if c["code"] == 1072 or any(first <= c["endLine"] and c["line"] <= last for first, last in changed[name])]
    return findings


@functools.cache
def file_hash(name: str) -> str:
    return hashlib.sha256(Path(name).read_bytes()).hexdigest()


class ClangTidy:
    """Checks source files, and caches each clean result under a hash of everything that it depends on."""

    def __init__(self, build: Path, options: list[str]) -> None:
        self.build, self.options, self.cache = build, options, cache_directory("clang-tidy")
        self.entries = {os.path.relpath(e["file"]): e for e in json.loads((build / "compile_commands.json").read_text())
                        if os.path.exists(e["file"])}
        self.known_inputs: dict[str, list[str]] = {}
        self.cached: list[str] = []

    def inputs(self, name: str) -> list[str]:
        """Returns the absolute paths of a source file and of all headers that it includes, or nothing if one is missing."""
        if name not in self.known_inputs:
            entry = self.entries[name]
            out = run(*shlex.split(re.sub(r" -o \S+| -c(?= )", "", entry["command"])), "-M", "-MT", "target", cwd=entry["directory"])
            paths = shlex.split(out.stdout.replace("\\\n", " "))[1:] if out.returncode == 0 else []
            self.known_inputs[name] = [os.path.realpath(os.path.join(entry["directory"], path)) for path in paths]
        return self.known_inputs[name]

    def includer(self, header: str) -> str | None:
        """Returns the nearest source file that includes a header. Tests come last, because fewer checks apply to them."""
        direct = set(run("git", "grep", "--untracked", "-lF", f'{header}"', "--", "*.c", "*.cc").stdout.splitlines())
        nearest = sorted(self.entries, key=lambda name: (name.startswith("tests/") != header.startswith("tests/"), name not in direct,
                                                         -len(os.path.commonprefix([name, header])), name))
        return next((name for name in nearest if os.path.realpath(header) in self.inputs(name)), None)

    def check(self, name: str, lines: dict[str, Ranges]) -> list[str]:
        """Returns the findings in the given lines of a source file and its headers."""
        line_filter = json.dumps([{"name": f"/{file}", "lines": ranges} for file, ranges in sorted(lines.items())])
        command = [CLANG_TIDY, "--quiet", *self.options, "--header-filter=.*", f"--line-filter={line_filter}", name]
        settings = [str(path) for directory in Path(name).parents if (path := directory / ".clang-tidy").exists()]
        files = [str(shutil.which(CLANG_TIDY)), *settings, *self.inputs(name)]
        key = json.dumps([command, self.entries[name]["command"], [(file, file_hash(file)) for file in files]]).replace(os.getcwd(), "")
        passed = self.cache / hashlib.sha256(key.encode()).hexdigest()
        if self.inputs(name) and passed.exists():
            self.cached.append(name)
            return []
        out = run(*command, "-p", str(self.build))
        findings = [line.removeprefix(os.getcwd() + "/") for line in out.stdout.splitlines() if re.search(r"(warning|error): ", line)]
        if findings or out.returncode != 0:
            return findings or [f"{name}:1: clang-tidy failed: {out.stderr.strip()}"]
        passed.touch()
        return []


def check_clang(changed: dict[str, Ranges], build: Path, all_files: bool) -> list[str]:
    if not shutil.which(CLANG_TIDY):
        if "VERSION_CODENAME=bookworm" in Path("/etc/os-release").read_text():
            sys.exit(f"{CLANG_TIDY} is not installed; run apt-get install {CLANG_TIDY}")
        print(f"skipped: {CLANG_TIDY} is not installed, and other versions have different checks; use Debian 12", file=sys.stderr)
        return []
    tidy, findings = ClangTidy(build, [] if all_files else QUICK_ANALYSIS), []
    names = [name for name in [*changed, *(git("ls-files") if all_files else [])] if name in tidy.entries]
    jobs = {name: {name: ALL_LINES} for name in names if name.endswith(".c")}
    jobs |= {name: {name: changed[name]} for name in names if name.endswith(".cc") and changed.get(name)}
    for header in (name for name in changed if name.endswith(".h") and changed[name]):
        if includer := tidy.includer(header):
            jobs.setdefault(includer, {})[header] = changed[header]
        else:
            findings.append(f"{header}:1: no source file that compiles includes this header, so it cannot be checked")
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        findings += [line for found in pool.map(tidy.check, jobs, jobs.values()) for line in found]
    print(f"clang-tidy checked {len(jobs)} files, {len(tidy.cached)} of them from its cache", file=sys.stderr)
    return findings


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("check", choices=["clang_changed", "clang", "shell"])
    parser.add_argument("--source", type=Path, required=True)
    parser.add_argument("--build", type=Path, default="build/clang")
    args = parser.parse_args()
    build = args.build.resolve()
    os.chdir(args.source)
    if not os.path.exists(".git"):
        print("skipped: this copy has no Git history, so the new code cannot be determined", file=sys.stderr)
        return 0
    changed = new_lines(lint_base())
    findings = check_shell(changed) if args.check == "shell" else check_clang(changed, build, all_files=args.check == "clang")
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
