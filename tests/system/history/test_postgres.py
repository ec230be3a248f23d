"""The history in Debian's PostgreSQL: every line is there once, whoever is killed, lost or restored. TOCSIN_LONG=1 kills 50 times."""
import itertools
import json
import os
import random
import re
import shutil
import socket
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from cluster import Cluster, free_port_base, wait_for
from history_lines import HistoryFile, lines
from postgres import ROOT, Postgres, Refused

KILLS = 50 if os.environ.get("TOCSIN_LONG") == "1" else 4
PATIENCE_S = 300
DAY_MS = 86_400_000
# Rows, different ones by the line's own number, different places.
ROWS = "SELECT count(*), count(DISTINCT body->>'n'), count(DISTINCT (block, line)) FROM tocsin.history WHERE node = '%s'"


class Copier:
    """tocsin-global's part that writes there, alone."""

    def __init__(self, folder: Path, node: str, *retention_s: str) -> None:
        self.folder, self.node, self.retention_s = folder, node, retention_s
        self.start()

    def start(self) -> None:
        with open(self.folder / "copier.log", "ab") as log:
            self.process = subprocess.Popen([f"{os.environ['PROGRAMS']}/tests/system/copy_history", self.folder, self.node,
                                             self.folder / "dsn", *self.retention_s],
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)

    def metric(self, name: str) -> float:
        assert self.process.stdin and self.process.stdout
        self.process.stdin.write("\n")
        self.process.stdin.flush()
        found = dict(line.split() for line in iter(self.process.stdout.readline, "\n") if not line.startswith("#"))
        return float(found[f"tocsin_history_postgres_{name}"])

    def kill(self) -> None:
        self.process.kill()
        self.process.communicate()

    def end(self) -> None:
        self.process.communicate(timeout=60)
        assert self.process.returncode == 0, self.log()

    def log(self) -> str:
        return (self.folder / "copier.log").read_text()


@pytest.fixture(name="postgres", scope="module")
def fixture_postgres() -> Iterator[Postgres]:
    postgres = Postgres()
    postgres.start()
    yield postgres
    postgres.close()


GLOBAL_YML = """\
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/"}]}]
teams: [{name: root, escalation_policy: default, roles: {primary: pager}}]
escalation_policies: [{name: default, steps: [{notify: [{role: primary}]}]}]
history: {postgres: {dsn_file: dsn}}
"""


def now_ms() -> int:
    return int(time.time() * 1000)


def make(folder: Path, node: str, dsn: str) -> tuple[Path, HistoryFile]:
    made = folder / node
    made.mkdir()
    (made / "dsn").write_text(dsn + "\n")
    return made, HistoryFile(made)


def rows(postgres: Postgres, node: str) -> tuple[int, ...]:
    try:
        return tuple(map(int, postgres.ask(ROWS % node)[0]))
    except Refused:  # no tables yet
        return 0, 0, 0


def blocks(postgres: Postgres) -> int:
    try:
        return int(postgres.ask("SELECT count(*) FROM tocsin.blocks")[0][0])
    except Refused:
        return 0


def wait_rows(postgres: Postgres, node: str, n: int) -> None:
    wait_for(f"{n} rows of {node}", PATIENCE_S, lambda: rows(postgres, node)[0] >= n, 0.3)
    assert rows(postgres, node) == (n, n, n)


