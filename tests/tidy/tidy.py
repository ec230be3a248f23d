#!/usr/bin/env python3
"""Checks of the sources: purity of the core, banned words, files nobody builds, embedded files, planted bugs, scripts.

usage: tidy.py CHECK --source DIR --build DIR
CHECK: purity words unbuilt headers embed metrics runbooks bugs scripts
Prints each offence as `file:line: text`; exits 1 if there was any.
"""
import argparse
import json
import os
import re
import subprocess
import sys
import tempfile

PURE_ARCHIVES = ["libbase.a", "libcore.a", "libedge_core.a", "libglobal_core.a"]

# What pure code may call: libc and libraries that only touch the memory they are given, and the
# compiler's own. A clock, a socket, a file, the environment, the locale, entropy, threads and stdio
# streams are not here; abort and __assert_fail end a process that has a bug.
ALLOWED = """
abort __assert_fail calloc free malloc realloc __errno_location
memchr memcmp memcpy memmove memset memmem memrchr mempcpy
strchr strrchr strcmp strncmp strlen strnlen strstr strspn strcspn strcasecmp strncasecmp
snprintf vsnprintf __snprintf_chk __vsnprintf_chk __memcpy_chk __memmove_chk __memset_chk
qsort bsearch
crc32_z u16_mbtouc_aux
__udivti3 __umodti3 __modti3 __stack_chk_fail _GLOBAL_OFFSET_TABLE_ __tls_get_addr __cpu_model __cpu_indicator_init
""".split()
ALLOWED_PATTERNS = [
    r"^json_(object|tokener|type)_", r"^yaml_(parser|event|token)_", r"^_ZN?K?3re2", r"^uc_",
    r"^LZ4_(compress_(default|fast_continue)|decompress_safe(_usingDict)?|initStream|loadDict)$",
    r"^(EVP_|HMAC$|SHA256|CRYPTO_memcmp$)", r"^ERR_clear_error$|^CJOSE_HDR_",
    r"^cjose_(header_get|jwk_(import|get|release)|jws_(import|get|verify|release))",
    r"^__cxa_|^__gxx_personality_v0$|^_Unwind_Resume$", r"^_Z(dl|na|da|nw)", r"^_ZN?K?St", r"^_ZT[IVSh]",
    r"^__(asan|ubsan|sanitizer|lsan|sancov)_",
]

BANNED_WORDS = [
    (r"\b(TODO|FIXME|XXX|HACK)\b", "finish it, or write an issue"),
    (r"\b(whitelist|blacklist)\b", "allow-list, deny-list"),
    (r"\bslave\b", "replica, follower"),
    ("/" + r"(work|root)/\w", "a path of one machine"),
]
TEXT = (".c", ".h", ".cc", ".py", ".sh", ".md", ".txt", ".cmake", ".json", ".yml", ".1")


def tracked(source, suffixes=None):
    out = subprocess.run(["git", "-C", source, "ls-files", "--cached", "--others", "--exclude-standard"],
                         capture_output=True, text=True)
    if out.returncode != 0 or not out.stdout:
        names = [os.path.relpath(os.path.join(d, f), source) for d, _, fs in os.walk(source) for f in fs]
    else:
        names = out.stdout.splitlines()
    names = sorted(n for n in set(names) if os.path.isfile(os.path.join(source, n)) and not n.startswith("build/"))
    return [n for n in names if suffixes is None or n.endswith(suffixes)]


def lines(source, name):
    with open(os.path.join(source, name), encoding="utf-8", errors="replace") as f:
        return list(enumerate(f, 1))


def included_by(source, name):
    for number, line in lines(source, name):
        m = re.match(r'\s*#\s*include\s+"([^"]+)"', line)
        if m:
            yield number, m.group(1)


def symbols(archive, *flags):
    out = subprocess.run(["nm", *flags, archive], capture_output=True, text=True, check=True).stdout
    found, member = {}, "?"
    for line in out.splitlines():
        if line.endswith(":"):
            member = line[:-1]
        elif line.split():
            found.setdefault(line.split()[-1].split("@")[0], member)
    return found


def check_purity(source, build):
    """The closure of base and the cores: whatever they don't define themselves must be allowed."""
    defined, wanted = set(), {}
    for name in PURE_ARCHIVES:
        path = os.path.join(build, name)
        defined |= set(symbols(path, "--defined-only"))
        for symbol, member in symbols(path, "--undefined-only").items():
            wanted.setdefault(symbol, f"{name}({member})")
    for symbol, where in sorted(wanted.items()):
        if symbol in defined or symbol in ALLOWED or any(re.match(p, symbol) for p in ALLOWED_PATTERNS):
            continue
        yield f"{where}: calls {symbol}, which pure code may not"


