"""Scheduled tasks. Every worker attempts every tick, and a conditional write lets exactly one of them enqueue it.

The compacted topic `<queue>.schedules` stores each task's progress under the task's name. One atomic write appends the
jobs and the new progress, with the version of the progress that it has read. All times are milliseconds since 1970.
"""

from __future__ import annotations

import json
from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from datetime import UTC, tzinfo
from typing import TYPE_CHECKING, NamedTuple

from eventlog._arguments import check_choice
from eventlog._errors import Conflict, Error, logger
from eventlog._time import Duration, from_millis, to_millis, to_seconds
from eventlog._topic import NEW, Topic

if TYPE_CHECKING:
    from eventlog._log import Log

TICK_HEADER = "tick"

_SKIP_AFTER_MILLIS = 60_000  # with missed="skip", a tick that is later than this is not enqueued
_REREAD_MILLIS = 60_000  # a progress that an operator has deleted is noticed after this time
_MAX_WAIT_MILLIS = 1000  # workers wait on the monotonic clock, which does not follow steps of the wall clock
_MAX_TICKS_PER_WRITE = 1000
_MAX_BYTES_PER_WRITE = 4 << 20


class Schedule(ABC):
    """A sequence of ticks, and the policy for those that were missed. Equal `text` means equal ticks."""

    def __init__(self, text: str, missed: str) -> None:
        self.text = text
        self._missed = missed

    @abstractmethod
    def after(self, time: int) -> int:
        """Returns the first tick that is later than `time`."""

    def due(self, handled: int, now: int, limit: int) -> tuple[list[int], int]:
        """Returns at most `limit` ticks to enqueue, of those after `handled`, and the new value of `handled`."""
        if (tick := self.after(handled)) > now:
            return [], handled
        if self._missed == "all":
            ticks = [tick]
            while len(ticks) < limit and (tick := self.after(tick)) <= now:
                ticks.append(tick)
            return ticks, ticks[-1]
        tick = self._latest(tick, now)
        return ([] if self._missed == "skip" and now - tick > _SKIP_AFTER_MILLIS else [tick]), tick

    def _latest(self, tick: int, now: int) -> int:
        """Returns the last tick from `tick` to `now`. Bisects, because a downtime may span millions of ticks."""
        end = now
        while (following := self.after(tick)) <= end:
            middle = (following + end) // 2
            later = self.after(middle)
            tick, end = (later, end) if later <= end else (following, middle)
        return tick


