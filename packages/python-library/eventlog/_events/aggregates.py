"""Aggregates: entities whose state is computed from their stream."""

import threading
from collections import OrderedDict
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from functools import partial
from typing import Any, NamedTuple, TypeVarTuple

from eventlog import _core
from eventlog._base.arguments import check_name, check_number
from eventlog._base.errors import Conflict, logger
from eventlog._base.per_process import PerProcess
from eventlog._base.time import to_millis
from eventlog._base.waiting import in_thread
from eventlog._events.event import (
    CommandResult,
    Commit,
    NewEvent,
    Recorded,
    decode,
    decode_new,
    encode,
    is_declared,
    is_event,
    to_metadata,
)
from eventlog._events.state_copy import StateImage
from eventlog._events.store_state import Restart, StoreState, check_is_plain
from eventlog._serialization import json_codec
from eventlog._serialization.comparison import state_difference

_Ts = TypeVarTuple("_Ts")

_MOST_REAPPLIED_EVENTS = 16  # at each load of a handler that alternates between loads and appends


class Definition(NamedTuple):
    initial: Callable[[], Any]
    evolve: Callable[[Any, Any], Any] | None
    snapshot_every: int
    snapshot_format: str
    state_type: Any
    skip_unknown_types: bool

    def apply(self, state: Any, event: object) -> Any:
        if self.evolve is None:
            return state if (result := state.apply(event)) is None else result
        if (result := self.evolve(state, event)) is None and self.initial() is not None:
            raise TypeError(
                f"evolve has returned None for a {type(event).__name__}: it must return the new state, which may be "
                "None only if the initial state is"
            )
        return result

    def apply_new(self, state: Any, events: Iterable[NewEvent]) -> Any:
        for new in events:
            if not self.skip_unknown_types or is_declared(new[1]):
                state = self.apply(state, decode_new(new))
        return state


class _Folder:
    """A state, and the methods through which the library updates it."""

    def __init__(self, definition: Definition, stream: str) -> None:
        self._definition = definition
        self._stream = stream
        self.mark = _core.StreamMark()
        self.reset()

    def reset(self) -> None:
        self.state = self._definition.initial()

    def apply(self, page: list[_core.StoredEvent]) -> None:
        apply, skips = self._definition.apply, self._definition.skip_unknown_types
        for stored in page:
            if not skips or is_declared(stored.type):
                self.state = apply(self.state, decode(stored))

    def save(self) -> str | None:
        try:
            text = json_codec.encode(self.state)
            problem = state_difference(self.state, json_codec.decoder(self._definition.state_type)(text))
        except Exception as error:
            problem = str(error)
        if problem is None:
            return text
        logger.warning("cannot save a snapshot of %s: %s", self._stream, problem)
        return None

    def restore(self, data: bytes) -> bool:
        try:
            self.state = json_codec.decoder(self._definition.state_type)(data)
        except Exception:  # the stream is replayed instead
            return False
        return True


class _Cache:
    """Keeps the states of the most recently used streams. One thread at a time takes a state, and puts it back."""

    def __init__(self, capacity: int) -> None:
        self._capacity = capacity
        self._lock = threading.Lock()
        self._folders: OrderedDict[str, _Folder] = OrderedDict()
        self._last_erasure = -1

    def take(self, stream: str) -> _Folder | None:
        with self._lock:
            return self._folders.pop(stream, None)

    def put(self, stream: str, folder: _Folder) -> None:
        with self._lock:
            if self._last_erasure != folder.mark.last_erasure:  # the others may contain erased data
                self._last_erasure = folder.mark.last_erasure
                self._folders.clear()
            self._folders[stream] = folder
            if len(self._folders) > self._capacity:
                self._folders.popitem(last=False)


