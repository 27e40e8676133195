"""Appends, and lookups by key."""

from collections.abc import Awaitable, Iterable, Mapping
from datetime import datetime
from functools import partial
from typing import Final

from eventlog import _core
from eventlog._base.arguments import Bytes, Durability, Headers, Value, check_name, check_number, to_topic_options
from eventlog._base.errors import Error
from eventlog._base.per_process import PerProcess
from eventlog._base.public import public
from eventlog._base.time import Duration
from eventlog._base.tracing import traced, tracers
from eventlog._core import Draft, Record
from eventlog._topics.items import Item, with_headers
from eventlog._topics.log_state import LogState

NEW: Final = -1
"""As `expected_version`: the key has no value. It was never written, or its newest record is a deletion."""

NO_RECORD: Final = -3
"""As `expected_version`: the key has no record at all, not even a deletion."""


@public
class Topic:
    """A topic of an open log, from `Log.topic`."""

    def __init__(self, log: LogState, name: str, native: _core.Topic) -> None:
        self._log = log
        self._name = name
        self._natives = PerProcess(partial(_open_in_child, log, name), native)
        self._last_native = native  # for `append`, which is too fast to compare process IDs

    def __repr__(self) -> str:
        return f"<Topic {self._name}>"

    @property
    def name(self) -> str:
        return self._name

    @property
    def partitions(self) -> int:
        return self._native.partitions

    def append(
        self,
        value: Value,
        *,
        key: Bytes | None = None,
        headers: Headers | None = None,
        timestamp: datetime | None = None,
        partition: int | None = None,
        expected_version: int | None = None,
    ) -> int:
        """Appends one record, and returns its offset once it is durable. Concurrent threads share one fsync.

        Records with the same key keep their order. The value `DELETE` deletes the key. With `expected_version` (the
        offset of the key's newest record, `NEW` or `NO_RECORD`), raises `Conflict` if the key has changed. A record of
        more than 1 MiB raises `Error` ("RECORD_TOO_LARGE"). After "DISK_FULL" nothing was appended; after "POISONED",
        "TIMED_OUT" or Ctrl-C the record may or may not exist.
        """
        draft = Draft(value, key, traced(headers) if tracers else headers, timestamp, partition, expected_version)
        try:
            return self._last_native.append(draft)
        except Error as error:
            if error.reason != "FORKED":
                raise
        self._last_native = self._native
        return self._last_native.append(draft)

    def extend(self, values: Iterable[Item], *, headers: Headers | None = None) -> list[int]:
        """Appends many records, with one fsync per 8 MiB. Returns their offsets.

        Each item is a value, (key, value), or (key, value, headers). `headers` are added to every record. For
        atomicity, use `Log.write`. A single `str` or `bytes` instead of a list raises `TypeError`.
        """
        return self._native.extend(with_headers(values, headers))

    def send(
        self,
        value: Value,
        *,
        key: Bytes | None = None,
        headers: Headers | None = None,
        timestamp: datetime | None = None,
        partition: int | None = None,
        expected_version: int | None = None,
    ) -> Awaitable[int]:
        """`append` for asyncio: `offset = await orders.send("placed")`.

        When this returns, the record is queued after those sent earlier. Cancelling does not stop the append. The
        record stays in memory until it is acknowledged, so await the result to limit memory use.
        """
        draft = Draft(value, key, traced(headers) if tracers else headers, timestamp, partition, expected_version)
        return self._log.session.send(self._native, draft)

    def latest(self, key: Bytes) -> Record | None:
        """Returns the newest record of the key, or None if the key has no value.

        Needs `key_index` or a compacted topic.
        """
        return self._native.latest(key)

    def version(self, key: Bytes) -> int:
        """The `expected_version` for the key: the offset of its newest record, even a deletion, or `NO_RECORD`.

        Needs `key_index` or a compacted topic.
        """
        return self._native.version(key)

    def history(self, key: Bytes, start: int = 0) -> list[Record]:
        """Returns all records of the key from the offset `start` on. Needs `key_index` or a compacted topic."""
        return self._native.history(key, check_number(start, "start", 0))

    @property
    def _native(self) -> _core.Topic:
        return self._natives.get()


def open_topic(
    log: LogState,
    name: str,
    *,
    partitions: int | None = None,
    durability: Durability | None = None,
    retention: Duration | None = None,
    key_index: bool | None = None,
    configs: Mapping[str, str | int] | None = None,
) -> Topic:
    options = to_topic_options(partitions, durability, retention, key_index, configs)
    return Topic(log, name, log.native.topic(check_name(name, "topic"), *options))


def alter_topic(
    log: LogState,
    name: str,
    *,
    partitions: int | None = None,
    durability: Durability | None = None,
    retention: Duration | None = None,
    key_index: bool | None = None,
    configs: Mapping[str, str | int] | None = None,
    force: bool = False,
) -> None:
    options = to_topic_options(partitions, durability, retention, key_index, configs)
    log.native.alter_topic(check_name(name, "topic"), *options, force)


def log_of(topic: Topic) -> LogState:
    return topic._log  # noqa: SLF001


def native_of(topic: Topic) -> _core.Topic:
    return topic._native  # noqa: SLF001


def _open_in_child(log: LogState, name: str) -> _core.Topic:
    log.native.topic_settings(name)  # raises if the topic was deleted, instead of creating it again
    return log.native.topic(name, 0, [])
