"""Compares the route tables with the OpenAPI documents.

usage: endpoints.py SOURCE
Prints each endpoint that is missing somewhere or has the wrong permission, and exits with 1 if there are any.
"""
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

# The permission of each method and path, followed by " or link key" if the key from a page is accepted.
Endpoints = dict[tuple[str, str], str]
LINK = " or link key"


def routed_endpoints(text: str) -> Endpoints:
    rows = re.findall(r'^ +ROUTE\("(\w+)", "([^"]+)", (\w+), "[^"]+", ([^,]+),', text, re.MULTILINE)
    assert rows and len(rows) == text.count('ROUTE("'), "a row of the route table has an unknown format"
    return {(method, path): permission.lower() + (LINK if "LINK" in flags else "") for method, path, permission, flags in rows}


def action_endpoints(source: Path) -> Endpoints:
    table = (source / "common/core/model/incident_actions.h").read_text()
    rows = re.findall(r'^ +ACTION\((\w+), (\w+), "[^"]+", (\w+),', table, re.MULTILINE)
    return {("POST", f"/api/v1/incidents/{{id}}/{name}"): permission.lower() + (LINK if by_link == "true" else "")
            for name, permission, by_link in rows}


def merged(own: Any, shared: Any) -> Any:
    """Merges two documents as common/core/web/openapi.c does."""
    if isinstance(own, dict) and isinstance(shared, dict):
        return shared | {key: merged(value, shared.get(key)) for key, value in own.items()}
    return own


def described_endpoints(document: dict[str, Any]) -> Endpoints:
    return {(method.upper(), path): operation.get("x-permission", "") + (LINK if {"linkKey": []} in operation.get("security", []) else "")
            for path, item in document["paths"].items() for method, operation in item.items() if method != "parameters"}


def document_errors(value: Any, document: dict[str, Any]) -> Iterator[str]:
    for key, item in value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ():
        if item is None:
            yield f'"{key}" has no value; quote text that contains a comma'
        if key == "$ref" and item.split("/")[3] not in document["components"][item.split("/")[2]]:
            yield f"{item} is not defined"
        yield from document_errors(item, document)


def differences(routed: Endpoints, other: Endpoints) -> Iterator[str]:
    other = {(method, path.rstrip("/") or "/"): permission for (method, path), permission in other.items()}  # As the router does.
    for method, path in sorted(routed.keys() | other.keys()):
        expected, found = routed.get((method, path)), other.get((method, path))
        if found is None:
            yield f"{method} {path} is missing"
        elif expected is None:
            yield f"{method} {path} is not in the route table"
        elif found != expected:
            yield f'{method} {path} has the permission "{found}", but "{expected}" in the route table'


def check(source: Path, tier: str) -> Iterator[str]:
    openapi = f"common/openapi/{tier}.yml"
    routed = routed_endpoints((source / tier / "core/api/routes.c").read_text()) | (action_endpoints(source) if tier == "global" else {})
    document = merged(*(yaml.safe_load((source / name).read_text()) for name in (openapi, "common/openapi/shared.yml")))
    for error in (*differences(routed, described_endpoints(document)), *document_errors(document, document)):
        yield f"{openapi}: {error}"


def main() -> int:
    errors = [error for tier in ("global", "edge") for error in check(Path(sys.argv[1]), tier)]
    for line in errors:
        print(line)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
