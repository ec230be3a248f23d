"""Runs real nodes one at a time on a shared virtual clock, which moves only when all of them are idle. See virtual_clock.c."""
from __future__ import annotations

import concurrent.futures
import contextlib
import os
import re
import select
import socket
import struct
import subprocess
import time
from collections.abc import Callable
from functools import partial
from typing import TypeVar

from cluster import HOST

NS = 10**9
PATIENCE_S = 180
T = TypeVar("T")


def preload(library: str) -> dict[str, str]:
    return {"LD_PRELOAD": os.path.abspath(os.path.join(os.environ["PROGRAMS"], "tests/system", library)),
            "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}


class Clock:
    """All times are seconds since `epoch_s`."""

    def __init__(self, epoch_s: int, now: int) -> None:
        self.epoch_s, self.now_ns = epoch_s, now * NS
        self.cleanup = contextlib.ExitStack()
        self.poll = self.cleanup.enter_context(select.epoll())
        self.clients = self.cleanup.enter_context(concurrent.futures.ThreadPoolExecutor(1))
        self.readers: dict[int, Callable[[], None]] = {}
        self.turns: dict[str, socket.socket] = {}
        self.deadlines: dict[str, int] = {}

    @property
    def now(self) -> float:
        return self.now_ns / NS

    def client_environment(self) -> dict[str, str]:
        """Returns the variables that set the clock of a program such as tocsinctl."""
        return preload("libclock_shift.so") | {"CLOCK_SHIFT_SECONDS": str(round(self.epoch_s + self.now - time.time()))}

    def start(self, name: str, argv: list[str], folder: str, log_path: str) -> subprocess.Popen[bytes]:
        near, far = socket.socketpair()
        settings = {"EPOCH_S": self.epoch_s, "NOW_NS": self.now_ns, "TURN_FD": far.fileno(), "POLL_FD": self.poll.fileno(),
                    "POLL_KEY": near.fileno()}
        with far, open(log_path, "ab") as log:
            process = subprocess.Popen(argv, cwd=folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                       env=os.environ | preload("libvirtual_clock.so") | {k: str(v) for k, v in settings.items()},
                                       pass_fds=[far.fileno(), self.poll.fileno()])
        for step in (near.close, process.wait, process.kill):
            self.cleanup.callback(step)
        near.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", PATIENCE_S, 0))
        self.turns[name] = near
        self.readers[near.fileno()] = partial(self.give_turn, name)
        self.await_turn_end(name)
        return process

    def give_turn(self, name: str) -> None:
        self.turns[name].send(struct.pack("q", self.now_ns))
        self.await_turn_end(name)

    def await_turn_end(self, name: str) -> None:
        if reply := self.turns[name].recv(8):
            (self.deadlines[name],) = struct.unpack("q", reply)
        else:
            self.forget(name)

    def forget(self, name: str) -> None:
        """Gives no more turns to a node that has exited."""
        self.deadlines.pop(name, None)

    def watch(self, connection: socket.socket, reader: Callable[[], None]) -> None:
        self.readers[connection.fileno()] = reader
        self.poll.register(connection, select.EPOLLIN)

    def serve(self, port: int, respond: Callable[[str, dict[str, str], bytes], tuple[int, str]]) -> None:
        """Serves HTTP without letting time pass. `respond` gets the path, headers and body, and returns the status and body."""
        server = self.cleanup.enter_context(socket.create_server((HOST, port), backlog=1024))

        def read(connection: socket.socket, data: bytearray) -> None:
            data.extend(more := connection.recv(1 << 20))
            head, separator, body = bytes(data).partition(b"\r\n\r\n")
            headers = dict(re.findall(r"\n([\w-]+): *([^\r]*)", head.decode()))
            if not more:
                connection.close()
            elif separator and len(body) >= int(headers.get("Content-Length", 0)):
                with connection:
                    status, text = respond(head.split()[1].decode(), headers, body)
                    connection.sendall(f"HTTP/1.1 {status} OK\r\nContent-Type: application/json\r\nConnection: close\r\n"
                                       f"Content-Length: {len(text.encode())}\r\n\r\n{text}".encode())

        def accept() -> None:
            connection = server.accept()[0]
            self.watch(connection, partial(read, connection, bytearray()))
        self.watch(server, accept)

    def settle(self) -> None:
        """Runs the nodes until none has input or a deadline that is due."""
        for name, deadline in list(self.deadlines.items()):
            if deadline <= self.now_ns:
                self.give_turn(name)
        while ready := self.poll.poll(0, 1):
            self.readers[ready[0][0]]()

    def run_until(self, at: float, stride_s: int = 1) -> None:
        """Time moves in strides, because a turn for each deadline would be too slow. A stride must be shorter than a lease."""
        while self.now < at:
            self.now_ns = (self.now_ns // NS + stride_s) * NS
            self.settle()

    def skip_to(self, at: float) -> None:
        """The nodes see the skipped time as a pause of all machines."""
        self.now_ns = max(self.now_ns, round(at * NS))
        self.settle()

    def call(self, client: Callable[[], T]) -> T:
        """Runs a client of the nodes. Meanwhile, time passes only while the nodes are idle, and no faster than real time."""
        future = self.clients.submit(client)
        while not future.done():
            if not self.poll.poll(0.01, 1):
                self.now_ns += NS // 100
            self.settle()
        return future.result()
