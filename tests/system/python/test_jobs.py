"""Queues, tasks and their workers."""

import asyncio
import select
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from threading import Barrier

import pytest

import eventlog
from eventlog import Job, Log
from processes import LONG, dead_reasons, eventually, in_thread, raises


def test_job_is_done_unless_the_loop_retries_or_rejects_it(log: Log) -> None:
    jobs = log.queue("jobs", backoff=0.001)
    for value in ("good", "shaky", "bad"):
        jobs.put(value, key="ann", headers={"by": "bob"})
    seen = []
    for job in jobs:
        seen.append((job.text, job.tries))
        assert (job.key, job.headers, bytes(job)) == ("ann", {"by": b"bob"}, job.value)
        if job.text == "bad":
            job.reject("it is bad")
        elif job.text == "shaky" and job.tries < 3:
            job.retry()
        if len(seen) == 5:
            jobs.close()
    assert sorted(seen) == [("bad", 1), ("good", 1), ("shaky", 1), ("shaky", 2), ("shaky", 3)]
    assert (log.lag("jobs.workers"), dead_reasons(log)) == (0, ["it is bad"])
    with raises("NOT_HELD"):
        job.done()


def test_healthy_queue_has_no_dead_letters_and_lag_counts_unfinished_jobs(log: Log) -> None:
    jobs = log.queue("jobs", timeout=0)
    jobs.put("later", delay=3600)
    for _ in range(5):
        jobs.put("now")
    jobs.run(lambda job: None)
    assert (log.lag("jobs.workers"), list(log.read("jobs.workers.dead-letters"))) == (1, [])
    with raises("UNKNOWN_TOPIC"):
        log.read("jobs.dead-letters")


def test_dropped_job_is_redelivered(log: Log) -> None:
    jobs = log.queue("jobs", backoff=0.001)
    jobs.put("x")
    assert select.select([jobs], [], [], LONG)[0]
    assert next(iter(jobs)).tries == 1
    job = next(iter(jobs))
    assert job.tries == 2
    job.done()
    assert log.lag("jobs.workers") == 0


def test_write_stores_a_result_and_completes_its_job_atomically(log: Log) -> None:
    jobs, results = log.queue("jobs", timeout=0), log.topic("results")
    jobs.put("x")
    for job in jobs:
        with pytest.raises(ZeroDivisionError), log.write() as write:
            write.done(job).append(results, str(1 / 0))
        assert log.lag("jobs.workers") == 1
        with log.write() as write:
            write.done(job).append(results, "y")
    assert (log.lag("jobs.workers"), [result.text for result in log.read("results")]) == (0, ["y"])


def test_exception_of_a_failed_write_does_not_hold_its_job(log: Log, monkeypatch: pytest.MonkeyPatch) -> None:
    jobs, results = log.queue("jobs", backoff=0.001, timeout=LONG), log.topic("results", key_index=True)
    jobs.put("x")

    def fail_to_retry(job: Job, delay: float) -> None:
        raise eventlog.Error("the disk is full", "DISK_FULL")

    def work(job: Job) -> None:
        with log.write() as write:
            write.expect(results, "key", 7).done(job)

    monkeypatch.setattr(Job, "retry", fail_to_retry)
    with pytest.raises(eventlog.Error) as kept:
        jobs.run(work)
    assert (next(iter(jobs)).tries, kept.value.reason) == (2, "DISK_FULL")


def test_delays_and_backoffs_use_the_log_clock() -> None:
    with eventlog.memory(now=datetime(2026, 1, 1, tzinfo=UTC)) as log:
        jobs = log.queue("jobs", backoff=timedelta(minutes=1), timeout=0)
        minutes: list[str] = []

        @jobs.task
        def fail() -> None:
            minutes[-1] = "x"
            raise OSError

        fail.after(timedelta(minutes=2)).put()
        for _ in range(12):
            minutes.append(".")
            jobs.run()
            log.advance(60)
        assert "".join(minutes) == "..xx.x...x.."


