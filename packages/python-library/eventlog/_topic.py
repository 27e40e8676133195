"""Appends, and lookups by key."""

from __future__ import annotations

from collections.abc import Awaitable, Iterable, Iterator, Mapping
from datetime import datetime
from functools import partial
from typing import TYPE_CHECKING, Final

from eventlog import _core
from eventlog._arguments import Bytes, Headers, Value, check_number
from eventlog._core import Draft, Record
from eventlog._errors import Error
from eventlog._per_process import PerProcess

if TYPE_CHECKING:
    from eventlog._log import Log

NEW: Final = -1
"""As `expected_version`: the key has no value. It was never written, or its newest record is a deletion."""

NO_RECORD: Final = -3
"""As `expected_version`: the key has no record at all, not even a deletion."""


class Topic:
    """A topic of an open log, from `Log.topic`."""

    def __init__(self, log: Log, name: str, native: _core.Topic) -> None:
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
        draft = Draft(value, key, headers, timestamp, partition, expected_version)
        try:
            return self._last_native.append(draft)
        except Error as error:
            if error.reason != "FORKED":
                raise
        self._last_native = self._native
        return self._last_native.append(draft)

    def extend(self, values: Iterable[Bytes | tuple[Bytes | None, Value]]) -> list[int]:
        """Appends many values or (key, value) pairs, with one fsync per 8 MiB. Returns their offsets.

        For atomicity, use `Log.write`. A single `str` or `bytes` instead of a list raises `TypeError`.
        """
        if isinstance(values, Bytes):
            raise TypeError("extend takes a list of values; append takes one")
        if isinstance(values, Mapping):
            raise TypeError("extend takes pairs of key and value: pass the mapping's items()")
        return self._native.extend(values)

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

        When this returns, the record is queued after those sent earlier. Cancelling does not stop the append.
        """
        draft = Draft(value, key, headers, timestamp, partition, expected_version)
        return self._log._session.send(self._native, draft)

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

    def _read(self, partition: int, offset: int, batch: int = 100) -> Iterator[Record]:
        """Yields the existing records of a partition from `offset` on."""
        while True:
            try:
                records = self._log._native.fetch(self._name, partition, offset, batch)
            except Error as error:
                if error.reason == "BELOW_LOG_START" and error.offset is not None:
                    offset = error.offset
                    continue
                if error.reason not in ("BEYOND_HIGH_WATERMARK", "UNKNOWN_PARTITION"):
                    raise
                return
            if not records:
                return
            yield from records
            offset = records[-1].offset + 1


def _open_in_child(log: Log, name: str) -> _core.Topic:
    log._native.topic_settings(name)  # raises if the topic was deleted, instead of creating it again
    return log._native.topic(name, 0, [])
