"""Converts times and durations between Python types and the library's units."""

import math
from datetime import UTC, datetime, timedelta

type Duration = timedelta | float

MAX_BACKOFF = 3600.0

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_MILLISECOND = timedelta(milliseconds=1)
_MAX_MILLIS = (datetime.max.replace(tzinfo=UTC) - _EPOCH) // _MILLISECOND


def to_seconds(duration: Duration, name: str) -> float:
    if isinstance(duration, bool) or not isinstance(duration, timedelta | int | float):
        raise TypeError(f"{name} must be a timedelta or seconds, not {type(duration).__name__}")
    seconds = duration.total_seconds() if isinstance(duration, timedelta) else float(duration)
    if not seconds >= 0:
        raise ValueError(f"{name} must be 0 or more, not {duration!r}")
    return seconds


def to_timeout(duration: Duration | None) -> float:
    return math.inf if duration is None else to_seconds(duration, "timeout")


def to_backoff(duration: Duration) -> float:
    if not 0.001 <= (seconds := to_seconds(duration, "backoff")) <= MAX_BACKOFF:
        raise ValueError(f"backoff must be between a millisecond and an hour, not {duration!r}")
    return seconds


def to_delay(duration: Duration) -> float:
    if (seconds := to_seconds(duration, "delay")) > 1000 * 365 * 86400:
        raise ValueError(f"delay must be at most 1,000 years, not {duration!r}")
    return seconds


def to_due_time(time: datetime) -> datetime:
    """Rounds up to the log's precision, so that a job is never early. Any time in the past is due immediately."""
    millis = to_millis(time)
    return from_millis(min(max(millis + (time.microsecond % 1000 > 0), 0), _MAX_MILLIS))


def to_millis(time: datetime) -> int:
    if not isinstance(time, datetime):
        raise TypeError(f"a time must be a datetime, not {type(time).__name__}")
    if time.utcoffset() is None:
        raise ValueError(f"{time} needs a time zone, as in datetime.now(UTC)")
    return (time - _EPOCH) // _MILLISECOND


def from_millis(millis: int) -> datetime:
    return _EPOCH + millis * _MILLISECOND
