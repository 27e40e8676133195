"""Copies states, several times as fast as `copy.deepcopy`."""

import sys
from copy import deepcopy
from enum import Enum
from functools import lru_cache
from io import BytesIO
from pickle import HIGHEST_PROTOCOL, Pickler, PicklingError, Unpickler
from types import FunctionType, ModuleType
from typing import Any

_IMMUTABLE = frozenset({int, float, bool, str, bytes, type(None)})
_PICKLE_HOOKS = ("__reduce_ex__", "__reduce__", "__getstate__", "__setstate__", "__getnewargs_ex__", "__getnewargs__")
_FAITHFUL_PACKAGES = sys.stdlib_module_names | {"attr", "msgspec", "pydantic"}  # their hooks restore every member


class StateImage:
    """A state at one moment, of which each `copy` is a deep copy.

    Raises `TypeError` or `RecursionError` if the state cannot be copied.
    """

    __slots__ = ("_bytes", "_shared", "_state", "faithful_bytes")

    faithful_bytes: int
    """The image's size, or 0 if a copy may evolve differently from the state, because the application defines how a
    member is copied, or a member is a closure or may be compared by identity."""

    def __init__(self, state: object) -> None:
        self._bytes: bytes | None = None
        self.faithful_bytes = 0
        if type(state) in _IMMUTABLE:
            self._state = state
            return
        writer = _Writer(buffer := BytesIO(), HIGHEST_PROTOCOL)
        self._shared = writer.shared = []
        writer.kinds = set()
        try:
            writer.dump(state)
            self._bytes = buffer.getvalue()
        except Exception:
            self._state = deepcopy(state)
            return
        has_closure = any(isinstance(each, FunctionType) and each.__closure__ for each in self._shared)
        if not has_closure and all(map(_is_faithful, writer.kinds)):
            self.faithful_bytes = len(self._bytes)

    def copy(self) -> Any:
        if self._bytes is None:
            return self._state if type(self._state) in _IMMUTABLE else deepcopy(self._state)
        reader = _Reader(BytesIO(self._bytes))
        reader.shared = self._shared
        return reader.load()


class _Writer(Pickler):
    """Refers to classes and functions by their index in `shared`, because they may have no importable name."""

    shared: list[object]
    kinds: set[type]  # of the instances so far

    def reducer_override(self, value: Any) -> Any:
        if (kind := type(value)) in self.kinds:
            return NotImplemented
        if isinstance(value, type | FunctionType):
            if value is _Shared:
                return NotImplemented
            self.shared.append(value)
            return _Shared, (len(self.shared) - 1,)
        if _copies_itself(kind):  # type: ignore[arg-type]
            raise PicklingError
        self.kinds.add(kind)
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


@lru_cache(1000)
def _is_faithful(kind: type) -> bool:
    """Whether pickling is known to preserve its instances. A bare `object` has only its identity, which is lost."""
    modules = (getattr(getattr(kind, hook, None), "__module__", None) or "builtins" for hook in _PICKLE_HOOKS)
    is_restored = all(module.partition(".")[0] in _FAITHFUL_PACKAGES for module in modules)
    return kind is not object and is_restored and not _has_named_instance(kind)


def _has_named_instance(kind: type) -> bool:
    """Whether a module or the class has a constant of the application's class, which `apply` may compare with `is`."""
    if kind.__module__.partition(".")[0] in sys.stdlib_module_names or issubclass(kind, Enum):
        return False
    # `object.__getattribute__` does not trigger the import of a lazy module.
    modules = [each for each in sys.modules.copy().values() if issubclass(type(each), ModuleType)]
    namespaces = [*map(vars, kind.__mro__), *(object.__getattribute__(each, "__dict__") for each in modules)]
    return any(kind in map(type, namespace.copy().values()) for namespace in namespaces)
