"""tocsinctl backtest: the pages that the engines send for a CSV file, and the findings of the report."""
import json
import os
import pty
import random

import pytest
import yaml
from backtest_data import FEDERATION, GLOBAL, HOUR, INHIBITION, OFFICE_HOURS, PATIENT, RECEIVERS, ROOT, ROUTE, firing, pages, policy, rows


def test_defaults_page_a_placeholder_for_critical_alerts(backtest):
    report = backtest([firing(0, HOUR), firing(0, HOUR, "db2", severity="warning"), firing(0, 299, "db3", severity="warning")])
    assert pages(report) == [(2, "on-call", "db1")]
    assert rows(report, "unpaged", "severity", "kind", "firings") == [("warning", "not_forwarded", 1)]
    assert report["root_only"] == []


def test_an_answer_covers_only_its_own_message(backtest):
    report = backtest([firing(0, HOUR), firing(60, HOUR, "db2")], config={})
    assert pages(report) == [(0, "alice", "db1"), (150, "alice", "db1 db2")]
    assert report["late"] == report["unpaged"] == []


@pytest.mark.parametrize(("wait", "expected"), [("0s", [(0, "alice", "db1"), (150, "alice", "db1 db2 db3")]),
                                                ("2s", [(2, "alice", "db1 db2"), (152, "alice", "db1 db2 db3")]),
                                                ("35s", [(35, "alice", "db1 db2 db3")])])
def test_the_first_page_names_the_sites_that_fire_during_group_wait(backtest, wait, expected):
    firings = [firing(0, HOUR, site="ams1"), firing(0, HOUR, "db2", site="fra1"), firing(30, HOUR, "db3", site="lon1")]
    assert pages(backtest(firings, config={"group_wait": wait})) == expected


def test_unanswered_pages_escalate_and_delay_other_hosts(backtest):
    report = backtest([firing(0, 1000), firing(60, 1000, "db2"), firing(60, 500, "db3")], "--ack-after=never", config={})
    assert pages(report) == [(0, "alice", "db1"), (600, "bob", "db1 db2")]
    assert rows(report, "late", "kind", "longest_seconds") == [("waiting", 540)]
    assert rows(report, "unpaged", "kind", "longest_seconds") == [("waiting", 440)]
    assert "unanswered" in report["late"][0]["cause"]


def test_an_alert_with_truncated_labels_is_recognized_in_its_page(backtest):
    report = backtest([firing(0, HOUR, query="q" * 40_000, error="e" * 40_000)])
    assert (pages(report), report["unpaged"]) == ([(2, "on-call", "db1")], [])


@pytest.mark.parametrize(("start", "user"), [("09:00", "bob"), ("10:00", "alice")])
def test_a_schedule_that_starts_too_late_is_stated(backtest, start, user):
    layers = [{"users": ["bob"], "start": at, "every": "1w"} for at in ("2026-06-01 09:00", f"2026-01-05 {start}")]
    config = policy({"notify": [{"schedule": "new"}]}, {"notify": [{"user": "alice"}]})
    report = backtest([firing(0, 600)], config=config | {"schedules": [{"name": "new", "time_zone": "Asia/Tokyo", "layers": layers}]})
    assert rows(report, "people", "name") == [(user,)]
    assert ("new has no one on call until it starts on 2026-01-05" in str(report["assumptions"])) == (user == "alice")


def test_alerts_without_a_site_beside_others_are_stated(backtest):
    firings = [firing(0, HOUR, alertname="NodeDown", site="fra1"), firing(60, HOUR)]
    for flags, count in ([], 2), (["--label=site=fra1"], 1):
        report = backtest(firings, *flags, alertmanager=ROUTE + f"inhibit_rules: [{json.dumps(INHIBITION)}]")
        assert (len(pages(report)), "separate site" in str(report["assumptions"])) == (count, count == 2)


def test_the_rows_of_a_digest_share_a_page_number(run):
    receivers = [{"name": "push", "pushover_configs": [{"user_key": "key", "token": "token"}]}]
    text = run([firing(10 * n, HOUR, alertname=f"Alert{n}") for n in range(3)], "--list-pages", config={"receivers": receivers}).stdout
    assert "would cause 2 pages" in text
    assert [line.split()[-1] for line in text.splitlines() if line.startswith("2026-")] == ["1", "2", "2"]


