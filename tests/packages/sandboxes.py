"""Runs the documented setups for renewal and backups under real systemd, and checks that the units' sandboxes apply."""
import re

from cluster import wait_for
from hosts import blocks

PATIENCE_S = 180
NODES = "g1.example.org g2.example.org e1.fra1.example.org e2.fra1.example.org e1.ams1.example.org e2.ams1.example.org"
HOME, ALICE_HOME = "/root", "/home/alice"  # The home directories inside the test machine.
RENEWAL = "tocsin-pki-renew"
DROP_INS = f"/etc/systemd/system/{RENEWAL}.service.d"
# Prints the actions that succeed. Without a sandbox, every user can do all of them.
PROBE = """\
#!/bin/sh
try() { if (eval "$2") 2>/dev/null; then echo "allowed: $1"; fi; }
try "write to /srv/public" 'rm "$(mktemp -p /srv/public)"'
try "write to /home/public" 'rm "$(mktemp -p /home/public)"'
try "see the host's /tmp" 'test -e /tmp/public'
try "gain privileges" 'grep -q "^NoNewPrivs:.0" /proc/self/status'
try "create a setuid file" 'chmod u+s "$(mktemp)"'
try "change the personality" 'setarch --uname-2.6 true'
echo "probe finished"
"""


def check_sandbox(machine, unit, allowed=()):
    """Runs PROBE as the unit's user, first without the sandbox and then before the unit's own command."""
    machine.write("/opt/probe", PROBE, 0o755)
    machine.run("install -d -m 1777 /srv/public /home/public /tmp/public")
    unconfined = machine.run(f'runuser -u "$(systemctl show --value -p User {unit})" /opt/probe')
    assert unconfined.count("allowed: ") == PROBE.count("\ntry ")
    drop_ins = f"/run/systemd/system/{unit}.service.d"
    machine.run(f"mkdir {drop_ins}; cat >{drop_ins}/probe.conf; systemctl daemon-reload; systemctl restart {unit}",
                typed="[Service]\nExecStartPre=/opt/probe\nStandardOutput=append:/run/probe.log\n")
    confined = machine.run(f"cat /run/probe.log; rm -r /run/probe.log {drop_ins}; systemctl daemon-reload; systemctl restart {unit}")
    assert "probe finished" in confined and re.findall("allowed: (.*)", confined) == list(allowed)


def authorize(machine, public_key):
    machine.run(f"cat {public_key} >>{HOME}/.ssh/authorized_keys")


def check_renewal(machine, directory, user):
    """Makes a certificate due, and checks that the service copies a new one to the node."""
    machine.run(f"cd {directory}; runuser -u {user} -- tocsinctl pki issue site fra1/e1 --days 9")
    name = "site.fra1.edge.e1.pem"
    due = machine.run(f"cat {directory}/pki/{name}")
    machine.run(f"rm -f /etc/tocsin/{name}; systemctl start {RENEWAL}")
    assert due != machine.run(f"cat {directory}/pki/{name}") == machine.run(f"runuser -u tocsin -- cat /etc/tocsin/{name}")


def generate(machine, directory, user):
    (script,) = blocks("setup-manual.md", "Generate the configuration", "sh")
    machine.run(f"cd {directory}; runuser -u {user} -- sh -e", typed=script)


def renew_as_dedicated_user(machine):
    push, create_user, create_key, renew, enable = blocks("tls.md", "Renew certificates without Ansible", "sh")
    machine.run(f"mkdir {HOME}/ca")
    generate(machine, f"{HOME}/ca", "root")
    machine.run(f"cd {HOME}/ca/tocsin; cat >push\n{create_user}{create_key}", typed=push)
    authorize(machine, "/srv/tocsin/.ssh/id_ed25519.pub")
    machine.run('echo "*.example.org $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/srv/tocsin/.ssh/known_hosts')
    login, commands = renew.split("\n", 1)
    machine.run(login, typed=commands)
    machine.run(enable)
    check_renewal(machine, "/srv/tocsin", "tocsin-pki")
    check_sandbox(machine, RENEWAL, allowed=["write to /home/public"])

    (hide_homes,) = blocks("tls.md", "Adjust the sandbox", "ini")
    machine.run(f"mkdir {DROP_INS}; cat >{DROP_INS}/override.conf; systemctl daemon-reload", typed=hide_homes)
    check_renewal(machine, "/srv/tocsin", "tocsin-pki")
    check_sandbox(machine, RENEWAL)
    machine.run(f"rm -r {DROP_INS}")


