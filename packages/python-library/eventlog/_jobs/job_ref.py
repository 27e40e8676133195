"""The state, result, cancellation and retry of one job."""

import math
import time
from datetime import datetime
from functools import partial
from typing import Any, Literal, NamedTuple, cast

from eventlog import _core
from eventlog._base.errors import Error, NoResult
from eventlog._base.public import public
from eventlog._base.time import Duration, from_millis, to_timeout
from eventlog._base.waiting import in_thread, monotonic
from eventlog._core import Record
from eventlog._jobs.codec import decode_call, decode_result
from eventlog._jobs.job import MODULE_HEADER, is_key_id, task_of
from eventlog._jobs.outcomes import ENQUEUED_HEADER, TYPES_HEADER, UNSTORED_HEADER, Outcomes
from eventlog._jobs.registry import Registry
from eventlog._jobs.signature import Signature
from eventlog._topics.consumer import Consumer

JobState = Literal["delayed", "waiting", "running", "done", "dead", "cancelled", "finished"]
"""A job is "finished" if it has ended without a stored outcome and is not dead, as after a plain `put`."""

UNFINISHED = ("delayed", "waiting", "running")

_FIRST_POLL_SECONDS = 0.002
_LAST_POLL_SECONDS = 0.25
_RELAY_SECONDS = 5.0


@public
class JobCounts(NamedTuple):
    """The number of unfinished jobs in each state. A job that waits for its retry is delayed."""

    delayed: int
    waiting: int
    running: int


