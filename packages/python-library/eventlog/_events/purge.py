"""Keeps the rows that a view has deleted out of SQLite's files, as `SqliteView` does in C++."""

import math
from collections.abc import Iterable

from eventlog import _core
from eventlog._base.errors import Error
from eventlog._base.waiting import monotonic
from eventlog._connect.supervisor import Failure, next_backoff
from eventlog._database.link import Link
from eventlog._events.store_state import StoreState

_MAX_WAIT_MILLISECONDS = 100  # the truncation blocks writers while it waits for readers


def zero_deleted_rows(link: Link) -> None:
    """Call it before the first change through the link."""
    if link.dialect == "sqlite":
        link.pragma("secure_delete = ON")
        if link.pragma("journal_mode") != "wal":
            link.pragma("journal_size_limit = 0")  # a rollback journal may otherwise keep old pages


class Purge:
    """Truncates the WAL, which has the earlier versions of pages. Call its methods outside a transaction."""

    def __init__(self, store: StoreState) -> None:
        self.due = math.inf  # the `monotonic` time of the next retry
        self.failure: Failure | None = None
        self._store = store
        self._backoff = 0.0

    def after_load(self, link: Link) -> None:
        """An earlier run may have ended before its purge, and a reset deletes erased rows too."""
        if link.dialect == "sqlite" and (position := self._store.native.last_erasure()) >= 0:
            self._run(link, position)

    def after_commit(self, link: Link, events: Iterable[_core.StoredEvent]) -> None:
        if link.dialect == "sqlite" and (notices := [each for each in events if each.erasure is not None]):
            self._run(link, notices[-1].position)

    def retry(self, link: Link) -> None:
        """Does nothing unless a retry is due."""
        if self.failure is not None and monotonic() >= self.due:
            self._run(link, self.failure.offset)

    def _run(self, link: Link, position: int) -> None:
        try:
            _truncate_wal(link)
        except Exception as error:
            tries = 1 if self.failure is None else self.failure.tries + 1
            self._backoff = next_backoff(self._backoff)
            self.due, self.failure = monotonic() + self._backoff, Failure(self._store.name, 0, position, tries, error)
        else:
            self.due, self.failure, self._backoff = math.inf, None, 0.0


def _truncate_wal(link: Link) -> None:
    if link.pragma("journal_mode") != "wal":
        return
    usual = link.pragma("busy_timeout")
    link.pragma(f"busy_timeout = {min(usual, _MAX_WAIT_MILLISECONDS)}")
    try:
        is_blocked = link.pragma("wal_checkpoint(TRUNCATE)")
    finally:
        link.pragma(f"busy_timeout = {usual}")
    if is_blocked:
        raise Error("cannot remove the erased rows from the WAL until another connection ends its transaction")
