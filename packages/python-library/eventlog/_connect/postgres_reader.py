"""Relays the outbox table in PostgreSQL, which is a queue: the relay deletes the rows that the log has stored.

A position is the last batch, "NUMBER IDS TOKENS", so that its rows can still be deleted after a crash. The database
also stores the number, and a mismatch reveals that one of the two was restored. src/features/connect/postgres
explains the trigger that orders the rows.
"""

import math
import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from eventlog._base.errors import Error, logger
from eventlog._base.waiting import monotonic
from eventlog._connect.claims import Action, Claim, ClaimRow, TableState, is_in_memory
from eventlog._connect.dead_letters import Event
from eventlog._connect.table import (
    DEFAULT_TABLE,
    IDLE_SECONDS,
    MAX_BATCH_BYTES,
    MAX_BATCH_ROWS,
    Batch,
    read_schema,
    with_id,
)
from eventlog._database.link import Link
from eventlog._database.statements import Rows
from eventlog._database.tables import TableName

# Transactions that NOTIFY commit one at a time. A process therefore notifies only once per interval, and the relay
# polls frequently for longer than that after each notification.
NOTIFY_SECONDS = 0.05
_FAST_POLLS_SECONDS = 0.1
_FAST_POLL_SECONDS = 0.01
_POLL_SECONDS = 0.1

MILLIS = "floor(extract(epoch FROM timestamp) * 1000)::bigint"

FIELDS = f"""id, topic::text AS topic, coalesce(key_bytes, convert_to(key, 'UTF8')) AS key,
    coalesce(value_bytes, convert_to(value, 'UTF8')) AS value,
    coalesce(headers_bytes, ARRAY(SELECT convert_to(part, 'UTF8') FROM jsonb_each_text(headers) AS header(name, value),
                                  unnest(ARRAY[name, header.value]) AS part)) AS headers,
    {MILLIS} AS millis, token::text AS token"""

_READ = f"""SELECT {FIELDS}, number, size
    FROM (SELECT *, sum(size) OVER (ORDER BY number, id) - size AS size_before
          FROM (SELECT id, token, {{number}} AS number, topic, key, value, headers, timestamp, key_bytes, value_bytes,
                       headers_bytes, coalesce(octet_length(value_bytes), octet_length(value), 0) AS size
                FROM {{table}} ORDER BY {{number}}, id LIMIT {MAX_BATCH_ROWS}) AS next) AS counted
    WHERE size_before < {MAX_BATCH_BYTES} ORDER BY number, id"""

_DELETE = """WITH gone AS (
        DELETE FROM {table} AS here
        USING unnest(CAST(:ids AS text)::bigint[], CAST(:tokens AS text)::uuid[]) AS given(id, token)
        WHERE here.id = given.id AND here.token = given.token)
    SELECT setval('{table}_batches', CAST(:number AS bigint))"""

# With synchronous_commit=off, a crash can lose visible transactions. A synchronous commit flushes all earlier ones.
_MAKE_DURABLE = (
    "SELECT set_config('synchronous_commit', 'on', true), pg_logical_emit_message(true, 'eventlog', '')::text"
)

_DESCRIBE = """SELECT EXISTS (SELECT FROM pg_index WHERE indrelid = '{table}'::regclass
                      AND pg_get_expr(indexprs, indrelid) = 'COALESCE(commit_number, id)') AS has_fast_layout,
    EXISTS (SELECT FROM pg_trigger WHERE tgrelid = '{table}'::regclass AND tgname = 'number_at_commit'
            AND tgenabled IN ('O', 'A')) AS has_trigger"""

# Excludes an adoption, and the relay of a copy of this log. The server releases it if this process falls silent.
_LOCK = """SELECT set_config('lock_timeout', '10s', true),
    set_config('idle_in_transaction_session_timeout', '30s', true),
    pg_advisory_xact_lock(hashtextextended(:name, 0))::text"""

_NOTE_LAST_ROW = """UPDATE {claims}
    SET detail = coalesce((SELECT id || ' ' || token FROM {table} ORDER BY id DESC LIMIT 1), '')
    WHERE kind = 'outbox' AND name = :name AND owner = :owner"""

# A durable log keeps the rows that were added after the log in memory had stopped.
_DISCARD = """DELETE FROM {table}
    WHERE CAST(:all AS bool) OR id <= (SELECT id FROM {table} WHERE id || ' ' || token = :last_row)"""


