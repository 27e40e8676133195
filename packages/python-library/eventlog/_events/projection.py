"""Keeps a view in a database up to date, on a thread."""

from collections.abc import Callable
from contextlib import ExitStack, closing
from typing import Any, NamedTuple

from eventlog import _core
from eventlog._base.errors import Error, Reject, logger
from eventlog._base.time import Duration
from eventlog._base.waiting import monotonic, wait
from eventlog._connect.connector import Background
from eventlog._connect.database import Driver
from eventlog._connect.runner import FatalError, check_connector_name
from eventlog._events.checkpoints import Checkpoint, Moved
from eventlog._events.event import Erasure, Query, Recorded, to_erasure
from eventlog._events.store_state import StoreState
from eventlog._events.subscription import MAX_IDLE_SECONDS

_PAGE_EVENTS = 1000
_TRANSACTION_SECONDS = 0.5  # a slower page is split, so that it delays neither other writers nor `close`
_CHECK_SECONDS = 1.0  # how long an idle projection may take to notice that its checkpoint was deleted


class Handlers(NamedTuple):
    apply: Callable[[Any, Recorded[Any]], object]
    erase: Callable[[Any, Erasure], object] | None


class _Checks:
    """Counts the requests to compare the checkpoint with the database, and the answered ones."""

    def __init__(self) -> None:
        self.requested = 0
        self.answered = 0


class Projection(Background):
    """Applies each matching event to a database exactly once, in order. Returned by `EventStore.projection`.

    If a restore has discarded events that the view contains, `error` has the reason "LOG_TRUNCATED" until you empty the
    view and delete its row in `eventlog_checkpoints`. The projection then rebuilds it.
    """

    def __init__(self, store: StoreState, driver: Driver, name: str, query: Query, handlers: Handlers) -> None:
        _check_name_is_free(store, check_connector_name(name))
        self._store = store
        self._checks = checks = _Checks()
        super().__init__(store.log, name, lambda: _Updater(store, driver, name, query, handlers, checks))

    def catch_up(self, timeout: Duration | None = None) -> None:
        """Waits until the events that exist now are applied, in whichever process. Raises `TimeoutError`."""
        end, place = self._store.native.head() + 1, (self._store.name, 0)
        self._checks.requested = request = self._checks.requested + 1

        def is_done() -> bool:
            # The group's copy of the checkpoint is out of date if the view has just been emptied.
            is_current = self._checks.answered >= request or self._runner().is_standby
            return is_current and self._log.native.committed(self.name).get(place, 0) >= end

        self._wait_until(is_done, timeout)


def _check_name_is_free(store: StoreState, name: str) -> None:
    """A name is a group of the log, so the projection would stand by for one of another store."""
    if topics := sorted({topic for topic, _ in store.log.native.committed(name)} - {store.name}):
        raise ValueError(f"the name {name!r} is in use for {topics[0]}: choose another one, or delete that group")


class _HandlerError(Exception):
    def __init__(self, stored: _core.StoredEvent, error: Exception) -> None:
        self.stored = stored
        self.error = error


class _Updater:
    _member: _core.Member
    _events: _core.Subscription
    _view: Checkpoint

    def __init__(
        self, store: StoreState, driver: Driver, name: str, query: Query, handlers: Handlers, checks: _Checks
    ) -> None:
        self._store = store
        self._checks = checks
        self._next_check = 0.0
        self._driver = driver
        self._name = name
        self._query = query
        self._handlers = handlers
        self._opened = ExitStack()
        self._done = -1
        self._is_idle = False  # the last page had only events that do not match

    def open(self, member: _core.Member) -> None:
        self._member = member
        subscription = _core.Subscription(self._store.native, "", self._query, _PAGE_EVENTS)
        self._events = self._opened.enter_context(closing(subscription))
        self._transactions = self._opened.enter_context(closing(self._driver.open_transactions()))
        self._view = Checkpoint(self._transactions, self._store.name, self._name)
        self._load()

    def move(self) -> bool:
        self._check_checkpoint()
        events, checkpoint = self._events.poll(self._done)
        self._is_idle = not events and checkpoint != self._done
        try:
            if checkpoint != self._done:
                self._apply(events, checkpoint)
        except Moved:
            self._load()
        return bool(events)

    def wait(self, wake: int) -> None:
        if self._is_idle:
            wait([wake], monotonic() + MAX_IDLE_SECONDS)
        else:
            wait([wake, self._events.fileno()], self._next_check)

    def close(self) -> None:
        self._opened.close()

    def _check_checkpoint(self) -> None:
        request = self._checks.requested
        if request > self._checks.answered or monotonic() >= self._next_check:
            if self._view.has_moved():
                self._load()
            self._checks.answered, self._next_check = request, monotonic() + _CHECK_SECONDS

    def _load(self) -> None:
        stored = self._view.load()
        self._store.native.read([], stored, 0, 1, False)  # raises if a restore has discarded it
        self._advance(stored)

    def _advance(self, checkpoint: int) -> None:
        """The group has a copy of the checkpoint, for `wait_for` and the lag."""
        self._done = checkpoint
        self._member.write([], [_core.Position(self._store.name, 0, checkpoint + 1, -1, "")])

    def _apply(self, events: list[_core.StoredEvent], checkpoint: int) -> None:
        while True:
            try:
                return self._transact(events, checkpoint)
            except _HandlerError as failure:
                stored, error = failure.stored, failure.error
            if isinstance(error, Reject) and stored.erasure is None:
                logger.error("%s has skipped the event at position %d: %s", self._name, stored.position, error)
                events = [each for each in events if each is not stored]
            elif earlier := [each for each in events if each.commit_position < stored.commit_position]:
                events, checkpoint = earlier, earlier[-1].position
            else:
                error.add_note(f"while applying the event at position {stored.position} of {self._store.name}")
                raise error

    def _transact(self, events: list[_core.StoredEvent], checkpoint: int) -> None:
        if events or self._view.is_far_behind(checkpoint):
            with self._view.advancing_to(checkpoint) as transaction:
                deadline, commit = monotonic() + _TRANSACTION_SECONDS, None
                for stored in events:
                    if commit is not None and stored.position > commit and monotonic() >= deadline:
                        self._view.target = checkpoint = commit
                        break
                    self._apply_one(transaction, stored)
                    commit = stored.commit_position
        self._advance(checkpoint)

    def _apply_one(self, transaction: Any, stored: _core.StoredEvent) -> None:
        try:
            if (erasure := stored.erasure) is None:
                self._handlers.apply(transaction, Recorded(stored))
            elif self._handlers.erase is None:
                raise Error(f"events were erased ({to_erasure(erasure)}): pass erase= to delete them from the view")
            else:
                self._handlers.erase(transaction, to_erasure(erasure))
            self._transactions.flush()
        except Exception as error:
            raise _HandlerError(stored, error) from None
        if not self._transactions.is_open():
            raise FatalError(f"a handler has ended the transaction at position {stored.position}")