class _Interval(Schedule):
    def __init__(self, every: Duration, missed: str) -> None:
        seconds = to_seconds(every, "every")
        if not 0.001 <= seconds <= 100 * 365 * 86400:
            raise ValueError(f"every must be between a millisecond and 100 years, not {every!r}")
        self._millis = round(seconds * 1000)
        super().__init__(f"every {self._millis} ms", missed)

    def after(self, time: int) -> int:
        return (time // self._millis + 1) * self._millis


class _Cron(Schedule):
    def __init__(self, expression: str, zone: str | None, missed: str) -> None:
        if not isinstance(expression, str):
            raise TypeError(f"cron must be a str, not {type(expression).__name__}")
        try:
            from cronsim import CronSim, CronSimError
        except ImportError as error:
            message = "cron= needs the package cronsim: install the extra eventlog-db[cron], or `pip install cronsim`"
            raise ModuleNotFoundError(message, name="cronsim") from error
        fields = expression.split()
        if len(fields) != 5:
            raise ValueError(f"cron must have five fields (minute, hour, day, month, weekday), not {expression!r}")
        self._iterate = CronSim
        self._expression = " ".join(fields)
        self._zone = _load_zone(zone)
        super().__init__(f"{self._expression} {self._zone}", missed)
        try:
            self.after(0)
        except CronSimError as error:
            raise ValueError(f"cron {expression!r} is invalid: {str(error).lower()}") from None

    def after(self, time: int) -> int:
        for tick in self._iterate(self._expression, from_millis(time).astimezone(self._zone)):
            # In the second pass of a repeated hour, cronsim also returns the ticks of the first pass.
            if (millis := to_millis(tick)) > time:
                return millis
        raise ValueError(f"cron {self._expression!r} matches no date")


def _load_zone(name: str | None) -> tzinfo:
    if name is None or name == "UTC":
        return UTC
    if not isinstance(name, str):
        raise TypeError(f'zone must be a str such as "Europe/Berlin", not {type(name).__name__}')
    from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

    try:
        return ZoneInfo(name)
    except (ZoneInfoNotFoundError, ValueError, OSError):
        raise ValueError(
            f'zone {name!r} is unknown: use an IANA name such as "Europe/Berlin", and install tzdata if it is missing'
        ) from None


def parse_schedule(
    *, cron: str | None, every: Duration | None, zone: str | None, missed: str | None
) -> Schedule | None:
    """Validates the schedule options of a task. Returns None if the task has no schedule."""
    check_choice(missed, "missed", "once", "all", "skip", None)
    if cron is not None and every is not None:
        raise ValueError("cron and every cannot be combined")
    if cron is not None:
        return _Cron(cron, zone, missed or "once")
    if zone is not None:
        raise ValueError("zone needs cron")
    if every is not None:
        return _Interval(every, missed or "once")
    if missed is not None:
        raise ValueError("missed needs cron or every")
    return None


class ScheduledTask(NamedTuple):
    """A schedule, and the job that each of its ticks appends to `topic`. `name` is unique within the topic."""

    topic: Topic
    name: str
    schedule: Schedule
    value: str | bytes
    headers: Mapping[str, str]


class _Progress(NamedTuple):
    """The stored state of a scheduled task, as a JSON object."""

    schedule: str  # the text of the writer's schedule
    handled: int  # no tick up to this time is enqueued again; it never decreases
    upcoming: int  # the first tick of that schedule after `handled`


class _TaskTicker:
    def __init__(self, log: Log, task: ScheduledTask, started: int) -> None:
        self._log = log
        self._task = task
        self._started = started
        self._progress = log.topic(f"{task.topic.name}.schedules", configs={"cleanup.policy": "compact"})
        self._limit = min(_MAX_TICKS_PER_WRITE, max(1, _MAX_BYTES_PER_WRITE // (len(task.value) + 1)))
        self._idle = range(0)  # the times at which there is nothing to do
        self._has_warned = False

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
        stored, version = self._read()
        if stored is None:
            handled = now
        elif stored.schedule == schedule.text:
            handled = stored.handled
        else:
            # A changed schedule applies from this worker's start, or from the first tick that the old one has missed.
            handled = max(stored.handled, min(self._started, stored.upcoming - 1))
        self._warn_if_ahead(handled, now)
        ticks, handled = schedule.due(handled, now, self._limit)
        progress = _Progress(schedule.text, handled, schedule.after(handled))
        if progress != stored:
            with self._log.write() as write:
                write.append(self._progress, json.dumps(progress._asdict()), key=task.name, expected_version=version)
                for tick in ticks:
                    headers = {**task.headers, TICK_HEADER: from_millis(tick).isoformat()}
                    write.append(task.topic, task.value, headers=headers)
        return progress.upcoming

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

    def __init__(self, log: Log, entries: Sequence[ScheduledTask]) -> None:
        self._log = log
        started = self._now()
        self._tasks = [_TaskTicker(log, entry, started) for entry in entries]

    def tick(self) -> float:
        """Enqueues the ticks that are due by the log's clock. Returns the seconds until it must be called again.

        Blocks. After an `Error` it can be called again: no tick is lost or repeated, even if the outcome was unknown.
        """
        now = self._now()
        wake = min((task.tick(now) for task in self._tasks), default=now + _MAX_WAIT_MILLIS)
        return min(max(wake - self._now(), 0), _MAX_WAIT_MILLIS) / 1000

    def _now(self) -> int:
        return self._log._session.log.now_millis()
