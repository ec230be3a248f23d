"""check-config suggests a city for a time zone that never changes to daylight saving time."""
import os
import re
import subprocess

import pytest

GLOBAL_YML = """\
receivers: [{name: sre, webhook_configs: [{url: 'http://hook.example/'}]}]
escalation_policies: [{name: sre, steps: [{notify: [{receiver: sre}]}]}]
teams: [{name: root, escalation_policy: sre}]
"""


@pytest.mark.parametrize("zone, city", [("EST", "America/New_York"), ("GMT", "Europe/London"), ("America/Panama", None)])
def test_the_note_passes_a_strict_check(tmp_path, zone, city):
    (tmp_path / "global.yml").write_text(f"{GLOBAL_YML}time_zone: {zone}\n")
    done = subprocess.run([os.environ["TOCSINCTL"], "check-config", "--strict", tmp_path / "global.yml"], capture_output=True, text=True,
                          check=True)
    assert re.findall(r"name a city such as (\S+)", done.stdout + done.stderr) == ([city] if city else [])
