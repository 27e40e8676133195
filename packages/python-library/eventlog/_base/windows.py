"""Waits for the library's descriptors on Windows, where they are sockets."""

import select
import socket
import threading
import time
from collections.abc import Sequence
from contextlib import suppress

_SLICE_SECONDS = 0.1  # Ctrl-C does not interrupt `select`
_MAX_SOCKETS = 512  # of one call of `select`


def wait(fds: Sequence[int], seconds: float) -> bool:
    """Returns whether a socket is readable or closed. May return before `seconds` have passed."""
    seconds = min(max(seconds, 0), _SLICE_SECONDS)
    if not fds:
        time.sleep(seconds)
    parts = [fds[start : start + _MAX_SOCKETS] for start in range(0, len(fds), _MAX_SOCKETS)]
    try:
        return any(select.select(part, [], [], seconds / len(parts))[0] for part in parts)
    except OSError:  # another thread has closed the socket
        return True


async def wait_async(fd: int, seconds: float) -> None:
    """Waits on a thread, because the default event loop cannot wait for a socket without reading it."""
    import asyncio

    loop = asyncio.get_running_loop()
    ready = asyncio.Event()
    cancel, cancelled = socket.socketpair()

    def watch() -> None:
        with cancelled, suppress(OSError):
            select.select([fd, cancelled.fileno()], [], [], min(max(seconds, 0), 3600))
        with suppress(RuntimeError):  # the event loop is closed
            loop.call_soon_threadsafe(ready.set)

    with cancel:
        threading.Thread(target=watch, name="eventlog-wait", daemon=True).start()
        await ready.wait()
