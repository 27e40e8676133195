"""Ends the wait for a PostgreSQL server that has vanished.

TCP keepalives would not do, because a proxy acknowledges them. A timeout would end statements that are merely slow.
"""

import socket
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from eventlog._base.errors import Error
from eventlog._base.waiting import monotonic

RESPONSE_SECONDS = 15.0  # for connecting, and for statements that wait for nothing
_CHECK_SECONDS = 5.0


def within_deadline[T](function: Callable[[], T], discard: Callable[[T], object]) -> T:
    """Calls a function that connects. If it returns too late, `discard` receives its result."""
    from concurrent.futures import Future

    outcome: Future[T] = Future()

    def call() -> None:
        try:
            outcome.set_result(function())
        except BaseException as error:
            outcome.set_exception(error)

    thread = threading.Thread(target=call, name="eventlog-connect", daemon=True)
    thread.start()
    thread.join(RESPONSE_SECONDS)
    if outcome.done():
        return outcome.result()
    outcome.add_done_callback(lambda late: late.exception() or discard(late.result()))
    raise Error(f"PostgreSQL has not accepted a connection within {RESPONSE_SECONDS:.0f} s", "TIMED_OUT")


class Watchdog:
    """Shuts a connection's socket down if a call waits for a session that no longer exists."""

    def __init__(self, fd: int) -> None:
        self._socket = socket.socket(fileno=socket.dup(fd))
        self._call: tuple[float, Callable[[], bool] | None] | None = None  # its start, and how to check its session
        self.has_fired = False
        self._closed = threading.Event()
        threading.Thread(target=self._run, name="eventlog-watchdog", daemon=True).start()

    @contextmanager
    def watching(self, has_session: Callable[[], bool] | None) -> Iterator[None]:
        """Without `has_session`, the block must end within `RESPONSE_SECONDS`."""
        outer, self._call = self._call, (monotonic(), has_session)
        try:
            yield
        except Exception as error:
            if self.has_fired and outer is None:
                raise Error("PostgreSQL has stopped responding on this connection", "TIMED_OUT") from error
            raise
        finally:
            self._call = outer

    def close(self) -> None:
        self._closed.set()
        self._socket.close()

    def _run(self) -> None:
        while not self._closed.wait(_CHECK_SECONDS):
            if (call := self._call) is not None and _is_hopeless(*call) and self._call is call:
                self.has_fired = True
                with suppress(OSError):
                    self._socket.shutdown(socket.SHUT_RDWR)


def _is_hopeless(start: float, has_session: Callable[[], bool] | None) -> bool:
    if has_session is None:
        return monotonic() - start >= RESPONSE_SECONDS
    try:
        # The check's own connection may have died together with the watched one.
        return monotonic() - start >= _CHECK_SECONDS and not within_deadline(has_session, lambda _: None)
    except Exception as error:  # a server that rejects the check, as with too many connections, may have the session
        return not getattr(error, "sqlstate", None) and "FATAL" not in str(error)
