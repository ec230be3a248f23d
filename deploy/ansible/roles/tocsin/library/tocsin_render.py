"""The Ansible module that issues the certificates and renders the files of every node on the control machine. It must work with
Python 3.9."""
from __future__ import annotations

import base64
import contextlib
import copy
import hashlib
import json
import os
import re
import shutil
import subprocess
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

import yaml  # type: ignore
from ansible.module_utils.basic import AnsibleModule  # type: ignore
from cryptography import x509  # type: ignore

DOCUMENTATION = """
module: tocsin_render
short_description: Issue the certificates and render the files of every node
description:
  - Adds the files and flags that tocsin_inspect has found on the hosts to the config directory.
  - Writes OUTPUT/bundles/HOST for the tocsin_node module, and OUTPUT/files with the files of one node of each cluster.
  - Writes OUTPUT/check for check-config. It is a copy of OUTPUT/files in which paths in /etc/tocsin refer to the copy.
  - The result contains no secrets and no file contents.
"""

GROUP = re.compile(r"people\(([\w.-]+)\)")
CONTACT = re.compile(r"\{\{\s*\.User\.(\w+)\s*\}\}")
NAME = re.compile(r"[a-z0-9-]{1,63}")
CHECKED = {"global.yml", "alertmanager.yml", "federation.yml", "web.yml", "scenarios.yml", "route-tests.yml"}
RESERVED = {"ca.pem", "ca.crl", "node.pem", "node.key", "federation.yml", "web.yml"}
VAULT = re.compile(rb"(?m)^\s*\$ANSIBLE_VAULT;")
SITE_MONITOR = {"name": "site-watchdog", "matchers": ['alertname="Watchdog"'], "every": "10m", "wait_for_first": True, "per_site": True}
TRUE = ("y", "Y", "yes", "Yes", "YES", "on", "On", "ON", "true", "True", "TRUE")
FALSE = ("n", "N", "no", "No", "NO", "off", "Off", "OFF", "false", "False", "FALSE")
Files = dict[str, bytes]


class Invalid(Exception):
    """An error in the operator's files. The message must not quote a value, which could be a secret."""


@dataclass
class Node:
    host: str
    is_global: bool
    site: str
    name: str
    address: str
    flags: list[str]
    reports_for: dict[str, Any]
    adopted_flags: list[str] = field(default_factory=list)

    @property
    def cluster(self) -> str:
        return "global" if self.is_global else f"sites/{self.site}"

    @property
    def identity(self) -> str:
        """The path of the URI in the node's certificate."""
        return f"global/{self.name}" if self.is_global else f"site/{self.site}/edge/{self.name}"

    @property
    def certificate(self) -> str:
        return self.identity.replace("/", ".")

    def port(self, flag: str, default: int) -> str:
        """Returns the port on which the replaced Alertmanager listened."""
        ports = [match[1] for adopted in self.adopted_flags if (match := re.fullmatch(rf"{flag}=.*:(\d+)", adopted))]
        return ports[0] if ports else str(default)


def check_inventory(nodes: list[Node]) -> None:
    if not any(node.is_global for node in nodes):
        raise Invalid("the inventory has no global node; add a host to the group tocsin_global")
    hosts: set[str] = set()
    owners: dict[str, str] = {}
    for node in nodes:
        node.site, node.name = str(node.site), str(node.name)
        if node.host in hosts:
            raise Invalid(f"{node.host} is in both tocsin_global and tocsin_edge; the role needs a separate host for each node")
        hosts.add(node.host)
        if not node.is_global and not NAME.fullmatch(node.site):
            raise Invalid(f"{node.host} has no valid site; set tocsin_site to up to 63 lowercase letters, digits and hyphens")
        if not NAME.fullmatch(node.name):
            raise Invalid(f"{node.host} has no valid node name; set tocsin_name to up to 63 lowercase letters, digits and hyphens")
        if owners.setdefault(node.identity, node.host) != node.host:
            raise Invalid(f"{owners[node.identity]} and {node.host} are both named {node.name}; set tocsin_name for one of them")
        if not isinstance(node.flags, list) or any(re.search(r"\s", str(flag)) for flag in node.flags):
            raise Invalid(f"tocsin_flags of {node.host} must be a list of flags without spaces, such as ['--log.level=debug']")
    check_hubs([node for node in nodes if not node.is_global])


def check_hubs(edges: list[Node]) -> None:
    first: dict[str, Node] = {}
    for node in edges:
        sites = node.reports_for.get("sites") if isinstance(node.reports_for, dict) else None
        if node.reports_for and not (isinstance(sites, list) and all(NAME.fullmatch(str(site)) for site in sites)):
            raise Invalid(f"tocsin_reports_for of {node.host} must list valid site names, as in {{label: datacenter, sites: [ams1, lon1]}}")
        if first.setdefault(node.site, node).reports_for != node.reports_for:
            raise Invalid(f"{first[node.site].host} and {node.host} have different values of tocsin_reports_for; set the same value for "
                          f"all edges of {node.site}")


def read(path: Path, decrypted: Files) -> bytes:
    """A module has no access to the vault password, so the role passes the plain text of each encrypted file."""
    content = decrypted[str(path)] if str(path) in decrypted else path.read_bytes()
    if VAULT.search(content):
        raise Invalid(f"{path} contains ansible-vault data that the role cannot decrypt; encrypt only whole files in config, "
                      "and secrets/cluster.key")
    return content


