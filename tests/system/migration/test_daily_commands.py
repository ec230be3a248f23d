"""Commands that people try first in daily use, also while a global node is down."""

import json
import os
import signal
import subprocess

import pytest
from cluster import Receiver, free_port_base, wait_for
from switched import ALERTMANAGER_YML, FEDERATION, GLOBAL_YML, Switched
from web_company import moment


@pytest.fixture(scope="module")
def d(tmp_path_factory):
    d = Switched(tmp_path_factory.mktemp("daily"), os.environ["PROGRAMS"], free_port_base(20), {"fra1": ["e1"]}, ["g1", "g2"])
    d.federation_extra, d.global_mesh = FEDERATION, True
    d.receiver = Receiver(d.port("receiver"), d.path("pages.jsonl"))
    d.make_pki()
    d.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
    d.write("lost.url", "no scheme")
    d.write("password", "demo")
    try:
        d.start_all()
        yield d
    finally:
        d.stop()
        d.receiver.close()


@pytest.mark.parametrize(("alias", "command"), [("teams list", "teams"), ("schedule list", "schedule show")])
def test_list_is_accepted(d, alias, command):
    text = d.tocsinctl(*alias.split()).stdout
    assert "storage" in text and text == d.tocsinctl(*command.split()).stdout


def test_explain_shows_the_current_state_after_a_silence(d):
    def explain():
        return d.tocsinctl("explain", "Slow", f"--alertmanager.url={d.url('fra1/e1')}").stdout

    with d.silenced("fra1/e1", 1, alertname="Slow"):
        d.fire("fra1", "Slow", team="web", severity="page")
        wait_for("the suppression", 60, lambda: "No one was paged. The alert has been suppressed" in explain(), every=0.3)
    wait_for("the page", 90, lambda: "was paged at" in explain(), every=0.3)
    answer = explain().split("\n\n")[0]
    assert "which has no integrations" in answer and "suppressed" not in answer and "silence expire" not in answer


def test_since_omits_only_incidents_that_were_resolved_earlier(d):
    def titles(*args):
        return {i["title"] for i in json.loads(d.tocsinctl("incidents", "list", "--team=storage", "-o", "json", *args).stdout)["incidents"]}

    for name in "Open", "Resolved":
        d.fire("fra1", name, {"startsAt": moment(-60)}, team="storage", severity="page")
    wait_for("the incidents", 60, lambda: len(titles()) == 2)
    d.fire("fra1", "Resolved", {"startsAt": moment(-60), "endsAt": moment(-1)}, team="storage", severity="page")
    wait_for("the resolve", 90, lambda: titles("--state=resolved"), every=0.3)
    assert titles("--since", "7d") == {"Open", "Resolved"}
    assert titles("--since", moment(5)) == {"Open"}
    assert "--since" in d.tocsinctl("incidents", "list", "--since=soon", check=False).stderr
    assert d.ask("g1", "/api/v1/incidents?since=soon")[0] == 400


def test_commands_use_another_node_while_the_first_is_down(d, tmp_path):
    def run(urls, *args):
        return subprocess.run([d.program("tocsinctl"), *args], env={"HOME": str(tmp_path), "TOCSIN_GLOBAL_URL": urls}, capture_output=True,
                              text=True, timeout=120, check=False)

    def assert_switches(urls, *args):
        done = run(urls, *args)
        assert done.returncode == 0 and f"so the command uses {d.url('g2')}\n" in done.stderr, done.stderr

    first, both = d.url("g1"), ", ".join(d.global_url(name, credentials=True) for name in d.globals)
    assert run(first, "login", "--user=demo", "--password-file", d.path("password")).returncode == 0
    assert run(both.replace("demo@", "a,b@"), "teams").stderr.count("authentication failed") == 1
    d.fire("fra1", "Paged", team="web", severity="page")
    wait_for("the page", 90, lambda: "was paged at" in run(both, "explain", "Paged").stdout, every=0.3)
    wait_for("the incident at g2", 60, lambda: "Paged" in [i["title"] for i in d.incidents("g2")])
    answer = "whether anyone was paged because global node g1 could not" if d.duty_holder("fra1") == "g1" else "was paged at"
    d.processes["g1"].send_signal(signal.SIGSTOP)
    try:
        assert_switches(both, "teams")
    finally:
        d.kill("g1")
    text = run(both, "explain", "Paged").stdout
    assert answer in text and "not due yet" not in text, text
    for urls in both, first:
        for command in ("incidents list", "oncall", "report", "silence query --all-sites", "explain Slow",
                        "maintenance add a=b -d 1h -c Test"):
            assert_switches(urls, *command.split())
    assert run(both, "teams", "--global.url", first).returncode == 1
    d.kill("g2")
    assert str(d.port("g1/web")) in run(both, "teams").stderr
