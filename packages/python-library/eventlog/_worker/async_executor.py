"""Runs async jobs concurrently on an event loop, and acknowledges them on threads, because that blocks."""

import asyncio
import queue
import threading
from collections.abc import Callable
from concurrent.futures import CancelledError, Future

from eventlog._worker.attempt import Attempt
from eventlog._worker.dispatcher import Dispatcher
from eventlog._worker.executor import ThreadExecutor
from eventlog._worker.failure import Ending, Failure
from eventlog._worker.running_jobs import RunningJobs

_MAX_THREADS = 16  # concurrent acknowledgements share an fsync


class AsyncExecutor(ThreadExecutor):
    """All other jobs run on the threads of the run."""

    def __init__(
        self,
        dispatcher: Dispatcher,
        running: RunningJobs,
        concurrency: int,
        loop: Callable[[], asyncio.AbstractEventLoop],
        fail: Callable[[BaseException], None],
    ) -> None:
        """`fail` receives the errors of acknowledgements."""
        super().__init__(dispatcher, running)
        self._loop = loop
        self._fail = fail
        self._attempts: dict[Future[Ending], Attempt] = {}
        self._ended: queue.SimpleQueue[Future[Ending] | None] = queue.SimpleQueue()
        self._threads = min(concurrency, _MAX_THREADS)
        for number in range(self._threads):
            threading.Thread(target=self._finish_all, name=f"eventlog-acknowledger-{number}", daemon=True).start()

    def occupies_thread(self, attempt: Attempt) -> bool:
        return not attempt.is_async

    def close(self, then: Callable[[], None]) -> None:
        def end() -> None:
            self._dispatcher.await_async_jobs()
            for _ in range(self._threads):
                self._ended.put(None)
            then()

        threading.Thread(target=end, name="eventlog-end", daemon=True).start()

    def _execute(self, attempt: Attempt | None) -> bool:
        if attempt is None or not attempt.is_async:
            return super()._execute(attempt)
        self._running.start_here(attempt)
        if (exhausted := attempt.check_tries()) is not None:
            self._finish(attempt, exhausted)
            return True
        coroutine = attempt.run_async()
        try:
            future = asyncio.run_coroutine_threadsafe(coroutine, self._loop())
        except RuntimeError as error:  # the loop is closed
            coroutine.close()
            self._finish(attempt, Failure.of(error))
            raise
        self._attempts[future] = attempt
        future.add_done_callback(self._ended.put)
        return True

    def _finish_all(self) -> None:
        while (future := self._ended.get()) is not None:
            ending = Failure.of(CancelledError()) if future.cancelled() else future.result()
            self._finish(self._attempts.pop(future), ending)

    def _finish(self, attempt: Attempt, ending: Ending) -> None:
        try:
            self._running.finish(attempt, ending)
        except BaseException as failure:
            self._fail(failure)
        finally:
            self._dispatcher.end_async()
