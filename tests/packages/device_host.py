"""Follows docs/team-leads/email-alerts.md on one machine with real systemd, which also runs the edge and the global node."""
import os
import re

import netns
import yaml
from cluster import Receiver, wait_for
from hosts import FOLDER, blocks
from sandboxes import check_sandbox

GUIDE = "../team-leads/email-alerts.md"
NAMES = "g1.example.org edge1.fra1.example.org edge2.fra1.example.org traps.fra1.example.org"
PATIENCE_S = 180


class DeviceHost:
    def __init__(self, machine, receiver, examples):
        self.machine, self.receiver, self.examples, self.keys = machine, receiver, examples, {}

    def start_nodes(self):
        machine = self.machine
        machine.run("cd /srv; tocsinctl init setup --trust-domain example.org --global g1.example.org --site fra1=edge1.fra1.example.org "
                    f"--user alice --webhook http://{netns.HUB}:8080/; setup/g1/install; setup/fra1-edge1/install")
        example = yaml.safe_load(machine.read(f"{self.examples}/senders.yml"))
        del example["heartbeats"]  # No other host sends them.
        for sender in example["senders"]:
            output = machine.run(f"tocsinctl sender create {sender['name']} --label team={sender['labels']['team']}")
            self.keys[sender["name"]] = re.search(r"^  (\w{32})$", output, re.MULTILINE)[1]
            sender["key_hashes"] = re.findall(r"sha256:\w+", output)
        machine.run("cat >>/etc/tocsin/federation.yml; systemctl enable --now tocsin-global tocsin-edge", typed=yaml.safe_dump(example))

    def configure(self, program, *files):
        for name in files:
            self.machine.write(f"/etc/{program}/{name}", self.machine.read(f"{self.examples}/{name}").replace("https:", "http:"))
        for name, key in self.keys.items():
            self.machine.write(f"/etc/{program}/{name}.key", f"{key}\n")

    def wait_for_message(self, status, summary):
        def messages():
            return [page for page in self.receiver.pages() if page["body"]["status"] == status and summary in str(page["body"])]

        assert len(wait_for(f"the {status} message for {summary}", PATIENCE_S, messages)) == 1

    def wait_for_log(self, text):
        wait_for(text, PATIENCE_S, lambda: text in self.machine.run("journalctl -o cat -u tocsin-trap"), every=1)

    def send_mail(self, subject):
        script = "import smtplib, sys; smtplib.SMTP('localhost').sendmail('ups3@example.org', sys.argv[1], sys.stdin.read())"
        self.machine.run(f'python3 -c "{script}" ups@alerts.fra1.example.org', typed=f"Subject: {subject}\n\n")

    def receive_emails(self, prefix):
        machine = self.machine
        install, dry_run = blocks(GUIDE, "Receive emails", "sh")
        machine.run(install, typed="y\n")
        self.configure("tocsin-mail", "mail.ini")
        assert machine.run(dry_run) == blocks(GUIDE, "Receive emails", "text")[0]
        for name in ("main.cf", "master.cf"):
            machine.run(f"sed 's|=/usr/sbin|={prefix}/sbin|' {self.examples}/{name} >>/etc/postfix/{name}")
        machine.run("postfix reload")
        self.send_mail("ups3: on battery")
        self.wait_for_message("firing", "ups3: on battery")
        self.send_mail("ups3: on battery cleared")
        self.wait_for_message("resolved", "ups3: on battery")

    def receive_traps(self):
        install, start, traps = blocks(GUIDE, "Receive traps", "sh")
        log = blocks(GUIDE, "Receive traps", "text")[1]
        self.machine.run(install, typed="y\n")
        self.configure("tocsin-trap", "traps.ini", "snmptrapd.conf")
        self.machine.run(start)
        for command, line, status in zip(traps.splitlines(), log.splitlines(), ("firing", "resolved"), strict=True):
            self.machine.run(command)
            self.wait_for_log(line)
            self.wait_for_message(status, "sw1: linkDown eth7")
        self.machine.run("snmptrap -v3 -e 0x8000000001020304 -u tocsin -l authPriv -a SHA-256 -A change-me-auth -x AES -X change-me-priv "
                         "traps.fra1.example.org '' .1.3.6.1.6.3.1.1.5.3 .1.3.6.1.2.1.2.2.1.2.9 s eth9")
        self.wait_for_log("linkDown eth9")

    def upgrade_with_waiting_alerts(self, upgrade):
        machine, show_process = self.machine, "systemctl show --value -p MainPID tocsin-trap"
        link_down = blocks(GUIDE, "Receive traps", "sh")[2].splitlines()[0]
        machine.run("systemctl stop tocsin-edge tocsin-trap.service")  # The socket receives the trap and starts the service.
        machine.run(link_down.replace("7 s eth7", "8 s eth8"))
        self.send_mail("ups4: overload")
        self.wait_for_log("sw1: linkDown eth8")
        wait_for("the deferred email", PATIENCE_S, lambda: "no edge accepted" in machine.run("mailq"), every=1)
        show_socket = "systemctl show -p InvocationID -p ActiveState tocsin-trap.socket"
        process, socket = machine.run(show_process), machine.run(show_socket)
        machine.run(upgrade)
        assert machine.run(show_process) not in (process, "0\n")
        assert machine.run(show_socket) == socket
        machine.run("systemctl start tocsin-edge")
        self.wait_for_message("firing", "sw1: linkDown eth8")
        self.wait_for_message("firing", "ups4: overload")


def follow_device_guide(machine, *, prefix, examples, upgrade, remove):
    """The machine has tocsin and systemd, and has not booted. `upgrade` and `remove` are shell commands."""
    machine.install("--download-only", "postfix", "python3", "snmptrapd", "snmp")  # The booted machine cannot reach Debian's archive.
    machine.write("/etc/hosts", f"127.0.0.1 localhost {NAMES}\n")
    machine.run("echo edge1.fra1.example.org >/etc/hostname; : >/etc/resolv.conf")
    with netns.Net(["node"]) as net:
        with net.inside():
            receiver = Receiver(8080, os.path.join(FOLDER, "device-pages.jsonl"), host=netns.HUB)
        machine.boot(os.path.join(netns.FOLDER, net.namespace("node")))
        try:
            wait_for("systemd", PATIENCE_S, machine.is_up, every=1)
            host = DeviceHost(machine, receiver, examples)
            host.start_nodes()
            assert machine.run("systemctl list-units --no-legend 'tocsin-trap*'") == ""
            host.receive_emails(prefix)
            host.receive_traps()
            host.upgrade_with_waiting_alerts(upgrade)
            check_sandbox(machine, "tocsin-trap")
            machine.run(remove)
            assert machine.run("systemctl list-units --no-legend 'tocsin*'; find /usr /etc/systemd -name '*tocsin*'") == ""
        finally:
            machine.run("journalctl --lines=200", check=False)
            machine.halt()
            receiver.close()
