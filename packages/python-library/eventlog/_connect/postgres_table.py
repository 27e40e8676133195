"""The outbox table in PostgreSQL, which is a queue: the relay deletes the rows that the log has stored.

A position is the last batch, "NUMBER IDS TOKENS", so that its rows can still be deleted after a crash. The database
also stores the number, and a mismatch reveals that one of the two was restored. src/components/connect/postgres
explains the trigger that orders the rows.
"""

import math
import re
from typing import Any

from eventlog._base.errors import Error, logger
from eventlog._base.waiting import monotonic, wait
from eventlog._connect.database import Driver, create_if_missing, execute, table_exists
from eventlog._connect.dead_letters import Event
from eventlog._connect.table import MAX_BATCH_BYTES, MAX_BATCH_ROWS, POLL_SECONDS, Batch, read_schema, with_id

_DEFAULT_TABLE = "public.eventlog_outbox"  # in the schema file

# Transactions that NOTIFY commit one at a time. A process therefore notifies only once per interval, and the relay
# polls frequently for longer than that after each notification.
_NOTIFY_SECONDS = 0.05
_FAST_POLLS_SECONDS = 0.1
_FAST_POLL_SECONDS = 0.01

_INSERT = """INSERT INTO {table}(topic, key_bytes, value_bytes, headers_bytes, timestamp)
    VALUES (CAST(:topic AS text), :key, :value, CAST(:headers AS bytea[]),
            timestamptz 'epoch' + CAST(:millis AS bigint) * interval '1 ms')"""

# A transaction that has notified cannot be prepared.
_INSERT_AND_NOTIFY = f"""WITH added AS ({_INSERT})
    SELECT pg_notify('eventlog_outbox', '{{table}}') WHERE current_setting('max_prepared_transactions') = '0'"""

_MILLIS = "floor(extract(epoch FROM timestamp) * 1000)::bigint"

_FIELDS = f"""id, topic::text AS topic, coalesce(key_bytes, convert_to(key, 'UTF8')) AS key,
    coalesce(value_bytes, convert_to(value, 'UTF8')) AS value,
    coalesce(headers_bytes, ARRAY(SELECT convert_to(part, 'UTF8') FROM jsonb_each_text(headers) AS header(name, value),
                                  unnest(ARRAY[name, header.value]) AS part)) AS headers,
    {_MILLIS} AS millis"""

_READ = f"""SELECT {_FIELDS}, token::text AS token, number, size
    FROM (SELECT *, sum(size) OVER (ORDER BY number, id) - size AS size_before
          FROM (SELECT id, token, {{number}} AS number, topic, key, value, headers, timestamp, key_bytes, value_bytes,
                       headers_bytes, coalesce(octet_length(value_bytes), octet_length(value), 0) AS size
                FROM {{table}} ORDER BY {{number}}, id LIMIT {MAX_BATCH_ROWS}) AS next) AS counted
    WHERE size_before < {MAX_BATCH_BYTES} ORDER BY number, id"""

# The next batch makes the deletion durable. If a crash loses it before that, the next reader repeats it.
_DELETE = """WITH gone AS (
        DELETE FROM {table} AS here USING unnest(CAST(:ids AS bigint[]), CAST(:tokens AS uuid[])) AS given(id, token)
        WHERE here.id = given.id AND here.token = given.token)
    SELECT setval('{table}_batches', CAST(:number AS bigint)), set_config('synchronous_commit', 'off', true)"""

# With synchronous_commit=off, a crash can lose visible transactions. A synchronous commit flushes all earlier ones.
_MAKE_DURABLE = "SELECT set_config('synchronous_commit', 'on', true), pg_logical_emit_message(true, 'eventlog', '')"

