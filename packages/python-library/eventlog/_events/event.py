"""Event classes, and events as they are appended and read."""

import json
from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import datetime
from functools import cached_property
from typing import Any, NamedTuple, overload

from eventlog import _core
from eventlog._base.arguments import check_name, check_number
from eventlog._base.errors import Error
from eventlog._base.public import public
from eventlog._base.time import from_millis
from eventlog._events.selection import Decorator, Tagged, Tags
from eventlog._serialization import json_codec
from eventlog._serialization.comparison import event_difference

ANY_VERSION = -2
_UNDECODED: Any = object()


class _AnyStream(str):
    def __repr__(self) -> str:
        return "<any stream>"


ANY_STREAM: str = _AnyStream()

type Upcaster = Callable[[dict[str, Any]], dict[str, Any]]
type NewEvent = tuple[str, str, str | bytes, Sequence[str], int, int, dict[str, str], Sequence[str]]
type Payload = tuple[str, int, bytes]  # all that decoding depends on: the type, its version and the data
type Query = list[tuple[str | None, Sequence[str], Sequence[str]]]


class _Schema(NamedTuple):
    kind: type
    names: tuple[str, ...]  # the current one first
    version: int
    tags: Callable[[Any], Iterable[str]] | None
    upcast: Mapping[int, Upcaster | None]


_by_class: dict[type, _Schema] = {}
_by_name: dict[str, _Schema] = {}
_names_by_base: dict[type, tuple[str, ...]] = {}


@overload
def event[T](kind: type[T], /) -> type[T]: ...
@overload
def event(
    *,
    name: str | None = None,
    version: int = 1,
    tags: Callable[[Tagged], Iterable[str]] | None = None,
    upcast: Mapping[int, Upcaster | None] | None = None,
    renamed_from: Iterable[str] = (),
) -> Decorator[Tagged]: ...
def event(
    kind: type | None = None,
    /,
    *,
    name: str | None = None,
    version: int = 1,
    tags: Callable[[Any], Iterable[str]] | None = None,
    upcast: Mapping[int, Upcaster | None] | None = None,
    renamed_from: Iterable[str] = (),
) -> Any:
    """Declares a dataclass, a pydantic model or a msgspec struct as an event, which is stored as JSON.

    name: its type in the store, by default the name of the class. It must be unique in the process. tags: returns the
    tags of an event. upcast: by older version, a function from that version's fields to those of the next version,
    or None if no event of that or an earlier version is stored. renamed_from: earlier names, which queries for the
    class also match.

    An append raises `ValueError` if the event would not be read as it was written. A read returns the stored values,
    even if the class's validators would now reject or change them.

    Decoding uses a dataclass's annotations to restore nested dataclasses, lists, tuples, sets, dicts with `str` or
    `int` keys, enums, `Decimal`, `UUID`, dates, times, `timedelta` and `bytes`. A union may combine native JSON types
    (`int | str`), or `None` with one other supported type. A `datetime` keeps its UTC offset, but not its zone. C++
    can read and write the same JSON with `JsonSerde`.

    Adding a field with a constant default needs no new version. A read raises `ValueError` if the event lacks a field
    whose default is random or comes from the clock. For such a field and for other changes, increase `version`. Each
    older version needs an entry in `upcast`.
    """
    _check_upcast(check_number(version, "version", 1, 2**31 - 1), upcast or {})

    def declare(kind: type) -> type:
        if not isinstance(kind, type) or not json_codec.is_supported(kind):
            raise TypeError(f"{kind!r} is not a dataclass, pydantic model or msgspec struct: put @event on top")
        names = (check_name(kind.__name__ if name is None else name, "type"), *to_names(renamed_from, "renamed_from"))
        for taken in (_by_name[each].kind for each in names if each in _by_name):
            if (taken.__module__, taken.__qualname__) != (kind.__module__, kind.__qualname__):  # else it is reloaded
                raise ValueError(f"{taken!r} has the same type name as {kind!r}: pass another name=")
        schema = _by_class[kind] = _Schema(kind, names, version, tags, dict(upcast or {}))
        _by_name.update(dict.fromkeys(names, schema))
        for base in kind.__mro__:
            _names_by_base[base] = tuple(dict.fromkeys((*_names_by_base.get(base, ()), *names)))
        return kind

    return declare if kind is None else declare(kind)


