"""Waits for records and for other processes, without blocking Ctrl-C or the event loop.

asyncio is imported lazily, because importing it takes longer than the rest of this package.
"""

import math
import os
import select
import sys
import threading
import time
from collections.abc import Callable, Iterable
from contextlib import suppress
from contextvars import ContextVar
from functools import partial
from types import BuiltinFunctionType
from typing import TYPE_CHECKING

from eventlog._base.errors import logger
from eventlog._base.per_process import PerProcess

if sys.platform == "win32":
    from eventlog._base import windows

if TYPE_CHECKING:
    from concurrent.futures import Executor


_MAX_THREADS = 32  # of `in_thread`; concurrent writes share an fsync

if sys.platform == "win32":
    _clock = partial(time.perf_counter)
else:
    _clock = partial(time.clock_gettime, getattr(time, "CLOCK_UPTIME_RAW", time.CLOCK_MONOTONIC))

monotonic: Callable[[], float] = _clock
"""The clock of all timeouts. Unlike `time.monotonic`, it continues while freezegun has stopped the time.

Except on Windows, it stops while the machine is suspended, which on macOS needs `CLOCK_UPTIME_RAW`.
"""

CLOSE_TIMEOUT = 2.0
"""How many seconds `close` and a cancelled task wait for an unresponsive owner of the log."""


class WaitLimit:
    """A deadline for the calls that `run` makes. After it, waits for another process fail with "TIMED_OUT"."""

    def __init__(self) -> None:
        self.deadline = math.inf

    def shorten(self) -> None:
        self.deadline = min(self.deadline, monotonic() + CLOSE_TIMEOUT)

    def run[R](self, function: Callable[[], R]) -> R:
        token = _wait_limit.set(self)
        try:
            return function()
        finally:
            _wait_limit.reset(token)


_wait_limit: ContextVar[WaitLimit] = ContextVar("eventlog.wait_limit")


def gives_up() -> bool:
    """Returns whether to abandon the wait. The library calls this while it waits for another process."""
    limit = _wait_limit.get(None)
    return limit is not None and monotonic() >= limit.deadline


def wait(fds: Iterable[int], deadline: float) -> bool:
    """Waits until a descriptor is readable, and returns whether one is. Returns by the `monotonic` deadline."""
    if sys.platform == "win32":
        return windows.wait(list(fds), deadline - monotonic())
    events = select.poll()
    for fd in fds:
        events.register(fd, select.POLLIN)
    # Wake up every second, because a signal that is delivered to another thread does not interrupt this call.
    return bool(events.poll(1000 * min(max(deadline - monotonic(), 0), 1)))


async def wait_async(fd: int, deadline: float) -> None:
    import asyncio

    if sys.platform == "win32":
        return await windows.wait_async(fd, deadline - monotonic())
    loop = asyncio.get_running_loop()
    ready = asyncio.Event()
    own = os.dup(fd)  # an event loop allows one reader per descriptor, but a queue may have many workers
    seconds = min(deadline - monotonic(), 3600)
    timer: asyncio.TimerHandle | threading.Timer
    if isinstance(time.monotonic, BuiltinFunctionType):
        timer = loop.call_later(seconds, ready.set)
    else:  # freezegun has stopped the event loop's clock
        timer = threading.Timer(seconds, loop.call_soon_threadsafe, [ready.set])
        timer.daemon = True
        timer.start()
    try:
        loop.add_reader(own, ready.set)
        await ready.wait()
    finally:
        timer.cancel()
        if not loop.is_closed():
            loop.remove_reader(own)
        os.close(own)


def _new_executor() -> Executor:
    """Not the event loop's default executor, whose few threads the application may occupy with long waits."""
    from concurrent.futures import ThreadPoolExecutor

    return ThreadPoolExecutor(_MAX_THREADS, thread_name_prefix="eventlog-call")


_executor = PerProcess(_new_executor).get


async def in_thread[**P, R](function: Callable[P, R], *args: P.args, **kwargs: P.kwargs) -> R:
    """Runs a call on a thread. A cancelled task still waits for it, or it would not know what was done."""
    import asyncio

    def notify(_: object) -> None:
        with suppress(RuntimeError):  # the event loop is closed
            loop.call_soon_threadsafe(has_ended.set)

    # `run_in_executor` with `asyncio.wait` would need a further iteration of the event loop.
    loop, has_ended, limit = asyncio.get_running_loop(), asyncio.Event(), WaitLimit()
    call = _executor().submit(limit.run, partial(function, *args, **kwargs))
    call.add_done_callback(notify)
    try:
        await has_ended.wait()
    except asyncio.CancelledError:
        limit.shorten()
        while not has_ended.is_set():
            with suppress(asyncio.CancelledError):
                await has_ended.wait()
        if error := call.exception():
            logger.warning("a call from a cancelled task has failed: %s", error)
        raise
    return call.result()


def in_event_loop() -> bool:
    if "asyncio" not in sys.modules:
        return False
    import asyncio

    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return False
    return True
