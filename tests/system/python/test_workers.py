"""Workers with threads and event loops."""

import asyncio
import importlib.util
import re
import signal
import sys
import threading
import time
from collections.abc import AsyncIterator, Generator, Iterator
from contextlib import asynccontextmanager, contextmanager
from contextvars import ContextVar
from datetime import UTC, datetime
from pathlib import Path

import pytest

import eventlog
from eventlog import Job, Log
from processes import LONG, Processes, dead_reasons, eventually, in_thread, raises


def test_earlier_queues_are_served_first(log: Log) -> None:
    urgent, mails, ran = log.queue("urgent", timeout=0), log.queue("mails", timeout=0), list[str]()
    alarm = urgent.task(name="f")(ran.append)

    @mails.task
    def mail(name: str) -> None:
        ran.append(name)
        alarm.put(f"after {name}")

    mail.put("a")
    mail.put("b")
    alarm.put("first")
    log.run(urgent, mails)
    assert ran == ["first", "a", "after a", "b", "after b"]


def test_a_run_continues_until_its_last_queue_is_closed(log: Log) -> None:
    first, second = log.queue("first"), log.queue("second")
    close_second = second.task(name="f")(second.close)

    @first.task
    def close_first() -> None:
        first.close()
        close_second.put()

    close_first.put()
    in_thread(lambda: log.run(first, second, threads=3)).result(LONG)
    assert log.lag("first.workers") == log.lag("second.workers") == 0


@pytest.mark.parametrize("concurrency", [None, 2])
def test_a_timeout_begins_only_when_no_job_is_running(log: Log, concurrency: int | None) -> None:
    jobs = log.queue("jobs", timeout=0)

    @jobs.task
    async def count_down(number: int) -> None:
        await asyncio.sleep(0.01)
        if number:
            await count_down.send(number - 1)

    count_down.put(5)
    jobs.run(threads=3, concurrency=concurrency)
    assert log.committed("jobs.workers") == {("jobs", 0): 6}


def test_max_jobs_ends_a_run_and_leaves_other_jobs_untouched(log: Log) -> None:
    jobs = log.queue("jobs")
    log.topic("jobs").extend(["x"] * 10)
    jobs.run(lambda job: None, threads=4, max_jobs=7)
    held = [job for _ in range(4) if (job := jobs.take()) is not None]
    assert [job.tries for job in held] == [1, 1, 1]


def test_take_waits_for_a_job_or_for_close(log: Log) -> None:
    jobs = log.queue("jobs")
    assert jobs.take(0.01) is None
    taken = in_thread(lambda: jobs.take(None))
    jobs.put("x")
    assert (job := taken.result(LONG)) is not None and job.text == "x"
    taken = in_thread(lambda: jobs.take(None))
    jobs.close()
    with raises("CLOSED"):
        taken.result(LONG)


def test_hooks_enclose_each_try_and_see_its_exception(log: Log) -> None:
    jobs, events = log.queue("jobs", tries=1, timeout=0), list[str]()

    @contextmanager
    def hook(job: Job) -> Iterator[None]:
        assert eventlog.current_job() is job
        events.append("before")
        try:
            yield
        except KeyError:
            events.append("suppressed")
        finally:
            events.append("after")

    @jobs.task
    async def coroutine(fails: bool) -> None:
        await asyncio.sleep(0)
        events.append(f"job {eventlog.current_job().offset}")
        if fails:
            raise KeyError

    coroutine.put(True)
    jobs.task(name="wrapped")(lambda: coroutine(False)).put()
    jobs.task(name="exit")(lambda: sys.exit(0)).put()
    jobs.run(around=hook)
    assert " ".join(events) == "before job 0 suppressed after before job 1 after before after"
    assert dead_reasons(log) == ["SystemExit: 0"]
    with pytest.raises(LookupError):
        eventlog.current_job()


def test_an_asynchronous_hook_encloses_only_asynchronous_tasks(log: Log) -> None:
    jobs, events = log.queue("jobs", tries=1, timeout=0), list[str]()

    @asynccontextmanager
    async def hook(job: Job) -> AsyncIterator[None]:
        events.append("before")
        yield
        events.append("after")

    jobs.task(name="sleep")(asyncio.sleep).put(0)
    jobs.task(name="plain")(events.append).put("plain")
    jobs.run(around=hook)
    assert events == ["before", "after"] and "must return a context manager" in dead_reasons(log)[0]


