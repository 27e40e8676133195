"""Aggregates: entities whose state is computed from their stream."""

import threading
from collections import OrderedDict
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from functools import partial
from types import SimpleNamespace
from typing import Any, NamedTuple, TypeVarTuple

from eventlog import _core
from eventlog._base.arguments import check_name, check_number
from eventlog._base.errors import Conflict, logger
from eventlog._base.per_process import PerProcess
from eventlog._base.public import public
from eventlog._base.time import to_millis
from eventlog._base.waiting import in_thread
from eventlog._events.event import (
    CommandResult,
    Commit,
    NewEvent,
    Payload,
    Recorded,
    decode,
    decode_payload,
    encode,
    is_declared,
    is_event,
    to_metadata,
    to_payload,
)
from eventlog._events.state_copy import StateImage
from eventlog._events.state_source import StateSource
from eventlog._events.store_state import Restart, StoreState, check_is_plain
from eventlog._serialization import json_codec
from eventlog._serialization.comparison import state_difference

_Ts = TypeVarTuple("_Ts")

# A new image of a state costs two to three copies. Until these limits, each copy applies the later events instead.
_MOST_REAPPLIED_EVENTS = 8
_IMAGE_BYTES_PER_EVENT = 500  # plus its data: a small state is written faster than an event is decoded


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

    def to_payloads(self, events: Iterable[NewEvent]) -> tuple[Payload, ...]:
        return tuple(to_payload(new) for new in events if not self.skip_unknown_types or is_declared(new[1]))


class _Folder:
    """A state, and the methods through which the library updates it. It is never a copy, so it equals a replay."""

    state: Any
    ahead: tuple[Payload, ...] | None  # applied, but not seen in the store yet. None: other events were stored instead
    _image: StateImage | None  # of the state as it is
    _source: StateSource | None
    _recent: tuple[Payload, ...]  # the events since the source's image

    def __init__(self, definition: Definition, stream: str) -> None:
        self._definition = definition
        self._stream = stream
        self.mark = _core.StreamMark()
        self.reset()

    def reset(self) -> None:
        self._start_with(self._definition.initial())

    def apply(self, page: list[_core.StoredEvent]) -> None:
        apply, skips = self._definition.apply, self._definition.skip_unknown_types
        for stored in page:
            if skips and not is_declared(stored.type):
                continue
            if self.ahead == ():
                self.state, self._image = apply(self.state, decode(stored)), None
                if self._source is not None:
                    self._add_recent(_payload_of(stored))
            elif self.ahead is not None:
                self.ahead = self.ahead[1:] if self.ahead[0] == _payload_of(stored) else None

    def leads_to(self, events: tuple[Payload, ...]) -> bool:
        return self.ahead is not None and self.ahead == events[: len(self.ahead)]

    def run_ahead(self, events: tuple[Payload, ...]) -> None:
        """Applies the events of a command before they are stored. Needs `leads_to(events)`."""
        for event in events[len(self.ahead or ()) :]:
            self.state, self._image = self._definition.apply(self.state, decode_payload(event)), None
            self._drop_source()
        self.ahead = events

    def save(self) -> str | None:
        if self.ahead != ():
            return None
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
            self._start_with(json_codec.decoder(self._definition.state_type)(data))
        except Exception:  # the stream is replayed instead
            return False
        return True

    def image(self) -> StateImage | None:
        """None if the state cannot be copied."""
        if self._image is None:
            with suppress(TypeError, RecursionError):
                self._image = StateImage(self)
        return self._image

    def source(self) -> tuple[StateSource | None, tuple[Payload, ...]]:
        """Returns a source, and the events with which it yields copies of the state. None if they are not faithful."""
        if self._source is not None:
            return self._source, self._recent
        if (image := self.image()) is None or not image.is_faithful:
            return None, ()
        source = StateSource(image.copy, self._definition.apply)
        if image.size > _IMAGE_BYTES_PER_EVENT:
            self._source, self._budget_bytes = source, image.size
        return source, ()

    def _start_with(self, state: Any) -> None:
        self.state, self.ahead, self._image = state, (), None
        self._drop_source()

    def _add_recent(self, event: Payload) -> None:
        self._recent += (event,)
        self._budget_bytes -= _IMAGE_BYTES_PER_EVENT + len(event[2])
        if self._budget_bytes < 0 or len(self._recent) > _MOST_REAPPLIED_EVENTS:
            self._drop_source()

    def _drop_source(self) -> None:
        self._source, self._recent = None, ()


