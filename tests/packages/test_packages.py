"""Tests the packages on minimal Debian systems with the commands from the manual. One deployment follows docs/operate/setup-manual.md, and
another is upgraded from the previous release, backed up, restored and purged.

It takes root, debootstrap, systemd-container, Debian's archive and half an hour, so it runs only with TOCSIN_LONG=1. PACKAGES and
RELEASED_PACKAGES may name folders with packages that deploy/package has made; otherwise it makes them."""
import collections
import contextlib
import datetime
import json
import os
import re
import shutil
import subprocess
import tarfile
import threading
import time
from pathlib import Path

import pytest
import told
import yaml
from cluster import Receiver, request, wait_for
from device_host import follow_device_guide
from first_use import Workstation, follow_backtest_guide, follow_tutorial, prometheus_with_past_alerts
from hosts import FOLDER, ROOT, Host, Machine, Tree, bare_system, blocks, debs, needs, netns, package
from released import PREVIOUS
from sandboxes import follow_renewal_and_backup_guides

pytestmark = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="TOCSIN_LONG=1 installs the packages on bare Debians")
SITES, GLOBALS = ["fra1", "ams1"], ["g1", "g2"]
EDGES = ["e1", "e2"]
PORT = 8080  # of the receiver
PATIENCE_S = 180
HOME = "/root"  # The home directory inside each test machine.


# ---- packages and hosts ----

@pytest.fixture(scope="module")
def bare():
    return bare_system()


@pytest.fixture
def hosts():
    """Those of a test; their logs are in build/drill/logs afterwards."""
    made = []
    shutil.rmtree(os.path.join(FOLDER, "logs"), ignore_errors=True)
    yield made
    for host in made:
        host.keep_logs(os.path.join(FOLDER, "logs"))


@pytest.fixture(scope="module")
def new():
    return package("PACKAGES", ROOT, "HEAD")


def tree(name, below, folder, later, *packages, kind=Tree, more=()):
    """With these packages of ours installed, as the page says, and what their later versions need."""
    t = kind(os.path.join(FOLDER, "trees"), name, below)
    t.install(*more, *needs(later, *packages), *[shutil.copy(d, t.path("/root")).replace(t.root, "") for d in debs(folder, *packages)])
    return t


# ---- following the guides ----

def commands(guide, heading):
    return blocks(guide, heading, "sh")[0]


def merged(old, new):
    return old | {key: merged(old.get(key), value) for key, value in new.items()} if isinstance(old, dict) else new


def edit(host, path, example="{}", remove=()):
    """Merges an example into a YAML file, and removes top-level keys from it."""
    config = merged(yaml.safe_load(host.read(path)), yaml.safe_load(example))
    host.write(path, yaml.safe_dump({key: value for key, value in config.items() if key not in remove}, sort_keys=False))


def web_certificates(folder, names):
    """An authority that everybody trusts, and a certificate for all these names."""
    def openssl(*args):
        subprocess.run(["openssl", *args], check=True, cwd=folder, capture_output=True)

    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout"]
    openssl("req", "-x509", *key, "trusted.key", "-out", "trusted.crt", "-days", "30", "-subj", "/CN=trusted")
    openssl("req", *key, "web.key", "-out", "web.csr", "-subj", "/CN=web")
    with open(os.path.join(folder, "san"), "w", encoding="utf-8") as f:
        f.write("subjectAltName=" + ",".join(f"DNS:{n}" for n in names))
    openssl("x509", "-req", "-in", "web.csr", "-CA", "trusted.crt", "-CAkey", "trusted.key", "-CAcreateserial", "-out", "web.pem",
            "-days", "30", "-extfile", "san")


# The hosts have no SSH server, so these shell functions record their arguments for Deployment.run.
RECORD_SSH = """\
record() { { printf '%s\\t' "$@"; echo; } >>"$HOME/recorded"; }
scp() { record scp "$@"; }
ssh() { record ssh "$@"; }
"""


