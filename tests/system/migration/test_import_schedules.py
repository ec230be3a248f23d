"""Imported schedules match the mock services, and the comparison finds errors. SEED=N repeats one random account."""

import json
import os
from datetime import UTC, datetime, timedelta

import pytest
from accounts import each_service
from mock_oncall import OnCall
from mock_pagerduty import PagerDuty
from vendor import DAY, HOUR, USERS, files_in, parse, tocsinctl

# Seed 3 ends a series of overlapping shifts, 17 overrides an empty member, and 8 and 23 have long shifts with gaps between them.
SEEDS = range(100) if os.environ.get("TOCSIN_LONG") == "1" else [0, 8, 17]
if "SEED" in os.environ:
    SEEDS = [int(os.environ["SEED"])]


def differences(done):
    return [line.strip() for line in done.stdout.splitlines() if "; tocsin: " in line]


def edit(path, old, new):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


@each_service
@pytest.mark.parametrize("seed", SEEDS)
def test_random_schedules_match(service, seed, tmp_path):
    with service(seed) as v:
        for _ in range(8):
            v.add_random_schedule()
        done = v.run(tmp_path / "out")
        empty = done.stdout.count("is not verified")
        count = (17 if service is PagerDuty else 9) - empty
        assert count > empty
        assert f"{count} of {count} schedules match, 0 differences" in done.stdout, done.stdout + done.stderr
        assert done.returncode in (0, 3)
        assert tocsinctl("check-config", tmp_path / "out/global.yml").returncode == 0
        v.now += 200 * DAY  # The rotations continue beyond the period that the import compared.
        later = v.verify(tmp_path / "out")
        assert later.returncode == 0, later.stdout + later.stderr


@each_service
@pytest.mark.parametrize(("old", "new", "count", "period", "ours"), [
    ("users: [ann, bob]", "users: [bob, ann]", 14, "2025-02-11T11:30:00+01:00 to 2025-02-17T09:00:00+01:00", "ann"),
    ("2025-01-06 09:00", "2025-01-06 09:00:01", 13, "2025-02-17T09:00:00+01:00 to 2025-02-17T09:00:01+01:00", "bob"),
    ("Europe/Berlin", "Africa/Lagos", 7, "2025-03-31T09:00:00+02:00 to 2025-03-31T10:00:00+02:00", "bob"),  # No daylight saving time.
    ("every: 1w", "end: 2025-05-12 12:00", 1, "2025-05-12T12:00:00+02:00 to 2025-05-12T12:30:00+02:00", "no one"),
])
def test_a_planted_translation_error_is_found(service, old, new, count, period, ours, tmp_path):
    with service() as v:
        assert v.run(tmp_path / "out").returncode == 0
        edit(tmp_path / "out/teams/storage/team.yml", old, new)
        done = v.verify(tmp_path / "out")
    found = differences(done)
    assert (done.returncode, len(found)) == (2, count)
    assert found[0].startswith(period) and found[0].endswith(f"tocsin: {ours}")


@each_service
def test_the_rendering_affects_the_report_but_not_the_configuration(service, tmp_path):
    def render_another_user(path, body):
        final = body.get("schedule", {}).get("final_schedule", body if path.endswith(("timeline", "final_shifts")) else {})
        final.update(json.loads(json.dumps(final).replace("BOB", "FAY")))

    with service() as v:
        assert v.run(tmp_path / "a").returncode == 0
        v.intercept = render_another_user
        done = v.run(tmp_path / "b")
    assert done.returncode == 2
    assert [line.endswith(": fay; tocsin: bob") for line in differences(done)] == [True] * 7
    assert dict(files_in(tmp_path / "a").items() ^ files_in(tmp_path / "b").items()).keys() == {"import-report.txt"}


@each_service
def test_more_overrides_than_layers_and_one_in_the_repeated_hour(service, tmp_path):
    with service(1) as v:
        for n in range(120):
            v.add_override(v.primary, USERS[n % 6], v.now + n * 9 * HOUR, v.now + (n * 9 + 5) * HOUR)
        v.add_override(v.primary, "GUS", parse("2025-10-23T20:00Z"), parse("2025-10-26T02:30+01:00"))
        done = v.run(tmp_path / "out")
    assert done.returncode == 0, done.stdout + done.stderr


