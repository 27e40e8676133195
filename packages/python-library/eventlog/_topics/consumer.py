"""The consumer: iterates over records and tracks which of them are done."""

import threading
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from typing import Self

from eventlog import _core
from eventlog._base.arguments import Place, to_place
from eventlog._base.errors import Closed, Error, closed, logger
from eventlog._base.public import public
from eventlog._base.time import Duration, to_timeout
from eventlog._base.waiting import in_event_loop, in_thread, monotonic, wait, wait_async
from eventlog._core import Record
from eventlog._topics.closable_reader import ClosableReader
from eventlog._topics.log_state import LogState


@public
class Consumer(ClosableReader[_core.Consumer]):
    """An iterator over records, for `for` or `async for`. Returned by `Log.consumer` and `Log.read`.

    A record is done when the loop requests the next one. Done records are committed before the loop waits or fetches
    more, and at the end of the `with` block. After a crash, an exception or a `break`, the group may therefore receive
    a few records again, but never misses one: a new loop starts at the first record that is not done. Do the work
    inside the loop, because `list(consumer)` marks all records as done. For batches use `poll` and `commit`.

    Only one loop may use it at a time: a second thread or task raises `RuntimeError`. Any thread can `close` it.
    """

    def __init__(
        self, log: LogState, group: str | None, open_native: Callable[[], _core.Consumer], timeout: float
    ) -> None:
        super().__init__(log.session, "consumer")
        self._log = log  # keeps the log open
        self._group = group
        self._open_native = open_native
        self._timeout = timeout
        self._batch: list[Record] = []
        self._next = 0  # index of the next record in the batch
        self._done = 0  # number of done records in the batch
        self._polled = 0  # end of the records in the batch that `poll` has returned to a group
        self._user: int | None = None  # the thread that is currently consuming
        self._async_loops = 0  # number of async loops started
        self._session.add_reader(self)
        # Joining a group may wait for another process, which must not block an event loop.
        if group is None or not in_event_loop():
            self._open()

    def __iter__(self) -> Iterator[Record]:
        with self._exclusive_use():
            self._go_back_to_undone()
            while not self._is_closed:  # no calls per record: one costs as much as reading the record
                self._done = at = self._next
                if at < len(self._batch):
                    self._next = at + 1
                    yield self._batch[at]
                elif not self._fill(self._timeout):
                    return

    def __next__(self) -> Record:
        with self._exclusive_use():
            self._check_poll_is_finished()
            if not (self._has_next() or self._fill(self._timeout)):
                raise StopIteration
        self._next += 1
        return self._batch[self._done]

    def __aiter__(self) -> AsyncIterator[Record]:
        self._check_exclusive_use()
        self._go_back_to_undone()
        self._async_loops += 1
        return _AsyncLoop(partial(self._next_async, self._async_loops))

    async def __aenter__(self) -> Self:
        if self._native is None:
            await in_thread(self._open)
        return self

    def poll(self, timeout: Duration = 0) -> list[Record]:
        """Returns the next batch of records, or an empty list after `timeout`.

        In a group, finish each batch with `commit` or `Write.done`, or call `rewind` to receive it again. Until then
        the next `poll` raises `Error` ("UNFINISHED_BATCH"), and closing the consumer commits none of the batch.
        """
        seconds = to_timeout(timeout)
        with self._exclusive_use():
            self._check_poll_is_finished()
            self._go_back_to_undone()
            records = self._batch[self._done :] if self._has_next() or self._fill(seconds) else []
        if self._is_closed:
            raise closed("consumer")
        self._next = self._done + len(records)
        if self._group is not None:
            self._polled = self._next
        return records

    def rewind(self) -> None:
        """Makes the next `poll` return the records that are not done again. Call it after a batch has failed."""
        with self._exclusive_use(), self._call():
            if self._group is None:
                raise Error("only a consumer of a group can rewind: use seek", "NO_GROUP")
            self._go_back_to_undone()

    def commit(self) -> None:
        """Commits the batch from `poll`, or the done records and the loop's current one. Call it before a `break`."""
        with self._exclusive_use(), self._call() as native:
            if self._group is None:
                raise Error("only a consumer of a group can commit", "NO_GROUP")
            self._done = self._next
            native.commit(self._batch[: self._done])

    def seek(self, to: Place) -> None:
        """Moves to another position in each of its partitions. A consumer in a group commits that position."""
        place = to_place(to)
        with self._exclusive_use(), self._call() as native:
            native.seek(place)
            self._batch, self._next, self._done, self._polled = [], 0, 0, 0
            if self._group is not None:
                native.commit_positions()

    @property
    def lag(self) -> int:
        """The number of records that remain to be read."""
        with self._call() as native:
            return native.lag() + len(self._batch) - self._next

    def fileno(self) -> int:
        """Returns a descriptor for `select` and event loops. After a `poll`, it is readable when more is available."""
        with self._call() as native:
            return native.fileno()

    @contextmanager
    def _exclusive_use(self) -> Iterator[None]:
        """Excludes other threads: with two consuming threads, one would commit the other's unfinished records."""
        self._session.check_not_forked()
        with self._lock:
            self._check_exclusive_use()
            before, self._user = self._user, threading.get_ident()
        try:
            yield
        finally:
            self._user = before

    def _check_exclusive_use(self) -> None:
        self._session.check_not_forked()
        if self._user not in (None, threading.get_ident()):
            raise RuntimeError("another thread is using this consumer: create one consumer per thread")

    @contextmanager
    def _call(self) -> Iterator[_core.Consumer]:
        with self._using_native():
            if self._native is None:
                self._native = self._open_native()
            yield self._native

    def _open(self) -> None:
        with self._call():
            pass

    def _go_back_to_undone(self) -> None:
        """Rewinds, so that a new loop after a caught exception does not skip the failed record."""
        if self._group is not None:
            # A Write may have committed some. Change the list in place, because the native consumer knows it.
            returned = slice(self._done, self._next)
            self._batch[returned] = [record for record in self._batch[returned] if not _core.is_committed(record)]
            self._next, self._polled = self._done, 0

    def _check_poll_is_finished(self) -> None:
        if self._done >= self._polled:
            return
        unfinished = sum(not _core.is_committed(record) for record in self._batch[self._done : self._polled])
        if unfinished and not self._is_closed:
            raise Error(
                f"{unfinished} records from the previous poll of group {self._group} are unfinished: call commit() "
                "after processing them, or rewind() to receive them again",
                "UNFINISHED_BATCH",
            )

    def _has_next(self) -> bool:
        """Marks the earlier records as done, and returns whether the batch has another one."""
        if self._is_closed:
            return False
        self._done = self._next
        return self._next < len(self._batch)

    def _fill(self, timeout: float) -> bool:
        deadline = monotonic() + timeout
        with suppress(Closed):
            while idle := self._fetch(deadline):
                wait([idle[1]], deadline)
        return self._has_next()

    async def _next_async(self, loop: int) -> Record:
        if not self._has_next_in(loop):
            await self._fill_async()
            if not self._has_next_in(loop):
                raise StopAsyncIteration
        self._next += 1
        return self._batch[self._done]

    def _has_next_in(self, loop: int) -> bool:
        """Only the newest loop may continue: of two tasks, one would commit the other's unfinished records."""
        if loop != self._async_loops:
            raise RuntimeError("another task is iterating over this consumer: create one consumer per task")
        return self._has_next()

    async def _fill_async(self) -> None:
        deadline = monotonic() + self._timeout
        with suppress(Closed):
            while idle := await in_thread(self._fetch, deadline):
                await wait_async(idle[1], deadline)

    def _fetch(self, deadline: float) -> tuple[_core.Consumer, int] | None:
        """Fetches the next batch. If it must wait, returns the native consumer and the descriptor that it owns."""
        with self._call() as native:
            if self._done == len(self._batch):  # another loop may already have fetched
                self._commit_done(native)
                self._batch, self._next, self._done, self._polled = native.poll(self._batch), 0, 0, 0
            if self._batch or monotonic() >= deadline:
                return None
            return native, native.fileno()

    def _commit_done(self, native: _core.Consumer) -> None:
        if self._group is None:
            return
        try:
            native.commit(self._batch[: self._done])
        except Error as error:
            # Tolerate a partition that was reassigned, and errors during close, when no caller could retry.
            if error.reason != "GROUP_ACTIVE" and not (self._is_closed and error.reason in ("TIMED_OUT", "CLOSED")):
                raise
            logger.warning("commit failed, so group %s will receive some records again: %s", self._group, error)


class _AsyncLoop(AsyncIterator[Record]):
    def __init__(self, next_record: Callable[[], Awaitable[Record]]) -> None:
        self._next_record = next_record

    def __anext__(self) -> Awaitable[Record]:
        return self._next_record()
