"""Runs a fuzz target that is written in Python, and checks the events that the readers of mail and traps produce.

    fuzz_NAME.py DIRECTORY...                    replays a corpus
    fuzz_NAME.py --fuzz [FLAG...] DIRECTORY...   fuzzes with Atheris, which accepts the flags of libFuzzer
"""

import re
import sys
from pathlib import Path

DEPLOY = Path(__file__).resolve().parents[2] / "deploy"
EXAMPLES = DEPLOY / "examples/mail"
sys.path.append(str(DEPLOY))


def check_event(event):
    """An edge must accept the event, because a rejected event is retried and never pages."""
    assert event.action in ("trigger", "resolve", "heartbeat", "ignore"), event
    assert not re.search("[\0\ud800-\udfff]", "".join(event)), event
    if event.action in ("trigger", "resolve"):
        assert event.dedup_key.strip() and len(event.dedup_key) <= 255, event
    if event.action == "trigger":
        assert event.summary.strip() and event.source.strip(), event
        assert event.severity in ("critical", "error", "warning", "info"), event
        assert len(event.description) <= 4000, event


def replay(test_one_input, directories):
    paths = [path for directory in directories for path in sorted(Path(directory).iterdir())]
    assert paths, "the corpus is empty"
    for path in paths:
        print(path, file=sys.stderr)  # After a failure, the last printed path is the failing input.
        test_one_input(path.read_bytes())


def fuzz(test_one_input, arguments):
    import atheris

    atheris.instrument_all()
    atheris.Setup([sys.argv[0], *arguments], test_one_input)
    atheris.Fuzz()


def main(test_one_input):
    if sys.argv[1:2] == ["--fuzz"]:
        fuzz(test_one_input, sys.argv[2:])
    else:
        replay(test_one_input, sys.argv[1:])
