"""The state behind a `Queue`, which its tasks and workers share."""

from collections.abc import Callable
from datetime import datetime

from eventlog._base.time import from_millis
from eventlog._jobs.membership import Membership
from eventlog._jobs.outcomes import Outcomes
from eventlog._jobs.registry import Definition, Registry, Retries
from eventlog._topics.topic import Topic, log_of


class QueueState:
    def __init__(self, topic: Topic, group: str, registry: Registry, tries: int | None, backoff: float | None) -> None:
        self.log = log_of(topic)
        self.topic = topic
        self.name = topic.name
        self.retries = Retries(registry, tries, backoff)
        self.outcomes = Outcomes(topic, group)
        self.own_tasks: dict[str, Definition] = {}
        self.is_closed = False
        self._registry = registry
        self._runs: set[Membership] = set()

    def new_membership(self) -> Membership:
        return Membership(self.topic, self.outcomes.group, self.retries)

    def add_run(self, membership: Membership) -> None:
        self._runs.add(membership)
        if self.is_closed:
            membership.close()

    def remove_run(self, membership: Membership) -> None:
        self._runs.discard(membership)

    def close(self) -> None:
        self.is_closed = True
        for membership in self._runs.copy():
            membership.close()

    def due(self, when: float | datetime) -> datetime | None:
        """Returns the timestamp of a job that is due after some seconds or at a time. None: immediately."""
        if isinstance(when, datetime):
            return when
        return from_millis(self.log.native.now_millis() + round(when * 1000)) if when else None

    def add_task(self, task: Definition) -> None:
        self._check_settings(task)
        self._registry.add(task, self.log.sessions, self.own_tasks)

    def find_task(self, name: str, only_own: bool) -> Definition | None:
        if (task := self.own_tasks.get(name)) is not None or only_own:
            return task
        if (task := self._registry.find(name)) is None and self._registry.resolve is not None:
            self._registry.resolve(name)
            task = self._registry.find(name)
        return task

    def resolve_with(self, resolve: Callable[[str], None] | None) -> None:
        self._registry.resolve = resolve

    def tasks(self, only_own: bool) -> list[Definition]:
        return list((self.own_tasks if only_own else self._registry.all() | self.own_tasks).values())

    def check_tasks(self, only_own: bool) -> None:
        if not (tasks := self.tasks(only_own)):
            raise ValueError(f"the queue {self.name} has no task yet: import its tasks, or pass a function to its run")
        for task in tasks:
            self._check_settings(task)

    def _check_settings(self, task: Definition) -> None:
        """The library enforces the queue's settings, also after a crash. A task can only be stricter."""
        if task.tries is not None and task.tries > self.retries.tries:
            raise ValueError(
                f"the task {task.name} has tries={task.tries}, but its queue allows only {self.retries.tries}: "
                "pass the largest number to Log.queue"
            )
        if task.backoff is not None and task.backoff < self.retries.backoff:
            raise ValueError(
                f"the task {task.name} has backoff={task.backoff:g}, but its queue waits at least "
                f"{self.retries.backoff:g} s: pass the shortest backoff to Log.queue"
            )
