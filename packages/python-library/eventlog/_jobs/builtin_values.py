"""Stores the values that need no annotation: JSON, and some types of the standard library.

A value that JSON lacks is stored as text or as a list, and a separate list names its path and kind. No JSON value
therefore needs escaping.
"""

from datetime import date, datetime, timedelta
from typing import Any

from eventlog._serialization.comparison import is_uuid

type Path = list[str | int]
type Kinds = list[tuple[Any, ...]]  # a path, a kind and its details; a container follows its items

_MICROSECOND = timedelta(microseconds=1)


class Encoder:
    def __init__(self, *, accepts_subclasses: bool = False) -> None:
        """accepts_subclasses: stores an instance of a subclass as its base class, instead of raising `TypeError`."""
        self.kinds: Kinds = []
        self._accepts_subclasses = accepts_subclasses

    def to_json(self, value: Any, path: Path) -> Any:
        if value is None or any(self._is(value, kind) for kind in (str, bool, int, float)):
            return value
        if self._is(value, list):
            return self._to_list(value, path)
        if self._is(value, dict) and all(self._is(key, str) for key in value):
            return {key: self.to_json(item, [*path, key]) for key, item in value.items()}
        stored: object
        if self._is(value, dict):
            kind, stored = "pairs", self._to_list(map(list, value.items()), path)
        elif self._is(value, tuple):
            kind, stored = "tuple", self._to_list(value, path)
        else:
            kind, stored = self._to_text(value)
        self.kinds.append((path, kind))
        return stored

    def _to_list(self, items: Any, path: Path) -> list[Any]:
        return [self.to_json(item, [*path, index]) for index, item in enumerate(items)]

    def _to_text(self, value: Any) -> tuple[str, str]:
        from base64 import b64encode  # these are slow to import
        from decimal import Decimal

        if self._is(value, datetime):
            zone = getattr(value.tzinfo, "key", None)  # of a ZoneInfo
            return "datetime", value.isoformat() + (f"[{zone}]" if zone else "")
        if self._is(value, date) and not isinstance(value, datetime):
            return "date", value.isoformat()
        if self._is(value, timedelta):
            return "microseconds", str(value // _MICROSECOND)
        if self._is(value, bytes):
            return "base64", b64encode(value).decode()
        if self._is(value, Decimal):
            return "decimal", str(value)
        if is_uuid(value):
            return "uuid", str(value)
        name = type(value).__name__
        raise TypeError(f"{name} is not JSON serializable, and not a UUID, datetime, date, timedelta, Decimal or bytes")

    def _is(self, value: object, kind: type) -> bool:
        """Not `type(value) is kind`, which would reject the classes that freezegun substitutes."""
        return isinstance(value, kind) and (self._accepts_subclasses or issubclass(kind, type(value)))


def from_json(kind: str, stored: Any) -> object:
    from base64 import b64decode
    from decimal import Decimal
    from uuid import UUID

    match kind:
        case "tuple":
            return tuple(stored)
        case "pairs":
            return dict(stored)
        case "datetime":
            return _to_datetime(*stored.removesuffix("]").split("["))
        case "date":
            return date.fromisoformat(stored)
        case "microseconds":
            return int(stored) * _MICROSECOND
        case "base64":
            return b64decode(stored, validate=True)
        case "decimal":
            return Decimal(stored)
        case "uuid":
            return UUID(stored)
    raise ValueError(f"unknown type {kind!r}")


def _to_datetime(text: str, zone: str | None = None) -> datetime:
    time = datetime.fromisoformat(text)
    if zone is None:
        return time
    from zoneinfo import ZoneInfo

    local = time.replace(tzinfo=ZoneInfo(zone))
    return local if local.utcoffset() == time.utcoffset() else time.astimezone(local.tzinfo)