def test_dead_letter_records_the_last_failure_as_its_reason(log: Log, caplog: pytest.LogCaptureFixture) -> None:
    jobs = log.queue("jobs", tries=2, backoff=0.001)

    def fail(job: Job) -> None:
        if job.tries == 2:
            jobs.close()
        raise OSError(f"try {job.tries} \udcff")

    jobs.put("private")
    jobs.run(fail)
    assert dead_reasons(log) == ["OSError: try 2 \\udcff"]
    told = [(record.levelname, record.getMessage()) for record in caplog.records if record.exc_info]
    [dead] = jobs.jobs("dead")
    assert told == [
        ("WARNING", f"job {dead.id} of jobs has failed, try 1"),
        ("ERROR", f"job {dead.id} of jobs has failed for the last time"),
    ]


def test_workers_run_concurrently(log: Log) -> None:
    jobs, all_there = log.queue("jobs", tries=1), Barrier(4, timeout=LONG)
    for _ in range(8):
        jobs.put("x")
    running = in_thread(lambda: jobs.run(lambda job: all_there.wait(), threads=4))
    eventually(lambda: log.lag("jobs.workers") == 0)
    jobs.close()
    running.result(LONG)
    assert dead_reasons(log) == []


def test_run_executes_functions_and_coroutines_but_rejects_generators(log: Log) -> None:
    jobs, done = log.queue("jobs", tries=1, timeout=0), []

    @jobs.task(name="old_name")
    def plain(a: int, *, b: str = "") -> int:
        """Its text."""
        done.append(f"plain {a} {b}")
        return a

    @jobs.task
    async def coroutine() -> None:
        await asyncio.sleep(0)
        done.append("coroutine")

    @jobs.task
    async def cancelled() -> None:
        raise asyncio.CancelledError

    @jobs.task
    def generator() -> Iterator[None]:
        yield

    assert (plain(1), plain.__doc__) == (1, "Its text.")
    plain.put(2, b="x")
    coroutine.put()
    jobs.task(name="wrapped")(lambda _: coroutine()).put(0)
    cancelled.put()
    generator.put()
    jobs.put("no call")
    jobs.put("{", headers={"task": "old_name"})
    with pytest.raises(ValueError, match="already"):
        jobs.task(name="old_name")(print)
    jobs.run()
    assert done == ["plain 1 ", "plain 2 x", "coroutine", "coroutine"]
    assert [reason[:20] for reason in dead_reasons(log)] == [
        "CancelledError: ",
        "TypeError: a functio",
        "the job is not a tas",
        "cannot decode the ta",
    ]


def test_unregistered_task_is_retried_until_a_worker_has_it(log: Log) -> None:
    old, new = log.queue("jobs", backoff=0.2, timeout=0), log.queue("jobs")
    old.task(name="other")(lambda: None)
    new.task(name="added")(new.close).put()
    old.run()
    assert log.lag("jobs.workers") == 1
    in_thread(new.run).result(LONG)
    assert (log.lag("jobs.workers"), dead_reasons(log)) == (0, [])


def test_a_worker_finishes_its_job_after_close_and_can_put_the_next(log: Log) -> None:
    jobs = log.queue("jobs")

    @jobs.task
    def chain() -> None:
        jobs.close()
        chain.put()

    chain.put()
    in_thread(jobs.run).result(LONG)
    assert log.committed("jobs.workers") == {("jobs", 0): 1} and log.lag("jobs.workers") == 1


def test_run_propagates_keyboard_interrupts_and_log_errors(log: Log) -> None:
    jobs = log.queue("jobs")
    jobs.put("x")

    def interrupt(job: Job) -> None:
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        jobs.run(interrupt, threads=2)
    assert log.lag("jobs.workers") == 1

    others = log.queue("others")
    running = in_thread(lambda: others.run(print, threads=2))
    log.delete_topic("others")
    with raises("UNKNOWN_TOPIC"):
        running.result(LONG)
