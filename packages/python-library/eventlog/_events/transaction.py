"""The reads and writes of a command across streams."""

import threading
from collections.abc import Callable
from typing import Any, overload

from eventlog import _core
from eventlog._base.errors import Error
from eventlog._base.public import public
from eventlog._events.aggregates import Aggregates, Loaded, encode_for, load_in, restarting, store_of
from eventlog._events.event import ANY_STREAM, NewEvent, Recorded, Selector, encode, is_event, to_query
from eventlog._events.selection import A, B, C, D, E, F, G, H, Tags
from eventlog._events.store_state import StoreState
from eventlog._jobs.task import Task, TrackedTask
from eventlog._jobs.write import Write, take_contents


@public
class Transaction:
    """One attempt of `EventStore.execute`. Only the handler's thread may use it, and only until the handler returns.

    `read` and `last` return stored events, as of the attempt's start. `load` also applies the attempt's own events.
    """

    def __init__(self, store: StoreState, command: _core.Command, metadata: dict[str, str]) -> None:
        self._store = store
        self._native = command
        self._metadata = metadata
        self._thread: int | None = threading.get_native_id()
        self._write: Write | None = None
        self._events: dict[str, list[NewEvent]] = {}  # by stream
        self._loaded: dict[tuple[Aggregates[Any], str], Loaded] = {}

    @overload
    def read(
        self, a: type[A], b: type[B] = ..., c: type[C] = ..., d: type[D] = ..., e: type[E] = ..., f: type[F] = ...,
        g: type[G] = ..., h: type[H] = ..., /, *, stream: str = ..., tags: Tags = ...,
    ) -> list[Recorded[A | B | C | D | E | F | G | H]]: ...  # fmt: skip
    @overload
    def read(self, *types: Selector, stream: str = ..., tags: Tags = ...) -> list[Recorded[Any]]: ...
    def read(self, *types: Selector, stream: str = ANY_STREAM, tags: Tags = ()) -> list[Recorded[Any]]:
        """Returns the matching events, as for `EventStore.read`. The command starts over if another one is appended."""
        return list(map(Recorded, restarting(self._command.read, to_query(types, stream, tags))))

    @overload
    def last(
        self, a: type[A], b: type[B] = ..., c: type[C] = ..., d: type[D] = ..., e: type[E] = ..., f: type[F] = ...,
        g: type[G] = ..., h: type[H] = ..., /, *, stream: str = ..., tags: Tags = ...,
    ) -> Recorded[A | B | C | D | E | F | G | H] | None: ...  # fmt: skip
    @overload
    def last(self, *types: Selector, stream: str = ..., tags: Tags = ...) -> Recorded[Any] | None: ...
    def last(self, *types: Selector, stream: str = ANY_STREAM, tags: Tags = ()) -> Recorded[Any] | None:
        """Like `read`, but reads only the last matching event."""
        stored = restarting(self._command.last, to_query(types, stream, tags))
        return None if stored is None else Recorded(stored)

    def load[T](self, aggregates: Aggregates[T], id: object) -> T:
        """Returns the state of an aggregate, with the events added so far. The command starts over if it changes."""
        stream = aggregates.stream(id)
        return self._load(aggregates, stream).state_after(self._events.get(stream, ()))  # type: ignore[no-any-return]

    def append(self, *events: object, stream: str | None = None, tags: Tags = ()) -> None:
        """Adds events to the commit. They have `tags` in addition to their own."""
        self._add(encode(events, stream, tags, None, self._metadata))

    def append_to(self, aggregates: Aggregates[Any], id: object, *events: object) -> None:
        """Adds events of an aggregate to the commit. The command fails if they cannot be applied to its state."""
        self._load(aggregates, aggregates.stream(id))
        self._add(encode_for(aggregates, id, events, self._metadata))

    def put[**P](self, task: Task[P, Any] | TrackedTask[P, Any], /, *args: P.args, **kwargs: P.kwargs) -> None:
        """Adds a job, which is stored atomically with the events."""
        self.write.put(task, *args, **kwargs)

    @property
    def write(self) -> Write:
        """For records of other topics, which are stored atomically with the events. It does not support `done`."""
        self._check_open()
        if self._write is None:
            self._write = Write(self._store.log).__enter__()
        return self._write

    @property
    def _command(self) -> _core.Command:
        self._check_open()
        return self._native

    def _add(self, events: list[NewEvent]) -> None:
        self._command.add(events, [], [])
        for event in events:
            self._events.setdefault(event[0], []).append(event)

    def _load(self, aggregates: Aggregates[Any], stream: str) -> Loaded:
        command = self._command
        if (loaded := self._loaded.get((aggregates, stream))) is None:
            loaded = self._loaded[aggregates, stream] = load_in(self._own(aggregates), command, stream)
        return loaded

    def _check_open(self) -> None:
        if self._thread != threading.get_native_id():
            raise RuntimeError("a Transaction can only be used by its handler, until that returns")

    def _own[T](self, aggregates: Aggregates[T]) -> Aggregates[T]:
        other = store_of(aggregates)
        if (other.log.identity, other.name) != (self._store.log.identity, self._store.name):
            raise Error(f"these aggregates belong to another event store than {self._store.name}", "WRONG_LOG")
        return aggregates

    def _run[T](self, handler: Callable[[Transaction], T]) -> T:
        try:
            result = handler(self)
        finally:
            self._thread = None
        if hasattr(result, "cr_frame") or hasattr(result, "gi_frame"):
            result.close()  # type: ignore[attr-defined]
            raise TypeError("a handler must be neither a coroutine nor a generator: call tx.append")
        if not self._events and any(map(is_event, [result, *(result if isinstance(result, list | tuple) else ())])):
            raise TypeError("the events that a handler returns are not stored: call tx.append")
        for (_, stream), loaded in self._loaded.items():
            if stream in self._events:
                loaded.check(self._events[stream])
        if self._write is not None:
            self._native.add([], *take_contents(self._write))
        return result


def run_handler[T](
    store: StoreState, handler: Callable[[Transaction], T], metadata: dict[str, str], command: _core.Command
) -> T:
    return Transaction(store, command, metadata)._run(handler)  # noqa: SLF001
