"""A backtest reads CSV files as people and spreadsheets write them, and a saved file replays identically."""
import csv
import os

import pytest
from past_alerts import Saved, error, report, seconds

START = "2026-01-13T00:00:00Z"
HEADER = "start_s,end_s,site,alertname,instance\n"
PLAIN = HEADER + "0,1500,fra1,Down,málaga\n60,1800,fra1,Down,db2\n"
DOWN = {"alertname": "Down", "severity": "critical", "site": "fra1"}
EXPECTED = [(0, 1500, "fra1", DOWN | {"instance": "málaga"}), (60, 1800, "fra1", DOWN | {"instance": "db2"})]


def write(folder, content):
    (folder / "in.csv").write_bytes(content.encode() if isinstance(content, str) else content)
    return folder / "in.csv"


def read(folder, content, *args):
    return Saved(folder, seconds(START), write(folder, content), *args)


SPELLINGS = {
    "plain": PLAIN,
    "excel": "\ufeffsep=;\r\n" + PLAIN.replace(",", ";").replace("\n", ";;\r\n") + ";;;;\r\n",
    "unicode_text": PLAIN.replace(",", "\t").encode("utf-16"),
    "old_mac": PLAIN.replace("\n", "\r").rstrip(),
    "titles": 'The "big outage,,\n\n' + PLAIN.replace(HEADER, "Start (s), End (s), Site, Alert Name, INSTANCE\n"),
    "quotes": '"' + PLAIN.replace(",", '", "').replace("\n", '"\n"')[:-1],
    "american_numbers": PLAIN.replace("1500", '"1,500"').replace("60", "60.0"),
    "european_numbers": PLAIN.replace(",", ";").replace("1500", "1.500").replace("1800", "1\u202f800,00"),
    "exponents": PLAIN.replace("1500", "1.5E+03").replace("60", "6e1"),
    "overlapping_rows": PLAIN.replace("0,1500", "700,1500") + "0,700,fra1,Down,málaga\n70,80,fra1,Down,db2\n",
}


@pytest.mark.parametrize("name", SPELLINGS)
def test_spellings_of_one_table(tmp_path, name):
    assert read(tmp_path, SPELLINGS[name], "--start", START).firings == EXPECTED


@pytest.mark.parametrize("form", ["2026-01-13T01:%s:00+01:00", "2026-01-13 00:%s", "13.01.2026 00:%s", "1/13/26 12:%s AM",
                                  "13/01/2026 0:%s:00", "2026/01/13 00:%s", "2026-01-13 00:%s:00+00", "2026-01-12 19:%s:00.000-05",
                                  "2026-01-13T01:%s:00+01"])
def test_dates(tmp_path, form):
    assert read(tmp_path, f"start,end,alertname\n{form % '01'},{form % '25'},Down\n").times("Down") == [(60, 1500)]


def test_undated_and_empty_rows_are_stated(tmp_path):
    saved = read(tmp_path, PLAIN + "5,5,fra1,Blip,db1\n")
    assert saved.firings[0][0] % 86400 == 0
    assert "Use --start" in saved.assumptions and "left out (1 of 3)" in saved.assumptions


def test_options_select_the_period_and_change_labels(tmp_path):
    table = "start_s,end_s,alertname,dc,replica\n0,30,Old,x,a\n0,100,Down,EU West,a\n90,900,Down,EU West,b\n"
    saved = read(tmp_path, table, "--start", START, "--since=2026-01-13T00:01:00Z", "--until=2026-01-13T00:10:00Z", "--site-label=dc",
                 "--drop-label=replica", "--label=severity=page", "--label=dc=unused")
    assert saved.firings == [(60, None, "eu-west", {"alertname": "Down", "dc": "EU West", "severity": "page"})]


def test_saved_labels_stay_text_and_replay_identically(tmp_path):
    labels = {"alertname": "=1+1", "b": 'x;=2,@SUM(1)\t+3\n-4"\\', "-c": "007", "=d": "1.10", "site": "-1+1", "severity": "critical"}
    with (tmp_path / "in.csv").open("w", newline="") as file:
        csv.writer(file).writerows([["start_s", "end_s", *labels], ["0.25", "", *labels.values()]])
    saved = Saved(tmp_path, seconds(START), tmp_path / "in.csv", "--start", START)
    assert saved.firings == [(0.25, None, "1-1", labels)]
    lines = saved.path.read_text().splitlines()
    cells = [cell for line in lines for delimiter in ",;\t" for cell in line.split(delimiter)]
    assert not [cell for cell in cells if cell.lstrip('" ').startswith(tuple("=+-@"))]
    assert report(saved.path) == saved.report
    with saved.path.open("w", newline="", encoding="utf-8-sig") as file:
        csv.writer(file, delimiter=";").writerows(csv.reader(lines))
    assert report(saved.path) == saved.report


ERRORS = {
    "no header row found": "",
    "no rows below its header": HEADER,
    "no alertname column": "start,end,name\n",
    "column 4 has the same name": "start,end,alertname,Alert name\n",
    'line 2: end_s: "1.500" is ambiguous': PLAIN.replace("1500", "1.500"),
    "unclear order of day and month": "start,end,alertname\n01/02/2026 10:00,01/02/2026 11:00,Down\n",
    'line 4: start_s: "Total" is not a number': PLAIN + "Total,3300\n",
    "line 4: the end is before the start": PLAIN + "9,8,fra1,Down,db1\n",
    "line 4: alertname is empty": PLAIN + "8,9\n",
    "line 4: column 6 has a value but no name": PLAIN + "8,9,fra1,Down,db1,db2\n",
    "line 4: a quoted cell has no closing quote": PLAIN + '8,9,"fra1\n\n',
    "save it as UTF-8": PLAIN.encode("cp1252"),
    "save the table as CSV": b"PK\x03\x04",
    "longer than 400 days": PLAIN.replace("1500", str(401 * 86400)),
    "too many sites (maximum 500)": HEADER + "".join(f"0,9,s{i},Down,db1\n" for i in range(501)),
    "too many columns (maximum 256)": PLAIN + "1," * 257,
    "too many rows (maximum 2000000)": HEADER + "1\n" * 2_000_001,
}


@pytest.mark.parametrize("message", ERRORS)
def test_errors(tmp_path, message):
    assert message in error(write(tmp_path, ERRORS[message]))


def test_wrong_options(tmp_path):
    path = write(tmp_path, PLAIN)
    assert 'no alert has the label "dc"' in error(path, "--site-label=dc")
    assert "expected NAME=VALUE" in error(path, "--label=dc")
    for flag in ("--save", "--html"):
        assert "would overwrite the input" in error(path, flag, path)
        assert "not a regular file" in error(path, flag, tmp_path)
        assert f"{flag}: " in error(tmp_path / "unread.csv", flag, tmp_path / "missing/out")
    assert "different files" in error(path, "--save", tmp_path / "out", "--html", tmp_path / "out")
    assert "either one CSV file" in error(path, path)
    assert "the rows are from 2026-01-13" in error(path, "--start", START, "--since=2026-02-01")


def test_oversized_file(tmp_path):
    os.truncate(write(tmp_path, PLAIN), 257 << 20)
    assert "larger than 256 MiB" in error(tmp_path / "in.csv")
