"""Follows the events of a store in a `for` or `async for` loop."""

import time
from collections.abc import AsyncIterator, Callable, Generator, Iterator
from contextlib import closing, nullcontext, suppress
from types import TracebackType
from typing import Any, NamedTuple

from eventlog import _core
from eventlog._base.errors import Closed, Error, closed, logger
from eventlog._base.public import public
from eventlog._base.waiting import in_event_loop, in_thread, monotonic, wait, wait_async
from eventlog._database.connections import borrowed_link
from eventlog._events.checkpoints import Checkpoint, Moved
from eventlog._events.event import Erasure, Query, Recorded, to_erasure
from eventlog._events.purge import Purge
from eventlog._events.store_state import StoreState
from eventlog._topics.closable_reader import ClosableReader

_STANDBY_SECONDS = 0.1
MAX_IDLE_SECONDS = 0.02  # the pause while only events that do not match are appended


class Settings(NamedTuple):
    name: str | None
    query: Query
    after: int | None
    connection: Any
    standby: bool
    on_erase: Callable[[Erasure], object] | None
    timeout: float
    page_size: int


class _Wait(NamedTuple):
    """Without a descriptor, it is a pause."""

    fd: int | None
    deadline: float


# A loop hands an event to the application, waits, or runs a blocking call.
type _Steps = Generator[Recorded[Any] | _Wait | Callable[[], None]]


