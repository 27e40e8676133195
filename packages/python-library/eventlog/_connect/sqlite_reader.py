"""Relays the outbox table in SQLite. Row IDs are in commit order, and a position is the last relayed row: "ID TOKEN".

The relay avoids writes, because they make the application's deferred transactions fail with SQLITE_BUSY.
"""

import os
import sys
from collections.abc import Callable
from typing import NamedTuple, Self

from eventlog._base.errors import Error
from eventlog._connect.claims import Claim, ClaimRow, is_in_memory
from eventlog._connect.commit_watch import CommitWatch
from eventlog._connect.sqlite_cleaner import SqliteCleaner
from eventlog._connect.sqlite_rows import read_rows
from eventlog._connect.table import DEFAULT_TABLE, IDLE_SECONDS, MAX_BATCH_BYTES, MAX_BATCH_ROWS, Batch
from eventlog._database.link import Link
from eventlog._database.tables import TableName

TABLE = TableName("", DEFAULT_TABLE)

_IN_BATCH = f"""id > :id AND id <= (
    WITH RECURSIVE batch(last, count, size) AS (
        SELECT :id, 0, 0 UNION ALL
        SELECT id, count + 1, size + coalesce(length(CAST(key AS BLOB)), 0) + coalesce(length(CAST(value AS BLOB)), 0)
            + coalesce(length(CAST(headers AS BLOB)), 0)
        FROM batch JOIN eventlog_outbox ON id = (SELECT min(id) FROM eventlog_outbox WHERE id > last)
        WHERE count < {MAX_BATCH_ROWS} AND size < {MAX_BATCH_BYTES})
    SELECT max(last) FROM batch)"""

_CHECK = """SELECT (SELECT token FROM eventlog_outbox WHERE id = :id),
    coalesce((SELECT seq FROM sqlite_sequence WHERE name = 'eventlog_outbox'), 0)"""

_NOTE_LAST_ROW = """UPDATE eventlog_owners SET detail = coalesce(
        (SELECT id || ' ' || lower(hex(token)) FROM eventlog_outbox ORDER BY id DESC LIMIT 1), '0 ')
    WHERE kind = 'outbox' AND name = 'eventlog_outbox' AND owner = :owner"""


class Position(NamedTuple):
    """A restored database reuses IDs, so a row is identified by its random token."""

    id: int = 0  # 0: before the first row
    token: bytes = b""

    @classmethod
    def parse(cls, text: str) -> Self:
        id, _, token = text.partition(" ")
        try:
            return cls(int(id or 0), bytes.fromhex(token))
        except ValueError:
            raise Error("the stored position belongs to another kind of source: choose a new name") from None

    def mismatch(self, link: Link, claim: Claim, *, may_be_deleted: bool) -> Error | None:
        """Returns the error if the table does not contain this row."""
        [(token, last_id)] = link.execute(_CHECK, id=self.id)
        was_deleted = token is None and last_id >= self.id
        if self.id == 0 or token == self.token or (was_deleted and may_be_deleted):
            return None
        why = "the database is older: it was recreated or restored from a backup, or lost its last transactions"
        if was_deleted:
            why = "that row was deleted: the log was restored from a backup, or the table was emptied"
        return Error(
            f"the log contains the events up to id {self.id}, but {why}. To send all events now in the outbox, "
            f"including any that the log already contains, run {claim.adopt_command}",
            "DURABLE_DATA_MISSING",
        )


def claim_row(link: Link) -> ClaimRow:
    return ClaimRow(link, TABLE, "outbox", TABLE.name)


class SqliteReader:
    def __init__(self, link: Link, path: str, claim: Claim, owner: str, position: Position) -> None:
        """`path` is empty for a database in memory."""
        self._link = link
        self._claim = claim
        self._owner = owner
        self._position = position
        self._path = path
        self._files = self._identify_files()
        if path and sys.platform != "win32":  # the application may have just created the -wal file
            _sync(os.path.dirname(path), os.O_RDONLY)
        self._cleaner = SqliteCleaner(link, owner, position.id) if path else None
        self._watch = CommitWatch(path + "-wal") if path else None

    @property
    def is_at_start(self) -> bool:
        return self._position.id == 0

    def move(self, store: Callable[[Batch], None]) -> bool:
        if self._identify_files() != self._files:
            raise Error(f"{self._path} was replaced")
        # Read and sync within one transaction, so that a checkpoint cannot overwrite the rows before they are durable.
        with self._link.transaction():
            if error := self._position.mismatch(self._link, self._claim, may_be_deleted=True):
                raise error
            self._claim.check()
            batch = self._link.run(read_rows(_IN_BATCH, id=self._position.id))
            if self._cleaner is not None and 0 < len(batch.rows) < MAX_BATCH_ROWS:
                self._cleaner.note_last_batch()
            if batch.rows and self._path:
                # Closing a descriptor of the database or its -shm file would release SQLite's locks. This has none.
                _sync(self._path + "-wal", os.O_RDWR if sys.platform == "win32" else os.O_RDONLY)
        if batch.rows:
            store(batch)
            self._position = Position.parse(batch.position)
        if self._cleaner is not None:
            self._cleaner.delete_if_due(*self._position)
        return bool(batch.rows)

    def wait(self, wake: int) -> None:
        if self._watch is not None:
            self._watch.wait(wake, IDLE_SECONDS)

    def close(self) -> None:
        if self._watch is None:  # the connection belongs to the application's thread
            return
        self._watch.close()
        if is_in_memory(self._owner) and self._identify_files() == self._files:
            with self._link.transaction(writes=True):
                self._link.execute(_NOTE_LAST_ROW, owner=self._owner)

    def _identify_files(self) -> list[tuple[int, int]]:
        paths = [self._path, self._path + "-wal"] if self._path else []
        return [(file.st_dev, file.st_ino) for file in map(os.stat, paths)]


def _sync(path: str, flags: int) -> None:
    fd = os.open(path, flags)
    try:
        os.fsync(fd)
    finally:
        os.close(fd)