def count_batches(link: Link, table: TableName) -> int:
    return int(link.execute(f"SELECT last_value FROM {table}_batches")[0][0])


def create_table(link: Link, table: TableName) -> None:
    """Runs in the open transaction."""
    link.execute("SELECT set_config('search_path', :schema, true)", schema=table.schema)
    link.execute(read_schema("postgres_outbox").replace(DEFAULT_TABLE, table.name))


def to_event(id: int, topic: str, key: Any, value: Any, parts: list[Any], millis: int, token: str, *_: object) -> Event:
    headers = [(bytes(name or b""), _to_bytes(text)) for name, text in zip(parts[::2], parts[1::2], strict=False)]
    return Event(topic, -1, id, _to_bytes(key), _to_bytes(value), with_id(headers, token), millis)


class PostgresReader:
    is_at_start = False  # an adoption makes the database agree with the position

    def __init__(self, link: Link, table: TableName, name: str, claim: Claim, owner: str) -> None:
        self._link = link
        self._table = table
        self._name = name
        self._claim = claim
        self._owner = owner
        self._stored_tokens: set[str] = set()  # of the last batch
        self._has_paused = False  # since the last batch
        self._has_silent_writers = False  # rows have arrived since the last notification
        self._last_activity = monotonic()
        self._fast_polls_end = -math.inf

    def open(self, position: str, *, adopts: bool, is_first: bool) -> None:
        """`is_first`: the application has appended nothing through this log yet."""
        if position and not re.fullmatch(r"\d+ \S+ \S+", position):
            raise Error("the stored position belongs to another kind of source: choose a new name")
        with self._link.transaction():
            self._lock()
            with self._naming_privileges():
                self._claim_table(position, adopts, is_first)
            [(prepared,)] = self._link.execute("SELECT current_setting('max_prepared_transactions')")
        self._is_listening = prepared == "0" and self._link.listen("eventlog_outbox")

    def move(self, store: Callable[[Batch], None]) -> bool:
        with self._link.transaction():
            if not (rows := _whole_transactions(self._next_rows())):
                self._check_unchanged()
                return False
            self._link.execute(_MAKE_DURABLE)
        self._last_activity = monotonic()
        if self._has_paused and self._last_activity >= self._fast_polls_end:
            self._has_silent_writers = True
        self._has_paused = False
        batch = self._to_batch(rows)
        with self._link.transaction():
            self._lock()
            self._check_unchanged()
            store(batch)
            self._delete(batch.position)
            # The next batch makes the deletion durable. If a crash loses it before that, `open` repeats it.
            self._link.execute("SET LOCAL synchronous_commit = off")
        return True

    def wait(self, wake: int) -> None:
        """While writers notify, the pauses grow with the idle time."""
        now, pause = monotonic(), _POLL_SECONDS
        if now < self._fast_polls_end:
            pause = _FAST_POLL_SECONDS
        elif self._is_listening and not self._has_silent_writers:
            pause = min(max(now - self._last_activity, pause), IDLE_SECONDS)
        self._has_paused = True
        if self._link.wait(wake, now + pause):
            self._last_activity, self._has_silent_writers = monotonic(), False
            self._fast_polls_end = self._last_activity + _FAST_POLLS_SECONDS

    def close(self) -> None:
        if is_in_memory(self._owner):
            sql = _NOTE_LAST_ROW.format(claims=self._table.sibling("eventlog_owners"), table=self._table)
            self._link.execute(sql, name=self._table.name, owner=self._owner)

    def _lock(self) -> None:
        self._link.execute(_LOCK, name=f"outbox {self._table}")

    @contextmanager
    def _naming_privileges(self) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            cause = getattr(error, "orig", error)  # SQLAlchemy wraps the driver's error
            if "42501" not in (getattr(cause, "sqlstate", None), getattr(cause, "pgcode", None)):
                raise
            raise Error(
                f"{str(cause).splitlines()[0]}. As the schema's owner, run the SQL of `eventlog outbox schema "
                f"postgres`. Then grant the relay SELECT and DELETE on {self._table}, SELECT and UPDATE on its "
                "sequence, and SELECT, INSERT and UPDATE on eventlog_owners"
            ) from error

    def _claim_table(self, position: str, adopts: bool, is_first: bool) -> None:
        """Creates the table if necessary, and resumes after the log's position."""
        row, in_log = ClaimRow(self._link, self._table, "outbox", self._table.name), int(position.split(" ")[0] or 0)
        row.lock()
        previous, exists = row.read(), self._table.exists(self._link)
        self._batches = count_batches(self._link, self._table) if exists else 0
        state = TableState(exists, self._batches > 0 or in_log == 1, self._batches > 0 and not position)
        action = self._claim.take(row, self._owner, state, knows_position=bool(position), adopts=adopts)
        if not exists:
            create_table(self._link, self._table)
        self._has_fast_layout = self._inspect()
        if action is Action.DISCARD and previous is not None:
            discards_all = is_first and is_in_memory(self._owner)
            self._link.execute(_DISCARD.format(table=self._table), all=discards_all, last_row=previous.detail)
        elif position:
            if not adopts:
                self._compare(in_log)
            self._delete(position)
        elif self._batches > 0 and not is_in_memory(self._owner):
            logger.warning(
                "this log has no position for the outbox, but %s has delivered events before; they are missing here "
                "if the log is new or was restored from a backup",
                self._table,
            )

    def _check_unchanged(self) -> None:
        """The table can be adopted, or a dump restored, without ending this session. `open` then diagnoses it."""
        self._claim.check()
        if count_batches(self._link, self._table) != self._batches:
            raise Error(f"{self._table}_batches was changed while the relay was running")

    def _next_rows(self) -> Rows:
        """Repeats the query if the table has just been upgraded."""
        while True:
            number = "coalesce(commit_number, id)" if self._has_fast_layout else "commit_number"
            rows = self._link.execute(_READ.format(table=self._table, number=number))
            if not rows or self._inspect() == self._has_fast_layout:
                return rows
            self._has_fast_layout = not self._has_fast_layout

    def _to_batch(self, rows: Rows) -> Batch:
        if any(row[-2] is None for row in rows):
            raise Error(f"a row of {self._table} was added without the trigger number_at_commit")
        ids, tokens = ",".join(str(row[0]) for row in rows), [row[-3] for row in rows]
        if not self._stored_tokens.isdisjoint(tokens):  # a pooler can hide a crash that has lost the last deletion
            raise Error(f"rows that the log has stored are back in {self._table}")
        return Batch([to_event(*row) for row in rows], f"{self._batches + 1} {{{ids}}} {{{','.join(tokens)}}}", {})

    def _delete(self, position: str) -> None:
        number, ids, tokens = position.split(" ")
        self._link.execute(_DELETE.format(table=self._table), ids=ids, tokens=tokens, number=int(number))
        self._batches, self._stored_tokens = int(number), set(tokens.replace('"', "").strip("{}").split(","))

    def _inspect(self) -> bool:
        [(has_fast_layout, has_trigger)] = self._link.execute(_DESCRIBE.format(table=self._table))
        if has_fast_layout and not has_trigger:
            raise Error(f"the trigger number_at_commit of {self._table} is missing or disabled: run its schema again")
        return bool(has_fast_layout)

    def _compare(self, in_log: int) -> None:
        """The database may be one batch behind, because a batch is stored in the log before it is deleted."""
        if in_log - self._batches in (0, 1):
            return
        what, remedy = "the database", "Delete the rows that the log already contains"
        if self._batches > in_log:
            what, remedy = (
                "another relay has read the outbox, or this log",
                "Insert the missing events again, if you can",
            )
        raise Error(
            f"{what} was restored from a backup: batch {in_log} of {self._table} is the last one in the log, but batch "
            f"{self._batches} is the last one that the database delivered. {remedy}. Then run "
            f"{self._claim.adopt_command}",
            "DURABLE_DATA_MISSING",
        )


def _whole_transactions(rows: Rows) -> Rows:
    """At a limit, the last transaction may be incomplete, so it is left for the next batch unless it is alone."""
    if len(rows) < MAX_BATCH_ROWS and sum(row[-1] for row in rows) < MAX_BATCH_BYTES:
        return rows
    return [row for row in rows if row[-2] != rows[-1][-2]] or rows


def _to_bytes(value: bytes | memoryview | None) -> bytes | None:
    return None if value is None else bytes(value)
