"""Jobs that wait in memory until the caller's transactions commit.

Django's lists of commit callbacks hold them, because it drops those of a transaction or savepoint that is rolled back.
A job has a callback in each database that it waits for. It joins the last transaction if that has an outbox.
"""

from collections.abc import Callable, Collection, Iterable
from typing import Any

from django.db import connections
from django.db.transaction import TransactionManagementError

from eventlog import Record
from eventlog._jobs.call import DeferredJob


class _WaitingJob:
    def __init__(self, job: DeferredJob, store: Callable[[str | None], None], outbox_aliases: Collection[str]) -> None:
        self.job = job
        self.callbacks: dict[str, _Callback] = {}  # of the databases that have not committed yet
        self._store = store
        self._outbox_aliases = outbox_aliases

    def end_wait(self, alias: str) -> None:
        if self.callbacks.pop(alias, None) is not None and (not self.callbacks or self._joins_transaction()):
            last = next(iter(self.callbacks), None)
            self.callbacks.clear()
            self._store(last)

    def is_pending(self) -> bool:
        """False once the job is stored, or one of its transactions is rolled back."""
        return bool(self.callbacks) and all(each in _callbacks_of(alias) for alias, each in self.callbacks.items())

    def _joins_transaction(self) -> bool:
        return len(self.callbacks) == 1 and next(iter(self.callbacks)) in self._outbox_aliases and self.is_pending()


class _Callback:
    def __init__(self, owner: OnCommit, waiting: _WaitingJob, alias: str) -> None:
        self.__qualname__ = "eventlog.django.enqueue"  # Django logs this after an error
        self.owner = owner
        self.waiting = waiting
        self._alias = alias

    def __call__(self) -> None:
        self.waiting.end_wait(self._alias)


class OnCommit:
    """The transaction of a `TestCase` never commits, so it does not count."""

    def __init__(self, aliases: Iterable[str] | None, outbox_aliases: Collection[str]) -> None:
        """aliases: the databases to wait for; None for all."""
        self._aliases = None if aliases is None else frozenset(aliases)
        self._outbox_aliases = outbox_aliases

    def open_transactions(self, may_be_manual: str | None) -> list[str]:
        """Returns their aliases. Raises `TransactionManagementError` if Django would not report a commit."""
        others = [each for each in self._connections() if each.alias != may_be_manual]
        if manual := [each.alias for each in others if _has_manual_transaction(each)]:
            raise TransactionManagementError(
                f"a task cannot wait for the database {manual[0]!r}, whose autocommit is off: use `atomic` instead, "
                "or set the backend's option 'database', or 'enqueue_on_commit' to False"
            )
        return [each.alias for each in self._connections() if _is_in_atomic_block(each)]

    def add(self, job: DeferredJob, store: Callable[[str | None], None]) -> None:
        """`store` receives the alias of the transaction to join, or None after the last commit."""
        waiting = _WaitingJob(job, store, self._outbox_aliases)
        for connection in filter(_is_in_atomic_block, self._connections()):
            waiting.callbacks[connection.alias] = callback = _Callback(self, waiting, connection.alias)
            connection.on_commit(callback)

    def flush(self) -> None:
        """In a `TestCase`, stores the jobs of the application's finished transactions."""
        if not any(map(_is_in_atomic_block, self._connections())):
            for callback in self._callbacks():
                callback()

    def find(self, topic: str, key: str) -> Record | None:
        """Returns a job of the calling thread's open transactions."""
        self.flush()
        waiting = (callback.waiting for callback in self._callbacks())
        found = next((each for each in waiting if (each.job.topic.name, each.job.key) == (topic, key)), None)
        return found.job.record() if found is not None and found.is_pending() else None

    def _connections(self) -> list[Any]:
        opened = connections.all(initialized_only=True)
        return [each for each in opened if self._aliases is None or each.alias in self._aliases]

    def _callbacks(self) -> list[_Callback]:
        functions = (function for each in self._connections() for function in _callbacks_of(each.alias))
        return [function for function in functions if isinstance(function, _Callback) and function.owner is self]


def _callbacks_of(alias: str) -> list[object]:
    return [entry[1] for entry in connections[alias].run_on_commit]


def _is_in_atomic_block(connection: Any) -> bool:
    return any(not getattr(block, "_from_testcase", False) for block in connection.atomic_blocks)


def _has_manual_transaction(connection: Any) -> bool:
    if connection.in_atomic_block:
        return not connection.commit_on_exit
    return connection.connection is not None and not connection.autocommit
