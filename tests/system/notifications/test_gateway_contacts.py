"""check-config warns about contacts and rosters with which a gateway's pages or replies would be lost."""
import json
import os
import subprocess

import pytest

SMS = {"name": "sms", "request_configs": [{"url": "http://127.0.0.1:9/", "body": "{{ .SMS.To }} {{ .SMS.Text }}", "sms": {
    "to": "{{ .User.mobile }}", "code_prefix": "G", "callback_secret": "0123456789abcdef"}}]}
DESK = {"name": "desk", "webhook_configs": [{"url": "http://127.0.0.1:9/"}]}
ROSTER = {"sites": ["fra1"], "schedules": ["ops"], "users": ["ann"], "contacts": ["mobile"]}


def check(folder, mobile="+44 7700 900123", rule="desk", rosters=(ROSTER,), recipient=None, step_receiver=SMS):
    files = {"global.yml": {
        "receivers": [SMS, DESK], "rosters": rosters,
        "users": [{"name": "ann", "contacts": {"mobile": mobile, "email": "ann@example.org"}, "notify": [{"receiver": rule}]}],
        "schedules": [{"name": "ops", "time_zone": "UTC", "layers": [{"users": ["ann"]}]}],
        "teams": [{"name": "root", "escalation_policy": "all"}],
        "escalation_policies": [{"name": "all", "steps": [{"notify": [{"schedule": "ops"}]}]}]}}
    if recipient:
        files["federation.yml"] = {
            "version": 1, "site": "fra1", "receivers": [step_receiver, DESK],
            "uplink": {"trust_domain": "example.org", "tls": {"cert_file": "c", "key_file": "k", "ca_file": "a"},
                       "globals": [{"name": "g1", "url": "https://127.0.0.1:9"}]},
            "standby": {"steps": [{"notify": [recipient | {"receiver": "sms"}, {"receiver": "desk"}]}]}}
    for name, content in files.items():
        (folder / name).write_text(json.dumps(content, indent=1))
    return subprocess.run([os.environ["TOCSINCTL"], "check-config", "--strict", *files], cwd=folder, capture_output=True, text=True,
                          check=False)


@pytest.mark.parametrize("use", [{"rule": "sms"}, {"recipient": {"schedule": "ops"}}, {"recipient": {"roster_user": "ann"}}])
@pytest.mark.parametrize(("mobile", "status", "finding"), [
    ("07700 900123", 1, "has no country code"), ("+44 07700 900123", 1, "has a 0 after"), ("447700900123", 0, "does not start with +")])
def test_a_number_that_replies_may_not_match(tmp_path, use, mobile, status, finding):
    result = check(tmp_path, mobile, **use)
    assert result.returncode == status and f'user ann: mobile "{mobile}" {finding}' in result.stdout, result.stdout


@pytest.mark.parametrize("recipient", [{"schedule": "ops"}, {"roster_user": "ann"}])
def test_a_roster_without_the_key_of_its_step(tmp_path, recipient):
    only_email = ROSTER | {"contacts": ["email"]}
    result = check(tmp_path, rosters=[only_email, ROSTER | {"sites": ["ams1"]}], recipient=recipient)
    assert result.returncode == 1 and 'receiver "sms" needs the contact "mobile"' in result.stdout, result.stdout
    result = check(tmp_path, rosters=[only_email, ROSTER], recipient=recipient)
    assert result.returncode == 0 and "mobile" not in result.stdout, result.stdout
    assert check(tmp_path, rosters=[only_email], recipient=recipient, step_receiver=DESK | SMS).returncode == 0


def test_an_invalid_receiver_is_only_an_error(tmp_path):
    broken = {"name": "sms", "request_configs": [{"sms": 1}, 2], "twilio_configs": [None], "email_configs": [{}]}
    result = check(tmp_path, recipient={"schedule": "ops"}, step_receiver=broken)
    assert result.returncode == 1 and "failed to validate 1 file(s)" in result.stderr
