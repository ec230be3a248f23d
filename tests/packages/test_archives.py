"""Runs the release archives on minimal Debian systems, under QEMU and with the Ansible role. See tests/README.md for the requirements."""
import contextlib
import itertools
import os
import platform
import re
import shutil
import ssl
import tarfile
from pathlib import Path

import netns
import pytest
import yaml
from ansible_hosts import WEBHOOK, Hosts
from archives import SOURCE_NOT_REQUIRED
from cluster import Receiver, wait_for
from device_host import follow_device_guide
from first_use import Workstation, follow_backtest_guide, follow_tutorial, prometheus_with_past_alerts
from hosts import FOLDER, Machine, archive, bare_system, blocks, debootstrap
from sandboxes import follow_renewal_and_backup_guides
from sysroot import Apt, Sysroot, run

pytestmark = [
    pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="TOCSIN_LONG=1 builds and tests the release archives"),
    pytest.mark.skipif((platform.freedesktop_os_release().get("VERSION_CODENAME"), platform.machine()) != ("bookworm", "x86_64"),
                       reason="the archives are built and tested on Debian 12 for amd64"),
]
INSTALL = blocks("install.md", "Use a release archive", "sh")[0]
BUNDLES = {"debian": "/etc/ssl/certs/ca-certificates.crt", "rhel": "/etc/pki/tls/certs/ca-bundle.crt", "suse": "/etc/ssl/ca-bundle.pem"}
HTTPS_URL = "https://pager.example.org:8443"
PATIENCE_S = 180
numbers = itertools.count()


class System(Workstation):
    """A minimal Debian system in its own network, with both archives unpacked in /opt."""

    def __init__(self, bare, net, unpacked):
        super().__init__(f"archive-{next(numbers)}", [str(unpacked), bare], net, "/opt/amd64/bin:/usr/bin:/bin")

    def trust(self, certificate, bundle):
        os.makedirs(os.path.dirname(self.path(bundle)), exist_ok=True)
        self.write(bundle, certificate.read_text())


@pytest.fixture(scope="module")
def archives():
    return archive("ARCHIVES")


@pytest.fixture(scope="module")
def unpacked(archives, tmp_path_factory):
    root = tmp_path_factory.mktemp("unpacked")
    for architecture in ("amd64", "arm64"):
        (root / "opt" / architecture).mkdir(parents=True)
        run("tar", "--strip-components=1", "-xf", *archives.glob(f"*-{architecture}.tar.gz"), cwd=root / "opt" / architecture)
    return root


@pytest.fixture(scope="module")
def bare():
    return {"bookworm": bare_system(), "trixie": debootstrap(os.path.join(FOLDER, "bare-trixie"), "trixie")}


@pytest.fixture(scope="module")
def prometheus(bare):
    return prometheus_with_past_alerts(bare["bookworm"])


@pytest.fixture(params=["bookworm", "trixie"])
def system(request, bare, unpacked):
    with netns.Net(["node"]) as net:
        started = System(bare[request.param], net, unpacked)
        yield started
        started.as_user("[ ! -d demo ] || { demo/stop; tail demo/*/log; }")


@pytest.fixture
def certificate(tmp_path):
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=pager",
        "-addext", "subjectAltName=DNS:pager.example.org", "-keyout", "pager.key", "-out", "pager.pem", cwd=tmp_path)
    return tmp_path / "pager.pem"


@pytest.fixture
def receiver(system, certificate, tmp_path):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, certificate.with_suffix(".key"))
    with system.net.inside():
        started = Receiver(8443, tmp_path / "pages.jsonl", host=netns.HUB)
    accept = started.server.get_request

    def accept_with_tls():
        connection, address = accept()
        return context.wrap_socket(connection, server_side=True, do_handshake_on_connect=False), address

    started.server.get_request = accept_with_tls
    with contextlib.closing(started):
        yield started


def wait_for_page(receiver, name):
    wait_for(f"the page for {name}", PATIENCE_S, lambda: name in str(receiver.pages()))


@pytest.mark.parametrize("architecture", ["amd64", "arm64"])
def test_no_file_needs_a_newer_glibc(unpacked, architecture):
    top = unpacked / "opt" / architecture
    symbols = run("readelf", "--wide", "--dyn-syms", *top.glob("bin/*"), *top.glob("lib/tocsin/*"))
    assert max(map(int, re.findall(r"@GLIBC_2\.(\d+)", symbols))) == 34


