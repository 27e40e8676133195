"""Opens logs, and their topics, consumers and queues."""

import math
import weakref
from collections.abc import Mapping
from datetime import datetime
from functools import partial
from os import PathLike
from types import TracebackType
from typing import Literal, Self

from eventlog import _core
from eventlog._arguments import (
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
from eventlog._consumer import Consumer
from eventlog._errors import Error
from eventlog._queue import Queue
from eventlog._session import Session
from eventlog._time import Duration, to_millis, to_seconds, to_timeout
from eventlog._topic import Topic
from eventlog._write import Write


class Log:
    """An open log, returned by `open` or `memory`.

    It closes at the end of a `with` block, when it and all objects created from it are garbage-collected, or when the
    process exits.
    """

    def __init__(self, session: Session, *, is_read_only: bool = False) -> None:
        self._session = session
        self._native = session.log
        self._is_read_only = is_read_only
        weakref.finalize(self, session.abandon).atexit = False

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
        options = to_topic_options(partitions, durability, retention, key_index, configs)
        return Topic(self, name, self._native.topic(check_name(name, "topic"), *options))

    def alter_topic(
        self,
        name: str,
        *,
        partitions: int | None = None,
        durability: Durability | None = None,
        retention: Duration | None = None,
        key_index: bool | None = None,
        configs: Mapping[str, str | int] | None = None,
    ) -> None:
        """Changes the options that are not None. Partitions can only be added. `retention=math.inf` is unlimited."""
        options = to_topic_options(partitions, durability, retention, key_index, configs)
        self._native.alter_topic(check_name(name, "topic"), *options)

    def topics(self) -> list[str]:
        """Returns the topic names, sorted."""
        return self._native.topics()

    def delete_topic(self, name: str) -> None:
        """Deletes the topic, its records, and the offsets that groups have committed in it."""
        self._native.delete_topic(check_name(name, "topic"))

    def read(self, *topics: str, start: Place = "start", until: Place | None = "end") -> Consumer:
        """Reads from `start` to `until`, without a group. With until=None it waits for new records indefinitely.

        In a topic name, `*` matches any characters. A name without `*` must exist ("UNKNOWN_TOPIC").
        """
        end = None if until is None else to_place(until)
        read = partial(_core.Consumer.read, self._native, self._to_read(topics), to_place(start), end)
        return Consumer(self, None, read, math.inf if until is None else 0)

    def consumer(
        self,
        group: str,
        *topics: str,
        start: Literal["start", "end"] = "start",
        share: bool = True,
        timeout: Duration | None = None,
    ) -> Consumer:
        """Reads the records that the group has not processed yet. Topics are named as for `read`.

        start: where a new group starts. share: the group's consumers, in all processes, divide the partitions, so a
        topic with one partition goes to one of them while the others stand by. With False a second consumer is rejected
        ("GROUP_ACTIVE"). timeout: iteration ends when no record has arrived for this long; with 0 when everything is
        read, with None never. Inside an event loop it joins the group at `async with` or on first use.
        """
        check_name(group, "group")
        check_choice(start, "start", "start", "end")
        check_choice(share, "share", True, False)
        self._check_keeps_groups()
        join = partial(_core.Consumer.join, self._native, group, self._to_read(topics), start == "end", share)
        return Consumer(self, group, join, to_timeout(timeout))

    def queue(
        self,
        topic: str,
        *,
        group: str | None = None,
        tries: int = 20,
        backoff: Duration = 1.0,
        timeout: Duration | None = None,
    ) -> Queue:
        """Opens a job queue, creating its topic if necessary. `group` defaults to the topic's name plus ".workers".

        A failed job is retried after `backoff`, which doubles with each failure, up to an hour. After `tries` attempts
        it goes to the topic `<group>.dead-letters`. timeout: as for `consumer`.
        """
        check_name(topic, "topic")
        group = f"{topic}.workers" if group is None else check_name(group, "group")
        check_number(tries, "tries", 1, 1_000_000)
        if not 0.001 <= (pause := to_seconds(backoff, "backoff")) <= 3600:
            raise ValueError(f"backoff must be between a millisecond and an hour, not {backoff!r}")
        idle_timeout = to_timeout(timeout)
        self._check_keeps_groups()
        return Queue(self.topic(topic), group, tries, pause, idle_timeout)

    def write(self) -> Write:
        """Starts an atomic write of records and acknowledgements, which is applied at the end of the `with` block."""
        self._session.check_not_forked()
        return Write(self)

    def committed(self, group: str) -> dict[tuple[str, int], int]:
        """Returns the offset of the next record that the group will read, by topic and partition."""
        return self._native.committed(check_name(group, "group"))

    def lag(self, group: str) -> int:
        """Returns the number of records that the group has not processed; for a queue's group, the unfinished jobs."""
        return self._native.lag(check_name(group, "group"))

    def groups(self) -> list[str]:
        """Returns the group names, sorted, including those of queues."""
        return self._native.groups()

    def reset(self, group: str, topic: str, to: Place = "start") -> None:
        """Resets the offsets of a group that is not in use, so that it rereads or skips records."""
        self._native.reset(check_name(group, "group"), check_name(topic, "topic"), to_place(to))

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
        self._session.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, tb: TracebackType | None) -> None:
        self.close()

    def _to_read(self, topics: tuple[str, ...]) -> list[str]:
        """Creates requested dead-letter topics, which the library otherwise creates only for the first dead letter."""
        names = check_topics(topics)
        for name in names:
            group = name.removesuffix(".dead-letters")
            if group != name and not self._is_read_only and group in self.groups():
                self.topic(name)
        return names

    def _check_keeps_groups(self) -> None:
        if self._is_read_only:
            raise Error('a log with mode="read" cannot commit offsets: use Log.read', "READ_ONLY")


