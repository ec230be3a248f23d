"""How tocsinctl checks and compares the settings for buttons."""
import json
import os
import subprocess

import pytest
from button_world import SECRET, configuration

URL = "http://127.0.0.1:1"
SLACK = {"slack_configs": [{"api_url": URL, "buttons": True}]}


def tocsinctl(*args):
    result = subprocess.run([os.environ["TOCSINCTL"], *args], capture_output=True, text=True, check=False)
    return result.returncode, result.stdout + result.stderr


def written(path, config):
    path.write_text(json.dumps(config).replace("@RECEIVER@", URL))
    return path


@pytest.mark.parametrize("receiver, buttons, status, text", [
    (SLACK, {}, 0, "sends no buttons unless global.yml sets buttons.slack"),
    (SLACK, {"slack": {"signing_secrets": [SECRET], "contact": "id"}}, 0, 'the contact "id" is not set'),
    (SLACK, {"slack": {"api_url": URL}}, 1, "set app_token for Socket Mode, or signing_secrets"),
    (SLACK, {"slack": {"api_url": URL, "app_token": "xoxb-1"}}, 1, "starts with xapp-"),
    (SLACK, {"slack": {"api_url": URL, "app_token": "xapp-1", "contact": "id"}}, 0, 'the contact "id" is not set'),
    (SLACK, {"telegram": {"webhook_secrets": [""]}}, 1, "at least 16 characters"),
    ({"ntfy_configs": [{"url": URL + "/topic", "topic": "t"}]}, {}, 1, "must not have a path"),
    ({"ntfy_configs": [{"url": URL, "topic": "a/b"}]}, {}, 1, "1 to 64 letters"),
    ({"pushover_configs": [{"token": "{{ .User.app }}", "user_key": "u", "read_receipts": True}]}, {}, 1, "not a template")])
def test_check_config(tmp_path, receiver, buttons, status, text):
    code, output = tocsinctl("check-config", written(tmp_path / "global.yml", configuration({"ann": receiver}, buttons=buttons)))
    assert code == status and text in output, output


def test_a_team_file_cannot_add_a_signing_secret(tmp_path):
    team = {"team": "t", "buttons": {"slack": {"signing_secrets": [SECRET]}}}
    code, output = tocsinctl("check-config", written(tmp_path / "team.yml", team))
    assert code == 1 and "field buttons not found" in output, output


def test_plan_reports_a_changed_secret_without_showing_it(tmp_path):
    old, new = (written(tmp_path / name, configuration({"ann": SLACK}, buttons={"slack": {"signing_secrets": [SECRET + name]}}))
                for name in ("old.yml", "new.yml"))
    _, output = tocsinctl("plan", old, new)
    assert "buttons" in output and SECRET not in output, output


def test_init_requires_a_topic(tmp_path):
    for url in (URL, URL + "/", URL + "/a/b"):
        code, output = tocsinctl("init", tmp_path / "s", "--ntfy", url)
        assert code == 1 and "invalid topic URL" in output
