"""A job that a worker has, and its answers."""

from collections.abc import Callable

from eventlog import _core
from eventlog._errors import Closed, Error, logger
from eventlog._time import Duration, to_seconds

TASK_HEADER = "task"


class Job(_core.Record):
    """A record of a queue that nobody else has. Dropped without an answer, it is tried again.

    A second answer is an `Error` ("NOT_HELD").
    """

    def __init__(self, hold: _core.Hold, log: object) -> None:
        super().__init__(hold.record())
        self._log = log  # stays open
        self._tries = hold.tries()
        self._hold: _core.Hold | None = hold  # None: it has its answer

    @property
    def tries(self) -> int:
        """How often it was handed out, this time included."""
        return self._tries

    def done(self) -> None:
        """Nobody gets it again. This is as safe as an append to its topic when it returns."""
        self._held().accept()
        self._hold = None

    def retry(self, after: Duration = 0) -> None:
        """Tries it again, after its backoff or after `after` if that is longer."""
        self._held().release(to_seconds(after, "after"))
        self._hold = None

    def reject(self, reason: str) -> None:
        """Puts it among the dead letters: it can never succeed."""
        self._held().reject(str(reason).encode(errors="backslashreplace").decode())
        self._hold = None

    def _held(self) -> _core.Hold:
        if (hold := self._hold) is None:
            raise Error("the job has its answer already", "NOT_HELD")
        return hold


def name_of(job: Job) -> str:
    """For `logging`: without its value, which may be private."""
    name = f"job {job.offset} of {job.topic}" + (f"/{job.partition}" if job.partition else "")
    return f"{name} ({task.decode(errors='replace')})" if (task := job.headers.get(TASK_HEADER)) else name


def answer(job: Job, give: Callable[[], None]) -> None:
    """Gives the answer of a loop or a worker, unless the job has one. It comes again if this is too late."""
    if job._hold is None:
        return
    try:
        give()
    except Error as error:
        job._hold = None  # lets go of it
        if not isinstance(error, Closed) and error.reason != "NOT_HELD":
            raise
        logger.warning("%s comes again, because its answer was refused: %s", name_of(job), error)
