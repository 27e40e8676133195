"""The event loop that all `async def` tasks of a process share."""

import threading
from typing import TYPE_CHECKING

from eventlog._base.errors import logger
from eventlog._base.per_process import PerProcess

if TYPE_CHECKING:
    from asyncio import AbstractEventLoop


def _start() -> AbstractEventLoop:
    import asyncio

    loop = asyncio.new_event_loop()
    threading.Thread(target=_run, args=[loop], name="eventlog-loop", daemon=True).start()
    return loop


def _run(loop: AbstractEventLoop) -> None:
    import asyncio

    asyncio.set_event_loop(loop)
    while True:  # a task may stop the loop, on which other jobs depend
        try:
            loop.run_forever()
        except (SystemExit, KeyboardInterrupt) as error:
            logger.warning("an asyncio task has raised %r; the event loop continues", error)


# It outlives a run, because asyncio objects at module level remain bound to it.
shared_loop = PerProcess(_start).get
