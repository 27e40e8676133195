"""Function calls as jobs: the task name is a header, and the arguments are JSON."""

import functools
from collections.abc import Awaitable, Callable, Mapping
from datetime import datetime
from typing import TYPE_CHECKING, Any, Literal, overload

from eventlog._base.arguments import Bytes, check_choice
from eventlog._base.public import public
from eventlog._base.time import Duration, to_delay, to_due_time
from eventlog._base.waiting import in_thread
from eventlog._jobs.call import Call
from eventlog._jobs.codec import encode_call
from eventlog._jobs.job import IMMEDIATE, TASK_HEADER
from eventlog._jobs.job_ref import JobRef
from eventlog._jobs.queue_state import QueueState
from eventlog._jobs.registry import Definition
from eventlog._jobs.tracked import TrackedJob

if TYPE_CHECKING:
    from collections.abc import Coroutine


@public
class Task[**P, R]:
    """A function that can be called directly, or queued for a worker. Returned by `Queue.task`."""

    def __init__(self, queue: QueueState, function: Callable[P, R], definition: Definition) -> None:
        assert definition.signature is not None
        functools.update_wrapper(self, function, updated=())
        self._queue = queue
        self._function = function
        self._definition = definition
        self._signature = definition.signature
        self._when: float | datetime = 0
        self._headers = definition.headers() | IMMEDIATE

    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> R:
        return self._function(*args, **kwargs)

    def put(self, /, *args: P.args, **kwargs: P.kwargs) -> int:
        """Stores the call as a job, and returns its offset. Raises `TypeError` if the arguments do not fit.

        Arguments can be JSON values, tuples, `UUID`, `datetime`, `date`, `timedelta`, `Decimal` and `bytes`. With an
        annotation, they can also be whatever an event can contain, such as a dataclass. Each arrives equal and with
        the same types, or `put` raises. This holds at any depth, and for dict keys.

        A `StrEnum` or an `IntEnum` needs its annotation. Convert an instance of any other subclass, such as a
        `defaultdict` or a named tuple. Only a subclass of `UUID`, such as asyncpg's, arrives as its base class. As in
        an event, a `datetime` in an annotated value keeps its UTC offset, but not its zone. Results follow the return
        annotation, except that an equal value of the base class stands in for a subclass.
        """
        value, queue = self._encode(args, kwargs), self._queue
        return queue.topic.append(value, headers=self._headers, timestamp=queue.due(self._when))

    def send(self, /, *args: P.args, **kwargs: P.kwargs) -> Awaitable[int]:
        """`put` for asyncio. It starts immediately and returns a future, so it needs no `create_task`."""
        value, queue = self._encode(args, kwargs), self._queue
        return queue.topic.send(value, headers=self._headers, timestamp=queue.due(self._when))

    def after(self, delay: Duration | datetime) -> Task[P, R]:
        """Returns a copy of the task whose `put` delays the job: `remind.after(timedelta(days=1)).put("ann")`."""
        delayed: Task[P, R] = object.__new__(Task)
        delayed.__dict__.update(self.__dict__)
        when = to_due_time(delay) if isinstance(delay, datetime) else to_delay(delay)
        delayed.__dict__.update(_when=when, _headers=self._definition.headers() | ({} if when else IMMEDIATE))
        return delayed

    @overload
    def options[T](
        self: Task[P, Coroutine[Any, Any, T]],
        *,
        at: datetime | None = None,
        delay: Duration | None = None,
        unique: str | None = None,
        unique_until: Literal["end", "start"] | None = None,
        headers: Mapping[str, Bytes] | None = None,
    ) -> TrackedTask[P, T]: ...
    @overload
    def options(
        self,
        *,
        at: datetime | None = None,
        delay: Duration | None = None,
        unique: str | None = None,
        unique_until: Literal["end", "start"] | None = None,
        headers: Mapping[str, Bytes] | None = None,
    ) -> TrackedTask[P, R]: ...
    def options(
        self,
        *,
        at: datetime | None = None,
        delay: Duration | None = None,
        unique: str | None = None,
        unique_until: Literal["end", "start"] | None = None,
        headers: Mapping[str, Bytes] | None = None,
    ) -> TrackedTask[P, Any]:
        """Returns a variant of the task whose `put` returns a `JobRef`, and whose jobs store their results.

        at, delay: when the job becomes due. unique: jobs of this task with the same string run one at a time and in
        order, across processes. While one waits to start or to be retried, `put` returns it instead of storing another.
        unique_until: with "end", so does a running one; with "start", one that is scheduled for a later time does not.
        headers: for `Job.headers`, such as a request's ID.

        By default, a running unique job may have read old data, so `put` stores one more, which starts after it. A
        redrive does not check for duplicates. The first use of `unique` enables the key index of the queue's topic. A
        topic with several partitions must have been created with `key_index=True`.

        The write that marks the job as done stores its result in the topic `<group>.job-outcomes`. If the result has an
        unsupported type or exceeds 1 MiB, the job is still done: the worker logs an error, and `result` raises
        `NoResult`.
        """
        if at is not None and delay is not None:
            raise ValueError("at cannot be combined with delay")
        if unique is not None and not isinstance(unique, str):
            raise TypeError(f"unique must be a str, not {type(unique).__name__}")
        check_choice(unique_until, "unique_until", "end", "start", None)
        when = to_due_time(at) if at is not None else self._when if delay is None else to_delay(delay)
        own = None if headers is None else _check_headers(headers)
        return TrackedTask(
            lambda args, kwargs: Call(
                self._queue, self._definition, self._encode(args, kwargs), when, True, unique, unique_until, own
            )
        )

    def _to_call(self, args: tuple[object, ...], kwargs: Mapping[str, object]) -> Call:
        return Call(self._queue, self._definition, self._encode(args, kwargs), self._when)

    def _encode(self, args: tuple[object, ...], kwargs: Mapping[str, object]) -> str:
        try:
            self._signature.check(args, kwargs)
            return encode_call(args, kwargs, self._signature)
        except TypeError as error:
            raise TypeError(f"the task {self._definition.name} cannot be stored: {error}") from error.__cause__


