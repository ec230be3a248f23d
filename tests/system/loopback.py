"""Services that receivers speak to, on loopback. Each is a module in the folder services:

ENTRY(url) -> dict           the receiver entry of alertmanager.yml that leads to the service at `url` (http://127.0.0.1:PORT)
GLOBAL(url) -> dict          optional: what goes into `global`
ENV(url) -> dict             optional: environment variables of tocsin-edge
class Service
    answer(method, path, headers, body) -> (status, headers, body)
                             path with its query, headers as http.client.HTTPMessage (names in any case), bodies are bytes; an
                             AssertionError with words when the request breaks a rule of the service
    said() -> list           what people would see by now, in order: dicts with `status` ("firing", "resolved", None when the
                             service cannot tell) and `text`
CROWDS = dict                optional: test_receivers_limits.py tries groups of up to 500 alerts, with these values in the entry; the
                             service then holds a message to its documented limits: a known one that is broken is an
                             AssertionError, one that it tells of is answered as it would be
EACH = True                  optional, with CROWDS: it is told of each alert, in several messages if one has no room
BUSY = (status, headers, body)  optional: how it asks for patience
serve(take) -> (url, close)  optional, for what is no HTTP: starts it; it calls take as it would answer
missing(edge) -> str         optional: why this tocsin-edge (a path) cannot send to it; "" when it can
"""
import glob
import http.server
import importlib.util
import os
import threading
import time

from cluster import Responses

FOLDER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "services")
HOST = "127.0.0.1"
OWN = {"request", "twilio"}  # alertmanager.yml does not have them


def names():
    return sorted({os.path.basename(p)[:-3] for p in glob.glob(os.path.join(FOLDER, "[a-z]*.py"))} - OWN)


def load(name):
    spec = importlib.util.spec_from_file_location(f"services_{name}", os.path.join(FOLDER, f"{name}.py"))
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def serve_http(take):
    """Answers by take(method, path, headers, body) on a free port; (url, close)."""

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def handle_one(self):
            body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
            status, headers, text = take(self.command, self.path, self.headers, body)
            text = text.encode() if isinstance(text, str) else text
            self.send_response(status)
            for name, value in dict(headers).items():
                self.send_header(name, value)
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text)

        do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = handle_one

        def log_message(self, *args):
            pass

    class Server(http.server.ThreadingHTTPServer):
        daemon_threads = True

        def handle_error(self, request, client_address):
            pass  # the edge has closed its connection

    server = Server((HOST, 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()

    def close():
        server.shutdown()
        server.server_close()
    return f"http://{HOST}:{server.server_port}", close


class Loopback:
    """One service, answering. What it refuses is kept as text in `refused`, every request in `requests`; the first `busy` of them are
    answered as its module's BUSY."""

    def __init__(self, module, busy=0):
        self.service = module.Service()
        self.busy_answers = [getattr(module, "BUSY", None)] * busy
        self.refused, self.requests = [], []
        self.changed = threading.Condition()
        self.responses = Responses()
        self.url, self.close = getattr(module, "serve", serve_http)(self.respond)

    def respond(self, method, path, headers, body):
        response = self.take(method, path, headers, body)
        self.responses.wait()
        return response

    def take(self, method, path, headers, body):
        with self.changed:
            self.requests.append((method, path, headers, body))
            if self.busy_answers:
                return self.busy_answers.pop()
            try:
                return self.service.answer(method, path, headers, body)
            except Exception as e:  # pylint: disable=broad-except  # a body that can't be read, too
                self.refused.append(f"{type(e).__name__} {e}: {method} {path} {body[:2000]!r}")
                return 400, {}, b"refused"
            finally:
                self.changed.notify_all()

    def said(self):
        with self.changed:
            return list(self.service.said())

    def until(self, condition, seconds=60):
        """Whether condition(said) became true before the time was over; refusing something ends it, too."""
        end = time.monotonic() + seconds
        with self.changed:
            while not self.refused and not condition(self.service.said()):
                if not self.changed.wait(end - time.monotonic()) and time.monotonic() >= end:
                    break
            return bool(condition(self.service.said()))