def test_a_federation_file_selects_another_severity(backtest):
    federation = FEDERATION | {"forward": {"matchers": ['severity=~"page|critical"']}}
    assert pages(backtest([firing(0, HOUR, severity="page")], federation=federation)) == [(2, "on-call", "db1")]


def test_alerts_that_are_not_meant_to_page_get_one_line(run, backtest):
    firings = [firing(0, HOUR), firing(0, HOUR, alertname="Minor", severity="warning"), firing(0, 60, alertname="Minor", severity="info")]
    text = run(firings).stdout
    assert "1 firing at 1 site would cause 1 page and 1 night wake-up.\n2 other firings are not meant to page.\n" in text
    assert "no one" not in text and "Minor" not in text
    totals = backtest(firings)["totals"]
    assert [totals[key] for key in ("firings", "unpaged_firings", "unforwarded_firings", "missed_firings")] == [3, 1, 1, 0]


def test_the_placeholder_gets_digests(backtest):
    report = backtest([firing(n / 25, HOUR, alertname=f"Alert{n}") for n in range(20)])
    assert (report["totals"]["pages"], len(report["pages"])) == (1, 20)


def test_a_shared_receiver_answers_if_the_policy_has_no_people(backtest):
    report = backtest([firing(0, 5 * HOUR)], config=policy({"notify": [{"receiver": "push"}]}))
    assert (rows(report, "receivers", "name", "pages", "wake_ups"), report["people"]) == ([("push", 1, 0)], [])


@pytest.mark.parametrize("person", [{"user": "alice"}, {"role": "primary"}, {"team": "parent"}])
def test_only_people_answer_if_the_policy_has_any(backtest, person):
    chat_first = {"name": "chat-first", "steps": [{"notify": [{"receiver": "push"}], "delay": "3m"}, {"notify": [person]}]}
    config = {"escalation_policies": [*GLOBAL["escalation_policies"], chat_first],
              "teams": [ROOT, {"name": "disks", "owns": ["alertname=DiskFull"], "escalation_policy": "chat-first"}]}
    assert rows(backtest([firing(3 * HOUR + 600, 5 * HOUR)], config=config), "people", "name", "pages", "wake_ups") == [("alice", 1, 1)]


@pytest.mark.parametrize("config", [None, {"time_zone": "Europe/Berlin"}])
def test_flags_set_the_time_zone_and_the_group_wait(backtest, config):
    report = backtest([firing(15 * HOUR, 16 * HOUR)], "--time-zone=Asia/Tokyo", "--group-wait=35s", config=config)
    assert (report["time_zone"], report["totals"]["wake_ups"], pages(report)[0][0]) == ("Asia/Tokyo", 1, 15 * HOUR + 35)


def test_a_route_that_continues_is_not_blamed_for_a_later_one(backtest):
    routes = """receivers: [{name: archive}, {name: chat}, {name: pager}]\nroute:
      receiver: pager
      routes:
        - {receiver: archive, continue: true}
        - {receiver: chat, matchers: [team=storage]}"""
    stopped, unmatched = backtest([firing(0, HOUR, team="storage"), firing(0, HOUR, alertname="Other")],
                                  alertmanager=routes, federation=FEDERATION)["unpaged"]
    assert stopped["cause"].startswith("The route on line 6 of the Alertmanager file leads to the receiver chat,")
    assert "No later route matches" in unmatched["cause"]


def test_a_gap_in_a_schedule_is_named(backtest):
    office = {"schedules": [{"name": "office", "time_zone": "UTC", "layers": [{"users": ["bob"], "time_intervals": OFFICE_HOURS}]}]}
    steps = [{"notify": [{"schedule": "office"}]}, {"notify": [{"user": "alice"}]}]
    alone, with_backup = (backtest([firing(HOUR, 2 * HOUR)], config=office | policy(*steps[:n])) for n in (1, 2))
    assert rows(alone, "unpaged", "kind", "level") == [("no_recipient", "error")]
    assert "The schedule office has no one on call." in alone["unpaged"][0]["cause"]
    for report in (alone, with_backup):
        assert "schedule office has no one on call for some incidents, first at 2026-01-05T01:0" in report["hints"][0]
    assert "office" not in str(backtest([firing(10 * HOUR, 11 * HOUR)], config=office | policy(*steps))["hints"])