# ---- YAML ----

class Plain(str):
    """An unquoted scalar. It is written back unchanged, because PyYAML and tocsin disagree about values such as 09:00 and +4917."""
    line = 0

    def __bool__(self) -> bool:
        return self not in ("", "~", "null", "Null", "NULL")


class Mapping(dict[str, Any]):
    line = 0
    key_lines: dict[str, int]


class Loader(yaml.BaseLoader):
    def construct_scalar(self, node: Any) -> Any:
        if node.style:
            return node.value
        value = Plain(node.value)
        value.line = node.start_mark.line + 1
        return value

    def construct_mapping(self, node: Any, deep: bool = False) -> Any:
        """The mapping's own keys take precedence over merged ones, and earlier merged ones over later ones."""
        mapping = Mapping(super().construct_mapping(node, deep))
        mapping.line, mapping.key_lines = node.start_mark.line + 1, {}
        for key, _ in node.value:
            if key.value in mapping.key_lines:
                raise yaml.MarkedYAMLError(problem="this key is a duplicate", problem_mark=key.start_mark)
            mapping.key_lines[key.value] = key.start_mark.line + 1
        if any(key.value == "<<" and not key.style for key, _ in node.value):
            merged = mapping.pop("<<")
            for other in merged if isinstance(merged, list) else [merged]:
                if not isinstance(other, dict):
                    raise yaml.MarkedYAMLError(problem="<< must be a mapping or a list of mappings", problem_mark=node.start_mark)
                mapping.update({key: value for key, value in other.items() if key not in mapping})
        return mapping

    def construct_object(self, node: Any, deep: bool = False) -> Any:
        """Each alias gets its own copy, because the role removes keys from the mappings that it has read."""
        is_alias = node in self.constructed_objects
        value = super().construct_object(node, deep)
        return copy.deepcopy(value) if is_alias else value


class Dumper(yaml.SafeDumper):
    def represent_plain(self, value: Plain) -> Any:
        return self.represent_scalar(self.resolve(yaml.ScalarNode, value, (True, False)), str(value))


Dumper.add_representer(Plain, Dumper.represent_plain)
Dumper.add_representer(Mapping, Dumper.represent_dict)


def place(name: str, value: Any, key: str = "") -> str:
    """Returns FILE:LINE for a mapping, one of its keys, or an unquoted scalar."""
    line = getattr(value, "key_lines", {}).get(key) or getattr(value, "line", 0)
    return f"{name}:{line}" if line else name


def load(name: str, text: bytes) -> dict[str, Any]:
    try:
        document = yaml.load(text, Loader) or {}
    except yaml.MarkedYAMLError as error:
        raise Invalid(f"{name}:{error.problem_mark.line + 1}: invalid YAML: {error.problem}") from None
    except yaml.YAMLError:
        raise Invalid(f"{name}: invalid YAML: the file is not UTF-8 text") from None
    if not isinstance(document, dict):
        raise Invalid(f"{name}: the file must contain a mapping")
    return document


def dump(document: dict[str, Any]) -> bytes:
    return yaml.dump(document, Dumper=Dumper, sort_keys=False, allow_unicode=True, width=1 << 20, encoding="utf-8")


def section(name: str, parent: dict[str, Any], key: str, kind: type = dict) -> Any:
    """Returns a mapping or list in the parent, and creates it if necessary."""
    parent[key] = parent.get(key) or kind()
    if not isinstance(parent[key], kind):
        raise Invalid(f"{place(name, parent, key)}: {key} must be a {'list' if kind is list else 'mapping'}")
    return parent[key]


def entries(name: str, parent: dict[str, Any], key: str) -> list[dict[str, Any]]:
    found = section(name, parent, key, list)
    if not all(isinstance(entry, dict) for entry in found):
        raise Invalid(f"{place(name, parent, key)}: each entry of {key} must be a mapping")
    return found


def pop_boolean(name: str, parent: dict[str, Any], key: str) -> bool | None:
    value = parent.pop(key, None)
    if value and value not in TRUE + FALSE:
        raise Invalid(f"{place(name, parent, key)}: {key} must be true or false")
    return value in TRUE if value else None


def flatten(text: str, start: int, items: list[Any], names: list[list[str]]) -> str:
    """Returns a flow list to replace the text from start to the last item. Each item stays on its line, and can become several names."""
    indent = "\n" + " " * (items[0].start_mark.column + 2)
    parts, seen = [], {item.value for item, group in zip(items, names) if not group and isinstance(item, yaml.ScalarEvent)}
    for item, group in zip(items, names):
        words = [json.dumps(name) for name in group if name not in seen] if group else [text[item.start_mark.index:item.end_mark.index]]
        parts.append(indent * text.count("\n", start, item.start_mark.index) + "".join(f"{word}, " for word in words))
        seen.update(group)
        start = item.end_mark.index
    return "".join(parts).removesuffix(", ")


