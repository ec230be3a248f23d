"""tocsinctl check-config: what it prints and how it ends, for good and bad files."""

import json
import os
import re
import subprocess
from collections.abc import Callable

import pytest

TOOL = os.environ["TOCSINCTL"]

EDGE = "receivers: [{name: a, webhook_configs: [{url: 'http://x/'}]}]\nroute: {receiver: a}\n"
FEDERATION = """version: 1
site: fra1
uplink: {trust_domain: example.org, tls: {cert_file: edge.pem, key_file: edge.key, ca_file: ca.pem},
  globals: [{name: g1, url: 'https://g1:9195'}]}
standby:
  steps: [{notify: [{receiver: a}]}]
"""
GLOBAL = """receivers: [{name: sre, webhook_configs: [{url: 'http://x/'}]}]
escalation_policies: [{name: sre, steps: [{notify: [{role: primary}]}]}]
teams: [{name: root, escalation_policy: sre, roles: {primary: sre}}]
"""
ACCESS = "access: {accounts: [ann], grants: [{role: admin, team: root, users: [ann]}]}\n"


@pytest.fixture
def check(tmp_path):
    def check(*args, **files):
        for name, text in files.items():
            (tmp_path / name).parent.mkdir(exist_ok=True)
            (tmp_path / name).write_text(text)
        return subprocess.run(
            [TOOL, "check-config", *args], cwd=tmp_path, capture_output=True, text=True, timeout=30, check=False
        )

    return check


def test_a_good_file_is_praised_as_amtool_does(check):
    done = check("am", am=EDGE)
    assert done.returncode == 0
    assert done.stdout == (
        "Checking 'am'  SUCCESS\nFound:\n - global config\n - route\n - 0 inhibit rules\n"
        " - 1 receivers\n - 0 templates\n\n"
    )


def test_every_mistake_has_file_and_line(check):
    done = check("am", "bad", am=EDGE, bad="receivers: [{name: a, x: y}]\nroute:\n  receiver: b\n")
    assert done.returncode == 1
    assert "Checking 'am'  SUCCESS\n" in done.stdout
    assert "Checking 'bad'  FAILED: bad:1: field x not found in receiver" in done.stdout
    assert 'bad:3: undefined receiver "b" used in route\n' in done.stdout
    assert "failed to validate 1 file(s)" in done.stderr


def test_the_federation_file_is_checked_with_its_edge_file(check):
    good = check("--federation.config", "fed", "am", am=EDGE, fed=FEDERATION)
    assert good.returncode == 0 and " - site fra1\n" in good.stdout
    bad = check("--federation.config", "fed", "am", am=EDGE, fed=FEDERATION + "fallback: {a: q}\n")
    assert bad.returncode == 1 and 'fed:7: undefined receiver "q"\n' in bad.stdout
    assert check("--federation.config", "fed").returncode == 0  # Without "am", the receiver cannot be looked up.


def test_a_standby_receiver_cannot_read_the_contacts_of_a_user(check):
    receivers = "receivers: [{name: sms, request_configs: [{url: 'http://sms/', form: {to: '{{ .User.phone }}'}}]}]\n"
    unused = FEDERATION + receivers
    paged = unused.replace("receiver: a", "receiver: sms")
    with_fallback = paged.replace(".User.phone", 'or .User.phone "112"')
    for text, status in (paged, 1), (unused, 0), (with_fallback, 0):
        done = check("--strict", "--federation.config", "fed", "am", am=EDGE, fed=text)
        assert done.returncode == status and "fed:7: .User is empty at an edge" in done.stdout + done.stderr


def test_heartbeats_without_a_federation_have_a_file_of_their_own(check):
    watch = "heartbeats: [{name: w, matchers: [a=b]}]\nsnitch: {url: 'http://x/'}\n"
    good = check("--heartbeats.config", "h", "am", am=EDGE, h=watch)
    assert good.returncode == 0 and "Checking 'h'  SUCCESS\nFound:\n - 1 heartbeat monitors\n - dead man's switch\n" in good.stdout
    bad = check("--heartbeats.config", "h", "am", am=EDGE, h=watch + "site: fra1\n")
    assert bad.returncode == 1 and "h:3: field site not found in the heartbeats file; valid fields: heartbeats, snitch, senders\n" in bad.stdout
    assert check("--heartbeats.config", "h").returncode == 1
    often = "heartbeats: [{name: w, matchers: [a=b], every: 1m}]\n"
    assert check("--heartbeats.config", "h", "am", h=often).returncode == 0
    assert check("--strict", "--heartbeats.config", "h", "am").returncode == 1


