"""A job that a worker holds, and its acknowledgement."""

from collections.abc import Callable

from eventlog import _core
from eventlog._errors import Closed, Error, logger
from eventlog._time import Duration, to_seconds

TASK_HEADER = "task"


class Job(_core.Record):
    """A queue record that only this worker holds. If it is dropped without an acknowledgement, it is retried.

    A second acknowledgement raises `Error` ("NOT_HELD").
    """

    def __init__(self, hold: _core.Hold, log: object) -> None:
        super().__init__(hold.record())
        self._log = log  # keeps the log open
        self._tries = hold.tries()
        self._hold: _core.Hold | None = hold  # None once acknowledged

    @property
    def tries(self) -> int:
        """How many times the job has been delivered, including this delivery."""
        return self._tries

    def done(self) -> None:
        """Marks the job as done, so it is never delivered again. As durable as an append to its topic."""
        self._held().accept()
        self._hold = None

    def retry(self, after: Duration = 0) -> None:
        """Retries the job after its backoff, or after `after` if that is longer."""
        self._held().release(to_seconds(after, "after"))
        self._hold = None

    def reject(self, reason: str) -> None:
        """Dead-letters the job, because it can never succeed."""
        self._held().reject(str(reason).encode(errors="backslashreplace").decode())
        self._hold = None

    def _held(self) -> _core.Hold:
        if (hold := self._hold) is None:
            raise Error("the job has already been acknowledged", "NOT_HELD")
        return hold


def name_of(job: Job) -> str:
    """Describes a job for `logging`, without its value, which may be private."""
    name = f"job {job.offset} of {job.topic}" + (f"/{job.partition}" if job.partition else "")
    return f"{name} ({task.decode(errors='replace')})" if (task := job.headers.get(TASK_HEADER)) else name


def acknowledge(job: Job, give: Callable[[], None]) -> None:
    """Calls `give` unless the job is already acknowledged. If that comes too late, the job is redelivered."""
    if job._hold is None:
        return
    try:
        give()
    except Error as error:
        job._hold = None  # releases the job
        if not isinstance(error, Closed) and error.reason != "NOT_HELD":
            raise
        logger.warning("%s will be redelivered, because its acknowledgement was rejected: %s", name_of(job), error)
