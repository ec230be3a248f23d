"""A backtest reads exact firings from real Prometheus and VictoriaMetrics servers, and explains each failure."""
import contextlib
import json
import os
import random
import re
import socket
import ssl
import subprocess
import threading
import time
from urllib.parse import parse_qs, urlsplit

import pytest
from alert_rules import ROOT, promtool
from cluster import request, wait_for
from loopback import serve_http
from past_alerts import ONE, STALE, Saved, Server, error, long_only, prometheus, report

DAY = 86400
# Prometheus accepts samples for only an hour before its newest one, so the data spans less than that.
T0 = int(time.time()) // 300 * 300 - 7200
# The first request ends at T0 + 1200, in the middle of the restart.
PERIOD = (f"--since={T0 - 1800}", f"--until={T0 + 3000}")
GROUPS = [{"name": interval, "interval": interval, "rules": [{"alert": name, "expr": "missing"} for name in names]}
          for interval, names in {"15s": ["Blip", "Flaps", "Restart", "Outage", "Open"], "2m": ["Slow"]}.items()]
RELABELING = [
    {"action": "labeldrop", "regex": "replica"},
    {"action": "drop", "source_labels": ["alertname"], "regex": "Drop.*"},
    {"action": "keep", "source_labels": ["severity"], "regex": "critical|warning"},
    {"action": "dropequal", "source_labels": ["alertname"], "target_label": "severity"},
    {"source_labels": ["instance"], "regex": "(.*):\\d+", "target_label": "host"},
    {"source_labels": ["instance"], "regex": "db", "target_label": "unanchored", "replacement": "x"},
    {"source_labels": ["team"], "regex": "", "target_label": "team", "replacement": "ops"},
    {"source_labels": ["host"], "regex": "", "target_label": "host", "replacement": "unknown"},
    {"source_labels": ["instance"], "target_label": "instance", "replacement": ""},
    {"action": "uppercase", "source_labels": ["site", "host"], "separator": "", "target_label": "tmp_id"},
    {"action": "labelmap", "regex": "tmp_(.*)"},
    {"action": "labelkeep", "regex": "[a-z]+"},
    {"action": "hashmod", "source_labels": ["host"], "modulus": 2, "target_label": "shard"},
]
EXPECTED = {
    "Blip": [(30, 45)],
    "Flaps": [(start, start + 15) for start in range(300, 600, 30)],
    "Restart": [(900, 1410), (1425, 1500)],
    "Outage": [(1500, 1800), (2415, 2505)],
    "Slow": [(0, 600)],
    "Removed": [(100, 200), (220, 240)],
    "Open": [(2700, None)],
}


def alert(name, interval, resolved=(), interrupted=()):
    samples = {T0 + at: ONE for start, end in [*resolved, *interrupted] for at in range(start, end, interval)}
    labels = {"__name__": "ALERTS", "alertstate": "firing", "alertname": name, "severity": "critical", "instance": "db1:9100"}
    return labels, samples | {T0 + end: STALE for _, end in resolved}


SERIES = [
    alert("Blip", 15, EXPECTED["Blip"]), alert("Flaps", 15, EXPECTED["Flaps"]), alert("Slow", 120, EXPECTED["Slow"]),
    alert("Restart", 15, [(1290, 1410), (1425, 1500)], [(900, 1140)]), alert("Outage", 15, [(2415, 2505)], [(1500, 1800)]),
    alert("Removed", 20, EXPECTED["Removed"]), alert("Open", 15, [(2700, 3300)]), alert("Dropped", 15, [(0, 60)]),
    ({"__name__": "ALERTS", "alertstate": "pending", "alertname": "Blip", "severity": "critical"}, {T0 + 15: ONE}),
    ({"__name__": "up"}, {T0 + at: ONE for at in [*range(-290, 1800, 60), *range(2410, 3100, 60)]}),
]
GAPS = [(-1800, -300), (1800, 2400)]


def replica(folder, name, *flags):
    config = {"global": {"external_labels": {"site": "fra1", "replica": name, "severity": "unused"}},
              "alerting": {"alert_relabel_configs": RELABELING}}
    return prometheus(folder, config, GROUPS, "--web.enable-remote-write-receiver", *flags)


@pytest.fixture(name="server", scope="module")
def start_server(tmp_path_factory):
    with replica(tmp_path_factory.mktemp("a"), "a") as server:
        server.write(SERIES)
        yield server


@contextlib.contextmanager
def proxy(server, intercept):
    """Passes on each request for which intercept(path, headers) returns no response."""
    def take(_method, path, headers, _body):
        status, body = intercept(path, headers) or request(server.url + path, timeout=120)
        return status, {"Retry-After": "0"}, body if isinstance(body, str) else json.dumps(body)
    url, close = serve_http(take)
    try:
        yield url
    finally:
        close()