def test_a_rotation_that_cannot_be_translated_is_reported_twice(tmp_path):
    with PagerDuty() as v:
        v.add_schedule("Rapid", "UTC", [v.layer(["ANN"], v.now, timedelta(minutes=30))])
        done = v.run(tmp_path / "out")
    assert done.returncode == 2 and "from an hour to a year" in done.stdout
    assert differences(done) == ["2025-02-11T10:30:00Z to 2025-05-12T10:30:00Z  PagerDuty: ann; tocsin: no one"]


def test_monthly_shifts_differ_only_where_a_month_has_another_length(tmp_path):
    with OnCall() as v:
        v.add_shift(v.add_schedule("Monthly", "UTC", "web"), "rolling_users", parse("2025-01-01"), 31 * DAY, frequency="monthly",
                    interval=1, by_day=None, rolling_users=[["ANN"], ["BOB"]], start_rotation_from_user_index=0)
        done = v.run(tmp_path / "out")
    assert "last until the next handoff" in done.stdout
    assert differences(done) == ["2025-03-01T00:00:00Z to 2025-03-04T00:00:00Z  Grafana OnCall: ann, bob; tocsin: ann",
                                 "2025-05-01T00:00:00Z to 2025-05-02T00:00:00Z  Grafana OnCall: ann, bob; tocsin: ann"]


def test_a_comparison_without_shifts_is_not_a_match(tmp_path):
    with PagerDuty() as v:
        v.add_schedule("Future", "UTC", [v.layer(["ANN"], v.now + 100 * DAY)])
        done = v.run(tmp_path / "some")
        assert '"Future" is not verified' in done.stdout and "1 of 1 schedules match" in done.stdout
        edit(tmp_path / "some/import-names.json", '["future"]', '"ignore"')
        assert v.verify(tmp_path / "some").returncode == 0
        v.schedules[v.primary]["schedule_layers"] = [v.layer(["BOB"], v.now + 100 * DAY)]
        done = v.run(tmp_path / "none")
        assert done.returncode == 3 and "no shifts to compare" in done.stdout
        done = v.verify(tmp_path / "none")
        assert done.returncode == 1 and "nothing was verified" in done.stderr


def test_verify_follows_changes_on_both_sides(tmp_path):
    out = tmp_path / "out"
    team, names = out / "teams/storage/team.yml", out / "import-names.json"

    def expect(status, text, *args):
        done = v.verify(out, *args)
        assert done.returncode == status and text in done.stdout + done.stderr, done.stdout + done.stderr

    with PagerDuty() as v:
        assert v.run(out).returncode == 0
        edit(team, "primary", "first")
        expect(2, 'has no schedule "primary"')
        edit(names, "primary", "first")
        expect(0, "1 of 1 schedules match")
        v.add_override(v.primary, "NEW", v.now, v.now + HOUR)
        expect(2, '(ID "NEW", not a tocsin user); tocsin: bob')
        edit(names, '["first"]', '"ignore"')
        expect(1, 'Schedule "Primary" is ignored')
        edit(names, '"ignore"', '["first"]')
        v.schedules.clear()
        expect(2, "is deleted in PagerDuty")
        v.add_schedule("Added", "UTC", [])
        expect(2, "not listed in import-names.json")
        expect(1, "elsewhere.yml", "--global.config", tmp_path / "elsewhere.yml")
        edit(team, "members", "memebrs")
        expect(1, "teams/storage/team.yml:3")


@pytest.mark.parametrize("from_api", [False, True])
def test_oncall_decides_whether_the_last_shift_is_complete(from_api, tmp_path):
    with OnCall() as v:
        v.add_shift(v.add_schedule("Ending", "UTC", "web"), "rolling_users", datetime(2025, 2, 3, 9, tzinfo=UTC), timedelta(weeks=1),
                    frequency="weekly", interval=1, week_start="MO", rolling_users=[["ANN"], ["CEM"]], until="2025-03-05T12:00:00",
                    by_day=None, start_rotation_from_user_index=0, from_api=from_api)
        done = v.run(tmp_path / "out")
    assert done.returncode in (0, 3) and differences(done) == []
