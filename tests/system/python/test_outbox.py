"""Tests of the outbox and the inbox, on SQLite and PostgreSQL."""

import asyncio
import os
import shutil
import sqlite3
import sys
from contextlib import closing, suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

import eventlog
from databases import Database, new_postgres, new_sqlite
from processes import LONG, Processes, eventually, raises


def texts(log: eventlog.Log, topic: str = "orders") -> list[str]:
    return [record.text for record in log.read(topic + "*")]


def append(database: Database, outbox: eventlog.Outbox, *values: str) -> None:
    with database.transaction() as connection:
        for value in values:
            outbox.append(connection, "orders", value)
    outbox.catch_up(LONG)


def test_only_committed_events_reach_the_log(log: eventlog.Log, database: Database) -> None:
    with log.outbox(database) as outbox, closing(database()) as connection:
        outbox.append(connection, "orders", "rolled back")
        connection.rollback()
        time = datetime(2030, 1, 1, 0, 0, 0, 123000, tzinfo=UTC)
        outbox.append(connection.cursor(), "orders", b"\0\xff", key=b"\xfe", headers={"a%:b": b"\0"}, timestamp=time)
        outbox.append(connection, "orders", eventlog.DELETE, key="gone", headers=[("id", "own")])
        outbox.catch_up(LONG)
        assert log.topics() == []
        connection.commit()
        database.sql("""INSERT INTO eventlog_outbox(topic, headers) VALUES ('orders', '{"n": 5, "none": null}')""")
        outbox.catch_up(LONG)
    first, deletion, plain = log.read("orders")
    assert (first.value, first.key, first.timestamp, first.headers["a%:b"]) == (b"\0\xff", "\udcfe", time, b"\0")
    assert deletion.is_delete and deletion.headers == {"id": b"own"}
    assert not plain.has_key and plain.headers == {"n": b"5", "none": b"", "id": plain.headers["id"]}
    assert first.headers["id"] != plain.headers["id"]


def test_invalid_arguments_leave_the_transaction_usable(database: Database) -> None:
    with eventlog.memory() as log, log.outbox(database) as outbox:
        with database.transaction() as connection:
            with pytest.raises(ValueError, match="topic name"):
                outbox.append(connection, "__offsets", "")
            with raises("RECORD_TOO_LARGE"):
                outbox.append(connection, "orders", "x" * 2**20)
            with pytest.raises(TypeError, match="None"):
                outbox.append(connection, "orders", None)  # type: ignore[arg-type]
            with pytest.raises(TypeError, match="connection"):
                outbox.append(object(), "orders", "")
            with pytest.raises(TypeError, match="function that returns"):
                log.outbox(connection)
            outbox.append(connection, "orders", "x" * (2**20 - 100))
        outbox.catch_up(LONG)
        assert log.topics() == ["orders"]
    with raises("CLOSED"), database.transaction() as connection:
        outbox.append(connection, "orders", "")


def test_sqlite_must_be_in_wal_mode(tmp_path: Path) -> None:
    with eventlog.memory() as log, pytest.raises(ValueError, match="journal_mode=WAL"):
        log.outbox(lambda: sqlite3.connect(tmp_path / "shop.db"))


def test_a_read_only_log_has_no_outbox_or_inbox(directory: Path, tmp_path: Path) -> None:
    database = new_sqlite(tmp_path / "shop.db")
    with eventlog.open(directory), eventlog.open(directory, mode="read") as log:
        with raises("READ_ONLY"):
            log.outbox(database)
        with raises("READ_ONLY"):
            log.inbox("billing", "orders", database=database, apply=print)


