"""tocsinctl against a stub of the global API: what it asks, follows, prints and returns."""

import datetime
import http.server
import json
import os
import re
import subprocess
import threading

import pytest

from edge import GOOD, Edge

TOOL = os.environ["TOCSINCTL"]
MAN = os.path.join(os.path.dirname(__file__), "../../docs/man/tocsinctl.1")


class Stub:
    """Answers from a table {(method, path): (status, body)} and keeps what was asked."""

    def __init__(self):
        self.answers, self.asked = {}, []
        stub = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def answer(self):
                body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
                stub.asked.append((self.command, self.path, body.decode(), dict(self.headers)))
                status, answer = stub.answers.get((self.command, self.path), (404, {"error": "no such incident"}))
                data = answer.encode() if isinstance(answer, str) else json.dumps(answer).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(data)))
                self.end_headers()
                self.wfile.write(data)

            do_GET = do_POST = answer

            def log_message(self, *args):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = "http://127.0.0.1:%d" % self.server.server_port
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()


@pytest.fixture
def stub():
    s = Stub()
    yield s
    s.close()


@pytest.fixture
def run(stub, tmp_path):
    def run(*args, url=stub.url, **env):
        env = {"PATH": os.environ["PATH"], "HOME": str(tmp_path), **env}
        if url:
            env["TOCSIN_GLOBAL_URL"] = url
        return subprocess.run([TOOL, *args], env=env, capture_output=True, text=True, timeout=60)

    return run


INCIDENT = {
    "id": "00ff00ff00ff00ff",
    "state": "triggered",
    "title": "DiskFull \x1b[31m storage",
    "severity": "critical",
    "team": "storage",
    "affected_sites": ["ams1", "fra1"],
    "opened_at": "2026-11-22T18:00:00.000Z",
    "acked_by": None,
    "a_field_from_the_future": {"x": 1},
}


def test_list(run, stub):
    stub.answers["GET", "/api/v1/incidents"] = (200, {"v": 1, "incidents": [INCIDENT, {"id": "2"}]})
    r = run("incidents", "list")
    assert r.returncode == 0, r.stderr
    lines = r.stdout.splitlines()
    assert lines[0].split() == ["ID", "STATE", "SEVERITY", "TEAM", "SITES", "OPENED", "ACKED", "BY", "TITLE"]
    assert "ams1,fra1" in lines[1] and "00ff00ff00ff00ff" in lines[1]
    assert "\x1b" not in r.stdout, "a label must not drive the terminal"
    assert lines[2].split() == ["2"]


def test_list_filters_are_encoded(run, stub):
    path = "/api/v1/incidents?state=triggered&team=a%26b%20c&site=fra1"
    stub.answers["GET", path] = (200, {"incidents": []})
    r = run("incidents", "list", "--site", "fra1", "--team=a&b c", "--state", "triggered")
    assert (r.returncode, r.stdout) == (0, "no matching incidents\n"), r.stderr


def test_a_cut_list_says_so(run, stub):
    stub.answers["GET", "/api/v1/incidents?limit=1"] = (200, {"incidents": [INCIDENT], "matching": 3})
    assert run("incidents", "list", "--limit", "1").stdout.splitlines()[-1] == "Showing 1 of 3 incidents. Use --limit to show more."


def test_json_passes_through(run, stub):
    text = '{"v":1, "incidents":[ ],"extra":3}'
    stub.answers["GET", "/api/v1/incidents"] = (200, text)
    assert run("incidents", "list", "-o", "json").stdout == text + "\n"
    stub.answers["GET", "/api/v1/sites"] = (200, '{"sites":[]}')
    assert run("sites", "-ojson").stdout == '{"sites":[]}\n'


