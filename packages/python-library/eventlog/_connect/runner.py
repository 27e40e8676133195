"""Runs an outbox's relay or an inbox on a thread: its standby, its retries, and its pause during a fork."""

import os
import re
import socket
import sys
import threading
import weakref
from collections.abc import Callable
from contextlib import suppress
from typing import Protocol

from eventlog import _core
from eventlog._base.arguments import check_name
from eventlog._base.errors import Closed, Error, logger
from eventlog._base.waiting import monotonic, wait
from eventlog._topics.log_state import LogState

_STANDBY_SECONDS = 0.1
_FIRST_BACKOFF_SECONDS = 0.05
_LAST_BACKOFF_SECONDS = 10.0
_STEP_SECONDS = 10.0  # how long `close` and a fork wait for the current step

_runners: "weakref.WeakSet[Runner]" = weakref.WeakSet()
_forking: dict[int, "list[Runner]"] = {}  # the paused runners, by forking thread


class FatalError(Error):
    """A retry could repeat effects, so the runner stops."""


class Transfer(Protocol):
    """Moves records between a database and the log. All calls are on the runner's thread."""

    def open(self, member: _core.Member) -> None:
        """Connects, and resumes at the stored position. Called again after every error."""

    def move(self) -> bool:
        """Moves one batch. Returns False if there was nothing to move."""

    def wait(self, wake: int) -> None:
        """Returns when there may be more to move, when `wake` is readable, or after a short time."""

    def close(self) -> None: ...


def check_connector_name(name: str) -> str:
    if not re.fullmatch(r"(?!__)[a-zA-Z0-9._-]{1,200}", check_name(name, "connector")):
        raise ValueError(f"a name must consist of at most 200 letters, digits, '.', '_' and '-', not {name!r}")
    return name


class Runner:
    def __init__(self, log: LogState, name: str, new_transfer: Callable[[], Transfer]) -> None:
        self.error: Exception | None = None  # why the last step has failed
        self.is_standby = False  # another runner had the name at the last attempt
        self._log = log
        self._name = name
        self._transfer = new_transfer()
        self._member: _core.Member | None = None
        self._is_open = False
        self._is_closed = False
        self._is_halted = False
        self._backoff = 0.0
        self._changed = threading.Condition()
        self._forks = 0  # in progress
        self._is_idle = False  # it has no connection, and opens none during a fork
        self._pid = os.getpid()
        self._waker, self._wake = socket.socketpair()
        self._waker.setblocking(False)
        self._wake.setblocking(False)
        self._thread = threading.Thread(target=self._run, name=f"eventlog-{name}", daemon=True)
        log.session.add_reader(self)
        _runners.add(self)
        self._thread.start()

    @property
    def is_closed(self) -> bool:
        return self._is_closed

    def wake(self) -> None:
        with suppress(OSError):  # it is already readable, or closed
            self._waker.send(b"!")

    def close(self) -> None:
        self._is_closed = True
        self.wake()
        if self._thread is not threading.current_thread():
            self._thread.join(_STEP_SECONDS)

    def pause(self) -> bool:
        """Makes the thread disconnect, because a child that inherits an SQLite connection can corrupt its database."""
        if self._pid != os.getpid() or self._thread is threading.current_thread():
            return False
        with self._changed:
            self._forks += 1
            self.wake()
            if not self._changed.wait_for(lambda: self._is_idle, _STEP_SECONDS):
                logger.warning("the process forks while %s is using its database", self._name)
        return True

    def resume(self) -> None:
        with self._changed:
            self._forks -= 1
            self._changed.notify_all()

    def _run(self) -> None:
        try:
            while not self._is_closed:
                with suppress(BlockingIOError):
                    self._wake.recv(4096)
                if self._forks > 0:
                    self._wait_for_forks()
                elif not self._is_closed and (pause := self._try_step()) > 0:
                    self._sleep(pause)
        finally:
            self._is_closed = True
            self._leave()
            self._waker.close()
            self._wake.close()
            with self._changed:
                self._is_idle = True
                self._changed.notify_all()

    def _sleep(self, seconds: float) -> None:
        deadline = monotonic() + seconds
        while monotonic() < deadline and not wait([self._wake.fileno()], deadline):
            pass

    def _wait_for_forks(self) -> None:
        self._disconnect()
        with self._changed:
            self._is_idle = True
            self._changed.notify_all()
            self._changed.wait_for(lambda: self._forks == 0)
            self._is_idle = False

    def _try_step(self) -> float:
        """Returns how long to pause."""
        try:
            self._step()
        except Exception as error:
            self._disconnect()
            reason = error.reason if isinstance(error, Error) else None
            if self._is_closed or (isinstance(error, Closed) and self._log.sessions.is_closed):
                self._is_closed = True
                return 0
            if reason == "GROUP_ACTIVE" and not (self._member is not None and self._member.is_member()):
                self._leave()
                self.error, self.is_standby = None, True
                return _STANDBY_SECONDS
            if reason == "UNKNOWN_TOPIC":  # the application may create it later
                self.error = error
                return _STANDBY_SECONDS
            return self._back_off(error)
        return 0

    def _back_off(self, error: Exception) -> float:
        self._backoff = min(max(2 * self._backoff, _FIRST_BACKOFF_SECONDS), _LAST_BACKOFF_SECONDS)
        if isinstance(error, Error) and error.reason == "LOCKED" and self._backoff < 1:
            return self._backoff  # the database may not have noticed yet that the previous relay has exited
        if isinstance(error, FatalError):
            self._is_halted = True
            logger.error("%s has stopped", self._name, exc_info=error)
        elif str(error) != str(self.error):
            logger.error("%s has failed, and retries", self._name, exc_info=error)
        self.error = error
        return self._backoff

    def _step(self) -> None:
        if self._is_halted:  # it keeps the name, because a standby would fail in the same way
            self._sleep(_LAST_BACKOFF_SECONDS)
            return
        if self._member is not None and not self._member.is_member():
            self._leave()
        if self._member is None:
            self._member = _core.Member(self._log.native, self._name)
            self.is_standby = False
        if not self._is_open:
            self._is_open = True
            self._transfer.open(self._member)
        try:
            has_moved = self._transfer.move()
        except SystemExit as error:  # it would end only this thread, without a message
            raise RuntimeError("the application's function has called sys.exit") from error
        self.error, self._backoff = None, 0.0
        if not has_moved:
            self._transfer.wait(self._wake.fileno())

    def _disconnect(self) -> None:
        if self._is_open:
            self._is_open = False
            with suppress(Exception):  # the connection is broken
                self._transfer.close()

    def _leave(self) -> None:
        self._disconnect()
        member, self._member = self._member, None
        if member is not None:
            with suppress(Error):
                member.close()


def _before_fork() -> None:
    _forking[threading.get_ident()] = [runner for runner in list(_runners) if runner.pause()]


def _after_fork_in_parent() -> None:
    for runner in _forking.pop(threading.get_ident(), []):
        runner.resume()


if sys.platform != "win32":
    os.register_at_fork(before=_before_fork, after_in_parent=_after_fork_in_parent, after_in_child=_forking.clear)
