"""Helpers for testing an application whose log and tasks are created at import time."""

from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from functools import cache

from eventlog._api.log import Log, memory, open_replacements
from eventlog._api.queue import Queue, state_of
from eventlog._base.errors import Reject
from eventlog._base.event_loop import shared_loop
from eventlog._worker.attempt import Handling, Hook
from eventlog._worker.failure import Failure
from eventlog._worker.run import Capacity, Run

__all__ = ["in_memory", "run_jobs"]


@contextmanager
def in_memory(*, now: datetime | None = None) -> Iterator[None]:
    """Inside the block, `eventlog.open` returns a log in memory for each directory. Import the application there.

    The logs stay usable after the block. With `now`, only `Log.advance` moves their clocks.
    """

    @cache
    def open_in_memory(directory: str) -> Log:
        return memory(now=now)

    open_replacements.append(open_in_memory)
    try:
        yield
    finally:
        open_replacements.remove(open_in_memory)


def run_jobs(*queues: Queue, around: Hook | None = None) -> None:
    """Runs the due jobs of the queues, and those that they enqueue. Raises the first exception of a task.

    It then takes no further job. The failed job is retried or dead, as in a worker.
    """
    if not queues:
        raise TypeError("name at least one queue")

    def fail(failure: Failure) -> None:
        raise failure.error or Reject(failure.reason)

    handling = Handling(None, around, shared_loop, on_failure=fail)
    Run([state_of(queue) for queue in queues], handling, Capacity(), timeout=0).run()
