"""Delays and drops IP packets between two groups of hosts. It relays packets between tun devices, because not every kernel has netem."""
import collections
import fcntl
import os
import random
import select
import socket
import struct
import threading
import time

from installation import netns

IFF_TUN = 0x0001
PROBE_INTERVAL_S = 0.2


class LossyLink:
    """While `impaired` is true, the latency and the loss apply to each direction. Traffic within a group stays on the bridge."""

    def __init__(self, net: netns.Net, near: list[str], far: list[str], latency_s: float, loss: float, seed: int) -> None:
        self.latency_s, self.loss, self.random = latency_s, loss, random.Random(seed)
        self.impaired = self.closed = False
        self.packets = self.dropped = 0  # counted only while the link is impaired
        self.devices: dict[bytes, int] = {}  # by IP address
        for host in near + far:
            with net.inside(host):
                device = self.devices[socket.inet_aton(net.address(host))] = os.open("/dev/net/tun", os.O_RDWR)
                fcntl.ioctl(device, netns.TUNSETIFF, struct.pack("16sH22x", b"wan0", IFF_TUN | netns.IFF_NO_PI))
                netns.ip("address", "add", f"{net.address(host)}/32", "dev", "wan0")
                netns.ip("link", "set", "wan0", "up")
                for other in far if host in near else near:
                    netns.ip("route", "add", net.address(other), "dev", "wan0")
        self.thread = threading.Thread(target=self.relay, daemon=True)
        self.thread.start()

    def relay(self) -> None:
        queue: collections.deque[tuple[float, int, bytes]] = collections.deque()
        while not self.closed:
            timeout = max(0, queue[0][0] - time.monotonic()) if queue else 1
            for device in select.select(self.devices.values(), [], [], timeout)[0]:
                packet = os.read(device, 2048)
                version, destination = packet[0] >> 4, self.devices.get(packet[16:20])
                if version != 4 or destination is None:
                    continue
                self.packets += self.impaired
                if self.impaired and self.random.random() < self.loss:
                    self.dropped += 1
                else:
                    queue.append((time.monotonic() + (self.latency_s if self.impaired else 0), destination, packet))
            while queue and queue[0][0] <= time.monotonic():
                os.write(*queue.popleft()[1:])

    def close(self) -> None:
        self.closed = True
        self.thread.join()
        for device in self.devices.values():
            os.close(device)


class Probe:
    """Measures the round trip and the loss between two hosts with UDP echoes while the link is impaired."""

    def __init__(self, net: netns.Net, link: LossyLink, near: str, far: str) -> None:
        self.link, self.closed = link, False
        self.sent = self.echoed = 0
        self.round_trips: list[float] = []
        with net.inside(near):
            self.client = socket.socket(type=socket.SOCK_DGRAM)
        with net.inside(far):
            self.server = socket.socket(type=socket.SOCK_DGRAM)
        self.server.bind((net.address(far), 0))
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self) -> None:
        while not self.closed:
            if self.link.impaired:
                self.client.sendto(struct.pack("d", time.monotonic()), self.server.getsockname())
                self.sent += 1
            self.receive(PROBE_INTERVAL_S)
        self.receive(2 * self.link.latency_s + 1)  # Probes that are still in transit must not count as lost.

    def receive(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while ready := select.select([self.client, self.server], [], [], max(0, end - time.monotonic()))[0]:
            if self.server in ready:
                self.server.sendto(*self.server.recvfrom(8))
                self.echoed += 1
            if self.client in ready:
                self.round_trips.append(time.monotonic() - struct.unpack("d", self.client.recv(8))[0])

    def close(self) -> None:
        self.closed = True
        self.thread.join()
        self.client.close()
        self.server.close()
