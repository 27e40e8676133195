"""Job queues: each job is delivered to one worker."""

from __future__ import annotations

import functools
import threading
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from datetime import datetime
from time import monotonic
from typing import ParamSpec, TypeVar, overload

from eventlog import _core
from eventlog._arguments import Bytes, Headers, check_name, check_number
from eventlog._errors import Closed, closed
from eventlog._job import Job, acknowledge
from eventlog._reader import Reader
from eventlog._task import Task, call_task
from eventlog._time import Duration, from_millis, to_seconds
from eventlog._topic import Topic
from eventlog._waiting import in_thread, wait, wait_async
from eventlog._workers import run_workers

_P = ParamSpec("_P")
_R = TypeVar("_R")


class Queue(Reader):
    """A job queue, returned by `Log.queue`. Each job goes to one worker. Any number of threads may iterate over it.

    A job is done when the loop requests the next one, unless `retry` or `reject` was called. After an exception or a
    `break`, the job is retried once the application drops it. A job that was being delivered during a Ctrl-C or a
    cancellation is also retried, and that delivery counts as a try.
    """

    def __init__(self, topic: Topic, group: str, tries: int, backoff: float, timeout: float) -> None:
        self._topic = topic
        self._session = topic._log._session
        self._group = group
        self._tries = tries
        self._backoff = backoff
        self._runs: set[Queue] = set()
        self._timeout = timeout
        self._functions: dict[str, Callable[..., object]] = {}
        self._functions_lock = threading.Lock()
        self._native: _core.Queue | None = _core.Queue(self._session.log, topic.name, group, tries, backoff)
        self._session.add_reader(self)

    def put(
        self, value: Bytes, *, key: Bytes | None = None, headers: Headers | None = None, delay: Duration = 0
    ) -> int:
        """Stores a job, and returns its offset once it is durable. It is not delivered before `delay` has passed."""
        return self._topic.append(value, key=key, headers=headers, timestamp=self._due(delay))

    def send(
        self, value: Bytes, *, key: Bytes | None = None, headers: Headers | None = None, delay: Duration = 0
    ) -> Awaitable[int]:
        """`put` for asyncio."""
        return self._topic.send(value, key=key, headers=headers, timestamp=self._due(delay))

    @overload
    def task(self, function: Callable[_P, _R], /) -> Task[_P, _R]: ...
    @overload
    def task(self, /, *, name: str) -> Callable[[Callable[_P, _R]], Task[_P, _R]]: ...
    def task(
        self, function: Callable[_P, _R] | None = None, /, *, name: str | None = None
    ) -> Task[_P, _R] | Callable[[Callable[_P, _R]], Task[_P, _R]]:
        """Registers a function as a task of this queue: `@mails.task`. Its arguments must be JSON-serializable.

        A stored job refers to its function by `name`, which defaults to the function's name: pass the old name after
        renaming it. A duplicate name raises `ValueError`.
        """

        def add(function: Callable[_P, _R]) -> Task[_P, _R]:
            if not callable(function):
                raise TypeError(f"a task must be a function, not {type(function).__name__}; to set its name, use name=")
            its_name = check_name(function.__name__ if name is None else name, "task")
            task = Task(self, function, its_name)
            self._session.check_not_forked()
            with self._functions_lock:
                if its_name in self._functions:
                    raise ValueError(f"the queue already has a task named {its_name!r}")
                self._functions[its_name] = function
            return task

        return add if function is None else add(function)

    def run(self, function: Callable[[Job], object] | None = None, *, threads: int = 1) -> None:
        """Processes jobs with `function`, or with the registered tasks, until `close`, Ctrl-C or SIGTERM.

        Each worker then finishes its current job. A job is done when the function returns; an `async def` runs in its
        worker's event loop. After an exception the job is retried, except after `Reject`. A job whose task is not
        registered in this process is also retried, because during a deployment another process may have it. If the log
        fails, this raises its `Error`. Signals are handled only on the main thread. The queue's `timeout` ends it as it
        ends a loop.
        """
        check_number(threads, "threads", 1, 10_000)
        self._session.check_not_forked()
        if function is None:
            if not self._functions:
                raise ValueError("the queue has no task yet, so run needs a function")
            function = functools.partial(call_task, self._functions)
        elif not callable(function):
            raise TypeError(f"run takes a function, not {type(function).__name__}; for a thread count, use threads=")
        try:
            own = Queue(self._topic, self._group, self._tries, self._backoff, self._timeout)  # closed by signals
        except Closed:
            return
        with own:
            self._runs.add(own)
            try:
                if self._native is not None:
                    run_workers(own, function, threads)
            finally:
                self._runs.remove(own)

    def __iter__(self) -> Iterator[Job]:
        try:
            while True:
                deadline = monotonic() + self._timeout
                while isinstance(found := self._take(deadline), tuple):
                    wait(found[1], deadline)
                if found is None:
                    return
                yield found
                acknowledge(found, found.done)
        except Closed:
            return

    def __aiter__(self) -> AsyncIterator[Job]:
        return _AsyncLoop(self)

    def fileno(self) -> int:
        """Returns a descriptor for `select` and event loops, which is readable while a job is available."""
        return self._open().fileno()

    def close(self) -> None:
        """Ends `run` and all loops over the queue. Workers can finish their current jobs, and `put` keeps working."""
        native, self._native = self._native, None
        if native is not None:
            native.close()
        for run in self._runs.copy():
            run.close()

    def _open(self) -> _core.Queue:
        if (native := self._native) is None:
            raise closed("queue")
        return native

    def _take(self, deadline: float) -> Job | tuple[_core.Queue, int] | None:
        """Returns the next job. If it must wait, returns the native queue and the descriptor that it owns."""
        native = self._open()
        if hold := native.take():
            return Job(hold, self._topic._log)
        return None if monotonic() >= deadline else (native, native.fileno())

    def _due(self, delay: Duration) -> datetime | None:
        seconds = to_seconds(delay, "delay")
        if seconds > 1000 * 365 * 86400:
            raise ValueError(f"delay must be at most 1,000 years, not {delay!r}")
        return from_millis(self._session.log.now_millis() + round(seconds * 1000)) if seconds else None


class _AsyncLoop(AsyncIterator[Job]):
    """Not a generator, because a generator left by `break` would hold its job until the event loop collects it."""

    def __init__(self, queue: Queue) -> None:
        self._queue = queue
        self._job: Job | None = None

    async def __anext__(self) -> Job:
        job, self._job = self._job, None
        if job is not None:
            await in_thread(acknowledge, job, job.done)
        deadline = monotonic() + self._queue._timeout
        try:
            while isinstance(found := await in_thread(self._queue._take, deadline), tuple):
                await wait_async(found[1], deadline)
        except Closed:
            raise StopAsyncIteration from None
        if found is None:
            raise StopAsyncIteration
        self._job = found
        return found
