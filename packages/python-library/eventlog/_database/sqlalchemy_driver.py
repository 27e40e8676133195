"""The driver for an engine or a session factory of SQLAlchemy, synchronous or not."""

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from importlib import import_module
from typing import Any

from sqlalchemy import Connection, StaticPool
from sqlalchemy.orm import Session
from sqlalchemy.util import greenlet_spawn

from eventlog._base.errors import Error
from eventlog._database.driver import Driver
from eventlog._database.kinds import DIALECTS
from eventlog._database.link import ENDS_TRANSACTION, Link, blaming_handlers
from eventlog._database.own_loop import OwnLoop
from eventlog._database.statements import Rows, Statement, binds_of, execute, statement

_DRIVERS = ("pysqlite", "aiosqlite", "psycopg", "psycopg2", "asyncpg")


class SqlalchemyDriver(Driver):
    def __init__(self, engine: Any, new_session: Callable[[], Any]) -> None:
        """`engine` is synchronous, or the `sync_engine` of an `AsyncEngine`."""
        if engine.dialect.driver not in _DRIVERS:
            raise ValueError(f"the engine must use one of the drivers {', '.join(_DRIVERS)}, not {engine.url!r}")
        self.dialect = DIALECTS[engine.dialect.name]
        if engine.dialect.is_async and not sys._is_gil_enabled():  # noqa: SLF001
            # Without the GIL, greenlet's search for leaks crashes after a thread exits, as our connecting threads do.
            import_module("greenlet").enable_optional_cleanup(False)
        self._engine = engine
        self._new_session = new_session
        self._shared = None
        url = engine.url
        if self.dialect == "sqlite" and (url.database in (None, "", ":memory:") or url.query.get("mode") == "memory"):
            loop = OwnLoop()
            self._shared = _call(engine, loop, self._find_shared)
            loop.close()

    @classmethod
    def of_engine(cls, engine: Any) -> SqlalchemyDriver:
        if not hasattr(engine, "sync_engine"):
            return cls(engine, Session)
        from sqlalchemy.ext.asyncio import AsyncSession

        return cls(engine.sync_engine, partial(AsyncSession, expire_on_commit=False))

    @classmethod
    def of_sessions(cls, new_session: Callable[[], Any], first: Any) -> SqlalchemyDriver:
        session = getattr(first, "sync_session", first)
        binds = {*binds_of(session).values()} if session.bind is None else {session.bind}
        if len(binds) != 1:
            raise ValueError(f"the sessions must be bound to one engine, but have {len(binds)}")
        return cls(binds.pop().engine, new_session)

    @property
    def is_shared(self) -> bool:
        return self._shared is not None

    def _find_shared(self) -> Any:
        with self._engine.connect() as connection:
            return connection.connection.dbapi_connection

    def _connect(self) -> Link:
        loop = OwnLoop()
        try:
            link = _SessionLink(_call(self._engine, loop, self._new_connection), loop, self._new_session)
        except BaseException:
            loop.close()
            raise
        if self.is_shared:
            link.borrow()
        return link

    def _new_connection(self) -> Connection:
        if self.is_shared:  # the engine's pool would roll the application's transaction back
            pool = StaticPool(lambda: self._shared, dialect=self._engine.dialect, reset_on_return=None)  # type: ignore[arg-type]
        else:  # a connection in the engine's pool would be shared with forked children, and with other event loops
            pool = self._engine.pool.recreate()
        connection = Connection(self._engine, pooled := pool.connect())
        if self.dialect == "postgres" and getattr(pooled.dbapi_connection, "autocommit", False):
            connection.execution_options(isolation_level="READ COMMITTED")
        return connection


def _call[T](engine: Any, loop: OwnLoop, function: Callable[[], T]) -> T:
    return loop.run(greenlet_spawn(function)) if engine.dialect.is_async else function()


class _SessionLink(Link):
    """Handlers receive a session whose `commit` only flushes."""

    def __init__(self, connection: Connection, loop: OwnLoop, new_session: Callable[[], Any]) -> None:
        super().__init__(connection.connection.driver_connection, loop)
        self._connection = connection
        self._new_session = new_session
        self._sync = partial(_call, connection.engine, loop)

    def _execute(self, step: Statement) -> Rows:
        return self._sync(lambda: execute(self._connection, step))

    @contextmanager
    def _transaction(self, writes: bool) -> Iterator[None]:
        if self._connection.invalidated:  # SQLAlchemy would reconnect, unknown to the watchdog
            raise Error("the connection to the database was lost")
        self._outer = self._sync(self._connection.begin)
        # Depending on its mode, sqlite3 begins a transaction only at the first write, or never begins or ends one.
        is_explicit = self.dialect == "sqlite" and not self.is_open()
        try:
            if is_explicit:
                self._execute(statement("BEGIN IMMEDIATE" if writes else "BEGIN"))
            yield
            if is_explicit:
                self._execute(statement("COMMIT"))
            self._sync(self._outer.commit)
        except BaseException:
            self._sync(self._connection.rollback)
            if is_explicit and self.is_open():
                self._execute(statement("ROLLBACK"))
                self._sync(self._connection.rollback)
            raise

    @contextmanager
    def _handing_over(self) -> Iterator[Any]:
        handle = self._new_session()
        session = self._orm = getattr(handle, "sync_session", handle)
        session.bind, session.join_transaction_mode = self._connection, "rollback_only"
        for model, bind in list(binds_of(session).items()):
            if bind.engine is self._connection.engine:
                session.bind_mapper(model, self._connection)
        if session.get_bind() is not self._connection:
            raise TypeError(f"{type(session).__name__} chooses its own connections: pass the engine instead")
        try:
            yield handle
            with self._watching(may_idle=True), blaming_handlers:
                self._sync(session.commit)
        finally:
            with suppress(Exception):  # the transaction's own error follows
                self._sync(session.close)

    def _flush(self) -> None:
        if not self._outer.is_active:
            raise RuntimeError(f"a handler has ended its transaction, but {ENDS_TRANSACTION}")
        if self._orm.new or self._orm.dirty or self._orm.deleted:
            self._sync(self._orm.flush)

    def _denies(self, operation: str | None) -> bool:
        return operation == "COMMIT"  # a session rolls back by itself after a failed flush

    def _close(self) -> None:
        if not self._is_borrowed:
            self._sync(self._connection.invalidate)  # otherwise it would stay open in its pool
        self._sync(self._connection.close)
