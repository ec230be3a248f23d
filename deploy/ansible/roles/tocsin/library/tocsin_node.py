"""The Ansible module that applies a bundle from tocsin_render to a node. The change and its rollback are in one module, so that they do
not depend on further SSH connections. It must work with Python 3.9, which RHEL 9 has."""
from __future__ import annotations

import base64
import contextlib
import grp
import hashlib
import http.client
import json
import os
import re
import signal
import ssl
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from urllib.parse import urlsplit

from ansible.module_utils.basic import AnsibleModule  # type: ignore

DOCUMENTATION = """
module: tocsin_node
short_description: Install the files of a node, and reload or restart it
description:
  - Verifies that the node has applied the files. If it has not, restores the previous files and fails.
  - Removes the files that an earlier run installed and the bundle no longer contains.
  - Enables or disables the backup timer.
  - Runs tocsin-takeover first if the host runs Alertmanager. With "back", it only switches the host back to Alertmanager.
"""

ETC = Path("/etc/tocsin")
# The hashes of the files that the node last applied. It is written last, so the next run completes an interrupted one.
MANIFEST = ETC / ".ansible.json"
RELOAD_TIMEOUT_S = 30
SETTLE_TIMEOUT_S = 60  # An edge or an Alertmanager waits this long for its peers at most.
READY_TIMEOUT_S = 2 * SETTLE_TIMEOUT_S
START_TIMEOUT_S = 600
Files = dict[Path, "bytes | None"]  # None stands for a file that does not exist.


class Failure(Exception):
    pass


def read(path: Path) -> bytes | None:
    return path.read_bytes() if path.is_file() else None


def install(files: Files) -> None:
    """Replaces each file atomically. Removals come first, because a directory can take the place of a file."""
    for path in (path for path, content in files.items() if content is None and path.is_file()):
        path.unlink()
        with contextlib.suppress(OSError):
            for parent in path.parents:
                if ETC in parent.parents:
                    parent.rmdir()
    group = grp.getgrnam("tocsin").gr_gid
    for path, content in files.items():
        if content is None:
            continue
        path.parent.mkdir(parents=True, exist_ok=True)
        descriptor, temporary = tempfile.mkstemp(dir=path.parent, prefix=".new.")
        try:
            with open(descriptor, "wb") as file:
                os.fchown(descriptor, 0, group)
                os.fchmod(descriptor, 0o640)
                file.write(content)
                file.flush()
                os.fsync(descriptor)
            os.replace(temporary, path)
        finally:
            Path(temporary).unlink(missing_ok=True)


def wait_until(condition: Callable[[], str], timeout_s: int) -> None:
    """Waits until the condition returns no problem."""
    deadline = time.monotonic() + timeout_s
    while problem := condition():
        if time.monotonic() > deadline:
            raise Failure(problem)
        time.sleep(0.25)


def systemctl(*arguments: str) -> bool:
    try:
        return subprocess.run(["systemctl", *arguments], capture_output=True, timeout=START_TIMEOUT_S, check=False).returncode == 0
    except subprocess.TimeoutExpired:
        return False


