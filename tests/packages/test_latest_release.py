"""Deploys the latest release with its own Ansible role, and upgrades the running hosts as docs/operate/upgrading.md describes. PACKAGES,
ARCHIVES, RELEASED_PACKAGES and RELEASED_ARCHIVES may name directories with existing builds."""
import os
import platform
import re
import shutil
from pathlib import Path

import pytest
import yaml
from ansible_hosts import WEBHOOK, Hosts
from cluster import wait_for
from hosts import ROOT, archive, bare_system, blocks, package
from released import PREVIOUS

pytestmark = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="TOCSIN_LONG=1 upgrades containers from the latest release")
SYSTEM = (platform.freedesktop_os_release().get("VERSION_CODENAME"), platform.machine())
needs_debian_12 = pytest.mark.skipif(SYSTEM != ("bookworm", "x86_64"), reason="the archives are built and tested on Debian 12 for amd64")
NODES = {"g1": "tocsin-global", "g2": "tocsin-global", "e1": "tocsin-edge", "e2": "tocsin-edge"}
PATIENCE_S = 180


def builds(kind):
    """Returns the directories with the released and the new build."""
    if kind == "packages":
        return package("RELEASED_PACKAGES", ROOT, PREVIOUS.commit), package("PACKAGES", ROOT, "HEAD")
    return archive("RELEASED_ARCHIVES", "--commit", PREVIOUS.commit, "--arch", "amd64"), archive("ARCHIVES")


def install_and_roll_out(control, kind, directory):
    control.run("rm -rf /srv/packages/*")
    for path in Path(directory).iterdir():
        if path.name.endswith((".deb", ".tar.gz", "sha256sums.txt")):
            shutil.copy(path, control.path("/srv/packages"))
    install = "apt-get install -qq -y ./tocsinctl_*.deb" if kind == "packages" else blocks("install.md", "Use a release archive", "sh")[0]
    control.run(f"cd /srv/packages\n{install}")
    prefix = "/usr" if kind == "packages" else "/usr/local"
    control.run(f"ansible-playbook -i /srv/inventory.yml {prefix}/share/tocsin/ansible/rollout.yml")


def running_versions(hosts):
    """Asks the executables of the running processes, so that a daemon that was not restarted shows its old version."""
    outputs = [hosts.machines[name].run(f"/proc/$(systemctl show --value -p MainPID {unit})/exe --version") for name, unit in NODES.items()]
    return {re.search(r"\d+\.\d+\.\d+", output)[0] for output in outputs}


def pages(hosts, name):
    return [page for page in hosts.receiver.pages() if name in str(page["body"]) and page["body"]["status"] == "firing"]


def fire(hosts, name):
    hosts.control.run(f"tocsinctl alert add alertname={name} severity=critical --end=2099-01-01T00:00:00Z")
    wait_for(f"the page for {name}", PATIENCE_S, lambda: pages(hosts, name))


@pytest.mark.parametrize("kind", ["packages", pytest.param("archives", marks=needs_debian_12)])
def test_a_running_deployment_keeps_its_state_and_pages_after_the_upgrade(kind):
    released, new = builds(kind)
    version = re.search(r"project\(tocsin VERSION ([\d.]+)", Path(ROOT, "CMakeLists.txt").read_text())[1]
    with Hosts(bare_system(), released, list(NODES)) as hosts:
        control = hosts.control
        control.write("/srv/inventory.yml", yaml.safe_dump({
            "all": {"vars": {"ansible_user": "root", "ansible_pipelining": True, f"tocsin_{kind}": "/srv/packages",
                             "tocsin_starter": {"user": "alice", "webhook": WEBHOOK}}},
            "tocsin_global": {"hosts": {"g1.example.org": {}, "g2.example.org": {}}},
            "tocsin_edge": {"vars": {"tocsin_site": "fra1"}, "hosts": {"e1.example.org": {}, "e2.example.org": {}}}}))
        install_and_roll_out(control, kind, released)
        assert running_versions(hosts) == {PREVIOUS.version}
        fire(hosts, "BeforeUpgrade")
        control.run("tocsinctl incidents ack --yes alertname=BeforeUpgrade")
        control.run("tocsinctl silence add alertname=Noisy --comment=OlderSilence --duration=1d")

        install_and_roll_out(control, kind, new)
        assert running_versions(hosts) == {version}
        assert "BeforeUpgrade" in control.run("tocsinctl incidents list --state acknowledged")
        assert "OlderSilence" in control.run("tocsinctl silence query")
        fire(hosts, "AfterUpgrade")
        assert len(pages(hosts, "BeforeUpgrade")) == len(pages(hosts, "AfterUpgrade")) == 1
        control.run("tocsinctl alert add alertname=Watchdog severity=none")  # Prometheus would send this heartbeat.
        wait_for("the status OK", PATIENCE_S, lambda: control.run("tocsinctl status", check=False)[0] == 0, every=3)
