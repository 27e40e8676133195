"""Atomic writes."""

from __future__ import annotations

from datetime import datetime
from types import TracebackType
from typing import TYPE_CHECKING, Any, ParamSpec, Self

from eventlog import _core
from eventlog._arguments import Bytes, Headers, Value
from eventlog._core import Record
from eventlog._errors import Conflict, Error
from eventlog._job import TASK_HEADER, Job, is_tracked
from eventlog._job_ref import JobRef
from eventlog._outcomes import NO_RESULT
from eventlog._task import Task, TrackedTask
from eventlog._topic import Topic
from eventlog._tracked import TrackedJob
from eventlog._waiting import in_thread

if TYPE_CHECKING:
    from eventlog._log import Log

_P = ParamSpec("_P")


class Write:
    """An atomic write, collected in a `with` or `async with` block. After an exception in the block nothing is written.

    Leaving the block raises the same errors as `Topic.append`. If the outcome is unknown, a new consumer of the group
    starts at the correct record. A write is limited to 16 MiB. Outside the block, where nothing would be written, calls
    raise `RuntimeError`.
    """

    def __init__(self, log: Log) -> None:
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
        draft = _core.Draft(value, key, headers, timestamp, partition, expected_version)
        self._appends.append((self._own(topic), draft))
        return self

    def put(self, task: Task[_P, Any] | TrackedTask[_P, Any], /, *args: _P.args, **kwargs: _P.kwargs) -> Self:
        """Adds a job, as for `Task.put`. A duplicate of an unfinished unique job makes the write raise `Conflict`."""
        self._check_open()
        if isinstance(task, TrackedTask):
            job = task._to_job(args, kwargs)
            self._appends.append((self._own(job.topic), job))
            return self
        if not isinstance(task, Task):
            raise TypeError(f"put takes a task, as Queue.task returns it, not {type(task).__name__}")
        value, queue = task._encode(args, kwargs), task._queue
        return self.append(queue._topic, value, headers={TASK_HEADER: task._name}, timestamp=queue._due(task._when))

    def done(self, record: Record) -> Self:
        """Marks a job or record as done if this write succeeds. In a group, earlier records are then done too."""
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
        for job in self._jobs:
            job._held()  # raises unless this process holds it
            if is_tracked(job):
                appends.append(job._outcomes.append_for(job, NO_RESULT))
        # No variable refers to the holds, because an exception's traceback would then keep the jobs from being retried.
        offsets = _core.write(
            self._log._native, appends, self._expectations, self._records, [job._held() for job in self._jobs]
        )
        self._offsets = offsets[: len(self._appends)]
        for job in self._jobs:
            job._hold = None

    def _check_open(self) -> None:
        if not self._is_open:
            raise RuntimeError("a Write can only be used inside its block: with log.write() as write")

    def _own(self, topic: Topic) -> _core.Topic:
        if not isinstance(topic, Topic):
            raise TypeError(f"the topic must be a Topic, as log.topic(name) returns it, not {type(topic).__name__}")
        if topic._log is not self._log:
            raise Error(f"topic {topic.name} belongs to another log", "WRONG_LOG")
        return topic._native


def _to_draft(record: _core.Draft | TrackedJob, finishing: list[Job]) -> _core.Draft:
    draft = record.prepare(finishing) if isinstance(record, TrackedJob) else record
    if isinstance(draft, JobRef):
        raise Conflict(f"the unfinished job {draft.id} has the same unique string", "CONFLICT")
    return draft