@public
class Subscription[T](ClosableReader[_core.Subscription]):
    """Iterates over the stored events, and then over new ones. Returned by `EventStore.subscribe`.

    An event is done when the loop requests the next one. After a `break`, an exception or a crash, the next loop starts
    with the first commit that is not done, or with `checkpoint=`, at the start of the page, which is rolled back. Only
    one loop may use it at a time. Any thread can `close` it. In asyncio, use it in an `async with` block.
    """

    def __init__(self, store: StoreState, settings: Settings) -> None:
        super().__init__(store.log.session, "subscription")
        self._store = store
        self._settings = settings
        self._view: Checkpoint | None = None
        self._purge = Purge(store)
        if settings.connection is not None:
            self._link = borrowed_link(settings.connection)
            self._view = Checkpoint(self._link, store.name, settings.name or "")
            self._coordinator = _core.ViewCoordinator(store.native, settings.name or "", 1, settings.query, False)
            self._coordinator.announce()
        self._commits = settings.name is not None and not (store.log.is_read_only and self._view is not None)
        self._done: int | None = None  # the checkpoint, once it is known
        self._page: tuple[list[_core.StoredEvent], int] = [], -1
        self._fd = -1
        self._has_joined = False
        self._steps: _Steps | None = None
        self._is_looping = False
        self._session.add_reader(self)
        if not in_event_loop():
            self._join()

    def __iter__(self) -> Iterator[Recorded[T]]:
        with closing(self._start_loop()) as steps, suppress(Closed):
            for step in steps:
                if isinstance(step, Recorded):
                    yield step
                elif not isinstance(step, _Wait):
                    step()
                elif step.fd is None:
                    time.sleep(max(step.deadline - monotonic(), 0))
                else:
                    wait([step.fd], step.deadline)

    def __aiter__(self) -> AsyncIterator[Recorded[T]]:
        self._end_async_loop()
        self._steps = self._start_loop()
        return _AsyncLoop(self._steps)

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, tb: TracebackType | None
    ) -> None:
        self._end_async_loop()
        await in_thread(self.close)

    @property
    def checkpoint(self) -> int | None:
        """The position up to which all matching events are done. None until it has started."""
        return self._done

    def _commit_done(self, native: _core.Subscription) -> None:
        if self._commits and self._done is not None:
            try:
                native.commit(self._done)
            except Error as error:
                if error.reason != "LOG_TRUNCATED":  # the loop has raised that
                    logger.warning("%s could not commit its checkpoint: %s", self._settings.name, error)

    def _end_async_loop(self) -> None:
        """Rolls back the page of a loop that has ended with `break` or an exception."""
        if self._steps is not None:
            self._steps.close()

    def _start_loop(self) -> _Steps:
        self._session.check_not_forked()
        with self._lock:
            if self._is_looping:
                raise RuntimeError("another loop is using this subscription")
            self._is_looping = True
        try:
            yield from self._follow()
        finally:
            self._is_looping = False

    def _follow(self) -> _Steps:
        deadline, pause = monotonic() + self._settings.timeout, 0.0
        while not self._is_closed:
            if self._native is None:
                yield self._join
            if self._native is None:
                if monotonic() >= deadline:
                    return
                yield _Wait(None, min(deadline, monotonic() + _STANDBY_SECONDS))
                continue
            if self._done is None:
                self._done = self._usable_view().load(self._coordinator, None)
                self._purge.after_load(self._link)
                yield self._coordinator.finish
            elif self._view is not None:
                self._purge.retry(self._link)
            held = self._native  # owns the descriptor
            yield self._fetch
            events, checkpoint = self._page
            has_advanced = checkpoint != self._done
            if self._native is not held or self._done is None:
                continue
            yield from self._deliver(events, checkpoint)
            if events:
                deadline, pause = monotonic() + self._settings.timeout, 0.0
            elif self._done is not None and monotonic() >= deadline:
                return
            elif has_advanced:
                pause = min(2 * pause + 0.0001, MAX_IDLE_SECONDS)
                yield _Wait(None, monotonic() + pause)
            else:
                yield _Wait(self._fd, min(deadline, self._purge.due))

    def _deliver(self, events: list[_core.StoredEvent], checkpoint: int) -> _Steps:
        uses_view = self._view is not None and bool(events or self._view.is_far_behind(checkpoint))
        try:
            with self._usable_view().advancing_to(checkpoint) if uses_view else nullcontext():
                for index, stored in enumerate(events):
                    if (erasure := stored.erasure) is None:
                        yield Recorded(stored)
                    else:
                        self._erase(to_erasure(erasure))
                    if not uses_view and (
                        index + 1 == len(events) or events[index + 1].position > stored.commit_position
                    ):
                        self._done = stored.position
                    if self._is_closed:
                        raise closed("subscription")
        except Moved:
            self._done = None
        except Closed:
            if not self._is_closed:
                raise
        else:
            self._done = checkpoint
            if uses_view:
                self._purge.after_commit(self._link, events)

    def _erase(self, erasure: Erasure) -> None:
        if self._settings.on_erase is None:
            raise Error(f"events were erased ({erasure}): pass on_erase= to delete what was derived from them")
        self._settings.on_erase(erasure)

    def _usable_view(self) -> Checkpoint:
        assert self._view is not None
        if self._link.is_open():
            raise RuntimeError("the connection of checkpoint= has an open transaction: commit it before the loop")
        return self._view

    def _join(self) -> None:
        settings = self._settings
        with self._using_native():
            name = settings.name if self._commits else None
            try:
                self._native = _core.Subscription(self._store.native, name or "", settings.query, settings.page_size)
            except Error as error:
                if error.reason != "GROUP_ACTIVE" or not settings.standby:
                    raise
                return
            if self._view is not None:
                self._done = None
            elif settings.after is None or self._has_joined:
                self._done = self._native.checkpoint()
            else:
                self._done = settings.after
            self._has_joined = True

    def _fetch(self) -> None:
        """Commits the done events, and reads the next page."""
        with self._using_native():
            native, done = self._native, self._done
            if native is None or done is None:
                return
            try:
                if self._commits:
                    native.commit(done)
                events, checkpoint = native.poll(done)
                if self._view is not None:
                    if (admitted := self._coordinator.admit(done, checkpoint)) is None:
                        self._done = None
                        return
                    events, checkpoint = [each for each in events if each.position <= admitted], admitted
                self._page = events, checkpoint
                if not events:
                    if self._commits:
                        native.commit(checkpoint)
                    self._fd = native.fileno()
            except Error as error:
                if error.reason != "GROUP_ACTIVE":
                    raise
                self._native = None  # it has lost its name in a failover
                with suppress(Error):
                    native.close()


class _AsyncLoop(AsyncIterator[Recorded[Any]]):
    def __init__(self, steps: _Steps) -> None:
        self._steps = steps

    async def __anext__(self) -> Recorded[Any]:
        import asyncio

        with suppress(Closed):
            for step in self._steps:
                if isinstance(step, Recorded):
                    return step
                if not isinstance(step, _Wait):
                    await in_thread(step)
                elif step.fd is None:
                    await asyncio.sleep(step.deadline - monotonic())
                else:
                    await wait_async(step.fd, step.deadline)
        raise StopAsyncIteration
