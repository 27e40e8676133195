# mypy: allow-untyped-defs, allow-untyped-calls, allow-incomplete-defs
"""What is particular to Python's views: drivers, tests of applications, and subscriptions. See contract_view.py."""

import asyncio
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

import eventlog
from databases import Database, new_postgres, new_sqlite, pgbouncer
from processes import LONG, eventually, raises


@eventlog.event
@dataclass(frozen=True)
class Moved:
    cents: int


@eventlog.event
@dataclass(frozen=True)
class Charged:
    cents: int


@pytest.fixture
def store(directory: Path) -> Iterator[eventlog.EventStore]:
    with eventlog.open(directory) as log:
        yield log.event_store("bank")


def insert(db, event):
    db.execute(f"INSERT INTO moves VALUES ({event.data.cents})")


def empty(db):
    db.execute("DELETE FROM moves")


def rows(database: Database, table: str = "moves") -> list[int]:
    return [cents for (cents,) in database.sql(f"SELECT * FROM {table} ORDER BY 1")]


@pytest.mark.parametrize("is_async", [False, True])
def test_a_session_forgets_the_objects_of_rejected_events(store, database: Database, is_async: bool) -> None:
    pytest.importorskip("sqlalchemy")
    from sqlalchemy import create_engine, delete
    from sqlalchemy.exc import IntegrityError
    from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine
    from sqlalchemy.orm import DeclarativeBase, Mapped, mapped_column, sessionmaker

    class Base(DeclarativeBase):
        pass

    class Move(Base):
        __tablename__ = "moves"
        cents: Mapped[int] = mapped_column(primary_key=True)

    def apply(session, event):
        session.add(Move(cents=event.data.cents))
        if event.data.cents % 2 == 1:
            raise eventlog.Reject("odd")
        try:
            session.flush()
        except IntegrityError:
            raise eventlog.Reject("repeated") from None
        session.expunge_all()

    async def aapply(session, event):
        await session.run_sync(apply, event)

    database.sql("CREATE TABLE moves(cents int PRIMARY KEY)")
    store.append(*map(Moved, [0, 1, 2, 3, 2, 4, 5]))
    sessions: Any = sessionmaker(create_engine(database.sqlalchemy_url))
    if is_async:
        pytest.importorskip("aiosqlite" if database.is_sqlite else "asyncpg")
        url = database.sqlalchemy_url.replace("sqlite:", "sqlite+aiosqlite:").replace("+psycopg", "+asyncpg")
        sessions = async_sessionmaker(create_async_engine(url))
    options = {"apply": aapply if is_async else apply, "reset": lambda session: session.execute(delete(Move))}
    with store.projection("moves", Moved, database=sessions, **options) as view:
        for _ in range(2):
            view.catch_up(LONG)
            assert rows(database) == [0, 2, 4]
            store.rebuild_view("moves")
    store.drop_view("moves", database=sessions)
    assert database.sql("SELECT * FROM eventlog_checkpoints") == []


@pytest.mark.parametrize("driver", ["asyncpg", "psycopg"])
def test_an_async_service_reads_its_own_writes(store, postgres: str, driver: str) -> None:
    module, database = pytest.importorskip(driver), new_postgres(postgres)
    connect = module.connect if driver == "asyncpg" else module.AsyncConnection.connect

    async def apply_page(db, events):
        await db.execute("INSERT INTO moves VALUES " + ", ".join(f"({event.data.cents})" for event in events))

    async def erase(db, erasure):
        await db.execute("DELETE FROM moves WHERE cents = 1")

    async def main() -> None:
        options = {"database": lambda: connect(database.url), "apply_page": apply_page, "erase": erase}
        with store.projection("moves", Moved, **options) as view:
            await store.await_for("moves", store.append(Moved(3)).position, LONG)
            assert rows(database) == [2, 3]
            waiting = asyncio.create_task(store.await_for("moves", store.head + 1))
            await asyncio.sleep(0)
            store.append(Moved(4))
            await waiting
            await view.acatch_up(LONG)
            assert rows(database) == [2, 3, 4]

    database.sql("CREATE TABLE moves(cents int)")
    store.append(Moved(1), stream="erased")
    store.append(Moved(2))
    store.erase(stream="erased")
    asyncio.run(main())