_DESCRIBE = """SELECT EXISTS (SELECT FROM pg_index WHERE indrelid = '{table}'::regclass
                      AND pg_get_expr(indexprs, indrelid) = 'COALESCE(commit_number, id)') AS has_fast_layout,
    EXISTS (SELECT FROM pg_trigger WHERE tgrelid = '{table}'::regclass AND tgname = 'number_at_commit'
            AND tgenabled IN ('O', 'A')) AS has_trigger"""

# If the relay's machine dies, keepalives make the server end the session and release its lock.
_SETTINGS = """SET default_transaction_isolation = 'read committed'; SET lock_timeout = '10s';
    SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 4;
    LISTEN eventlog_outbox"""


class PostgresTable:
    def __init__(self, table: str, driver: Driver) -> None:
        if not isinstance(table, str) or not re.fullmatch(r"([a-z_][a-z0-9_]*\.)?[a-z_][a-z0-9_]*", table):
            raise ValueError(f"table must consist of lowercase letters, digits and '_', with any schema, not {table!r}")
        self._table = table if "." in table else f"public.{table}"
        self._driver = driver
        self._next_notification = -math.inf

    def create(self, connection: Any) -> None:
        create_if_missing(connection, self._table, read_schema("postgres_outbox").replace(_DEFAULT_TABLE, self._table))

    def open_reader(self, position: str) -> "_Reader":
        connection = self._driver.connect()
        try:
            return _Reader(connection, self._table, position)
        except BaseException:
            connection.close()
            raise

    def insert(self, transaction: Any, row: Event) -> None:
        sql = _INSERT
        if (now := monotonic()) >= self._next_notification:
            sql, self._next_notification = _INSERT_AND_NOTIFY, now + _NOTIFY_SECONDS
        headers = [part for header in row.headers for part in header] or None
        fields = {"topic": row.topic, "key": row.key, "value": row.value, "headers": headers, "millis": row.millis}
        execute(transaction, sql.format(table=self._table), **fields)

    def last_id(self, connection: Any) -> int:
        return int(execute(connection, f"SELECT coalesce(max(id), 0) FROM {self._table}")[0][0])

    def backlog(self, connection: Any, last_id: int) -> tuple[int, int | None]:
        sql = f"SELECT count(*), min({_MILLIS}) FROM {self._table} WHERE id <= :id"
        [(rows, millis)] = execute(connection, sql, id=last_id)
        return rows, millis

    def has_backlog(self, connection: Any, last_id: int) -> bool:
        return bool(execute(connection, f"SELECT 1 FROM {self._table} WHERE id <= :id LIMIT 1", id=last_id))

    def find(self, connection: Any, topic: str, key: str) -> Event | None:
        sql = f"SELECT {_FIELDS} FROM {self._table} WHERE topic = :topic AND key_bytes = :key"
        return next((_to_event(*row) for row in execute(connection, sql, topic=topic, key=key.encode())), None)