@pytest.mark.parametrize("architecture", ["amd64", "arm64"])
def test_each_library_has_a_version_a_license_and_its_source(archives, unpacked, architecture):
    assert run("sha256sum", "--check", "sha256sums.txt", cwd=archives).count(": OK") == 3
    top = unpacked / "opt" / architecture
    rows = [line.split() for line in (top / "LIBRARIES").read_text().splitlines()[1:]]
    assert {row[0] for row in rows} >= {*os.listdir(top / "lib/tocsin"), "libre2.a", "libcrypt.a", "libevent.a", "uthash.h", "xxhash.h"}
    with tarfile.open(*archives.glob("*.sources.tar")) as tar:
        sources = set(map(os.path.basename, tar.getnames()))
    for _, package, _, source in rows:
        assert "copyright" in (top / f"share/doc/tocsin/licenses/{package}.txt").read_text().lower()
        assert re.sub(r"=(\d+:)?", "_", source) + ".dsc" in sources or source.split("=")[0] in SOURCE_NOT_REQUIRED
    assert {name.split("_")[0] for name in sources} >= {"tocsin.tar.gz", "libxcrypt", "libunistring", "gnutls28"}


def test_only_the_c_runtime_comes_from_the_system(system):
    paths = re.findall(r"=> (\S+)", system.run("ldd /opt/amd64/bin/*"))
    assert {os.path.basename(path) for path in paths if not path.startswith("/opt/amd64/")} == {
        "libc.so.6", "libm.so.6", "libresolv.so.2", "libgcc_s.so.1"}


def test_json_c_and_jansson_are_not_confused(system):
    output = system.run("LD_BIND_NOW=1 LD_DEBUG=bindings /opt/amd64/bin/tocsin-global --version 2>&1 | grep 'symbol .json_'")
    assert set(re.findall(r"file \S*/([\w-]+)\S* \[0\] to \S*/([\w-]+)", output)) - {("libjansson",) * 2, ("libjson-c",) * 2} == {
        ("tocsin-global", "libjson-c"), ("libcjose", "libjansson")}


def test_the_tutorial(system):
    follow_tutorial(system)


def test_the_backtest_guide(system, prometheus):
    follow_backtest_guide(system, prometheus)


@pytest.mark.parametrize("layout", BUNDLES)
def test_https_uses_the_certificates_of_the_system(system, receiver, certificate, layout):
    through_proxy = f"http_proxy={HTTPS_URL} tocsinctl --alertmanager.url=http://edge.example.org alert query"
    assert "certificate" in system.as_user(through_proxy, check=False)[1] and not receiver.fetched
    system.trust(certificate, BUNDLES[layout])
    system.as_user(through_proxy, check=False)
    assert receiver.fetched

    system.as_user(f"tocsinctl init demo --user alice --webhook {HTTPS_URL}/; demo/start\n"
                   "demo/tocsinctl alert add alertname=OverHttps severity=critical")
    wait_for_page(receiver, "OverHttps")


def test_time_zones_come_from_the_system(system):
    system.write("/tmp/alertmanager.yml", "route: {receiver: none}\nreceivers: [{name: none}]\n"
                 "time_intervals: [{name: week, time_intervals: [{weekdays: [monday], location: Europe/Berlin}]}]\n")
    system.as_user("tocsinctl check-config /tmp/alertmanager.yml")
    system.run("rm /usr/share/zoneinfo/Europe/Berlin")
    status, output = system.as_user("tocsinctl check-config /tmp/alertmanager.yml", check=False)
    assert status != 0 and "Europe/Berlin" in output


@pytest.mark.parametrize("system", ["bookworm"], indirect=True)
def test_arm64_pages_with_the_databases_of_amd64(system, receiver, certificate):
    apt = Apt(Path(FOLDER, "apt"), ["amd64", "arm64"])
    shutil.copytree(Sysroot(apt, Path(FOLDER, "arm64"), "arm64", ["libc6"]).path, system.path("/opt/glibc"), symlinks=True)
    shutil.copy(Sysroot(apt, Path(FOLDER, "qemu"), "amd64", ["qemu-user-static"]).path / "usr/bin/qemu-aarch64-static", system.path("/opt"))
    system.trust(certificate, BUNDLES["debian"])
    system.as_user(f"tocsinctl init demo --user alice --webhook {HTTPS_URL}/; demo/start\n"
                   "demo/tocsinctl silence add alertname=Noisy --comment=größer\n"
                   "demo/tocsinctl alert add alertname=FromAmd64 severity=critical")
    wait_for_page(receiver, "FromAmd64")
    system.as_user("demo/tocsinctl incidents ack --yes alertname=FromAmd64; demo/stop")

    for name in os.listdir(system.path("/opt/amd64/bin")):
        system.write(f"/opt/amd64/bin/{name}", f'#!/bin/sh\nexec /opt/qemu-aarch64-static -L /opt/glibc /opt/arm64/bin/{name} "$@"\n',
                     0o755)
    system.as_user("demo/start g1")  # The edge is still stopped, so the incident can only come from the database.
    assert "FromAmd64" in system.as_user("demo/tocsinctl incidents list --state acknowledged")
    system.as_user("demo/start dc1-e1")
    assert "größer" in system.as_user("demo/tocsinctl silence query")
    assert "FromAmd64" in system.as_user("demo/tocsinctl alert query")
    system.as_user("demo/tocsinctl alert add alertname=FromArm64 severity=critical")
    wait_for_page(receiver, "FromArm64")
    assert "acknowledged" in system.as_user("demo/tocsinctl incidents ack --yes alertname=FromArm64")


