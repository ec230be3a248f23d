"""A DNS server that caches its answers, including negative answers, for as long as the default configuration of CoreDNS does."""
import socket
import socketserver
import struct
import threading
import time

from netns import HUB

CACHE_S = 30
HEADER_BYTES, TYPE_A, RESPONSE, NO_SUCH_NAME, NAME_OF_QUESTION = 12, 1, 0x8580, 3, 0xC00C


class ClusterDns(socketserver.UDPServer):
    def __init__(self):
        super().__init__((HUB, 53), None)
        self.records, self.cache = {}, {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def lookup(self, name):
        if name not in self.cache or self.cache[name][0] <= time.monotonic():
            self.cache[name] = time.monotonic() + CACHE_S, self.records.get(name, [])
        return self.cache[name][1]

    def finish_request(self, request, client_address):
        query, labels, at = request[0], [], HEADER_BYTES
        while length := query[at]:
            labels.append(query[at + 1:at + 1 + length].decode())
            at += 1 + length
        addresses = self.lookup(".".join(labels))
        answers = addresses if struct.unpack_from("!H", query, at + 1) == (TYPE_A,) else []
        header = query[:2] + struct.pack("!5H", RESPONSE if addresses else RESPONSE | NO_SUCH_NAME, 1, len(answers), 0, 0)
        records = [struct.pack("!3HIH", NAME_OF_QUESTION, TYPE_A, 1, CACHE_S, 4) + socket.inet_aton(address) for address in answers]
        self.socket.sendto(header + query[HEADER_BYTES:at + 5] + b"".join(records), client_address)

    def close(self):
        self.shutdown()
        self.server_close()
