"""Membership in a queue's group, which begins with the first request for a job."""

import threading

from eventlog import _core
from eventlog._base.errors import closed
from eventlog._jobs.registry import Retries
from eventlog._topics.topic import Topic, log_of


class Membership:
    def __init__(self, topic: Topic, group: str, retries: Retries) -> None:
        self._topic = topic
        self._group = group
        self._retries = retries
        self._native: _core.Queue | None = None
        self._is_closed = False
        self._lock = threading.RLock()

    def open(self) -> _core.Queue:
        """Joins the group if necessary. Raises `Closed`."""
        if (native := self._native) is not None:
            return native
        with self._lock:
            if self._native is None and not self._is_closed:
                log, topic = log_of(self._topic), self._topic.name
                log.session.add_reader(self)
                self._native = _core.Queue(log.native, topic, self._group, self._retries.tries, self._retries.backoff)
            native = self._native
        if native is None or self._is_closed:
            self.close()  # it may have been closed while it joined
            raise closed("queue")
        return native

    def close(self) -> None:
        """Ends all waits for jobs. Takes no lock, so a signal handler may call it."""
        self._is_closed = True
        native, self._native = self._native, None
        if native is not None:
            native.close()
