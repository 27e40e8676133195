"""Runs the jobs of each thread of a run in a child process."""

from collections.abc import Callable
from functools import partial

from eventlog._worker.child import Child
from eventlog._worker.dispatcher import Dispatcher
from eventlog._worker.executor import Executor
from eventlog._worker.running_jobs import RunningJobs


class ProcessExecutor(Executor):
    runs_tasks_here = False
    exempts_after = 1.0  # isolating a shorter job costs less than a write for each job

    def __init__(self, dispatcher: Dispatcher, running: RunningJobs, new_child: Callable[[], Child]) -> None:
        super().__init__(dispatcher, running)
        self._new_child = new_child
        self._children: list[Child] = []

    def work(self) -> None:
        self._children.append(child := self._new_child())
        try:
            while self._execute_next(child):
                pass
        finally:
            child.close()

    def kill(self) -> None:
        for child in self._children:
            child.kill()

    def _execute_next(self, child: Child) -> bool:
        if not self._dispatcher.is_closed:
            child.prepare()
        if (attempt := self._dispatcher.next()) is None:
            return False
        self._running.start_in_child(attempt)
        return self._complete(attempt, partial(child.run, attempt))
