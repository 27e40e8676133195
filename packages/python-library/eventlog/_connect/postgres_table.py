"""The outbox table in PostgreSQL. Appends use the table that the relay's connection finds, whatever their own path."""

import math
import re
from collections.abc import Sequence
from contextlib import closing

from eventlog._base.errors import Error
from eventlog._base.waiting import monotonic
from eventlog._connect.claims import Claim, ClaimRow, is_in_memory
from eventlog._connect.dead_letters import Event, StoredHeaders
from eventlog._connect.postgres_reader import (
    FIELDS,
    MILLIS,
    NOTIFY_SECONDS,
    PostgresReader,
    count_batches,
    create_table,
    to_event,
)
from eventlog._connect.table import stored_position
from eventlog._database.driver import Driver
from eventlog._database.link import Link
from eventlog._database.statements import Statement, Steps, statement
from eventlog._database.tables import TableName, locate
from eventlog._topics.log_state import LogState

_UNSUPPORTED_IN_SCHEMA = "$'%\\:"  # statements contain the name in string literals
_ROWS_PER_INSERT = 400  # a statement is limited to 1 GB

_INSERT = """INSERT INTO {table}(topic, timestamp, key_bytes, value_bytes, headers_bytes)
    SELECT CAST(:topic AS text), timestamptz 'epoch' + CAST(:millis AS bigint) * interval '1 ms', """
_ONE_ROW = "CAST(:key AS bytea), CAST(:value AS bytea), CAST(:headers AS text)::bytea[]"
_MANY_ROWS = """key, value, headers::bytea[]
    FROM unnest(CAST(:key AS bytea[]), CAST(:value AS bytea[]), CAST(:headers AS text[]))
    AS given(key, value, headers)"""

# A transaction that has notified cannot be prepared.
_AND_NOTIFY = """WITH added AS ({insert})
    SELECT pg_notify('eventlog_outbox', '{table}'::regclass::oid::text)::text
    WHERE current_setting('max_prepared_transactions') = '0'"""

# A visible row whose transaction is in progress is our own. Savepoints have later IDs, which xmin holds modulo 2^32.
_UNCOMMITTED = f"""SELECT {FIELDS} FROM {{table}},
        LATERAL (SELECT pg_current_xact_id_if_assigned()::text::bigint) AS own(xact),
        LATERAL (SELECT (xmin::text::bigint - own.xact) & 4294967295) AS later(distance)
    WHERE CASE WHEN later.distance < 2147483648
               THEN pg_xact_status((own.xact + later.distance)::text::xid8) = 'in progress' END ORDER BY id"""