class Service:
    def __init__(self, name: str, address: str, token: str) -> None:
        self.name, self.address, self.token = name, address, token

    def systemctl(self, command: str) -> bool:
        return systemctl(command, self.name)

    def is_starting(self) -> bool:
        """Also returns True while systemd waits to restart a node that has failed to start."""
        return subprocess.run(["systemctl", "is-active", self.name], capture_output=True, check=False).stdout.strip() == b"activating"

    def flag(self, name: str) -> str:
        text = re.sub(r"(?m)^\s*[#;].*", "", (read(Path("/etc/default", self.name)) or b"").decode(errors="replace"))
        return ["", *re.findall(rf"""--{re.escape(name)}[= ]["']*([^\s"'\\]*)""", text)][-1]

    def local_address(self) -> str:
        """Returns HOST:PORT/PREFIX. It reads the flags each time, because they change during an update and its rollback."""
        host, _, port = self.flag("web.listen-address").rpartition(":")
        host = "localhost" if host in ("", "0.0.0.0", "[::]") else host
        prefix = (self.flag("web.route-prefix") or urlsplit(self.flag("web.external-url")).path).strip("/")
        return self.address or f"{host}:{port or (9193 if self.name == 'tocsin-global' else 9093)}/{prefix}".rstrip("/")

    def web_config(self) -> bytes:
        return read(Path(self.flag("web.config.file"))) or b""

    def is_locked(self) -> bool:
        """Returns whether the node uses Alertmanager's web configuration, whose logins do not include the rollout's token."""
        has_login = re.search(rb"(?m)^basic_auth_users:|^ +client_auth_type: *[\"']?Require", self.web_config())
        return bool(has_login) and ETC not in Path(self.flag("web.config.file")).parents

    def get(self, path: str) -> tuple[int, str]:
        """The certificate is not verified, because the request stays on this host and the certificate is for another name."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        address, slash, prefix = self.local_address().partition("/")
        has_tls = re.search(rb"^tls_server_config:", self.web_config(), re.MULTILINE)
        connection = (http.client.HTTPSConnection(address, timeout=10, context=context) if has_tls
                      else http.client.HTTPConnection(address, timeout=10))
        try:
            connection.request("GET", slash + prefix + path, headers={"Authorization": f"Bearer {self.token}"})
            response = connection.getresponse()
            return response.status, response.read().decode(errors="replace")
        except (OSError, http.client.HTTPException) as error:
            return 0, str(error)
        finally:
            connection.close()

    def request_problem(self, path: str, status: int, body: str) -> str:
        return f"GET {path} at {self.local_address()} " + (f"returned status {status}" if status else f"failed: {body}")

    def readiness_problem(self) -> str:
        status, body = self.get("/-/ready")
        return "" if status == 200 or self.is_locked() else self.request_problem("/-/ready", status, body)

    def settling_problem(self) -> str:
        """Alertmanager reports that it is ready before it has received the silences of its peers."""
        status, body = self.get("/api/v2/status")
        return "" if status == 200 and not re.search(r'"status": *"settling"', body) else "the cluster has not settled"

    def reload_problem(self, since: float) -> str:
        """The result of "systemctl reload" only shows that the signal was sent, so this reads the result from the metrics."""
        status, body = self.get("/metrics")
        if status != 200:
            return self.request_problem("/metrics", status, body)
        metrics = {name: float(value) for name, value in re.findall(r"^([^#\s]\S*) (\S+)$", body, re.MULTILINE)}
        if metrics.get("alertmanager_config_last_reload_success_timestamp_seconds", 0) < since - 0.001:
            return "the node did not accept the configuration"
        for name, value in metrics.items():
            if value and name.startswith(("tocsin_files_failing", "tocsin_global_team_files_rejected")):
                return f"the node rejected a file ({name} is {value:g})"
        return ""

    def apply(self, command: str, is_joining: bool) -> None:
        """A node that was not running may be waiting for peers that the rollout has not reached, so it need not become ready."""
        since = time.time()
        if self.is_locked():  # The result of a reload cannot be read, but a restart fails if the files are invalid.
            command = "restart"
        if not self.systemctl(command):
            raise Failure(f"systemctl {command} {self.name} failed")
        if self.is_locked():
            time.sleep(0 if is_joining else SETTLE_TIMEOUT_S)
            return
        if not is_joining:
            wait_until(self.readiness_problem, READY_TIMEOUT_S)
        wait_until(lambda: self.reload_problem(since), RELOAD_TIMEOUT_S)

    def log(self, since: float) -> list[str]:
        lines = subprocess.run(["journalctl", "--unit", self.name, f"--since=@{since:.6f}", "--output=cat", "--quiet"],
                               capture_output=True, text=True, check=False).stdout.splitlines()
        return [line for line in lines if not re.search(r'level"?[=:]"?(info|debug)', line, re.IGNORECASE)][-10:]


def trust_each_other(*ca_files: bytes) -> bool:
    """Returns whether nodes with these versions of ca.pem can connect. The first CA in a file has issued the node's certificate."""
    return all(own.partition(b"-----END")[0] in other for own in ca_files for other in ca_files)


def check_ownership(wanted: Files, applied: dict[str, str]) -> None:
    """Protects a node that was configured by hand, or from a directory with another CA, against a starter configuration."""
    installed_ca = read(ETC / "ca.pem")
    if applied and installed_ca and not trust_each_other(installed_ca, wanted[ETC / "ca.pem"] or b""):
        raise Failure("the node has another CA, so its files were not changed. If you are replacing the CA, roll out after each step. To "
                      "replace the node's configuration anyway, add -e tocsin_overwrite=true")
    for path, content in wanted.items():
        if not applied and path.parent == ETC and read(path) not in (None, content):
            raise Failure(f"{path} was not installed from this directory, so the node's files were not changed. To keep the files of "
                          "a migrated edge, start it and roll out again. To replace them, add -e tocsin_overwrite=true")


def run_takeover(module: AnsibleModule, *options: str) -> list[str]:
    """Returns the warnings of tocsin-takeover."""
    done = subprocess.run([module.get_bin_path("tocsin-takeover", required=True, opt_dirs=["/usr/local/sbin"]), "--yes", *options],
                          capture_output=True, text=True, check=False, umask=0o022)
    if done.returncode != 0:
        raise Failure(done.stderr.strip())
    return re.findall(r"(?m)^Warning: .*", done.stdout)


def go_back(module: AnsibleModule) -> list[str]:
    service, warnings = Service("tocsin-edge", module.params["address"], ""), []
    if not service.systemctl("is-active") and not service.systemctl("is-enabled"):
        return []
    if not module.check_mode:
        warnings = run_takeover(module, "--back")
        systemctl("disable", "--now", "tocsin-backup@tocsin-edge.timer")
        with contextlib.suppress(Failure):  # If Alertmanager requires a login, this waits for the longest time that it can need.
            wait_until(service.settling_problem, SETTLE_TIMEOUT_S)
        if not systemctl("is-active", "prometheus-alertmanager", "alertmanager"):
            raise Failure("Alertmanager has stopped after its start; read its log, and start it or tocsin-edge")
    return ["replace tocsin-edge with Alertmanager", *warnings]


