"""The contract of views, for Python on both databases and for C++ (view_peer.cc) on SQLite.

The data of each event is an SQL statement, which the view's handler executes.
"""

import json
import os
import re
import subprocess
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from typing import Any, Protocol

import pytest

import eventlog
from databases import Database, new_postgres, new_sqlite
from eventlog import RawEvent, Recorded
from processes import LONG, dead_reasons, eventually, raises

LOST_HISTORY = ("LOG_TRUNCATED", "BEYOND_HIGH_WATERMARK")
OLD_CHECKPOINTS = "CREATE TABLE eventlog_checkpoints(name TEXT PRIMARY KEY, position BIGINT NOT NULL)"


class View(Protocol):
    def catch_up(self) -> None: ...
    def calls(self) -> int: ...
    def close(self) -> None: ...


class PythonView:
    def __init__(self, directory: Path, database: Database, name: str, version: int, words: list[str]) -> None:
        self._calls = 0
        self._log = eventlog.open(directory)
        self._projection = self._log.event_store("bank").projection(
            name,
            *(word for word in words if word not in ("reset", "pages")),
            database=lambda: self._connect(database),
            apply=None if "pages" in words else lambda db, event: self._apply(db, [event]),
            apply_page=self._apply if "pages" in words else None,
            reset=(lambda db: db.execute(f"DELETE FROM {name}")) if "reset" in words else None,
            erase=lambda db, erasure: db.execute(f"DELETE FROM {name} WHERE n = '{erasure.stream}-secret'"),
            version=version,
        )

    def catch_up(self) -> None:
        self._projection.catch_up(LONG)

    def calls(self) -> int:
        return self._calls

    def close(self) -> None:
        self._projection.close()
        self._log.close()

    def _connect(self, database: Database) -> Any:
        connection = database()
        if database.is_sqlite:
            connection.execute("PRAGMA foreign_keys = ON")
            connection.execute("PRAGMA secure_delete = OFF")  # some builds turn it on
        return connection

    def _apply(self, db: Any, events: Sequence[Recorded[Any]]) -> None:
        self._calls += 1
        for event in events:
            for statement in event.raw.decode().split(";"):
                db.execute(statement)
            if event.raw.endswith(b"-- reject"):
                raise eventlog.Reject("never")


class CppView:
    def __init__(self, directory: Path, database: Database, name: str, version: int, words: list[str]) -> None:
        command = [os.environ["EVENTLOG_VIEW_PEER"], str(directory), database.url, name, str(version), *words]
        self._peer = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        reason, _, message = self._ask(None).partition(" ")
        if reason != "OK":
            self.close()
            raise eventlog.Error(message, reason)  # type: ignore[arg-type]

    def catch_up(self) -> None:
        assert self._ask("catch up") == "OK"

    def calls(self) -> int:
        return int(self._ask("calls"))

    def close(self) -> None:
        if self._peer.returncode is None:
            self._peer.communicate(timeout=LONG)

    def _ask(self, request: str | None) -> str:
        assert self._peer.stdin is not None and self._peer.stdout is not None
        if request is not None:
            print(request, file=self._peer.stdin)
        return self._peer.stdout.readline().strip()


