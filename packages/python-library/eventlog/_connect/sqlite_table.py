"""The outbox table in SQLite. `insert` deletes the rows that have been relayed, so that the relay need not write."""

import math
import os
from collections.abc import Mapping, Sequence
from contextlib import closing

from eventlog._base.errors import Error, logger
from eventlog._base.waiting import monotonic
from eventlog._connect.claims import Action, Claim, TableState, is_in_memory
from eventlog._connect.dead_letters import Event
from eventlog._connect.sqlite_cleaner import DELETE_RELAYED, count_deleted
from eventlog._connect.sqlite_reader import TABLE, Position, SqliteReader, claim_row
from eventlog._connect.sqlite_rows import MILLIS, encode_headers, read_rows
from eventlog._connect.table import read_schema, stored_position
from eventlog._database.driver import Driver
from eventlog._database.link import Link
from eventlog._database.statements import Statement, Steps, statement
from eventlog._topics.log_state import LogState

_INSERT = """INSERT INTO eventlog_outbox(topic, key, value, headers, timestamp)
    VALUES (:topic, :key, :value, :headers, :millis)"""

_CAN_DELETE = """SELECT 1 FROM sqlite_master
    WHERE name = 'eventlog_owners' AND (SELECT min(id) FROM eventlog_outbox) < :id"""

# A durable log keeps the rows that were added after the log in memory had stopped.
_DISCARD = """DELETE FROM eventlog_outbox
    WHERE :all OR id <= (SELECT id FROM eventlog_outbox WHERE id || ' ' || lower(hex(token)) = :last_row)"""

_LAST_ID = "SELECT coalesce(max(id), 0) FROM eventlog_outbox"

# The thread that opens or closes the outbox may itself hold the write lock, as a test's rollback fixture does.
_WAIT_BRIEFLY = "PRAGMA busy_timeout = 250"


