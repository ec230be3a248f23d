"""Revoked certificates, reloads that would remove authentication, and senders without a password, with the real daemons."""
from __future__ import annotations

import contextlib
import hashlib
import http.client
import json
import os
import re
import signal
import ssl
import subprocess
import textwrap
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from cluster import HOST, PASSWORD, USER, Cluster, free_port_base, request, wait_for
from passwords import bcrypt

from edge import GOOD

ROOT = Path(__file__).resolve().parents[3]
SITE, EDGE = "fra1", "fra1/e1"
LOGIN = f"{USER}:{PASSWORD}"
HEADERS = "http_server_config: {headers: {X-Frame-Options: deny}}\n"
GLOBAL_YML = """\
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@"}]}]
teams: [{name: root, escalation_policy: default, roles: {primary: pager}}]
escalation_policies: [{name: default, steps: [{notify: [{role: primary}], delay: 1h}]}]
"""


@pytest.fixture(name="cluster")
def make_cluster(tmp_path: Path) -> Iterator[Cluster]:
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {SITE: ["e1"]}, ["g1"])
    cluster.edge_user = LOGIN
    cluster.make_pki()
    cluster.write_configs(GLOBAL_YML, GOOD)
    try:
        yield cluster
    finally:
        cluster.stop()


def connect(cluster: Cluster, node: str, certificate: str | None) -> http.client.HTTPSConnection:
    context = ssl.create_default_context(cafile=cluster.path("pki/ca.pem"))
    if certificate:
        context.load_cert_chain(cluster.path(f"{certificate}.pem"), cluster.path(f"{certificate}.key"))
    return http.client.HTTPSConnection(HOST, cluster.port(node if node == EDGE else "g1/web"), timeout=30, context=context)


def is_admitted(connection: http.client.HTTPSConnection) -> bool:
    """Uses the open connection if there is one. After a failure, the next call opens a new one.

    Each call has its own thread, because Python 3.13 leaves a failed write in the thread's OpenSSL error queue, and then reports it for
    another connection."""
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(request_succeeds, connection).result()


def request_succeeds(connection: http.client.HTTPSConnection) -> bool:
    try:
        connection.request("GET", "/api/v2/silences")
        answer = connection.getresponse()
        answer.read()
        return answer.status == 200
    except (OSError, http.client.HTTPException):
        connection.close()
        return False


def start_with_certificates(cluster: Cluster, settings: str) -> None:
    cluster.write("web.yml", f"tls_server_config: {{cert_file: pki/global.g1.pem, key_file: pki/global.g1.key, {settings}}}\n")
    cluster.start_global("g1")
    cluster.start_edge(SITE, "e1")
    for node in ("g1", EDGE):
        with contextlib.closing(connect(cluster, node, "pki/user.ann")) as ann:
            wait_for(f"{node} to admit ann", 30, lambda: is_admitted(ann))


def test_a_revoked_certificate_is_rejected_at_both_tiers(cluster: Cluster) -> None:
    cluster.tocsinctl("pki", "init", "--dir", cluster.path("other"), "--trust-domain", "example.org")
    for directory, user in (("pki", "ann"), ("pki", "eve"), ("other", "bob")):
        cluster.tocsinctl("pki", "issue", "user", user, "--dir", cluster.path(directory))
    cluster.write("clients.pem", "".join(Path(cluster.path(name, "ca.pem")).read_text() for name in ("pki", "other")))
    settings = "client_ca_file: clients.pem, client_auth_type: RequireAndVerifyClientCert"
    start_with_certificates(cluster, settings)
    eves = [connect(cluster, node, "pki/user.eve") for node in ("g1", EDGE)]
    assert all(is_admitted(eve) for eve in eves)

    os.rename(cluster.path("clients.pem"), cluster.path("away.pem"))  # a failing certificate reload must not delay the revocation
    cluster.tocsinctl("pki", "revoke", "user/eve", "--dir", cluster.path("pki"))
    for eve in eves:
        wait_for("the open connection to be closed", 60, lambda e=eve: not is_admitted(e))
        assert not is_admitted(eve)
    assert is_admitted(connect(cluster, EDGE, "other/user.bob"))  # this CA has no revocation list

    cluster.stop()
    os.rename(cluster.path("away.pem"), cluster.path("clients.pem"))
    start_with_certificates(cluster, settings)
    assert not any(is_admitted(eve) for eve in eves)


def test_stricter_client_settings_apply_to_open_connections(cluster: Cluster) -> None:
    for user in ("ann", "eve"):
        cluster.tocsinctl("pki", "issue", "user", user, "--dir", cluster.path("pki"))
    start_with_certificates(cluster, "client_ca_file: pki/ca.pem, client_auth_type: VerifyClientCertIfGiven")
    ann, eve, anonymous = (connect(cluster, EDGE, name) for name in ("pki/user.ann", "pki/user.eve", None))
    assert is_admitted(ann) and is_admitted(eve) and is_admitted(anonymous)
    domain = re.search(r"trust_domain: (\S+)", cluster.federation_yml(SITE, "e1"))[1]
    stricter = f"RequireAndVerifyClientCert, client_allowed_sans: ['spiffe://{domain}/user/ann']"
    cluster.write("web.yml", Path(cluster.path("web.yml")).read_text().replace("VerifyClientCertIfGiven", stricter))
    cluster.processes[EDGE].send_signal(signal.SIGHUP)
    wait_for("eve to be rejected", 30, lambda: not is_admitted(eve))
    assert is_admitted(ann) and not is_admitted(anonymous)