def test_pages(run, stub):
    def ago(hours):
        at = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(hours=hours)
        return at.strftime("%Y-%m-%dT%H:%M:%S.000Z")

    def row(hours, what, who, text):
        return {"at": ago(hours), "what": what, "who": who, "text": text, "node": "g1"}

    disk = [row(30, "paged", "old", "step"), row(3, "step", "", "policy p, round 1, step 2"),
            row(3, "paged", "lead", "step, possible duplicate: takeover"),
            row(1, "acknowledged", "ann", "on it"), {"at": ago(0.9), "what": "acknowledged"}]
    stub.answers["GET", "/api/v1/incidents?limit=10000"] = (200, {"incidents": [{"id": "d1"}, {"id": "n1"}, {"id": "bare"}, {"id": "gone", "resolved_at": ago(50)}]})
    stub.answers["GET", "/api/v1/incidents/d1"] = (200, {"id": "d1", "title": "DiskFull", "timeline": disk})
    stub.answers["GET", "/api/v1/incidents/n1"] = (200, {"id": "n1", "title": "NodeDown", "timeline": [row(2, "page refused", "chat", "404")]})
    stub.answers["GET", "/api/v1/incidents/bare"] = (200, {"id": "bare"})
    r = run("incidents", "pages")
    assert r.returncode == 0, r.stderr
    assert [line.split(None, 1)[1].rstrip() for line in r.stdout.splitlines()[1:]] == [
        "paged         lead  d1        DiskFull  policy p, round 1, step 2; "
        "may be a duplicate because another global node may have sent it before a failover",
        "page failed   chat  n1        NodeDown  404",
        "acknowledged  ann   d1        DiskFull  on it",
        "acknowledged        d1        DiskFull"]
    assert [p.get("who") for p in json.loads(run("incidents", "pages", "--within", "2d", "-o", "json").stdout)] == ["old", "lead", "chat", "ann", None]
    assert run("incidents", "pages", "--within", "30m").stdout == "no one was paged in this period\n"
    cut = row(1, "paged", "dc-sms", "standby, step 1, by e1") | {"id": "0123456789abcdef", "incident": "f00f"}
    stub.answers["GET", "/api/v1/incidents/bare"] = (200, {"id": "bare", "timeline": [cut, cut]})  # every global node tells of it
    found = json.loads(run("incidents", "pages", "-o", "json").stdout)
    assert [p["incident"] for p in found if p.get("who") == "dc-sms"] == ["f00f"]
    stub.answers["GET", "/api/v1/incidents?limit=10000"] = (200, {"standby": True, "incidents": []})
    r = run("incidents", "pages")
    assert (r.returncode, r.stdout) == (0, "no pages were found, but the results may be incomplete\n")
    assert "query the other edges in this site" in r.stderr
    r = run("incidents", "pages", "--within", "soon")
    assert (r.returncode, r.stderr) == (1, 'tocsinctl: error: invalid value "soon" for --within: expected a duration such as 8h or 1d\n')


def test_show(run, stub):
    incident = dict(INCIDENT, members=[{"site": "fra1", "state": "firing"}, {"site": "ams1", "stale": True}],
                    timeline=[{"at": "2026-11-22T18:00:00.000Z", "what": "paged", "text": "step", "node": "g1", "who": "ann/sms"}],
                    step=1, notified={"ann/sms": True}, members_left_out=0, timeline_left_out=7)
    stub.answers["GET", "/api/v1/incidents/a%2Fb"] = (200, incident)
    r = run("incidents", "show", "a/b")
    assert r.returncode == 0, r.stderr
    for word in ["storage", "ams1,fra1", "\nAlerts\n", "firing", "\nTimeline\n", "paged  ann/sms  escalation step", "true",
                 "Timeline entries not shown"]:
        assert word in r.stdout
    for word in ["notified", "members_left_out", "Alerts not shown", "\nstep"]:  # steps count from zero there
        assert word not in r.stdout


def test_page_reasons_have_the_same_text_as_in_the_web_interface(run, stub):
    with open(os.path.join(os.path.dirname(__file__), "../../common/web/history/history.js"), encoding="utf-8") as f:
        script = f.read()
    reasons, suffixes = (dict(re.findall(r'(\w+): "(.*?)"', re.search(rf"const {name} = {{(.*?)}};", script, re.S)[1]))
                         for name in ("PAGE_REASONS", "PAGE_REASON_SUFFIXES"))
    assert len(reasons) > 10 and len(suffixes) == 2
    reasons |= {f"step:{suffix}:1": f"{reasons['step']}, {text}" for suffix, text in suffixes.items()}
    stub.answers["GET", "/api/v1/incidents/1"] = (200, {"id": "1", "pages": [{"reason": code} for code in reasons]})
    assert run("incidents", "show", "1").stdout.split("REASON\n")[1].splitlines() == list(reasons.values())