@pytest.mark.parametrize("driver", ["pysqlite", "psycopg", "psycopg2"])
def test_sqlalchemy_sessions_and_connections(request: pytest.FixtureRequest, tmp_path: Path, driver: str) -> None:
    sqlalchemy, orm = pytest.importorskip("sqlalchemy"), pytest.importorskip("sqlalchemy.orm")
    if driver == "pysqlite":
        database = new_sqlite(tmp_path / "shop.db")
    else:
        pytest.importorskip(driver)
        database = new_postgres(request.getfixturevalue("postgres"))
    database.sql("CREATE TABLE invoices(item text)")
    engine = sqlalchemy.create_engine(database.sqlalchemy_url.replace("psycopg", driver))

    def bill(session: Any, order: eventlog.Record) -> None:
        session.execute(sqlalchemy.text("INSERT INTO invoices VALUES (:item)"), {"item": order.text})

    with eventlog.memory() as log:
        outbox, inbox = log.outbox(engine), log.inbox("billing", "orders", database=engine, apply=bill)
        with orm.Session(engine) as session:
            outbox.append(session, "orders", "rolled back")
        with orm.Session(engine) as session, session.begin():
            outbox.append(session, "orders", "lamp", key="ann", headers={"a": "b"})
        with engine.begin() as connection:
            outbox.append(connection, "orders", "desk")
        outbox.catch_up(LONG)
        inbox.catch_up(LONG)
    engine.dispose()
    assert database.sql("SELECT * FROM invoices") == [("lamp",), ("desk",)]


def test_a_standby_appends_cleans_up_and_takes_over(directory: Path, database: Database) -> None:
    with eventlog.open(directory) as first, eventlog.open(directory) as second:
        active = first.outbox(database)
        append(database, active, "1")
        standby = second.outbox(database)
        for value in "234":
            append(database, standby, value)
        assert database.sql("SELECT count(*) FROM eventlog_outbox") == [(2 if database.is_sqlite else 0,)]
        assert standby.error is None and standby.backlog() == (0, 0)
        first.close()
        append(database, standby, "5")
        assert texts(second) == list("12345")


def test_the_backlog_has_a_size_and_an_age(database: Database) -> None:
    now = datetime(2030, 1, 1, 0, 1, tzinfo=UTC)
    with eventlog.memory(now=now) as log:
        log.topic("other")
        blocker = log.consumer("relay", "other", share=False)
        outbox = log.outbox(database, name="relay")
        with database.transaction() as connection:
            outbox.append(connection, "orders", "", timestamp=now.replace(minute=0))
            outbox.append(connection, "orders", "")
        assert outbox.backlog() == eventlog.Backlog(rows=2, age=60)
        with pytest.raises(TimeoutError):
            outbox.catch_up(0)
        blocker.close()
        outbox.catch_up(LONG)


def test_a_rejected_row_is_named_and_stops_no_other(
    log: eventlog.Log, database: Database, caplog: pytest.LogCaptureFixture
) -> None:
    log.topic("stock", configs={"cleanup.policy": "compact"})
    with log.outbox(database, name="relay") as outbox:
        text = "hex(zeroblob({} / 2))" if database.is_sqlite else "repeat('0', {})"
        for topic, size in [("orders", 2), ("orders", 1_100_000), ("stock", 4), ("orders", 17_000_000), ("orders", 6)]:
            database.sql(f"INSERT INTO eventlog_outbox(topic, value) VALUES ('{topic}', {text.format(size)})")
        outbox.catch_up(LONG)
        assert texts(log) == ["00", "000000"]
        sizes = {b"2": 0, b"3": 0, b"4": 0}
        for letter in log.read("relay.dead-letters"):
            sizes[letter.headers["__dlq.errors.offset"]] += len(letter.value)
        assert sizes == {b"2": 1_100_000, b"3": 4, b"4": 17_000_000}
        assert "row 3 of relay, for topic stock" in caplog.text
        log.delete_topic("stock")
        assert outbox.redrive() == 1
        assert texts(log, "stock") == ["0000"]


def test_a_dump_that_is_restored_under_a_running_relay_is_detected(log: eventlog.Log, postgres: str) -> None:
    database = new_postgres(postgres)
    with log.outbox(database) as outbox:
        for value in "123":
            append(database, outbox, value)
        with database.transaction() as connection:
            connection.cursor().execute("SELECT setval('eventlog_outbox_batches', 0)")
            outbox.append(connection, "orders", "1")
        eventually(lambda: "the database was restored from a backup" in str(outbox.error))
    assert texts(log, "orders") == ["1", "2", "3"]


