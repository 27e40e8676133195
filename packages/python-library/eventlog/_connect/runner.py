"""Runs a supervisor on a thread, which pauses during a fork."""

import os
import socket
import sys
import threading
import weakref
from contextlib import suppress

from eventlog._base.errors import logger
from eventlog._base.waiting import monotonic, wait
from eventlog._connect.supervisor import Supervisor
from eventlog._database.driver import Driver
from eventlog._topics.log_state import LogState

_STEP_SECONDS = 10.0  # how long `close` and a fork wait for the current step

_runners: weakref.WeakSet[Runner] = weakref.WeakSet()
_forking: dict[int, list[Runner]] = {}  # the paused runners, by forking thread


class Runner:
    def __init__(self, log: LogState, name: str, driver: Driver, supervisor: Supervisor) -> None:
        self.supervisor = supervisor
        self._name = name
        self._driver = driver
        self._is_closed = False
        self._stepping = threading.Lock()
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
        return self._is_closed or self.supervisor.is_log_closed

    def wake(self) -> None:
        with suppress(OSError):  # it is already readable, or closed
            self._waker.send(b"!")

    def work_in_foreground(self) -> None:
        """Does the thread's work if the database is in memory."""
        if self._driver.is_shared:
            with self._stepping:
                if not self.is_closed:
                    self.supervisor.drain()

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
            while not self.is_closed:
                with suppress(BlockingIOError):
                    self._wake.recv(4096)
                if self._forks > 0:
                    self._wait_for_forks()
                elif not self.is_closed and (pause := self._try_step()) > 0:
                    self._sleep(pause)
        finally:
            self._is_closed = True
            with self._stepping:
                self.supervisor.leave()
            self._waker.close()
            self._wake.close()
            with self._changed:
                self._is_idle = True
                self._changed.notify_all()

    def _try_step(self) -> float:
        if self._driver.is_shared:  # Django's test runner may change that later
            return _STEP_SECONDS
        with self._stepping:
            return self.supervisor.try_step(self._wake.fileno())

    def _sleep(self, seconds: float) -> None:
        deadline = monotonic() + seconds
        while monotonic() < deadline and not wait([self._wake.fileno()], deadline):
            pass

    def _wait_for_forks(self) -> None:
        with self._stepping:
            self.supervisor.disconnect()
        with self._changed:
            self._is_idle = True
            self._changed.notify_all()
            self._changed.wait_for(lambda: self._forks == 0)
            self._is_idle = False


def _before_fork() -> None:
    _forking[threading.get_ident()] = [runner for runner in list(_runners) if runner.pause()]


def _after_fork_in_parent() -> None:
    for runner in _forking.pop(threading.get_ident(), []):
        runner.resume()


if sys.platform != "win32":
    os.register_at_fork(before=_before_fork, after_in_parent=_after_fork_in_parent, after_in_child=_forking.clear)
