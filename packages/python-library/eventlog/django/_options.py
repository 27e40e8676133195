"""The settings of a backend, from its entry in TASKS. `eventlog` itself validates the values that are passed to it."""

import os
import sys
from collections.abc import Mapping
from datetime import timedelta
from importlib import import_module
from typing import Any, NamedTuple, Self

from django.apps import apps
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.utils.module_loading import import_string

from eventlog import Duration

_OUTBOX_APP = "eventlog.django.outbox"
_TASK_DEFAULTS = {"tries": 20, "backoff": 1.0, "time_limit": None}
_TASK_OPTIONS = (*_TASK_DEFAULTS, "cron", "every", "zone", "missed", "overlap")
_HOOKS = ("around", "around_child")
_OPTIONS = (
    "directory", "in_memory", "keep", "imports", "tasks", "enqueue_on_commit", "database", "relay", "priorities",
    "unknown_task_timeout", *_TASK_DEFAULTS, *_HOOKS,
)  # fmt: skip


class Options(NamedTuple):
    queues: tuple[str, ...]  # in priority order
    directory: str
    in_memory: bool | None  # None: under Django's test environment
    keep: Duration | None
    imports: tuple[str, ...]
    defaults: dict[str, Any]  # keyword arguments of Queue.task
    tasks: dict[str, dict[str, Any]]  # the same, by the path of the task
    enqueue_on_commit: bool
    database: str | None  # the alias of the database with the outbox
    relay: bool
    priorities: dict[str, range]  # by queue
    unknown_task_timeout: Duration | None
    hooks: dict[str, str]  # dotted paths, by the argument of Log.run

    @classmethod
    def parse(cls, alias: str, params: Mapping[str, Any]) -> Self:
        where = f"TASKS[{alias!r}]"
        queues = _names(params.get("QUEUES", ["default"]), f"{where}['QUEUES']")
        if not queues:
            raise ImproperlyConfigured(f"{where}['QUEUES'] must list the queues, because workers poll them in order")
        where += "['OPTIONS']"
        options = _mapping(params.get("OPTIONS", {}), where, _OPTIONS)
        directory = options.get("directory")
        if not isinstance(directory, str | os.PathLike) or not os.path.isabs(directory):
            raise ImproperlyConfigured(
                f"{where}['directory'] must be an absolute path such as BASE_DIR / 'jobs', not {directory!r}"
            )
        if not isinstance(in_memory := options.get("in_memory"), bool | None):
            raise ImproperlyConfigured(f"{where}['in_memory'] must be True, False or None, not {in_memory!r}")
        defaults = _TASK_DEFAULTS | {name: options[name] for name in _TASK_DEFAULTS if options.get(name) is not None}
        tasks = {}
        for path, given in _mapping(options.get("tasks", {}), f"{where}['tasks']").items():
            own = _mapping(given, f"{where}['tasks'][{path!r}]", _TASK_OPTIONS)
            zone = {} if own.get("cron") is None else {"zone": settings.TIME_ZONE}
            unset = [name for name in own if own[name] is None and name != "time_limit"]
            tasks[path] = defaults | zone | {name: own[name] for name in own if name not in unset}
        imports = _names(options.get("imports", []), f"{where}['imports']")
        keep = options.get("keep")
        on_commit, database, relay = _transaction_options(options, where)
        priorities = _priorities(options.get("priorities", {}), f"{where}['priorities']", queues)
        hooks = {name: options[name] for name in _HOOKS if options.get(name) is not None}
        if not all(isinstance(path, str) for path in hooks.values()):
            raise ImproperlyConfigured(f"{where} must name each hook by its dotted path, not {hooks!r}")
        return cls(
            queues, os.fspath(directory), in_memory, keep, imports, defaults, tasks, on_commit, database, relay,
            priorities, options.get("unknown_task_timeout"), hooks,
        )  # fmt: skip

    def check_environment(self, alias: str) -> None:
        """Raises `ImproperlyConfigured` or `ImportError` if a worker could not use the directory or the imports."""
        if os.path.exists(self.directory) and not os.path.isdir(self.directory):
            raise ImproperlyConfigured(f"{self.directory} is not a directory")
        for other, params in getattr(settings, "TASKS", {}).items():
            theirs = params.get("OPTIONS", {}).get("directory") if other != alias else None
            if isinstance(theirs, str | os.PathLike) and os.path.realpath(theirs) == os.path.realpath(self.directory):
                raise ImproperlyConfigured(f"the backend {other!r} has the same directory; each needs its own")
            if (
                other != alias
                and self.database is not None
                and params.get("OPTIONS", {}).get("database") == self.database
            ):
                raise ImproperlyConfigured(f"the backend {other!r} has the same database, but an outbox has one log")
        if self.database is not None and not apps.is_installed(_OUTBOX_APP):
            raise ImproperlyConfigured(
                f"'database' needs {_OUTBOX_APP!r} in INSTALLED_APPS, whose migration creates a table"
            )
        for name in self.imports:
            import_module(name)
        self.import_hooks()

    def import_hooks(self) -> dict[str, Any]:
        return {name: import_string(path) for name, path in self.hooks.items()}

    def queue_for(self, queue_name: str, priority: int) -> str:
        return next((name for name, priorities in self.priorities.items() if priority in priorities), queue_name)

    def uses_memory(self) -> bool:
        return _is_under_test() if self.in_memory is None else self.in_memory

    def for_queue(self) -> dict[str, Any]:
        """Returns the keyword arguments of Log.queue. A task cannot have more tries or less backoff than its queue."""
        every = [self.defaults, *self.tasks.values()]
        backoffs = [task["backoff"] for task in every]
        return {
            "tries": max(task["tries"] for task in every),
            "backoff": min(each.total_seconds() if isinstance(each, timedelta) else each for each in backoffs),
            "unknown_task_timeout": self.unknown_task_timeout,
        }

    def attempts_retention(self, keep: float) -> float:
        """In seconds. The attempts of a job must outlast its retries, which are at most an hour apart."""
        return float(keep + self.for_queue()["tries"] * 3600)

    def for_task(self, path: str, *, scheduled: bool) -> dict[str, Any]:
        """Returns the keyword arguments of Queue.task, with the task's schedule only if `scheduled` is set."""
        options = self.tasks.get(path, self.defaults)
        return {name: value for name, value in options.items() if scheduled or name in _TASK_DEFAULTS}