def test_a_restored_log_is_detected_and_reuses_no_id(
    directory: Path, tmp_path: Path, database: Database, caplog: pytest.LogCaptureFixture
) -> None:
    with eventlog.open(directory) as log, log.outbox(database, name="relay") as outbox:
        append(database, outbox, "1")
        log.backup(tmp_path / "backup")
        for value in "234":
            append(database, outbox, value)
        ids = {record.headers["id"] for record in log.read("orders")}
    shutil.rmtree(directory)
    eventlog.restore(tmp_path / "backup", directory)
    with eventlog.open(directory) as log, log.outbox(database, name="relay") as outbox:
        eventually(lambda: "restored from a backup" in str(outbox.error))
    with eventlog.memory() as log, log.outbox(database) as outbox:
        append(database, outbox, "5")
        assert [record.headers["id"] in ids for record in log.read("orders")][-1] is False
    assert "this log has no position" in caplog.text


def test_jobs_are_part_of_the_transaction(log: eventlog.Log, database: Database) -> None:
    queue, seen = log.queue("mails", timeout=0), []

    @queue.task
    def send(name: str) -> str:
        seen.append((name, eventlog.current_job().id))
        return name.upper()

    log.topic("other")
    blocker = log.consumer("relay", "other", share=False)
    with log.outbox(database, name="relay") as outbox, closing(database()) as connection:
        lost = outbox.put(connection, send.options(), "lost")
        connection.rollback()
        assert outbox.put(connection, send, "ann") is None
        bob, later = (
            outbox.put(connection, send.options(), "bob"),
            outbox.put(connection, send.options(delay=99), "cho"),
        )
        with pytest.raises(ValueError, match="unique"):
            outbox.put(connection, send.options(unique="a"), "dee")
        connection.commit()
        assert (bob.state, bob.tries, bob.args, queue.job(later.id).state) == ("waiting", 0, ["bob"], "delayed")
        with raises("UNKNOWN_JOB"):
            queue.job(lost.id)
        with pytest.raises(TimeoutError):
            bob.result(timeout=0)
        blocker.close()
        assert later.cancel()
        assert queue.jobs()[1:] == [bob] and queue.jobs(after=bob) == []
        queue.run()
        assert (bob.result(), asyncio.run(queue.job(bob.id).wait()), later.state) == ("BOB", "BOB", "cancelled")
    assert [name for name, _ in seen] == ["ann", "bob"] and seen[1][1] == bob.id


def test_an_inbox_retries_errors_and_redrives_rejected_records(log: eventlog.Log, database: Database) -> None:
    database.sql("CREATE TABLE invoices(item text)")
    rejected, failures = {"b"}, ["c", "c"]

    def bill(connection: Any, order: eventlog.Record) -> None:
        connection.execute(f"INSERT INTO invoices VALUES ('{order.topic} {order.offset} {order.text}')")
        if order.text in rejected:
            raise eventlog.Reject("no such item")
        if order.text in failures:
            raise OSError(failures.pop())

    with log.inbox("billing", "orders", database=database, apply=bill) as inbox:
        log.topic("orders").extend(list("abcd"))
        inbox.catch_up(LONG)
        assert log.lag("billing") == 0 and texts(log, "billing.dead-letters") == ["b"]
    rejected.clear()
    with log.inbox("billing", "orders", database=database, apply=bill) as inbox:
        assert inbox.redrive() == 1
        inbox.catch_up(LONG)
    assert [row[0] for row in database.sql("SELECT * FROM invoices")] == [
        f"orders {'abcd'.index(item)} {item}" for item in "acdb"
    ]
    assert texts(log) == list("abcd")


