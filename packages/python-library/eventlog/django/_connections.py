"""The database connections of the threads that run tasks."""

from collections.abc import Iterator
from contextlib import contextmanager

from django.db import close_old_connections, connections, reset_queries
from django.db.backends.base.base import BaseDatabaseWrapper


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

    def after_job(self, *, thread_ends: bool) -> None:
        if self._shared is not None:
            return
        if thread_ends:
            connections.close_all()
        else:
            close_old_connections()
