"""Single sign-on with Debian's nginx, configured from deploy/examples/nginx. Both tiers take the user name from the proxy."""
from __future__ import annotations

import http.client
import http.cookies
import http.server
import json
import os
import threading
from pathlib import Path
from urllib.parse import parse_qs, quote, urlparse

import browser
import nginx
import pytest
from cluster import HOST, PASSWORD, USER, Cluster, free_port_base, request, wait_for

from edge import GOOD, Edge

SITE = "fra1"
PROXY = "auth_proxy: {networks: [127.0.0.1], user_header: X-Forwarded-User, logout_url: /oauth2/sign_out}\n"
SILENCE = {"matchers": [{"name": "alertname", "value": "Disk", "isRegex": False}], "startsAt": "2020-01-01T00:00:00Z",
           "endsAt": "2090-01-01T00:00:00Z", "createdBy": "eve", "comment": "c"}
GLOBAL_YML = f"""\
receivers:
  - {{name: pager, webhook_configs: [{{url: "http://127.0.0.1:9/"}}]}}
teams:
  - {{name: root, escalation_policy: default, roles: {{primary: pager}}, members: [{USER}]}}
  - {{name: disks, parent: root, owns: ['team="disks"'], members: [ann]}}
escalation_policies:
  - {{name: default, steps: [{{notify: [{{role: primary}}], delay: 10m}}]}}
"""


class SignOn:
    """What nginx asks who somebody is, as oauth2-proxy answers: the session is a cookie with the name."""

    def __init__(self) -> None:
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                url = urlparse(self.path)
                session = http.cookies.SimpleCookie(self.headers.get("Cookie", "")).get("session")
                user = session.value if session else ""
                asked = {name: values[0] for name, values in parse_qs(url.query).items()}
                if url.path == "/oauth2/auth":
                    self.answer(202 if user else 401, {"X-Auth-Request-User": user} if user else {})
                elif url.path == "/oauth2/sign_out":
                    self.answer(200, {"Set-Cookie": "session=; Path=/; Max-Age=0"}, "You have signed out")
                elif "user" in asked:
                    self.answer(302, {"Set-Cookie": f"session={asked['user']}; Path=/", "Location": asked["rd"]})
                else:
                    self.answer(200, {}, f"Sign in to see {asked.get('rd')}")

            def answer(self, status: int, headers: dict[str, str], text: str = "") -> None:
                self.send_response(status)
                for name, value in {**headers, "Content-Type": "text/html", "Content-Length": str(len(text))}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(text.encode())

            def log_message(self, *args: object) -> None:
                pass

        class Server(http.server.ThreadingHTTPServer):
            request_queue_size = 256  # nginx asks it about every part of a page, all at once

        self.server = Server((HOST, 0), Handler)
        self.address = f"{HOST}:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self) -> None:
        self.server.shutdown()
        self.server.server_close()


def ask(port: int, path: str, *names: str, source: str = HOST, body: object = None, header: str = "X-Forwarded-User") -> tuple[int, str]:
    """As a proxy at that address would, which names these users."""
    c = http.client.HTTPConnection(HOST, port, timeout=30, source_address=(source, 0))
    c.putrequest("GET" if body is None else "POST", path)
    for name in names:
        c.putheader(header, name)
    text = b"" if body is None else json.dumps(body).encode()
    c.putheader("Content-Type", "application/json")
    c.putheader("Content-Length", str(len(text)))
    c.endheaders(text)
    answer = c.getresponse()
    got = answer.status, answer.read().decode()
    c.close()
    return got


