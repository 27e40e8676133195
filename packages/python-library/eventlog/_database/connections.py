"""Links on the connections of `sqlite3`, psycopg and asyncpg."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from eventlog._database.kinds import kind_of
from eventlog._database.link import Link
from eventlog._database.own_loop import OwnLoop
from eventlog._database.statements import Rows, Statement, aexecute, execute, statement


class ConnectionLink(Link):
    def _execute(self, step: Statement) -> Rows:
        return execute(self._raw, step)

    @contextmanager
    def _transaction(self, writes: bool) -> Iterator[None]:
        if kind_of(self._raw) == "psycopg":  # it rejects `commit` and `rollback` inside
            with self._raw.transaction():
                yield
            return
        self._execute(statement("BEGIN IMMEDIATE" if writes and self.dialect == "sqlite" else "BEGIN"))
        try:
            yield
            self._execute(statement("COMMIT"))
        finally:
            if self.is_open():
                self._execute(statement("ROLLBACK"))
            if self.dialect == "postgres":
                self._raw.rollback()  # unless it is in autocommit mode, psycopg2 has not noticed the end

    def _close(self) -> None:
        if not self._is_borrowed:
            self._raw.close()


class AsyncConnectionLink(Link):
    def _execute(self, step: Statement) -> Rows:
        return self._loop.run(aexecute(self._raw, step))

    @contextmanager
    def _transaction(self, writes: bool) -> Iterator[None]:
        transaction = self._raw.transaction()  # so that a handler's own becomes a savepoint
        self._loop.run(transaction.__aenter__())
        try:
            yield
        except BaseException as error:
            self._loop.run(transaction.__aexit__(type(error), error, error.__traceback__))
            raise
        self._loop.run(transaction.__aexit__(None, None, None))

    def _close(self) -> None:
        self._loop.run(self._raw.close())


def own_link(connection: Any, loop: OwnLoop) -> Link:
    """Takes over a new connection, and puts it in autocommit mode."""
    kind = kind_of(connection)
    if kind == "async psycopg":
        loop.run(connection.commit())
        loop.run(connection.set_autocommit(True))
    if kind in ("async psycopg", "asyncpg"):
        return AsyncConnectionLink(connection, loop)
    if kind == "sqlite3":
        if getattr(connection, "autocommit", None) is False:
            connection.autocommit = True
        connection.isolation_level = None
    else:
        connection.commit()
        connection.autocommit = True
    return ConnectionLink(connection, loop)


def borrowed_link(connection: Any) -> Link:
    """Uses a connection of the application, whose mode stays as it is."""
    if kind_of(connection) in ("async psycopg", "asyncpg"):
        raise TypeError(f"expected a synchronous connection of sqlite3 or psycopg, not {type(connection).__name__}")
    link = ConnectionLink(connection, OwnLoop())
    link.borrow()
    return link