def edge_alerts(cluster: Cluster) -> dict[str, str]:
    status, alerts = request(cluster.url(EDGE) + "/api/v2/alerts", user=LOGIN)
    assert status == 200
    return {a["labels"]["alertname"]: a["annotations"].get("summary", "") for a in alerts}


def reload_web_file(cluster: Cluster, text: str) -> None:
    cluster.write("web.yml", text)
    for process in cluster.processes.values():
        process.send_signal(signal.SIGHUP)


def test_removing_the_last_user_raises_an_alarm_and_opens_nothing(cluster: Cluster) -> None:
    def alarms() -> list[bool]:
        return ["TocsinWebConfigRejected" in edge_alerts(cluster),
                any("TocsinWebConfigRejected" in i["title"] and i["state"] != "resolved" for i in cluster.incidents("g1"))]

    good = Path(cluster.path("web.yml")).read_text() + HEADERS
    cluster.write("web.yml", good)
    cluster.start_all()
    reload_web_file(cluster, good.replace(f"  {USER}:", f"#  {USER}:"))
    wait_for("both alarms", 30, lambda: all(alarms()))
    assert request(cluster.url(EDGE) + "/api/v2/alerts")[0] == 401
    assert "would disable authentication" in Path(cluster.path("fra1-e1.log")).read_text()
    reload_web_file(cluster, good)
    wait_for("both alarms to resolve", 30, lambda: not any(alarms()))


def prometheus_example(cluster: Cluster, guide: str, containing: str = "") -> str:
    """Returns the guide's prometheus.yml that contains this text, with the edge and the secret files of this cluster."""
    blocks = re.findall(r"```yaml\n( *# prometheus.yml\n.*?)```", (ROOT / "docs/operate" / guide).read_text(), re.DOTALL)
    (text,) = (block for block in blocks if containing in block)
    text = re.sub(r"e[12]\.fra1\.example\.org:9093", json.dumps(cluster.address(EDGE)), textwrap.dedent(text))
    text = re.sub(r"rule_files:\n(  - .*\n)+", "", text)  # The test has its own rules.
    return re.sub(r"/etc/prometheus/tocsin[\w-]*\.(\w+)", lambda found: cluster.path(found[1]), text)


def test_prometheus_without_a_password_raises_an_alarm_until_it_follows_the_guide(cluster: Cluster) -> None:
    fetched = os.path.abspath(os.environ["FETCHED"])
    os.makedirs(fetched, exist_ok=True)
    subprocess.run(["bash", "-ec", '. deploy/lib/packages.sh; fetch_prometheus "$1"', "fetch", fetched], check=True, cwd=ROOT)
    anonymous = prometheus_example(cluster, "setup.md")
    with_password = prometheus_example(cluster, "authentication.md", "basic_auth:")
    with_token = prometheus_example(cluster, "authentication.md", "authorization:")
    rules = "global: {evaluation_interval: 1s}\nrule_files: [rules.yml]\n"
    hashed = bcrypt("sesame")
    cluster.write("web.yml", Path(cluster.path("web.yml")).read_text() + f"  prometheus: {hashed}\n")
    cluster.write("password", "sesame\n")
    cluster.write("rules.yml", "groups: [{name: test, rules: [{alert: Drill, expr: vector(1)}]}]\n")
    cluster.write("prometheus.yml", rules + anonymous)
    cluster.start_edge(SITE, "e1")
    cluster.wait_ready(EDGE)
    cluster.start("prometheus", [os.path.join(fetched, "prometheus/usr/bin/prometheus"), "--config.file=prometheus.yml",
                                 "--storage.tsdb.path=tsdb", f"--web.listen-address={cluster.address('prometheus')}",
                                 "--rules.alert.resend-delay=1s"])

    summary = wait_for("the alarm", 90, lambda: edge_alerts(cluster).get("TocsinAlertsRejected"))
    assert f"Alerts from {HOST} are being lost because they are rejected with HTTP 401" in summary
    log = Path(cluster.path("fra1-e1.log")).read_text()
    assert re.search(r'msg="rejected a request to post alerts" remote=\S+ user_agent=Prometheus/\S+ status=401', log)
    cluster.write("prometheus.yml", rules + with_password)
    cluster.processes["prometheus"].send_signal(signal.SIGHUP)
    wait_for("the alert to arrive and the alarm to resolve", 90, lambda: list(edge_alerts(cluster)) == ["Drill"])

    token = "tocsin_t_" + "7" * 43
    entry = {"name": "prometheus", "hash": "sha256:" + hashlib.sha256(token.encode()).hexdigest(), "purpose": "alerts", "expires": "never"}
    cluster.write("web.yml", Path(cluster.path("web.yml")).read_text() + f"access: {json.dumps({'tokens': [entry]})}\n")
    cluster.write("token", token + "\n")
    cluster.write("rules.yml", "groups: [{name: test, rules: [{alert: WithToken, expr: vector(1)}]}]\n")
    cluster.write("prometheus.yml", rules + with_token)
    cluster.processes[EDGE].send_signal(signal.SIGHUP)
    cluster.processes["prometheus"].send_signal(signal.SIGHUP)
    wait_for("the alert that is sent with the token", 90, lambda: "WithToken" in edge_alerts(cluster))
