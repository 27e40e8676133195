"""The recorder for Dynamic Consistency Boundaries."""

from collections.abc import Sequence
from importlib import import_module
from typing import Any
from uuid import UUID

from eventsourcing import persistence

from eventlog import _core
from eventlog._api.log import Log, state_of_log
from eventlog._events.event import ANY_VERSION, Query
from eventlog._events.store_state import StoreState
from eventlog.eventsourcing._events import NO_LIMIT, Follower, last_position, read, translating_errors

_UUID = "eventsourcing.uuid"


def _class(module: str, name: str) -> Any:
    """Version 10 has renamed the classes from DCBEvent to DcbEvent, and so on."""
    members = vars(import_module(f"eventsourcing.dcb.{module}"))
    return members.get(f"Dcb{name}") or members[f"DCB{name}"]


FactoryBase: Any = _class("persistence", "InfrastructureFactory")
_Recorder: Any = _class("api", "Recorder")
_ReadResponse: Any = _class("api", "ReadResponse")
_SubscriptionBase: Any = _class("api", "Subscription")
_Event, _SequencedEvent = _class("api", "Event"), _class("api", "SequencedEvent")
_HAS_METADATA = "metadata" in _Event.__dataclass_fields__


class DCBRecorder(_Recorder):  # type: ignore[misc]
    """Uses the event store `<name>.events`."""

    def __init__(self, log: Log, name: str) -> None:
        self._store = StoreState(state_of_log(log), f"{name}.events", [], 0)

    def head(self) -> int | None:
        return last_position(self._store)

    def read(self, query: Any = None, *, after: int | None = None, limit: int | None = None) -> _Response:
        head = self.head()
        events = read(self._store, _to_query(query), (after or 0) - 1, head or 0, NO_LIMIT if limit is None else limit)
        if limit is not None:
            head = events[-1].position + 1 if events else None
        return _Response(events, head)

    def append(self, events: Sequence[Any], condition: Any = None) -> int:
        if not events:
            raise persistence.ProgrammingError("an append needs at least one event")
        encoded = [("", each.type, each.data, each.tags, ANY_VERSION, 1, _metadata_of(each), ()) for each in events]
        query = None if condition is None else _to_query(condition.fail_if_events_match)
        after = -1 if condition is None else (condition.after or 0) - 1
        with translating_errors():
            native = self._store.native
            if after > 0:  # the package accepts a position beyond the head
                after = min(after, native.head())
            return native.append(encoded, "", query, after, [], [])[0] + 1

    def subscribe(self, query: Any = None, *, after: int | None = None) -> _Subscription:
        return _Subscription(self, Follower(self._store, _to_query(query), after))


class _Response(_ReadResponse):  # type: ignore[misc]
    def __init__(self, events: list[_core.StoredEvent], head: int | None) -> None:
        self._events = iter(events)
        self._head = head

    @property
    def head(self) -> int | None:
        return self._head

    def __next__(self) -> Any:
        return _to_sequenced(next(self._events))


class _Subscription(_SubscriptionBase):  # type: ignore[misc]
    def __init__(self, recorder: DCBRecorder, follower: Follower) -> None:
        super().__init__(recorder)
        self._follower = follower

    def stop(self) -> None:
        super().stop()
        self._follower.is_stopped = True

    def __next__(self) -> Any:
        return _to_sequenced(self._follower.next())


def _to_query(query: Any) -> Query:
    items = [] if query is None else query.items
    return [(None, each.tags, each.types) for each in items] if all(each.tags or each.types for each in items) else []


def _metadata_of(event: Any) -> dict[str, str]:
    return {**event.metadata, _UUID: event.uuid.hex} if _HAS_METADATA else {}


def _to_sequenced(stored: _core.StoredEvent) -> Any:
    fields: dict[str, Any] = {"type": stored.type, "data": stored.data, "tags": list(stored.tags)}
    if _HAS_METADATA:
        metadata = stored.metadata
        fields |= {"uuid": UUID(metadata.pop(_UUID, "0" * 32)), "metadata": metadata}
    return _SequencedEvent(event=_Event(**fields), position=stored.position + 1)
