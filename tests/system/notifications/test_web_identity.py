"""SNS with a web identity and a private CA. One HTTPS server on loopback is both STS and SNS."""
import http.server
import json
import os
import re
import ssl
import threading
import urllib.parse
from pathlib import Path

import pytest
from cluster import Cluster, free_port_base, wait_for
from services.sns import REGION, ROLE, TOPIC, check_signature
from smtp_server import make_certificate

POD_ROLE, TOKEN = "arn:aws:iam::123456789012:role/pod", "header.first.signature"


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        status, text = self.server.answer(self.headers, self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())


def error(status, code, message):
    return status, f"<ErrorResponse><Error><Code>{code}</Code><Message>{message}</Message></Error></ErrorResponse>"


class Aws(http.server.HTTPServer):
    """`roles` has the role of each access key that is still valid, and `published` has the role and text of each message."""

    def __init__(self, certificate):
        super().__init__(("127.0.0.1", 0), Handler)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*certificate)
        self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.token, self.keys, self.roles, self.published = TOKEN, {}, {}, []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def answer(self, headers, body):
        form = dict(urllib.parse.parse_qsl(body.decode()))
        if form["Action"] == "AssumeRoleWithWebIdentity":
            assert "Authorization" not in headers and (form["RoleArn"], form["RoleSessionName"]) == (POD_ROLE, "pod-0")
            if form["WebIdentityToken"] != self.token:
                return error(400, "ExpiredTokenException", f"Token {form['WebIdentityToken']} expired")
            return self.issue(form)
        role = self.roles.get(check_signature("sns" if form["Action"] == "Publish" else "sts", "POST", "/", headers, body, self.keys))
        if role is None:
            return error(403, "ExpiredToken", "The security token has expired")
        if form["Action"] == "AssumeRole":
            assert role == POD_ROLE
            return self.issue(form)
        self.published.append((role, form["Message"]))
        return 200, "<PublishResponse/>"

    def issue(self, form):
        assert 900 <= int(form["DurationSeconds"]) <= 3600, "A chained session lasts at most an hour."
        key = f"ASIA{len(self.keys)}"
        self.keys[key], self.roles[key] = (f"secret/{key}", f"session+{key}"), form["RoleArn"]
        return 200, (f"<Credentials><SessionToken>session+{key}</SessionToken><SecretAccessKey>secret/{key}</SecretAccessKey>"
                     f"<AccessKeyId>{key}</AccessKeyId></Credentials>")


class World(Cluster):
    def configure(self, **sigv4):
        def receivers(message):
            return [{"name": "sns", "sns_configs": [{"topic_arn": TOPIC, "sigv4": sigv4, "message": message}]}]
        self.make_pki()
        self.write_configs(json.dumps({"receivers": receivers("page {{ .CommonLabels.alertname }}"),
                                       "teams": [{"name": "root", "escalation_policy": "root"}],
                                       "escalation_policies": [{"name": "root", "steps": [{"notify": [{"receiver": "sns"}]}]}]}),
                           json.dumps({"receivers": receivers("edge {{ .CommonLabels.alertname }}"),
                                       "route": {"receiver": "sns", "group_by": ["alertname"], "group_wait": "0s"}}))

    def fire(self, name):
        assert self.post_alerts("fra1", "e1", [{"labels": {"alertname": name, "severity": "critical"}}]) == 200

    def wait_published(self, role, name):
        wait_for(name, 120, lambda: {(role, f"page {name}"), (role, f"edge {name}")} <= set(self.aws.published))

    def logs(self):
        return [Path(self.path(name + ".log")).read_text() for name in ("g1", "fra1-e1")]


@pytest.fixture
def w(tmp_path):
    world = World(tmp_path, os.environ["PROGRAMS"], free_port_base(8), {"fra1": ["e1"]}, ["g1"])
    world.global_mesh, world.federation_extra = False, "duty: {lease: 30s, heartbeat: 1s}\n"
    world.write("token", TOKEN)
    certificate = make_certificate(tmp_path)
    with Aws(certificate) as world.aws:
        world.environment = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")} | {
            "HOME": str(tmp_path), "AWS_ENDPOINT_URL": f"https://127.0.0.1:{world.aws.server_port}", "AWS_CA_BUNDLE": certificate[0],
            "AWS_REGION": REGION, "AWS_ROLE_ARN": POD_ROLE, "AWS_ROLE_SESSION_NAME": "pod-0",
            "AWS_WEB_IDENTITY_TOKEN_FILE": world.path("token")}
        yield world
        world.stop()
        world.aws.shutdown()


@pytest.mark.parametrize("sigv4", [{}, {"role_arn": ROLE}], ids=["direct", "chained"])
def test_both_tiers_publish_and_follow_a_rotated_token(w, sigv4):
    role = sigv4.get("role_arn", POD_ROLE)
    w.configure(**sigv4)
    w.start_all()
    w.fire("First")
    w.wait_published(role, "First")

    w.aws.token, w.aws.roles = "header.second.signature", {}
    w.fire("Second")
    wait_for("the rejected token", 120, lambda: "Token <secret> expired" in "".join(w.logs()))
    w.write("token.new", w.aws.token)
    os.replace(w.path("token.new"), w.path("token"))
    w.wait_published(role, "Second")
    assert not re.search(f"{TOKEN}|no usable credentials", "".join(w.logs()))


def test_the_command_line_sends_without_printing_the_token(w):
    w.configure()
    command = ("receivers", "test", "sns", "--config.file", w.path("alertmanager.yml"), "--send")
    assert "WebIdentityToken=<secret>" in w.tocsinctl(*command).stdout
    del w.environment["AWS_CA_BUNDLE"]
    assert "certificate" in w.tocsinctl(*command, check=False).stdout
    assert len(w.aws.published) == 1


@pytest.mark.parametrize(("unset", "reason"), [("AWS_WEB_IDENTITY_TOKEN_FILE", "EKS Pod Identity"), ("AWS_ROLE_ARN", "AWS_ROLE_ARN")])
def test_missing_credentials_are_logged_at_startup(w, unset, reason):
    del w.environment[unset]
    w.configure()
    w.start_all()
    wait_for("the warnings", 120, lambda: all(re.search(f"level=warn.*no usable credentials.*{reason}", log) for log in w.logs()))
