"""Enqueues a job that has a `JobRef`, optionally as the only unfinished job with its key."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from itertools import count
from typing import TYPE_CHECKING, Any

from eventlog._core import Draft, Record
from eventlog._errors import Conflict, Error
from eventlog._job import TASK_HEADER, Job
from eventlog._job_ref import UNFINISHED, JobRef
from eventlog._outcomes import ENQUEUED_HEADER
from eventlog._retention import settings_of
from eventlog._topic import NEW

if TYPE_CHECKING:
    from eventlog._queue import Queue

_next_partition = count()


class TrackedJob:
    """A unique job is appended on the condition that the newest job with its key is still the one that was seen to be
    finished. That has no race, because a finished job stays finished.
    """

    def __init__(self, queue: Queue, task: str, value: str, when: float | datetime, unique: str | None) -> None:
        self.topic = queue._topic
        self._queue = queue
        self._task = task
        self._value = value
        self._when = when
        self._key = None if unique is None else f"{len(task)}:{task}:{unique}"
        self._partition: int | None = None  # None: the key selects it

    def put(self) -> JobRef[Any]:
        while isinstance(draft := self.prepare(), Draft):
            try:
                return self.ref_at(self.topic._native.append(draft))
            except Conflict:
                continue
        return draft

    def prepare(self, finishing: Sequence[Job] = ()) -> Draft | JobRef[Any]:
        """Returns the record to append, or the unfinished job with the same key. The write finishes `finishing`."""
        outcomes, version = self._queue._outcomes, None
        outcomes.open()
        if self._key is None:
            self._partition = next(_next_partition) % self.topic.partitions
        elif (last := self._latest(self._key)) is None:
            version = NEW
        elif (ref := self._unfinished(last)) is not None and not any(self._is_same(ref, job) for job in finishing):
            return ref
        else:
            version = last.offset
        headers = {TASK_HEADER: self._task, ENQUEUED_HEADER: str(outcomes.log._native.now_millis())}
        return Draft(self._value, self._key, headers, self._queue._due(self._when), self._partition, version)

    def ref_at(self, offset: int) -> JobRef[Any]:
        """Returns the reference to the job after it was appended."""
        if self._partition is None and self._key is not None and (last := self._latest(self._key)) is not None:
            self._partition = last.partition
        outcomes = self._queue._outcomes
        return JobRef(outcomes, outcomes.jobs.id_at(self._partition or 0, offset))

    def _is_same(self, ref: JobRef[Any], job: Job) -> bool:
        return job._outcomes.group == self._queue._outcomes.group and job.id == ref.id

    def _unfinished(self, record: Record) -> JobRef[Any] | None:
        try:
            outcomes = self._queue._outcomes
            ref: JobRef[Any] = JobRef(outcomes, outcomes.jobs.id_at(record.partition, record.offset), record)
            return ref if ref.state in UNFINISHED else None
        except Error as error:
            if error.reason != "UNKNOWN_JOB":  # retention has just deleted it
                raise
            return None

    def _latest(self, key: str) -> Record | None:
        try:
            return self.topic.latest(key)
        except Error as error:
            if error.reason != "NO_KEY_INDEX":
                raise
        log, name = self.topic._log, self.topic.name
        if not settings_of(log, name).has_key_index:
            if self.topic.partitions > 1:
                raise ValueError(f"unique needs key_index=True at the creation of {name}, which has several partitions")
            log.alter_topic(name, key_index=True)
        return self.topic.latest(key)
