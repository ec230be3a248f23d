"""Rate limits, failing servers, the handling of the API key, and offline imports."""

import json
import os
import time

import pytest
from accounts import each_service
from mock_pagerduty import PagerDuty
from vendor import KEY, files_in, tocsinctl

NO_WAIT = {"Retry-After": 0}


def check_failed(done, text, directory):
    assert (done.returncode, done.stdout) == (1, "") and text in done.stderr, done.stderr
    assert list(directory.iterdir()) == []


@each_service
def test_retries_and_a_saved_file_give_the_same_result(service, tmp_path):
    saved, key_file = tmp_path / "saved.json", tmp_path / "key"
    key_file.write_text(KEY + "\n")
    with service() as v:
        assert v.run(tmp_path / "plain").returncode == 0
        v.intercept = lambda path, body: [None, (429, NO_WAIT, {}), (502, NO_WAIT, b"<html>")][len(v.requests) % 3]
        done = v.run(tmp_path / "retried", "--save", saved, "--key-file", key_file, key="")
    assert done.returncode == 0 and "The rate limit was reached" in done.stderr and "Reading users (7)" in done.stderr
    for command in (v.name, "verify"):
        assert tocsinctl("import", command, tmp_path / "offline", "--load", saved, key="").returncode == 0
    assert files_in(tmp_path / "plain") == files_in(tmp_path / "retried") == files_in(tmp_path / "offline")
    assert KEY not in saved.read_text() and saved.stat().st_mode & 0o777 == 0o600
    saved.write_text(saved.read_text()[:-9])
    assert "damaged" in tocsinctl("import", v.name, tmp_path / "damaged", "--load", saved, key="").stderr


@pytest.mark.parametrize(("headers", "seconds"), [({"Retry-After": 2}, 2), ({"ratelimit-reset": 2}, 2), ({}, 1)])
def test_the_import_waits_for_the_rate_limit(headers, seconds, tmp_path):
    arrivals = []

    def limit(path, body):
        arrivals.append(time.monotonic())
        return (429, headers, {}) if arrivals[-1] < arrivals[0] + seconds else None

    with PagerDuty() as v:
        v.intercept = limit
        done = v.run(tmp_path / "out")
    assert done.returncode == 0 and done.stderr.count("retrying") == 1 and f"retrying in {seconds}s" in done.stderr


@each_service
def test_a_failure_at_any_request_writes_nothing(service, tmp_path):
    failures = [((500, NO_WAIT, {}), "status 500"), ((401, {}, {"error": KEY}), "status 401"), ((200, {}, b'{"a": ['), "not valid JSON"),
                ((200, {}, {}), "is missing"), ((429, NO_WAIT, {}), "exhausted"), ((429, {"Retry-After": 86400}, {}), "exhausted"),
                ((200, NO_WAIT | {"Content-Length": 99}, {}), "bytes")]
    empty = tmp_path / "empty"
    empty.mkdir()
    with service() as v:
        assert v.run(tmp_path / "complete").returncode == 0
        for n, target in enumerate(v.requests.copy()):
            response, text = failures[n % len(failures)]
            v.intercept = lambda path, body, target=target, response=response: response if v.requests[-1] == target else None
            check_failed(v.run(empty / "out", "--save", empty / "saved.json"), text, empty)


@pytest.mark.parametrize(("change", "text"), [
    (lambda body: body.update(users=[], more=True), "empty page"),
    (lambda body: body.update(users=[], more=False), "no users"),
    (lambda body: body["users"][0].update(id="ANN"), "listed twice"),
    (lambda body: body["users"][0].update(email=5), '"email" must be a string'),
])
def test_an_inconsistent_list_is_rejected(change, text, tmp_path):
    with PagerDuty() as v:
        v.intercept = lambda path, body: change(body) if path == "/users" else None
        check_failed(v.run(tmp_path / "out"), text, tmp_path)


