"""The annotations through which type checkers infer the events of a query from its classes."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Never, Protocol, TypeAlias, TypeVar


class _Collection(Protocol):
    def __iter__(self) -> Iterator[str]: ...
    def __contains__(self, value: object, /) -> bool: ...  # that of `str` accepts only `str`


Tags: TypeAlias = _Collection | Iterator[str]
"""Unlike `Iterable[str]`, it excludes a single `str`."""

# Python has no variadic union, so signatures have one parameter for each class. An omitted one adds nothing.
A = TypeVar("A")
if TYPE_CHECKING:
    from typing_extensions import TypeVar as _Optional

    B = _Optional("B", default=Never)
    C = _Optional("C", default=Never)
    D = _Optional("D", default=Never)
    E = _Optional("E", default=Never)
    F = _Optional("F", default=Never)
    G = _Optional("G", default=Never)
    H = _Optional("H", default=Never)
else:
    B, C, D, E, F, G, H = map(TypeVar, "BCDEFGH")
