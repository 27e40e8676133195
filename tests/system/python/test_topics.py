"""Appends, lookups and atomic writes."""

import array
import math
import pickle
from datetime import UTC, datetime, timedelta, timezone
from pathlib import Path

import pytest

import eventlog
from eventlog import Log
from processes import LONG, in_thread, raises


def test_record_round_trips_with_all_its_fields(log: Log) -> None:
    orders = log.topic("orders", partitions=3)
    time = datetime(2026, 3, 1, 12, 0, 0, 123456, tzinfo=timezone(timedelta(hours=2)))
    headers = [("trace", "1"), ("trace", "2"), ("größe", "")]
    assert orders.append("Äpfel", key="ann", headers=headers, timestamp=time, partition=2) == 0
    [order] = log.read("orders")
    assert (orders.name, orders.partitions) == ("orders", 3)
    assert (order.topic, order.partition, order.offset, order.key) == ("orders", 2, 0, "ann")
    assert (order.text, order.value, bytes(order)) == ("Äpfel", "Äpfel".encode(), "Äpfel".encode())
    assert order.headers == {"trace": b"2", "größe": b""}
    assert order.timestamp == datetime(2026, 3, 1, 10, 0, 0, 123000, tzinfo=UTC)
    assert order.has_key and not order.is_delete
    assert repr(order) == r"<Record orders/2@0 key='ann' value=b'\xc3\x84pfel'>"


def test_any_buffer_is_a_value(log: Log) -> None:
    numbers = memoryview(array.array("h", [1]))
    values: list[eventlog.Bytes] = [b"a\0b", bytearray(b"c"), memoryview(b"d-e")[::2], numbers]
    assert log.topic("t").extend(values) == [0, 1, 2, 3]
    assert [record.value for record in log.read("t")] == [b"a\0b", b"c", b"de", b"\1\0"]


def test_extend_takes_headers_for_all_records_and_for_each(log: Log) -> None:
    topic = log.topic("t")
    topic.extend(["a", ("k", "b", {"day": b"2", "own": b"\xff"}), (None, "c", None)], headers=[("day", "1")])
    topic.extend([("k", eventlog.DELETE, [("own", "")]), "e"])
    assert [(record.key, record.text, record.headers) for record in log.read("t")] == [
        ("", "a", {"day": b"1"}),
        ("k", "b", {"day": b"2", "own": b"\xff"}),
        ("", "c", {"day": b"1"}),
        ("k", "", {"own": b""}),
        ("", "e", {}),
    ]
    for headers in (None, {"day": "1"}):
        with pytest.raises(ValueError, match="pair of key and value"):
            topic.extend([("k", "v", {}, 1)], headers=headers)  # type: ignore[list-item]
    large = {"large": bytes(500_000)}
    assert len(log.topic("large", durability="process").extend([""] * 40, headers=large)) == 40


def test_non_utf8_key_round_trips(log: Log) -> None:
    users = log.topic("users", key_index=True)
    users.append(b"\xfe", key=b"\xff\0")
    [user] = log.read("users")
    assert user.key.encode(errors="surrogateescape") == b"\xff\0"
    assert [found.value for found in users.history(user.key)] == [b"\xfe"]
    with pytest.raises(UnicodeDecodeError):
        _ = user.text


def test_missing_and_empty_keys_and_values_are_distinct(log: Log) -> None:
    users = log.topic("users", key_index=True)
    users.append("", key="ann")
    assert users.latest("ann")
    users.extend([("ann", eventlog.DELETE), ("", "")])
    assert users.latest("ann") is None and users.latest("bob") is None
    log.topic("others").append("")
    flags = [(record.has_key, record.is_delete, record.value) for record in [*log.read("users"), *log.read("others")]]
    assert flags == [(True, False, b""), (True, True, b""), (True, False, b""), (False, False, b"")]


def test_latest_returns_all_fields_of_the_record(log: Log) -> None:
    users = log.topic("users", key_index=True, partitions=4)
    users.append("old", key="ann")
    users.append("new", key="ann", headers={"by": "bob"})
    latest, [last] = users.latest("ann"), users.history("ann", start=1)
    assert latest is not None
    for name in ("topic", "partition", "offset", "timestamp", "key", "value", "headers"):
        assert getattr(latest, name) == getattr(last, name)


def test_a_record_outlives_its_log(directory: Path) -> None:
    with eventlog.open(directory) as log:
        log.topic("t").append("kept")
        view = memoryview(next(log.read("t")))
    del log
    assert view.readonly and view.tobytes() == b"kept"


