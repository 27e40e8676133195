"""The jobs that a run has started and not yet acknowledged."""

import threading
from contextlib import suppress

from eventlog import _core
from eventlog._base.errors import Error
from eventlog._base.waiting import monotonic
from eventlog._jobs.job import claim_of
from eventlog._worker.attempt import Attempt
from eventlog._worker.failure import Ending
from eventlog._worker.time_limit import TimeLimit


class RunningJobs:
    def __init__(self) -> None:
        self._running: dict[Attempt, int | None] = {}  # with its crash note
        self._seen: dict[Attempt, float | None] = {}  # when `exempt` first saw it; None once it is exempt
        self._replaced: set[Attempt] = set()
        self._replaced_lock = threading.Lock()

    def all(self) -> list[Attempt]:
        return list(self._running.copy())

    def start_here(self, attempt: Attempt) -> None:
        """Adds a job that runs in this process."""
        if attempt.time_limit is not None:
            attempt.limit = TimeLimit(attempt.time_limit)
        self._running[attempt] = _core.add_crash_note(attempt.name)

    def start_in_child(self, attempt: Attempt) -> None:
        self._running[attempt] = None

    def finish(self, attempt: Attempt, ending: Ending) -> bool:
        """Acknowledges the job. Returns whether `replace` has been called for it."""
        attempt.limit = None
        try:
            attempt.settle(ending)
        finally:
            if (note := self._running.pop(attempt)) is not None:
                _core.remove_crash_note(note)
        if attempt.time_limit is None:
            return False
        with self._replaced_lock:
            was_replaced = attempt in self._replaced
            self._replaced.discard(attempt)
        return was_replaced

    def replace(self, attempt: Attempt) -> bool:
        """Notes that the run continues without a stuck job. Returns False if it has been noted, or has finished."""
        with self._replaced_lock:
            is_new = attempt in self._running and attempt not in self._replaced
            if is_new:
                self._replaced.add(attempt)
        return is_new

    def exempt(self, older_than: float) -> None:
        """Tells the log that these jobs are not the cause if the worker dies. Only one thread may call it."""
        now = monotonic()
        self._seen = {attempt: self._seen.get(attempt, now) for attempt in self.all()}
        for attempt, since in self._seen.items():
            if since is not None and now - since >= older_than:
                self._seen[attempt] = None
                with suppress(Error):  # it has just finished, or its acknowledgement will report the error
                    claim_of(attempt.job).held().exempt()
