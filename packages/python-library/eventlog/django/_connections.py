"""The database connections of the threads that run tasks."""

from collections.abc import Iterator
from contextlib import contextmanager

from django.db import close_old_connections, connections, reset_queries
from django.db.backends.base.base import BaseDatabaseWrapper
from django.db.transaction import TransactionManagementError


class Connections:
    """Treats each job as Django treats a request, unless a test has shared its own connections."""

    def __init__(self) -> None:
        self._shared: list[BaseDatabaseWrapper] | None = None

    @contextmanager
    def sharing(self) -> Iterator[None]:
        """Makes tasks use the caller's connections, so that they run inside the transaction of a `TestCase`."""
        self._shared = shared = list(connections.all())
        for connection in shared:
            connection.inc_thread_sharing()
        try:
            yield
        finally:
            self._shared = None
            for connection in shared:
                connection.dec_thread_sharing()

    def before_job(self) -> None:
        if self._shared is None:
            reset_queries()
            close_old_connections()
        for connection in self._shared or ():
            connections[connection.alias] = connection

    def check_no_transaction(self) -> None:
        """Fails a task that has returned inside an atomic block, because its changes are rolled back."""
        for connection in _in_transaction() if self._shared is None else ():
            raise TransactionManagementError(f"the task has left an atomic block on {connection.alias!r} open")

    def after_job(self, *, thread_ends: bool) -> None:
        if self._shared is not None:
            return
        for connection in _in_transaction():
            del connections[connection.alias]  # Django never reconnects inside an atomic block
            connection.close()
        if thread_ends:
            connections.close_all()
        else:
            close_old_connections()


def close_before_fork() -> None:
    """Child processes that shared a connection, also through a pool, would receive each other's results."""
    for connection in connections.all():
        connection.close()
        if (close_pool := getattr(connection, "close_pool", None)) is not None:
            close_pool()


def _in_transaction() -> list[BaseDatabaseWrapper]:
    return [connection for connection in connections.all(initialized_only=True) if connection.in_atomic_block]
