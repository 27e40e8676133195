"""Opens logs, and everything in them."""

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
    """An open log, from `open` or `memory`.

    It closes at the end of a `with` block, when the program has dropped it and all that came from it, or when the
    program ends.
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
        """Opens a topic, and creates it if there is none. What is None stays as it is, or gets its default.

        durability: "disk" (default) survives a power cut, "process" only the end of the process, and waits for no disk.
        retention: how long records are kept at least; by default for ever. key_index: for `latest`, `history` and
        `expected_version`. configs: all others, by Kafka's names. A topic that exists with another value is an `Error`
        ("CONFIG_MISMATCH"): see `alter_topic`.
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
        """Changes what is not None. Partitions can only become more. A retention of `math.inf` is none."""
        options = to_topic_options(partitions, durability, retention, key_index, configs)
        self._native.alter_topic(check_name(name, "topic"), *options)

    def topics(self) -> list[str]:
        """The names, sorted."""
        return self._native.topics()

    def delete_topic(self, name: str) -> None:
        """Deletes its records, too, and where groups are in it."""
        self._native.delete_topic(check_name(name, "topic"))

    def read(self, *topics: str, start: Place = "start", until: Place | None = "end") -> Consumer:
        """Reads from `start` to `until`, without a group. With until=None it waits for more, for ever.

        A name may have `*` in it, for any characters. One without must exist ("UNKNOWN_TOPIC").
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
        """Reads what the group has not done yet. Topics are named as for `read`.

        start: where a new group begins. share: consumers of the group, in all processes, divide the partitions, so a
        topic with one partition goes to one of them, and the others stand by. With False a second consumer is refused
        ("GROUP_ACTIVE"). timeout: the iteration ends when nothing has come for so long; with 0 when everything is
        read, with None never. Inside of an event loop it joins the group at `async with`, or at its first use.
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
        """Opens a queue of jobs, and its topic if there is none. `group` is the topic's name and ".workers" by default.

        A job that fails comes back after `backoff`, then after twice as long, up to an hour. After `tries` it goes to
        the topic `<group>.dead-letters`. timeout: as for `consumer`.
        """
        check_name(topic, "topic")
        group = f"{topic}.workers" if group is None else check_name(group, "group")
        check_number(tries, "tries", 1, 1_000_000)
        if not 0.001 <= (pause := to_seconds(backoff, "backoff")) <= 3600:
            raise ValueError(f"backoff must be a millisecond to an hour, not {backoff!r}")
        patience = to_timeout(timeout)
        self._check_keeps_groups()
        return Queue(self.topic(topic), group, tries, pause, patience)

    def write(self) -> Write:
        """Collects records and the end of jobs, and writes all or nothing at the end of the `with` block."""
        self._session.check_not_forked()
        return Write(self)

    def committed(self, group: str) -> dict[tuple[str, int], int]:
        """The offset of the next record that the group reads, by topic and partition."""
        return self._native.committed(check_name(group, "group"))

    def lag(self, group: str) -> int:
        """How many records the group has before it; with the group of a queue, how many jobs are not done."""
        return self._native.lag(check_name(group, "group"))

    def groups(self) -> list[str]:
        """The names, sorted, with those of queues."""
        return self._native.groups()

    def reset(self, group: str, topic: str, to: Place = "start") -> None:
        """Moves a group that nobody uses now, so that it reads records again or leaves some out."""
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
        """Moves the time of a log from `memory(now=...)`, and does what is due then."""
        if (seconds := to_seconds(by, "by")) > 100 * 365 * 86400:
            raise ValueError(f"by must be at most 100 years, not {by!r}")
        self._native.advance(seconds)

    def reopen(self) -> None:
        """Recovers the log in place after an `Error` with the reason "POISONED"."""
        self._native.reopen()

    def close(self) -> None:
        """Closes its consumers and queues, which ends their loops, writes what was sent, and closes the files."""
        self._session.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, tb: TracebackType | None) -> None:
        self.close()

    def _to_read(self, topics: tuple[str, ...]) -> list[str]:
        """The library makes the topic for the dead letters of a queue with the first one. Until then it is empty."""
        names = check_topics(topics)
        for name in names:
            group = name.removesuffix(".dead-letters")
            if group != name and not self._is_read_only and group in self.groups():
                self.topic(name)
        return names

    def _check_keeps_groups(self) -> None:
        if self._is_read_only:
            raise Error('a log with mode="read" cannot note what is done: use Log.read', "READ_ONLY")


def open(
    directory: str | PathLike[str],
    *,
    mode: Literal["create", "existing", "read"] = "create",
    shared: bool = True,
    timeout: Duration = 5.0,
    repair: Literal["truncate", "skip"] | None = None,
) -> Log:
    """Opens the log in `directory`, and with mode="create" creates it if there is none.

    Any number of processes of one user can do so, and each can do everything. One of them writes for all; when it
    ends, another one takes its place. With shared=False this process has the log alone. After `timeout` without the
    log, because somebody else has it alone, it raises `Error` ("LOCKED").

    With mode="read" it only looks, changes nothing, and sees what comes live, whoever writes. Damaged records are an
    `Error` ("CORRUPT_DATA") that names the file, unless `repair` says what to do with them: "truncate" drops all from
    the first damage on, "skip" only the damaged ones. A repair has the log alone.
    """
    check_choice(mode, "mode", "create", "existing", "read")
    check_choice(shared, "shared", True, False)
    check_choice(repair, "repair", "truncate", "skip", None)
    if mode == "read" and repair is not None:
        raise ValueError('mode="read" repairs nothing')
    path, seconds = to_path(directory), to_seconds(timeout, "timeout")
    shares = shared and mode != "read" and repair is None
    session = Session(lambda events: _core.Log.open(events, path, mode, shares, seconds, repair or ""))
    return Log(session, is_read_only=mode == "read")


def restore(backup: str | PathLike[str], directory: str | PathLike[str]) -> None:
    """Verifies `backup` and copies it to `directory`, which must be missing or empty. The backup does not change."""
    _core.Log.restore(to_path(backup), to_path(directory))


def memory(*, now: datetime | None = None) -> Log:
    """A log in memory, for tests. With `now` its time stands still until `Log.advance` moves it."""
    millis = None if now is None else to_millis(now)
    return Log(Session(lambda events: _core.Log.memory(events, millis)))
