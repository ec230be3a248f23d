"""The status check names a cluster port that is open only for TCP. One node advertises the port of a TCP proxy."""
import contextlib
import os
import select
import socket
import socketserver
import threading

import pytest
from cluster import HOST, Receiver, free_port_base
from test_status import ALERTMANAGER_YML, FEDERATION, GLOBAL_YML, WARNING, Deployment


class Forward(socketserver.BaseRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(self.server.target) as target:
            while True:
                source = select.select([self.request, target], [], [])[0][0]
                if not (data := source.recv(65536)):
                    return
                (target if source is self.request else self.request).sendall(data)


class ProxiedDeployment(Deployment):
    def cluster_flags(self, mesh, name, members):
        flags = super().cluster_flags(mesh, name, members)
        return [*flags, f"--cluster.advertise-address={HOST}:{self.proxy_port}"] if name == self.proxied else flags


@pytest.mark.parametrize(("node", "edges", "global_nodes"), [("fra1/e2", ["e1", "e2"], ["g1"]), ("g2", ["e1"], ["g1", "g2"])])
def test_status_names_the_port(tmp_path, node, edges, global_nodes):
    d = ProxiedDeployment(tmp_path, os.environ["PROGRAMS"], free_port_base(20), {"fra1": edges}, global_nodes)
    d.mesh, d.federation_extra, d.edge_user = True, FEDERATION, "demo:demo"
    d.receiver = Receiver(d.port("receiver"), d.path("pages.jsonl"))
    d.make_pki()
    d.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
    d.write("push.url", f"http://{d.address('receiver')}/push")
    with socketserver.ThreadingTCPServer((HOST, 0), Forward) as proxy:
        proxy.daemon_threads, proxy.target = True, (HOST, d.port(f"{node}/cluster"))
        d.proxied, d.proxy_port = node, proxy.server_address[1]
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        try:
            d.start_all()
            d.expect(WARNING, f"Allow UDP on port {d.proxy_port} ")
        finally:
            d.stop()
            d.receiver.close()
            proxy.shutdown()