def test_an_erasure_needs_a_handler(store, database: Database) -> None:
    store.erase(stream="other")
    with store.projection("moves", database=database, apply_page=lambda db, events: None) as view:
        eventually(lambda: "pass erase=" in str(view.error))


@pytest.mark.parametrize("kind", ["persist", "pysqlite", "no autocommit", "aiosqlite", "subscription"])
def test_every_driver_removes_erased_rows_from_the_files(store, tmp_path: Path, kind: str) -> None:
    database = Database(str(tmp_path / "view.db")) if kind == "persist" else new_sqlite(tmp_path / "view.db")
    database.sql("CREATE TABLE moves(cents int)")
    add, delete = "INSERT INTO moves VALUES ('a secret')", "DELETE FROM moves"

    def connect():
        connection = database()
        connection.execute("PRAGMA secure_delete = OFF")
        if kind == "persist":
            connection.execute("PRAGMA journal_mode = PERSIST")
        return connection

    source: Any = connect
    if kind not in ("persist", "subscription"):
        sqlalchemy = pytest.importorskip("sqlalchemy")
        add, delete = sqlalchemy.text(add), sqlalchemy.text(delete)
        arguments = {"autocommit": False} if kind == "no autocommit" else {}
        source = sqlalchemy.create_engine(database.sqlalchemy_url, connect_args=arguments)
    if kind == "aiosqlite":
        pytest.importorskip("aiosqlite")
        from sqlalchemy.ext.asyncio import create_async_engine

        source = create_async_engine(f"sqlite+aiosqlite:///{database.url}")

    def catch_up() -> None:
        if kind == "subscription":
            with store.subscribe("moves", checkpoint=db, on_erase=lambda _: db.execute(delete), timeout=0) as events:
                for _ in events:
                    db.execute(add)
            return
        handlers = {"apply": lambda tx, _: tx.execute(add), "erase": lambda tx, _: tx.execute(delete)}
        with store.projection("moves", database=source, **handlers) as view:
            view.catch_up(LONG)
            assert view.error is None

    with closing(connect()) as db:
        db.execute("SELECT * FROM moves").fetchall()  # keeps the WAL
        store.append(Moved(1), stream="ann")
        catch_up()
        assert database.has_bytes(b"a secret")
        store.erase(stream="ann")
        catch_up()
        assert not database.has_bytes(b"a secret")
        assert db.execute("PRAGMA busy_timeout").fetchall() == [(60_000,)]


def test_a_failing_reset_keeps_the_old_view(store, database: Database) -> None:
    def reset(db):
        empty(db)
        raise OSError("not now")

    database.sql("CREATE TABLE moves(cents int)")
    store.append(Moved(1))
    with store.projection("moves", database=database, apply=insert) as view:
        view.catch_up(LONG)
    with pytest.raises(ValueError, match="needs a reset"):
        store.projection("moves", database=database, apply=insert, version=2)
    with store.projection("moves", database=database, apply=insert, reset=reset, version=2) as view:
        eventually(lambda: str(view.error) == "not now")
        with pytest.raises(TimeoutError, match="not now"):
            view.catch_up(0)
    assert rows(database) == [1]


