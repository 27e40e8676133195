"""The life of an open log: its events, its threads, and what ends with it."""

from __future__ import annotations

import atexit
import os
import threading
import weakref
from collections.abc import Callable
from typing import TYPE_CHECKING, Protocol

from eventlog import _core
from eventlog._errors import Error, closed, forked, in_python, logger
from eventlog._sender import Sender
from eventlog._waiting import HURRY

if TYPE_CHECKING:
    from asyncio import Future

_sessions: weakref.WeakSet[Session] = weakref.WeakSet()


class Closable(Protocol):
    def close(self) -> None: ...


class Session:
    """Nothing here refers to the `Log`, so a log that a program has dropped can be closed."""

    def __init__(self, open_log: Callable[[_core.Events], _core.Log]) -> None:
        self._pid = os.getpid()
        self._lock = threading.RLock()  # a handler of a signal may close
        self._is_closed = False
        self._readers: weakref.WeakSet[Closable] = weakref.WeakSet()
        self._sender: Sender | None = None
        self._events = _core.Events()
        self._teller = threading.Thread(target=_tell, args=[self._events], name="eventlog-events", daemon=True)
        self._teller.start()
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
        """Call it before a lock is taken, which a thread of the parent may have held."""
        if self.is_forked():
            raise forked()

    def add_reader(self, reader: Closable) -> None:
        """The reader is closed with the log."""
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
                    logger.warning("a group gets records again, because its last commit has failed: %s", error)
            if self._sender is not None:
                self._sender.close(HURRY)
        finally:
            self._close_log()

    def abandon(self) -> None:
        """`close`, where nobody is there to get an exception."""
        try:
            self.close()
        except Error as error:
            logger.error("the log has not closed well: %s", error)

    def _close_log(self) -> None:
        try:
            self.log.close()
        except Error as error:
            if error.reason == "IN_CALLBACK":  # of a signal, inside a call that the log would wait for
                threading.Thread(target=self._close_log).start()
                return
            self._end_threads()
            raise
        self._end_threads()

    def _end_threads(self) -> None:
        if self._sender is not None:
            self._sender.close(HURRY)
        self._events.end()
        if self._teller is not threading.current_thread():
            self._teller.join(HURRY)  # not for ever: this thread may be inside of `logging`


def _tell(events: _core.Events) -> None:
    while event := events.next():
        level, message = event
        if logger.isEnabledFor(level):
            logger.log(level, "%s", in_python(message))


@atexit.register  # at the import, so that what a program registers itself runs first
def _close_all() -> None:
    for session in list(_sessions):
        session.abandon()
