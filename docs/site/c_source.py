"""Reads the C source of the programs for the generated reference."""

import re
from functools import cache
from pathlib import Path

STRING = r'"(?:[^"\\\n]|\\.)*"'
LITERAL_OR_COMMENT = re.compile(rf"""({STRING}|'(?:[^'\\\n]|\\.)+')|/\*.*?\*/""", re.DOTALL)


@cache
def sources(root: Path) -> dict[str, str]:
    """Returns the text of each C file by its path, in sorted order."""
    paths = (path for directory in ("common", "edge", "global") for path in (root / directory).rglob("*.[ch]"))
    return dict(sorted((path.relative_to(root).as_posix(), path.read_text(encoding="utf-8")) for path in paths))


def without_comments(text: str) -> str:
    return LITERAL_OR_COMMENT.sub(lambda match: match[1] or "", text)


class Macros:
    """Evaluates the macros that are integer constants."""

    def __init__(self, root: Path) -> None:
        self.definitions: dict[str, dict[str, str]] = {}
        for path, text in sources(root).items():
            for name, body in re.findall(r"^#define (\w+) +(.+)", text, re.MULTILINE):
                self.definitions.setdefault(name, {})[path] = body.partition("/*")[0]

    def value(self, name: str, file: str = "") -> int:
        """`file` is the end of a path. It is required if several files define the macro."""
        paths = [path for path in self.definitions.get(name, {}) if not file or f"/{path}".endswith(f"/{file}")]
        if len(paths) != 1:
            raise SystemExit(f"macro {name} is defined in several files: {', '.join(paths)}" if paths else f"unknown macro {name}")
        return self.evaluate(self.definitions[name][paths[0]], paths[0])

    def evaluate(self, expression: str, path: str) -> int:
        """Evaluates an expression from the file `path`, whose own macros take precedence."""
        def expand(match: re.Match[str]) -> str:
            if factor := {"KIB": "1024 *", "MIB": "1024 * 1024 *", "INT64_C": " "}.get(match[0]):
                return factor
            return str(self.value(match[0], path if path in self.definitions.get(match[0], {}) else ""))

        arithmetic = re.sub(r"\b[A-Z]\w*", expand, re.sub(r"\(\w+_t\)", "", expression)).replace("/", "//")
        if not re.fullmatch(r"[\d\s()*/+<-]+", arithmetic):
            raise SystemExit(f"{path}: cannot evaluate {expression}")
        return int(eval(arithmetic))
