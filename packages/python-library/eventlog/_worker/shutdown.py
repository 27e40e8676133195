"""Ends all runs of the process on SIGTERM or Ctrl-C, and keeps the signal handler out of forked children."""

import math
import os
import signal
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, Protocol

from eventlog._base.per_process import PerProcess
from eventlog._base.waiting import monotonic
from eventlog._jobs.job import running_job

_REPEAT_SECONDS = 1.0  # jobs get this long after a second SIGTERM, because some supervisors send two at once
_STOP_SIGNALS = [signal.SIGTERM]
if sys.platform == "win32":  # another process cannot send SIGTERM, so supervisors send Ctrl-Break
    _STOP_SIGNALS.append(signal.SIGBREAK)


class Stoppable(Protocol):
    def stop(self) -> None: ...
    def abandon(self) -> None: ...


class Shutdown:
    """Takes no locks, because its signal handler may interrupt any method."""

    def __init__(self) -> None:
        self.runs: set[Stoppable] = set()
        self.is_requested = False
        self._deadline = math.inf

    @contextmanager
    def including(self, run: Stoppable) -> Iterator[None]:
        self.runs.add(run)
        try:
            if self.is_requested:
                run.stop()
            yield
        finally:
            self.runs.discard(run)

    @contextmanager
    def at_sigterm(self) -> Iterator[None]:
        """Only for the main thread."""
        handlers = {number: Handler(self, signal.getsignal(number) or signal.SIG_DFL) for number in _STOP_SIGNALS}
        try:
            for number, handler in handlers.items():
                signal.signal(number, handler)
            yield
        finally:
            for number, handler in handlers.items():
                signal.signal(number, handler.before)
            self.is_requested, self._deadline = False, math.inf

    def request(self) -> None:
        """Makes all runs finish their jobs and return."""
        if self.is_requested:
            self._deadline = min(self._deadline, monotonic() + _REPEAT_SECONDS)
        self.is_requested = True
        for run in self.runs.copy():
            run.stop()

    def is_overdue(self) -> bool:
        """Returns whether a repeated request has ended the wait for running jobs."""
        return monotonic() >= self._deadline

    def abandon(self) -> None:
        for run in self.runs.copy():
            run.abandon()


class Handler:
    """A SIGTERM handler that forked children do not inherit. Without `shutdown` it ignores the signal."""

    def __init__(self, shutdown: Shutdown | None, before: Any) -> None:
        self.before = before
        self._shutdown = shutdown

    def __call__(self, number: int, frame: object) -> None:
        if self._shutdown is not None:
            self._shutdown.request()


current_shutdown = PerProcess(Shutdown).get

_masks: dict[int, set[Any]] = {}  # by forking thread


def _before_fork() -> None:
    """Blocks SIGTERM until the child has its handler, because Python discards a signal that arrives earlier."""
    if isinstance(signal.getsignal(signal.SIGTERM), Handler) or running_job.get(None) is not None:
        _masks[threading.get_ident()] = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])


def _after_fork_in_parent() -> None:
    if (mask := _masks.pop(threading.get_ident(), None)) is not None:
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)


def _after_fork_in_child() -> None:
    mask = _masks.get(threading.get_ident())
    _masks.clear()
    if mask is None:
        return
    handler = signal.getsignal(signal.SIGTERM)
    if isinstance(handler, Handler):
        signal.signal(signal.SIGTERM, handler.before)
    elif callable(handler):  # a task has forked in a web server, whose handler would not end the child
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
    signal.pthread_sigmask(signal.SIG_SETMASK, mask)


if sys.platform != "win32":
    os.register_at_fork(before=_before_fork, after_in_parent=_after_fork_in_parent, after_in_child=_after_fork_in_child)