def test_a_site_that_nobody_pages_for_when_it_is_cut_off_is_a_note(check):
    files = ("--federation.config", "fed", "am")
    good = check(*files, am=EDGE, fed=FEDERATION)
    assert good.returncode == 0 and "warning" not in good.stdout
    silent = check(*files, am=EDGE, fed=FEDERATION.partition("standby:")[0])
    assert silent.returncode == 0
    assert ("fed:1: standby.steps is not set, so incidents will not be escalated while this site cannot reach any global node (note)\n"
            in silent.stdout)
    assert check("--strict", *files).returncode == 0
    assert check("--pedantic", *files).returncode == 1
    assert check("--pedantic", *files, fed=FEDERATION).returncode == 0
    bad = check(*files, am=EDGE, fed=FEDERATION.replace("receiver: a", "receiver: b"))
    assert bad.returncode == 1 and 'fed:6: undefined receiver "b"\n' in bad.stdout


@pytest.mark.parametrize("files", [("--federation.config", "fed", "am", "global.yml"), ("global.yml", "fed")])
def test_a_standby_user_must_exist_at_the_global_tier(check, files):
    named = FEDERATION.replace("receiver: a", "receiver: a, user: ann")
    warning = 'standby step 1 pages "ann", who is not a user'
    assert warning in check(*files, am=EDGE, fed=named, **{"global.yml": GLOBAL}).stdout
    assert check(*files).returncode == 0
    known = check(*files, **{"global.yml": GLOBAL + "users: [{name: ann, notify: [{receiver: sre}]}]\n"})
    assert known.returncode == 0 and warning not in known.stdout


def test_every_reference_to_a_removed_user_has_its_file_and_line(check):
    users = "users: [{name: bob, logins: [b@example.org], notify: [{receiver: sre}]}]\nuser_files: [people/*.yml]\n"
    steps = "[{receiver: a, user: bob}, {receiver: a, user: dan}]},\n    {notify: [{receiver: a, user: cem}]"
    federation = FEDERATION.replace("[{receiver: a}]", steps)
    password = "$2y$10$" + "a" * 53
    web = f"basic_auth_users:\n  b@example.org: {password}\n  ann: {password}\n  cem: {password}\naccess:\n  roles: {{dan: admin}}\n"
    files = {"global.yml": GLOBAL + ACCESS + users, "people/cem.yml": "users: [{name: cem, notify: [{receiver: sre}]}]\n",
             "e1/fed": federation, "e1/web": web, "e2/fed": "# Second edge\n" + federation, "e2/web": web}

    def findings(*args, **changed):
        done = check(*args, **changed)
        return done.returncode, re.findall(r'^(\S+:\d+): .*"(\S+)".* is not a user .*\((\w+)\)$', done.stdout, re.MULTILINE)

    edges = ["e1/fed", "e2/fed", "e1/web", "e2/web"]
    assert findings("--strict", *edges, **files) == (0, [])
    assert findings("global.yml", *edges) == (0, [("e1/fed:6", "dan", "warning"), ("e2/fed:7", "dan", "warning"),
                                                  ("e1/web:6", "dan", "note"), ("e2/web:6", "dan", "note")])
    assert findings("--strict", "global.yml", "e1/fed")[0] == 1
    assert findings("--strict", "global.yml", "e1/web")[0] == 0

    # Only the second global node has lost cem.
    outdated = {"g2/global.yml": GLOBAL + ACCESS + users.splitlines()[0]}
    assert findings("global.yml", "g2/global.yml", "e1/fed", "e1/web", **outdated)[1] == [
        ("e1/fed:6", "dan", "warning"), ("e1/fed:7", "cem", "note"), ("e1/web:4", "cem", "note"), ("e1/web:6", "dan", "note")]


def test_an_edge_where_nobody_can_acknowledge_is_a_warning(check):
    files = ("--federation.config", "fed", "am")
    nobody = ("fed: no users are configured in --web.config.file, so no one can acknowledge incidents at the edge while it is on standby"
              " (warning)\n")
    hint = " - 1 standby steps (acknowledging at the edge requires a user in its --web.config.file)\n"
    assert hint in check(*files, am=EDGE, fed=FEDERATION).stdout
    none = check(*files, "--web.config.file=", am=EDGE, fed=FEDERATION)
    assert none.returncode == 0 and nobody in none.stdout
    assert check("--strict", *files, "--web.config.file=").returncode == 1
    web = (*files, "--web.config.file=web")
    assert nobody in check(*web, am=EDGE, fed=FEDERATION, web="rate_limit: {burst: 1}\n").stdout
    users = check(*web, am=EDGE, fed=FEDERATION, web=f"basic_auth_users: {{ann: '$2y$10${'a' * 53}'}}\n")
    assert users.returncode == 0 and "acknowledg" not in users.stdout
    bad = check(*web, am=EDGE, fed=FEDERATION, web="users: {}\n")
    assert bad.returncode == 1 and "web:1: " in bad.stdout