def test_each_line_is_there_once_whoever_is_killed(tmp_path: Path, postgres: Postgres) -> None:
    """Two nodes begin at the same time, with an empty database."""
    r = random.Random(int(os.environ.get("SEED", "1")))
    folders = [make(tmp_path, node, postgres.dsn) for node in ("g1", "g2")]
    copiers = [Copier(folder, folder.name) for folder, _ in folders]
    written, stop = [0, 0], threading.Event()

    def write(which: int) -> None:
        file = HistoryFile(folders[which][0])
        for first in itertools.count(0, 140):
            if stop.wait(0.1):
                break
            story = enumerate(lines(140, now_ms() - 1000, now_ms(), seed=first, alerts_n=50), first)
            file.add([(at, f'{line[:-2]},"n":{n}}}\n') for n, (at, line) in story], 10000)  # of equal names the last counts
            written[which] = first + 140
        file.close()

    writers = [threading.Thread(target=write, args=(which,)) for which in (0, 1)]
    try:
        for w in writers:
            w.start()
        for kill in range(KILLS):
            before = blocks(postgres)
            wait_for("more blocks", PATIENCE_S, lambda before=before: blocks(postgres) > before, 0.3)
            time.sleep(r.random() / 10)  # anywhere in what is under way
            if kill % 2 == 0:
                postgres.kill()
                postgres.start()
            else:
                copiers[kill // 2 % 2].kill()
                copiers[kill // 2 % 2].start()
    finally:
        stop.set()
        for w in writers:
            w.join()
    for (folder, _), n in zip(folders, written, strict=True):
        wait_rows(postgres, folder.name, n)
    wait_for("nothing to wait", 60, lambda: copiers[0].metric("lag_seconds") == 0)
    for c in copiers:
        c.end()


def test_a_history_that_is_lost_or_restored_goes_on(tmp_path: Path, postgres: Postgres) -> None:
    folder, file = make(tmp_path, "g3", postgres.dsn)
    stream = lines(7000, now_ms() - 7000, now_ms(), alerts_n=50)
    file.add(itertools.islice(stream, 2000), 20000)
    copier = Copier(folder, "g3")
    wait_rows(postgres, "g3", 2000)
    file.close()
    copier.end()
    shutil.copy(folder / "history.db", folder / "backup")

    file = HistoryFile(folder)
    file.add(itertools.islice(stream, 1000), 20000)
    file.close()
    copier.start()
    wait_rows(postgres, "g3", 3000)
    copier.end()

    shutil.copy(folder / "backup", folder / "history.db")  # its next blocks have numbers that others had
    file = HistoryFile(folder)
    file.add(itertools.islice(stream, 3000), 20000)
    copier.start()
    wait_rows(postgres, "g3", 6000)
    file.close()

    for part in folder.glob("history.db*"):  # while it runs, as when a damaged one is set aside
        part.unlink()
    file = HistoryFile(folder)
    file.add(stream, 20000)
    wait_rows(postgres, "g3", 7000)
    file.close()
    assert copier.metric("missed_blocks_total") == 0
    copier.end()


def test_what_was_forgotten_before_it_could_go_there_is_counted(tmp_path: Path, postgres: Postgres) -> None:
    """The database is away for longer than the node keeps its blocks: while it runs, and over a restart."""
    folder, file = make(tmp_path, "late", postgres.dsn)
    at = now_ms()

    def add(n: int) -> None:
        for _ in range(n):
            file.put(at, at, [f'{{"at_ms":{at},"what":"a"}}\n'])

    def there() -> list[int]:
        return [int(n) for n, in postgres.ask("SELECT number FROM tocsin.blocks WHERE node = 'late' ORDER BY number")]

    add(10)
    copier = Copier(folder, "late")
    wait_for("the first blocks", PATIENCE_S, lambda: rows(postgres, "late")[0] == 10)
    postgres.kill()
    add(10)
    wait_for("a failure", PATIENCE_S, lambda: copier.metric("errors_total") > 0)
    file.db.execute("DELETE FROM blocks WHERE n < 18")
    postgres.start()
    wait_for("what is left", PATIENCE_S, lambda: there() == [*range(1, 11), 18, 19, 20])
    assert copier.metric("missed_blocks_total") == 7
    wait_for("the log", PATIENCE_S, lambda: "entries were deleted locally before they could be copied to PostgreSQL" in copier.log())
    copier.end()

    add(10)
    file.db.execute("DELETE FROM blocks WHERE n < 26")
    copier.start()
    wait_for("what is left", PATIENCE_S, lambda: there()[-1] == 30)
    assert copier.metric("missed_blocks_total") == 5
    copier.end()
    successes = copier.log().count("copying the history to PostgreSQL")
    copier.start()
    wait_for("a look", PATIENCE_S, lambda: copier.log().count("copying the history to PostgreSQL") > successes)
    assert copier.metric("missed_blocks_total") == 0
    copier.end()
    file.close()


def test_what_it_does_not_take_becomes_text(tmp_path: Path, postgres: Postgres) -> None:
    folder, file = make(tmp_path, "g4", postgres.dsn)
    at = now_ms()
    file.put(at, at, [json.dumps({"at_ms": at, "what": "a", "text": "nul \0, no nul \\u0000, \u20ac"}) + "\n", "no JSON\n",
                      '{"at_ms":"soon","what":"b"}\n'])
    file.put(at, at, [f'{{"at_ms":{at},"what":"c"}}\n'])
    copier = Copier(folder, "g4")
    wait_for("all lines", PATIENCE_S, lambda: rows(postgres, "g4")[0] == 4)
    said = [json.loads(body) for body, in postgres.ask("SELECT body FROM tocsin.history WHERE node = 'g4' ORDER BY block, line")]
    assert [s["what"] for s in said] == ["unreadable"] * 3 + ["c"]
    assert said[1]["text"] == "no JSON"
    copier.end()


def test_a_server_that_says_nothing_does_not_hide_the_next_one(tmp_path: Path, postgres: Postgres) -> None:
    frozen = Path(postgres.folder) / "frozen"  # a socket's path is short
    frozen.mkdir()
    with socket.socket(socket.AF_UNIX) as s:
        s.bind(str(frozen / ".s.PGSQL.5432"))
        s.listen()
        folder, file = make(tmp_path, "spare", postgres.dsn.replace("host=", f"connect_timeout=1 host={frozen},{frozen},"))
        file.add(lines(14, now_ms() - 1000, now_ms()))
        file.close()
        copier = Copier(folder, "spare")
        wait_rows(postgres, "spare", 14)
        copier.end()


def test_old_months_go_only_when_told(tmp_path: Path, postgres: Postgres) -> None:
    folder, file = make(tmp_path, "g5", postgres.dsn)
    # A month is dropped 100 days after its end, which can be 131 days after an entry in it.
    file.add(lines(700, now_ms() - 200 * DAY_MS, now_ms() - 132 * DAY_MS, alerts_n=50), 20000)
    file.add(lines(70, now_ms() - 1000, now_ms(), alerts_n=50))
    copier = Copier(folder, "g5")
    wait_for("all rows", PATIENCE_S, lambda: rows(postgres, "g5")[0] == 770)
    copier.end()
    months = "SELECT count(*) FROM pg_inherits WHERE inhparent = 'tocsin.history'::regclass"
    assert int(postgres.ask(months)[0][0]) >= 4
    copier = Copier(folder, "g5", str(100 * 86400))
    wait_for("the old ones to go", PATIENCE_S, lambda: rows(postgres, "g5")[0] == 70)
    file.add(lines(70, now_ms() - 1000, now_ms(), seed=2, alerts_n=50))
    wait_for("the next", PATIENCE_S, lambda: rows(postgres, "g5")[0] == 140)
    copier.end()


def test_the_file_with_the_password_is_followed_and_never_told(tmp_path: Path, postgres: Postgres) -> None:
    folder, file = make(tmp_path, "g6", f"{postgres.dsn} password='se cret")
    file.add(lines(70, now_ms() - 1000, now_ms(), alerts_n=50))
    copier = Copier(folder, "g6")
    wait_for("the mistake", PATIENCE_S, lambda: "invalid connection string" in copier.log())
    (folder / "dsn").write_text(f"host={postgres.folder} user=nobody password=secret dbname=postgres")
    wait_for("the refusal", PATIENCE_S, lambda: 'role \\"nobody\\" does not exist' in copier.log())
    assert copier.metric("lag_seconds") > 0 and copier.metric("errors_total") > 0
    (folder / "dsn").write_text(f"{postgres.dsn} password=secret")
    wait_rows(postgres, "g6", 70)
    copier.end()
    assert "PostgreSQL password is accessible to all users on this machine" in copier.log()
    assert "secret" not in copier.log() and "cret" not in copier.log().replace("secret", "")


def test_a_global_node_writes_there(tmp_path: Path, postgres: Postgres) -> None:
    """Once it can: the file comes later."""
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {}, ["g7"])
    cluster.make_pki()
    cluster.write_configs(GLOBAL_YML, "")
    (tmp_path / "data-g7").mkdir()
    file = HistoryFile(tmp_path / "data-g7")
    file.add(lines(70, now_ms() - 1000, now_ms(), alerts_n=50))
    file.close()
    try:
        cluster.start_global("g7")
        cluster.wait_ready("g7")
        wait_for("the failure", PATIENCE_S, lambda: "dsn: No such file" in (tmp_path / "g7.log").read_text())
        (tmp_path / "dsn").write_text(postgres.dsn)
        own = "SELECT FROM tocsin.history WHERE node = 'g7' AND what = 'configuration'"
        wait_for("those that were there, and its own", PATIENCE_S, lambda: rows(postgres, "g7")[0] > 70 and postgres.ask(own))
        status, metrics = cluster.ask("g7", "/metrics")
        assert status == 200 and int(re.findall(r"^tocsin_history_postgres_rows_total (\d+)$", metrics, re.MULTILINE)[0]) >= 70
    finally:
        cluster.stop()


def test_the_dashboard_finds_what_is_there(tmp_path: Path, postgres: Postgres) -> None:
    """Its queries, with Grafana's macros written out."""
    folder, file = make(tmp_path, "g8", postgres.dsn)
    file.add(lines(700, now_ms() - DAY_MS, now_ms(), alerts_n=50))
    copier = Copier(folder, "g8")
    wait_rows(postgres, "g8", 700)
    copier.end()
    dashboard = json.loads((ROOT / "deploy/monitoring/history-dashboard.json").read_text())
    teams = next(v["query"] for v in dashboard["templating"]["list"] if v["name"] == "team")
    named = ", ".join(f"'{team}'" for team, in postgres.ask(teams))
    for panel in dashboard["panels"]:
        sql = panel["targets"][0]["rawSql"].replace("$team", named).replace("$alert", "").replace("$__interval", "1h")
        sql = re.sub(r"\$__timeFilter\((.*?)\)", r"\1 BETWEEN now() - interval '7 days' AND now()", sql)
        sql = re.sub(r"\$__timeGroupAlias\((\w+), \w+\)", r"""date_trunc('hour', \1) AS "time" """, sql)
        assert "$" not in sql and postgres.ask(sql), panel["title"]