class Deployment:
    """The admin machine and the nodes of the setup guide. The admin machine always has the new tocsinctl."""

    def __init__(self, name, net, bare, packages, new, hosts):
        self.net, self.folder, self.hosts, self.nodes = net, os.path.join(FOLDER, "trees", name), hosts, {}
        self.names = {self.dns_name(host): net.address(host) for host in net.hosts} | {"tocsin.example.org": net.address("g1")}
        self.layers = {kind: tree(f"{name}-{kind}", [bare], packages, new, f"tocsin-{kind}", "tocsinctl") for kind in ("edge", "global")}
        admin = tree(f"{name}-admin", [bare], new, new, "tocsinctl", more=["ca-certificates"])
        self.admin = Host(self.folder, "admin", admin.layers, net, self.names)
        self.globals = [self.add_host(node, "global") for node in GLOBALS]
        self.edges = [self.add_host(f"{site}-{edge}", "edge") for site in SITES for edge in EDGES]

    @staticmethod
    def dns_name(host):
        return ".".join([*reversed(host.split("-")), "example.org"])

    def add_host(self, name, kind):
        host = self.nodes[self.dns_name(name)] = Host(self.folder, name, self.layers[kind].layers, self.net, self.names)
        os.makedirs(host.path("/var/log/units"))
        self.hosts.append(host)
        return host

    def run(self, script, directory="/root"):
        """Runs a script on the admin machine, and then carries out its scp and ssh commands in order."""
        def path(argument):
            host, _, name = argument.removeprefix("root@").rpartition(":")
            return self.nodes[host].path(os.path.join("/root", name)) if host else self.admin.path(os.path.join(directory, name))

        self.admin.write(f"{HOME}/recorded", "")
        self.admin.run(f"{RECORD_SSH}cd {directory}\n{script}")
        for line in self.admin.read(f"{HOME}/recorded").splitlines():
            program, *arguments = line.removesuffix("\t").split("\t")
            if program == "scp":
                subprocess.run(["cp", "-r", *(path(a) for a in arguments if not a.startswith("-"))], check=True)
            else:
                self.nodes[arguments[0].removeprefix("root@")].run(f"cd /root\n{arguments[1]}")

    def generate(self):
        script, found = re.subn(r"--email \S+ --smtp \S+", f"--webhook http://{netns.HUB}:{PORT}/alice",
                                commands("setup-manual.md", "Generate the configuration"))
        assert found
        self.run(script)

    def start(self):
        for script in blocks("setup-manual.md", "Install and start the nodes", "sh"):
            self.run(script)

    def log_in(self, host):
        """Configures tocsinctl on a node."""
        trust(host, self.admin.path(f"{HOME}/tocsin/pki/ca.pem"))
        password = self.admin.read(f"{HOME}/tocsin/config/password").strip()
        os.makedirs(host.path(f"{HOME}/.config/tocsin"))
        host.write(f"{HOME}/.config/tocsin/tocsinctl.yml", f"global.url: https://alice:{password}@g1.example.org:9193\n")

    def use_trusted_certificate(self):
        heading = "Use a trusted web certificate"
        copy, reload = blocks("setup-manual.md", heading, "sh")
        web, web_url, settings = blocks("setup-manual.md", heading, "yaml")
        web_certificates(self.admin.path("/root"), [f"{name}.example.org" for name in (*GLOBALS, "g3", "tocsin")])
        trust(self.admin, self.admin.path(f"{HOME}/trusted.crt"))
        self.run(copy)
        for host in self.globals:
            edit(host, "/etc/tocsin/web.yml", web)
            edit(host, "/etc/tocsin/global.yml", web_url)
            host.run(reload)
        edit(self.admin, f"{HOME}/.config/tocsin/tocsinctl.yml", settings, remove=["ca"])

    def add_site(self):
        issue, flags, start = blocks("setup-manual.md", "Add a site", "sh")
        (federation,) = blocks("setup-manual.md", "Add a site", "yaml")
        added = {edge: self.add_host(f"nyc1-{edge}", "edge") for edge in EDGES}
        self.run(issue, f"{HOME}/tocsin")
        first_line, other_lines = flags.split("\n", 1)
        for edge, host in added.items():
            host.write("/etc/tocsin/federation.yml", federation.replace("edge.e1", f"edge.{edge}"))
            host.write("/etc/default/tocsin-edge", f"{first_line.replace('e1', edge)}\n{other_lines}")
            host.run(start)
        self.edges += added.values()

    def add_global_node(self):
        issue, flags, start = blocks("setup-manual.md", "Add a global node", "sh")
        global_nodes, uplink = blocks("setup-manual.md", "Add a global node", "yaml")
        added = self.add_host("g3", "global")
        for host in self.globals:
            edit(host, "/etc/tocsin/global.yml", global_nodes)
        self.run(issue, f"{HOME}/tocsin")
        self.run("scp web.pem web.key root@g3.example.org:/etc/tocsin/")
        added.write("/etc/default/tocsin-global", flags)
        added.run(start)
        for host in self.globals:
            host.run("""sed -i 's/^ARGS="/&--cluster.peer=g3.example.org:9194 /' /etc/default/tocsin-global""")
            host.run("systemctl restart tocsin-global")
        for host in self.edges:
            edit(host, "/etc/tocsin/federation.yml", uplink)
            host.run("systemctl reload tocsin-edge")
        self.globals.append(added)