def test_another_site_label_is_suggested_and_explains_an_inhibition(backtest):
    firings = [firing(0, HOUR, alertname="NodeDown", datacenter="fra1"), firing(60, 900, datacenter="ams1")]
    routes = f"{ROUTE}inhibit_rules: [{json.dumps(INHIBITION | {'equal': ['instance']})}]"
    merged, separate = (backtest(firings, *flags, alertmanager=routes) for flags in ([], ["--site-label=datacenter"]))
    assert "--site-label=datacenter" in merged["hints"][0] and "differ in the label datacenter" in merged["unpaged"][0]["cause"]
    assert separate["unpaged"] == [] and "--site-label" not in str(separate["hints"])


@pytest.mark.parametrize("label", ["site", "datacenter"])
def test_a_central_layout_is_recognized_and_its_settings_work(backtest, label):
    firings = [firing(0, HOUR, alertname="NodeDown", **{label: "lon1"}), firing(60, 900, **{label: "ams1"})]
    hint = backtest(firings, federation=FEDERATION, alertmanager=ROUTE)["hints"][-1]
    hubs, reports_for = hint.split('"')[1::2]
    assert reports_for == f"reports_for: {{label: {label}, sites: [ams1, lon1]}}"
    report = backtest(firings, federation=FEDERATION | yaml.safe_load(reports_for), config=yaml.safe_load(hubs),
                      alertmanager=f"{ROUTE}inhibit_rules: [{json.dumps(INHIBITION | {'equal': ['instance']})}]")
    assert report["totals"]["sites"] == 2 and "reports_for" not in str(report["hints"])
    assert [(f["kind"], f["examples"][0]["site"]) for f in report["unpaged"]] == [("inhibited", "ams1")]


@pytest.mark.parametrize(("window", "count"), [("5m", 2), ("20m", 1)])
def test_a_relapse_within_the_reopen_window_keeps_its_answer(backtest, window, count):
    report = backtest([firing(0, HOUR), firing(0, 600, "db2"), firing(1200, HOUR, "db2")], config={"reopen_window": window})
    assert (report["totals"]["pages"], report["unpaged"]) == (count, [])


def test_wake_ups_follow_each_time_zone(backtest):
    starts = [HOUR, HOUR + 1200, 15 * HOUR, 26 * HOUR]
    report = backtest([firing(at, at + 200, team=team) for at in starts for team in ("", "storage")], config={})
    assert rows(report, "people", "name", "pages", "night_pages", "wake_ups") == [("alice", 4, 3, 2), ("bob", 4, 1, 1)]
    assert rows(report, "teams", "name", "wake_ups") == [("root", 2), ("storage", 1)]
    assert rows(report, "days", "date", "pages") == [("2026-01-05", 6), ("2026-01-06", 2)]
    assert {hour: count for hour, count in enumerate(report["hours"]) if count} == {1: 4, 2: 2, 15: 2}


def test_an_unrepaired_host_hides_no_quick_recoveries(backtest):
    report = backtest([firing(0, 9 * HOUR), firing(0, 123, alertname="Slow"), *(firing(n * HOUR, n * HOUR + 90, "db2") for n in (2, 4))])
    assert rows(report, "noisiest", "alertname", "pages", "recovered_pages") == [("DiskFull", 3, 2), ("Slow", 1, 0)]


def test_a_digest_counts_once_and_its_answer_covers_all_incidents(backtest):
    receivers = [{"name": "push", "ntfy_configs": [{"url": "http://127.0.0.1:9", "topic": "pages"}]}]
    report = backtest([firing(0, HOUR, alertname=f"Alert{n}") for n in range(30)], config={"receivers": receivers})
    assert [user for _, user, _ in pages(report)] == ["alice"] * 30
    assert report["totals"]["pages"] == len({page["message"] for page in report["pages"]}) < 10


