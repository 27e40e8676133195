"""Enqueues a job that has a `JobRef`, optionally unless another with its key will do the work."""

from collections.abc import Sequence
from itertools import count
from typing import Any

from eventlog._base.errors import Conflict, Error
from eventlog._base.time import to_millis
from eventlog._base.tracing import traced
from eventlog._core import Draft
from eventlog._jobs.call import Call, require_key_index
from eventlog._jobs.job import MODULE_HEADER, Job, claim_of
from eventlog._jobs.job_ref import JobRef
from eventlog._jobs.same_key import SameKey, Sibling
from eventlog._topics.topic import native_of

_next_partition = count()


class TrackedJob:
    """A unique job is appended on the condition that its key has no newer job than those that were seen to be finished
    or started. That has no race, because neither can be undone.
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
        outcomes, call, version = self._queue.outcomes, self._call, None
        outcomes.open()
        headers = call.headers()
        if self._key is None:
            self._partition = next(_next_partition) % self.topic.partitions
        else:
            same = self._read(self._key)
            if (covering := self._covering(same, finishing)) is not None:
                return JobRef(outcomes, covering.job.id, covering.record)
            version, headers = same.version, {**headers, **same.next_headers()}
        return Draft(call.value, self._key, traced(headers), self._queue.due(call.when), self._partition, version)

    def ref_at(self, offset: int) -> JobRef[Any]:
        """Returns the reference to the job after it was appended."""
        if self._partition is None and self._key is not None and (last := self.topic.latest(self._key)) is not None:
            self._partition = last.partition
        outcomes = self._queue.outcomes
        return JobRef(outcomes, outcomes.jobs.id_at(self._partition or 0, offset))

    def _covering(self, same: SameKey, finishing: Sequence[Job]) -> Sibling | None:
        """Returns the job that makes the new one unnecessary."""
        call, group = self._call, self._queue.outcomes.group
        ending = {job.id for job in finishing if claim_of(job).outcomes.group == group}
        jobs = [each for each in same.unfinished if call.task.accepts(each.record.headers.get(MODULE_HEADER))]
        jobs = [each for each in jobs if each.job.id not in ending]
        if call.unique_until == "start":
            due = self._queue.due(call.when)
            millis = max(self._queue.log.native.now_millis(), 0 if due is None else to_millis(due))
            jobs = [each for each in jobs if not each.is_scheduled_after(millis)]
        # Of two running jobs, the newer is about to be given back. A retry counts, so that no jobs accumulate.
        if call.unique_until != "end" and len(jobs) == 1 and jobs[0].job.state == "running":
            return None
        return jobs[-1] if jobs else None

    def _read(self, key: str) -> SameKey:
        try:
            return SameKey(self._queue.outcomes, key)
        except Error as error:
            if error.reason != "NO_KEY_INDEX":
                raise
        require_key_index(self._queue, "unique")
        return SameKey(self._queue.outcomes, key)
