"""A DNS server, and hosts that forward their ports to services on the hub's loopback interface."""
import contextlib
import select
import socket
import socketserver
import struct
import threading

from netns import NOBODY, ip

TYPE_A, SERVFAIL, NXDOMAIN = b"\0\1", 2, 3


class Query(socketserver.BaseRequestHandler):
    def handle(self):
        (packet, sock), dns = self.request, self.server
        question = packet[12:packet.index(0, 12) + 5]
        label = question[1:1 + question[0]].decode()
        if dns.outage:
            dns.failed.add(label)
        if dns.outage == "silent":
            return
        address = dns.addresses.get(label)
        code = dns.outage or (0 if address else NXDOMAIN)
        answer = b""
        if code == 0 and question[-4:-2] == TYPE_A:
            answer = struct.pack(">HHHIH", 0xc00c, 1, 1, 30, 4) + socket.inet_aton(address)
        sock.sendto(packet[:2] + struct.pack(">5H", 0x8180 | code, 1, bool(answer), 0, 0) + question + answer, self.client_address)


class Dns(socketserver.UDPServer):
    """`addresses` is keyed by the first label of a name. `outage` is None, "silent" or a response code."""

    def __init__(self):
        super().__init__(("127.0.0.1", 53), Query)
        self.addresses, self.outage, self.failed = {}, None, set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


class Host:
    """`ports` maps the names of services to their ports. `connections` has the name and socket of each accepted connection."""

    def __init__(self, net, name, ports):
        self.net, self.address, self.ports, self.connections = net, net.address(name), ports, []
        with net.inside(name):
            self.listeners = {service: socket.create_server((self.address, port)) for service, port in ports.items()}
        for service in ports:
            threading.Thread(target=self.accept, args=(service,), daemon=True).start()

    def accept(self, service):
        with self.listeners[service] as listener, contextlib.suppress(OSError):
            while True:
                near = listener.accept()[0]
                self.connections.append((service, near))
                threading.Thread(target=self.forward, args=(service, near), daemon=True).start()

    def forward(self, service, near):
        with near, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.ports[service])) as far:
            while data := (source := select.select([near, far], [], [])[0][0]).recv(65536):
                (near if source is far else far).sendall(data)

    def reached(self):
        return {service for service, _ in self.connections}

    def disconnect(self, services):
        for service, sock in self.connections:
            if service in services:
                with contextlib.suppress(OSError):
                    sock.shutdown(socket.SHUT_RDWR)

    def drop_packets(self):
        ip("-n", self.net.namespace("hub"), "neigh", "replace", self.address, "lladdr", NOBODY, "nud", "permanent", "dev", "eth0")

    def close(self):
        for listener in self.listeners.values():
            with contextlib.suppress(OSError):
                listener.shutdown(socket.SHUT_RDWR)
        self.disconnect(self.ports)
