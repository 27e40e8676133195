"""The recorders for aggregates.

An aggregate is a stream. Its versions are counts, so each event has the tag `<id>@<version>`, and an append fails if
one of its tags exists.
"""

from collections.abc import Sequence
from functools import lru_cache
from typing import Any
from uuid import UUID

from eventsourcing import persistence

from eventlog import _core
from eventlog._api.log import Log, state_of_log
from eventlog._base.errors import Conflict, Error, logger
from eventlog._events.event import ANY_VERSION, NewEvent, Query
from eventlog._events.store_state import StoreState
from eventlog._topics.topic import NEW, native_of
from eventlog.eventsourcing._events import NO_LIMIT, Follower, last_position, read, translating_errors, was_erased

_HAS_METADATA = "metadata" in persistence.StoredEvent.__dataclass_fields__  # from version 10 on, whose IDs are text
_VERSION, _UUID = "eventsourcing.version", "eventsourcing.uuid"
# Version 10 returns only the last notification ID.
_RETURNS_ALL_IDS = "Sequence" in str(persistence.AggregateRecorder.insert_events.__annotations__["return"])
_to_uuid = lru_cache(1000)(UUID)
_SubscriptionBase: Any = vars(persistence).get("ApplicationRecorderSubscription") or vars(persistence)["Subscription"]


class AggregateRecorder(persistence.AggregateRecorder):
    """Uses the event store `<name>.<purpose>`. has_uuids: originator IDs are UUIDs, and not text."""

    def __init__(self, log: Log, name: str, *, purpose: str = "events", has_uuids: bool = True) -> None:
        self._store = StoreState(state_of_log(log), f"{name}.{purpose}", [], 0)
        self._has_uuids = has_uuids and not _HAS_METADATA
        # Set if this recorder keeps snapshots.
        self._history = StoreState(state_of_log(log), f"{name}.events", [], 0) if purpose == "snapshots" else None
        self._newest = ("", 0, 0)  # the stream that was last selected, the aggregate's version, and the stream's

    def insert_events(self, stored_events: Sequence[persistence.StoredEvent], **kwargs: Any) -> Any:
        with translating_errors():
            try:
                self._insert(stored_events, [])
            except Error as error:
                if self._history is None or error.reason != "RECORD_TOO_LARGE":
                    raise
                # `save` has stored its events by now, and a load can do without the snapshot.
                logger.warning("cannot save a snapshot of %s: %s", stored_events[0].originator_id, error)
        return None

    def select_events(
        self,
        originator_id: UUID | str,
        *,
        gt: int | None = None,
        lte: int | None = None,
        desc: bool = False,
        limit: int | None = None,
    ) -> Sequence[persistence.StoredEvent]:
        stream = str(originator_id)
        after, last = self._position_of(stream, gt), self._position_of(stream, lte)
        is_exact = (gt is None or after is not None) and (lte is None or last is not None)
        most = limit if is_exact and limit is not None else NO_LIMIT
        start, end = -1 if after is None else after, NO_LIMIT if last is None else last + 1
        with translating_errors():
            version = self._store.native.version(stream)  # before the read, so that it predates a concurrent erasure
            found = read(self._store, [(stream, (), ())], start, end, most, desc)
            if found and self._erase_outdated_snapshots(found[0]):
                return []
        events = [persistence.StoredEvent(**self._fields_of(each, originator_id)) for each in found]
        has_newest = last is None and 0 < len(events) < most and not desc
        self._newest = (
            (stream, events[-1].originator_version, max(version, found[-1].position)) if has_newest else ("", 0, 0)
        )
        events.sort(key=lambda each: each.originator_version, reverse=desc)
        lowest, highest = -1 if gt is None else gt, NO_LIMIT if lte is None else lte
        return [each for each in events if lowest < each.originator_version <= highest][:limit]

    def _erase_outdated_snapshots(self, snapshot: _core.StoredEvent) -> bool:
        """A snapshot would bring its erased aggregate back."""
        if self._history is None or read(self._history, [(None, snapshot.tags, ())], limit=1):
            return False
        if not was_erased(self._history, snapshot.stream):
            return False
        self._store.native.hide(snapshot.stream, "", 0)
        self._store.native.finish_erasures()
        return True

    def _position_of(self, stream: str, version: int | None) -> int | None:
        found = [] if version is None else read(self._store, [(None, [f"{stream}@{version}"], ())], limit=1)
        return found[0].position if found else None

    def _fields_of(self, stored: _core.StoredEvent, originator_id: UUID | str | None = None) -> dict[str, Any]:
        metadata = stored.metadata
        fields = {
            "originator_id": originator_id or (_to_uuid(stored.stream) if self._has_uuids else stored.stream),
            "originator_version": int(metadata.pop(_VERSION)),
            "topic": stored.type,
            "state": stored.data,
        }
        if not _HAS_METADATA:
            return fields
        return fields | {"uuid": UUID(metadata.pop(_UUID, "0" * 32)), "metadata": metadata}

    def _expected_version(self, stream: str, first_version: int) -> int:
        """An aggregate that was loaded before its erasure must not be saved, because it lacks its first events."""
        if first_version <= 1 or self._history is not None:
            return ANY_VERSION
        if (newest := self._newest)[:2] == (stream, first_version - 1):
            return newest[2]
        if (version := self._store.native.version(stream)) != NEW:
            return version
        if was_erased(self._store, stream):
            raise persistence.IntegrityError(f"the aggregate {stream} has been erased")
        return ANY_VERSION

    def _insert(self, events: Sequence[Any], appends: list[tuple[_core.Topic, _core.Draft]]) -> list[int] | int | None:
        encoded: list[NewEvent] = []
        expected: dict[str, int] = {}
        for each in events:
            stream, version = str(each.originator_id), str(each.originator_version)
            if stream not in expected:
                expected[stream] = self._expected_version(stream, each.originator_version)
            metadata = {**each.metadata, _UUID: each.uuid.hex} if _HAS_METADATA else {}
            metadata[_VERSION] = version
            encoded.append((stream, each.topic, each.state, [f"{stream}@{version}"], expected[stream], 1, metadata, ()))
        taken: Query = [(None, each[3], ()) for each in encoded]
        if len({each[3][0] for each in encoded}) < len(encoded):
            raise persistence.IntegrityError("two events have the same originator and version")
        position, _ = self._store.native.append(encoded, "", taken or None, -1, appends, [])
        if _RETURNS_ALL_IDS:
            return list(range(position + 2 - len(encoded), position + 2))
        return position + 1 if encoded else None


