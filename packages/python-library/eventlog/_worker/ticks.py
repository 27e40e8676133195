"""Enqueues the scheduled tasks of a run's queues when they are due."""

import math
from collections.abc import Sequence

from eventlog._base.waiting import monotonic
from eventlog._jobs.codec import NO_ARGUMENTS
from eventlog._jobs.queue_state import QueueState
from eventlog._worker.ticker import ScheduledTask, Ticker


class Ticks:
    def __init__(self, queues: Sequence[QueueState], only_own_tasks: bool) -> None:
        entries = [
            ScheduledTask(queue, task.name, task.schedule, NO_ARGUMENTS, task.headers())
            for queue in queues
            for task in queue.tasks(only_own_tasks)
            if task.schedule is not None
        ]
        logs = {entry.queue.log for entry in entries}  # an application may open its directory several times
        self._tickers = [(log, Ticker(log, [entry for entry in entries if entry.queue.log is log])) for log in logs]
        self._due = -math.inf  # by the monotonic clock, because the log's clock may move back
        self._due_millis = 0.0  # by the log's clock, which a test may advance

    def enqueue_due(self) -> float:
        """Returns the seconds until the next tick."""
        if not self._tickers:
            return math.inf
        millis = self._tickers[0][0].native.now_millis()
        if monotonic() >= self._due or millis >= self._due_millis:
            seconds = min(ticker.tick() for _, ticker in self._tickers)
            self._due, self._due_millis = monotonic() + seconds, millis + 1000 * seconds
        return max(self._due - monotonic(), 0)
