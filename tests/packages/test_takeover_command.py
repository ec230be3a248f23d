"""Replaces Debian's Alertmanager with tocsin-takeover on a single host, and switches back.

Each test runs in a chroot above this machine's own files, with the stand-in for systemctl. With TOCSIN_LONG=1, it also runs under real
systemd with the packages. Both need root."""
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from cluster import Receiver, wait_for
from hosts import FOLDER, ROOT, Host, Machine, Tree, bare_system, debs, needs, netns, own_mounts, package

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root for its mount and network namespaces")
PATIENCE_S = 60
AM = "prometheus-alertmanager"
PAGER = f"http://{netns.HUB}:8080"
CTL = "tocsinctl --alertmanager.url=http://127.0.0.1:9093"
CONFIG = "route: {{receiver: pager, group_by: [alertname], group_wait: 0s}}\nreceivers:\n- name: pager\n  webhook_configs:\n  - {}\n"


def build_chroot(directory: Path) -> list[str]:
    fetched = Path(os.environ["FETCHED"]).resolve()
    subprocess.run(["bash", "-ec", f'. deploy/lib/packages.sh; fetch_package {AM} "$1"', "fetch", fetched], check=True, cwd=ROOT)
    base = Tree(str(directory), "base", ["/"])
    subprocess.run(["cmake", "--install", os.environ["PROGRAMS"], "--prefix", "/usr"], check=True, capture_output=True,
                   env=os.environ | {"DESTDIR": base.root})
    for name in (f"usr/bin/{AM}", f"lib/systemd/system/{AM}.service"):
        shutil.copy(fetched / AM / name, base.path(name))
    shutil.copytree(fetched / AM / "usr/share/prometheus", base.path("usr/share/prometheus"), dirs_exist_ok=True, symlinks=True)
    base.run("rm -rf /etc/tocsin /etc/prometheus /etc/default/tocsin-* /var/lib/tocsin-edge /etc/systemd/system/* /srv/*\n"
             "for name in tocsin prometheus; do id $name || useradd --system --user-group $name; done\n"
             "install -d -m 2750 -g tocsin /etc/tocsin; install -d -m 0700 -o tocsin /var/lib/tocsin-edge\n"
             "install -d /etc/prometheus; install -d -o prometheus /var/lib/prometheus/alertmanager")
    shutil.copy(Path(ROOT, "deploy/debian/tocsin-edge.default"), base.path("/etc/default/tocsin-edge"))
    return base.layers


def build_container() -> list[str]:
    bare, packages = bare_system(), package("PACKAGES", ROOT, "HEAD")
    base = Tree(os.path.join(FOLDER, "trees"), "base", [bare])
    ours = [shutil.copy(path, base.path("/root")).replace(base.root, "") for path in debs(packages, "tocsin-edge", "tocsinctl")]
    base.install("--no-install-recommends", "systemd-sysv", "dbus", "curl", AM, *needs(packages, "tocsin-edge", "tocsinctl"), *ours)
    base.run(f"systemctl disable {AM}")
    return base.layers


@pytest.fixture(scope="module", params=["chroot", "systemd"] if os.environ.get("TOCSIN_LONG") == "1" else ["chroot"])
def system(request: pytest.FixtureRequest) -> Iterator[tuple[str, Path, list[str]]]:
    """The trees are not in pytest's temporary directory, because that is searched for logs after each test."""
    own_mounts()
    directory = Path(tempfile.mkdtemp())
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", directory], check=True)
    yield request.param, directory, build_chroot(directory) if request.param == "chroot" else build_container()
    subprocess.run(["umount", "--lazy", directory], check=True)
    directory.rmdir()


@pytest.fixture
def net() -> Iterator[netns.Net]:
    with netns.Net(["node"]) as network:
        yield network


@pytest.fixture
def pager(net: netns.Net, tmp_path: Path) -> Iterator[Receiver]:
    with net.inside():
        receiver = Receiver(8080, tmp_path / "pages.jsonl", host=netns.HUB)
    yield receiver
    receiver.close()