def test_expected_peers_are_checked(check):
    files = ("--federation.config", "fed", "am")
    for expected in ("0", "1025", "many", ""):
        bad = check(*files, am=EDGE, fed=FEDERATION + f"peers:\n  expected: {expected}\n")
        assert bad.returncode == 1 and "Checking 'fed'  FAILED: fed:8: " in bad.stdout and "expected" in bad.stdout
    good = check(*files, am=EDGE, fed=FEDERATION + "peers: {expected: 1024}\n")
    assert good.returncode == 0 and "warning" not in good.stdout
    alone = check(*files, "--cluster.listen-address=", am=EDGE, fed=FEDERATION + "peers: {expected: 2}\n")
    assert alone.returncode == 0
    assert "fed:7: peers.expected is 2, but clustering is disabled because --cluster.listen-address is empty (warning)\n" in alone.stdout
    assert check("--strict", *files, "--cluster.listen-address=").returncode == 1
    for address in (":9094", ""):
        fine = check(*files, f"--cluster.listen-address={address}", am=EDGE,
                     fed=FEDERATION + f"peers: {{expected: {2 if address else 1}}}\n")
        assert fine.returncode == 0 and "warning" not in fine.stdout


def test_global_files(check):
    good = check("--global.config", "g", g=GLOBAL)
    assert good.returncode == 0 and " - 1 teams\n" in good.stdout
    bad = check("--global.config", "g", g=GLOBAL + "users: [x]\n")
    assert bad.returncode == 1 and "g:4: user must be a map, not a single value\n" in bad.stdout


def test_what_cannot_be_checked_is_an_error(check):
    missing = check("nowhere")
    assert missing.returncode == 1 and "Checking 'nowhere'  FAILED: " in missing.stdout
    assert check().returncode == 1
    assert check("--enable-feature", "x", "am", am=EDGE).returncode == 1


def test_templates_are_parsed_in_the_folder_of_the_file(check, tmp_path):
    (tmp_path / "sub").mkdir()
    (tmp_path / "sub/am").write_text(EDGE + "templates: ['*.tmpl']\ninhibit_rules: [{equal: [a]}]\n")
    good = check("sub/am")
    assert good.returncode == 0 and " - 1 inhibit rules\n" in good.stdout and " - 1 templates\n  SUCCESS\n" in good.stdout
    (tmp_path / "sub/x.tmpl").write_text("{{ define")
    bad = check("sub/am")
    assert bad.returncode == 1 and "x.tmpl: template: x.tmpl:1" in bad.stdout and "1 file(s)" in bad.stderr


TEMPLATES = """templates:
- own/*.tmpl
- empty.tmpl
- old.tmpl
- marked.tmpl
receivers:
- name: a
  pagerduty_configs:
  - routing_key: k
    description: '{{ template "pager" . }}'
"""


def test_templates_that_fail_are_warnings_with_their_line(check, tmp_path):
    (tmp_path / "empty.tmpl").write_text("\n")
    (tmp_path / "old.tmpl").write_bytes('{{ define "town" }}Zürich{{ end }}'.encode("cp1252"))
    (tmp_path / "marked.tmpl").write_bytes('{{ define "lake" }}Zürichsee{{ end }}'.encode("utf-16"))
    done = check("am", "--global.config", "g", am=TEMPLATES + "route: {receiver: a}\n",
                 g=TEMPLATES + GLOBAL[GLOBAL.index("\n") + 1 :].replace("sre}}", "a}}"))
    assert done.returncode == 0, done.stdout
    for name in ("am", "g"):
        assert f"{name}:2: templates: no files match own/*.tmpl (note)\n" in done.stdout
        assert f"{name}:3: template empty.tmpl: the file is empty (note)\n" in done.stdout
        assert f"{name}:4: template old.tmpl:1: the file is not valid UTF-8 (it appears to be Windows-1252" in done.stdout
        assert f'{name}:10: receiver "a": pagerduty[0]: description: template: :1:3: ' in done.stdout
        assert f"{name}:5: " not in done.stdout
    assert check("--strict", "am").returncode == 1
    assert check("--strict", "--global.config", "g").returncode == 1


def test_a_folder_without_templates_is_usual_until_one_is_missing(check):
    fine = check("--strict", "am", am=EDGE + "templates: ['*.tmpl']\n")
    assert fine.returncode == 0 and "warning" not in fine.stdout
    missing = check("am", am=TEMPLATES.replace("own/*.tmpl", "'*.tmpl'") + "route: {receiver: a}\n")
    assert "am:2: templates: no files match *.tmpl (note)\n" in missing.stdout