def open(
    directory: str | PathLike[str],
    *,
    mode: Literal["create", "existing", "read"] = "create",
    shared: bool = True,
    timeout: Duration = 5.0,
    repair: Literal["truncate", "skip"] | None = None,
) -> Log:
    """Opens the log in `directory`. With mode="create", creates it if it does not exist.

    Any number of processes of one user can open it, each with full access. One of them writes on behalf of all; when it
    exits, another takes over. With shared=False this process has exclusive access. If another process still has
    exclusive access after `timeout`, raises `Error` ("LOCKED").

    With mode="read" the log is read-only, and shows new records live, whichever process writes them. Corrupt records
    raise an `Error` ("CORRUPT_DATA") that names the file, unless `repair` is set: "truncate" drops everything from the
    first corruption on, and "skip" drops only the corrupt records. A repair takes exclusive access.
    """
    check_choice(mode, "mode", "create", "existing", "read")
    check_choice(shared, "shared", True, False)
    check_choice(repair, "repair", "truncate", "skip", None)
    if mode == "read" and repair is not None:
        raise ValueError('repair cannot be combined with mode="read"')
    path, seconds = to_path(directory), to_seconds(timeout, "timeout")
    shares = shared and mode != "read" and repair is None
    session = Session(lambda events: _core.Log.open(events, path, mode, shares, seconds, repair or ""))
    return Log(session, is_read_only=mode == "read")


def restore(backup: str | PathLike[str], directory: str | PathLike[str]) -> None:
    """Verifies `backup` and copies it to `directory`, which must be missing or empty. The backup does not change."""
    _core.Log.restore(to_path(backup), to_path(directory))


def memory(*, now: datetime | None = None) -> Log:
    """Opens an in-memory log, for tests. With `now` its clock is frozen until `Log.advance` advances it."""
    millis = None if now is None else to_millis(now)
    return Log(Session(lambda events: _core.Log.memory(events, millis)))