@pytest.mark.parametrize("matcher", ['severity="critcal"', 'severty="critical"', 'severity=~"page|critcal"'])
def test_a_typo_in_a_route_is_named(backtest, matcher):
    routes = RECEIVERS + f"""route:
      receiver: chat
      routes:
        - matchers: [team=storage]
          routes:
            - {{matchers: ['{matcher}'], receiver: pager}}
        - {{matchers: [severity=critical], receiver: pager}}"""
    report = backtest([firing(0, HOUR, team="storage"), firing(0, HOUR, "db2"), firing(0, HOUR, severity="info")],
                      alertmanager=routes, federation=FEDERATION)
    assert pages(report) == [(2, "on-call", "db2")]
    typo, other = report["unpaged"]
    assert f'line 7 of the Alertmanager file requires {matcher}, but the alert has severity="critical"' in typo["cause"]
    assert typo["examples"][0]["site"] == "fra1"
    assert "receiver chat, which is not in forward.receivers" in other["cause"]


def test_a_team_without_owns_is_named(run):
    result = run([firing(0, HOUR)], config={"teams": [ROOT, {"name": "storage"}]})
    assert result.returncode == 1
    assert 'team "storage" owns no alerts' in result.stderr


@pytest.mark.parametrize(("name", "owns", "cause"), [
    ("storage", 'team="storge"', 'team storage requires team="storge", but the alert has team="storage"'),
    ("storage", 'service="ceph"', 'That team owns only {service="ceph"}'),
    ("web", 'team="web"', 'matches the alert, which has team="storage".')])
def test_alerts_that_fall_to_the_root_team_are_explained(backtest, name, owns, cause):
    teams = [ROOT, {"name": name, "owns": [owns]}, {"name": "net", "parent": name, "owns": ['site="ams1"']}]
    report = backtest([firing(0, HOUR, team="storage", site="fra1"), firing(0, HOUR, site="ams1")], config={"teams": teams})
    assert rows(report, "root_only", "alertname", "firings", "pages") == [("DiskFull", 1, 1)]
    assert cause in report["root_only"][0]["cause"]


@pytest.mark.parametrize(("equal", "hint"), [([], 'no "equal" labels'), (["host"], "Neither alert has the label host")])
def test_a_wide_inhibition_is_named_and_stays_within_its_site(backtest, equal, hint):
    report = backtest([firing(0, HOUR, "web1", "NodeDown", site="a"), firing(60, 900, site="a"), firing(60, 2 * HOUR, "db2", site="a"),
                       firing(100, 900, "db3", site="b")],
                      alertmanager=f"{ROUTE}inhibit_rules: [{json.dumps(INHIBITION | {'equal': equal})}]")
    assert [(at, hosts) for at, _, hosts in pages(report)] == [(2, "web1"), (102, "db3"), (HOUR + 60, "db2")]
    for (finding,) in (report["unpaged"], report["late"]):
        assert "Inhibited by NodeDown through the rule on line 3" in finding["cause"]
        assert hint in finding["cause"]


def test_a_global_inhibition_is_named(backtest):
    report = backtest([firing(0, HOUR, "web1", "NodeDown", site="a"), firing(60, 900, site="b")],
                      config={"inhibit_rules": [INHIBITION | {"name": "too-wide"}]})
    (finding,) = report["unpaged"]
    assert "NodeDown" in finding["cause"] and "too-wide" in finding["cause"]


@pytest.mark.parametrize(("files", "seconds", "cause"), [
    ({"alertmanager": RECEIVERS + "route: {receiver: pager, routes: [{active_time_intervals: [office]}]}\n"
      f"time_intervals: [{{name: office, time_intervals: {OFFICE_HOURS}}}]"}, 9 * HOUR, "time interval office"),
    ({"alertmanager": RECEIVERS + "route: {receiver: pager, group_wait: 6m}",
      "federation": FEDERATION | {"forward": {"receivers": ["pager"], "honor_group_wait": True}}}, 360, "group_wait"),
    ({"config": {"teams": [ROOT, {"name": "disks", "owns": ["alertname=DiskFull"], "escalation_policy": "patient"}],
                 "escalation_policies": [*GLOBAL["escalation_policies"], PATIENT]}}, 600, "patient begins with a wait step"),
    ({"config": {"rules": [{"name": "all", "outside_support_hours": "wait"}],
                 "teams": [ROOT | {"support_hours": {"time_zone": "UTC", "time_intervals": OFFICE_HOURS}}]}}, 9 * HOUR, "support hours"),
    ({"config": policy({"notify": [{"schedule": "office"}]}) | {"schedules": [
        {"name": "office", "time_zone": "UTC", "layers": [{"users": ["bob"], "time_intervals": OFFICE_HOURS}]}]}},
     9 * HOUR, "reaches no one")])