def update(module: AnsibleModule) -> list[str]:
    """Returns a description of each change."""
    bundle = json.loads(base64.b64decode(module.params["bundle"]))
    service = Service(module.params["service"], module.params["address"], bundle["token"])
    certificates_only = module.params["certificates_only"]
    wanted: Files = {Path(name): base64.b64decode(content) for name, content in bundle["files"].items()}
    hashes = {str(path): hashlib.sha256(content or b"").hexdigest() for path, content in wanted.items()}
    applied = json.loads(read(MANIFEST) or "{}")
    if certificates_only and not applied:
        raise Failure("this node has not been rolled out yet; run rollout.yml first")
    if not module.params["overwrite"] and (applied or not module.params["replaces"]):
        check_ownership(wanted, applied)
    changes = ["replace Alertmanager with tocsin-edge"] if module.params["replaces"] == "alertmanager" else []
    if changes and not module.check_mode:
        run_takeover(module)
    if certificates_only:
        hashes = applied | hashes
    wanted |= {Path(name): None for name in applied if name not in hashes}
    changed = {path: content for path, content in sorted(wanted.items())
               if read(path) != content or applied.get(str(path)) != hashes.get(str(path))}
    changes += [f"{'remove' if content is None else 'write'} {path}" for path, content in changed.items()]

    was_starting, was_running = service.is_starting(), service.systemctl("is-active")
    if not was_running:
        command = "" if certificates_only else "restart"
    elif Path("/etc/default", service.name) in changed:
        command = "restart"
    else:
        command = "reload" if changed else ""
    if command:
        changes.append(f"{command if was_running else 'start'} {service.name}")
    needs_enabling = not certificates_only and not service.systemctl("is-enabled")
    if needs_enabling:
        changes.append(f"enable {service.name}")
    if module.check_mode:
        return changes

    previous, since = {path: read(path) for path in changed}, time.time()
    try:
        install(changed)
        if command:
            service.apply(command, is_joining=not was_running)
    except (Failure, OSError, KeyError) as error:
        log = service.log(since)
        outcome = restore(service, previous, command, was_running, was_starting)
        module.fail_json(msg=[f"{service.name} could not apply the change: {error}.", *log, outcome])
    if changed:
        install({MANIFEST: json.dumps(hashes, indent=1).encode()})
    if needs_enabling and not service.systemctl("enable"):
        raise Failure(f"systemctl enable {service.name} failed")
    if was_running and not command and not certificates_only:  # A package upgrade may have restarted the node.
        wait_until(service.readiness_problem, READY_TIMEOUT_S)
    return changes


def restore(service: Service, previous: Files, command: str, was_running: bool, was_starting: bool) -> str:
    try:
        install({path: content for path, content in previous.items() if read(path) != content})
        if was_starting and not was_running:
            service.systemctl("restart")
            return "The previous files were restored, and systemd keeps trying to start the node."
        if not was_running:
            service.systemctl("stop")
            return "The previous files were restored, and the node is still stopped."
        service.apply(command, is_joining=False)
        return "The node is running with its previous files."
    except (Failure, OSError, KeyError) as error:
        return f'Returning to the previous files also failed: {error}. Run "journalctl -u {service.name}" on the node.'


def schedule_backups(module: AnsibleModule) -> list[str]:
    """Starts with a backup, because TocsinBackupOld does not fire for a node that has never had one."""
    unit, wanted = f"tocsin-backup@{module.params['service']}", module.params["backups"]
    if wanted is None or wanted == systemctl("is-enabled", f"{unit}.timer"):
        return []
    command = "enable" if wanted else "disable"
    if not module.check_mode:
        if wanted and not systemctl("start", unit):
            raise Failure(f'the first backup failed; run "journalctl -u {unit}" on the node, or set "backups: false" in config/jobs.yml')
        if not systemctl(command, "--now", f"{unit}.timer"):
            raise Failure(f"systemctl {command} --now {unit}.timer failed")
    return [f"{command} {unit}.timer"]


def main() -> None:
    module = AnsibleModule(supports_check_mode=True, argument_spec={
        "service": {"type": "str", "required": True},
        "bundle": {"type": "str", "no_log": True},
        "replaces": {"type": "str", "default": "", "choices": ["", "alertmanager", "edge"]},
        "back": {"type": "bool", "default": False},
        "address": {"type": "str", "required": True},
        "overwrite": {"type": "bool", "default": False},
        "backups": {"type": "bool"},
        "certificates_only": {"type": "bool", "default": False},
    })
    signal.signal(signal.SIGHUP, signal.SIG_IGN)  # Finish the change or its rollback even if the SSH connection is lost.
    os.umask(0o027)
    try:
        changes = go_back(module) if module.params["back"] else update(module) + schedule_backups(module)
        module.exit_json(changed=bool(changes), changes=changes)
    except (Failure, OSError) as error:
        module.fail_json(msg=f"{module.params['service']}: {error}")


if __name__ == "__main__":
    main()
