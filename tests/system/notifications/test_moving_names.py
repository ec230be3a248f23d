"""Outgoing connections follow host names that move, and survive DNS outages. Everything runs in the test's own network namespaces."""
import contextlib
import itertools
import json
import os
import re
import socket
from pathlib import Path

import netns
import pytest
import smtp_server
from cluster import Cluster, Receiver, request, wait_for
from moving_hosts import NXDOMAIN, SERVFAIL, Dns, Host
from postgres import Postgres, Refused
from slack_server import Slack

LONG = os.environ.get("TOCSIN_LONG") == "1"
RECEIVERS = {"webhook", "proxy", "smtp"}
HOSTS = ["h1", "h2", "h3", "h4"]
WITH_OWN_DNS = 'for f in resolv.conf nsswitch.conf; do mount --bind $f /etc/$f; done; exec "$@"'


def until(what, condition):
    return wait_for(what, 180, condition, every=0.25)


class World(Cluster):
    numbers = itertools.count()

    def start(self, name, argv):
        super().start(name, ["unshare", "--mount", "sh", "-ec", WITH_OWN_DNS, "sh", *argv])

    def named(self, service):
        return f"{service}.test:{self.services[service]}"

    def address(self, name):
        return self.named("uplink") if ">" in name else super().address(name)

    def cluster_flags(self, mesh, name, members):
        """Only the first node of each tier knows a peer, and only by name."""
        port = 7000 if name in self.globals else 7001
        return [f"--cluster.listen-address=127.0.0.{name[-1]}:{port}", f"--cluster.peer-name={name[-2:]}", "--cluster.settle-timeout=1s",
                *([f"--cluster.peer=peer.test:{port}"] if name.endswith("1") else [])]

    def configure(self):
        self.write("resolv.conf", "nameserver 127.0.0.1\noptions timeout:2 attempts:1\n")
        self.write("nsswitch.conf", "passwd: files\nhosts: dns\n")
        self.write("dsn", "host=postgres.test user=tocsin dbname=postgres")
        self.write("token", self.slack.token)
        self.slack.socket_url = f"ws://{self.named('slack')}"
        self.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
        self.make_pki()
        self.write_configs(json.dumps({
            "receivers": [{"name": "pager", "webhook_configs": [{"url": f"http://{self.named('webhook')}/page"}]}],
            "teams": [{"name": "root", "escalation_policy": "root"}],
            "escalation_policies": [{"name": "root", "steps": [{"notify": [{"receiver": "pager"}]}]}],
            "cluster": {"secret_file": "cluster.key"}, "globals": [{"name": g, "url": self.global_url(g)} for g in self.globals],
            "history": {"postgres": {"dsn_file": "dsn"}},
            "access": {"oidc": {"issuer": f"https://{self.named('oidc')}", "client_id": "tocsin", "client_secret_file": "token"}},
            "buttons": {"slack": {"app_token_file": "token", "api_url": f"http://{self.named('slack')}/api",
                                  "response_url": self.slack.url}},
        }), json.dumps({
            "route": {"receiver": "all", "group_by": ["alertname"], "group_wait": "0s"},
            "receivers": [{"name": "all", "webhook_configs": [
                {"url": f"http://{self.named('webhook')}/direct"},
                {"url": "http://behind.test/", "http_config": {"proxy_url": f"http://{self.named('proxy')}"}},
            ], "email_configs": [{"to": "a@mail.test", "from": "b@mail.test", "smarthost": self.named("smtp"), "require_tls": False}]}],
        }))
        for edge in ("e1", "e2"):  # g2 only takes part in gossip.
            self.write(f"fra1-{edge}.yml", re.sub(r", \{name: g2.*?}", "", self.federation_yml("fra1", edge)))

    def move(self):
        self.host = next(self.hosts)
        self.dns.addresses.update(dict.fromkeys(self.services, self.host.address))

    def fire(self):
        name = f"Alert{next(self.numbers):03}"
        alert = {"labels": {"alertname": name, "severity": "critical"}, "endsAt": "2100-01-01T00:00:00Z"}
        assert self.post_alerts("fra1", "e1", [alert]) == 200
        return name

    def wait_delivered(self, name):
        def paths():
            return sorted(r["path"] for r in self.webhook.rows + self.proxy.rows if name in json.dumps(r["body"]))
        until("the page and both webhooks", lambda: len(set(paths())) == 3)
        until("the email", lambda: any(name.encode() in mail for mail in self.mails))
        assert paths() == ["/direct", "/page", "http://behind.test/"]

    def wait_all_services(self, name):
        def is_exported():
            with contextlib.suppress(Refused):
                return self.postgres.ask(f"SELECT 1 FROM tocsin.history h WHERE h::text LIKE '%{name}%'")
        self.wait_delivered(name)
        until("the history in PostgreSQL", is_exported)
        # No identity provider listens behind the host, so each login connects again.
        until("a connection for the login", lambda: request(self.global_url("g1") + "/auth/login") and "oidc" in self.host.reached())
        until("Socket Mode", lambda: len(self.slack.connections) > self.slack_connections)
        self.slack_connections = len(self.slack.connections)
        assert self.host.reached() == set(self.services)

    def metric(self, name):
        text = request(self.url("fra1/e1") + "/metrics")[1]
        values = re.findall(rf"^{name}(?:{{.*}})? (\S+)$", text, re.MULTILINE)
        assert values, name
        return sum(map(float, values))

    def failures(self):
        return self.metric("alertmanager_notification_requests_failed_total")

    def is_connecting(self, service):
        remote = f" {socket.inet_aton(self.host.address)[::-1].hex().upper()}:{self.services[service]:04X} 02 "
        return remote in Path("/proc/thread-self/net/tcp").read_text()


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    if reason := netns.missing():
        pytest.skip(reason)
    with contextlib.ExitStack() as stack:
        def closing(server):
            return stack.enter_context(contextlib.closing(server))
        w = World(tmp_path_factory.mktemp("world"), os.environ["PROGRAMS"], 20000, {"fra1": ["e1", "e2"]}, ["g1", "g2"])
        net = stack.enter_context(netns.Net(HOSTS))
        w.postgres = closing(Postgres("listen_addresses=127.0.0.1"))
        stack.enter_context(net.inside())
        w.postgres.start()
        w.dns, w.mails, w.slack, w.slack_connections = closing(Dns()), [], stack.enter_context(Slack("xapp-1-A1-secret")), 0
        w.webhook, w.proxy = (closing(Receiver(w.port(name), w.path(name + ".jsonl"))) for name in ("webhook", "proxy"))
        smtp = closing(smtp_server.Server(lambda *mail: w.mails.append(mail[-1]) or (200, {}, "")))
        w.services = {"uplink": w.port("g1/federation"), "smtp": smtp.server_address[1], "postgres": 5432, "slack": w.slack.server_port,
                      **{name: w.port(name) for name in ("webhook", "proxy", "oidc")}}
        w.hosts = (closing(Host(net, name, w.services)) for name in HOSTS)
        w.dns.addresses["peer"] = "127.0.0.9"
        w.move()
        w.configure()
        stack.callback(w.stop)
        w.start_global("g1")
        w.wait_ready("g1", 180)
        w.start_edge("fra1", "e1")
        w.wait_ready("fra1/e1", 180)
        w.wait_all_services(w.fire())
        yield w