def read_inventory_names(sources: list[str]) -> dict[str, dict[str, str]]:
    """Ansible reads 010 as 8 and no as False. For each such value in the names of sites and nodes, returns its spellings with FILE:LINE."""
    found: dict[str, dict[str, str]] = {}

    def visit(path: Path, node: Any, is_name: bool) -> None:
        if isinstance(node, yaml.MappingNode):
            for key, value in node.value:
                visit(path, value, is_name or key.value in ("tocsin_site", "tocsin_name", "tocsin_reports_for"))
        elif isinstance(node, yaml.SequenceNode):
            for item in node.value:
                visit(path, item, is_name)
        elif is_name and node.tag.endswith((":int", ":bool")):
            value = yaml.constructor.SafeConstructor().construct_object(node)
            found.setdefault(str(value), {})[node.value] = f"{path}:{node.start_mark.line + 1}"

    for source in map(Path, sources):
        directory = source if source.is_dir() else source.parent
        for path in {source, *source.glob("*.y*ml"), *directory.glob("group_vars/**/*"), *directory.glob("host_vars/**/*")}:
            with contextlib.suppress(OSError, yaml.YAMLError):  # An inventory can have other formats.
                visit(path, yaml.compose(path.read_bytes(), yaml.SafeLoader), False)
    return found


def restore_names(nodes: list[Node], sources: list[str]) -> None:
    names = read_inventory_names(sources)

    def as_written(value: Any) -> Any:
        spellings = names.get(str(value), {}) if isinstance(value, int) else {}
        if len(spellings) > 1:
            raise Invalid(f"{max(spellings.values())}: Ansible reads {' and '.join(sorted(spellings))} as the same value; add quotes")
        return next((text for text in spellings if text != str(value)), value)

    for node in nodes:
        node.site, node.name = as_written(node.site), as_written(node.name)
        if isinstance(node.reports_for, dict) and isinstance(node.reports_for.get("sites"), list):
            node.reports_for["sites"] = [as_written(site) for site in node.reports_for["sites"]]


# ---- people ----

class People:
    def __init__(self, text: bytes) -> None:
        self.document = load("people.yml", text)
        self.hashes: dict[str, str] = {}
        self.edge_hashes: dict[str, str] = {}
        self.groups: dict[str, list[dict[str, Any]]] = {}
        self.unused: dict[str, str] = {}  # The groups that no file has named, each with FILE:LINE.
        self.removed: list[str] = []
        for user in entries("people.yml", self.document, "users"):
            if not isinstance(user.get("name"), str):
                raise Invalid(f"{place('people.yml', user)}: each user needs a name")
            for group in section("people.yml", user, "groups", list):
                self.groups.setdefault(str(group), []).append(user)
                self.unused.setdefault(str(group), place("people.yml", user, "groups"))
            del user["groups"]
            if pop_boolean("people.yml", user, "removed"):
                self.removed.append(user["name"])
                user.pop("password_hash", None)
                user.pop("edge_password_hash", None)
            if "password_hash" in user:
                self.hashes[user["name"]] = user.pop("password_hash")
            if "edge_password_hash" in user:
                self.edge_hashes[user["name"]] = user.pop("edge_password_hash")
                if self.edge_hashes[user["name"]] == self.hashes.get(user["name"]):
                    raise Invalid(f"{place('people.yml', user, 'edge_password_hash')}: {user['name']} has the same password at the edges "
                                  "as at the global tier, so a compromised edge could capture it; create edge_password_hash from "
                                  "another password")

    def remaining(self, users: list[dict[str, Any]]) -> list[dict[str, Any]]:
        return [user for user in users if user["name"] not in self.removed]

    def members(self, name: str, value: Any) -> list[dict[str, Any]]:
        """Returns the users that people(GROUP) stands for, or an empty list for any other value."""
        match = GROUP.fullmatch(value) if isinstance(value, Plain) else None
        if not match:
            return []
        if match[1] not in self.groups:
            raise Invalid(f"{place(name, value)}: no one is in the group {match[1]}; add the group to a user in people.yml")
        self.unused.pop(match[1], None)
        return self.groups[match[1]]

    def expand_lists(self, name: str, content: bytes) -> bytes:
        """Replaces people(GROUP) with names on the same line, so that check-config reports the operator's line numbers."""
        def names_for(event: Any) -> list[str]:
            if not isinstance(event, yaml.ScalarEvent) or event.style:
                return []
            return [user["name"] for user in self.members(f"{name}:{event.start_mark.line + 1}", Plain(event.value))]

        if b"people(" not in content:
            return content
        load(name, content)
        text = content.decode("utf-8-sig")
        edits: list[tuple[int, int, str]] = []
        collections: list[tuple[Any, list[Any]]] = []
        for event in yaml.parse(text):
            if isinstance(event, yaml.NodeEvent) and collections:
                collections[-1][1].append(event)
            if isinstance(event, yaml.CollectionStartEvent):
                collections.append((event, []))
            if not isinstance(event, yaml.CollectionEndEvent):
                continue
            opening, items = collections.pop()
            names = [names_for(item) for item in items]
            if isinstance(opening, yaml.MappingStartEvent) or any(isinstance(item, yaml.CollectionStartEvent) for item in items):
                edits += [(item.start_mark.index, item.end_mark.index, f"&{item.anchor} " * bool(item.anchor) + json.dumps(group))
                          for item, group in zip(items, names) if group]
            elif any(names) and opening.flow_style:
                edits.append((opening.end_mark.index, event.start_mark.index, flatten(text, opening.end_mark.index, items, names)
                              + "\n " * text.count("\n", items[-1].end_mark.index, event.start_mark.index)))
            elif any(names):
                start = text.rindex("-", 0, items[0].start_mark.index)
                edits.append((start, items[-1].end_mark.index, f"  [{flatten(text, start, items, names)}]"))
        for start, end, replacement in sorted(edits, reverse=True):
            text = text[:start] + replacement + text[end:]
        return text.encode()

    def expand_standby(self, name: str, federation: dict[str, Any]) -> None:
        """Replaces each recipient that names people(GROUP) with one for each user. A fixed one gets its own copy of the receiver."""
        if not isinstance(federation.get("standby"), dict):
            return
        receivers = entries(name, federation, "receivers")
        copies, copied, used = {}, [], []
        steps = entries(name, federation["standby"], "steps")
        for step in list(steps):
            recipients = []
            for recipient in entries(name, step, "notify"):
                if listed := self.members(name, recipient.get("roster_user")):
                    recipients += [recipient | {"roster_user": user["name"]} for user in self.remaining(listed)]
                    used.append(recipient.get("receiver"))
                    continue
                users = self.members(name, recipient.get("user"))
                if not users:
                    recipients.append(recipient)
                    used.append(recipient.get("receiver"))
                    continue
                receiver = next((r for r in receivers if r.get("name") == recipient.get("receiver")), None)
                if receiver is None:
                    raise Invalid(f"{place(name, recipient)}: the receiver for {recipient['user']} must be defined under receivers "
                                  "in this file")
                copied.append(receiver["name"])
                for user in self.remaining(users):
                    own = f"{receiver['name']}/{user['name']}"
                    copies[own] = with_contacts(name, receiver, user) | {"name": own}
                    recipients.append(recipient | {"receiver": own, "user": user["name"]})
            if step["notify"] and not recipients:
                steps.remove(step)
            step["notify"] = recipients
        receivers[:] = [r for r in receivers if r.get("name") not in copied or r.get("name") in used] + list(copies.values())


