"""Runs a Django task in a worker: its context, signals, database connections and recorded attempts."""

import json
from asyncio import CancelledError
from collections.abc import Callable
from datetime import datetime, timedelta
from functools import partial
from inspect import iscoroutinefunction
from typing import Any, NamedTuple

from asgiref.sync import ThreadSensitiveContext, sync_to_async
from django.utils import timezone

import eventlog
from eventlog._jobs.job_ref import stored_id_of
from eventlog._worker.attempt import applies_time_limit, is_last_failure, restarted_time_limit
from eventlog.django import TaskAborted
from eventlog.django._attempts import Attempts, to_task_error
from eventlog.django._call_options import CallOptions
from eventlog.django._connections import Connections
from eventlog.django._framework import (
    Task,
    TaskContext,
    TaskResult,
    TaskResultStatus,
    normalize_json,
    task_finished,
    task_started,
)
from eventlog.django._results import for_project, new_result, update

_MAX_RESULT_BYTES = 1_000_000  # a record has at most 1 MiB
_PROMPT = timedelta(seconds=1)  # the record of a job that ends within this time expires together with its result


class Worker(NamedTuple):
    """What the runners of a backend share."""

    connections: Connections
    end_job: Callable[[bool], None]  # is called after each try, with whether its thread ends
    id: Callable[[], str | None]
    now: Callable[[], datetime]  # by the log's clock
    has_retention: bool


class _UnstorableResult(eventlog.Reject):
    """Fails the job without a retry, which would only repeat its side effects."""


class Runner:
    """Runs one task on one queue. The time limit covers only the task, not its signals or its bookkeeping."""

    def __init__(self, task: Task[..., Any], queue: eventlog.Queue, attempts: Attempts, worker: Worker) -> None:
        self.task = task
        self._queue = queue
        self._attempts = attempts
        self._worker = worker

    @property
    def function(self) -> Callable[..., object]:
        """The function to register as the queue's task."""
        return self._run_async if iscoroutinefunction(self.task.func) else self._run

    @applies_time_limit
    def _run(self, /, *args: Any, **kwargs: Any) -> object:
        try:
            result = self._start(args, kwargs)
            try:
                limit = restarted_time_limit()
                value = _to_stored(self._call(result) if limit is None else limit.call(partial(self._call, result)))
                self._worker.connections.check_no_transaction()
            except BaseException as error:
                self._fail(result, error)
                raise
            self._finish(result, TaskResultStatus.SUCCESSFUL, value)
            return value
        finally:
            self._worker.end_job(False)

    @applies_time_limit
    async def _run_async(self, /, *args: Any, **kwargs: Any) -> object:
        # As for a request under ASGI, all synchronous code of the job runs on one thread of its own.
        async with ThreadSensitiveContext():
            try:
                result = await sync_to_async(self._start)(args, kwargs)
                try:
                    limit, call = restarted_time_limit(), self._call(result)
                    value = _to_stored(await (call if limit is None else limit.wait_for(call)))
                    await sync_to_async(self._worker.connections.check_no_transaction)()
                except BaseException as error:
                    await sync_to_async(self._fail)(result, error)
                    raise
                await sync_to_async(self._finish)(result, TaskResultStatus.SUCCESSFUL, value)
                return value
            finally:
                await sync_to_async(self._worker.end_job)(True)

    def _start(self, args: tuple[Any, ...], kwargs: dict[str, Any]) -> TaskResult[Any]:
        self._worker.connections.before_job()
        job = eventlog.current_job()
        id, options = job.id, CallOptions.from_headers(job.headers)
        self._attempts.add_start(id, self._worker.id())
        result = new_result(
            self.task if options is None else options.apply_to(self.task),
            args,
            kwargs,
            id=id,
            status=TaskResultStatus.RUNNING,
            enqueued_at=self._queue.job(id).enqueued_at if options is None else options.enqueued_at,
            attempts=self._attempts.of(id),
        )
        # A receiver's exception is only logged, because it must not make the task run again.
        task_started.send_robust(type(self.task.get_backend()), task_result=result)
        return result

    def _call(self, result: TaskResult[Any]) -> Any:
        context = [TaskContext(task_result=result)] if self.task.takes_context else []
        return self.task.func(*context, *result.args, **result.kwargs)

    def _fail(self, result: TaskResult[Any], error: BaseException) -> None:
        is_last = is_last_failure(error)
        if isinstance(error, CancelledError | eventlog.TimeLimitExceeded):
            cause, error = error, TaskAborted("the attempt has exceeded its time limit, or was cancelled")
            error.__cause__ = cause
        elif isinstance(error, _UnstorableResult):
            error = error.__cause__ or error
        result.errors.append(to_task_error(error))
        self._attempts.add_error(result.id, result.errors[-1])
        if is_last:
            self._finish(result, TaskResultStatus.FAILED, None)

    def _finish(self, result: TaskResult[Any], status: TaskResultStatus, value: object) -> None:
        if self._worker.has_retention and status == TaskResultStatus.SUCCESSFUL and self._is_late(result):
            self._attempts.add_call(eventlog.current_job(), stored_id_of(self._queue.job(result.id)))
        update(result, status=status, finished_at=timezone.now(), _return_value=value)
        task_finished.send_robust(type(self.task.get_backend()), task_result=result)

    def _is_late(self, result: TaskResult[Any]) -> bool:
        enqueued_at = result.enqueued_at
        return enqueued_at is None or (for_project(self._worker.now()) or enqueued_at) - enqueued_at > _PROMPT


def _to_stored(value: object) -> object:
    try:
        value = normalize_json(value)
        if (size := len(json.dumps(value))) > _MAX_RESULT_BYTES:
            raise ValueError(f"it has {size} bytes, the limit is {_MAX_RESULT_BYTES}")
    except (TypeError, ValueError, RecursionError) as error:
        error.add_note("The task's return value is not JSON serializable, or is too large.")
        raise _UnstorableResult(f"cannot store the return value as JSON: {error}") from error
    return value
