"""What every outbox relay must do, in C++ and in Python, on SQLite and on PostgreSQL."""

import random
import shlex
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from pathlib import Path
from urllib.parse import quote, urlsplit

import pytest

import eventlog
from databases import Database, new_postgres, new_sqlite, pgbouncer
from eventlog import _core
from processes import LONG, ROOT, Process, Processes, eventually, in_thread, raises
from proxy import Proxy

PYTHON_PEER = """
import signal, sys, eventlog
directory, url = sys.argv[1:]
driver = __import__("psycopg" if url.startswith("postgresql:") else "sqlite3")
eventlog.open(directory).outbox(lambda: driver.connect(url), name="relay")
signal.pause()
"""


class Shop:
    """A log and a database, with the relay of one language."""

    def __init__(self, language: str, cli: str, processes: Processes, directory: Path, database: Database) -> None:
        self._language = language
        self._cli = cli
        self._processes = processes
        self.directory = directory
        self.database = database
        self.log = eventlog.open(directory)
        processes.enter_context(self.log)

    def other(self, name: str, database: Database | None = None) -> Shop:
        directory = self.directory.with_name(name)
        return Shop(self._language, self._cli, self._processes, directory, database or self.database)

    def spawn(self) -> Process:
        if self._language == "python":
            return self._processes.run(sys.executable, "-c", PYTHON_PEER, self.directory, self.database.url)
        pipeline = self.directory.with_suffix(".toml")
        text = f'[relay]\nfrom = "{self.database.source}"\nadd_id = true\ndead_letter_topic = "relay.dead-letters"\n'
        text += "" if self.database.is_sqlite else 'retry_backoff = "20ms"\n'
        if not pipeline.exists() or pipeline.read_text() != text:
            pipeline.write_text(text)
        return self._processes.run(self._cli, "connect", self.directory, pipeline)

    @contextmanager
    def relaying(self) -> Iterator[None]:
        """Begins once the relay has made its first attempt."""
        with suppress(KeyError):
            assert self.log.health()["relay"].state in ("closed", "lost")
        if self._language == "python":  # faster than a process
            with self.log.outbox(self.database, name="relay"):
                self._await_start()
                yield
            return
        process = self.spawn()
        self._await_start()
        yield
        process.terminate()
        process.wait()

    def command(self, *words: str) -> int:
        return subprocess.run([self._cli, *words[:2], self.directory, *words[2:]], check=False).returncode

    def adopt(self) -> None:
        assert self.command("connector", "adopt", "relay") == 0

    def insert(self, values: str) -> None:
        rows = ", ".join(f"('orders', '{value}')" for value in values)
        self.database.sql(f"INSERT INTO eventlog_outbox(topic, value) VALUES {rows}")

    def append(self, values: str) -> None:
        """Unlike an INSERT, this wakes the relay. In SQLite, it deletes relayed rows."""
        with self.log.outbox(self.database, name="relay", relay=False) as outbox, self.database.transaction() as open:
            outbox.extend(open, "orders", list(values))

    def relay(self, values: str) -> None:
        """Each value is a batch."""
        for value in values:
            expected = self.orders() + value
            self.append(value)
            self.await_orders(expected)

    def orders(self) -> str:
        return "".join(record.text for record in self.log.read("orders*"))

    def rows(self) -> int:
        return int(self.database.sql("SELECT count(*) FROM eventlog_outbox")[0][0])

    def await_orders(self, expected: str) -> None:
        eventually(lambda: len(self.orders()) >= len(expected) and (self.database.is_sqlite or self.rows() == 0))
        assert self.orders() == expected

    def await_error(self, reason: eventlog.Reason, says: str) -> str:
        eventually(lambda: says in str(self.log.health()["relay"].error))
        health = self.log.health()["relay"]
        assert (health.kind, health.is_stuck) == ("outbox", True)
        assert health.error is not None and health.error.reason == reason
        return str(health.error)

    def await_recovery(self) -> None:
        eventually(lambda: not self.log.health()["relay"].is_stuck)

    def store_position(self, position: str) -> None:
        """Does what the relay of a release has done to the log."""
        member = _core.Member(self.log._native, "relay")  # noqa: SLF001
        member.write([], [_core.Position("eventlog.source", 0, 0, -1, position)])
        member.close()

    def _await_start(self) -> None:
        eventually(lambda: (health := self.log.health().get("relay")) and health.state in ("running", "retrying"))
        eventually(lambda: self.log.health()["relay"].is_stuck or self._is_claimed())

    def _is_claimed(self) -> bool:
        for claims in ("eventlog_owners", "public.eventlog_owners"):
            with suppress(Exception):  # it does not exist yet
                return bool(self.database.sql(f"SELECT 1 FROM {claims}"))
        return False


