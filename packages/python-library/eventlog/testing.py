"""Helpers for testing an application whose log and tasks are created at import time."""

import asyncio
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import datetime
from functools import cache

from eventlog._api.log import Log, memory, open_replacements
from eventlog._api.queue import Queue, state_of
from eventlog._base.errors import Reject
from eventlog._base.event_loop import shared_loop
from eventlog._base.waiting import in_thread
from eventlog._worker.attempt import Handling, Hook
from eventlog._worker.failure import Failure
from eventlog._worker.run import Capacity, Run

__all__ = ["arun_jobs", "in_memory", "run_jobs"]


@contextmanager
def in_memory(*, now: datetime | None = None) -> Iterator[None]:
    """Inside the block, `eventlog.open` returns a log in memory for each directory. Import the application there.

    The logs stay usable after the block. With `now`, only `Log.advance` moves their clocks. The library freezegun
    affects neither a log's clock nor the timeouts of queues and consumers. To test retries, pass `timeout=0` to
    `Log.queue`: `run` then returns as soon as no job is due or running.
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
    _run_due(queues, around, shared_loop)


async def arun_jobs(*queues: Queue, around: Hook | None = None) -> None:
    """As `run_jobs`, but `async def` tasks run on the caller's event loop, so they can share its connections."""
    loop = asyncio.get_running_loop()
    await in_thread(_run_due, queues, around, lambda: loop)


def _run_due(queues: tuple[Queue, ...], around: Hook | None, loop: Callable[[], asyncio.AbstractEventLoop]) -> None:
    if not queues:
        raise TypeError("name at least one queue")

    def fail(failure: Failure) -> None:
        raise failure.error or Reject(failure.reason)

    handling = Handling(None, around, loop, on_failure=fail)
    Run([state_of(queue) for queue in queues], handling, Capacity(), timeout=0).run()
