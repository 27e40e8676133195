"""The base classes of the outbox, the inbox and projections."""

import time
from collections.abc import Callable
from types import TracebackType
from typing import Self

from eventlog import _core
from eventlog._base.errors import closed
from eventlog._base.per_process import PerProcess
from eventlog._base.time import Duration, to_timeout
from eventlog._base.waiting import monotonic
from eventlog._connect.runner import Runner, Transfer, check_connector_name
from eventlog._topics.log_state import LogState

_POLL_SECONDS = 0.005


class Background:
    """Its thread keeps the log open until one of the two is closed. A forked child starts its own on first use."""

    def __init__(self, log: LogState, name: str, new_transfer: Callable[[], Transfer]) -> None:
        self._log = log
        self._name = check_connector_name(name)
        self._is_closed = False
        self._runners = PerProcess(lambda: Runner(log, name, new_transfer))
        self._runners.get()

    @property
    def name(self) -> str:
        """The name of the group that stores the position."""
        return self._name

    @property
    def error(self) -> Exception | None:
        """Why this process is retrying. None while it works, or while another process does."""
        runner = self._runners.peek()
        return None if runner is None else runner.error

    def close(self) -> None:
        """Ends the thread after its current batch. Another process then takes over."""
        self._is_closed = True
        if (runner := self._runners.peek()) is not None:
            runner.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, tb: TracebackType | None) -> None:
        self.close()

    def _runner(self) -> Runner:
        if self._is_closed or (runner := self._runners.get()).is_closed:
            raise closed(type(self).__name__.lower())
        return runner

    def _wait_until(self, is_done: Callable[[], bool], timeout: Duration | None) -> None:
        deadline = monotonic() + to_timeout(timeout)
        self._runner().wake()
        while not is_done():
            if monotonic() >= deadline:
                error = self.error
                raise TimeoutError(f"{self._name} has not caught up" + (f": {error}" if error else "")) from error
            time.sleep(_POLL_SECONDS)
            self._runner()


class Connector(Background):
    def redrive(self) -> int:
        """Retries the records in the topic `<name>.dead-letters`, and returns how many have left that topic."""
        return _core.redrive(self._log.native, self._name, "", True)
