"""The settings of a backend, from its entry in TASKS. `eventlog` itself validates the values that are passed to it."""

import os
import sys
from collections.abc import Mapping
from datetime import timedelta
from importlib import import_module
from typing import Any, NamedTuple, Self

from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.db import connections
from django.utils.module_loading import import_string

from eventlog import Duration
from eventlog._database.kinds import DIALECTS
from eventlog.django._framework import task_backends

_TASK_DEFAULTS = {"tries": 20, "backoff": 1.0, "time_limit": None}
_TASK_OPTIONS = (*_TASK_DEFAULTS, "cron", "every", "zone", "missed", "overlap")
_HOOKS = ("around", "around_child")
_OPTIONS = (
    "directory", "in_memory", "keep", "imports", "tasks", "enqueue_on_commit", "outboxes", "database", "relay",
    "priorities", "unknown_task_timeout", *_TASK_DEFAULTS, *_HOOKS,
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
    outboxes: tuple[str, ...] | None  # the aliases of the databases whose transactions jobs join. None: all
    database: str | None  # the alias of the database through which all jobs go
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
        outboxes = _outboxes(options, where, on_commit)
        priorities = _priorities(options.get("priorities", {}), f"{where}['priorities']", queues)
        hooks = {name: options[name] for name in _HOOKS if options.get(name) is not None}
        if not all(isinstance(path, str) for path in hooks.values()):
            raise ImproperlyConfigured(f"{where} must name each hook by its dotted path, not {hooks!r}")
        return cls(
            queues, os.fspath(directory), in_memory, keep, imports, defaults, tasks, on_commit, outboxes, database,
            relay, priorities, options.get("unknown_task_timeout"), hooks,
        )  # fmt: skip

    def check_environment(self, others: Mapping[str, Options]) -> None:
        """Raises `ImproperlyConfigured` or `ImportError` if the directory, a database or an import cannot be used."""
        if os.path.exists(self.directory) and not os.path.isdir(self.directory):
            raise ImproperlyConfigured(f"{self.directory} is not a directory")
        for other, theirs in others.items():
            if os.path.realpath(theirs.directory) == os.path.realpath(self.directory):
                raise ImproperlyConfigured(f"the backend {other!r} has the same directory; each needs its own")
            if shared := set(self.outbox_aliases()) & set(theirs.outbox_aliases()):
                raise ImproperlyConfigured(
                    f"the backend {other!r} also uses the outbox of the database {min(shared)!r}, but an outbox has "
                    "one log: omit that database from the option 'outboxes' of one backend"
                )
        for alias in self.outbox_aliases():
            check_supports_outbox(alias)
        for name in self.imports:
            import_module(name)
        self.import_hooks()

    def import_hooks(self) -> dict[str, Any]:
        return {name: import_string(path) for name, path in self.hooks.items()}

    def queue_for(self, queue_name: str, priority: int) -> str:
        return next((name for name, priorities in self.priorities.items() if priority in priorities), queue_name)

    def outbox_aliases(self) -> tuple[str, ...]:
        """Returns the databases whose transactions jobs join, outside of tests."""
        if self.in_memory:
            return ()
        return tuple(filter(_is_durable, connections)) if self.outboxes is None else self.outboxes

    def uses_memory(self) -> bool:
        return is_under_test() if self.in_memory is None else self.in_memory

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


def options_by_backend() -> dict[str, Options]:
    """Of the project's eventlog backends."""
    found = {backend.alias: getattr(backend, "_options", None) for backend in task_backends.all()}
    return {alias: options for alias, options in found.items() if isinstance(options, Options)}


def check_supports_outbox(alias: str) -> None:
    if connections[alias].vendor not in DIALECTS:
        raise ImproperlyConfigured(
            f"jobs cannot join the transactions of the database {alias!r}, because an outbox needs SQLite or "
            f"PostgreSQL, not {connections[alias].display_name}. To accept that a crash directly after a commit loses "
            "its jobs, set the backend's option 'outboxes' to a list of the other databases, or to []"
        )


def _is_durable(alias: str) -> bool:
    connection: Any = connections[alias]
    is_in_memory = connection.vendor == "sqlite" and connection.is_in_memory_db()
    return not is_in_memory and connection.settings_dict["ENGINE"] != "django.db.backends.dummy"


def is_under_test() -> bool:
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


def _outboxes(options: Mapping[str, Any], where: str, on_commit: bool) -> tuple[str, ...] | None:
    database = options.get("database")
    if options.get("outboxes") is None:
        return (database,) if database is not None else None if on_commit else ()
    aliases = _names(options["outboxes"], f"{where}['outboxes']")
    if database is not None or (aliases and not on_commit):
        raise ImproperlyConfigured(f"{where}['outboxes'] excludes 'database', and needs 'enqueue_on_commit'")
    if unknown := [alias for alias in aliases if alias not in settings.DATABASES]:
        raise ImproperlyConfigured(f"{where}['outboxes'] must list keys of DATABASES, not {unknown[0]!r}")
    return aliases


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