def network(sites, global_nodes):
    return netns.Net(["admin", *global_nodes, *(f"{site}-{edge}" for site in sites for edge in EDGES)])


def trust(host, certificate):
    shutil.copy(certificate, host.path("/usr/local/share/ca-certificates/trusted.crt"))
    host.run("update-ca-certificates")


def back_up_and_restore(host, kind):
    """Follows the backup guide, but starts the backup without waiting for the timer."""
    host.run(commands("backup.md", "Enable hourly backups").replace("tocsin-edge", kind))
    host.run(f"systemctl start tocsin-backup@{kind}")
    assert "verified successfully" in host.read(f"/var/log/units/tocsin-backup@{kind}.service.log")
    host.run(commands("backup.md", "Restore a backup").replace("tocsin-edge", kind))


def renew_by_timer(admin, directory):
    """Follows the TLS guide for the CA in that directory, with a push script that copies nothing and needs no SSH key."""
    _, create_user, _, _, enable = blocks("tls.md", "Renew certificates without Ansible", "sh")
    admin.write(f"{directory}/push", '#!/bin/sh -e\ntest -s "$TOCSIN_CERT"\necho "pushed to $TOCSIN_SITE/$TOCSIN_NODE"\n')
    admin.run(f"cd {directory}\ntocsinctl pki issue site fra1/e1 --days 9\n{create_user}{enable}")
    admin.run("systemctl start tocsin-pki-renew")


def upgrade(host, folder, *names):
    files = [shutil.copy(d, host.path("/root")).replace(host.root, "") for d in debs(folder, *names)]
    host.run(f"apt-get install -qq -y -o Dpkg::Options::=--force-confold {' '.join(files)}")


def held(client, options=""):
    """Returns the sites for which a global node has paging duty."""
    return set(re.findall(r"^(\w+) .* g[123] ", client.run(f"tocsinctl sites {options}", check=False)[1], re.MULTILINE))


def incidents(client):
    return [line.split() for line in client.run("tocsinctl incidents list").splitlines()[1:]]


def pages_of(receiver, name):
    return [r for r in receiver.pages() if name in str(r["body"]) and r["body"]["status"] == "firing"]


def fire(client, name, site="fra1"):
    client.run(f"tocsinctl --alertmanager.url=http://e1.{site}.example.org:9093 alert add alertname={name} severity=critical")


def test_the_programs_are_hardened_and_do_not_need_the_toolchain(new: str, tmp_path: Path) -> None:
    for name in ("tocsin-edge", "tocsin-global", "tocsinctl"):
        subprocess.run(["dpkg-deb", "-x", *debs(new, name), tmp_path], check=True)
        dynamic = subprocess.check_output(["readelf", "-W", "--dynamic", "--dyn-syms", "--notes", tmp_path / "usr/bin" / name], text=True)
        assert not re.search(r"\(R(UN)?PATH\)|libstdc\+\+", dynamic)
        assert "BIND_NOW" in dynamic and "__memcpy_chk" in dynamic and "Build ID" in dynamic


def test_the_tutorial_and_the_backtest_guide(bare, new):
    installed = tree("first-use", [bare], new, new, "tocsin-edge", "tocsin-global", "tocsinctl")
    with netns.Net(["node"]) as net:
        system = Workstation("workstation", installed.layers, net)
        follow_tutorial(system)
        follow_backtest_guide(system, prometheus_with_past_alerts(bare))


