"""http_config in the real tocsin-edge: credentials, headers, redirects, proxies, TLS, tokens; files that receivers name; the networks
that receivers may be in."""
import base64
import http.server
import json
import os
import queue
import re
import signal
import socket
import ssl
import threading

import pytest

from cluster import Cluster, free_port_base, wait_for
from edge import Edge
from kill_run import ALERTMANAGER_YML, FEDERATION_EXTRA, GLOBAL_YML
from smtp_server import make_certificate


class Server:
    """Keeps requests as (method, path, headers, body); answer(path) -> (status, headers, body) decides."""

    def __init__(self, answer, certificate=None):
        told = self.told = queue.Queue()

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def handle_one(self):
                body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
                told.put((self.command, self.path, self.headers, body))
                status, headers, text = answer(self.path)
                self.send_response(status)
                for name, value in headers.items():
                    self.send_header(name, value)
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text.encode())

            do_GET = do_POST = handle_one

            def do_CONNECT(self):
                told.put((self.command, self.path, self.headers, b""))
                host, port = self.path.rsplit(":", 1)
                with socket.create_connection((host, int(port))) as far:
                    self.send_response(200)
                    self.end_headers()
                    back = threading.Thread(target=pump, args=(far, self.connection), daemon=True)
                    back.start()
                    pump(self.connection, far)
                self.close_connection = True

            def log_message(self, *_):
                pass

        self.http = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.http.daemon_threads = True
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*certificate)
            self.http.socket = context.wrap_socket(self.http.socket, server_side=True)
        self.port = self.http.server_address[1]
        threading.Thread(target=self.http.serve_forever, daemon=True).start()

    def next(self):
        return self.told.get(timeout=60)

    def close(self):
        self.http.shutdown()
        self.http.server_close()


def pump(a, b):
    try:
        while data := a.recv(65536):
            b.sendall(data)
        b.shutdown(socket.SHUT_WR)
    except OSError:
        pass


def fine(_path):
    return 200, {}, "ok"


@pytest.fixture
def serve():
    running = []

    def go(answer=fine, certificate=None):
        running.append(Server(answer, certificate))
        return running[-1]

    yield go
    for s in running:
        s.close()


@pytest.fixture
def start(tmp_path):
    edges = []

    def go(entries, *args):
        (tmp_path / "am.yml").write_text(json.dumps({
            "route": {"receiver": "team", "group_wait": "0s", "group_by": ["alertname"]},
            "receivers": [{"name": "team", "webhook_configs": entries}]}))
        edges.append(Edge(tmp_path, *args).ready())
        return edges[-1]

    yield go
    for e in edges:
        e.end(signal.SIGKILL)


def fire(edge, name="Disk"):
    assert edge.ask("POST", "/api/v2/alerts", json.dumps([{"labels": {"alertname": name}}]))[0] == 200


def test_credentials_headers_and_redirects(serve, start):
    far = serve()
    near = serve(lambda path: (307, {"Location": f"http://localhost:{far.port}/far"}, "") if path == "/near" else fine(path))
    edge = start([{"url": f"http://127.0.0.1:{near.port}/near", "http_config": {
        "basic_auth": {"username": "al", "password": "sesame"},
        "http_headers": {"X-Open": {"values": ["a"]}, "X-Hidden": {"secrets": ["b"]}}}}])
    fire(edge)
    _, _, headers, body = near.next()
    assert headers["Authorization"] == "Basic " + base64.b64encode(b"al:sesame").decode()
    assert (headers["X-Open"], headers["X-Hidden"], headers["Accept"]) == ("a", "b", None)
    method, path, headers, again = far.next()
    assert (method, path, again) == ("POST", "/far", body)
    assert (headers["Authorization"], headers["X-Open"], headers["X-Hidden"]) == (None, "a", None)
    assert edge.metric("tocsin_client_redirects_total") == 1


@pytest.mark.parametrize("flags, lost", [((), 1), (("--receivers.accept-web-pages",), 0)])
def test_a_login_page_is_no_delivery(serve, start, flags, lost):
    page = 200, {"Content-Type": "text/html"}, "<html><title>Sign in</title></html>"
    receiver = serve(lambda path: page if path.startswith("/login") else (302, {"Location": "/login?rd=/hook"}, ""))
    edge = start([{"url": f"http://127.0.0.1:{receiver.port}/hook"}], "--log.level=debug", *flags)
    fire(edge)
    edge.wait_log("redirected to a web page" if lost else "notify success")
    assert [receiver.next()[:2] for _ in range(2)] == [("POST", "/hook"), ("GET", "/login?rd=/hook")]
    assert edge.metric('alertmanager_notifications_failed_total{integration="webhook",reason="authError"}') == lost