def test_where_the_history_goes_is_checked(check, tmp_path):
    good = check("--global.config", "g", g=GLOBAL + "history:\n  postgres: {dsn_file: dsn}\n", dsn="postgresql://ann@db/tocsin\n")
    assert good.returncode == 0 and " - PostgreSQL history\n" in good.stdout and "(warning)" not in good.stdout
    (tmp_path / "dsn").unlink()
    assert "dsn: No such file or directory (warning)\n" in check("--global.config", "g").stdout
    told = check("--global.config", "g", g=GLOBAL + "history:\n  postgres: {dsn: 'host=db password=s3cret'}\n").stdout
    assert "every user on this machine can read; move the connection string to a protected file and set dsn_file (warning)\n" in told
    assert "s3cret" not in told
    for dsn in ("host=db password=s3cret s3cret", "postgresql://ann:s3@cret@db/x", "s3cret"):
        bad = check("--global.config", "g", g=GLOBAL + f"history:\n  postgres: {{dsn: '{dsn}'}}\n")
        assert bad.returncode == 1 and "history.postgres.dsn: " in bad.stdout and "cret" not in bad.stdout
    both = check("--global.config", "g", g=GLOBAL + "history: {postgres: {dsn: x=y, dsn_file: z}}\n")
    assert both.returncode == 1 and "at most one of dsn & dsn_file must be configured" in both.stdout
    assert check("--global.config", "g", g=GLOBAL + "history: {postgres: {retention: 1y}}\n").returncode == 1


def test_a_phone_number_without_its_country_is_named(check):
    phones = """receivers: [{name: sms, twilio_configs: [{account_sid: a, secret: s, from: '+1', to: '{{ .User.phone }}'}]}]
users:
- {name: ann, contacts: {phone: '+49 171 1', home: '030 1'}, notify: [{receiver: sms}]}
- {name: bob, contacts: {phone: '0171 2'}, notify: [{receiver: sms}]}
"""
    done = check("--global.config", "g", g=phones + GLOBAL[GLOBAL.index("\n") + 1 :].replace("sre}}", "ann}}"))
    assert done.returncode == 0, done
    assert ('g:4: user bob: phone "0171 2" has no country code (for example, +49), so receiver "sms" cannot use it to page this user'
            " (warning)") in done.stdout
    assert "user ann" not in done.stdout


def test_a_phone_number_that_cannot_be_dialed_fails_strict(check):
    phones = """receivers:
- {name: sms, twilio_configs: [{account_sid: a, secret: s, from: '+1', to: '{{ .User.phone }}'}]}
- {name: desk, twilio_configs: [{account_sid: a, secret: s, from: '+1', to: '+49 30 5550100 / 030 5550101'}]}
users:
- {name: ann, contacts: {phone: "\u202atel:+49 171\u20115550100\u202c"}, notify: [{receiver: sms}]}
- {name: bob, contacts: {phone: '+49 0171 5550101'}, notify: [{receiver: sms}]}
"""
    done = check("--strict", "--global.config", "g", g=phones + GLOBAL[GLOBAL.index("\n") + 1 :].replace("sre}}", "ann}}"))
    assert done.returncode == 1, done
    assert 'user bob: phone "+49 0171 5550101" has a 0 after the country code' in done.stdout
    assert 'the "to" number "+49 30 5550100 / 030 5550101" is not a valid phone number, or contains more than one number' in done.stdout
    assert "user ann" not in done.stdout


def test_a_contact_that_mail_cannot_reach_is_named(check):
    mail = """receivers:
- {name: mail, email_configs: [{from: a@x.org, smarthost: 'x.org:25', to: '{{ .User.email }}'}]}
- {name: work, email_configs: [{from: a@x.org, smarthost: 'x.org:25', to: '{{ .User.login }}@x.org'}]}
users:
- {name: ann, contacts: {email: 'Ann <ann@x.org>, a2@x.org', login: ann}, notify: [{receiver: mail}, {receiver: work}]}
- {name: bob, contacts: {email: bob.x.org}, notify: [{receiver: mail}]}
- {name: cem, contacts: {phone: '1'}, notify: [{receiver: mail}]}
"""
    done = check("--global.config", "g", g=mail + GLOBAL[GLOBAL.index("\n") + 1 :].replace("sre}}", "ann}}"))
    assert done.returncode == 0, done
    assert ('g:6: user bob: email "bob.x.org" is not a valid email address, so receiver "mail" cannot use it to page this user (warning)'
            in done.stdout)
    assert 'g:7: receiver "mail": email[0]: to: user cem has no contact named "email" (warning)' in done.stdout
    assert "user ann" not in done.stdout


def test_a_rule_that_no_alert_reaches_fails_when_strict(check):
    rules = "rules: [{name: all}, {name: late, matchers: [a=b]}]\n"
    done = check("--global.config", "g", g=GLOBAL + rules)
    assert done.returncode == 0 and "this rule is unreachable" in done.stdout
    assert check("--strict", "--global.config", "g").returncode == 1


def test_a_broken_template_file_of_a_global_node_is_a_mistake(check, tmp_path):
    (tmp_path / "x.tmpl").write_text("{{ define")
    bad = check("--global.config", "g", g=GLOBAL + "templates: [x.tmpl]\n")
    assert bad.returncode == 1 and "FAILED: x.tmpl: template: x.tmpl:1" in bad.stdout


