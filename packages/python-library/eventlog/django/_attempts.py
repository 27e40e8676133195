"""The start and the exception of each attempt, which a `TaskResult` reports and a job's outcome does not contain.

They are records of a topic with the job's ID as their key. That topic does not wait for the disk, so it adds no fsync
to a job, and power loss may remove the newest records.
"""

import json
import os
import socket
import traceback
from datetime import datetime
from typing import NamedTuple

import eventlog
from eventlog.django import TaskAborted
from eventlog.django._framework import TaskError

_MAX_TRACEBACK = 64_000  # characters; escaped as JSON, this still fits in a record
_STORED_ID_HEADER = "__stored.id"


class Attempt(NamedTuple):
    worker: str
    started_at: datetime
    error: TaskError | None = None  # None if it has succeeded, is running, or has lost its process


def to_task_error(error: BaseException) -> TaskError:
    path = f"{type(error).__module__}.{type(error).__qualname__}"
    return TaskError(exception_class_path=path, traceback="".join(traceback.format_exception(error))[-_MAX_TRACEBACK:])


def aborted(reason: str) -> TaskError:
    return to_task_error(TaskAborted(reason))


class Attempts:
    def __init__(self, log: eventlog.Log, name: str, keep: float) -> None:
        try:
            self._topic = log.topic(name, durability="process", key_index=True, retention=keep)
        except eventlog.Error as error:
            if error.reason != "CONFIG_MISMATCH":
                raise
            log.alter_topic(name, durability="process", key_index=True, retention=keep)
            self._topic = log.topic(name)

    def add_start(self, job: str, worker: str | None) -> None:
        self._topic.append(json.dumps({"worker": worker or f"{socket.gethostname()[:50]}:{os.getpid()}"}), key=job)

    def add_call(self, job: eventlog.Job, stored_id: str) -> None:
        """Copies the job, because its own record ages from the time of the enqueue, and its result from now."""
        headers = {name: value or b"" for name, value in job.headers.items()} | {_STORED_ID_HEADER: stored_id.encode()}
        try:
            self._topic.append(job.value, key=f"{job.id}.call", headers=headers)
        except eventlog.Error as error:
            if error.reason != "RECORD_TOO_LARGE":
                raise

    def find_call(self, job: str) -> tuple[eventlog.Record, str] | None:
        """Returns the copy, and the log's own ID of the job."""
        record = self._topic.latest(f"{job}.call")
        return None if record is None else (record, record.headers[_STORED_ID_HEADER].decode())

    def add_error(self, job: str, error: TaskError) -> None:
        self._topic.append(json.dumps({"class": error.exception_class_path, "traceback": error.traceback}), key=job)

    def of(self, job: str) -> list[Attempt]:
        """Returns the attempts in order. All except the last one have an error."""
        attempts: list[Attempt] = []
        for record in self._topic.history(job):
            fields = json.loads(record.value)
            if "worker" in fields:
                if attempts and attempts[-1].error is None:
                    lost = aborted(f"the process {attempts[-1].worker} ended before the job was finished")
                    attempts[-1] = attempts[-1]._replace(error=lost)
                attempts.append(Attempt(fields["worker"], record.timestamp))
            elif attempts:  # unless retention has deleted the start
                error = TaskError(exception_class_path=fields["class"], traceback=fields["traceback"])
                attempts[-1] = attempts[-1]._replace(error=error)
        return attempts