class ApplicationRecorder(AggregateRecorder, persistence.ApplicationRecorder):
    def insert_events(self, stored_events: Sequence[persistence.StoredEvent], **kwargs: Any) -> Any:
        with translating_errors():
            return self._insert(stored_events, [])

    def select_notifications(
        self,
        start: int | None,
        limit: int,
        stop: int | None = None,
        topics: Sequence[str] = (),
        *,
        inclusive_of_start: bool = True,
    ) -> Sequence[persistence.Notification]:
        after = -1 if start is None else max(start - (2 if inclusive_of_start else 1), -1)
        events = read(self._store, _of_topics(topics), after, NO_LIMIT if stop is None else max(stop, 0), limit)
        return [self.to_notification(each) for each in events]

    def max_notification_id(self) -> int | None:
        return last_position(self._store)

    def subscribe(self, gt: int | None = None, topics: Sequence[str] = ()) -> _Subscription:
        return _Subscription(self, Follower(self._store, _of_topics(topics), gt))

    def to_notification(self, stored: _core.StoredEvent) -> persistence.Notification:
        return persistence.Notification(id=stored.position + 1, **self._fields_of(stored))


class _Subscription(_SubscriptionBase):  # type: ignore[misc]
    def __init__(self, recorder: ApplicationRecorder, follower: Follower) -> None:
        super().__init__(recorder)
        self._follower = follower

    def stop(self) -> None:
        super().stop()
        self._follower.is_stopped = True

    def __next__(self) -> persistence.Notification:
        return self._recorder.to_notification(self._follower.next())  # type: ignore[no-any-return]


class TrackingRecorder(persistence.TrackingRecorder):
    """Keeps the last notification ID of each upstream application in the compacted topic `<name>.tracking`."""

    def __init__(self, log: Log, name: str) -> None:
        self.log = log
        self._tracking = log.topic(f"{name}.tracking", key_index=True, configs={"cleanup.policy": "compact"})

    def insert_tracking(self, tracking: persistence.Tracking) -> None:
        with translating_errors():
            while True:
                try:
                    _core.write(state_of_log(self.log).native, [self._append_for(tracking)], [], [], [])
                    return
                except Conflict:
                    pass

    def max_tracking_id(self, application_name: str) -> int | None:
        with translating_errors():
            last = self._tracking.latest(application_name)
        return None if last is None else int(last.value)

    def _append_for(self, tracking: Any) -> tuple[_core.Topic, _core.Draft]:
        """Returns the record that stores the ID, unless another is stored first."""
        name = tracking.context_name if _HAS_METADATA else tracking.application_name
        last = self._tracking.latest(name)
        if last is not None and int(last.value) >= tracking.notification_id:
            raise persistence.IntegrityError(f"{name} is already tracked up to notification {int(last.value)}")
        version = NEW if last is None else last.offset
        return native_of(self._tracking), _core.Draft(str(tracking.notification_id), name, None, None, None, version)


class ProcessRecorder(TrackingRecorder, ApplicationRecorder, persistence.ProcessRecorder):
    def __init__(self, log: Log, name: str, *, has_uuids: bool = True) -> None:
        TrackingRecorder.__init__(self, log, name)
        ApplicationRecorder.__init__(self, log, name, has_uuids=has_uuids)

    def insert_events(self, stored_events: Sequence[persistence.StoredEvent], **kwargs: Any) -> Any:
        tracking = kwargs.get("tracking")
        with translating_errors():
            return self._insert(stored_events, [] if tracking is None else [self._append_for(tracking)])


def _of_topics(topics: Sequence[str]) -> Query:
    return [(None, (), topics)] if topics else []
