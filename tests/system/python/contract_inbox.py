"""What every inbox must do, in C++ and in Python, on SQLite and on PostgreSQL."""

import os
import random
import shlex
import shutil
import sys
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path

import pytest

import eventlog
from databases import Database
from processes import Process, Processes, eventually
from proxy import Proxy

PYTHON_PEER = """
import logging, signal, sys, eventlog
directory, url, name, *topics = sys.argv[1:]
logging.disable()

def connect():
    return __import__("psycopg").connect(url) if url.startswith("postgresql:") else __import__("sqlite3").connect(url)

def insert_invoice(connection, record):
    if record.text == "bad":
        raise eventlog.Reject("no such item")
    connection.execute(f"INSERT INTO invoices(item) VALUES ('{record.text}')")

eventlog.open(directory).inbox(name, *topics, database=connect, apply=insert_invoice)
signal.pause()
"""

SQLITE_TABLES = [
    "CREATE TABLE invoices(number INTEGER PRIMARY KEY, item)",
    "CREATE TABLE blocked(item)",
    """CREATE TRIGGER block BEFORE INSERT ON invoices WHEN NEW.item IN blocked
       BEGIN SELECT RAISE(ABORT, 'out of stock'); END""",
]
POSTGRES_TABLES = [
    "CREATE TABLE invoices(number serial, item text CHECK (item <> 'bad'))",
    "CREATE TABLE blocked(item text)",
    """CREATE FUNCTION block() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
       IF NEW.item IN (SELECT item FROM blocked) THEN RAISE 'out of stock'; END IF; RETURN NULL; END $$""",
    """CREATE CONSTRAINT TRIGGER block AFTER INSERT ON invoices INITIALLY DEFERRED
       FOR EACH ROW EXECUTE FUNCTION block()""",  # so it fails only at the commit
]


class Shop:
    """A log and a database, with the inbox of one language."""

    def __init__(self, command: list[str], processes: Processes, directory: Path, database: Database) -> None:
        self._command = command
        self.is_cpp = command[0] != sys.executable
        self._processes = processes
        self.directory = directory
        self.database = database
        self.log = eventlog.open(directory)
        processes.callback(self.log.close)

    def other(self, directory: Path, database: Database) -> Shop:
        return Shop(self._command, self._processes, directory, database)

    def create_tables(self) -> None:
        for statement in SQLITE_TABLES if self.database.is_sqlite else POSTGRES_TABLES:
            self.database.sql(statement)

    def start(self, name: str = "billing", *topics: str) -> Process:
        return self._processes.run(*self._command, self.directory, self.database.url, name, *(topics or ["orders"]))

    def order(self, *items: str) -> None:
        self.log.topic("orders").extend(items)

    def items(self) -> list[str]:
        return [item for (item,) in self.database.sql("SELECT item FROM invoices ORDER BY number")]

    def await_items(self, items: str) -> None:
        eventually(lambda: len(self.items()) >= len(items.split()) and self.log.lag("billing") == 0)
        assert self.items() == items.split()

    def await_error(self) -> eventlog.Error:
        eventually(lambda: (health := self.log.health().get("billing")) and health.state == "retrying")
        health = self.log.health()["billing"]
        assert health.kind == "inbox" and health.is_stuck and health.error is not None
        return health.error

    def apply_and_stop(self, *items: str) -> None:
        expected = " ".join([*self.items(), *items])
        self.order(*items)
        inbox = self.start()
        self.await_items(expected)
        stop(inbox)


def stop(process: Process) -> None:
    process.kill()
    process.wait()


@pytest.fixture(params=["cpp", "python"])
def shop(request: pytest.FixtureRequest, processes: Processes, directory: Path, database: Database) -> Iterator[Shop]:
    command = (
        [os.environ.get("EVENTLOG_INBOX_PEER", "")] if request.param == "cpp" else [sys.executable, "-c", PYTHON_PEER]
    )
    if not command[0]:
        pytest.skip("needs inbox_peer")
    shop = Shop(command, processes, directory, database)
    shop.create_tables()
    yield shop