def test_the_cause_of_a_late_page(backtest, files, seconds, cause):
    (finding,) = backtest([firing(0, 10 * HOUR)], **files)["late"]
    assert finding["longest_seconds"] == seconds
    assert cause in finding["cause"]


def test_an_acknowledgement_of_the_whole_incident_is_a_cause(backtest):
    report = backtest([firing(0, HOUR), firing(600, HOUR, "db2")], config={"rules": [{"name": "all", "ack_covers": "incident"}]})
    assert rows(report, "unpaged", "kind", "firings") == [("acknowledged", 1)]


@pytest.mark.parametrize("ack_after", ["2m", "20m"])
def test_the_findings_agree_with_the_listed_pages(backtest, ack_after):
    r = random.Random(1)
    firings = [firing(at, at + r.choice([20, 299, 300, 450, 3000]), f"host{n}", f"Alert{n % 3}", site=f"s{n % 4}")
               for n, at in enumerate(r.sample(range(12 * HOUR), 200))]
    report = backtest(firings, f"--ack-after={ack_after}", config={})
    first = {host: at for at, _, hosts in reversed(pages(report)) for host in hosts.split()}
    lasting = [(f["start_s"], first.get(f["instance"], f["end_s"]), f["end_s"]) for f in firings if f["end_s"] - f["start_s"] >= 300]
    expected = (sum(at >= end for _, at, end in lasting), sum(start + 300 < at < end for start, at, end in lasting))
    assert (report["totals"]["unpaged_firings"], report["totals"]["late_firings"]) == expected
    assert (expected == (0, 0)) == (ack_after == "2m")


def test_the_text_is_limited_and_cannot_control_the_terminal(run):
    firings = [firing(0, HOUR, "\x1b[2J", f"\x1b[1m{n}", severity=severity) for n in range(3) for severity in ("critical", "info")]
    text = run(firings, "--limit=2", "--list-pages", config={}).stdout
    assert "3 firings at 1 site would cause 3 pages and 1 night wake-up." in text
    assert ["alice", "3", "3", "1"] in [line.split() for line in text.splitlines()]
    assert text.count("and 1 more") == 2
    assert "no silences" in text and "A model responder acknowledges each page after 2m" in text
    assert "\x1b" not in text and "SECRET" not in text


def test_progress_is_shown_on_a_terminal(run):
    reader, terminal = pty.openpty()
    with open(reader, "rb", buffering=0) as screen, open(terminal, "wb") as stderr:
        assert run([firing(0, 60)], stderr=stderr).returncode == 0
        os.write(terminal, b"\n")
        assert b"Running the backtest: 100%" in screen.readline()


@pytest.mark.parametrize(("flag", "message"), [
    ("--ack-after=soon", "invalid --ack-after"), ("--ack-after=2d", "maximum 1d"), ("--output=xml", "expected text or json"),
    ("--limit=all", "must be a number"), ("--global.config=missing.yml", "missing.yml"),
    ("--time-zone=Mars/Base", "invalid --time-zone"), ("--group-wait=3m", "maximum 2m"), ("--group-wait=soon", "invalid --group-wait"),
    ("--follow-routes", "requires --alertmanager.config"), ("--pager=chat", "requires --alertmanager.config"),
    ("--alertmanager.config=alerts.csv", "cannot load the configuration")])
def test_invalid_options(run, flag, message):
    result = run([firing(0, 60)], flag)
    assert result.returncode == 1
    assert message in result.stderr
