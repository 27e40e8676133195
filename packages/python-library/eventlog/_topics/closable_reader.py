"""The base class of consumers and subscriptions, which can be closed at any moment."""

import threading
from abc import abstractmethod
from collections.abc import Iterator
from contextlib import closing, contextmanager
from functools import partial

from eventlog import _core
from eventlog._base.errors import closed
from eventlog._base.reader import Reader
from eventlog._base.waiting import CLOSE_TIMEOUT, WaitLimit
from eventlog._topics.session import Session


class ClosableReader[N: (_core.Consumer, _core.Subscription)](Reader):
    """Guards a native object that is not thread-safe against a `close` by another thread or a signal handler."""

    def __init__(self, session: Session, kind: str) -> None:
        self._session = session
        self._kind = kind
        self._native: N | None = None
        self._lock = threading.RLock()  # guards `_native`; reentrant because a signal handler may close
        self._is_in_call = False
        self._is_closed = False

    def close(self) -> None:
        """Commits what is done, leaves the group, and ends the loop, even in another thread."""
        if self._session.is_forked():
            return
        self._is_closed = True
        # A call that is in progress finishes the close when it returns.
        if not self._lock.acquire(timeout=CLOSE_TIMEOUT):
            return
        try:
            if not self._is_in_call and (native := self._native) is not None:
                self._native = None
                limit = WaitLimit()
                limit.shorten()
                with closing(native):
                    limit.run(partial(self._commit_done, native))
        finally:
            self._lock.release()

    @abstractmethod
    def _commit_done(self, native: N) -> None: ...

    @contextmanager
    def _using_native(self) -> Iterator[None]:
        """Encloses every use of `_native`. Raises `Closed`."""
        self._session.check_not_forked()
        with self._lock:
            if self._is_closed:
                raise closed(self._kind)
            if self._is_in_call:
                raise RuntimeError(f"a signal handler that interrupts a call of a {self._kind} may only close it")
            try:
                self._is_in_call = True
                yield
            finally:
                self._is_in_call = False
                if self._is_closed:
                    self.close()
