"""Protects the main thread's bookkeeping from Ctrl-C.

A `KeyboardInterrupt` inside `threading.Event.wait`, which `Thread.start` also calls, can leave the event's lock in the
wrong state, and then becomes a `RuntimeError`.
"""

import os
import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from types import FrameType


@contextmanager
def deferring_interrupts() -> Iterator[None]:
    """Delays the SIGINT handler until the end of the block, which must not wait for long."""
    handler = signal.getsignal(signal.SIGINT)
    if not callable(handler) or threading.current_thread() is not threading.main_thread():
        yield
        return
    pid = os.getpid()
    pending: list[FrameType | None] = []

    def defer(number: int, frame: FrameType | None) -> None:
        if os.getpid() == pid:
            pending.append(frame)
        else:  # another thread has forked during the block
            handler(number, frame)

    try:
        signal.signal(signal.SIGINT, defer)
        yield
    finally:
        signal.signal(signal.SIGINT, handler)
        if pending:
            handler(signal.SIGINT, pending[0])


class Latch:
    """An event for one waiting thread, which a signal handler may interrupt anywhere."""

    def __init__(self) -> None:
        self.is_set = False
        self._lock = threading.Lock()
        self._lock.acquire()

    def set(self) -> None:
        self.is_set = True
        with suppress(RuntimeError):  # it was already set
            self._lock.release()

    def wait(self, seconds: float) -> bool:
        return self.is_set or self._lock.acquire(timeout=max(seconds, 0))
