"""The event store."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import closing
from typing import Any, Required, TypedDict, Unpack, overload

from eventlog._base.arguments import check_choice, check_name, check_number
from eventlog._base.errors import Error
from eventlog._base.public import public
from eventlog._base.time import Duration, to_seconds, to_timeout
from eventlog._base.waiting import in_thread
from eventlog._database.driver import Driver
from eventlog._database.opening import Database, open_database
from eventlog._events.aggregates import Aggregates, Definition
from eventlog._events.checkpoints import Checkpoint
from eventlog._events.event import (
    ANY_STREAM,
    CommandResult,
    Commit,
    Erasure,
    Filter,
    Query,
    Recorded,
    Selector,
    encode,
    to_erasure,
    to_metadata,
    to_query,
)
from eventlog._events.page_applier import Handlers
from eventlog._events.projection import Projection
from eventlog._events.selection import A, B, C, D, E, F, G, H, Tags
from eventlog._events.store_state import StoreState, check_is_plain, to_command_id
from eventlog._events.subscription import Settings, Subscription
from eventlog._events.transaction import Transaction, run_handler
from eventlog._events.view_updater import Definition as ViewDefinition
from eventlog._serialization import json_codec

_NO_LIMIT = 2**63 - 1
_PAGE_EVENTS = 1000
_MAX_VERSION = 2**31 - 1

type _Apply[T] = Callable[[Any, Recorded[T]], object] | None
type _ApplyPage[T] = Callable[[Any, list[Recorded[T]]], object] | None


class _ReadOptions(TypedDict, total=False):
    stream: str
    tags: Tags
    after: int
    before: int | None
    limit: int | None
    backwards: bool


class _SubscribeOptions(TypedDict, total=False):
    stream: str
    tags: Tags
    after: int | None
    checkpoint: Any
    standby: bool
    on_erase: Callable[[Erasure], object] | None
    timeout: Duration | None
    page_size: int


class _ViewOptions(TypedDict, total=False):
    database: Required[Database]
    erase: Callable[[Any, Erasure], object] | None
    reset: Callable[[Any], object] | None
    version: int


@public
class EventStore:
    """Events in one global order, with streams and tags. Returned by `Log.event_store`.

    Events are selected by `types`, `stream` and `tags`, as for a `Filter`. A `Filter` among the types adds its events.
    mypy and pyright infer the type of `data` from up to eight classes. A position that a restore has discarded raises
    `Error` ("LOG_TRUNCATED"). Every process of a service can use the store, even after a fork or under gevent.
    """

    def __init__(self, state: StoreState) -> None:
        self._state = state

    def __repr__(self) -> str:
        return f"<EventStore {self.name}>"

    @property
    def name(self) -> str:
        return self._state.name

    @property
    def head(self) -> int:
        """The position of the last commit, or -1."""
        return self._state.native.head()

    def aggregates[T](
        self,
        category: str,
        initial: Callable[[], T],
        evolve: Callable[[T, Any], T] | None = None,
        *,
        snapshot_every: int = 0,
        snapshot_format: str = "",
        state_type: Any = None,
        cached_states: int = 1000,
        skip_unknown_types: bool = False,
    ) -> Aggregates[T]:
        """Defines the aggregates whose streams are `<category>-<id>`. Their events get the tag `category:<category>`.

        initial: returns a new empty state. evolve: returns the state after an event; without it, `state.apply(event)`
        is called, which changes the state and returns None, or returns the new state. snapshot_every: a load saves the
        state as JSON after this many events, under the name `snapshot_format`, which must change whenever the state or
        `evolve` does. state_type: its annotation, such as `dict[str, Decimal]`; by default its class. cached_states:
        how many recent states the result keeps in memory. skip_unknown_types: a load ignores events without a declared
        class, instead of raising `ValueError`.
        """
        check_is_plain(initial, "initial")
        check_choice(skip_unknown_types, "skip_unknown_types", True, False)
        if evolve is not None:
            check_is_plain(evolve, "evolve")
        if check_number(snapshot_every, "snapshot_every", 0) > 0:
            if not snapshot_format:
                raise ValueError("snapshot_every needs a snapshot_format, such as 'Account/1'")
            state_type = state_type or type(initial())
            json_codec.decoder(state_type)
        definition = Definition(initial, evolve, snapshot_every, snapshot_format, state_type, skip_unknown_types)
        return Aggregates(self._state, category, definition, cached_states)

    def append(
        self,
        *events: object,
        stream: str | None = None,
        tags: Tags = (),
        command_id: str | None = None,
        expected_version: int | None = None,
        fail_if: Iterable[Filter] | Filter | None = None,
        after: int = -1,
        metadata: Mapping[str, str] | None = None,
        caused_by: Recorded[object] | None = None,
    ) -> Commit:
        """Appends the events atomically, and returns once they are durable. They have `tags` in addition to their own.

        command_id: if an append with this ID has ever succeeded, nothing is stored; raises `ValueError` if that append
        lacks one of the events, by type and stream, or without a stream, by type and tags. expected_version: raises
        `Conflict` unless the stream has this version, or with `NEW`, unless it has no events. fail_if: raises
        `Conflict` if an event after the position `after` matches. caused_by: adds the metadata "causation_id", which is
        that event's position, and "correlation_id", which is that event's, or else its position too.
        """
        encoded = encode(events, stream, tags, expected_version, to_metadata(metadata, caused_by))
        query = to_query([fail_if] if isinstance(fail_if, Filter) else list(fail_if or ())) or None
        check_number(after, "after", -1)
        return Commit(*self._state.native.append(encoded, to_command_id(command_id), query, after, [], []))

    def execute[T](
        self,
        handler: Callable[[Transaction], T],
        *,
        command_id: str | None = None,
        metadata: Mapping[str, str] | None = None,
        caused_by: Recorded[object] | None = None,
    ) -> CommandResult[T]:
        """Calls `handler(tx)`, and commits what it has appended if nothing that it has read has changed.

        Otherwise it starts over, so the handler must have no side effects. It raises `Conflict` after the store's
        `retry_timeout`. The handler's exception rejects the command. It must use `tx`, because calls on the store raise
        `Error` ("IN_CALLBACK"). The other arguments are as for `append`. With a known `command_id`, the handler runs
        only so that its events can be compared, and its exception is ignored.
        """
        check_is_plain(handler, "the handler")
        state, shared = self._state, to_metadata(metadata, caused_by)
        results: list[T] = []
        commit = state.execute(command_id, lambda command: results.append(run_handler(state, handler, shared, command)))
        return CommandResult(commit, None if commit.is_duplicate else results.pop)

    async def aexecute[T](
        self,
        handler: Callable[[Transaction], T],
        *,
        command_id: str | None = None,
        metadata: Mapping[str, str] | None = None,
        caused_by: Recorded[object] | None = None,
    ) -> CommandResult[T]:
        """Like `execute`, on a thread. A cancelled call may still commit, so pass a `command_id`."""
        return await in_thread(self.execute, handler, command_id=command_id, metadata=metadata, caused_by=caused_by)

    @overload
    def read(
        self, a: type[A], b: type[B] = ..., c: type[C] = ..., d: type[D] = ..., e: type[E] = ..., f: type[F] = ...,
        g: type[G] = ..., h: type[H] = ..., /, **options: Unpack[_ReadOptions],
    ) -> Iterator[Recorded[A | B | C | D | E | F | G | H]]: ...  # fmt: skip
    @overload
    def read(self, *types: Selector, **options: Unpack[_ReadOptions]) -> Iterator[Recorded[Any]]: ...
    def read(
        self,
        *types: Selector,
        stream: str = ANY_STREAM,
        tags: Tags = (),
        after: int = -1,
        before: int | None = None,
        limit: int | None = None,
        backwards: bool = False,
    ) -> Iterator[Recorded[Any]]:
        """Iterates over the matching events between two positions, through the index. Without arguments, over all."""
        check_choice(backwards, "backwards", True, False)
        end = _NO_LIMIT if before is None else check_number(before, "before", 0)
        most = _NO_LIMIT if limit is None else check_number(limit, "limit", 0)
        return self._read(to_query(types, stream, tags), check_number(after, "after", -1), end, most, backwards)

    def version(self, stream: str) -> int:
        """Returns the position of the stream's last event or of a later erasure that changed the stream, or `NEW`."""
        return self._state.native.version(check_name(stream, "stream"))

    @overload
    def subscribe(
        self, name: str | None, a: type[A], b: type[B] = ..., c: type[C] = ..., d: type[D] = ..., e: type[E] = ...,
        f: type[F] = ..., g: type[G] = ..., h: type[H] = ..., /, **options: Unpack[_SubscribeOptions],
    ) -> Subscription[A | B | C | D | E | F | G | H]: ...  # fmt: skip
    @overload
    def subscribe(
        self, name: str | None, *types: Selector, **options: Unpack[_SubscribeOptions]
    ) -> Subscription[Any]: ...
    def subscribe(
        self,
        name: str | None,
        *types: Selector,
        stream: str = ANY_STREAM,
        tags: Tags = (),
        after: int | None = None,
        checkpoint: Any = None,
        standby: bool = False,
        on_erase: Callable[[Erasure], object] | None = None,
        timeout: Duration | None = None,
        page_size: int = 1000,
    ) -> Subscription[Any]:
        """Follows the matching events from the checkpoint of `name` on, or without a name, from the start.

        after: replaces the checkpoint. checkpoint: a connection of `sqlite3` or psycopg without an open transaction.
        Each page of events and its checkpoint are then one transaction, so the loop's changes through that connection
        take effect exactly once. The loop must not commit. standby: waits while another subscription has the name,
        instead of raising `Error` ("GROUP_ACTIVE"). on_erase: deletes what was derived from erased events; without it,
        an erasure raises `Error`. timeout: as for `Log.consumer`.

        If `checkpoint` was stored for another store or query, the loop raises `Error` until you empty the view and
        delete its row in `eventlog_checkpoints`.
        """
        check_choice(standby, "standby", True, False)
        if name is not None:
            check_name(name, "subscription")
        if after is not None:
            check_number(after, "after", -1)
        if checkpoint is not None and (name is None or after is not None):
            raise ValueError("checkpoint= needs a name, and excludes after=")
        if on_erase is not None:
            check_is_plain(on_erase, "on_erase")
        query, size = to_query(types, stream, tags), check_number(page_size, "page_size", 1)
        return Subscription(
            self._state, Settings(name, query, after, checkpoint, standby, on_erase, to_timeout(timeout), size)
        )

    @overload
    def projection(
        self, name: str, a: type[A], b: type[B] = ..., c: type[C] = ..., d: type[D] = ..., e: type[E] = ...,
        f: type[F] = ..., g: type[G] = ..., h: type[H] = ..., /, *,
        apply: _Apply[A | B | C | D | E | F | G | H] = ..., apply_page: _ApplyPage[A | B | C | D | E | F | G | H] = ...,
        **options: Unpack[_ViewOptions],
    ) -> Projection: ...  # fmt: skip
    @overload
    def projection(
        self, name: str, *types: str | Filter, apply: _Apply[Any] = ..., apply_page: _ApplyPage[Any] = ...,
        **options: Unpack[_ViewOptions],
    ) -> Projection: ...  # fmt: skip
    @overload
    def projection(
        self, name: str, *types: type[A] | str | Filter, apply: _Apply[A] = ..., apply_page: _ApplyPage[A] = ...,
        **options: Unpack[_ViewOptions],
    ) -> Projection: ...  # fmt: skip
    def projection(
        self,
        name: str,
        *types: Selector,
        database: Database,
        apply: _Apply[Any] = None,
        apply_page: _ApplyPage[Any] = None,
        erase: Callable[[Any, Erasure], object] | None = None,
        reset: Callable[[Any], object] | None = None,
        version: int = 1,
    ) -> Projection:
        """Starts a thread that calls `apply(transaction, event)` for each matching event, and `erase` for each erasure.

        The checkpoint is stored in the same transaction. `apply_page(transaction, events)` instead receives about 1,000
        events, or after an exception, one at a time. A failing event is retried, except that `Reject` skips it and
        reports its position in the topic `<name>.dead-letters`. Every process can call this; one applies the events,
        and the others stand by. `database`, the transaction and `async def` handlers are as for `Log.inbox`.

        reset: `reset(transaction)` empties the view whenever it starts from the first event. version: a higher one
        rebuilds the view, and processes with a lower one stand by.
        """
        if (handler := apply or apply_page) is None or (apply and apply_page):
            raise TypeError("pass a function as either apply or apply_page")
        for argument, function in [("apply", handler), ("erase", erase), ("reset", reset)]:
            if function is not None and not callable(function):
                raise TypeError(f"{argument} must be a function, not {function!r}")
        check_number(version, "version", 1, _MAX_VERSION)
        if self._state.log.is_read_only:
            raise Error("a projection needs a writable log: use subscribe with checkpoint=", "READ_ONLY")
        view = ViewDefinition(name, version, to_query(types), Handlers(handler, apply is None, erase), reset)
        return Projection(self._state, self._open(database), view)

    def rebuild_view(self, name: str, *, version: int | None = None) -> None:
        """Asks a projection, in whichever process it runs, to call `reset` and to apply all events again.

        The request is durable. `wait_for` and `catch_up` then wait for the rebuilt view. version: the one to build
        after a rollback; by default the highest that has started. Raises `Error` if no process has started that version
        ("UNKNOWN_GROUP"), or if it has no `reset` ("CONFIG_MISMATCH").
        """
        wanted = 0 if version is None else check_number(version, "version", 1, _MAX_VERSION)
        self._state.native.rebuild_view(check_name(name, "view"), wanted)

    def drop_view(self, name: str, *, database: Database) -> None:
        """Deletes the checkpoint, claim, versions and health of a view. The view's own tables remain.

        Raises `Error` ("GROUP_ACTIVE") while a process runs it.
        """
        with closing(self._open(database).connect()) as link:
            self._state.native.drop_view(check_name(name, "view"))
            Checkpoint(link, self.name, name).drop()

    def wait_for(self, name: str, position: int, timeout: Duration | None = None) -> None:
        """Waits until a subscription or projection, in any process, has reached the position.

        Raises `TimeoutError`, or the `Error` of an invalid view, such as "LOG_TRUNCATED".
        """
        check_number(position, "position", -1)
        if (work := self._state.log.foreground_work.get(check_name(name, "subscription"))) is not None:
            work()
        try:
            self._state.native.wait_for(name, position, to_timeout(timeout))
        except Error as error:
            if error.reason != "TIMED_OUT":
                raise
            raise TimeoutError(str(error)) from None

    async def await_for(self, name: str, position: int, timeout: Duration | None = None) -> None:
        """As `wait_for`, without blocking the event loop."""
        await in_thread(self.wait_for, name, position, timeout)

    def erase(self, *, stream: str | None = None, tag: str | None = None, within: Duration | None = None) -> int:
        """Erases the events of a stream or of a tag, and returns how many there were. They are invisible at once.

        By default, it returns when no file of the log contains them. With `within`, the open log removes them within
        that time.
        """
        if (stream is None) == (tag is None):
            raise TypeError("pass either stream= or tag=")
        count = self._state.native.hide(stream or "", tag or "", 0 if within is None else to_seconds(within, "within"))
        if within is None:
            self.finish_erasures()
        return count

    def finish_erasures(self) -> None:
        """Removes all erased events from the files. It rewrites each segment that has one."""
        self._state.native.finish_erasures()

    def overdue_erasures(self) -> list[Erasure]:
        """Returns the erasures that are unfinished after their deadline."""
        return [to_erasure(each) for each in self._state.native.overdue()]

    @property
    def erasure_error(self) -> Error | None:
        """Why this process is retrying an erasure."""
        native = self._state.native
        try:
            native.check_erasures()
        except Error as error:
            return error
        return None

    def streams(self, prefix: str = "") -> dict[str, int]:
        """Returns the number of events by stream, sorted by name. Reads the whole store."""
        return self._state.native.names("streams", prefix)

    def types(self, prefix: str = "") -> dict[str, int]:
        """Like `streams`, by type."""
        return self._state.native.names("types", prefix)

    def tags(self, prefix: str = "") -> dict[str, int]:
        """Like `streams`, by tag."""
        return self._state.native.names("tags", prefix)

    def lags(self) -> dict[str, int]:
        """Returns by how many positions each named subscription or projection is behind."""
        return self._state.native.lags()

    def _open(self, database: Database) -> Driver:
        return open_database(database, is_test=self._state.log.is_in_memory)

    def _read(self, query: Query, after: int, before: int, limit: int, backwards: bool) -> Iterator[Recorded[Any]]:
        is_caught_up = False
        while limit > 0 and not is_caught_up:
            size = min(limit, _PAGE_EVENTS)
            page, after, before, is_caught_up = self._state.native.read(query, after, before, size, backwards)
            limit -= len(page)
            yield from map(Recorded, page)
