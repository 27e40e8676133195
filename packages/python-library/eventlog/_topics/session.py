"""The lifecycle of an open log: its events, its threads, and the objects that close with it."""

import atexit
import os
import threading
import weakref
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, NoReturn, Protocol

from eventlog import _core
from eventlog._base.errors import Error, closed, forked, in_python, logger
from eventlog._base.gevent import NativeThread
from eventlog._base.per_process import PerProcess
from eventlog._base.waiting import CLOSE_TIMEOUT
from eventlog._topics.sender import Sender

if TYPE_CHECKING:
    from asyncio import Future

_sessions: weakref.WeakSet[Session] = weakref.WeakSet()


class Closable(Protocol):
    def close(self) -> None: ...


class Session:
    """Holds no reference to the `Log`, so that a log can be closed when it is garbage-collected."""

    def __init__(self, open_log: Callable[[_core.Events], _core.Log]) -> None:
        self._pid = os.getpid()
        self._lock = threading.RLock()  # reentrant because a signal handler may close
        self._is_closed = False
        self._readers: weakref.WeakSet[Closable] = weakref.WeakSet()
        self._sender: Sender | None = None
        self._events = _core.Events()
        self._event_thread = NativeThread(partial(_log_events, self._events), "eventlog-events")
        try:
            self.log = open_log(self._events)
        except BaseException:
            self._events.end()
            raise
        _sessions.add(self)
        if losses := self.log.losses():
            logger.warning("the repair has dropped records: %s", losses)

    def is_forked(self) -> bool:
        return os.getpid() != self._pid

    def check_not_forked(self) -> None:
        """Call this before acquiring a lock, which a thread of the parent may have held during the fork."""
        if self.is_forked():
            raise forked()

    def add_reader(self, reader: Closable) -> None:
        """Registers a reader to be closed with the log."""
        self.check_not_forked()
        with self._lock:
            if self._is_closed:
                raise closed("log")
            self._readers.add(reader)

    def send(self, topic: _core.Topic, draft: _core.Draft) -> Future[int]:
        self.check_not_forked()
        with self._lock:
            if self._is_closed:
                raise closed("log")
            if self._sender is None:
                self._sender = Sender(self.log)
        return self._sender.send(topic, draft)

    def close(self) -> None:
        if self.is_forked():
            return
        with self._lock:
            self._is_closed = True
            readers = list(self._readers)
        try:
            for reader in readers:
                try:
                    reader.close()
                except Error as error:
                    logger.warning("the final commit failed, so a group will receive some records again: %s", error)
            if self._sender is not None:
                self._sender.flush()
        finally:
            self._close_log()

    def abandon(self) -> None:
        """Like `close`, but logs errors, because there is no caller to raise them to."""
        try:
            self.close()
        except Error as error:
            logger.error("cannot close the log cleanly: %s", error)

    def _close_log(self) -> None:
        try:
            self.log.close()
        except Error as error:
            if error.reason == "IN_CALLBACK":  # a signal handler inside a call that Close would wait for
                threading.Thread(target=self._close_log).start()
                return
            self._end_threads()
            raise
        self._end_threads()

    def _end_threads(self) -> None:
        if self._sender is not None:
            self._sender.close(CLOSE_TIMEOUT)
        self._events.end()
        self._event_thread.join(CLOSE_TIMEOUT)  # bounded: this thread may be inside `logging`


class _Reopener:
    """Separate from `Sessions`, because a reference cycle would delay the release of a closed log's descriptors."""

    def __init__(self, reopen: Callable[[_core.Events], _core.Log] | None) -> None:
        self.is_closed = False
        self._reopen = reopen

    def __call__(self) -> Session:
        if self._reopen is None:
            raise Error(
                "a log in memory or with exclusive access cannot be inherited: open it after the fork", "FORKED"
            )
        if self.is_closed:
            raise closed("log")
        return Session(self._reopen)


class Sessions:
    """The session of a `Log` in each process. A forked child opens the log again when it first uses it."""

    def __init__(self, first: Session, reopen: Callable[[_core.Events], _core.Log] | None) -> None:
        """Without `reopen`, the log cannot be used after a fork."""
        self._reopener = _Reopener(reopen)
        self._session = PerProcess(self._reopener, first)
        self.current = self._session.get

    def __reduce__(self) -> NoReturn:
        raise TypeError("a log and its topics and queues cannot be pickled: call eventlog.open in the other process")

    @property
    def is_closed(self) -> bool:
        return self._reopener.is_closed

    def close(self) -> None:
        self._reopener.is_closed = True
        if (session := self._session.peek()) is not None:
            session.close()

    def abandon(self) -> None:
        self._reopener.is_closed = True
        if (session := self._session.peek()) is not None:
            session.abandon()


def _log_events(events: _core.Events) -> None:
    while event := events.next():
        level, message = event
        if logger.isEnabledFor(level):
            logger.log(level, "%s", in_python(message))


@atexit.register  # registered at import, so that the application's own exit handlers run first
def close_all() -> None:
    for session in list(_sessions):
        session.abandon()
