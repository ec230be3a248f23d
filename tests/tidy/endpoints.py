"""The endpoints of the global API's table, and who may use them, against their page.

usage: endpoints.py SOURCE
Prints what only one of them has; exits 1 if there was any.
"""
import re
import sys
from pathlib import Path

TABLE = "global/core/api/routes.c"
PAGE = "docs/reference/global-api.md"
DAEMON = {("POST", "/-/reload"), ("GET", "/api/v1/history")}  # common/daemon answers them, for both tiers


def table_rows(text: str) -> dict[tuple[str, str], str]:
    rows = re.findall(r'\{"([A-Z]+)", "(/[^"]*)", (PERSON|LINK|ANYBODY),', text)
    return {(method, path): who for method, path, who in rows}


def page_rows(text: str) -> set[tuple[str, str]]:
    found = set()
    for cell in re.findall(r"^\| (\[?`[A-Z]+ /[^|]*) \|", text, re.MULTILINE):
        method = ""
        for said, path in re.findall(r"`(?:([A-Z]+) )?(/[^`]*)`", cell):
            method = said or method
            found.add((method, path))
    return found


def main() -> int:
    source = Path(sys.argv[1])
    table = table_rows((source / TABLE).read_text())
    page = (source / PAGE).read_text()
    open_paths = set(re.findall(r"`(/[^`]*)`", page.split("needs credentials")[0]))
    wrong = [f"{PAGE}: no row for {m} {p}" for m, p in sorted(table.keys() - page_rows(page))]
    wrong += [f"{TABLE}: no row for {m} {p}" for m, p in sorted(page_rows(page) - table.keys() - DAEMON)]
    wrong += [f"{PAGE}: {p} needs credentials, or does not" for (_, p), who in sorted(table.items())
              if (who == "ANYBODY") != (p in open_paths)]
    for line in wrong:
        print(line)
    return 1 if wrong or not table else 0


if __name__ == "__main__":
    sys.exit(main())
