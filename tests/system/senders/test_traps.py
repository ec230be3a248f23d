"""Follows the guide's traps through a real snmptrapd and two edges to the pages of a global node. Postfix does not run."""

import collections
import contextlib
import itertools
import json
import os
import re
import shlex
import signal
import socket
import subprocess
import textwrap

import pytest
from cluster import HOST, request, wait_for
from device_site import EDGES, GLOBAL_YML, DeviceSite
from mail_servers import PATIENCE_S, unpack
from saved_mails import EXAMPLES, ROOT
from trap_samples import SAMPLES, VENDOR_RULES, env_mon, link, neighbor

GUIDE = (ROOT / "docs/team-leads/email-alerts.md").read_text()
BLOCKS = [textwrap.dedent(block) for block in re.findall(r"(?s)```\w+\n(.*?) *```", GUIDE)]
UPS, VENDOR = ".1.3.6.1.2.1.33", ".1.3.6.1.4.1.32473"
VERSIONS = {"v1": "-v1 -c change-me", "v2c": "-v2c -c change-me",
            "v3": "-v3 -e 0x8000000001020304 -u tocsin -l authPriv -a SHA-256 -A change-me-auth -x AES -X change-me-priv"}
IS_LONG = os.environ.get("TOCSIN_LONG") == "1"
SO_RCVBUFFORCE = 33


class Site(DeviceSite):
    """Holds the socket and passes it to tocsin-trap, as systemd does."""

    def __init__(self, directory):
        super().__init__(directory, directory)
        self.ini, self.state, self.trap_log = directory / "traps.ini", directory / "state", directory / "tocsin-trap.log"
        self.state.mkdir()
        self.snmp = {**unpack(directory, "snmptrapd", "snmp"), "MIBS": "", "SNMP_PERSISTENT_DIR": f"{directory}/snmp",
                     "PATH": f"{ROOT}/deploy:{directory}/usr/sbin:{directory}/usr/bin:{os.environ['PATH']}"}
        example = (EXAMPLES / "traps.ini").read_text().replace("/etc/tocsin-trap", str(directory))
        example = example.replace("[devices]", "[devices]\nrouter = 127.0.0.2 127.0.0.3") + VENDOR_RULES
        self.ini.write_text(re.sub("edges = .*", f"edges = {' '.join(self.edge_url('fra1', edge) for edge in EDGES)}", example))
        additions = f"createUser tocsin SHA-256 change-me-auth AES change-me-priv\npidFile {self.state}/snmptrapd.pid\n"
        (directory / "snmptrapd.conf").write_text((EXAMPLES / "snmptrapd.conf").read_text() + additions)
        self.listener = socket.socket(type=socket.SOCK_DGRAM)
        self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8 << 20)
        self.listener.bind((HOST, self.device_port))
        self.handler = None
        self.boots = itertools.count(1)  # A rising boot count keeps recorded SNMPv3 packets from expiring.

    def start_handler(self):
        with self.trap_log.open("a") as log:
            self.handler = subprocess.Popen(
                ["sh", "-c", 'exec tocsin-trap "$@" 3<&0', "sh", "--config", self.ini, "--state-dir", self.state],
                stdin=self.listener, stderr=log, env={**self.snmp, "LISTEN_FDS": "1"}, start_new_session=True)

    def kill_handler(self):
        if self.handler and self.handler.poll() is None:
            os.killpg(self.handler.pid, signal.SIGKILL)
            self.handler.wait()

    def shell(self, command):
        command = command.replace("traps.fra1.example.org", f"{HOST}:{self.device_port}")
        return subprocess.check_output(command, shell=True, env=self.snmp, text=True)

    def trap(self, version, oid, *variables, port=None, source=HOST):
        enterprise, _, number = oid.rpartition(".")
        header = f"{enterprise.removesuffix('.0')} 0.0.0.0 6 {number} ''" if version == "v1" else f"'' {oid}"
        if version == "v1" and enterprise == ".1.3.6.1.6.3.1.1.5":
            header = f"'' 0.0.0.0 {int(number) - 1} 0 ''"
        flags = f"{VERSIONS[version]} -Z {next(self.boots)},1 --clientaddr={source}"
        self.shell(f"snmptrap {flags} {HOST}:{port or self.device_port} {header} {shlex.join(map(str, variables))}")

    def sample(self, trap, source, n=1, version="v2c"):
        self.trap(version, *trap.format(n=n).split(), source=source)

    def paged(self, name, status="firing"):
        return [page for page in super().paged(name) if page["status"] == status]

    def summaries(self, text):
        """Returns the summaries that contain the text, once for each page."""
        return sorted(summary for page in self.paged("") if text in (summary := page["commonAnnotations"].get("summary", "")))

    def wait_for_pages(self, text, count=1):
        wait_for(f"{count} pages with {text}", 5 * PATIENCE_S, lambda: len(self.summaries(text)) >= count)
        return self.summaries(text)


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    site = Site(tmp_path_factory.mktemp("site"))
    try:
        site.make_pki()
        site.write_configs(GLOBAL_YML.replace("send_resolved: false", "send_resolved: true"),
                           json.dumps({"route": {"receiver": "none"}, "receivers": [{"name": "none"}]}))
        site.start_all()
        site.start_handler()
        yield site
    finally:
        site.kill_handler()
        site.listener.close()
        site.stop()
        site.receiver.close()


