"""A job that a worker holds, and its acknowledgement."""

from __future__ import annotations

from collections.abc import Callable
from contextvars import ContextVar
from typing import TYPE_CHECKING

from eventlog import _core
from eventlog._errors import Closed, Error, logger
from eventlog._outcomes import ENQUEUED_HEADER, NO_RESULT, Result
from eventlog._time import Duration, to_seconds

if TYPE_CHECKING:
    from eventlog._outcomes import Outcomes

TASK_HEADER = "task"


class Job(_core.Record):
    """A queue record that only this worker holds. If it is dropped without an acknowledgement, it is retried.

    A second acknowledgement raises `Error` ("NOT_HELD").
    """

    def __init__(self, hold: _core.Hold, outcomes: Outcomes) -> None:
        super().__init__(hold.record())
        self._outcomes = outcomes  # also keeps the log open
        self._tries = hold.tries()
        self._hold: _core.Hold | None = hold  # None once acknowledged

    @property
    def id(self) -> str:
        """Identifies the job for `Queue.job`. It is the same in every try, and after `Queue.redrive`."""
        jobs, hold = self._outcomes.jobs, self._hold
        return jobs.id_at(self.partition, self.offset) if hold is None else jobs.id_of(hold)

    @property
    def tries(self) -> int:
        """How many times the job has been delivered, including this delivery."""
        return self._tries

    def done(self) -> None:
        """Marks the job as done, so it is never delivered again. As durable as an append to its topic."""
        if is_tracked(self):
            self._done_with(NO_RESULT)
        else:
            self._accept()

    def retry(self, after: Duration = 0) -> None:
        """Retries the job after its backoff, or after `after` if that is longer."""
        self._held().release(to_seconds(after, "after"))
        self._hold = None

    def reject(self, reason: str) -> None:
        """Dead-letters the job, because it can never succeed."""
        self._held().reject(str(reason).encode(errors="backslashreplace").decode())
        self._hold = None

    def _accept(self) -> None:
        self._held().accept()
        self._hold = None

    def _done_with(self, result: Result) -> None:
        self._outcomes.accept(self, result)
        self._hold = None

    def _give_back(self) -> None:
        """Returns a job that has not been started, without using a try."""
        self._held().give_back()
        self._hold = None

    def _held(self) -> _core.Hold:
        if (hold := self._hold) is None:
            raise Error("the job has already been acknowledged", "NOT_HELD")
        return hold


running_job: ContextVar[Job] = ContextVar("eventlog.job")


def current_job() -> Job:
    """Returns the job that the calling task or hook is processing. Raises `LookupError` outside a worker."""
    if (job := running_job.get(None)) is None:
        raise LookupError("there is no current job: the caller was not started by a worker")
    return job


def is_tracked(job: _core.Record) -> bool:
    """Returns whether the job's outcome is stored when it is done."""
    return ENQUEUED_HEADER in job.headers


def task_of(job: _core.Record) -> str | None:
    return None if (name := job.headers.get(TASK_HEADER)) is None else name.decode(errors="replace")


def name_of(job: Job, task: str | None) -> str:
    """Describes a job for `logging`, without its value, which may be private."""
    name = f"job {job.offset} of {job.topic}" + (f"/{job.partition}" if job.partition else "")
    return f"{name} ({task})" if task else name


def acknowledge(job: Job, give: Callable[[], None]) -> None:
    """Calls `give` unless the job is already acknowledged. If that comes too late, the job is redelivered."""
    if job._hold is None:
        return
    try:
        give()
    except Error as error:
        job._hold = None  # releases the job
        name = name_of(job, task_of(job))
        if not isinstance(error, Closed) and error.reason != "NOT_HELD":
            error.add_note(f"while acknowledging {name}")
            raise
        logger.warning("%s will be redelivered, because its acknowledgement was rejected: %s", name, error)
