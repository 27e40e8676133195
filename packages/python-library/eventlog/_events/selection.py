"""The annotations through which type checkers infer the events of a query from its classes."""

from collections.abc import Iterator
from typing import Any, Never, Protocol, TypeVar, overload


class _Collection(Protocol):
    def __iter__(self) -> Iterator[str]: ...
    def __contains__(self, value: object, /) -> bool: ...  # that of `str` accepts only `str`


type Tags = _Collection | Iterator[str]
"""Unlike `Iterable[str]`, it excludes a single `str`."""

# Python has no variadic union, so signatures have one parameter for each class. An omitted one adds nothing.
A = TypeVar("A")
B = TypeVar("B", bound=Any, default=Never)
C = TypeVar("C", bound=Any, default=Never)
D = TypeVar("D", bound=Any, default=Never)
E = TypeVar("E", bound=Any, default=Never)
F = TypeVar("F", bound=Any, default=Never)
G = TypeVar("G", bound=Any, default=Never)
H = TypeVar("H", bound=Any, default=Never)
Tagged = TypeVar("Tagged", bound=Any, default=Any, contravariant=True)  # the parameter of a `tags` function
_Unknown = TypeVar("_Unknown")


class Decorator(Protocol[Tagged]):
    """Accepts the classes whose instances the `tags` function accepts."""

    @overload
    def __call__(self: Decorator[object], kind: type[A], /) -> type[A]: ...
    # No annotation can say "the same subclass of Tagged". For an unknown result, pyright keeps the decorated class.
    @overload
    def __call__(self, kind: type[Tagged], /) -> type[_Unknown]: ...