def test_an_edge_tells_the_timeline_beside_the_incident(run, stub):
    noted = {"v": 1, "incident": INCIDENT, "timeline": [{"at": "2026-11-22T18:00:00.000Z", "what": "note", "who": "ann", "text": "row 4"}]}
    stub.answers["GET", "/api/v1/incidents/1"] = (200, noted)
    r = run("incidents", "show", "1")
    assert r.returncode == 0 and "storage" in r.stdout and "row 4" in r.stdout and r.stderr == ""
    stub.answers["GET", "/api/v1/incidents"] = (200, {"standby": False, "incidents": [], "idle": "not yet"})
    r = run("incidents", "list")
    assert (r.returncode, r.stdout, r.stderr) == (0, "no matching incidents\n", "Warning: not yet\n")


def test_ack(run, stub):
    stub.answers["POST", "/api/v1/incidents/1/ack"] = (200, {"effective": True})
    r = run("incidents", "ack", "1", "-c", 'on "it"', "--user", "bob")
    assert r.returncode == 0 and "acknowledged" in r.stdout
    method, path, body, headers = stub.asked[0]
    assert json.loads(body) == {"comment": 'on "it"'}
    assert headers["Authorization"].startswith("Basic ")


def test_ack_that_is_not_effective_yet_says_so(run, stub):
    stub.answers["POST", "/api/v1/incidents/1/ack"] = (202, {"effective": False})
    r = run("incidents", "ack", "1")
    assert r.returncode == 0 and "has not confirmed the change yet" in r.stdout


def test_ack_names_the_sites_that_cannot_hear_of_it(run, stub):
    stub.answers["POST", "/api/v1/incidents/1/ack"] = (202, {"effective": False, "cut_off": ["ams1", "lon1"]})
    r = run("incidents", "ack", "1")
    assert r.returncode == 0 and ("acknowledged, but the change has not reached ams1, lon1 (unreachable). "
                                  "If the edges there are on standby, they will keep paging") in r.stdout


def test_several_go_on_after_one_fails(run, stub):
    stub.answers["POST", "/api/v1/incidents/2/ack"] = (200, {"effective": True})
    r = run("incidents", "ack", "1", "2")
    assert r.returncode == 1
    assert "incident 1: no such incident (status 404)" in r.stderr and "incident 2: acknowledged" in r.stdout


@pytest.mark.parametrize("args, says", [
    (["ack", "1", "DiskFull"], '"DiskFull" is not an incident ID'), (["ack", "DiskFull"], "'alertname=\"DiskFull\"'"),
    (["note", "4f1c0a", "added", "a disk"], "put the whole note in quotes"),
    (["note", "4f1c0a", "row", "four"], "put the whole note in quotes"),
    (["note", "4f1c0a", " "], "the note must not be empty"), (["page", "4f1c0a"], "no responder specified; use --to-user"),
    (["reassign", "4f1c0a", "-c", "yours"], "no new owner specified; use --to-team or --to-user")], ids=str)
def test_nothing_is_done_by_half(run, stub, args, says):
    r = run("incidents", *args)
    assert (r.returncode, r.stdout, stub.asked) == (1, "", []) and says in r.stderr, r.stderr


def test_421_is_followed_once_and_said(run, stub):
    other = Stub()
    stub.answers["POST", "/api/v1/incidents/1/ack"] = (421, {"error": "not me", "url": other.url + "/"})
    other.answers["POST", "/api/v1/incidents/1/ack"] = (200, {"effective": True})
    r = run("incidents", "ack", "1", "-c", "x")
    assert r.returncode == 0 and "retrying at " + other.url in r.stderr
    assert json.loads(other.asked[0][2]) == {"comment": "x"}
    other.answers["POST", "/api/v1/incidents/1/ack"] = (421, {"error": "nor me", "url": stub.url})
    r = run("incidents", "ack", "1")
    assert r.returncode == 1 and "nor me" in r.stderr
    assert len(stub.asked) == 2 and len(other.asked) == 2
    other.close()


