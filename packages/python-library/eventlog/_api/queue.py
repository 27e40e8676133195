"""Job queues: each job is delivered to one worker."""

from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Iterator
from datetime import datetime
from typing import Any, Literal, overload

import eventlog
from eventlog import _core
from eventlog._base.arguments import Bytes, Headers, check_choice, check_name, check_number, with_defaults
from eventlog._base.errors import Closed, Error
from eventlog._base.event_loop import shared_loop
from eventlog._base.imports import import_lock
from eventlog._base.per_process import PerProcess
from eventlog._base.public import public
from eventlog._base.reader import Reader
from eventlog._base.time import Duration, to_backoff, to_delay, to_seconds, to_timeout
from eventlog._base.waiting import in_thread, monotonic, wait, wait_async
from eventlog._jobs.job import IMMEDIATE, Job, acknowledge, claim_of, is_key_id
from eventlog._jobs.job_ref import UNFINISHED, JobCounts, JobRef, stored_id_of
from eventlog._jobs.queue_state import QueueState
from eventlog._jobs.registry import Definition
from eventlog._jobs.same_key import PREVIOUS_HEADER, give_way
from eventlog._jobs.schedule import parse_schedule
from eventlog._jobs.signature import Signature
from eventlog._jobs.task import Task, call_of
from eventlog._topics.log_state import LogState

_SCRIPTS = ("__main__", "__mp_main__")  # another process imports such a module under its real name

type _Taken = Job | tuple[_core.Queue, int] | None


