"""The checkpoint and the claim of a view in its database. `SqliteView` in C++ uses the same tables.

The native `ViewCoordinator` makes the decisions; this module runs the statements.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from eventlog import _core
from eventlog._connect.claims import ClaimRow, Stored
from eventlog._database.link import HandlerError, Link
from eventlog._database.tables import TableName, locate
from eventlog._events.purge import zero_deleted_rows

_TABLE = "eventlog_checkpoints"
_CREATE = "CREATE TABLE {table}(name TEXT PRIMARY KEY, position BIGINT NOT NULL)"
_READ = "SELECT position FROM {table} WHERE name = :name"
_WRITE = "INSERT INTO {table} VALUES (:name, :position) ON CONFLICT (name) DO UPDATE SET position = excluded.position"

# The quoted name of each table, and whether its rows are visible.
_APPLICATION_TABLES = {
    "sqlite": """SELECT '"' || replace(name, '"', '""') || '"', sql NOT LIKE 'CREATE VIRTUAL%' FROM sqlite_master
        WHERE type = 'table' AND name NOT GLOB 'sqlite_*' AND name NOT GLOB 'eventlog_*'""",
    "postgres": """SELECT quote_ident(nspname) || '.' || quote_ident(relname), NOT relrowsecurity
            AND has_schema_privilege(relnamespace, 'USAGE') AND has_table_privilege(pg_class.oid, 'SELECT')
        FROM pg_class JOIN pg_namespace ON relnamespace = pg_namespace.oid
        WHERE relkind = 'r' AND nspname !~ '^(pg_|information_schema$)' AND relname !~ '^eventlog_'""",
}

_MAX_UNSTORED_POSITIONS = 10_000


class Moved(Exception):
    """Another process has changed the checkpoint or the claim."""


class Checkpoint:
    _table: TableName
    _row: ClaimRow
    _claim: Stored

    def __init__(self, link: Link, store: str, name: str) -> None:
        self._link = link
        self._name = f"{store}/{name}"
        self.stored = -1
        self.target = -1  # the block of `advancing_to` may lower it

    def load(self, coordinator: _core.ViewCoordinator, reset: Callable[[Any], object] | None) -> int:
        """Takes the claim, resets the view if that is due, and returns the checkpoint."""
        try:
            with self._link.begin():
                zero_deleted_rows(self._link)
                exists = self._lock_tables()
                found = self._lock_row() if exists else []
                claim = self._row.read() or Stored("", "")
                if not exists:
                    self._row.delete_others()
                    self._execute(_CREATE)
                is_new = not found and self._is_new_database()
                checkpoint, owner, detail, resets = coordinator.plan(
                    found[0][0] if found else None, *claim, not exists, is_new
                )
                self._row.write(owner, detail)
                self._execute(_WRITE, position=checkpoint)
                if resets and reset is not None:
                    self._link.call(reset)
        except HandlerError as failure:
            failure.error.add_note(f"while resetting the view {self._name}")
            raise failure.error from None
        self.stored, self._claim = checkpoint, Stored(owner, detail)
        return checkpoint

    def drop(self) -> None:
        with self._link.transaction(writes=True):
            if self._lock_tables():
                self._execute("DELETE FROM {table} WHERE name = :name")
            self._row.delete()

    def has_moved(self) -> bool:
        """Whether another process has changed or deleted it."""
        with self._link.transaction():
            return self._execute(_READ) != [(self.stored,)] or self._row.fence() != self._claim

    def is_far_behind(self, checkpoint: int) -> bool:
        """While no event matches, the stored checkpoint need not follow."""
        return checkpoint - self.stored > _MAX_UNSTORED_POSITIONS

    @contextmanager
    def advancing_to(self, checkpoint: int) -> Iterator[None]:
        """The transaction that stores the checkpoint."""
        self.target = checkpoint
        with self._link.begin():
            if self._lock_row() != [(self.stored,)] or self._row.fence() != self._claim:
                raise Moved
            yield
            if not self._link.is_open():
                raise RuntimeError(f"the transaction of {self._name} was ended before its page was applied")
            self._execute(_WRITE, position=self.target)
        self.stored = self.target

    def _lock_tables(self) -> bool:
        """Returns whether the table of checkpoints exists."""
        self._table = locate(self._link, _TABLE, lambda table: False)  # no release has ignored the search_path for it
        self._row = ClaimRow(self._link, self._table, "view", self._name)
        self._row.lock()
        return self._table.exists(self._link)

    def _lock_row(self) -> list[tuple[Any, ...]]:
        """Keeps a replaced process from applying a page a second time. In SQLite, the write transaction does."""
        return self._execute(_READ + (" FOR UPDATE" if self._link.dialect == "postgres" else ""))

    def _is_new_database(self) -> bool:
        """A claim without an owner remembers that the database was empty, for the views that start later."""
        mark = ClaimRow(self._link, self._table, "view", _TABLE)
        tables = self._link.execute(_APPLICATION_TABLES[self._link.dialect])
        if all(is_visible and not self._link.execute(f"SELECT 1 FROM {name} LIMIT 1") for name, is_visible in tables):
            mark.write("")
        return mark.read() is not None

    def _execute(self, sql: str, **parameters: int) -> list[tuple[Any, ...]]:
        return self._link.execute(sql.format(table=self._table), name=self._name, **parameters)
