"""A worker in the background of an asyncio application."""

import asyncio
import threading
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress

from eventlog._base.errors import logger
from eventlog._base.waiting import in_thread
from eventlog._worker.run import Run

_RESTART_SECONDS = 5.0


@asynccontextmanager
async def working(new_run: Callable[[asyncio.AbstractEventLoop], Run]) -> AsyncIterator[None]:
    worker = _Background(new_run)
    try:
        await worker.start()
        yield
    finally:
        await worker.stop()


class _Background:
    """Restarts a run that fails, because the application would otherwise continue without its worker."""

    def __init__(self, new_run: Callable[[asyncio.AbstractEventLoop], Run]) -> None:
        self._loop = asyncio.get_running_loop()
        self._new_run = new_run
        self._run = new_run(self._loop)
        self._is_stopping = threading.Event()
        self._has_started = False
        self._start_failure: BaseException | None = None
        self._started = asyncio.Event()
        self._ended = asyncio.Event()
        threading.Thread(target=self._keep_running, name="eventlog-supervisor", daemon=True).start()

    async def start(self) -> None:
        await self._started.wait()
        if self._start_failure is not None:
            raise self._start_failure

    async def stop(self) -> None:
        self._is_stopping.set()
        try:
            await in_thread(self._run.stop)
            await self._ended.wait()
        except asyncio.CancelledError:
            self._run.abandon()
            raise

    def _keep_running(self) -> None:
        try:
            while not self._is_stopping.is_set() and not self._run_once():
                if not self._is_stopping.wait(_RESTART_SECONDS):
                    self._run = self._new_run(self._loop)
        finally:
            self._set(self._started)
            self._set(self._ended)

    def _run_once(self) -> bool:
        """Returns False if the run must be restarted."""
        try:
            self._run.run(self._note_start)
        except BaseException as failure:
            if self._has_started:
                logger.error("the worker has failed, and restarts in %g s", _RESTART_SECONDS, exc_info=failure)
                return False
            self._start_failure = failure
        return True

    def _note_start(self) -> None:
        self._has_started = True
        self._set(self._started)

    def _set(self, event: asyncio.Event) -> None:
        with suppress(RuntimeError):  # the loop is closed
            self._loop.call_soon_threadsafe(event.set)
