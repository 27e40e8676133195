"""The transactional outbox."""

from collections.abc import Iterable
from contextlib import closing, suppress
from datetime import datetime
from functools import partial
from typing import Any, NamedTuple, overload

from eventlog import _core
from eventlog._base.arguments import Bytes, Headers, Value
from eventlog._base.errors import Error, logger
from eventlog._base.public import public
from eventlog._base.time import Duration, to_millis
from eventlog._base.tracing import traced
from eventlog._base.waiting import in_thread
from eventlog._connect.connector import Connector, check_connector_name
from eventlog._connect.dead_letters import Event
from eventlog._connect.outbox_rows import to_rows
from eventlog._connect.postgres_table import PostgresTable
from eventlog._connect.relay import OtherDatabase, Relay
from eventlog._connect.sqlite_table import SqliteTable
from eventlog._connect.table import DEFAULT_TABLE, Table
from eventlog._database.driver import Driver
from eventlog._database.own_loop import off_loop
from eventlog._jobs.call import Call, DeferredJob
from eventlog._jobs.job_ref import JobRef
from eventlog._jobs.task import Task, TrackedTask, call_of
from eventlog._topics.items import Item, with_headers
from eventlog._topics.log_state import LogState


@public
class Backlog(NamedTuple):
    """The committed rows of an outbox that are not in the log yet."""

    rows: int
    age: float
    """In seconds since the timestamp of the oldest row. 0 without rows."""


