"""Schedules of tasks: intervals and cron expressions. All times are milliseconds since 1970."""

from abc import ABC, abstractmethod
from datetime import UTC, timedelta, timezone, tzinfo

from eventlog._base.arguments import check_choice
from eventlog._base.time import Duration, from_millis, to_millis, to_seconds

_SKIP_AFTER_MILLIS = 60_000  # with missed="skip", a tick that is later than this is not enqueued


class Schedule(ABC):
    """A sequence of ticks, and the policy for those that were missed. Equal `text` means equal ticks."""

    def __init__(self, text: str, missed: str) -> None:
        self.text = text
        self.overlaps = False  # whether each tick is an independent job
        self.missed = missed

    @abstractmethod
    def after(self, time: int) -> int:
        """Returns the first tick that is later than `time`."""

    def due(self, handled: int, now: int, limit: int) -> tuple[list[int], int]:
        """Returns at most `limit` ticks to enqueue, of those after `handled`, and the new value of `handled`."""
        if (tick := self.after(handled)) > now:
            return [], handled
        if self.missed == "all":
            ticks = [tick]
            while len(ticks) < limit and (tick := self.after(tick)) <= now:
                ticks.append(tick)
            return ticks, ticks[-1]
        tick = self._latest(tick, now)
        return ([] if self.missed == "skip" and now - tick > _SKIP_AFTER_MILLIS else [tick]), tick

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
        self._follows_clock = fields[0].startswith("*") or fields[1].startswith("*")
        super().__init__(f"{self._expression} {self._zone}", missed)
        try:
            self.after(0)
        except CronSimError as error:
            raise ValueError(f"cron {expression!r} is invalid: {str(error).lower()}") from None

    def after(self, time: int) -> int:
        if not self._follows_clock:
            return self._after_in(self._zone, time)
        # cronsim assumes that an offset changes by whole hours, so it sees each period with one offset separately.
        while True:
            offset = self._offset_at(time + 1)
            end = self._after_in(timezone(offset), time)
            if self._offset_at(end) == offset:
                return end
            time += 1
            while end - time > 1:
                middle = (time + end) // 2
                time, end = (middle, end) if self._offset_at(middle) == offset else (time, middle)

    def _offset_at(self, time: int) -> timedelta:
        return from_millis(time).astimezone(self._zone).utcoffset() or timedelta()

    def _after_in(self, zone: tzinfo, time: int) -> int:
        for tick in self._iterate(self._expression, from_millis(time).astimezone(zone)):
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
    *, cron: str | None, every: Duration | None, zone: str | None, missed: str | None, overlap: bool | None = None
) -> Schedule | None:
    """Validates the schedule options of a task. Returns None if the task has no schedule."""
    check_choice(missed, "missed", "once", "all", "skip", None)
    check_choice(overlap, "overlap", True, False, None)
    if cron is not None and every is not None:
        raise ValueError("cron and every cannot be combined")
    if cron is None and zone is not None:
        raise ValueError("zone needs cron")
    if missed == "all" and overlap is False:
        raise ValueError('overlap=False replaces ticks, so it cannot be combined with missed="all"')
    schedule: Schedule
    if cron is not None:
        schedule = _Cron(cron, zone, missed or "once")
    elif every is not None:
        schedule = _Interval(every, missed or "once")
    elif missed is not None or overlap is False:
        raise ValueError(f"{'overlap' if missed is None else 'missed'} needs cron or every")
    else:
        return None
    schedule.overlaps = bool(overlap) or missed == "all"
    return schedule
