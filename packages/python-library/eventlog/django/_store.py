"""The open log of a backend. Django creates a backend object for each thread, and they all share one `Store`."""

import logging
import math
import os
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from datetime import datetime
from functools import partial
from typing import Any

from django.core.exceptions import ImproperlyConfigured
from django.db import connections

import eventlog
from eventlog._api.queue import state_of
from eventlog._base.time import from_millis
from eventlog._jobs.call import DeferredJob
from eventlog._jobs.signature import Signature
from eventlog._jobs.task import call_of
from eventlog._topics.retention import settings_of
from eventlog.django._attempts import Attempts
from eventlog.django._connections import Connections
from eventlog.django._discovery import import_task
from eventlog.django._framework import Task, TaskResult, TaskResultDoesNotExist
from eventlog.django._on_commit import OnCommit
from eventlog.django._options import Options
from eventlog.django._outboxes import Outboxes
from eventlog.django._results import read_result
from eventlog.django._runner import Runner, Worker

_RELAY_SECONDS = 60.0

_stores: dict[tuple[str, int | None], Store] = {}  # by alias and, for a log in memory, by process
_locks: dict[int, threading.RLock] = {}  # by process, because another thread may hold the lock during a fork


def _lock() -> threading.RLock:
    return _locks.setdefault(os.getpid(), threading.RLock())


