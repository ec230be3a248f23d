"""The packages on bare Debians, by what the pages say: docs/operate/setup.md is followed command by command for a hierarchy of two sites,
which pages, is upgraded from packages of the released commit, and purged.

It takes root, debootstrap, systemd-container, Debian's archive and half an hour, so it runs only with TOCSIN_LONG=1. PACKAGES and
PACKAGES_BEFORE may name folders with packages that deploy/package has made; otherwise it makes them."""
import collections
import contextlib
import crypt
import datetime
import json
import os
import re
import shutil
import subprocess
import tarfile
import threading
import time

import pytest
import told
from cluster import Receiver, request, wait_for
from hosts import ROOT, Host, Machine, Tree, debootstrap, debs, netns, own_mounts

pytestmark = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="TOCSIN_LONG=1 installs the packages on bare Debians")
FOLDER = os.path.abspath(os.environ.get("DRILL", os.path.join(ROOT, "build/drill")))
RELEASED = "d703e0e"  # it has no packaging of its own: that of today is put beside its sources
SITES, GLOBALS = ["fra1", "ams1"], ["g1", "g2", "g3"]
PORT = 8080  # of the receiver
PASSWORD = "correct horse"
PATIENCE_S = 180


# ---- packages and hosts ----

def package(name, source, commit):
    folder = os.environ.get(name) or os.path.join(FOLDER, name.lower())
    if not os.path.isdir(folder) or not os.environ.get(name):
        subprocess.run([os.path.join(ROOT, "deploy/package"), "--dir", folder, "--commit", commit, source], check=True)
    return folder


def released_with_packaging():
    """A repository whose newest commit is the released one with today's packaging."""
    source = os.path.join(FOLDER, "released")
    shutil.rmtree(source, ignore_errors=True)
    subprocess.run(["git", "clone", "-q", ROOT, source], check=True)
    git = ["git", "-C", source, "-c", "user.name=drill", "-c", "user.email=drill@example.org"]
    subprocess.run([*git, "checkout", "-q", RELEASED], check=True)
    subprocess.run([*git, "checkout", "-q", "origin/HEAD", "--", "deploy", "CMakeLists.txt", "docs/man"], check=True)
    date = subprocess.run([*git, "log", "-1", "--format=%cI"], check=True, capture_output=True, text=True).stdout.strip()
    subprocess.run([*git, "commit", "-q", "-m", "packaging"], check=True, env={**os.environ, "GIT_COMMITTER_DATE": date})
    return source


@pytest.fixture(scope="module")
def bare():
    own_mounts()
    os.makedirs(FOLDER, exist_ok=True)
    trees = os.path.join(FOLDER, "trees")
    os.makedirs(trees, exist_ok=True)
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", trees], check=True)  # dpkg syncs after every file
    return debootstrap(os.path.join(FOLDER, "bare"))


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


def needs(folder, *names):
    """The packages of Debian that ours depend on: hosts reach no archive."""
    said = [subprocess.check_output(["dpkg-deb", "-f", package, "Depends"], text=True) for package in debs(folder, *names)]
    return {re.match(r"\S+", n.strip())[0] for n in ",".join(said).split(",")} - {"tocsinctl"}


def tree(name, below, folder, later, *packages, kind=Tree, more=()):
    """With these packages of ours installed, as the page says, and what their later versions need."""
    t = kind(os.path.join(FOLDER, "trees"), name, below)
    t.install(*more, *needs(later, *packages), *[shutil.copy(d, t.path("/root")).replace(t.root, "") for d in debs(folder, *packages)])
    return t


# ---- pages ----

def blocks(page, heading):
    """The blocks of code below a heading: [(language, text)]."""
    with open(os.path.join(ROOT, "docs/operate", page), encoding="utf-8") as f:
        text = f.read()
    begin = text.index(f"\n## {heading}")
    end = text.find("\n## ", begin + 1)
    return re.findall(r"^```(\w*)\n(.*?)^```$", text[begin:end if end > 0 else None], re.MULTILINE | re.DOTALL)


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


