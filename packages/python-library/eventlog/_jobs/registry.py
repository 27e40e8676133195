"""The tasks and retry settings of a queue, shared by a process's `Queue` objects with one log, topic and group."""

import threading
from collections.abc import Callable, Hashable
from types import FunctionType
from typing import NamedTuple
from weakref import WeakValueDictionary

from eventlog._base.per_process import PerProcess
from eventlog._jobs.job import MODULE_HEADER, TASK_HEADER
from eventlog._jobs.retry_policy import RetryPolicy
from eventlog._jobs.schedule import Schedule
from eventlog._jobs.signature import Signature
from eventlog._topics.session import Sessions


class Definition(NamedTuple):
    """A function that processes jobs. A setting that is None is the queue's."""

    name: str
    function: Callable[..., object]
    is_async: bool
    tries: int | None = None
    backoff: float | None = None
    time_limit: float | None = None
    schedule: Schedule | None = None
    signature: Signature | None = None  # None if the function receives the job itself
    module: str | None = None  # None if the name alone identifies the task

    def headers(self) -> dict[str, str]:
        """Returns the headers by which a job refers to the task."""
        return {TASK_HEADER: self.name} | ({} if self.module is None else {MODULE_HEADER: self.module})

    def accepts(self, module: bytes | None) -> bool:
        """Whether a job with this task's name and this MODULE_HEADER means this function."""
        return module is None or self.module is None or module == self.module.encode()


class Registry:
    def __init__(self) -> None:
        self.tries = 20  # these three are the last values that a call of `Log.queue` has passed
        self.backoff = 1.0
        self.unknown_task_timeout = 8 * 3600.0
        self.resolve: Callable[[str], None] | None = None  # may declare a task that a job names
        self._tasks: dict[str, tuple[Definition, Sessions]] = {}

    @staticmethod
    def of(log: Hashable, topic: str, group: str) -> Registry:
        """Returns the registry of a queue, which exists while a `Log` refers to it. `log` identifies the directory."""
        with _lock.get():
            return _registries.setdefault((log, topic, group), Registry())

    def add(self, task: Definition, log: Sessions, own: dict[str, Definition]) -> None:
        """Also adds the task to `own`, the tasks of one `Queue` object. Raises `ValueError` if its name is taken."""
        with _lock.get():
            taken = own.get(task.name)
            if taken is None and (taken := self.find(task.name)) is not None:
                is_same_log = self._tasks[task.name][1] is log
                taken = None if _is_redefinition(taken.function, task.function, is_same_log) else taken
            if taken is not None:
                raise ValueError(
                    f"the queue already has a task named {task.name!r}, {_describe(taken.function)}; "
                    f"pass another name= for {_describe(task.function)}"
                )
            self._tasks[task.name] = (task, log)
            own[task.name] = task

    def find(self, name: str) -> Definition | None:
        entry = self._tasks.get(name)
        return None if entry is None or entry[1].is_closed else entry[0]

    def all(self) -> dict[str, Definition]:
        return {name: task for name, (task, log) in self._tasks.copy().items() if not log.is_closed}


class Retries:
    """The retry settings of one `Queue` object. Those that it lacks follow the registry, in any import order."""

    def __init__(self, registry: Registry, tries: int | None, backoff: float | None) -> None:
        self._registry = registry
        self._tries = tries
        self._backoff = backoff

    @property
    def tries(self) -> int:
        return self._tries or self._registry.tries

    @property
    def backoff(self) -> float:
        return self._backoff or self._registry.backoff

    @property
    def unknown_task_timeout(self) -> float:
        return self._registry.unknown_task_timeout

    def policy_of(self, task: Definition | None) -> RetryPolicy:
        return RetryPolicy((task and task.tries) or self.tries, (task and task.backoff) or self.backoff)


_registries: WeakValueDictionary[tuple[Hashable, str, str], Registry] = WeakValueDictionary()
_lock = PerProcess(threading.RLock)


def _is_redefinition(old: Callable[..., object], new: Callable[..., object], is_same_log: bool) -> bool:
    """Returns whether the same `def` has run again, as in a module that is imported both by name and as `__main__`."""
    import inspect

    if old == new:
        return True
    if not isinstance(old, FunctionType) or not isinstance(new, FunctionType):
        return False  # for example, the same method of two objects
    old, new = inspect.unwrap(old), inspect.unwrap(new)
    if not isinstance(old, FunctionType) or not isinstance(new, FunctionType):
        return False
    # Within one log, a function that declares a task may have been called with different arguments.
    is_nested = is_same_log and "<locals>" in new.__qualname__
    return not is_nested and old.__code__ == new.__code__ and old.__code__.co_filename == new.__code__.co_filename


def _describe(function: Callable[..., object]) -> str:
    name = getattr(function, "__qualname__", None)
    return repr(function) if name is None else f"{getattr(function, '__module__', None)}.{name}"
