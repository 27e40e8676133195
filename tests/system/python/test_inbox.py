"""Tests of the Python inbox with each driver. contract_inbox.py has those that it shares with C++."""

import asyncio
import inspect
import socket
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

import eventlog
from databases import Database, new_postgres, new_sqlite, pgbouncer
from eventlog._database import link, watchdog
from processes import LONG, eventually, raises
from proxy import Proxy

SYNC = ["sqlite3", "psycopg", "psycopg2", "raw cursor", "sqlite+pysqlite", "postgresql+psycopg", "postgresql+psycopg2"]
ASYNC = ["asyncpg", "async psycopg", "sqlite+aiosqlite", "postgresql+asyncpg", "postgresql+psycopg_async"]


class Client:
    """A driver, behind one interface for the handlers of the tests."""

    def __init__(self, kind: str, database: Database, **options: Any) -> None:
        self.kind = kind
        self.database = database
        self.argument: Any = database
        url = database.url
        if "+" in kind:
            module = pytest.importorskip("sqlalchemy.ext.asyncio" if kind in ASYNC else "sqlalchemy")
            pytest.importorskip(kind.partition("+")[2].removesuffix("_async").replace("pysqlite", "sqlite3"))
            create = module.create_async_engine if kind in ASYNC else module.create_engine
            self.argument = create(f"{kind}:{database.sqlalchemy_url.partition(':')[2]}", **options)
        elif kind in ("asyncpg", "psycopg2"):
            driver = pytest.importorskip(kind)
            self.argument = lambda: driver.connect(url)
        elif kind == "async psycopg":
            self.argument = lambda: pytest.importorskip("psycopg").AsyncConnection.connect(url)
        elif kind == "raw cursor":
            psycopg = pytest.importorskip("psycopg", "3.2")
            self.argument = lambda: psycopg.connect(
                url, cursor_factory=psycopg.RawCursor, row_factory=psycopg.rows.dict_row
            )

    async def execute(self, transaction: Any, sql: str) -> None:
        if "+" in self.kind:
            await resolve(transaction.execute(pytest.importorskip("sqlalchemy").text(sql)))
        else:
            await resolve((transaction.cursor() if self.kind == "psycopg2" else transaction).execute(sql))

    async def bill(self, transaction: Any, order: eventlog.Record) -> None:
        await self.execute(transaction, f"INSERT INTO invoices VALUES ('{order.text}')")

    def items(self) -> str:
        return "".join(item for (item,) in self.database.sql("SELECT * FROM invoices"))


async def resolve(result: Any) -> Any:
    return await result if inspect.isawaitable(result) else result


@pytest.fixture(scope="module")
def reused_postgres(postgres: str) -> Database:
    return new_postgres(postgres)


