"""Deletes the relayed rows of an SQLite outbox if the application's appends do not.

src/features/connect/sqlite/outbox_cleaner.cc makes the same decisions.
"""

import math

from eventlog._base.waiting import monotonic
from eventlog._database.link import Link
from eventlog._database.outages import is_outage

# Matching the row's random token ensures that nothing is deleted from a different database.
DELETE_RELAYED = """DELETE FROM eventlog_outbox WHERE id IN (SELECT id FROM eventlog_outbox WHERE id < (
        SELECT id FROM eventlog_outbox, eventlog_owners
        WHERE id = :id AND token = :token AND kind = 'outbox' AND name = 'eventlog_outbox' AND owner = :owner)
    ORDER BY id LIMIT :limit)"""

_COUNT_DELETED = """SELECT coalesce((SELECT min(id) - 1 FROM eventlog_outbox),
    (SELECT seq FROM sqlite_sequence WHERE name = 'eventlog_outbox'), 0)"""

_INTERVAL_SECONDS = 1.0
_ROWS = 5000  # limits how long a deletion holds the write lock
_MANY_ROWS = 1000
# The appends of a batch may have run before the previous two were stored, and the last relayed row is never deleted.
_BATCHES_WITHOUT_DELETION = 8


def count_deleted(link: Link) -> int:
    """Returns how many rows have been deleted from the start of the table."""
    return int(link.execute(_COUNT_DELETED)[0][0])


class SqliteCleaner:
    def __init__(self, link: Link, owner: str, relayed_id: int) -> None:
        self._link = link
        self._owner = owner
        self._deleted = count_deleted(link)
        self._batches = 0  # since that number has changed
        self._has_many = relayed_id - self._deleted > _MANY_ROWS
        self._cleaned_id = 0  # the rows before this one are deleted
        self._next = -math.inf

    def note_last_batch(self) -> None:
        """Call it for each batch that ends with the table's last row."""
        if self._batches < _BATCHES_WITHOUT_DELETION:
            before, self._deleted = self._deleted, count_deleted(self._link)
            self._batches = self._batches + 1 if self._deleted == before else 0

    def delete_if_due(self, id: int, token: bytes) -> None:
        """The log must have stored this row."""
        is_due = id - self._cleaned_id >= _ROWS or monotonic() >= self._next
        if (self._has_many or self._batches == _BATCHES_WITHOUT_DELETION) and id != self._cleaned_id and is_due:
            self._next = monotonic() + _INTERVAL_SECONDS
            if self._delete(id, token) < _ROWS:
                self._cleaned_id, self._has_many = id, False

    def _delete(self, id: int, token: bytes) -> float:
        """Returns the number of rows, or infinity if another connection is writing."""
        [(timeout,)] = self._link.execute("PRAGMA busy_timeout")
        self._link.execute("PRAGMA busy_timeout = 20")
        try:
            with self._link.transaction(writes=True):
                return self._link.change(DELETE_RELAYED, id=id, token=token, owner=self._owner, limit=_ROWS)
        except Exception as error:
            if not is_outage(error):
                raise
            return math.inf
        finally:
            self._link.execute(f"PRAGMA busy_timeout = {timeout}")
