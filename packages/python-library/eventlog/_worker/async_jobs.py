"""Runs async jobs concurrently on an event loop, and acknowledges them on threads, because that blocks."""

from __future__ import annotations

import asyncio
import queue
import threading
from collections.abc import Callable
from concurrent.futures import CancelledError, Future

from eventlog._worker.attempt import Attempt, Ending, Failure

_MAX_THREADS = 16  # concurrent acknowledgements share an fsync


class AsyncJobs:
    def __init__(self, concurrency: int, finish: Callable[[Attempt, Ending], None]) -> None:
        """`finish` is called once for each started job, and must not raise."""
        self._finish = finish
        self._running: dict[Future[Ending], Attempt] = {}
        self._ended: queue.SimpleQueue[Future[Ending] | None] = queue.SimpleQueue()
        self._threads = min(concurrency, _MAX_THREADS)
        for number in range(self._threads):
            threading.Thread(target=self._finish_all, name=f"eventlog-acknowledger-{number}", daemon=True).start()

    def start(self, attempt: Attempt, loop: asyncio.AbstractEventLoop) -> None:
        coroutine = attempt.run_async()
        try:
            future = asyncio.run_coroutine_threadsafe(coroutine, loop)
        except RuntimeError as error:  # the loop is closed
            coroutine.close()
            self._finish(attempt, Failure.of(error))
            raise
        self._running[future] = attempt
        future.add_done_callback(self._ended.put)

    def close(self) -> None:
        """Ends the threads. Call it when no job is running."""
        for _ in range(self._threads):
            self._ended.put(None)

    def _finish_all(self) -> None:
        while (future := self._ended.get()) is not None:
            ending = Failure.of(CancelledError()) if future.cancelled() else future.result()
            self._finish(self._running.pop(future), ending)
