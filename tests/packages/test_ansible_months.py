"""Follows the Ansible setup guide, and then lets 200 days pass in which only the scheduled jobs run. The tests run in order.

Prometheus cannot use the shifted clock, so the test sends its Watchdog alert."""
import os
import shutil
import struct
from concurrent.futures import ThreadPoolExecutor

import pytest
from ansible_guide import DIRECTORY, PATIENCE_S, SITES, assert_pages, guide, incident_titles, install, run, send_alert, wait_until_healthy
from ansible_hosts import NODES, Hosts
from cluster import wait_for
from hosts import ROOT, bare_system, package

pytestmark = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="TOCSIN_LONG=1 runs the Ansible role against containers")
CLOCK = {"LD_PRELOAD": "/usr/lib/clock_shift.so", "CLOCK_SHIFT_FILE": "/etc/clock-shift"}
CLOCK_SETTINGS = [f"{name}={value}" for name, value in CLOCK.items()]


def install_clock(hosts):
    """The shifted clock applies to tocsin's services, to SSH sessions and to the test's commands."""
    library = os.path.join(os.environ["PROGRAMS"], "tests/packages/libhost_clock.so")
    for machine in hosts.machines.values():
        shutil.copy(library, machine.path(CLOCK["LD_PRELOAD"]))
        machine.write(CLOCK["CLOCK_SHIFT_FILE"], "\0" * struct.calcsize("l"))
        machine.write("/etc/environment", "\n".join(CLOCK_SETTINGS) + "\n")
        machine.run("mkdir /etc/systemd/system/tocsin-.service.d")
        machine.write("/etc/systemd/system/tocsin-.service.d/clock.conf", "[Service]\nEnvironmentFile=/etc/environment\n")
        machine.settings = CLOCK_SETTINGS


@pytest.fixture(scope="module")
def hosts():
    with Hosts(bare_system(), package("PACKAGES", ROOT, "HEAD"), NODES) as started:
        install_clock(started)
        install(started)
        send_watchdog(started)
        yield started


def service(node):
    return "tocsin-edge" if "." in node else "tocsin-global"


def cron_jobs(hosts):
    return [line.split(maxsplit=5) for line in hosts.control.run("crontab -l").splitlines() if not line.startswith("#")]


def on_services(hosts, command):
    with ThreadPoolExecutor(len(NODES)) as pool:
        list(pool.map(lambda node: hosts.machines[node].run(command.replace("tocsin-edge", service(node))), NODES))


def advance_to(hosts, day):
    """The nodes are stopped meanwhile, because a running edge treats a jump of its clock as a fault."""
    on_services(hosts, "systemctl stop tocsin-edge")
    for machine in hosts.machines.values():
        with open(machine.path(CLOCK["CLOCK_SHIFT_FILE"]), "r+b") as file:
            file.write(struct.pack("l", day * 86400))
    on_services(hosts, "systemctl start tocsin-edge")
    send_watchdog(hosts)


def send_watchdog(hosts):
    for site in SITES:
        send_alert(hosts, site, "alertname=Watchdog")


def run_jobs(hosts):
    for *_, command in cron_jobs(hosts):
        hosts.control.run(f"cd; env -i HOME=/root LOGNAME=root PATH=/usr/bin:/bin {' '.join(CLOCK_SETTINGS)} sh", typed=command)
    for node in NODES:
        hosts.machines[node].run(f"systemctl start $(systemctl show --value -p Unit tocsin-backup@{service(node)}.timer)")


def assert_no_alarm(hosts):
    assert [text for text in incident_titles(hosts) + [mail["Subject"] for mail in hosts.mails] if "Tocsin" in text] == []
    for site in SITES:
        assert "Tocsin" not in run(hosts, f"tocsinctl --alertmanager.url=http://e1.{site}.example.org:9093 alert query")


def test_the_jobs_are_scheduled(hosts):
    assert [job[2:5] for job in cron_jobs(hosts)] == [["*", "*", "*"]]
    for node in NODES:
        timer = f"tocsin-backup@{service(node)}.timer"
        hosts.machines[node].run(f"systemctl is-enabled {timer}; systemctl is-active {timer}; ls /var/backups/{service(node)}/*")


def test_alerts_page_and_no_alarm_opens_for_200_days(hosts):
    for step, day in enumerate(range(10, 201, 10)):
        advance_to(hosts, day)
        wait_until_healthy(hosts)  # Before the jobs, so that a late renewal cannot hide a warning.
        site = SITES[step % 2]
        send_alert(hosts, site, f"alertname=Day{day:03} severity=critical")
        run_jobs(hosts)
        assert_pages(hosts, f"Day{day:03}", site)
        assert_no_alarm(hosts)


def test_the_newest_backups_restore(hosts):
    """All nodes lose their data together, so that none can recover it from a peer."""
    run(hosts, "tocsinctl silence add alertname=Restored --duration=1d --comment=backup")
    run_jobs(hosts)
    stop, restore, start, check = guide("backup.md", "Restore a backup")[0].splitlines()
    for command in (stop, "rm -r /var/lib/tocsin-edge/*", restore, start):
        on_services(hosts, command)
    send_watchdog(hosts)
    wait_until_healthy(hosts)
    run(hosts, check)
    assert "Day200" in incident_titles(hosts) and "Restored" in run(hosts, "tocsinctl silence query")
    assert_pages(hosts, "AfterRestore")
    assert_no_alarm(hosts)


def test_renewal_needs_a_vault_password_only_for_encrypted_variables(hosts):
    encrypt = "ansible-vault encrypt --vault-password-file ~/.tocsin-vault-password"
    run(hosts, f"echo sesame >~/.tocsin-vault-password; {encrypt} config/people.yml secrets/cluster.key")
    run_jobs(hosts)
    run(hosts, f"mkdir group_vars; echo 'ansible_user: root' >group_vars/all.yml; {encrypt} group_vars/all.yml")
    with pytest.raises(AssertionError):
        run_jobs(hosts)
    hosts.control.write(f"{DIRECTORY}/ansible.cfg", guide("rollout.md", "Encrypt secrets in Git", "ini")[0])
    run_jobs(hosts)
    assert "ok: [e2.ams1.example.org]" in hosts.control.read(f"{DIRECTORY}/.rollout/renew.log")


def test_the_same_checks_fail_without_renewal(hosts):
    run(hosts, "sed -i 's/renewal: true/renewal: false/' config/jobs.yml\n" + guide("setup.md", "Install and start the nodes")[0])
    assert cron_jobs(hosts) == []
    advance_to(hosts, 270)
    assert "expires in" in run(hosts, "tocsinctl status", fails=True)
    wait_for("the alarm", PATIENCE_S, lambda: "TocsinCertificateExpiring" in str(incident_titles(hosts)), every=3)
    with pytest.raises(AssertionError):
        assert_no_alarm(hosts)
    advance_to(hosts, 300)
    assert "expired" in run(hosts, "tocsinctl status", fails=True)
