"""Waits for commits to an SQLite database in WAL mode, by any process."""

import math
import os
import sys
import time
from contextlib import suppress

from eventlog._base.waiting import monotonic, wait

_FIRST_SECONDS = 0.001  # also limits how often a busy database wakes the relay
_UNWATCHED_SECONDS = 0.02  # the polling interval without inotify
_IN_MODIFY = 2


class CommitWatch:
    """A write to the -wal file precedes its commit by an fsync, and the commit itself changes only shared memory.

    So after a write, `wait` returns repeatedly, at growing intervals.
    """

    def __init__(self, wal: str) -> None:
        self._fd = _watch(wal)
        self._interval = _FIRST_SECONDS

    def wait(self, wake: int, seconds: float) -> None:
        if self._fd is None:
            wait([wake], monotonic() + min(seconds, _UNWATCHED_SECONDS))
            return
        is_ready = wait([wake, self._fd], monotonic() + min(seconds, self._interval))
        self._interval = 2 * self._interval if self._interval < seconds else math.inf
        if is_ready:
            time.sleep(_FIRST_SECONDS)
            with suppress(BlockingIOError):
                os.read(self._fd, 65536)
            self._interval = _FIRST_SECONDS

    def close(self) -> None:
        if self._fd is not None:
            os.close(self._fd)


def _watch(path: str) -> int | None:
    if sys.platform != "linux":
        return None
    try:
        import ctypes

        libc = ctypes.CDLL(None)
    except (ImportError, OSError):
        return None
    fd: int = libc.inotify_init1(os.O_CLOEXEC | os.O_NONBLOCK)
    if fd >= 0 and libc.inotify_add_watch(fd, os.fsencode(path), _IN_MODIFY) < 0:
        os.close(fd)
        return None
    return fd if fd >= 0 else None
