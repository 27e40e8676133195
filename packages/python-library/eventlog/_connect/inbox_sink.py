"""Applies records to a database, in the transaction that stores their offsets."""

from collections.abc import Callable, Sequence
from contextlib import ExitStack, closing
from typing import Any, NamedTuple

from eventlog import _core
from eventlog._base.errors import Error, Reject, logger
from eventlog._base.tracing import processing, processing_page
from eventlog._base.waiting import monotonic, wait
from eventlog._connect.batches import Batches
from eventlog._connect.dead_letters import Event, dead_letter_topic, from_dead_letter, redrive_topic, to_dead_letter
from eventlog._connect.offsets_table import OffsetsTable, Place, by_place
from eventlog._connect.supervisor import Failure, next_backoff
from eventlog._database.driver import Driver
from eventlog._database.link import HandlerError, Link
from eventlog._database.outages import is_outage
from eventlog._topics.log_state import LogState


class Settings(NamedTuple):
    name: str
    topics: list[str]
    handler: Callable[[Any, Any], object]
    takes_pages: bool
    tries: int | None


class _Retry(NamedTuple):
    """A failing record. Its partition is paused until it is due."""

    failure: Failure
    counted: int  # the tries that have not failed because of the database
    backoff: float
    due: float | None  # None once the partition is resumed


class InboxSink:
    _member: _core.Member
    _reader: _core.Consumer
    _link: Link

    def __init__(self, log: LogState, driver: Driver, settings: Settings) -> None:
        self._log = log
        self._driver = driver
        self._settings = settings
        self._name = settings.name
        self._dead_letters, self._redrives = dead_letter_topic(self._name), redrive_topic(self._name)
        self._topics = [*settings.topics, self._redrives + "*"]  # a pattern, because it rarely exists
        self._offsets = OffsetsTable(log, self._name)
        self._batches = Batches()
        self._opened = ExitStack()
        self._polled: list[_core.Record] = []
        self._retries: dict[Place, _Retry] = {}
        self._committed: dict[Place, int] = {}  # in the group, for its lag and for retention

    def open(self, member: _core.Member) -> None:
        self._member, self._committed, self._retries = member, {}, {}
        self._log.native.hold_records(self._name, self._topics, False)
        self._reader = self._opened.enter_context(closing(_core.Consumer.for_sink(self._log.native, self._topics)))
        self._link = self._opened.enter_context(closing(self._driver.connect()))
        self._reader.resume([])
        starts = by_place(self._reader.positions())
        self._offsets.open(self._link, starts, member.is_adopting())
        try:
            self._reader.resume([position for place, position in self._offsets.stored.items() if place in starts])
        except Error as error:
            raise self._offsets.with_remedy(error) from None
        self._commit(self._reader.positions())  # so that it has a lag even if the first record fails

    def move(self) -> bool:
        self._resume_due()
        self._polled = self._reader.poll(self._polled)
        records = [record for record in self._polled if record.topic != self._dead_letters]
        try:
            while records:
                records = self._apply_some(records)
        except Exception:
            self._commit(list(self._offsets.stored.values()))
            raise
        self._commit(self._reader.positions())  # these are also past the markers of Kafka's transactions
        return bool(self._polled)

    def failures(self) -> list[Failure]:
        return [retry.failure for retry in self._retries.values()]

    def wait(self, wake: int) -> None:
        dues = [retry.due for retry in self._retries.values() if retry.due is not None]
        wait([wake, self._reader.fileno()], min([monotonic() + 1, *dues]))

    def table_id(self) -> str:
        return ""

    def check_standby(self) -> None:
        pass  # the application has chosen the name

    def close(self) -> None:
        self._opened.close()

    def _resume_due(self) -> None:
        for place, retry in self._retries.items():
            if retry.due is not None and retry.due <= monotonic():
                self._reader.unpause(*place)
                self._retries[place] = retry._replace(due=None)

    def _apply_some(self, records: list[_core.Record]) -> list[_core.Record]:
        """Returns the records that are left to apply now."""
        try:
            return records[self._batches.apply_first(records, self._transact) :]
        except HandlerError as failed:
            error = failed.error
        record = records[0]
        place = record.topic, record.partition
        earlier = self._retries.get(place)
        tries = 1 if earlier is None else earlier.failure.tries + 1
        counted = (0 if earlier is None else earlier.counted) + (0 if is_outage(error) else 1)
        if isinstance(error, Reject) or counted == self._settings.tries:
            self._dead_letter(record, str(error) if isinstance(error, Reject) else repr(error))
            return records[1:]
        error.add_note(f"while applying offset {record.offset} of {record.topic}/{record.partition}")
        backoff = next_backoff(0 if earlier is None else earlier.backoff)
        failure = Failure(*place, record.offset, tries, error)
        self._retries[place] = _Retry(failure, counted, backoff, monotonic() + backoff)
        self._reader.pause_at(*place, record.offset)
        return [each for each in records if (each.topic, each.partition) != place]

    def _dead_letter(self, record: _core.Record, why: str) -> None:
        original = self._original(record)
        letter = to_dead_letter(Event.of(original), self._name, why)
        letters = self._log.native.topic(self._dead_letters, 0, [])
        if rejected := self._member.write([(letters, letter.draft())], []):
            raise rejected[1]
        self._transact([record], applies=False)
        logger.error("%s has rejected offset %d of %s: %s", self._name, original.offset, original.topic, why)

    def _transact(self, records: Sequence[_core.Record], *, applies: bool = True) -> None:
        lasts = {(record.topic, record.partition): record for record in records}
        with self._link.begin():
            stored = self._offsets.move({place: _core.Position.after(record) for place, record in lasts.items()})
            if applies:
                has_redrives = any(topic == self._redrives for topic, _ in lasts)
                self._call(list(map(self._original, records) if has_redrives else records))
        self._offsets.stored = stored
        for place in lasts:
            self._retries.pop(place, None)

    def _call(self, records: list[_core.Record]) -> None:
        if self._settings.takes_pages:
            return self._link.call(self._settings.handler, records, span=processing_page(self._name, records))
        for index, record in enumerate(records):
            try:
                self._link.call(self._settings.handler, record, span=processing(record, None))
            except HandlerError as failed:
                failed.index = index
                raise

    def _commit(self, positions: list[_core.Position]) -> None:
        changed = [each for each in positions if self._committed.get((each.topic, each.partition)) != each.offset]
        if changed:
            self._member.write([], changed)
            self._committed |= {(each.topic, each.partition): each.offset for each in changed}

    def _original(self, record: _core.Record) -> _core.Record:
        return from_dead_letter(record) if record.topic == self._redrives else record