@public
class Outbox(Connector):
    """Stores events and jobs in the application's database transaction. Returned by `Log.outbox`.

    Each committed row reaches the log exactly once, in commit order, with a unique header `id` unless it has one. A row
    that the log rejects goes to the topic `<name>.dead-letters`. The relay retries all other errors indefinitely. If
    the table belongs to another log, the relay reads no row, and appends reach that log. They raise `Error` instead if
    this log is in memory ("WRONG_LOG"), or if the relay with this name works on another database ("GROUP_ACTIVE").
    """

    def __init__(self, log: LogState, driver: Driver, name: str | None, table: str, relay: bool) -> None:
        name = check_connector_name(f"{driver.dialect}-outbox" if name is None else name)
        if driver.dialect == "sqlite" and table != DEFAULT_TABLE:
            raise ValueError("table can be set only for PostgreSQL")
        its_table: Table = (
            SqliteTable(log, name, driver) if driver.dialect == "sqlite" else PostgresTable(log, name, driver, table)
        )
        self._table = its_table
        self._driver = driver
        self._relays = relay
        self._is_test = log.is_in_memory
        self._tracked_queues: set[str] = set()  # their topics are set up for jobs with references
        self._is_foreign = False  # a log in memory has found the table of another log
        with suppress(Error):  # so that it can be adopted
            self._prepare()
        super().__init__(log, name, "outbox", driver, (lambda: Relay(log, name, driver, its_table)) if relay else None)
        log.pending_jobs.append(self._find_job)

    def append(
        self,
        transaction: Any,
        topic: str,
        value: Value,
        *,
        key: Bytes | None = None,
        headers: Headers | None = None,
        timestamp: datetime | None = None,
    ) -> None:
        """Adds a record to the open transaction of a connection, a cursor or an SQLAlchemy session.

        It reaches the topic after the commit, and never after a rollback. A missing topic is created. Raises `Error`
        ("RECORD_TOO_LARGE") for more than 1 MiB, and the driver's own exceptions.
        """
        self._insert(transaction, self._rows(topic, [(key, value, traced(headers))], timestamp))

    async def aappend(
        self,
        transaction: Any,
        topic: str,
        value: Value,
        *,
        key: Bytes | None = None,
        headers: Headers | None = None,
        timestamp: datetime | None = None,
    ) -> None:
        """`append` for an `AsyncSession`, an `AsyncConnection`, or a connection of asyncpg or async psycopg."""
        await self._ainsert(transaction, self._rows(topic, [(key, value, traced(headers))], timestamp))

    def extend(self, transaction: Any, topic: str, values: Iterable[Item], *, headers: Headers | None = None) -> None:
        """Adds many records, with far fewer statements than `append`. If one is invalid, none is added.

        Each item is a value, (key, value), or (key, value, headers). `headers` are added to every record.
        """
        self._insert(transaction, self._rows(topic, with_headers(values, headers), None))

    async def aextend(
        self, transaction: Any, topic: str, values: Iterable[Item], *, headers: Headers | None = None
    ) -> None:
        """`extend` for the transactions that `aappend` takes."""
        await self._ainsert(transaction, self._rows(topic, with_headers(values, headers), None))

    @overload
    def put[**P](self, transaction: Any, task: Task[P, Any], /, *args: P.args, **kwargs: P.kwargs) -> None: ...
    @overload
    def put[**P, R](
        self, transaction: Any, task: TrackedTask[P, R], /, *args: P.args, **kwargs: P.kwargs
    ) -> JobRef[R]: ...
    def put(
        self, transaction: Any, task: Task[..., Any] | TrackedTask[..., Any], /, *args: Any, **kwargs: Any
    ) -> JobRef[Any] | None:
        """Adds a job to the open transaction, as `append` adds a record.

        For a task from `Task.options`, returns a reference, which can be used after the commit. `unique` is not
        supported. A delay counts from this call.
        """
        call = call_of(task, args, kwargs)
        if self._needs_topics(call):
            off_loop(partial(self._open_topics, call))
        rows, ref = self._job(call)
        self._insert(transaction, rows)
        return ref

    @overload
    async def aput[**P](self, transaction: Any, task: Task[P, Any], /, *args: P.args, **kwargs: P.kwargs) -> None: ...
    @overload
    async def aput[**P, R](
        self, transaction: Any, task: TrackedTask[P, R], /, *args: P.args, **kwargs: P.kwargs
    ) -> JobRef[R]: ...
    async def aput(
        self, transaction: Any, task: Task[..., Any] | TrackedTask[..., Any], /, *args: Any, **kwargs: Any
    ) -> JobRef[Any] | None:
        """`put` for the transactions that `aappend` takes."""
        call = call_of(task, args, kwargs)
        if self._needs_topics(call):
            await in_thread(self._open_topics, call)
        rows, ref = self._job(call)
        await self._ainsert(transaction, rows)
        return ref

    def pending(self, transaction: Any) -> list[_core.Record]:
        """Returns the records and jobs that the open transaction has added, for tests that never commit.

        Their offset is -1. In a database in memory, the result includes the commits since the last `catch_up`.
        """
        rows = self._driver.run(transaction, self._table.uncommitted(self._table.committed_id()))
        return [_to_record(row) for row in rows]

    async def apending(self, transaction: Any) -> list[_core.Record]:
        """`pending` for the transactions that `aappend` takes."""
        rows = await self._driver.arun(transaction, self._table.uncommitted(await in_thread(self._table.committed_id)))
        return [_to_record(row) for row in rows]

    def backlog(self) -> Backlog:
        """Queries the database, in any process. In PostgreSQL, the cost grows with the number of rows."""
        with closing(self._driver.connect()) as link:
            rows, millis = self._table.backlog(link)
        return Backlog(rows, 0 if millis is None else max(self._log.native.now_millis() - millis, 0) / 1000)

    def catch_up(self, timeout: Duration | None = None) -> None:
        """Waits until the log has all rows that are committed now, whichever process relays.

        Raises `TimeoutError`, or `Error` if the table needs adoption ("WRONG_LOG", "DURABLE_DATA_MISSING").
        """
        last_id: int | None = None

        def is_done() -> bool:
            nonlocal last_id
            if isinstance(error := self._relay_error(), OtherDatabase):
                raise Error(str(error), error.reason)
            if last_id is None:
                last_id = self._table.last_id(link, relays=self._relays)
            return last_id is not None and not self._table.has_backlog(link, last_id)

        with closing(self._driver.connect()) as link:
            self._wait_until(is_done, timeout, "DURABLE_DATA_MISSING")

    def close(self) -> None:
        """Ends the relay after its current batch. Another process then takes over. `append` raises `Closed`.

        Rows that are not relayed yet stay in the table for the next relay. To relay them first, call `catch_up`.
        """
        with suppress(ValueError):
            self._log.pending_jobs.remove(self._find_job)
        super().close()

    def _prepare(self) -> None:
        """Raises for wrong arguments, and in a test for another log's table. The relay retries all other errors."""
        try:
            self._table.prepare(relays=self._relays)
            self._is_foreign = False
        except Exception as error:
            if self._is_foreign_to_test(error):
                self._is_foreign = True
                raise
            if isinstance(error, TypeError | ValueError) and not self._driver.has_migrations:
                raise
            logger.debug("cannot prepare the outbox table yet", exc_info=True)

    def _is_foreign_to_test(self, error: Exception) -> bool:
        return self._is_test and isinstance(error, Error) and error.reason == "WRONG_LOG"

    def _relay_error(self) -> Exception | None:
        """Raises `Closed`."""
        return None if (runner := self._runner()) is None else runner.supervisor.error

    def _rows(self, topic: str, items: Iterable[Item], timestamp: datetime | None) -> list[Event]:
        error = self._relay_error()
        if isinstance(error, Error) and (isinstance(error, OtherDatabase) or self._is_foreign_to_test(error)):
            raise Error(str(error), error.reason)
        if (millis := self._log.native.now_millis() if timestamp is None else to_millis(timestamp)) < 0:
            raise ValueError(f"the timestamp must not be before 1970, but is {timestamp}")
        return to_rows(topic, items, millis)

    def _insert(self, transaction: Any, rows: list[Event]) -> None:
        if self._table.must_prepare or self._is_foreign:
            off_loop(self._prepare)
        if rows:
            self._driver.run(transaction, self._table.insert(rows))

    async def _ainsert(self, transaction: Any, rows: list[Event]) -> None:
        if self._table.must_prepare or self._is_foreign:
            await in_thread(self._prepare)
        if rows:
            await self._driver.arun(transaction, self._table.insert(rows))

    def _needs_topics(self, call: Call) -> bool:
        if call.queue.log.identity != self._log.identity:
            raise Error(f"queue {call.queue.name} belongs to another log", "WRONG_LOG")
        return call.is_tracked and call.queue.name not in self._tracked_queues

    def _open_topics(self, call: Call) -> None:
        DeferredJob(call)  # the first one of a queue creates and alters topics, which waits for fsyncs
        self._tracked_queues.add(call.queue.name)

    def _job(self, call: Call) -> tuple[list[Event], JobRef[Any] | None]:
        if not call.is_tracked:
            item = None, call.value, traced(call.headers())
            return self._rows(call.queue.name, [item], call.queue.due(call.when)), None
        job = DeferredJob(call)
        return self._rows(job.topic.name, [(job.key, job.value, job.headers)], job.timestamp), job.ref

    def _find_job(self, topic: str, key: str) -> _core.Record | None:
        row = self._driver.query(self._table.find(topic, key))
        return None if row is None else _to_record(row)


def _to_record(row: Event) -> _core.Record:
    return _core.make_record(row.topic, 0, -1, row.draft())
