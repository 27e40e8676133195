"""Function calls as jobs: the task name is a header, and the arguments are JSON."""

from __future__ import annotations

import functools
from collections.abc import Awaitable, Callable, Mapping
from datetime import datetime
from typing import TYPE_CHECKING, Any, Generic, ParamSpec, TypeVar, overload

from eventlog._codec import encode_call
from eventlog._job import TASK_HEADER
from eventlog._job_ref import JobRef
from eventlog._time import Duration, to_delay, to_due_time
from eventlog._tracked import TrackedJob
from eventlog._waiting import in_thread

if TYPE_CHECKING:
    from collections.abc import Coroutine

    from eventlog._queue import Queue

_P = ParamSpec("_P")
_R = TypeVar("_R")
_T = TypeVar("_T")


class Task(Generic[_P, _R]):
    """A function that can be called directly, or queued for a worker. Returned by `Queue.task`."""

    def __init__(self, queue: Queue, function: Callable[_P, _R], name: str) -> None:
        import inspect  # slow to import, and only tasks need it

        functools.update_wrapper(self, function, updated=())
        self._queue = queue
        self._function = function
        self._name = name
        self._when: float | datetime = 0
        self._signature = inspect.signature(function)
        self._valid_shape: tuple[object, ...] | None = None  # of the last call that fitted the signature

    def __call__(self, *args: _P.args, **kwargs: _P.kwargs) -> _R:
        return self._function(*args, **kwargs)

    def put(self, /, *args: _P.args, **kwargs: _P.kwargs) -> int:
        """Stores the call as a job, and returns its offset. Raises `TypeError` if the arguments do not fit.

        Arguments can be JSON values, `UUID`, `datetime`, `date`, `timedelta`, `Decimal` and `bytes`. As in JSON, a
        tuple becomes a list, and dict keys become `str`.
        """
        value, queue = self._encode(args, kwargs), self._queue
        return queue._topic.append(value, headers={TASK_HEADER: self._name}, timestamp=queue._due(self._when))

    def send(self, /, *args: _P.args, **kwargs: _P.kwargs) -> Awaitable[int]:
        """`put` for asyncio."""
        value, queue = self._encode(args, kwargs), self._queue
        return queue._topic.send(value, headers={TASK_HEADER: self._name}, timestamp=queue._due(self._when))

    def after(self, delay: Duration | datetime) -> Task[_P, _R]:
        """Returns a copy of the task whose `put` delays the job: `remind.after(timedelta(days=1)).put("ann")`."""
        delayed: Task[_P, _R] = object.__new__(Task)
        delayed.__dict__.update(self.__dict__)
        delayed._when = to_due_time(delay) if isinstance(delay, datetime) else to_delay(delay)
        return delayed

    @overload
    def options(
        self: Task[_P, Coroutine[Any, Any, _T]],
        *,
        at: datetime | None = None,
        delay: Duration | None = None,
        unique: str | None = None,
    ) -> TrackedTask[_P, _T]: ...
    @overload
    def options(
        self, *, at: datetime | None = None, delay: Duration | None = None, unique: str | None = None
    ) -> TrackedTask[_P, _R]: ...
    def options(
        self, *, at: datetime | None = None, delay: Duration | None = None, unique: str | None = None
    ) -> TrackedTask[_P, Any]:
        """Returns a variant of the task whose `put` returns a `JobRef`, and whose jobs store their results.

        at, delay: when the job becomes due. unique: while a job of this task with the same string is unfinished, `put`
        returns that job instead of storing another one.
        """
        if at is not None and delay is not None:
            raise ValueError("at cannot be combined with delay")
        if unique is not None and not isinstance(unique, str):
            raise TypeError(f"unique must be a str, not {type(unique).__name__}")
        when = to_due_time(at) if at is not None else self._when if delay is None else to_delay(delay)
        return TrackedTask(self, when, unique)

    def _encode(self, args: tuple[object, ...], kwargs: Mapping[str, object]) -> str:
        try:
            if (shape := (len(args), *kwargs)) != self._valid_shape:
                self._signature.bind(*args, **kwargs)
                self._valid_shape = shape
            return encode_call(args, kwargs)
        except TypeError as error:
            raise TypeError(f"the task {self._name} cannot be stored: {error}") from None


class TrackedTask(Generic[_P, _R]):
    """A task with options, returned by `Task.options`."""

    def __init__(self, task: Task[_P, Any], when: float | datetime, unique: str | None) -> None:
        self._task = task
        self._when = when
        self._unique = unique

    def put(self, /, *args: _P.args, **kwargs: _P.kwargs) -> JobRef[_R]:
        """Stores the call as a job, as `Task.put` does, and returns a reference to it."""
        return self._to_job(args, kwargs).put()

    def send(self, /, *args: _P.args, **kwargs: _P.kwargs) -> Awaitable[JobRef[_R]]:
        """`put` for asyncio. Jobs that are sent concurrently are stored in no fixed order."""
        import asyncio

        return asyncio.get_running_loop().create_task(in_thread(self._to_job(args, kwargs).put))

    def _to_job(self, args: tuple[object, ...], kwargs: Mapping[str, object]) -> TrackedJob:
        task = self._task
        return TrackedJob(task._queue, task._name, task._encode(args, kwargs), self._when, self._unique)
