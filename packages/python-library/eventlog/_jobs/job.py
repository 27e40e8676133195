"""A job that a worker holds, and its acknowledgement."""

import os
from collections.abc import Callable
from contextvars import ContextVar

from eventlog import _core
from eventlog._base.errors import Closed, Error, logger
from eventlog._base.public import public
from eventlog._base.time import Duration, to_seconds
from eventlog._jobs.outcomes import ENQUEUED_HEADER, NO_RESULT, Outcomes, Result

TASK_HEADER = "task"
MODULE_HEADER = "__job.module"
IMMEDIATE = {_core.IMMEDIATE_HEADER: ""}
"""The headers of a job without a delay, which then stays due if the clock is set back."""

_KEY_ID_PREFIX = "__job."


class Claim:
    """A worker's hold on a job. Dropping it releases the job."""

    __slots__ = ("_hold", "outcomes")

    def __init__(self, hold: _core.Hold, outcomes: Outcomes) -> None:
        self.outcomes = outcomes  # also keeps the log open
        self._hold: _core.Hold | None = hold  # None once acknowledged

    @property
    def is_held(self) -> bool:
        return self._hold is not None

    def held(self) -> _core.Hold:
        if (hold := self._hold) is None:
            raise Error("the job has already been acknowledged", "NOT_HELD")
        return hold

    def stored_id(self, job: _core.Record) -> str:
        jobs, hold = self.outcomes.jobs, self._hold
        return jobs.id_at(job.partition, job.offset) if hold is None else jobs.id_of(hold)

    def accept(self, result: Result | None = None) -> None:
        if result is None:
            self.held().accept()
        else:
            self.outcomes.accept(self.held, result)
        self._hold = None

    def reject(self, reason: str, details: str = "") -> None:
        self.held().reject(reason.encode(errors="backslashreplace").decode(), details)
        self._hold = None

    def give_back(self, delay: float = 0) -> None:
        """Returns a job that has not been started, without using a try."""
        self.held().give_back(delay)
        self._hold = None

    def drop(self) -> None:
        self._hold = None


@public
class Job(_core.Record):
    """A queue record that only this worker holds. If it is dropped without an acknowledgement, it is retried.

    A second acknowledgement raises `Error` ("NOT_HELD").
    """

    def __init__(self, hold: _core.Hold, outcomes: Outcomes) -> None:
        super().__init__(hold.record())
        self._tries = hold.tries()
        self._claim = Claim(hold, outcomes)

    @property
    def id(self) -> str:
        """Identifies the job for `Queue.job`. It is the same in every try, and after `Queue.redrive`."""
        return self.key if is_key_id(self.key) else self._claim.stored_id(self)

    @property
    def tries(self) -> int:
        """How many times the job has been delivered, including this delivery."""
        return self._tries

    def done(self) -> None:
        """Marks the job as done, so it is never delivered again. As durable as an append to its topic."""
        self._claim.accept(NO_RESULT if is_tracked(self) else None)

    def retry(self, after: Duration = 0) -> None:
        """Retries the job after its backoff, or after `after` if that is longer."""
        self._claim.held().release(to_seconds(after, "after"))
        self._claim.drop()

    def reject(self, reason: str) -> None:
        """Dead-letters the job, because it can never succeed."""
        self._claim.reject(str(reason))


def claim_of(job: Job) -> Claim:
    return job._claim  # noqa: SLF001


def new_key_id() -> str:
    """Returns the ID and key of a job that is stored later. The log's own IDs derive from offsets."""
    return _KEY_ID_PREFIX + os.urandom(16).hex()


def is_key_id(text: str) -> bool:
    return text.startswith(_KEY_ID_PREFIX) and len(text) == len(_KEY_ID_PREFIX) + 32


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
    """Describes a job for `logging`, without its value, which may be private.

    It has the log's own ID, because the CLI does not accept the one that an outbox has assigned.
    """
    try:
        name = f"job {claim_of(job).stored_id(job)} of {job.topic}"
    except Error:  # the log is closed, the job has been deleted, or the parent process holds it
        name = f"the job at offset {job.offset} of {job.topic}/{job.partition}"
    return f"{name} ({task})" if task else name


def acknowledge(job: Job, give: Callable[[], None]) -> None:
    """Calls `give` unless the job is already acknowledged. If that comes too late, the job is redelivered."""
    if not claim_of(job).is_held:
        return
    try:
        give()
    except Error as error:
        name = name_of(job, task_of(job))
        claim_of(job).drop()
        if not isinstance(error, Closed) and error.reason != "NOT_HELD":
            error.add_note(f"while acknowledging {name}")
            raise
        logger.warning("%s will be redelivered, because its acknowledgement was rejected: %s", name, error)
