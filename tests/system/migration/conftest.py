"""Runs a backtest for a list of firings."""
import csv
import json
import os
import subprocess

import pytest
from backtest_data import GLOBAL, START

TOCSINCTL = os.environ["TOCSINCTL"]


@pytest.fixture
def run(tmp_path):
    def call(firings, *flags, config=None, alertmanager=None, federation=None, stderr=subprocess.PIPE):
        with open(tmp_path / "alerts.csv", "w", newline="") as file:
            writer = csv.DictWriter(file, list({key: None for row in firings for key in row}))
            writer.writeheader()
            writer.writerows(firings)
        files = {"global": None if config is None else GLOBAL | config, "alertmanager": alertmanager, "federation": federation}
        for name, content in files.items():
            if content is not None:
                (tmp_path / f"{name}.yml").write_text(content if isinstance(content, str) else json.dumps(content))
                flags += (f"--{name}.config={name}.yml",)
        return subprocess.run([TOCSINCTL, "backtest", "alerts.csv", f"--start={START.isoformat()}", *flags], cwd=tmp_path,
                              stdout=subprocess.PIPE, stderr=stderr, text=True, check=False)
    return call


@pytest.fixture
def backtest(run):
    def call(firings, *flags, **files):
        result = run(firings, "--output=json", "--list-pages", *flags, **files)
        assert (result.returncode, result.stderr) == (0, "")
        assert "SECRET" not in result.stdout
        return json.loads(result.stdout)
    return call
