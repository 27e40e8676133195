"""The driver for a function that returns a new connection."""

from collections.abc import Awaitable, Callable
from typing import Any

from eventlog._database.connections import borrowed_link, own_link
from eventlog._database.driver import Driver
from eventlog._database.link import Link
from eventlog._database.own_loop import OwnLoop
from eventlog._database.statements import execute, statement


class PostgresFunctionDriver(Driver):
    dialect = "postgres"

    def __init__(self, function: Callable[[], Any]) -> None:
        self._function = function

    def _connect(self) -> Link:
        loop = OwnLoop()
        try:
            connection = self._function()
            return own_link(loop.run(connection) if isinstance(connection, Awaitable) else connection, loop)
        except BaseException:
            loop.close()
            raise


class SqliteFunctionDriver(Driver):
    dialect = "sqlite"

    def __init__(self, function: Callable[[], Any], first: Any, is_test: bool) -> None:
        """`first` is the function's first result, or None if that call has failed."""
        self._function = function
        self._shared = None
        if first is None:
            return
        is_in_memory = not execute(first, statement("PRAGMA database_list"))[0][2]
        if is_in_memory and (is_test or function() is first):
            self._shared = first
        else:
            first.close()

    @property
    def is_shared(self) -> bool:
        return self._shared is not None

    def _connect(self) -> Link:
        return own_link(self._function(), OwnLoop()) if self._shared is None else borrowed_link(self._shared)
