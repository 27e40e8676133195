"""Job queues: each job is delivered to one worker."""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from datetime import datetime
from functools import partial
from typing import Any, Literal, ParamSpec, TypeVar, overload

from eventlog import _core
from eventlog._arguments import Bytes, Headers, check_choice, check_name, check_number
from eventlog._attempt import Handling, Hook
from eventlog._errors import Closed
from eventlog._event_loop import shared_loop
from eventlog._job import Job, acknowledge
from eventlog._job_ref import UNFINISHED, JobCounts, JobRef
from eventlog._membership import Membership
from eventlog._outcomes import Outcomes
from eventlog._per_process import PerProcess
from eventlog._reader import Reader
from eventlog._registry import Definition, Registry, Retries
from eventlog._schedule import parse_schedule
from eventlog._task import Task
from eventlog._time import Duration, from_millis, to_backoff, to_delay, to_seconds, to_timeout
from eventlog._topic import Topic
from eventlog._waiting import in_thread, monotonic, wait, wait_async
from eventlog._workers import Capacity, Run

_P = ParamSpec("_P")
_R = TypeVar("_R")


class Queue(Reader):
    """A job queue, returned by `Log.queue`. Each job goes to one worker. Any number of threads may iterate over it.

    A job is done when the loop requests the next one, unless `retry` or `reject` was called. After an exception or a
    `break`, the job is retried once the application drops it. A job that was being delivered during a Ctrl-C is also
    retried, and that delivery counts as a try. The queue joins its group when it first requests a job.
    """

    def __init__(
        self, topic: Topic, group: str, registry: Registry, *, tries: int | None, backoff: float | None, timeout: float
    ) -> None:
        self._topic = topic
        self._group = group
        self._retries = retries = Retries(registry, tries, backoff)
        self._timeout = timeout
        self._registry = registry
        self._own_tasks: dict[str, Definition] = {}
        self._outcomes = Outcomes(topic, group)
        self._new_membership = partial(Membership, topic, group, retries)
        self._membership = PerProcess(self._new_membership)  # for loops and `take`
        self._runs: set[Membership] = set()
        self._is_closed = False

    def __repr__(self) -> str:
        return f"<Queue {self.name}>"

    @property
    def name(self) -> str:
        """The name of the queue's topic."""
        return self._topic.name

    def put(
        self, value: Bytes, *, key: Bytes | None = None, headers: Headers | None = None, delay: Duration = 0
    ) -> int:
        """Stores a job, and returns its offset once it is durable. It is not delivered before `delay` has passed."""
        return self._topic.append(value, key=key, headers=headers, timestamp=self._due(to_delay(delay)))

    def send(
        self, value: Bytes, *, key: Bytes | None = None, headers: Headers | None = None, delay: Duration = 0
    ) -> Awaitable[int]:
        """`put` for asyncio."""
        return self._topic.send(value, key=key, headers=headers, timestamp=self._due(to_delay(delay)))

    @overload
    def task(self, function: Callable[_P, _R], /) -> Task[_P, _R]: ...
    @overload
    def task(
        self,
        /,
        *,
        name: str | None = None,
        tries: int | None = None,
        backoff: Duration | None = None,
        time_limit: Duration | None = None,
        cron: str | None = None,
        every: Duration | None = None,
        zone: str | None = None,
        missed: str | None = None,
    ) -> Callable[[Callable[_P, _R]], Task[_P, _R]]: ...
    def task(
        self,
        function: Callable[_P, _R] | None = None,
        /,
        *,
        name: str | None = None,
        tries: int | None = None,
        backoff: Duration | None = None,
        time_limit: Duration | None = None,
        cron: str | None = None,
        every: Duration | None = None,
        zone: str | None = None,
        missed: str | None = None,
    ) -> Task[_P, _R] | Callable[[Callable[_P, _R]], Task[_P, _R]]:
        """Registers a function as a task of this queue: `@mails.task` or `@mails.task(tries=5)`.

        name: how a stored job refers to the function; its own name by default. Pass the old name after renaming it. A
        name that another function has in this queue raises `ValueError`. tries: at most the queue's. backoff: at least
        the queue's. time_limit: a try that takes longer fails with `TimeLimitExceeded`. cron or every: the workers
        enqueue the task on this schedule, in the time zone `zone`; `missed` selects what happens after downtime.
        """
        if tries is not None:
            check_number(tries, "tries", 1, 1_000_000)
        pause = None if backoff is None else to_backoff(backoff)
        limit = None if time_limit is None else to_seconds(time_limit, "time_limit")
        if limit == 0:
            raise ValueError("time_limit must be more than 0")
        schedule = parse_schedule(cron=cron, every=every, zone=zone, missed=missed)

        def add(function: Callable[_P, _R]) -> Task[_P, _R]:
            if not callable(function):
                raise TypeError(f"a task must be a function, not {type(function).__name__}; to set its name, use name=")
            its_name = check_name(function.__name__ if name is None else name, "task")
            task = Task(self, function, its_name)
            if schedule is not None:
                task._encode((), {})  # a tick passes no arguments
            definition = Definition(its_name, function, _is_async(function), tries, pause, limit, schedule)
            self._check_settings(definition)
            self._registry.add(definition, self._topic._log._sessions, self._own_tasks)
            return task

        return add if function is None else add(function)

    def run(
        self,
        function: Callable[[Job], object] | None = None,
        *,
        threads: int = 1,
        processes: int | None = None,
        concurrency: int | None = None,
        max_jobs: int | None = None,
        around: Hook | None = None,
    ) -> None:
        """`Log.run` for this queue. With `function`, calls it with each job instead of running tasks.

        If tasks were declared on this object, it runs only those, and not the tasks of other objects of the queue.
        """
        if function is not None and not callable(function):
            raise TypeError(f"run takes a function, not {type(function).__name__}; for a thread count, use threads=")
        handler = None if function is None else Definition("", function, _is_async(function))
        capacity = Capacity(threads, processes, concurrency, max_jobs)
        handling = Handling(handler, around, shared_loop, only_own_tasks=bool(self._own_tasks))
        Run([self], handling, capacity, self._timeout).run()

    def take(self, timeout: Duration | None = 0) -> Job | None:
        """Returns the next job, or None after `timeout`. With None it waits indefinitely. Raises `Closed`.

        The caller acknowledges the job with `done`, `retry` or `reject`, and may hold several jobs at a time.
        """
        deadline = monotonic() + to_timeout(timeout)
        while isinstance(found := self._take(deadline), tuple):
            wait([found[1]], deadline)
        return found

    def job(self, id: str) -> JobRef[Any]:
        """Returns the job with this ID. Raises `Error` ("UNKNOWN_JOB") if the queue has no such job any more."""
        if not isinstance(id, str):
            raise TypeError(f"a job ID must be a str, not {type(id).__name__}")
        ref: JobRef[Any] = JobRef(self._outcomes, id.encode(errors="backslashreplace").decode())
        ref._describe()
        return ref

    def jobs(
        self,
        state: Literal["delayed", "waiting", "running"] | None = None,
        *,
        limit: int = 100,
        after: JobRef[Any] | str | None = None,
    ) -> list[JobRef[Any]]:
        """Returns unfinished jobs, oldest first. For the next page, pass the last job or its ID as `after`."""
        check_choice(state, "state", *UNFINISHED, None)
        check_number(limit, "limit", 1)
        last = after if after is None or isinstance(after, JobRef) else self.job(after)
        found = self._outcomes.jobs.list(state, limit, "" if last is None else last.id)
        records = (next(self._topic._read(job.partition, job.offset, 1), None) for job in found)
        return [
            JobRef(self._outcomes, job.id, record)
            for job, record in zip(found, records, strict=True)
            if record is not None and record.offset == job.offset  # unless retention has just deleted it
        ]

    def counts(self) -> JobCounts:
        """Counts the unfinished jobs. The cost grows with their number."""
        return JobCounts(*self._outcomes.jobs.count())

    def purge(self) -> int:
        """Cancels all delayed and waiting jobs, and returns their number. Workers may be running."""
        return self._outcomes.jobs.purge()

    def redrive(self) -> int:
        """Moves the current dead letters back to the queue, and returns their number. Each keeps its ID.

        Their tries start again. A job that fails again during the call stays a dead letter. Raises `Error`
        ("GROUP_ACTIVE") while another redrive is running.
        """
        outcomes = self._outcomes
        if f"{outcomes.group}.dead-letters" in outcomes.log.topics():
            outcomes.open()  # only a group that records outcomes keeps its IDs
        return _core.redrive(outcomes.log._native, outcomes.group, self._topic.name)

    def __iter__(self) -> Iterator[Job]:
        try:
            while (job := self.take(self._timeout)) is not None:
                yield job
                acknowledge(job, job.done)
        except Closed:
            return

    def __aiter__(self) -> AsyncIterator[Job]:
        return _AsyncLoop(self)

    def fileno(self) -> int:
        """Returns a descriptor for `select` and event loops, which is readable while a job is available."""
        return self._open().fileno()

    def close(self) -> None:
        """Ends `run` and all loops over the queue. Workers can finish their current jobs, and `put` keeps working."""
        self._is_closed = True
        for membership in (self._membership.peek(), *self._runs.copy()):
            if membership is not None:
                membership.close()

    def _open(self) -> _core.Queue:
        membership = self._membership.get()
        if self._is_closed:
            membership.close()
        return membership.open()

    def _add_run(self, membership: Membership) -> None:
        self._runs.add(membership)
        if self._is_closed:
            membership.close()

    def _take(self, deadline: float) -> Job | tuple[_core.Queue, int] | None:
        """Returns the next job. If it must wait, returns the native queue and the descriptor that it owns."""
        native = self._open()
        if hold := native.take():
            return Job(hold, self._outcomes)
        return None if monotonic() >= deadline else (native, native.fileno())

    def _due(self, when: float | datetime) -> datetime | None:
        """Returns the timestamp of a job that is due after some seconds or at a time. None: immediately."""
        if isinstance(when, datetime):
            return when
        return from_millis(self._topic._log._native.now_millis() + round(when * 1000)) if when else None

    def _find_task(self, name: str, only_own: bool) -> Definition | None:
        return self._own_tasks.get(name) or (None if only_own else self._registry.find(name))

    def _tasks(self, only_own: bool) -> list[Definition]:
        return list((self._own_tasks if only_own else self._registry.all() | self._own_tasks).values())

    def _check_tasks(self, only_own: bool) -> None:
        if not (tasks := self._tasks(only_own)):
            raise ValueError(f"the queue {self.name} has no task yet: import its tasks, or pass a function to its run")
        for task in tasks:
            self._check_settings(task)

    def _check_settings(self, task: Definition) -> None:
        """The library enforces the queue's settings, also after a crash. A task can only be stricter."""
        if task.tries is not None and task.tries > self._retries.tries:
            raise ValueError(
                f"the task {task.name} has tries={task.tries}, but its queue allows only {self._retries.tries}: "
                "pass the largest number to Log.queue"
            )
        if task.backoff is not None and task.backoff < self._retries.backoff:
            raise ValueError(
                f"the task {task.name} has backoff={task.backoff:g}, but its queue waits at least "
                f"{self._retries.backoff:g} s: pass the shortest backoff to Log.queue"
            )


def _is_async(function: Callable[..., object]) -> bool:
    import inspect

    return inspect.iscoroutinefunction(function)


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
            while isinstance(found := await self._take(deadline), tuple):
                await wait_async(found[1], deadline)
        except Closed:
            raise StopAsyncIteration from None
        if found is None:
            raise StopAsyncIteration
        self._job = found
        return found

    async def _take(self, deadline: float) -> Job | tuple[_core.Queue, int] | None:
        import asyncio

        results: list[Job | tuple[_core.Queue, int] | None] = []
        try:
            await in_thread(lambda: results.append(self._queue._take(deadline)))
        except asyncio.CancelledError:
            if results and isinstance(job := results[0], Job):
                await in_thread(acknowledge, job, job._give_back)
            raise
        return results.pop()