def test_unknown_locations_are_mistakes(check):
    text = EDGE + "time_intervals: [{name: t, time_intervals: [{location: Mars/Base}]}]\n"
    bad = check("am", am=text)
    assert bad.returncode == 1 and "FAILED: am:3: " in bad.stdout and "Mars/Base" in bad.stdout


def test_the_matcher_syntax_follows_the_mode(check):
    text = EDGE.rstrip("}\n") + ", routes: [{matchers: ['a=']}]}\n"
    assert "(note)" in check("am", am=text).stdout
    assert check("--enable-feature", "classic-mode", "am", am=text).returncode == 0
    assert check("--enable-feature", "utf8-strict-mode", "am", am=text).returncode == 1


TRAPS = """receivers: [{name: a}, {name: b}]
route:
  receiver: a
  routes:
  - matchers: [severity=page]
  - matchers: [severity=page, team=x]
"""


def test_traps_are_warnings_and_strict_refuses_them(check):
    done = check("am", am=TRAPS)
    assert done.returncode == 0
    assert 'am:1: receiver "b" is not used by any reachable route (warning)\n' in done.stdout
    assert ('am:6: this route is unreachable, because the route on line 5 matches all of its alerts first and does not set "continue: true"'
            " (warning)\n") in done.stdout
    strict = check("--strict", "am", am=TRAPS)
    assert strict.returncode == 1
    assert 'am:1: receiver "b" is not used by any reachable route\n' in strict.stdout
    assert check("--strict", "am", am=EDGE).returncode == 0


def test_locations_are_looked_for(check):
    done = check("am", am=EDGE + "time_intervals: [{name: t, time_intervals: [{location: Mars/Olympus}]}]\n")
    assert done.returncode == 1 and "am:3: unknown time zone Mars/Olympus" in done.stdout


def test_the_reference_page_is_up_to_date():
    done = subprocess.run([TOOL, "config-reference"], capture_output=True, text=True, timeout=30, check=False)
    assert done.returncode == 0
    page = os.path.join(os.path.dirname(__file__), "../../docs/reference/configuration.md")
    with open(page, encoding="utf-8") as f:
        assert f.read() == done.stdout, "run docs/generate BUILD"


MATCHERS = ["team=web severity=critical", "severity==critical", "severity='critical'", "severity='critical|warning'",
            "severity=critical|warning", "severity=web-*", "severity = ~critical", "team=web and severity=critical", "alertname=Disk Full",
            "severity!==info", '"severity=critical"', "severity: critical", 'team="web" severity="critical"', "severity=~*",
            "severity <> info", "severity=a,b", "severity=a or severity=b"]
PROPOSAL = re.compile(r"^(?:Checking 'am'  FAILED: )?am:(\d+): .*\b(?:did you mean|write) (.+?)\??(?: \((?:warning|note)\))?$",
                      re.MULTILINE)


def test_what_is_proposed_is_good(check: Callable[..., subprocess.CompletedProcess[str]]) -> None:
    """Each proposal stands in place of what it is for, and then there is nothing more to say."""
    head = "receivers: [{name: a}]\nroute:\n  receiver: a\n  routes:\n"
    lines = [f"  - matchers: [{json.dumps(m)}]\n" for m in MATCHERS]
    first = head.count("\n") + 1
    for number, line in enumerate(lines):
        done = check("--strict", "am", am=head + line)
        proposals = PROPOSAL.findall(done.stdout)
        assert proposals and {int(at) for at, _ in proposals} == {first}, (MATCHERS[number], done.stdout)
        for _, proposal in proposals:
            again = check("--pedantic", "am", am=head + f"  - matchers: [{json.dumps(proposal)}]\n")
            assert again.returncode == 0 and "warning" not in again.stdout, (MATCHERS[number], proposal, again.stdout)


def test_proposed_names_of_labels_are_good(check: Callable[..., subprocess.CompletedProcess[str]]) -> None:
    head = "receivers: [{name: a}]\nroute:\n  receiver: a\n"
    for names in ("['a, b']", "[alertname cluster]", "['*']", "['\"a\"']", "['a ']"):
        done = check("--strict", "am", am=f"{head}  group_by: {names}\n")
        proposals = PROPOSAL.findall(done.stdout)
        assert done.returncode == 1 and len(proposals) == 1, done.stdout
        again = check("--pedantic", "am", am=f"{head}  group_by: {proposals[0][1]}\n")
        assert again.returncode == 0 and "warning" not in again.stdout, (names, again.stdout)