def boot(machine: Machine, net: netns.Net) -> None:
    machine.boot(os.path.join(netns.FOLDER, net.namespace("node")))
    wait_for("systemd", PATIENCE_S, machine.is_up, every=0.5)


@pytest.fixture
def host(system: tuple[str, Path, list[str]], net: netns.Net) -> Iterator[Tree]:
    kind, directory, layers = system
    if kind == "chroot":
        node = Host(str(directory / net.prefix), "node", layers, net, {})
    else:
        node = Machine(str(directory / net.prefix), "node", layers)
        boot(node, net)
    node.write("/etc/prometheus/alertmanager.yml", CONFIG.format(f"url: {PAGER}/default"))
    node.write(f"/etc/default/{AM}", 'ARGS="--cluster.listen-address="\n')
    yield node
    if kind == "systemd":
        node.run("journalctl --lines=40", check=False)
        node.halt()


def put(host: Tree, files: dict[str, str]) -> None:
    for name, text in files.items():
        Path(host.path(name)).parent.mkdir(parents=True, exist_ok=True)
        host.write(name, text)


def drop_in(host: Tree, service: str, settings: str) -> None:
    put(host, {f"/etc/systemd/system/{service}.service.d/test.conf": f"[Service]\n{settings}\n"})


def wait_until_listening(host: Tree) -> None:
    wait_for("port 9093", PATIENCE_S, lambda: host.run("curl -so /dev/null http://127.0.0.1:9093", check=False)[0] == 0)


def start(host: Tree, service: str = AM) -> None:
    host.run(f"systemctl daemon-reload; systemctl enable {service}; systemctl restart {service}")
    wait_until_listening(host)


def running(host: Tree) -> list[str]:
    return host.run(f"for s in tocsin-edge {AM} alertmanager; do ! systemctl is-active --quiet $s || echo $s; done").split()


def edge_process(host: Tree, name: str) -> list[str]:
    return host.run(f"cat /proc/$(systemctl show --value --property MainPID tocsin-edge)/{name}").split("\0")


def page(host: Tree, pager: Receiver, name: str) -> dict:
    host.run(f"{CTL} alert add alertname={name}")
    return wait_for("the page", PATIENCE_S, lambda: next((row for row in list(pager.rows) if name in str(row["body"])), None))


def failed_takeover(host: Tree) -> str:
    status, output = host.run("tocsin-takeover --yes", check=False)
    assert status == 1 and running(host) == [AM] and host.run(f"systemctl is-enabled tocsin-edge {AM} || true").split() == [
        "disabled", "enabled"]
    wait_until_listening(host)
    return output


def test_the_flags_and_environment_come_from_the_running_process(host: Tree, pager: Receiver) -> None:
    put(host, {"/srv/am/in use.yml": CONFIG.format(f"url: {PAGER}/drop-in")})
    host.run("install -d -o prometheus /srv/am/data")
    host.write("/srv/am/start", f'#!/bin/sh\nexec /usr/bin/{AM} --config.file "in use.yml" --storage.path=data --data.retention 200h '
               '--cluster.listen-address "" "$(cat /srv/am/flag)"\n', 0o755)
    host.write("/srv/am/flag", "--web.external-url=http://am.example.org/?it's \"a\\b\"")
    drop_in(host, AM, f"WorkingDirectory=/srv/am\nEnvironment=HTTP_PROXY=http://ops:a@{netns.HUB}:8080\nEnvironment=UNRELATED=1\n"
                      "ExecStart=\nExecStart=/srv/am/start")
    start(host)
    silence = host.run(f"{CTL} --no-version-check silence add alertname=Muted --comment=x").split()[0]
    assert "ops:a" not in host.run("tocsin-takeover --yes")
    assert page(host, pager, "Direct")["path"] == "/drop-in" and silence in host.run(f"{CTL} silence query -q")
    assert {"--data.retention=200h", "--cluster.listen-address=", host.read("/srv/am/flag")} <= set(edge_process(host, "cmdline"))
    assert "UNRELATED=1" not in edge_process(host, "environ")

    host.write("/etc/tocsin/alertmanager.yml", CONFIG.format("{url: 'http://pager.test/', http_config: {proxy_from_environment: true}}"))
    start(host, "tocsin-edge")
    assert page(host, pager, "Proxied")["path"] == "http://pager.test/"

    later = host.run(f"{CTL} silence add alertname=Later --comment=x").split()[0]
    host.run("tocsin-takeover --back --yes")
    wait_until_listening(host)
    assert running(host) == [AM] and later in host.run(f"{CTL} silence query -q")


