"""For whom retention waits, and how other consumers learn what they have lost."""

import sqlite3
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Literal

import pytest

import eventlog
from processes import LONG, raises

START = datetime(2030, 1, 1, tzinfo=UTC)
WEEK = timedelta(days=7)


def test_retention_keeps_jobs_until_the_first_worker_has_run_them() -> None:
    with eventlog.memory(now=START) as log:
        log.topic("mails", retention=WEEK)
        mails = log.queue("mails", timeout=0)
        mails.put("welcome")
        mails.put("reminder", delay=timedelta(days=30))
        log.advance(timedelta(days=60))
        sent: list[str] = []
        mails.run(lambda job: sent.append(job.text))
        assert sorted(sent) == ["reminder", "welcome"]
        log.advance(timedelta(days=1))
        assert list(log.read("mails")) == []


@pytest.mark.parametrize("start", ["start", "end"])
def test_a_group_that_has_lost_records_raises_once(start: Literal["start", "end"]) -> None:
    with eventlog.memory(now=START) as log:
        orders = log.topic("orders", retention=WEEK)
        with log.consumer("billing", "orders", start=start, timeout=0) as records:
            orders.extend(["0", "1"])
            log.advance(timedelta(days=60))
            orders.append("2")
            with raises("BELOW_LOG_START", "orders-0: the records at offsets 0 to 1"):
                list(records)
            assert [record.text for record in records] == ["2"]


def test_retention_waits_for_a_stopped_inbox(tmp_path: Path) -> None:
    applied: list[str] = []

    def run_inbox() -> None:
        def connect() -> sqlite3.Connection:
            return sqlite3.connect(tmp_path / "shop.db")

        with closing(log.inbox("billing", "orders", database=connect, apply=apply)) as inbox:
            inbox.catch_up(LONG)

    def apply(_: object, record: eventlog.Record) -> None:
        applied.append(record.text)

    with eventlog.memory(now=START) as log:
        orders = log.topic("orders", retention=WEEK)
        orders.append("0")
        run_inbox()
        orders.append("1")
        log.advance(timedelta(days=60))
        run_inbox()
        assert applied == ["0", "1"]
