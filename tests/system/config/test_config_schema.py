"""The JSON Schemas of tocsinctl config-schema detect typical errors, and never flag a file that check-config accepts."""
from __future__ import annotations

import functools
import json
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from jsonschema import Draft7Validator
from test_check_config import EDGE, FEDERATION, GLOBAL, TOOL

ROOT = Path(__file__).resolve().parents[3]
CORPUS = ROOT / "tests/fuzz/corpus/config"
CONFORMANCE = Path(os.environ.get("TOCSIN_CONFORMANCE", "/nonexistent")) / "config"
KINDS = ("global", "federation")
TEAMS = """escalation_policies: [{name: p, steps: [{notify: [{receiver: schema-test}]}]}]
teams: [{name: root, escalation_policy: p}]
"""
PAGER = {"name": "schema-test", "webhook_configs": [{"url": "http://x/"}]}


def loader(**patterns: str) -> type:
    """Returns a loader without timestamps, which JSON lacks. The arguments replace the YAML 1.1 patterns of the named types."""
    cls: Any = type("Loader", (getattr(yaml, "CSafeLoader", yaml.SafeLoader),), {})
    dropped = {"timestamp", "value", *patterns}
    cls.yaml_implicit_resolvers = {first: [(tag, regex) for tag, regex in resolvers if tag.rpartition(":")[2] not in dropped]
                                   for first, resolvers in cls.yaml_implicit_resolvers.items()}
    for name, pattern in patterns.items():
        cls.add_implicit_resolver(f"tag:yaml.org,2002:{name}", re.compile(f"({pattern})$"), None)
    return cls


# Editors differ in their YAML version. For example, `yes` and `1_000` are strings in YAML 1.2.
YAML_1_1 = loader()
YAML_1_2 = loader(bool="true|True|TRUE|false|False|FALSE", int="[-+]?(0|[1-9][0-9]*)|0x[0-9a-fA-F]+",
                  float=r"[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?")


def run(*args: Any) -> subprocess.CompletedProcess[str]:
    return subprocess.run([TOOL, *args], capture_output=True, text=True, errors="replace", timeout=600, check=False)


@functools.cache
def validator(kind: str) -> Draft7Validator:
    return Draft7Validator(json.loads(run("config-schema", kind).stdout))


def flagged(kind: str, text: str) -> list[str]:
    """Returns the schema's errors for both YAML versions."""
    documents = {repr(d): d for d in (yaml.load(text, version) for version in (YAML_1_1, YAML_1_2))}.values()
    return [f"{list(error.absolute_path)}: {error.message}" for document in documents for error in validator(kind).iter_errors(document)]


def accepted(kind: str, texts: list[str], directory: Path) -> list[str]:
    """Returns the texts that check-config accepts."""
    options = []
    for i, text in enumerate(texts):
        (directory / f"{i}.yml").write_text(text)
        options.append(f"--{kind}.config={directory}/{i}.yml")
    output = "".join(run("check-config", *options[i:i + 200]).stdout for i in range(0, len(options), 200))
    results = re.findall(r"^Checking '.*/(\d+)\.yml'  (SUCCESS|FAILED)", output, re.MULTILINE)
    assert len(results) == len(texts)
    return [texts[int(i)] for i, result in results if result == "SUCCESS"]


def assert_not_flagged(kind: str, texts: list[str]) -> None:
    assert [(errors, text) for text in texts if (errors := flagged(kind, text))] == []


def parsed(text: str) -> dict[str, Any]:
    try:
        document = yaml.load(text, YAML_1_2)
    except (yaml.YAMLError, ValueError):
        return {}
    return document if isinstance(document, dict) else {}


def with_receivers_of(text: str) -> str:
    """Returns a global.yml with the `global` section and the receivers of an Alertmanager file."""
    document = parsed(text)
    receivers = document.get("receivers")
    parts = {"global": document.get("global"), "receivers": [PAGER, *(receivers if isinstance(receivers, list) else [])]}
    return yaml.safe_dump(parts) + TEAMS


