"""The dead letters of connectors, in the format of the C++ library."""

from collections.abc import Sequence
from typing import NamedTuple

from eventlog import _core
from eventlog._base.time import to_millis

_PREFIX = "__dlq.errors."
_MAX_REASON = 4096

type StoredHeaders = Sequence[tuple[bytes | str, bytes | str | None]]


class Event(NamedTuple):
    """A record, with the position that identifies it. An outbox row has the partition -1, and its ID as the offset."""

    topic: str
    partition: int
    offset: int
    key: bytes | str | None
    value: bytes | None
    headers: StoredHeaders
    millis: int | None

    @staticmethod
    def of(record: _core.Record) -> Event:
        key, value = record.key if record.has_key else None, None if record.is_delete else record.value
        headers, millis = list(record.headers.items()), to_millis(record.timestamp)
        return Event(
            record.topic, record.partition, record.offset, key, value, headers, millis if millis >= 0 else None
        )

    def draft(self) -> _core.Draft:
        return _core.Draft.verbatim(self.key, self.value, self.headers, self.millis)


def dead_letter_topic(connector: str) -> str:
    return f"{connector}.dead-letters"


def redrive_topic(connector: str) -> str:
    """The topic through which a sink receives its dead letters again."""
    return f"{dead_letter_topic(connector)}.eventlog-redrive"


def to_dead_letter(event: Event, connector: str, why: str, part: str | None = None) -> Event:
    """A `part` of a value, such as "1/3", has no partition, so that it is never redriven alone."""
    fields = {
        "topic": event.topic,
        "partition": str(event.partition) if part is None else "",
        "offset": str(event.offset),
        "group": connector,
        "delivery.count": "1",
        "message": why.encode(errors="backslashreplace").decode()[:_MAX_REASON],
        **({} if part is None else {"part": part}),
    }
    return event._replace(headers=[*event.headers, *((_PREFIX + name, text) for name, text in fields.items())])


def from_dead_letter(letter: _core.Record) -> _core.Record:
    headers = letter.headers
    topic, partition, offset = (headers[_PREFIX + name].decode() for name in ("topic", "partition", "offset"))
    original = Event.of(letter)._replace(headers=[pair for pair in headers.items() if not pair[0].startswith(_PREFIX)])
    return _core.make_record(topic, int(partition), int(offset), original.draft())