def test_the_setup_guide_gives_a_deployment_that_pages_and_grows(bare, new, hosts):
    all_sites = {*SITES, "nyc1"}
    with network(all_sites, [*GLOBALS, "g3"]) as net:
        with net.inside():
            receiver = Receiver(PORT, os.path.join(FOLDER, "guide-pages.jsonl"), host=netns.HUB)
        d = Deployment("guide", net, bare, new, new, hosts)
        d.generate()
        d.start()
        wait_for("paging duty for both sites", PATIENCE_S, lambda: held(d.admin) == set(SITES), every=2)
        send, acknowledge = blocks("setup.md", "Send a test page", "sh")
        d.run(send)
        wait_for("the test page", PATIENCE_S, lambda: pages_of(receiver, "TestPage"))
        d.run(acknowledge)
        assert next(i for i in incidents(d.admin) if "TestPage" in i)[1] == "acknowledged"

        d.use_trusted_certificate()
        d.add_site()
        d.add_global_node()
        for options in ("", "--global.url=https://g3.example.org:9193"):
            wait_for("paging duty for all sites", PATIENCE_S, lambda o=options: held(d.admin, o) == all_sites, every=2)
        fire(d.admin, "Second", "nyc1")
        wait_for("a page for the new site", PATIENCE_S, lambda: pages_of(receiver, "Second"))
        assert "https://tocsin.example.org:9193" in str(pages_of(receiver, "Second"))
        assert len(pages_of(receiver, "TestPage")) == 1

        renew_by_timer(d.admin, f"{HOME}/tocsin")
        assert "pushed to fra1/e1" in d.admin.read("/var/log/units/tocsin-pki-renew.service.log")
        receiver.close()


def test_a_released_deployment_is_upgraded_restored_and_removed(bare, new, hosts):
    old = package("RELEASED_PACKAGES", ROOT, PREVIOUS.commit)
    with network(SITES, GLOBALS) as net:
        with net.inside():
            receiver = Receiver(PORT, os.path.join(FOLDER, "pages.jsonl"), host=netns.HUB)
        d = Deployment("upgrade", net, bare, old, new, hosts)
        d.generate()
        d.start()
        client = d.edges[-1]  # Its tocsinctl is upgraded together with the nodes.
        d.log_in(client)

        wait_for("paging duty for both sites", PATIENCE_S, lambda: held(client) == set(SITES), every=2)
        fire(client, "Drill")
        wait_for("the page", PATIENCE_S, lambda: pages_of(receiver, "Drill"))
        drill = next(i for i in incidents(client) if "Drill" in i)[0]
        client.run(f"tocsinctl incidents ack {drill}")
        silence = client.run("tocsinctl --alertmanager.url=http://e1.fra1.example.org:9093 silence add Muted --comment=x").split()[0]

        for host in d.edges + d.globals:
            kind = "tocsin-global" if host in d.globals else "tocsin-edge"
            pid = host.read(f"/run/units/{kind}.service")
            upgrade(host, new, kind, "tocsinctl")
            assert host.read(f"/run/units/{kind}.service") != pid  # The upgrade restarted the service.
        wait_for("the silence", PATIENCE_S, lambda: silence in client.run(
            "tocsinctl --alertmanager.url=http://e1.fra1.example.org:9093 silence query -q"), every=1)
        wait_for("paging duty after the upgrade", PATIENCE_S, lambda: held(client) == set(SITES), every=2)
        assert next(i for i in incidents(client) if i[0] == drill)[1] == "acknowledged"
        fire(client, "Second")
        wait_for("the second page", PATIENCE_S, lambda: pages_of(receiver, "Second"))
        assert len(pages_of(receiver, "Drill")) == 1

        for host, kind in ((d.edges[0], "tocsin-edge"), (d.globals[0], "tocsin-global")):
            d.log_in(host)
            back_up_and_restore(host, kind)
            wait_for("paging duty after the restore", PATIENCE_S, lambda: held(client) == set(SITES), every=2)
        assert next(i for i in incidents(client) if i[0] == drill)[1] == "acknowledged"
        assert len(pages_of(receiver, "Drill")) == len(pages_of(receiver, "Second")) == 1

        for host in (d.edges[0], d.globals[0]):
            host.run("apt-get remove -qq -y 'tocsin*'")
            assert host.run("ls /etc/tocsin") and host.run("ls /var/lib/tocsin-*/tocsin.db")
            host.run("apt-get purge -qq -y 'tocsin*'")
            left = [path for path in traces(host) if not path.startswith(("/var/log/units/", "/run/units/"))]
            assert left == [], left
            assert host.run("ls /var/backups/tocsin-*/*")  # they stay
            assert "tocsin:" in host.read("/etc/passwd")  # as Debian's daemons leave theirs
        receiver.close()