class _Reader:
    def __init__(self, connection: Any, table: str, position: str) -> None:
        self._connection = connection
        self._table = table
        self._fast_polls_end = -math.inf
        if hasattr(connection, "add_notify_handler"):  # psycopg 3 would collect the notifications
            connection.add_notify_handler(lambda notification: None)
        execute(connection, _SETTINGS)
        lock = "SELECT pg_try_advisory_lock(hashtextextended(:name, 0))"
        if execute(connection, lock, name=f"outbox {table}") != [(True,)]:
            raise Error(f"another relay has locked {table}, or a pooler shares this connection", "LOCKED")
        if not table_exists(connection, table):
            raise Error(f"the table {table} does not exist")
        self._has_fast_layout = self._inspect()
        self._batches = self._count_batches()
        if position:
            self._compare(position)
            self.note_stored(position)
        elif self._batches > 0:
            logger.warning(
                "this log has no position for the outbox, but %s has delivered events before; they are missing here "
                "if the log is new or was restored from a backup",
                table,
            )

    def read(self) -> Batch | None:
        if not (rows := _whole_transactions(self._next_rows())):
            return None
        if any(row[-2] is None for row in rows):
            raise Error(f"a row of {self._table} was added without the trigger number_at_commit")
        if self._count_batches() != self._batches:  # by the restore of a dump, which the next reader diagnoses
            raise Error(f"{self._table}_batches was changed while the relay was running")
        execute(self._connection, _MAKE_DURABLE)
        ids, tokens = ",".join(str(row[0]) for row in rows), ",".join(row[-3] for row in rows)
        return Batch([_to_event(*row[:-2]) for row in rows], f"{self._batches + 1} {{{ids}}} {{{tokens}}}", {})

    def note_stored(self, position: str) -> None:
        number, ids, tokens = position.split(" ")
        execute(self._connection, _DELETE.format(table=self._table), ids=ids, tokens=tokens, number=int(number))
        self._batches = int(number)

    def wait(self, wake: int) -> None:
        if isinstance(notifications := self._connection.notifies, list):  # of psycopg2
            notifications.clear()
        pause = _FAST_POLL_SECONDS if monotonic() < self._fast_polls_end else POLL_SECONDS
        if wait([wake, self._connection.fileno()], monotonic() + pause):
            self._fast_polls_end = monotonic() + _FAST_POLLS_SECONDS

    def close(self) -> None:
        self._connection.close()

    def _next_rows(self) -> list[tuple[Any, ...]]:
        """Repeats the query if the table has just been upgraded."""
        while True:
            number = "coalesce(commit_number, id)" if self._has_fast_layout else "commit_number"
            rows = execute(self._connection, _READ.format(table=self._table, number=number))
            if not rows or self._inspect() == self._has_fast_layout:
                return rows
            self._has_fast_layout = not self._has_fast_layout

    def _count_batches(self) -> int:
        [(batches,)] = execute(self._connection, f"SELECT last_value FROM {self._table}_batches")
        return int(batches)

    def _inspect(self) -> bool:
        [(has_fast_layout, has_trigger)] = execute(self._connection, _DESCRIBE.format(table=self._table))
        if has_fast_layout and not has_trigger:
            raise Error(f"the trigger number_at_commit of {self._table} is missing or disabled: run its schema again")
        return bool(has_fast_layout)

    def _compare(self, position: str) -> None:
        """The database may be one batch behind, because a batch is stored in the log before it is deleted."""
        if not re.fullmatch(r"\d+ \S+ \S+", position):
            raise Error("the stored position belongs to another kind of source: choose a new name")
        if (in_log := int(position.partition(" ")[0])) - self._batches in (0, 1):
            return
        what, remedy = "the database", "Delete the rows that the log already contains"
        if self._batches > in_log:
            what, remedy = "another log has read the outbox, or this log", "Insert the missing events again, if you can"
        raise Error(
            f"{what} was restored from a backup: batch {in_log} of {self._table} is the last one in the log, but batch "
            f"{self._batches} is the last one that the database delivered. {remedy}. Then run "
            f"SELECT setval('{self._table}_batches', {in_log})",
            "DURABLE_DATA_MISSING",
        )


def _whole_transactions(rows: list[tuple[Any, ...]]) -> list[tuple[Any, ...]]:
    """At a limit, the last transaction may be incomplete, so it is left for the next batch unless it is alone."""
    if len(rows) < MAX_BATCH_ROWS and sum(row[-1] for row in rows) < MAX_BATCH_BYTES:
        return rows
    return [row for row in rows if row[-2] != rows[-1][-2]] or rows


def _to_event(id: int, topic: str, key: Any, value: Any, parts: list[Any], millis: int, token: str = "") -> Event:
    headers = [(bytes(name or b""), _to_bytes(text)) for name, text in zip(parts[::2], parts[1::2], strict=False)]
    return Event(topic, -1, id, _to_bytes(key), _to_bytes(value), with_id(headers, token) if token else headers, millis)


def _to_bytes(value: bytes | memoryview | None) -> bytes | None:
    return None if value is None else bytes(value)