class Hierarchy:
    """Two sites and three global nodes, set up by the page."""

    def __init__(self, net, edge, globe, names):
        self.net, self.folder = net, os.path.join(FOLDER, "trees")
        self.desk = Host(self.folder, "desk", edge.layers, net, names)
        self.trust(self.desk)
        self.desk.run(f"cd /root\n{blocks('setup.md', '2. Certificates')[0][1]}")
        self.globals = [self.make_global(g, globe, names) for g in GLOBALS]
        self.edges = [self.make_edge(s, e, edge, names) for s in SITES for e in ("e1", "e2")]
        self.log_in(self.desk)

    def trust(self, host):
        shutil.copy(os.path.join(self.folder, "trusted.crt"), host.path("/usr/local/share/ca-certificates"))
        host.run("update-ca-certificates")

    def log_in(self, host):
        settings = blocks("setup.md", "5. Try it")[0][1].replace("PASSWORD", PASSWORD.replace(" ", "%20"))
        os.makedirs(host.path("/root/.config/tocsin"))
        host.write("/root/.config/tocsin/tocsinctl.yml", settings)

    def bring(self, host, *names):
        for name in names:
            shutil.copy(self.desk.path(f"/root/{name}"), host.path("/root"))
        host.run(f"cd /root; install -m 0640 -t /etc/tocsin {' '.join(os.path.basename(n) for n in names)}")

    def make_global(self, node, layer, names):
        host = Host(self.folder, node, layer.layers, self.net, names)
        self.trust(host)
        self.bring(host, "pki/ca.pem", "pki/ca.crl", f"pki/global.{node}.pem", f"pki/global.{node}.key", "cluster.key")
        (_, self.web_url), (_, web), (_, flags), (_, start) = blocks("setup.md", "3. Global nodes")
        config = blocks("configuration.md", "The global tier: global.yml")[0][1]
        config = re.sub(r"^globals:\n(  - .*\n)*", "globals:\n" + "".join(
            f'  - {{name: {g}, url: "https://{g}.example.org:9193"}}\n' for g in GLOBALS), config, flags=re.MULTILINE)
        host.write("/etc/tocsin/global.yml", re.sub(r"https://(pager|chat)\.example\.org", f"http://{netns.HUB}:{PORT}", config))
        hashed = crypt.crypt(PASSWORD, crypt.mksalt(crypt.METHOD_BLOWFISH, rounds=16))
        host.write("/etc/tocsin/web.yml", re.sub(r"ann: .*", f"ann: {hashed}", web))
        for name in ("web.pem", "web.key"):
            shutil.copy(os.path.join(self.folder, name), host.path("/etc/tocsin"))
        host.run("chgrp tocsin /etc/tocsin/*; chmod 0640 /etc/tocsin/web.key")
        host.write("/etc/default/tocsin-global", flags.replace("https://g1", f"https://{node}").replace("global.g1", f"global.{node}"))
        host.run(start)
        return host

    def make_edge(self, site, node, layer, names):
        host = Host(self.folder, f"{site}-{node}", layer.layers, self.net, names)
        self.bring(host, "pki/ca.pem", "pki/ca.crl", f"pki/site.{site}.edge.{node}.pem", f"pki/site.{site}.edge.{node}.key")
        (_, federation), (_, flags), (_, start) = blocks("setup.md", "4. Edges")[:3]
        own = host.read("/usr/share/doc/tocsin-edge/examples/alertmanager.yml")
        host.write("/etc/tocsin/alertmanager.yml", own.replace("https://chat.example.org", f"http://{netns.HUB}:{PORT}"))
        host.write("/etc/tocsin/federation.yml", federation.replace("fra1", site).replace("edge.e1", f"edge.{node}"))
        host.write("/etc/default/tocsin-edge", flags.replace("fra1", site).replace("peer-name=e1", f"peer-name={node}"))
        host.run(start)
        return host


