"""The tests that an application would have. test_applications.py runs them repeatedly on the database in SHOP_URL."""

import os
import sqlite3
from collections.abc import AsyncIterator, Iterator
from contextlib import closing
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

import pytest
from sqlalchemy import Engine, StaticPool, create_engine, text
from sqlalchemy.ext.asyncio import AsyncEngine, AsyncSession, create_async_engine
from sqlalchemy.orm import Session

import eventlog
from eventlog.testing import arun_jobs, in_memory

URL = os.environ.get("SHOP_URL", "")
START = datetime(2030, 1, 1, tzinfo=UTC)
CREATE = text("CREATE TABLE IF NOT EXISTS invoices(item text)")
INSERT = text("INSERT INTO invoices VALUES (:item)")
SELECT = text("SELECT item FROM invoices")


@eventlog.event
@dataclass(frozen=True)
class Sold:
    item: str


@pytest.fixture
def log() -> Iterator[eventlog.Log]:
    with in_memory(now=START):
        log = eventlog.open("shop-log")
    with log:
        log.topic("orders")
        yield log


def with_empty_invoices(engine: Engine) -> Iterator[Engine]:
    with engine.begin() as connection:
        connection.execute(CREATE)
        connection.execute(text("DELETE FROM invoices"))
    yield engine
    engine.dispose()


@pytest.fixture
def engine() -> Iterator[Engine]:
    yield from with_empty_invoices(create_engine(URL))


@pytest.fixture
def anyio_backend() -> str:
    return "asyncio"


@pytest.fixture(params=["lasting", "in memory"])
async def async_engine(request: pytest.FixtureRequest, engine: Engine) -> AsyncIterator[AsyncEngine]:
    url = URL.replace("+psycopg", "+asyncpg").replace("sqlite:", "sqlite+aiosqlite:")
    created = create_async_engine(url if request.param == "lasting" else "sqlite+aiosqlite://")
    async with created.begin() as connection:
        await connection.execute(CREATE)
    yield created
    await created.dispose()


def bill(session: Session, order: eventlog.Record) -> None:
    session.execute(INSERT, {"item": order.text})


def order_and_bill(log: eventlog.Log, engine: Engine, item: str) -> list[str]:
    outbox, inbox = log.outbox(engine), log.inbox("billing", "orders", database=engine, apply=bill)
    with Session(engine) as session, session.begin():
        outbox.append(session, "orders", item)
    outbox.catch_up(60)
    inbox.catch_up(60)
    with engine.connect() as connection:
        return list(connection.scalars(SELECT))


def test_leaving_a_row_behind(log: eventlog.Log, engine: Engine) -> None:
    outbox = log.outbox(engine)
    outbox.catch_up(60)
    outbox.close()
    with engine.begin() as connection:
        connection.execute(text("INSERT INTO eventlog_outbox(topic, value) VALUES ('orders', 'left')"))


def test_committing_and_reading_the_topic(log: eventlog.Log, engine: Engine) -> None:
    outbox = log.outbox(engine)
    with Session(engine) as session, session.begin():
        outbox.append(session, "orders", "lamp")
    outbox.catch_up(60)
    assert [order.text for order in log.read("orders")] == ["lamp"]


@pytest.mark.anyio
async def test_async_tasks_share_the_engine(log: eventlog.Log, async_engine: AsyncEngine) -> None:
    outbox, mails = log.outbox(async_engine), log.queue("mails")

    @mails.task
    async def send_invoice(item: str) -> None:
        async with async_engine.begin() as connection:
            await connection.execute(INSERT, {"item": item})

    async def abill(session: AsyncSession, order: eventlog.Record) -> None:
        await session.execute(INSERT, {"item": order.text})

    inbox = log.inbox("billing", "orders", database=async_engine, apply=abill)
    async with AsyncSession(async_engine) as session, session.begin():
        await outbox.aappend(session, "orders", "lamp")
        await outbox.aput(session, send_invoice, "desk")
    await outbox.acatch_up(60)
    await inbox.acatch_up(60)
    await arun_jobs(mails)
    async with async_engine.connect() as connection:
        assert list(await connection.scalars(SELECT)) == ["lamp", "desk"]


def test_a_rollback_fixture(log: eventlog.Log, engine: Engine) -> None:
    outbox = log.outbox(engine)
    with engine.connect() as connection, connection.begin() as fixture:
        with Session(connection, join_transaction_mode="rollback_only") as session:
            outbox.append(session, "orders", "lamp", key="ann")
            session.commit()
            assert [(event.topic, event.key, event.text) for event in outbox.pending(session)] == [
                ("orders", "ann", "lamp")
            ]
        fixture.rollback()
    outbox.catch_up(60)
    assert not list(log.read("orders"))


@pytest.mark.parametrize("options", [{}, {"poolclass": StaticPool, "connect_args": {"check_same_thread": False}}])
def test_an_engine_in_memory(log: eventlog.Log, options: dict[str, Any]) -> None:
    for engine in with_empty_invoices(create_engine("sqlite://", **options)):
        assert order_and_bill(log, engine, "lamp") == ["lamp"]


def test_a_connection_in_memory(log: eventlog.Log) -> None:
    with closing(sqlite3.connect(":memory:")) as connection:
        outbox = log.outbox(lambda: connection)
        with connection:
            outbox.append(connection, "orders", "lamp")
        outbox.catch_up(60)
        assert [order.text for order in log.read("orders")] == ["lamp"]


@pytest.mark.parametrize("item", ["lamp", "desk"])
def test_an_inbox_with_a_new_log(log: eventlog.Log, engine: Engine, item: str) -> None:
    assert order_and_bill(log, engine, item) == [item]


def test_reading_its_own_write_under_the_test_clock(log: eventlog.Log, engine: Engine) -> None:
    store = log.event_store("shop")
    store.projection("sales", Sold, database=engine, apply=lambda db, e: db.execute(INSERT, {"item": e.data.item}))
    store.wait_for("sales", store.append(Sold("lamp")).position, timeout=60)
    with engine.connect() as connection:
        assert list(connection.scalars(SELECT)) == ["lamp"]
    assert log.topic("orders").append("") == 0 and next(iter(log.read("orders"))).timestamp == START
