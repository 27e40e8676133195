"""A run of a worker: its threads, its schedules and its end."""

import logging
import math
import os
import signal
import sys
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from eventlog import _core
from eventlog._base.arguments import check_number
from eventlog._base.errors import Closed, Error, logger
from eventlog._base.gevent import has_greenlets
from eventlog._base.interrupts import Latch, deferring_interrupts
from eventlog._jobs.queue_state import QueueState
from eventlog._worker.attempt import Attempt, Handling
from eventlog._worker.dispatcher import Dispatcher
from eventlog._worker.executor import Executor, ThreadExecutor
from eventlog._worker.exit_guard import reporting_exits
from eventlog._worker.running_jobs import RunningJobs
from eventlog._worker.shutdown import Shutdown, current_shutdown
from eventlog._worker.ticks import Ticks
from eventlog._worker.time_limit import GRACE_SECONDS

# How often the calling thread checks time limits and signals. A signal that is delivered to another thread does not
# interrupt its wait.
_CHECK_SECONDS = 0.1


class Capacity(NamedTuple):
    """The arguments of `Log.run` that limit a run."""

    threads: int = 1
    processes: int | None = None
    concurrency: int | None = None
    max_jobs: int | None = None
    replaces_stuck_threads: bool = False  # otherwise a task that ignores its time limit ends the run

    def check(self) -> None:
        check_number(self.threads, "threads", 1, 10_000)
        if self.concurrency is not None:
            check_number(self.concurrency, "concurrency", 1, 100_000)
        if self.max_jobs is not None:
            check_number(self.max_jobs, "max_jobs", 1)
        if self.processes is None:
            return
        check_number(self.processes, "processes", 1, 1_000)
        if self.threads != 1 or self.concurrency is not None:
            raise ValueError("processes cannot be combined with threads or concurrency: each runs one job at a time")
        if sys.platform == "win32":
            raise ValueError("processes needs fork, which Windows lacks: use threads, or start several workers")
        if has_greenlets():
            raise ValueError("processes cannot be used under gevent: start several workers instead")

    def __str__(self) -> str:
        if self.processes is not None:
            return f"processes={self.processes}"
        return f"threads={self.threads}" + ("" if self.concurrency is None else f", concurrency={self.concurrency}")