def all_times(saved):
    return {name: saved.times(name) for name in EXPECTED}


def test_firings_and_gaps_are_exact_and_replay_identically(server, tmp_path):
    saved = Saved(tmp_path, T0, server.url, *PERIOD)
    assert (all_times(saved), saved.gaps) == (EXPECTED, GAPS)
    assert "during a restart" in saved.assumptions and "intervals are estimated" in saved.assumptions
    assert report(saved.path) == saved.report


def test_external_labels_and_relabeling(server, tmp_path):
    saved = Saved(tmp_path, T0, server.url, *PERIOD)
    labels = {"alertname": "Slow", "severity": "critical", "site": "fra1", "host": "db1", "team": "ops", "id": "FRA1DB1"}
    assert saved.firings[0][2:] == ("fra1", labels)
    assert not saved.times("Dropped")
    assert "cannot apply rule 13 of alert_relabel_configs (hashmod)" in saved.assumptions


def test_a_replica_with_a_sample_limit_fills_an_outage(server, tmp_path):
    with replica(tmp_path, "b", "--query.max-samples=20") as other:
        other.write([alert("Outage", 15, [(1507, 2512)])])
        assert request(f"{other.url}/api/v1/query?query=ALERTS[1d]", timeout=120)[0] == 422
        assert all_times(Saved(tmp_path, T0, server.url, other.url, *PERIOD)) == EXPECTED | {"Outage": [(1500, 2512)]}


def test_a_gateway_with_credentials_a_tenant_and_no_configuration(server, tmp_path):
    queries = []

    def gateway(path, headers):
        if headers["Authorization"] != "Bearer hunter2":
            return 401, "Unauthorized"
        if headers["X-Scope-OrgID"] != "ops":
            return 401, "no org id\n"
        if "/query" in path:
            queries.append(parse_qs(urlsplit(path).query))
            return (429, "") if len(queries) == 2 else None
        return (404, "") if "/status/" in path else None

    file = tmp_path / "http.yml"
    with proxy(server, gateway) as url:
        assert "requires credentials (status 401); provide them with --http.config.file" in error(url)
        rejected = error(url.replace("//", "//ann:hunter2@"))
        assert "rejected the credentials" in rejected and "hunter2" not in rejected
        file.write_text("authorization: {credentials: hunter2}\n")
        assert "set X-Scope-OrgID" in error(url, "--http.config.file", file)
        file.write_text(file.read_text() + "http_headers: {X-Scope-OrgID: {values: [ops]}}\n")
        saved = Saved(tmp_path, T0, url, *PERIOD, "--http.config.file", file, "--label=dc=ams1", "--site-label=dc", "--drop-label=instance")
    assert all_times(saved) == EXPECTED
    assert saved.firings[-1][2:] == ("ams1", {"alertname": "Open", "severity": "critical", "dc": "ams1"})
    assert "did not return its configuration" in saved.assumptions
    assert all((q["partial_response"], q["max_source_resolution"]) == (["false"], ["0s"]) for q in queries)


def test_a_password_in_the_url_is_not_kept(server, tmp_path):
    saved = Saved(tmp_path, T0, server.url.replace("//", "//ann:hunter2@"), *PERIOD)
    assert "hunter2" not in saved.path.read_text() + str(saved.report) + error(server.url.replace("//", "//ann:x@hunter2@"))


def test_warnings_are_stated(server, tmp_path):
    with proxy(server, lambda path, _: (200, request(server.url + path, timeout=120)[1] | {"warnings": ["store is down"]})) as url:
        assert "some alerts may be missing" in Saved(tmp_path, T0, url, *PERIOD).assumptions


@long_only
def test_a_query_that_times_out_is_shortened(server, tmp_path):
    finished, stalled = threading.Event(), []

    def stall_long_ranges(path, _headers):
        length = re.search(r"%5B(\d+)s", path)
        if length and int(length[1]) > 3 * 3600:
            stalled.append(path)
            finished.wait()

    with proxy(server, stall_long_ranges) as url, contextlib.ExitStack() as cleanup:
        cleanup.callback(finished.set)
        saved = Saved(tmp_path, T0, url, f"--since={T0 - DAY}", PERIOD[1], "--timeout=15s")
    assert (all_times(saved), len(stalled)) == (EXPECTED, 1)