def test_an_edge_believes_only_its_proxy(tmp_path: Path) -> None:
    (tmp_path / "am.yml").write_text(GOOD)
    (tmp_path / "web.yml").write_text(PROXY)
    edge = Edge(tmp_path, f"--web.config.file={tmp_path}/web.yml", "--log.level=debug").ready()

    def who(*names: str, **more: str) -> tuple[str, str, str]:
        status, text = ask(edge.port, "/api/tocsin/v1/login", *names, **more)
        assert status == 200, text
        said = json.loads(text)
        return said["user"], said["by"], said["logout_url"]

    def author(**more: str) -> str:
        status, text = ask(edge.port, "/api/v2/silences", "ann", body=SILENCE, **more)
        assert status == 200, text
        return json.loads(ask(edge.port, f"/api/v2/silence/{json.loads(text)['silenceID']}")[1])["createdBy"]

    assert who("ann") == ("ann", "proxy", "/oauth2/sign_out")
    assert who("ann", header="x-forwarded-USER")[0] == "ann"
    assert who() == who("") == ("", "", "")
    assert who("ann", source="127.0.0.2") == ("", "", "")
    assert author() == "ann"
    assert author(source="127.0.0.2") == "eve"  # as Alertmanager has it
    edge.wait_log('msg="ignoring the user header because the request did not come from a trusted proxy" '
                  "header=X-Forwarded-User remote=127.0.0.2")
    for names in (("ann", "bob"), ("ann, bob",), ("a\tb",), ("x" * 129,)):
        status, text = ask(edge.port, "/api/v2/status", *names)
        assert status == 400 and "invalid X-Forwarded-User header from the authentication proxy" in text, names
    assert edge.metric('tocsin_http_proxy_users_total{result="refused"}') == 4
    assert edge.metric('tocsin_http_proxy_users_total{result="ignored"}') == 2
    assert edge.end() == 0


class Behind(Cluster):
    """A site with one edge and one global node, each below /alerting/ of an nginx of its own, which may take that off."""

    def __init__(self, folder: str, stripped: bool = False) -> None:
        base = free_port_base(12)
        super().__init__(folder, os.environ["PROGRAMS"], base + 2, {SITE: ["e1"]}, ["g1"])
        self.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
        self.outside = {"g1": base, f"{SITE}/e1": base + 1}
        self.below = "" if stripped else "/alerting"
        self.sign_on = SignOn()
        self.make_pki()
        self.write_configs(GLOBAL_YML, GOOD)
        self.write("edge-web.yml", PROXY)
        with open(self.path("web.yml"), "a", encoding="utf-8") as f:
            f.write(PROXY)
        self.nginx = nginx.Nginx(Path(folder) / "nginx", base, "".join(self.server(*one, stripped) for one in self.outside.items()))

    def server(self, name: str, port: int, stripped: bool) -> str:
        words = {"443 ssl": f"{HOST}:{port} ssl", "/etc/nginx/tocsin.example.org.pem": self.path("pki/global.g1.pem"),
                 "/etc/nginx/tocsin.example.org.key": self.path("pki/global.g1.key"), "127.0.0.1:4180": self.sign_on.address}
        text = nginx.example("tocsin.conf", **words)
        public = nginx.example("public-edge.conf" if "/" in name else "public-global.conf")
        text = text.replace("include /etc/nginx/tocsin-public.conf;", public)
        if stripped:  # and the node sees another Host, as nginx has it by itself
            text = text.replace("proxy_set_header Host $http_host;", "").replace("//tocsin/alerting/", "//tocsin/")
        text = text.replace("upstream tocsin", f"upstream node{port}").replace("//tocsin/", f"//node{port}/")
        return text.replace("127.0.0.1:9193", self.address(name if "/" in name else f"{name}/web"))

    def start(self, name: str, argv: list[str]) -> None:
        more = [f"--web.external-url=https://{HOST}:{self.outside[name]}/alerting/", *([] if self.below else ["--web.route-prefix=/"])]
        if "/" in name:
            more.append("--web.config.file=edge-web.yml")
        super().start(name, [*(a for a in argv if not a.startswith("--web.external-url")), *more])

    def global_url(self, name: str, credentials: bool = False) -> str:
        return super().global_url(name, credentials) + self.below

    def edge_url(self, site: str, node: str) -> str:
        return super().edge_url(site, node) + self.below

    def page(self, name: str, view: str) -> str:
        return f"https://{HOST}:{self.outside[name]}/alerting/{view}"

    def stop(self) -> None:
        super().stop()
        self.nginx.close()
        self.sign_on.close()


def silence(phone: browser.Browser, url: str, matcher: str) -> None:
    phone.open(f"{url}?filter={quote(matcher)}&comment=new%20disk")
    phone.until("Matchers (an alert")
    assert "Creator" not in phone.text()
    phone.click("button.first")


def sign_in(phone: browser.Browser, cluster: Behind) -> None:
    phone.open(cluster.page("g1", "#/silences"))
    phone.until("requires you to log in")
    phone.click("#login")
    phone.until("Sign in to see /alerting/login")
    phone.open(cluster.page("g1", "../oauth2/sign_in?user=ann&rd=/alerting/login"))
    phone.until("Log out")