@pytest.mark.parametrize("text, says", [
    ("recevier: b", "field recevier not found in route; did you mean receiver?"),
    ("receiver: Chat", 'undefined receiver "Chat" used in route; did you mean "chat"?'),
    ("group_wait: 30", 'group_wait: not a valid duration string: "30"; add a unit such as s, m or h'),
])
def test_slips_of_the_pen(check: Callable[..., subprocess.CompletedProcess[str]], text: str, says: str) -> None:
    done = check("am", am=f"receivers: [{{name: a}}, {{name: chat}}]\nroute: {{receiver: a, routes: [{{{text}}}]}}\n")
    assert done.returncode == 1 and f"am:2: {says}" in done.stdout, done.stdout


@pytest.mark.parametrize("args, file, named", [
    (["--global.config", "f"], FEDERATION, "--federation.config"), (["--web.config.file", "f", "am"], GLOBAL, "--global.config"),
    (["--global.config", "f"], EDGE, "without an option"), (["--federation.config", "f", "am"], GLOBAL, "--global.config"),
    (["f"], EDGE + "teams: []\n", ""), (["f"], "route: [\n", ""),
])
def test_a_file_given_for_another_one(check: Callable[..., subprocess.CompletedProcess[str]], args: list[str], file: str,
                                      named: str) -> None:
    done = check(*args, am=EDGE, f=file)
    said = [line for line in done.stdout.splitlines() if line.startswith("f: this looks like ")]
    assert done.returncode == 1 and len(said) == (named != "") and named in "".join(said), done.stdout


@pytest.mark.parametrize("text", [
    EDGE + "tracing: {endpoint: 'localhost:4317'}\n",
    EDGE + "templates: ['none/*.tmpl']\n",
    EDGE + "time_intervals: [{name: always, time_intervals: [null]}]\n",
    EDGE.replace("'http://x/'", "'http://x/', timeout: 10"),
    EDGE.replace("receiver: a", "receiver: a, routes: [{matchers: ['alertname=Disk Full']}]"),
])
def test_only_pedantic_fails_for_a_note(check: Callable[..., subprocess.CompletedProcess[str]], text: str) -> None:
    done = check("--strict", "am", am=text)
    assert done.returncode == 0 and " (note)\n" in done.stdout
    assert check("--pedantic", "am").returncode == 1


def test_notes_do_not_hide_a_warning(check: Callable[..., subprocess.CompletedProcess[str]]) -> None:
    notes = EDGE + "inhibit_rules:\n" + "- null\n" * 150
    assert check("--strict", "am", am=notes + "---\n").returncode == 0
    for level in "--strict", "--pedantic":
        done = check(level, "am", am=notes + "---\n---\nroute: {}\n")
        assert done.returncode == 1 and "am:155: a second YAML document" in done.stdout


PEOPLE = GLOBAL + """users: [{name: ann, notify: [{receiver: sre}]}]
schedules: [{name: s, time_zone: UTC, layers: [{users: [ann], start: '2020-01-06 09:00', every: 1w}]}]
"""


@pytest.mark.parametrize(("right", "wrong", "suggestion"), [
    ("UTC", "europe/berlin", "unknown time zone europe/berlin; did you mean Europe/Berlin?"),
    ("UTC", "new york", "did you mean America/New_York?"),
    ("UTC", "utc", "did you mean UTC?"),
    ("1w", "1.5h", "so use 1h30m"),
    ("[ann]", "[Ann]", 'undefined user "Ann"; did you mean "ann"?'),
    ("name: root,", "name: root, members: [Ann],", 'member "Ann" is not a user; did you mean "ann"? (note)'),
])
def test_a_misspelling_gets_a_suggestion(check: Callable[..., subprocess.CompletedProcess[str]], right: str, wrong: str,
                                         suggestion: str) -> None:
    assert suggestion in check("--global.config", "g", g=PEOPLE.replace(right, wrong)).stdout


def test_the_hosts_time_zone_in_a_schedule_fails_strict(check: Callable[..., subprocess.CompletedProcess[str]]) -> None:
    assert check("--strict", "--global.config", "g", g=PEOPLE).returncode == 0
    layer = "every: 1w, time_intervals: [{weekdays: ['sunday:saturday'], location: Local}]"
    for text in PEOPLE.replace("UTC", "Local"), PEOPLE.replace("every: 1w", layer):
        done = check("--global.config", "g", g=text)
        assert done.returncode == 0 and done.stdout.count("the time zone Local depends on the host") == 1
        assert check("--strict", "--global.config", "g").returncode == 1


# ---- detecting and pairing files ----