def with_contacts(name: str, value: Any, user: dict[str, Any]) -> Any:
    """Returns a copy of a receiver in which {{ .User.KEY }} is replaced, so that it works without a roster."""
    def contact(match: re.Match[str]) -> str:
        contacts = section("people.yml", copy.copy(user), "contacts") | {"name": user["name"]}
        if match[1] not in contacts:
            raise Invalid(f'{place("people.yml", user)}: {user["name"]} has no contact named "{match[1]}", which a standby step in {name} '
                          "needs; add the contact")
        return str(contacts[match[1]])

    if isinstance(value, dict):
        return {key: with_contacts(name, item, user) for key, item in value.items()}
    if isinstance(value, list):
        return [with_contacts(name, item, user) for item in value]
    return CONTACT.sub(contact, value) if CONTACT.search(value) else value


# ---- certificates ----

def run(*argv: str, cwd: Path | None = None) -> str:
    done = subprocess.run(argv, cwd=cwd, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Invalid(f"{' '.join(argv)} failed: {done.stderr.strip()}")
    return done.stdout


def expiry(item: Any, attribute: str) -> datetime:
    """Older versions of the cryptography library have only the attribute without a time zone."""
    return getattr(item, f"{attribute}_utc", None) or getattr(item, attribute).replace(tzinfo=timezone.utc)


class Authority:
    """The CA directory, as described in docs/formats/pki.md."""

    def __init__(self, directory: Path, tocsinctl: str, others: list[Authority]) -> None:
        """The nodes also trust the other CAs, so that the CA can be replaced one node at a time."""
        self.directory, self.tocsinctl, self.others = directory, tocsinctl, others
        header, *lines = (directory / "index.tsv").read_text().splitlines()
        self.trust_domain = header.split()[-1]
        for other in others:
            if other.trust_domain != self.trust_domain:
                raise Invalid(f"{other.directory} has another trust domain; create it again with --trust-domain {self.trust_domain}")
        rows = [line.split("\t") for line in lines if not line.startswith("#")]
        self.valid = {int(row[0], 16): row[2].split("/", 3)[3] for row in rows
                      if row[1] == "valid" and datetime.fromisoformat(row[4].replace("Z", "+00:00")) > datetime.now(timezone.utc)}

    def pki(self, *arguments: str) -> None:
        run(self.tocsinctl, "pki", *arguments, "--dir", self.directory.name, cwd=self.directory.parent)

    def is_current(self, node: Node, deadline: datetime) -> bool:
        path = self.directory / f"{node.certificate}.pem"
        if not path.exists():
            return False
        certificate = x509.load_pem_x509_certificate(path.read_bytes())
        names = [str(name.value) for name in certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value]
        return (certificate.serial_number in self.valid and expiry(certificate, "not_valid_after") > deadline
                and (not node.is_global or node.address in names))

    def update(self, nodes: list[Node], days: int) -> list[str]:
        """Replaces the files that are missing, revoked or about to expire, and returns their names."""
        deadline = datetime.now(timezone.utc) + timedelta(days=days)
        issued = []
        for node in nodes:
            if self.is_current(node, deadline):
                continue
            if node.is_global:
                self.pki("issue", "global", node.name, "--ip" if re.fullmatch(r"[\d.]+", node.address) else "--dns", node.address)
            else:
                self.pki("issue", "site", f"{node.site}/{node.name}")
            issued.append(f"{node.certificate}.pem")
        if expiry(x509.load_pem_x509_crl((self.directory / "ca.crl").read_bytes()), "next_update") <= deadline:
            self.pki("crl")
            issued.append("ca.crl")
        return issued + [f"{other.directory.name}/{name}" for other in self.others for name in other.update([], days)]

    def strangers(self, nodes: list[Node]) -> list[str]:
        """Returns the nodes that have a valid certificate but are not in the inventory, named as "pki revoke" expects."""
        others = set(self.valid.values()) - {node.identity for node in nodes}
        return sorted(re.sub(r"^site/(.*)/edge/", r"\1/", name) for name in others if re.match(r"global/|site/[^/]+/edge/", name))

    def trusted(self, name: str) -> bytes:
        """Joins the files of all trusted CAs. The tocsin_node module expects the issuing CA to come first."""
        return b"".join(read(authority.directory / name, {}) for authority in (self, *self.others))

    def files(self, node: Node) -> Files:
        return ({name: self.trusted(name) for name in ("ca.pem", "ca.crl")}
                | {f"node.{kind}": read(self.directory / f"{node.certificate}.{kind}", {}) for kind in ("pem", "key")})


# ---- the files of a node ----

def read_tree(directory: Path, decrypted: Files) -> Files:
    """Skips hidden files and the backups that editors make."""
    files = {}
    for parent, directories, names in os.walk(directory, followlinks=True):
        directories[:] = [name for name in directories if not name.startswith(".")]
        for path in (Path(parent, name) for name in names if not name.startswith(".") and not name.endswith("~")):
            files[str(path.relative_to(directory))] = read(path, decrypted)
    return files


def add_generated(cluster: str, files: Files, generated: Files) -> Files:
    for name in files.keys() & generated.keys():
        raise Invalid(f"{cluster}/{name}: the rollout generates a file of this name; remove or rename yours")
    return files | generated


class Deployment:
    def __init__(self, directory: Path, nodes: list[Node], authority: Authority, token: str, decrypted: Files) -> None:
        self.config, self.secrets, self.nodes, self.authority = directory / "config", directory / "secrets", nodes, authority
        self.decrypted = decrypted
        self.people = People(read(self.config / "people.yml", decrypted))
        self.token_hash = "sha256:" + hashlib.sha256(token.encode()).hexdigest()

    def global_nodes(self, port: int) -> list[dict[str, str]]:
        return [{"name": node.name, "url": f"https://{node.address}:{port}"} for node in self.nodes if node.is_global]

    def peers(self, node: Node) -> list[Node]:
        return [peer for peer in self.nodes if peer.cluster == node.cluster]

    def hubs(self, global_yml: bytes) -> bytes:
        """Returns the section to append to global.yml, which is empty unless the inventory has a hub."""
        hubs = {node.site: node.reports_for["sites"] for node in self.nodes if node.reports_for and not node.is_global}
        if not hubs:
            return b""
        if "hubs" in load("global/global.yml", global_yml):
            raise Invalid("global/global.yml: the rollout generates hubs from tocsin_reports_for; remove the section, and set that "
                          "variable for every hub")
        return f"hubs: {json.dumps([{'site': site, 'reports_for': hubs[site]} for site in sorted(hubs)])}\n".encode()

    def web(self, name: str, content: bytes, hashes: dict[str, str]) -> dict[str, Any]:
        web = load(name, content)
        section(name, web, "basic_auth_users").update(hashes)
        return web

    def global_files(self) -> Files:
        files = read_tree(self.config / "global", self.decrypted)
        if self.token_hash.encode() not in files.get("global.yml", b""):
            raise Invalid(f"config/global/global.yml must accept secrets/rollout.token; add this entry to access.tokens: "
                          f"{{name: rollout, role: viewer, expires: never, hash: {self.token_hash}}}")
        for name in files:
            if name.endswith((".yml", ".yaml")):
                files[name] = self.people.expand_lists(f"global/{name}", files[name])
        files["global.yml"] += f"\nglobals: {json.dumps(self.global_nodes(9193))}\n".encode() + self.hubs(files["global.yml"])
        web = self.web("global/web.yml", files.get("web.yml", b""), self.people.hashes)
        web.setdefault("tls_server_config", {"cert_file": "node.pem", "key_file": "node.key"})
        files["web.yml"] = dump(web)
        people = self.people.document | {"users": self.people.remaining(self.people.document["users"])}
        return add_generated("global", files,
                             {"people.yml": dump(people), "cluster.key": read(self.secrets / "cluster.key", self.decrypted)})

    def edge_files(self, node: Node) -> Files:
        own = read_tree(self.config / node.cluster, self.decrypted)
        files = read_tree(self.config / "edge", self.decrypted) | own
        for name in {"alertmanager.yml", "federation.yml"} - files.keys():
            raise Invalid(f"site {node.site} has no {name}; create it in config/edge or config/{node.cluster}")

        name = f"{node.cluster if 'federation.yml' in own else 'edge'}/federation.yml"
        federation = load(name, files["federation.yml"])
        federation["site"] = node.site
        section(name, federation, "peers")["expected"] = len(self.peers(node))
        section(name, federation, "uplink").update(
            trust_domain=self.authority.trust_domain, globals=self.global_nodes(9195),
            tls={"cert_file": "node.pem", "key_file": "node.key", "ca_file": "ca.pem", "crl_file": "ca.crl"})
        if node.reports_for:
            federation["reports_for"] = node.reports_for
            monitors = entries(name, federation, "heartbeats")
            if not any(monitor.get("per_site") in TRUE for monitor in monitors):
                monitors.append(SITE_MONITOR)
        self.people.expand_standby(name, federation)
        files["federation.yml"] = dump(federation)

        if "web.yml" in files:
            name = f"{node.cluster if 'web.yml' in own else 'edge'}/web.yml"
            web = self.web(name, files["web.yml"], self.people.edge_hashes)
            access = section(name, web, "access")
            entries(name, access, "tokens").append({"name": "rollout", "hash": self.token_hash, "expires": "never", "role": "viewer"})
            roles = section(name, access, "roles")
            for key in list(roles):
                if users := self.people.members(name, key):
                    roles.update(dict.fromkeys((user["name"] for user in self.people.remaining(users)), roles.pop(key)))
            files["web.yml"] = dump(web)
        return files

    def defaults(self, node: Node, files: Files) -> bytes:
        """Returns the file in /etc/default. It names the node, because a node must restart to change its name or its site."""
        has_tls = "tls_server_config" in load("web.yml", files.get("web.yml", b""))
        port = node.port("--web.listen-address", 9193 if node.is_global else 9093)
        flags = [f"--web.external-url={'https' if has_tls else 'http'}://{node.address}:{port}"]
        if "web.yml" in files:
            flags.append("--web.config.file=/etc/tocsin/web.yml")
        if node.is_global:
            flags += [f"--federation.trust-domain={self.authority.trust_domain}", "--federation.cert-file=/etc/tocsin/node.pem",
                      "--federation.key-file=/etc/tocsin/node.key", "--federation.ca-file=/etc/tocsin/ca.pem",
                      "--federation.crl-file=/etc/tocsin/ca.crl"]
        else:
            flags += ["--federation.config=/etc/tocsin/federation.yml", f"--cluster.peer-name={node.name}"]
        peers = sorted(peer_flag(peer) for peer in self.peers(node))
        # systemd removes one level of backslashes from the file, and another from $ARGS.
        adopted = [flag.replace("\\", "\\\\") for flag in node.adopted_flags
                   if "web.yml" not in files or not flag.startswith("--web.config.file=")]
        if len(peers) > 1 or any(flag.startswith("--cluster.peer=") for flag in adopted):
            flags = override(flags + peers, adopted)
        else:
            flags = override(override(flags, adopted), ["--cluster.listen-address="])
        flags = override(flags, node.flags)
        arguments = " \\\n    ".join(re.sub(r'[\\"]', r"\\\g<0>", flag) for flag in flags)
        return f'# Flags of {node.identity}. Ansible overwrites this file, so set tocsin_flags instead.\nARGS="{arguments}"\n'.encode()


def override(flags: list[str], others: list[str]) -> list[str]:
    replaced = {flag.split("=")[0] for flag in others} - {"--cluster.peer"}
    return [flag for flag in flags if flag.split("=")[0] not in replaced] + others


def peer_flag(node: Node) -> str:
    return f"--cluster.peer={node.address}:{node.port('--cluster.listen-address', 9194 if node.is_global else 9094)}"


def write(path: Path, content: bytes) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)