@pytest.mark.skipif(browser.missing != "", reason=browser.missing)
def test_people_log_in_at_the_proxy(tmp_path: Path) -> None:
    cluster = Behind(str(tmp_path))
    phone = browser.Browser(str(tmp_path))
    try:
        cluster.start_all()
        sign_in(phone, cluster)
        for name in cluster.outside:
            silence(phone, cluster.page(name, "#/silences/new"), 'team="disks"')
            assert "created by ann" in phone.until("Active · ends")

        silence(phone, cluster.page("g1", "#/silences/new"), 'team="network"')
        phone.until("only alerts of teams that ann is not a member of")
        disk = {"labels": {"alertname": "DiskFull", "severity": "critical", "team": "network"}}
        assert cluster.post_alerts(SITE, "e1", [disk]) == 200  # as Prometheus does, not by the proxy
        incident = wait_for("the incident", 90, lambda: cluster.incidents("g1"))[0]["id"]
        phone.open(cluster.page("g1", f"#/incidents/{incident}"))
        phone.until("You are responding as ann.")
        phone.click("#ack")
        phone.until("Acknowledged by ann.")
        assert cluster.incidents("g1")[0]["acked_by"] == "ann"

        phone.cdp("Network.clearBrowserCookies")  # the session is over
        phone.until("The authentication proxy requires you to log in.")
        phone.click("#login")
        phone.until("Sign in to see /alerting/")
        sign_in(phone, cluster)
        phone.click("#logout")
        phone.until("You have signed out")
    finally:
        phone.close()
        cluster.stop()


# What a page on another site does with the login of whoever looks at it: 0 for an answer that it may not read.
FOREIGN = """\
const [url, body, done] = arguments;
fetch(url, {method: "POST", mode: "no-cors", credentials: "include", body}).then(r => done(r.status), e => done(String(e)));
"""


@pytest.mark.skipif(browser.missing != "", reason=browser.missing)
@pytest.mark.parametrize("stripped", [False, pytest.param(True, marks=pytest.mark.long)])
def test_all_works_below_a_path(tmp_path: Path, stripped: bool) -> None:
    cluster = Behind(str(tmp_path), stripped)
    phone = browser.Browser(str(tmp_path))
    try:
        cluster.start_all()
        sign_in(phone, cluster)
        for name in cluster.outside:
            phone.open(cluster.page(name, "alerts?filter=%7Ba%3D%22b%22%7D"))  # a path as Alertmanager's next pages have it
            phone.until("No alerts.")
            assert phone.run("return location.href") == cluster.page(name, "#/alerts?filter=%7Ba%3D%22b%22%7D")
            views = phone.run("return [...document.querySelectorAll('nav a')].map(a => a.href)")
            assert len(views) == (6 if "/" in name else 13)
            for view in views:
                assert view.startswith(cluster.page(name, "#/")), view
                phone.run("document.getElementById('main').replaceChildren(); location.href = arguments[0]", view)
                wait_for(view, 60, lambda: phone.run("return document.getElementById('main').innerText"))
                assert phone.run("return document.getElementById('unseen')") is None, phone.text()
            requests = phone.run("return performance.getEntriesByType('resource').map(r => [r.name.split('?')[0], r.responseStatus])")
            denied = [] if "/" in name else [[cluster.page(name, "api/tocsin/v1/audit"), 403]]  # Ann is not an admin.
            assert [r for r in requests if r[1] not in (200, 304)] == denied  # A view may refresh on a slow machine.

            silence(phone, cluster.page(name, "#/silences/new"), 'team="disks"')  # not refused: the page is the node's own
            phone.until("Active · ends")
            other = next(n for n in cluster.outside if n != name)  # another origin, to which the browser sends the same cookies
            phone.open(cluster.page(other, "../oauth2/sign_in"))
            path = "api/v2/silences" if "/" in name else "-/reload"
            assert phone.ask("POST", "/execute/async", {"script": FOREIGN, "args": [cluster.page(name, path), json.dumps(SILENCE)]}) == 0
            status, text = request(f"{cluster.url(name)}/metrics", user=f"{USER}:{PASSWORD}")
            assert status == 200 and "tocsin_http_cross_origin_refused_total 1\n" in text
    finally:
        phone.close()
        cluster.stop()
