"""Appends for asyncio. They run on a thread, so that the log never blocks an event loop."""

import threading
from collections import defaultdict
from collections.abc import Iterable
from queue import SimpleQueue
from typing import TYPE_CHECKING

from eventlog import _core
from eventlog._base.errors import closed, logger

if TYPE_CHECKING:
    from asyncio import AbstractEventLoop, Future

type _Outcome = "tuple[Future[int], int | Exception]"

_MAX_BATCH = 2000  # records; their results arrive together
_MAX_STALL = 30.0  # seconds that `flush` waits for the next acknowledgement


class Sender:
    """Appends records in order. Records that arrive during a write share the next fsync."""

    def __init__(self, log: _core.Log) -> None:
        self._producer = _core.Producer.open(log)
        self._pending: SimpleQueue[tuple[_core.Topic, _core.Draft, Future[int]] | None] = SimpleQueue()
        self._lock = threading.RLock()  # reentrant because a signal handler may close
        self._is_closed = False
        self._acknowledged_batches = 0
        self._thread = threading.Thread(target=self._run, name="eventlog-sender", daemon=True)
        self._thread.start()

    def send(self, topic: _core.Topic, draft: _core.Draft) -> Future[int]:
        import asyncio

        future: Future[int] = asyncio.get_running_loop().create_future()
        with self._lock:
            if self._is_closed:
                raise closed("log")
            self._pending.put((topic, draft, future))
        return future

    def flush(self) -> None:
        """Stops accepting records, and waits for the pending ones for as long as the log keeps acknowledging some."""
        seen = None
        while seen != self._acknowledged_batches:
            seen = self._acknowledged_batches
            self.close(_MAX_STALL)

    def close(self, timeout: float) -> None:
        """Stops accepting records, and waits for the pending ones."""
        with self._lock:
            self._is_closed = True
            self._pending.put(None)
        if self._thread is not threading.current_thread():
            self._thread.join(timeout)

    def _run(self) -> None:
        while self._send_next():
            pass

    def _send_next(self) -> bool:
        taken = [self._pending.get()]
        taken += [self._pending.get() for _ in range(min(self._pending.qsize(), _MAX_BATCH - 1))]
        sends = [send for send in taken if send is not None]
        results = self._producer.send_all([(topic, draft) for topic, draft, _ in sends])
        self._acknowledged_batches += any(isinstance(result, int) for result in results)
        by_loop: defaultdict[AbstractEventLoop, list[_Outcome]] = defaultdict(list)
        for (_, _, future), result in zip(sends, results, strict=True):
            by_loop[future.get_loop()].append((future, result))
        for loop, outcomes in by_loop.items():
            try:
                loop.call_soon_threadsafe(_resolve, outcomes)
            except RuntimeError:  # the loop is closed
                for _, result in outcomes:
                    _log_unawaited_error(result)
        return len(sends) == len(taken)


def _resolve(outcomes: Iterable[_Outcome]) -> None:
    for future, result in outcomes:
        if future.done():  # cancelled
            _log_unawaited_error(result)
        elif isinstance(result, Exception):
            future.set_exception(result)
        else:
            future.set_result(result)


def _log_unawaited_error(result: int | Exception) -> None:
    if isinstance(result, Exception):
        logger.error("a send that is no longer awaited has failed: %s", result)