def write_bundle(path: Path, token: str, files: Files, others: Files) -> None:
    paths = {f"/etc/tocsin/{name}": content for name, content in files.items()} | others
    bundle = {"token": token, "files": {name: base64.b64encode(content).decode() for name, content in paths.items()}}
    write(path, base64.b64encode(json.dumps(bundle).encode()))


# ---- the takeover ----

def check_running(node: Node, found: dict[str, Any], nodes: list[Node]) -> None:
    if found.get("problem"):
        raise Invalid(f"{node.host}: {found['problem']}")
    for name in sorted(found["files"].keys() & RESERVED):
        raise Invalid(f"{node.host}: the configuration refers to a file named {name}, which tocsin needs for itself; rename it on the host")
    if any(re.search(r"[\s\"']", flag) for flag in found["flags"]):
        raise Invalid(f"{node.host}: a flag contains a space or a quote, which the role does not support; change the flag on the host")
    peers = {flag.partition("=")[2].rsplit(":", 1)[0] for flag in found["flags"] if flag.startswith("--cluster.peer=")}
    for other in nodes:
        if other.cluster != node.cluster and peers & {other.host, other.address}:
            raise Invalid(f"{node.host} and {other.host} form one cluster, but have different sites; give them the same tocsin_site, or "
                          "split the cluster first (see docs/operate/hubs.md)")


