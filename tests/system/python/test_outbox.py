"""Tests of the Python outbox, on SQLite and PostgreSQL. contract_relay.py has those that C++ shares."""

import asyncio
import os
import signal
import sqlite3
import sys
from collections.abc import AsyncIterator
from contextlib import ExitStack, asynccontextmanager, closing, nullcontext
from datetime import UTC, datetime
from functools import cache, partial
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


def test_a_rejected_row_is_named_and_can_be_redriven(
    log: eventlog.Log, database: Database, caplog: pytest.LogCaptureFixture
) -> None:
    log.topic("stock", configs={"cleanup.policy": "compact"})
    with log.outbox(database, name="relay") as outbox:
        database.sql("INSERT INTO eventlog_outbox(topic, value) VALUES ('stock', 'lamp')")
        outbox.catch_up(LONG)
    assert "row 1 of relay, for topic stock" in caplog.text
    log.delete_topic("stock")
    assert outbox.redrive() == 1
    assert texts(log, "stock") == ["lamp"]


def test_extend_adds_all_records_or_none(database: Database) -> None:
    with eventlog.memory() as log, log.outbox(database) as outbox:
        with database.transaction() as connection:
            with raises("RECORD_TOO_LARGE"):
                outbox.extend(connection, "orders", ["lost", "x" * 2**20])
            with pytest.raises(TypeError, match="list of values"):
                outbox.extend(connection, "orders", "ab")
            outbox.extend(connection, "orders", [])
            own = [("shop", b'\0"\\'), ("", "")]
            items: list[Any] = [b"\xff", ("k", eventlog.DELETE), (None, "", own)]
            outbox.extend(connection, "orders", items, headers={"shop": "main", "day": "1"})
            outbox.extend(connection, "many", (str(number) for number in range(2001)))
        outbox.catch_up(LONG)
        plain, deletion, last = log.read("orders")
        assert (plain.value, plain.has_key, plain.headers["shop"]) == (b"\xff", False, b"main")
        assert (deletion.key, deletion.is_delete, last.is_delete) == ("k", True, False)
        assert last.headers == {"day": b"1", "shop": b'\0"\\', "": b"", "id": last.headers["id"]}
        assert texts(log, "many") == [str(number) for number in range(2001)]
        with database.transaction() as connection:
            outbox.extend(connection, "many", ["x"] * 1100)
        outbox.catch_up(LONG)
    assert database.sql("SELECT count(*) FROM eventlog_outbox") == [(1101 if database.is_sqlite else 0,)]


@pytest.mark.parametrize("kind", ["asyncpg", "psycopg", "postgresql+asyncpg", "postgresql+psycopg", "sqlite+aiosqlite"])
def test_asynchronous_drivers(request: pytest.FixtureRequest, tmp_path: Path, kind: str) -> None:
    driver = pytest.importorskip(kind.rpartition("+")[2])
    database = new_sqlite(tmp_path / "db") if "sqlite" in kind else new_postgres(request.getfixturevalue("postgres"))

    @asynccontextmanager
    async def transaction(source: Any) -> AsyncIterator[Any]:
        if "+" in kind:
            async with source.begin() as session:
                yield session
            await source.kw["bind"].dispose()
            return
        connection = await source()
        async with connection.transaction():
            yield connection
        await connection.close()

    async def main(log: eventlog.Log) -> None:
        source: Any = partial(driver.AsyncConnection.connect if kind == "psycopg" else driver.connect, database.url)
        if "+" in kind:
            sqlalchemy = pytest.importorskip("sqlalchemy.ext.asyncio")
            url = f"{kind}:{database.sqlalchemy_url.partition(':')[2]}"
            source = sqlalchemy.async_sessionmaker(sqlalchemy.create_async_engine(url))
        queue = log.queue("mails", timeout=0)

        @queue.task
        def send(name: str) -> str:
            return name.upper()

        outbox = log.outbox(source)
        async with transaction(source) as open:
            await outbox.aappend(open, "orders", "a", key="k", headers={"h": "1"})
            await outbox.aextend(open, "orders", ["b", (None, "c", {"h": "2"})])
            job = await outbox.aput(open, send.options(), "ann")
            assert [record.topic for record in await outbox.apending(open)] == ["orders"] * 3 + ["mails"]
            with pytest.raises(TypeError, match="aappend"):
                outbox.append(open, "orders", "d")
        await outbox.acatch_up(LONG)
        assert [(record.text, record.headers.get("h")) for record in log.read("orders")] == [
            ("a", b"1"), ("b", None), ("c", b"2")
        ]  # fmt: skip
        queue.run()
        assert await job.wait() == "ANN"

    with eventlog.memory() as log:
        asyncio.run(main(log))