def check_words(source, build):
    for name in tracked(source):
        if name.startswith("tests/tidy/") or name == "LICENSE" or "/corpus/" in name:
            continue
        if not name.endswith(TEXT) and not os.access(os.path.join(source, name), os.X_OK):
            continue
        for number, line in lines(source, name):
            for pattern, instead in BANNED_WORDS:
                if re.search(pattern, line):
                    yield f"{name}:{number}: {line.strip()[:80]} ({instead})"


def compiled(source, build):
    with open(os.path.join(build, "compile_commands.json"), encoding="utf-8") as f:
        return {os.path.relpath(e["file"], source) for e in json.load(f)}


def check_unbuilt(source, build):
    built, included = compiled(source, build), {"common/base/banned.h"}
    for name in tracked(source, (".c", ".h", ".cc")):
        for _, target in included_by(source, name):
            included.add(target)
            included.add(os.path.normpath(os.path.join(os.path.dirname(name), target)))
    for name in tracked(source, (".c", ".cc")):
        if name not in built:
            yield f"{name}:1: nobody builds this"
    for name in tracked(source, (".h",)):
        if name not in included:
            yield f"{name}:1: nobody includes this"


def check_headers(source, build):
    """Without TOCSIN_LONG=1, it skips the headers that are the same as in the lint base."""
    unchanged = set()
    if os.environ.get("TOCSIN_LONG") != "1" and os.path.exists(base_file := os.path.join(source, "tests/tidy/lint_base.txt")):
        with open(base_file, encoding="utf-8") as f:
            base = f.read().strip()
        released, changed = (subprocess.check_output(["git", *command, "--name-only", base], cwd=source, text=True).splitlines()
                             for command in (["ls-tree", "-r"], ["diff"]))
        unchanged = set(released) - set(changed)
    for name in sorted(set(tracked(source, (".h",))) - unchanged):
        out = subprocess.run(
            ["gcc", "-std=gnu23", "-D_GNU_SOURCE", '-DTOCSIN_VERSION="0"', "-I", source,
             "-fsyntax-only", "-x", "c", "-"],
            input=f'#include "{name}"\n', capture_output=True, text=True)
        if out.returncode != 0:
            yield f"{name}:1: does not compile alone: {out.stderr.splitlines()[0] if out.stderr else ''}"


def check_embed(source, build):
    """The direct mode of ccache 4.7 overlooks embedded files, but ccache does not use that mode for a source that mentions __TIME__."""
    for name in tracked(source, (".c", ".h", ".cc")):
        with open(os.path.join(source, name), "rb") as f:
            text = f.read()
        if re.search(rb"\n#(embed |include <web_files.inc>)", text) and b"__TIME__" not in text:
            yield f"{name}:1: ccache would miss changes to the embedded files; mention __TIME__ in a comment"


def check_bugs(source, build):
    """The simulator's planted bugs fit the sources, and what they become compiles."""
    with tempfile.TemporaryDirectory() as copy:
        out = subprocess.run([os.path.join(source, "tests/sim/bugs/plant"), copy], capture_output=True, text=True)
        if out.returncode != 0:
            yield out.stderr.strip()
            return
        names = sorted(os.path.join(folder, name) for folder, _, files in os.walk(copy) for name in files)
        out = subprocess.run(["gcc", "-std=gnu23", "-D_GNU_SOURCE", '-DTOCSIN_VERSION="0"', "-I", source,
                              "-include", os.path.join(source, "tests/sim/bugs.h"), "-fsyntax-only", *names],
                             capture_output=True, text=True)
        for line in out.stderr.splitlines():
            if "error: " in line:
                yield line.removeprefix(copy + "/")


# What each new file must pass, by its suffix and unless it lies in the folder that is left out. Those listed in EXEMPT are older.
SCRIPT_CHECKS = [
    (".py", None, "ruff check --quiet --no-cache --output-format concise --line-length 140 --extend-select E501 "
     "--target-version {ruff_target} --extend-per-file-ignores docs/site/api_reference.py:UP037"),
    (".py", "tests/", "mypy --no-error-summary --cache-dir=/dev/null --follow-imports=silent --scripts-are-modules --disallow-untyped-defs "
     "--python-version {mypy_target}"),
    (".js", None, "oxlint --deny-warnings --quiet"),
    (".js", "tests/", "tsc --noEmit --allowJs --checkJs --strict --noUnusedLocals --noUncheckedIndexedAccess "
     "--target es2022 --module es2022 --lib es2022,dom,dom.iterable"),
]
EXEMPT = "tests/tidy/exempt.txt"
# The oldest Python 3.x that a file must work with. The first matching prefix applies.
PYTHON_MINOR_VERSIONS = [
    (("deploy/ansible/", "deploy/device_alerts/", "deploy/tocsin-"), 9),  # These run on users' servers.
    ("", 15),
]
MYPY_OLDEST_MINOR_VERSION = 10


def suffix_of(source, name):
    """A program without a suffix says in its first line what it is written in."""
    suffix, path = os.path.splitext(name)[1], os.path.join(source, name)
    if suffix or not os.access(path, os.X_OK):
        return suffix
    with open(path, "rb") as f:
        return ".py" if re.match(rb"#!.*python", f.readline()) else ""


