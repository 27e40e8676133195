"""The base classes of the outbox, the inbox and projections."""

import re
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from contextlib import suppress
from types import TracebackType
from typing import Literal, Self

from eventlog import _core
from eventlog._base.arguments import check_name
from eventlog._base.errors import Error, Reason, closed
from eventlog._base.per_process import PerProcess
from eventlog._base.time import Duration, to_timeout
from eventlog._base.waiting import gives_up, in_thread, monotonic
from eventlog._connect.health import read_health
from eventlog._connect.runner import Runner
from eventlog._connect.supervisor import Supervisor, Transfer
from eventlog._database.driver import Driver
from eventlog._topics.log_state import LogState

_POLL_SECONDS = 0.005


def check_connector_name(name: str) -> str:
    if not re.fullmatch(r"(?!__)[a-zA-Z0-9._-]{1,200}", check_name(name, "connector")):
        raise ValueError(f"a name must consist of at most 200 letters, digits, '.', '_' and '-', not {name!r}")
    return name


class Background(ABC):
    """Its thread keeps the log open until one of the two is closed. A forked child starts its own on first use."""

    def __init__(
        self,
        log: LogState,
        name: str,
        kind: Literal["outbox", "inbox", "view"],
        driver: Driver,
        new_transfer: Callable[[], Transfer] | None,
    ) -> None:
        """Without `new_transfer`, only other processes do the work."""
        self._log = log
        self._name = check_connector_name(name)
        self._is_closed = False
        self._runners = PerProcess(
            lambda: new_transfer and Runner(log, name, driver, Supervisor(log, name, kind, new_transfer()))
        )
        self._runners.get()
        log.foreground_work[name] = self._work_in_foreground

    @property
    def name(self) -> str:
        """The name of the group that stores the position."""
        return self._name

    @property
    def error(self) -> Exception | None:
        """Why it is retrying or has stopped, or None. In other processes, this is the `Error` of `Log.health`."""
        runner = self._runners.peek()
        if runner is not None and (runner.supervisor.error is not None or not runner.supervisor.is_standby):
            return runner.supervisor.error
        with suppress(Error):  # the log is closed
            if (health := read_health(self._log).get(self._name)) is not None and health.is_stuck:
                return health.error
        return None

    @abstractmethod
    def catch_up(self, timeout: Duration | None = None) -> None: ...

    async def acatch_up(self, timeout: Duration | None = None) -> None:
        """As `catch_up`, without blocking the event loop."""
        await in_thread(self.catch_up, timeout)

    def adopt(self) -> None:
        """Takes the table over although it belongs to another log, or has lost its position.

        Whichever process does the work then continues at the position that this log stores, or from the start.
        """
        _core.request_adoption(self._log.native, self._name)
        self._wake()

    def close(self) -> None:
        """Ends the thread after its current batch. Another process then takes over."""
        self._is_closed = True
        if self._log.foreground_work.get(self._name) == self._work_in_foreground:
            del self._log.foreground_work[self._name]
        if (runner := self._runners.peek()) is not None:
            runner.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, tb: TracebackType | None) -> None:
        self.close()

    def _runner(self) -> Runner | None:
        """Starts the thread in a forked child. Raises `Closed`."""
        runner = None if self._is_closed else self._runners.get()
        if self._is_closed or (self._log.sessions.is_closed if runner is None else runner.is_closed):
            raise closed(type(self).__name__.lower())
        return runner

    def _is_standby(self) -> bool:
        return (runner := self._runner()) is None or runner.supervisor.is_standby

    def _wake(self) -> None:
        if (runner := self._runner()) is not None:
            runner.wake()

    def _work_in_foreground(self) -> None:
        if (runner := self._runner()) is not None:
            runner.work_in_foreground()

    def _wait_until(self, is_done: Callable[[], bool], timeout: Duration | None, *fatal: Reason) -> None:
        """Raises the runner's error if its reason is "WRONG_LOG" or one of `fatal`."""
        deadline, runner = monotonic() + to_timeout(timeout), self._runner()
        stale_steps = 0 if runner is None else runner.supervisor.steps + 1  # that one may have begun before the call
        self._wake()
        self._work_in_foreground()
        while not is_done():
            if (
                runner is not None
                and isinstance(error := runner.supervisor.error, Error)
                and error.reason in ("WRONG_LOG", *fatal)
            ):
                if runner.supervisor.steps > stale_steps and runner.supervisor.error is error:
                    raise error
                runner.wake()
            if monotonic() >= deadline or gives_up():
                cause = self.error
                raise TimeoutError(f"{self._name} has not caught up" + (f": {cause}" if cause else "")) from cause
            time.sleep(_POLL_SECONDS)
            self._work_in_foreground()


class Connector(Background):
    def redrive(self) -> int:
        """Retries the records in the topic `<name>.dead-letters`, and returns how many have left that topic."""
        return _core.redrive(self._log.native, self._name, "", True)