Check = Callable[..., subprocess.CompletedProcess[str]]
USERS = f"basic_auth_users: {{ann: '$2y$10${'a' * 53}'}}\n"
ROUTE_TESTS = "- {labels: {team: db}, receivers: [a]}\n"
# For each kind of file, a valid example, an edit that makes it invalid, and the error that only this kind's check reports.
KINDS = {
    "alertmanager": (EDGE, "receiver: a", "receiver: b", 'undefined receiver "b" used in route'),
    "federation": (FEDERATION, "fra1", "FRA", 'invalid site name "FRA"'),
    "heartbeats": ("heartbeats: [{name: w, matchers: [a=b]}]\n", "[a=b]", "[]", "needs at least one matcher"),
    "global": (GLOBAL + ACCESS, "primary: sre", "primary: x", 'undefined receiver, user or schedule "x"'),
    "web": (USERS, "basic_auth_users", "rate_limit: {}\nbasic_auth", "not found in web configuration"),
    "cluster": ("tls_server_config: {cert_file: c, key_file: k}\ntls_client_config: {}\n", "{}", "{x: y}", "not found in tls_config"),
    "routes": (ROUTE_TESTS, "receivers", "receiver", "missing receivers in case"),
    "settings": ("global.url: https://g1:9193\nuser: ann\n", "https://", "", "global.url: the URL must start with http"),
    "http": ("basic_auth: {username: ann, password: p}\n", "password", "pasword", "field pasword not found in basic_auth"),
}


@pytest.mark.parametrize("kind", KINDS)
def test_every_kind_is_detected_alone(check: Check, kind: str) -> None:
    text, right, wrong, error = KINDS[kind]
    good = check("--strict", "f", f=text)
    assert good.returncode == 0 and good.stdout.startswith("Checking 'f'  SUCCESS\n"), good.stdout
    bad = check("f", f=text.replace(right, wrong))
    assert bad.returncode == 1 and error in bad.stdout and "this looks like" not in bad.stdout, bad.stdout
    piped = subprocess.run([TOOL, "check-config"], input=text, capture_output=True, text=True, timeout=30, check=False)
    assert piped.returncode == 0, piped.stdout


def test_all_kinds_together(check: Check) -> None:
    files = {kind: row[0] for kind, row in KINDS.items()}
    done = check("--strict", *sorted(files, reverse=True), **files)
    assert done.returncode == 0 and "not checked" not in done.stdout and "1 test case passed\n" in done.stdout, done.stdout
    assert sorted(re.findall(r"^Checking '(.*)'  SUCCESS$", done.stdout, re.MULTILINE)) == sorted(files)
    broken = {kind: text.replace(right, wrong) for kind, (text, right, wrong, _) in KINDS.items()}
    done = check(*broken, **broken)
    assert done.returncode == 1 and f"failed to validate {len(KINDS)} file(s)" in done.stderr
    assert all(row[3] in done.stdout for row in KINDS.values()), done.stdout


def test_a_federation_file_alone_gets_a_note(check: Check) -> None:
    done = check("--strict", "fed", fed=FEDERATION)
    assert done.returncode == 0 and " - 1 standby steps" in done.stdout
    assert ("fed: references to receivers, global defaults and template files were not checked; also pass the edge's Alertmanager"
            " configuration file (note)\n") in done.stdout
    assert check("--pedantic", "fed").returncode == 1
    assert check("--strict", "fed", "--web.config.file=").returncode == 1
    assert "not checked" not in check("fed", fed=FEDERATION.partition("standby:")[0]).stdout
    assert "not checked, because am has errors (note)\n" in check("am", "fed", am=EDGE + "x: y\n", fed=FEDERATION).stdout


def test_the_receivers_of_a_federation_file_are_checked_alone(check: Check) -> None:
    text = FEDERATION + """receivers: [{name: mail, email_configs: [{to: a@example.org, text: '{{ template "own" . }}'}]}]\n"""
    done = check("--strict", "fed", fed=text)
    assert done.returncode == 0 and " - 1 receivers\n" in done.stdout, done.stdout
    assert "fed:7: email: no global SMTP smarthost set" in check("am", "fed", am=EDGE).stdout
    bad = check("fed", fed=text.replace("to:", "too:"))
    assert bad.returncode == 1 and "fed:7: field too not found in email_configs" in bad.stdout
    warned = check("--strict", "fed", fed=text.replace('template "own" .', ".Nothing"))
    assert warned.returncode == 1 and 'fed:7: receiver "mail": email[0]: text: template: ' in warned.stdout


def test_files_are_paired_by_directory(check: Check) -> None:
    files = {"fra1/am": EDGE, "fra1/fed": FEDERATION, "fra1/web": USERS, "fra1/routes": ROUTE_TESTS,
             "ams1/am": EDGE.replace(": a", ": b"), "ams1/fed": FEDERATION.replace("receiver: a", "receiver: b"),
             "lab/am": EDGE, "lab/heartbeats": KINDS["heartbeats"][0], "g/global": GLOBAL + ACCESS, "g/web": "rate_limit: {burst: 1}\n"}
    done = check("--pedantic", *[f"./{name}" if name.endswith("fed") else name for name in files], **files)
    assert done.returncode == 0 and done.stdout.count("  SUCCESS\n") == len(files), done.stdout
    assert done.stdout.count("acknowledging at the edge requires a user") == 1  # Only ams1 has no web configuration.
    done = check(*files, **{"ams1/fed": FEDERATION})
    assert done.returncode == 1 and 'ams1/fed:6: undefined receiver "a"\n' in done.stdout and "1 file(s)" in done.stderr


