"""The backend for Django's task framework."""

from collections.abc import Mapping, Sequence
from contextlib import nullcontext
from datetime import datetime
from typing import Any

from django.core import checks
from django.core.exceptions import ImproperlyConfigured
from django.utils import timezone

import eventlog
from eventlog._jobs.codec import without_subclasses
from eventlog.django._call_options import CallOptions
from eventlog.django._connections import close_before_fork
from eventlog.django._discovery import discover_tasks, import_task
from eventlog.django._framework import BaseTaskBackend, Task, TaskResult, TaskResultStatus, task_enqueued
from eventlog.django._options import Options, options_by_backend
from eventlog.django._results import for_project, new_result, update
from eventlog.django._store import Store


class EventlogBackend(BaseTaskBackend):
    """Stores each Django queue in the job queue `django.<name>` of a log, which it opens on first use.

    The log is reopened after a fork, so `gunicorn --preload` and uWSGI need no configuration.

    Workers poll the queues in order. The option 'priorities' maps the priority of a task to a queue.
    """

    supports_defer = True
    supports_async_task = True
    supports_get_result = True

    def __init__(self, alias: str, params: dict[str, Any]) -> None:
        self._options = Options.parse(alias, params)
        self.supports_priority = bool(self._options.priorities)
        super().__init__(alias, params)

    @property
    def log(self) -> eventlog.Log:
        """The backend's log, for example for a backup."""
        return self._store.log

    def queue(self, name: str = "default") -> eventlog.Queue:
        """Returns the job queue of a Django queue, to count, cancel or redrive its jobs. A result's ID is a job ID."""
        store = self._store
        store.prepare_to_read()
        return store.queues[self._check_queue(name)]

    @property
    def outbox(self) -> eventlog.Outbox:
        """The outbox of the default database or the option 'database', for its backlog and for your own events.

        Its relay runs in the workers and in the processes that enqueue jobs, on one connection with the database's
        Django settings. In PostgreSQL, the table follows `search_path`, so projects in separate schemas have their own.
        """
        if (outbox := self._store.outboxes.main()) is None:
            raise ImproperlyConfigured("the default database has no outbox: it is not in 'outboxes', or this is a test")
        return outbox

    def enqueue[T](self, task: Task[..., T], args: Sequence[Any], kwargs: Mapping[str, Any]) -> TaskResult[T]:
        """Adds the job to the caller's transaction, or stores it immediately if there is none.

        With several transactions, it joins the last to commit. If that has no outbox, the job is stored afterwards, and
        the `atomic` block raises any error. The transaction that wraps a `TestCase` does not count.
        """
        self.validate_task(task)
        result = new_result(task, args, kwargs, id="", status=TaskResultStatus.READY, enqueued_at=None)
        at = task.run_after
        if at is not None and timezone.is_naive(at):
            at = timezone.make_aware(at, timezone.get_default_timezone())

        store = self._store
        options = CallOptions(store.now(), task.queue_name, task.priority, task.run_after)

        def on_enqueued(id: str) -> None:
            update(result, id=id, enqueued_at=for_project(options.enqueued_at))
            task_enqueued.send(type(self), task_result=result)

        queue_name = self._options.queue_for(task.queue_name, task.priority)
        declared = store.declare(task, queue_name).options(at=at, headers=options.to_headers())
        args, kwargs = without_subclasses(result.args), without_subclasses(result.kwargs)  # Django accepts them
        update(result, id=store.enqueue(declared, args, kwargs, on_enqueued))
        return result

    def get_result(self, result_id: str) -> TaskResult[Any]:
        return self._store.read_result(str(result_id))

    def work(
        self, queues: Sequence[str] = (), *, burst: bool = False, worker_id: str | None = None, **capacity: Any
    ) -> None:
        """Runs a worker for these queues or for all, as `manage.py eventlog_worker` does.

        burst: returns when no job is due. worker_id: for `TaskResult.worker_ids`; by default the host and the process
        ID. The other arguments are those of `Log.run`. With a log in memory, the tasks use the caller's database
        connections. With `processes`, the worker closes its connections and connection pools before it forks.

        It registers the tasks of all loaded modules, and imports any other task by the name in its job. The command
        prints messages about its start and its tasks, except with `--verbosity 0`, if `LOGGING` configures the logger,
        or under `call_command` without `stdout`.
        """
        names = [self._check_queue(name) for name in dict.fromkeys(queues)] or self._options.queues
        if not (tasks := discover_tasks(self._options)):
            raise ImproperlyConfigured(
                "there are no tasks: declare them in an application's tasks.py, or set 'imports'"
            )
        store = self._store
        for name in names:
            for task in tasks:
                store.declare(task, name)
        store.import_unknown_tasks()
        store.worker_id = worker_id
        store.prepare_to_read()
        opened = [store.open_queue(name, timeout=0 if burst else None) for name in names]
        if capacity.get("processes") is not None:
            if self._options.uses_memory():
                raise ValueError("processes cannot share a log in memory: set the option 'in_memory' to False")
            close_before_fork()
        sharing = store.connections.sharing() if self._options.uses_memory() else nullcontext()
        with sharing, store.outboxes.relaying(), store.bursting() if burst else nullcontext():
            store.log.run(*opened, **self._options.import_hooks() | capacity)

    def clear(self, *, now: datetime | None = None) -> None:
        """For tests: replaces the log in memory with an empty one. With `now`, only `log.advance` moves its clock."""
        if not self._options.uses_memory():
            raise RuntimeError(f"clear needs a log in memory, but this backend uses {self._options.directory}")
        Store.of(self.alias, self._options, anew=True, now=now)

    def check(self, **kwargs: Any) -> list[checks.CheckMessage]:
        """Validates the settings on a temporary log, so that a check does not create the directory."""
        subject = "OPTIONS"
        try:
            others = {alias: each for alias, each in options_by_backend().items() if alias != self.alias}
            self._options.check_environment(others)
            with eventlog.memory() as log:
                store = Store(self.alias, self._options, log)
                log.queue("defaults").task(name="defaults", time_limit=self._options.defaults["time_limit"])
                for subject in self._options.tasks:
                    task = import_task(subject)
                    store.declare(task, self._check_queue(self._options.queue_for(task.queue_name, task.priority)))
        except (ImproperlyConfigured, ImportError, TypeError, ValueError) as error:
            return [checks.Error(f"{subject}: {error}", obj=f"TASKS[{self.alias!r}]", id="eventlog.E001")]
        return []

    @property
    def _store(self) -> Store:
        return Store.of(self.alias, self._options)

    def _check_queue(self, name: str) -> str:
        if name not in self._options.queues:
            raise ValueError(f"the queue {name!r} is not in QUEUES, which lists {', '.join(self._options.queues)}")
        return name
