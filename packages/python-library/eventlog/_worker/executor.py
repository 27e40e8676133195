"""Executors run the jobs that the threads of a run take. This one runs them on those threads."""

import math
import time
from abc import ABC, abstractmethod
from collections.abc import Callable

from eventlog._base.gevent import has_greenlets
from eventlog._worker.attempt import Attempt
from eventlog._worker.dispatcher import Dispatcher
from eventlog._worker.failure import Ending, Failure
from eventlog._worker.running_jobs import RunningJobs


class Executor(ABC):
    runs_tasks_here = True
    exempts_after = math.inf
    """After how many seconds a job is declared unable to kill the worker, so that it is retried without isolation."""

    def __init__(self, dispatcher: Dispatcher, running: RunningJobs) -> None:
        self._dispatcher = dispatcher
        self._running = running

    @abstractmethod
    def work(self) -> None:
        """Runs jobs on one thread of the run, until the dispatcher has no more or the thread has been replaced."""

    def occupies_thread(self, attempt: Attempt) -> bool:
        return True

    def kill(self) -> None:  # noqa: B027
        """Ends the running jobs if that is possible."""

    def close(self, then: Callable[[], None]) -> None:
        """Is called after `work` has returned on all threads. Does not block. Calls `then` once all jobs have ended."""
        then()

    def _complete(self, attempt: Attempt, run: Callable[[], Ending]) -> bool:
        """Runs a started job, and acknowledges it. Returns whether the thread continues."""
        try:
            ending = attempt.check_tries() or run()
        except BaseException as failure:  # of the worker, such as a failed fork
            failure.add_note(f"while running {attempt.name}")
            self._running.finish(attempt, Failure.of(failure))
            raise
        # Under gevent, Ctrl-C interrupts whichever greenlet is running.
        is_interrupted = isinstance(ending, Failure) and isinstance(ending.error, KeyboardInterrupt)
        is_replaced = self._running.finish(attempt, ending)
        if is_interrupted and self.runs_tasks_here:
            raise KeyboardInterrupt
        return not is_replaced


class ThreadExecutor(Executor):
    def work(self) -> None:
        yields = has_greenlets()
        while self._execute(self._dispatcher.next()):
            if yields:
                time.sleep(0)  # otherwise a backlog would starve the other greenlets

    def _execute(self, attempt: Attempt | None) -> bool:
        if attempt is None:
            return False
        self._running.start_here(attempt)
        return self._complete(attempt, attempt.run)
