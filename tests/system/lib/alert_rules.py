"""deploy/monitoring's rules, judged by Debian's promtool: over series that a test makes up, or over what daemons show in /metrics."""

import json
import os
import re
import subprocess
import time
from collections.abc import Iterable, Mapping

ROOT = os.path.abspath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../.."))
RULES = os.path.join(ROOT, "deploy/monitoring/tocsin.rules.yml")
FIRING = 'group by (alertname) (ALERTS{alertstate="firing"})'
EVER = 'count_over_time(ALERTS{alertstate="firing"}[%dm])'
SAMPLE = re.compile(r"^([a-z_A-Z0-9]+)(?:\{(.*)\})? (\S+)$", re.MULTILINE)


def prometheus_folder() -> str:
    """Where Debian's Prometheus is unpacked: tests/run has done so for the quickstart, others for themselves."""
    programs, own = os.path.abspath(os.environ["PROGRAMS"]), os.path.abspath(os.environ["FETCHED"])
    for folder in (os.path.join(ROOT, "build/quickstart"), os.path.join(programs, "tests/compat/debian"), own):
        if os.path.exists(os.path.join(folder, "prometheus/usr/bin/prometheus")):
            return os.path.join(folder, "prometheus/usr/bin")
    os.makedirs(own, exist_ok=True)
    subprocess.run(["bash", "-ec", '. deploy/lib/packages.sh; fetch_prometheus "$1"', "fetch", own], check=True, cwd=ROOT)
    return os.path.join(own, "prometheus/usr/bin")


def promtool(*args: str) -> subprocess.CompletedProcess[str]:
    program = os.path.join(prometheus_folder(), "promtool")
    if not os.path.exists(program):  # Debian 13 packages it separately.
        own = os.path.abspath(os.environ["FETCHED"])
        subprocess.run(["bash", "-ec", '. deploy/lib/packages.sh; fetch_package promtool "$1"', "fetch", own], check=True, cwd=ROOT)
        program = os.path.join(own, "promtool/usr/bin/promtool")
    return subprocess.run([program, *args], capture_output=True, text=True, timeout=1800, check=False)


class Case:
    """Series from minute 0 on, in promtool's notation, and what fires: at: minute -> names."""

    def __init__(self, name: str, series: Mapping[str, str], at: Mapping[int, Iterable[str]], never: int = 0) -> None:
        tests = [
            {"expr": FIRING, "eval_time": f"{minute}m", "exp_samples": [{"labels": f'{{alertname="{n}"}}', "value": 1} for n in names]}
            for minute, names in at.items()
        ]
        if never:
            tests.append({"expr": EVER % never, "eval_time": f"{never}m", "exp_samples": []})
        self.text = {
            "name": name,
            "interval": "1m",
            "input_series": [{"series": s, "values": v} for s, v in series.items()],
            "promql_expr_test": tests,
        }


def judge(folder: str, cases: Iterable[Case], rules: str = RULES) -> None:
    path = os.path.join(folder, "rules-test.yml")
    with open(path, "w", encoding="utf-8") as f:  # JSON is YAML
        json.dump({"rule_files": [rules], "evaluation_interval": "1m", "tests": [c.text for c in cases]}, f)
    out = promtool("test", "rules", path)
    assert out.returncode == 0, out.stdout + out.stderr


def dashboard_queries() -> dict[str, str]:
    """ "dashboard: panel: query's letter" -> the query, for all sites and the last five minutes."""
    found = {}
    for name in ("site", "global"):
        with open(os.path.join(ROOT, f"deploy/monitoring/dashboards/{name}.json"), encoding="utf-8") as f:
            for panel in json.load(f)["panels"]:
                for target in panel.get("targets", []):
                    found[f"{name}: {panel['title']}: {target['refId']}"] = re.sub(r"\$(job|site)\b", ".*", target["expr"]).replace(
                        "$__rate_interval", "5m"
                    )
    return found


def names_in(text: str) -> set[str]:
    return set(re.findall(r"\b(?:tocsin|alertmanager|process)_[a-z0-9_]+\b", text))


Scrape = dict[str, dict[str, float]]  # instance -> series -> value


def scrape(nodes: Mapping[str, tuple[str, str | None]]) -> Scrape:
    """What Prometheus would store of them: instance -> (labels of the target, text of /metrics or None if it does not answer). Only what
    the rules name. promtool's time begins in 1970, so times are told from now."""
    with open(RULES, encoding="utf-8") as f:
        wanted, now, found = names_in(f.read()), time.time(), {}
    for instance, (target, text) in nodes.items():
        labels = f'instance="{instance}",{target}'
        series = found[instance] = {f"up{{{labels}}}": float(text is not None)}
        for name, more, value in SAMPLE.findall(text or ""):
            if name in wanted:
                shift = now if name.endswith("timestamp_seconds") else 0
                series[f"{name}{{{labels}{',' + more if more else ''}}}"] = float(value) - shift
    return found


def over_time(scrapes: Iterable[tuple[Scrape, int]]) -> dict[str, str]:
    """Each of them stands for so many minutes."""
    values: dict[str, list[str]] = {}
    parts = list(scrapes)
    for found, _ in parts:
        for series in found.values():
            for name in series:
                values.setdefault(name, [])
    for found, minutes in parts:
        flat = {name: value for series in found.values() for name, value in series.items()}
        for name, text in values.items():
            text.append(f"{flat[name]:.17g}+0x{minutes - 1}" if name in flat else f"_x{minutes}")
    return {name: " ".join(text) for name, text in values.items()}
