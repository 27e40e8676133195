"""Builds Django's `TaskResult` from a job and its attempts."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any

from django.conf import settings
from django.utils import timezone

import eventlog
from eventlog.django._attempts import Attempt, Attempts, aborted
from eventlog.django._call_options import CallOptions
from eventlog.django._framework import Task, TaskResult, TaskResultDoesNotExist, TaskResultStatus

_STATUSES = {
    "delayed": TaskResultStatus.READY,
    "waiting": TaskResultStatus.READY,
    "running": TaskResultStatus.RUNNING,
    "done": TaskResultStatus.SUCCESSFUL,
    "dead": TaskResultStatus.FAILED,
    "cancelled": TaskResultStatus.FAILED,
}


def new_result(
    task: Task[..., Any],
    args: Sequence[Any],
    kwargs: Mapping[str, Any],
    *,
    id: str,
    status: TaskResultStatus,
    enqueued_at: datetime | None,
    attempts: Sequence[Attempt] = (),
) -> TaskResult[Any]:
    """Converts the arguments to JSON values, and raises `TypeError` if that is impossible."""
    return TaskResult(
        task=task,
        id=id,
        status=status,
        enqueued_at=for_project(enqueued_at),
        started_at=for_project(attempts[0].started_at if attempts else None),
        last_attempted_at=for_project(attempts[-1].started_at if attempts else None),
        finished_at=None,
        args=list(args),
        kwargs=dict(kwargs),
        backend=task.backend,
        errors=[attempt.error for attempt in attempts if attempt.error is not None],
        worker_ids=[attempt.worker for attempt in attempts],
    )


def update(result: TaskResult[Any], **fields: object) -> None:
    """A `TaskResult` is frozen, and Django's own backends change it in this way."""
    for name, value in fields.items():
        object.__setattr__(result, name, value)


def read_result(task: Task[..., Any], job: eventlog.JobRef[Any], stored: Attempts) -> TaskResult[Any]:
    state = job.state  # before the attempts, so that those of a finished job are complete
    if state not in _STATUSES:
        raise TaskResultDoesNotExist(f"job {job.id} has no result: it was scheduled, or its result has expired")
    attempts, status = stored.of(job.id), _STATUSES[state]
    options = CallOptions.from_headers(job.headers)
    task, enqueued_at = (task, job.enqueued_at) if options is None else (options.apply_to(task), options.enqueued_at)
    result = new_result(
        task, job.args, job.kwargs, id=job.id, status=status, enqueued_at=enqueued_at, attempts=attempts
    )
    if result.is_finished:
        update(result, finished_at=for_project(job.finished_at) or result.last_attempted_at)
    if state == "done":
        update(result, _return_value=job.result(timeout=0))
    elif state == "cancelled":
        result.errors.append(aborted("the job was cancelled"))
    elif state == "dead" and (not attempts or attempts[-1].error is None):
        result.errors.append(aborted(job.error or "the job is a dead letter"))
    return result


def for_project(time: datetime | None) -> datetime | None:
    if time is None or settings.USE_TZ:
        return time
    return timezone.make_naive(time, timezone.get_default_timezone())
