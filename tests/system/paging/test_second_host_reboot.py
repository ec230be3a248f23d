"""No timer depends on when the machine booted (rule M10). A time namespace imitates the reboot."""
import subprocess
import time
from contextlib import closing
from pathlib import Path

import pytest
from cluster import wait_for
from one_phone import PATIENCE_S, OnePhone

ACK_TIMEOUT_S = 30


def just_booted(argv: list[str]) -> list[str]:
    return ["unshare", "--map-root-user", "--time", f"--boottime=-{int(time.clock_gettime(time.CLOCK_BOOTTIME))}", *argv]


class RebootingSite(OnePhone):
    def start(self, name: str, argv: list[str]) -> None:
        super().start(name, just_booted(argv))


def test_an_acknowledgement_times_out_during_a_reboot(tmp_path: Path) -> None:
    uptime = subprocess.run(just_booted(["cat", "/proc/uptime"]), capture_output=True, text=True, check=False)
    if uptime.returncode != 0 or float(uptime.stdout.split()[0]) > ACK_TIMEOUT_S:
        pytest.skip("time namespaces are not available")
    with closing(RebootingSite(tmp_path)) as c:
        c.launch({"ack_timeout": f"{ACK_TIMEOUT_S}s"})
        c.fire("a")
        wait_for("the answer", PATIENCE_S, lambda: c.acknowledge(c.page(1), "g1") == 200)
        ends = time.monotonic() + ACK_TIMEOUT_S
        for name in list(c.processes):
            c.kill(name)
        wait_for("the end of the acknowledgement", PATIENCE_S, lambda: time.monotonic() > ends)
        c.start_all()
        c.fire("c", service="clock")  # Its resolved notification takes half of the timeout.
        wait_for("the other alert's page", PATIENCE_S, lambda: [p for p in c.pages() if p["commonLabels"]["service"] == "clock"])
        c.fire("c", service="clock", firing=False)
        wait_for("its resolved notification", PATIENCE_S, lambda: c.pages("resolved"))
        assert "ack_ended" in [page["tocsin"]["reason"] for page in c.pages()]
