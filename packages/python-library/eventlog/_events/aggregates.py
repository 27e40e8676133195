"""Aggregates: entities whose state is computed from their stream."""

from __future__ import annotations

import threading
from collections import OrderedDict
from collections.abc import Callable, Iterable, Mapping
from copy import deepcopy
from datetime import datetime
from functools import partial
from typing import Any, Generic, NamedTuple, TypeVar, TypeVarTuple

from eventlog import _core
from eventlog._base.arguments import check_name, check_number
from eventlog._base.errors import Conflict, logger
from eventlog._base.per_process import PerProcess
from eventlog._base.time import to_millis
from eventlog._base.waiting import in_thread
from eventlog._events import json_codec
from eventlog._events.comparison import state_difference
from eventlog._events.event import Commit, NewEvent, Recorded, decode, encode, is_declared, is_event, to_metadata
from eventlog._events.store_state import Restart, StoreState, check_is_plain, to_command_id

_S = TypeVar("_S")
_Ts = TypeVarTuple("_Ts")


class Definition(NamedTuple):
    initial: Callable[[], Any]
    evolve: Callable[[Any, Any], Any] | None
    snapshot_every: int
    snapshot_format: str
    state_type: Any
    skip_unknown_types: bool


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
        evolve, skips = self._definition.evolve, self._definition.skip_unknown_types
        for stored in page:
            if skips and not is_declared(stored.type):
                continue
            if evolve is not None:
                self.state = evolve(self.state, decode(stored))
            elif (result := self.state.apply(decode(stored))) is not None:
                self.state = result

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


class Aggregates(Generic[_S]):
    """The aggregates of one category, from `EventStore.aggregates`. An `id` is a str, an int or a UUID."""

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

    def load(self, id: object, *, at: int | datetime | None = None) -> _S:
        """Returns the current state, or that after the events up to the position or time `at`."""
        return self.load_with_version(id)[0] if at is None else self._load_past(self.stream(id), at)

    def load_with_version(self, id: object) -> tuple[_S, int]:
        """Also returns the position of the last event, or `NEW`, for `expected_version`."""
        results: list[tuple[_S, int]] = []
        self._store.execute(None, lambda command: results.append(self._load_in(command, self.stream(id))))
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
        """Appends events without loading the state, as `EventStore.append` does."""
        encoded = self._encode(id, events, expected_version, to_metadata(metadata, caused_by))
        return Commit(*self._store.native.append(encoded, to_command_id(command_id), None, -1, [], []))

    def execute(
        self,
        id: object,
        decide: Callable[[_S, *_Ts], object],
        *args: *_Ts,
        command_id: str | None = None,
        expected_version: int | None = None,
        metadata: Mapping[str, str] | None = None,
        caused_by: Recorded[object] | None = None,
    ) -> Commit:
        """Calls `decide(state, *args)`, and appends what it returns: an event, a list of events, or None.

        If the stream changes in between, it starts over, so `decide` must have no side effects. Its exception rejects
        the command. The other arguments are as for `EventStore.append`.
        """
        check_is_plain(decide, "decide")
        stream, shared = self.stream(id), to_metadata(metadata, caused_by)
        if expected_version is not None:
            check_number(expected_version, "expected_version", -1)

        def handle(command: _core.Command) -> None:
            state, version = self._load_in(command, stream)
            if expected_version not in (None, version):
                raise Conflict(f"{stream} has version {version}, not {expected_version}", "CONFLICT", version)
            decided: Any = decide(state, *args)
            events = [decided] if is_event(decided) or not isinstance(decided, Iterable | None) else decided or ()
            command.add(self._encode(id, events, None, shared), [], [])

        return self._store.execute(command_id, handle)

    async def aload(self, id: object, *, at: int | datetime | None = None) -> _S:
        """Like `load`, without blocking the event loop."""
        return await in_thread(self.load, id, at=at)

    async def aexecute(
        self,
        id: object,
        decide: Callable[[_S, *_Ts], object],
        *args: *_Ts,
        command_id: str | None = None,
        expected_version: int | None = None,
        metadata: Mapping[str, str] | None = None,
        caused_by: Recorded[object] | None = None,
    ) -> Commit:
        """Like `execute`, on a thread. A cancelled call may still commit, so pass a `command_id`."""
        execute: Callable[..., Commit] = partial(self.execute, id, decide, *args)
        return await in_thread(
            execute, command_id=command_id, expected_version=expected_version, metadata=metadata, caused_by=caused_by
        )

    def _encode(
        self, id: object, events: Iterable[object], expected: int | None, metadata: dict[str, str]
    ) -> list[NewEvent]:
        return encode(events, self.stream(id), [f"category:{self._category}"], expected, metadata)

    def _load_in(self, command: _core.Command, stream: str) -> tuple[_S, int]:
        cache, definition = self._caches.get(), self._definition
        folder = cache.take(stream) or _Folder(definition, stream)
        try:
            command.fold(stream, folder.mark, definition.snapshot_every, definition.snapshot_format, folder)
        except Conflict as error:
            cache.put(stream, folder)
            raise Restart(str(error)) from None
        version = folder.mark.version
        if version < 0:
            return folder.state, version
        try:  # the caller may change its state
            state = deepcopy(folder.state)
        except (TypeError, RecursionError):
            return folder.state, version
        cache.put(stream, folder)
        return state, version

    def _load_past(self, stream: str, at: int | datetime) -> _S:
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


def restarting(read: Callable[[Any], _S], query: object) -> _S:
    """Runs a read of a command, which ends the attempt if it is out of date."""
    try:
        return read(query)
    except Conflict as error:
        raise Restart(str(error)) from None


def load_in(aggregates: Aggregates[_S], command: _core.Command, id: object) -> _S:
    return aggregates._load_in(command, aggregates.stream(id))[0]  # noqa: SLF001


def encode_for(
    aggregates: Aggregates[Any], id: object, events: Iterable[object], meta: dict[str, str]
) -> list[NewEvent]:
    return aggregates._encode(id, events, None, meta)  # noqa: SLF001


def store_of(aggregates: Aggregates[Any]) -> StoreState:
    return aggregates._store  # noqa: SLF001
