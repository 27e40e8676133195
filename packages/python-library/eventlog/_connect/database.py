"""Runs SQL through the application's own driver: `sqlite3`, psycopg, SQLAlchemy or Django.

This package never imports a driver first, and the native module links none: closing a connection of a second copy of
SQLite would release the file locks of the first.
"""

import re
import sys
from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager, closing, nullcontext
from typing import Any, Literal, Protocol, TypeAlias

from eventlog._connect.transactions import (
    ConnectionTransactions,
    DjangoTransactions,
    SessionTransactions,
    Transactions,
)

Dialect: TypeAlias = Literal["sqlite", "postgres"]

_DIALECTS: dict[str, Dialect] = {"sqlite": "sqlite", "postgresql": "postgres"}
_DRIVERS: dict[str, Dialect] = {"sqlite3": "sqlite", "psycopg": "postgres", "psycopg2": "postgres"}


class _Engine(Protocol):
    def raw_connection(self) -> Any: ...


class _DjangoConnection(Protocol):
    def get_autocommit(self) -> Any: ...


Database: TypeAlias = _Engine | _DjangoConnection | Callable[[], Any]
"""An SQLAlchemy `Engine`, a Django connection, or a function that returns a new connection of `sqlite3` or psycopg."""


class Driver(ABC):
    """Opens connections to one database."""

    dialect: Dialect
    has_migrations = False  # if so, they create the outbox table

    @abstractmethod
    def _connect(self) -> Any: ...

    def connect(self) -> Any:
        """Returns a new DB-API connection in autocommit mode, which belongs to no pool."""
        connection = self._connect()
        if dialect_of(connection) == "sqlite":
            if getattr(connection, "autocommit", None) is False:
                connection.autocommit = True
            connection.isolation_level = None
        else:
            connection.commit()
            connection.autocommit = True
        return connection

    def reading(self) -> AbstractContextManager[Any]:
        """Returns a connection for a query. With Django, it sees the calling thread's open transaction."""
        return closing(self.connect())

    def open_transactions(self) -> Transactions:
        """Connects for an inbox."""
        return ConnectionTransactions(self.connect(), is_sqlite=self.dialect == "sqlite")


class _FunctionDriver(Driver):
    def __init__(self, function: Callable[[], Any]) -> None:
        self._function = function
        connection = function()
        self.dialect = dialect_of(connection)
        connection.close()

    def _connect(self) -> Any:
        return self._function()


class _SqlalchemyDriver(Driver):
    def __init__(self, engine: Any) -> None:
        if engine.dialect.driver not in ("pysqlite", "psycopg", "psycopg2") or engine.dialect.is_async:
            raise ValueError(f"the engine must use sqlite3, psycopg or psycopg2 without asyncio, not {engine.url!r}")
        self._engine = engine
        self.dialect = _DIALECTS[engine.dialect.name]

    def _connect(self) -> Any:
        pooled = self._from_own_pool()
        connection = pooled.dbapi_connection
        pooled.detach()
        pooled.dbapi_connection = None  # otherwise the proxy would close it
        return connection

    def open_transactions(self) -> Transactions:
        return SessionTransactions(self._engine, self._from_own_pool())

    def _from_own_pool(self) -> Any:
        """Does not use the engine's pool, because forked children would share a connection that is returned to it."""
        return self._engine.pool.recreate().connect()


class _DjangoDriver(Driver):
    has_migrations = True

    def __init__(self, connection: Any) -> None:
        if connection.vendor not in _DIALECTS:
            raise ValueError(f"the database must be SQLite or PostgreSQL, not {connection.display_name}")
        self._alias = connection.alias
        self.dialect = _DIALECTS[connection.vendor]

    def _connect(self) -> Any:
        from django.db import connections

        own = connections[self._alias].copy()
        own.settings_dict["OPTIONS"].pop("pool", None)
        own.connect()
        return own.connection

    def reading(self) -> AbstractContextManager[Any]:
        from django.db import connections

        return nullcontext(connections[self._alias])

    def open_transactions(self) -> Transactions:
        return DjangoTransactions(self._alias)


def open_database(database: Database) -> Driver:
    if _is_instance(database, "sqlalchemy.engine", "Engine"):
        return _SqlalchemyDriver(database)
    if _is_django(database):
        return _DjangoDriver(database)
    if callable(database) and not hasattr(database, "cursor"):
        return _FunctionDriver(database)
    raise TypeError(
        "the database must be a synchronous SQLAlchemy Engine, a Django connection, or a function that returns a new "
        f"connection, not {type(database).__name__}"
    )


def dialect_of(connection: object) -> Dialect:
    """Of a DB-API connection."""
    for kind in type(connection).__mro__:
        dialect = _DRIVERS.get(kind.__module__.partition(".")[0])
        if dialect is not None and not hasattr(connection, "__aenter__"):
            return dialect
    raise TypeError(f"expected a synchronous connection of sqlite3 or psycopg, not {type(connection).__name__}")


def execute(target: Any, sql: str, **parameters: object) -> list[tuple[Any, ...]]:
    """Runs a statement in the open transaction of a connection, cursor or session. Parameters have the form `:name`."""
    if _is_instance(target, "sqlalchemy.engine", "Connection") or _is_session(target):
        result = target.execute(sys.modules["sqlalchemy"].text(sql), parameters)
        return [tuple(row) for row in result] if getattr(result, "returns_rows", True) else []
    if hasattr(target, "run_sync"):
        raise TypeError("with asyncio, use `await session.run_sync(outbox.append, ...)`")
    connection = target if hasattr(target, "cursor") else getattr(target, "connection", target)
    if parameters and (_is_django(connection) or dialect_of(connection) == "postgres"):
        sql = re.sub(r"(?<!:):(\w+)", r"%(\1)s", sql)
    with closing(connection.cursor()) as cursor:
        cursor.execute(sql, *([parameters] if parameters else []))
        rows = cursor.fetchall() if cursor.description else []
    return [tuple(row.values() if isinstance(row, Mapping) else row) for row in rows]


def _is_session(target: object) -> bool:
    return any(_is_instance(target, "sqlalchemy.orm", name) for name in ("Session", "scoped_session"))


def create_if_missing(connection: Any, table: str, sql: str) -> None:
    """For PostgreSQL, where IF NOT EXISTS fails if another process is creating the table."""
    try:
        if not table_exists(connection, table):
            execute(connection, sql)
    except Exception:
        if not table_exists(connection, table):
            raise


def table_exists(connection: Any, table: str) -> bool:
    return execute(connection, "SELECT to_regclass(:table) IS NOT NULL", table=table) == [(True,)]


def _is_django(value: object) -> bool:
    return _is_instance(value, "django.utils.connection", "ConnectionProxy") or _is_instance(
        value, "django.db.backends.base.base", "BaseDatabaseWrapper"
    )


def _is_instance(value: object, module: str, name: str) -> bool:
    kind = getattr(sys.modules.get(module), name, None)
    return kind is not None and isinstance(value, kind)
