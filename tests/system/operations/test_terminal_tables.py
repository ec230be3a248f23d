"""Runs every tocsinctl command that prints a table on a pseudo-terminal, against real nodes with long and non-ASCII values."""
import fcntl
import os
import pty
import re
import signal
import struct
import subprocess
import termios
import unicodedata
from collections import Counter
from collections.abc import Iterator
from datetime import datetime
from zoneinfo import ZoneInfo

import pytest
from cluster import Cluster, Receiver, free_port_base, wait_for

SITE = "frankfurt-am-main-hall-2"
EDGE = "edge-with-a-long-name-1"
TEAM = "storage-and-backup-infrastructure"
USER = "anna-katharina.mueller-luedenscheidt"
SCHEDULE = "storage-primary-weekdays-and-weekends"
NAME = "Festplattenüberlauf ディスクの空き容量が不足しています 🔥 cafe\u0301 on the primary database server"
COMMENT = "Größere Wartung: 交換作業を行います, see https://wiki.example.org/" + "maintenance/" * 12 + " and call the team lead"
HEARTBEAT = "nightly-backup-of-the-primary-database-in-frankfurt-am-main"
GLOBAL_YML = f"""\
globals: @GLOBALS@
receivers: [{{name: push-notification-gateway, webhook_configs: [{{url: "@RECEIVER@/push"}}]}}]
users: [{{name: {USER}, notify: [{{receiver: push-notification-gateway}}]}},
        {{name: bob, notify: [{{receiver: push-notification-gateway}}]}}]
schedules: [{{name: {SCHEDULE}, time_zone: Asia/Kolkata, layers: [{{users: [{USER}], start: "2026-01-05 09:00", every: 1w}}]}}]
teams:
  - {{name: root, escalation_policy: default, roles: {{primary: {SCHEDULE}}}}}
  - {{name: {TEAM}, parent: root, owns: ['team=~"storage|Speicherverwaltung|ストレージ|backup|object-storage|tape"'],
      roles: {{primary: {SCHEDULE}, secondary: bob}}}}
escalation_policies: [{{name: default, steps: [{{notify: [{{role: primary}}], delay: 1h}}]}}]
heartbeats: [{{name: {HEARTBEAT}, every: 1d}}]
"""
RECEIVER = "a-receiver-with-a-very-long-name-für-das-Speicherteam"
ALERTMANAGER_YML = f"""\
route: {{receiver: {RECEIVER}, group_wait: 0s, group_interval: 1s, repeat_interval: 1s}}
receivers: [{{name: {RECEIVER}, webhook_configs: [{{url: "@RECEIVER@/team"}}]}}]
"""
ZONE = "America/New_York"
COMMANDS = [
    "incidents list", "incidents show INCIDENT", "incidents pages", "incidents resolve --site " + SITE, "sites", "teams", "oncall",
    "schedule show", "schedule show " + SCHEDULE, "maintenance list", "heartbeats", "config files",
    "duplicates --alertmanager.url EDGE_URL", "latency --alertmanager.url EDGE_URL", "pki list", "capacity",
]


def width_of(line: str) -> int:
    return sum(0 if unicodedata.combining(c) else 2 if unicodedata.east_asian_width(c) in "WF" else 1 for c in line)


class Tool:
    def __init__(self, cluster: Cluster, incident: str) -> None:
        self.cluster, self.incident = cluster, incident
        self.env = {"HOME": cluster.folder, "TZ": ZONE, "TOCSIN_GLOBAL_URL": cluster.global_url("g1", credentials=True)}

    def start(self, command: str, args: tuple[str, ...], stdout: int) -> subprocess.Popen[bytes]:
        words = command.replace("INCIDENT", self.incident).replace("EDGE_URL", self.cluster.edge_url(SITE, EDGE)).split()
        return subprocess.Popen([self.cluster.program("tocsinctl"), *words, *args], env=self.env, cwd=self.cluster.folder,
                                stdin=subprocess.DEVNULL, stdout=stdout, stderr=subprocess.DEVNULL)

    def piped(self, command: str, *args: str) -> str:
        return self.start(command, args, subprocess.PIPE).communicate(timeout=60)[0].decode()

    def on_terminal(self, width: int, command: str, *args: str, colors: bool = False) -> str:
        """A width of 0 is a terminal that does not report its size."""
        near, far = pty.openpty()
        fcntl.ioctl(far, termios.TIOCSWINSZ, struct.pack("HHHH", 24, width, 0, 0))
        process = self.start(command, args, far)
        os.close(far)
        output = b""
        try:
            while chunk := os.read(near, 65536):
                output += chunk
        except OSError:  # Linux reports EIO when the command has closed the terminal.
            pass
        os.close(near)
        assert process.wait(timeout=60) in (0, 1)
        text = output.decode().replace("\r\n", "\n")
        return text if colors else re.sub(r"\x1b\[\d+m", "", text)