@public
class RawEvent(NamedTuple):
    """An event to append that has no class. Read it with `Recorded.raw`."""

    type: str
    data: str | bytes = b""
    tags: Sequence[str] = ()
    schema_version: int = 1


@public
class Commit(NamedTuple):
    """The result of an append or a command."""

    position: int
    """Of the last event, and so the new version of its stream."""
    is_duplicate: bool
    """The command ID was stored before, so nothing was appended, and `position` is the original one."""


@public
class CommandResult[T](Commit):
    """The `Commit` of an `execute`, with a `result` that is not part of the tuple."""

    _compute: Callable[[], T] | None

    def __new__(cls, commit: Commit, compute: Callable[[], T] | None) -> CommandResult[T]:
        instance = super().__new__(cls, *commit)
        instance._compute = compute
        return instance

    def __reduce__(self) -> tuple[type[Commit], tuple[int, bool]]:
        return Commit, (self.position, self.is_duplicate)

    @cached_property
    def result(self) -> T:
        """From `Aggregates.execute`, the state after the command, which is loaded from the store for a duplicate.

        From `EventStore.execute`, what the handler has returned. That is not stored, so a duplicate raises `Error`.
        """
        if self._compute is None:
            raise Error(f"a duplicate has no result: check is_duplicate, and read the commit at {self.position}")
        return self._compute()


@public
class Erasure(NamedTuple):
    """The events of a stream or of a tag were erased. The other field is None."""

    stream: str | None
    tag: str | None


@public
class Filter:
    """Matches the events that have one of the types, are in the stream, and have all tags. Omitted parts match all.

    A class also matches its subclasses that are declared as events by now.
    """

    def __init__(self, *types: type | str, stream: str = ANY_STREAM, tags: Tags = ()) -> None:
        if stream is None:
            raise TypeError("stream must be a name, not None: omit it to match every stream")
        self.types = list(dict.fromkeys(name for each in types for name in _type_names(each)))
        self.stream = None if stream is ANY_STREAM else check_name(stream, "stream")
        self.tags = to_names(tags, "tags")


type Selector = type | str | Filter


@public
class Recorded[T]:
    """An event that was read."""

    __slots__ = ("_data", "_stored")

    def __init__(self, stored: _core.StoredEvent) -> None:
        self._stored = stored
        self._data = _UNDECODED

    def __repr__(self) -> str:
        return f"<Recorded {self.type} at {self.position}>"

    @property
    def data(self) -> T:
        """The instance of the event's class. Raises `ValueError` if there is no such class, or it does not fit."""
        if self._data is _UNDECODED:
            self._data = decode(self._stored)
        return self._data  # type: ignore[no-any-return]

    @property
    def raw(self) -> bytes:
        """The data as it is stored."""
        return self._stored.data

    @property
    def type(self) -> str:
        """The type name as it is stored."""
        return self._stored.type

    @property
    def position(self) -> int:
        return self._stored.position

    @property
    def stream(self) -> str | None:
        return self._stored.stream or None

    @property
    def tags(self) -> tuple[str, ...]:
        return self._stored.tags

    @property
    def time(self) -> datetime:
        """When it was appended, in UTC."""
        return from_millis(self._stored.millis)

    @property
    def metadata(self) -> dict[str, str]:
        """Includes "correlation_id" and "causation_id" if the event has them."""
        return self._stored.metadata

    @property
    def command_id(self) -> str | None:
        """Only the last event of a commit has it."""
        return self._stored.command_id or None


def is_event(value: object) -> bool:
    return type(value) in _by_class or isinstance(value, RawEvent)


def is_declared(type_name: str) -> bool:
    return type_name in _by_name


def to_names(names: Iterable[str], argument: str) -> list[str]:
    if isinstance(names, str):
        raise TypeError(f"{argument} must be a list of str, not the single str {names!r}")
    return list(names)


def to_query(selectors: Sequence[Selector], stream: str = ANY_STREAM, tags: Tags = ()) -> Query:
    filters = [each for each in selectors if isinstance(each, Filter)]
    rest = Filter(*(each for each in selectors if not isinstance(each, Filter)), stream=stream, tags=tags)
    if filters and (rest.stream or rest.tags):
        raise TypeError("stream= and tags= do not apply to a Filter: pass them to the Filter")
    if rest.types or rest.stream or rest.tags:
        filters.append(rest)
    return [(each.stream, each.tags, each.types) for each in filters]


