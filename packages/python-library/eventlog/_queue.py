"""Jobs that go to one worker each."""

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
from eventlog._job import Job, answer
from eventlog._reader import Reader
from eventlog._task import Task, call_task
from eventlog._time import Duration, from_millis, to_seconds
from eventlog._topic import Topic
from eventlog._waiting import in_thread, wait, wait_async
from eventlog._workers import run_workers

_P = ParamSpec("_P")
_R = TypeVar("_R")


class Queue(Reader):
    """Jobs that go to one worker each, from `Log.queue`. Any number of threads may iterate over the same queue.

    A job is done when the loop asks for the next one, unless `retry` or `reject` said otherwise. After an exception or
    a `break` it is tried again when the program drops it. So is a job that was on its way to a loop at a Ctrl-C or a
    cancellation, which counts among its tries.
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
        """Stores a job, and returns its offset when it is safe. No worker gets it before `delay` has passed."""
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
        """Makes a function of this queue: `@mails.task`. Its arguments have to fit into JSON.

        A stored job knows its function by `name`, by default the name of the function: give the old one after a
        renaming. Two of the same name are a `ValueError`.
        """

        def add(function: Callable[_P, _R]) -> Task[_P, _R]:
            if not callable(function):
                raise TypeError(f"a task must be a function, not {type(function).__name__}; for a name say name=")
            its_name = check_name(function.__name__ if name is None else name, "task")
            task = Task(self, function, its_name)
            self._session.check_not_forked()
            with self._functions_lock:
                if its_name in self._functions:
                    raise ValueError(f"the queue has a task {its_name!r} already")
                self._functions[its_name] = function
            return task

        return add if function is None else add(function)

    def run(self, function: Callable[[Job], object] | None = None, *, threads: int = 1) -> None:
        """Works on the jobs with `function`, or with the functions of `task`, until `close`, Ctrl-C or SIGTERM.

        Each worker finishes its job then. A job is done when the function returns; an `async def` runs in a loop of
        its worker. After an exception the job is tried again, after `Reject` never. A job whose task this process does
        not have is tried again, too: during a deployment another process may have it. If the log fails, this raises
        its `Error`. Signals reach it on the main thread only. The `timeout` of the queue ends it like a loop.
        """
        check_number(threads, "threads", 1, 10_000)
        self._session.check_not_forked()
        if function is None:
            if not self._functions:
                raise ValueError("the queue has no task yet, so run needs a function")
            function = functools.partial(call_task, self._functions)
        elif not callable(function):
            raise TypeError(f"run takes a function, not {type(function).__name__}; for a number say threads=")
        try:
            own = Queue(self._topic, self._group, self._tries, self._backoff, self._timeout)  # for a signal to close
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
                answer(found, found.done)
        except Closed:
            return

    def __aiter__(self) -> AsyncIterator[Job]:
        return _AsyncLoop(self)

    def fileno(self) -> int:
        """Readable while there is a job: for `select` and event loops."""
        return self._open().fileno()

    def close(self) -> None:
        """Ends all loops over it, and `run`. Workers can finish the jobs that they have, and `put` goes on working."""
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
        """The next job. If it has to be waited for, the descriptor, and what keeps that open."""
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
    """No generator, because one that is left by `break` would keep its job until the event loop collects it."""

    def __init__(self, queue: Queue) -> None:
        self._queue = queue
        self._job: Job | None = None

    async def __anext__(self) -> Job:
        job, self._job = self._job, None
        if job is not None:
            await in_thread(answer, job, job.done)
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