class Bank:
    """A log with the store "bank"."""

    def __init__(self, directory: Path, database: Database, is_cpp: bool, opened: ExitStack) -> None:
        self.directory = directory
        self.database = database
        self.log = opened.enter_context(eventlog.open(directory))
        self.store = self.log.event_store("bank")
        self._is_cpp = is_cpp
        self._opened = opened

    def other(self, name: str) -> Bank:
        return Bank(self.directory.with_name(name), self.database, self._is_cpp, self._opened)

    def add(self, *numbers: int, kind: str = "In") -> int:
        return [self.store.append(insert(number, kind)).position for number in numbers][-1]

    def start(self, *words: str, name: str = "moves", version: int = 1) -> View:
        """The words are further types, and the options "reset" and "pages"."""
        kind = CppView if self._is_cpp else PythonView
        view = kind(self.directory, self.database, name, version, ["In", *words])
        self._opened.callback(view.close)
        return view

    def run(self, *words: str, name: str = "moves", version: int = 1) -> list[int]:
        with closing(self.start(*words, name=name, version=version)) as view:
            view.catch_up()
        return self.rows(name)

    def drop(self) -> None:
        if self._is_cpp:
            CppView(self.directory, self.database, "moves", 1, ["drop"]).close()
        else:
            self.store.drop_view("moves", database=self.database)

    def rows(self, table: str = "moves") -> list[int]:
        return [number for (number,) in self.database.sql(f"SELECT n FROM {table} ORDER BY 1")]

    def failing(self) -> list[tuple[str, int]]:
        return [(each.topic, each.offset) for health in self.log.health().values() for each in health.records]

    def await_error(self, reason: eventlog.Reason, says: str, name: str = "moves") -> None:
        def has_it() -> bool:
            error = getattr(self.log.health().get(name), "error", None)
            return error is not None and error.reason == reason and says in str(error)

        eventually(has_it)


def insert(number: int, kind: str = "In", table: str = "moves", then: str = "") -> RawEvent:
    return RawEvent(kind, f"INSERT INTO {table} VALUES ({number}){then}")


@pytest.fixture(scope="module")
def reused_postgres(postgres: str) -> Database:
    return new_postgres(postgres)


