"""The requests of the import and the responses of the mocks conform to the vendors' published API schemas.

TOCSIN_VENDOR_SCHEMAS must name a directory with these files, which are not part of this repository:

    pagerduty.json   reference/REST/openapiv3.json from the repository PagerDuty/api-schema
    opsgenie.json    swagger.json from the repository opsgenie/opsgenie-oas

Grafana OnCall has no schema for its public API. Its OpenAPI document covers only the internal API of its plugin.
"""

import json
import os
import re
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

import jsonschema
import pytest
from accounts import complex_opsgenie, complex_pagerduty

pytestmark = pytest.mark.skipif("TOCSIN_VENDOR_SCHEMAS" not in os.environ, reason="TOCSIN_VENDOR_SCHEMAS is not set")


class Specification:
    def __init__(self, name):
        self.document = json.loads(Path(os.environ["TOCSIN_VENDOR_SCHEMAS"], f"{name}.json").read_text())
        self.resolver = jsonschema.RefResolver.from_schema(self.document)

    def resolve(self, o):
        return self.resolve(self.resolver.resolve(o["$ref"])[1]) if "$ref" in o else o

    def path_item(self, path):
        return next(item for pattern, item in self.document["paths"].items() if re.fullmatch(re.sub("{[^}]*}", "[^/]+", pattern), path))

    def errors(self, schema, value):
        return [f"{list(e.path)}: {e.message}" for e in jsonschema.Draft4Validator(schema, resolver=self.resolver).iter_errors(value)]

    def response_errors(self, path, body):
        response = self.resolve(next(r for status, r in self.path_item(path)["get"]["responses"].items() if status.startswith("2")))
        return self.errors(response.get("schema") or response["content"]["application/json"]["schema"], body)

    def check_request(self, url):
        item, query = self.path_item(url.path), dict(parse_qsl(url.query))
        parameters = map(self.resolve, item.get("parameters", []) + item["get"].get("parameters", []))
        known = {p["name"]: p for p in parameters if p["in"] == "query"}
        assert {name for name, p in known.items() if p.get("required")} <= query.keys() <= known.keys(), url
        for name, value in query.items():
            schema = known[name].get("schema", known[name])
            assert value in schema.get("items", schema).get("enum", [value]), url
            assert "maximum" not in schema or int(value) <= schema["maximum"], url


@pytest.mark.parametrize("account", [complex_pagerduty, complex_opsgenie])
def test_requests_and_responses_match_the_schema(account, tmp_path):
    with account() as v:
        for _ in range(8):
            v.add_random_schedule()
        assert v.run(tmp_path / "out").returncode == 3
    spec = Specification(v.name)
    for target in v.requests:
        spec.check_request(urlsplit(target))
    for path, body in v.responses:
        assert spec.response_errors(path, body) == [], path
        assert spec.response_errors(path, dict.fromkeys(body, "wrong")) != [], path
        # JSON Schema ignores Swagger's discriminator, so the subtype is selected here.
        for rotation in body["data"] if path.endswith("/rotations") else []:
            if restriction := rotation.get("timeRestriction"):
                subtype = "TimeOfDay" if restriction["type"] == "time-of-day" else "WeekdayTime"
                assert spec.errors({"$ref": f"#/definitions/{subtype}RestrictionInterval"}, restriction) == []
    print(f"{v.name}: {len(v.responses)} requests and responses are valid")