def test_only_paths_are_rewritten_and_each_leads_to_the_same_content(host: Tree, pager: Receiver) -> None:
    put(host, {"/etc/prometheus/my templates/a.tmpl": '{{ define "near" }}near{{ end }}', "/etc/prometheus/url": f"{PAGER}/chat",
               "/etc/shared/b.tmpl": '{{ define "far" }}far{{ end }}', "/srv/etc/prometheus/token": "s3cret"})
    host.write("/etc/prometheus/alertmanager.yml", """\
templates:
- "/etc/prometheus/my templates/*.tmpl" # token_file: /nowhere
- ../shared/*.tmpl
route: {receiver: chat, group_wait: 0s}
receivers:
- name: chat
  slack_configs:
  - api_url_file: /etc/prometheus/url
    http_config: {authorization: {credentials_file: /srv/etc/prometheus/token}}
    title: '{{ template "near" }} {{ template "far" }} /etc/prometheus/rules.yml'
""")
    start(host)
    host.run("tocsin-takeover --yes; rm -r /etc/prometheus")
    start(host, "tocsin-edge")
    host.run(f"{CTL} alert add alertname=Paths")
    (row,) = wait_for("the message", PATIENCE_S, lambda: list(pager.rows))
    assert (row["path"], row["body"]["attachments"][0]["title"]) == ("/chat", "near far /etc/prometheus/rules.yml")


def test_settings_that_cannot_be_carried_over_are_refused(host: Tree) -> None:
    status, output = host.run("tocsin-takeover --yes", check=False)
    assert status == 1 and "start the service" in output

    drop_in(host, AM, "Environment=SSL_CERT_FILE=ca.pem")
    start(host)
    assert "SSL_CERT_FILE" in failed_takeover(host)

    config = "templates: [/srv/private/*.tmpl]\n" + CONFIG.format(f"{{url: '{PAGER}', http_config: {{bearer_token_file: lost}}}}")
    put(host, {"/srv/private/ca.pem": "", "/srv/private/a.tmpl": "", "/etc/prometheus/alertmanager.yml": config})
    host.run("chown prometheus /srv/private; chmod 700 /srv/private")
    drop_in(host, AM, "Environment=SSL_CERT_FILE=/srv/private/ca.pem")
    start(host)
    assert {"/srv/private/ca.pem", "/srv/private/a.tmpl", "/etc/prometheus/lost"} <= set(failed_takeover(host).splitlines())
    assert host.run("ls -A /etc/tocsin") == ""


@pytest.mark.parametrize("service", [AM, "alertmanager"])
def test_alertmanager_cannot_start_until_the_switch_back(host: Tree, net: netns.Net, service: str) -> None:
    unit = {f"/etc/systemd/system/{service}.service": f"[Service]\nUser=prometheus\nRestart=always\nExecStart=/usr/bin/{AM} "
                                                      "--cluster.listen-address=\n[Install]\nWantedBy=multi-user.target\n"}
    put(host, unit)
    start(host, service)
    host.run("tocsin-takeover --yes; systemctl stop tocsin-edge")

    host.run(f"rm -rf /etc/systemd/system/{service}.service*")  # Configuration management restores its own files.
    put(host, unit)
    host.run(f"systemctl daemon-reload; systemctl enable {service}")
    assert "Assertion failed" in host.run(f"! systemctl start {service}") and running(host) == []
    if isinstance(host, Machine):
        drop_in(host, "tocsin-edge", f"[Unit]\nAfter={service}.service")
        host.halt()
        boot(host, net)
        assert running(host) == ["tocsin-edge"]

    host.run("tocsin-takeover --back --yes")
    wait_until_listening(host)
    assert running(host) == [service]


