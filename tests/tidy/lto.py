"""Checks that the source files with assembly still define their symbols if a packager adds -flto to CFLAGS.

usage: lto.py BUILD
"""
import json
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path


def undefined_symbols(entry: dict[str, str], *cflags: str) -> set[str]:
    """Compiles one file with its command from the build, and links it alone."""
    compiler, *options = shlex.split(entry["command"])
    is_clang = "clang" in subprocess.check_output([compiler, "--version"], text=True)
    # GCC splits a large program into partitions. This option makes it split a single file too.
    partitions = [] if is_clang else ["-flto-partition=max"]
    with tempfile.TemporaryDirectory() as directory:
        options[options.index("-o") + 1] = f"{directory}/file.o"
        subprocess.run([compiler, *cflags, *options, "-O0", "-w", "-fPIC", "-fno-sanitize=all"], cwd=entry["directory"], check=True)
        subprocess.run([compiler, *cflags, *partitions, "-w", "-shared", "file.o", "-o", "file.so"], cwd=directory, check=True)
        return set(subprocess.check_output(["nm", "--undefined-only", "file.so"], cwd=directory, text=True).split())


def main(build: Path) -> int:
    entries = json.loads((build / "compile_commands.json").read_text())
    with_assembly = [e for e in entries if (path := Path(e["file"])).exists() and b"__asm__" in path.read_bytes()]
    assert with_assembly, "no source file contains assembly, so this check can be removed"
    status = 0
    for entry in with_assembly:
        try:
            lost = undefined_symbols(entry, "-flto") - undefined_symbols(entry)
            problem = f"{min(lost)} is undefined" if lost else ""
        except subprocess.CalledProcessError:
            problem = "the build fails"
        if problem:
            print(f"{entry['file']}:1: {problem} with -flto; pass the file to tocsin_embed in CMakeLists.txt")
            status = 1
    return status


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    sys.exit(main(Path(sys.argv[1])))
