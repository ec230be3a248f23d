"""The Ansible module that finds out whether a host runs Alertmanager, or an edge that tocsin-takeover has started. It changes nothing, and
must work with Python 3.9."""
from __future__ import annotations

import base64
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule  # type: ignore

DOCUMENTATION = """
module: tocsin_inspect
short_description: Read the files and flags of a running Alertmanager or a migrated edge
description:
  - Takes the text of tocsin-takeover as an argument, because the packages may not be installed yet.
  - The result contains secrets. A task with no_log hides failures, so tocsin_render reports the problem in the result instead.
"""


def systemctl(*arguments: str) -> bool:
    return subprocess.run(["systemctl", *arguments], capture_output=True, check=False).returncode == 0


def copy(script: str) -> dict[str, Any]:
    with tempfile.TemporaryDirectory() as directory:
        done = subprocess.run(["sh", "-c", script, "tocsin-takeover", "--copy-to", directory], capture_output=True, text=True, check=False)
        if done.returncode != 0:
            return {"problem": done.stderr.strip()}
        root = Path(directory, "files")
        files = {str(path.relative_to(root)): base64.b64encode(path.read_bytes()).decode() for path in root.rglob("*") if path.is_file()}
        return {"files": files, "flags": Path(directory, "flags").read_text().splitlines()}


def inspect(script: str, takeover: bool, overwrite: bool) -> dict[str, Any]:
    if systemctl("is-active", "tocsin-edge"):
        if overwrite or Path("/etc/tocsin/.ansible.json").exists():
            return {}
        found = copy(script)
        # An edge that was connected to a global tier by hand has other certificates, which the role cannot adopt.
        is_connected = any(flag.startswith("--federation.config=") for flag in found.get("flags", []))
        return {} if is_connected else {"replaces": "edge", "copy_of_host": found}
    if systemctl("is-enabled", "tocsin-edge") or not systemctl("is-active", "prometheus-alertmanager", "alertmanager"):
        return {}
    return {"replaces": "alertmanager", "copy_of_host": copy(script)} if takeover else {"keeps_alertmanager": True}


def main() -> None:
    module = AnsibleModule(supports_check_mode=True, argument_spec={
        "script": {"type": "str", "required": True},
        "takeover": {"type": "bool", "required": True},
        "overwrite": {"type": "bool", "required": True},
    })
    module.exit_json(changed=False, **inspect(**module.params))


if __name__ == "__main__":
    main()