def command_and_output(text):
    return next((block, following) for block, following in itertools.pairwise(BLOCKS) if text in block)


def test_the_guide_works_as_written(site):
    for name in ("senders.yml", "mail.ini", "traps.ini", "snmptrapd.conf"):
        assert (EXAMPLES / name).read_text() in BLOCKS, name
    assert next(block for block in BLOCKS if "\nresolve.1" in block) in VENDOR_RULES
    command, output = command_and_output("--dry-run")
    assert site.shell(f"{command.strip()} --config {EXAMPLES}/mail.ini") == output
    assert "is valid" in site.shell(f"tocsin-trap --check --config {site.ini}")
    commands, output = command_and_output("snmptrap -v1")
    down, up = commands.splitlines()
    site.shell(down)
    labels = site.wait_for_page("sw1: linkDown eth7")["commonLabels"]
    assert (labels["team"], labels["source"]) == ("network", "sw1")
    site.shell(up)
    site.wait_for_resolve("sw1: linkDown eth7")
    wait_for("the guide's log lines", PATIENCE_S, lambda: output in site.trap_log.read_text())


def test_a_ups_on_battery_pages_once_and_its_recovery_resolves_no_other_alarm(site):
    def alarm(row, number):
        return f"{UPS}.1.6.2.1.1.{row}", "i", row, f"{UPS}.1.6.2.1.2.{row}", "o", f"{UPS}.1.6.3.{number}"

    for minute, version in enumerate(VERSIONS):
        site.trap(version, f"{UPS}.2.1", f"{UPS}.1.2.3.0", "i", 30 - minute, f"{UPS}.1.2.2.0", "i", 60 * minute)
    site.trap("v2c", f"{UPS}.2.3", *alarm(8, 16))
    site.wait_for_pages("upsAlarm", 2)
    page = site.wait_for_page(f"{HOST}: upsAlarmOnBattery")
    assert page["commonLabels"]["team"] == "facilities" and "upsEstimatedMinutesRemaining: " in page["commonAnnotations"]["description"]
    site.trap("v1", f"{UPS}.2.4", *alarm(7, 2))
    site.wait_for_resolve("upsAlarmOnBattery")
    wait_for("only the fan's alert", PATIENCE_S, lambda: site.open_keys() == [f"{HOST} ups-alarm {UPS}.1.6.3.16"])
    assert site.summaries("ups") == [f"{HOST}: upsAlarmFanFailure", f"{HOST}: upsAlarmOnBattery"]


def test_a_repeat_pages_once_and_a_second_disk_pages_again(site):
    for number, (version, disk) in enumerate([("v1", 1), ("v2c", 1), ("v3", 1), ("v3", 2)]):
        site.trap(version, f"{VENDOR}.0.9", f"{VENDOR}.2", "s", f'Disk {disk}\n"Málaga"\tfailed',
                  f"{VENDOR}.3", "c", number, f"{VENDOR}.4", "u", number, f"{VENDOR}.5", "t", number)
    site.wait_for_pages("Disk 2")
    assert site.wait_for_pages("Disk", 2) == [f'{HOST}: Disk {disk} "Málaga" failed' for disk in (1, 2)]


