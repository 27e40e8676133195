"""Follows the store for a projection, for as long as it holds the projection's name."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from itertools import chain, groupby
from operator import attrgetter
from typing import Any, NamedTuple

from eventlog import _core
from eventlog._base.errors import Error, logger
from eventlog._base.waiting import monotonic, wait
from eventlog._connect.batches import Batches
from eventlog._connect.dead_letters import Event, dead_letter_topic, to_dead_letter
from eventlog._connect.supervisor import Failure, StandAside
from eventlog._database.driver import Driver
from eventlog._database.link import HandlerError, Link
from eventlog._events.checkpoints import Checkpoint, Moved
from eventlog._events.event import Query
from eventlog._events.page_applier import Commit, Handlers, PageApplier, Repeat
from eventlog._events.purge import Purge
from eventlog._events.store_state import StoreState
from eventlog._events.subscription import MAX_IDLE_SECONDS

_PAGE_EVENTS = 1000
_CHECK_SECONDS = 1.0  # how long an idle projection may take to notice a rebuild, or another release


class Definition(NamedTuple):
    name: str
    version: int
    query: Query
    handlers: Handlers
    reset: Callable[[Any], object] | None


class Checks:
    """Counts the requests to compare the checkpoint with the database, and the answered ones."""

    def __init__(self) -> None:
        self.requested = 0
        self.answered = 0


def new_coordinator(store: StoreState, view: Definition) -> _core.ViewCoordinator:
    return _core.ViewCoordinator(store.native, view.name, view.version, view.query, view.reset is not None)


class ViewUpdater:
    _member: _core.Member
    _events: _core.Subscription
    _link: Link
    _checkpoint: Checkpoint

    def __init__(self, store: StoreState, driver: Driver, view: Definition, checks: Checks) -> None:
        self._store = store
        self._driver = driver
        self._view = view
        self._checks = checks
        self._coordinator = new_coordinator(store, view)
        self._applier = PageApplier(view.handlers)
        self._batches = Batches()
        self._purge = Purge(store)
        self._opened = ExitStack()
        self._next_check = 0.0
        self._done = -1
        self._is_idle = False  # the last page had only events that do not match
        self._failure: Failure | None = None

    def open(self, member: _core.Member) -> None:
        self._member = member
        subscription = _core.Subscription(self._store.native, "", self._view.query, _PAGE_EVENTS)
        self._events = self._opened.enter_context(closing(subscription))
        self._link = self._opened.enter_context(closing(self._driver.connect()))
        self._checkpoint = Checkpoint(self._link, self._store.name, self._view.name)
        self._load()

    def move(self) -> bool:
        try:
            self._check_checkpoint()
            self._purge.retry(self._link)
            events, searched = self._events.poll(self._done)
            with _standing_aside():
                checkpoint = self._coordinator.admit(self._done, searched)
            if checkpoint is None:
                raise Moved
            self._is_idle = not events and checkpoint != self._done
            if checkpoint != searched:
                events = [each for each in events if each.position <= checkpoint]
            if checkpoint != self._done:
                self._apply(events, checkpoint)
        except Moved:
            self._load()
            return True
        self._failure = None
        return bool(events) or checkpoint != searched

    def failures(self) -> list[Failure]:
        failure = self._failure or self._purge.failure
        return [] if failure is None else [failure]

    def wait(self, wake: int) -> None:
        if self._is_idle:
            wait([wake], monotonic() + MAX_IDLE_SECONDS)
        else:
            wait([wake, self._events.fileno()], min(self._next_check, self._purge.due))

    def table_id(self) -> str:
        return ""

    def check_standby(self) -> None:
        pass  # the application has chosen the name

    def close(self) -> None:
        self._opened.close()

    def _check_checkpoint(self) -> None:
        request = self._checks.requested
        if request > self._checks.answered or monotonic() >= self._next_check:
            if self._checkpoint.has_moved():
                raise Moved
            self._checks.answered, self._next_check = request, monotonic() + _CHECK_SECONDS

    def _load(self) -> None:
        failure, self._failure = self._failure, None
        with _standing_aside():
            stored = self._checkpoint.load(self._coordinator, self._view.reset)
        self._purge.after_load(self._link)
        self._applier.forget()
        self._advance(stored)
        self._coordinator.finish()
        self._failure = failure

    def _advance(self, checkpoint: int) -> None:
        """The group has a copy of the checkpoint, for `wait_for` and the lag."""
        self._done = checkpoint
        self._member.write([], [_core.Position(self._store.name, 0, checkpoint + 1, -1, "")])

    def _apply(self, events: list[_core.StoredEvent], checkpoint: int) -> None:
        commits = [list(commit) for _, commit in groupby(events, attrgetter("commit_position"))]

        def transact(first: Sequence[Commit]) -> None:
            self._transact(first, checkpoint if len(first) == len(commits) else first[-1][0].commit_position)

        if not commits:
            self._transact([], checkpoint)
        while commits:
            try:
                self._batches.apply_first(commits, transact)
            except HandlerError as failed:
                raise self._blame(self._applier.failed or commits[0][0], failed.error) from None
            commits = [commit for commit in commits if commit[0].position > self._done]

    def _transact(self, commits: Sequence[Commit], checkpoint: int) -> None:
        while commits or self._checkpoint.is_far_behind(checkpoint):
            try:
                with self._checkpoint.advancing_to(checkpoint):
                    if (count := self._applier.apply(self._link, commits)) < len(commits):
                        self._checkpoint.target = commits[count - 1][0].commit_position
                    self._report(self._applier.take_rejections())
            except Repeat:
                continue
            checkpoint = self._checkpoint.stored
            self._purge.after_commit(self._link, chain.from_iterable(commits[:count]))
            break
        self._advance(checkpoint)

    def _report(self, rejections: dict[int, str]) -> None:
        """A dead letter has none of the event's data, which no erasure would reach."""
        if not rejections:
            return
        name, store = self._view.name, self._store.name
        topic = self._store.log.native.topic(dead_letter_topic(name), 0, [])
        letters = [
            to_dead_letter(Event(store, 0, at, None, b"", [], None), name, why) for at, why in rejections.items()
        ]
        if rejected := self._member.write([(topic, letter.draft()) for letter in letters], []):
            raise rejected[1]
        for position, why in rejections.items():
            logger.error("%s has skipped the event at position %d: %s", name, position, why)

    def _blame(self, event: _core.StoredEvent, error: Exception) -> Exception:
        earlier = self._failure
        tries = earlier.tries + 1 if earlier is not None and earlier.offset == event.position else 1
        self._failure = Failure(self._store.name, 0, event.position, tries, error)
        error.add_note(f"while applying the event at position {event.position} of {self._store.name}")
        return error


@contextmanager
def _standing_aside() -> Iterator[None]:
    try:
        yield
    except Error as error:
        if error.reason != "CONFIG_MISMATCH":
            raise
        raise StandAside(str(error), error.reason) from None
