"""All or nothing."""

from __future__ import annotations

from datetime import datetime
from types import TracebackType
from typing import TYPE_CHECKING, Self

from eventlog import _core
from eventlog._arguments import Bytes, Headers, Value
from eventlog._core import Record
from eventlog._errors import Error
from eventlog._job import Job
from eventlog._topic import Topic
from eventlog._waiting import in_thread

if TYPE_CHECKING:
    from eventlog._log import Log


class Write:
    """What `Log.write` collects, in a `with` or `async with` block. An exception in the block writes nothing.

    The end of the block raises what `Topic.append` raises. Where that leaves open whether it was written, a new
    consumer of the group begins at the right record. One write takes 16 MiB. Outside of its block, where nothing would
    be written, the calls are a `RuntimeError`.
    """

    def __init__(self, log: Log) -> None:
        self._log = log
        self._appends: list[tuple[_core.Topic, _core.Draft]] = []
        self._expectations: list[_core.Expectation] = []
        self._records: list[Record] = []
        self._jobs: list[Job] = []
        self._offsets: list[int] | None = None
        self._has_begun = False
        self._is_open = False

    def append(
        self,
        topic: Topic,
        value: Value,
        *,
        key: Bytes | None = None,
        headers: Headers | None = None,
        timestamp: datetime | None = None,
        partition: int | None = None,
        expected_version: int | None = None,
    ) -> Self:
        """Adds a record, as for `Topic.append`."""
        self._check_open()
        draft = _core.Draft(value, key, headers, timestamp, partition, expected_version)
        self._appends.append((self._own(topic), draft))
        return self

    def done(self, record: Record) -> Self:
        """The record of a group or queue is done if this write succeeds. For a group so are those before it."""
        self._check_open()
        if isinstance(record, Job):
            self._jobs.append(record)
        elif isinstance(record, Record):
            if _core.is_committed(record):
                raise Error("the record is done already: its loop has gone on, or a write has said so", "NOT_HELD")
            self._records.append(record)
        else:
            raise TypeError(f"a Record or a Job can be done, not {type(record).__name__}")
        return self

    def expect(self, topic: Topic, key: Bytes, version: int) -> Self:
        """Raises `Conflict` and writes nothing unless this is the newest version of a key that was only read."""
        self._check_open()
        self._expectations.append(_core.Expectation(self._own(topic), key, version))
        return self

    @property
    def offsets(self) -> list[int]:
        """Of the records, after the `with` block."""
        if self._offsets is None:
            raise RuntimeError("nothing is written yet: that happens at the end of the with block")
        return self._offsets

    def __enter__(self) -> Self:
        if self._has_begun:
            raise RuntimeError("a Write is for one with block: call log.write() again")
        self._has_begun = self._is_open = True
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, tb: TracebackType | None) -> None:
        self._is_open = False
        if kind is None:
            self._write()

    async def __aenter__(self) -> Self:
        return self.__enter__()

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, tb: TracebackType | None
    ) -> None:
        self._is_open = False
        if kind is None:
            await in_thread(self._write)

    def _write(self) -> None:
        holds = [job._held() for job in self._jobs]
        self._offsets = _core.write(self._log._session.log, self._appends, self._expectations, self._records, holds)
        for job in self._jobs:
            job._hold = None

    def _check_open(self) -> None:
        if not self._is_open:
            raise RuntimeError("a Write works inside of its block only: with log.write() as write")

    def _own(self, topic: Topic) -> _core.Topic:
        if not isinstance(topic, Topic):
            raise TypeError(f"the topic must be a Topic, as log.topic(name) returns it, not {type(topic).__name__}")
        if topic._log is not self._log:
            raise Error(f"topic {topic.name} belongs to another log", "WRONG_LOG")
        return topic._native