# ---- under systemd ----

FEDERATION = ("--cluster.listen-address=127.0.0.1:9194 --cluster.peer=127.0.0.1:9194 "  # The example enables editing.
              "--federation.trust-domain=example.org --federation.cert-file=/etc/tocsin/global.g1.pem "
              "--federation.key-file=/etc/tocsin/global.g1.key --federation.ca-file=/etc/tocsin/ca.pem "
              "--federation.crl-file=/etc/tocsin/ca.crl --web.external-url=http://g1.example.org:9193")
TIMERS = {"tocsin-backup@tocsin-edge.timer", "tocsin-backup@tocsin-global.timer", "tocsin-pki-renew.timer"}


def timers(machine):
    """Those that wait."""
    return set(re.findall(r"tocsin-\S+\.timer", machine.run("systemctl list-timers --no-pager")))


def traces(machine):
    """What is left of the packages, beside what an operator keeps."""
    return machine.run("find / -xdev \\( -name '*tocsin*' -o -user tocsin -o -group tocsin \\) ! -path '/proc/*' ! -path '/root/*' "
                       "! -path '/var/backups/*' ! -path /srv/tocsin").split()


def install_examples(machine: Machine) -> None:
    machine.run("cd /root; tocsinctl pki init --dir pki --trust-domain example.org; tocsinctl pki issue global g1 --dir pki\n"
                "head -c 32 /dev/urandom | base64 >cluster.key; doc=/usr/share/doc\n"
                "install -m 0640 -t /etc/tocsin $doc/tocsin-*/examples/*.yml pki/ca.pem pki/ca.crl pki/global.g1.* cluster.key")


def test_the_nodes_start_when_their_address_appears_late(bare: str, new: str) -> None:
    address, nodes = "10.77.0.9", "tocsin-edge tocsin-global"
    m = tree("late", [bare], new, new, *nodes.split(), "tocsinctl", kind=Machine, more=["systemd-sysv", "dbus", "iproute2"])
    install_examples(m)
    m.write("/etc/default/tocsin-edge", f'ARGS="--web.systemd-socket --cluster.listen-address={address}:9094"\n')
    m.write("/etc/default/tocsin-global", f'ARGS="{FEDERATION} --web.listen-address={address}:9193"\n')
    m.run(f"cd /etc/systemd/system; mkdir tocsin-edge.socket.d; cat >tocsin-edge.socket.d/address.conf\n"
          f"systemctl enable tocsin-edge.socket {nodes}", typed=f"[Socket]\nListenStream=\nListenStream={address}:9093\n")
    m.boot()
    try:
        wait_for("systemd", PATIENCE_S, m.is_up, every=1)
        restarts = f"systemctl show --value --property NRestarts {nodes}"
        wait_for("20 failed starts", PATIENCE_S, lambda: min(map(int, m.run(restarts).split())) >= 20, every=2)
        m.run(f"ip address add {address}/32 dev lo")
        wait_for("both nodes", PATIENCE_S, lambda: m.run(f"systemctl is-active {nodes} || true").split() == ["active"] * 2, every=1)
        m.run(f"tocsinctl --alertmanager.url=http://{address}:9093 alert query")
    finally:
        m.halt()


def test_systemd_runs_the_units_as_they_ship(bare, new):
    """With all that they forbid the processes; the timers go and come with the packages."""
    ours = ["tocsin-edge", "tocsin-global", "tocsinctl"]
    m = tree("systemd", [bare], new, new, *ours, kind=Machine, more=["systemd-sysv", "dbus"])
    m.boot()
    try:
        wait_for("systemd", PATIENCE_S, m.is_up, every=1)
        install_examples(m)
        for name, flags in (("tocsin-edge", "--cluster.listen-address="), ("tocsin-global", FEDERATION)):
            m.write(f"/etc/default/{name}", f'ARGS="{flags}"\n')
            m.run(f"systemctl enable --now {name}")
            m.run(commands("backup.md", "Enable hourly backups").replace("tocsin-edge", name))
            m.run(f"systemctl start tocsin-backup@{name}")
            assert "verified successfully" in m.run(f"journalctl --no-pager -u tocsin-backup@{name}")
        renew_by_timer(m, "/root")
        assert "pushed to fra1/e1" in m.run("journalctl --no-pager -u tocsin-pki-renew")
        assert timers(m) == TIMERS

        before = m.run("systemctl show -p MainPID tocsin-edge tocsin-global")
        m.run("cd /root; apt-get install -qq -y --reinstall ./tocsin*.deb")
        assert not set(before.split()) & set(m.run("systemctl show -p MainPID tocsin-edge tocsin-global").split())
        m.run("apt-get remove -qq -y 'tocsin*'")
        assert not timers(m)
        m.run("cd /root; apt-get install -qq -y ./tocsin*.deb; systemctl is-active tocsin-edge tocsin-global")
        assert timers(m) == TIMERS
        m.run("apt-get purge -qq -y 'tocsin*'")
        assert not timers(m) and traces(m) == []
        m.power_off()
    finally:
        m.halt()