@public
class Queue(Reader):
    """A job queue, returned by `Log.queue`. Each job goes to one worker. Any number of threads may iterate over it.

    A job is done when the loop requests the next one, unless `retry` or `reject` was called. After an exception or a
    `break`, the job is retried once the application drops it. A job that was being delivered during a Ctrl-C is also
    retried, and that delivery counts as a try. The queue joins its group when it first requests a job.
    """

    def __init__(self, state: QueueState, timeout: float) -> None:
        self._state = state
        self._topic = state.topic
        self._outcomes = state.outcomes
        self._timeout = timeout
        self._membership = PerProcess(state.new_membership)  # for loops and `take`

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
        headers, due = self._stamp(headers, delay)
        return self._topic.append(value, key=key, headers=headers, timestamp=due)

    def send(
        self, value: Bytes, *, key: Bytes | None = None, headers: Headers | None = None, delay: Duration = 0
    ) -> Awaitable[int]:
        """`put` for asyncio."""
        headers, due = self._stamp(headers, delay)
        return self._topic.send(value, key=key, headers=headers, timestamp=due)

    @overload
    def task[**P, R](self, function: Callable[P, R], /) -> Task[P, R]: ...
    @overload
    def task[**P, R](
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
        overlap: bool | None = None,
    ) -> Callable[[Callable[P, R]], Task[P, R]]: ...
    def task[**P, R](
        self,
        function: Callable[P, R] | None = None,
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
        overlap: bool | None = None,
    ) -> Task[P, R] | Callable[[Callable[P, R]], Task[P, R]]:
        """Registers a function as a task of this queue: `@mails.task` or `@mails.task(tries=5)`.

        name: how a stored job refers to the function; its own module and name by default. Pass the old name after
        renaming or moving it. A name that another function has in this queue raises `ValueError`. tries: at most the
        queue's. backoff: at least the queue's.

        time_limit: a try that takes longer fails with `TimeLimitExceeded`. cron or every: the workers enqueue the task
        on this schedule, in the time zone `zone`; `missed` selects what happens after downtime. overlap: True makes
        each tick an independent job, as `missed="all"` does. Otherwise ticks run one at a time, and do not accumulate.
        An invalid schedule raises `ValueError` when the task is declared.
        """
        if tries is not None:
            check_number(tries, "tries", 1, 1_000_000)
        pause = None if backoff is None else to_backoff(backoff)
        limit = None if time_limit is None else to_seconds(time_limit, "time_limit")
        if limit == 0:
            raise ValueError("time_limit must be more than 0")
        schedule = parse_schedule(cron=cron, every=every, zone=zone, missed=missed, overlap=overlap)

        def add(function: Callable[P, R]) -> Task[P, R]:
            if not callable(function):
                raise TypeError(f"a task must be a function, not {type(function).__name__}; to set its name, use name=")
            its_name = check_name(function.__name__ if name is None else name, "task")
            module = getattr(function, "__module__", None) if name is None else None
            definition = Definition(
                its_name, function, _is_async(function), tries, pause, limit, schedule, Signature(function),
                None if module in _SCRIPTS else module,
            )  # fmt: skip
            task = Task(self._state, function, definition)
            if schedule is not None:
                call_of(task, (), {})  # a tick passes no arguments
            self._state.add_task(definition)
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
        around: eventlog.Hook | None = None,
        around_child: eventlog.ChildHook | None = None,
    ) -> None:
        """`Log.run` for this queue. With `function`, calls it with each job instead of running tasks.

        If tasks were declared on this object, it runs only those, and not the tasks of other objects of the queue.
        """
        with import_lock():
            from eventlog._worker.attempt import Handling
            from eventlog._worker.run import Capacity, Run

        if function is not None and not callable(function):
            raise TypeError(f"run takes a function, not {type(function).__name__}; for a thread count, use threads=")
        handler = None if function is None else Definition("", function, _is_async(function))
        capacity = Capacity(threads, processes, concurrency, max_jobs)
        handling = Handling(handler, around, shared_loop, bool(self._state.own_tasks), around_child)
        Run([self._state], handling, capacity, self._timeout).run()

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
        _ = ref.state  # raises for an unknown job
        return ref

    def jobs(
        self,
        state: Literal["delayed", "waiting", "running", "dead"] | None = None,
        *,
        limit: int = 100,
        after: JobRef[Any] | str | None = None,
    ) -> list[JobRef[Any]]:
        """Returns the unfinished or the dead jobs, oldest first. For the next page, pass the last job as `after`."""
        check_choice(state, "state", *UNFINISHED, "dead", None)
        check_number(limit, "limit", 1)
        if state == "dead":
            return [
                JobRef(
                    self._outcomes, key if is_key_id(key := dead.letter.key) else dead.job.id, dead.letter, dead.job.id
                )
                for dead in self._outcomes.dead.list(limit, "" if after is None else self._stored_ids([after])[0])
            ]
        last = after if after is None or isinstance(after, JobRef) else self.job(after)
        found = self._outcomes.jobs.list(state, limit, "" if last is None else stored_id_of(last))
        records = (self._outcomes.record_at(job.partition, job.offset) for job in found)
        return [
            JobRef(self._outcomes, record.key if is_key_id(record.key) else job.id, record)
            for job, record in zip(found, records, strict=True)
            if record is not None  # unless retention has just deleted it
        ]

    def counts(self) -> JobCounts:
        """Counts the unfinished jobs, without reading a long backlog."""
        return JobCounts(*self._outcomes.jobs.count())

    def count_dead(self) -> int:
        """Counts the dead jobs."""
        return self._outcomes.dead.count()

    def purge(self) -> int:
        """Cancels all delayed and waiting jobs, and returns their number. Workers may be running."""
        return self._outcomes.jobs.purge()

    def redrive(self, jobs: Iterable[JobRef[Any] | str] | None = None) -> int:
        """Moves these dead jobs, or all current ones, back to the queue, and returns their number. Each keeps its ID.

        No other reader of the topic receives them. Their tries start again. A job that fails again during the call
        stays a dead letter. Raises `Error`: "UNKNOWN_JOB" if one of `jobs` is not dead, and "GROUP_ACTIVE" while
        another call changes the dead jobs.
        """
        outcomes = self._outcomes
        if jobs is None:
            return _core.redrive(outcomes.log.native, outcomes.group, self._topic.name, False)
        outcomes.dead.retry(ids := self._stored_ids(jobs))
        return len(ids)

    def discard(self, jobs: Iterable[JobRef[Any] | str] | None = None) -> int:
        """Removes these dead jobs, or all of them, and returns their number. Raises the same errors as `redrive`."""
        if jobs is None:
            return self._outcomes.dead.purge()
        self._outcomes.dead.discard(ids := self._stored_ids(jobs))
        return len(ids)

    def __iter__(self) -> Iterator[Job]:
        try:
            while (job := self.take(self._timeout)) is not None:
                yield job
                acknowledge(job, job.done)
        except Closed:
            return

    def __aiter__(self) -> AsyncIterator[Job]:
        return _AsyncLoop(self._take, self._timeout)

    def fileno(self) -> int:
        """Returns a descriptor for `select` and event loops, which is readable while a job is available."""
        return self._open().fileno()

    def close(self) -> None:
        """Ends `run` and all loops over the queue. Workers can finish their current jobs, and `put` keeps working."""
        self._state.close()
        if (membership := self._membership.peek()) is not None:
            membership.close()

    def _stamp(self, headers: Headers | None, delay: Duration) -> tuple[Headers | None, datetime | None]:
        due = self._state.due(to_delay(delay))
        return with_defaults(headers, IMMEDIATE) if due is None else headers, due

    def _stored_ids(self, jobs: Iterable[JobRef[Any] | str]) -> list[str]:
        if isinstance(jobs, str | JobRef):
            raise TypeError("pass a list of jobs or IDs")
        refs = (job if isinstance(job, JobRef) else JobRef(self._outcomes, check_name(job, "job")) for job in jobs)
        return list(dict.fromkeys(map(stored_id_of, refs)))

    def _open(self) -> _core.Queue:
        membership = self._membership.get()
        if self._state.is_closed:
            membership.close()
        return membership.open()

    def _take(self, deadline: float) -> _Taken:
        """Returns the next job. If it must wait, returns the native queue and the descriptor that it owns."""
        native = self._open()
        while hold := native.take():
            job = Job(hold, self._outcomes)
            if PREVIOUS_HEADER not in job.headers or give_way(job) is None:
                return job
        return None if monotonic() >= deadline else (native, native.fileno())