class SqliteTable:
    must_prepare = False  # a second connection would wait for the caller's own write lock

    def __init__(self, log: LogState, name: str, driver: Driver) -> None:
        self._log = log
        self._name = name
        self._driver = driver
        self._claim = Claim(log, name)
        self._exists = False
        self._waits_for_commit_until = -math.inf  # of the application's transaction in which `prepare` has claimed it

    def prepare(self, *, relays: bool) -> None:
        """Claims the table now, so that the rows of an earlier log in memory are discarded before new ones arrive."""
        with closing(self._driver.join() or self._impatient(self._driver.connect())) as link:
            self._check_wal(link)
            self._exists = TABLE.exists(link)
            if relays:
                self._open(link, self._position(), adopts=False, is_first=True)
            elif not self._exists and self._position().id == 0:
                with link.transaction(writes=True):
                    link.execute(read_schema("sqlite_outbox"))
                self._exists = not link.is_open()

    @property
    def id(self) -> str:
        return self._claim.detail

    def stored_id(self, link: Link) -> str | None:
        with link.transaction():
            claim = claim_row(link).read()
        return None if claim is None else claim.detail

    def open_reader(self, link: Link, position: str, *, adopts: bool) -> SqliteReader:
        path, owner = self._check_wal(link), self._log.native.lineage()
        if is_in_memory(owner):
            self._impatient(link)
        start = self._open(link, Position.parse(position), adopts=adopts, is_first=False)
        if start.id == 0 and not is_in_memory(owner) and (deleted := count_deleted(link)) > 0:
            logger.warning(
                "this log has no position for %s, but its first %d rows are deleted; their events are missing here if "
                "the log is new or was restored from a backup",
                self._name,
                deleted,
            )
        return SqliteReader(link, path, self._claim, owner, start)

    def insert(self, rows: Sequence[Event]) -> Steps[None]:
        position = self._position()
        if not self._exists and position.id == 0:
            yield statement(read_schema("sqlite_outbox"))
        values: list[Mapping[str, object]] = [
            {"topic": topic, "key": key, "value": value, "headers": encode_headers(headers) or None, "millis": millis}
            for topic, _, _, key, value, headers, millis in rows
        ]
        yield Statement(_INSERT, values[0] if len(values) == 1 else values)
        # This reads, so it comes second: after a read, SQLite does not wait for the write lock.
        if position.id > 0 and (yield statement(_CAN_DELETE, id=position.id)):
            owner, limit = self._log.native.lineage(), 1000 + len(rows)
            yield statement(DELETE_RELAYED, id=position.id, token=position.token, owner=owner, limit=limit)

    def uncommitted(self, committed_id: int) -> Steps[list[Event]]:
        if not (yield statement("SELECT 1 FROM sqlite_master WHERE name = 'eventlog_outbox'")):
            return []
        return list((yield from read_rows("id > :id", id=committed_id)).rows)

    def committed_id(self) -> int:
        if self._driver.is_shared:  # there is no second connection
            return self._position().id
        with closing(self._driver.connect()) as link:
            return int(link.execute(_LAST_ID)[0][0]) if TABLE.exists(link) else 0

    def find(self, topic: str, key: str) -> Steps[Event | None]:
        condition = "id > :id AND topic = :topic AND key = :key"
        found = yield from read_rows(condition, id=self._position().id, topic=topic, key=key.encode())
        return next(iter(found.rows), None)

    def last_id(self, link: Link, *, relays: bool) -> int | None:
        position = self._position()
        with link.transaction():
            if not TABLE.exists(link) or (claim := claim_row(link).read()) is None:
                return None
            if claim.owner == self._log.native.lineage():
                is_restored = position.mismatch(link, self._claim, may_be_deleted=True) is not None
                return None if is_restored else int(link.execute(_LAST_ID)[0][0])
        if not relays and not is_in_memory(claim.owner):
            raise Error(f"only the log {claim.owner} knows which rows of {TABLE} it has received", "WRONG_LOG")
        return None

    def has_backlog(self, link: Link, last_id: int) -> bool:
        sql = "SELECT 1 FROM eventlog_outbox WHERE id > :id AND id <= :last LIMIT 1"
        return bool(link.execute(sql, id=self._position().id, last=last_id))

    def backlog(self, link: Link) -> tuple[int, int | None]:
        sql = f"SELECT ({_LAST_ID}) - id + 1, {MILLIS} FROM eventlog_outbox WHERE id > :id ORDER BY id LIMIT 1"
        [(rows, millis)] = link.execute(sql, id=self._position().id) or [(0, None)]
        return rows, millis

    def _open(self, link: Link, position: Position, *, adopts: bool, is_first: bool) -> Position:
        """Returns where to resume. Writes only if the claim changes or the table is missing."""
        row, owner, knows_position = claim_row(link), self._log.native.lineage(), position.id > 0
        with link.transaction():
            table = _inspect(link, knows_position)
            action = self._claim.decide(row, owner, table, knows_position=knows_position, adopts=adopts)
            error = position.mismatch(link, self._claim, may_be_deleted=False) if table.exists else None
        if error is not None and not adopts:
            raise error
        if action is Action.KEEP and table.exists:
            self._exists = True
            return position
        if monotonic() < self._waits_for_commit_until and not self._driver.is_shared:
            raise Error(f"the transaction that has claimed {TABLE} is still open", "LOCKED")
        with link.transaction(writes=True):
            previous, found = row.read(), _inspect(link, knows_position)
            action = self._claim.take(row, owner, found, knows_position=knows_position, adopts=adopts)
            link.execute(read_schema("sqlite_outbox"))
            if action is Action.DISCARD and previous is not None:
                link.execute(_DISCARD, all=is_first and is_in_memory(owner), last_row=previous.detail)
        if link.is_open():
            self._waits_for_commit_until = monotonic() + 0.5
        else:
            self._exists = True
        return position if table.exists and error is None else Position()

    def _impatient(self, link: Link) -> Link:
        if not self._driver.is_shared:
            link.execute(_WAIT_BRIEFLY)
        return link

    def _check_wal(self, link: Link) -> str:
        """Returns the database's path, which is empty if it is in memory."""
        if self._driver.is_shared:
            return ""
        with link.transaction():
            path, mode = link.execute("PRAGMA database_list")[0][2], link.execute("PRAGMA journal_mode")[0][0]
        if os.fsdecode(mode) != "wal":
            raise ValueError(f"{path or 'the database'} must be a file in WAL mode: execute PRAGMA journal_mode=WAL")
        return os.fsdecode(path)

    def _position(self) -> Position:
        return Position.parse(stored_position(self._log, self._name))


def _inspect(link: Link, knows_position: bool) -> TableState:
    if not TABLE.exists(link):
        return TableState(exists=False)
    has_delivered = count_deleted(link) > 0
    return TableState(exists=True, has_position=True, shows_other_log=has_delivered and not knows_position)