@pytest.mark.parametrize("verb", ["unack", "resolve"])
def test_a_node_that_does_not_decide_sends_us_to_the_one_that_does(run, stub, verb):
    other, path = Stub(), f"/api/v1/incidents/1/{verb}"
    stub.answers["POST", path] = (503, {"v": 1, "error": "another node pages", "node": "g2", "url": other.url})
    other.answers["POST", path] = (200, {"v": 1, "effective": True})
    r = run("incidents", verb, "1")
    assert r.returncode == 0 and "retrying at " + other.url in r.stderr, r.stderr
    stub.answers["POST", path] = (503, {"error": "not_stored"})
    r = run("incidents", verb, "1")
    assert r.returncode == 1 and "not_stored" in r.stderr
    other.close()


def test_resolve_needs_force_while_firing(run, stub):
    stub.answers["POST", "/api/v1/incidents/1/resolve"] = (409, {"error":
        "an alert is still firing at site fra1; use the force option to resolve the incident anyway"})
    r = run("incidents", "resolve", "1")
    assert r.returncode == 1 and "still firing at site fra1" in r.stderr and "--force" in r.stderr
    stub.answers["POST", "/api/v1/incidents/1/resolve"] = (200, {})
    assert run("incidents", "resolve", "1", "--force").returncode == 0
    assert json.loads(stub.asked[1][2]) == {"force": True}
    stub.answers["POST", "/api/v1/incidents/1/resolve"] = (409, {"error": "the incident is resolved"})
    r = run("incidents", "resolve", "1")
    assert r.returncode == 1 and "is resolved" in r.stderr and "force" not in r.stderr


def test_sites(run, stub):
    stub.answers["GET", "/api/v1/sites"] = (200, {"sites": [
        {"site": "fra1", "state": "live", "streams": [
            {"node": "e1", "stream": "u1", "live": True, "last_seen_ms_ago": 7, "duty_holder": "g1", "granted_by": "e2",
             "cursor": 12, "group": "storage"},
            {"node": "e2", "stream": "u2", "live": False},
            {"node": "e3", "stream": "u3", "live": True, "duty_holder": ""}]},
        {"site": "ams1", "state": "silent", "streams": []}]})
    r = run("sites")
    rows = [line.split() for line in r.stdout.splitlines()]
    assert rows[1] == ["fra1", "live", "e1", "u1", "true", "7", "g1", "e2", "12", "storage"]
    assert rows[2] == ["fra1", "live", "e2", "u2", "false"]
    assert rows[3] == ["fra1", "live", "e3", "u3", "true", "-"]
    assert rows[4] == ["ams1", "silent"]


def test_teams(run, stub):
    stub.answers["GET", "/api/v1/teams"] = (200, {"teams": [{"name": "root"}, {"name": "db", "parent": "root"}]})
    rows = [line.split() for line in run("teams").stdout.splitlines()]
    assert rows == [["NAME", "PARENT", "OWNS", "ESCALATION", "POLICY", "ROLES"], ["root"], ["db", "root"]]
    stub.answers["GET", "/api/v1/teams"] = (200, {"teams": [{"name": "root", "roles": {"primary": "ann", "lead": 'b"b'}}]})
    assert 'primary="ann", lead="b\\"b"' in run("teams").stdout


def test_a_swap_is_no_override(run, stub):
    both = [{"id": "a1", "user": "ann", "instead_of": "bob", "swap": True, "by": "ann", "cancelled": False},
            {"id": "a2", "user": "eve", "instead_of": "", "swap": False, "by": "eve", "cancelled": True}]
    stub.answers["GET", "/api/v1/schedules/disks"] = (200, {"shifts": [{"user": "ann"}], "overrides": both})
    rows = [line.split() for line in run("schedule", "show", "disks").stdout.splitlines()[-2:]]
    assert rows == [["a1", "ann", "bob", "(swap)", "ann"], ["a2", "eve", "eve", "true"]]


