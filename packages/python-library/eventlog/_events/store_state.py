"""The state behind an `EventStore`, which its aggregates and subscriptions share."""

import sys
from collections.abc import Callable
from contextvars import copy_context

from eventlog import _core
from eventlog._base.errors import Conflict
from eventlog._base.gevent import has_greenlets
from eventlog._base.per_process import PerProcess
from eventlog._events.event import Commit
from eventlog._topics.log_state import LogState


class Restart(BaseException):
    """Ends an attempt of a command whose reads are out of date. `except Exception` does not catch it."""


class StoreState:
    def __init__(self, log: LogState, name: str, configs: list[tuple[str, str]], retry_timeout: float) -> None:
        self.log = log
        self.name = name
        self._natives = PerProcess(lambda: _core.EventStore.open(log.native, name, configs, retry_timeout))
        self._natives.get()

    @property
    def native(self) -> _core.EventStore:
        return self._natives.get()

    def execute(self, command_id: str | None, handler: Callable[[_core.Command], object]) -> Commit:
        """Raises the handler's exception, unless its attempt was out of date."""
        errors: list[Exception] = []

        def attempt(command: _core.Command) -> bool:
            errors.clear()
            try:
                handler(command)
            except Restart as restart:
                errors.append(Conflict(str(restart), "CONFLICT"))
            except Exception as error:
                errors.append(error)
            return not errors

        def run() -> tuple[int, bool] | None:
            try:
                return native.execute(name, attempt)
            except Exception as error:
                errors[:] = [error]
                return None

        native, name = self.native, to_command_id(command_id)
        # The library tracks handlers by thread, so one that yields must not share its thread with other greenlets.
        result = (
            sys.modules["gevent"].get_hub().threadpool.apply(copy_context().run, [run]) if has_greenlets() else run()
        )
        if result is None:
            raise errors.pop()
        return Commit(*result)


def to_command_id(command_id: str | None) -> str:
    if command_id is not None and (not isinstance(command_id, str) or not command_id):
        raise ValueError(f"command_id must be None or a str that is not empty, not {command_id!r}")
    return command_id or ""


def check_is_plain(function: object, name: str) -> None:
    """An `async def` would return at once, and its command would store nothing."""
    code = getattr(function, "__code__", None)
    if not callable(function) or (code is not None and code.co_flags & 0x280):  # a coroutine or an async generator
        raise TypeError(f"{name} must be a function that is not `async def`, not {function!r}")
