"""Compares the global node's route table with the table of endpoints in the API reference.

usage: endpoints.py SOURCE
Prints each endpoint that is missing from one table or has the wrong authentication, and exits with 1 if there are any.
"""
import re
import sys
from pathlib import Path

ROUTES = "global/core/api/routes.c"
REFERENCE = "docs/reference/global-api.md"
DAEMON = {("POST", "/-/reload"): "PERSON", ("GET", "/api/v1/history"): "PERSON"}  # Served by common/daemon instead of the route table.
# The values of the reference's "Authentication" column, and their equivalents in the route table.
ACCESS = {"Login": "PERSON", "Login or link key": "LINK", "Calendar key": "ANYBODY", "Signature": "ANYBODY", "None": "ANYBODY"}


def routed_endpoints(text: str) -> dict[tuple[str, str], str]:
    rows = re.findall(r'\{"([A-Z]+)", "(/[^"]*)", (PERSON|LINK|ANYBODY),', text)
    return {(method, path): access for method, path, access in rows}


def documented_endpoints(text: str) -> dict[tuple[str, str], str]:
    section = text.partition("\n## Endpoints\n")[2].partition("\n## ")[0]
    return {(method, path): ACCESS.get(authentication, authentication)
            for cell, authentication in re.findall(r"^\| (`[A-Z]+ /[^|]*) \| ([^|]*) \|", section, re.MULTILINE)
            for method, path in re.findall(r"`([A-Z]+) (/[^`]*)`", cell)}


def main() -> int:
    source = Path(sys.argv[1])
    routed = routed_endpoints((source / ROUTES).read_text()) | DAEMON
    documented = documented_endpoints((source / REFERENCE).read_text())
    errors = [f"{REFERENCE}: no row for {m} {p}" for m, p in sorted(routed.keys() - documented.keys())]
    errors += [f"{ROUTES}: no row for {m} {p}" for m, p in sorted(documented.keys() - routed.keys())]
    errors += [f"{REFERENCE}: the authentication of {m} {p} does not match {access} in the route table"
               for (m, p), access in sorted(routed.items()) if documented.get((m, p), access) != access]
    for line in errors:
        print(line)
    return 1 if errors or routed == DAEMON else 0


if __name__ == "__main__":
    sys.exit(main())
