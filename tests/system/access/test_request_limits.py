"""Sends every route more than its limit, to nodes whose memory is capped.

The expected limits are written from docs/reference/limits.md. Do not derive them from the route tables.
"""

import contextlib
import http.client
import json
import re
import resource
import select
import ssl
from pathlib import Path

import pytest
from access_world import PATIENCE_S, World, password
from api_world import NODES, SILENCE, routes
from cluster import HOST, USER

KIB, MIB = 1 << 10, 1 << 20
DEFAULT_LIMIT = 64 * KIB
LIMITS = {
    "global": {r"POST /api/v1/heartbeats/.*": 32 * MIB, r"POST .*/pagerduty": 512 * KIB, r"POST .*/ntfy": KIB,
               r"POST .*/sms": 16 * KIB,
               r"POST .*/(acts|attach|simulate|slack|telegram|silences|silences/preview|editors/.*)|PUT .*/edits/.*": 256 * KIB},
    "edge": {r"POST /api/v2/alerts|(POST|PUT|PATCH) /(v2|generic|integration|webhooks)/.*": 32 * MIB, r"POST .*/silences": 4 * MIB,
             r"POST .*/acts": 256 * KIB, r"POST .*/sms": 16 * KIB}}
FEDERATION_LIMITS = {"batches": 4 * MIB, "journal": 4 * MIB, "heartbeats": 64 * KIB, "digests": 64 * KIB, "snapshots": 64 * KIB,
                     "renewals": 4 * KIB}
