"""The table `eventlog_owners`, which names the log that a position in a database belongs to.

src/features/connect/claim.cc makes the same decisions.
"""

import os
import shlex
from enum import Enum, auto
from typing import NamedTuple

from eventlog._base.errors import Error
from eventlog._database.link import Link
from eventlog._database.tables import TableName
from eventlog._topics.log_state import LogState

_CREATE = """CREATE TABLE {claims} (kind text, name text, owner text NOT NULL, detail text NOT NULL DEFAULT '',
    PRIMARY KEY (kind, name))"""
_READ = "SELECT owner, detail FROM {claims} WHERE kind = :kind AND name = :name"
_WRITE = """INSERT INTO {claims}(kind, name, owner, detail) VALUES (:kind, :name, :owner, :detail)
    ON CONFLICT (kind, name) DO UPDATE SET owner = excluded.owner, detail = excluded.detail"""


def is_in_memory(owner: str) -> bool:
    """Any other log may replace the claim of a log in memory."""
    return owner.startswith("memory:")


class Stored(NamedTuple):
    owner: str
    detail: str


class ClaimRow:
    """One row, in the schema of the table that stores the position. Its methods run in the link's open transaction."""

    def __init__(self, link: Link, table: TableName, kind: str, name: str) -> None:
        self.table = table
        self.kind = kind  # "outbox", "inbox" or "view"
        self._link = link
        self._claims = table.sibling("eventlog_owners")
        self._key = {"kind": kind, "name": name}

    def lock(self) -> None:
        """Excludes others that create tables or take claims. In SQLite, the write transaction does."""
        if self._link.dialect == "postgres":
            self._link.execute("SELECT CAST(pg_advisory_xact_lock(hashtextextended('eventlog_owners', 0)) AS text)")

    def read(self) -> Stored | None:
        return self.fence() if self._claims.exists(self._link) else None

    def fence(self) -> Stored | None:
        """Reads a row that is expected to exist."""
        rows = self._link.execute(_READ.format(claims=self._claims), **self._key)
        return Stored(*map(os.fsdecode, rows[0])) if rows else None  # sqlite3 may be set to return bytes

    def write(self, owner: str, detail: str = "") -> None:
        if not self._claims.exists(self._link):  # IF NOT EXISTS would need the privilege to create tables
            self._link.execute(_CREATE.format(claims=self._claims))
        self._link.execute(_WRITE.format(claims=self._claims), owner=owner, detail=detail, **self._key)

    def delete(self) -> None:
        if self._claims.exists(self._link):
            self._link.execute(f"DELETE FROM {self._claims} WHERE kind = :kind AND name = :name", **self._key)

    def delete_others(self) -> None:
        """Call it when creating a table that all of the kind share: only this shows them that their rows are lost."""
        if self._claims.exists(self._link):
            self._link.execute(f"DELETE FROM {self._claims} WHERE kind = :kind AND name <> :name", **self._key)


class TableState(NamedTuple):
    exists: bool
    has_position: bool = False  # for this claim
    shows_other_log: bool = False  # the position cannot be this log's


class Action(Enum):
    KEEP = auto()  # the claim already names this log: resume at the table's position
    CREATE = auto()  # there was no claim: resume at the table's position
    DISCARD = auto()  # it named a log in memory: delete what that log has left, and start over
    ADOPT = auto()  # adoption was requested: continue at the log's position


class Claim:
    """Keep it across reconnects, so that a log in memory that has lost its claim to another does not take it back."""

    def __init__(self, log: LogState, connector: str) -> None:
        directory = shlex.quote(os.fsdecode(log.identity)) if isinstance(log.identity, bytes) else "LOG"
        self.adopt_command = f"`eventlog connector adopt {directory} {connector}`"  # for error messages
        self._connector = connector
        self._was_held = False
        self.detail = ""  # of the claim that was kept or taken last. A new one is a random ID for an outbox

    def decide(self, row: ClaimRow, owner: str, table: TableState, *, knows_position: bool, adopts: bool) -> Action:
        """Writes nothing. Raises `Error` ("WRONG_LOG", "DURABLE_DATA_MISSING")."""
        self._row, self._owner, self.detail = row, owner, ""
        if adopts:
            return Action.ADOPT
        stored = row.read()
        is_ours = stored is not None and stored.owner == owner
        other = None if stored is None or is_ours else stored.owner
        if other is not None and (not is_in_memory(other) or (self._was_held and is_in_memory(owner))):
            raise self._wrong_log(f"the log {other}")
        if knows_position and not (table.exists and (is_ours or (other is None and table.has_position))):
            raise self._missing(table)
        if other is not None:
            return Action.DISCARD
        if not is_ours and table.shows_other_log:
            raise self._wrong_log("another log")
        if stored is not None:
            self._was_held, self.detail = True, stored.detail
        return Action.KEEP if is_ours else Action.CREATE

    def take(self, row: ClaimRow, owner: str, table: TableState, *, knows_position: bool, adopts: bool) -> Action:
        """In one write transaction: lock the row, inspect the table, call this, create a missing table, and act."""
        action = self.decide(row, owner, table, knows_position=knows_position, adopts=adopts)
        if not table.exists and row.kind != "outbox":
            row.delete_others()
        if action is not Action.KEEP:
            self.detail = os.urandom(8).hex() if row.kind == "outbox" else ""
            row.write(owner, self.detail)
        self._was_held = True
        return action

    def check(self) -> None:
        """Call it in each transaction that uses the table."""
        if (stored := self._row.fence()) is None or stored.owner != self._owner:
            raise Error(f"the position of {self._connector} in {self._row.table} has changed its owner", "CONFLICT")

    def _wrong_log(self, other: str) -> Error:
        what = "the table" if self._row.kind == "outbox" else "the position in"
        return Error(
            f"{what} {self._row.table} belongs to {other}, but {self._connector} runs on the log {self._owner}. Check "
            f"the log's directory and the database's address. To move it to this log, {self.remedy()}",
            "WRONG_LOG",
        )

    def _missing(self, table: TableState) -> Error:
        what = "was created again or belongs to another database" if table.exists else "is missing"
        return Error(
            f"the table {self._row.table} {what}, but the log has a position for {self._connector}. Restore the table. "
            f"To continue at the log's position instead, {self.remedy()}. A second database needs its own name",
            "DURABLE_DATA_MISSING",
        )

    def remedy(self) -> str:
        return f"call `adopt()`, or run {self.adopt_command}"