@pytest.fixture(scope="module")
def tool(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Tool]:
    cluster = Cluster(tmp_path_factory.mktemp("tables"), os.environ["PROGRAMS"], free_port_base(20), {SITE: [EDGE]}, ["g1"])
    receiver = Receiver(cluster.port("receiver"), cluster.path("pages.jsonl"))
    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        cluster.start_all()
        wait_for("paging duty", 90, lambda: cluster.duty_holder(SITE))
        alert = {"labels": {"alertname": NAME, "severity": "critical", "team": "ストレージ"}, "annotations": {"description": COMMENT * 3},
                 "endsAt": "2100-01-01T00:00:00Z"}
        assert cluster.post_alerts(SITE, EDGE, [alert]) == 200
        # The reload below cancels the last request, so two earlier ones are needed for a duplicate.
        wait_for("a page and a repeated notification", 30,
                 lambda: receiver.pages() and sum(row["path"] == "/team" for row in receiver.rows) >= 3)
        cluster.write("alertmanager.yml", "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
        assert cluster.post_alerts(SITE, EDGE, [alert | {"labels": alert["labels"] | {"instance": "db2"}}]) == 200
        cluster.processes[f"{SITE}/{EDGE}"].send_signal(signal.SIGHUP)  # Stops the repeats, so that the tables stay the same.
        incident = cluster.incidents("g1")[0]["id"]
        cluster.tocsinctl("incidents", "note", incident, COMMENT)
        cluster.tocsinctl("incidents", "ack", incident, "--comment", COMMENT)
        cluster.tocsinctl("incidents", "page", incident, "--to-user", "bob")
        wait_for("the responder's page", 30, lambda: "bob/push" in cluster.tocsinctl("incidents", "pages").stdout)
        cluster.tocsinctl("schedule", "override", SCHEDULE, "bob", "--from", "2d", "--for", "1d", "--comment", COMMENT)
        cluster.tocsinctl("maintenance", "add", "site=ams1", 'instance=~"データベース-[0-9]+|db-[0-9]+"',
                          "--every", "1w", "--comment", COMMENT)
        assert cluster.ask("g1", f"/api/v1/heartbeats/{HEARTBEAT}", {})[0] == 200
        yield Tool(cluster, incident)
    finally:
        cluster.stop()
        receiver.close()


def table_lines(command: str, output: str) -> list[str]:
    """Removes the sentences that some commands print around their tables. The terminal wraps those itself."""
    if command.startswith("incidents show"):
        output = output[output.index("FIELD"):]
    elif command.startswith(("duplicates", "latency", "capacity")):
        found = re.search(r"^(Count|Stage|Resource)\b.*?(?=\n\n|\Z)", output, re.MULTILINE | re.DOTALL)
        assert found, output
        output = found[0]
    return output.splitlines()


@pytest.mark.parametrize("command", COMMANDS)
def test_the_table_fits_the_terminal(tool: Tool, command: str) -> None:
    formats = [()] if command in ("pki list", "capacity") else [(), ("-o", "extended")]
    for width in (0, 120, 200, 80, 40, 20):
        for args in formats:
            lines = table_lines(command, tool.on_terminal(width, command, *args))
            assert len(lines) >= 2
            if width == 20:  # The section headings of "incidents show" are not wrapped.
                lines = [line for line in lines if line != "Pages in the current step"]
            assert max(map(width_of, lines)) <= (width or 120), "\n".join(lines)


@pytest.mark.parametrize("command", [c for c in COMMANDS if c not in ("pki list", "capacity")])
def test_extended_output_has_all_the_text_of_piped_output(tool: Tool, command: str) -> None:
    def letters(output: str) -> Counter[str]:
        rows = table_lines(command, output)[1:]
        return Counter(c for line in rows for c in line if c.isalpha() and not c.isupper())

    assert not letters(tool.piped(command)) - letters(tool.on_terminal(80, command, "-o", "extended"))


def test_an_incident_fits_with_its_description_and_has_no_api_names(tool: Tool) -> None:
    output = tool.on_terminal(80, "incidents show INCIDENT")
    assert {line for line in output.splitlines() if width_of(line) > 80} == set(re.findall(r"https:\S+", COMMENT)), "a URL is not broken"
    for text in (output, tool.piped("incidents show INCIDENT")):
        fields = text[text.index("FIELD"):].split("\n\n")[0]
        assert not re.findall(r"^[a-z].*", fields, re.MULTILINE) and not re.findall(r"[a-z]+_[a-z]+|isRegex", text)


def test_the_result_of_an_override_fits_the_terminal(tool: Tool) -> None:
    def check(*args: str) -> str:
        output = tool.on_terminal(60, "schedule", *args)
        assert "FIELD" in output and max(map(width_of, output[output.index("FIELD"):].splitlines())) <= 60, output
        return re.findall(r"^id +(\w+)$", output, re.MULTILINE)[0]

    for args in (["override", SCHEDULE, "bob"], ["swap", SCHEDULE, USER, "bob"]):
        check("cancel", check(*args, "--from", "30d", "--for", "1d", "--comment", COMMENT, "-o", "extended"))
        summary = tool.on_terminal(60, "schedule", *args, "--from", "30d", "--for", "1d")
        assert "FIELD" not in summary, summary
        check("cancel", re.findall(rf"^Created {args[0]} (\w+) in schedule ", summary)[0])


def test_the_default_width_is_120(tool: Tool) -> None:
    assert tool.on_terminal(0, "teams") == tool.on_terminal(120, "teams") != tool.on_terminal(200, "teams")


def test_columns_are_aligned_after_wide_characters(tool: Tool) -> None:
    heading, *rows = tool.on_terminal(250, "incidents pages").splitlines()
    row = next(row for row in rows if "asked to respond" in row)
    assert "ディスク" in row and width_of(row[:row.index("asked to respond")]) == heading.index("DETAILS")


def test_internal_columns_appear_only_on_request(tool: Tool) -> None:
    assert re.fullmatch(rf"SITE +STATE +EDGE +REACHABLE +LAST SEEN +PAGING DUTY\n{SITE} +live +{EDGE} +true +\d+s ago +g1\n",
                        tool.on_terminal(120, "sites"))
    for command, headings in [("sites", ["SPOOL ID", "ASSIGNED BY", "SPOOL POSITION", "GROUP"]),
                              ("incidents show INCIDENT", ["FINGERPRINT", "KEEPS INCIDENT OPEN", "STATE CHANGES", "NODE"])]:
        compact, extended = tool.on_terminal(500, command), tool.on_terminal(120, command, "-o", "extended")
        for heading in headings:
            assert heading not in compact and heading in extended and heading in tool.piped(command)


@pytest.mark.parametrize("width", [120, 80, 44])
def test_ids_stay_usable(tool: Tool, width: int) -> None:
    short = tool.on_terminal(width, "incidents list").splitlines()[1].split()[0]
    assert short == tool.incident[:8] and tool.incident in tool.piped("incidents show", short)
    assert tool.incident in tool.on_terminal(width, "incidents list", "-o", "extended")
    for command, pattern in [("maintenance list", r"^[0-9a-f-]{36}"), ("pki list", r"^[0-9A-Fa-f]{16,}"),
                             ("schedule show " + SCHEDULE, r"^[0-9a-f]{16}")]:
        ids = re.findall(pattern, tool.piped(command), re.MULTILINE)
        assert ids and re.findall(pattern, tool.on_terminal(width, command), re.MULTILINE) == ids


def test_times_are_short_and_name_their_zone(tool: Tool) -> None:
    exact = tool.cluster.incidents("g1")[0]["opened_at"]
    local = datetime.fromisoformat(exact).astimezone(ZoneInfo(ZONE))
    assert f"{local:%F %R %Z}" in tool.on_terminal(120, "incidents list")
    assert f"{local:%F %T %Z}  opened" in tool.on_terminal(120, "incidents show INCIDENT")
    assert exact in tool.on_terminal(120, "incidents list", "-o", "extended")
    shift_end = re.findall(r"\d{4}-\d\d-\d\d \d\d:\d\d \+05:30", tool.on_terminal(120, "schedule show " + SCHEDULE))[0]
    for shown in (shift_end, f"{local:%F %R %Z}"):
        assert TEAM in tool.piped("oncall", "--at", shown), "a displayed time is accepted as an argument"


def test_piped_output_is_unchanged(tool: Tool) -> None:
    heading, row = tool.piped("incidents list").splitlines()
    incident = tool.cluster.incidents("g1")[0]
    assert re.split("  +", heading) == ["ID", "STATE", "SEVERITY", "TEAM", "SITES", "OPENED", "ACKED BY", "TITLE"]
    assert re.split("  +", row) == [incident["id"], "acknowledged", "critical", TEAM, SITE, incident["opened_at"], "demo",
                                    incident["title"]]
    assert re.split("  +", tool.piped("sites").splitlines()[0]) == [
        "SITE", "STATE", "EDGE", "SPOOL ID", "REACHABLE", "LAST SEEN (MS AGO)", "PAGING DUTY", "ASSIGNED BY", "SPOOL POSITION", "GROUP"]
    assert tool.piped("sites").split()[-1] == "main"
    assert COMMENT in tool.piped("maintenance list")
    assert tool.piped("incidents list", "-o", "extended") == tool.piped("incidents list")


def test_states_are_colored(tool: Tool) -> None:
    assert "\x1b[33macknowledged\x1b[0m" in tool.on_terminal(120, "incidents list", colors=True)


def test_amtool_tables_are_not_fitted(tool: Tool) -> None:
    for args in ((), ("-o", "extended")):
        command = "alert query --alertmanager.url EDGE_URL"
        assert NAME in tool.piped(command, *args) and tool.on_terminal(40, command, *args) == tool.piped(command, *args)