def test_async_tasks_share_one_loop_up_to_their_concurrency(log: Log) -> None:
    jobs, all_there = log.queue("jobs", tries=1, timeout=0), asyncio.Barrier(10)
    running: set[int] = set()

    @jobs.task
    async def meet(number: int) -> None:
        running.add(number)
        await asyncio.wait_for(all_there.wait(), LONG)
        await asyncio.sleep(0.01)
        assert len(running) <= 10
        running.remove(number)

    for _ in range(2):  # the barrier is bound to the loop of the first run
        for number in range(20):
            meet.put(number)
        jobs.run(threads=2, concurrency=10)
    assert (log.lag("jobs.workers"), dead_reasons(log)) == (0, [])


@pytest.mark.parametrize("concurrency", [None, 1])
def test_no_exception_of_a_task_ends_the_worker(log: Log, concurrency: int | None) -> None:
    jobs = log.queue("jobs", tries=1, timeout=0)

    class Unprintable(BaseException):
        def __str__(self) -> str:
            raise ValueError

    @jobs.task
    def unprintable() -> None:
        raise Unprintable

    @jobs.task
    async def leave() -> None:
        sys.exit(3)

    @jobs.task
    async def leave_in_subtask() -> None:
        asyncio.get_running_loop().stop()
        await asyncio.create_task(leave())

    @jobs.task
    async def cancel_itself() -> None:
        task = asyncio.current_task()
        assert task is not None and task.cancel()

    for task in (unprintable, leave, leave_in_subtask, cancel_itself):
        task.put()
    jobs.run(concurrency=concurrency)
    assert [reason.split(":")[0] for reason in dead_reasons(log)] == [
        "Unprintable",
        "SystemExit",
        "SystemExit",
        "CancelledError",
    ]


def test_time_limits_interrupt_threads_and_coroutines(log: Log) -> None:
    jobs = log.queue("jobs", tries=1, timeout=0)

    @jobs.task(time_limit=0.01)
    def spin() -> None:
        while True:
            try:
                time.sleep(0.001)
            except Exception:
                continue

    @jobs.task(time_limit=LONG)
    async def own_timeout() -> None:
        raise TimeoutError("its own")

    class Endless:
        def __await__(self) -> Generator[object]:
            return asyncio.sleep(1000).__await__()

    spin.put()
    jobs.task(name="sleep", time_limit=0.01)(asyncio.sleep).put(1000)
    jobs.task(name="wrapped", time_limit=0.01)(Endless).put()
    own_timeout.put()
    jobs.run()
    assert dead_reasons(log) == ["TimeLimitExceeded: the task has reached its time limit"] * 3 + [
        "TimeoutError: its own"
    ]


