"""Function calls as jobs: the task name is a header, and the arguments are JSON."""

from __future__ import annotations

import functools
import json
from collections.abc import Awaitable, Callable, Mapping
from typing import TYPE_CHECKING, Generic, ParamSpec, TypeVar

from eventlog._errors import Reject
from eventlog._job import TASK_HEADER, Job
from eventlog._time import Duration, to_seconds

if TYPE_CHECKING:
    from eventlog._queue import Queue

_P = ParamSpec("_P")
_R = TypeVar("_R")


class Task(Generic[_P, _R]):
    """A function that can be called directly, or queued for a worker. Returned by `Queue.task`."""

    def __init__(self, queue: Queue, function: Callable[_P, _R], name: str, delay: float = 0) -> None:
        import inspect  # slow to import, and only tasks need it

        functools.update_wrapper(self, function, updated=())
        self._queue = queue
        self._function = function
        self._name = name
        self._delay = delay
        self._signature = inspect.signature(function)

    def __call__(self, *args: _P.args, **kwargs: _P.kwargs) -> _R:
        return self._function(*args, **kwargs)

    def put(self, *args: _P.args, **kwargs: _P.kwargs) -> int:
        """Stores the call as a job. Raises `TypeError` if the arguments do not fit the function or JSON.

        The worker receives the JSON-decoded arguments: a tuple becomes a list, and dict keys become `str`.
        """
        return self._queue.put(self._encode(args, kwargs), headers={TASK_HEADER: self._name}, delay=self._delay)

    def send(self, *args: _P.args, **kwargs: _P.kwargs) -> Awaitable[int]:
        """`put` for asyncio."""
        return self._queue.send(self._encode(args, kwargs), headers={TASK_HEADER: self._name}, delay=self._delay)

    def after(self, delay: Duration) -> Task[_P, _R]:
        """Returns a copy of the task whose `put` delays the job: `remind.after(timedelta(days=1)).put("ann")`."""
        return Task(self._queue, self._function, self._name, to_seconds(delay, "delay"))

    def _encode(self, args: tuple[object, ...], kwargs: Mapping[str, object]) -> str:
        try:
            self._signature.bind(*args, **kwargs)
            return json.dumps([args, kwargs])
        except TypeError as error:
            raise TypeError(f"the task {self._name} cannot be stored: {error}") from None


def call_task(functions: Mapping[str, Callable[..., object]], job: Job) -> object:
    name = job.headers.get(TASK_HEADER)
    if name is None:
        raise Reject("the job is not a task call: pass a function to Queue.run to process it")
    function = functions.get(name.decode(errors="replace"))
    if function is None:
        raise LookupError(f"this process has no task {name.decode(errors='replace')!r}")
    try:
        args, kwargs = json.loads(job.value)
    except (ValueError, TypeError) as error:
        raise Reject(f"cannot decode the task arguments: {error}") from None
    return function(*args, **kwargs)