def test_a_file_that_alertmanager_has_not_loaded_is_refused(host: Tree) -> None:
    start(host)
    host.write("/etc/prometheus/alertmanager.yml", CONFIG.format(f"url: {PAGER}/draft"))
    assert "differs from /etc/prometheus/alertmanager.yml" in failed_takeover(host)


def test_with_a_login_the_file_must_be_older_than_the_process(host: Tree) -> None:
    host.write("/etc/prometheus/web.yml", "basic_auth_users:\n  ops: " + host.run("echo x | tocsinctl hash-password"))
    host.write(f"/etc/default/{AM}", 'ARGS="--cluster.listen-address= --web.config.file=/etc/prometheus/web.yml"\n')
    start(host)
    latest_start = int(host.run("date +%s")) + 1
    touch = "cd /etc/prometheus; touch alertmanager.yml; stat -c %Z alertmanager.yml"
    wait_for("a later timestamp", PATIENCE_S, lambda: int(host.run(touch)) > latest_start)
    assert f"restart {AM}" in failed_takeover(host)
    start(host)
    host.run("tocsin-takeover --yes")


def test_alertmanager_returns_if_the_edge_runs_with_other_settings(host: Tree) -> None:
    start(host)
    put(host, {"/srv/other.yml": CONFIG.format(f"url: {PAGER}/other")})
    drop_in(host, "tocsin-edge", "ExecStart=\nExecStart=/usr/bin/tocsin-edge --config.file=/srv/other.yml "
                                 "--storage.path=/var/lib/tocsin-edge $ARGS")
    assert "--config.file" in failed_takeover(host).splitlines()


def test_alertmanager_returns_if_the_edge_names_a_file_that_was_not_copied(host: Tree) -> None:
    put(host, {"/etc/prometheus/own/a.tmpl": "",
               "/etc/prometheus/alertmanager.yml": "templates:\n- >-\n  own/*.tmpl\n" + CONFIG.format(f"url: {PAGER}")})
    start(host)
    assert "/etc/tocsin/own/a.tmpl" in failed_takeover(host).splitlines()


def test_alertmanager_returns_if_the_sandbox_hides_a_secret(host: Tree) -> None:
    if not isinstance(host, Machine):
        pytest.skip("only systemd has the sandbox")
    config = CONFIG.format(f"{{url: '{PAGER}', http_config: {{bearer_token_file: /home/ops/token}}}}")
    put(host, {"/home/ops/token": "s3cret", "/etc/prometheus/alertmanager.yml": config})
    start(host)
    output = failed_takeover(host)
    assert "/home/ops/token" in output.splitlines() and f"{AM} was started again" in output


def test_each_attempt_reads_the_flags_again_and_keeps_those_of_the_edge(host: Tree) -> None:
    def restart_with(flags: str) -> None:
        host.write(f"/etc/default/{AM}", f'ARGS="--cluster.listen-address= {flags}"\n')
        start(host)

    def copied() -> list[str]:
        return [flag for flag in edge_process(host, "cmdline") if flag.startswith(("--data.", "--log.", "--history.", "--web.ext"))]

    host.write("/etc/default/tocsin-edge", 'OTHER=1\nARGS="--history.retention 1h \\\n  --data.retention=1h"\n')
    restart_with("--data.retention=2h --log.format=json")
    drop_in(host, "tocsin-edge", "ExecStart=\nExecStart=/bin/false")
    failed_takeover(host)
    drop_in(host, "tocsin-edge", "")

    restart_with("--data.retention=3h --log.level=debug --web.external-url=http://localhost:9093/")
    host.run("tocsin-takeover --yes")
    assert copied() == ["--data.retention=3h", "--log.level=debug", "--history.retention=1h"] and "OTHER=1" in edge_process(host, "environ")

    host.run("tocsin-takeover --back --yes")
    restart_with("--web.external-url=http://127.0.0.1:9093/am")
    host.run("tocsin-takeover --yes")
    assert copied() == [f"--web.external-url=http://{host.run('uname -n').strip()}:9093/am", "--history.retention=1h"]