def test_a_huge_configuration_provides_its_labels(tmp_path):
    config = {"scrape_configs": [{"job_name": "huge", "params": {"padding": ["x" * 4_200_000]}}],
              "global": {"external_labels": {"site": "fra1"}}, "alerting": {"alert_relabel_configs": RELABELING}}
    with prometheus(tmp_path, config, GROUPS, "--web.enable-remote-write-receiver") as server:
        server.write(SERIES)
        assert Saved(tmp_path, T0, server.url, *PERIOD).firings[0][3]["id"] == "FRA1DB1"


@pytest.mark.parametrize("view", ["/graph?g0.expr=up&g0.tab=1", "/alerts?search=#top", "/query/", "/vmui/?#/?g0.range_input=30m", "?a=/b"])
def test_a_url_from_the_browser(server, tmp_path, view):
    assert all_times(Saved(tmp_path, T0, server.url + view, *PERIOD)) == EXPECTED


def test_a_path_prefix_with_the_name_of_a_view_is_kept(server, tmp_path):
    def below_prefix(path, _headers):
        return request(server.url + path.removeprefix("/query"), timeout=120) if path.startswith("/query/api/") else (404, "")

    with proxy(server, below_prefix) as url:
        for path in ("/query", "/query/graph"):
            assert all_times(Saved(tmp_path, T0, url + path, *PERIOD)) == EXPECTED


def test_the_error_for_a_self_signed_certificate_names_the_setting(tmp_path):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=test", "-keyout", "key", "-out", "cert"],
                   cwd=tmp_path, check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "cert", tmp_path / "key")
    with tls.wrap_socket(socket.create_server(("127.0.0.1", 0)), server_side=True) as listener:
        def shake_hands():
            with contextlib.suppress(OSError):
                listener.accept()

        threading.Thread(target=shake_hands, daemon=True).start()
        message = error(f"https://127.0.0.1:{listener.getsockname()[1]}")
    assert "ca_file" in message and "check the URL" not in message


def test_errors(server):
    assert "no query API found (status 404); use the base URL" in error(server.url + "/other/graph")
    assert "invalid URL" in error(server.url.replace("//", "//ann:a/b@"))
    assert "neither a file nor a URL" in error(server.url.removeprefix("http://"))
    assert "found no firing alerts" in error(server.url, "--until=1d")
    assert "longer than 400 days" in error(server.url, "--since=2y")
    with proxy(server, lambda *_: (200, "<html>Log in</html>")) as url:
        assert "not a query result" in error(url)
    with proxy(server, lambda path, _: (422, {"error": "too many samples"}) if "firing" in path else None) as url:
        assert "(status 422): too many samples" in error(url)
    assert "check the URL" in error(url)


@long_only
def test_victoriametrics(tmp_path):
    fetched = os.path.abspath(os.environ["FETCHED"])
    subprocess.run(["bash", "-ec", '. deploy/lib/packages.sh; fetch_package victoria-metrics "$1"', "fetch", fetched], check=True, cwd=ROOT)
    argv = [f"{fetched}/victoria-metrics/usr/bin/victoria-metrics", "-storageDataPath=data"]
    with Server(tmp_path, argv, "-httpListenAddr", "/health") as server:
        def is_searchable():
            request(server.url + "/internal/force_flush")
            found = request(server.url + '/api/v1/query?query={__name__=~"ALERTS|up"}[1d]', timeout=120)[1]
            return len(found["data"]["result"]) == len(SERIES)

        server.write(SERIES)
        wait_for("the samples", 120, is_searchable)
        saved = Saved(tmp_path, T0, server.url, *PERIOD)
    assert (all_times(saved), saved.gaps) == (EXPECTED, GAPS)


@long_only
def test_thirty_backfilled_days(tmp_path):
    origin, rng = T0 - 30 * DAY, random.Random(1)
    firings = {f"Alert{n}": [(hour * 3600, hour * 3600 + 60 * rng.randint(1, 50)) for hour in sorted(rng.sample(range(720), 30))]
               for n in range(10)} | {"Watchdog": [(0, 30 * DAY)]}
    lines = [f'ALERTS{{alertname="{name}",alertstate="firing",severity="critical"}} 1 {origin + at}\n'
             for name, times in firings.items() for start, end in times for at in range(start, end, 60)]
    (tmp_path / "samples").write_text("".join(lines) + "# EOF\n")
    out = promtool("tsdb", "create-blocks-from", "openmetrics", "--max-block-duration=200h", f"{tmp_path}/samples", f"{tmp_path}/data")
    assert out.returncode == 0, out.stderr
    with prometheus(tmp_path, {}, [], "--storage.tsdb.retention.time=60d") as server:
        saved = Saved(tmp_path, origin, server.url, f"--since={origin}", f"--until={T0}")
    assert ({name: saved.times(name) for name in firings}, saved.gaps) == (firings, [])
    assert report(saved.path) == saved.report
