"""Runs schemathesis against the OpenAPI document that each kind of node serves."""

import json
import os
import re
import subprocess

import pytest
from api_world import SENDER_KEY, SENDER_PATHS, both_tiers, routes
from cluster import PASSWORD, USER

DOCUMENT = "/api/tocsin/v1/openapi.json"
CHECKS = "not_a_server_error,status_code_conformance,content_type_conformance,response_headers_conformance,response_schema_conformance"
# The methods that the HTTP server implements. It responds to any other method with status 501, which is not an error.
METHODS = '[phases.coverage]\nunexpected-methods = ["GET", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"]\n'
LONG = os.environ.get("TOCSIN_LONG") == "1"
EFFORT = ("--phases=examples,coverage,fuzzing --max-examples=50" if LONG else
          "--phases=examples,fuzzing --max-examples=1 --mode=positive").split()


@pytest.fixture(scope="module")
def worlds(tmp_path_factory):
    with both_tiers(tmp_path_factory.mktemp("openapi")) as running:
        yield running


def real_objects(world):
    """Returns the configuration that makes schemathesis use existing objects, so that requests get past the lookup."""
    lines = []
    for method, path in routes(world.tier):
        if path.startswith(SENDER_PATHS):
            path_id = f', "path.id" = "{world.parameter(path)}"' if "{id}" in path else ""
            lines += ["[[operations]]", f'include-name = "{method} {path}"', f'parameters = {{"query.apiKey" = "{SENDER_KEY}"{path_id}}}']
            continue
        if "{" not in path:
            continue
        if path.endswith(("/resolve", "/reassign")):
            del world.objects["incident"]
        values = zip(re.findall(r"\{(\w+)\}", path), world.parameter(path).split("/"), strict=True)
        parameters = ", ".join(f'"path.{name}" = "{value}"' for name, value in values)
        lines += ["[[operations]]", f'include-name = "{method} {path}"', f"parameters = {{{parameters}}}"]
        if path.startswith("/act/api/"):
            lines.append(f'headers = {{Tocsin-Key = "{world.credentials("link key", path)["headers"]["Tocsin-Key"]}"}}')
        if path.endswith(("/resolve", "/reassign")):
            world.objects["incident"] = world.new_incident()
    return "\n".join(lines) + "\n"


@pytest.mark.parametrize("tier", ["global", "edge"])
def test_the_responses_match_the_document(worlds, tier):
    world = worlds[tier]
    if tier == "global":  # The caller is a user, so that they have shifts and contact methods.
        world.config["users"].append({"name": USER, "notify": [{"receiver": "hook"}]})
        world.global_access["accounts"].remove(USER)
    world.enable_roles(passwords=False)  # Otherwise, a generated request would change the caller's password.
    document = world.ask(world.node, DOCUMENT)[1]
    served = {(method.upper(), path) for path, item in document["paths"].items() for method in item if method != "parameters"}
    assert served == set(routes(tier)) and "x-anchors" not in json.dumps(document)
    world.write("schemathesis.toml", METHODS + real_objects(world))
    result = subprocess.run(
        ["st", "run", world.url(world.node) + DOCUMENT, f"--url={world.url(world.node)}", f"--auth={USER}:{PASSWORD}",
         f"--tls-verify={world.path('pki/ca.pem')}", f"--checks={CHECKS}", *EFFORT, "--generation-deterministic", "--no-shrink",
         "--generation-with-security-parameters=false", "--suppress-health-check=all", "--continue-on-failure", "--no-color"],
        cwd=world.folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    print(result.stdout)
    assert result.returncode == 0
    assert f"Tested: {len(served) - 1}\n" in result.stdout  # schemathesis skips the route of the document itself.
    assert world.ask(world.node, "/-/ready")[0] == 200
