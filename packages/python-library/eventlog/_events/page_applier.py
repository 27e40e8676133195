"""Calls the handlers of a projection for the events of one transaction."""

from collections.abc import Callable, Sequence
from itertools import chain, groupby
from typing import Any, NamedTuple

from eventlog import _core
from eventlog._base.errors import Error, Reject
from eventlog._base.waiting import monotonic
from eventlog._database.link import HandlerError, Link
from eventlog._events.event import Erasure, Recorded, to_erasure

type Commit = list[_core.StoredEvent]  # the matching events of one append

_TRANSACTION_SECONDS = 0.5  # a slower page is split, so that it delays neither other writers nor `close`


class Handlers(NamedTuple):
    apply: Callable[[Any, Any], object]
    takes_pages: bool
    erase: Callable[[Any, Erasure], object] | None


class Repeat(Exception):
    """The caller must roll back, and pass the same events again."""


class PageApplier:
    """After a `Reject` or a failed page, it repeats the events one at a time, each with a savepoint.

    Further rejections then need no repetition, even within a commit.
    """

    def __init__(self, handlers: Handlers) -> None:
        self.failed: _core.StoredEvent | None = None  # whose handler has ended the last `apply`
        self._handlers = handlers
        self._careful_until = -1
        self._rejected: set[int] = set()
        self._unreported: dict[int, str] = {}

    def apply(self, link: Link, commits: Sequence[Commit]) -> int:
        """Returns how many commits it has applied. The index of a `HandlerError` is that of the commit."""
        self.failed = None
        if not commits:
            return 0
        is_careful = commits[0][0].position <= self._careful_until
        if not is_careful:
            self._rejected.clear()
        if self._handlers.takes_pages and not is_careful:
            self._apply_pages(link, commits)
            return len(commits)
        deadline = monotonic() + _TRANSACTION_SECONDS
        for index, commit in enumerate(commits):
            if index > 0 and monotonic() >= deadline:
                return index
            for event in commit:
                try:
                    if not is_careful:
                        self._call(link, event)
                    elif event.position not in self._rejected:
                        with link.savepoint():
                            self._call(link, event)
                except HandlerError as failure:
                    if not isinstance(failure.error, Reject) or event.erasure is not None:
                        self.failed, failure.index = event, index
                        raise
                    self._rejected.add(event.position)
                    self._unreported[event.position] = str(failure.error)
                    if not is_careful or not link.is_usable():
                        raise self._repeat(commits) from None
        return len(commits)

    def take_rejections(self) -> dict[int, str]:
        """Returns the reasons by position."""
        rejections, self._unreported = self._unreported, {}
        return rejections

    def forget(self) -> None:
        """Call it when the checkpoint may have moved back."""
        self._careful_until, self._unreported = -1, {}

    def _apply_pages(self, link: Link, commits: Sequence[Commit]) -> None:
        try:
            for are_events, run in groupby(chain.from_iterable(commits), lambda event: event.erasure is None):
                if are_events:
                    link.call(self._handlers.apply, list(map(Recorded, run)))
                else:
                    for notice in run:
                        self._call(link, notice)
        except HandlerError:
            raise self._repeat(commits) from None

    def _call(self, link: Link, event: _core.StoredEvent) -> None:
        apply, takes_pages, erase = self._handlers
        if (erasure := event.erasure) is None:
            link.call(apply, [Recorded(event)] if takes_pages else Recorded(event))
        else:
            link.call(erase or _require_erase, to_erasure(erasure))

    def _repeat(self, commits: Sequence[Commit]) -> Repeat:
        self._careful_until = max(self._careful_until, commits[-1][-1].position)
        return Repeat()


def _require_erase(transaction: object, erasure: Erasure) -> None:
    raise Error(f"events were erased ({erasure}): pass erase= to delete them from the view")
