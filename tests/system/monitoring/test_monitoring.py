"""Checks that each rule in deploy/monitoring fires for its fault at the right time, and that none fires during a restart, upgrade or move.

test_outages.py checks the rules against the metrics of real daemons, and test_watch.py runs them in a real Prometheus."""

import json
import os
import re
import subprocess
from typing import Any

from alert_rules import ROOT, RULES, Case, dashboard_queries, judge, names_in, promtool

EDGE = 'job="alertmanager",site="fra1",instance="e1"'
EDGE2 = 'job="alertmanager",site="fra1",instance="e2"'
G1 = 'job="tocsin-global",instance="g1"'
G2 = 'job="tocsin-global",instance="g2"'

# The alert, the input series, the last minute at which it must not fire, and the first minute at which it must fire.
FAULTS: list[tuple[str, dict[str, str], int, int]] = [
    ("TocsinNodeDown", {f"up{{{EDGE}}}": "1x4 0x20", f"up{{{EDGE2}}}": "1x25"}, 14, 15),
    ("TocsinClusterDown", {f"up{{{EDGE}}}": "1x4 0x9", f"up{{{EDGE2}}}": "0x9 0x4", f"up{{{G1}}}": "1x14"}, 7, 8),
    ("TocsinRestarts", {f"process_start_time_seconds{{{G1}}}": "1x9 2x4 3x4 4x4 5x9"}, 24, 25),
    ("TocsinFilesNotTaken", {f'tocsin_files_failing{{{G1},files="configuration"}}': "0x4 1x20"}, 14, 15),
    ("TocsinDiskFills", {f"tocsin_store_free_bytes{{{G1}}}": "1e9x4 3e8x20", f"tocsin_store_db_bytes{{{G1}}}": "1e8x30"}, 14, 15),
    ("TocsinDiskFills", {f"tocsin_store_free_bytes{{{G1}}}": "3e10-1e8x200", f"tocsin_store_db_bytes{{{G1}}}": "1e8x200"}, 30, 100),
    # Time starts at 0 in these tests, and the last backup is made at minute 60.
    ("TocsinBackupOld", {f"tocsin_store_last_backup_timestamp_seconds{{{EDGE}}}": "0x59 3600x1500"}, 1505, 1506),
    ("TocsinStoreStuck", {f"tocsin_store_failing{{{EDGE}}}": "0x4 1x20"}, 6, 7),
    ("TocsinCertificateEnds", {f'tocsin_tls_expiry_timestamp_seconds{{{EDGE},what="crl"}}': f"{14 * 86400 + 300}x60"}, 14, 17),
    ("TocsinTokenExpiring", {f'tocsin_token_expiry_timestamp_seconds{{{EDGE},token="ci"}}': f"{14 * 86400 + 300}x60"}, 14, 17),
    ("TocsinSingleSignOnFailing", {f'tocsin_global_sso_logins_total{{{G1},result="unavailable"}}': "0x19 1x4 4x9"}, 24, 25),
    ("TocsinClockOff", {f"tocsin_clock_corrected_seconds{{{G1}}}": "0x4 -90x30"}, 19, 20),
    ("TocsinClockOff", {f"tocsin_senders_clock_ahead_seconds{{{EDGE}}}": "0x4 61x30"}, 19, 20),
    ("TocsinClockOff", {f"tocsin_senders_clock_ahead_seconds{{{EDGE}}}": "0x4 5x30"}, 19, 20),
    ("TocsinClockOff", {f"tocsin_senders_clock_ahead_seconds{{{EDGE}}}": "-59x24 -60x30"}, 39, 40),
    ("TocsinClockOff", {f'tocsin_global_edge_clock_ahead_seconds{{{G1},site="fra1",node="e1"}}': "-20x9 -4x19 -5x30"}, 44, 45),
    ("TocsinAlertTableFills", {f"tocsin_alerts_stored{{{EDGE}}}": "10x4 81x20", f"tocsin_alerts_max{{{EDGE}}}": "100x30"}, 9, 10),
    ("TocsinAlertTableFills", {f'tocsin_global_members{{{G1},state="firing"}}': "10x4 81x20",
                               f"tocsin_global_members_max{{{G1}}}": "100x30"}, 9, 10),
    ("TocsinSpoolGrows", {f"tocsin_spool_bytes{{{EDGE}}}": "10x4 51x20", f"tocsin_spool_max_bytes{{{EDGE}}}": "100x30"}, 9, 10),
    (
        "TocsinGlobalNodeUnreachable",
        {f'tocsin_uplink_reachable{{{EDGE},node="g1"}}': "1x4 0x30", f'tocsin_uplink_reachable{{{EDGE},node="g2"}}': "1x40"},
        19,
        20,
    ),
    ("TocsinHistoryDropped", {f"tocsin_history_dropped_total{{{EDGE}}}": "0x4 7x30"}, 4, 5),
    (
        "TocsinPagesFail",
        {f"tocsin_global_pages_under_way{{{G1}}}": "0x4 1x30", f"tocsin_global_page_failures_total{{{G1}}}": "0x4 1+3x30"},
        9,
        10,
    ),
    ("TocsinPageLost", {f"tocsin_global_pages_given_up_total{{{G1}}}": "0x4 1x9"}, 4, 5),
    ("TocsinPageLost", {f"tocsin_global_pages_undelivered_total{{{G1}}}": "0x4 1x9"}, 4, 5),
    ("TocsinPageLost", {f"tocsin_standby_pages_refused_total{{{EDGE}}}": "0x4 1x9"}, 4, 5),
    ("TocsinNobodyReached", {f"tocsin_global_rounds_in_vain_total{{{G1}}}": "0x4 1x9"}, 4, 5),
    (
        "TocsinSiteWithoutDuty",
        {
            f'tocsin_global_site_duty{{{G1},site="fra1"}}': "1x4 0x20",
            f'tocsin_global_site_duty{{{G2},site="fra1"}}': "0x30",
            f'tocsin_global_site_silent{{{G1},site="fra1"}}': "0x30",
        },
        9,
        10,
    ),
    (
        "TocsinSiteUnheard",
        {
            f'tocsin_global_site_silent{{{G1},site="fra1"}}': "0x4 1x30",
            f'tocsin_global_site_silent{{{G2},site="fra1"}}': "1x40",
            f'tocsin_global_site_duty{{{G1},site="fra1"}}': "1x4 0x30",
        },
        19,
        20,
    ),
    (
        "TocsinGlobalSplit",
        {
            f"alertmanager_cluster_members{{{G1}}}": "2x4 1x30",
            f"alertmanager_cluster_members{{{G2}}}": "2x4 1x30",
            f"up{{{G1}}}": "1x40",
            f"up{{{G2}}}": "1x40",
        },
        19,
        20,
    ),
]