def assert_move_is_followed(world, alert):
    world.move()
    notifications, heartbeats = world.failures(), world.metric("tocsin_uplink_heartbeats_failed_total")
    world.wait_all_services(alert)
    assert world.failures() <= notifications + len(RECEIVERS)
    assert world.metric("tocsin_uplink_heartbeats_failed_total") <= heartbeats + 2  # The heartbeat in flight, and one retry.


def test_the_old_address_refuses_connections(world):
    world.host.close()
    before, name = world.failures(), world.fire()
    until("failed notifications", lambda: world.failures() >= before + len(RECEIVERS))
    assert_move_is_followed(world, name)


def test_the_old_address_drops_packets(world):
    world.host.drop_packets()
    if not LONG:  # These connections take up to a minute to time out.
        world.host.disconnect(RECEIVERS | {"postgres", "slack"})
    name = world.fire()
    until("a stalled connection", lambda: world.is_connecting("smtp"))
    assert_move_is_followed(world, name)


@pytest.mark.parametrize("outage", [SERVFAIL, NXDOMAIN, "silent"])
def test_a_dns_outage_fails_no_notification(world, outage, monkeypatch):
    monkeypatch.setattr(world.dns, "outage", outage)
    before, world.dns.failed = world.failures(), set()

    def deliver():
        world.host.disconnect(RECEIVERS | {"uplink"})
        world.wait_delivered(world.fire())
        return world.dns.failed >= RECEIVERS | {"uplink"}
    until("a failed lookup of each name", deliver)
    assert world.failures() == before


def test_receivers_leave_an_old_address_that_still_works(world):
    world.move()
    until("connections to the new address", lambda: world.wait_delivered(world.fire()) or world.host.reached() >= RECEIVERS)


def test_gossip_finds_peers_at_their_new_address(world):
    world.start_global("g2")
    world.start_edge("fra1", "e2")
    world.dns.addresses["peer"] = "127.0.0.2"
    for node in ("fra1-e1", "g1"):
        until(f"the peer of {node}", lambda n=node: "peer joined the cluster" in Path(world.path(n + ".log")).read_text())