def adopt(config: Path, nodes: list[Node], running: dict[str, Any], decrypted: Files, overwrite: bool) -> list[str]:
    """Saves the files and flags of the hosts that run Alertmanager or a migrated edge, and describes what it has saved."""
    saved: Files = {}
    notes, first = [], {}
    for node in (node for node in nodes if node.host in running):
        check_running(node, running[node.host], nodes)
        files = {name: base64.b64decode(content) for name, content in running[node.host]["files"].items()}
        if node.cluster not in first and not (config / node.cluster / "alertmanager.yml").exists():
            first[node.cluster] = node.host, files
            saved |= {f"{node.cluster}/{name}": content for name, content in files.items()}
            notes.append(f"Copied {', '.join(sorted(files))} from {node.host} to config/{node.cluster}.")
        source, wanted = first.get(node.cluster) or (f"config/{node.cluster}", read_tree(config / node.cluster, decrypted))
        different = sorted(name for name in files if files[name] != wanted.get(name))
        if different and not overwrite:
            raise Invalid(f"{node.host} and {source} have different versions of {', '.join(different)}, but all edges of a site need the "
                          f"same files; make them equal, or add -e tocsin_overwrite=true to use those of {source}")
        node.adopted_flags = running[node.host]["flags"]
    for node in (node for node in nodes if node.host in running):
        generated = {"--cluster.listen-address=", *(peer_flag(peer) for peer in nodes if peer.cluster == node.cluster)}
        flags, path = [flag for flag in node.adopted_flags if flag not in generated], config / "flags" / node.host
        if flags != (read(path, decrypted).decode().split() if path.exists() else []):  # They can have changed since a failed attempt.
            saved[f"flags/{node.host}"] = "".join(f"{flag}\n" for flag in flags).encode()
            notes.append(f"Copied the flags of {node.host} to config/flags.")
    for name in sorted(saved, key=lambda name: name.endswith("/alertmanager.yml")):  # That file marks a complete copy.
        write(config / name, saved[name])
    return notes


