"""The inbox: applies records to a database, in the transaction that stores their offsets."""

from collections.abc import Callable, Sequence
from contextlib import ExitStack, closing
from typing import Any

from eventlog import _core
from eventlog._base.errors import Error, Reject, logger
from eventlog._base.time import Duration
from eventlog._base.waiting import monotonic, wait
from eventlog._connect.connector import Connector
from eventlog._connect.database import Driver, create_if_missing, execute
from eventlog._connect.dead_letters import Event, dead_letter_topic, from_dead_letter, redrive_topic, to_dead_letter
from eventlog._connect.runner import FatalError
from eventlog._connect.transactions import Transactions
from eventlog._topics.log_state import LogState

_CREATE = """CREATE TABLE IF NOT EXISTS {table} (connector text, topic text, partition int, next_offset bigint NOT NULL,
    leader_epoch int NOT NULL, metadata text NOT NULL, PRIMARY KEY (connector, topic, partition))"""

_READ = "SELECT topic, partition, next_offset, leader_epoch, metadata FROM {table} WHERE connector = :name"

# An inbox that was suspended and replaced may still finish its batch, so the update is conditional.
_MOVE = """INSERT INTO {table} AS stored VALUES (:name, :topic, :partition, :offset, :epoch, :topic_id)
    ON CONFLICT (connector, topic, partition)
    DO UPDATE SET next_offset = :offset, leader_epoch = :epoch, metadata = :topic_id
    WHERE stored.next_offset = :previous RETURNING 1"""


class Inbox(Connector):
    """Applies each record of some topics to a database exactly once, in order. Returned by `Log.inbox`.

    It skips the aborted transactions of Kafka clients. If the database is restored from a backup, it resumes at the
    restored offsets. If the log has lost records that were applied, it reports that and waits.
    """

    def __init__(
        self,
        log: LogState,
        driver: Driver,
        name: str,
        topics: list[str],
        apply: Callable[[Any, _core.Record], object],
    ) -> None:
        self._topics = topics
        super().__init__(log, name, lambda: _Sink(log, driver, name, topics, apply))

    def catch_up(self, timeout: Duration | None = None) -> None:
        """Waits until the records that exist now are applied, in whichever process. Raises `TimeoutError`."""
        native = self._log.native
        topics = [*self._topics, redrive_topic(self.name) + "*"]
        ends: dict[tuple[str, int], int] = {}
        for topic in [name for name in topics if "*" in name or name in native.topics()]:
            # Not read_committed, so that the ends include the records behind an open transaction.
            reader = _core.Consumer.read(native, [topic], _core.Place.end(), None, False)
            ends |= {(end.topic, end.partition): end.offset for end in reader.positions() if end.offset > 0}
            reader.close()
        ends = {place: end for place, end in ends.items() if place[0] != dead_letter_topic(self.name)}

        def is_done() -> bool:
            committed = native.committed(self.name)
            return all(committed.get(place, 0) >= end for place, end in ends.items())

        self._wait_until(is_done, timeout)


class _ApplyError(Exception):
    def __init__(self, index: int, error: Exception) -> None:
        self.index = index
        self.error = error


