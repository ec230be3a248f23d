"""Loads traps.ini."""

from __future__ import annotations

import ipaddress
import os

from . import mibs
from .edges import Edges
from .settings import Failure, indentation_problem, read_ini, read_key
from .trap_rules import TrapRules


def load_devices(section: dict[str, str]) -> dict[str, str]:
    try:
        return {str(ipaddress.ip_address(address)): name for name, addresses in section.items() for address in addresses.split()}
    except ValueError as error:
        raise Failure(f"[devices]: {error}; write each line as NAME = ADDRESS") from error


class TrapConfig:
    def __init__(self, path: str) -> None:
        parser = read_ini(path)
        for section in parser.values():
            if problem := indentation_problem(section):
                raise Failure(problem)
        sections = {name: dict(parser[name]) for name in parser.sections()}
        self.devices = load_devices(sections.pop("devices", {}))
        self.addresses_by_name: dict[str, list[str]] = {}
        for address, name in self.devices.items():
            self.addresses_by_name.setdefault(name, []).append(address)
        settings = sections.pop("tocsin", {})
        self.edges = Edges(settings)
        self.key_file = settings.pop("key_file", "")
        self.snmptrapd_file = os.path.join(os.path.dirname(os.path.abspath(path)), "snmptrapd.conf")
        if settings:
            raise Failure(f'[tocsin] has the unknown setting "{min(settings)}"; use edges, key_file, ca_file or cert_file')
        if not self.key_file:
            raise Failure('[tocsin] needs "key_file", the file that contains the default sender\'s key')
        self.rules = TrapRules(sections)
        self.names = mibs.NAMES | {oid: rule["name"] for oid, rule in sections.items() if "name" in rule}

    def addresses(self, address: str) -> list[str]:
        """Returns all addresses of the device that has this address."""
        return self.addresses_by_name[self.devices[address]] if address in self.devices else [address]

    def key_file_for(self, oids: list[str]) -> str:
        return self.rules.setting("key_file", oids, self.key_file)

    def check_keys(self) -> None:
        for path in {self.key_file, *(rule["key_file"] for rule in self.rules.sections.values() if "key_file" in rule)}:
            read_key(path)
