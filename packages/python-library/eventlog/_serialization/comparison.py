"""Finds what a value loses on its way to JSON and back."""

from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime
from enum import Enum
from itertools import chain
from typing import Any

_MISSING = object()
_SCALARS = frozenset({str, int, float, bool, type(None)})  # most parts of a value, so they are checked first


def event_difference(written: object, read: object) -> str | None:
    """Describes the first field that differs. Containers of another type may stand in, such as a list for a tuple."""
    return None if written == read else _Comparison(is_exact=False).difference(written, read, type(written).__name__)


def state_difference(saved: object, restored: object) -> str | None:
    """Also finds what `==` overlooks, and would change later states: other types, other attributes, shared objects."""
    return _Comparison(is_exact=True, is_state=True).difference(saved, restored, "state")


def argument_difference(passed: object, received: object, name: str) -> str | None:
    """Also finds other types and other attributes."""
    return _Comparison(is_exact=True).difference(passed, received, name)


def parts_of(value: object, path: str = "") -> Iterator[tuple[str, object]]:
    """Yields the value and everything in its sequences, mappings and fields, each with its path."""
    yield path, value
    for step, part, _ in _Comparison(is_exact=False).pairs(value, value) or ():
        yield from parts_of(part, path + step)


class _Comparison:
    def __init__(self, *, is_exact: bool, is_state: bool = False) -> None:
        self._is_exact = is_exact
        self._is_state = is_state
        self._mutables: set[int] = set()

    def difference(self, first: Any, second: Any, path: str) -> str | None:
        if type(first) is type(second) and type(first) in _SCALARS and first == second:
            return None
        is_same_type = (
            type(first) is type(second)
            or (self._is_state and {type(first), type(second)} == {int, float})
            or (is_uuid(first) and is_uuid(second))
        )
        if self._is_exact and not is_same_type:
            return _describe(first, second, path)
        if (pairs := self.pairs(first, second)) is None:
            return None if _are_equal(first, second) else _describe(first, second, path)
        if self._is_state and _is_mutable(first):
            if id(first) in self._mutables:
                return f"{path} is shared with another part of the state, and would be read as a copy"
            self._mutables.add(id(first))
        return next(filter(None, (self.difference(one, other, path + step) for step, one, other in pairs)), None)

    def pairs(self, first: Any, second: Any) -> Iterable[tuple[str, object, object]] | None:
        """Returns the corresponding parts of two values, or None if they must be compared whole."""
        if type(first) in _SCALARS:
            return None
        if isinstance(first, list | tuple) and isinstance(second, list | tuple) and len(first) == len(second):
            return ((f"[{index}]", *pair) for index, pair in enumerate(zip(first, second, strict=True)))
        if isinstance(first, Mapping) and isinstance(second, Mapping) and first.keys() == second.keys():
            values = ((f"[{key!r}]", value, second[key]) for key, value in first.items())
            return chain(_members(first, second, " has a key that"), values) if self._is_exact else values
        if self._is_exact and isinstance(first, set | frozenset) and first == second:
            return _members(first, second, " has an item that")
        if type(first) is type(second) and (names := self._attributes(first)) is not None:
            return ((f".{name}", getattr(first, name, _MISSING), getattr(second, name, _MISSING)) for name in names)
        return None

    def _attributes(self, value: Any) -> Iterable[str] | None:
        kind = type(value)
        if isinstance(value, Enum):
            return None
        if hasattr(kind, "__dataclass_fields__"):
            from dataclasses import fields

            declared = [each.name for each in fields(value) if self._is_exact or each.init or each.compare]
        elif hasattr(kind, "model_fields"):
            declared = [*kind.model_fields, "__pydantic_extra__", *(["__pydantic_private__"] * self._is_exact)]
        elif hasattr(kind, "__struct_fields__"):
            declared = list(kind.__struct_fields__)
        else:
            return None
        return dict.fromkeys([*declared, *(getattr(value, "__dict__", ()) if self._is_exact else ())])


def is_uuid(value: object) -> bool:
    """A subclass counts as `UUID`, because drivers such as asyncpg return their own."""
    from uuid import UUID  # slow to import

    return isinstance(value, UUID)


def _members(first: Iterable[object], second: Iterable[object], step: str) -> Iterator[tuple[str, object, object]]:
    """Pairs the equal members of two sets, which may still differ in their types."""
    counterparts = {each: each for each in second}
    return ((step, each, counterparts[each]) for each in first)


def _is_mutable(value: object) -> bool:
    return type(value).__hash__ is None


def _are_equal(first: object, second: object) -> bool:
    if isinstance(first, datetime) and isinstance(second, datetime):  # `==` is false in the repeated hour of a zone
        return first.isoformat() == second.isoformat() or first == second
    return first == second


def _describe(first: object, second: object, path: str) -> str:
    """Names only types, because the values may be secret."""
    if second is _MISSING:
        return f"{path} would be missing"
    if type(first) is type(second):
        return f"{path} would be read with another value"
    name, other = type(first).__name__, type(second).__name__
    module = f"{type(first).__module__}." if name == other else ""
    return f"{path} is a {module}{name}, and would be read as a {other}"
