"""One try of a job: calls its function, and then accepts, retries or dead-letters it."""

import os
import sys
from collections.abc import Awaitable, Callable
from contextlib import AbstractAsyncContextManager, AbstractContextManager, nullcontext, suppress
from contextvars import ContextVar, copy_context
from functools import partial
from types import AsyncGeneratorType, GeneratorType
from typing import TYPE_CHECKING, Any, NamedTuple

from eventlog._base import tracing
from eventlog._base.errors import Error, Reject, logger
from eventlog._jobs.codec import decode_call
from eventlog._jobs.job import MODULE_HEADER, TASK_HEADER, Job, acknowledge, claim_of, name_of, running_job
from eventlog._jobs.outcomes import ENQUEUED_HEADER, Result, to_result
from eventlog._jobs.queue_state import QueueState
from eventlog._jobs.registry import Definition
from eventlog._jobs.same_key import PREVIOUS_HEADER
from eventlog._worker.failure import Ending, Failure
from eventlog._worker.time_limit import TimeLimit

if TYPE_CHECKING:
    from asyncio import AbstractEventLoop


_FULL_DISK_SECONDS = 60

type Hook = Callable[[Job], AbstractContextManager[Any] | AbstractAsyncContextManager[Any]]
"""Returns a context manager that encloses one try of the job. An asynchronous one works only for `async def` tasks."""

type ChildHook = Callable[[], AbstractContextManager[Any]]
"""Returns a context manager that encloses all jobs of one child process."""


class Handling(NamedTuple):
    """What a run does with each job."""

    function: Definition | None  # receives the job; None: the job names a task
    around: Hook | None
    loop: Callable[[], AbstractEventLoop]
    only_own_tasks: bool = False  # ignores the tasks of other `Queue` objects of the same queue
    around_child: ChildHook | None = None
    on_failure: Callable[[Failure], None] | None = None  # is called in the worker's process

    def check(self) -> None:
        if self.around is not None and not callable(self.around):
            raise TypeError(f"around must be a function of the job, not {type(self.around).__name__}")
        if self.around_child is not None and not callable(self.around_child):
            raise TypeError(f"around_child must be a function, not {type(self.around_child).__name__}")