def test_shared_shifts_and_intended_gaps_are_shown(run, stub):
    shifts = [{"user": "ann", "users": ["ann", "eve"], "replaced": ["bob"]}, {"user": "", "users": []},
              {"user": "", "users": [], "intended_gap": True}]
    stub.answers["GET", "/api/v1/schedules/disks"] = (200, {"shifts": shifts})
    rows = [" ".join(line.split()) for line in run("schedule", "show", "disks").stdout.splitlines()[1:]]
    assert rows == ["ann,eve bob", "NO ONE", "NO ONE (intended)"]


OVERRIDE = {"v": 1, "id": "a1", "schedule": "disks", "user": "bob",
            "from": "2026-01-05T14:18:50+01:00", "until": "2026-01-19T09:00:00+01:00"}


@pytest.mark.parametrize("args, summary", [
    (["swap", "disks", "bob", "carol"], "bob covers carol's shifts and carol covers bob's shifts"),
    (["override", "disks", "bob", "--instead-of=carol"], "bob covers carol's shifts"),
    (["override", "disks", "bob"], "bob is on call instead of ann, carol")])
def test_a_new_override_is_summarized(run, stub, args, summary):
    stub.answers["POST", "/api/v1/schedules/disks/overrides"] = (200, OVERRIDE)
    period = "from=2026-01-05T14%3A18%3A50%2B01%3A00&until=2026-01-19T09%3A00%3A00%2B01%3A00"
    shifts = [{"user": "bob", "replaced": ["ann"]}, {"user": "bob"}, {"user": "bob", "replaced": ["carol", "ann"]}]
    stub.answers["GET", "/api/v1/schedules/disks?" + period] = (200, {"shifts": shifts})
    lines = run("schedule", *args, "--for=14d").stdout.splitlines()
    assert lines[:3] == [f"Created {args[0]} a1 in schedule disks.",
                         f"{summary} from 2026-01-05 14:18 +01:00 until 2026-01-19 09:00 +01:00.",
                         f"To see the shifts, run: tocsinctl schedule show disks --from {OVERRIDE['from']} --until {OVERRIDE['until']}"]
    assert ["id", "a1"] in [line.split() for line in lines]
    assert json.loads(run("schedule", *args, "--for=14d", "-o", "json").stdout) == OVERRIDE


@pytest.mark.parametrize("start, moved", [("2026-01-01 09:00", True), ("2026-01-05 14:00", True), ("2026-01-05T13:00:00Z", True),
                                          ("2026-01-05 14:18", False), ("2026-01-05T13:18:50Z", False), ("09:00", False)])
def test_a_start_in_the_past_is_reported(run, stub, start, moved):
    stub.answers["POST", "/api/v1/schedules/disks/overrides"] = (200, OVERRIDE)
    r = run("schedule", "swap", "disks", "bob", "carol", "--from", start, "--for=14d")
    assert r.returncode == 0 and ("in the past, so the current time was used instead" in r.stdout) == moved, r


@pytest.mark.parametrize("answer", [(200, "<html>"), (200, "[]"), (503, ""), (401, "no"), (200, {"sites": 3})])
def test_odd_answers_are_errors(run, stub, answer):
    stub.answers["GET", "/api/v1/sites"] = answer
    r = run("sites")
    assert r.returncode == 1 and r.stderr.startswith("tocsinctl: ") and r.stdout == ""


@pytest.mark.parametrize("answer", [(404, "404 page not found\n"), (410, {"error": "The Alertmanager v1 API was deprecated"})])
def test_an_edge_is_no_global_node(run, stub, answer):
    stub.answers["GET", "/api/v1/silences"] = answer
    r = run("maintenance", "list")
    assert r.returncode == 1
    assert r.stderr == f"tocsinctl: error: this command requires a global node, but {stub.url} is not a global node\n"


def test_config_file(run, stub, tmp_path):
    stub.answers["GET", "/api/v1/teams"] = (200, {"teams": []})
    assert run("teams", url=None).returncode == 1
    folder = tmp_path / ".config/tocsin"
    folder.mkdir(parents=True)
    (folder / "tocsinctl.yml").write_text("global.url: %s/\nuser: ann\nother.tool: x\noutput: extended\n" % stub.url)
    r = run("teams", url=None)
    assert r.returncode == 0, r.stderr
    assert "Authorization" in stub.asked[0][3]
    (folder / "tocsinctl.yml").write_text("global.url: [a\n")
    r = run("teams", url=None)
    assert r.returncode == 1 and "tocsinctl.yml:" in r.stderr


