"""tocsinctl receivers test: what is shown, what is sent, and what stays a secret."""

import http.server
import json
import os
import queue
import re
import subprocess
import threading
from urllib.parse import parse_qs

import pytest

TOCSINCTL = os.environ["TOCSINCTL"]


@pytest.fixture
def service():
    told, answers = queue.Queue(), queue.Queue()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"])).decode()
            told.put((self.path, self.headers, body))
            self.send_response(answers.get(timeout=60))
            self.end_headers()

        def log_message(self, *_):
            pass

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    yield f"127.0.0.1:{server.server_address[1]}", told, answers
    server.shutdown()


def ctl(*args):
    return subprocess.run([TOCSINCTL, "receivers", "test", *args], capture_output=True, text=True, timeout=60)


def write(folder, entries):
    (folder / "hook").write_text("http://127.0.0.1:9/from-a-file\n")
    (folder / "am.yml").write_text(f"route: {{receiver: team}}\nreceivers: [{{name: team, webhook_configs: [{entries}]}}, {{name: none}}]\n")
    return f"--config.file={folder}/am.yml"


def test_a_request_is_shown_without_its_secrets(tmp_path):
    where = write(tmp_path, f"{{url: 'http://hooks/t0k3n', http_config: {{authorization: {{credentials: s3cr3t}}}}}}, {{url_file: '{tmp_path}/hook'}}, "
                            "{url: 'http://hooks/x', payload: {note: 't0k3n', name: '{{ .CommonLabels.service }}'}}")
    r = ctl("team", "service=checkout", "--annotation=summary=Hello", where)
    assert r.returncode == 0 and r.stderr == ""
    first, second, third = r.stdout.split("# webhook[")[1:]
    assert "POST http://hooks/<secret>\n" in first and "# uses authorization from http_config\n" in first
    assert '"service":"checkout"' in first and '"summary":"Hello"' in first
    assert "POST http://127.0.0.1:9/<secret>\n" in second
    assert '{"name":"checkout","note":"t0k3n"}' in third
    assert "s3cr3t" not in r.stdout and "from-a-file" not in r.stdout


def test_a_request_is_sent_when_asked_to(service, tmp_path):
    address, told, answers = service
    where = write(tmp_path, f"{{url: 'http://{address}/hook', http_config: {{authorization: {{credentials: s3cr3t}}}}}}")
    answers.put(200)
    r = ctl("team", "--send", "--resolved", where)
    path, headers, body = told.get(timeout=60)
    assert r.returncode == 0 and "=> sent\n" in r.stdout
    assert path == "/hook" and headers["Authorization"] == "Bearer s3cr3t" and '"status":"resolved"' in body
    answers.put(404)
    r = ctl("team", "--send", where)
    assert r.returncode == 1 and "=> not sent, permanent error: unexpected status code 404\n" in r.stdout
    answers.put(503)
    r = ctl("team", "--send", where)
    assert r.returncode == 1 and "=> not sent, temporary error: unexpected status code 503\n" in r.stdout


def test_a_user_is_paged_by_their_rules(tmp_path):
    (tmp_path / "global.yml").write_text("""
receivers:
  - {name: sms, twilio_configs: [{account_sid: AC1, secret: s3cr3t, from: "+1415", to: "{{ .User.phone }}"}]}
  - {name: gateway, request_configs: [{url: "http://g/", form: {to: "{{ .User.phone }}"}, secret: s3cr3t, secret_field: key}]}
users:
  - {name: ann, contacts: {phone: "+49 171"}, notify: [{receiver: sms}, {receiver: gateway, after: 3m}]}
  - {name: bob, notify: [{receiver: sms}]}
teams: [{name: root, escalation_policy: all, roles: {primary: ann}}]
escalation_policies: [{name: all, steps: [{notify: [{role: primary}]}]}]
""")
    where = f"--global.config={tmp_path}/global.yml"
    r = ctl("--user=ann", where)
    assert r.returncode == 0 and r.stderr == "", r
    sms, gateway = r.stdout.split("## user ann, receiver ")[1:]
    assert sms.startswith("sms\n") and "/Accounts/AC1/Messages.json\n" in sms and "To=%2B49171&From=" in sms
    assert gateway.startswith("gateway, after 180 s\n") and "to=%2B49+171&key=<secret>\n" in gateway
    assert "s3cr3t" not in r.stdout
    assert "Accounts" not in ctl("gateway", "--user=ann", where).stdout
    assert "to test with a user's details, add an option such as --user ann" in ctl("gateway", where).stderr
    r = ctl("--user=bob", "severity=critical", where)
    assert r.returncode == 1 and 'user bob has no contact named "phone"' in r.stdout
    assert 'user "eve" is not defined in the configuration' in ctl("--user=eve", where).stderr
    assert "specify a receiver to test, or use --user" in ctl(where).stderr


def test_a_page_has_the_link_and_the_clock_of_the_file(tmp_path):
    (tmp_path / "global.yml").write_text("""
web_url: https://oncall.example.org
time_zone: Europe/Berlin
receivers: [{name: push, webhook_configs: [{url: "http://p/", payload: '{{ .Incident.URL }} {{ .Incident.OpenedAt | date "MST" }}'}]}]
teams: [{name: root, escalation_policy: all}]
escalation_policies: [{name: all, steps: [{notify: [{receiver: push}]}]}]
""")
    where = f"--global.config={tmp_path}/global.yml"
    assert re.search(r"https://oncall.example.org CES?T", ctl("push", where).stdout)
    assert "http://here " in ctl("push", "--external.url=http://here", where).stdout


