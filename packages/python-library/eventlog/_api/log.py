"""Opens logs, and their topics, consumers and queues.

Features other than topics are imported on first use. Annotations name their classes through the package, which imports
them if `inspect.signature` evaluates the annotation.
"""

import math
import os
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractAsyncContextManager, contextmanager, suppress
from datetime import datetime
from functools import partial
from os import PathLike
from types import TracebackType
from typing import Any, Literal, Self

import eventlog
from eventlog import _core
from eventlog._base.arguments import (
    Durability,
    Place,
    check_choice,
    check_name,
    check_number,
    check_topics,
    to_path,
    to_place,
    to_topic_options,
)
from eventlog._base.errors import Error
from eventlog._base.imports import import_lock
from eventlog._base.public import public
from eventlog._base.time import Duration, to_backoff, to_millis, to_seconds, to_timeout
from eventlog._core import Record
from eventlog._topics.consumer import Consumer
from eventlog._topics.log_state import LogState
from eventlog._topics.session import Session, Sessions
from eventlog._topics.topic import Topic, alter_topic, open_topic

_MAX_TRIES = 1_000_000

open_replacements: list[Callable[[str], Log]] = []  # see eventlog.testing


@public
class Log:
    """An open log, returned by `open` or `memory`.

    It closes at the end of a `with` block, when it and all objects created from it are garbage-collected, or when the
    process exits.
    """

    def __init__(self, state: LogState) -> None:
        self._state = state

    def topic(
        self,
        name: str,
        *,
        partitions: int | None = None,
        durability: Durability | None = None,
        retention: Duration | None = None,
        key_index: bool | None = None,
        configs: Mapping[str, str | int] | None = None,
    ) -> Topic:
        """Opens a topic, creating it if necessary. An option that is None keeps its stored value or its default.

        durability: "disk" (default) survives power loss; "process" survives only a process crash, but does not wait for
        the disk. retention: the minimum time for which records are kept; unlimited by default. key_index: enables
        `latest`, `history` and `expected_version`. configs: all other configs, by their Kafka names. If the topic
        exists with a different value, raises `Error` ("CONFIG_MISMATCH"): see `alter_topic`.
        """
        return open_topic(
            self._state,
            name,
            partitions=partitions,
            durability=durability,
            retention=retention,
            key_index=key_index,
            configs=configs,
        )

    def alter_topic(
        self,
        name: str,
        *,
        partitions: int | None = None,
        durability: Durability | None = None,
        retention: Duration | None = None,
        key_index: bool | None = None,
        configs: Mapping[str, str | int] | None = None,
        force: bool = False,
    ) -> None:
        """Changes the options that are not None. Partitions can only be added. `retention=math.inf` is unlimited.

        Adding partitions to a compacted topic with records raises `ValueError`, because keys would move, and a replay
        could end with old values and deleted keys. `force` accepts that.
        """
        check_choice(force, "force", True, False)
        alter_topic(
            self._state,
            name,
            partitions=partitions,
            durability=durability,
            retention=retention,
            key_index=key_index,
            configs=configs,
            force=force,
        )

    def topics(self) -> list[str]:
        """Returns the topic names, sorted."""
        return self._native.topics()

    def delete_topic(self, name: str) -> None:
        """Deletes the topic, its records, and the offsets that groups have committed in it."""
        self._native.delete_topic(check_name(name, "topic"))

    def read(
        self, *topics: str, start: Place = "start", until: Place | None = "end", read_committed: bool = True
    ) -> Consumer:
        """Reads from `start` to `until`, without a group. With until=None it waits for new records indefinitely.

        In a topic name, `*` matches any characters. A name without `*` must exist ("UNKNOWN_TOPIC").
        read_committed: skips the records of aborted transactions of Kafka clients, and stops at an open one until it
        ends, which is logged as a warning. False also returns the records of both.
        """
        check_choice(read_committed, "read_committed", True, False)
        end = None if until is None else to_place(until)
        read = partial(_core.Consumer.read, self._native, self._to_read(topics), to_place(start), end, read_committed)
        return Consumer(self._state, None, read, math.inf if until is None else 0)

    def consumer(
        self,
        group: str,
        *topics: str,
        start: Literal["start", "end"] = "start",
        share: bool = True,
        timeout: Duration | None = None,
        read_committed: bool = True,
    ) -> Consumer:
        """Reads the records that the group has not processed yet. Topics and `read_committed` are as for `read`.

        start: where a new group starts. share: the group's consumers, in all processes, divide the partitions, so a
        topic with one partition goes to one of them while the others stand by. With False a second consumer is rejected
        ("GROUP_ACTIVE"). timeout: iteration ends when no record has arrived for this long; with 0 when everything is
        read, with None never. Inside an event loop it joins the group at `async with` or on first use.
        """
        check_name(group, "group")
        check_choice(start, "start", "start", "end")
        check_choice(share, "share", True, False)
        check_choice(read_committed, "read_committed", True, False)
        self._check_keeps_groups()
        join = partial(
            _core.Consumer.join, self._native, group, self._to_read(topics), start == "end", share, read_committed
        )
        return Consumer(self._state, group, join, to_timeout(timeout))

    def queue(
        self,
        topic: str,
        *,
        group: str | None = None,
        tries: int | None = None,
        backoff: Duration | None = None,
        timeout: Duration | None = None,
        keep: Duration | None = None,
        unknown_task_timeout: Duration | None = None,
    ) -> eventlog.Queue:
        """Opens a job queue, creating its topic if necessary. `group` defaults to the topic's name plus ".workers".

        A failed job is retried after `backoff`, which doubles with each failure, up to an hour. After `tries` attempts
        it goes to the topic `<group>.dead-letters`. Both default to the values that this process has last passed for
        this queue, or else to one second and 20. timeout: as for `consumer`. keep: finished jobs and their outcomes
        are deleted after at least this time, and unfinished jobs never. The log stores it; None changes nothing. A
        topic that this call creates for the default group starts with seven days, and waits for its other groups.
        unknown_task_timeout: a job becomes a dead letter once workers have lacked its task for this long. The last
        value that this process has passed applies, or else eight hours.
        """
        with import_lock():
            from eventlog._jobs.outcomes import Outcomes
            from eventlog._jobs.queue_state import QueueState
            from eventlog._jobs.registry import Registry
            from eventlog._topics.retention import keep_jobs, open_own_topic

        check_name(topic, "topic")
        group = f"{topic}.workers" if group is None else check_name(group, "group")
        if tries is not None:
            check_number(tries, "tries", 1, _MAX_TRIES)
        pause, idle_timeout = None if backoff is None else to_backoff(backoff), to_timeout(timeout)
        retention = None if keep is None else to_seconds(keep, "keep")
        unknown_seconds = (
            None if unknown_task_timeout is None else to_seconds(unknown_task_timeout, "unknown_task_timeout")
        )
        if retention is not None and retention < 0.001:
            raise ValueError(f"keep must be at least a millisecond, not {keep!r}")
        if retention is not None and "," in group:
            raise ValueError(f"keep needs a group whose name has no comma, not {group!r}")
        self._check_keeps_groups()
        jobs = open_own_topic(self._state, topic, group) if group == f"{topic}.workers" else self.topic(topic)
        if retention is not None:
            keep_jobs(self._state, topic, group, retention)
            Outcomes(jobs, group).keep(retention)
        self._native.hold_records(group, [topic], True)
        registry = self._state.queues[topic, group] = Registry.of(self._state.identity, topic, group)
        registry.tries, registry.backoff = tries or registry.tries, pause or registry.backoff
        if unknown_seconds is not None:
            registry.unknown_task_timeout = unknown_seconds
        return eventlog.Queue(QueueState(jobs, group, registry, tries, pause), idle_timeout)

    def run(
        self,
        *queues: eventlog.Queue,
        threads: int = 1,
        processes: int | None = None,
        concurrency: int | None = None,
        max_jobs: int | None = None,
        around: eventlog.Hook | None = None,
        around_child: eventlog.ChildHook | None = None,
    ) -> None:
        """Runs the tasks of the queues until Ctrl-C or SIGTERM, or until all queues are closed or have timed out.

        A queue has the tasks that were declared on any of its `Queue` objects in this process.

        A job is taken from a queue only if the earlier queues have none. It is done when its task returns, and is
        retried after any exception except `Reject`. A job whose task this process lacks waits for another worker,
        and uses no try. If the log fails, this raises its `Error`.

        threads: how many jobs run at a time. processes: runs each job in one of this many forked children instead; a
        child that crashes or exceeds a time limit is replaced. concurrency: how many `async def` tasks run at a time,
        on the process's shared event loop; without it, each occupies a thread. max_jobs: after this many jobs a child
        is replaced, or without `processes` this returns. around: is called with each job, and returns a context
        manager that encloses the task. around_child: returns one that encloses all jobs of a child process.

        `around` runs in the task's thread or process, and may be asynchronous for an `async def` task. If it suppresses
        the task's exception, the job is done. If entering `around_child` fails, this raises. Without `processes`, that
        hook is not called.

        On the main thread, a signal lets the jobs of all runs in the process finish. After Ctrl-C, this then raises
        `KeyboardInterrupt`. A second signal logs the jobs that are still running, and raises `KeyboardInterrupt` or
        `SystemExit`.
        """
        with import_lock():
            from eventlog._api.queue import states_of, timeout_of
            from eventlog._base.event_loop import shared_loop
            from eventlog._worker.attempt import Handling
            from eventlog._worker.run import Capacity, Run

        capacity = Capacity(threads, processes, concurrency, max_jobs)
        states = states_of(queues, self._state)
        Run(
            states,
            Handling(None, around, shared_loop, around_child=around_child),
            capacity,
            max(map(timeout_of, queues)),
        ).run()

    def working(
        self,
        *queues: eventlog.Queue,
        threads: int = 1,
        concurrency: int | None = None,
        around: eventlog.Hook | None = None,
    ) -> AbstractAsyncContextManager[None]:
        """Runs the tasks of the queues during an `async with` block, as `run` does, but on the caller's event loop.

        Leaving the block waits for the running jobs. If the worker fails, it logs the error and restarts. A thread
        whose task ignores its time limit is replaced. It handles no signals, and ignores the `timeout` of the queues.
        It enqueues scheduled tasks too. A failed worker restarts after five seconds. While all threads are busy, no new
        job starts, even for an `async def` task, so raise `threads` if you have slow tasks that are not `async`.
        """
        with import_lock():
            from eventlog._api.queue import states_of
            from eventlog._worker.attempt import Handling
            from eventlog._worker.run import Capacity, Run
            from eventlog._worker.working import working

        states = states_of(queues, self._state)
        capacity = Capacity(threads, concurrency=concurrency, replaces_stuck_threads=True)
        return working(lambda loop: Run(states, Handling(None, around, lambda: loop), capacity, math.inf))

    def write(self) -> eventlog.Write:
        """Starts an atomic write of records and acknowledgements, which is applied at the end of the `with` block."""
        self._state.sessions.current()  # raises if the log cannot be used in this process
        return eventlog.Write(self._state)

    def event_store(
        self, name: str, *, retry_timeout: Duration = 30, configs: Mapping[str, str | int] | None = None
    ) -> eventlog.EventStore:
        """Opens an event store, creating its topics `<name>` and `<name>.snapshots` if necessary.

        retry_timeout: how long a command is retried while it conflicts with others. configs: as for `topic`. It blocks
        while it finishes overdue erasures. If `name` is an ordinary topic, it raises `Error` ("CONFIG_MISMATCH").
        """
        with import_lock():
            from eventlog._events.store_state import StoreState

        _, pairs = to_topic_options(None, None, None, None, configs)
        seconds = to_seconds(retry_timeout, "retry_timeout")
        return eventlog.EventStore(StoreState(self._state, check_name(name, "event store"), pairs, seconds))

    def outbox(
        self,
        database: eventlog.Database,
        *,
        name: str | None = None,
        table: str = "eventlog_outbox",
        relay: bool = True,
    ) -> eventlog.Outbox:
        """Opens the transactional outbox in an SQLite or PostgreSQL database, and starts its relay on a thread.

        Every process of a service can call this, even while the database is down. One of them relays at a time, and
        another takes over when it exits. database: an engine or a session factory of SQLAlchemy, a Django connection,
        or a function that returns a new connection of `sqlite3`, psycopg or asyncpg. A missing table is created. name:
        the group that stores the position, by default "sqlite-outbox" or "postgres-outbox". table: another name, only
        in PostgreSQL. relay: False on hosts that only append, and leave the table to the log of another host.
        """
        with import_lock():
            from eventlog._database.opening import open_database

        if relay:
            self._check_keeps_groups()
        driver = open_database(database, is_test=self._state.is_in_memory)
        return eventlog.Outbox(self._state, driver, name, table, relay)

    def inbox(
        self,
        name: str,
        *topics: str,
        database: eventlog.Database,
        apply: Callable[[Any, Record], object] | None = None,
        apply_page: Callable[[Any, list[Record]], object] | None = None,
        tries: int | None = None,
    ) -> eventlog.Inbox:
        """Starts a thread that applies each record of the topics to an SQLite or PostgreSQL database exactly once.

        It calls `apply(transaction, record)` or `apply_page(transaction, records)`, which may be `async def`, and
        stores its offsets under `name` in the same transaction. That is a session for SQLAlchemy, and otherwise a
        connection. A failing record is retried, and holds back only its partition. It moves to the topic
        `<name>.dead-letters` after `Reject`, or after `tries` attempts in one process. An outage of the database uses
        no attempt. A failing page is split until the record is found. `database`, and several processes, are as for
        `outbox`.
        """
        with import_lock():
            from eventlog._connect.inbox_sink import Settings
            from eventlog._database.opening import open_database

        if not callable(handler := apply or apply_page) or (apply and apply_page):
            raise TypeError("pass a function as either apply or apply_page")
        if tries is not None:
            check_number(tries, "tries", 1, _MAX_TRIES)
        self._check_keeps_groups()
        settings = Settings(name, check_topics(topics), handler, apply is None, tries)
        return eventlog.Inbox(self._state, open_database(database, is_test=self._state.is_in_memory), settings)

    def health(self) -> dict[str, eventlog.Health]:
        """Returns the state of every relay, inbox, view and connector by name, whichever process runs it."""
        with import_lock():
            from eventlog._connect.health import read_health

        return read_health(self._state)

    def committed(self, group: str) -> dict[tuple[str, int], int]:
        """Returns the offset of the next record that the group will read, by topic and partition."""
        with self._joined(check_name(group, "group")):
            return self._native.committed(group)

    def lag(self, group: str) -> int:
        """Returns the number of records that the group has not processed; for a queue's group, the unfinished jobs."""
        with self._joined(check_name(group, "group")):
            return self._native.lag(group)

    def groups(self) -> list[str]:
        """Returns the group names, sorted, including those of queues."""
        topics = self.topics()
        return sorted(
            {*self._native.groups(), *(group for topic, group in self._state.queues.copy() if topic in topics)}
        )

    def reset(self, group: str, topic: str, to: Place = "start") -> None:
        """Resets the offsets of a group that is not in use, so that it rereads or skips records."""
        key, place = (check_name(topic, "topic"), check_name(group, "group")), to_place(to)
        if key not in self._state.queues or topic not in self.topics() or group in self._native.groups():
            self._native.reset(group, topic, place)
        elif to == "end":  # storing offsets would turn the queue's new group into a consumer group
            with import_lock():
                from eventlog._jobs.outcomes import Outcomes

            Outcomes(self.topic(topic), group).jobs.purge()
        elif to != "start":
            message = f"no worker of {group} has taken a job yet, so it can be reset only to 'start' or 'end'"
            raise Error(message, "UNKNOWN_GROUP")

    def backup(self, directory: str | PathLike[str], *, verify: bool = False, force: bool = False) -> None:
        """Copies a consistent state of the log while it is in use, and replaces a previous backup atomically.

        Unchanged segments are reused; `verify` reads them too, and repairs the backup from the log. If the log is
        corrupt or has lost records of the previous backup, this raises `Error` ("CORRUPT_DATA" or
        "DURABLE_DATA_MISSING") and keeps that backup. `force` accepts the loss of those records.
        """
        check_choice(verify, "verify", True, False)
        check_choice(force, "force", True, False)
        self._native.backup(to_path(directory), verify, force)

    def advance(self, by: Duration) -> None:
        """Advances the time of a log from `memory(now=...)`, and runs the tasks that become due."""
        if (seconds := to_seconds(by, "by")) > 100 * 365 * 86400:
            raise ValueError(f"by must be at most 100 years, not {by!r}")
        self._native.advance(seconds)

    def reopen(self) -> None:
        """Recovers the log in place after an `Error` with the reason "POISONED"."""
        self._native.reopen()

    def close(self) -> None:
        """Closes the log's consumers and queues, which ends their loops, flushes sent records, and closes the files."""
        self._state.sessions.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, tb: TracebackType | None) -> None:
        self.close()

    @property
    def _native(self) -> _core.Log:
        return self._state.native

    @contextmanager
    def _joined(self, group: str) -> Iterator[None]:
        """Joins the group's queues briefly, because the library knows only partitions that a worker has opened."""
        members = []
        for topic in [topic for topic, its_group in self._state.queues.copy() if its_group == group]:
            known = sum(name == topic for name, _ in self._native.committed(group))
            if topic in self.topics() and known < self.topic(topic).partitions:
                with suppress(Error):  # the caller's own call reports any error that matters
                    members.append(_core.Queue(self._native, topic, group, _MAX_TRIES, 1.0))
        try:
            yield
        finally:
            members.clear()

    def _to_read(self, topics: tuple[str, ...]) -> list[str]:
        """Creates requested dead-letter topics, which the library otherwise creates only for the first dead letter."""
        names = check_topics(topics)
        for name in names:
            group = name.removesuffix(".dead-letters")
            if group != name and not self._state.is_read_only and group in self.groups():
                self.topic(name)
        return names

    def _check_keeps_groups(self) -> None:
        if self._state.is_read_only:
            raise Error('a log with mode="read" has no consumers or queues: read it with Log.read', "READ_ONLY")