def test_extend_accepts_more_than_the_size_limit_of_one_write(log: Log) -> None:
    assert log.topic("t", durability="process").extend(bytes(500_000) for _ in range(40)) == list(range(40))
    assert log.topic("t").extend([]) == []


def test_concurrent_conditional_appends_lose_no_updates(log: Log) -> None:
    counters = log.topic("counters", key_index=True, durability="process")

    def count() -> None:
        for _ in range(100):
            while True:
                last = counters.latest("n")
                number, version = (int(last.value), last.offset) if last else (0, eventlog.NEW)
                try:
                    counters.append(str(number + 1), key="n", expected_version=version)
                    break
                except eventlog.Conflict as conflict:
                    assert conflict.offset is not None and conflict.offset > version

    for counting in [in_thread(count) for _ in range(4)]:
        counting.result(LONG)
    assert [int(record.value) for record in log.read("counters")] == list(range(1, 401))


def test_a_write_is_all_or_nothing(log: Log) -> None:
    orders, stock = log.topic("orders"), log.topic("stock", key_index=True)
    version = stock.append("3", key="apples")
    with pytest.raises(ZeroDivisionError), log.write() as write:
        write.append(orders, "first").append(orders, str(1 / 0))
    with raises("CONFLICT"), log.write() as write:
        write.append(orders, "second").expect(stock, "apples", eventlog.NEW)
    with log.write() as write:
        write.append(orders, "third").append(stock, "2", key="apples", expected_version=version)
        write.expect(stock, "pears", eventlog.NEW)
    assert write.offsets == [0, 1]
    assert [order.text for order in log.read("orders")] == ["third"]


def test_topics_are_changed_and_deleted(log: Log) -> None:
    topic = log.topic("t", retention=timedelta(days=1), configs={"segment.bytes": 1 << 20})
    log.topic("t", retention=86400, durability="disk", key_index=False)
    with raises("CONFIG_MISMATCH", "alter_topic.*retention.ms"):
        log.topic("t", retention=1)
    log.alter_topic("t", partitions=2, retention=math.inf)
    log.topic("t", configs={"retention.ms": -1})
    assert (log.topics(), topic.partitions) == (["t"], 2)
    log.delete_topic("t")
    assert log.topics() == []
    with raises("UNKNOWN_TOPIC"):
        topic.append("late")


def test_records_expire_when_the_manual_clock_advances() -> None:
    start = datetime(2026, 1, 1, tzinfo=UTC)
    with eventlog.memory(now=start) as log:
        topic = log.topic("t", retention=timedelta(days=1))
        topic.append("old")
        log.advance(timedelta(days=2))
        topic.append("new")
        assert [(record.text, record.timestamp) for record in log.read("t")] == [("new", start + timedelta(days=2))]


def test_an_error_survives_pickle(log: Log) -> None:
    carts = log.topic("carts", key_index=True)
    with pytest.raises(eventlog.Conflict) as raised:
        carts.append("pear", key="ann", expected_version=7)
    copy = pickle.loads(pickle.dumps(raised.value))
    assert (type(copy), copy.reason, copy.offset, str(copy)) == (eventlog.Conflict, "CONFLICT", -1, str(raised.value))


def test_no_record_conflicts_with_a_deletion(log: Log) -> None:
    orders = log.topic("orders", key_index=True)
    assert orders.version("ann") == eventlog.NO_RECORD
    orders.append("placed", key="ann", expected_version=eventlog.NO_RECORD)
    deletion = orders.append(eventlog.DELETE, key="ann")
    assert orders.latest("ann") is None
    assert orders.version("ann") == deletion
    with pytest.raises(eventlog.Conflict):
        orders.append("placed", key="ann", expected_version=eventlog.NO_RECORD)
    with pytest.raises(eventlog.Conflict), log.write() as write:
        write.expect(orders, "ann", eventlog.NO_RECORD)
    assert orders.append("reopened", key="ann", expected_version=orders.version("ann")) == deletion + 1


def test_a_compacted_topic_with_records_grows_only_by_force(log: Log) -> None:
    users = log.topic("users", configs={"cleanup.policy": "compact"})
    users.append("v", key="ann")
    with pytest.raises(ValueError, match="force=True"):
        log.alter_topic("users", partitions=2)
    log.alter_topic("users", partitions=2, force=True)
    assert users.partitions == 2
