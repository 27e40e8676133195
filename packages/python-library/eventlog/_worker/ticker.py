"""Scheduled tasks. Every worker attempts every tick, and a conditional write lets exactly one of them enqueue it.

The compacted topic `<queue>.schedules` stores each task's progress under the task's name. One atomic write appends the
jobs and the new progress, with the version of the progress that it has read. All times are milliseconds since 1970.
"""

import json
from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from eventlog import _core
from eventlog._base.errors import Conflict, Error, logger
from eventlog._base.time import from_millis
from eventlog._jobs.call import require_key_index
from eventlog._jobs.job import IMMEDIATE
from eventlog._jobs.queue_state import QueueState
from eventlog._jobs.same_key import SameKey
from eventlog._jobs.schedule import Schedule
from eventlog._topics.log_state import LogState
from eventlog._topics.topic import NEW, native_of, open_topic

TICK_HEADER = "tick"

_REREAD_MILLIS = 60_000  # a progress that an operator has deleted is noticed after this time
_CORRECTION_MILLIS = 3 * 3_600_000  # as in Debian's cron, a larger step back corrects a clock that was wrong
_MAX_WAIT_MILLIS = 1000  # workers wait on the monotonic clock, which does not follow steps of the wall clock
_MAX_TICKS_PER_WRITE = 1000
_MAX_BYTES_PER_WRITE = 4 << 20


class ScheduledTask(NamedTuple):
    """A schedule, and the job that each of its ticks appends to the queue. `name` is unique within the queue."""

    queue: QueueState
    name: str
    schedule: Schedule
    value: str | bytes
    headers: Mapping[str, str]


class _Progress(NamedTuple):
    """The stored state of a scheduled task, as a JSON object."""

    schedule: str  # the text of the writer's schedule
    handled: int  # no tick up to this time is enqueued again, unless the clock is corrected
    upcoming: int  # the first tick of that schedule after `handled`


class _TaskTicker:
    def __init__(self, task: ScheduledTask, clock: Callable[[], int]) -> None:
        self._log = log = task.queue.log
        self._task = task
        self._clock = clock
        self._started = clock()
        self._progress = open_topic(log, f"{task.queue.name}.schedules", configs={"cleanup.policy": "compact"})
        self._limit = min(_MAX_TICKS_PER_WRITE, max(1, _MAX_BYTES_PER_WRITE // (len(task.value) + 1)))
        self._idle = range(0)  # the times at which there is nothing to do
        self._has_warned = False
        # The key finds the newest tick. It differs from the keys of unique jobs, which begin with a digit.
        self._key = None if task.schedule.overlaps else f"tick:{task.name}"
        if self._key is not None:
            require_key_index(task.queue, "a schedule without overlap=True")

    def tick(self, now: int) -> int:
        """Enqueues the ticks up to `now`, and returns when it must be called again."""
        while now not in self._idle:
            try:
                upcoming = self._advance(now)
            except Conflict:
                continue  # another worker was faster
            self._idle = range(now, min(upcoming, now + _REREAD_MILLIS))
        return self._idle.stop

    def _advance(self, now: int) -> int:
        """Enqueues one batch of ticks, and returns the first tick after it."""
        task, schedule = self._task, self._task.schedule
        # Before the progress, so that a tick which another worker has just enqueued is never replaced by itself.
        earlier = None if self._key is None else SameKey(task.queue.outcomes, self._key)
        stored, version = self._read()
        if stored is None:
            handled = now
        elif schedule.missed != "all" and stored.handled > self._clock() + _CORRECTION_MILLIS:  # `now` may be old
            message = "the clock has moved back from %s, so the schedule of %s restarts"
            logger.warning(message, from_millis(stored.handled), task.name)
            handled = now
        elif stored.schedule == schedule.text:
            handled = stored.handled
        else:
            # A changed schedule applies from this worker's start, or from the first tick that the old one has missed.
            handled = max(stored.handled, min(self._started, stored.upcoming - 1))
        self._warn_if_ahead(handled, now)
        ticks, handled = schedule.due(handled, now, self._limit)
        if ticks and earlier is not None and not self._make_room(earlier):
            ticks = []
        progress = _Progress(schedule.text, handled, schedule.after(handled))
        if progress != stored:
            text = json.dumps(progress._asdict())
            appends = [(native_of(self._progress), _core.Draft(text, task.name, None, None, None, version))]
            common = {**task.headers, **IMMEDIATE, **({} if earlier is None else earlier.next_headers())}
            for tick in ticks:
                headers = common | {TICK_HEADER: from_millis(tick).isoformat()}
                draft = _core.Draft(task.value, self._key, headers, None, None, earlier and earlier.version)
                appends.append((native_of(task.queue.topic), draft))
            _core.write(self._log.native, appends, [], [], [])
        return progress.upcoming

    def _make_room(self, earlier: SameKey) -> bool:
        """Cancels the ticks that the new one replaces. Returns False if two remain, which workers are holding.

        The oldest tick stays if it waits for its first try. Otherwise none would reach the front of a long backlog.
        """
        remaining = 0
        for index, (job, _) in enumerate(earlier.unfinished):
            if (index == 0 and job.tries == 0) or not self._task.queue.outcomes.jobs.cancel(job.id):
                remaining += 1
            else:
                logger.info("an unfinished tick of %s is replaced by a newer one", self._task.name)
        return remaining < 2

    def _read(self) -> tuple[_Progress | None, int]:
        if (record := self._progress.latest(self._task.name)) is None:
            return None, NEW
        try:
            fields = json.loads(record.value)
            return _Progress(fields["schedule"], int(fields["handled"]), int(fields["upcoming"])), record.offset
        except (ValueError, TypeError, KeyError, OverflowError):
            message = f"cannot decode the progress of the schedule of {self._task.name}: {self._how_to_restart()}"
            raise Error(message, "CORRUPT_DATA") from None

    def _warn_if_ahead(self, handled: int, now: int) -> None:
        is_ahead = handled > now + _REREAD_MILLIS
        if is_ahead and not self._has_warned:
            message = "the clock has moved back, so the schedule of %s is paused until %s; if that time was wrong, %s"
            logger.warning(message, self._task.name, from_millis(handled), self._how_to_restart())
        self._has_warned = is_ahead

    def _how_to_restart(self) -> str:
        return f"delete the key {self._task.name!r} from the topic {self._progress.name} to restart the schedule"


class Ticker:
    """Enqueues the ticks of scheduled tasks during one run of a worker. Not thread-safe."""

    def __init__(self, log: LogState, entries: Sequence[ScheduledTask]) -> None:
        self._log = log
        self._tasks = [_TaskTicker(entry, self._now) for entry in entries]

    def tick(self) -> float:
        """Enqueues the ticks that are due by the log's clock. Returns the seconds until it must be called again.

        Blocks. After an `Error` it can be called again: no tick is lost or repeated, even if the outcome was unknown.
        """
        now = self._now()
        wake = min((task.tick(now) for task in self._tasks), default=now + _MAX_WAIT_MILLIS)
        return min(max(wake - self._now(), 0), _MAX_WAIT_MILLIS) / 1000

    def _now(self) -> int:
        return self._log.native.now_millis()
