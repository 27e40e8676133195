"""What a queue keeps, and what it costs to find a dead job."""

import math
import tarfile
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

import eventlog
from eventlog import Log
from processes import ROOT


@pytest.fixture
def frozen() -> Iterator[Log]:
    with eventlog.memory(now=datetime(2030, 1, 1, tzinfo=UTC)) as log:
        yield log


def pass_days(log: Log, queue: eventlog.Queue, days: int) -> None:
    for _ in range(days):
        queue.put("daily")
        queue.run(lambda _: None)
        log.advance(timedelta(days=1))


def texts(log: Log) -> list[str]:
    return [record.text for record in log.read("mails")]


@pytest.mark.parametrize("kind", ["default", "existing topic", "own group", "forever"])
def test_only_a_new_topic_of_the_default_group_expires(frozen: Log, kind: str) -> None:
    if kind == "existing topic":
        frozen.topic("mails")
    group, keep = "mailer" if kind == "own group" else None, math.inf if kind == "forever" else None
    mails = frozen.queue("mails", group=group, keep=keep, timeout=0)
    pass_days(frozen, mails, 40)
    assert 7 <= len(texts(frozen)) <= 16 if kind == "default" else len(texts(frozen)) == 40


def test_finished_jobs_wait_for_a_consumer_group(frozen: Log) -> None:
    mails = frozen.queue("mails", timeout=0)
    mails.put("first")
    with frozen.consumer("audit", "mails", timeout=0) as audit:
        assert len(list(audit)) == 1
    pass_days(frozen, mails, 40)
    with frozen.consumer("audit", "mails", timeout=0) as audit:
        assert len(list(audit)) == 40


def test_a_dead_job_outlives_its_record_and_outcome(frozen: Log) -> None:
    mails = frozen.queue("mails", timeout=0)
    early_id = "__job." + "0" * 32  # as from a transaction
    frozen.alter_topic("mails", key_index=True)
    mails.put("in a transaction", key=early_id)
    tracked = mails.task(name="send")(lambda: None).options().put()
    for job in mails:
        job.reject("bad")
    pass_days(frozen, mails, 30)
    assert set(texts(frozen)) == {"daily"}
    for id in early_id, tracked.id:
        assert (mails.job(id).state, mails.job(id).error) == ("dead", "bad")
        mails.job(id).retry()
        assert mails.job(id).state == "waiting"
    assert [job.id for job in mails] == [early_id, tracked.id]


def bytes_read(call: Callable[[], object]) -> int:
    def total() -> int:
        return int(Path("/proc/self/io").read_text().split()[1])

    before = total()
    call()
    return total() - before


@pytest.mark.skipif(not Path("/proc/self/io").exists(), reason="needs Linux")
def test_a_call_reads_neither_all_dead_jobs_nor_the_backlog(directory: Path) -> None:
    with eventlog.open(directory) as log:
        log.topic("mails", durability="process").extend([b"x" * 1000] * 20_000)
        log.topic("mails.workers.dead-letters", durability="process")
        mails = log.queue("mails", timeout=0)
        for _ in range(10_000):
            job = mails.take()
            assert job is not None
            job.reject("bad")
        dead = [job.id for job in mails.jobs("dead", limit=10_000)]
    with eventlog.open(directory) as log:
        mails = log.queue("mails", timeout=0)
        for call in [
            mails.counts,
            mails.count_dead,
            lambda: mails.jobs("dead", after=dead[9000]),
            lambda: mails.job(dead[8000]).error,
            lambda: mails.redrive([dead[7000]]),
            lambda: mails.discard([dead[6000]]),
            lambda: mails.discard([dead[0]]),
        ]:
            assert bytes_read(call) < 2_000_000
        assert (mails.counts().waiting, mails.count_dead()) == (10_001, 9997)


@pytest.mark.parametrize("name", ["plain", "tracked"])
def test_the_dead_jobs_of_version_0_2_continue(tmp_path: Path, name: str) -> None:
    """Each queue had the dead jobs a to e. Then b was discarded from `plain`, and retried in `tracked`."""
    with tarfile.open(ROOT / "tests/support/golden/releases/dead-jobs-0.2.0.tgz") as archive:
        archive.extractall(tmp_path, filter="data")
    with eventlog.open(tmp_path / "log") as log:
        jobs = log.queue(name, timeout=0)
        assert [jobs.job(job.id).state for job in jobs.jobs()] == ["waiting"] * (name == "tracked")
        jobs.purge()
        jobs.put("f")
        for job in jobs:
            job.reject("bad")
        ids = {job.value.decode(): job.id for job in jobs.jobs("dead")}
        assert list(ids) == list("acdef") and {jobs.job(id).state for id in ids.values()} == {"dead"}
        assert [job.value for job in jobs.jobs("dead", after=ids["d"])] == [b"e", b"f"]
        assert (jobs.discard([ids["d"]]), jobs.redrive([ids["e"], ids["f"]]), jobs.redrive()) == (1, 2, 2)
        assert [job.id for job in jobs] == [ids[value] for value in "efac"]
