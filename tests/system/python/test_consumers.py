"""Tests of consumer loops, and of the offsets that they commit."""

import select
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from threading import Event

import pytest

import eventlog
from eventlog import Consumer, Log
from processes import LONG, eventually, in_thread, raises


def fill(log: Log, count: int, partitions: int = 1) -> eventlog.Topic:
    topic = log.topic("t", partitions=partitions, durability="process")
    topic.extend((str(number), str(number)) for number in range(count))
    return topic


def numbers(consumer: Consumer) -> list[int]:
    return [int(record.value) for record in consumer]


def test_read_honors_start_and_until(log: Log) -> None:
    start = datetime(2026, 1, 1, 0, 0, 0, 999, tzinfo=UTC)
    topic = log.topic("t", durability="process")
    for number in range(10):
        topic.append(str(number), timestamp=start + timedelta(hours=number))
    assert numbers(log.read("t", start=-2)) == [8, 9]
    assert numbers(log.read("t", start=3, until=5)) == [3, 4]
    assert numbers(log.read("t", start=start + timedelta(hours=1), until=start + timedelta(hours=3))) == [1, 2]
    assert numbers(log.read("t", start="end")) == numbers(log.read("none.*")) == []


def test_group_resumes_after_the_last_done_record(log: Log) -> None:
    fill(log, 1200)
    with pytest.raises(ZeroDivisionError), log.consumer("g", "t") as consumer:
        for record in consumer:
            _ = 1 / (int(record.value) - 700)
    assert (log.committed("g"), log.lag("g"), log.groups()) == ({("t", 0): 700}, 500, ["g"])
    with log.consumer("g", "t") as consumer:
        for record in consumer:
            assert (record.text, consumer.lag) == ("700", 499)
            consumer.commit()
            break
    assert numbers(log.consumer("g", "t", timeout=0)) == list(range(701, 1200))
    assert log.lag("g") == 0


def test_new_loop_starts_with_the_failed_record(log: Log) -> None:
    fill(log, 4)
    with log.consumer("g", "t", timeout=0) as consumer:
        for record in consumer:
            if record.text == "1":
                break
        for record in consumer:
            assert record.text == "1"
            with log.write() as write:
                write.done(record)
            break
        assert numbers(consumer) == [2, 3]


def test_a_consumer_without_a_group_is_a_plain_iterator(log: Log) -> None:
    fill(log, 3)
    consumer = log.read("t")
    assert (next(consumer).text, numbers(consumer), next(consumer, None)) == ("0", [1, 2], None)


def test_polled_records_are_committed_by_commit(log: Log) -> None:
    topic = fill(log, 3)
    with log.consumer("g", "t") as consumer:
        assert len(consumer.poll()) == 3 and log.lag("g") == 3
        consumer.commit()
        assert consumer.poll(0.01) == [] and log.lag("g") == 0
        topic.append("3")
        assert select.select([consumer], [], [], LONG)[0]
        assert [record.text for record in consumer.poll(LONG)] == ["3"]
    assert log.lag("g") == 1
    with raises("CLOSED"):
        consumer.poll()


def test_poll_raises_until_its_batch_is_finished_or_rewound(log: Log) -> None:
    fill(log, 6, partitions=2)
    with log.consumer("g", "t") as consumer:
        batch = consumer.poll()
        with raises("UNFINISHED_BATCH"):
            consumer.poll()
        with raises("UNFINISHED_BATCH"):
            next(consumer)
        with log.write() as write:
            write.done(batch[-1])
        left = [record.text for record in batch if record.partition != batch[-1].partition]
        with raises("UNFINISHED_BATCH"):
            consumer.poll()
        consumer.rewind()
        batch = consumer.poll()
        assert [record.text for record in batch] == left and log.lag("g") == len(left)
        with log.write() as write:
            write.done(batch[-1])
        assert consumer.poll() == [] and log.lag("g") == 0


def test_poll_starts_with_the_record_at_which_a_loop_has_failed(log: Log) -> None:
    fill(log, 3)
    with log.consumer("g", "t") as consumer:
        for record in consumer:
            if record.text == "1":
                break
        assert [record.text for record in consumer.poll()] == ["1", "2"]
    assert log.lag("g") == 2


def test_poll_without_a_group_needs_no_commit(log: Log) -> None:
    fill(log, 3)
    with log.read("t") as reader:
        assert (len(reader.poll()), reader.poll()) == (3, [])
        with raises("NO_GROUP"):
            reader.rewind()