def test_an_invalid_result_is_discarded(tmp_path):
    (tmp_path / "base.yml").write_text("receivers: [{name: email, webhook_configs: [{url: 'http://127.0.0.1/'}]}]\n")
    (tmp_path / "empty").mkdir()
    with PagerDuty() as v:
        check_failed(v.run(tmp_path / "empty/out", "--base", tmp_path / "base.yml"), 'undefined receiver "call"', tmp_path / "empty")


@pytest.mark.parametrize("status", [402, 403, 404])
def test_only_optional_features_may_be_unavailable(status, tmp_path):
    with PagerDuty() as v:
        v.intercept = lambda path, body: (status, {}, {}) if path == "/schedules" else None
        check_failed(v.run(tmp_path / "out"), f"status {status}", tmp_path)
        v.intercept = lambda path, body: (status, {}, {}) if path == "/v3/schedules" else None
        done = v.run(tmp_path / "out")
    assert done.returncode == 3 and "/v3/schedules was not read" in done.stdout


@each_service
def test_the_key_is_not_sent_to_another_origin(service, tmp_path):
    with service() as v, service() as other:
        for status in (302, 307, 421, 503):
            v.intercept = lambda path, body, status=status: (status, NO_WAIT | {"Location": other.url + path}, {"url": other.url})
            check_failed(v.run(tmp_path / "out"), f"status {status}", tmp_path)
        v.intercept, v.link_url = lambda path, body: None, other.url
        assert "Users: 7" in v.run(tmp_path / "out").stdout
        assert other.requests == []


def test_invalid_arguments_are_rejected_before_any_request(tmp_path):
    out = tmp_path / "out"
    with PagerDuty() as v:
        check_failed(v.run(tmp_path), "already exists", tmp_path)
        check_failed(v.run(out / "below"), "cannot create", tmp_path)
        check_failed(v.run(out, key=""), "API key is required", tmp_path)
        check_failed(v.run(out, key=KEY + "\r\nX: y"), "single word", tmp_path)
        check_failed(v.run(out, "--key-file", KEY), "--key-file", tmp_path)
        check_failed(v.run(out, "--load", "file"), "cannot be combined", tmp_path)
        check_failed(v.run(out, "--unknown"), "unknown", tmp_path)
        assert v.requests == []
        check_failed(v.run(out, key=KEY + "-expired"), "check the API key", tmp_path)


def places(value):
    for key in value if isinstance(value, dict) else range(len(value)) if isinstance(value, list) else ():
        yield value, key
        yield from places(value[key])


@each_service
def test_odd_values_give_a_clear_error_or_a_valid_configuration(service, tmp_path):
    times = ["1970-01-01T00:00:00Z", "9999-12-31T23:59:59Z", "2025-03-30T01:00:07Z", "2025-10-26T01:30:00Z"]
    odd = {int: [0, 1, 7, 24, 59, 3601, 9999, 2**31 - 1],
           str: ["", "ANN", "monthly", "hourly", "\0", "Pacific/Apia", "23:59:59"], list: [[]]}
    saved = tmp_path / "saved.json"
    with service() as v:
        for _ in range(3):
            v.add_random_schedule()
        v.run(tmp_path / "out", "--save", saved)
    original, rendered = saved.read_text(), ("rendered_schedule_entries", "computed_shift_assignments", "periods")
    imported = 0
    for n in range(400 if os.environ.get("TOCSIN_LONG") == "1" else 10):
        # The rendered shifts are shortened, because they would otherwise receive most of the changes.
        account = json.loads(original, object_hook=lambda o: o | {k: o[k][:3] for k in (*rendered, "results") if k in o})
        for parent, key in v.random.sample([(p, k) for p, k in places(account["responses"]) if type(p[k]) in odd], 5):
            parent[key] = v.random.choice(times if str(parent[key]).startswith("202") else odd[type(parent[key])])
        saved.write_text(json.dumps(account))
        done = tocsinctl("import", v.name, tmp_path / str(n), "--load", saved)
        assert done.returncode in (0, 2, 3) or (done.returncode == 1 and "cannot read from" in done.stderr), done.stderr
        imported += done.returncode != 1
    assert imported > 0