def test_the_first_job_with_options_leaves_the_event_loop_running(
    processes: Processes, directory: Path, tmp_path: Path
) -> None:
    pytest.importorskip("aiosqlite")
    sqlalchemy = pytest.importorskip("sqlalchemy.ext.asyncio")
    owner, database = processes.start_owner(), new_sqlite(tmp_path / "shop.db")

    async def main(log: eventlog.Log) -> None:
        engine = sqlalchemy.create_async_engine(f"sqlite+aiosqlite:///{database.url}")
        outbox = log.outbox(engine, relay=False)
        for name in ("aput", "put"):
            task = log.queue(name).task(name="send")(lambda: None).options()
            async with engine.begin() as connection:
                owner.stop()  # creating the topic of the results now blocks
                put = outbox.aput(connection, task) if name == "aput" else connection.run_sync(outbox.put, task)
                putting = asyncio.ensure_future(put)
                await asyncio.sleep(0.01)
                assert not putting.done()
                owner.send_signal(signal.SIGCONT)
                await putting
        await engine.dispose()

    with eventlog.open(directory) as log:
        asyncio.run(main(log))
    assert database.sql("SELECT topic FROM eventlog_outbox") == [("aput",), ("put",)]


def test_an_outbox_opens_while_its_database_is_down(database: Database) -> None:
    is_down = True

    def connect() -> Any:
        missing = "/missing/shop.db" if database.is_sqlite else "postgresql:///shop?host=/missing"
        return Database(missing)() if is_down else database()

    with eventlog.memory() as log, log.outbox(connect) as outbox:
        eventually(lambda: outbox.error)
        is_down = False
        append(database, outbox, "a")
        assert texts(log) == ["a"]


def test_a_host_that_only_inserts_leaves_the_table_to_another_log(directory: Path, database: Database) -> None:
    with eventlog.open(directory.with_name("host")) as local, local.outbox(database, relay=False) as host:
        with database.transaction() as connection:
            host.append(connection, "orders", "a")
        assert host.backlog().rows == 1 and local.health() == {}
        with eventlog.open(directory) as log:
            append(database, log.outbox(database), "b")
            assert (texts(log), texts(local), host.error) == (["a", "b"], [], None)
            with raises("WRONG_LOG") if database.is_sqlite else nullcontext():
                host.catch_up(LONG)


def test_a_log_in_memory_neither_takes_nor_adds_rows_of_a_durable_log(directory: Path, database: Database) -> None:
    with eventlog.open(directory) as log:
        log.outbox(database).catch_up(LONG)
    database.sql("INSERT INTO eventlog_outbox(topic, value) VALUES ('orders', 'real')")
    with eventlog.memory() as log, log.outbox(database) as outbox, closing(database()) as connection:
        with raises("WRONG_LOG", "adopt"):
            outbox.catch_up(LONG)
        with raises("WRONG_LOG"):
            outbox.append(connection, "orders", "of a test")
        with log.outbox(database, relay=False) as only_appending:
            only_appending.append(connection, "orders", "of a test")
            assert ([each.text for each in only_appending.pending(connection)], log.topics()) == (["of a test"], [])
    with eventlog.open(directory) as log:
        log.outbox(database).catch_up(LONG)
        assert texts(log) == ["real"]


