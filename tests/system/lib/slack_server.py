"""A local Slack server with Socket Mode, written from https://docs.slack.dev/apis/events-api/using-socket-mode, and a proxy for it."""
import base64
import contextlib
import hashlib
import http.server
import json
import select
import socket
import struct
import threading
import urllib.parse
import uuid

TEXT, BINARY, CLOSE, PING, PONG = 1, 2, 8, 9, 10


def frame(opcode, data, final=True):
    length = bytes([len(data)]) if len(data) < 126 else struct.pack(">BH", 126, len(data)) if len(data) < 65536 else struct.pack(
        ">BQ", 127, len(data))
    return bytes([opcode | final << 7]) + length + data


class Connection:
    def __init__(self, handler):
        self.handler, self.lock = handler, threading.Lock()
        self.acknowledged, self.pongs = [], []
        self.is_open, self.close_code, self.before_close = True, None, b""

    def write(self, data):
        with self.lock, contextlib.suppress(OSError, ValueError):
            self.handler.wfile.write(data)

    def send(self, **message):
        self.write(frame(TEXT, json.dumps(message).encode()))

    def serve(self):
        read = self.handler.rfile.read
        with contextlib.suppress(OSError, struct.error):
            while self.close_code is None:
                first, second = struct.unpack("BB", read(2))
                assert first & 0xf0 == 0x80 and second & 0x80, "the frame must be complete and masked"
                length = struct.unpack(">H", read(2))[0] if second & 127 == 126 else second & 127
                mask = read(4)
                data = bytes(byte ^ mask[n % 4] for n, byte in enumerate(read(length)))
                if first & 15 == TEXT:
                    self.acknowledged.append(json.loads(data)["envelope_id"])
                elif first & 15 == PING:
                    self.write(frame(PONG, data))
                elif first & 15 == PONG:
                    self.pongs.append(data)
                elif first & 15 == CLOSE:
                    self.write(self.before_close + frame(CLOSE, data))
                    self.close_code = int.from_bytes(data[:2], "big")


class Server(http.server.ThreadingHTTPServer):
    def __init__(self, handler):
        super().__init__(("127.0.0.1", 0), handler)
        self.address = f"127.0.0.1:{self.server_port}"

    def __enter__(self):
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *args):
        self.shutdown()
        self.server_close()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *args):
        pass


class SlackHandler(Handler):
    def do_POST(self):
        slack, body = self.server, self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path == "/api/apps.connections.open":
            answer = slack.open_connection(self.headers.get_all("Authorization"))
        else:
            message = {"ts": f"1700000000.{len(slack.messages):06}", **json.loads(body)}
            slack.messages.append((self.path, message))
            answer = {"ok": True, "channel": "D1", "ts": message["ts"]}
        text = json.dumps(answer).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def do_GET(self):
        slack, self.close_connection = self.server, True
        slack.tickets.remove(urllib.parse.parse_qs(urllib.parse.urlsplit(self.path).query)["ticket"][0])
        assert (self.headers["Upgrade"].lower(), self.headers["Sec-WebSocket-Version"]) == ("websocket", "13")
        digest = hashlib.sha1(self.headers["Sec-WebSocket-Key"].encode() + b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11").digest()
        connection = Connection(self)
        connection.write(b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                         b"Sec-WebSocket-Accept: " + base64.b64encode(digest) + b"\r\n\r\n")
        with slack.lock:
            if len(slack.open()) >= slack.limit:
                connection.send(type="disconnect", reason="too_many_websockets")
            else:
                connection.send(type="hello", num_connections=len(slack.open()) + 1, connection_info={"app_id": "A1"})
                slack.connections.append(connection)
        try:
            connection.serve()
        finally:
            connection.is_open = False


class Slack(Server):
    def __init__(self, token, tls=None):
        super().__init__(SlackHandler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.url = f"{'https' if tls else 'http'}://{self.address}"
        self.socket_url = "ws" + self.url.removeprefix("http")
        self.token, self.limit, self.lock = token, 10, threading.Lock()
        self.tickets, self.connections, self.messages = set(), [], []

    def open(self):
        return [c for c in self.connections if c.is_open]

    def open_connection(self, authorization):
        if authorization != [f"Bearer {self.token}"]:
            return {"ok": False, "error": "invalid_auth"}
        ticket = str(uuid.uuid4())
        self.tickets.add(ticket)
        return {"ok": True, "url": f"{self.socket_url}/link/?ticket={ticket}&app_id=A1"}

    def envelope(self, message, action, user):
        """Returns the envelope for a press of a button in the message."""
        name = str(uuid.uuid4())
        return {"type": "interactive", "envelope_id": name, "accepts_response_payload": False, "payload": {
            "type": "block_actions", "user": {"id": user}, "container": {"type": "message_attachment", "message_ts": message["ts"]},
            "message": message, "response_url": f"{self.url}/actions/{name}", "actions": [action]}}


class ProxyHandler(Handler):
    def do_CONNECT(self):
        self.close_connection = True
        if self.path != self.server.target or self.headers["Proxy-Authorization"] != "Basic " + base64.b64encode(b"ann:pw").decode():
            self.send_error(403)
            return
        with socket.create_connection(self.path.split(":")) as far, contextlib.suppress(OSError):
            self.server.ports.add(far.getsockname()[1])
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            while True:
                source = select.select([self.connection, far], [], [])[0][0]
                if not (data := source.recv(65536)):
                    return
                (self.connection if source is far else far).sendall(data)


class Proxy(Server):
    """Opens tunnels only to the target. `ports` has their local ports."""

    def __init__(self, target):
        super().__init__(ProxyHandler)
        self.url, self.target, self.ports = f"http://ann:pw@{self.address}", target, set()
