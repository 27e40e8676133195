"""Job identity: states, results, cancellation, unique jobs and redrives."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

import eventlog
from eventlog import JobCounts, Log, NoResult
from processes import LONG, Processes, dead_reasons, eventually, in_thread, raises

START = datetime(2026, 1, 1, tzinfo=UTC)
MINUTE = timedelta(minutes=1)


def test_a_job_reports_each_state() -> None:
    with eventlog.memory(now=START) as log:
        jobs, seen = log.queue("jobs", backoff=MINUTE, timeout=0), list[object]()

        @jobs.task
        def double(number: int) -> int:
            own = jobs.job(eventlog.current_job().id)
            seen.append((own == ref, own.state, own.tries, jobs.counts()))
            if own.tries == 1:
                raise OSError
            return 2 * number

        ref = double.options(at=START + MINUTE).put(number=21)
        assert (ref.state, ref.due, ref.tries, ref.finished_at) == ("delayed", START + MINUTE, 0, None)
        log.advance(MINUTE)
        assert (ref.state, ref.due, jobs.counts()) == ("waiting", None, JobCounts(delayed=0, waiting=1, running=0))
        jobs.run()
        assert (ref.state, ref.tries) == ("delayed", 1)
        with pytest.raises(TimeoutError, match="still delayed"):
            ref.result(0.01)
        log.advance(MINUTE)
        jobs.run()
        assert seen == [(True, "running", tries, (0, 0, 1)) for tries in (1, 2)]
        ref = jobs.job(ref.id)
        assert (ref.state, ref.tries, ref.error, ref.result(), ref.cancel()) == ("done", 2, None, 42, False)
        assert (ref.task, ref.args, ref.kwargs) == ("double", [], {"number": 21})
        assert (ref.enqueued_at, ref.finished_at) == (START, START + 2 * MINUTE)


def test_result_waits_for_the_worker(log: Log) -> None:
    log.topic("jobs", partitions=3)
    jobs = log.queue("jobs", tries=2, backoff=0.001)

    @jobs.task
    async def invert(number: int) -> float:
        return 1 / number

    async def send() -> list[eventlog.JobRef[float]]:
        return await asyncio.gather(*(invert.options().send(number) for number in range(5)))

    dead, *refs = asyncio.run(send())
    results = in_thread(lambda: [ref.result(LONG) for ref in refs])
    running = in_thread(jobs.run)
    assert results.result(LONG) == [1, 1 / 2, 1 / 3, 1 / 4] and [ref.args for ref in refs] == [[1], [2], [3], [4]]
    with pytest.raises(NoResult, match="is dead: ZeroDivisionError"):
        dead.result(LONG)
    assert (dead.state, dead.tries, dead.error) == ("dead", 2, "ZeroDivisionError: division by zero")
    jobs.close()
    running.result(LONG)


def test_plain_jobs_create_no_outcomes(log: Log) -> None:
    jobs = log.queue("jobs", keep=3600, timeout=0)
    task = jobs.task(name="f")(lambda: 1)
    task.put()
    [ref] = jobs.jobs()
    jobs.run()
    assert (ref.state, jobs.counts(), jobs.purge(), jobs.redrive(), log.topics()) == (
        "finished",
        (0, 0, 0),
        0,
        0,
        ["jobs"],
    )
    with pytest.raises(NoResult, match="without storing"):
        ref.result()
    tracked = task.options().put()
    task.put()
    jobs.run()
    assert [outcome.key for outcome in log.read("jobs.workers.job-outcomes")] == [tracked.id]


@pytest.mark.parametrize("result", ["{1}", "'x' * 2_000_000"])
def test_a_result_that_cannot_be_stored_does_not_repeat_the_job(
    log: Log, result: str, caplog: pytest.LogCaptureFixture
) -> None:
    jobs = log.queue("jobs", timeout=0)
    ref = jobs.task(name="f")(lambda: eval(result)).options().put()
    jobs.run()
    assert ref.state == "done" and "its result cannot be stored" in caplog.text
    with pytest.raises(NoResult, match="was not stored"):
        ref.result()


def test_loops_and_writes_store_the_outcome(log: Log) -> None:
    jobs, results = log.queue("jobs", timeout=0), log.topic("results")
    refs = [jobs.task(name=name)(print).options().put() for name in "ab"]
    for job in jobs:
        if job.offset == 1:
            with log.write() as write:
                write.done(job).append(results, "x")
            assert write.offsets == [0]
    assert [(ref.state, ref.result()) for ref in refs] == [("done", None)] * 2 and job.id == refs[1].id


def test_jobs_are_listed_cancelled_and_purged(log: Log) -> None:
    jobs = log.queue("jobs", timeout=0)
    task = jobs.task(name="f")(print)
    running, cancelled, waiting = (task.options().put(number) for number in range(3))
    delayed = task.after(3600).options().put(3)
    job = jobs.take()
    assert job is not None and (running.cancel(), cancelled.cancel(), cancelled.state) == (False, True, "cancelled")
    with pytest.raises(NoResult, match="was cancelled"):
        cancelled.result()
    assert (jobs.jobs(), jobs.jobs("delayed")) == ([running, waiting, delayed], [delayed])
    assert [ref.args for ref in jobs.jobs(limit=1, after=running.id)] == [[2]]
    assert (jobs.purge(), jobs.counts(), delayed.state) == (2, (0, 0, 1), "cancelled")
    job.done()
    assert list(jobs) == []


def test_unknown_and_stale_ids_are_errors(log: Log) -> None:
    id = log.queue("jobs").task(name="f")(print).options().put().id
    other = log.queue("other")
    other.put("x")
    log.delete_topic("jobs")
    recreated = log.queue("jobs")
    recreated.put("reuses the offset")
    for queue, wrong in ((other, id), (recreated, id), (other, ""), (other, "no ID \udcff")):
        with raises("UNKNOWN_JOB"):
            queue.job(wrong)


def test_a_unique_job_is_stored_once_until_it_is_finished(log: Log) -> None:
    jobs = log.queue("jobs", timeout=0)
    jobs.put("a job from before the key index", delay=3600)
    task, other = (jobs.task(name=name)(lambda number: number) for name in "ab")
    with ThreadPoolExecutor(8) as threads:
        [first] = set(threads.map(task.options(unique="ann").put, [1] * 8))
    assert len({first, task.options(unique="bob").put(2), other.options(unique="ann").put(3)}) == 3
    job = jobs.take()
    assert job is not None and task.options(unique="ann", unique_until="end").put(4) == first
    job.done()
    second = task.options(unique="ann").put(5)
    assert second.args == [5] and second.cancel() and task.options(unique="ann").put(6).args == [6]


def test_a_unique_job_can_enqueue_its_successor_in_the_write_that_finishes_it(log: Log) -> None:
    jobs = log.queue("jobs", tries=1, timeout=0)

    @jobs.task
    def poll() -> None:
        with log.write() as write:
            write.put(poll.options(unique="feed", at=datetime.max.replace(tzinfo=UTC))).done(eventlog.current_job())

    first = poll.options(unique="feed").put()
    jobs.run()
    second = poll.options(unique="feed").put()
    assert (first.state, second.state, jobs.counts()) == ("done", "delayed", (1, 0, 0))


def test_asyncio_calls_do_not_need_the_default_executor(log: Log) -> None:
    jobs = log.queue("jobs")
    double = jobs.task(name="f")(lambda number: 2 * number)

    async def main() -> None:
        await asyncio.get_running_loop().shutdown_default_executor()
        ref = await double.options().send(21)
        with pytest.raises(TimeoutError, match="still waiting"):
            await ref.wait(0.01)
        async with log.working(jobs):
            assert await ref.wait() == 42

    asyncio.run(asyncio.wait_for(main(), LONG))


def test_unique_jobs_in_several_partitions_need_a_key_index(log: Log) -> None:
    log.topic("plain", partitions=4)
    with pytest.raises(ValueError, match="key_index=True"):
        log.queue("plain").task(print).options(unique="ann").put()
    log.topic("indexed", partitions=4, key_index=True)
    task = log.queue("indexed").task(name="f")(lambda name: None)
    for name in [*"abcdefgh"] * 2:
        assert task.options(unique=name).put(name).args == [name]
    assert task.options().put("not unique").args == ["not unique"] and log.lag("indexed.workers") == 9


def test_a_write_puts_jobs_atomically(log: Log) -> None:
    jobs, orders = log.queue("jobs", timeout=0), log.topic("orders")
    task = jobs.task(name="f")(lambda number: number)
    with log.write() as write:
        write.append(orders, "first").put(task.after(3600), 1).put(task.options(unique="ann"), number=2)
    [ref] = write.jobs
    assert (write.offsets, ref.kwargs, jobs.counts()) == ([0, 0, 1], {"number": 2}, (1, 1, 0))
    with raises("CONFLICT", ref.id), log.write() as write:
        write.append(orders, "second").put(task, 3).put(task.options(unique="ann"), 4)
    jobs.run()
    assert (ref.result(), len(list(log.read("orders"))), jobs.counts()) == (2, 1, (1, 0, 0))


def test_an_id_survives_redrives(log: Log) -> None:
    jobs, ids = log.queue("jobs", tries=1, timeout=0), list[str]()

    @jobs.task
    def third_time(name: str) -> str:
        ids.append(id := eventlog.current_job().id)
        if ids.count(id) < 3:
            raise OSError(f"failure {ids.count(id)}")
        return name

    refs = [third_time.options(unique=name).put(name) for name in "abc"]
    third_time.put("plain")
    for round in (1, 2):
        jobs.run()
        assert [(ref.error, ref.tries) for ref in refs] == [(f"OSError: failure {round}", 1)] * 3
        assert (jobs.redrive(), dead_reasons(log)) == (4, [])
        assert jobs.jobs()[:3] == refs and third_time.options(unique="b").put("again") == refs[1]
        assert [ref.state for ref in refs] == ["waiting"] * 3
    assert refs.pop().cancel()
    jobs.run()
    assert [jobs.job(ref.id).result(0) for ref in refs] == ["a", "b"] and len(set(ids)) == 4
    assert log.groups() == ["jobs.workers"]


def test_an_id_survives_a_redrive_after_retention_has_deleted_the_job() -> None:
    with eventlog.memory(now=START) as log:
        jobs = log.queue("jobs", tries=1, timeout=0)
        ref = jobs.task(name="f")(lambda: 1 / 0).options().put()
        jobs.run()
        log.topic("jobs")._native.delete_records(0, 1)
        assert ref.task == "f"  # from the dead letter
        assert (ref.state, jobs.redrive(), ref.state, ref.task) == ("dead", 1, "waiting", "f")


def test_a_redrive_ends_while_its_jobs_fail_again(log: Log) -> None:
    log.topic("jobs", durability="process").extend(["x"] * 700)
    log.topic("jobs.workers.dead-letters", durability="process").append("not a dead letter")
    jobs = log.queue("jobs")
    running = in_thread(lambda: jobs.run(lambda job: job.reject("no")))
    eventually(lambda: log.lag("jobs.workers") == 0)
    assert jobs.redrive() == 700
    eventually(lambda: log.lag("jobs.workers") == 0)
    jobs.close()
    running.result(LONG)
    assert sorted(letter.text for letter in log.read("*.dead-letters")) == ["not a dead letter"] + ["x"] * 700


def test_a_job_that_dies_with_its_worker_is_dead(directory: Path, processes: Processes) -> None:
    worker = processes.start("""
        jobs = eventlog.open(directory).queue('jobs', tries=1)
        print(jobs.task(name='f')(lambda: os.kill(os.getpid(), signal.SIGKILL)).options().put().id)
        jobs.run()
        """)
    id = worker.finish()[1].strip()
    with eventlog.open(directory) as log:
        jobs = log.queue("jobs", tries=1, backoff=0.001)
        eventually(lambda: jobs.take() is None and jobs.job(id).state == "dead")
