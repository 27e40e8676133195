"""Values that a forked child must not share with its parent."""

import threading
from collections.abc import Callable
from os import getpid


class PerProcess[T]:
    """A value that each process creates on first use.

    It compares process IDs instead of using `os.register_at_fork`, because uWSGI forks without running those hooks.
    """

    def __init__(self, create: Callable[[], T], value: T | None = None) -> None:
        self._create = create
        self._last = None if value is None else (getpid(), value)
        self._locks: dict[int, threading.RLock] = {}  # by process: a thread of the parent may have held its lock

    def get(self) -> T:
        last, pid = self._last, getpid()
        if last is not None and last[0] == pid:
            return last[1]
        with self._locks.setdefault(pid, threading.RLock()):
            if self._last is None or self._last[0] != pid:
                self._last = (pid, self._create())
            return self._last[1]

    def peek(self) -> T | None:
        """Returns the value if this process has created it."""
        last = self._last
        return last[1] if last is not None and last[0] == getpid() else None
