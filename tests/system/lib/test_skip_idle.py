"""The virtual clock of skip_idle.c, which runs this file."""
import os
import select
import subprocess
import sys
import threading
import time

import pytest

WAIT_S = 20
SKIPPED = "int.from_bytes(open(os.environ['SKIP_IDLE_FILE'], 'rb').read(8), sys.byteorder)"
WAITS = {"sleep": time.sleep, "lock": lambda s: threading.Event().wait(s), "select": lambda s: select.select([], [], [], s),
         "poll": lambda s: select.poll().poll(s * 1000), "epoll": lambda s: select.epoll().poll(s),
         "child": lambda s: subprocess.run(["sleep", str(s)], check=True)}


def skipped_ns():
    with open(os.environ["SKIP_IDLE_FILE"], "rb") as clock:
        return int.from_bytes(clock.read(8), sys.byteorder)


@pytest.mark.parametrize("wait", WAITS)
def test_a_wait_is_skipped_but_never_ends_early(wait):
    skipped, monotonic, wall = skipped_ns(), time.monotonic(), time.time()
    WAITS[wait](WAIT_S)
    assert skipped_ns() > skipped
    assert time.monotonic() - monotonic >= WAIT_S and time.time() - wall >= WAIT_S


def test_no_time_is_skipped_while_any_process_works():
    """The first loop outlasts a skip that was decided just before this process started."""
    script = f"import os, sys; sum(range(10**7)); before = {SKIPPED}; sum(range(3 * 10**7)); print({SKIPPED} - before)"
    assert subprocess.check_output([sys.executable, "-c", script], timeout=600) == b"0\n"


def test_a_program_with_an_empty_environment_has_the_same_clock():
    time.sleep(WAIT_S)
    before = time.time()
    assert before <= float(subprocess.check_output(["/usr/bin/date", "+%s.%N"], env={})) <= time.time()
