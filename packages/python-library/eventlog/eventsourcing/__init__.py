"""A persistence module for the `eventsourcing` package, versions 9.5 and 10.

Set `PERSISTENCE_MODULE=eventlog.eventsourcing`, and `EVENTLOG_DIRECTORY` to the log's directory or to `:memory:`.
With version 9.5, set `ORIGINATOR_ID_TYPE=text` if your aggregate IDs are not UUIDs. It implements the aggregate,
application, tracking, process and Dynamic Consistency Boundary (DCB) recorders.

An application's events are in the store `<application>.events`, with one stream per aggregate, and its snapshots in
`<application>.snapshots`. Both names are in lower case. To erase an aggregate, erase it in both stores; a snapshot that
outlives its events is never used, and is erased at the next load. A snapshot above 1 MiB is skipped with a warning. An
event's notification ID is its position plus one, and the IDs may have gaps.
"""

import re
from typing import Any

from eventsourcing import persistence as _persistence
from eventsourcing.utils import resolve_topic

import eventlog
from eventlog.eventsourcing import _dcb
from eventlog.eventsourcing._dcb import DCBRecorder
from eventlog.eventsourcing._recorders import AggregateRecorder, ApplicationRecorder, ProcessRecorder, TrackingRecorder

__all__ = ["AggregateRecorder", "ApplicationRecorder", "DCBRecorder", "Factory", "ProcessRecorder", "TrackingRecorder"]


class Factory(_persistence.InfrastructureFactory[TrackingRecorder], _dcb.FactoryBase):  # type: ignore[misc]
    """Keeps an application's events in the event store `<application>.events`."""

    def __init__(self, env: Any) -> None:
        super().__init__(env)
        directory = self.env.get("EVENTLOG_DIRECTORY")
        if not directory:
            raise OSError("set EVENTLOG_DIRECTORY to the directory of the log, or to :memory:")
        id_type = str(self.env.get("ORIGINATOR_ID_TYPE", "uuid")).lower()
        if id_type not in ("uuid", "text"):
            raise OSError(f"ORIGINATOR_ID_TYPE must be uuid or text, not {id_type!r}")
        self._has_uuids = id_type == "uuid"
        self._name = re.sub(r"[^a-z0-9_-]", "_", self.env.name.lower()).strip("_") or "application"
        self.log = eventlog.memory() if directory == ":memory:" else eventlog.open(directory)

    def aggregate_recorder(self, purpose: str = "events") -> AggregateRecorder:
        return AggregateRecorder(self.log, self._name, purpose=purpose, has_uuids=self._has_uuids)

    def application_recorder(self) -> ApplicationRecorder:
        return ApplicationRecorder(self.log, self._name, has_uuids=self._has_uuids)

    def tracking_recorder(self, tracking_recorder_class: type[TrackingRecorder] | None = None) -> TrackingRecorder:
        topic = self.env.get(self.TRACKING_RECORDER_TOPIC)
        kind = tracking_recorder_class or (resolve_topic(topic) if topic else TrackingRecorder)
        if not issubclass(kind, TrackingRecorder):
            raise TypeError(f"{kind!r} must be a subclass of eventlog.eventsourcing.TrackingRecorder")
        return kind(self.log, self._name)

    def process_recorder(self) -> ProcessRecorder:
        return ProcessRecorder(self.log, self._name, has_uuids=self._has_uuids)

    def dcb_recorder(self) -> DCBRecorder:
        return DCBRecorder(self.log, self._name)

    def close(self) -> None:
        self.log.close()