def test_a_receiver_of_the_federation_file(tmp_path):
    where = write(tmp_path, "{url: 'http://x/'}")
    (tmp_path / "federation.yml").write_text("""
version: 1
site: fra1
uplink: {trust_domain: example.org, tls: {cert_file: c, key_file: k, ca_file: a}, globals: [{name: g1, url: "https://g1:9195"}]}
receivers: [{name: sms, request_configs: [{url: "http://modem/", json: {text: "{{ .Incident.Title }}"}}]}]
standby: {steps: [{notify: [{receiver: sms}]}]}
""")
    r = ctl("sms", where, f"--federation.config={tmp_path}/federation.yml")
    assert r.returncode == 0 and '{"text":"ReceiverTest"}' in r.stdout, r
    assert '{"text":"ReplicaLag"}' in ctl("sms", *ALERT, where, f"--federation.config={tmp_path}/federation.yml").stdout
    assert 'receiver "sms" is not defined' in ctl("sms", where).stderr


def test_what_cannot_be_tested_is_said(tmp_path):
    where = write(tmp_path, "{url: 'http://x/{{ .Nothing }}'}, {url_file: '/nowhere/at/all'}")
    r = ctl("team", where)
    assert r.returncode == 1
    assert "=> cannot build the request: failed to template webhook URL: template: " in r.stdout
    assert "=> cannot build the request: could not read /nowhere/at/all: " in r.stdout
    assert 'receiver "crew" is not defined in the configuration' in ctl("crew", where).stderr
    assert "specify the file that defines the receiver" in ctl("team").stderr
    assert "am.yml:" in ctl("team", write(tmp_path, "{}")).stderr
    assert ctl("none", write(tmp_path, "{url: 'http://x'}")).returncode == 0


ALERT = ("alertname=ReplicaLag", "service=orders", "site=ams1", "severity=page", "instance=db7", "--annotation=description=It is behind")


def write_global(folder, address):
    (folder / "global.yml").write_text(f"""
receivers:
  - {{name: hook, webhook_configs: [{{url: "http://{address}/"}}]}}
  - name: sms
    twilio_configs:
      - {{api_url: "http://{address}/", account_sid: AC1, secret: s3cr3t, from: "+14155550100", to: "+14155550101",
          answer_url: "https://oncall.example.org/api/v1/twilio"}}
teams: [{{name: root, escalation_policy: all}}, {{name: shop, parent: root, owns: [service=orders], escalation_policy: all}}]
escalation_policies: [{{name: all, steps: [{{notify: [{{receiver: sms}}]}}]}}]
""")
    return f"--global.config={folder}/global.yml"


def test_the_preview_is_the_page_for_the_given_alert(tmp_path):
    where = write_global(tmp_path, "127.0.0.1:9")
    text = parse_qs(ctl("sms", *ALERT, where).stdout.split()[-1])["Body"][0]
    assert text.startswith("shop: ReplicaLag (orders) at ams1") and "test" not in text.lower()
    assert all(part in text for part in ("It is behind", "db7", "critical", "Reply 1"))
    assert '"generatorURL":"https://g.example.org/1"' in ctl("hook", *ALERT, "--generator-url=https://g.example.org/1", where).stdout


def send(service, *args):
    _, told, answers = service
    answers.put(200)
    ctl(*args, *ALERT, "--send")
    return told.get(timeout=60)[2]


def test_a_sent_page_is_marked_and_asks_for_no_reply(service, tmp_path):
    where = write_global(tmp_path, service[0])
    text = parse_qs(send(service, "sms", where))["Body"][0]
    assert text.startswith("shop: TEST: ReplicaLag (orders) at ams1") and "Reply 1" not in text
    assert json.loads(send(service, "hook", where))["tocsin"]["dedup_key"] == "0" * 32


def test_a_sent_test_cannot_resolve_the_real_alert_group(service, tmp_path):
    where = write(tmp_path, f"{{url: 'http://{service[0]}/'}}")
    firing, resolved = (json.loads(send(service, "team", where, *more)) for more in ([], ["--resolved"]))
    assert firing["groupKey"] == resolved["groupKey"] == '{}:{alertname="ReplicaLag", receiver_test="TEST"}'
    assert firing["groupLabels"] == {"alertname": "ReplicaLag", "receiver_test": "TEST"}
    assert firing["commonAnnotations"] == {"description": "TEST: It is behind"}
    assert firing["alerts"][0]["fingerprint"] not in ctl("team", *ALERT, where).stdout


def test_the_printed_default_templates_can_be_edited_and_loaded(tmp_path):
    def defaults(*args):
        return subprocess.run([TOCSINCTL, "template", "defaults", *args], capture_output=True, text=True, timeout=60, check=False)
    everything, phone, unknown = defaults().stdout, defaults("phone.tmpl").stdout, defaults("fax")
    assert 'define "sms.default.text"' in phone and phone in everything and phone != everything
    assert unknown.returncode == 1 and "phone.tmpl" in unknown.stderr
    where = write_global(tmp_path, "127.0.0.1:9")
    (tmp_path / "own.tmpl").write_text(everything.replace("to acknowledge", "to accept"))
    with (tmp_path / "global.yml").open("a") as file:
        file.write("templates: [own.tmpl]\n")
    r = ctl("sms", *ALERT, where)
    assert r.returncode == 0 and "Reply+1+to+accept" in r.stdout, r
