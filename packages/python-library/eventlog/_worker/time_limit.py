"""Time limits for tasks in the process that runs them."""

import signal
import sys
import threading
from collections.abc import Awaitable, Callable

from eventlog import _core
from eventlog._base.errors import TimeLimitExceeded
from eventlog._base.gevent import has_greenlets
from eventlog._base.waiting import monotonic

GRACE_SECONDS = 5.0
"""How long a task may continue after its time limit before it counts as stuck."""

_MAX_TIMER_SECONDS = 100_000_000  # the limit of macOS


class TimeLimit:
    """The limit of one try, counted from now."""

    def __init__(self, seconds: float) -> None:
        self.deadline = monotonic() + seconds
        self._seconds = seconds
        self._lock = threading.Lock()
        self._thread: int | None = None  # the thread to interrupt

    def restart(self) -> None:
        self.deadline = monotonic() + self._seconds

    def call(self, function: Callable[[], object]) -> object:
        """Calls the function, in which `enforce` can raise `TimeLimitExceeded`."""
        if has_greenlets():
            with sys.modules["gevent"].Timeout(self._seconds, TimeLimitExceeded()):
                return function()
        try:
            self._thread = threading.get_ident()
            return function()
        finally:
            with self._lock:
                self._thread = None
            _deliver_pending_exception()

    async def wait_for(self, awaitable: Awaitable[object]) -> object:
        import asyncio

        try:
            async with asyncio.timeout(self.deadline - monotonic()) as timeout:
                return await awaitable
        except TimeoutError as error:
            if timeout.expired():
                raise TimeLimitExceeded from error
            raise

    def enforce(self) -> bool:
        """Interrupts `call` once the deadline has passed. Returns whether the grace period has passed too."""
        overdue = monotonic() - self.deadline
        if overdue >= 0 and self._thread is not None:
            with self._lock:
                thread, self._thread = self._thread, None
                if thread is not None:
                    _core.raise_in_thread(thread, TimeLimitExceeded)
        return overdue >= GRACE_SECONDS


class SignalTimeLimit(TimeLimit):
    """For the main thread of a child process. A signal also interrupts blocking calls."""

    def call(self, function: Callable[[], object]) -> object:
        before = signal.signal(signal.SIGALRM, _raise_time_limit)
        try:
            signal.setitimer(signal.ITIMER_REAL, min(max(self.deadline - monotonic(), 0.001), _MAX_TIMER_SECONDS))
            return function()
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)
            signal.signal(signal.SIGALRM, before or signal.SIG_DFL)


def _raise_time_limit(number: int, frame: object) -> None:
    raise TimeLimitExceeded


def _deliver_pending_exception() -> None:
    """Python checks for an exception from another thread whenever it enters a function."""