def test_each_fires_under_its_fault(tmp_path: Any) -> None:
    with open(RULES, encoding="utf-8") as f:
        rules = re.findall(r"- alert: (\w+)", f.read())
    assert sorted(rules) == sorted({name for name, *_ in FAULTS}), "a rule without a fault"
    judge(tmp_path, [Case(name, series, {before: [], after: [name]}) for name, series, before, after in FAULTS])


def test_none_fires_while_one_node_is_replaced(tmp_path: Any) -> None:
    """Two global nodes are down for nine minutes each, one after the other, while the spools of the edges grow."""
    away = {f"up{{{G1}}}": "1x9 0x8 1x60", f"up{{{G2}}}": "1x39 0x8 1x40"}
    judge(
        tmp_path,
        [
            Case(
                "upgrade",
                {
                    **away,
                    f"process_start_time_seconds{{{G1}}}": "1x9 _x9 2x60",
                    f"process_start_time_seconds{{{G2}}}": "1x39 _x9 2x40",
                    f"alertmanager_cluster_members{{{G1}}}": "2x9 _x9 2x19 1x9 2x50",
                    f"alertmanager_cluster_members{{{G2}}}": "2x9 1x9 2x19 _x9 2x40",
                    f'tocsin_global_site_duty{{{G1},site="fra1"}}': "1x9 _x9 0x21 1x60",
                    f'tocsin_global_site_duty{{{G2},site="fra1"}}': "0x10 1x28 _x9 0x40",
                    f'tocsin_global_site_silent{{{G1},site="fra1"}}': "0x9 _x9 0x60",
                    f'tocsin_global_site_silent{{{G2},site="fra1"}}': "0x39 _x9 0x40",
                    f'tocsin_uplink_reachable{{{EDGE},node="g1"}}': "1x9 0x8 1x60",
                    f'tocsin_uplink_reachable{{{EDGE},node="g2"}}': "1x39 0x8 1x40",
                    f"tocsin_spool_bytes{{{EDGE}}}": "10x9 10+1x8 10x60",
                    f"tocsin_spool_max_bytes{{{EDGE}}}": "100x90",
                    f"tocsin_global_rounds_in_vain_total{{{G1}}}": "5x9 _x9 0x60",
                    f"tocsin_global_pages_given_up_total{{{G1}}}": "7x9 _x9 0x60",
                },
                {},
                never=80,
            )
        ],
    )


