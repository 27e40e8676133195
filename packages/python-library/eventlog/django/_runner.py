"""Runs a Django task in a worker: its context, signals, database connections and recorded attempts."""

import json
from asyncio import CancelledError
from collections.abc import Callable
from inspect import iscoroutinefunction
from typing import Any

from asgiref.sync import ThreadSensitiveContext, sync_to_async
from django.utils import timezone

import eventlog
from eventlog.django import TaskAborted
from eventlog.django._attempts import Attempts, to_task_error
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
from eventlog.django._results import new_result, update

_MAX_RESULT_BYTES = 1_000_000  # a record has at most 1 MiB


class Runner:
    """Runs one task on one queue."""

    def __init__(
        self,
        task: "Task[..., Any]",
        queue: eventlog.Queue,
        tries: int,
        attempts: Attempts,
        connections: Connections,
        end_job: Callable[[bool], None],
    ) -> None:
        """`end_job` is called after each try, with whether its thread ends."""
        self.task = task
        self._queue = queue
        self._tries = tries
        self._attempts = attempts
        self._connections = connections
        self._end_job = end_job

    @property
    def function(self) -> Callable[..., object]:
        """The function to register as the queue's task."""
        return self._run_async if iscoroutinefunction(self.task.func) else self._run

    def _run(self, /, *args: Any, **kwargs: Any) -> object:
        try:
            result = self._start(args, kwargs)
            try:
                value = _to_stored(self._call(result))
                self._connections.check_no_transaction()
            except BaseException as error:
                self._fail(result, error)
                raise
            self._finish(result, TaskResultStatus.SUCCESSFUL, value)
            return value
        finally:
            self._end_job(False)

    async def _run_async(self, /, *args: Any, **kwargs: Any) -> object:
        # As for a request under ASGI, all synchronous code of the job runs on one thread of its own.
        async with ThreadSensitiveContext():
            try:
                result = await sync_to_async(self._start)(args, kwargs)
                try:
                    value = _to_stored(await self._call(result))
                    await sync_to_async(self._connections.check_no_transaction)()
                except BaseException as error:
                    await sync_to_async(self._fail)(result, error)
                    raise
                await sync_to_async(self._finish)(result, TaskResultStatus.SUCCESSFUL, value)
                return value
            finally:
                await sync_to_async(self._end_job)(True)

    def _start(self, args: tuple[Any, ...], kwargs: dict[str, Any]) -> "TaskResult[Any]":
        self._connections.before_job()
        id = eventlog.current_job().id
        self._attempts.add_start(id)
        result = new_result(
            self.task,
            args,
            kwargs,
            id=id,
            status=TaskResultStatus.RUNNING,
            enqueued_at=self._queue.job(id).enqueued_at,
            attempts=self._attempts.of(id),
        )
        # A receiver's exception is only logged, because it must not make the task run again.
        task_started.send_robust(type(self.task.get_backend()), task_result=result)
        return result

    def _call(self, result: "TaskResult[Any]") -> Any:
        context = [TaskContext(task_result=result)] if self.task.takes_context else []
        return self.task.func(*context, *result.args, **result.kwargs)

    def _fail(self, result: "TaskResult[Any]", error: BaseException) -> None:
        if isinstance(error, CancelledError | eventlog.TimeLimitExceeded):
            cause, error = error, TaskAborted("the attempt has exceeded its time limit, or was cancelled")
            error.__cause__ = cause
        result.errors.append(to_task_error(error))
        self._attempts.add_error(result.id, result.errors[-1])
        if isinstance(error, eventlog.Reject) or eventlog.current_job().tries >= self._tries:
            self._finish(result, TaskResultStatus.FAILED, None)

    def _finish(self, result: "TaskResult[Any]", status: TaskResultStatus, value: object) -> None:
        update(result, status=status, finished_at=timezone.now(), _return_value=value)
        task_finished.send_robust(type(self.task.get_backend()), task_result=result)


def _to_stored(value: object) -> object:
    """A return value that cannot be stored fails the job without a retry, which would only repeat its side effects."""
    try:
        value = normalize_json(value)
        size = len(json.dumps(value))
    except (TypeError, ValueError, RecursionError) as error:
        raise eventlog.Reject(f"cannot store the return value as JSON: {error}") from error
    if size > _MAX_RESULT_BYTES:
        raise eventlog.Reject(f"cannot store the return value: it has {size} bytes, the limit is {_MAX_RESULT_BYTES}")
    return value
