"""Supplies private states, at the cost of one copy each."""

from collections.abc import Callable
from typing import Any

from eventlog._events.event import Payload, decode_payload


class StateSource:
    """Computes the state that follows a base state after some events. Thread-safe.

    The state with which `check` has tried events is kept as a spare, because no caller has seen it. If those events are
    committed, it saves the next command a copy.
    """

    __slots__ = ("_apply", "_copy_base", "_spare")

    def __init__(self, copy_base: Callable[[], Any], apply: Callable[[Any, object], Any]) -> None:
        self._copy_base = copy_base
        self._apply = apply
        self._spare: list[tuple[tuple[Payload, ...], Any]] = []  # at most one; `pop` gives it to a single thread

    def take(self, events: tuple[Payload, ...]) -> Any:
        """Returns a state that the caller may change."""
        applied, state = self._take_spare(events) or ((), self._copy_base())
        for event in events[len(applied) :]:
            state = self._apply(state, decode_payload(event))
        return state

    def check(self, events: tuple[Payload, ...]) -> None:
        """Raises if the events cannot be applied."""
        self._spare = [(events, self.take(events))]

    def _take_spare(self, events: tuple[Payload, ...]) -> tuple[tuple[Payload, ...], Any] | None:
        try:
            applied, state = self._spare.pop()
        except IndexError:
            return None
        return (applied, state) if applied == events[: len(applied)] else None