@public
class TrackedTask[**P, R]:
    """A task with options, returned by `Task.options`."""

    def __init__(self, to_call: Callable[[tuple[object, ...], Mapping[str, object]], Call]) -> None:
        self._to_call = to_call

    def put(self, /, *args: P.args, **kwargs: P.kwargs) -> JobRef[R]:
        """Stores the call as a job, as `Task.put` does, and returns a reference to it."""
        return TrackedJob(self._to_call(args, kwargs)).put()

    def send(self, /, *args: P.args, **kwargs: P.kwargs) -> Awaitable[JobRef[R]]:
        """`put` for asyncio. Jobs that are sent concurrently are stored in no fixed order."""
        import asyncio

        return asyncio.get_running_loop().create_task(in_thread(TrackedJob(self._to_call(args, kwargs)).put))


def _check_headers(headers: Mapping[str, Bytes]) -> dict[str, Bytes]:
    if not isinstance(headers, Mapping):
        raise TypeError(f"headers must be a mapping, not {type(headers).__name__}")
    for name in headers:
        if name == TASK_HEADER or str(name).startswith("__"):
            raise ValueError(f"the header {name!r} is reserved")
    return dict(headers)


def call_of(
    task: Task[..., Any] | TrackedTask[..., Any], args: tuple[object, ...], kwargs: Mapping[str, object]
) -> Call:
    """Raises `TypeError` if the arguments do not fit."""
    if not isinstance(task, Task | TrackedTask):
        raise TypeError(f"put takes a task, as Queue.task returns it, not {type(task).__name__}")
    return task._to_call(args, kwargs)  # noqa: SLF001
