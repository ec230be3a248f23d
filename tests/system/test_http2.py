"""HTTP/2 to a receiver, by the h2 library: agreed on by ALPN, several messages on one connection, an answer that is a stream's
error, a server that says good-bye, redirects."""
import contextlib
import json
import queue
import select
import signal
import socket
import ssl
import subprocess
import threading

import pytest

from cluster import wait_for
from edge import Edge
from smtp_server import make_certificate


@pytest.fixture(scope="session")
def h2():
    import h2.config
    import h2.connection
    import h2.events
    return h2


class Server:
    """answer(path, n) -> (status, headers), "reset", "goodbye" or "refuse"; n counts the requests. Keeps (connection, path, headers, body).
    "refuse" says goodbye to all but the streams before. A hasty one answers as soon as it has the headers, and throws the body away."""

    def __init__(self, h2, certificate, answer, protocols=("h2", "http/1.1"), hasty=False):
        self.hasty, self.orders = hasty, []
        self.h2, self.answer, self.told, self.connections, self.n = h2, answer, queue.Queue(), 0, 0
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(*certificate)
        self.context.set_alpn_protocols(list(protocols))
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            try:
                raw = self.listener.accept()[0]
            except OSError:
                self.listener.close()  # If another thread closed it, this one could accept from the next socket with that descriptor.
                return
            self.connections += 1
            threading.Thread(target=self.serve, args=(raw, self.connections), daemon=True).start()

    def serve(self, raw, number):
        h2 = self.h2
        try:
            with self.context.wrap_socket(raw, server_side=True) as s:
                if s.selected_alpn_protocol() != "h2":
                    self.serve_http1(s, number)
                    return
                c = h2.connection.H2Connection(config=h2.config.H2Configuration(client_side=False, header_encoding="utf-8"))
                c.initiate_connection()
                s.sendall(c.data_to_send())
                streams = {}
                ours, theirs = socket.socketpair()
                self.orders.append(theirs)
                while True:
                    if not s.pending() and ours in select.select([s, ours], [], [])[0]:
                        c.close_connection()
                        s.sendall(c.data_to_send())
                        s.setblocking(False)
                        with contextlib.suppress(OSError):
                            s.unwrap()
                        ours.sendall(b".")
                        return
                    if not (data := s.recv(65536)):
                        return
                    for e in c.receive_data(data):
                        if isinstance(e, h2.events.RequestReceived):
                            streams[e.stream_id] = (dict(e.headers), [])
                            if self.hasty:
                                self.told.put((number, streams.pop(e.stream_id)[0][":path"], {}, b""))
                                self.reply(c, e.stream_id, "")
                                s.sendall(c.data_to_send())
                                c.reset_stream(e.stream_id, 0)
                        elif self.hasty:
                            continue
                        elif isinstance(e, h2.events.DataReceived):
                            streams[e.stream_id][1].append(e.data)
                            c.acknowledge_received_data(e.flow_controlled_length, e.stream_id)
                        elif isinstance(e, h2.events.StreamEnded):
                            headers, body = streams.pop(e.stream_id)
                            self.told.put((number, headers[":path"], headers, b"".join(body)))
                            if not self.reply(c, e.stream_id, headers[":path"]):
                                s.sendall(c.data_to_send())
                                # Closing with unread frames would reset the connection, and the client could lose the response.
                                s.shutdown(socket.SHUT_WR)
                                while s.recv(65536):
                                    pass
                                return
                    s.sendall(c.data_to_send())
        except (OSError, ssl.SSLError):
            pass

    def hang_up(self):
        """Says goodbye on every connection and closes it; returns once that is done."""
        while self.orders:
            with self.orders.pop() as connection, contextlib.suppress(BrokenPipeError, ConnectionResetError):
                connection.sendall(b".")
                connection.recv(1)

    def serve_http1(self, s, number):
        stream = s.makefile("rb")
        while line := stream.readline():
            headers = {}
            while (header := stream.readline()) not in (b"\r\n", b""):
                name, value = header.decode().split(":", 1)
                headers[name.lower()] = value.strip()
            body = b"" if self.hasty else stream.read(int(headers["content-length"]))
            path = line.decode().split()[1]
            self.told.put((number, path, headers, body))
            self.n += 1
            s.sendall(b"HTTP/1.1 %d Answer\r\nContent-Length: 0\r\n\r\n" % self.answer(path, self.n)[0])
            if self.hasty:
                stream.read(int(headers["content-length"]))

    def reply(self, c, stream, path):
        self.n += 1
        what = self.answer(path, self.n)
        if what == "reset":
            c.reset_stream(stream, 2)
        elif what == "goodbye":
            c.send_headers(stream, [(":status", "200")], end_stream=True)
            c.close_connection()
            return False
        elif what == "refuse":
            c.close_connection(last_stream_id=stream - 2)
            return False
        else:
            status, headers = what
            c.send_headers(stream, [(":status", str(status)), *headers])
            c.send_data(stream, b"ok", end_stream=True)
        return True


@pytest.fixture
def start(h2, tmp_path):
    certificate = make_certificate(str(tmp_path))
    running = []

    def go(answer, path="/hook", **more):
        server = Server(h2, certificate, answer, **more)
        (tmp_path / "am.yml").write_text(json.dumps({
            "route": {"receiver": "team", "group_wait": "0s", "group_by": ["alertname"]},
            "receivers": [{"name": "team", "webhook_configs": [{
                "url": f"https://127.0.0.1:{server.port}{path}", "http_config": {
                    "tls_config": {"ca_file": certificate[0]}, "authorization": {"credentials": "sesame"}}}]}]}))
        edge = Edge(tmp_path).ready()
        running.extend([server, edge])
        return server, edge

    yield go
    for x in running:
        if isinstance(x, Edge):
            x.end(signal.SIGKILL)
        else:
            x.listener.shutdown(socket.SHUT_RDWR)