@pytest.fixture(params=["python-sqlite", "python-postgres", "cpp-sqlite"])
def bank(request: pytest.FixtureRequest, directory: Path, tmp_path: Path) -> Iterator[Bank]:
    language, kind = request.param.split("-")
    if language == "cpp" and not os.environ.get("EVENTLOG_VIEW_PEER"):
        pytest.skip("needs view_peer")
    if kind == "sqlite":
        database = new_sqlite(tmp_path / "view.db")
    else:
        database = request.getfixturevalue("reused_postgres")
        database.sql("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
    for table in ("moves", "fees"):
        database.sql(f"CREATE TABLE {table}(n int)")
    with ExitStack() as opened:
        yield Bank(directory, database, language == "cpp", opened)


@pytest.mark.parametrize("bank", ["python-sqlite", "cpp-sqlite"], indirect=True)
@pytest.mark.parametrize("case", ["plain", "blocked", "restarted", "rebuilt"])
def test_an_erasure_leaves_no_bytes_in_the_files_of_sqlite(bank: Bank, case: str) -> None:
    for stream in ("ann", "bob"):
        bank.store.append(RawEvent("In", f"INSERT INTO moves VALUES ('{stream}-secret')"), stream=stream)
    with closing(bank.database()) as reader:  # SQLite deletes the WAL with its last connection
        reader.execute("SELECT * FROM moves").fetchall()
        view = bank.start("reset")
        view.catch_up()
        assert bank.database.has_bytes(b"ann-secret")
        if case in ("blocked", "restarted"):
            reader.execute("BEGIN").execute("SELECT * FROM moves").fetchall()
        if case == "rebuilt":
            view.close()
            bank.store.rebuild_view("moves")
        bank.store.erase(stream="ann")
        if case == "rebuilt":
            view = bank.start("reset")
        bank.add(1)
        view.catch_up()
        if case in ("blocked", "restarted"):
            eventually(lambda: "erased rows" in str(bank.log.health()["moves"].error))
            assert bank.database.has_bytes(b"ann-secret")
            if case == "restarted":
                view.close()
            reader.rollback()
            if case == "restarted":
                bank.start("reset").catch_up()
            eventually(lambda: bank.log.health()["moves"].error is None)
        assert (bank.database.has_bytes(b"ann-secret"), bank.database.has_bytes(b"bob-secret")) == (False, True)


def test_a_standby_continues_exactly_once(bank: Bank) -> None:
    bank.add(1, 2)
    first = bank.start()
    first.catch_up()
    second = bank.start()
    bank.add(3)
    second.catch_up()
    first.close()
    bank.store.wait_for("moves", bank.add(4), LONG)
    assert (bank.rows(), second.calls()) == ([1, 2, 3, 4], 1)


def test_another_log_is_refused_until_it_rebuilds_the_view(bank: Bank) -> None:
    bank.add(1, 2, 3)
    bank.run("reset")
    second = bank.other("second")
    second.add(10, 20, 30, 40, 50)
    second.start("reset", version=2)
    second.await_error("WRONG_LOG", "rebuild")
    assert bank.run("reset") == [1, 2, 3]
    second.store.rebuild_view("moves")
    second.store.wait_for("moves", 4, LONG)
    assert bank.rows() == [10, 20, 30, 40, 50]


def test_a_view_continues_on_a_restored_log_unless_it_has_lost_events(bank: Bank, tmp_path: Path) -> None:
    bank.add(1)
    bank.run("reset")
    bank.log.backup(tmp_path / "backup")
    for name in ("first", "second"):
        eventlog.restore(tmp_path / "backup", tmp_path / name)
    first, second = bank.other("first"), bank.other("second")
    first.add(2)
    with closing(first.start("reset")) as view:
        view.catch_up()
        assert (bank.rows(), view.calls()) == ([1, 2], 1)
    second.start("reset")
    eventually(lambda: getattr(second.log.health()["moves"].error, "reason", "") in LOST_HISTORY)
    second.store.rebuild_view("moves")
    second.store.wait_for("moves", second.add(3), LONG)
    assert bank.rows() == [1, 3]


def test_wait_for_does_not_trust_the_log_before_the_database_is_checked(bank: Bank) -> None:
    head = bank.add(1, 2)
    bank.run("reset")
    for table in ("eventlog_checkpoints", "moves"):
        bank.database.sql(f"DELETE FROM {table}")
    bank.database.sql("ALTER TABLE moves RENAME TO away")  # so that the check cannot finish
    with suppress(eventlog.Error), closing(bank.start("reset")):  # C++ does not start
        pass
    with pytest.raises(TimeoutError, match="check its view"):
        bank.store.wait_for("moves", head, 0)
    bank.database.sql("ALTER TABLE away RENAME TO moves")
    bank.start("reset")
    bank.store.wait_for("moves", head, LONG)
    assert bank.rows() == [1, 2]
    bank.start("reset")  # a standby does not delay anyone
    bank.store.wait_for("moves", head, 0)


def test_wait_for_fails_while_the_view_is_ahead_of_a_restored_log(bank: Bank, cli: str, tmp_path: Path) -> None:
    kept = bank.add(1)
    bank.run("reset")
    bank.log.backup(tmp_path / "backup")
    bank.add(2)
    bank.run("reset")
    eventlog.restore(tmp_path / "backup", tmp_path / "restored")
    restored = bank.other("restored")
    with pytest.raises(TimeoutError, match="check its view"):
        restored.store.wait_for("moves", kept, 0)
    restored.start("reset")
    with raises("LOG_TRUNCATED", "`eventlog events rebuild DIR bank moves`"):
        restored.store.wait_for("moves", kept, LONG)
    subprocess.run([cli, "events", "rebuild", restored.directory, "bank", "moves"], check=True)
    restored.store.wait_for("moves", kept, LONG)
    assert bank.rows() == [1]


def test_the_cli_does_not_count_the_gap_of_a_restore_as_lag(bank: Bank, cli: str, tmp_path: Path) -> None:
    bank.add(1)
    bank.run()
    bank.log.backup(tmp_path / "backup")
    eventlog.restore(tmp_path / "backup", tmp_path / "restored")
    restored = bank.other("restored")
    restored.log.close()
    for command in (["health", "restored"], ["stats", "restored"], ["group", "describe", "restored", "moves"]):
        report = subprocess.check_output([cli, *command, "--json"], cwd=tmp_path, text=True)
        assert set(re.findall(r'"lag": ?(\d+)', report)) == {"0"}


@pytest.mark.parametrize("change", ["none", "no ID", "other ID", "renumbered", "outdated"])
def test_a_view_continues_on_an_import_of_the_events_that_it_has(bank: Bank, cli: str, change: str) -> None:
    bank.add(1, 2)
    exported = subprocess.check_output([cli, "events", "export", bank.directory, "bank"], text=True).splitlines()
    if change == "outdated":
        bank.add(3)
    before = bank.run()
    head = json.loads(exported[0])
    if change == "no ID":
        del head["store_id"]
    elif change == "other ID":
        head["store_id"] = "other"
    command = [cli, "events", "import", str(bank.directory.with_name("copy")), "bank"]
    flags = ["--renumber"] if change == "renumbered" else []
    subprocess.run([*command, *flags], input="\n".join([json.dumps(head), *exported[1:]]), text=True, check=True)
    copy = bank.other("copy")
    copy.add(4, 5)
    if change in ("none", "no ID"):
        assert copy.run() == copy.run() == [1, 2, 4, 5]
    else:
        copy.start()
        copy.await_error("WRONG_LOG", "rebuild")
        assert bank.rows() == before


@pytest.mark.parametrize(("old", "new"), [([], ["Out"]), (["Out"], [])])
def test_a_changed_query_needs_a_new_version(bank: Bank, old: list[str], new: list[str]) -> None:
    bank.add(1)
    bank.add(-1, kind="Out")
    before = bank.run(*old)
    bank.add(2)
    with closing(bank.start(*new)):
        bank.await_error("CONFIG_MISMATCH", "rebuild")
    assert bank.rows() == before
    assert bank.run("reset", *new, version=2) == [-1] * len(new) + [1, 2]


def test_an_old_release_leaves_an_added_type_to_the_new_one(bank: Bank) -> None:
    bank.add(1)
    old = bank.start()
    old.catch_up()
    new = bank.start("Out")
    bank.store.wait_for("moves", bank.add(2), LONG)
    bank.store.append(insert(3), insert(-1, "Out"))
    bank.store.wait_for("moves", bank.add(4), LONG)
    old.catch_up()
    assert (bank.rows(), old.calls(), new.calls()) == ([-1, 1, 2, 3, 4], 2, 3)


def test_an_added_type_can_be_rolled_back(bank: Bank) -> None:
    bank.add(1)
    bank.run("reset", "Out")
    bank.add(2)
    old = bank.start("reset")
    old.catch_up()
    bank.add(-1, kind="Out")
    bank.await_error("CONFIG_MISMATCH", "rolled back")
    bank.store.rebuild_view("moves")
    bank.store.wait_for("moves", bank.add(3), LONG)
    assert bank.rows() == [1, 2, 3]


def test_a_new_version_takes_over_and_is_only_rolled_back_on_request(bank: Bank) -> None:
    bank.add(1)
    bank.add(-1, kind="Out")
    old = bank.start("reset")
    old.catch_up()
    new = bank.start("reset", "Out", version=2)
    bank.store.wait_for("moves", 1, LONG)
    assert bank.rows() == [-1, 1]
    restarted = bank.start("reset")
    bank.store.rebuild_view("moves")
    restarted.catch_up()
    assert (bank.rows(), old.calls(), restarted.calls(), new.calls()) == ([-1, 1], 1, 0, 4)
    new.close()
    bank.await_error("CONFIG_MISMATCH", "`eventlog events rebuild DIR bank moves --to-version 1`")
    eventually(lambda: bank.log.health()["moves"].state == "stopped")  # although no event is waiting
    bank.add(2)
    assert bank.rows() == [-1, 1]
    bank.store.rebuild_view("moves", version=1)
    old.catch_up()
    assert bank.rows() == [1, 2]


def test_waits_see_a_rebuild_that_another_process_has_requested(bank: Bank, cli: str) -> None:
    head = bank.add(1, 2)
    with raises("UNKNOWN_GROUP"):
        bank.store.rebuild_view("moves")
    bank.run()
    with raises("CONFIG_MISMATCH", "no reset"):
        bank.store.rebuild_view("moves")
    bank.run("reset")
    bank.database.sql("INSERT INTO moves VALUES (99)")
    subprocess.run([cli, "events", "rebuild", bank.directory, "bank", "moves"], check=True)
    with pytest.raises(TimeoutError, match="rebuild"):
        bank.store.wait_for("moves", head, 0)
    view = bank.start("reset")
    waits: list[Callable[[], None]] = [view.catch_up, lambda: bank.store.wait_for("moves", head, LONG), view.catch_up]
    for wait in waits:
        wait()
        assert bank.rows() == [1, 2]
        bank.database.sql("INSERT INTO moves VALUES (99)")
        bank.store.rebuild_view("moves")


@pytest.mark.parametrize("tables", [["checkpoints"], ["checkpoints", "owners"]])
def test_a_missing_table_stops_every_view_even_after_a_new_one_has_recreated_it(
    bank: Bank, cli: str, tables: list[str]
) -> None:
    bank.add(1, 2)
    bank.run()
    for table in tables:
        bank.database.sql(f"DROP TABLE eventlog_{table}")
    with closing(bank.start("reset")):
        bank.await_error("DURABLE_DATA_MISSING", "the table eventlog_checkpoints is missing")
    bank.run("reset", name="fees")
    bank.database.sql("DELETE FROM moves")  # both views insert there
    bank.database.sql("INSERT INTO moves VALUES (1), (2)")
    bank.start()
    bank.await_error("DURABLE_DATA_MISSING", "its row in eventlog_checkpoints is missing")
    subprocess.run([cli, "connector", "adopt", bank.directory, "moves"], check=True)
    bank.store.wait_for("moves", bank.add(3), LONG)
    assert bank.rows() == [1, 2, 3]


def test_views_start_over_in_a_database_without_rows(bank: Bank) -> None:
    bank.add(1)
    bank.run()
    bank.run(name="fees")
    for statement in ("DROP TABLE eventlog_checkpoints", "DROP TABLE eventlog_owners", "DELETE FROM moves"):
        bank.database.sql(statement)
    assert bank.run() == [1]
    bank.run(name="fees")
    assert bank.rows() == [1, 1]


def test_a_deleted_checkpoint_rebuilds_with_any_query_and_log(bank: Bank) -> None:
    def empty() -> None:
        with bank.database.transaction() as connection:
            connection.execute("DELETE FROM eventlog_checkpoints WHERE name = 'bank/moves'")
            connection.execute("DELETE FROM moves")

    bank.add(1)
    bank.add(-1, kind="Out")
    with closing(bank.start("Out")) as view:
        view.catch_up()
        empty()
        bank.add(2)
        view.catch_up()
        assert bank.rows() == [-1, 1, 2]
    empty()
    assert bank.run() == [1, 2]
    empty()
    second = bank.other("second")
    second.add(7)
    assert second.run() == [7]


@pytest.mark.parametrize("version", [1, 2])
def test_the_checkpoint_of_an_earlier_release_is_adopted_as_version_1(bank: Bank, version: int) -> None:
    bank.add(1, 2, 3)
    for statement in (OLD_CHECKPOINTS, "INSERT INTO eventlog_checkpoints VALUES ('bank/moves', 1)"):
        bank.database.sql(statement)
    bank.database.sql("INSERT INTO moves VALUES (10), (20)")
    assert bank.run("reset", version=version) == ([3, 10, 20] if version == 1 else [1, 2, 3])
    owner, detail = bank.database.sql("SELECT owner, detail FROM eventlog_owners WHERE name = 'bank/moves'")[0]
    assert detail == f"v1 {owner} {version} @type=In"


def test_a_restored_database_resumes_at_its_checkpoint_and_version(bank: Bank) -> None:
    tables = ("moves", "eventlog_checkpoints", "eventlog_owners")

    def restore() -> None:
        with bank.database.transaction() as connection:
            for table in tables:
                connection.execute(f"DELETE FROM {table}")
                connection.execute(f"INSERT INTO {table} SELECT * FROM saved_{table}")

    bank.add(-1, kind="Out")
    bank.add(1)
    bank.run()
    for table in tables:
        bank.database.sql(f"CREATE TABLE saved_{table} AS SELECT * FROM {table}")
    bank.add(2)
    bank.run()
    restore()
    assert bank.run() == [1, 2]
    view = bank.start("reset", "Out", version=2)
    view.catch_up()
    restore()
    bank.add(3)
    view.catch_up()
    assert bank.rows() == [-1, 1, 2, 3]


def test_a_dropped_view_leaves_nothing_behind(bank: Bank) -> None:
    bank.add(1)
    with closing(bank.start("reset", version=3)) as view:
        view.catch_up()
        with raises("GROUP_ACTIVE"):
            bank.drop()
    bank.drop()
    bank.drop()
    assert (bank.store.lags(), bank.log.health()) == ({}, {})
    for table in ("checkpoints", "owners"):
        assert bank.database.sql(f"SELECT * FROM eventlog_{table} WHERE name = 'bank/moves'") == []
    assert bank.run("reset") == [1]


@pytest.mark.parametrize("words", [[], ["pages"]])
@pytest.mark.parametrize("commit_size", [1, 300])
def test_rejected_events_are_undone_and_reported_at_a_bounded_cost(
    bank: Bank, words: list[str], commit_size: int
) -> None:
    events = [insert(number, then=" -- reject" if number % 10 == 9 else "") for number in range(300)]
    for first in range(0, 300, commit_size):
        bank.store.append(*events[first : first + commit_size])
    view = bank.start(*words)
    view.catch_up()
    assert bank.rows() == [number for number in range(300) if number % 10 != 9]
    assert view.calls() <= 2 * 300
    letters = list(bank.log.read("moves.dead-letters"))
    assert [(int(each.headers["__dlq.errors.offset"]), each.value) for each in letters] == [
        (position, b"") for position in range(9, 300, 10)
    ]
    assert set(dead_reasons(bank.log)) == {"never"}


@pytest.mark.parametrize("words", [[], ["pages"]])
@pytest.mark.parametrize("table", ["later", "children"], ids=["in the handler", "at the commit"])
def test_a_failing_event_is_named_and_holds_back_only_its_commit_and_later_ones(
    bank: Bank, words: list[str], table: str
) -> None:
    bank.database.sql("CREATE TABLE parents(n int PRIMARY KEY)")
    bank.database.sql("CREATE TABLE children(n int REFERENCES parents DEFERRABLE INITIALLY DEFERRED)")
    bank.add(1, 2, 3)
    bank.store.append(insert(7, table=table), insert(4))
    bank.add(5)
    view = bank.start(*words)
    eventually(lambda: bank.failing() == [("bank", 3)])
    assert bank.rows() == [1, 2, 3]
    bank.database.sql("CREATE TABLE later(n int)")
    bank.database.sql("INSERT INTO parents VALUES (7)")
    view.catch_up()
    assert (bank.rows(), bank.rows(table)) == ([1, 2, 3, 4, 5], [7])
    eventually(lambda: not bank.log.health()["moves"].is_stuck)


def test_a_page_handler_receives_many_events_at_once(bank: Bank) -> None:
    bank.store.append(*map(insert, range(50)))
    bank.add(50, 51)
    view = bank.start("pages")
    view.catch_up()
    assert (bank.rows(), view.calls()) == (list(range(52)), 1)


def test_a_handler_cannot_commit(bank: Bank) -> None:
    bank.add(1)
    bank.store.append(insert(2, then="; COMMIT"))
    bank.start()
    eventually(lambda: bank.failing() == [("bank", 1)])
    assert bank.rows() == [1]
