"""The open log of a backend. Django creates a backend object for each thread, and they all share one `Store`."""

import inspect
import os
import threading
from datetime import datetime
from typing import Any

from django.core.exceptions import ImproperlyConfigured

import eventlog
from eventlog.django._attempts import Attempts
from eventlog.django._connections import Connections
from eventlog.django._discovery import import_task
from eventlog.django._framework import Task, TaskResult, TaskResultDoesNotExist
from eventlog.django._options import Options
from eventlog.django._results import read_result
from eventlog.django._runner import Runner

_stores: "dict[tuple[str, int | None], Store]" = {}  # by alias and, for a log in memory, by process
_locks: dict[int, threading.RLock] = {}  # by process, because another thread may hold the lock during a fork


def _lock() -> threading.RLock:
    return _locks.setdefault(os.getpid(), threading.RLock())


class Store:
    def __init__(self, alias: str, options: Options, log: eventlog.Log) -> None:
        self.log = log
        self.connections = Connections()
        self._alias = alias
        self._options = options
        self._tasks: dict[tuple[str, str], tuple[Runner, eventlog.Task[..., Any]]] = {}  # by queue and path
        self.queues = {name: self.open_queue(name, keep=options.keep) for name in options.queues}
        retention = options.attempts_retention()
        self._attempts = {
            name: Attempts(log, f"{queue.name}.workers.attempts", retention) for name, queue in self.queues.items()
        }

    @staticmethod
    def of(alias: str, options: Options, *, anew: bool = False, now: datetime | None = None) -> "Store":
        """Opens the log on first use, and again if `anew` is set or a test has overridden the settings."""
        in_memory = options.uses_memory()
        key = (alias, os.getpid() if in_memory else None)
        with _lock():
            if (store := _stores.get(key)) is None or anew or store._options != options:
                if store is not None:
                    _stores.pop(key).log.close()
                log = eventlog.memory(now=now) if in_memory else eventlog.open(options.directory)
                store = _stores[key] = Store(alias, options, log)
            return store

    def open_queue(
        self, name: str, *, timeout: float | None = None, keep: eventlog.Duration | None = None
    ) -> eventlog.Queue:
        return self.log.queue(f"django.{name}", timeout=timeout, keep=keep, **self._options.for_queue())

    def declare(self, task: "Task[..., Any]", queue_name: str) -> "eventlog.Task[..., Any]":
        """Registers the task with the queue, unless it already is registered."""
        path, queue = task.module_path, self.queues[queue_name]
        with _lock():
            if (queue_name, path) not in self._tasks:
                is_home = path in self._options.tasks and import_task(path).queue_name == queue_name
                options = self._options.for_task(path, scheduled=is_home)
                if options.get("cron") is not None or options.get("every") is not None:
                    _check_needs_no_arguments(task)
                bound = self._bind(task, queue_name)
                runner = Runner(bound, queue, options["tries"], self._attempts[queue_name], self.connections)
                self._tasks[queue_name, path] = runner, queue.task(name=path, **options)(runner.function)
            return self._tasks[queue_name, path][1]

    def read_result(self, id: str) -> "TaskResult[Any]":
        for name, queue in self.queues.items():
            try:
                job = queue.job(id)
                return read_result(self._find_task(job, name), job, self._attempts[name])
            except eventlog.Error as error:
                if error.reason != "UNKNOWN_JOB":
                    raise
        raise TaskResultDoesNotExist(id)

    def _find_task(self, job: "eventlog.JobRef[Any]", queue_name: str) -> "Task[..., Any]":
        path = job.task or ""
        if (declared := self._tasks.get((queue_name, path))) is not None:
            return declared[0].task
        try:
            return self._bind(import_task(path), queue_name)
        except ImproperlyConfigured as error:
            raise TaskResultDoesNotExist(f"the task of job {job.id} is unknown: {error}") from error

    def _bind(self, task: "Task[..., Any]", queue_name: str) -> "Task[..., Any]":
        """Returns the task without the options of one call."""
        return Task(func=task.func, backend=self._alias, queue_name=queue_name, takes_context=task.takes_context)


def _check_needs_no_arguments(task: "Task[..., Any]") -> None:
    try:
        inspect.signature(task.func).bind(*[None] if task.takes_context else [])
    except TypeError as error:
        raise ImproperlyConfigured(f"a scheduled task receives no arguments, but {task.name} is {error}") from None
