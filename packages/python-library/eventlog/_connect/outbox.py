"""The transactional outbox."""

import re
from collections.abc import Mapping
from contextlib import closing, suppress
from datetime import datetime
from typing import Any, NamedTuple, ParamSpec, TypeVar, overload

from eventlog import _core
from eventlog._base.arguments import Bytes, Headers, Value, check_name
from eventlog._base.errors import Error
from eventlog._base.time import Duration, to_millis
from eventlog._base.tracing import traced
from eventlog._connect.connector import Connector
from eventlog._connect.database import Driver
from eventlog._connect.dead_letters import Event
from eventlog._connect.postgres_table import PostgresTable
from eventlog._connect.relay import Relay
from eventlog._connect.sqlite_table import SqliteTable
from eventlog._connect.table import Table
from eventlog._jobs.call import DeferredJob
from eventlog._jobs.job_ref import JobRef
from eventlog._jobs.task import Task, TrackedTask, call_of
from eventlog._topics.log_state import LogState

_P = ParamSpec("_P")
_R = TypeVar("_R")

_MAX_RECORD_BYTES = 1 << 20
_RECORD_OVERHEAD_BYTES = 100  # includes the header `id`
_HEADER_OVERHEAD_BYTES = 6
_TOPIC = re.compile(r"(?!__|\.\.?$)[a-zA-Z0-9._-]{1,249}")


class Backlog(NamedTuple):
    """The committed rows of an outbox that are not in the log yet."""

    rows: int
    age: float
    """In seconds since the timestamp of the oldest row. 0 without rows."""


class Outbox(Connector):
    """Stores events and jobs in the application's database transaction. Returned by `Log.outbox`.

    Each committed row reaches the log exactly once, in commit order, with a unique header `id` unless it has one. A row
    that the log rejects goes to the topic `<name>.dead-letters`. The relay retries all other errors indefinitely.
    """

    def __init__(self, log: LogState, driver: Driver, name: str | None, table: str) -> None:
        name = f"{driver.dialect}-outbox" if name is None else name
        if driver.dialect == "sqlite" and table != "eventlog_outbox":
            raise ValueError("table can be set only for PostgreSQL")
        its_table: Table = (
            SqliteTable(log, name, driver) if driver.dialect == "sqlite" else PostgresTable(table, driver)
        )
        self._table = its_table
        self._driver = driver
        if not driver.has_migrations:
            with closing(driver.connect()) as connection:
                its_table.create(connection)
        super().__init__(log, name, lambda: Relay(log, name, its_table))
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
        self._runner()
        if not _TOPIC.fullmatch(check_name(topic, "topic")):
            raise ValueError(f"{topic!r} is not a valid topic name")
        headers = traced(headers)
        pairs = list(headers.items() if isinstance(headers, Mapping) else headers or ())
        _core.Draft(value, key, pairs, timestamp, None, None)  # validates the types
        if (millis := self._log.native.now_millis() if timestamp is None else to_millis(timestamp)) < 0:
            raise ValueError(f"the timestamp must not be before 1970, but is {timestamp}")
        encoded = [(_to_bytes(name), _to_bytes(text)) for name, text in pairs]
        stored_key = None if key is None else _to_bytes(key)
        stored_value = None if isinstance(value, _core.Delete) else _to_bytes(value)
        size = len(stored_key or b"") + len(stored_value or b"") + _RECORD_OVERHEAD_BYTES
        if (size := size + sum(len(a) + len(b) + _HEADER_OVERHEAD_BYTES for a, b in encoded)) > _MAX_RECORD_BYTES:
            raise Error(f"the record has about {size} bytes, but the limit is {_MAX_RECORD_BYTES}", "RECORD_TOO_LARGE")
        self._table.insert(transaction, Event(topic, -1, 0, stored_key, stored_value, encoded, millis))

    @overload
    def put(self, transaction: Any, task: Task[_P, Any], /, *args: _P.args, **kwargs: _P.kwargs) -> None: ...
    @overload
    def put(
        self, transaction: Any, task: TrackedTask[_P, _R], /, *args: _P.args, **kwargs: _P.kwargs
    ) -> JobRef[_R]: ...
    def put(
        self, transaction: Any, task: Task[..., Any] | TrackedTask[..., Any], /, *args: Any, **kwargs: Any
    ) -> JobRef[Any] | None:
        """Adds a job to the open transaction, as `append` adds a record.

        For a task from `Task.options`, returns a reference, which can be used after the commit. `unique` is not
        supported. A delay counts from this call.
        """
        call = call_of(task, args, kwargs)
        if call.queue.log.identity != self._log.identity:
            raise Error(f"queue {call.queue.name} belongs to another log", "WRONG_LOG")
        if not call.is_tracked:
            due = call.queue.due(call.when)
            self.append(transaction, call.queue.name, call.value, headers=call.headers(), timestamp=due)
            return None
        job = DeferredJob(call)
        self.append(transaction, job.topic.name, job.value, key=job.key, headers=job.headers, timestamp=job.timestamp)
        return job.ref

    def backlog(self) -> Backlog:
        """Queries the database, in any process. In PostgreSQL, the cost grows with the number of rows."""
        with closing(self._driver.connect()) as connection:
            rows, millis = self._table.backlog(connection, self._table.last_id(connection))
        return Backlog(rows, 0 if millis is None else max(self._log.native.now_millis() - millis, 0) / 1000)

    def catch_up(self, timeout: Duration | None = None) -> None:
        """Waits until the log has all rows that are committed now, whichever process relays. Raises `TimeoutError`."""
        with closing(self._driver.connect()) as connection:
            last_id = self._table.last_id(connection)
            self._wait_until(lambda: not self._table.has_backlog(connection, last_id), timeout)

    def close(self) -> None:
        """Ends the relay after its current batch. Another process then takes over. `append` raises `Closed`.

        Rows that are not relayed yet stay in the table for the next relay. To relay them first, call `catch_up`.
        """
        with suppress(ValueError):
            self._log.pending_jobs.remove(self._find_job)
        super().close()

    def _find_job(self, topic: str, key: str) -> _core.Record | None:
        with self._driver.reading() as connection:
            row = self._table.find(connection, topic, key)
        return None if row is None else _core.make_record(topic, 0, -1, row.draft())


def _to_bytes(text: Bytes) -> bytes:
    return text.encode(errors="surrogateescape") if isinstance(text, str) else bytes(text)
