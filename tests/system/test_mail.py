"""Mail of the real tocsin-edge to a real mail server (aiosmtpd): in the clear, by STARTTLS and by TLS from the first
byte, with AUTH."""
import email
import email.policy
import json
import queue
import signal
import ssl

import pytest

from edge import Edge
from smtp_server import make_certificate

USER, PASSWORD = "alerts", "a b:c\"d"


@pytest.fixture(scope="session")
def aiosmtpd():
    import aiosmtpd.controller
    import aiosmtpd.smtp
    return aiosmtpd


@pytest.fixture
def serve(aiosmtpd, tmp_path):
    """serve(kind, **options of aiosmtpd) -> (port, queue of envelopes)."""
    running = []
    cert, key = make_certificate(str(tmp_path))

    def authenticate(_server, _session, _envelope, mechanism, data):
        good = (data.login, data.password) == (USER.encode(), PASSWORD.encode())
        return aiosmtpd.smtp.AuthResult(success=good, handled=False, auth_data=mechanism)

    def go(kind, **options):
        told, seen = queue.Queue(), set()

        class Handler:
            async def handle_DATA(self, _server, session, envelope):
                told.put((session, envelope))
                return "250 taken"

            async def handle_RCPT(self, _server, _session, envelope, address, _options):
                if address.startswith("nobody@"):
                    return "550 no such user"
                if address.startswith("later@") and address not in seen:
                    seen.add(address)
                    return "451 greylisted"
                envelope.rcpt_tos.append(address)
                return "250 OK"

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(cert, key)
        if kind != "clear":
            options["ssl_context" if kind == "tls" else "tls_context"] = context

        class OnFreePort(aiosmtpd.controller.Controller):
            def _trigger_server(self):
                self.port = self.server.sockets[0].getsockname()[1]
                super()._trigger_server()

        c = OnFreePort(Handler(), hostname="127.0.0.1", port=0, authenticator=authenticate, **options)
        c.start()
        running.append(c)
        return c.port, told

    yield go
    for c in running:
        c.stop()


@pytest.fixture
def start(tmp_path):
    edges = []

    def go(port, **entry):
        entry = {"to": "team@example.org", "from": "alerts@example.org", "smarthost": f"127.0.0.1:{port}",
                 "hello": "edge.example.org", "tls_config": {"ca_file": str(tmp_path / "smtp.pem")}, **entry}
        (tmp_path / "am.yml").write_text(json.dumps({
            "route": {"receiver": "team", "group_wait": "0s"}, "receivers": [{"name": "team", "email_configs": [entry]}]}, ensure_ascii=False))
        edge = Edge(tmp_path).ready()
        edges.append(edge)
        assert edge.ask("POST", "/api/v2/alerts", json.dumps([{"labels": {"alertname": "Disk"}, "annotations": {"a": ".\n..dot"}}]))[0] == 200
        return edge

    yield go
    for edge in edges:
        edge.end(signal.SIGKILL)


@pytest.mark.parametrize("kind", ["clear", "starttls", "tls"])
def test_a_mail_arrives(serve, start, kind):
    port, told = serve(kind)
    start(port, require_tls=kind == "starttls", force_implicit_tls=kind == "tls", text="a\n.\n..b\nGrüße 🔔")
    session, envelope = told.get(timeout=60)
    assert (envelope.mail_from, envelope.rcpt_tos, session.host_name) == ("alerts@example.org", ["team@example.org"], "edge.example.org")
    assert (session.ssl is not None) == (kind == "starttls")  # which is all that it tells
    m = email.message_from_bytes(envelope.content, policy=email.policy.default)
    text, html = m.iter_parts()
    assert text.get_content().replace("\r\n", "\n").rstrip("\n") == "a\n.\n..b\nGrüße 🔔"
    assert "Disk" in html.get_content()


@pytest.mark.parametrize("kind,excluded,mechanism", [("starttls", [], "LOGIN"), ("starttls", ["LOGIN"], "PLAIN"), ("tls", ["PLAIN"], "LOGIN")])
def test_auth_is_by_what_the_server_offers(serve, start, kind, excluded, mechanism):
    options = {"auth_exclude_mechanism": excluded, "auth_required": True, "auth_require_tls": kind != "tls"}
    port, told = serve(kind, **options)
    start(port, require_tls=kind == "starttls", force_implicit_tls=kind == "tls", auth_username=USER, auth_password=PASSWORD)
    assert told.get(timeout=60)[0].auth_data == mechanism


def test_refusals_are_told_by_code_and_words(serve, start):
    port, told = serve("starttls", auth_required=True)
    edge = start(port, auth_username=USER, auth_password="wrong")
    edge.wait_log("the SMTP server responded with code 535")
    assert told.empty() and "wrong" not in edge.log


def test_a_refused_recipient_fails_nobody_elses_mail(serve, start):
    port, told = serve("starttls")
    edge = start(port, to="nobody@example.org, team@example.org, later@example.org")
    first, second = told.get(timeout=60)[1], told.get(timeout=60)[1]
    assert (first.rcpt_tos, second.rcpt_tos) == (["team@example.org"], ["later@example.org"])
    assert first.content == second.content
    edge.wait_log("nobody@example.org: 550 no such user")
    assert edge.metric("tocsin_notifications_partly_refused_total") == 1
    assert told.empty()


def test_a_mail_for_nobody_is_given_up(serve, start):
    port, told = serve("starttls")
    edge = start(port, to="nobody@example.org")
    edge.wait_log("notify retry canceled due to unrecoverable error")
    edge.wait_log("the SMTP server responded with code 550: no such user")
    assert told.empty()


def test_nothing_is_sent_in_the_clear_when_tls_is_required(serve, start):
    port, told = serve("clear")
    edge = start(port, auth_username=USER, auth_password=PASSWORD)
    edge.wait_log("TLS is required, but the server does not offer STARTTLS")
    assert told.empty()


def test_a_certificate_of_somebody_else_is_refused(serve, start):
    port, told = serve("starttls")
    edge = start(port, tls_config={"server_name": "mail.example.org"})
    edge.wait_log("cannot verify the server's certificate: ")
    assert told.empty()