# ---- changes and settings ----

def compare_site(old: Files, new: Files) -> list[str]:
    """Shows values only for the section "forward", because the others can contain secrets."""
    before, after = (load("federation.yml", files.get("federation.yml", b"")) for files in (old, new))
    was, now = (yaml.dump(document["forward"], Dumper=Dumper, default_flow_style=True, width=1 << 20).strip()
                if document.get("forward") else "the default" for document in (before, after))
    if not old:
        return [f"there is no earlier rollout to compare with, and forward is {now}"]
    changes = [f"forward changes from {was} to {now}" if key == "forward" else f"{key} changes in federation.yml"
               for key in sorted(before | after) if before.get(key) != after.get(key)]
    return changes + [f"{name} changes" for name in sorted(old | new)
                      if name not in ("federation.yml", "ca.pem", "ca.crl", "node.pem", "node.key") and old.get(name) != new.get(name)]


def compare_sites(previous: Path, clusters: dict[str, Files]) -> list[str]:
    sites: dict[str, list[str]] = {}
    for cluster in sorted(clusters.keys() - {"global"}):
        site = cluster.removeprefix("sites/")
        for change in compare_site(read_tree(previous / site, {}), clusters[cluster]):
            sites.setdefault(change, []).append(site)
    return [f"At {', '.join(names)}: {change}" for change, names in sites.items()]


def read_jobs(path: Path, decrypted: Files) -> dict[str, bool | None]:
    document = load(path.name, read(path, decrypted)) if path.exists() else {}
    jobs = {name: pop_boolean(path.name, document, name) for name in ("renewal", "backups")}
    for key in document:
        raise Invalid(f"{place(path.name, document, key)}: unknown key {key}; use renewal or backups")
    return jobs


def find_packages(directory: Path) -> dict[str, dict[str, str]]:
    packages = {}
    for name in ("tocsin-edge", "tocsin-global", "tocsinctl"):
        found = list(directory.glob(f"{name}_*.deb"))
        if len(found) != 1:
            raise Invalid(f"{directory} must contain one {name} package, but contains {len(found)}; check tocsin_packages")
        packages[name] = {"path": str(found[0]), "version": run("dpkg-deb", "--field", str(found[0]), "Version").strip()}
    if len({package["version"] for package in packages.values()}) > 1:
        raise Invalid(f"the packages in {directory} have different versions; copy all three from the same build")
    return packages


def find_archives(directory: Path) -> dict[str, dict[str, str]]:
    """Returns the verified archives, keyed by the output of `uname -m`."""
    found = [(machine, path) for machine, architecture in (("x86_64", "amd64"), ("aarch64", "arm64"))
             for path in directory.glob(f"tocsin-*.linux-{architecture}.tar.gz")]
    versions = {path.name.rpartition(".linux-")[0] for _, path in found}
    if len(versions) != 1:
        raise Invalid(f"{directory} must contain the archives of one version, but contains {len(versions)} versions; check tocsin_archives")
    checksums, archives = directory / "sha256sums.txt", {}
    if not checksums.exists():
        raise Invalid(f"{checksums} is missing; copy it together with the archives")
    for machine, path in found:
        digest = hashlib.sha256(path.read_bytes()).hexdigest()
        if f"{digest}  {path.name}" not in checksums.read_text().splitlines():
            raise Invalid(f"{path} does not match sha256sums.txt; copy both files again from the same build")
        archives[machine] = {"path": str(path), "sha256": digest}
    return archives