def test_views_of_two_logs_use_their_own_schemas_without_rights_on_public(postgres: str, tmp_path: Path) -> None:
    database = new_postgres(postgres)
    database.sql("REVOKE ALL ON SCHEMA public FROM PUBLIC")
    for number in (1, 2):
        role = f"viewer{number}"
        database.sql(f"CREATE ROLE {role} LOGIN; CREATE SCHEMA AUTHORIZATION {role}")
        own = Database(database.url.replace("user=shop", f"user={role}"))
        own.sql("CREATE TABLE moves(cents int)")
        with eventlog.open(tmp_path / role) as log:
            log.event_store("bank").append(Moved(number))
            log.event_store("bank").projection("moves", database=own, apply=insert).catch_up(LONG)
    assert [rows(database, f"viewer{number}.moves") for number in (1, 2)] == [[1], [2]]


def test_a_view_is_rebuilt_through_a_pooler(store, postgres: str) -> None:
    database = new_postgres(postgres)
    database.sql("CREATE TABLE moves(cents int)")
    with pgbouncer(database) as pooled, store.projection("moves", database=pooled, apply=insert, reset=empty) as view:
        for cents in range(8):
            store.append(Moved(cents))
            view.catch_up(LONG)
            assert rows(database) == list(range(cents + 1))
            store.rebuild_view("moves")


def test_a_view_can_be_in_the_memory_of_a_test() -> None:
    with eventlog.memory() as log, closing(sqlite3.connect(":memory:")) as db:
        db.execute("CREATE TABLE moves(cents int)")
        store = log.event_store("bank")
        view = store.projection("moves", database=lambda: db, apply=insert, reset=empty)
        store.wait_for("moves", store.append(Moved(1)).position, LONG)
        assert db.execute("SELECT * FROM moves").fetchall() == [(1,)]
        store.rebuild_view("moves")
        store.append(Moved(2))
        view.catch_up(LONG)
        assert db.execute("SELECT * FROM moves").fetchall() == [(1,), (2,)]


def test_a_database_outlives_logs_in_memory_which_never_take_a_real_view(store, database: Database) -> None:
    def run(each: eventlog.EventStore, cents: int) -> eventlog.Projection:
        each.append(Moved(cents))
        view = each.projection("moves", database=database, apply=insert, reset=empty)
        view.catch_up(LONG)
        assert rows(database) == [cents]
        return view

    database.sql("CREATE TABLE moves(cents int)")
    with eventlog.memory() as first, eventlog.memory() as second, eventlog.memory() as third:
        unclosed = run(first.event_store("bank"), 1)
        run(second.event_store("bank"), 2).close()
        with raises("WRONG_LOG"):
            unclosed.catch_up(LONG)
        run(store, 3)
        with raises("WRONG_LOG"):
            run(third.event_store("bank"), 4)
    assert rows(database) == [3]


def test_a_subscription_checks_its_store_and_query(store, database: Database, tmp_path: Path) -> None:
    def follow(each: eventlog.EventStore, *types: type) -> list[int]:
        with closing(database()) as db, each.subscribe("moves", *types, checkpoint=db, timeout=0) as events:
            for event in events:
                insert(db, event)
        return rows(database)

    database.sql("CREATE TABLE moves(cents int)")
    store.append(Moved(1))
    assert follow(store, Moved) == follow(store, Moved, Charged) == [1]
    store.append(Moved(2))
    store.append(Charged(3))
    with raises("CONFIG_MISMATCH", "left to another release"):
        follow(store, Moved)
    assert follow(store, Moved, Charged) == [1, 2, 3]
    with raises("CONFIG_MISMATCH", "query has changed"):
        follow(store, Moved)
    with eventlog.open(tmp_path / "second") as second, raises("WRONG_LOG", "rebuild"):
        second.event_store("bank").append(*map(Moved, range(9)))
        follow(second.event_store("bank"), Moved, Charged)
    for table in ("moves", "eventlog_checkpoints"):
        database.sql(f"DELETE FROM {table}")
    assert follow(store, Moved) == [1, 2]
    database.sql("DROP TABLE eventlog_checkpoints")
    with raises("DURABLE_DATA_MISSING"):
        follow(store, Moved)