def test_renewal_and_backups_work_in_their_sandboxes(bare, new):
    machine = tree("sandboxes", [bare], new, new, "tocsin-edge", "tocsin-global", "tocsinctl", kind=Machine, more=["systemd-sysv", "dbus"])
    follow_renewal_and_backup_guides(machine)


def test_emails_and_traps_page_under_systemd(bare, new):
    machine = tree("devices", [bare], new, new, "tocsin-edge", "tocsin-global", "tocsinctl", kind=Machine, more=["systemd-sysv", "dbus"])
    follow_device_guide(machine, prefix="/usr", examples="/usr/share/doc/tocsin-edge/examples/mail",
                        upgrade=f"apt-get install -qq -y --reinstall {HOME}/tocsin*.deb", remove="apt-get purge -qq -y 'tocsin*'")
    assert not os.path.exists(machine.path("/var/lib/tocsin-trap"))


# ---- from Debian's Alertmanager and back ----

MEMBERS = ["m1", "m2", "m3"]
INTERVAL_S, PEER_TIMEOUT_S = 20, 2.7  # else everything takes whole seconds, and two whose waits differ would end them at once
ALERTMANAGER_YML = f"""\
templates:
- '/etc/prometheus/alertmanager_templates/*.tmpl'
route: {{receiver: team, group_by: [alertname], group_wait: 1s, group_interval: {INTERVAL_S}s, repeat_interval: 4h}}
receivers:
- name: team
  webhook_configs: [{{url: "http://{netns.HUB}:{PORT}/hook/HOST"}}]
  slack_configs:
  - api_url_file: /etc/prometheus/slack.url
    channel: '#team'
    send_resolved: true
    title: '{{{{ template "own.title" . }}}}'
"""
TEMPLATE = '{{ define "own.title" }}our own: {{ .Status }} {{ .GroupLabels.alertname }}{{ end }}\n'
FLAGS = f"""\
# flags as people have them
ARGS="--cluster.peer=m1.example.org:9094 --cluster.peer=m2.example.org:9094 --cluster.peer=m3.example.org:9094 \\
      --storage.path=/var/lib/prometheus/alertmanager --cluster.peer-timeout={PEER_TIMEOUT_S * 1000:.0f}ms"
"""


class Prometheus:
    """Repeats all alerts to all members, whoever is there."""

    def __init__(self, net):
        self.net, self.alerts, self.lock, self.over = net, {}, threading.Lock(), False
        self.changes = collections.defaultdict(list)  # as told.py wants them
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        while not self.over:
            now = time.time()
            with self.lock:
                body = [{"labels": {"alertname": n}, "startsAt": stamp(starts), "endsAt": stamp(ends or now + 240)}
                        for n, (starts, ends) in self.alerts.items()]
            for member in MEMBERS:
                with contextlib.suppress(OSError):
                    request(f"http://{self.net.address(member)}:9093/api/v2/alerts", body, timeout=2)
            time.sleep(1)

    def fire(self, *names):
        with self.lock:
            for name in names:
                self.alerts[name] = (time.time(), None)
                self.changes[name].append((time.time(), "firing"))

    def end(self, name):
        with self.lock:
            self.alerts[name] = (self.alerts[name][0], time.time())
            self.changes[name].append((time.time(), "resolved"))


def stamp(at):
    return datetime.datetime.fromtimestamp(at, datetime.UTC).isoformat()