def state_of(queue: Queue) -> QueueState:
    return queue._state  # noqa: SLF001


def states_of(queues: tuple[Queue, ...], log: LogState) -> list[QueueState]:
    if not queues:
        raise TypeError("name at least one queue")
    for queue in queues:
        if not isinstance(queue, Queue):
            raise TypeError(f"a queue must be a Queue, as log.queue(name) returns it, not {type(queue).__name__}")
        if state_of(queue).log.identity != log.identity:
            raise Error(f"queue {queue.name} belongs to another log", "WRONG_LOG")
    return [state_of(queue) for queue in queues]


def timeout_of(queue: Queue) -> float:
    return queue._timeout  # noqa: SLF001


def _is_async(function: Callable[..., object]) -> bool:
    import inspect

    return inspect.iscoroutinefunction(function)


class _AsyncLoop(AsyncIterator[Job]):
    """Not a generator, because a generator left by `break` would hold its job until the event loop collects it."""

    def __init__(self, take: Callable[[float], _Taken], timeout: float) -> None:
        self._take_blocking = take
        self._timeout = timeout
        self._deadline = 0.0
        self._job: Job | None = None

    async def __anext__(self) -> Job:
        try:
            found = await self._take(self._finish_and_take)
            while isinstance(found, tuple):
                await wait_async(found[1], self._deadline)
                found = await self._take(lambda: self._take_blocking(self._deadline))
        except Closed:
            raise StopAsyncIteration from None
        if found is None:
            raise StopAsyncIteration
        self._job = found
        return found

    def _finish_and_take(self) -> _Taken:
        """One call, because the switch to a thread and back costs several times as much as both steps."""
        job, self._job = self._job, None
        if job is not None:
            acknowledge(job, job.done)
        self._deadline = monotonic() + self._timeout
        return self._take_blocking(self._deadline)

    async def _take(self, take: Callable[[], _Taken]) -> _Taken:
        import asyncio

        results: list[_Taken] = []
        try:
            await in_thread(lambda: results.append(take()))
        except asyncio.CancelledError:
            if results and isinstance(job := results[0], Job):
                await in_thread(acknowledge, job, claim_of(job).give_back)
            raise
        return results.pop()