def _payload_of(stored: _core.StoredEvent) -> Payload:
    return stored.type, stored.schema_version, stored.data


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
    """An aggregate as one attempt of a command has read it. The `events` of a call begin with those of the last.

    Events are applied to a copy from `source`, so that a failure leaves the cached state intact. If a copy may evolve
    differently, `run_ahead` applies them to the cached state itself, and a failure costs the next command a replay.
    """

    def __init__(
        self,
        definition: Definition,
        version: int,
        source: StateSource | None,
        recent: tuple[Payload, ...],
        run_ahead: Callable[[tuple[Payload, ...]], Callable[[], Any]],
    ) -> None:
        self._definition = definition
        self._source = source
        self._recent = recent
        self._run_ahead = run_ahead
        self._applied = 0  # how many of the attempt's events the source includes
        self.version = version

    def state_after(self, events: Sequence[NewEvent] = ()) -> Any:
        """Returns a new object each time, so the caller cannot change the cached state."""
        if self._source is None:
            return self._run_ahead(self._payloads(events))()
        if len(events) - self._applied <= 2 * _MOST_REAPPLIED_EVENTS:
            return self._source.take(self._payloads(events))
        owner = SimpleNamespace(state=self._source.take(self._payloads(events)))
        self._source, self._recent, self._applied = None, (), 0
        with suppress(TypeError, RecursionError):  # the handler alternates loads and appends
            if (image := StateImage(owner)).is_faithful:
                self._source, self._applied = StateSource(image.copy, self._definition.apply), len(events)
        return owner.state

    def check(self, events: Sequence[NewEvent]) -> Callable[[], Any]:
        """Raises if the events cannot be applied. Returns a function that returns the state after them."""
        payloads = self._payloads(events)
        if self._source is None:
            return self._run_ahead(payloads)
        self._source.check(payloads)
        return partial(self._source.take, payloads)

    def _payloads(self, events: Sequence[NewEvent]) -> tuple[Payload, ...]:
        return self._recent + self._definition.to_payloads(events[self._applied :])


@public
class Aggregates[S]:
    """The aggregates of one category, from `EventStore.aggregates`. An `id` is a str, an int or a UUID.

    Reuse this object: it caches recent states, and returns deep copies. An event may be applied to several copies, so
    `evolve` or `apply` must be deterministic. If JSON cannot restore a state exactly, its snapshot is not saved and a
    warning is logged. To append without loading and checking the state, call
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
        results: list[Callable[[], S]] = []

        def handle(command: _core.Command) -> None:
            command.set_target(stream)
            loaded = self._load_in(command, stream)
            if expected not in (None, loaded.version):
                raise Conflict(f"{stream} has version {loaded.version}, not {expected}", "CONFLICT", loaded.version)
            events = new_events(loaded)
            results[:] = [loaded.check(events)]
            command.add(events, [], [])

        commit = self._store.execute(command_id, handle)
        if commit.is_duplicate:
            return CommandResult(commit, partial(self._load_past, stream, commit.position))
        return CommandResult(commit, results.pop())

    def _encode(self, id: object, events: Iterable[object], metadata: dict[str, str]) -> list[NewEvent]:
        return encode(events, self.stream(id), [f"category:{self._category}"], None, metadata)

    def _load_in(self, command: _core.Command, stream: str) -> Loaded:
        cache, definition = self._caches.get(), self._definition
        folder = self._fold(command, stream, cache.take(stream))
        run_ahead = partial(self._run_ahead, command, stream)
        if (version := folder.mark.version) < 0:
            return Loaded(definition, version, StateSource(definition.initial, definition.apply), (), run_ahead)
        source, recent = folder.source()
        if source is None and (image := folder.image()) is not None:
            run_ahead = partial(self._run_ahead, command, stream, stored=image)
        cache.put(stream, folder)
        return Loaded(definition, version, source, recent, run_ahead)

    def _run_ahead(
        self, command: _core.Command, stream: str, events: tuple[Payload, ...], stored: StateImage | None = None
    ) -> Callable[[], Any]:
        """Returns a function that returns the state after the events, once."""
        if stored is not None and not events:
            return stored.copy
        cache = self._caches.get()
        folder = self._fold(command, stream, cache.take(stream), events)
        folder.run_ahead(events)
        if (image := folder.image()) is None:  # the caller receives the original, so the next load is a replay
            return lambda: folder.state
        cache.put(stream, folder)
        return image.copy

    def _fold(
        self, command: _core.Command, stream: str, cached: _Folder | None, next_events: tuple[Payload, ...] = ()
    ) -> _Folder:
        definition = self._definition
        folder = cached or _Folder(definition, stream)
        try:
            command.fold(stream, folder.mark, definition.snapshot_every, definition.snapshot_format, folder)
        except Conflict as error:
            if cached is not None:
                self._caches.get().put(stream, cached)
            raise Restart(str(error)) from None
        return folder if folder.leads_to(next_events) else self._fold(command, stream, None)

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