def check_documented_exceptions(machine, directory):
    """A push script that installs a local file fails until it has the settings from the TLS guide."""
    machine.write(f"{directory}/push", '#!/bin/sh -e\ninstall -o tocsin -m 0640 "$TOCSIN_CERT" /etc/tocsin\n', 0o755)
    machine.run(f"cd {directory}; tocsinctl pki issue site fra1/e1 --days 9")
    for setting in ("ReadWritePaths=/etc/tocsin", "CapabilityBoundingSet=CAP_CHOWN CAP_FOWNER"):
        assert machine.run(f"systemctl start {RENEWAL}", check=False)[0] != 0
        machine.run(f"echo {setting} >>{DROP_INS}/setup.conf; systemctl daemon-reload")
    check_renewal(machine, directory, "root")


def renew_as_root(machine):
    """The directory from `tocsinctl init` is first in root's home directory, and then in the private home directory of another user."""
    machine.run(f"useradd --create-home alice; chmod 700 {ALICE_HOME}; ssh-keygen -q -t ed25519 -N '' -f {HOME}/.ssh/id_ed25519")
    authorize(machine, f"{HOME}/.ssh/id_ed25519.pub")
    machine.write(f"{HOME}/.ssh/config", "StrictHostKeyChecking accept-new\nControlMaster auto\nControlPath ~/.ssh/control-%C\n")
    (schedule,) = blocks("setup-manual.md", "Schedule certificate renewal", "sh")
    for home, user in ((HOME, "root"), (ALICE_HOME, "alice")):
        generate(machine, home, user)
        machine.run(f"cd {home}; {schedule}")
        check_renewal(machine, f"{home}/tocsin", "root")
    check_sandbox(machine, RENEWAL, allowed=["write to /home/public"])

    machine.run(f"cd {ALICE_HOME}/tocsin; tocsinctl pki issue site fra1/e2 --days 9 --out {HOME}/e2")
    due = machine.run(f"cat {HOME}/e2.pem")
    machine.run(f"systemctl start {RENEWAL}")
    assert due != machine.run(f"cat {HOME}/e2.pem") == machine.run("cat /etc/tocsin/e2.pem")

    check_documented_exceptions(machine, f"{ALICE_HOME}/tocsin")


def back_up(machine):
    (enable,) = blocks("backup.md", "Enable hourly backups", "sh")
    machine.run(f"cd {HOME}/tocsin; g1/install; fra1-e1/install; systemctl start tocsin-global tocsin-edge")
    for daemon in ("tocsin-edge", "tocsin-global"):
        unit = f"tocsin-backup@{daemon}"
        machine.run(f"{enable.replace('tocsin-edge', daemon)}systemctl start {unit}")
        wait_for("the verification", PATIENCE_S, lambda u=unit: "verified successfully" in machine.run(f"journalctl -u {u}"), every=1)
        check_sandbox(machine, unit)
        machine.run(f"systemctl stop {daemon}; systemctl start {unit}")  # A stopped node can also be backed up.


def follow_renewal_and_backup_guides(machine):
    """The machine has tocsin and systemd, and has not booted. It is the admin machine and every node, and has no network."""
    machine.install("--no-install-recommends", "openssh-server")
    machine.write("/etc/hosts", f"127.0.0.1 localhost {NODES}\n")
    machine.run(f"install -d -m 700 {HOME}/.ssh; : >/etc/resolv.conf")
    machine.boot()
    try:
        wait_for("systemd", PATIENCE_S, machine.is_up, every=1)
        renew_as_dedicated_user(machine)
        renew_as_root(machine)
        machine.run("rm /etc/tocsin/*.pem /etc/tocsin/*.key /etc/tocsin/ca.crl")
        back_up(machine)
    finally:
        machine.run("journalctl --lines=100", check=False)
        machine.halt()
