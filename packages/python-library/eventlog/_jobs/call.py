"""A call of a task, before it is stored as a job."""

from collections.abc import Mapping
from datetime import datetime
from typing import Any, NamedTuple

from eventlog import _core
from eventlog._base.arguments import Bytes
from eventlog._base.time import from_millis
from eventlog._base.tracing import traced
from eventlog._jobs.job import IMMEDIATE, new_key_id
from eventlog._jobs.job_ref import JobRef
from eventlog._jobs.outcomes import ENQUEUED_HEADER
from eventlog._jobs.queue_state import QueueState
from eventlog._jobs.registry import Definition
from eventlog._topics.retention import settings_of
from eventlog._topics.topic import alter_topic


class Call(NamedTuple):
    queue: QueueState
    task: Definition
    value: str
    when: float | datetime
    is_tracked: bool = False
    unique: str | None = None
    unique_until: str | None = None
    own_headers: Mapping[str, Bytes] | None = None

    def headers(self) -> dict[str, Bytes]:
        headers: dict[str, Bytes] = {**(self.own_headers or {}), **self.task.headers()}
        if self.is_tracked:
            headers[ENQUEUED_HEADER] = str(self.queue.log.native.now_millis())
        return headers if self.when else headers | IMMEDIATE


class DeferredJob:
    """A job that has its ID before it is stored, because it waits for a database transaction."""

    def __init__(self, call: Call) -> None:
        if call.unique is not None:
            raise ValueError("a job with unique= cannot wait for a database transaction")
        self.topic = call.queue.topic
        self.value = call.value
        self.headers = traced(call.headers())  # the commit may happen in another context
        self.timestamp = call.queue.due(call.when) or from_millis(call.queue.log.native.now_millis())
        self.key = new_key_id()
        self.ref: JobRef[Any] = JobRef(call.queue.outcomes, self.key)
        call.queue.outcomes.open()
        require_key_index(call.queue, "a job in a transaction")

    def put(self) -> None:
        self.topic.append(self.value, key=self.key, headers=self.headers, timestamp=self.timestamp)

    def record(self) -> _core.Record:
        draft = _core.Draft(self.value, self.key, self.headers, self.timestamp, None, None)
        return _core.make_record(self.topic.name, 0, -1, draft)


def require_key_index(queue: QueueState, feature: str) -> None:
    if not settings_of(queue.log, queue.name).has_key_index:
        if queue.topic.partitions > 1:
            raise ValueError(
                f"{feature} needs key_index=True at the creation of {queue.name}, which has several partitions"
            )
        alter_topic(queue.log, queue.name, key_index=True)