MEMORY_CAP = 160 * MIB  # in addition to the memory of the idle node, and half of the largest body
# It takes a tenth of a second and several megabytes to compile this.
COSTLY_REGEX = r"\pL{300}|.+"


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    with contextlib.closing(World(tmp_path_factory.mktemp("limits"), nodes=["g1"])) as w:
        w.run()
        for node in NODES.values():
            pid = w.processes[node].pid
            if "libasan" in Path(f"/proc/{pid}/maps").read_text():
                continue  # The sanitizer's allocator needs far more than the cap, so only the release build has one.
            cap = int(re.search(r"VmData:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[1]) * KIB + MEMORY_CAP
            resource.prlimit(pid, resource.RLIMIT_DATA, (cap, cap))
        yield w
        w.fire("storage")  # The nodes still page.


def send(connection, method, path, size, chunked):
    """Sends the body until the node responds, as curl does. Returns the status and the text of the response."""
    with contextlib.closing(connection):
        connection.putrequest(method, path)
        connection.putheader("Content-Type", "application/json")
        connection.putheader(*(("Transfer-Encoding", "chunked") if chunked else ("Content-Length", size)))
        connection.endheaders()
        while size > 0 and not select.select([connection.sock], [], [], 0)[0]:
            part = b" " * min(size, MIB)
            connection.send(b"%x\r\n%s\r\n" % (len(part), part) if chunked else part)
            size -= len(part)
        if chunked:
            connection.send(b"0\r\n\r\n")
        response = connection.getresponse()
        return response.status, response.read().decode()


def connect(world, tier):
    return http.client.HTTPConnection(world.url(NODES[tier]).removeprefix("http://"), timeout=PATIENCE_S)


def limited_routes(tier):
    for method, path in routes(tier):
        limit = next((size for pattern, size in LIMITS[tier].items() if re.fullmatch(pattern, f"{method} {path}")), DEFAULT_LIMIT)
        yield method, re.sub(r"\{\w+\}", "x", path), limit


@pytest.mark.parametrize("chunked", [False, True])
@pytest.mark.parametrize("tier", NODES)
def test_each_route_rejects_ten_times_its_limit(world, tier, chunked):
    for method, path, limit in limited_routes(tier):
        status, text = send(connect(world, tier), method, path, 10 * limit, chunked)
        if method == "GET":
            assert status == 400 and "must not have a body" in text, path
            continue
        message = json.loads(text)["error"] if "/api/v1/" in path else text.strip()
        assert (status, message) == (413, f"the request body is too large (maximum {limit} bytes for this endpoint)"), (method, path)


@pytest.mark.parametrize("tier", NODES)
def test_the_limit_is_exact(world, tier):
    examples = {limit: (method, path) for method, path, limit in limited_routes(tier) if method != "GET"}
    for limit, (method, path) in examples.items():
        for chunked in (False, True):
            assert send(connect(world, tier), method, path, limit, chunked)[0] != 413, path
            assert send(connect(world, tier), method, path, limit + 1, chunked)[0] == 413, path


def test_a_large_batch_for_a_wrong_path_gets_the_error_about_the_path(world):
    assert send(connect(world, "edge"), "POST", "/api/v1/alerts", MIB, False)[0] in (401, 410)


def test_each_federation_route_rejects_ten_times_its_limit(world):
    table = (Path(__file__).resolve().parents[3] / "global/core/api/federation/routes.c").read_text()
    assert set(re.findall(r'"POST", "/federation/v1/(\w+)"', table)) == set(FEDERATION_LIMITS)
    context = ssl.create_default_context(cafile=world.path("pki/ca.pem"))
    context.load_cert_chain(world.path("pki/site.fra1.edge.e1.pem"), world.path("pki/site.fra1.edge.e1.key"))
    for name, limit in FEDERATION_LIMITS.items():
        connection = http.client.HTTPSConnection(HOST, world.port("g1/federation"), timeout=PATIENCE_S, context=context)
        status, text = send(connection, "POST", f"/federation/v1/{name}", 10 * limit, False)
        assert status == 413 and re.search("too.large", text), (name, text)


def silence(matchers, **fields):
    return SILENCE | {"matchers": matchers} | fields


def regexes(n, value):
    return [{"name": f"label{k}", "value": value, "isRegex": True} for k in range(n)]


BULK = {"act": "ack", "team": "storage", "dry_run": True}
TOO_COMPLEX = "the regular expressions are too complex"
OVERRIDE = {"schedule": "storage", "user": "alice", "for": "1h"}
LISTS = {
    "bulk matchers": ("global", "/api/v1/incidents/acts", BULK | {"matchers": ["a=b"] * 2560}, "too many matchers (maximum 256)"),
    "bulk matchers in braces": ("global", "/api/v1/incidents/acts", BULK | {"matchers": ["{" + "a=b," * 2560 + "}"]}, "(maximum 256)"),
    "bulk regexes": ("global", "/api/v1/incidents/acts", BULK | {"matchers": [f"a=~{COSTLY_REGEX}"] * 256}, TOO_COMPLEX),
    "bulk regexes in braces": ("global", "/api/v1/incidents/acts",
                               BULK | {"matchers": ["{" + f"a=~{json.dumps(COSTLY_REGEX)}," * 256 + "}"]}, TOO_COMPLEX),
    "bulk IDs": ("global", "/api/v1/incidents/acts", BULK | {"only": ["1"] * 20000}, "(maximum 2000)"),
    "bulk action body": ("global", "/api/v1/incidents/acts", BULK | {"with": {"x": "x" * 100_000}}, "(maximum 8192 bytes)"),
    "manual labels": ("global", "/api/v1/incidents", {"title": "x", "team": "storage", "labels": {f"l{n}": "x" for n in range(200)}}, "20"),
    "simulated labels": ("global", "/api/v1/simulate", {"labels": {f"l{n}": "x" for n in range(2560)}}, "labels"),
    "overrides": ("global", "/api/v1/overrides", {"overrides": [OVERRIDE] * 500}, "50"),
    "global silence matchers": ("global", "/api/v2/silences", silence(regexes(2560, "x")), "too large"),
    "global silence regexes": ("global", "/api/v2/silences", silence(regexes(256, COSTLY_REGEX)), TOO_COMPLEX),
    "preview regexes": ("global", "/api/v1/silences/preview", silence(regexes(256, COSTLY_REGEX)), TOO_COMPLEX),
    "edge silence matchers": ("edge", "/api/v2/silences", silence(regexes(2560, "x")), "(maximum 256 matchers"),
    "edge silence regexes": ("edge", "/api/v2/silences", silence(regexes(256, COSTLY_REGEX)), TOO_COMPLEX),
    "edge silence values": ("edge", "/api/v2/silences", silence([{}] * 1_000_000), "too many values"),
    "filters": ("edge", "/api/v2/alerts?" + "filter=a=~%5CpL%7B300%7Dx&" * 256, None, TOO_COMPLEX),
}


@pytest.mark.parametrize("name", LISTS)
def test_a_long_list_in_a_permitted_body_is_rejected(world, name):
    tier, path, body, error = LISTS[name]
    response = world.call(NODES[tier], "POST" if body else "GET", path, password(USER), body)
    assert response.status == 400 and error in json.dumps(response.body), response.body


def test_an_edge_accepts_a_silence_that_is_full_of_host_names(world):
    hosts = "|".join(f"web{n}.example.com" for n in range(12000))
    assert world.call(NODES["edge"], "POST", "/api/v2/silences", password(USER), silence(regexes(4, hosts))).status == 200
