"""The transactions of an inbox, in the form that the application is used to.

The application's function must not end them, so each kind prevents that as far as its driver allows.
"""

from collections.abc import Iterator
from contextlib import AbstractContextManager, closing, contextmanager
from typing import Any, Protocol

_SQLITE_OK, _SQLITE_DENY, _SQLITE_TRANSACTION = 0, 1, 22
_POSTGRES_IDLE = 0


class Transactions(Protocol):
    """Used by one thread."""

    def begin(self) -> AbstractContextManager[Any]:
        """Returns the object for the application's function. Commits, or rolls back after an exception."""

    def flush(self) -> None:
        """Sends the changes that an ORM has buffered."""

    def is_open(self) -> bool: ...
    def close(self) -> None: ...


class ConnectionTransactions:
    def __init__(self, connection: Any, *, is_sqlite: bool) -> None:
        self._connection = connection
        self._is_sqlite = is_sqlite

    @contextmanager
    def begin(self) -> Iterator[Any]:
        if hasattr(self._connection, "transaction"):  # psycopg 3 rejects `commit` and `rollback` inside
            with self._connection.transaction():
                yield self._connection
            return
        self._execute("BEGIN IMMEDIATE" if self._is_sqlite else "BEGIN")
        try:
            with self._denying_ends():
                yield self._connection
            self._execute("COMMIT")
        finally:
            if self.is_open():
                self._execute("ROLLBACK")

    def flush(self) -> None:
        pass

    def is_open(self) -> bool:
        if self._is_sqlite:
            return bool(self._connection.in_transaction)
        return bool(self._connection.info.transaction_status != _POSTGRES_IDLE)

    def close(self) -> None:
        self._connection.close()

    def _execute(self, sql: str) -> None:
        with closing(self._connection.cursor()) as cursor:
            cursor.execute(sql)

    @contextmanager
    def _denying_ends(self) -> Iterator[None]:
        if not self._is_sqlite:  # psycopg2 ignores `commit` and `rollback` in autocommit mode
            yield
            return
        self._connection.set_authorizer(lambda kind, *_: _SQLITE_DENY if kind == _SQLITE_TRANSACTION else _SQLITE_OK)
        try:
            yield
        except Exception as error:
            if str(error) == "not authorized":
                error.add_note("eventlog ends this transaction: do not call commit or rollback.")
            raise
        finally:
            self._connection.set_authorizer(None)


class SessionTransactions:
    """The session's `commit` only flushes."""

    def __init__(self, engine: Any, pooled: Any) -> None:
        from sqlalchemy import Connection

        self._connection = Connection(engine, pooled)
        if engine.dialect.name == "sqlite":
            self._connection.execution_options(isolation_level="SERIALIZABLE")  # instead of any AUTOCOMMIT
        elif pooled.dbapi_connection.autocommit:
            self._connection.execution_options(isolation_level="READ COMMITTED")

    @contextmanager
    def begin(self) -> Iterator[Any]:
        from sqlalchemy.orm import Session

        self._session = Session(self._connection, join_transaction_mode="rollback_only")
        with self._connection.begin(), self._session:
            yield self._session
            self._session.commit()

    def flush(self) -> None:
        self._session.flush()

    def is_open(self) -> bool:
        return True  # after a rollback, SQLAlchemy rejects all further statements

    def close(self) -> None:
        self._connection.invalidate()  # otherwise it would stay open in its pool
        self._connection.close()


class DjangoTransactions:
    """Django rejects `commit` and `rollback` in an atomic block."""

    def __init__(self, alias: str) -> None:
        self._alias = alias

    @contextmanager
    def begin(self) -> Iterator[Any]:
        from django.db import connections, transaction

        with transaction.atomic(using=self._alias):
            yield connections[self._alias]

    def flush(self) -> None:
        pass

    def is_open(self) -> bool:
        return True

    def close(self) -> None:
        from django.db import connections

        for connection in connections.all(initialized_only=True):
            connection.close()