def back_up_and_restore(host, kind):
    """By the page; what its timer does every hour is done now."""
    switch_on, bring_back = (text.replace("tocsin-edge", kind) for _, text in blocks("recovery.md", "Backups"))
    host.run(switch_on)
    host.run(f"systemctl start tocsin-backup@{kind}")
    assert "verified successfully" in host.read(f"/var/log/units/tocsin-backup@{kind}.service.log")
    host.run(bring_back)


def renew_by_timer(desk):
    """By the page; nothing is copied here."""
    switch_on = blocks("tls.md", "Renew")[2][1]
    desk.write("root/push", '#!/bin/sh -e\ntest -s "$TOCSIN_CERT"\necho "brought to $TOCSIN_SITE/$TOCSIN_NODE"\n', 0o755)
    desk.run(f"cd /root\ntocsinctl pki issue site fra1/e1 --dir pki --days 9\n{switch_on}")
    desk.run("systemctl start tocsin-pki-renew")


def upgrade(host, folder, *names):
    files = [shutil.copy(d, host.path("/root")).replace(host.root, "") for d in debs(folder, *names)]
    host.run(f"apt-get install -qq -y {' '.join(files)}")


def held(desk):
    """The sites whose paging duty a global node has."""
    return set(re.findall(r"^(\w+) .* g[123] ", desk.run("tocsinctl sites", check=False)[1], re.MULTILINE))


def incidents(desk):
    return [line.split() for line in desk.run("tocsinctl incidents list").splitlines()[1:]]


def pages_of(receiver, name):
    return [r for r in receiver.pages() if name in str(r["body"]) and r["body"]["status"] == "firing"]


def fire(desk, name):
    desk.run(f"tocsinctl --alertmanager.url=http://e1.fra1.example.org:9093 alert add alertname={name} severity=critical")


def test_a_hierarchy_by_the_page_is_upgraded_and_removed(bare, new, hosts):
    old = package("PACKAGES_BEFORE", "" if os.environ.get("PACKAGES_BEFORE") else released_with_packaging(), "HEAD")
    edge, globe = (tree(f"{kind}-layer", [bare], old, new, f"tocsin-{kind}", "tocsinctl") for kind in ("edge", "global"))
    with netns.Net(["desk", *GLOBALS, *(f"{s}-{e}" for s in SITES for e in ("e1", "e2"))]) as net:
        names = {f"{g}.example.org": net.address(g) for g in GLOBALS}
        names |= {f"{e}.{s}.example.org": net.address(f"{s}-{e}") for s in SITES for e in ("e1", "e2")}
        names["tocsin.example.org"] = net.address("g1")
        web_certificates(os.path.join(FOLDER, "trees"), [*(f"{g}.example.org" for g in GLOBALS), "tocsin.example.org"])
        with net.inside():
            receiver = Receiver(PORT, os.path.join(FOLDER, "pages.jsonl"), host=netns.HUB)
        h = Hierarchy(net, edge, globe, names)
        hosts += h.edges + h.globals

        wait_for("both sites' paging duty to be held", PATIENCE_S, lambda: held(h.desk) == set(SITES), every=2)
        fire(h.desk, "Drill")
        wait_for("the page", PATIENCE_S, lambda: pages_of(receiver, "Drill"))
        drill = next(i for i in incidents(h.desk) if "Drill" in i)[0]
        h.desk.run(f"tocsinctl incidents ack {drill}")
        silence = h.desk.run("tocsinctl --alertmanager.url=http://e1.fra1.example.org:9093 silence add alertname=Muted --comment=x").strip()

        for host in hosts:
            kind = "tocsin-global" if host in h.globals else "tocsin-edge"
            pid = host.read(f"/run/units/{kind}.service")
            if host in h.globals:  # this key is younger than the released version
                host.write("/etc/tocsin/global.yml", host.read("/etc/tocsin/global.yml") + h.web_url)
            upgrade(host, new, kind, "tocsinctl")
            assert host.read(f"/run/units/{kind}.service") != pid  # it was restarted
        wait_for("the silence", PATIENCE_S, lambda: silence in h.desk.run(
            "tocsinctl --alertmanager.url=http://e1.fra1.example.org:9093 silence query -q"), every=1)
        wait_for("the duty again", PATIENCE_S, lambda: held(h.desk) == set(SITES), every=2)
        assert next(i for i in incidents(h.desk) if i[0] == drill)[1] == "acknowledged"
        fire(h.desk, "Second")
        wait_for("the second page", PATIENCE_S, lambda: pages_of(receiver, "Second"))
        assert h.web_url.split()[1] in str(pages_of(receiver, "Second"))
        assert len(pages_of(receiver, "Drill")) == 1

        upgrade(h.desk, new, "tocsin-edge", "tocsinctl")
        renew_by_timer(h.desk)
        assert "brought to fra1/e1" in h.desk.read("/var/log/units/tocsin-pki-renew.service.log")
        for host, kind in ((h.edges[0], "tocsin-edge"), (h.globals[0], "tocsin-global")):
            h.trust(host)
            h.log_in(host)
            back_up_and_restore(host, kind)
            wait_for("the duty after the restore", PATIENCE_S, lambda: held(h.desk) == set(SITES), every=2)
        assert next(i for i in incidents(h.desk) if i[0] == drill)[1] == "acknowledged"
        assert len(pages_of(receiver, "Drill")) == len(pages_of(receiver, "Second")) == 1

        for host in (h.edges[0], h.globals[0]):
            host.run("apt-get remove -qq -y 'tocsin*'")
            assert host.run("ls /etc/tocsin") and host.run("ls /var/lib/tocsin-*/tocsin.db")
            host.run("apt-get purge -qq -y 'tocsin*'")
            left = [path for path in traces(host) if not path.startswith(("/var/log/units/", "/run/units/"))]
            assert left == [], left
            assert host.run("ls /var/backups/tocsin-*/*")  # they stay
            assert "tocsin:" in host.read("/etc/passwd")  # as Debian's daemons leave theirs
        receiver.close()


