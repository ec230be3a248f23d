"""The history in a PostgreSQL that someone else operates: failovers behind a pooler, limited privileges, and other people's views."""
from collections.abc import Iterator
from pathlib import Path

import pytest
from cluster import wait_for
from history_lines import HistoryFile, lines
from postgres import Postgres, Refused
from test_postgres import DAY_MS, PATIENCE_S, Copier, make, now_ms, rows


@pytest.fixture(name="postgres", scope="module")
def fixture_postgres() -> Iterator[Postgres]:
    """The administrator has created the schema. The role `limited` does not own it, and cannot create schemas."""
    postgres = Postgres()
    postgres.start()
    postgres.ask("CREATE ROLE limited LOGIN; CREATE SCHEMA tocsin; GRANT USAGE, CREATE ON SCHEMA tocsin TO limited")
    yield postgres
    postgres.close()


def limited_dsn(postgres: Postgres) -> str:
    return postgres.dsn.replace("user=tocsin", "user=limited")


def add_blocks(file: HistoryFile, n: int) -> None:
    at = now_ms()
    for _ in range(n):
        file.put(at, at, [f'{{"at_ms":{at},"what":"a"}}\n'])


def lose_blocks(node: str, after: int) -> str:
    """To a client of a pooler, a failover looks like rows that disappear while the connection stays open."""
    return (f"WITH lost AS (DELETE FROM tocsin.blocks WHERE node = '{node}' AND number > {after} RETURNING id) "
            "DELETE FROM tocsin.history WHERE block IN (SELECT id FROM lost)")


def test_blocks_lost_in_a_failover_are_copied_again(tmp_path: Path, postgres: Postgres) -> None:
    folder, file = make(tmp_path, "pooled", limited_dsn(postgres))
    add_blocks(file, 10)
    copier = Copier(folder, "pooled")
    wait_for("the first blocks", PATIENCE_S, lambda: rows(postgres, "pooled")[0] == 10)

    postgres.ask(lose_blocks("pooled", 6))
    wait_for("the lost blocks, although the node is idle", PATIENCE_S, lambda: rows(postgres, "pooled")[0] == 10)

    assert copier.metric("errors_total") == 0 and copier.metric("missed_blocks_total") == 0
    copier.end()
    assert "copying them again" in copier.log()
    file.close()


def test_a_failover_between_two_batches_leaves_no_gap(tmp_path: Path, postgres: Postgres) -> None:
    folder, file = make(tmp_path, "busy", limited_dsn(postgres))
    add_blocks(file, 1)
    copier = Copier(folder, "busy")
    wait_for("the tables", PATIENCE_S, lambda: rows(postgres, "busy")[0] == 1)
    copier.end()
    # A trigger loses the end of the first batch when that batch commits.
    postgres.ask(f"""
        CREATE SEQUENCE failovers;
        CREATE FUNCTION fail_over() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
            IF nextval('failovers') = 1 THEN {lose_blocks("busy", 3)}; END IF;
            RETURN NULL;
        END $$;
        CREATE CONSTRAINT TRIGGER fail_over AFTER INSERT ON tocsin.blocks INITIALLY DEFERRED
            FOR EACH ROW WHEN (NEW.node = 'busy') EXECUTE FUNCTION fail_over()""")
    file.add(lines(7000, now_ms() - 7000, now_ms(), alerts_n=50))
    copier.start()
    wait_for("all lines", PATIENCE_S, lambda: rows(postgres, "busy")[0] == 7001)
    copier.end()
    assert "copying them again" in copier.log()
    file.close()


def test_lost_blocks_that_the_node_has_deleted_are_counted(tmp_path: Path, postgres: Postgres) -> None:
    folder, file = make(tmp_path, "pruned", limited_dsn(postgres))
    add_blocks(file, 10)
    copier = Copier(folder, "pruned")
    wait_for("the first blocks", PATIENCE_S, lambda: rows(postgres, "pruned")[0] == 10)
    file.db.execute("DELETE FROM blocks WHERE n < 8")
    postgres.ask(lose_blocks("pruned", 4))
    wait_for("the blocks that the node still has", PATIENCE_S, lambda: rows(postgres, "pruned")[0] == 7)
    assert copier.metric("missed_blocks_total") == 3
    copier.end()
    file.close()


def test_a_view_on_an_expired_month_does_not_stop_copying(tmp_path: Path, postgres: Postgres) -> None:
    folder, file = make(tmp_path, "viewed", limited_dsn(postgres))
    file.add(lines(700, now_ms() - 250 * DAY_MS, now_ms() - 140 * DAY_MS, alerts_n=50), 20000)
    copier = Copier(folder, "viewed")
    wait_for("the old months", PATIENCE_S, lambda: rows(postgres, "viewed")[0] == 700)
    copier.end()
    months = "SELECT DISTINCT tableoid::regclass::text FROM tocsin.history WHERE at < now() - interval '100 days' ORDER BY 1"
    oldest = postgres.ask(months)[0]
    postgres.ask(f"CREATE VIEW report AS SELECT * FROM {oldest[0]}")

    add_blocks(file, 3)
    copier = Copier(folder, "viewed", str(100 * 86400))
    wait_for("the failure to be reported", PATIENCE_S, lambda: copier.metric("retention_errors_total") == 1)
    assert postgres.ask(months) == [oldest]
    assert postgres.ask("SELECT count(*) FROM tocsin.history WHERE node = 'viewed' AND what = 'a'") == [("3",)]
    assert copier.metric("errors_total") == 0
    copier.end()
    assert "report depends on table" in copier.log()
    file.close()


def test_an_upgrade_hides_audit_entries_from_existing_dashboard_roles(tmp_path: Path, postgres: Postgres) -> None:
    folder, file = make(tmp_path, "audited", limited_dsn(postgres))
    add_blocks(file, 1)
    copier = Copier(folder, "audited")
    wait_for("the tables", PATIENCE_S, lambda: rows(postgres, "audited")[0] == 1)
    copier.end()
    postgres.ask("""DROP TABLE tocsin.audit_entries CASCADE; COMMENT ON TABLE tocsin.blocks IS 'version 2'; CREATE ROLE grafana;
                    GRANT USAGE ON SCHEMA tocsin TO grafana; GRANT SELECT ON ALL TABLES IN SCHEMA tocsin TO grafana""")
    at = now_ms()
    entry = '{"at_ms":%d,"what":"audit","action":"incident.ack","user":"%s","by":"sso","from":"192.0.2.1","outcome":"ok"}\n'
    file.put(at, at, [entry % (at, "alice"), entry % (at - 400 * DAY_MS, "bob")])
    add_blocks(file, 1)
    copier.start()
    wait_for("the new blocks", PATIENCE_S, lambda: rows(postgres, "audited")[0] == 2)
    copier.end()
    file.close()
    assert postgres.ask("SELECT user_name FROM tocsin.audit ORDER BY at") == [("bob",), ("alice",)]
    postgres.ask("SELECT tocsin.drop_old_months('300 days')")
    assert postgres.ask("SELECT node, action, user_name, login_method, address, outcome FROM tocsin.audit") == [
        ("audited", "incident.ack", "alice", "sso", "192.0.2.1", "ok")]
    assert postgres.ask("SET ROLE grafana; SELECT count(*) FROM tocsin.timeline WHERE what = 'audit'") == [("0",)]
    with pytest.raises(Refused, match="permission denied"):
        postgres.ask("SET ROLE grafana; SELECT * FROM tocsin.audit")
