"""Jobs that wait in memory until the caller's transaction commits.

Django's list of commit callbacks holds them, because it drops those of a savepoint that is rolled back.
"""

from collections.abc import Callable

from django.db import connections, transaction

from eventlog import Record
from eventlog._jobs.call import DeferredJob


class _Callback:
    def __init__(self, owner: "OnCommit", job: DeferredJob, on_stored: Callable[[], None]) -> None:
        self.__qualname__ = "eventlog.django.enqueue"  # Django logs this after an error
        self.owner = owner
        self.job: DeferredJob | None = job  # None once it is stored
        self._on_stored = on_stored

    def __call__(self) -> None:
        job, self.job = self.job, None
        if job is not None:
            job.put()
            self._on_stored()


class OnCommit:
    """The transaction of a `TestCase` never commits, so it does not count."""

    def __init__(self, alias: str) -> None:
        self._alias = alias

    def is_in_transaction(self) -> bool:
        return any(not getattr(block, "_from_testcase", False) for block in connections[self._alias].atomic_blocks)

    def add(self, job: DeferredJob, on_stored: Callable[[], None]) -> None:
        transaction.on_commit(_Callback(self, job, on_stored), using=self._alias)

    def flush(self) -> None:
        """In a `TestCase`, stores the jobs of the application's finished transactions."""
        for callback in [] if self.is_in_transaction() else self._callbacks():
            callback()

    def find(self, topic: str, key: str) -> Record | None:
        """Returns a job of the calling thread's open transaction."""
        self.flush()
        jobs = (callback.job for callback in self._callbacks())
        return next((job.record() for job in jobs if job and (job.topic.name, job.key) == (topic, key)), None)

    def _callbacks(self) -> list[_Callback]:
        functions = (entry[1] for entry in connections[self._alias].run_on_commit)
        return [function for function in functions if isinstance(function, _Callback) and function.owner is self]