@pytest.fixture
def connector(cli: str, processes: Processes) -> Callable[..., None]:
    def run(*arguments: str | Path) -> None:
        assert processes.run(cli, "connector", *arguments).finish()[0] == 0

    return run


def test_a_rejected_record_is_a_dead_letter(shop: Shop) -> None:
    shop.order("a", "bad", "c", "bad")
    shop.start()
    shop.await_items("a c")
    letters = shop.log.read("billing.dead-letters")
    assert [(letter.text, letter.headers["__dlq.errors.offset"]) for letter in letters] == [
        ("bad", b"1"),
        ("bad", b"3"),
    ]


def test_a_failing_record_is_named_and_holds_back_only_its_partition(shop: Shop) -> None:
    shop.database.sql("INSERT INTO blocked VALUES ('c')")
    shop.order(*"abcd")
    payments = shop.log.topic("payments")
    payments.append("x")
    shop.start("billing", "orders", "payments")
    assert "out of stock" in str(shop.await_error())
    payments.append("y")
    eventually(lambda: shop.log.lag("billing") == 2)
    assert sorted(shop.items()) == list("abxy")
    assert [record[:3] for record in shop.log.health()["billing"].records] == [("orders", 0, 2)]
    shop.database.sql("DELETE FROM blocked")
    eventually(lambda: not shop.log.health()["billing"].is_stuck)
    assert shop.items()[4:] == list("cd")


def test_the_sink_ends_the_transaction_of_a_dead_connection(shop: Shop, postgres: str) -> None:
    """test_inbox.py checks this for Python, with shorter intervals."""
    if shop.database.is_sqlite or not shop.is_cpp:
        pytest.skip("only for PostgresSink")
    with closing(Proxy(postgres)) as proxy:
        shop.order("a")
        shop.other(shop.directory, proxy.to(shop.database)).start()
        shop.await_items("a")
        with shop.database.transaction() as other:
            other.execute("LOCK invoices")
            shop.order("b")
            eventually(lambda: shop.database.sql("SELECT 1 FROM pg_locks WHERE NOT granted"))
            proxy.freeze()
        shop.await_items("a b")


def test_a_standby_continues_after_kills(shop: Shop) -> None:
    rng, items = random.Random(1), [str(number) for number in range(3000)]
    shop.order()
    running = [shop.start(), shop.start()]
    for start in range(0, len(items), 500):
        shop.order(*items[start : start + 500])
        eventually(lambda start=start: shop.database.sql("SELECT count(*) FROM invoices")[0][0] >= start)  # type: ignore[misc]
        stop(running.pop(rng.randrange(2)))
        running.append(shop.start())
    shop.await_items(" ".join(items))


def test_a_restored_database_receives_its_missing_records(shop: Shop) -> None:
    shop.order(*"abc")
    shop.start()
    shop.await_items("a b c")
    with shop.database.transaction() as connection:
        connection.execute("DELETE FROM invoices WHERE item > 'a'")
        connection.execute("UPDATE eventlog_offsets SET next_offset = 1")
    shop.order("d")
    shop.await_items("a b c d")


def test_a_restored_log_continues_unless_it_has_lost_applied_records(
    shop: Shop, tmp_path: Path, connector: Callable[..., None]
) -> None:
    shop.apply_and_stop("a")
    shop.log.backup(tmp_path / "backup")
    eventlog.restore(tmp_path / "backup", tmp_path / "moved")
    shop.other(tmp_path / "moved", shop.database).apply_and_stop("b")
    shop.log.close()
    shutil.rmtree(shop.directory)
    eventlog.restore(tmp_path / "backup", shop.directory)
    shop = shop.other(shop.directory, shop.database)
    shop.order("c", "d")
    shop.start()
    error = shop.await_error()
    assert error.reason == "LOG_TRUNCATED"
    assert f"`eventlog connector adopt {shlex.quote(str(shop.directory))} billing`" in str(error)
    assert "applied again, unless the handler deduplicates by the header `id`" in str(error)
    connector("adopt", shop.directory, "billing")
    shop.await_items("a b c d")


