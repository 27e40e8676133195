"""Copies states, several times as fast as `copy.deepcopy`."""

import sys
from collections import Counter, deque
from collections.abc import Callable
from copy import copy, deepcopy
from enum import Enum
from functools import lru_cache, partial
from io import BytesIO
from itertools import compress, repeat
from pickle import HIGHEST_PROTOCOL, Pickler, PicklingError, Unpickler
from types import FunctionType
from typing import Any, Protocol

_SCALARS = frozenset({int, float, bool, str, bytes, type(None)})
_CONTAINERS = frozenset({list, dict, tuple, set, frozenset, bytearray})
_VALUE_MODULES = frozenset({"datetime", "decimal", "fractions", "uuid", "zoneinfo"})
_PICKLE_HOOKS = ("__reduce_ex__", "__reduce__", "__getstate__", "__setstate__", "__getnewargs_ex__", "__getnewargs__")
_FAITHFUL_PACKAGES = sys.stdlib_module_names | {"attr", "msgspec", "pydantic"}  # their hooks restore every member


class Owner(Protocol):
    """Has the only reference to its state. An object that has any other from outside the state is a *constant*."""

    state: Any


class StateImage:
    """A state at one moment, of which each `copy` is a deep copy. Immutable constants keep their identity.

    Raises `TypeError` or `RecursionError` if the state cannot be copied.
    """

    __slots__ = ("_bytes", "_shared", "_state", "is_faithful")

    is_faithful: bool
    """Whether a copy evolves like the state. It may not if the state has a set, whose order depends on its history, a
    closure or a mutable constant, or if the application defines how a member is copied."""

    def __init__(self, owner: Owner) -> None:
        self._bytes = b""
        self._shared: list[object] = []
        self.is_faithful = type(owner.state) in _SCALARS
        if self.is_faithful:
            self._state = owner.state
            return
        references: list[object] = []
        try:
            kinds = self._write(owner, references.append)
        except Exception:
            self._state = _deepcopy(owner.state)
            return
        parts = deque(compress(references, map((kinds | _CONTAINERS).__contains__, map(type, references))))
        references.clear()
        has_closure = any(isinstance(each, FunctionType) and each.__closure__ for each in self._shared)
        self.is_faithful = not has_closure and all(map(_is_restored, kinds)) and not _has_set(parts, kinds)
        if constants := _find_constants(parts):
            self._shared.clear()
            self._write(owner, partial(self._share_constant, constants))

    @property
    def size(self) -> int:
        return len(self._bytes)

    def copy(self) -> Any:
        if not self._bytes:
            return self._state if type(self._state) in _SCALARS else deepcopy(self._state)
        reader = _Reader(BytesIO(self._bytes))
        reader.shared = self._shared
        return reader.load()

    def _write(self, owner: Owner, visit: Callable[[object], int | None]) -> set[type]:
        """Returns the classes of the copied instances. `visit` receives each reference, and may replace it."""
        writer = _Writer(buffer := BytesIO(), HIGHEST_PROTOCOL)
        writer.persistent_id = visit  # type: ignore[method-assign]
        writer.shared, writer.kinds = self._shared, set()
        writer.dump(owner.state)
        self._bytes = buffer.getvalue()
        return writer.kinds

    def _share_constant(self, constants: set[int], part: object) -> int | None:
        if id(part) not in constants:
            return None
        if _is_immutable(part):
            self._shared.append(part)
            return len(self._shared) - 1
        if type(part).__eq__ is object.__eq__:
            raise TypeError(f"a {type(part).__name__} is mutable, and differs from its copy")
        self.is_faithful = False
        return None


class _Writer(Pickler):
    """Refers to immutable objects by their index in `shared`. Classes and functions may have no importable name."""

    shared: list[object]
    kinds: set[type]  # of the copied instances so far

    def reducer_override(self, value: Any) -> Any:
        if (kind := type(value)) in self.kinds or value is _Shared:
            return NotImplemented
        if _is_always_shared(kind):  # type: ignore[arg-type]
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

    def persistent_load(self, index: int) -> object:
        return self.shared[index]


def _find_constants(parts: deque[object]) -> set[int]:
    """Returns the IDs of the objects that have more references than the state accounts for. Empties `parts`.

    `parts` has an entry for each reference, parents first. So when an object's last entry is removed, the temporary
    parents that pickling has created are gone, and only the argument of `getrefcount` adds to its real references.
    """
    ids = list(map(id, parts))
    counts = list(map(sys.getrefcount, map(deque.popleft, repeat(parts, len(parts)))))
    has_several = list(map((2).__lt__, counts))
    entries = Counter(compress(ids, has_several))
    last_counts = dict(compress(zip(ids, counts, strict=True), has_several))
    return {each for each, count in last_counts.items() if count - 1 > entries[each]} - {id(())}


def _has_set(parts: deque[object], kinds: set[type]) -> bool:
    """The set in which each pydantic model notes its assigned fields does not count."""
    types = list(map(type, parts))
    models = sum(types.count(kind) for kind in kinds if hasattr(kind, "__pydantic_fields_set__"))
    return types.count(set) > models or frozenset in types or any(issubclass(kind, set | frozenset) for kind in kinds)


def _deepcopy(state: object) -> object:
    originals: dict[int, Any] = {}
    result = deepcopy(state, originals)
    if object in map(type, originals.values()):
        raise TypeError("a sentinel differs from its copy")
    return result


def _is_immutable(value: object) -> bool:
    """Whether it is hashable, and is frozen, has no attributes, or is a singleton such as a logger."""
    try:
        hash(value)
    except TypeError:
        return False
    is_frozen = type(value).__setattr__ is not object.__setattr__
    return is_frozen or object.__getstate__(value) is None or copy(value) is value


@lru_cache(1000)
def _is_always_shared(kind: type) -> bool:
    is_value = kind.__module__ in _VALUE_MODULES and kind.__hash__ is not None
    return is_value or kind is object or issubclass(kind, type | FunctionType | Enum)


@lru_cache(1000)
def _copies_itself(kind: type) -> bool:
    """Whether it has a `__deepcopy__` that may differ from pickling."""
    owner = next((each for each in kind.__mro__ if "__deepcopy__" in vars(each)), object)
    package = owner.__module__.partition(".")[0]
    return package != "pydantic" and package not in sys.stdlib_module_names


@lru_cache(1000)
def _is_restored(kind: type) -> bool:
    """Whether pickling is known to preserve its instances."""
    modules = (getattr(getattr(kind, hook, None), "__module__", None) or "builtins" for hook in _PICKLE_HOOKS)
    return all(module.partition(".")[0] in _FAITHFUL_PACKAGES for module in modules)
