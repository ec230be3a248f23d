"""`tocsinctl compare-paging` finds the routes for which tocsin pages differently, and its suggested rules remove the difference."""

import json
import os
import signal
import subprocess
from datetime import UTC, datetime
from pathlib import Path

import pytest
from cluster import Receiver, free_port_base, wait_for
from switched import GLOBAL_YML, Switched

ALERTMANAGER_YML = """\
global: {pagerduty_url: "@RECEIVER@/pagerduty", opsgenie_api_url: "@RECEIVER@/", opsgenie_api_key: key}
route:
  receiver: pager
  group_by: [alertname]
  group_wait: 0s
  group_interval: 1s
  routes:
    - {matchers: ['case="host''s"'], group_by: [alertname, instance]}
    - {matchers: [case=all], group_by: ['...']}
    - {matchers: [case=one], group_by: [severity]}
    - {matchers: [case=two], continue: true}
    - {matchers: ['case=~"two|priority"'], receiver: genie}
    - {matchers: [case=annotated], receiver: annotated}
    - {matchers: [case=drill], active_time_intervals: [window], repeat_interval: 1s}
time_intervals: [{name: window, time_intervals: [{years: ['2000:2999']}]}]
receivers:
  - {name: pager, pagerduty_configs: [{routing_key: key}]}
  - {name: annotated, pagerduty_configs: [{routing_key: key, severity: '{{ .CommonAnnotations.level }}'}]}
  - {name: genie, opsgenie_configs: [{priority: '{{ if eq .CommonLabels.severity "minor" }}P5{{ else }}P1{{ end }}'}]}
"""


def now():
    return datetime.now(UTC).isoformat()


class Trial(Switched):
    def compare(self, *args):
        return self.tocsinctl("compare-paging", f"--alertmanager.url={self.url('fra1/e1')}", *args, check=False)

    def differences(self, both, kinds, *args, ignored=""):
        """Waits for these kinds of difference among `both` alerts, and returns the result."""
        last = {}

        def matches():
            last.update(json.loads(self.compare("-o", "json", *args).stdout))
            is_complete = last["both_n"] == both and "--global.url" not in str(last["not_compared"])
            return is_complete and [d["kind"] for d in last["differences"] if d["kind"] != ignored] == kinds

        try:
            wait_for(f"the differences {kinds}", 60, matches, every=0.3)
        finally:
            print(self.compare(*args).stdout)
        return last

    def page_through_alertmanager(self, times):
        fetched = Path(os.environ["FETCHED"]).resolve()
        fetched.mkdir(parents=True, exist_ok=True)
        subprocess.run(["bash", "-ec", '. deploy/lib/packages.sh; fetch_alertmanager "$1"', "fetch", fetched], check=True,
                       cwd=Path(__file__).resolve().parents[3])
        Path(self.path("share")).symlink_to(fetched / "prometheus-alertmanager/usr/share")
        self.start("fra1/e1", [str(fetched / "prometheus-alertmanager/usr/alertmanager"), "--config.file=alertmanager.yml",
                               "--storage.path=data-fra1-e1", "--cluster.listen-address=", "--log.level=debug",
                               f"--web.listen-address={self.address('fra1/e1')}"])
        self.wait_ready("fra1/e1", 60)
        self.fire("fra1", "Earlier", times)
        wait_for("the flush after the notification", 60,
                 lambda: "flushing" in Path(self.path("fra1-e1.log")).read_text().partition("Notify success")[2])
        self.kill("fra1/e1", signal.SIGTERM)


@pytest.fixture(scope="module")
def d(tmp_path_factory):
    d = Trial(tmp_path_factory.mktemp("compare"), os.environ["PROGRAMS"], free_port_base(12), {"fra1": ["e1"]}, ["g1"])
    d.federation_extra = "duty: {heartbeat: 1s}\nforward: {receivers: [pager, genie, annotated]}\n"
    d.receiver = Receiver(d.port("receiver"), d.path("pages.jsonl"))
    d.make_pki()
    d.write_configs(GLOBAL_YML + "rules:\n  - {name: quiet, matchers: [alertname=Quiet], urgency: low}\n", ALERTMANAGER_YML)
    d.write("lost.url", "no scheme")
    times = {"startsAt": now()}
    try:
        d.page_through_alertmanager(times)
        d.start_all()
        d.fire("fra1", "Earlier", times)
        yield d
    finally:
        d.stop()
        d.receiver.close()


