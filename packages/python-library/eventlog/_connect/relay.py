"""Copies the rows of an outbox table to the log, atomically with its position."""

from collections.abc import Sequence
from contextlib import ExitStack, closing

from eventlog import _core
from eventlog._base.errors import Error, logger
from eventlog._base.waiting import monotonic
from eventlog._connect.dead_letters import Event, dead_letter_topic, to_dead_letter
from eventlog._connect.supervisor import Failure
from eventlog._connect.table import Batch, Table, TableReader, stored_position, to_position
from eventlog._database.driver import Driver
from eventlog._database.link import Link
from eventlog._jobs.job import is_key_id
from eventlog._topics.log_state import LogState
from eventlog._topics.retention import settings_of
from eventlog._topics.topic import alter_topic

_PART_BYTES = 4 << 20  # a larger dead letter could exceed the limit for a write
_COUNT_SECONDS = 10.0  # between counts of the backlog, while every read finds rows


class OtherDatabase(Error):
    """The relay that has the name will never read this table."""


class Relay:
    _member: _core.Member
    _link: Link
    _reader: TableReader

    def __init__(self, log: LogState, name: str, driver: Driver, table: Table) -> None:
        self._log = log
        self._name = name
        self._driver = driver
        self._table = table
        self._opened = ExitStack()
        self._topics: dict[str, _core.Topic] = {}
        self._indexed: set[str] = set()
        self._next_count: float | None = None
        self._same_table = ""  # the ID that another relay has reported, and that this table was seen to have

    def open(self, member: _core.Member) -> None:
        self._member = member
        self._opened.callback(self._forget_backlog)
        self._link = self._opened.enter_context(closing(self._driver.connect()))
        position = stored_position(self._log, self._name)
        self._reader = self._table.open_reader(self._link, position, adopts=member.is_adopting())
        self._opened.callback(self._reader.close)
        if position and self._reader.is_at_start:  # after an adoption
            self._store(Batch([], "", {}))

    def move(self) -> bool:
        if not self._reader.move(self._store):
            self._forget_backlog()
            return False
        if self._next_count is None:
            self._next_count = monotonic() + _COUNT_SECONDS
        elif monotonic() >= self._next_count:
            rows, millis = self._table.backlog(self._link)
            self._member.note_backlog(rows, millis or 0)
            self._next_count = monotonic() + _COUNT_SECONDS
        return True

    def failures(self) -> Sequence[Failure]:
        return []  # a row that the log rejects is a dead letter

    def wait(self, wake: int) -> None:
        self._reader.wait(wake)

    def table_id(self) -> str:
        return self._table.id

    def check_standby(self) -> None:
        if (relayed := _core.relayed_table(self._log.native, self._name)) in ("", self._same_table):
            return
        with closing(self._driver.connect()) as link:
            stored = self._table.stored_id(link)
        if stored != relayed and _core.relayed_table(self._log.native, self._name) == relayed:
            raise OtherDatabase(
                f"the relay {self._name} is running on another database: give each outbox its own name=",
                "GROUP_ACTIVE",
            )
        self._same_table = stored or ""

    def close(self) -> None:
        self._topics.clear()  # one may have been deleted
        self._indexed.clear()
        self._opened.close()

    def _forget_backlog(self) -> None:
        self._next_count = None
        self._member.note_backlog(0, 0)

    def _store(self, batch: Batch) -> None:
        errors = dict(batch.errors)
        appends = {}  # by the index of the row
        for index, row in enumerate(batch.rows):
            if row.value is not None and len(row.value) > _PART_BYTES:
                errors[index] = f"the value has {len(row.value)} bytes, more than the limit for a record"
                self._store_in_parts(row, row.value, errors[index])
                continue
            try:
                appends[index] = (self._topic(row.topic), row.draft())
                if row.key and row.topic not in self._indexed:
                    self._index_jobs(row)
            except (ValueError, Error) as error:
                if isinstance(error, Error) and error.reason != "RESERVED_TOPIC":
                    raise
                errors[index] = str(error)
            if index in errors:
                appends[index] = self._dead_letter(row, errors[index])
        while rejected := self._member.write(list(appends.values()), [to_position(batch.position)]):
            if (index := list(appends)[rejected[0]]) in errors:
                raise rejected[1]
            errors[index] = str(rejected[1])
            appends[index] = self._dead_letter(batch.rows[index], errors[index])
        for index, why in errors.items():
            row = batch.rows[index]
            logger.error("row %d of %s, for topic %s, is a dead letter: %s", row.offset, self._name, row.topic, why)

    def _index_jobs(self, row: Event) -> None:
        """A job from `Task.options` is found by its key. A host without a relay has indexed only its own log."""
        if isinstance(row.key, bytes) and is_key_id(row.key.decode(errors="replace")):
            if self._topic(row.topic).partitions == 1 and not settings_of(self._log, row.topic).has_key_index:
                alter_topic(self._log, row.topic, key_index=True)
            self._indexed.add(row.topic)

    def _store_in_parts(self, row: Event, value: bytes, why: str) -> None:
        starts = range(0, len(value), _PART_BYTES)
        for number, start in enumerate(starts, 1):
            part = row._replace(value=value[start : start + _PART_BYTES])
            if rejected := self._member.write([self._dead_letter(part, why, f"{number}/{len(starts)}")], []):
                raise rejected[1]

    def _dead_letter(self, row: Event, why: str, part: str | None = None) -> tuple[_core.Topic, _core.Draft]:
        return self._topic(dead_letter_topic(self._name)), to_dead_letter(row, self._name, why, part).draft()

    def _topic(self, name: str) -> _core.Topic:
        if name not in self._topics:
            self._topics[name] = self._log.native.topic(name, 0, [])
        return self._topics[name]