class Store:
    def __init__(self, alias: str, options: Options, log: eventlog.Log) -> None:
        self.log = log
        self.connections = Connections()
        self._alias = alias
        self.options = options
        self._tasks: dict[tuple[str, str], tuple[Runner, eventlog.Task[..., Any]]] = {}  # by queue and path
        self.queues = {name: self.open_queue(name, keep=options.keep) for name in options.queues}
        self._log_state = state_of(self.queues[options.queues[0]]).log
        keeps = {name: settings_of(self._log_state, queue.name).retention for name, queue in self.queues.items()}
        self._attempts = {
            name: Attempts(log, f"{queue.name}.workers.attempts", options.attempts_retention(keeps[name]))
            for name, queue in self.queues.items()
        }
        self.worker_id: str | None = None
        self._worker = Worker(
            self.connections, self._end_job, lambda: self.worker_id, self.now, min(keeps.values()) != math.inf
        )
        self._is_bursting = False
        self._unimportable: set[str] = set()
        self.outboxes = Outboxes(log, options)
        only = [] if options.database is None else [options.database]
        self._on_commit = OnCommit(None if options.enqueue_on_commit else only, self.outboxes.aliases)
        self._log_state.pending_jobs.append(self._on_commit.find)

    @staticmethod
    def of(alias: str, options: Options, *, anew: bool = False, now: datetime | None = None) -> Store:
        """Opens the log on first use, and again if `anew` is set or a test has overridden the settings."""
        in_memory = options.uses_memory()
        key = (alias, os.getpid() if in_memory else None)
        with _lock():
            if (store := _stores.get(key)) is None or anew or store.options != options:
                if store is not None:
                    _stores.pop(key).log.close()
                log = eventlog.memory(now=now) if in_memory else eventlog.open(options.directory)
                store = _stores[key] = Store(alias, options, log)
            return store

    def now(self) -> datetime:
        """By the log's clock, which a test may have replaced."""
        return from_millis(self._log_state.native.now_millis())

    def prepare_to_read(self) -> None:
        """Makes the jobs of committed transactions visible."""
        self.outboxes.open_used()
        self._on_commit.flush()

    @contextmanager
    def bursting(self) -> Iterator[None]:
        """For a worker that ends when no job is due: it must not miss the jobs that are on their way to the log."""
        self._is_bursting = True
        try:
            self._await_enqueued_jobs()
            yield
        finally:
            self._is_bursting = False

    def enqueue(
        self,
        task: eventlog.TrackedTask[..., Any],
        args: Sequence[Any],
        kwargs: Mapping[str, Any],
        on_enqueued: Callable[[str], None],
    ) -> str:
        """Returns the job's ID. Passes it to `on_enqueued` once the job is in the log or in the outbox."""
        aliases = self._on_commit.open_transactions(may_be_manual=self.outboxes.named)
        joinable = [alias for alias in aliases if alias in self.outboxes.aliases]
        if len(aliases) > 1 or aliases != joinable:
            job = DeferredJob(call_of(task, tuple(args), kwargs))
            for each in joinable:
                self.outboxes.check_writable(each)
            self._on_commit.add(job, partial(self._store_deferred, job, on_enqueued))
            return job.key
        if (alias := next(iter(aliases), self.outboxes.named)) is not None:
            id = self.outboxes.for_jobs(alias).put(connections[alias], task, *args, **kwargs).id
        else:
            self._on_commit.flush()  # keeps the order of the jobs
            id = task.put(*args, **kwargs).id
        on_enqueued(id)
        return id

    def open_queue(
        self, name: str, *, timeout: float | None = None, keep: eventlog.Duration | None = None
    ) -> eventlog.Queue:
        return self.log.queue(f"django.{name}", timeout=timeout, keep=keep, **self.options.for_queue())

    def declare(self, task: Task[..., Any], queue_name: str, alias: str | None = None) -> eventlog.Task[..., Any]:
        """Registers the task with the queue, under its own path or under `alias`, unless it already is registered."""
        path, queue = alias or task.module_path, self.queues[queue_name]
        with _lock():
            if (queue_name, path) not in self._tasks:
                is_home = path in self.options.tasks and not alias and self._home_of(import_task(path)) == queue_name
                options = self.options.for_task(task.module_path, scheduled=is_home)
                if options.get("cron") is not None or options.get("every") is not None:
                    _check_needs_no_arguments(task)
                runner = Runner(self._bind(task, queue_name), queue, self._attempts[queue_name], self._worker)
                self._tasks[queue_name, path] = runner, queue.task(name=path, **options)(runner.function)
            return self._tasks[queue_name, path][1]

    def import_unknown_tasks(self) -> None:
        """Makes the workers import the path that a job names, such as the old name of a renamed task."""
        for name, queue in self.queues.items():
            state_of(queue).resolve_with(partial(self._import_and_declare, name))

    def read_result(self, id: str) -> TaskResult[Any]:
        self.prepare_to_read()
        for name, queue in self.queues.items():
            attempts = self._attempts[name]
            try:
                call = attempts.find_call(id.encode(errors="backslashreplace").decode())
                job = queue.job(id) if call is None else eventlog.JobRef(state_of(queue).outcomes, id, *call)
                return read_result(self._find_task(job, name), job, attempts)
            except eventlog.Error as error:
                if error.reason != "UNKNOWN_JOB":
                    raise
        raise TaskResultDoesNotExist(id)

    def _store_deferred(self, job: DeferredJob, on_enqueued: Callable[[str], None], last_open: str | None) -> None:
        if (alias := last_open or self.outboxes.named) is None:
            job.put()
        else:
            self.outboxes.for_jobs(alias).append(
                connections[alias], job.topic.name, job.value, key=job.key, headers=job.headers, timestamp=job.timestamp
            )
        on_enqueued(job.key)

    def _home_of(self, task: Task[..., Any]) -> str:
        return self.options.queue_for(task.queue_name, task.priority)

    def _import_and_declare(self, queue_name: str, path: str) -> None:
        try:
            self.declare(import_task(path, may_be_alias=True), queue_name, alias=path)
        except ImproperlyConfigured as error:  # the worker reports an unknown task, but not the cause
            if path not in self._unimportable:
                self._unimportable.add(path)
                logging.getLogger("eventlog").warning("%s", error)
        except Exception:
            logging.getLogger("eventlog").exception("cannot import the task %s", path)

    def _await_enqueued_jobs(self) -> None:
        self._on_commit.flush()
        for outbox in self.outboxes.open_used() if self._is_bursting else ():
            outbox.catch_up(_RELAY_SECONDS)

    def _end_job(self, thread_ends: bool) -> None:
        try:
            self._await_enqueued_jobs()
        except TimeoutError:
            logging.getLogger("eventlog").exception("the worker may end before it has received all jobs")
        finally:
            self.connections.after_job(thread_ends=thread_ends)

    def _find_task(self, job: eventlog.JobRef[Any], queue_name: str) -> Task[..., Any]:
        path = job.task or ""
        if (declared := self._tasks.get((queue_name, path))) is not None:
            return declared[0].task
        try:
            return self._bind(import_task(path, may_be_alias=True), queue_name)
        except ImproperlyConfigured as error:
            raise TaskResultDoesNotExist(f"the task of job {job.id} is unknown: {error}") from error

    def _bind(self, task: Task[..., Any], queue_name: str) -> Task[..., Any]:
        """Returns the task without the options of one call."""
        return Task(
            func=task.func, backend=self._alias, queue_name=queue_name, takes_context=task.takes_context, priority=0,
            run_after=None,
        )  # fmt: skip


def _check_needs_no_arguments(task: Task[..., Any]) -> None:
    try:
        Signature(task.func).check((None,) if task.takes_context else (), {})
    except TypeError as error:
        raise ImproperlyConfigured(f"a scheduled task receives no arguments, but {task.name} is {error}") from None