@pytest.fixture
def new_client(request: pytest.FixtureRequest, tmp_path: Path) -> Callable[..., Client]:
    def new(kind: str, **options: Any) -> Client:
        if kind.startswith("sqlite"):
            database = new_sqlite(tmp_path / "shop.db")
        else:
            database = request.getfixturevalue("reused_postgres")
            database.sql("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
        database.sql("CREATE TABLE invoices(item text)")
        return Client(kind, database, **options)

    return new


@pytest.fixture
def shop() -> Iterator[eventlog.Log]:
    with eventlog.memory() as log:
        log.topic("orders").extend(list("abcd"))
        yield log


def test_errors_are_retried_and_rejected_records_are_redriven(log: eventlog.Log, database: Database) -> None:
    database.sql("CREATE TABLE invoices(item text)")
    rejected, failures = {"b"}, ["c", "c"]

    def bill(connection: Any, order: eventlog.Record) -> None:
        connection.execute(f"INSERT INTO invoices VALUES ('{order.topic} {order.offset} {order.text}')")
        if order.text in rejected:
            raise eventlog.Reject("no such item")
        if order.text in failures:
            raise OSError(failures.pop())

    with log.inbox("billing", "orders", database=database, apply=bill) as inbox:
        with raises("UNKNOWN_TOPIC"):
            inbox.catch_up(LONG)
        log.topic("orders").extend(list("abcd"))
        inbox.catch_up(LONG)
        assert log.lag("billing") == 0 and [letter.text for letter in log.read("billing.dead-letters")] == ["b"]
    rejected.clear()
    with log.inbox("billing", "orders", database=database, apply=bill) as inbox:
        assert inbox.redrive() == 1
        inbox.catch_up(LONG)
    assert database.sql("SELECT * FROM invoices") == [(f"orders {'abcd'.index(item)} {item}",) for item in "acdb"]


@pytest.mark.parametrize("kind", SYNC + ASYNC)
def test_each_driver_applies_each_record_once(shop: eventlog.Log, new_client: Callable[..., Client], kind: str) -> None:
    client, failures = new_client(kind), ["c"]

    async def bill(transaction: Any, order: eventlog.Record) -> None:
        await client.bill(transaction, order)
        if order.text in failures:
            await client.execute(transaction, f"SELECT {failures.pop()} FROM nowhere")

    async def serve() -> None:
        with shop.inbox("billing", "orders", database=client.argument, apply=bill) as inbox:
            await inbox.acatch_up(LONG)

    asyncio.run(serve())
    assert client.items() == "abcd"


async def end_with(call: str, client: Client, transaction: Any) -> None:
    if call in ("COMMIT", "ROLLBACK"):
        await client.execute(transaction, call)
    elif call == "with":
        with transaction:
            await client.execute(transaction, "SELECT 1")
    elif call == "connection.commit":
        await resolve((await resolve(transaction.connection())).commit())
    else:
        await resolve(getattr(transaction, call)())


@pytest.mark.parametrize(
    ("kind", "call"),
    [(kind, "COMMIT") for kind in SYNC + ASYNC]
    + [(kind, call) for kind in ["sqlite3", "psycopg", "psycopg2"] for call in ["commit", "rollback", "with"]]
    + [(kind, call) for kind in SYNC + ASYNC if "+" in kind for call in ["commit", "rollback", "connection.commit"]],
)
def test_a_handler_cannot_commit(shop: eventlog.Log, new_client: Callable[..., Client], kind: str, call: str) -> None:
    client, calls, failures = new_client(kind), [call], ["c"]

    async def bill(transaction: Any, order: eventlog.Record) -> None:
        await client.bill(transaction, order)
        if order.text == "b" and calls:
            await end_with(calls.pop(), client, transaction)
        if order.text in failures:
            raise OSError(failures.pop())

    shop.inbox("billing", "orders", database=client.argument, apply=bill).catch_up(LONG)
    assert client.items() == "abcd"


def test_an_inbox_stops_if_a_handler_continues_outside_its_transaction(
    shop: eventlog.Log, new_client: Callable[..., Client]
) -> None:
    client = new_client("psycopg2")
    inbox = shop.inbox(
        "billing", "orders", database=client.argument, apply=lambda db, _: db.cursor().execute("ROLLBACK")
    )
    eventually(lambda: inbox.error)
    assert shop.health()["billing"].state == "stopped" and "ended its transaction" in str(inbox.error)


@pytest.mark.parametrize(
    ("kind", "options"),
    [
        ("sqlite+pysqlite", {"isolation_level": "AUTOCOMMIT"}),
        ("sqlite+pysqlite", {"connect_args": {"autocommit": True}}),
        ("sqlite+pysqlite", {"connect_args": {"autocommit": False}}),
        ("postgresql+psycopg", {"isolation_level": "AUTOCOMMIT"}),
        ("postgresql+asyncpg", {"isolation_level": "AUTOCOMMIT"}),
    ],
    ids=str,
)
def test_an_engine_in_autocommit_mode_has_transactions(
    shop: eventlog.Log, new_client: Callable[..., Client], kind: str, options: dict[str, Any]
) -> None:
    client, failures = new_client(kind, **options), ["c"]

    async def bill(session: Any, order: eventlog.Record) -> None:
        await client.bill(session, order)
        if order.text in failures:
            raise OSError(failures.pop())

    shop.inbox("billing", "orders", database=client.argument, apply=bill).catch_up(LONG)
    assert client.items() == "abcd"
    assert client.argument.pool.checkedin() == 0  # a forked child would inherit that connection


@pytest.mark.parametrize("factory", ["function", "binds", "async"])
def test_a_session_factory_chooses_the_class(
    shop: eventlog.Log, new_client: Callable[..., Client], factory: str
) -> None:
    sqlmodel, orm = pytest.importorskip("sqlmodel"), pytest.importorskip("sqlalchemy.orm")
    client, failures = new_client("postgresql+asyncpg" if factory == "async" else "postgresql+psycopg"), ["c"]

    class Base(sqlmodel.SQLModel, registry=orm.registry()):  # type: ignore[name-defined,misc,call-arg]
        pass

    class Invoices(Base, table=True):  # type: ignore[call-arg]
        item: str = sqlmodel.Field(primary_key=True)

    factories: dict[str, Callable[[], Any]] = {
        "function": lambda: lambda: sqlmodel.Session(client.argument),
        "binds": lambda: orm.sessionmaker(class_=sqlmodel.Session, binds={Invoices: client.argument}),
        "async": lambda: pytest.importorskip("sqlalchemy.ext.asyncio").async_sessionmaker(
            client.argument, class_=pytest.importorskip("sqlmodel.ext.asyncio.session").AsyncSession
        ),
    }
    sessions = factories[factory]()

    async def bill(session: Any, order: eventlog.Record) -> None:
        assert len((await resolve(session.exec(sqlmodel.select(Invoices)))).all()) == order.offset
        session.add(Invoices(item=order.text))
        await resolve(session.commit())
        if order.text in failures:
            raise OSError(failures.pop())

    shop.inbox("billing", "orders", database=sessions, apply=bill).catch_up(LONG)
    assert client.items() == "abcd"


def test_an_async_database_needs_an_async_handler(shop: eventlog.Log, new_client: Callable[..., Client]) -> None:
    inbox = shop.inbox("billing", "orders", database=new_client("asyncpg").argument, apply=lambda *_: None)
    eventually(lambda: "async def" in str(inbox.error))
    assert shop.lag("billing") == 4


@pytest.mark.parametrize("handler", ["apply", "apply_page"])
def test_rejections_cost_a_bounded_number_of_calls(tmp_path: Path, handler: str) -> None:
    database = new_sqlite(tmp_path / "shop.db")
    calls: list[eventlog.Record] = []
    database.sql("CREATE TABLE invoices(item)")

    def bill(connection: Any, orders: Any) -> None:
        for order in (page := orders if handler == "apply_page" else [orders]):
            connection.execute("INSERT INTO invoices VALUES (?)", [order.offset])
        calls.extend(page)
        if any(order.offset % 37 == 36 for order in page):
            raise eventlog.Reject

    with eventlog.memory() as log:
        log.topic("orders").extend(["a"] * 1000)
        log.inbox("billing", "orders", database=database, **{handler: bill}).catch_up(LONG)  # type: ignore[arg-type]
    assert database.sql("SELECT * FROM invoices") == [(number,) for number in range(1000) if number % 37 != 36]
    assert len(calls) <= (2000 if handler == "apply" else 5000)


def test_a_record_costs_few_python_calls(tmp_path: Path) -> None:
    calls: list[str] = []
    counts: list[int] = []

    def count(frame: Any, event: str, _: object) -> None:
        if event == "call":
            calls.append(frame.f_code.co_name)

    def apply(_: object, record: eventlog.Record) -> None:
        counts.append(len(calls))
        sys.setprofile(count if record.offset < 2 else None)

    with eventlog.memory() as log:
        log.topic("orders").extend(["a"] * 3)
        log.inbox("billing", "orders", database=new_sqlite(tmp_path / "shop.db"), apply=apply).catch_up(LONG)
    assert counts[2] - counts[1] <= 15, calls[counts[1] :]


def test_a_record_is_a_dead_letter_after_its_tries(shop: eventlog.Log, database: Database) -> None:
    calls = []

    def bill(connection: Any, order: eventlog.Record) -> None:
        calls.append(order.text)
        if order.text == "a":
            raise LookupError("no such item")

    shop.inbox("billing", "orders", database=database, apply=bill, tries=3).catch_up(LONG)
    assert calls == list("aaabcd")
    [letter] = shop.read("billing.dead-letters")
    assert letter.headers["__dlq.errors.message"] == b"LookupError('no such item')"


@pytest.mark.parametrize("kind", ["sqlite3", "asyncpg", "postgresql+asyncpg"])
@pytest.mark.parametrize("error", [asyncio.CancelledError, SystemExit])
def test_an_exception_that_would_end_the_thread_fails_only_its_record(
    shop: eventlog.Log, new_client: Callable[..., Client], kind: str, error: type[BaseException]
) -> None:
    client = new_client(kind)

    async def bill(transaction: Any, order: eventlog.Record) -> None:
        await client.bill(transaction, order)
        if order.text == "b":
            raise error

    shop.inbox("billing", "orders", database=client.argument, apply=bill, tries=2).catch_up(LONG)
    [letter] = shop.read("billing.dead-letters")
    assert client.items() == "acd" and error.__name__.encode() in letter.headers["__dlq.errors.message"]


def test_an_inbox_is_listed_during_its_first_batch(shop: eventlog.Log, database: Database) -> None:
    states = []
    inbox = shop.inbox("billing", "orders", database=database, apply=lambda *_: states.append(shop.health()["billing"]))
    inbox.catch_up(LONG)
    assert inbox.error is None and [health.state for health in states] == ["running"] * 4


def test_a_standby_has_the_error_of_the_active_inbox(directory: Path, tmp_path: Path) -> None:
    database = new_sqlite(tmp_path / "shop.db")
    with eventlog.open(directory) as first, eventlog.open(directory) as second:
        first.topic("orders").extend(list("abc"))
        active = first.inbox("billing", "orders", database=database, apply=lambda *_: 1 / 0)
        eventually(lambda: isinstance(active.error, ZeroDivisionError))
        standby = second.inbox("billing", "orders", database=database, apply=lambda *_: None)
        eventually(lambda: "ZeroDivisionError" in str(standby.error))
        assert second.lag("billing") == 3


def test_a_pooler_keeps_no_state_of_an_inbox(shop: eventlog.Log, new_client: Callable[..., Client]) -> None:
    client = new_client("psycopg2")
    state = "SELECT name, setting FROM pg_settings UNION ALL SELECT name, '' FROM pg_cursors WHERE name <> ''"
    with pgbouncer(client.database) as pooled:
        before = pooled.sql(state)
        shop.inbox("billing", "orders", database=Client("psycopg2", pooled).argument, apply=client.bill).catch_up(LONG)
        assert client.items() == "abcd" and pooled.sql(state) == before


@pytest.fixture
def proxy(postgres: str, monkeypatch: pytest.MonkeyPatch) -> Iterator[Proxy]:
    monkeypatch.setattr(watchdog, "_CHECK_SECONDS", 0.1)
    monkeypatch.setattr(link, "_HAS_SESSION", link._HAS_SESSION.replace("15 s", "1 s"))
    with closing(Proxy(postgres)) as started:
        yield started


@pytest.mark.parametrize("kind", ["psycopg", "postgresql+asyncpg"])
@pytest.mark.parametrize(
    ("fault", "calls_before"), [("fail_over", "ab"), ("freeze", "abcd"), ("freeze_at_commit", "abcd")]
)
def test_a_dead_connection_is_left_but_a_slow_statement_is_awaited(
    shop: eventlog.Log, new_client: Callable[..., Client], proxy: Proxy, kind: str, fault: str, calls_before: str
) -> None:
    """A frozen session keeps its locks, so the inbox must end its transaction."""
    direct, calls = new_client(kind), []

    async def bill(transaction: Any, order: eventlog.Record) -> None:
        calls.append(order.text)
        await direct.execute(transaction, f"SELECT pg_sleep({0.5 if calls == ['a'] else 0})")
        await direct.bill(transaction, order)
        if calls == list(calls_before):
            getattr(proxy, fault)()

    through_proxy = Client(kind, proxy.to(direct.database)).argument
    with shop.inbox("billing", "orders", database=through_proxy, apply=bill, tries=1) as inbox:
        inbox.catch_up(LONG)
    assert calls[-4:] == list("abcd") and calls.count("a") == 2 and direct.items() == "abcd"


def test_a_dead_connection_is_left_even_if_the_check_of_its_session_hangs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(watchdog, "_CHECK_SECONDS", 0.01)
    monkeypatch.setattr(watchdog, "RESPONSE_SECONDS", 0.01)
    client, server = socket.socketpair()
    client.settimeout(LONG)
    response = threading.Event()
    with client, server, closing(watchdog.Watchdog(client.fileno())) as dog, dog.watching(response.wait):
        assert client.recv(1) == b"" and dog.has_fired
    response.set()


@pytest.mark.parametrize("kind", [kind for kind in SYNC + ASYNC if not kind.startswith("sqlite")])
@pytest.mark.parametrize(
    "outage",
    ["SELECT pg_terminate_backend(pg_backend_pid())", "DO $$ BEGIN RAISE deadlock_detected; END $$"],
    ids=["disconnect", "deadlock"],
)
def test_an_outage_uses_no_tries(shop: eventlog.Log, new_client: Callable[..., Client], kind: str, outage: str) -> None:
    client, outages = new_client(kind), [outage] * 2

    async def bill(transaction: Any, order: eventlog.Record) -> None:
        if order.text == "a" and outages:
            await client.execute(transaction, outages.pop())
        await client.bill(transaction, order)

    shop.inbox("billing", "orders", database=client.argument, apply=bill, tries=1).catch_up(LONG)
    assert client.items() == "abcd"


def test_only_our_own_statements_have_a_lock_timeout(
    shop: eventlog.Log, new_client: Callable[..., Client], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(link, "_LOCK_TIMEOUT", "200ms")
    database, settings = new_client("psycopg").database, set()

    def bill(connection: Any, order: eventlog.Record) -> None:
        settings.add(connection.execute("SHOW lock_timeout").fetchone()[0])

    inbox = shop.inbox("billing", "orders", database=database, apply=bill)
    inbox.catch_up(LONG)
    with database.transaction() as other:
        other.execute("SELECT FROM eventlog_offsets FOR UPDATE")
        shop.topic("orders").append("e")
        eventually(lambda: "lock timeout" in str(shop.health()["billing"].error))
    inbox.catch_up(LONG)
    assert settings == {"0"}


def test_an_inbox_starts_while_the_database_is_down(shop: eventlog.Log, postgres: str) -> None:
    database = Database(f"postgresql:///later?{postgres}")
    inbox = shop.inbox("billing", "orders", database=database, apply=lambda *_: None)
    eventually(lambda: "does not exist" in str(inbox.error))
    with pytest.importorskip("psycopg").connect(f"postgresql:///postgres?{postgres}", autocommit=True) as connection:
        connection.execute("CREATE DATABASE later")
    inbox.catch_up(LONG)