def test_https_through_a_proxy(serve, start, tmp_path):
    certificate = make_certificate(str(tmp_path))
    receiver, proxy = serve(certificate=certificate), serve()
    edge = start([{"url": f"https://127.0.0.1:{receiver.port}/hook", "http_config": {
        "proxy_url": f"http://user:word@127.0.0.1:{proxy.port}", "proxy_connect_header": {"X-Site": ["fra1"]},
        "tls_config": {"ca_file": certificate[0]}}}])
    fire(edge)
    method, path, headers, _ = proxy.next()
    assert (method, path, headers["X-Site"]) == ("CONNECT", f"127.0.0.1:{receiver.port}", "fra1")
    assert headers["Proxy-Authorization"] == "Basic " + base64.b64encode(b"user:word").decode()
    _, path, headers, _ = receiver.next()
    assert (path, headers["X-Site"], headers["Proxy-Authorization"]) == ("/hook", None, None)


def test_https_through_a_proxy_that_speaks_tls(serve, start, tmp_path):
    certificate = make_certificate(str(tmp_path))
    receiver, proxy = serve(certificate=certificate), serve(certificate=certificate)
    edge = start([{"url": f"https://127.0.0.1:{receiver.port}/hook", "http_config": {
        "proxy_url": f"https://127.0.0.1:{proxy.port}", "tls_config": {"ca_file": certificate[0]}}}])
    fire(edge)
    assert proxy.next()[:2] == ("CONNECT", f"127.0.0.1:{receiver.port}")
    assert receiver.next()[1] == "/hook"


def socks5(told):
    """A SOCKS5 proxy (RFC 1928, 1929) that tells user, password and target of one connection and leads it to this machine."""
    listener = socket.create_server(("127.0.0.1", 0))

    def read(s, n):
        data = b""
        while len(data) < n:
            data += s.recv(n - len(data)) or b"\0" * n
        return data

    def serve_one():
        with listener, listener.accept()[0] as s:
            assert read(s, 1) == b"\5" and b"\2" in read(s, read(s, 1)[0])
            s.sendall(b"\5\2")
            read(s, 1)
            user, password = read(s, read(s, 1)[0]), read(s, read(s, 1)[0])
            s.sendall(b"\1\0")
            assert read(s, 4) == b"\5\1\0\3"  # connect, to a name that was not resolved
            name, port = read(s, read(s, 1)[0]), int.from_bytes(read(s, 2), "big")
            told.put((user, password, name))
            with socket.create_connection(("127.0.0.1", port)) as far:
                s.sendall(b"\5\0\0\1\0\0\0\0\0\0")
                threading.Thread(target=pump, args=(far, s), daemon=True).start()
                pump(s, far)
    threading.Thread(target=serve_one, daemon=True).start()
    return listener.getsockname()[1]


@pytest.mark.parametrize("scheme", ["socks5", "socks5h"])
def test_a_socks_proxy_resolves_names(serve, start, scheme):
    receiver, told = serve(), queue.Queue()
    edge = start([{"url": f"http://receiver.invalid:{receiver.port}/hook",
                   "http_config": {"proxy_url": f"{scheme}://al:se%20same@127.0.0.1:{socks5(told)}"}}])
    fire(edge)
    assert receiver.next()[1] == "/hook"
    assert told.get(timeout=60) == (b"al", b"se same", b"receiver.invalid")


def test_a_token_is_shared_and_outlives_a_reload(serve, start, tmp_path):
    tokens = serve(lambda _: (200, {"Content-Type": "application/json"}, '{"access_token": "t", "expires_in": 3600}'))
    receiver = serve()
    oauth2 = {"client_id": "me", "client_secret_file": "secret", "token_url": f"http://127.0.0.1:{tokens.port}/token", "scopes": ["a", "b"]}
    (tmp_path / "secret").write_text("sesame\n")
    edge = start([{"url": f"http://127.0.0.1:{receiver.port}/{i}", "http_config": {"oauth2": oauth2}} for i in range(3)])
    fire(edge)
    for _ in range(3):
        assert receiver.next()[2]["Authorization"] == "Bearer t"
    _, _, headers, body = tokens.next()
    assert headers["Authorization"] == "Basic " + base64.b64encode(b"me:sesame").decode()
    assert body == b"grant_type=client_credentials&scope=a+b"
    assert edge.ask("POST", "/-/reload")[0] == 200
    fire(edge, "Memory")
    for _ in range(3):
        assert receiver.next()[2]["Authorization"] == "Bearer t"
    assert tokens.told.empty() and edge.metric('tocsin_client_tokens_total{outcome="ok"}') == 1