def examples() -> Iterator[str]:
    for path in [*ROOT.glob("deploy/examples/*.yml"), *CORPUS.iterdir()]:
        yield from path.read_text(errors="replace").split("\n%%\n")
    for path in [ROOT / "README.md", *ROOT.glob("docs/**/*.md")]:
        for indent, block in re.findall(r"^( *)```yaml[^\n]*\n(.*?)^ *```", path.read_text(), re.MULTILINE | re.DOTALL):
            yield re.sub(f"(?m)^{indent}", "", block)


@pytest.mark.parametrize("kind", KINDS)
def test_the_schema_is_valid_and_up_to_date(kind: str) -> None:
    done = run("config-schema", kind)
    path = f"docs/schemas/{kind}.schema.json"
    assert done.returncode == 0 and (ROOT / path).read_text() == done.stdout, f"tocsinctl config-schema {kind} > {path}"
    schema = json.loads(done.stdout)
    Draft7Validator.check_schema(schema)
    assert set(re.findall(r'"#/definitions/([^"]*)"', done.stdout)) <= set(schema["definitions"])
    for section in [schema, *schema["definitions"].values()]:
        for name, key in section.get("properties", {}).items():
            assert key["description"], name
            assert "default" not in key or Draft7Validator({**key, "definitions": schema["definitions"]}).is_valid(key["default"]), name


def test_an_unknown_kind_is_an_error() -> None:
    done = run("config-schema", "edge")
    assert done.returncode == 1 and done.stdout == "" and "expected global, team or federation" in done.stderr


def test_defaults_are_those_of_the_tocsin_formats() -> None:
    definitions = validator("global").schema["definitions"]
    assert definitions["email_configs"]["properties"]["send_resolved"]["default"] is True
    assert definitions["step"]["properties"]["delay"]["default"] == "5m"


@pytest.mark.parametrize(("kind", "base"), [("global", GLOBAL), ("federation", FEDERATION)], ids=KINDS)
def test_accepted_examples_are_not_flagged(kind: str, base: str, tmp_path: Path) -> None:
    texts = list(examples())
    # Most examples in the documentation are fragments, which need the rest of a file.
    texts += [yaml.safe_dump({**parsed(base), **parsed(text)}) for text in texts if parsed(text)]
    if kind == "global":
        texts += [with_receivers_of(text) for text in examples() if "receivers" in parsed(text)]
    good = accepted(kind, sorted(set(texts)), tmp_path)
    assert (ROOT / f"deploy/examples/{kind}.yml").read_text() in good and len(good) > 5
    assert_not_flagged(kind, good)


@pytest.mark.skipif(not CONFORMANCE.is_dir(), reason="TOCSIN_CONFORMANCE is not set")
def test_accepted_conformance_receivers_are_not_flagged(tmp_path: Path) -> None:
    texts = {with_receivers_of(path.read_text(errors="replace")) for path in CONFORMANCE.glob("**/*.yml")}
    good = accepted("global", sorted(texts), tmp_path)
    assert len(good) > 50
    assert_not_flagged("global", good)


# ---- unusual values ----

