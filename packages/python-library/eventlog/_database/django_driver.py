"""The driver for a Django connection."""

from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from typing import Any

from asgiref.sync import async_to_sync, sync_to_async
from django.db import connections, transaction

from eventlog._base.errors import Error
from eventlog._database.connections import ConnectionLink
from eventlog._database.driver import Driver
from eventlog._database.kinds import DIALECTS
from eventlog._database.link import ENDS_TRANSACTION, Link
from eventlog._database.own_loop import OwnLoop
from eventlog._database.statements import Steps


class DjangoDriver(Driver):
    has_migrations = True

    def __init__(self, connection: Any) -> None:
        if connection.vendor not in DIALECTS:
            raise ValueError(f"the database must be SQLite or PostgreSQL, not {connection.display_name}")
        self._alias = connection.alias
        self.dialect = DIALECTS[connection.vendor]

    @property
    def is_shared(self) -> bool:
        return self.dialect == "sqlite" and connections[self._alias].is_in_memory_db()  # type: ignore[attr-defined]

    def join(self) -> Link | None:
        wrapper = connections[self._alias]
        return _JoinedLink(wrapper) if self.dialect == "sqlite" and wrapper.in_atomic_block else None

    async def arun[T](self, transaction: Any, steps: Steps[T]) -> T:
        return await sync_to_async(self.run)(transaction, steps)

    def query[T](self, steps: Steps[T]) -> T:
        return self.run(connections[self._alias], steps)

    def _connect(self) -> Link:
        wrapper: Any = connections[self._alias]
        if not self.is_shared:
            wrapper = wrapper.copy()
            wrapper.settings_dict["OPTIONS"].pop("pool", None)
            wrapper.settings_dict["AUTOCOMMIT"] = True
            wrapper.inc_thread_sharing()
        wrapper.ensure_connection()
        link = _DjangoLink(wrapper)
        if self.is_shared:
            link.borrow()
        return link


class _JoinedLink(ConnectionLink):
    """Its transactions are savepoints."""

    def __init__(self, wrapper: Any) -> None:
        super().__init__(wrapper.connection, OwnLoop())
        self._alias = wrapper.alias

    @contextmanager
    def _transaction(self, writes: bool) -> Iterator[None]:
        with transaction.atomic(using=self._alias):
            yield

    def _close(self) -> None:
        pass


class _DjangoLink(ConnectionLink):
    """While handlers run, its connection is the thread's connection, so the ORM uses it."""

    _runs_commit_hooks = True

    def __init__(self, wrapper: Any) -> None:
        super().__init__(wrapper.connection, OwnLoop())
        self._wrapper = wrapper
        self._name = wrapper.settings_dict["NAME"]
        self._has_handed_over = False

    @contextmanager
    def _transaction(self, writes: bool) -> Iterator[None]:
        alias = self._wrapper.alias
        usual = connections[alias]
        if usual.settings_dict["NAME"] != self._name:  # as the test runner does
            raise Error(f"Django has switched from database {self._name} to {usual.settings_dict['NAME']}")
        if self._wrapper.connection is not self._raw:
            raise Error("Django has closed the connection")
        if not writes:  # `atomic` may be configured to take SQLite's write lock
            with super()._transaction(writes):
                yield
            return
        connections[alias] = self._wrapper
        try:
            with self._locking(), transaction.atomic(using=alias):
                yield
        finally:
            connections[alias] = usual

    @contextmanager
    def _locking(self) -> Iterator[None]:
        """Makes `atomic` begin with SQLite's write lock."""
        usual = getattr(self._wrapper, "transaction_mode", None)
        self._wrapper.transaction_mode = "IMMEDIATE"
        try:
            yield
        finally:
            self._wrapper.transaction_mode = usual

    @contextmanager
    def _handing_over(self) -> Iterator[Any]:
        self._has_handed_over = True
        yield self._wrapper

    def _call(self, handler: Callable[..., object], arguments: tuple[object, ...]) -> None:
        if isinstance(result := handler(self._wrapper, *arguments), Awaitable):
            async_to_sync(_wait_for)(result)  # which runs the ORM's asynchronous calls on this thread

    def _flush(self) -> None:
        if self._wrapper.needs_rollback:
            raise RuntimeError(f"a handler has marked its transaction for a rollback, but {ENDS_TRANSACTION}")

    def _close(self) -> None:
        if not self._is_borrowed:
            self._wrapper.close()
            if self._has_handed_over:  # handlers may have used other databases, on this thread
                connections.close_all()


async def _wait_for(awaitable: Awaitable[object]) -> None:
    await awaitable
