"""The table in which a view's database keeps its checkpoints. `SqliteView` in C++ uses the same one."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from eventlog._connect.database import execute
from eventlog._connect.transactions import Transactions

_CREATE = "CREATE TABLE IF NOT EXISTS eventlog_checkpoints(name TEXT PRIMARY KEY, position BIGINT NOT NULL)"

# It writes the row, which locks it, so that a replaced process cannot apply a page a second time.
_LOCK = """INSERT INTO eventlog_checkpoints AS stored VALUES (:name, -1)
    ON CONFLICT (name) DO UPDATE SET position = stored.position RETURNING position"""
_READ = "SELECT position FROM eventlog_checkpoints WHERE name = :name"
_MOVE = "UPDATE eventlog_checkpoints SET position = :position WHERE name = :name"

_MAX_UNSTORED_POSITIONS = 10_000


class Moved(Exception):
    """Another process has changed the checkpoint."""


class Checkpoint:
    def __init__(self, transactions: Transactions, store: str, name: str) -> None:
        self._transactions = transactions
        self._name = f"{store}/{name}"
        self.stored = -1
        self.target = -1  # the block of `advancing_to` may lower it

    def load(self) -> int:
        with self._transactions.begin() as transaction:
            execute(transaction, _CREATE)
            self.stored = int(execute(transaction, _LOCK, name=self._name)[0][0])
        return self.stored

    def has_moved(self) -> bool:
        """Whether another process has changed or deleted it."""
        with self._transactions.begin() as transaction:
            return execute(transaction, _READ, name=self._name) != [(self.stored,)]

    def is_far_behind(self, checkpoint: int) -> bool:
        """While no event matches, the stored checkpoint need not follow."""
        return checkpoint - self.stored > _MAX_UNSTORED_POSITIONS

    @contextmanager
    def advancing_to(self, checkpoint: int) -> Iterator[Any]:
        """Yields the transaction that stores the checkpoint."""
        self.target = checkpoint
        with self._transactions.begin() as transaction:
            if execute(transaction, _LOCK, name=self._name) != [(self.stored,)]:
                raise Moved
            yield transaction
            self._transactions.flush()
            if not self._transactions.is_open():
                raise RuntimeError(f"the transaction of {self._name} was ended before its page was applied")
            execute(transaction, _MOVE, name=self._name, position=self.target)
        self.stored = self.target