def test_the_only_alertmanager_file_applies_in_any_directory(check: Check) -> None:
    files = {"shared/am": EDGE, "fra1/fed": FEDERATION, "ams1/fed": FEDERATION.replace("receiver: a", "receiver: b")}
    done = check(*files, **files)
    assert done.returncode == 1 and 'ams1/fed:6: undefined receiver "b"\n' in done.stdout
    assert "Checking 'fra1/fed'  SUCCESS" in done.stdout and done.stdout.count("Checking 'shared/am'") == 1


def test_an_ambiguous_alertmanager_file_is_not_guessed(check: Check) -> None:
    done = check("--strict", "a", "b", "fed", a=EDGE.replace(": a", ": b"), b=EDGE, fed=FEDERATION)
    assert done.returncode == 0 and "pass exactly one Alertmanager configuration file from the same directory (note)\n" in done.stdout


def test_one_edge_cannot_have_both_a_federation_file_and_a_heartbeats_file(check: Check) -> None:
    done = check("--federation.config=fed", "--heartbeats.config=h", "am", am=EDGE, fed=FEDERATION, h=KINDS["heartbeats"][0])
    assert done.returncode == 1 and "cannot be combined" in done.stderr


def test_route_tests_run_against_the_alertmanager_file(check: Check) -> None:
    alone = check("t", t=ROUTE_TESTS.replace("[a]", "[b]"))
    assert alone.returncode == 0 and "t: the route tests were not run; " in alone.stdout and " - 1 test cases\n" in alone.stdout
    done = check("t", "am", am=EDGE)
    assert done.returncode == 1 and "Checking 't'  FAILED: t: the routes in am do not pass these tests\n" in done.stdout
    assert "- receivers  b\n+ receivers  a\n" in done.stdout


@pytest.mark.parametrize(("line", "status", "message"), [
    ("pasword-file: p", 0, 'f:2: unknown option "pasword-file" is ignored; did you mean "password-file"? (note)'),
    ("color: red", 0, 'f:2: unknown option "color" is ignored (note)'),
    ("comment_required: yes\nduration: 2h\nca:", 0, "SUCCESS\n\n"),
    ("require-comment: maybe", 1, "f:2: require-comment must be true or false"),
    ("timeout: 30", 1, "f:2: timeout must be a positive duration"),
    ("user: [ann]", 1, "f:2: user must be a single value, not a list"),
])
def test_settings_of_tocsinctl(check: Check, line: str, status: int, message: str) -> None:
    done = check("--strict", "f", f=f"alertmanager.url: localhost:9093\n{line}\n")
    assert done.returncode == status and message in done.stdout, done.stdout


def test_a_fragment_does_not_pass_as_settings(check: Check) -> None:
    for text in "receiver: a\n", "", "- receiver: a\n":
        assert check("f", f=text).returncode == 1
    assert check("--pedantic", "tocsinctl.yml", **{"tocsinctl.yml": "# nothing yet\n"}).returncode == 0


def test_http_client_configuration(check: Check) -> None:
    text = "basic_auth: {username: ann, password_file: password}\n"
    done = check("--strict", "d/http", **{"d/http": text})
    assert done.returncode == 0 and "cannot read the credentials on this machine: " in done.stdout
    assert check("--pedantic", "d/http", **{"d/password": "s3cret"}).returncode == 0
    done = check("f", f="oauth2: {client_id: a, token_url: 'https://example.org'}\n")
    assert done.returncode == 1 and "tocsinctl does not support oauth2" in done.stdout


def test_the_preview_of_a_resolved_text_message_does_not_ask_for_a_reply(tmp_path) -> None:
    twilio = "twilio_configs: [{account_sid: AC1, secret: s3cret, from: '+15550100', to: '+15550101', answer_url: 'https://g1/t'}]"
    (tmp_path / "g").write_text(GLOBAL.replace("webhook_configs: [{url: 'http://x/'}]", twilio))
    command = [TOOL, "receivers", "test", "sre", "--global.config", tmp_path / "g"]
    page, resolved = (subprocess.run(command + more, capture_output=True, text=True, timeout=30, check=True).stdout
                      for more in ([], ["--resolved"]))
    assert "Reply+1+to+acknowledge" in page
    assert "RESOLVED" in resolved.upper() and "acknowledge" not in resolved


def test_a_file_without_any_known_key_is_checked_by_its_name(tmp_path):
    (tmp_path / "web.yml").write_text("basic_auth_user: {}\n")
    done = subprocess.run([os.environ["TOCSINCTL"], "check-config", tmp_path / "web.yml"], capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert "basic_auth_users" in done.stdout