def check_scripts(source, build):
    with open(os.path.join(source, EXEMPT), encoding="utf-8") as f:
        exempt = set(f.read().split())
    new = {name: suffix_of(source, name) for name in tracked(source) if name not in exempt}
    for suffix, left_out, template in SCRIPT_CHECKS:
        commands = {}
        for name in (name for name in new if new[name] == suffix and not (left_out and name.startswith(left_out))):
            minor = next(minor for prefix, minor in PYTHON_MINOR_VERSIONS if name.startswith(prefix))
            command = template.format(ruff_target=f"py3{minor}", mypy_target=f"3.{max(minor, MYPY_OLDEST_MINOR_VERSION)}")
            commands.setdefault(command, []).append(name)
        for command, names in commands.items():
            out = subprocess.run([*command.split(), *names], cwd=source, capture_output=True, text=True)
            if out.returncode != 0:
                yield from (out.stdout + out.stderr).splitlines()
                yield f"new files must pass `{command}`"


METRICS_PAGE = "docs/reference/metrics.md"
MONITORING = "deploy/monitoring/"
RUNBOOKS = "docs/operate/runbooks.md"


def metrics_of_code(source):
    """The names that the programs write, each with a place. A file may have a macro for what all its names begin with."""
    found = {}
    for name in tracked(source, (".c",)):
        if name.startswith("tests/"):
            continue
        prefix = None
        for number, line in lines(source, name):
            if m := re.match(r'#define NAME\(rest\) "(tocsin_\w+_)" rest', line):
                prefix = m.group(1)
                continue
            for m in re.finditer(r'(?:(NAME)\()?"([a-z0-9_]+)"', line):
                metric = prefix + m.group(2) if m.group(1) and prefix else m.group(2)
                if metric.startswith(("tocsin_", "alertmanager_", "process_")):
                    found.setdefault(metric, f"{name}:{number}")
    return found


def check_metrics(source, build):
    """Every metric of our own has a row in the page of metrics, and no page, rule or dashboard names one that there is not."""
    known, rows = metrics_of_code(source), set()
    ansible_names = {word for name in tracked(source, (".yml",)) if name.startswith("deploy/ansible/")
                     for _, line in lines(source, name) for word in re.findall(r"\btocsin_\w+", line)}
    for name in tracked(source, (".md",)):
        for number, line in lines(source, name):
            if name == METRICS_PAGE:
                rows.update(re.findall(r"^\| `(tocsin_\w+)", line))
            for metric in re.findall(r"\b(tocsin_[a-z0-9_]*[a-z0-9])\b(?![*_])", line):
                if metric not in known and metric not in ansible_names:
                    yield f"{name}:{number}: there is no metric {metric}"
    for metric in sorted(m for m in set(known) - rows if m.startswith("tocsin_")):
        yield f"{known[metric]}: {metric} is not in {METRICS_PAGE}; run docs/generate"
    for name in tracked(source, (".yml", ".json")):
        if name.startswith(MONITORING):
            for number, line in lines(source, name):
                for metric in re.findall(r"\b((?:tocsin|alertmanager|process)_[a-z0-9_]+)\b", line):
                    if metric not in known:
                        yield f"{name}:{number}: there is no metric {metric}"


def check_runbooks(source, build):
    """Every rule about tocsin has its section in the runbooks, to which its runbook_url leads, and no section is left over."""
    sections, rules = {}, {}
    for number, line in lines(source, RUNBOOKS):
        if m := re.match(r"## (Tocsin\w+)$", line):
            sections[m.group(1)] = f"{RUNBOOKS}:{number}"
    for name in tracked(source, (".rules.yml",)):
        rule = None
        for number, line in lines(source, name):
            if m := re.match(r"\s*- alert: (\w+)", line):
                rule = m.group(1)
                rules[rule] = f"{name}:{number}"
            elif (m := re.match(r"\s*runbook_url: (\S+)", line)) and not m.group(1).endswith(f"/runbooks.md#{str(rule).lower()}"):
                yield f"{name}:{number}: leads to another section than that of {rule}"
    for rule in sorted(set(rules) - set(sections)):
        yield f"{rules[rule]}: {rule} has no section in {RUNBOOKS}"
    for rule in sorted(set(sections) - set(rules)):
        yield f"{sections[rule]}: there is no rule {rule}"


CHECKS = {n[len("check_"):]: f for n, f in globals().items() if n.startswith("check_")}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("check", choices=sorted(CHECKS))
    parser.add_argument("--source", required=True)
    parser.add_argument("--build", required=True)
    args = parser.parse_args()
    offences = 0
    for offence in CHECKS[args.check](os.path.abspath(args.source), os.path.abspath(args.build)):
        print(offence, flush=True)
        offences += 1
    return 1 if offences else 0


if __name__ == "__main__":
    sys.exit(main())
