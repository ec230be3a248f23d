"""Carries commands such as `deploy/quickstart --cut ams1` to the running demo, through a Unix socket in the demo's directory."""
import contextlib
import json
import os
import signal
import socket
import socketserver
import threading
from collections.abc import Callable, Iterator

TIMEOUT_S = 120


class NotRunning(RuntimeError):
    pass


@contextlib.contextmanager
def socket_path(directory: str) -> Iterator[str]:
    """Yields a short path, because the path of a Unix socket is limited to 107 bytes."""
    descriptor = os.open(directory, os.O_PATH | os.O_DIRECTORY)
    try:
        yield f"/proc/self/fd/{descriptor}/control.sock"
    finally:
        os.close(descriptor)


def serve(directory: str, perform: Callable[[str, str], str]) -> None:
    """Serves commands until this process exits. `perform(action, site)` returns a message for the user, or raises an error."""
    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            action, site = json.loads(self.rfile.readline())
            if action == "down":
                os.kill(os.getpid(), signal.SIGTERM)
                threading.Event().wait()  # The client waits for the connection to close, which happens when this process exits.
            try:
                reply = {"message": perform(action, site)}
            except (AssertionError, RuntimeError) as e:
                reply = {"error": str(e)}
            self.wfile.write(json.dumps(reply).encode())

    with socket_path(directory) as path:
        server = socketserver.ThreadingUnixStreamServer(path, Handler)
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()


def exchange(directory: str, action: str, site: str) -> bytes:
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(TIMEOUT_S)
        try:
            with socket_path(directory) as path:
                connection.connect(path)
        except (FileNotFoundError, NotADirectoryError, ConnectionRefusedError) as e:
            raise NotRunning(f"no demo is running in {directory}; start one with deploy/quickstart, or pass its --dir") from e
        connection.sendall(json.dumps([action, site]).encode() + b"\n")
        with connection.makefile("rb") as reply:
            return reply.read()


def send(directory: str, action: str, site: str) -> str:
    """Returns the demo's message, or raises RuntimeError."""
    reply = json.loads(exchange(directory, action, site) or '{"error": "the demo stopped before it responded"}')
    if "error" in reply:
        raise RuntimeError(reply["error"])
    return str(reply["message"])


def stop(directory: str) -> bool:
    """Stops the demo and waits until it has released its ports. Returns whether it was running."""
    try:
        exchange(directory, "down", "")
    except NotRunning:
        return False
    return True