# ---- under systemd ----

FEDERATION = ("--cluster.listen-address= --federation.trust-domain=example.org --federation.cert-file=/etc/tocsin/global.g1.pem "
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


def test_systemd_runs_the_units_as_they_ship(bare, new):
    """With all that they forbid the processes; the timers go and come with the packages."""
    ours = ["tocsin-edge", "tocsin-global", "tocsinctl"]
    m = tree("systemd", [bare], new, new, *ours, kind=Machine, more=["systemd-sysv", "dbus"])
    m.boot()
    try:
        wait_for("systemd", PATIENCE_S, m.is_up, every=1)
        m.run("cd /root; tocsinctl pki init --dir pki --trust-domain example.org; tocsinctl pki issue global g1 --dir pki\n"
              "head -c 32 /dev/urandom | base64 >cluster.key; doc=/usr/share/doc\n"
              "install -m 0640 -t /etc/tocsin $doc/tocsin-*/examples/* pki/ca.pem pki/ca.crl pki/global.g1.* cluster.key")
        for name, flags in (("tocsin-edge", "--cluster.listen-address="), ("tocsin-global", FEDERATION)):
            m.write(f"/etc/default/{name}", f'ARGS="{flags}"\n')
            m.run(f"systemctl enable --now {name}")
            m.run(blocks("recovery.md", "Backups")[0][1].replace("tocsin-edge", name))
            m.run(f"systemctl start tocsin-backup@{name}")
            assert "verified successfully" in m.run(f"journalctl --no-pager -u tocsin-backup@{name}")
        renew_by_timer(m)
        assert "brought to fra1/e1" in m.run("journalctl --no-pager -u tocsin-pki-renew")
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
        m.nspawn.terminate()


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
        later = hosts[1].run("tocsinctl --alertmanager.url=http://localhost:9093 silence add alertname=Later --comment=x").strip()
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
        tar.extractall(folder, numeric_owner=True)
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