@pytest.mark.parametrize("args", [["nonsense"], ["pki", "nonsense"], ["pki", "list", "--nonsense"],
                                  ["incidents", "show"], ["incidents", "show", "1", "2"], ["sites", "--timeout"],
                                  ["sites", "--timeout", "soon"], ["sites", "--output", "xml"],
                                  ["sites", "--cert", "x"], ["pki", "issue", "site", "FRA1/e1"],
                                  ["pki", "issue", "site", "fra1"], ["pki", "init", "--days", "0"],
                                  ["pki", "init", "--not-after", "soon"]])
def test_mistakes_exit_1_and_say_why(run, args):
    r = run(*args)
    assert r.returncode == 1 and r.stderr.startswith("tocsinctl: ") and r.stdout == ""


def test_pki(run, tmp_path):
    pki = ["--dir", str(tmp_path / "pki")]
    assert "pki init" in run("pki", "list", *pki).stderr
    assert run("pki", "init", *pki).returncode == 0
    assert run("pki", "init", *pki).returncode == 1
    assert run("pki", "issue", "site", "fra1/e1", *pki, "--out", str(tmp_path / "edge")).returncode == 0
    assert run("pki", "issue", "global", "g1", "--dns", "localhost", "--ip=::1", *pki).returncode == 0
    assert run("pki", "issue", "user", "bob", "--not-after", "2100-01-01T00:00:00Z", *pki).returncode == 1
    assert run("pki", "revoke", "fra1/e1", *pki).returncode == 0
    assert run("pki", "crl", *pki).returncode == 0
    rows = [line.split() for line in run("pki", "list", *pki).stdout.splitlines()]
    assert [row[1] for row in rows] == ["STATE", "revoked", "valid"]
    verify = ["openssl", "verify", "-CAfile", tmp_path / "pki/ca.pem", "-CRLfile", tmp_path / "pki/ca.crl", "-crl_check"]
    assert subprocess.run([*verify, tmp_path / "pki/global.g1.pem"], capture_output=True).returncode == 0
    assert b"revoked" in subprocess.run([*verify, tmp_path / "edge.pem"], capture_output=True).stderr


COMPLETED = [
    (["sil"], {"silence"}),
    (["silence", ""], {"add", "expire", "import", "query", "update"}),
    (["--alertmanager.url", "http://x", "config", "routes", "t"], {"test"}),
    (["silence", "add", "a=b", "--dur"], {"--duration"}),
    (["config", "routes", "test", "--config.file", "x"], set()),  # a file, which the shell completes itself
]


@pytest.mark.parametrize("words, wanted", COMPLETED)
def test_bash_completes_commands_and_options(run, words, wanted):
    asked = run("--completion-script-bash")
    assert asked.returncode == 0
    then = ('COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _tocsinctl "$1" "${@: -1}"; '
            '[ ${#COMPREPLY[@]} = 0 ] || printf "%s\\n" "${COMPREPLY[@]}"')
    done = subprocess.run(["bash", "-c", asked.stdout + then, "bash", TOOL, *words], capture_output=True, text=True, timeout=60)
    assert (set(done.stdout.split()), done.stderr) == (wanted, "")


def test_completes_ids(run, stub):
    """Those that the command can be about; when the server cannot be asked, none, and not a word."""
    stub.answers["GET", "/api/v1/incidents?state=open"] = (200, {"incidents": [{"id": "aa11"}, {"id": "bb22"}]})
    stub.answers["GET", "/api/v1/incidents"] = (200, {"incidents": [{"id": "aa11"}, {"id": "bb22"}, {"id": "cc33"}]})
    stub.answers["GET", "/api/v2/silences"] = (200, [{"id": "s1", "status": {"state": "active"}}, {"id": "s2", "status": {"state": "expired"}}])
    for words, wanted in [(["incidents", "ack", ""], "aa11 bb22"), (["incidents", "ack", "--comment", "x", "aa11", "b"], "aa11 bb22"),
                          (["incidents", "show", ""], "aa11 bb22 cc33"), (["incidents", "ack", "--comment", ""], ""),
                          (["silence", "expire", "--alertmanager.url", stub.url, ""], "s1"), (["silence", "expire", ""], "")]:
        done = run("--completion-bash", *words)
        assert (done.returncode, done.stdout.split(), done.stderr) == (0, wanted.split(), ""), words
    done = run("--completion-bash", "incidents", "ack", "", url="http://127.0.0.1:1")
    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")


