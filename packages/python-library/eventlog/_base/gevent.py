"""Support for processes in which gevent has replaced threads with greenlets."""

import sys
import threading
from collections.abc import Callable


def has_greenlets() -> bool:
    """Returns whether `threading.Thread` starts a greenlet."""
    monkey = sys.modules.get("gevent.monkey")
    return monkey is not None and bool(monkey.is_module_patched("threading"))


class NativeThread:
    """A daemon thread of the operating system, even under gevent, for a function that blocks in native code."""

    def __init__(self, function: Callable[[], None], name: str) -> None:
        start, new_lock, self._get_ident = _primitives(name)
        self._ident: int | None = None
        self._is_running = new_lock()
        self._is_running.acquire()
        start(self._run, (function,))

    def join(self, timeout: float) -> None:
        """Does nothing on the thread itself."""
        if self._get_ident() != self._ident and self._is_running.acquire(timeout=timeout):
            self._is_running.release()

    def _run(self, function: Callable[[], None]) -> None:
        self._ident = self._get_ident()
        try:
            function()
        finally:
            self._is_running.release()


def _primitives(name: str) -> tuple[Callable[..., object], Callable[[], threading.Lock], Callable[[], int]]:
    if has_greenlets():
        originals = sys.modules["gevent.monkey"].get_original
        start, new_lock, get_ident = originals("_thread", ["start_new_thread", "allocate_lock", "get_ident"])
        return start, new_lock, get_ident

    def start_thread(target: Callable[..., None], args: tuple[object, ...]) -> None:
        threading.Thread(target=target, args=args, name=name, daemon=True).start()

    return start_thread, threading.Lock, threading.get_ident