def _is_under_test() -> bool:
    """Django's test runner and pytest-django call setup_test_environment, which has no public indicator."""
    return hasattr(getattr(sys.modules.get("django.test.utils"), "_TestState", None), "saved_data")


def _transaction_options(options: Mapping[str, Any], where: str) -> tuple[bool, str | None, bool]:
    on_commit, database = options.get("enqueue_on_commit", True), options.get("database")
    if not isinstance(on_commit, bool):
        raise ImproperlyConfigured(f"{where}['enqueue_on_commit'] must be True or False, not {on_commit!r}")
    if database is not None and (not isinstance(database, str) or database not in settings.DATABASES):
        raise ImproperlyConfigured(f"{where}['database'] must be a key of DATABASES, not {database!r}")
    if not isinstance(relay := options.get("relay", True), bool) or (not relay and database is None):
        raise ImproperlyConfigured(f"{where}['relay'] must be True, or False together with 'database', not {relay!r}")
    return on_commit, database, relay


def _priorities(value: object, where: str, queues: tuple[str, ...]) -> dict[str, range]:
    taken: set[int] = set()
    for name, priorities in _mapping(value, where).items():
        if name not in queues:
            raise ImproperlyConfigured(f"{where} names the queue {name!r}, which is not in QUEUES")
        if not isinstance(priorities, range) or not priorities or max(abs(priorities[0]), abs(priorities[-1])) > 100:
            raise ImproperlyConfigured(f"{where}[{name!r}] must be a range from -100 to 100, such as range(1, 101)")
        if not taken.isdisjoint(priorities):
            raise ImproperlyConfigured(f"{where} assigns the priority {min(taken & set(priorities))} to two queues")
        taken.update(priorities)
    return dict(_mapping(value, where))


def _names(value: object, where: str) -> tuple[str, ...]:
    if not isinstance(value, list | tuple) or not all(isinstance(name, str) and name for name in value):
        raise ImproperlyConfigured(f"{where} must be a list of names, not {value!r}")
    return tuple(dict.fromkeys(value))


def _mapping(value: object, where: str, known: tuple[str, ...] | None = None) -> Mapping[str, Any]:
    if not isinstance(value, Mapping):
        raise ImproperlyConfigured(f"{where} must be a dict, not {value!r}")
    for name in value:
        if known is not None and name not in known:
            raise ImproperlyConfigured(f"{where} has the unknown option {name!r}; the options are {', '.join(known)}")
    return value
