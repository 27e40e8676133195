"""Reads an event store for the recorders, whose positions are those of the store plus one."""

from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from importlib import import_module
from typing import Any

from eventsourcing import persistence

from eventlog import _core
from eventlog._base.errors import Closed, Conflict, Error
from eventlog._base.waiting import monotonic, wait
from eventlog._events.event import Query
from eventlog._events.store_state import StoreState

# Version 10 has moved it.
OperationalError: Any = (
    vars(persistence).get("OperationalError") or import_module("eventsourcing.errors").OperationalError
)
NO_LIMIT = 2**63 - 1
_PAGE_EVENTS = 1000
_STOP_SECONDS = 0.1  # how long a subscription may take to notice `stop`


@contextmanager
def translating_errors() -> Iterator[None]:
    try:
        yield
    except Conflict as error:
        raise persistence.IntegrityError(str(error)) from error
    except Error as error:
        raise OperationalError(str(error)) from error


def read(
    store: StoreState, query: Query, after: int = -1, before: int = NO_LIMIT, limit: int = NO_LIMIT, desc: bool = False
) -> list[_core.StoredEvent]:
    events: list[_core.StoredEvent] = []
    is_caught_up = False
    with translating_errors():
        while len(events) < limit and not is_caught_up:
            size = min(limit - len(events), _PAGE_EVENTS)
            page, after, before, is_caught_up = store.native.read(query, after, before, size, desc)
            events += page
    return events


def last_position(store: StoreState) -> int | None:
    last = read(store, [], limit=1, desc=True)
    return last[0].position + 1 if last else None


def was_erased(store: StoreState, stream: str) -> bool:
    """A subscription receives the notices of all erasures, besides the stream's events."""
    checkpoint = -1
    with closing(_core.Subscription(store.native, "", [(stream, (), ())], _PAGE_EVENTS)) as subscription:
        while True:
            notices, checkpoint = subscription.poll(checkpoint)
            if not notices or any(each.erasure == (stream, "") for each in notices):
                return bool(notices)


class Follower:
    """Returns the stored events, and then waits for new ones. Any thread may stop it."""

    def __init__(self, store: StoreState, query: Query, after: int | None) -> None:
        self.is_stopped = False
        self._events = self._follow(store, query, (after or 0) - 1)

    def next(self) -> _core.StoredEvent:
        event = None if self.is_stopped else next(self._events, None)
        if event is None:
            raise StopIteration
        return event

    def _follow(self, store: StoreState, query: Query, checkpoint: int) -> Iterator[_core.StoredEvent]:
        with (
            translating_errors(),
            suppress(Closed),
            closing(_core.Subscription(store.native, "", query, _PAGE_EVENTS)) as subscription,
        ):
            while not self.is_stopped:
                events, checkpoint = subscription.poll(checkpoint)
                yield from (each for each in events if each.erasure is None)
                if not events:
                    wait([subscription.fileno()], monotonic() + _STOP_SECONDS)
