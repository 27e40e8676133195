"""Argument types, and the validation of arguments that are not part of a record."""

import math
import os
from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Literal

from eventlog import _core
from eventlog._base.time import Duration, to_millis, to_seconds

type Bytes = str | bytes | bytearray | memoryview
type Value = Bytes | _core.Delete
type Headers = Mapping[str, Bytes] | Iterable[tuple[str, Bytes]]
type Place = Literal["start", "end"] | datetime | int
"""Where to start or stop: a time, an offset, or a negative number of records before the end."""
Durability = Literal["disk", "process"]

_MAX_INT64 = 2**63 - 1


def check_choice(value: object, name: str, *choices: object) -> None:
    if not any(isinstance(value, type(choice)) and value == choice for choice in choices):
        raise ValueError(f"{name} must be {' or '.join(map(repr, choices))}, not {value!r}")


def check_number(value: int, name: str, least: int, most: int = _MAX_INT64) -> int:
    if isinstance(value, bool) or not isinstance(value, int):
        raise TypeError(f"{name} must be an int, not {type(value).__name__}")
    if not least <= value <= most:
        upper = "or more" if value < least and most == _MAX_INT64 else f"to {most}"
        raise ValueError(f"{name} must be {least} {upper}, not {value}")
    return value


def check_name(name: str, of: str) -> str:
    if not isinstance(name, str):
        raise TypeError(f"the name of a {of} must be a str, not {type(name).__name__}")
    if not name:
        raise ValueError(f"the name of a {of} must not be empty")
    name.encode()  # raises a ValueError for a lone surrogate
    return name


def with_defaults(headers: Headers | None, defaults: Mapping[str, Bytes]) -> Headers:
    """Adds the headers that are missing. The result's consumer reports a wrong type."""
    if headers is None:
        return defaults
    if isinstance(headers, Mapping):
        return {**defaults, **headers}
    if isinstance(headers, str | bytes | bytearray | memoryview) or not isinstance(headers, Iterable):
        return headers
    pairs = list(headers)
    names = [pair[0] for pair in pairs if isinstance(pair, tuple | list) and pair]
    return [*((name, value) for name, value in defaults.items() if name not in names), *pairs]


def check_topics(topics: tuple[str, ...]) -> list[str]:
    if not topics:
        raise TypeError("name at least one topic")
    return [check_name(topic, "topic") for topic in topics]


def to_path(directory: str | os.PathLike[str]) -> bytes:
    path = os.fsencode(directory)
    if not path or b"\0" in path:
        raise ValueError(f"{directory!r} is not a valid directory name")
    return path


def to_place(place: Place) -> _core.Place:
    if isinstance(place, datetime):
        return _core.Place.time(to_millis(place))
    if isinstance(place, str):
        check_choice(place, "a position given as a string", "start", "end")
        return _core.Place.start() if place == "start" else _core.Place.end()
    check_number(place, "a position that is not a datetime or str", -_MAX_INT64)
    return _core.Place.last(-place) if place < 0 else _core.Place.at(place)


def to_topic_options(
    partitions: int | None,
    durability: Durability | None,
    retention: Duration | None,
    key_index: bool | None,
    configs: Mapping[str, str | int] | None,
) -> tuple[int, list[tuple[str, str]]]:
    """Returns the number of partitions or 0, and all other options as Kafka configs."""
    pairs = [(check_name(name, "config"), value) for name, value in (configs or {}).items()]
    if durability is not None:
        check_choice(durability, "durability", "disk", "process")
        pairs.append(("durability", durability))
    if retention is not None:
        seconds = to_seconds(retention, "retention")
        pairs.append(("retention.ms", -1 if seconds == math.inf else round(seconds * 1000)))
    if key_index is not None:
        check_choice(key_index, "key_index", True, False)
        pairs.append(("key.index", key_index))
    texts = [(name, str(value).lower() if isinstance(value, bool) else str(value)) for name, value in pairs]
    return 0 if partitions is None else check_number(partitions, "partitions", 1, 10_000), texts
