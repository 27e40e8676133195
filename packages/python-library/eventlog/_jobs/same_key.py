"""The jobs with one key, of which only one runs at a time: those of a unique string, or the ticks of a schedule.

Each job lists its unfinished predecessors in a header, and is appended on the condition that the key has no newer
record. The newest record therefore leads to all unfinished jobs, however long the key's history is. Redriven jobs have
a key of their own.
"""

from typing import NamedTuple

from eventlog._base.errors import Error
from eventlog._base.time import to_millis
from eventlog._core import JobDescription, Record, redriven_key_of
from eventlog._jobs.job import Job, acknowledge, claim_of
from eventlog._jobs.job_ref import UNFINISHED
from eventlog._jobs.outcomes import Outcomes
from eventlog._topics.topic import NEW

# The offset of the key's previous record or -1, and the offsets of its unfinished jobs, separated by spaces.
PREVIOUS_HEADER = "__job.previous"

_FIRST_DELAY_SECONDS = 0.01
MAX_POLL_SECONDS = 0.5  # of a job that waits for a running one


class Sibling(NamedTuple):
    job: JobDescription
    record: Record

    def is_scheduled_after(self, millis: int) -> bool:
        """A retry does not count, nor does a job that a worker has given back."""
        return self.job.state == "delayed" and self.job.tries == 0 and to_millis(self.record.timestamp) > millis


class SameKey:
    """The state of a key at one time. Raises `Error` ("NO_KEY_INDEX")."""

    def __init__(self, outcomes: Outcomes, key: str) -> None:
        self._outcomes = outcomes
        last = outcomes.job_topic.latest(key)
        self.version = NEW if last is None else last.offset
        offsets = [] if last is None else [(last.partition, offset) for offset in [*_offsets(last)[1:], last.offset]]
        self._listed = self._siblings(offsets)
        redriven = outcomes.job_topic.history(redriven_key_of(outcomes.group, key))
        others = self._siblings([(record.partition, record.offset) for record in redriven])
        self.unfinished = sorted([*self._listed, *others], key=lambda each: _place(each.job))  # oldest first

    def next_headers(self) -> dict[str, str]:
        """Returns the headers of a job that is appended with `version` as its expected version."""
        return {PREVIOUS_HEADER: " ".join(map(str, [self.version, *(each.job.offset for each in self._listed)]))}

    def _siblings(self, places: list[tuple[int, int]]) -> list[Sibling]:
        return [each for place in places if (each := self._sibling(*place)) is not None]

    def _sibling(self, partition: int, offset: int) -> Sibling | None:
        jobs = self._outcomes.jobs
        try:
            job = jobs.describe(jobs.id_at(partition, offset))
        except Error as error:
            if error.reason != "UNKNOWN_JOB":  # retention has deleted it
                raise
            return None
        if job.state not in UNFINISHED or _place(job) != (partition, offset):  # or it is the original of a redriven job
            return None
        record = self._outcomes.record_at(partition, offset)
        return None if record is None else Sibling(job, record)


def give_way(job: Job) -> float | None:
    """Gives a job back if another with its key is running, or must run first. Returns the seconds until it is due.

    Both of two workers hold their job before they look for the other, so at least one of them sees it.
    """
    outcomes = claim_of(job).outcomes
    now = outcomes.log.native.now_millis()
    others = [each for each in SameKey(outcomes, job.key).unfinished if _place(each.job) != _place(job)]
    older = [each.job for each in others if _place(each.job) < _place(job) and not each.is_scheduled_after(now)]
    if not older and all(each.job.state != "running" for each in others):
        return None
    waited = (now - to_millis(job.timestamp)) / 1000
    poll = min(max(waited / 4, _FIRST_DELAY_SECONDS), MAX_POLL_SECONDS)
    retries = [((each.due_millis or now) - now) / 1000 for each in older]
    delay = max([poll if older else poll / 2, *retries])  # so that two jobs do not meet again
    acknowledge(job, lambda: claim_of(job).give_back(delay))
    return delay


def _place(job: Job | JobDescription) -> tuple[int, int]:
    return job.partition, job.offset


def _offsets(record: Record) -> list[int]:
    return [int(each) for each in record.headers.get(PREVIOUS_HEADER, b"").split()]