@pytest.fixture(params=["cpp", "python"])
def new_shop(request: pytest.FixtureRequest, cli: str, processes: Processes, directory: Path) -> Callable[..., Shop]:
    return lambda database: Shop(request.param, cli, processes, directory, database)


@pytest.fixture
def shop(new_shop: Callable[[Database], Shop], database: Database) -> Shop:
    return new_shop(database)


@pytest.fixture
def postgres_shop(new_shop: Callable[[Database], Shop], postgres: str) -> Shop:
    return new_shop(new_postgres(postgres))


def run_script(database: Database, script: str) -> None:
    with database.transaction() as connection:
        (connection.executescript if database.is_sqlite else connection.execute)(script)


def with_path(database: Database, schemas: str, user: str = "shop") -> Database:
    return Database(f"{database.url}&user={user}&options={quote(f'-c search_path={schemas}')}")


def create_released_table(database: Database, commit: str = "4c7c82a") -> None:
    name = f"{'sqlite' if database.is_sqlite else 'postgres'}_outbox_{commit}.sql"
    run_script(database, (ROOT / "tests/support/golden" / name).read_text())


def position_of_first_row(database: Database) -> str:
    """The relay has stored the row in its second batch, and was killed before it deleted it."""
    [(id, token)] = database.sql("SELECT id, token FROM eventlog_outbox ORDER BY id LIMIT 1")
    if database.is_sqlite:
        return f"{id} {token.hex()}"
    database.sql("SELECT setval('eventlog_outbox_batches', 1)")
    return f'2 {{{id}}} {{"{token}"}}'


def test_a_second_log_is_rejected_until_it_adopts_the_table(shop: Shop) -> None:
    stray = shop.other("stray")
    with shop.relaying():
        shop.relay("ab")
    with stray.relaying():
        error = stray.await_error("WRONG_LOG", f"connector adopt {shlex.quote(str(stray.directory))} relay`")
        [(owner,)] = shop.database.sql("SELECT owner FROM eventlog_owners")
        assert owner in error and "eventlog_outbox" in error
        stray.append("cd")
        with shop.relaying():
            shop.await_orders("abcd")
            assert stray.log.topics() == []
            shop.database.sql("DELETE FROM eventlog_outbox")
            stray.adopt()
            shop.await_error("WRONG_LOG", "belongs to the log")
            shop.append("e")
            stray.await_orders("e")
    assert shop.orders() == "abcd"


def test_a_used_table_without_a_claim_rejects_a_new_log(shop: Shop) -> None:
    with shop.relaying():
        shop.relay("abc")
    shop.database.sql("DROP TABLE eventlog_owners")
    shop.append("d")
    stray = shop.other("stray")
    with stray.relaying():
        stray.await_error("WRONG_LOG", "belongs to another log")
    with shop.relaying():
        shop.await_orders("abcd")


def test_a_check_of_the_pipeline_neither_claims_nor_disturbs_the_table(
    cli: str, processes: Processes, directory: Path, database: Database
) -> None:
    shop = Shop("cpp", cli, processes, directory, database)
    pipeline = directory.with_name("check.toml")
    pipeline.write_text(f'[relay]\nfrom = "{database.source}"\n')
    for value in "ab":
        assert processes.run(cli, "connect", directory, pipeline, "--check").finish() == (0, "[relay] is fine\n")
        shop.insert(value)
    with shop.relaying():
        shop.await_orders("ab")
        assert processes.run(cli, "connect", directory, pipeline, "--check").finish()[0] == 0
        shop.relay("c")


def test_a_durable_log_keeps_the_rows_that_follow_a_log_in_memory(shop: Shop) -> None:
    with eventlog.memory() as log, log.outbox(shop.database) as outbox:
        shop.insert("x")
        outbox.catch_up(LONG)
    shop.insert("ab")
    with shop.relaying():
        shop.await_orders("ab")