class Loaded:
    """An aggregate as one attempt of a command has read it."""

    def __init__(self, definition: Definition, version: int, copy_state: Callable[[], Any]) -> None:
        self._definition = definition
        self._copy_state = copy_state
        self._applied = 0  # how many of the attempt's events those copies include
        self.version = version

    def state_after(self, events: Sequence[NewEvent] = ()) -> Any:
        """Returns a new object each time, so neither the caller nor a failure can change the cached state.

        `events` begins with those of the previous call.
        """
        state = self._definition.apply_new(self._copy_state(), events[self._applied :])
        if len(events) - self._applied > _MOST_REAPPLIED_EVENTS:
            with suppress(TypeError, RecursionError):
                self._copy_state, self._applied = StateImage(state).copy, len(events)
        return state


class Aggregates[S]:
    """The aggregates of one category, from `EventStore.aggregates`. An `id` is a str, an int or a UUID.

    Reuse this object: it caches recent states, and returns deep copies. If JSON cannot restore a state exactly, its
    snapshot is not saved and a warning is logged. To append without loading and checking the state, call
    `store.append(event, stream=accounts.stream(id), tags=["category:account"])`. The function of a command is never
    `async def`.
    """

    def __init__(self, store: StoreState, category: str, definition: Definition, cached_states: int) -> None:
        if "-" in check_name(category, "category"):
            raise ValueError(f"a category must not contain '-', which separates it from the ID: {category!r}")
        self._store = store
        self._category = category
        self._definition = definition
        self._caches = PerProcess(partial(_Cache, check_number(cached_states, "cached_states", 0)))

    def stream(self, id: object) -> str:
        """Returns the name of the aggregate's stream: `<category>-<id>`."""
        if id is None or id == "" or isinstance(id, bytes):
            raise ValueError(f"the ID of an aggregate cannot be {id!r}")
        return f"{self._category}-{id}"

    def load(self, id: object, *, at: int | datetime | None = None) -> S:
        """Returns the current state, or that after the events up to the position or time `at`."""
        return self.load_with_version(id)[0] if at is None else self._load_past(self.stream(id), at)

    def load_with_version(self, id: object) -> tuple[S, int]:
        """Also returns the stream's version, for `expected_version`."""
        results: list[tuple[S, int]] = []

        def handle(command: _core.Command) -> None:
            loaded = self._load_in(command, self.stream(id))
            results.append((loaded.state_after(), loaded.version))

        self._store.execute(None, handle)
        return results[-1]

    def append(
        self,
        id: object,
        *events: object,
        command_id: str | None = None,
        expected_version: int | None = None,
        metadata: Mapping[str, str] | None = None,
        caused_by: Recorded[object] | None = None,
    ) -> Commit:
        """Like `execute`, for events that do not depend on the state."""
        encoded = self._encode(id, events, to_metadata(metadata, caused_by))
        return self._execute(self.stream(id), lambda loaded: encoded, command_id, expected_version)

    def execute(
        self,
        id: object,
        decide: Callable[[S, *_Ts], object],
        *args: *_Ts,
        command_id: str | None = None,
        expected_version: int | None = None,
        metadata: Mapping[str, str] | None = None,
        caused_by: Recorded[object] | None = None,
    ) -> CommandResult[S]:
        """Calls `decide(state, *args)`, and applies and appends what it returns: an event, a list of events, or None.

        If the stream changes in between, it starts over, so `decide` must have no side effects. An exception from
        `decide` or from applying an event rejects the command. The other arguments are as for `EventStore.execute` and
        `EventStore.append`.
        """
        check_is_plain(decide, "decide")
        shared = to_metadata(metadata, caused_by)

        def new_events(loaded: Loaded) -> list[NewEvent]:
            decided: Any = decide(loaded.state_after(), *args)
            events = [decided] if is_event(decided) or not isinstance(decided, Iterable | None) else decided or ()
            return self._encode(id, events, shared)

        return self._execute(self.stream(id), new_events, command_id, expected_version)

    async def aload(self, id: object, *, at: int | datetime | None = None) -> S:
        """Like `load`, without blocking the event loop."""
        return await in_thread(self.load, id, at=at)

    async def aexecute(
        self,
        id: object,
        decide: Callable[[S, *_Ts], object],
        *args: *_Ts,
        command_id: str | None = None,
        expected_version: int | None = None,
        metadata: Mapping[str, str] | None = None,
        caused_by: Recorded[object] | None = None,
    ) -> CommandResult[S]:
        """Like `execute`, on a thread. A cancelled call may still commit, so pass a `command_id`."""
        execute: Callable[..., CommandResult[S]] = partial(self.execute, id, decide, *args)
        return await in_thread(
            execute, command_id=command_id, expected_version=expected_version, metadata=metadata, caused_by=caused_by
        )

    def _execute(
        self, stream: str, new_events: Callable[[Loaded], list[NewEvent]], command_id: str | None, expected: int | None
    ) -> CommandResult[S]:
        if expected is not None:
            check_number(expected, "expected_version", -1)
        states: list[S] = []

        def handle(command: _core.Command) -> None:
            command.set_target(stream)
            loaded = self._load_in(command, stream)
            if expected not in (None, loaded.version):
                raise Conflict(f"{stream} has version {loaded.version}, not {expected}", "CONFLICT", loaded.version)
            events = new_events(loaded)
            states[:] = [loaded.state_after(events)]
            command.add(events, [], [])

        commit = self._store.execute(command_id, handle)
        if commit.is_duplicate:
            return CommandResult(commit, partial(self._load_past, stream, commit.position))
        return CommandResult(commit, states.pop)

    def _encode(self, id: object, events: Iterable[object], metadata: dict[str, str]) -> list[NewEvent]:
        return encode(events, self.stream(id), [f"category:{self._category}"], None, metadata)

    def _load_in(self, command: _core.Command, stream: str) -> Loaded:
        cache, definition = self._caches.get(), self._definition
        folder = self._fold(command, stream, cache.take(stream))
        if (version := folder.mark.version) < 0:
            return Loaded(definition, version, definition.initial)
        try:
            image = StateImage(folder.state)
        except (TypeError, RecursionError):  # each further copy is a replay
            unused = [folder.state]
            return Loaded(definition, version, lambda: unused.pop() if unused else self._fold(command, stream).state)
        cache.put(stream, folder)
        return Loaded(definition, version, image.copy)

    def _fold(self, command: _core.Command, stream: str, cached: _Folder | None = None) -> _Folder:
        definition = self._definition
        folder = cached or _Folder(definition, stream)
        try:
            command.fold(stream, folder.mark, definition.snapshot_every, definition.snapshot_format, folder)
        except Conflict as error:
            if cached is not None:
                self._caches.get().put(stream, cached)
            raise Restart(str(error)) from None
        return folder

    def _load_past(self, stream: str, at: int | datetime) -> S:
        if isinstance(at, datetime):
            field, last = "millis", to_millis(at)
        else:
            field, last = "position", check_number(at, "at", -1)
            self._store.native.read([], last, 0, 1, False)  # raises if a restore has discarded the position
        folder = _Folder(self._definition, stream)

        def handle(command: _core.Command) -> None:
            folder.reset()
            for stored in restarting(command.read, [(stream, (), ())]):
                if getattr(stored, field) > last:
                    return
                folder.apply([stored])

        self._store.execute(None, handle)
        return folder.state  # type: ignore[no-any-return]


def restarting[S](read: Callable[[Any], S], query: object) -> S:
    """Runs a read of a command, which ends the attempt if it is out of date."""
    try:
        return read(query)
    except Conflict as error:
        raise Restart(str(error)) from None


def load_in(aggregates: Aggregates[Any], command: _core.Command, stream: str) -> Loaded:
    return aggregates._load_in(command, stream)  # noqa: SLF001


def encode_for(
    aggregates: Aggregates[Any], id: object, events: Iterable[object], meta: dict[str, str]
) -> list[NewEvent]:
    return aggregates._encode(id, events, meta)  # noqa: SLF001


def store_of(aggregates: Aggregates[Any]) -> StoreState:
    return aggregates._store  # noqa: SLF001
