"""Enqueues a job that has a `JobRef`, optionally as the only unfinished job with its key."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import count
from typing import Any

from eventlog._base.errors import Conflict, Error
from eventlog._base.time import to_millis
from eventlog._base.tracing import traced
from eventlog._core import Draft, JobDescription, Record
from eventlog._jobs.call import Call, require_key_index
from eventlog._jobs.job import Job, claim_of
from eventlog._jobs.job_ref import UNFINISHED, JobRef
from eventlog._topics.topic import NEW, native_of

_next_partition = count()


class TrackedJob:
    """A unique job is appended on the condition that the newest job with its key is still the one that was seen to be
    finished or started. That has no race, because neither can be undone.
    """

    def __init__(self, call: Call) -> None:
        self.topic = call.queue.topic
        self._call = call
        self._queue = call.queue
        self._key = None if call.unique is None else f"{len(call.task.name)}:{call.task.name}:{call.unique}"
        self._partition: int | None = None  # None: the key selects it

    def put(self) -> JobRef[Any]:
        while isinstance(draft := self.prepare(), Draft):
            try:
                return self.ref_at(native_of(self.topic).append(draft))
            except Conflict:
                continue
        return draft

    def prepare(self, finishing: Sequence[Job] = ()) -> Draft | JobRef[Any]:
        """Returns the record to append, or the unfinished job with the same key. The write finishes `finishing`."""
        outcomes, version = self._queue.outcomes, None
        outcomes.open()
        if self._key is None:
            self._partition = next(_next_partition) % self.topic.partitions
        elif (last := self._latest(self._key)) is None:
            version = NEW
        elif (ref := self._covering(last)) is not None and not any(self._is_same(ref, job) for job in finishing):
            return ref
        else:
            version = last.offset
        call = self._call
        return Draft(
            call.value, self._key, traced(call.headers()), self._queue.due(call.when), self._partition, version
        )

    def ref_at(self, offset: int) -> JobRef[Any]:
        """Returns the reference to the job after it was appended."""
        if self._partition is None and self._key is not None and (last := self._latest(self._key)) is not None:
            self._partition = last.partition
        outcomes = self._queue.outcomes
        return JobRef(outcomes, outcomes.jobs.id_at(self._partition or 0, offset))

    def _is_same(self, ref: JobRef[Any], job: Job) -> bool:
        return claim_of(job).outcomes.group == self._queue.outcomes.group and job.id == ref.id

    def _covering(self, record: Record) -> JobRef[Any] | None:
        """Returns the job of the record if it makes the new one unnecessary."""
        try:
            outcomes = self._queue.outcomes
            job = outcomes.jobs.describe(outcomes.jobs.id_at(record.partition, record.offset))
            covers = job.state in UNFINISHED and (self._call.is_unique_while_running or self._starts_in_time(job))
            return JobRef(outcomes, job.id, record) if covers else None
        except Error as error:
            if error.reason != "UNKNOWN_JOB":  # retention has just deleted it
                raise
            return None

    def _starts_in_time(self, job: JobDescription) -> bool:
        """A job that waits for a retry counts, because otherwise jobs would accumulate during an outage."""
        if job.state != "delayed" or job.tries > 0:
            return job.state != "running"
        due = self._queue.due(self._call.when)
        return due is not None and (job.due_millis or 0) <= to_millis(due)

    def _latest(self, key: str) -> Record | None:
        try:
            return self.topic.latest(key)
        except Error as error:
            if error.reason != "NO_KEY_INDEX":
                raise
        require_key_index(self._queue, "unique")
        return self.topic.latest(key)