FULL_GLOBAL = """
globals: [{name: g1, url: 'https://g1'}]
cluster: {secret_file: s}
receivers: [{name: r, webhook_configs: [{url: 'http://x/'}]}]
users: [{name: ann, notify: [{receiver: r}]}]
schedules:
- name: s
  time_zone: UTC
  layers: [{users: [ann], time_intervals: [{times: [{start_time: '09:00', end_time: '17:00'}], months: ['1']}]}]
escalation_policies: [{name: p, steps: [{notify: [{receiver: r}]}]}]
teams: [{name: root, escalation_policy: p, roles: {primary: r}}]
rules: [{name: all, on_sites: [2], by: [a], matchers: [a=b]}]
heartbeats: [{name: h, every: 1h}]
snitch: {url: 'http://x/'}
pagerduty: {webhook_secrets: [s]}
history: {postgres: {dsn: host=db}}
"""
FULL_FEDERATION = FEDERATION + """
forward: {matchers: [a=b]}
spool: {}
duty: {}
fallback: {a: {receiver: b}}
peers: {expected: 2}
heartbeats: [{name: h, matchers: [a=b]}]
snitch: {url: 'http://x/'}
"""
TOCSIN_INTEGRATIONS = """
twilio_configs: [{account_sid: a, secret: s, from: '+1', to: '+2'}]
request_configs: [{url: 'http://x/'}]
"""
VALUES = ["", "''", "0", "'0'", "-1", "+1", "1_0", "0b11", "0x10", "0o7", "1e1", "1.5", "-0.5", "100.5", "2000000", "yes", "N", "off",
          "true", "x", "1m30s", "+.5s", "1µs", "2MiB", "HTTP://x", "<secret>", "[]", "[~]", "[1]", "{}", "{a: ~}", "{a: [1]}"]
MARKER = "value-under-test"


def variants(document: Any, schema: dict[str, Any], definitions: dict[str, Any], seen: set[str]) -> Iterator[Any]:
    """Yields copies of the document in which one key is removed or set to MARKER. Keys with the same constraints are set only once."""
    if "$ref" in schema:
        schema = definitions[schema["$ref"].rpartition("/")[2]]
    for inner in schema.get("allOf", []) + schema.get("anyOf", []):
        yield from variants(document, inner, definitions, seen)
    if isinstance(document, list) and "items" in schema:
        for i, item in enumerate(document):
            yield from ([*document[:i], changed, *document[i + 1:]] for changed in variants(item, schema["items"], definitions, seen))
    if not isinstance(document, dict):
        return
    for name, key in schema.get("properties", {}).items():
        constraints = json.dumps({word: value for word, value in key.items() if word not in ("description", "default")})
        if constraints not in seen:
            seen.add(constraints)
            yield {**document, name: MARKER}
    for name, value in document.items():
        key = schema.get("properties", {}).get(name, schema.get("additionalProperties"))
        if isinstance(key, dict):
            yield {other: document[other] for other in document if other != name}
            yield from ({**document, name: changed} for changed in variants(value, key, definitions, seen))


def small_documents(kind: str) -> Iterator[dict[str, Any]]:
    if kind == "federation":
        yield parsed(FULL_FEDERATION)
        return
    yield parsed(FULL_GLOBAL)
    for name in "receivers_full", "http_config_full":
        source = parsed((CORPUS / name).read_text())
        for receiver in [*source["receivers"], parsed(TOCSIN_INTEGRATIONS)]:
            for key in (key for key in receiver if key.endswith("_configs")):
                for integration in receiver[key]:
                    yield {"global": source.get("global"), "receivers": [PAGER, {"name": "r", key: [integration]}], **parsed(TEAMS)}


@pytest.mark.parametrize("kind", KINDS)
def test_accepted_unusual_values_are_not_flagged(kind: str, tmp_path: Path) -> None:
    schema, seen, texts = validator(kind).schema, set[str](), []
    for number, document in enumerate(small_documents(kind)):
        for variant in variants(document, schema, schema["definitions"], seen):
            text = json.dumps(variant, ensure_ascii=False)
            if MARKER in text:
                texts += [text.replace(f'"{MARKER}"', value) for value in VALUES]
            elif number == 0 or variant.get("receivers") != document["receivers"]:  # Removals elsewhere would only repeat.
                texts.append(text)
    stride = 1 if os.environ.get("TOCSIN_LONG") == "1" or kind == "federation" else 3
    good = accepted(kind, sorted(set(texts))[::stride], tmp_path)
    assert len(good) > 50
    assert_not_flagged(kind, good)


