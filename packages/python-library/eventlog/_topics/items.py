"""The argument of `extend`."""

from collections.abc import Iterable, Mapping
from typing import Any

from eventlog._base.arguments import Bytes, Headers, Value, with_defaults
from eventlog._base.tracing import traced

type Item = Bytes | tuple[Bytes | None, Value] | tuple[Bytes | None, Value, Headers | None]
"""A value, (key, value), or (key, value, headers)."""


def with_headers(items: Iterable[Item], headers: Headers | None) -> Iterable[Item]:
    """Adds the headers, and those of the current trace, to each item that lacks them."""
    if isinstance(items, str | bytes | bytearray | memoryview):
        raise TypeError("extend takes a list of values; append takes one")
    if isinstance(items, Mapping):
        raise TypeError("extend takes pairs of key and value: pass the mapping's items()")
    if (common := traced(headers)) is None:
        return items
    if isinstance(common, str | bytes | bytearray | memoryview):
        raise TypeError(f"headers must be a mapping or pairs of name and value, not {type(common).__name__}")
    pairs = list(common.items() if isinstance(common, Mapping) else common)
    defaults = dict(pairs)
    return (
        (key, value, pairs if own is None else with_defaults(own, defaults)) for key, value, own in map(split, items)
    )


def split(item: Item) -> tuple[Any, Any, Any]:
    """Returns the key, the value and the headers."""
    if not isinstance(item, tuple):
        return None, item, None
    if len(item) == 2:
        return item[0], item[1], None
    if len(item) != 3:
        raise ValueError("a tuple must be a pair of key and value, or those two and headers")
    return item
