"""The worker threads of `Queue.run`, and the signals that stop them."""

from __future__ import annotations

import signal
import threading
from collections.abc import Awaitable, Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from types import AsyncGeneratorType, GeneratorType
from typing import TYPE_CHECKING

from eventlog._errors import Reject, logger
from eventlog._job import Job, acknowledge, name_of

if TYPE_CHECKING:
    from asyncio import Runner

    from eventlog._queue import Queue


def run_workers(queue: Queue, function: Callable[[Job], object], count: int) -> None:
    """Jobs never run on the calling thread, so that Ctrl-C interrupts none of them."""
    workers = [_Worker(queue, function, number) for number in range(count)]
    with _closing_at_sigterm(queue):
        try:
            for worker in workers:
                worker.start()
            for worker in workers:
                worker.await_end()
        except BaseException:
            queue.close()
            for worker in workers:
                worker.await_end()  # a second Ctrl-C abandons the workers, so the process can exit
            raise
    for worker in workers:
        if worker.failure is not None:
            raise worker.failure


@contextmanager
def _closing_at_sigterm(queue: Queue) -> Iterator[None]:
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    before = signal.signal(signal.SIGTERM, lambda number, frame: queue.close())
    try:
        yield
    finally:
        signal.signal(signal.SIGTERM, signal.SIG_DFL if before is None else before)


class _Worker(threading.Thread):
    def __init__(self, queue: Queue, function: Callable[[Job], object], number: int) -> None:
        super().__init__(name=f"eventlog-worker-{number}", daemon=True)
        self.failure: BaseException | None = None
        self._queue = queue
        self._function = function
        self._has_ended = threading.Event()  # after a Ctrl-C in `join`, Python 3.11 considers the thread ended
        self._resources = ExitStack()
        self._runner: Runner | None = None

    def await_end(self) -> None:
        # Wake up every second, because a signal that is delivered to another thread does not interrupt the
        # wait.
        while self.ident is not None and not self._has_ended.wait(1):
            pass

    def run(self) -> None:
        try:
            with self._resources:
                for job in self._queue:
                    self._work_on(job)
        except BaseException as failure:
            self.failure = failure
            self._queue.close()
        finally:
            self._has_ended.set()

    def _work_on(self, job: Job) -> None:
        try:
            self._finish(self._function(job))
        except Reject as error:
            logger.error("%s is rejected: %s", name_of(job), error, exc_info=error.__cause__)
            acknowledge(job, partial(job.reject, str(error)))
        except BaseException as error:
            if isinstance(error, SystemExit | KeyboardInterrupt):  # a CancelledError fails only this job
                acknowledge(job, job.retry)
                raise
            if job.tries < self._queue._tries:
                logger.warning("%s has failed, try %d", name_of(job), job.tries, exc_info=error)
                acknowledge(job, job.retry)
            else:
                logger.error("%s has failed for the last time", name_of(job), exc_info=error)
                acknowledge(job, partial(job.reject, f"{type(error).__name__}: {error}"))

    def _finish(self, result: object) -> None:
        """Runs a returned coroutine to completion, and rejects a generator: neither has started yet."""
        if result is None:
            return
        if isinstance(result, GeneratorType | AsyncGeneratorType):
            raise TypeError("a function with `yield` cannot process a job")
        if isinstance(result, Awaitable):
            if self._runner is None:
                import asyncio

                self._runner = self._resources.enter_context(asyncio.Runner())
            self._runner.run(_awaited(result))


async def _awaited(result: Awaitable[object]) -> None:
    await result