def test_the_installer(system):
    assert "as root" in system.as_user("/opt/amd64/install", check=False)[1]
    assert "is for x86_64" in system.run("/opt/arm64/install", check=False)[1]
    assert "remove its package" in system.run("touch /usr/bin/tocsinctl; /opt/amd64/install || rm /usr/bin/tocsinctl")
    assert system.run("find /usr/local -type f") == ""

    system.run("cp -r /opt/amd64 /opt/old; cd /opt/old; touch lib/tocsin/libold.so; echo 0.3.9~1 >share/tocsin/version; ./install\n"
               "echo ARGS=--log.level=debug >/etc/default/tocsin-edge")
    system.run("/opt/amd64/install; /opt/amd64/install; test ! -e /usr/local/lib/tocsin/libold.so; tocsin-edge --version")
    assert "is newer" in system.run("/opt/old/install", check=False)[1]
    system.run("/opt/old/install --allow-downgrade; /opt/old/install --remove")
    assert system.run("find /usr/local -type f") == ""
    assert system.read("/etc/default/tocsin-edge") == "ARGS=--log.level=debug\n"


def machine_with_archive(name, system, unpacked):
    machine = Machine(os.path.join(FOLDER, "trees"), name, [str(unpacked), system])
    machine.install("--no-install-recommends", "systemd-sysv", "dbus")
    machine.run("/opt/amd64/install")
    return machine


@pytest.mark.parametrize("release", ["bookworm", "trixie"])
def test_renewal_and_backups_work_in_their_sandboxes(bare, unpacked, release):
    follow_renewal_and_backup_guides(machine_with_archive(f"sandboxes-{release}", bare[release], unpacked))


@pytest.mark.parametrize("release", ["bookworm", "trixie"])
def test_emails_and_traps_page_under_systemd(bare, unpacked, release):
    machine = machine_with_archive(f"devices-{release}", bare[release], unpacked)
    follow_device_guide(machine, prefix="/usr/local", examples="/usr/local/share/doc/tocsin/examples/mail",
                        upgrade="/opt/amd64/install", remove="/opt/amd64/install --remove")


def test_the_ansible_role_installs_and_upgrades(bare, archives):
    with Hosts(bare["bookworm"], archives, ["g1", "e1"]) as hosts:
        control, edge = hosts.control, hosts.machines["e1"]

        def rollout(options="", fails=False):
            status, output = control.run(f"ansible-playbook -i /srv/inventory.yml /usr/local/share/tocsin/ansible/rollout.yml {options}",
                                         check=False)
            assert (status != 0) == fails
            return output

        def edge_process():
            return edge.run("systemctl show --value -p MainPID tocsin-edge")

        for path in [*archives.glob("*.tar.gz"), archives / "sha256sums.txt"]:
            shutil.copy(path, control.path("/srv/packages"))
        control.run(f"cd /srv/packages\n{INSTALL}")
        control.write("/srv/inventory.yml", yaml.safe_dump({
            "all": {"vars": {"ansible_user": "root", "ansible_pipelining": True, "tocsin_archives": "/srv/packages",
                             "tocsin_starter": {"user": "alice", "webhook": WEBHOOK}}},
            "tocsin_global": {"hosts": {"g1.example.org": {}}},
            "tocsin_edge": {"hosts": {"e1.example.org": {"tocsin_site": "fra1"}}}}))
        rollout("--check")
        assert edge.run("find /usr/local -name '*tocsin*'") == ""
        rollout()
        control.run("tocsinctl alert add alertname=Installed severity=critical")
        wait_for_page(hosts.receiver, "Installed")
        edge.run("systemctl start tocsin-backup@tocsin-edge; ls /var/backups/tocsin-edge/*")
        before = edge_process()
        assert re.findall(r"changed=(\d+)", rollout()) == ["0", "0"]

        assert "remove one of them" in rollout("-e tocsin_packages=/srv/packages", fails=True)
        control.run("cd /srv/packages; rm *-amd64.tar.gz")
        assert "no archive for x86_64" in rollout(fails=True)
        control.run("cd /srv/packages; top=$(echo *-amd64); echo 99.0.0 >$top/share/tocsin/version; tar -czf $top.tar.gz $top")
        assert "does not match sha256sums.txt" in rollout(fails=True)
        assert edge_process() == before

        control.run("cd /srv/packages; sha256sum *.tar.gz >sha256sums.txt")
        rollout()
        assert edge_process() != before and edge.read("/usr/local/share/tocsin/version") == "99.0.0\n"
        control.run("tocsinctl alert add alertname=Upgraded severity=critical")
        wait_for_page(hosts.receiver, "Upgraded")

        control.run("ssh e1.example.org sh -s -- --remove <$(echo /srv/packages/*-amd64/install)")
        assert edge_process() == "0\n" and edge.run("find /usr/local /etc/systemd -name '*tocsin*'") == ""