def fire(edge, name):
    assert edge.ask("POST", "/api/v2/alerts", json.dumps([{"labels": {"alertname": name}}]))[0] == 200


def settle(edge):
    """What the server has told is answered only after that; a message meanwhile takes a connection of its own."""
    wait_for("the answer to arrive", 60, lambda: edge.metric("tocsin_client_in_flight") == 0)


def names(server, n):
    return [json.loads(server.told.get(timeout=60)[3])["groupLabels"]["alertname"] for _ in range(n)]


def test_messages_share_a_connection(start):
    server, edge = start(lambda path, n: (200, []))
    for i in range(5):
        fire(edge, f"A{i}")
        number, path, headers, body = server.told.get(timeout=60)
        assert (number, path, headers[":method"]) == (1, "/hook", "POST")
        assert (headers["authorization"], headers["content-type"]) == ("Bearer sesame", "application/json")
        assert "accept" not in headers and json.loads(body)["groupLabels"] == {"alertname": f"A{i}"}
        settle(edge)
    assert server.connections == 1


def test_many_at_once_all_arrive(start):
    server, edge = start(lambda path, n: (200, []))
    alerts = [{"labels": {"alertname": f"B{i}"}, "annotations": {"text": "x" * 40000}} for i in range(60)]
    assert edge.ask("POST", "/api/v2/alerts", json.dumps(alerts))[0] == 200
    assert sorted(names(server, 60)) == sorted(f"B{i}" for i in range(60))


@pytest.mark.parametrize("protocols", [["h2", "http/1.1"], ["h2"]])
def test_a_body_larger_than_a_window_arrives_whole(start, protocols):
    server, edge = start(lambda path, n: (200, []), protocols=protocols)
    alerts = [{"labels": {"alertname": "C", "n": str(i)}, "annotations": {"text": "x" * 40000}} for i in range(30)]
    assert edge.ask("POST", "/api/v2/alerts", json.dumps(alerts))[0] == 200
    body = json.loads(server.told.get(timeout=60)[3])
    assert [len(a["annotations"]["text"]) for a in body["alerts"]] == [40000] * 30


@pytest.mark.parametrize("text", [30000, 100000, 3000000])
@pytest.mark.parametrize("status", [200, 400])
def test_an_answer_before_the_body_has_been_read_counts(start, status, text):
    server, edge = start(lambda path, n: (status, []), hasty=True)
    alerts = [{"labels": {"alertname": "E", "n": str(i)}, "annotations": {"text": "x" * 10000}} for i in range(text // 10000)]
    assert edge.ask("POST", "/api/v2/alerts", json.dumps(alerts))[0] == 200
    server.told.get(timeout=60)
    settle(edge)
    metrics = edge.ask("GET", "/metrics")[1]
    assert 'outcome="sent_unknown"} 0' in metrics
    assert f'alertmanager_notification_requests_failed_total{{integration="webhook"}} {int(status != 200)}' in metrics
    assert server.told.empty()


def test_a_stream_that_is_reset_is_tried_again(start):
    server, edge = start(lambda path, n: "reset" if n == 1 else (200, []))
    fire(edge, "A")
    assert names(server, 2) == ["A", "A"]


def test_a_server_that_says_goodbye_is_called_anew(start):
    server, edge = start(lambda path, n: "goodbye")
    for i in range(3):
        fire(edge, f"A{i}")
        assert names(server, 1) == [f"A{i}"]
        settle(edge)
    assert server.connections == 3


def test_a_goodbye_that_leaves_a_message_out_costs_nothing(start):
    server, edge = start(lambda path, n: "refuse" if n == 2 else (200, []))
    fire(edge, "A")
    assert names(server, 1) == ["A"]
    settle(edge)
    fire(edge, "B")
    assert names(server, 2) == ["B", "B"]
    settle(edge)
    assert server.connections == 2 and server.told.empty()
    if not subprocess.check_output(["curl-config", "--version"], text=True).startswith("libcurl 7."):
        edge.wait_log("the connection was closed before a response was received")
        pytest.skip("libcurl 8 does not distinguish a refused stream from a lost connection, so the first attempt counts as failed")
    assert 'alertmanager_notification_requests_failed_total{integration="webhook"} 0' in edge.ask("GET", "/metrics")[1]


def test_connections_closed_while_idle_cost_nothing(start):
    server, edge = start(lambda path, n: (200, []))
    for i in range(4):
        burst = [f"B{i}-{n}" for n in range(8)]
        assert edge.ask("POST", "/api/v2/alerts", json.dumps([{"labels": {"alertname": n}} for n in burst]))[0] == 200
        assert sorted(names(server, 8)) == burst
        settle(edge)
        server.hang_up()
        fire(edge, f"A{i}")
        assert names(server, 1) == [f"A{i}"]
        settle(edge)
    assert server.told.empty()
    assert 'alertmanager_notification_requests_failed_total{integration="webhook"} 0' in edge.ask("GET", "/metrics")[1]


def test_redirects_keep_the_connection(start):
    server, edge = start(lambda path, n: (307, [("location", "/there")]) if path == "/hook" else (200, []))
    fire(edge, "A")
    assert [server.told.get(timeout=60)[:2] for _ in range(2)] == [(1, "/hook"), (1, "/there")]
    settle(edge)
    fire(edge, "B")
    assert server.told.get(timeout=60)[:2] == (1, "/hook")
