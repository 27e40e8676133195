"""The annotations through which type checkers infer the events of a query from its classes."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, Never, Protocol, TypeAlias, TypeVar, overload


class _Collection(Protocol):
    def __iter__(self) -> Iterator[str]: ...
    def __contains__(self, value: object, /) -> bool: ...  # that of `str` accepts only `str`


Tags: TypeAlias = _Collection | Iterator[str]
"""Unlike `Iterable[str]`, it excludes a single `str`."""

# Python has no variadic union, so signatures have one parameter for each class. An omitted one adds nothing.
A = TypeVar("A")
if TYPE_CHECKING:
    from typing_extensions import TypeVar as _Optional

    B = _Optional("B", bound=Any, default=Never)
    C = _Optional("C", bound=Any, default=Never)
    D = _Optional("D", bound=Any, default=Never)
    E = _Optional("E", bound=Any, default=Never)
    F = _Optional("F", bound=Any, default=Never)
    G = _Optional("G", bound=Any, default=Never)
    H = _Optional("H", bound=Any, default=Never)
    Tagged = _Optional("Tagged", bound=Any, default=Any, contravariant=True)  # the parameter of a `tags` function
else:
    Tagged = TypeVar("Tagged", contravariant=True)
    B, C, D, E, F, G, H = map(TypeVar, "BCDEFGH")

_Unknown = TypeVar("_Unknown")


class Decorator(Protocol[Tagged]):
    """Accepts the classes whose instances the `tags` function accepts."""

    @overload
    def __call__(self: "Decorator[object]", kind: type[A], /) -> type[A]: ...
    # No annotation can say "the same subclass of Tagged". For an unknown result, pyright keeps the decorated class.
    @overload
    def __call__(self, kind: type[Tagged], /) -> type[_Unknown]: ...