@pytest.mark.parametrize("drops_claims", [False, True])
def test_a_table_that_a_migration_has_dropped_is_not_created_silently(shop: Shop, drops_claims: bool) -> None:
    with shop.relaying():
        shop.relay("ab")
    shop.database.sql("DROP TABLE eventlog_outbox")
    if drops_claims:
        shop.database.sql("DROP TABLE eventlog_owners")
    with shop.relaying():
        shop.await_error("DURABLE_DATA_MISSING", "eventlog_outbox is missing")
        shop.adopt()
        shop.await_recovery()
    with shop.relaying():
        shop.relay("c")


def test_a_restored_log_continues_if_it_has_lost_nothing(shop: Shop, tmp_path: Path) -> None:
    with shop.relaying():
        shop.relay("ab")
    shop.log.backup(tmp_path / "backup")
    eventlog.restore(tmp_path / "backup", tmp_path / "restored")
    restored = shop.other("restored")
    with restored.relaying():
        restored.relay("c")
    assert restored.orders() == "abc"


def test_a_restored_log_that_lacks_events_pauses_until_it_adopts_the_table(shop: Shop, tmp_path: Path) -> None:
    with shop.relaying():
        shop.relay("a")
        shop.log.backup(tmp_path / "backup")
        shop.relay("bcd")
    ids = {record.headers["id"] for record in shop.log.read("orders")}
    eventlog.restore(tmp_path / "backup", tmp_path / "restored")
    restored = shop.other("restored")
    with restored.relaying():
        restored.await_error("DURABLE_DATA_MISSING", "log was restored from a backup")
        shop.database.sql("DELETE FROM eventlog_outbox")
        restored.insert("e")
        restored.adopt()
        restored.await_orders("ae")
    assert list(restored.log.read("orders"))[-1].headers["id"] not in ids


@pytest.mark.parametrize("while_running", [False, True])
def test_a_restored_database_pauses_the_relay(shop: Shop, tmp_path: Path, while_running: bool) -> None:
    backup = new_sqlite(tmp_path / "backup.db")

    def copy(source: Database, target: Database) -> None:
        with closing(source()) as connection, closing(target()) as other:
            connection.backup(other)

    def restore() -> None:
        if shop.database.is_sqlite:
            copy(backup, shop.database)
        else:
            shop.database.sql("SELECT setval('eventlog_outbox_batches', 1)")
        shop.insert("xyz")  # in SQLite, these reuse IDs

    def resume() -> None:
        shop.await_error("DURABLE_DATA_MISSING", "restored from a backup")
        assert shop.orders() == "abc"
        shop.database.sql("DELETE FROM eventlog_outbox WHERE value <> 'z'")
        shop.adopt()
        shop.await_orders("abcz")

    with shop.relaying():
        shop.relay("a")
        if shop.database.is_sqlite:
            copy(shop.database, backup)
        shop.relay("bc")
        if while_running:
            restore()
            resume()
            return
    restore()
    with shop.relaying():
        resume()


def test_a_rejected_row_is_a_dead_letter_and_stops_no_other(shop: Shop) -> None:
    shop.log.topic("stock", configs={"cleanup.policy": "compact"})
    text = "hex(zeroblob({} / 2))" if shop.database.is_sqlite else "repeat('0', {})"
    with shop.relaying():
        for topic, size in [("orders", 2), ("orders", 1_100_000), ("stock", 4), ("orders", 17_000_000), ("orders", 6)]:
            shop.database.sql(f"INSERT INTO eventlog_outbox(topic, value) VALUES ('{topic}', {text.format(size)})")
        shop.await_orders("0" * 8)
    sizes = {b"2": 0, b"3": 0, b"4": 0}
    for letter in shop.log.read("relay.dead-letters"):
        sizes[letter.headers["__dlq.errors.offset"]] += len(letter.value)
    assert sizes == {b"2": 1_100_000, b"3": 4, b"4": 17_000_000}


def test_rows_from_sql_become_the_same_records(shop: Shop) -> None:
    time = "1234" if shop.database.is_sqlite else "'1970-01-01 00:00:01.2349Z'"
    with shop.relaying():
        shop.database.sql(
            f"""INSERT INTO eventlog_outbox(topic, key, value, headers, timestamp) VALUES
            ('orders', 'ä', 5, '{{"n": 5, "none": null, "t": "ö"}}', {time}),
            ('orders', '', NULL, '{{"id": "own"}}', {time})"""
        )
        eventually(lambda: len(list(shop.log.read("orders*"))) == 2)
    full, deletion = shop.log.read("orders")
    assert (full.key, full.text, full.timestamp.timestamp()) == ("ä", "5", 1.234)
    assert full.headers == {"n": b"5", "none": b"", "t": "ö".encode(), "id": full.headers["id"]}
    assert deletion.has_key and deletion.is_delete and deletion.headers == {"id": b"own"}


