"""Atomic writes."""

from datetime import datetime
from types import TracebackType
from typing import Any, Self

from eventlog import _core
from eventlog._base.arguments import Bytes, Headers, Value
from eventlog._base.errors import Conflict, Error
from eventlog._base.public import public
from eventlog._base.tracing import traced
from eventlog._base.waiting import in_thread
from eventlog._core import Record
from eventlog._jobs.job import Job, claim_of, is_tracked
from eventlog._jobs.job_ref import JobRef
from eventlog._jobs.outcomes import NO_RESULT
from eventlog._jobs.task import Task, TrackedTask, call_of
from eventlog._jobs.tracked import TrackedJob
from eventlog._topics.log_state import LogState
from eventlog._topics.topic import Topic, log_of, native_of


@public
class Write:
    """An atomic write, collected in a `with` or `async with` block. After an exception in the block nothing is written.

    Leaving the block raises the same errors as `Topic.append`. If the outcome is unknown, a new consumer of the group
    starts at the correct record. A write is limited to 16 MiB. Outside the block, where nothing would be written, calls
    raise `RuntimeError`.
    """

    def __init__(self, log: LogState) -> None:
        self._log = log
        self._appends: list[tuple[_core.Topic, _core.Draft | TrackedJob]] = []
        self._expectations: list[_core.Expectation] = []
        self._records: list[Record] = []
        self._jobs: list[Job] = []
        self._offsets: list[int] | None = None
        self._has_begun = False
        self._is_open = False

    def append(
        self,
        topic: Topic,
        value: Value,
        *,
        key: Bytes | None = None,
        headers: Headers | None = None,
        timestamp: datetime | None = None,
        partition: int | None = None,
        expected_version: int | None = None,
    ) -> Self:
        """Adds a record, as for `Topic.append`."""
        self._check_open()
        draft = _core.Draft(value, key, traced(headers), timestamp, partition, expected_version)
        self._appends.append((self._own(topic), draft))
        return self

    def put[**P](self, task: Task[P, Any] | TrackedTask[P, Any], /, *args: P.args, **kwargs: P.kwargs) -> Self:
        """Adds a job, as for `Task.put`. A unique job that another one covers makes the write raise `Conflict`.

        There is no conflict if the same write finishes that other job.
        """
        self._check_open()
        call = call_of(task, args, kwargs)
        if not call.is_tracked:
            return self.append(
                call.queue.topic, call.value, headers=call.headers(), timestamp=call.queue.due(call.when)
            )
        self._appends.append((self._own(call.queue.topic), TrackedJob(call)))
        return self

    def done(self, record: Record) -> Self:
        """Marks a job or record as done if this write succeeds. In a group, earlier records are then done too.

        A task can pass `current_job()`, except in a child process. The job's result is then None.
        """
        self._check_open()
        if isinstance(record, Job):
            self._jobs.append(record)
        elif isinstance(record, Record):
            if _core.is_committed(record):
                raise Error("the record was already committed, by its consumer loop or by another write", "NOT_HELD")
            self._records.append(record)
        else:
            raise TypeError(f"done takes a Record or a Job, not {type(record).__name__}")
        return self

    def expect(self, topic: Topic, key: Bytes, version: int) -> Self:
        """Makes the write raise `Conflict` and store nothing unless the key has this version. For keys only read."""
        self._check_open()
        self._expectations.append(_core.Expectation(self._own(topic), key, version))
        return self

    @property
    def offsets(self) -> list[int]:
        """The offsets of the appended records. Available after the `with` block."""
        if self._offsets is None:
            raise RuntimeError("nothing is written yet: that happens at the end of the with block")
        return self._offsets

    @property
    def jobs(self) -> list[JobRef[Any]]:
        """The jobs that were put with `Task.options`, in order. Available after the `with` block."""
        stored = zip(self._appends, self.offsets, strict=True)
        return [job.ref_at(offset) for (_, job), offset in stored if isinstance(job, TrackedJob)]

    def __enter__(self) -> Self:
        if self._has_begun:
            raise RuntimeError("a Write cannot be reused: call log.write() again")
        self._has_begun = self._is_open = True
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, tb: TracebackType | None) -> None:
        self._is_open = False
        if kind is None:
            self._write()

    async def __aenter__(self) -> Self:
        return self.__enter__()

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, tb: TracebackType | None
    ) -> None:
        self._is_open = False
        if kind is None:
            await in_thread(self._write)

    def _write(self) -> None:
        appends = [(topic, _to_draft(record, self._jobs)) for topic, record in self._appends]
        claims = [claim_of(job) for job in self._jobs]
        for job, claim in zip(self._jobs, claims, strict=True):
            claim.held()  # raises unless this process holds it
            if is_tracked(job):
                appends.append(claim.outcomes.append_for(claim.stored_id(job), job.tries, NO_RESULT))
        # No variable refers to the holds, because an exception's traceback would then keep the jobs from being retried.
        offsets = _core.write(
            self._log.native, appends, self._expectations, self._records, [claim.held() for claim in claims]
        )
        self._offsets = offsets[: len(self._appends)]
        for claim in claims:
            claim.drop()

    def _check_open(self) -> None:
        if not self._is_open:
            raise RuntimeError("a Write can only be used inside its block: with log.write() as write")

    def _own(self, topic: Topic) -> _core.Topic:
        if not isinstance(topic, Topic):
            raise TypeError(f"the topic must be a Topic, as log.topic(name) returns it, not {type(topic).__name__}")
        if log_of(topic) is not self._log:
            raise Error(f"topic {topic.name} belongs to another log", "WRONG_LOG")
        return native_of(topic)


def take_contents(write: Write) -> tuple[list[tuple[_core.Topic, _core.Draft]], list[_core.Expectation]]:
    """Ends an open write, and returns its records and conditions for the commit of an event store."""
    write._is_open = False  # noqa: SLF001
    if write._records or write._jobs:  # noqa: SLF001
        raise ValueError("a command cannot mark a record or a job as done: derive its command_id from that instead")
    return [(topic, _to_draft(record, [])) for topic, record in write._appends], write._expectations  # noqa: SLF001


def _to_draft(record: _core.Draft | TrackedJob, finishing: list[Job]) -> _core.Draft:
    draft = record.prepare(finishing) if isinstance(record, TrackedJob) else record
    if isinstance(draft, JobRef):
        raise Conflict(f"the unfinished job {draft.id} has the same unique string", "CONFLICT")
    return draft