def render(module: AnsibleModule) -> dict[str, Any]:
    if module.params["packages"] and module.params["archives"]:
        raise Invalid("both tocsin_packages and tocsin_archives are set; remove one of them from the inventory")
    directory, output = Path(module.params["directory"]), Path(module.params["output"])
    secrets = directory / "secrets"
    nodes = [Node(**node) for node in module.params["nodes"]]
    restore_names(nodes, module.params["inventory"])
    check_inventory(nodes)
    for name in ("pki/ca.key", "cluster.key", "rollout.token"):
        if not (secrets / name).exists():  # New secrets would disconnect the nodes that still have the old ones.
            raise Invalid(f"{secrets / name} is missing; restore the secrets directory from your backup")
    token = read(secrets / "rollout.token", {}).decode().strip()
    tocsinctl = module.params["tocsinctl"]
    authority = Authority(secrets / "pki", tocsinctl, [Authority(path, tocsinctl, []) for path in sorted(secrets.glob("trusted/[!.]*"))])
    write(secrets / "trusted.pem", authority.trusted("ca.pem"))
    issued = authority.update(nodes, module.params["renew_days"])
    for name in authority.strangers(nodes):
        module.warn(f"{name} is not in the inventory but has a valid certificate. If you retired the node, run "
                    f'"tocsinctl pki revoke {name} --dir secrets/pki" and roll out again.')
    shutil.rmtree(output, ignore_errors=True)
    if module.params["certificates_only"]:
        for node in nodes:
            write_bundle(output / "bundles" / node.host, token, authority.files(node), {})
        return {"changed": bool(issued), "issued": issued}

    decrypted = {str(directory / name): base64.b64decode(content) for name, content in module.params["decrypted"].items()}
    running = json.loads(base64.b64decode(module.params["running"]))
    adopted = adopt(directory / "config", nodes, running, decrypted, module.params["overwrite"])
    for node in nodes:
        path = directory / "config/flags" / node.host
        node.adopted_flags = read(path, decrypted).decode().split() if path.exists() else []
    deployment = Deployment(directory, nodes, authority, token, decrypted)
    for site in sorted(directory.glob("config/sites/[!.]*")):
        if not any(node.cluster == f"sites/{site.name}" for node in nodes):
            module.warn(f"config/sites/{site.name} is not used, because no edge in the inventory has this tocsin_site.")
    clusters: dict[str, Files] = {}
    for node in nodes:
        is_first = node.cluster not in clusters
        if is_first:
            clusters[node.cluster] = deployment.global_files() if node.is_global else deployment.edge_files(node)
        files = add_generated(node.cluster, clusters[node.cluster], authority.files(node))
        defaults = f"/etc/default/tocsin-{'global' if node.is_global else 'edge'}"
        write_bundle(output / "bundles" / node.host, token, files, {defaults: deployment.defaults(node, files)})
        for name in files if is_first else ():
            write(output / "files" / node.cluster / name, files[name])
    # The nodes accept references to a removed user, but check-config and plan reject them as typos. Their copy therefore has all users.
    write(output / "files/global/people.yml", dump(deployment.people.document))
    for cluster in clusters:
        check = output / "check" / cluster
        for name, content in read_tree(output / "files" / cluster, {}).items():
            write(check / name, content.replace(b"/etc/tocsin/", bytes(check) + b"/") if name in CHECKED else content)

    for group, where in deployment.people.unused.items():
        module.warn(f"{where}: no file uses people({group}), so this group has no effect. Check its spelling, or remove it.")
    without_login = deployment.people.hashes.keys() - deployment.people.edge_hashes.keys()
    if without_login and any("web.yml" in files for cluster, files in clusters.items() if cluster != "global"):
        module.warn(f"These users cannot log in at the edges: {', '.join(sorted(without_login))}. password_hash applies only to the global "
                    "tier, so add edge_password_hash with another password to people.yml.")

    client_options = ["--token-file", str(secrets / "rollout.token")]
    if load("web.yml", clusters["global"]["web.yml"])["tls_server_config"] == {"cert_file": "node.pem", "key_file": "node.key"}:
        client_options += ["--ca", str(secrets / "trusted.pem")]
    return {
        "changed": bool(issued or adopted),
        "issued": issued,
        "adopted": adopted,
        "packages": find_packages(directory / module.params["packages"]) if module.params["packages"] else {},
        "archives": find_archives(directory / module.params["archives"]) if module.params["archives"] else {},
        "files_to_check": [f"{cluster}/{name}" for cluster, files in clusters.items() for name in sorted(files)
                           if name in CHECKED or name.endswith("/scenarios.yml")],
        "changes_outside_plan": compare_sites(output.with_name("current-sites"), clusters) + [
            f"{name} is marked as removed, and cannot log in or be paged. Cover their shifts." for name in deployment.people.removed],
        "is_first_rollout": not output.with_name("current").exists(),
        "jobs": read_jobs(directory / "config/jobs.yml", decrypted),
        "urls": {node.host: f"https://{node.address}:9193" for node in nodes if node.is_global},
        "client_options": client_options,
        "edges": {node.host: f"{node.site}/{node.name}" for node in nodes if not node.is_global},
    }


def main() -> None:
    module = AnsibleModule(argument_spec={
        "directory": {"type": "path", "required": True},
        "output": {"type": "path", "required": True},
        "nodes": {"type": "list", "elements": "dict", "required": True},
        "inventory": {"type": "list", "elements": "str", "default": []},
        "decrypted": {"type": "dict", "default": {}, "no_log": True},
        # JSON in Base64. With a mapping, Ansible would also hide every host name and flag in the messages.
        "running": {"type": "str", "default": "e30=", "no_log": True},
        "overwrite": {"type": "bool", "default": False},
        "packages": {"type": "path", "default": ""},
        "archives": {"type": "path", "default": ""},
        "renew_days": {"type": "int", "required": True},
        "tocsinctl": {"type": "str", "required": True},
        "certificates_only": {"type": "bool", "default": False},
    })
    os.umask(0o077)
    try:
        module.exit_json(**render(module))
    except (Invalid, OSError) as error:
        module.fail_json(msg=f"{error}. No node was changed.")


if __name__ == "__main__":
    main()