class Attempt:
    def __init__(self, queue: QueueState, job: Job, handling: Handling) -> None:
        headers = job.headers
        self.queue = queue
        self.job = job
        self.limit: TimeLimit | None = None  # set if this process enforces `time_limit`
        self._handling = handling
        self._is_tracked = ENQUEUED_HEADER in headers
        self.task_name = None if (name := headers.get(TASK_HEADER)) is None else name.decode(errors="replace")
        self.name = name_of(job, self.task_name)
        self.is_exclusive = PREVIOUS_HEADER in headers
        self.module = headers.get(MODULE_HEADER)
        self.namesake: Definition | None = None  # another module's function with the task's name
        task = handling.function
        if task is None and self.task_name is not None:
            task = queue.find_task(self.task_name, handling.only_own_tasks)
            if task is not None and not task.accepts(self.module):
                self.namesake, task = task, None
        self._task = task
        self.lacks_task = task is None and self.task_name is not None
        self.is_async = task is not None and task.is_async
        self.time_limit = None if task is None else task.time_limit

    def run(self) -> Ending:
        """Calls the function, and waits for the event loop if that is needed."""
        return copy_context().run(self._run)  # so that the next job does not see the context variables of this one

    def _run(self) -> Ending:
        if self.is_async:
            import asyncio
            from concurrent.futures import CancelledError

            try:
                return asyncio.run_coroutine_threadsafe(self.run_async(), self._handling.loop()).result()
            except CancelledError as error:
                return Failure.of(error)
        self._enter()
        pid, value = os.getpid(), None
        try:
            if self._handling.around is None and not tracing.tracers:
                value = self._call_within_limit()
            else:
                with tracing.processing(self.job, self.task_name), _as_synchronous(self._hook()):
                    value = self._call_within_limit()
            ending: Ending = self._to_result(value)
        except BaseException as error:
            ending = Failure.of(error)
        if os.getpid() != pid:
            _exit_forked_child(ending)
        return ending

    async def run_async(self) -> Ending:
        self._enter()  # the asyncio task has its own context
        value = None
        try:
            with tracing.processing(self.job, self.task_name):
                if isinstance(hook := self._hook(), AbstractAsyncContextManager):
                    async with hook:
                        value = await self._await(self._call())
                else:
                    with hook:
                        value = await self._await(self._call())
            return self._to_result(value)
        except BaseException as error:
            return Failure.of(error)

    def check_tries(self) -> Failure | None:
        """Fails a job whose workers have died in all tries of its task. The library knows only the queue's limit."""
        tries = self.job.tries
        is_exhausted = tries > 1 and self.queue.retries.policy_of(self._task).is_exhausted(tries)
        return Failure("delivery count limit reached", is_final=True) if is_exhausted else None

    def delay_after(self, failure: Failure) -> float | None:
        """Returns the seconds until the next try, or None if the failure makes the job dead."""
        return None if failure.is_final else self.queue.retries.policy_of(self._task).delay_after(self.job.tries)

    def settle(self, ending: Ending) -> None:
        if not isinstance(ending, Failure):
            accept = claim_of(self.job).accept
            acknowledge(self.job, accept if ending is None else partial(accept, ending))
            return
        try:
            self._settle_failure(ending)
        finally:
            ending.release()

    def _settle_failure(self, failure: Failure) -> None:
        job = self.job
        if (delay := self.delay_after(failure)) is not None:
            logger.warning("%s has failed, try %d", self.name, job.tries, exc_info=failure.error)
            acknowledge(job, partial(job.retry, delay))
        else:
            if failure.is_final:
                logger.error("%s is rejected: %s", self.name, failure.reason, exc_info=failure.error)
            else:
                logger.error("%s has failed for the last time", self.name, exc_info=failure.error)
            acknowledge(job, partial(self._reject, failure))
        if self._handling.on_failure is not None:
            self._handling.on_failure(failure)

    def _reject(self, failure: Failure) -> None:
        try:
            claim_of(self.job).reject(failure.reason, failure.traceback())
        except Error as error:
            if error.reason != "DISK_FULL":
                raise
            logger.error("%s stays in its queue: %s", self.name, error)  # the other jobs may free the space
            self.job.retry(_FULL_DISK_SECONDS)

    def _to_result(self, value: object) -> Result | None:
        if not self._is_tracked or (task := self._task) is None:
            return None
        return to_result(value, task.signature, task.headers())

    def _enter(self) -> None:
        running_job.set(self.job)
        _running_attempt.set(self)

    def _hook(self) -> AbstractContextManager[Any] | AbstractAsyncContextManager[Any]:
        return nullcontext() if self._handling.around is None else self._handling.around(self.job)

    def _call(self) -> object:
        if self._handling.function is not None:
            return self._handling.function.function(self.job)
        if self.task_name is None:
            raise Reject("the job is not a task call: pass a function to Queue.run to process it")
        if self._task is None:
            raise LookupError(f"this process has no task {self.task_name!r}")
        try:
            args, kwargs = decode_call(self.job.value, self._task.signature)
        except ValueError as error:
            raise Reject(str(error)) from None
        return self._task.function(*args, **kwargs)

    def _call_within_limit(self) -> object:
        value = self._call() if self.limit is None or self._task_applies_limit() else self.limit.call(self._call)
        if value is None:
            return None
        if isinstance(value, GeneratorType | AsyncGeneratorType):  # it has not started yet
            raise TypeError("a function with `yield` cannot process a job")
        if not isinstance(value, Awaitable):
            return value
        import asyncio

        value, error = asyncio.run_coroutine_threadsafe(self._catch(value), self._handling.loop()).result()
        try:
            if error is not None:
                raise error
            return value
        finally:
            error = None  # the exception refers to this frame

    async def _await(self, value: Any) -> object:
        return await (value if self.limit is None or self._task_applies_limit() else self.limit.wait_for(value))

    def _task_applies_limit(self) -> bool:
        return self._task is not None and getattr(self._task.function, "applies_time_limit", False) is True

    async def _catch(self, value: Awaitable[object]) -> tuple[object, BaseException | None]:
        try:
            return await self._await(value), None
        except BaseException as error:  # a SystemExit would end the event loop
            return None, error


_running_attempt: ContextVar[Attempt] = ContextVar("eventlog.attempt")


def applies_time_limit[F: Callable[..., object]](function: F) -> F:
    """Marks a function that wraps a task, and that applies `restarted_time_limit()` to the task alone."""
    function.__dict__["applies_time_limit"] = True
    return function


def restarted_time_limit() -> TimeLimit | None:
    """Returns the limit of the current try, counted from now, or None if it has none."""
    if (limit := _running_attempt.get().limit) is not None:
        limit.restart()
    return limit


def is_last_failure(error: BaseException) -> bool:
    """Returns whether the current job will be dead if its task raises this exception."""
    return _running_attempt.get().delay_after(Failure.of(error)) is None


def _as_synchronous(hook: object) -> AbstractContextManager[Any]:
    if not isinstance(hook, AbstractContextManager):
        raise TypeError(f"for a task that is not `async def`, `around` must return a context manager, not {hook!r}")
    return hook


def _exit_forked_child(ending: Ending) -> None:
    """Ends a process that a task has forked and that has left the task, so that it does not continue as a worker."""
    status = 0
    if isinstance(ending, Failure) and isinstance(ending.error, SystemExit):
        code = ending.error.code or 0
        status = code & 0xFF if isinstance(code, int) else 1
    elif isinstance(ending, Failure):
        logger.error("a process that a task has forked has failed", exc_info=ending.error)
        status = 1
    flush_streams()
    os._exit(status)


def flush_streams() -> None:
    for stream in (sys.stdout, sys.stderr):
        with suppress(AttributeError, OSError, ValueError):  # missing, broken or closed
            stream.flush()