def test_equal_paging_is_no_difference(d):
    d.fire("fra1", "Equal")
    d.differences(1, [], "Equal")
    assert d.compare("Equal").returncode == 0
    assert "1 alert for pages, grouping and urgency, which require --global.url" in d.compare("Equal", "--global.url=").stdout
    assert d.compare("--alertmanager.url=").returncode == 1


@pytest.mark.parametrize("matchers", [[], ["Earlier"]])
def test_a_page_from_before_the_takeover_is_not_compared(d, matchers):
    wait_for("the page", 60, lambda: "Earlier" in str(d.receiver.pages()))
    text = d.compare(*matchers).stdout
    assert "Only in tocsin: 0" in text and "- Pages before " in text and "- 1 alert from before that time" in text
    assert "before the period" not in text


@pytest.mark.parametrize(("case", "label", "values", "kind"), [
    ("host's", "instance", ["db1", "db2"], "merged"), ("all", "disk", ["sda", "sdb"], "merged"),
    ("one", "service", ["shop", "cart"], "split"), ("priority", "severity", ["minor"], "more_urgent")])
def test_the_suggested_rule_removes_the_difference(d, case, label, values, kind):
    def fire(attempt):
        # An open incident keeps its grouping, so the second attempt needs other hosts.
        suffix = attempt if kind == "merged" else ""
        d.post("fra1/e1", "/api/v2/alerts",
               [{"labels": {"alertname": label, "case": case, "attempt": attempt, label: value + suffix}} for value in values])
        return label, f"attempt={attempt}"

    rule = d.differences(len(values), [kind], *fire("first"), ignored="not_paged")["differences"][-1]["rule"]
    done = d.compare(label)
    assert done.returncode == 2 and f"    - {rule}\n" in done.stdout
    with d.edited("global.yml", "rules:\n", f"rules:\n  - {rule}\n", "g1"):
        d.differences(len(values), [], *fire("second"), ignored="not_paged")


def test_two_pagers(d):
    d.fire("fra1", "Shared", case="two")
    d.differences(1, ["several_pagers"], "Shared")


def test_urgency_that_is_lower_or_unknown(d):
    d.fire("fra1", "Quiet")
    d.fire("fra1", "Annotated", case="annotated")
    d.differences(1, ["less_urgent"], "Quiet", ignored="not_paged")
    assert "1 alert for urgency" in str(d.differences(1, [], "Annotated")["not_compared"])


def test_a_forwarded_alert_without_a_page(d):
    policy = "{name: slow, steps: [{wait: true, delay: 10m}, {notify: [{role: primary}]}]}"
    team = "{name: batch, owns: [team=batch], escalation_policy: slow}"
    with d.edited("global.yml", "]\nteams:\n", f", {policy}]\nteams:\n  - {team}\n", "g1"):
        d.fire("fra1", "Unpaged", team="batch")
        d.differences(1, ["not_paged"], "Unpaged")


def test_a_recurring_drill(d):
    d.fire("fra1", "Drill", case="drill")
    d.differences(1, [], "Drill")
    with d.edited("alertmanager.yml", "2000:2999", "2000:2001", "fra1/e1"):
        wait_for("the end of the window", 60, every=0.3,
                 condition=lambda: "muted" in d.tocsinctl("history", "Drill", f"--alertmanager.url={d.url('fra1/e1')}").stdout)
    d.differences(1, ["recurring"], "Drill")
    assert "1 alert that started before the period" in str(d.differences(0, ["recurring"], "Drill", "--since", now())["not_compared"])


def test_a_restart_is_not_a_takeover(d):
    since = now()
    d.fire("fra1", "BeforeRestart")
    d.differences(1, [], "BeforeRestart")
    d.kill("fra1/e1", signal.SIGTERM)
    d.start_edge("fra1", "e1")
    d.wait_ready("fra1/e1", 60)
    d.fire("fra1", "AfterRestart")
    assert "Pages before" not in str(d.differences(1, [], "AfterRestart", "--since", since, ignored="not_paged")["not_compared"])


def test_an_incomplete_comparison_fails(d):
    d.fire("fra1", "Incomplete", case="priority", severity="minor")
    d.fire("fra1", "Twice", case="two")
    d.differences(1, ["more_urgent"], "Incomplete", ignored="not_paged")
    d.differences(1, ["several_pagers"], "Twice", ignored="not_paged")
    d.kill("g1")
    done = d.compare("Incomplete")
    assert done.returncode == 1 and "the comparison is incomplete" in done.stderr
    assert "The history of 1 node" in str(json.loads(d.compare("Incomplete", "-o", "json").stdout)["not_compared"])
    assert d.compare("Twice").returncode == 2
    assert d.compare("Incomplete", "--global.url=").returncode == 0