class Told:
    """What the receivers heard, and from whom: the path of each message ends with its host. edges: when a host had an edge; what comes
    while it changes counts as the edge's."""

    def __init__(self, receiver):
        self.receiver, self.edges = receiver, {}

    def rows(self, kind):
        rows = []
        for r in self.receiver.rows:
            _, to, host = r["path"].split("/")
            begin, end = self.edges.get(host, (told.FOR_EVER, told.FOR_EVER))
            if to == "slack":
                _, status, name = r["body"]["attachments"][0]["title"].rsplit(" ", 2)
            else:
                status, name = r["body"]["status"], r["body"]["groupLabels"]["alertname"]
            if to == kind:
                rows.append(told.Row(r["at"], name, status, f"{host}'s edge" if begin <= r["at"] < end else host))
        return sorted(rows)

    def heard(self, *news):
        """Whether both receivers have heard all of it: (status, name)."""
        return all(set(news) <= {(r.status, r.group) for r in self.rows(kind)} for kind in ("hook", "slack"))

    def is_resolved(self, name):
        """Returns whether the latest notification of an alert is a resolved one, at both receivers."""
        return all([r.status for r in self.rows(kind) if r.group == name][-1] == "resolved" for kind in ("hook", "slack"))

    def faults(self, changes, silences):
        """Without what Debian's Alertmanagers do to each other, which is printed only."""
        found = [f for kind in ("hook", "slack") for f in told.check(changes, silences, self.rows(kind))]
        for f in found:
            print(f"{'' if self.is_debians(f, changes) else '! '}{f.kind} {f.group}: {f.text}: {f.rows}")
        return [f for f in found if not self.is_debians(f, changes)]

    @staticmethod
    def is_debians(fault, changes):
        """Each waits for those before it, and then tells what was so when its wait began, if the log's entry does not have that: one of
        them has told the change meanwhile, or the entry has not arrived. At the next flush it knows."""
        if fault.kind not in ("stale", "repeated") or len(fault.rows) != 2 or not {r.by for r in fault.rows} <= set(MEMBERS):
            return False
        first, again = fault.rows
        since = first.at if fault.kind == "repeated" else max(at for at, _ in changes[fault.group] if at < again.at)
        return again.at < since + INTERVAL_S