class _Sink:
    _member: _core.Member
    _reader: _core.Consumer
    _transactions: Transactions

    def __init__(
        self,
        log: LogState,
        driver: Driver,
        name: str,
        topics: list[str],
        apply: Callable[[Any, _core.Record], object],
    ) -> None:
        self._log = log
        self._driver = driver
        self._name = name
        self._topics = [*topics, redrive_topic(name) + "*"]  # a pattern, because it rarely exists
        self._apply = apply
        self._table = "public.eventlog_offsets" if driver.dialect == "postgres" else "eventlog_offsets"
        self._opened = ExitStack()
        self._batch: list[_core.Record] = []
        self._stored: dict[tuple[str, int], _core.Position] = {}
        self._committed: dict[tuple[str, int], int] = {}  # in the group, for its lag and for retention

    def open(self, member: _core.Member) -> None:
        self._member = member
        self._log.native.hold_records(self._name, self._topics, False)
        self._reader = self._opened.enter_context(closing(_core.Consumer.for_sink(self._log.native, self._topics)))
        with closing(self._driver.connect()) as connection:
            if self._driver.dialect == "postgres":
                create_if_missing(connection, self._table, _CREATE.format(table=self._table))
            else:
                execute(connection, _CREATE.format(table=self._table))
            rows = execute(connection, _READ.format(table=self._table), name=self._name)
        self._transactions = self._opened.enter_context(closing(self._driver.open_transactions()))
        self._reader.resume([])
        read = {(position.topic, position.partition) for position in self._reader.positions()}
        self._stored = {(row[0], row[1]): _core.Position(*row) for row in rows}
        self._committed = {}
        resumed = [position for place, position in self._stored.items() if place in read]
        try:
            for position in resumed:
                self._check_topic(position)
            self._reader.resume(resumed)
        except Error as error:
            error.add_note(f"To continue elsewhere, change or delete the rows of {self._name} in {self._table}.")
            raise
        self._commit(self._reader.positions())  # so that it has a lag even if the first record fails

    def move(self) -> bool:
        self._batch = self._reader.poll(self._batch)
        records = [record for record in self._batch if record.topic != dead_letter_topic(self._name)]
        try:
            while records:
                records = records[self._apply_some(records) :]
        except Exception:
            self._commit(list(self._stored.values()))
            raise
        self._commit(self._reader.positions())  # these are also past the markers of Kafka's transactions
        return bool(self._batch)

    def wait(self, wake: int) -> None:
        wait([wake, self._reader.fileno()], monotonic() + 1)

    def close(self) -> None:
        self._opened.close()

    def _apply_some(self, records: Sequence[_core.Record]) -> int:
        """Returns how many records are finished."""
        try:
            self._transact(records)
        except _ApplyError as failure:
            index, error = failure.index, failure.error
        else:
            return len(records)
        if index > 0:
            return self._apply_some(records[:index])
        if not isinstance(error, Reject):
            error.add_note(f"while applying offset {records[0].offset} of {records[0].topic}/{records[0].partition}")
            raise error
        original = self._original(records[0])
        letter = to_dead_letter(Event.of(original), self._name, str(error))
        letters = self._log.native.topic(dead_letter_topic(self._name), 0, [])
        if rejected := self._member.write([(letters, letter.draft())], []):
            raise rejected[1]
        self._transact(records[:1], applies=False)
        logger.error("%s has rejected offset %d of %s: %s", self._name, original.offset, original.topic, error)
        return 1

    def _transact(self, records: Sequence[_core.Record], *, applies: bool = True) -> None:
        lasts = {(record.topic, record.partition): record for record in records}
        ends = {place: _core.Position.after(record) for place, record in lasts.items()}
        with self._transactions.begin() as transaction:
            if self._driver.dialect == "sqlite":  # `sqlite3` begins its transaction at the first write
                execute(transaction, f"DELETE FROM {self._table} WHERE 0")
            for index, record in enumerate(records if applies else ()):
                self._apply_one(transaction, index, self._original(record))
            for place, end in ends.items():
                self._move_offset(transaction, self._stored.get(place), end)
        self._stored |= ends

    def _apply_one(self, transaction: Any, index: int, record: _core.Record) -> None:
        try:
            if hasattr(result := self._apply(transaction, record), "cr_frame"):
                result.close()  # type: ignore[attr-defined]
                raise TypeError("apply must not return a coroutine")
            self._transactions.flush()
        except Exception as error:
            raise _ApplyError(index, error) from None
        if not self._transactions.is_open():
            raise FatalError(f"apply has ended the transaction at offset {record.offset} of {record.topic}")

    def _move_offset(self, transaction: Any, previous: _core.Position | None, end: _core.Position) -> None:
        if previous is not None:
            self._check_topic(previous)
        end.metadata = self._log.native.topic_id(end.topic)
        fields = {"topic": end.topic, "partition": end.partition, "offset": end.offset, "epoch": end.leader_epoch}
        sql, expected = _MOVE.format(table=self._table), -1 if previous is None else previous.offset
        if not execute(transaction, sql, name=self._name, topic_id=end.metadata, previous=expected, **fields):
            raise Error(f"another client has changed the stored offsets of {self._name}", "CONFLICT")

    def _check_topic(self, stored: _core.Position) -> None:
        if stored.metadata and stored.metadata != self._log.native.topic_id(stored.topic):
            raise Error(f"topic {stored.topic} was recreated, and the database has records of the old one")

    def _commit(self, positions: list[_core.Position]) -> None:
        changed = [each for each in positions if self._committed.get((each.topic, each.partition)) != each.offset]
        if changed:
            self._member.write([], changed)
            self._committed |= {(each.topic, each.partition): each.offset for each in changed}

    def _original(self, record: _core.Record) -> _core.Record:
        return from_dead_letter(record) if record.topic == redrive_topic(self._name) else record
