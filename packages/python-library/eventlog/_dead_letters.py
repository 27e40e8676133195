"""Reads a queue's dead letters."""

from collections.abc import Iterator

from eventlog._core import Record
from eventlog._outcomes import Outcomes
from eventlog._topic import Topic

HEADER_PREFIX = "__dlq.errors."
COUNT_HEADER = HEADER_PREFIX + "delivery.count"


def find_topic(outcomes: Outcomes) -> Topic | None:
    name = f"{outcomes.group}.dead-letters"
    return outcomes.log.topic(name) if name in outcomes.log.topics() else None


def letters_of(outcomes: Outcomes) -> Iterator[Record]:
    if (topic := find_topic(outcomes)) is not None:
        for partition in range(topic.partitions):
            yield from topic._read(partition, 0)


def position_of(letter: Record) -> tuple[str, int, int] | None:
    """Returns the topic, partition and offset of the job, or None if the record is not a dead letter."""
    headers = letter.headers
    try:
        topic, partition, offset = (headers[HEADER_PREFIX + name] for name in ("topic", "partition", "offset"))
        return topic.decode(), int(partition), int(offset)
    except (KeyError, ValueError):
        return None