class Run:
    """Jobs never run on the thread that calls `run`, so that Ctrl-C interrupts none of them."""

    def __init__(self, queues: Sequence[QueueState], handling: Handling, capacity: Capacity, timeout: float) -> None:
        capacity.check()
        handling.check()
        if handling.function is None:
            for queue in queues:
                queue.check_tasks(handling.only_own_tasks)
        self._queues = queues
        self._handling = handling
        self._capacity = capacity
        self._threads = capacity.processes or capacity.threads
        self._dispatcher = Dispatcher(
            queues,
            handling,
            threads=self._threads,
            concurrency=capacity.concurrency,
            max_jobs=None if capacity.processes else capacity.max_jobs,
            timeout=timeout,
        )
        self._running = RunningJobs()
        self._executor: Executor = ThreadExecutor(self._dispatcher, self._running)  # until the start
        self._users = 1  # the worker threads, and the calling thread until it has started them
        self._users_lock = threading.Lock()
        self._has_ended = Latch()
        self._is_starting = True
        self._is_stopping = False
        self._failure: BaseException | None = None

    def run(self, on_start: Callable[[], None] = lambda: None) -> None:
        """Calls `on_start` once the first ticks are enqueued and the threads are taking jobs."""
        shutdown = current_shutdown()
        if threading.current_thread() is threading.main_thread():
            with shutdown.at_sigterm():
                self._run_on_main_thread(shutdown, on_start)
        else:
            self._run(shutdown, on_start, is_main=False)
        if self._failure is not None:
            raise self._failure

    def stop(self) -> None:
        """Lets the running jobs finish, and takes no more. A signal handler may call it."""
        self._is_stopping = True
        self._dispatcher.close()

    def abandon(self) -> None:
        """Ends `run` without waiting for the running jobs."""
        self.stop()
        if not self._has_ended.is_set:
            for attempt in self._running.all():
                logger.error("the worker ends without waiting for %s, which loses this try", attempt.name)
            self._executor.kill()
            self._has_ended.set()

    # --- the calling thread

    def _run_on_main_thread(self, shutdown: Shutdown, on_start: Callable[[], None]) -> None:
        """After a signal, also waits for the runs of other threads, which may be daemons."""
        try:
            try:
                self._run(shutdown, on_start, is_main=True)
            finally:
                while shutdown.is_requested and shutdown.runs and not self._has_given_up(shutdown):
                    time.sleep(0.01)
        finally:
            if shutdown.is_requested:
                shutdown.abandon()

    def _run(self, shutdown: Shutdown, on_start: Callable[[], None], *, is_main: bool) -> None:
        watched = shutdown if is_main else None
        with shutdown.including(self), reporting_exits():
            try:
                ticks = self._start()
                self._end_start()
                on_start()
                self._supervise(ticks, watched)
            except BaseException as error:
                try:
                    if is_main and isinstance(error, KeyboardInterrupt):
                        shutdown.request()
                    self.stop()
                    self._end_start()
                    self._supervise(None, watched)
                except BaseException:  # a second Ctrl-C
                    self.abandon()
                    shutdown.abandon()
                    raise
                raise
            finally:
                self._dispatcher.leave()
                logger.info("worker %d has stopped", os.getpid())

    def _start(self) -> Ticks | None:
        try:
            if not self._dispatcher.join():
                return None
            ticks = Ticks(self._queues if self._handling.function is None else [], self._handling.only_own_tasks)
            ticks.enqueue_due()
            self._log_start()
            with deferring_interrupts():
                self._start_threads()
            return ticks
        except Closed:
            return None

    def _end_start(self) -> None:
        with deferring_interrupts():
            if self._is_starting:
                self._is_starting = False
                self._leave()

    def _log_start(self) -> None:
        if not logger.isEnabledFor(logging.INFO):
            return
        logger.info("worker %d starts with %s", os.getpid(), self._capacity)
        for queue in self._queues:
            tasks = [] if self._handling.function else queue.tasks(self._handling.only_own_tasks)
            names = sorted(task.name + (f" ({task.schedule.text})" if task.schedule else "") for task in tasks)
            logger.info("queue %s: %s", queue.name, ", ".join(names) or "all jobs")

    def _start_threads(self) -> None:
        _core.report_crashes()
        self._executor = self._new_executor()
        for number in range(self._threads):
            self._start_thread(str(number))

    def _new_executor(self) -> Executor:
        """The imports are local, because asyncio and the modules for child processes are slow to load."""
        capacity = self._capacity
        if capacity.processes is not None:
            from eventlog._worker.child import Child
            from eventlog._worker.process_executor import ProcessExecutor

            new_child = partial(Child, self._queues, self._handling, capacity.max_jobs)
            return ProcessExecutor(self._dispatcher, self._running, new_child)
        if capacity.concurrency is not None:
            from eventlog._worker.async_executor import AsyncExecutor

            return AsyncExecutor(self._dispatcher, self._running, capacity.concurrency, self._handling.loop, self._fail)
        return self._executor

    def _start_thread(self, name: str) -> None:
        thread = threading.Thread(target=self._work, name=f"eventlog-worker-{name}", daemon=True)
        with deferring_interrupts():
            with self._users_lock:
                self._users += 1
            try:
                thread.start()
            except RuntimeError:  # too many threads
                self._leave()
                raise

    def _supervise(self, ticks: Ticks | None, shutdown: Shutdown | None) -> None:
        until_tick = 0.0
        while not self._has_ended.wait(min(until_tick, _CHECK_SECONDS)):
            if shutdown is not None and self._has_given_up(shutdown):
                return
            if self._are_all_jobs_stuck():
                self._has_ended.set()
            # A supervisor may kill a worker that takes too long to stop.
            self._running.exempt(older_than=0 if self._is_stopping else self._executor.exempts_after)
            until_tick = math.inf
            if ticks is not None and not self._is_stopping:
                with suppress(Closed):
                    until_tick = ticks.enqueue_due()

    def _has_given_up(self, shutdown: Shutdown) -> bool:
        """Abandons all runs after a repeated SIGTERM."""
        if not shutdown.is_overdue():
            return False
        shutdown.abandon()
        self._failure = SystemExit(128 + signal.SIGTERM)
        return True

    def _are_all_jobs_stuck(self) -> bool:
        """Enforces time limits. Returns whether the run is stopping, and waits only for jobs that ignore theirs."""
        running = self._running.all()
        stuck = [attempt for attempt in running if (limit := attempt.limit) is not None and limit.enforce()]
        if self._capacity.replaces_stuck_threads:
            for attempt in stuck:
                self._replace_thread(attempt)
        elif stuck and self._failure is None:
            message = f"{_describe_stuck(stuck)}; with processes=, the worker would kill it and continue"
            logger.error("%s", message)
            self._fail(Error(message, "TIMED_OUT"))
        return self._is_stopping and bool(stuck) and len(stuck) == len(running)

    def _replace_thread(self, attempt: Attempt) -> None:
        if not self._running.replace(attempt):
            return
        if self._executor.occupies_thread(attempt):
            self._start_thread("replacement")
        logger.error("%s; it is retried when it returns", _describe_stuck([attempt]))

    # --- the other threads

    def _work(self) -> None:
        try:
            self._executor.work()
        except BaseException as failure:
            self._fail(failure)
        finally:
            self._leave()

    def _fail(self, failure: BaseException) -> None:
        if self._failure is None:
            self._failure = failure
        self.stop()

    def _leave(self) -> None:
        with self._users_lock:
            self._users -= 1
            if self._users > 0:
                return
        self._executor.close(self._has_ended.set)


def _describe_stuck(attempts: Sequence[Attempt]) -> str:
    names = ", ".join(attempt.name for attempt in attempts)
    return f"{names} is still running {GRACE_SECONDS:g} s after its time limit and cannot be interrupted"
