"""Runs layers.py on small trees that each break one rule."""
import json
import subprocess
import sys
from pathlib import Path

import pytest

GOOD = {
    "global/core/cluster/sites/site_liveness.h": "int sites_count(void);\n",
    "global/core/cluster/sites/site_liveness.c": "int sites_count(void) { return 1; }\n",
    "global/core/incidents/paging/pages.h": "int pages_count(void);\n",
    "global/core/incidents/paging/pages.c":
        '#include "global/core/cluster/sites/site_liveness.h"\nint pages_count(void) { return sites_count(); }\n',
    "common/io/sys/loop.h": "",
}


def run_check(tree, files):
    commands = []
    for name, text in files.items():
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        (tree / name).write_text(text)
    for name in files:
        if name.endswith(".c"):
            command = f"gcc -I. -o {name}.o -c {name}"
            subprocess.run(command.split(), cwd=tree, check=True)
            commands.append({"file": str(tree / name), "command": command})
    (tree / "compile_commands.json").write_text(json.dumps(commands))
    return subprocess.run([sys.executable, Path(__file__).with_name("layers.py"), "--source", tree, "--build", tree],
                          capture_output=True, text=True, check=False)


def test_dependencies_in_the_right_direction_pass(tmp_path):
    assert run_check(tmp_path, GOOD).returncode == 0


@pytest.mark.parametrize("added, message", [
    ({"global/core/cluster/sites/x.h": '#include "global/core/incidents/paging/pages.h"\n'},
     "x.h: must not include global/core/incidents/paging/pages.h"),
    ({"global/core/cluster/sites/x.h": '#include "common/io/sys/loop.h"\n'}, "x.h: must not include common/io/sys/loop.h"),
    ({"edge/core/x.h": '#include "global/core/cluster/sites/site_liveness.h"\n'},
     "x.h: must not include global/core/cluster/sites/site_liveness.h"),
    ({"global/core/cluster/sites/x.h": '#include "sites.h"\n'}, "x.h: must not include sites.h"),
    ({"global/core/cluster/sites/x.c": "int pages_count(void);\nint x(void) { return pages_count(); }\n"}, "x.c: must not use pages_count"),
    ({"global/core/misc/x.h": ""}, "global/core/misc: add this directory"),
    ({"global/core/cluster/node/state.h": "\nstruct global { int n; };\n",
      "global/core/cluster/node/node.h": '#include "global/core/cluster/node/state.h"\n',
      **{f"global/core/api/x{i}.c": '#include "global/core/cluster/node/node.h"\n' for i in range(16)}}, "struct global is visible to 16"),
])
def test_violation_is_reported(tmp_path, added, message):
    result = run_check(tmp_path, GOOD | added)
    assert result.returncode == 1
    assert message in result.stdout
    assert "1 violations" in result.stdout