class PostgresTable:
    def __init__(self, log: LogState, name: str, driver: Driver, table: str) -> None:
        if not isinstance(table, str) or not re.fullmatch(r"([a-z_][a-z0-9_]*\.)?[a-z_][a-z0-9_]*", table):
            raise ValueError(f"table must consist of lowercase letters, digits and '_', with any schema, not {table!r}")
        self._log = log
        self._name = name
        self._driver = driver
        schema, _, bare_name = table.rpartition(".")
        self._given = self._table = TableName(schema, bare_name)
        self._claim = Claim(log, name)
        self._next_notification = -math.inf
        self.must_prepare = True

    def prepare(self, *, relays: bool) -> None:
        with closing(self._driver.connect()) as link:
            with link.transaction():
                self._create(link, self._locate(link))
            self.must_prepare = False
            if relays and self._log.is_in_memory:  # the log of an earlier test may still be relaying
                self.open_reader(link, stored_position(self._log, self._name), adopts=False, is_first=True)

    @property
    def id(self) -> str:
        return self._claim.detail

    def stored_id(self, link: Link) -> str | None:
        with link.transaction():
            table = self._locate(link)
            claim = ClaimRow(link, table, "outbox", table.name).read()
        return None if claim is None else claim.detail

    def open_reader(self, link: Link, position: str, *, adopts: bool, is_first: bool = False) -> PostgresReader:
        with link.transaction():
            table = self._locate(link)
        reader = PostgresReader(link, table, self._name, self._claim, self._log.native.lineage())
        reader.open(position, adopts=adopts, is_first=is_first)
        self.must_prepare = False
        return reader

    def insert(self, rows: Sequence[Event]) -> Steps[None]:
        for start in range(0, len(rows), _ROWS_PER_INSERT):
            part = rows[start : start + _ROWS_PER_INSERT]
            fields: dict[str, object] = {"topic": part[0].topic, "millis": part[0].millis}
            if len(part) == 1:
                fields.update(key=part[0].key, value=part[0].value, headers=_to_array(part[0].headers))
            else:
                fields.update(key=[row.key for row in part], value=[row.value for row in part])
                fields.update(headers=[_to_array(row.headers) for row in part])
            sql = _INSERT.format(table=self._table) + (_ONE_ROW if len(part) == 1 else _MANY_ROWS)
            if (now := monotonic()) >= self._next_notification:
                sql, self._next_notification = _AND_NOTIFY.format(insert=sql, table=self._table), now + NOTIFY_SECONDS
            yield Statement(sql, fields)

    def uncommitted(self, committed_id: int) -> Steps[list[Event]]:
        return [to_event(*row) for row in (yield statement(_UNCOMMITTED.format(table=self._table)))]

    def committed_id(self) -> int:
        return 0  # rows name their transaction

    def find(self, topic: str, key: str) -> Steps[Event | None]:
        sql = f"SELECT {FIELDS} FROM {self._table} WHERE topic = CAST(:topic AS text) AND key_bytes = :key"
        rows = yield statement(sql, topic=topic, key=key.encode())
        return to_event(*rows[0]) if rows else None

    def last_id(self, link: Link, *, relays: bool) -> int | None:
        with link.transaction():
            if not (table := self._locate(link)).exists(link):
                return None
            if relays and self._owner_of(link, table) != self._log.native.lineage():
                return None
            return int(link.execute(f"SELECT coalesce(max(id), 0) FROM {table}")[0][0])

    def has_backlog(self, link: Link, last_id: int) -> bool:
        return bool(link.execute(f"SELECT 1 FROM {self._table} WHERE id <= :id LIMIT 1", id=last_id))

    def backlog(self, link: Link) -> tuple[int, int | None]:
        with link.transaction():
            [(rows, millis)] = link.execute(f"SELECT count(*), min({MILLIS}) FROM {self._locate(link)}")
        return rows, millis

    def _create(self, link: Link, table: TableName) -> None:
        """A table is not created again if a durable log has used it, because that would hide its loss."""
        if not table.exists(link) and not stored_position(self._log, self._name):
            row = ClaimRow(link, table, "outbox", table.name)
            row.lock()
            if not table.exists(link) and ((claim := row.read()) is None or is_in_memory(claim.owner)):
                create_table(link, table)

    def _locate(self, link: Link) -> TableName:
        table = self._given
        if not table.schema:
            table = locate(link, table.name, lambda found: self._has_our_position(link, found))
        if any(letter in table.schema for letter in _UNSUPPORTED_IN_SCHEMA):
            raise Error(f"an outbox needs a schema whose name has none of {_UNSUPPORTED_IN_SCHEMA}, not {table.schema}")
        self._table = table
        return table

    def _has_our_position(self, link: Link, table: TableName) -> bool:
        if not stored_position(self._log, self._name):
            return False
        owner = self._owner_of(link, table)
        return count_batches(link, table) > 0 if owner is None else owner == self._log.native.lineage()

    def _owner_of(self, link: Link, table: TableName) -> str | None:
        claim = ClaimRow(link, table, "outbox", table.name).read()
        return None if claim is None else claim.owner


def _to_array(headers: StoredHeaders) -> str | None:
    """Returns the literal of a bytea[] with alternating names and values. An array of arrays cannot be ragged."""
    parts = [part.encode() if isinstance(part, str) else part for header in headers for part in header]
    return "{" + ",".join("NULL" if part is None else f'"\\\\x{part.hex()}"' for part in parts) + "}" if parts else None
