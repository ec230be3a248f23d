"""Checks that the source paths in documents and comments exist. usage: paths.py SOURCE

A path counts if it starts with a top-level directory of the sources, or if it ends in the name of a C file. The latter may be
abbreviated, as in `paging/pages.c`. In scripts, only comments and docstrings are checked, because the code also names the files
of a build.
"""
import io
import re
import sys
import tokenize
from collections.abc import Iterator
from pathlib import Path

from tidy import tracked

ROOTED = r"(?:common|(?:edge|global)/(?:core|io)|tests)/[\w./-]*"
C_FILE = r"(?:[\w-]+/)+[\w-]+\.(?:c|h|cc)"
PATH = re.compile(rf"(?<![\w/.$<{{}}-])(?:\.\./)*({ROOTED}|{C_FILE})(?![\w/.-]*[*{{$]|\w)")
CHECKED = (".md", ".c", ".cc", ".h", ".js", ".css", ".tmpl", ".txt", ".def", ".yml")
NOT_SOURCES = {"sys/queue.h", "netinet/tcp.h", "linux/tcp.h", "tests/system/libcrashvfs.so", "tests/sim/bugs/NAME.patch"}


def known_paths(names: list[str]) -> set[str]:
    """Returns every file and directory, and every abbreviation of a file."""
    known = set()
    for name in names:
        parts = name.split("/")
        known.update("/".join(parts[i:]) for i in range(len(parts)))
        known.update("/".join(parts[:i]) for i in range(1, len(parts)))
    return known


def prose(path: Path) -> Iterator[tuple[int, str]]:
    """Yields the text to check, with the number of its first line."""
    text = path.read_text(encoding="utf-8", errors="replace")
    if path.suffix == ".py" or re.match(r"#!.*python", text):
        tokens = tokenize.generate_tokens(io.StringIO(text).readline)
        yield from ((t.start[0], t.string) for t in tokens if t.type == tokenize.COMMENT or t.string.startswith('"""'))
    elif path.suffix in CHECKED:
        yield from enumerate(text.splitlines(), 1)
    elif path.suffix == ".sh" or text.startswith("#!"):
        yield from ((number, line) for number, line in enumerate(text.splitlines(), 1) if line.lstrip().startswith("#"))


def stale_paths(line: str, known: set[str]) -> Iterator[str]:
    for path in PATH.findall(line):
        if (path := path.rstrip("./")) not in known and path not in NOT_SOURCES:
            yield path


if __name__ == "__main__":
    # These examples show that the check can fail.
    example = known_paths(["global/core/incidents/paging/pages.c"])
    assert not [*stale_paths("See paging/pages.c in global/core/incidents.", example)]
    for bad in "global/core/paging", "firings/pages.c", "tests/system/test_gone.py":
        assert [*stale_paths(f"See `{bad}`.", example)] == [bad]
    source = Path(sys.argv[1])
    files = tracked(str(source))
    paths = known_paths(files)
    found = [f"{name}:{number}: {path} does not exist" for name in files if not name.startswith(("tests/fuzz/corpus/", "tests/tidy/test_"))
             for number, text in prose(source / name) for path in stale_paths(text, paths)]
    print(*found, sep="\n")
    sys.exit(1 if found else 0)
