"""Starts snmptrapd and parses its output.

A `traphandle` command would not do: snmptrapd stops receiving while the command runs, and does not pass it the types of the variables.
"""

from __future__ import annotations

import logging
import os
import re
import shutil
import socket
import subprocess
from pathlib import Path
from typing import NamedTuple

from . import mibs, snmp_engine
from .settings import Failure
from .text import decode, readable

TRAP_PREFIX = "trap\t"
FIRST_SYSTEMD_FD = 3
ENTERPRISE_SPECIFIC = 6
# Each trap is one line without the community. Strings are in hexadecimal, so they cannot contain a separator. MIBs would change the format.
OUTPUT_FLAGS = ("-Lo", "-n", "-m", "", "-M", "", "-Onx", "--hexOutputLength=0",
                r"--format1=trap\t%b\t%a %N %w %q\t%v\n", r"--format2=trap\t%b\t\t%v\n")
# The year's first byte is 7 or 8, which does not occur in text.
DATE_AND_TIME = re.compile(rb"(?s)[\x07\x08].[\x01-\x0c][\x01-\x1f][\x00-\x17][\x00-\x3b][\x00-\x3c].(?:[-+]..)?")
log = logging.getLogger(__name__)


class Variable(NamedTuple):
    oid: str
    type: str  # snmptrapd's name for the type, Text or DateAndTime
    value: str


class Trap(NamedTuple):
    source: str  # the address that sent the packet
    agent: str  # the device's address, which differs behind a proxy or NAT
    oid: str
    variables: list[Variable]

    def value(self, oid: str) -> str:
        return find_value(self.variables, oid)

    def suffix(self, oid: str) -> str:
        """Returns the rest of a variable's OID, which identifies a row of its table."""
        return next((variable.oid[len(oid) + 1:] for variable in self.variables if mibs.is_within(variable.oid, oid)), "")


def find_value(variables: list[Variable], oid: str) -> str:
    return next((variable.value for variable in variables if mibs.is_within(variable.oid, oid)), "")


def check_permissions(config_file: str, text: str) -> None:
    """Without the log permission, snmptrapd silently discards a trap. The messages quote no line, because it contains a community."""
    may_log = bool(re.search(r"(?im)^\s*(?:include|setAccess|disableAuthorization\s+(?:yes|true|1))", text))
    for number, line in enumerate(text.splitlines(), 1):
        grant = re.match(r"\s*auth(?:community|user|group|access)\s+(\S+)", line.lower())
        if grant and "log" in grant[1]:
            may_log = True
        elif grant:
            log.warning('%s:%d: these traps will not page, because the line lacks the "log" permission', config_file, number)
    if not may_log:
        raise Failure(f'{config_file} accepts no traps; add "authCommunity log COMMUNITY" or "authUser log USER"')


def check(config_file: str) -> None:
    if not shutil.which("snmptrapd"):
        raise Failure("cannot find snmptrapd; install it, or add its directory to PATH")
    try:
        check_permissions(config_file, Path(config_file).read_text("ascii", "replace"))
    except OSError as error:
        raise Failure(f"cannot read {config_file}: {error.strerror}; it must list the communities and users of your devices") from error


def listen_address(fd: int) -> str:
    with socket.socket(fileno=os.dup(fd)) as listener:
        host, port = listener.getsockname()[:2]
        return f"udp6:[{host}]:{port}" if listener.family == socket.AF_INET6 else f"udp:{host}:{port}"


def start(config_file: str, state_dir: str) -> subprocess.Popen[bytes]:
    """Passes on the sockets from systemd. snmptrapd uses them if LISTEN_PID is its own ID and its arguments name their ports."""
    fds = range(FIRST_SYSTEMD_FD, FIRST_SYSTEMD_FD + int(os.environ.get("LISTEN_FDS", "0")))
    engine_file = Path(state_dir, "engine.conf")
    snmp_engine.record_start(engine_file)
    command = ["snmptrapd", "-f", "-X", "-C", "-c", f"{engine_file},{config_file}", *OUTPUT_FLAGS, *map(listen_address, fds)]
    return subprocess.Popen(["/bin/sh", "-c", 'export LISTEN_PID=$$; exec "$@"', "sh", *command], stdin=subprocess.DEVNULL,
                            stdout=subprocess.PIPE, pass_fds=fds, env={**os.environ, "SNMP_PERSISTENT_DIR": f"{state_dir}/snmp"})


def parse_octets(data: bytes) -> tuple[str, str]:
    if DATE_AND_TIME.fullmatch(data):
        return "DateAndTime", "{}-{:02}-{:02} {:02}:{:02}:{:02}".format(int.from_bytes(data[:2], "big"), *data[2:7])
    data_without_padding = data.rstrip(b"\0")
    text = decode(data_without_padding)
    is_binary = re.search("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\ufffd]", text) or not text.strip()
    return ("Hex-STRING", data.hex(":")) if is_binary else ("Text", readable(text).replace("\n", " "))


def parse_variable(field: str) -> Variable:
    oid, _, printed = field.partition(" = ")
    if not re.fullmatch(mibs.OID_PATTERN, oid):
        raise ValueError("a variable has no numeric OID")
    type_name, _, value = printed.removeprefix("Opaque: ").partition(": ")
    if type_name == "Hex-STRING":
        type_name, value = parse_octets(bytes.fromhex(value))
    return Variable(oid, type_name, value.strip())


def v1_trap_oid(enterprise: str, generic: str, specific: str) -> str:
    """Follows RFC 3584, section 3.1. Some devices put the 0 in the enterprise themselves."""
    if int(generic) != ENTERPRISE_SPECIFIC:
        return f"{mibs.GENERIC_TRAPS}.{int(generic) + 1}"
    return f"{enterprise.removesuffix('.0')}.0.{specific.rpartition('.')[2]}"


def v1_form(oid: str) -> str:
    """Returns the OID with which an SNMPv2 trap arrives if a device sends it with SNMPv1."""
    if mibs.is_within(oid, mibs.GENERIC_TRAPS, mibs.UPS_TRAPS):
        return oid
    return v1_trap_oid(mibs.parent(oid), str(ENTERPRISE_SPECIFIC), oid)


def parse_source(line: str) -> str:
    found = re.search(r"\[([\w.:%-]+)\]", line)
    return found[1].removeprefix("::ffff:") if found else "unknown"


def parse_trap(line: str) -> Trap:
    _, transport, v1_header, *fields = line.split("\t")
    variables = [parse_variable(field) for field in fields if field]
    source, agent, oid = parse_source(transport), find_value(variables, f"{mibs.TRAP_ADDRESS}.0"), find_value(variables, mibs.TRAP_OID)
    if v1_header:
        v1_agent, enterprise, generic, specific = v1_header.split()
        agent, oid = agent or v1_agent, v1_trap_oid(enterprise, generic, specific)
    if not re.fullmatch(mibs.OID_PATTERN, oid):
        raise ValueError("the trap has no numeric OID")
    if not re.fullmatch(r"(?!0\.|127\.)[0-9.]{7,15}", agent):
        agent = source
    oid = oid.replace(f"{mibs.UPS_TRAPS}.0.", f"{mibs.UPS_TRAPS}.")  # The OIDs in UPS-MIB lack the 0 that the conversion from SNMPv1 adds.
    envelope = (mibs.UPTIME, mibs.TRAP_OID, mibs.TRAP_ENTERPRISE, mibs.TRAP_ADDRESS, mibs.TRAP_COMMUNITY)
    return Trap(source, agent, oid, [variable for variable in variables if not mibs.is_within(variable.oid, *envelope)])
