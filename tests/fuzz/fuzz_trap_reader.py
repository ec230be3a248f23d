"""Fuzzes how tocsin-trap turns the output of snmptrapd into events, with the example rules for all vendors.

snmptrapd checks the community or the SNMPv3 signature, so its output is not signed. It prints only ASCII text, and prints strings in
hexadecimal. The target therefore converts "<text>" in the input to such a string, and removes any other unprintable bytes.
"""

import re
import tempfile
from pathlib import Path

from python_target import EXAMPLES, check_event, main

# isort: split
from device_alerts.former_keys import FormerKeys
from device_alerts.snmptrapd import TRAP_PREFIX
from device_alerts.trap_config import TrapConfig
from device_alerts.trap_events import former_resolves, to_events


def load_config():
    with tempfile.TemporaryDirectory() as directory:
        path = Path(directory, "traps.ini")
        path.write_bytes(b"\n".join(file.read_bytes() for file in [EXAMPLES / "traps.ini", *sorted(EXAMPLES.glob("trap-rules/*.ini"))]))
        return TrapConfig(str(path))


CONFIG = load_config()


def test_one_input(data):
    printed = re.sub(rb"(?s)<(.*?)>", lambda found: b"Hex-STRING: " + found[1].hex(" ").encode(), data)
    line = TRAP_PREFIX + re.sub(rb"[^\t -~]", b"", printed).decode()
    items = to_events(CONFIG, line)
    assert items, "a trap was dropped"
    if any(event.action == "resolve" for event, _ in items):
        items += former_resolves(CONFIG, line, FormerKeys())
    for event, oids in items:
        check_event(event)
        assert CONFIG.key_file_for(oids)


if __name__ == "__main__":
    main(test_one_input)