def test_informs_page_and_wrong_credentials_do_not(site):
    for flags in VERSIONS["v2c"], VERSIONS["v3"]:
        trap = f"traps.fra1.example.org '' {VENDOR}.0.9 {VENDOR}.2 s"
        site.shell(f"snmptrap {flags.replace('change-me', 'mistyped')} {trap} Unauthorized")
        site.shell(f"snmptrap -Ci -t {PATIENCE_S} {re.sub('-e [^ ]+', '', flags)} {trap} Inform{flags[:3]}")
    site.wait_for_pages("Inform", 2)
    assert "Unauthorized" not in site.trap_log.read_text()


def test_a_crash_keeps_the_engine_id_and_raises_the_boot_count(site):
    def discover_engine():
        flags = re.sub("-e [^ ]+", "", VERSIONS["v3"])
        debug = site.shell(f"snmptrap -Ci -Lo -Dlcd_set_enginetime -t {PATIENCE_S} {flags} traps.fra1.example.org '' .1.3.6.1.6.3.1.1.5.5")
        engine_id, boots = re.findall(r"engineID ([0-9A-F\s]+): boots=(\d+)", debug)[-1]
        return bytes.fromhex(engine_id).hex(), int(boots)

    engine_id, boots = discover_engine()
    site.kill_handler()
    site.start_handler()
    assert discover_engine() == (engine_id, boots + 1)
    assert f"informs is 0x{engine_id}\n" in site.trap_log.read_text()


def test_the_community_of_a_proxied_trap_is_not_saved(site):
    site.trap("v2c", f"{VENDOR}.0.9", f"{VENDOR}.2", "s", "Proxied", ".1.3.6.1.6.3.18.1.3.0", "a", "192.0.2.3",
              ".1.3.6.1.6.3.18.1.4.0", "s", "change-me")
    page = site.wait_for_page("ups3: Proxied")
    saved = b"".join(file.read_bytes() for file in site.state.rglob("*") if file.is_file())
    assert b"Proxied" in saved and b"change-me" not in saved + site.trap_log.read_bytes() + json.dumps(page).encode()


def test_the_heartbeat_needs_snmptrapd_and_a_restart_loses_no_trap(site):
    def has_heartbeat():
        monitors = request(site.edge_url("fra1", "e1") + "/api/tocsin/v1/heartbeats")[1]["heartbeats"]
        return next(monitor for monitor in monitors if monitor["name"] == "trap-path")["state"] == "ok"

    site.trap("v2c", f"{VENDOR}.0.9", f"{VENDOR}.2", "s", "Before the restart")
    site.wait_for_pages("Before the restart")
    os.kill(int((site.state / "snmptrapd.pid").read_text()), signal.SIGKILL)
    assert site.handler.wait(PATIENCE_S) == 1
    site.shell(re.search("nobody (snmptrap .*)", GUIDE)[1])
    site.trap("v3", f"{VENDOR}.0.9", f"{VENDOR}.2", "s", "During the restart")
    assert not has_heartbeat()
    site.start_handler()
    site.wait_for_pages("During the restart")
    wait_for("the heartbeat", PATIENCE_S, has_heartbeat)
    site.handler.terminate()
    assert site.handler.wait(PATIENCE_S) == 0
    site.start_handler()


def test_a_named_device_recovers_from_another_address(site):
    site.sample(link(3), "127.0.0.3")
    site.wait_for_page("router: linkDown")
    site.sample(link(4), "127.0.0.2")
    site.wait_for_resolve("router: linkDown")


def test_a_recovery_resolves_an_alert_from_0_6_0(site):
    event = {"routing_key": "key-of-devices", "event_action": "trigger",
             "dedup_key": "127.0.0.3 .1.3.6.1.2.1.14.16.2.2 7e4d93d6aa0b0bc24aacae369645247b",
             "payload": {"summary": "Before the upgrade", "source": "router", "severity": "critical"}}
    assert request(site.edge_url("fra1", "e1") + "/v2/enqueue", event)[0] == 202
    site.wait_for_page("Before the upgrade")
    site.sample(neighbor(8), "127.0.0.2")
    site.wait_for_resolve("Before the upgrade")