def to_metadata(metadata: Mapping[str, str] | None, cause: Recorded[object] | None) -> dict[str, str]:
    if cause is None:
        return dict(metadata or {})
    position = str(cause.position)
    correlation = cause.metadata.get("correlation_id") or position
    return {"correlation_id": correlation, "causation_id": position, **(metadata or {})}


def encode(
    events: Iterable[object], stream: str | None, tags: Iterable[str], expected: int | None, metadata: dict[str, str]
) -> list[NewEvent]:
    name, shared = "" if stream is None else check_name(stream, "stream"), to_names(tags, "tags")
    version = ANY_VERSION if expected is None else check_number(expected, "expected_version", -1)
    encoded: list[NewEvent] = []
    for each in events:
        if isinstance(each, RawEvent):
            own = to_names(each.tags, "tags")
            encoded.append((name, each.type, each.data, own + shared, version, each.schema_version, metadata, ()))
        else:
            schema = _schema_of(type(each))
            data = _to_readable_json(each)
            own = [] if schema.tags is None else to_names(schema.tags(each), "the result of tags")
            current, *former = schema.names
            encoded.append((name, current, data, own + shared, version, schema.version, metadata, former))
    return encoded


def decode(stored: _core.StoredEvent) -> Any:
    try:
        return _decode(stored.type, stored.schema_version, stored.data)
    except Exception as error:
        where = f"position {stored.position} ({stored.type}, version {stored.schema_version})"
        raise ValueError(f"cannot decode the event at {where}: {error}") from error


def to_payload(new: NewEvent) -> Payload:
    data = new[2]
    return new[1], new[5], data.encode(errors="surrogatepass") if isinstance(data, str) else bytes(memoryview(data))


def decode_payload(payload: Payload) -> Any:
    """Returns a new event as a later load will see it."""
    try:
        return _decode(*payload)
    except Exception as error:
        raise ValueError(f"the {payload[0]} was not stored, because its aggregate cannot read it: {error}") from error


def to_erasure(names: tuple[str, str]) -> Erasure:
    return Erasure(names[0] or None, names[1] or None)


def _decode(type_name: str, version: int, data: bytes) -> Any:
    if (schema := _by_name.get(type_name)) is None:
        raise LookupError("no class is declared with @eventlog.event under this name; import its module")
    if version == schema.version:
        return json_codec.decoder(schema.kind)(data or b"{}")
    return _upcast(schema, version, json.loads(data or b"{}"))


def _to_readable_json(event: Any) -> str:
    """A stored event never changes, so one that cannot be read would break its aggregate for good."""
    kind: Any = type(event)
    decode_json, text = json_codec.decoder(kind), json_codec.encode(event)
    try:
        difference = event_difference(event, decode_json(text))
    except Exception as error:
        raise ValueError(f"the {kind.__name__} was not stored, because it cannot be read: {error}") from error
    if difference is not None:
        raise ValueError(f"the event was not stored, because {difference}")
    return text


def _upcast(schema: _Schema, version: int, fields: Any) -> Any:
    if version > schema.version:
        raise LookupError(f"this program knows only the versions up to {schema.version}")
    for older in range(version, schema.version):
        if (upcast := schema.upcast.get(older)) is None:
            raise LookupError(f"{schema.kind.__name__} has no upcast function for version {older}")
        if not isinstance(fields := upcast(fields), dict):
            raise TypeError(f"the upcast function for version {older} must return a dict, not {type(fields).__name__}")
    return json_codec.decoder(schema.kind)(json_codec.encode(fields))


def _check_upcast(version: int, upcast: Mapping[int, Upcaster | None]) -> None:
    for older, function in upcast.items():
        check_number(older, "a version in upcast", 1, version - 1)
        if function is not None and not callable(function):
            raise TypeError(f"upcast[{older}] must be a function or None, not {function!r}")
    for older in range(version - 1, 0, -1):
        if older not in upcast:
            raise ValueError(
                f"stored events of version {older} could not be read: add a function as upcast={{{older}: ...}}, or "
                f"upcast={{{older}: None}} if there are none"
            )
        if upcast[older] is None:
            return


def _type_names(kind: type | str) -> Sequence[str]:
    return (kind,) if isinstance(kind, str) else _names_by_base.get(kind) or _schema_of(kind).names


def _schema_of(kind: type) -> _Schema:
    if (schema := _by_class.get(kind)) is None:
        raise TypeError(f"{kind!r} is not an event: declare its class with @eventlog.event")
    return schema