def test_a_file_that_is_named_is_read_when_it_comes_and_when_it_changes(serve, start, tmp_path):
    receiver, file = serve(), tmp_path / "url"
    edge = start([{"url_file": str(file)}])
    edge.wait_log("cannot read a file that a receiver refers to")
    assert (edge.metric("tocsin_secret_files"), edge.metric("tocsin_secret_files_failed")) == (1, 1)
    file.write_text(f"http://127.0.0.1:{receiver.port}/one\n")
    edge.wait_log("a file that a receiver refers to is readable again")
    edge.wait_log("files that receivers refer to have changed")
    fire(edge, "A")
    assert receiver.next()[1] == "/one"
    at = len(edge.log)
    file.write_text(f"http://127.0.0.1:{receiver.port}/other\n")
    edge.wait_log("files that receivers refer to have changed", after=at)
    fire(edge, "B")
    assert receiver.next()[1] == "/other"
    assert edge.metric("tocsin_secret_files_failed") == 0


def test_a_denied_network_is_not_reached_by_any_way(serve, start):
    far = serve()
    near = serve(lambda path: (307, {"Location": f"http://127.0.0.2:{far.port}/"}, "") if path == "/to" else fine(path))
    edge = start([{"url": "http://127.0.0.2:9/direct"}, {"url": f"http://127.0.0.1:{near.port}/to"}, {"url": f"http://127.0.0.1:{near.port}/ok"}],
                 "--receivers.deny-networks=127.0.0.2/32,10.0.0.0/8")
    fire(edge)
    assert {near.next()[1], near.next()[1]} == {"/to", "/ok"}
    edge.wait_log("the destination 127.0.0.2 is blocked by --receivers.deny-networks")
    assert "/direct" not in edge.log and edge.metric("tocsin_client_refused_destinations_total") >= 1
    assert far.told.empty()


def test_a_receiver_that_hangs_delays_no_other(serve, start):
    free = threading.Event()
    hung = serve(lambda path: (free.wait(), fine(path))[1])
    other = serve()
    edge = start([{"url": f"http://127.0.0.1:{hung.port}/"}, {"url": f"http://127.0.0.1:{other.port}/"}])
    for i in range(30):
        fire(edge, f"A{i}")
    assert len({json.loads(other.next()[3])["groupLabels"]["alertname"] for _ in range(30)}) == 30
    free.set()


# ---- the global tier sends by the same means ----

@pytest.fixture
def world(tmp_path, serve):
    receiver = serve()
    c = Cluster(str(tmp_path), os.environ["PROGRAMS"], free_port_base(8), {"fra1": ["e1"]}, ["g1"])
    start_one = c.start
    c.start = lambda name, argv: start_one(name, [*argv, "--receivers.deny-networks=127.0.0.2/32"] if "global" in argv[0] else argv)
    c.federation_extra = FEDERATION_EXTRA
    c.make_pki()
    pager = """webhook_configs: [{url: "http://127.0.0.2:9/"}, {url_file: pager_url, http_config: {authorization: {credentials_file: token}}}]"""
    global_yml = GLOBAL_YML.replace("""webhook_configs: [{url: "@RECEIVER@/pager", send_resolved: false}]""", pager)
    assert pager in global_yml
    c.write_configs(global_yml, ALERTMANAGER_YML)
    c.write("pager_url", f"http://127.0.0.1:{receiver.port}/page\n")
    c.write("token", "sesame\n")
    try:
        c.start_all()
        yield c, receiver
    finally:
        c.stop()


def global_metric(c, name):
    return float(re.search(rf"^{name} (\S+)$", c.ask("g1", "/metrics")[1], re.M)[1])


def test_a_page_has_its_credentials_and_its_bounds(world):
    c, receiver = world
    assert c.post_alerts("fra1", "e1", [{"labels": {"alertname": "Disk", "severity": "critical"}}]) == 200
    method, path, headers, body = receiver.told.get(timeout=120)
    assert (method, path, headers["Authorization"]) == ("POST", "/page", "Bearer sesame")
    assert "tocsin" in json.loads(body)
    wait_for("a refusal to be counted", 60, lambda: global_metric(c, "tocsin_client_refused_destinations_total") >= 1)
    assert global_metric(c, "tocsin_secret_files") == 1