@pytest.mark.parametrize(("kind", "text"), [
    ("federation", FEDERATION + "fallback: {a: b}\nspool:\nreceivers:\n"),
    ("global", GLOBAL + "users: [{name: 42, contacts: {phone: +491715550100}, notify: [{receiver: sre, after: 0}]}]\n"),
    ("global", GLOBAL + "rules: [&first {name: a, matchers: [a=b], dedup: no}, {<<: *first, name: b}]\n"),
    ("global", GLOBAL.replace("webhook_configs: [{url:", "jira_configs: [{project: p, issue_type: Bug, summary: s, api_url:")),
])
def test_short_forms_are_not_flagged(kind: str, text: str, tmp_path: Path) -> None:
    assert accepted(kind, [text], tmp_path) == [text]
    assert_not_flagged(kind, [text])


# ---- errors ----


@pytest.mark.parametrize(("kind", "text", "error"), [
    ("global", GLOBAL + "retension: 1d\n", "'retension' was unexpected"),
    ("global", GLOBAL.replace("url:", "uri:"), "'uri' was unexpected"),
    ("global", GLOBAL.replace("webhook_configs", "webhooks"), "'webhooks' was unexpected"),
    ("global", EDGE, "'route' was unexpected"),
    ("global", GLOBAL.replace("name: root, ", ""), "'name' is a required property"),
    ("global", GLOBAL.replace("url: 'http://x/'", ""), "'url' is a required property"),
    ("global", GLOBAL.replace("webhook_configs: [{url: 'http://x/'}]", "email_configs: [{}]"), "'to' is a required property"),
    ("global", GLOBAL + "users: {name: ann}\n", "is not of type 'array'"),
    ("global", GLOBAL + "time_zone: [UTC]\n", "is not of type 'string'"),
    ("global", GLOBAL + "retention: 30\n", "30 is not of type"),
    ("global", GLOBAL + "retention: 30 days\n", "'30 days' does not match"),
    ("global", GLOBAL + "web_url: example.org\n", "'example.org' does not match"),
    ("global", GLOBAL + "rules: [{name: a, dedup: maybe}]\n", "'maybe' does not match"),
    ("global", GLOBAL + "rules: [{name: a, mode: persite}]\n", "'persite' is not one of ['merge', 'per-site'"),
    ("global", GLOBAL + "rules: [{name: a, matchers: [{team: db}]}]\n", "is not of type 'string'"),
    ("global", GLOBAL.replace("role: primary", "team: db"), "'db' is not one of ['members', 'parent'"),
    ("global", GLOBAL + "global: {http_config: {tls_config: {min_version: '1.2'}}}\n", "'1.2' is not one of ['TLS10'"),
    ("global", GLOBAL.replace("steps:", "repeat: 101, steps:"), "greater than the maximum of 100"),
    ("global", GLOBAL.replace("[{role: primary}]", "[]"), "'notify']: []"),
    ("federation", FEDERATION.replace("site: fra1\n", ""), "'site' is a required property"),
    ("federation", FEDERATION.replace(", ca_file: ca.pem", ""), "'ca_file' is a required property"),
    ("federation", FEDERATION.replace("version: 1", "version: 2"), "greater than the maximum of 1"),
    ("federation", FEDERATION.replace("notify", "notfy"), "'notfy' was unexpected"),
    ("federation", FEDERATION + "spool: {max_bytes: 1G}\n", "'1G' does not match"),
    ("federation", FEDERATION + "peers: {expected: two}\n", "'two' does not match"),
    ("federation", FEDERATION + "fallback: {a: [b]}\n", "is not valid under any"),
])
def test_typical_errors_are_flagged(kind: str, text: str, error: str, tmp_path: Path) -> None:
    assert error in "\n".join(flagged(kind, text))
    assert accepted(kind, [text], tmp_path) == []