@public
class JobRef[R]:
    """A reference to a stored job, from `Task.options` or `Queue.job`. To pass it on, pass its `id`.

    Each property reads the current state, and may block. Once retention has deleted the information, it raises `Error`
    ("UNKNOWN_JOB"). To read an annotated argument or result, import the task's module.
    """

    def __init__(self, outcomes: Outcomes, id: str, record: Record | None = None, stored_id: str | None = None) -> None:
        self._outcomes = outcomes
        self._id = id
        self._record = record
        self._stored_id = stored_id if is_key_id(id) else id  # the log's own ID

    def __repr__(self) -> str:
        return f"<JobRef {self._id}>"

    def __eq__(self, other: object) -> bool:
        return isinstance(other, JobRef) and (self._id, self._outcomes.group) == (other._id, other._outcomes.group)

    def __hash__(self) -> int:
        return hash(self._id)

    @property
    def id(self) -> str:
        """Never refers to another job, even after a restore. For a job in an outbox, it is known before the commit."""
        return self._id

    @property
    def state(self) -> JobState:
        """One of "delayed" (also between retries), "waiting", "running", "done", "dead", "cancelled" and "finished".

        A job is "finished" if it has no outcome: a plain `put` has stored the job, or retention has deleted its result.
        """
        if (pending := self._pending()) is not None:
            return "waiting" if self._due_of(pending) is None else "delayed"
        return cast(JobState, self._describe().state)

    @property
    def tries(self) -> int:
        """The deliveries so far, including a running one. 0 if the job is "cancelled" or "finished"."""
        return 0 if self._pending() is not None else self._describe().tries

    @property
    def due(self) -> datetime | None:
        """When a delayed job can be delivered. None in all other states."""
        if (pending := self._pending()) is not None:
            return self._due_of(pending)
        millis = self._describe().due_millis
        return None if millis is None else from_millis(millis)

    @property
    def error(self) -> str | None:
        """The reason why the job is dead. None in all other states."""
        if self._pending() is not None:
            return None
        job = self._describe()
        return job.outcome.decode(errors="replace") if job.state == "dead" else None

    @property
    def traceback(self) -> str | None:
        """The last 16 KiB of the traceback with which the job has died. None unless its dead letter has one."""
        dead = None if self._pending() is not None else self._find_dead()
        return None if dead is None else dead.details.decode(errors="replace") or None

    @property
    def task(self) -> str | None:
        """The name of the task, or None if the job is a plain value."""
        return task_of(self._stored())

    @property
    def headers(self) -> dict[str, bytes]:
        """The headers of the job's record, except those of the library, whose names begin with two underscores."""
        return {name: value for name, value in self._stored().headers.items() if not name.startswith("__")}

    @property
    def value(self) -> bytes:
        """The value of the job's record."""
        return self._stored().value

    @property
    def args(self) -> list[Any]:
        """Raises `ValueError` if the job is not a task call."""
        return decode_call(self.value, self._signature(self._stored()))[0]

    @property
    def kwargs(self) -> dict[str, Any]:
        """Raises `ValueError` if the job is not a task call."""
        return decode_call(self.value, self._signature(self._stored()))[1]

    @property
    def enqueued_at(self) -> datetime:
        """For a job that was delayed without `Task.options`, this is the time when it first became due."""
        record = self._stored()
        millis = record.headers.get(ENQUEUED_HEADER)
        return record.timestamp if millis is None else from_millis(int(millis))

    @property
    def finished_at(self) -> datetime | None:
        """None unless the job has a stored outcome: "done", "dead" or "cancelled"."""
        if self._pending() is not None:
            return None
        job = self._describe()
        if job.state == "dead" and not ((topic := self._outcomes.find()) and topic.latest(job.id)):
            return None  # only its dead letter is stored
        return self._outcome(job).timestamp if job.state in ("done", "dead", "cancelled") else None

    def result(self, timeout: Duration | None = None) -> R:
        """Waits until the job is finished, and returns the task's return value.

        Raises `TimeoutError` after `timeout`, and `NoResult` if the job is dead or cancelled, or has stored no result.
        """
        deadline = monotonic() + to_timeout(timeout)
        self._await_stored(deadline)
        job = self._describe()
        if job.state in UNFINISHED:
            job = self._await_end(deadline)
        if job.state != "done":
            reason = job.outcome.decode(errors="replace")
            text = {"dead": f"is dead: {reason}", "cancelled": "was cancelled"}
            why = text.get(job.state, "has finished without storing its outcome, or the outcome has expired")
            raise NoResult(f"job {self._id} {why}")
        outcome = self._outcome(job)
        if (cause := outcome.headers.get(UNSTORED_HEADER)) is not None:
            raise NoResult(f"job {self._id} is done, but its result was not stored: {cause.decode(errors='replace')}")
        return cast(R, decode_result(outcome.value, outcome.headers.get(TYPES_HEADER), self._signature(outcome)))

    async def wait(self, timeout: Duration | None = None) -> R:
        """`result` for asyncio. It polls the job's state, so it occupies no thread while it waits."""
        import asyncio

        deadline, pause = monotonic() + to_timeout(timeout), _FIRST_POLL_SECONDS
        while (left := deadline - monotonic()) > 0 and await in_thread(lambda: self.state) in UNFINISHED:
            await asyncio.sleep(min(pause, left))
            pause = min(1.5 * pause, _LAST_POLL_SECONDS)
        return await in_thread(self.result, 0)

    def cancel(self) -> bool:
        """Cancels a delayed or waiting job. Returns False if it is running, or has finished in another way.

        A job in an outbox must reach the log first. Raises `TimeoutError` if that takes more than 5 s.
        """
        self._await_stored(monotonic() + _RELAY_SECONDS)
        self._outcomes.open()
        return self._outcomes.jobs.cancel(self._stored_id or self._id)

    def retry(self) -> None:
        """Moves a dead job back to its queue, as `Queue.redrive` does. Raises `Error` ("UNKNOWN_JOB") for any other."""
        self._outcomes.dead.retry([stored_id_of(self)])

    def discard(self) -> None:
        """Removes the dead letter of a dead job. Raises `Error` ("UNKNOWN_JOB") for any other."""
        self._outcomes.dead.discard([stored_id_of(self)])

    def _signature(self, record: Record) -> Signature | None:
        """Returns that of the task which a job or its outcome names, if this process has declared it."""
        outcomes = self._outcomes
        task = Registry.of(outcomes.log.identity, outcomes.job_topic.name, outcomes.group).find(task_of(record) or "")
        return task.signature if task is not None and task.accepts(record.headers.get(MODULE_HEADER)) else None

    def _pending(self) -> Record | None:
        """Returns the job if it is still on its way to the log. Otherwise it has a stored ID afterwards."""
        if self._is_stored():
            return None
        for find in self._outcomes.log.pending_jobs.copy():
            if (record := find(self._outcomes.job_topic.name, self._id)) is not None:
                return None if self._is_stored() else record
        if not self._is_stored():  # an outbox forgets a job only after the log has it
            raise Error(f"the queue has no job {self._id}", "UNKNOWN_JOB")
        return None

    def _is_stored(self) -> bool:
        if self._stored_id is None:
            self._stored_id = self._find_stored_id()
        return self._stored_id is not None

    def _find_stored_id(self) -> str | None:
        """Retention may have deleted the first record of a job that has died."""
        outcomes = self._outcomes
        try:
            record = outcomes.job_topic.latest(self._id)
            if record is None and (dead := outcomes.find_dead(self._id)) is not None:
                return dead.job.id
            record = record or outcomes.job_topic.latest(_core.redriven_key_of(outcomes.group, self._id))
        except Error as error:
            if error.reason != "NO_KEY_INDEX":
                raise
            return None
        return None if record is None else outcomes.jobs.id_at(record.partition, record.offset)

    def _due_of(self, pending: Record) -> datetime | None:
        return pending.timestamp if pending.timestamp > from_millis(self._outcomes.log.native.now_millis()) else None

    def _await_stored(self, deadline: float) -> None:
        pause = _FIRST_POLL_SECONDS
        while self._pending() is not None:
            if monotonic() >= deadline:
                raise TimeoutError(f"job {self._id} has not reached the log: its transaction or the relay is pending")
            time.sleep(pause)
            pause = min(1.5 * pause, _LAST_POLL_SECONDS)

    def _await_end(self, deadline: float) -> _core.JobDescription:
        log, topics = self._outcomes.log, [self._outcomes.open().name]
        read = partial(_core.Consumer.read, log.native, topics, _core.Place.end(), None, False)
        with Consumer(log, None, read, math.inf) as outcomes:
            while (job := self._describe()).state in UNFINISHED:
                if monotonic() >= deadline:
                    raise TimeoutError(f"job {self._id} is still {job.state}")
                check = min(deadline, monotonic() + 1)  # a job may finish without an outcome
                while (left := check - monotonic()) > 0:
                    if any(outcome.key == job.id for outcome in outcomes.poll(left)):
                        break
        return job

    def _describe(self) -> _core.JobDescription:
        """A dead job of a topic that has been recreated has the ID of its dead letter."""
        self._is_stored()
        try:
            return self._outcomes.jobs.describe(self._stored_id or self._id)
        except ValueError as error:
            raise Error(str(error), "UNKNOWN_JOB") from None
        except Error as error:
            if error.reason != "UNKNOWN_JOB" or (dead := self._find_dead()) is None:
                raise
            return dead.job

    def _find_dead(self) -> _core.DeadJob | None:
        return self._outcomes.find_dead(self._stored_id or self._id)

    def _stored(self) -> Record:
        if self._record is None:
            if (pending := self._pending()) is not None:
                return pending
            job = self._describe()
            record = self._outcomes.record_at(job.partition, job.offset)
            if record is None or self._outcomes.jobs.id_at(record.partition, record.offset) != job.id:
                if (dead := self._find_dead()) is None:
                    raise self._deleted("record")
                record = dead.letter
            self._record = record
        return self._record

    def _outcome(self, job: _core.JobDescription) -> Record:
        topic = self._outcomes.find()
        if topic is None or (outcome := topic.latest(job.id)) is None:
            raise self._deleted("outcome")
        return outcome

    def _deleted(self, what: str) -> Error:
        return Error(f"the {what} of job {self._id} has been deleted", "UNKNOWN_JOB")


def stored_id_of(job: JobRef[Any]) -> str:
    """Returns the log's own ID of the job."""
    return job._stored_id or job._describe().id  # noqa: SLF001
