"""Compares what the clients have observed with the directories of the stopped members."""

from collections import Counter
from collections.abc import Iterable

from .history import History, Position
from .process import Failure

type Records = dict[Position, str]


def check(logs: dict[str, Records], histories: dict[str, History]) -> None:
    (first, log), *others = logs.items()
    for name, other in others:
        _expect_none(f"records that differ between {first} and {name}", log.items() ^ other.items())
    _expect_none("duplicated records", (value for value, count in Counter(log.values()).items() if count > 1))
    sent = {value for history in histories.values() for value in history.sent}
    _expect_none("records that no client has sent", set(log.values()) - sent)
    for name, history in histories.items():
        _check_producer(name, history, log)
        _expect_none(f"records that {name} has read, but that are not in the log", set(history.read) - log.items())
        _expect_none(f"records that {name} has not read", log.items() - set(history.read))


def _check_producer(name: str, history: History, log: Records) -> None:
    _expect_none(f"unacknowledged records of {name}", set(history.sent) - history.acked.keys())
    misplaced = ((value, position) for value, position in history.acked.items() if log.get(position) != value)
    _expect_none("records that are not at their acknowledged offset", misplaced)
    last_offsets: dict[int, int] = {}
    for value in history.sent:
        partition, offset = history.acked[value]
        if offset < last_offsets.get(partition, 0):
            raise Failure(f"{value}, at offset {offset} of partition {partition}, has overtaken an earlier record")
        last_offsets[partition] = offset


def _expect_none(what: str, found: Iterable[object]) -> None:
    if examples := sorted(map(str, found)):
        raise Failure(f"{len(examples)} {what}, such as {', '.join(examples[:5])}")
