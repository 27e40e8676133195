"""Lets synchronous code call asynchronous drivers and handlers."""

import sys
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import TYPE_CHECKING

from eventlog._base.waiting import in_event_loop, in_thread

if TYPE_CHECKING:
    from asyncio import AbstractEventLoop


class OwnLoop:
    """An event loop that runs only during `run`. One thread at a time may use it."""

    def __init__(self) -> None:
        self._loop: AbstractEventLoop | None = None

    def run[T](self, awaitable: Awaitable[T]) -> T:
        import asyncio
        from concurrent.futures import ThreadPoolExecutor

        if self._loop is None:
            self._loop = asyncio.SelectorEventLoop()  # psycopg rejects the default loop of Windows
        if not in_event_loop():
            return self._loop.run_until_complete(awaitable)
        with ThreadPoolExecutor(1) as thread:  # a thread cannot run two loops
            return thread.submit(self._loop.run_until_complete, awaitable).result()

    def close(self) -> None:
        if self._loop is not None:
            self.run(self._loop.shutdown_asyncgens())  # also lets closed transports release their sockets
            self._loop.close()
            self._loop = None


def off_loop(function: Callable[[], None]) -> None:
    """Calls a function that blocks. Inside SQLAlchemy's `run_sync`, the event loop keeps running."""
    if in_event_loop() and "sqlalchemy.ext.asyncio" in sys.modules:
        from sqlalchemy.exc import MissingGreenlet
        from sqlalchemy.util import await_only

        with suppress(MissingGreenlet):
            return await_only(in_thread(function))
    function()