def open(
    directory: str | PathLike[str],
    *,
    mode: Literal["create", "existing", "read"] = "create",
    shared: bool = True,
    timeout: Duration = 5.0,
    repair: Literal["truncate", "skip"] | None = None,
    may_own: bool = True,
) -> Log:
    """Opens the log in `directory`. With mode="create", creates it if it does not exist.

    Any number of processes of one user can open it, each with full access. One of them writes on behalf of all; when it
    exits, another takes over. With shared=False this process has exclusive access. If another process still has
    exclusive access after `timeout`, raises `Error` ("LOCKED"). With may_own=False this process never writes on behalf
    of all. While no other process does, calls raise `Error` ("TIMED_OUT") after 30 s.

    With mode="read" the log is read-only, and shows new records live, whichever process writes them. Corrupt records
    raise an `Error` ("CORRUPT_DATA") that names the file, unless `repair` is set: "truncate" drops everything from the
    first corruption on, and "skip" drops only the corrupt records. A repair takes exclusive access.
    """
    check_choice(mode, "mode", "create", "existing", "read")
    check_choice(shared, "shared", True, False)
    check_choice(may_own, "may_own", True, False)
    check_choice(repair, "repair", "truncate", "skip", None)
    if mode == "read" and repair is not None:
        raise ValueError('repair cannot be combined with mode="read"')
    path, seconds = to_path(directory), to_seconds(timeout, "timeout")
    if open_replacements:
        return open_replacements[-1](os.fsdecode(os.path.realpath(path)))
    shares = shared and mode != "read" and repair is None
    session = Session(lambda events: _core.Log.open(events, path, mode, shares, may_own, seconds, repair or ""))
    real_path, again = os.path.realpath(path), "read" if mode == "read" else "existing"

    def reopen(events: _core.Events) -> _core.Log:
        return _core.Log.open(events, real_path, again, shares, may_own, seconds, "")

    sessions = Sessions(session, reopen if shares or mode == "read" else None)
    return Log(LogState(sessions, real_path, is_read_only=mode == "read"))


def restore(backup: str | PathLike[str], directory: str | PathLike[str]) -> None:
    """Verifies `backup` and copies it to `directory`, which must be missing or empty. The backup does not change."""
    _core.Log.restore(to_path(backup), to_path(directory))


def memory(*, now: datetime | None = None) -> Log:
    """Opens an in-memory log, for tests. With `now` its clock is frozen until `Log.advance` advances it."""
    millis = None if now is None else to_millis(now)
    return Log(LogState(Sessions(Session(lambda events: _core.Log.memory(events, millis)), None), object()))


def state_of_log(log: Log) -> LogState:
    return log._state  # noqa: SLF001
