"""Receivers that close connections nobody uses: each message arrives once, at the first attempt, whether the edge has heard of the
close before it writes, or the close crosses with the message on the way."""
import contextlib
import json
import os
import queue
import re
import select
import signal
import socket
import ssl
import threading

import netns
import pytest
from cluster import wait_for
from smtp_server import make_certificate

from edge import Edge

BURST = 16


class Receiver:
    """HTTPS that keeps connections open and closes them, as Apache does after its KeepAliveTimeout, when it is told to: a close_notify,
    then the end. A lingering one goes on reading, a plain one leaves the close_notify out."""

    def __init__(self, certificate, address="127.0.0.1"):
        self.told: queue.Queue[str] = queue.Queue()
        self.open: list[socket.socket] = []  # one end each; the other wakes the connection's thread
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(*certificate)
        self.listener = socket.create_server((address, 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with self.listener, contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=(self.listener.accept()[0],), daemon=True).start()

    def serve(self, raw):
        ours, theirs = socket.socketpair()
        with contextlib.suppress(OSError), ours, self.context.wrap_socket(raw, server_side=True) as connection:
            self.open.append(theirs)
            while self.wait(connection, ours) and (body := self.read(connection)):
                self.told.put(json.loads(body)["groupLabels"]["alertname"])
                connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")

    def wait(self, connection, order):
        """For a request; False once the connection is closed."""
        if order not in select.select([connection, order], [], [])[0]:
            return True
        how = order.recv(1)
        lingering = how == b"l"
        connection.setblocking(False)
        with contextlib.suppress(OSError):
            if how != b"e":
                connection.unwrap()
        with socket.socket(fileno=os.dup(connection.fileno())) as raw:
            raw.shutdown(socket.SHUT_WR if lingering else socket.SHUT_RDWR)
            order.sendall(b".")
            raw.settimeout(30)
            while lingering and raw.recv(65536):
                pass
        return False

    def read(self, connection):
        data = b""
        while b"\r\n\r\n" not in data:
            if not (more := connection.recv(65536)):
                return b""
            data += more
        head, body = data.split(b"\r\n\r\n", 1)
        length = int(re.search(rb"(?i)content-length: (\d+)", head)[1])
        while len(body) < length:
            if not (more := connection.recv(65536)):
                return b""
            body += more
        return body

    def hang_up(self, how):
        """Returns once all are closed."""
        while self.open:
            with self.open.pop() as connection, contextlib.suppress(BrokenPipeError, ConnectionResetError):  # the edge was first
                connection.sendall({"lingering": b"l", "closing": b"c", "plain": b"e"}[how])
                connection.recv(1)


def configure(folder, url, ca):
    (folder / "am.yml").write_text(json.dumps({
        "route": {"receiver": "team", "group_wait": "0s", "group_by": ["alertname"]},
        "receivers": [{"name": "team", "webhook_configs": [{"url": url, "http_config": {"tls_config": {
            "ca_file": ca, "server_name": "127.0.0.1"}}}]}]}))


def fire(edge, *names):
    assert edge.ask("POST", "/api/v2/alerts", json.dumps([{"labels": {"alertname": n}} for n in names]))[0] == 200


def settle(edge):
    wait_for("the answers to arrive", 60, lambda: edge.metric("tocsin_client_in_flight") == 0)


def nothing_failed(edge):
    log = edge.ask("GET", "/metrics")[1]
    assert 'alertmanager_notification_requests_failed_total{integration="webhook"} 0' in log
    assert 'outcome="sent_unknown"} 0' in log


@pytest.mark.parametrize("how", ["closing", "lingering"])
def test_closed_while_idle(tmp_path, how):
    certificate = make_certificate(str(tmp_path))
    receiver = Receiver(certificate)
    configure(tmp_path, f"https://127.0.0.1:{receiver.port}/", certificate[0])
    edge = Edge(tmp_path).ready()
    try:
        for i in range(4):
            burst = [f"burst {i} {n}" for n in range(BURST)]
            fire(edge, *burst)
            assert sorted(receiver.told.get(timeout=60) for _ in burst) == sorted(burst)
            settle(edge)
            receiver.hang_up(how)
            fire(edge, f"alone {i}")
            assert receiver.told.get(timeout=60) == f"alone {i}"
            settle(edge)
        nothing_failed(edge)
        assert receiver.told.empty()
    finally:
        edge.end(signal.SIGKILL)
        receiver.listener.shutdown(socket.SHUT_RDWR)


class Held:
    """Of a switch: what one host sends to another's port waits from `begin` to `release`. `caught`: data has been sent so many times,
    or `again` is set; `again`: a new connection has been begun."""

    def __init__(self, switch, times):
        self.switch, self.pass_on, self.port, self.frames = switch, switch.forward, 0, []
        self.times, self.left = times, 0
        self.caught, self.again = threading.Event(), threading.Event()
        switch.forward = self.forward

    def forward(self, port, frame):
        if self.port and frame[12:14] == b"\x08\x00" and frame[23] == 6:
            header = 14 + 4 * (frame[14] & 15)
            tcp = frame[header:]
            size = int.from_bytes(frame[16:18], "big") - (header - 14) - 4 * (tcp[12] >> 4)
            if int.from_bytes(tcp[2:4], "big") == self.port:
                self.frames.append((port, frame))
                self.left -= size > 0
                if tcp[13] & 2:
                    self.again.set()
                if self.left == 0 or self.again.is_set():
                    self.caught.set()
                return
        self.pass_on(port, frame)

    def begin(self, port):
        self.caught.clear()
        self.again.clear()
        self.left = self.times
        self.port = port

    def release(self):
        self.port = 0
        while self.frames:
            self.pass_on(*self.frames.pop(0))


@pytest.mark.skipif(netns.missing(loss=0.1) != "", reason=netns.missing(loss=0.1))
@pytest.mark.parametrize("how, times", [("closing", 1), ("lingering", 1), ("plain", 2)])
def test_a_close_that_crosses_with_a_message(tmp_path, how, times):
    certificate = make_certificate(str(tmp_path))
    with netns.Net(["site", "receiver"], loss=1e-12) as net:
        held = Held(net.lossy, times)
        if times == 1:
            net.patient("site")  # of what was sent again only the end of the connection says that it was not read
        with net.inside("receiver"):
            receiver = Receiver(certificate, net.address("receiver"))
        configure(tmp_path, f"https://{net.address('receiver')}:{receiver.port}/", certificate[0])
        with net.inside("site"):
            edge = Edge(tmp_path).ready()
            try:
                crossings = 0
                for i in range(12):
                    fire(edge, f"before {i}")
                    assert receiver.told.get(timeout=60) == f"before {i}"
                    settle(edge)
                    held.begin(receiver.port)
                    fire(edge, f"crossing {i}")
                    assert held.caught.wait(60)
                    # The edge does not reuse a connection that was idle for 3 s. After such a stall, no close can cross.
                    if not held.again.is_set():
                        receiver.hang_up(how)
                        assert held.again.wait(60)
                        crossings += 1
                    held.release()
                    assert receiver.told.get(timeout=60) == f"crossing {i}"
                    settle(edge)
                    if crossings == 4:
                        break
                assert crossings == 4
                nothing_failed(edge)
                assert receiver.told.empty()
            finally:
                edge.end(signal.SIGKILL)
                receiver.listener.shutdown(socket.SHUT_RDWR)
