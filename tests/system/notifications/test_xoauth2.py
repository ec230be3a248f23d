"""Sends mail with XOAUTH2 through Debian's Dovecot submission service, which checks each token with a local identity provider.

Dovecot has fixed paths, so it runs in a mount namespace in which the unpacked packages are overlaid on /usr. Nothing is installed.
"""
import http.server
import json
import os
import queue
import secrets
import signal
import socket
import subprocess
import tempfile
import threading
import time
import urllib.parse
from pathlib import Path

import pytest
from aiosmtpd.controller import Controller
from cluster import free_port_base, wait_for
from smtp_server import make_certificate

from edge import Edge

ROOT = Path(__file__).resolve().parents[3]
PACKAGES = ("dovecot-core", "dovecot-submissiond", "libsodium23", "liblua5.4-0", "libunwind8", "libwrap0")
USER = "alerts@example.org"
DOVECOT_CONF = """\
protocols = submission
listen = 127.0.0.1
hostname = mail.example.org
base_dir = {folder}/run
state_dir = {folder}/state
log_path = {folder}/log
default_internal_user = daemon
default_internal_group = daemon
default_login_user = bin
ssl = required
ssl_cert = <{cert}
ssl_key = <{key}
auth_mechanisms = xoauth2
auth_failure_delay = 0
mail_location = maildir:{folder}/mail
submission_relay_host = 127.0.0.1
submission_relay_port = {relay}
passdb {{
  driver = oauth2
  args = {folder}/oauth2.conf
}}
userdb {{
  driver = static
  args = uid=nobody gid=nogroup home={folder}/mail
}}
service submission-login {{
  chroot =
  inet_listener submission {{
    port = {port}
  }}
}}
service anvil {{
  unix_listener anvil-auth-penalty {{
    mode = 0
  }}
}}
"""


