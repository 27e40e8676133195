"""The defaults of the fields that a stored event lacks."""

from collections.abc import Callable
from datetime import date, time
from typing import Any

from eventlog._serialization.comparison import state_difference

_LEAST_TIMESTAMP = 10**9


class UnstableDefault(Exception):
    """The event would have other values at each read."""


def stable_default(factory: Callable[..., Any], field: str, *arguments: object) -> Any:
    """Returns the result of a `default_factory`, unless it is random or comes from the clock."""
    value = factory(*arguments)
    is_time = isinstance(value, date | time) or (isinstance(value, int | float) and value > _LEAST_TIMESTAMP)
    if is_time or ((again := factory(*arguments)) != value and state_difference(value, again) is not None):
        raise UnstableDefault(
            f"it lacks the field {field}, whose default_factory would give each read another value; increase the "
            "event's version and set the field in an upcast function"
        )
    return value


def may_be_unstable(factory: object) -> bool:
    return callable(factory) and factory not in (list, dict, set, frozenset, tuple)
