"""Chooses the driver for the argument `database`."""

from collections.abc import Awaitable, Callable
from typing import Any, Protocol

from eventlog._database.driver import Driver
from eventlog._database.function_driver import PostgresFunctionDriver, SqliteFunctionDriver
from eventlog._database.kinds import is_async_session, is_django, is_instance, is_session, kind_of


class _Engine(Protocol):
    def raw_connection(self) -> Any: ...


class _DjangoConnection(Protocol):
    def get_autocommit(self) -> Any: ...


type Database = _Engine | _DjangoConnection | Callable[[], Any]
"""An engine or a session factory of SQLAlchemy, a Django connection, or a function that returns a new connection of
`sqlite3`, psycopg or asyncpg. Each may be asynchronous."""


def open_database(database: Database, *, is_test: bool) -> Driver:
    """Succeeds although the database is down. `is_test`: the log is in memory."""
    if is_instance(database, "sqlalchemy.engine", "Engine") or is_instance(
        database, "sqlalchemy.ext.asyncio", "AsyncEngine"
    ):
        from eventlog._database.sqlalchemy_driver import SqlalchemyDriver

        return SqlalchemyDriver.of_engine(database)
    if is_django(database):
        from eventlog._database.django_driver import DjangoDriver

        return DjangoDriver(database)
    if callable(database) and not hasattr(database, "cursor"):
        return _open_function(getattr(database, "session_factory", database), is_test)
    raise TypeError(
        "the database must be an engine or a session factory of SQLAlchemy, a Django connection, or a function that "
        f"returns a new connection, not {type(database).__name__}"
    )


def _open_function(function: Callable[[], Any], is_test: bool) -> Driver:
    """Calls it once, because only its result or its exception reveals the driver."""
    try:
        first = function()
    except Exception as error:
        if is_instance(error, "sqlite3", "OperationalError"):
            return SqliteFunctionDriver(function, None, is_test)
        if is_instance(error, "psycopg", "OperationalError") or is_instance(error, "psycopg2", "OperationalError"):
            return PostgresFunctionDriver(function)
        raise
    if is_session(first) or is_async_session(first):
        from eventlog._database.sqlalchemy_driver import SqlalchemyDriver

        return SqlalchemyDriver.of_sessions(function, first)
    is_coroutine = isinstance(first, Awaitable) and hasattr(first, "send")
    if not is_coroutine and kind_of(first) == "sqlite3":
        return SqliteFunctionDriver(function, first, is_test)
    first.close()
    return PostgresFunctionDriver(function)
