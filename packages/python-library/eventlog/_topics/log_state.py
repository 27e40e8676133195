"""The state behind a `Log`, which its topics, consumers and queues share."""

import weakref
from collections.abc import Callable, Hashable

from eventlog import _core
from eventlog._topics.session import Session, Sessions


class LogState:
    """The log closes when this object is garbage-collected."""

    def __init__(self, sessions: Sessions, identity: Hashable, *, is_read_only: bool = False) -> None:
        self.sessions = sessions
        self.identity = identity  # equal for all logs of one directory
        self.is_read_only = is_read_only
        self.queues: dict[tuple[str, str], object] = {}  # keeps their registries alive, by topic and group
        # Each takes a topic and a key, and returns such a job if it is on its way to the log.
        self.pending_jobs: list[Callable[[str, str], _core.Record | None]] = []
        # By name, each applies what is waiting for a database in memory, which only the application's thread can use.
        self.foreground_work: dict[str, Callable[[], None]] = {}
        weakref.finalize(self, sessions.abandon).atexit = False

    @property
    def is_in_memory(self) -> bool:
        return not isinstance(self.identity, bytes)

    @property
    def session(self) -> Session:
        return self.sessions.current()

    @property
    def native(self) -> _core.Log:
        return self.sessions.current().log
