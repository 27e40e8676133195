"""Steps a relay, an inbox or a view: holds its name, stands by, backs off, and reports its health."""

from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple, Protocol

from eventlog import _core
from eventlog._base.errors import Closed, Error, logger
from eventlog._base.waiting import monotonic
from eventlog._database.link import FatalError
from eventlog._topics.log_state import LogState

_STANDBY_SECONDS = 0.1
_STANDBY_CHECK_SECONDS = 1.0
_FIRST_BACKOFF_SECONDS = 0.05
_LAST_BACKOFF_SECONDS = 10.0


def next_backoff(seconds: float) -> float:
    return min(max(2 * seconds, _FIRST_BACKOFF_SECONDS), _LAST_BACKOFF_SECONDS)


class StandAside(Error):
    """Another process may be able to do the work, so the name is released."""


class Failure(NamedTuple):
    """A record that cannot be applied."""

    topic: str
    partition: int
    offset: int
    tries: int
    error: Exception


class Transfer(Protocol):
    """Moves records between a database and the log. One thread at a time calls it."""

    def open(self, member: _core.Member) -> None:
        """Connects, and resumes at the stored position. Called again after every error, and for an adoption."""

    def move(self) -> bool:
        """Moves one batch. Returns False if there was nothing to move."""

    def failures(self) -> Sequence[Failure]:
        """Returns the records that are being retried. Called after every `move`, even if it has raised."""

    def wait(self, wake: int) -> None:
        """Returns when there may be more to move, when `wake` is readable, or after a short time."""

    def table_id(self) -> str:
        """Returns the ID that a relay reports, so that its standbys can compare their tables with its own."""

    def check_standby(self) -> None:
        """Called repeatedly while another runner has the name. Raises if that one cannot be doing this one's work."""

    def close(self) -> None: ...


class Supervisor:
    def __init__(self, log: LogState, name: str, kind: str, transfer: Transfer) -> None:
        self.error: Exception | None = None  # why the last step has failed, at least for some records
        self.is_standby = False  # another process had the name at the last attempt
        self.is_log_closed = False
        self.steps = 0  # that have ended
        self._log = log
        self._name = name
        self._kind = kind
        self._transfer = transfer
        self._member: _core.Member | None = None
        self._is_open = False
        self._is_halted = False
        self._backoff = 0.0
        self._next_check = 0.0

    def try_step(self, wake: int) -> float:
        """Moves a batch, or waits for one. Returns how long to pause."""
        try:
            if not self._is_halted and not self._step():
                self._transfer.wait(wake)
        except Exception as error:
            return self._handle(error)
        finally:
            self.steps += 1
        # A halted transfer keeps the name, because a standby would fail in the same way.
        return _LAST_BACKOFF_SECONDS if self._is_halted else 0

    def drain(self) -> None:
        """Moves all that is waiting, and raises the error of a step."""
        try:
            while not self._is_halted and self._step():
                pass
        except Exception as error:
            self._handle(error)
            if self.error is not None and not _is_waiting_for_topic(error):
                raise

    def disconnect(self) -> None:
        if self._is_open:
            self._is_open = False
            with suppress(Exception):  # the connection is broken
                self._transfer.close()

    def leave(self, *, keeps_report: bool = False) -> None:
        self.disconnect()
        member, self._member = self._member, None
        if member is not None:
            with suppress(Error):
                member.close(keeps_report)

    def _step(self) -> bool:
        if self._member is not None and not self._member.is_member():
            self.leave()
        if self._member is None:
            self._member = _core.Member(self._log.native, self._name)
            if self.is_standby:
                self.error, self.is_standby = None, False
            self._set_error(self.error)  # so that it is listed even if its first batch never ends
        if adopts := self._member.is_adopting():
            self.disconnect()
        try:
            if not self._is_open:
                self._is_open = True
                self._transfer.open(self._member)
            if adopts:
                self._member.end_adoption()
            has_moved = self._transfer.move()
        except SystemExit as error:  # it would end only this thread, without a message
            raise RuntimeError("the application's function has called sys.exit") from error
        self._backoff = 0.0
        self._set_error(next((failure.error for failure in self._transfer.failures()), None))
        return has_moved

    def _handle(self, error: Exception) -> float:
        self.disconnect()
        reason = error.reason if isinstance(error, Error) else None
        if isinstance(error, Closed) and self._log.sessions.is_closed:
            self.is_log_closed = True
            return 0
        if reason == "GROUP_ACTIVE" and not (self._member is not None and self._member.is_member()):
            self.leave()
            self._stand_by()
            return _STANDBY_SECONDS
        if _is_waiting_for_topic(error):
            self._set_error(error)
            return _STANDBY_SECONDS
        self._backoff = next_backoff(self._backoff)
        if reason == "LOCKED" and self._backoff < 1:
            return self._backoff  # the database may not have noticed yet that the previous relay has exited
        self._is_halted = isinstance(error, FatalError)
        self._set_error(error)
        if isinstance(error, StandAside):
            self.leave(keeps_report=True)
        return self._backoff

    def _stand_by(self) -> None:
        if not self.is_standby:
            self.error, self.is_standby, self._next_check = None, True, 0.0
        if monotonic() >= self._next_check:
            try:
                self._transfer.check_standby()
                self.error = None
            except Exception as error:
                self._set_error(error)
            self._next_check = monotonic() + _STANDBY_CHECK_SECONDS

    def _set_error(self, error: Exception | None) -> None:
        is_new = error is not None and str(error) != str(self.error)
        if is_new and isinstance(error, StandAside):
            logger.warning("%s stands by: %s", self._name, error)
        elif is_new and error is not None and not _is_waiting_for_topic(error):
            logger.error(
                "%s has %s", self._name, "stopped" if self._is_halted else "failed, and retries", exc_info=error
            )
        if self._member is not None:
            records = [(each.topic, each.partition, each.offset, each.tries) for each in self._transfer.failures()]
            has_stopped = self._is_halted or isinstance(error, StandAside)
            with suppress(Error):  # the next step reports a failure of the log
                self._member.report(self._kind, *_describe(error), has_stopped, records, self._transfer.table_id())
        self.error = error


def _is_waiting_for_topic(error: Exception) -> bool:
    """The application may create it later."""
    return isinstance(error, Error) and error.reason == "UNKNOWN_TOPIC"


def _describe(error: Exception | None) -> tuple[str, str]:
    """Returns the message and the reason."""
    if error is None:
        return "", ""
    message = str(error).encode(errors="backslashreplace").decode()
    if isinstance(error, Error):
        return message, "" if error.reason == "UNKNOWN" else error.reason
    return f"{type(error).__name__}: {message}", ""
