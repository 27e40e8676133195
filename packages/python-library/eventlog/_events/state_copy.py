"""Copies states, several times as fast as `copy.deepcopy`."""

import sys
from copy import deepcopy
from functools import lru_cache
from io import BytesIO
from pickle import HIGHEST_PROTOCOL, Pickler, PicklingError, Unpickler
from types import FunctionType
from typing import Any

_IMMUTABLE = frozenset({int, float, bool, str, bytes, type(None)})


class StateImage:
    """A state at one moment, of which each `copy` is a deep copy.

    Raises `TypeError` or `RecursionError` if the state cannot be copied.
    """

    __slots__ = ("_bytes", "_shared", "_state")

    def __init__(self, state: object) -> None:
        self._bytes: bytes | None = None
        if type(state) in _IMMUTABLE:
            self._state = state
            return
        writer = _Writer(buffer := BytesIO(), HIGHEST_PROTOCOL)
        self._shared = writer.shared = []
        try:
            writer.dump(state)
            self._bytes = buffer.getvalue()
        except Exception:
            self._state = deepcopy(state)

    def copy(self) -> Any:
        if self._bytes is None:
            return self._state if type(self._state) in _IMMUTABLE else deepcopy(self._state)
        reader = _Reader(BytesIO(self._bytes))
        reader.shared = self._shared
        return reader.load()


class _Writer(Pickler):
    """Refers to classes and functions by their index in `shared`, because they may have no importable name."""

    shared: list[object]

    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, type | FunctionType):
            if value is _Shared:
                return NotImplemented
            self.shared.append(value)
            return _Shared, (len(self.shared) - 1,)
        if _copies_itself(type(value)):  # type: ignore[arg-type]
            raise PicklingError
        return NotImplemented


class _Shared:
    """Stands for the lookup in `shared`."""


class _Reader(Unpickler):
    shared: list[object]

    def find_class(self, module: str, name: str) -> Any:
        return self.shared.__getitem__ if module == __name__ else super().find_class(module, name)


@lru_cache(1000)
def _copies_itself(kind: type) -> bool:
    """Whether it has a `__deepcopy__` that may differ from pickling."""
    owner = next((each for each in kind.__mro__ if "__deepcopy__" in vars(each)), object)
    package = owner.__module__.partition(".")[0]
    return package != "pydantic" and package not in sys.stdlib_module_names