def test_a_worse_temperature_pages_again(site):
    for count, state in enumerate((2, 3), 1):
        site.sample(env_mon(7, state), "127.0.0.4")
        site.wait_for_page("127.0.0.4: Temperature problem", count)


def test_only_the_failures_of_each_shipped_rule_page(site):
    """Each rule gets its own device with two components, or two devices if its traps name no component."""
    def send(traps_of, versions):
        for sample, source, n in parts:
            for trap in traps_of(sample) if n in versions else ():
                site.sample(trap, source, n, versions[n])

    def messages(status):
        return collections.Counter(page["commonLabels"]["dedup_key"] for page in site.paged("127.1.", status))

    def open_keys():
        return {key for key in site.open_keys() if key.startswith("127.1.")}

    parts = [(sample, f"127.1.{number}.{1 if '{n}' in sample.failure else n}", n) for number, sample in enumerate(SAMPLES) for n in (1, 2)]
    send(lambda sample: [sample.failure], {2: "v2c"})
    site.wait_for_pages("127.1.", len(SAMPLES))
    second_parts = set(messages("firing"))
    send(lambda sample: [sample.failure], {1: "v1"})
    site.wait_for_pages("127.1.", len(parts))
    for sample, source, n in parts:
        assert sample.summary.format(n=n) in str(site.summaries(f"{source}: "))

    send(lambda sample: [sample.failure, *sample.between], {1: "v2c", 2: "v1"})
    send(lambda sample: [sample.recovery], {1: "v2c"})
    wait_for("only the second components to fire", 5 * PATIENCE_S, lambda: open_keys() == second_parts)
    send(lambda sample: [sample.recovery], {2: "v1"})
    wait_for("the resolved notifications", 5 * PATIENCE_S, lambda: len(messages("resolved")) == len(parts))
    assert list(messages("firing").values()) == [1] * len(parts) and not open_keys()

    send(lambda sample: [sample.failure], {1: "v1", 2: "v2c"})
    site.wait_for_pages("127.1.", 2 * len(parts))
    assert list(messages("firing").values()) == [2] * len(parts)


def record_packets(site, version, texts):
    """Prepares the packets, because starting snmptrap for each trap is too slow for a burst."""
    with socket.socket(type=socket.SOCK_DGRAM) as recorder:
        recorder.bind((HOST, 0))
        recorder.settimeout(PATIENCE_S)

        def record(text):
            site.trap(version, f"{VENDOR}.0.9", f"{VENDOR}.2", "s", text, port=recorder.getsockname()[1])
            return recorder.recv(2000)

        if version == "v3":
            return [record(text) for text in texts]
        first = record(texts[0])
        return [first.replace(texts[0].encode(), text.encode()) for text in texts]


@pytest.mark.parametrize("version, edges", list(itertools.product(VERSIONS, ["up", "down"])) if IS_LONG else [("v2c", "down")])
def test_each_trap_of_a_burst_pages_once(site, version, edges):
    with contextlib.suppress(PermissionError):
        site.listener.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 8 << 20)
    name = f"Burst {version} {edges}"
    texts = [f"{name} {number:03}" for number in range(400 if IS_LONG else 100)]
    packets = record_packets(site, version, texts)
    if edges == "down":
        for edge in EDGES:
            site.kill(f"fra1/{edge}", signal.SIGKILL)
    with socket.socket(type=socket.SOCK_DGRAM) as device:
        for packet in packets:
            device.sendto(packet, (HOST, site.device_port))
    wait_for("all traps to be queued", PATIENCE_S, lambda: site.trap_log.read_text().count(name) == len(texts))
    if edges == "down":
        site.kill_handler()
        site.start_handler()
        for edge in EDGES:
            site.start_edge("fra1", edge)
    assert site.wait_for_pages(name, len(texts)) == [f"{HOST}: {text}" for text in texts]