def test_a_job_that_cannot_be_interrupted_ends_the_run(log: Log, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("eventlog._worker.time_limit.GRACE_SECONDS", 0.05)
    jobs, lock = log.queue("jobs"), threading.Lock()
    jobs.task(name="stuck", time_limit=0.5)(lambda seconds: lock.acquire(timeout=seconds)).put(LONG)
    with lock, raises("TIMED_OUT", r"job \S+ of jobs \(stuck\) is still running"):
        jobs.run(threads=2)


def test_working_runs_tasks_on_the_callers_loop_and_waits_for_them(log: Log) -> None:
    jobs, loops = log.queue("jobs", timeout=0), list[object]()

    async def main() -> None:
        all_there = asyncio.Barrier(4)

        @jobs.task
        async def meet() -> None:
            await all_there.wait()
            await asyncio.sleep(0.05)
            loops.append(asyncio.get_running_loop())

        async with log.working(jobs, concurrency=3):
            await asyncio.gather(*(meet.send() for _ in range(3)))
            await all_there.wait()
        assert loops == [asyncio.get_running_loop()] * 3 and log.lag("jobs.workers") == 0

    asyncio.run(asyncio.wait_for(main(), LONG))


def test_working_replaces_the_thread_of_a_stuck_task(
    log: Log, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr("eventlog._worker.time_limit.GRACE_SECONDS", 0.01)
    jobs, lock = log.queue("jobs", tries=1), threading.Lock()
    stuck = jobs.task(name="stuck", time_limit=0.5)(lambda: lock.acquire(timeout=LONG))
    thread_name = jobs.task(name="next")(lambda: threading.current_thread().name)

    async def main() -> None:
        async with log.working(jobs):
            with lock:
                ref = await stuck.options().send()
                assert await (await thread_name.options().send()).wait() == "eventlog-worker-replacement"
                assert ref.state == "running"
            with pytest.raises(eventlog.NoResult, match="TimeLimitExceeded"):
                await ref.wait()

    asyncio.run(asyncio.wait_for(main(), LONG))
    assert caplog.text.count("(stuck) is still running") == 1 and "the worker has failed" not in caplog.text


def test_a_job_does_not_see_the_context_variables_of_an_earlier_one(log: Log) -> None:
    jobs, user, seen = log.queue("jobs", timeout=0), ContextVar[object]("user", default=None), list[object]()

    @jobs.task
    def log_in(name: str) -> None:
        seen.append(user.get())
        user.set(name)

    @jobs.task
    async def check() -> None:
        seen.append(user.get())

    log_in.put("ann")
    log_in.put("bob")
    check.put()
    jobs.run()
    assert seen == [None] * 3


def test_a_rejection_in_a_task_group_is_not_retried(log: Log) -> None:
    jobs = log.queue("jobs", timeout=0)

    async def reject() -> None:
        raise eventlog.Reject("never")

    @jobs.task
    async def in_group() -> None:
        async with asyncio.TaskGroup() as group:
            group.create_task(reject())

    in_group.put()
    jobs.run()
    assert dead_reasons(log) == ["never"]


def test_working_raises_at_the_start_but_restarts_later(
    log: Log, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr("eventlog._worker.working._RESTART_SECONDS", 0.01)
    jobs = log.queue("jobs")

    async def main() -> None:
        has_run = asyncio.Event()

        @jobs.task
        async def note() -> None:
            has_run.set()

        log.delete_topic("jobs")
        with raises("UNKNOWN_TOPIC"):
            async with log.working(jobs):
                pass
        log.topic("jobs")
        async with log.working(jobs):
            log.delete_topic("jobs")
            await asyncio.to_thread(eventually, lambda: "the worker has failed" in caplog.text)
            log.queue("jobs").put("[[], {}]", headers={"task": "note"})
            await has_run.wait()

    asyncio.run(asyncio.wait_for(main(), LONG))


def test_a_cancelled_wait_for_a_job_costs_no_try(log: Log) -> None:
    log.topic("jobs", durability="process").extend(map(str, range(50)))
    jobs = log.queue("jobs", tries=1, timeout=0)

    async def main() -> list[int]:
        for _ in range(20):
            waiting = asyncio.ensure_future(anext(aiter(jobs)))
            await asyncio.sleep(0)  # it has begun to take a job
            waiting.cancel()
            await asyncio.wait([waiting])
        return [job.tries async for job in jobs]

    assert (asyncio.run(main()), dead_reasons(log)) == ([1] * 50, [])


def test_a_running_worker_enqueues_ticks_when_the_clock_advances() -> None:
    with eventlog.memory(now=datetime(2026, 1, 1, 0, 30, tzinfo=UTC)) as log:
        jobs, has_started = log.queue("jobs"), threading.Event()
        jobs.task(name="hourly", every=3600)(jobs.close)
        jobs.task(name="start")(has_started.set).put()
        running = in_thread(jobs.run)
        assert has_started.wait(LONG)
        log.advance(3600)
        running.result(LONG)


def test_timeouts_expire_under_freezegun(processes: Processes) -> None:
    pytest.importorskip("freezegun")
    program = processes.start("""
        import asyncio, freezegun
        async def drain():
            return [job async for job in jobs]
        with freezegun.freeze_time('2020-01-01'), eventlog.memory() as log:
            jobs = log.queue('jobs', timeout=0.01)
            jobs.task(print).put('ran')
            jobs.run()
            print(list(jobs), asyncio.run(drain()), len(list(log.consumer('g', 'jobs', timeout=0.01))))
        """)
    assert program.finish() == (0, "ran\n[] [] 1\n")


def test_workers_run_under_gevent(directory: Path, processes: Processes) -> None:
    if importlib.util.find_spec("gevent") is None:
        pytest.skip("gevent is not installed")
    code = """if True:
        from gevent import monkey; monkey.patch_all()
        import logging, sys, threading, time, eventlog
        logging.disable()
        with eventlog.open(sys.argv[1]) as log:
            jobs, all_there = log.queue('jobs', tries=1, timeout=0.01), threading.Barrier(3)
            meet = jobs.task(name='meet')(lambda: (all_there.wait(), eventlog.current_job().offset)[1])
            refs = [meet.options().put() for _ in range(3)]
            slow = jobs.task(name='sleep', time_limit=0.01)(lambda: time.sleep(1000)).options().put()
            threading.Thread(target=lambda: jobs.run(threads=3)).start()
            print([ref.result() for ref in refs])
            while slow.error is None:
                time.sleep(0.01)
            print(slow.error)
        """
    assert processes.run(sys.executable, "-c", code, directory).finish() == (
        0,
        "[0, 1, 2]\nTimeLimitExceeded: the task has reached its time limit\n",
    )


def test_sigterm_ends_the_runs_of_all_threads_after_their_jobs(directory: Path, processes: Processes) -> None:
    worker = processes.start("""
        log = eventlog.open(directory)
        main, other, both = log.queue('main'), log.queue('other'), threading.Barrier(2)
        def signal_later(job):
            both.wait()
            os.kill(os.getpid(), signal.SIGTERM)
            while main._state._runs:  # until the main thread's own run has ended
                time.sleep(0.01)
            time.sleep(0.1)
        main.put('x'), other.put('x')
        threading.Thread(target=other.run, args=[signal_later], daemon=True).start()
        main.run(lambda job: both.wait())
        """)
    assert worker.finish() == (0, "")
    with eventlog.open(directory) as log:
        assert log.lag("main.workers") == log.lag("other.workers") == 0


def test_ctrl_c_inside_any_call_of_threading_raises_keyboard_interrupt(processes: Processes) -> None:
    worker = processes.start("""
        import itertools
        jobs = eventlog.open(directory).queue('jobs')
        def interrupt(frame, event, argument):
            global calls_left
            if event == 'call' and frame.f_code.co_filename == threading.__file__:
                calls_left -= 1
                if calls_left == 0:
                    signal.raise_signal(signal.SIGINT)
        for calls in itertools.count(1):
            jobs.put('x')
            calls_left = calls
            sys.setprofile(interrupt)
            try:
                jobs.run(lambda job: time.sleep(0.01), threads=2, max_jobs=1)
                break
            except KeyboardInterrupt:
                pass
            finally:
                sys.setprofile(None)
        print(calls > 10, calls_left > 0, signal.getsignal(signal.SIGINT) is signal.default_int_handler)
        """)
    assert worker.finish() == (0, "True True True\n")


@pytest.mark.parametrize("options", ["", "processes=1"])
@pytest.mark.parametrize(("number", "code"), [(signal.SIGTERM, 143), (signal.SIGINT, -signal.SIGINT)])
def test_repeated_signals_end_a_stuck_worker(processes: Processes, options: str, number: int, code: int) -> None:
    worker = processes.start(f"""
        jobs = eventlog.open(directory).queue('jobs')
        jobs.task(name='stuck')(lambda: (print('works'), time.sleep(1000))).put()
        def tell():
            while not any(run._is_closed for run in jobs._state._runs.copy()):
                time.sleep(0.01)
            print('stopping')
        threading.Thread(target=tell, daemon=True).start()
        jobs.run({options})
        """)
    assert worker.line() == "works"
    worker.send_signal(number)
    assert worker.line() == "stopping"
    worker.send_signal(number)
    status, output = worker.finish()
    assert status == code and re.search(r"without waiting for job \S+ of jobs \(stuck\)", output)


def test_a_crash_names_the_running_job(processes: Processes) -> None:
    worker = processes.start("""
        import resource
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        jobs = eventlog.open(directory).queue('jobs')
        jobs.task(name='good')(lambda: None).put()
        jobs.task(name='bad')(lambda: os.abort()).put()
        jobs.run()
        """)
    status, output = worker.finish()
    assert status == -signal.SIGABRT
    assert re.fullmatch(r"eventlog: the process crashed while it was running job \S+ of jobs \(bad\)\n", output)


@pytest.mark.parametrize(("status", "expected"), [(0, 1), (3, 3), (256, 1)])
def test_os_exit_names_the_job_and_fails_the_worker(processes: Processes, status: int, expected: int) -> None:
    worker = processes.start(f"""
        import warnings
        warnings.simplefilter('ignore', DeprecationWarning)  # about forking with threads
        jobs, original = eventlog.open(directory).queue('jobs', timeout=0), os._exit
        @jobs.task
        def forking():
            if (pid := os.fork()) == 0:
                os._exit(0)
            print(os.waitpid(pid, 0)[1], flush=True)
        forking.put()
        jobs.run()
        assert os._exit is original
        jobs.task(name='bad')(lambda: os._exit({status})).put()
        jobs.run()
        """)
    code, output = worker.finish()
    assert code == expected
    assert re.fullmatch(
        rf"0\neventlog: job \S+ of jobs \(bad\) has ended the process with os._exit\({status}\)\n", output
    )


@pytest.mark.parametrize("options", ["", "processes=1"])
def test_children_of_a_task_end_at_sigterm_and_never_become_workers(processes: Processes, options: str) -> None:
    worker = processes.start(f"""
        import warnings
        warnings.simplefilter('ignore', DeprecationWarning)  # about forking with threads
        jobs = eventlog.open(directory).queue('jobs', timeout=0)
        @jobs.task
        def fork(action):
            if (pid := os.fork()) == 0:
                return sys.exit(7) if action == 'exit' else time.sleep(1000 if action == 'terminate' else 0)
            if action == 'terminate':
                os.kill(pid, signal.SIGTERM)
            print(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
        for action in ['exit', 'return'] + ['terminate'] * 10:
            fork.put(action)
        jobs.run({options})
        """)
    assert worker.finish() == (0, "7\n0\n" + "-15\n" * 10)
