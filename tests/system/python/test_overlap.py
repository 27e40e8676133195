"""Jobs with one unique string, and the ticks of one schedule: one runs, one waits, and none is starved."""

import os
import random
import threading
import time
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

import eventlog
from eventlog import Log


@pytest.fixture
def noon() -> Iterator[Log]:
    with eventlog.memory(now=datetime(2030, 1, 1, 12, tzinfo=UTC)) as log:
        yield log


def test_a_request_during_a_run_starts_afterwards(log: Log) -> None:
    jobs, steps = log.queue("jobs", timeout=0), list[str]()
    refs: list[eventlog.JobRef[None]] = []

    @jobs.task
    def index() -> None:
        steps.append("start")
        if len(refs) == 1:
            refs.extend(unique.put() for _ in range(2))
            time.sleep(0.1)  # in which the idle thread receives the new job
        steps.append("end")

    unique = index.options(unique="row", unique_until="start")
    later = index.options(unique="row", delay=3600).put()
    refs.append(unique.put())
    assert unique.put() == refs[0] != later
    jobs.run(threads=2)
    assert refs[0] != refs[1] == refs[2] and (refs[1].state, refs[1].tries) == ("done", 1)
    assert steps == ["start", "end"] * 2


@pytest.mark.parametrize("seed", range(20))
def test_random_histories_keep_one_running_and_one_waiting(noon: Log, seed: int) -> None:
    rng, jobs = random.Random(seed), noon.queue("jobs", tries=4)
    task = jobs.task(name="index")(lambda: None)
    held: list[eventlog.Job] = []
    requested = started = redriven = 0
    for step in range(1, 300):
        action = rng.choice(["put", "put", "take", "take", "done", "retry", "reject", "advance", "later", "redrive"])
        if action == "put":
            task.options(unique="row", unique_until="start" if seed % 2 else None).put()
            requested = step
        elif action == "later":
            task.options(unique="row", delay=rng.choice([5, 50])).put()
        elif action == "take" and (job := jobs.take()) is not None:
            held.append(job)
            started = step
        elif action in ("done", "retry", "reject") and held:
            getattr(held.pop(), action)(*["bad"] * (action == "reject"))
        elif action == "advance":
            noon.advance(rng.choice([0.1, 3, 20]))
        elif action == "redrive" and seed % 2:
            redriven += jobs.redrive()
        assert len(held) <= 1
        assert sum(jobs.counts()) <= (4 + redriven if seed % 2 else 2)
    for job in held:
        job.done()
    for _ in range(200):
        noon.advance(60)
        while (job := jobs.take()) is not None:
            job.done()
            started = 300
    assert not any(jobs.counts()) and started > requested


def test_child_processes_never_overlap_and_miss_no_change(tmp_path: Path) -> None:
    row, index = tmp_path / "row", tmp_path / "index"
    with eventlog.open(tmp_path / "log") as log:
        jobs = log.queue("jobs", tries=1, timeout=0)

        @jobs.task
        def reindex() -> None:
            os.mkdir(tmp_path / "running")
            size = row.stat().st_size
            if size < 30:  # the row changes during the run
                row.write_bytes(b"x" * (size + 1))
                reindex.options(unique="row").put()
                time.sleep(0.02)
            index.write_text(str(size))
            os.rmdir(tmp_path / "running")

        row.touch()
        reindex.options(unique="row").put()
        jobs.run(processes=3)
        assert (index.read_text(), jobs.count_dead()) == ("30", 0)


@pytest.mark.parametrize("options", [{}, {"overlap": False}])
def test_a_schedule_recovers_at_the_first_tick_after_an_outage(noon: Log, options: dict[str, Any]) -> None:
    jobs, calls = noon.queue("jobs", timeout=0), list[bool]()

    @jobs.task(every=60, **options)
    def poll() -> None:
        calls.append(is_up)
        assert is_up

    for is_up in [False] * 120 + [True] * 10:  # noqa: B007
        jobs.run()
        assert sum(jobs.counts()) <= 2 and calls[-1:] in ([], [is_up])
        noon.advance(60)
    assert calls.count(True) >= 10 and len(calls) < 2 * 130


@pytest.mark.parametrize("options", [{"overlap": True}, {"missed": "all"}])
def test_a_schedule_can_keep_every_tick(noon: Log, options: dict[str, Any]) -> None:
    jobs = noon.queue("jobs", timeout=0)
    jobs.task(name="poll", every=60, **options)(lambda: 1 / 0)
    for _ in range(6):
        jobs.run()
        noon.advance(60)
    assert sum(jobs.counts()) == 5


def test_a_backlog_does_not_starve_a_schedule(noon: Log) -> None:
    jobs, ticks = noon.queue("jobs", timeout=0), list[bytes]()
    jobs.task(name="poll", every=60)(lambda: ticks.append(eventlog.current_job().headers["tick"]))
    other = jobs.task(name="other")(lambda: None)
    for _ in range(5):
        other.put()
    for _ in range(30):  # each job takes a minute, and the backlog never shrinks
        other.put()
        jobs.run(max_jobs=1)
        noon.advance(60)
        assert sum(job.task == "poll" for job in jobs.jobs()) <= 2
    assert len(ticks) >= 3 and ticks == sorted(ticks)


def test_a_tick_never_runs_beside_a_slow_one(log: Log) -> None:
    jobs, lock, runs = log.queue("jobs", tries=1), threading.Lock(), list[bool]()

    @jobs.task(every=0.005)
    def slow() -> None:
        runs.append(lock.acquire(blocking=False))
        time.sleep(0.05)
        lock.release()

    jobs.run(threads=3, max_jobs=6)
    assert runs == [True] * 6


def test_a_schedule_that_keeps_every_tick_cannot_replace_them(log: Log) -> None:
    with pytest.raises(ValueError, match="cannot be combined"):
        log.queue("jobs").task(every=1, overlap=False, missed="all")
