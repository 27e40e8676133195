"""Takes jobs for the threads of a run, from several queues in priority order.

A thread takes a job only when it can start it, so no job waits in a busy process while another one is idle. Of the
idle threads only one, the leader, waits for the queues, so a new job wakes one thread.
"""

import math
import threading
import time
from collections.abc import Sequence
from contextlib import suppress

from eventlog import _core
from eventlog._base.errors import Closed
from eventlog._base.waiting import monotonic, wait
from eventlog._jobs.job import Job
from eventlog._jobs.queue_state import QueueState
from eventlog._jobs.same_key import MAX_POLL_SECONDS, give_way
from eventlog._worker.attempt import Attempt, Handling
from eventlog._worker.unknown_tasks import MAX_DELAY_SECONDS, TaskAnnouncer, defer_unknown_task

_IDLE_CHECK_SECONDS = 0.005  # how often a leader with a timeout checks whether the other jobs have ended
_YIELD_SECONDS = 0.02  # how long a worker that lacks a task lets other idle workers go first


class Dispatcher:
    def __init__(
        self,
        queues: Sequence[QueueState],
        handling: Handling,
        *,
        threads: int,
        concurrency: int | None,
        max_jobs: int | None,
        timeout: float,
    ) -> None:
        """With `concurrency`, an async job continues without its thread, and `end_async` must be called after it."""
        self._members = [(queue, queue.new_membership()) for queue in queues]
        self._announcers = {queue: TaskAnnouncer(queue, handling.only_own_tasks) for queue in queues}
        self._handling = handling
        self._timeout = timeout
        self._jobs_left = max_jobs
        self._jobs_left_lock = threading.Lock()
        self._concurrency = concurrency or 0
        self._async_slots = None if concurrency is None else threading.Semaphore(concurrency)
        self._leader = threading.Lock()
        self._busy = threads  # the threads that are not waiting for a job, plus the async jobs
        self._busy_lock = threading.Lock()
        self._yields_until = -math.inf
        self._expects_job_at = -math.inf  # one that has given way to a running job; no timeout ends before it
        self.is_closed = False

    def join(self) -> bool:
        """Joins the groups of the queues. Returns False if all queues are closed."""
        for queue, membership in self._members:
            queue.add_run(membership)
        return bool(self._open_queues())

    def close(self) -> None:
        """Makes `next` return None. A signal handler may call it."""
        self.is_closed = True
        for _, membership in self._members:
            membership.close()

    def leave(self) -> None:
        self.close()
        for queue, membership in self._members:
            queue.remove_run(membership)

    def next(self) -> Attempt | None:
        """Waits for a job. Returns None when the run must end."""
        if attempt := self._take():
            return attempt
        self._add_busy(-1)
        with self._leader:
            try:
                return self._lead()
            finally:
                self._add_busy(1)

    def end_async(self) -> None:
        assert self._async_slots is not None
        self._add_busy(-1)
        self._async_slots.release()

    def await_async_jobs(self) -> None:
        """Call it after all threads have received None."""
        if self._async_slots is not None:
            for _ in range(self._concurrency):
                self._async_slots.acquire()

    def _lead(self) -> Attempt | None:
        deadline = math.inf  # the timeout begins when no job is running, because a job may enqueue another
        while natives := self._open_queues():
            if self._busy == 0:
                wake = deadline = max(min(deadline, monotonic() + self._timeout), self._expects_job_at)
            else:
                wake = math.inf if self._timeout == math.inf else monotonic() + _IDLE_CHECK_SECONDS
            if self._timeout > 0 or monotonic() < deadline:
                with suppress(Closed):
                    wait([native.fileno() for native in natives], wake)
                if monotonic() < self._yields_until:
                    time.sleep(_YIELD_SECONDS)
            if attempt := self._take():
                return attempt
            if monotonic() >= max(deadline, self._expects_job_at):
                self.close()
        return None

    def _open_queues(self) -> list[_core.Queue]:
        natives = []
        for _, membership in self._members:
            with suppress(Closed):
                natives.append(membership.open())
        return natives

    def _take(self) -> Attempt | None:
        if self._async_slots is None:
            return self._take_counted()
        self._async_slots.acquire()  # first, because the next job may be an async one
        attempt = None
        try:
            attempt = self._take_counted()
        finally:
            if attempt is not None and attempt.is_async:
                self._add_busy(1)
            else:
                self._async_slots.release()
        return attempt

    def _take_counted(self) -> Attempt | None:
        if self._jobs_left is None:
            return self._take_first()
        with self._jobs_left_lock:
            if attempt := self._take_first():
                self._jobs_left -= 1
                if self._jobs_left == 0:
                    self.close()
        return attempt

    def _take_first(self) -> Attempt | None:
        for queue, membership in self._members:
            try:
                self._announcers[queue].announce_if_due()
                while (hold := membership.open().take()) is not None:
                    attempt = Attempt(queue, Job(hold, queue.outcomes), self._handling)
                    if attempt.lacks_task:
                        defer_unknown_task(attempt)
                        self._yields_until = monotonic() + 2 * MAX_DELAY_SECONDS
                    elif not attempt.is_exclusive or (delay := give_way(attempt.job)) is None:
                        return attempt
                    elif delay <= MAX_POLL_SECONDS:
                        self._expects_job_at = monotonic() + delay + _IDLE_CHECK_SECONDS
            except Closed:
                membership.close()
        return None

    def _add_busy(self, count: int) -> None:
        with self._busy_lock:
            self._busy += count