def test_takes_the_place_of_debians_alertmanagers_and_gives_it_back(bare, new, hosts):
    layer = Tree(os.path.join(FOLDER, "trees"), "alertmanager", [bare])
    layer.install("prometheus-alertmanager", *needs(new, "tocsin-edge", "tocsinctl"))
    with netns.Net(MEMBERS) as net:
        names = {f"{m}.example.org": net.address(m) for m in MEMBERS}
        with net.inside():
            receiver = Receiver(PORT, os.path.join(FOLDER, "told.jsonl"), host=netns.HUB)
            prometheus = Prometheus(net)
        news = Told(receiver)
        hosts += [Host(os.path.join(FOLDER, "trees"), m, layer.layers, net, names) for m in MEMBERS]

        def ready(host):
            with net.inside():
                try:
                    return request(f"http://{net.address(host.name)}:9093/-/ready")[0] == 200
                except OSError:
                    return False

        def change(fired, ended):
            """One begins, one ends, and both receivers hear of both."""
            prometheus.fire(fired)
            prometheus.end(ended)
            wait_for(f"the news of {fired} and {ended}", PATIENCE_S, lambda: news.heard(("firing", fired), ("resolved", ended)))
            netns.until(time.time() + 5)  # the others hear who has said it

        for host in hosts:
            host.write("/etc/prometheus/alertmanager.yml", ALERTMANAGER_YML.replace("HOST", host.name))
            host.write("/etc/prometheus/slack.url", f"http://{netns.HUB}:{PORT}/slack/{host.name}\n")
            host.write("/etc/prometheus/alertmanager_templates/own.tmpl", TEMPLATE)
            host.write("/etc/default/prometheus-alertmanager", FLAGS)
            host.run("systemctl enable --now prometheus-alertmanager")
        for host in hosts:
            wait_for(f"{host.name} to settle", PATIENCE_S, lambda h=host: "gossip settled" in h.log("prometheus-alertmanager"))
        muted = hosts[0].run("amtool --alertmanager.url=http://localhost:9093 silence add alertname=Muted --comment=x").strip()
        netns.until(time.time() + 5)
        prometheus.fire("Muted", "A0", "A1", "A2")
        wait_for("the first messages", PATIENCE_S, lambda: news.heard(*(("firing", f"A{i}") for i in range(3))))

        for i, host in enumerate(hosts):
            files = [shutil.copy(d, host.path("/root")).replace(host.root, "") for d in debs(new, "tocsin-edge", "tocsinctl")]
            assert "tocsin-takeover" in host.run(f"apt-get install -qq -y {' '.join(files)}")
            code, said = host.run("tocsin-takeover", check=False, typed="n\n")
            assert code == 1 and "nothing was changed" in said and ready(host)
            news.edges[host.name] = (time.time(), told.FOR_EVER)
            host.run("tocsin-takeover --yes")
            wait_for(f"the edge of {host.name} to be ready", PATIENCE_S, lambda h=host: ready(h))
            change(f"B{i}", f"A{i}")
        for host in hosts:
            assert muted in host.run("tocsinctl --alertmanager.url=http://localhost:9093 silence query -q")
            assert "imported an Alertmanager data file" in host.log("tocsin-edge")
        later = hosts[1].run("tocsinctl --alertmanager.url=http://localhost:9093 silence add alertname=Later --comment=x").split()[0]
        netns.until(time.time() + 5)
        prometheus.fire("Later")

        for i, host in enumerate(hosts):
            host.run("tocsin-takeover --back --yes")
            news.edges[host.name] = (news.edges[host.name][0], time.time())
            # Before, it tells late what fired when it started, whatever has ended since.
            wait_for(f"{host.name} to settle", PATIENCE_S, lambda h=host: "gossip settled" in h.log("prometheus-alertmanager"))
            netns.until(time.time() + 10)
            change(f"C{i}", f"B{i}")
        for host in hosts:
            assert {muted, later} <= set(host.run("amtool --alertmanager.url=http://localhost:9093 silence query -q").split())
        # An Alertmanager that sent a stale notification corrects it only at its next flush.
        wait_for("the last resolved notification", PATIENCE_S, lambda: news.is_resolved(f"B{len(hosts) - 1}"))
        prometheus.over = True
        prometheus.thread.join()
        receiver.close()
        silenced = [(0, told.FOR_EVER)]
        assert news.faults(prometheus.changes, {"Muted": silenced, "Later": silenced}) == []


# ---- images ----

def unpack(layout, folder):
    """The only layer of an OCI layout; its configuration."""
    def blob(described):
        return os.path.join(layout, "blobs", described["digest"].replace(":", "/"))

    def read(path):
        with open(path, encoding="utf-8") as f:
            return json.load(f)

    manifest = read(blob(read(os.path.join(layout, "index.json"))["manifests"][0]))
    with tarfile.open(blob(manifest["layers"][0])) as tar:
        tar.extractall(folder, numeric_owner=True, filter="fully_trusted")
    return read(blob(manifest["config"]))["config"]


def test_an_image_runs_as_its_user_on_a_read_only_root(bare, new):
    trees = os.path.join(FOLDER, "trees")
    subprocess.run([os.path.join(ROOT, "deploy/image"), "--dir", f"{trees}/images", "--packages", new], check=True)
    root = f"{trees}/image"
    config = unpack(f"{trees}/images/tocsin-edge", root)
    assert not os.path.exists(f"{root}/bin/sh") and not os.path.exists(f"{root}/usr/bin/sh")
    shutil.copy(os.path.join(ROOT, "deploy/examples/alertmanager.yml"), f"{root}/etc/tocsin")
    subprocess.run(["mount", "--bind", root, root], check=True)
    subprocess.run(["mount", "-o", "remount,ro,bind", root], check=True)
    (volume,) = config["Volumes"]
    subprocess.run(["mount", "-t", "tmpfs", "-o", "uid=65532,mode=0700", "tmpfs", root + volume], check=True)
    with netns.Net(["pod"]) as net:
        process = net.start("pod", ["chroot", f"--userspec={config['User']}", root, *config["Entrypoint"], *config["Cmd"]])
        with net.inside():
            def ready():
                with contextlib.suppress(OSError):
                    return request(f"http://{net.address('pod')}:9093/-/ready")[0] == 200
            wait_for("the edge to be ready", PATIENCE_S, ready)
        process.terminate()
        assert process.wait(PATIENCE_S) == 0
