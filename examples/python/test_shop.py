"""Tests that use an in-memory log with a manual clock."""

from collections.abc import Iterator
from datetime import UTC, datetime, timedelta

import pytest

import eventlog


@pytest.fixture
def log() -> Iterator[eventlog.Log]:
    with eventlog.memory(now=datetime(2026, 1, 1, tzinfo=UTC)) as log:
        yield log


def test_an_order_is_stored(log: eventlog.Log) -> None:
    log.topic("orders").append("two apples", key="ann")
    [order] = log.read("orders")
    assert (order.key, order.text, order.timestamp.year) == ("ann", "two apples", 2026)


def test_a_failed_job_is_retried_after_a_minute(log: eventlog.Log) -> None:
    mails = log.queue("mails", backoff=timedelta(minutes=1), timeout=0)
    mails.put("hello")
    for job in mails:
        job.retry()
    assert [job.text for job in mails] == []
    log.advance(timedelta(minutes=2))
    assert [job.text for job in mails] == ["hello"]


def test_the_second_of_two_writers_gets_a_conflict(log: eventlog.Log) -> None:
    carts = log.topic("carts", key_index=True)
    version = carts.append("apple", key="ann", expected_version=eventlog.NEW)
    with pytest.raises(eventlog.Conflict) as conflict:
        carts.append("pear", key="ann", expected_version=eventlog.NEW)
    assert conflict.value.offset == version
