"""The interface through which relays, inboxes and views reach a database."""

from abc import ABC, abstractmethod
from contextlib import closing
from functools import cached_property
from typing import Any

from eventlog._database.kinds import Dialect
from eventlog._database.link import Link, Session
from eventlog._database.statements import Steps, arun, run
from eventlog._database.watchdog import within_deadline


class Driver(ABC):
    """Opens connections to one database. Thread-safe."""

    dialect: Dialect
    has_migrations = False  # if so, the database may become usable for an outbox only when they run
    _engine: Any = None  # of SQLAlchemy

    @property
    def is_shared(self) -> bool:
        """Whether the database is in memory, and is used through the application's connection, on its thread."""
        return False

    def connect(self) -> Link:
        """Returns a new connection, which belongs to no pool, for eventlog's statements and for handlers."""
        if self.dialect == "sqlite":
            return self._connect()
        link = within_deadline(self._connect, Link.close)
        try:
            link.watch(self.connect, self._abandoned)
        except BaseException:
            link.close()
            raise
        return link

    @cached_property
    def _abandoned(self) -> list[Session]:
        return []

    def join(self) -> Link | None:
        """Returns a link in the calling thread's SQLite transaction, if the driver knows that thread's connection.

        A write on another connection would wait for that transaction, or make it fail with SQLITE_BUSY.
        """
        return None

    def run[T](self, transaction: Any, steps: Steps[T]) -> T:
        """Runs statements in the application's transaction."""
        return run(transaction, steps, self._engine)

    async def arun[T](self, transaction: Any, steps: Steps[T]) -> T:
        return await arun(transaction, steps, self._engine)

    def query[T](self, steps: Steps[T]) -> T:
        """Runs statements on a new connection. With Django, they see the calling thread's open transaction."""
        with closing(self.connect()) as link, link.transaction():
            return link.run(steps)

    @abstractmethod
    def _connect(self) -> Link: ...