def test_another_log_is_refused_until_it_adopts(shop: Shop, tmp_path: Path, connector: Callable[..., None]) -> None:
    shop.apply_and_stop("a")
    stray = shop.other(tmp_path / "stray", shop.database)
    stray.order("x", "y")
    stray.start()
    error = stray.await_error()
    assert error.reason == "WRONG_LOG" and shop.database.sql("SELECT owner FROM eventlog_owners")[0][0] in str(error)
    shop.apply_and_stop("b")
    connector("adopt", stray.directory, "billing")
    stray.await_items("a b x y")
    shop.start()
    assert shop.await_error().reason == "WRONG_LOG"


@pytest.mark.parametrize("tables", [["eventlog_offsets"], ["eventlog_offsets", "eventlog_owners"]], ids=len)
def test_dropped_tables_stop_it_even_if_another_inbox_recreates_them(
    shop: Shop, tables: list[str], connector: Callable[..., None]
) -> None:
    shop.apply_and_stop("a", "b")
    for table in tables:
        shop.database.sql(f"DROP TABLE {table}")
    shop.log.topic("payments").append("x")
    shop.start("newcomer", "payments")
    eventually(lambda: "x" in shop.items())
    shop.order("c")
    shop.start()
    assert shop.await_error().reason == "DURABLE_DATA_MISSING"
    connector("adopt", shop.directory, "billing")
    shop.await_items("a b x c")


def test_offsets_of_earlier_releases_continue_on_their_own_log(shop: Shop, tmp_path: Path) -> None:
    """The table has had the same columns in all releases, but no claims."""
    shop.apply_and_stop("a")
    [row] = shop.database.sql("SELECT * FROM eventlog_offsets")
    for statement in [
        "DROP TABLE eventlog_owners",
        "DROP TABLE eventlog_offsets",
        """CREATE TABLE eventlog_offsets(connector text, topic text, partition int, next_offset bigint NOT NULL,
           leader_epoch int NOT NULL, metadata text NOT NULL, PRIMARY KEY (connector, topic, partition))""",
        f"INSERT INTO eventlog_offsets VALUES ('billing', 'orders', 0, 1, {row[4]}, '{row[5]}')",
    ]:
        shop.database.sql(statement)
    stray = shop.other(tmp_path / "stray", shop.database)
    stray.order("x", "y")
    stray.start()
    assert stray.await_error().reason == "WRONG_LOG"
    shop.apply_and_stop("b")


@pytest.mark.parametrize("database", ["postgres"], indirect=True)
def test_schemas_are_separate_and_need_no_rights_on_public(shop: Shop, tmp_path: Path) -> None:
    shop.apply_and_stop("a")
    role = f"tenant_{os.urandom(4).hex()}"
    shop.database.sql(f"CREATE ROLE {role} LOGIN")
    shop.database.sql(f'CREATE SCHEMA "Ten:ant%s" AUTHORIZATION {role}')
    shop.database.sql(f'ALTER ROLE {role} SET search_path = "Ten:ant%s"')
    shop.database.sql("REVOKE ALL ON SCHEMA public FROM PUBLIC")
    tenant = shop.other(tmp_path / "tenant", Database(shop.database.url.replace("user=shop", f"user={role}")))
    tenant.create_tables()
    tenant.apply_and_stop("x")
    shop.apply_and_stop("b")


@pytest.mark.parametrize("database", ["postgres"], indirect=True)
def test_offsets_that_an_earlier_release_kept_in_public_continue(shop: Shop) -> None:
    shop.apply_and_stop("a")
    shop.database.sql("DROP TABLE eventlog_owners; CREATE SCHEMA shop")
    for table in ["invoices", "blocked"]:
        shop.database.sql(f"ALTER TABLE {table} SET SCHEMA shop")
    shop.database = Database(f"{shop.database.url}&options=-csearch_path%3Dshop")
    shop.log.topic("payments").append("x")
    shop.start("newcomer", "payments")
    eventually(lambda: "x" in shop.items())
    shop.apply_and_stop("b")