def test_a_relay_that_no_process_runs_is_not_healthy(shop: Shop) -> None:
    with shop.relaying():
        shop.relay("a")
        assert shop.log.health()["relay"].is_stuck is False
    shop.insert("b")
    eventually(lambda: shop.log.health()["relay"].is_stuck)


def test_a_standby_with_another_database_raises(shop: Shop, tmp_path: Path) -> None:
    stock = new_sqlite(tmp_path / "stock.db")
    with shop.relaying(), shop.log.outbox(shop.database, name="relay") as standby:
        with shop.log.outbox(stock, name="relay") as other, stock.transaction() as connection:
            eventually(lambda: other.error)
            with raises("GROUP_ACTIVE", "its own name="):
                other.append(connection, "orders", "x")
            with raises("GROUP_ACTIVE"):
                other.catch_up(LONG)
        shop.relay("a")
        assert standby.error is None


def test_rows_from_sql_do_not_accumulate(shop: Shop) -> None:
    with shop.relaying():
        for count in range(1, 13):
            shop.insert("a")
            shop.await_orders("a" * count)
        eventually(lambda: shop.rows() <= 1)


def test_a_standby_takes_over_from_a_killed_relay(shop: Shop) -> None:
    values: list[str] = []
    rng, is_done = random.Random(1), False
    shop.append("0")

    def write() -> None:
        with shop.log.outbox(shop.database, name="relay", relay=False) as outbox, closing(shop.database()) as open:
            while not is_done:
                values.extend(added := [f" {len(values) + i}" for i in range(rng.randint(1, 5))])
                outbox.extend(open, "orders", added)
                open.commit()
                outbox.catch_up(LONG)

    active = shop.spawn()
    shop.await_orders("0")
    writer = in_thread(write)
    for _ in range(3):
        standby, wanted = shop.spawn(), len(values) + rng.randint(20, 60)
        eventually(lambda: len(values) > wanted or writer.done())  # noqa: B023
        active.kill()
        active, wanted = standby, len(values) + 10
        eventually(lambda: len(values) > wanted or writer.done())  # noqa: B023
    is_done = True
    writer.result()
    shop.await_orders("0" + "".join(values))


@pytest.mark.parametrize("commit", ["022beb8", "4c7c82a"])  # the second is also the table of 0381d7a and 0.2.0
def test_the_table_and_position_of_a_release_continue(shop: Shop, commit: str) -> None:
    create_released_table(shop.database, commit)
    shop.insert("ab")
    shop.store_position(position_of_first_row(shop.database))
    with shop.relaying():
        shop.await_orders("b")
        shop.relay("c")
    stray = shop.other("stray")
    with stray.relaying():
        stray.await_error("WRONG_LOG", "belongs to the log")


def test_each_schema_has_its_own_outbox(postgres_shop: Shop) -> None:
    database, role = postgres_shop.database, f"tenant_{urlsplit(postgres_shop.database.url).path[1:]}"
    run_script(
        database,
        f"""CREATE ROLE {role} LOGIN; CREATE SCHEMA "1st-Tenant" AUTHORIZATION {role}; CREATE SCHEMA staging;
        REVOKE ALL ON SCHEMA public FROM PUBLIC""",
    )
    tenant = postgres_shop.other("tenant", with_path(database, '"1st-Tenant"', role))
    staging = postgres_shop.other("staging", with_path(database, "staging"))
    with postgres_shop.relaying(), tenant.relaying(), staging.relaying():
        eventually(lambda: staging.database.sql("SELECT to_regclass('eventlog_outbox')") != [(None,)])
        for each, values in (postgres_shop, "ab"), (tenant, "cd"), (staging, "ef"):
            each.append(values)
            each.await_orders(values)


def test_a_table_in_public_continues_although_the_search_path_omits_it(postgres_shop: Shop) -> None:
    database = postgres_shop.database
    create_released_table(database)
    database.sql("CREATE SCHEMA production")
    postgres_shop.insert("ab")
    old = postgres_shop.other("old", with_path(database, "production"))
    old.store_position(position_of_first_row(database))
    with old.relaying():
        old.append("c")
        eventually(lambda: old.orders() == "bc")
    assert database.sql("SELECT to_regclass('production.eventlog_outbox')") == [(None,)]