def test_capacity(run):
    """For people and for programs; more alerts need more of all."""
    few, many = (json.loads(run("capacity", "--alerts", n, "-o", "json", url=None).stdout) for n in ("1000", "50000"))
    assert many["load"]["alerts"] == 50000 and many["load"]["groups"] == 5000
    for part, key in [("edge", "memory_bytes"), ("edge", "store_bytes"), ("edge", "cpu_cores"), ("global", "memory_bytes"),
                      ("global", "cpu_cores"), ("link", "bytes_hour"), ("link", "bytes_after_cut")]:
        assert many[part][key] > few[part][key] > 0, (part, key)
    r = run("capacity", "--alerts", "50000", "--new", "90000000", "--critical", "50000", "--cut", "30d", url=None)
    assert r.returncode == 0 and re.search(r"^memory +[\d.]+ [MGT]iB +[\d.]+ [MGT]iB", r.stdout, re.M)
    assert "spool.max_bytes" in r.stderr and "single processing thread" in r.stderr and "--history.max-bytes" in r.stderr
    r = run("capacity", "--critical", "400", "--sites", "500", "--globals", "5", url=None)
    assert "--alerts.max=500000" in r.stderr and few["global_alerts_max"] == 200000
    r = run("capacity", "--alerts", "3000000", url=None)
    assert (r.returncode, r.stdout) == (1, "") and 'invalid --alerts "3000000": expected a number from 1 to 2000000' in r.stderr


def test_long_help_has_every_command(run):
    text = run("--help-long").stdout
    assert "usage: tocsinctl COMMAND" in text and "usage: tocsinctl silence add" in text and "--duration" in text


def listed_commands(text):
    return re.findall(r"^  ([a-z-]+(?: [a-z-]+)*?)(?=  | [A-Z\[]|$)", text, re.M)


def test_help_lists_the_everyday_commands_and_all_commands_on_request(run):
    short, full = run("--help").stdout, run("help", "--all").stdout
    assert 20 <= len(listed_commands(short)) <= 22 and '"tocsinctl help --all"' in short
    assert {"init", "incidents ack", "silence add"} < set(listed_commands(short)) < set(listed_commands(full))
    assert run().stdout == run("help").stdout == short
    assert run("--help", "--all").stdout == full
    manual = run("--help-long").stdout
    assert manual.startswith(full) and len(listed_commands(full)) == manual.count("\nusage: tocsinctl ")
    assert "see tocsinctl help --all" in run("frobnicate").stderr


def test_an_action_that_selects_nothing_prints_a_warning(run, stub):
    stub.answers["POST", "/api/v1/incidents/acts"] = (200, {"incidents": []})
    for args in ["ack", "--yes"], ["ack"], ["resolve", "--yes", "-o", "json"]:
        r = run("incidents", *args, "alertname=Typo")
        assert r.returncode == 0 and r.stderr.startswith("Warning: no incidents were changed"), args
    stub.answers["POST", "/api/v1/incidents/acts"] = (200, {"incidents": [{"id": "00ff00", "status": 200, "answer": {}}]})
    r = run("incidents", "ack", "--yes", "alertname=DiskFull")
    assert (r.returncode, r.stdout, r.stderr) == (0, "incident 00ff00: acknowledged\n", "")


def test_the_manual_has_the_commands_and_options_of_help_and_no_others(run):
    manual = re.sub(r"\\f.|\\", "", open(MAN).read())
    commands = listed_commands(run("help", "--all").stdout)
    assert len(commands) > 25
    options = {"--help", "--help-long", "--version", "--name", "--no", "--completion-script-bash", "--completion-script-zsh"}
    for command in commands:
        assert command in manual, command
        text = run(*command.split(), "--help").stdout
        for option in re.findall(r"--[a-z][a-z0-9.-]*[a-z]", text):
            assert option in manual, (command, option)
            options.add(option)
    assert set(re.findall(r"(?<![a-z-])--[a-z][a-z0-9.-]*[a-z]", manual)) <= options


