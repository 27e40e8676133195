"""Loops over records, and which of them are done."""

from __future__ import annotations

import threading
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from time import monotonic
from typing import TYPE_CHECKING, Self

from eventlog import _core
from eventlog._arguments import Place, to_place
from eventlog._core import Record
from eventlog._errors import Closed, Error, closed, logger
from eventlog._reader import Reader
from eventlog._time import Duration, to_timeout
from eventlog._waiting import HURRY, Patience, in_event_loop, in_thread, wait, wait_async

if TYPE_CHECKING:
    from eventlog._log import Log


class Consumer(Reader):
    """Iterate over it, with `for` or `async for`. From `Log.consumer` and `Log.read`.

    A record is done when the loop asks for the next one. What is done is committed before the loop waits or reads on,
    and at the end of the `with` block. So after a crash, an exception or a `break` the group gets a few records again,
    and never misses one: a new loop begins with the first that is not done. Do the work inside the loop:
    `list(consumer)` says that all of it is done. For batches use `poll`.

    It is for one loop at a time: that of a second thread or task is a `RuntimeError`. Any thread can `close` it.
    """

    def __init__(self, log: Log, group: str | None, open_native: Callable[[], _core.Consumer], timeout: float) -> None:
        self._log = log
        self._group = group
        self._open_native = open_native
        self._native: _core.Consumer | None = None
        self._timeout = timeout
        self._batch: list[Record] = []
        self._next = 0  # in the batch
        self._done = 0  # so many of the batch
        self._user: int | None = None  # the thread that takes records now
        self._async_loops = 0  # that have begun
        self._lock = threading.RLock()  # for calls of `_native`; a handler of a signal may close
        self._is_in_call = False
        self._is_closed = False
        log._session.add_reader(self)
        # To join a group it may have to wait for another process.
        if group is None or not in_event_loop():
            self._open()

    def __iter__(self) -> Iterator[Record]:
        with self._turn():
            self._go_back_to_undone()
            while not self._is_closed:  # calls nothing for a record, which would take as long as to read it
                self._done = at = self._next
                if at < len(self._batch):
                    self._next = at + 1
                    yield self._batch[at]
                elif not self._fill(self._timeout):
                    return

    def __next__(self) -> Record:
        with self._turn():
            if not (self._has_next() or self._fill(self._timeout)):
                raise StopIteration
        self._next += 1
        return self._batch[self._done]

    def __aiter__(self) -> AsyncIterator[Record]:
        self._check_turn()
        self._go_back_to_undone()
        self._async_loops += 1
        return _AsyncLoop(self, self._async_loops)

    async def __aenter__(self) -> Self:
        if self._native is None:
            await in_thread(self._open)
        return self

    def poll(self, timeout: Duration = 0) -> list[Record]:
        """The next records, all at once; none if `timeout` passes without one. They are done at the next call."""
        seconds = to_timeout(timeout)
        with self._turn():
            records = self._batch[self._done :] if self._has_next() or self._fill(seconds) else []
        if self._is_closed:
            raise closed("consumer")
        self._next = self._done + len(records)
        return records

    def commit(self) -> None:
        """Commits now what is done, and the record that the loop has. Call it before a `break`."""
        with self._turn(), self._call() as native:
            if self._group is None:
                raise Error("only a consumer of a group can commit", "NO_GROUP")
            self._done = self._next
            native.commit(self._batch[: self._done])

    def seek(self, to: Place) -> None:
        """Goes on at another place, in each of its partitions. A group commits that place."""
        place = to_place(to)
        with self._turn(), self._call() as native:
            native.seek(place)
            self._batch, self._next, self._done = [], 0, 0
            if self._group is not None:
                native.commit_positions()

    @property
    def lag(self) -> int:
        """How many records are left."""
        with self._call() as native:
            return native.lag() + len(self._batch) - self._next

    def fileno(self) -> int:
        """For `select` and event loops: after a `poll`, it is readable when the next one has records."""
        with self._call() as native:
            return native.fileno()

    def close(self) -> None:
        """Commits what is done, leaves the group, and ends the loop, also that of another thread."""
        if self._log._session.is_forked():
            return
        self._is_closed = True
        # A call that is under way does the rest when it returns.
        if not self._lock.acquire(timeout=HURRY):
            return
        try:
            native = None if self._is_in_call else self._native
            if native is not None:
                self._native = None
                self._leave(native)
        finally:
            self._lock.release()

    @contextmanager
    def _turn(self) -> Iterator[None]:
        """Of two threads that take records, one would commit what the other has not done."""
        self._log._session.check_not_forked()
        with self._lock:
            self._check_turn()
            before, self._user = self._user, threading.get_ident()
        try:
            yield
        finally:
            self._user = before

    def _check_turn(self) -> None:
        self._log._session.check_not_forked()
        if self._user not in (None, threading.get_ident()):
            raise RuntimeError("another thread uses this consumer now: make one for each")

    @contextmanager
    def _call(self) -> Iterator[_core.Consumer]:
        self._log._session.check_not_forked()
        with self._lock:
            if self._is_closed:
                raise closed("consumer")
            if self._is_in_call:
                raise RuntimeError("the handler of a signal has interrupted this consumer, and can only close it")
            try:
                self._is_in_call = True
                if self._native is None:
                    self._native = self._open_native()
                yield self._native
            finally:
                self._is_in_call = False
                if self._is_closed:
                    self.close()

    def _open(self) -> None:
        with self._call():
            pass

    def _go_back_to_undone(self) -> None:
        """A program that catches an exception and begins a new loop must not skip the record that has failed."""
        if self._group is not None:
            while self._done < self._next and _core.is_committed(self._batch[self._done]):  # by a Write
                self._done += 1
            self._next = self._done

    def _has_next(self) -> bool:
        """The loop asks for the next record, so those before it are done."""
        if self._is_closed:
            return False
        self._done = self._next
        return self._next < len(self._batch)

    def _fill(self, timeout: float) -> bool:
        deadline = monotonic() + timeout
        with suppress(Closed):
            while idle := self._read_on(deadline):
                wait(idle[1], deadline)
        return self._has_next()

    async def _fill_async(self) -> None:
        deadline = monotonic() + self._timeout
        with suppress(Closed):
            while idle := await in_thread(self._read_on, deadline):
                await wait_async(idle[1], deadline)

    def _read_on(self, deadline: float) -> tuple[_core.Consumer, int] | None:
        """Gets the next batch. If it has to be waited for, returns the descriptor, and what keeps that open."""
        with self._call() as native:
            if self._done == len(self._batch):  # another loop may have read on
                self._commit_done(native)
                self._batch, self._next, self._done = native.poll(self._batch), 0, 0
            if self._batch or monotonic() >= deadline:
                return None
            return native, native.fileno()

    def _commit_done(self, native: _core.Consumer) -> None:
        if self._group is None:
            return
        try:
            native.commit(self._batch[: self._done])
        except Error as error:
            # Another consumer has the partition by now, or nobody would be there to try again.
            if error.reason != "GROUP_ACTIVE" and not (self._is_closed and error.reason in ("TIMED_OUT", "CLOSED")):
                raise
            logger.warning("group %s gets records again, because a commit has failed: %s", self._group, error)

    def _leave(self, native: _core.Consumer) -> None:
        patience = Patience()
        patience.hurry()
        try:
            patience.run(partial(self._commit_done, native))
        finally:
            native.close()


class _AsyncLoop(AsyncIterator[Record]):
    """Only the newest one goes on: of two tasks that take records, one would commit what the other has not done."""

    def __init__(self, consumer: Consumer, number: int) -> None:
        self._consumer = consumer
        self._number = number

    async def __anext__(self) -> Record:
        consumer = self._consumer
        if not self._has_next():
            await consumer._fill_async()
            if not self._has_next():
                raise StopAsyncIteration
        consumer._next += 1
        return consumer._batch[consumer._done]

    def _has_next(self) -> bool:
        if self._number != self._consumer._async_loops:
            raise RuntimeError("another task has begun a loop over this consumer: make one for each")
        return self._consumer._has_next()