def test_a_relay_names_the_privileges_that_it_lacks_after_an_upgrade(postgres_shop: Shop, cli: str) -> None:
    database, role = postgres_shop.database, f"relay_{urlsplit(postgres_shop.database.url).path[1:]}"
    grants = (ROOT / "docs/reference/postgres.md").read_text().partition("```sql\nGRANT")[2].partition("```")[0]
    *released, added = ("GRANT" + grants.replace("TO relay", f"TO {role}")).splitlines()
    create_released_table(database)
    run_script(database, f"CREATE ROLE {role} LOGIN;" + "".join(released))
    limited = postgres_shop.other("limited", with_path(database, "public", role))
    with limited.relaying():
        limited.await_error("UNKNOWN", "INSERT and UPDATE on eventlog_owners")
        run_script(database, subprocess.check_output([cli, "outbox", "schema", "postgres"], text=True) + added)
        postgres_shop.append("ab")
        limited.await_orders("ab")


def test_a_relay_works_through_a_pooler_and_changes_none_of_its_sessions(postgres_shop: Shop) -> None:
    name = urlsplit(postgres_shop.database.url).path[1:]
    for setting in ("default_transaction_isolation = serializable", "bytea_output = escape"):
        postgres_shop.database.sql(f"ALTER DATABASE {name} SET {setting}")
    with pgbouncer(postgres_shop.database) as pooled:
        shop = postgres_shop.other("pooled", pooled)
        for values in ("ab", "cd"):
            with closing(pooled()) as busy, shop.relaying():
                busy.execute("SELECT 1")  # so the relay finds another session than before
                shop.relay(values)
        [(count,)] = pooled.sql(f"SELECT count(*) FROM pg_stat_activity WHERE datname = '{name}'")
        with ExitStack() as sessions:
            for session in (sessions.enter_context(pooled()) for _ in range(count)):
                changed = session.execute("SELECT name FROM pg_settings WHERE source = 'session'").fetchall()
                assert {*changed} <= {("application_name",), ("transaction_isolation",)}  # the pooler resets the first
                assert session.execute("SHOW transaction_isolation").fetchall() == [("serializable",)]
                assert session.execute("SELECT pg_listening_channels()").fetchall() == []
        assert pooled.sql("SELECT 1 FROM pg_locks WHERE locktype = 'advisory'") == []


def test_rows_that_a_crash_behind_a_pooler_has_brought_back_are_not_relayed_again(postgres_shop: Shop) -> None:
    shop, row = postgres_shop, "OVERRIDING SYSTEM VALUE VALUES (100, md5('')::uuid, 'orders', 'a')"
    with shop.relaying():
        for _ in range(2):
            shop.database.sql(f"INSERT INTO eventlog_outbox(id, token, topic, value) {row}")
            shop.await_orders("a")


def test_a_copy_of_the_log_gets_no_row_that_the_original_has(postgres_shop: Shop, tmp_path: Path) -> None:
    with postgres_shop.relaying():
        postgres_shop.relay("a")
    postgres_shop.log.backup(tmp_path / "backup")
    eventlog.restore(tmp_path / "backup", tmp_path / "copy")
    shops = [postgres_shop, postgres_shop.other("copy")]
    with shops[0].relaying(), shops[1].relaying():
        for value in "bcd":
            postgres_shop.append(value)
            eventually(lambda: postgres_shop.rows() == 0)
        assert sorted(shop.orders() for shop in shops) == ["a", "abcd"]
        min(shops, key=Shop.orders).await_error("DURABLE_DATA_MISSING", "another relay has read the outbox")


def test_relays_resume_after_a_silent_failover(cli: str, processes: Processes, tmp_path: Path, postgres: str) -> None:
    """Both languages run at once, because each waits for many seconds."""
    with closing(Proxy(postgres)) as proxy:
        cpp, python = (
            Shop(language, cli, processes, tmp_path / language, proxy.to(new_postgres(postgres)))
            for language in ("cpp", "python")
        )
        with cpp.relaying(), python.relaying():
            for shop in cpp, python:
                shop.relay("a")
            proxy.fail_over()
            for shop in cpp, python:
                shop.append("b")
            for shop in cpp, python:
                eventually(lambda: shop.orders() == "ab")  # noqa: B023