def test_group_that_starts_at_the_end_misses_no_records_while_closed(log: Log) -> None:
    topic = fill(log, 3, partitions=2)
    log.consumer("g", "t", start="end").close()
    topic.append("3")
    assert log.lag("g") == 1
    assert numbers(log.consumer("g", "t", start="end", timeout=0)) == [3]


def test_seek_and_reset_move_a_group(log: Log) -> None:
    fill(log, 5)
    with log.consumer("g", "t", timeout=0) as consumer:
        next(consumer)
        consumer.seek(3)
        assert log.lag("g") == 2
        assert numbers(consumer) == [3, 4]
        with raises("GROUP_ACTIVE"):
            log.reset("g", "t")
    log.reset("g", "t", -3)
    assert numbers(log.consumer("g", "t", timeout=0)) == [2, 3, 4]


def test_write_commits_a_result_and_its_input_record_atomically(log: Log) -> None:
    fill(log, 3)
    results = log.topic("results")
    with log.consumer("g", "t") as consumer:
        first, second, third = consumer.poll()
        with log.write() as write:
            write.append(results, "both").done(second).done(first)
        with pytest.raises(ZeroDivisionError), log.write() as write:
            write.done(third).append(results, str(1 / 0))
        with raises("NOT_HELD"), log.write() as write:
            write.append(results, "again").done(first)
    assert log.committed("g") == {("t", 0): 2}
    with eventlog.memory() as other, pytest.raises(ValueError, match="of this log"), other.write() as write:
        write.done(third)
    with pytest.raises(ValueError, match="of a group or a queue"), log.write() as write:
        write.done(next(log.read("t")))


def test_each_record_is_processed_once_while_members_join_and_leave(log: Log) -> None:
    fill(log, 20_000, partitions=8)

    def work(most: int) -> list[int]:
        done: list[int] = []
        with log.consumer("g", "t", timeout=0.2) as consumer:
            for record in consumer:
                if len(done) == most:
                    break
                done.append(int(record.value))
        return done

    members = [in_thread(partial(work, most)) for most in (10, 700, 3000, 5000)]
    done = [number for member in members for number in member.result(LONG)]
    assert sorted(done + work(-1)) == list(range(20_000))


@pytest.mark.parametrize("closes", ["consumer", "log"])
def test_another_thread_can_close_a_consumer_but_not_use_it(log: Log, closes: str) -> None:
    fill(log, 2)
    consumer = log.consumer("g", "t")
    loop = in_thread(lambda: numbers(consumer))
    eventually(lambda: log.lag("g") == 0)
    for call in (consumer.poll, consumer.commit, lambda: next(consumer), lambda: numbers(consumer)):
        with pytest.raises(RuntimeError, match="another thread"):
            call()
    assert consumer.lag == 0
    (consumer if closes == "consumer" else log).close()
    assert loop.result(LONG) == [0, 1]
    assert numbers(consumer) == []


def test_closing_the_log_commits_the_done_records_of_its_consumers(directory: Path) -> None:
    reached, closed = Event(), Event()

    def work() -> None:
        for record in log.consumer("g", "t"):
            if record.text == "5":
                reached.set()
                closed.wait(LONG)

    with eventlog.open(directory) as log:
        fill(log, 10)
        loop = in_thread(work)
        assert reached.wait(LONG)
    closed.set()
    loop.result(LONG)
    with eventlog.open(directory) as log:
        assert log.committed("g") == {("t", 0): 5}


def test_consumer_timeout_does_not_advance_a_manual_clock() -> None:
    now = datetime(2026, 1, 1, tzinfo=UTC)
    with eventlog.memory(now=now) as log:
        topic = log.topic("t")
        assert numbers(log.consumer("g", "t", timeout=0.01)) == []
        waiting = in_thread(lambda: next(log.consumer("g", "t")))
        topic.append("x")
        assert waiting.result(LONG).timestamp == now


def test_a_poll_returns_if_its_topic_is_deleted_while_the_reader_starts(log: Log) -> None:
    name, done = "t0", Event()

    def poll() -> None:
        while not done.is_set():
            with suppress(eventlog.Error), log.read(name, until=None) as reader:
                reader.poll()

    readers = [in_thread(poll) for _ in range(2)]
    for number in range(300):
        name = f"t{number}"
        log.topic(name, durability="process").append("a")
        log.delete_topic(name)
    done.set()
    for reader in readers:
        reader.result(LONG)


def test_the_last_record_is_found_while_others_are_appended(log: eventlog.Log) -> None:
    orders = log.topic("orders", durability="process")
    orders.append("first")
    appending = in_thread(lambda: [orders.append("next") for _ in range(20_000)])
    while not appending.done():
        assert next(iter(log.read("orders", start=-1)), None) is not None
    appending.result()