def test_urls_as_browsers_show_them(stub, run):
    stub.answers["GET", "/am/api/v2/alerts?active=true&inhibited=false&silenced=false&unprocessed=false"] = (200, [])
    r = run("alert", "--no-version-check", "--alertmanager.url", stub.url + "/am/#/alerts?silenced=false", url=None)
    assert r.returncode == 0, r.stderr
    r = run("alert", "--no-version-check", "--alertmanager.url", stub.url.replace("http:", "https:"), url=None)
    assert r.returncode == 1 and "try http:// instead of https://" in r.stderr


def test_filters_that_find_nothing(stub, run):
    """Nothing is said of those that are as they should be."""
    for text, path, says in [("severity==critical", "severity%3D%3Dcritical", 'did you mean severity="critical"?'),
                             ("severity=crit*", "severity%3Dcrit%2A", 'write severity=~"crit.*"'),
                             ("severity=info", "severity%3Dinfo", "")]:
        stub.answers["GET", f"/api/v2/alerts?active=true&inhibited=false&silenced=false&unprocessed=false&filter={path}"] = (200, [])
        r = run("alert", "query", text, "--no-version-check", "--alertmanager.url", stub.url, url=None)
        assert r.returncode == 0 and (says in r.stderr if says else r.stderr == ""), r.stderr
        stub.answers["GET", f"/api/v2/silences?filter={path}"] = (200, [])
        r = run("silence", "query", text, "--no-version-check", "--alertmanager.url", stub.url, url=None)
        assert r.returncode == 0 and (says in r.stderr if says else r.stderr == ""), r.stderr


def test_planned_work_has_its_own_clock(run, stub):
    stub.answers["POST", "/api/v1/silences/preview"] = (200, {"alerts": 0})
    once = ["maintenance", "preview", "site=fra1", "--start", "2096-07-24 02:00", "--end", "2096-07-24T04:00"]
    assert run(*once, "--time-zone=Europe/Berlin").returncode == 0
    body = json.loads(stub.asked[-1][2])
    assert [body["startsAt"], body["endsAt"]] == ["2096-07-24T02:00:00.000+02:00", "2096-07-24T04:00:00.000+02:00"]
    assert "annotations" not in body
    assert run(*once, "--time-zone=Europe/Berlin", "--every=1w").returncode == 0
    assert json.loads(stub.asked[-1][2])["annotations"] == {"repeat_every": "1w", "repeat_zone": "Europe/Berlin"}
    wrong = run(*once, "--time-zone=Mars/Base")
    assert wrong.returncode == 1 and 'invalid --time-zone "Mars/Base": not found' in wrong.stderr
    local = run(*once)
    assert local.returncode == 0 and "--start: using 2096-07-24 02:00:00 " in local.stderr and "(local time zone)" in local.stderr


def test_planned_work_is_warned_of_like_a_silence(run, stub):
    stub.answers["POST", "/api/v1/silences/preview"] = (200, {"alerts": 0})
    r = run("maintenance", "preview", "team!=storage")
    assert r.returncode == 0 and "this silence also matches every alert that has no team label" in r.stderr


def test_backup_does_not_use_a_subcommand_as_its_file_name(tmp_path):
    def backup(*args):
        return subprocess.run([TOOL, "backup", *args, "--data", "data"], cwd=tmp_path, capture_output=True, text=True, timeout=60)

    (tmp_path / "am.yml").write_text(GOOD)
    Edge(str(tmp_path)).ready().end()
    for word in ("list", "restore", "status", "verfy"):
        r = backup(word)
        assert r.returncode == 1 and f'unknown command "backup {word}"' in r.stderr and f"backup make {word}" in r.stderr, r
        assert not (tmp_path / word).exists()
    (tmp_path / "all").mkdir()
    for args in (["make", "list"], ["./status"], ["nightly"], ["all"], ["list"]):  # The last two destinations exist.
        r = backup(*args)
        assert r.returncode == 0 and "created a backup" in r.stdout, r
    assert 'Warning: "list" is not a subcommand' in r.stderr
