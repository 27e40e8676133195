"""How calls wait for records and for other processes, so that Ctrl-C and the event loop have their turn.

asyncio is imported where it is needed, because that takes longer than all the rest of this package.
"""

import math
import os
import select
import sys
from collections.abc import Callable
from contextlib import suppress
from contextvars import ContextVar
from functools import partial
from time import monotonic
from typing import ParamSpec, TypeVar

from eventlog._errors import logger

_P = ParamSpec("_P")
_R = TypeVar("_R")

HURRY = 2.0
"""How many seconds `close` and a task that is cancelled wait for an owner of the log that stands still."""


class Patience:
    """Of the calls that `run` makes, when they wait for another process. After it they fail with "TIMED_OUT"."""

    def __init__(self) -> None:
        self.deadline = math.inf

    def hurry(self) -> None:
        self.deadline = min(self.deadline, monotonic() + HURRY)

    def run(self, function: Callable[[], _R]) -> _R:
        token = _patience.set(self)
        try:
            return function()
        finally:
            _patience.reset(token)


_patience: ContextVar[Patience] = ContextVar("eventlog.patience")


def gives_up() -> bool:
    """The library asks this while it waits for another process."""
    patience = _patience.get(None)
    return patience is not None and monotonic() >= patience.deadline


def wait(fd: int, deadline: float) -> None:
    """Returns when the descriptor is readable, at the deadline of `monotonic`, or earlier."""
    events = select.poll()
    events.register(fd, select.POLLIN)
    # A signal that the kernel gives to another thread does not end the call.
    events.poll(1000 * min(max(deadline - monotonic(), 0), 1))


async def wait_async(fd: int, deadline: float) -> None:
    import asyncio

    loop = asyncio.get_running_loop()
    ready = asyncio.Event()
    own = os.dup(fd)  # a loop has one reader for each descriptor, and a queue may have many workers
    timer = loop.call_later(min(deadline - monotonic(), 3600), ready.set)
    try:
        loop.add_reader(own, ready.set)
        await ready.wait()
    finally:
        timer.cancel()
        if not loop.is_closed():
            loop.remove_reader(own)
        os.close(own)


async def in_thread(function: Callable[_P, _R], *args: _P.args, **kwargs: _P.kwargs) -> _R:
    """A task that is cancelled waits for the end of the call, or it would go on without knowing what is done."""
    import asyncio

    patience = Patience()
    call = asyncio.get_running_loop().run_in_executor(None, patience.run, partial(function, *args, **kwargs))
    try:
        await asyncio.wait([call])
    except asyncio.CancelledError:
        patience.hurry()
        while not call.done():
            with suppress(asyncio.CancelledError):
                await asyncio.wait([call])
        if error := call.exception():
            logger.warning("a call of a task that was cancelled has failed: %s", error)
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