class Provider(http.server.ThreadingHTTPServer):
    """Issues tokens as long as Microsoft's, and answers Dovecot's introspection requests (RFC 7662)."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), ProviderRequest)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.lifetime_s, self.owner, self.expiry, self.checks = 3600, USER, {}, []


class ProviderRequest(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        p = self.server
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        if self.path == "/token":
            token = secrets.token_hex(900)
            p.expiry[token] = time.monotonic() + p.lifetime_s
            answer = {"access_token": token, "token_type": "Bearer", "expires_in": p.lifetime_s}
        else:
            p.checks.append(time.monotonic() < p.expiry.get(form["token"], 0))
            answer = {"active": p.checks[-1], "username": p.owner}
        body = json.dumps(answer).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@pytest.fixture(scope="session")
def layers():
    if subprocess.run(["unshare", "--mount", "true"], check=False).returncode != 0:
        pytest.skip("mount namespaces need root")
    folder = os.path.abspath(os.environ["FETCHED"])
    for name in PACKAGES:
        subprocess.run(["bash", "-ec", '. deploy/lib/packages.sh; fetch_package "$1" "$2"', "fetch", name, folder], check=True, cwd=ROOT)
    if not os.path.exists(f"{folder}/dovecot-core/usr/share/dovecot/dovecot-sql.conf.ext"):
        pytest.skip("the configuration is written for Dovecot 2.3, which Debian 12 has")
    return [f"{folder}/{name}/usr" for name in PACKAGES]


@pytest.fixture
def provider():
    with Provider() as p:
        threading.Thread(target=p.serve_forever, daemon=True).start()
        yield p
        p.shutdown()


@pytest.fixture
def relay(layers):
    """The mail server behind Dovecot. It defers the first mail for later@example.org."""
    class Handler:
        mails, deferred, port = queue.Queue(), False, free_port_base(2)

        async def handle_RCPT(self, _server, _session, envelope, address, _options):
            if address.startswith("later@") and not self.deferred:
                self.deferred = True
                return "451 greylisted"
            envelope.rcpt_tos.append(address)
            return "250 OK"

        async def handle_DATA(self, _server, _session, envelope):
            self.mails.put(envelope)
            return "250 accepted"

    controller = Controller(Handler(), hostname="127.0.0.1", port=Handler.port, ready_timeout=60)
    controller.start()
    yield controller.handler
    controller.stop()


@pytest.fixture
def dovecot(layers, provider, relay, tmp_path):
    """Yields the address of the submission service."""
    port, (cert, key) = relay.port + 1, make_certificate(str(tmp_path))

    def listens():
        with socket.socket() as s:
            return s.connect_ex(("127.0.0.1", port)) == 0

    with tempfile.TemporaryDirectory(dir="/tmp") as folder:  # Dovecot's users cannot enter tmp_path.
        os.chmod(folder, 0o1777)
        Path(folder, "dovecot.conf").write_text(DOVECOT_CONF.format(folder=folder, cert=cert, key=key, relay=relay.port, port=port))
        Path(folder, "oauth2.conf").write_text(f"introspection_mode = post\nintrospection_url = {provider.url}/introspect\n"
                                               "username_attribute = username\nactive_attribute = active\nactive_value = true\n")
        script = 'mount -t overlay overlay -o "ro,lowerdir=$1" /usr; exec /usr/sbin/dovecot -F -c "$2"'
        process = subprocess.Popen(["unshare", "--mount", "sh", "-ec", script, "sh", ":".join([*layers, "/usr"]), f"{folder}/dovecot.conf"],
                                   start_new_session=True)
        try:
            wait_for("Dovecot", 60, lambda: process.poll() is not None or listens())
            assert process.poll() is None
            yield f"127.0.0.1:{port}"
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            print(*(log.read_text() for log in Path(folder).glob("log")))


@pytest.fixture
def edge(dovecot, provider, tmp_path):
    (tmp_path / "secret").write_text("s3cret\n")
    oauth2 = {"client_id": "tocsin", "client_secret_file": "secret", "token_url": f"{provider.url}/token", "claims": {"sub": [USER]}}
    (tmp_path / "am.yml").write_text(json.dumps({
        "global": {"smtp_smarthost": dovecot, "smtp_from": USER, "smtp_auth_username": USER, "smtp_auth_oauth2": oauth2,
                   "smtp_tls_config": {"ca_file": str(tmp_path / "smtp.pem")}},
        "route": {"receiver": "team", "group_wait": "0s", "group_by": ["alertname"]},
        "receivers": [{"name": "team", "email_configs": [{"to": "{{ .CommonLabels.to }}"}]}]}))
    e = Edge(tmp_path).ready()
    yield e
    e.end(signal.SIGKILL)


def fire(edge, name, to="team@example.org"):
    assert edge.ask("POST", "/api/v2/alerts", json.dumps([{"labels": {"alertname": name, "to": to}}]))[0] == 200


def deliver(edge, relay, name):
    fire(edge, name)
    assert name.encode() in relay.mails.get(timeout=60).content


def test_mail_is_delivered_after_the_token_has_expired(edge, provider, relay):
    provider.lifetime_s = 3
    deliver(edge, relay, "First")
    expired = set(provider.expiry)
    provider.lifetime_s = 3600
    wait_for("the token to expire", 60, lambda: time.monotonic() > max(provider.expiry.values()))
    provider.checks.clear()
    deliver(edge, relay, "Second")
    deliver(edge, relay, "Third")
    assert len(provider.expiry.keys() - expired) == 1 and provider.checks == [True, True]


def test_a_revoked_token_is_replaced_without_a_failed_attempt(edge, provider, relay):
    deliver(edge, relay, "First")
    provider.expiry.clear()
    deliver(edge, relay, "Second")
    assert provider.checks == [True, False, True]
    assert all(line.endswith(" 0") for line in edge.ask("GET", "/metrics")[1].splitlines()
               if line.startswith("alertmanager_notification_requests_failed_total"))


def test_a_token_for_another_mailbox_is_reported(edge, provider, relay):
    provider.owner = "other@example.org"
    fire(edge, "First")
    edge.wait_log("the SMTP server responded with code 535")
    assert relay.mails.empty() and not any(token in edge.log for token in list(provider.expiry))


def test_a_deferred_recipient_is_retried_with_the_token_after_a_reload(edge, relay):
    fire(edge, "First", "team@example.org, later@example.org")
    assert relay.mails.get(timeout=60).rcpt_tos == ["team@example.org"]
    edge.wait_log("deferred the email for some recipients")
    assert edge.ask("POST", "/-/reload")[0] == 200
    assert relay.mails.get(timeout=60).rcpt_tos == ["later@example.org"]