def test_an_inbox_reports_a_log_that_has_lost_applied_records(
    directory: Path, tmp_path: Path, database: Database
) -> None:
    with (
        eventlog.open(directory) as log,
        log.inbox("billing", "orders", database=database, apply=lambda *_: 0) as inbox,
    ):
        log.topic("orders").append("a")
        log.backup(tmp_path / "backup")
        log.topic("orders").append("b")
        inbox.catch_up(LONG)
    shutil.rmtree(directory)
    eventlog.restore(tmp_path / "backup", directory)
    with eventlog.open(directory) as log:
        log.topic("orders").extend(["c", "d"])
        inbox = log.inbox("billing", "orders", database=database, apply=lambda *_: 0)
        eventually(lambda: isinstance(inbox.error, eventlog.Error) and inbox.error.reason == "LOG_TRUNCATED")


@pytest.mark.skipif(not os.path.exists("/proc/self/fd"), reason="needs fork and /proc")
def test_a_forked_child_inherits_no_connection_and_takes_over(processes: Processes, tmp_path: Path) -> None:
    database = new_sqlite(tmp_path / "shop.db")
    parent = processes.start(f"""
        import glob, sqlite3, warnings
        warnings.simplefilter("ignore")
        connect = lambda: sqlite3.connect({database.url!r})
        log = eventlog.open(directory)
        outbox = log.outbox(connect)
        def append(value):
            with (connection := connect()):
                outbox.append(connection, "orders", value)
            connection.close()
            outbox.catch_up()
        append("parent")
        if os.fork() == 0:
            print([name for name in map(os.path.realpath, glob.glob("/proc/self/fd/*")) if "shop.db" in name])
            append("child")
            os.kill(os.getppid(), signal.SIGKILL)
            append("orphan")
            print([record.text for record in log.read("orders")])
        else:
            os.wait()""")
    assert (parent.line(), parent.line()) == ("[]", "['parent', 'child', 'orphan']")


@pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
def test_the_module_loads_no_database_library(processes: Processes) -> None:
    _, maps = processes.start("print(open('/proc/self/maps').read())").finish()
    assert "_core." in maps and "sqlite" not in maps and "libpq" not in maps


@pytest.mark.parametrize("kind", ["connection", "engine", "autocommit"])
@pytest.mark.parametrize("call", ["commit", "rollback"])
def test_apply_cannot_end_the_transaction_of_an_inbox(database: Database, kind: str, call: str) -> None:
    sqlalchemy = pytest.importorskip("sqlalchemy")
    database.sql("CREATE TABLE invoices(item text)")
    options = {"isolation_level": "AUTOCOMMIT"} if kind == "autocommit" else {}
    engine, failures = sqlalchemy.create_engine(database.sqlalchemy_url, **options), ["c"]

    def bill(transaction: Any, order: eventlog.Record) -> None:
        insert = f"INSERT INTO invoices VALUES ('{order.text}')"
        transaction.execute(insert if kind == "connection" else sqlalchemy.text(insert))
        if order.text == "b" and failures:
            with suppress(Exception):
                getattr(transaction, call)()
        if order.text in failures:
            raise OSError(failures.pop())
        if call == "rollback" and order.text == "b":
            failures.clear()

    with eventlog.memory() as log:
        log.topic("orders").extend(list("abcd"))
        log.inbox("billing", "orders", database=database if kind == "connection" else engine, apply=bill).catch_up(LONG)
        assert engine.pool.checkedin() == 0  # a forked child would inherit that connection
    assert database.sql("SELECT * FROM invoices") == [(item,) for item in "abcd"]


def test_an_inbox_that_fails_on_its_first_record_has_a_lag(tmp_path: Path) -> None:
    with eventlog.memory() as log:
        log.topic("orders").extend(list("abc"))
        inbox = log.inbox("billing", "orders", database=new_sqlite(tmp_path / "shop.db"), apply=lambda *_: 1 / 0)
        eventually(lambda: isinstance(inbox.error, ZeroDivisionError))
        assert log.lag("billing") == 3