def test_none_fires_in_a_quiet_week(tmp_path: Any) -> None:
    """Simulates a week, or an hour without TOCSIN_LONG=1. Each node is down for two minutes for an upgrade."""
    hours = 7 * 24 if os.environ.get("TOCSIN_LONG") == "1" else 1
    with open(RULES, encoding="utf-8") as f:
        command = [os.path.join(os.environ["PROGRAMS"], "tests/system/quiet_week"), str(hours), *names_in(f.read())]
    lines = subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()
    series = dict(line.rstrip().split("\t") for line in lines)
    assert len(series) > 50 and sum(" 0 1" in values for name, values in series.items() if name.startswith("up{")) == 6
    judge(tmp_path, [Case("week", series, {}, never=hours * 60 - 1)])


def test_the_scrape_example_is_valid() -> None:
    out = promtool("check", "config", "--syntax-only", os.path.join(ROOT, "deploy/monitoring/scrape.yml"))
    assert out.returncode == 0, out.stdout + out.stderr


def test_dashboards(tmp_path: Any) -> None:
    """The dashboards match the output of make-dashboards, and Prometheus can parse every query."""
    subprocess.run([os.path.join(ROOT, "deploy/monitoring/make-dashboards"), str(tmp_path)], check=True)
    for name in ("site.json", "global.json"):
        with open(os.path.join(ROOT, "deploy/monitoring/dashboards", name), encoding="utf-8") as f:
            assert (tmp_path / name).read_text() == f.read(), f"run deploy/monitoring/make-dashboards: {name} is out of date"
    queries = dashboard_queries()
    assert len(queries) > 40 and not [q for q in queries.values() if "$" in q]
    rules = [{"record": f"query:{i}", "expr": expr} for i, expr in enumerate(queries.values())]
    (tmp_path / "queries.yml").write_text(json.dumps({"groups": [{"name": "dashboards", "rules": rules}]}))
    out = promtool("check", "rules", str(tmp_path / "queries.yml"))
    assert out.returncode == 0, out.stdout + out.stderr


def test_edges_under_the_operator_are_monitored(tmp_path: Any) -> None:
    """The job is named after the Helm release, and includes a sidecar that outlives the edge."""
    edge = 'job="stack-alertmanager",container="alertmanager",instance="a:9093"'
    sidecar = 'job="stack-alertmanager",container="config-reloader",instance="a:8080"'
    dead = {f"up{{{edge}}}": "1x4 0x30", f"up{{{sidecar}}}": "1x35"}
    seen = {f"tocsin_alerts_stored{{{edge}}}": "1x4 stale"}
    judge(tmp_path, [
        Case("dead edge", dead | seen, {7: [], 8: ["TocsinClusterDown"], 30: ["TocsinClusterDown", "TocsinNodeDown"]}),
        Case("restarts", {f"process_start_time_seconds{{{edge}}}": "1+1x9"} | seen, {3: [], 4: ["TocsinRestarts"]}),
        Case("dead sidecar", {f"up{{{edge}}}": "1x30", f"up{{{sidecar}}}": "0x30"} | seen, {}, never=30),
        Case("unrelated Alertmanager", dead, {}, never=30)])


def test_dashboards_count_only_their_own_nodes_as_down(tmp_path: Any) -> None:
    series = {'up{job="node"}': "0 0", 'up{job="mysql"}': "0 0", 'up{job="alertmanager",container="config-reloader"}': "0 0",
              f"up{{{EDGE}}}": "1 0", f"up{{{G1}}}": "1 0"}
    case = Case("down", series, {})
    for name, title, job in ("site", "Edges down", "alertmanager"), ("global", "Nodes down", "tocsin-global"):
        with open(os.path.join(ROOT, f"deploy/monitoring/dashboards/{name}.json"), encoding="utf-8") as f:
            dashboard = json.load(f)
        (query,) = [panel["targets"][0]["expr"] for panel in dashboard["panels"] if panel["title"] == title]
        for variable in dashboard["templating"]["list"]:  # Grafana expands "All" to allValue, or else to the variable's options.
            query = query.replace("$" + variable["name"], variable.get("allValue") or job)
        case.text["promql_expr_test"] += [{"expr": query, "eval_time": f"{n}m", "exp_samples": [{"labels": "{}", "value": n}]}
                                          for n in (0, 1)]
    judge(tmp_path, [case])