@pytest.mark.parametrize("closes", [True, False])
def test_each_log_in_memory_gets_only_its_own_rows(database: Database, closes: bool) -> None:
    with ExitStack() as logs:
        for name in "abc":
            log = logs.enter_context(eventlog.memory())
            outbox = log.outbox(database)
            append(database, outbox, name, name)
            assert texts(log) == [name, name]
            if closes:
                with database.transaction() as connection:
                    outbox.append(connection, "orders", "perhaps never relayed")
                log.close()


def test_pending_lists_only_the_open_transaction(database: Database) -> None:
    with eventlog.memory() as log, closing(database()) as connection:
        outbox = log.outbox(database, relay=False)
        assert outbox.pending(connection) == []
        database.sql("INSERT INTO eventlog_outbox(topic, value) VALUES ('orders', 'committed')")
        outbox.append(connection, "orders", "a", key="k", headers={"h": "1"})
        if not database.is_sqlite:
            database.sql("INSERT INTO eventlog_outbox(topic, value) VALUES ('orders', 'committed later')")
        for value, end in ("b", "RELEASE"), ("undone", "ROLLBACK TO"):
            connection.execute("SAVEPOINT step")
            outbox.append(connection, "orders", value)
            connection.execute(f"{end} step")
        first, second = outbox.pending(connection)
        assert (first.topic, first.key, first.text, first.headers["h"], second.text) == ("orders", "k", "a", b"1", "b")
        connection.rollback()
        assert outbox.pending(connection) == []


def test_an_outbox_opens_inside_the_transaction_of_a_rollback_fixture(tmp_path: Path) -> None:
    database = new_sqlite(tmp_path / "shop.db")
    for connect in database, cache(partial(sqlite3.connect, ":memory:")):
        with closing(connect()) as connection:
            connection.execute("BEGIN IMMEDIATE")
            with eventlog.memory() as log, log.outbox(connect) as outbox:
                outbox.append(connection, "orders", "a")
                assert [record.text for record in outbox.pending(connection)] == ["a"]


def test_an_sqlite_database_in_memory_is_relayed_by_catch_up() -> None:
    with closing(sqlite3.connect(":memory:")) as connection:
        for value in "ab":
            with eventlog.memory() as log, log.outbox(lambda: connection) as outbox:
                with connection:
                    outbox.append(connection, "orders", value)
                outbox.catch_up(LONG)
                assert texts(log) == [value] and outbox.backlog().rows == 0


@pytest.mark.parametrize("encoding", ["UTF-16le", "UTF-16be"])
def test_text_from_a_utf16_database_is_stored_as_utf8(tmp_path: Path, encoding: str) -> None:
    database = Database(str(tmp_path / "shop.db"))
    with database.transaction() as connection:
        connection.executescript(f"PRAGMA encoding = '{encoding}'; PRAGMA journal_mode = WAL")
    with eventlog.memory() as log, log.outbox(database) as outbox:
        database.sql(
            """INSERT INTO eventlog_outbox(topic, key, value, headers) VALUES ('orders', 'ä', 5, '{"ö": "€"}')"""
        )
        append(database, outbox, "ü")
        first, second = log.read("orders")
    assert (first.key, first.text, first.headers["ö"].decode(), second.text) == ("ä", "5", "€", "ü")


def test_a_table_may_have_another_name_and_schema(postgres: str) -> None:
    database = new_postgres(postgres)
    database.sql("CREATE SCHEMA sales")
    for table in ("sales.box", "order"):
        with eventlog.memory() as log:
            append(database, log.outbox(database, table=table), table)
            assert texts(log) == [table]
    assert database.sql("SELECT name FROM sales.eventlog_owners") == [("box",)]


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
