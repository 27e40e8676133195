"""Tests of multi-process access, signals, forks and process exit."""

import gc
import logging
import os
import resource
import signal
import threading
import time
from pathlib import Path

import pytest

import eventlog
from processes import LONG, Processes, eventually, in_thread, raises


def test_log_opens_shared_exclusive_or_read_only(directory: Path, processes: Processes) -> None:
    with raises("DIRECTORY_NOT_FOUND"):
        eventlog.open(directory, mode="existing")
    owner = processes.start_owner()
    with raises("LOCKED", str(owner.pid)):
        eventlog.open(directory, shared=False, timeout=0.05)
    with eventlog.open(directory, mode="existing") as log, eventlog.open(directory, mode="read") as reading:
        watch = in_thread(lambda: next(reading.read("*", until=None)))
        log.topic("t").append("before")
        assert watch.result(LONG).text == "before"
        owner.kill()
        log.topic("t").append("after")
        with raises("READ_ONLY", 'mode="read"'):
            reading.topic("t").append("x")
        with raises("READ_ONLY"):
            reading.consumer("g", "t")
        log.backup(directory.parent / "copy")
    with raises("READ_ONLY"):
        eventlog.open(directory.parent / "copy")
    with eventlog.open(directory.parent / "copy", mode="read") as copy:
        assert [record.text for record in copy.read("t")] == ["before", "after"]


def test_restore_recreates_a_log_and_backup_protects_newer_records(directory: Path) -> None:
    monday, tuesday, restored = (directory.parent / name for name in ("monday", "tuesday", "restored"))
    with eventlog.open(directory) as log:
        for backup in (monday, tuesday):
            log.topic("t").append(backup.name)
            log.backup(backup, verify=True)
    eventlog.restore(monday, restored)
    with eventlog.open(restored) as log:
        assert [record.text for record in log.read("t")] == ["monday"]
        with raises("DURABLE_DATA_MISSING"):
            log.backup(tuesday)
        log.backup(tuesday, force=True)
    with eventlog.open(tuesday, mode="read") as copy:
        assert [record.text for record in copy.read("t")] == ["monday"]


def test_log_stays_open_while_any_object_from_it_is_alive(directory: Path) -> None:
    threads = threading.active_count()
    topic = eventlog.open(directory, shared=False).topic("t")
    gc.collect()
    topic.append("x")
    del topic
    eventlog.open(directory, shared=False, timeout=0).close()
    eventually(lambda: threading.active_count() <= threads)


def test_a_closed_log_needs_no_garbage_collection_to_release_its_descriptors(directory: Path) -> None:
    def open_and_close() -> int:
        with eventlog.open(directory) as log:
            log.topic("t").append("x")
        return len(os.listdir("/proc/self/fd"))

    gc.disable()
    try:
        counts = [open_and_close() for _ in range(5)]
    finally:
        gc.enable()
    assert counts[-1] <= counts[0]


def test_corruption_raises_and_repair_logs_its_losses(directory: Path, caplog: pytest.LogCaptureFixture) -> None:
    with eventlog.open(directory) as log:
        log.topic("t").append("precious" * 100)
    [segment] = [path for path in directory.rglob("*.log") if b"precious" in path.read_bytes()]
    segment.write_bytes(segment.read_bytes().replace(b"precious", b"worthles", 1))
    with raises("CORRUPT_DATA", segment.name), eventlog.open(directory) as log:
        list(log.read("t"))
    with eventlog.open(directory, repair="skip") as log:
        assert list(log.read("t")) == []
    assert "the repair has dropped records" in caplog.text


def test_append_succeeds_again_after_a_full_disk(directory: Path) -> None:
    before = resource.getrlimit(resource.RLIMIT_FSIZE)
    with eventlog.open(directory) as log:
        topic = log.topic("t")
        resource.setrlimit(resource.RLIMIT_FSIZE, (100_000, before[1]))
        try:
            with raises("DISK_FULL"):
                topic.append(bytes(900_000))
        finally:
            resource.setrlimit(resource.RLIMIT_FSIZE, before)
        log.reopen()  # does nothing: the log is healthy
        assert topic.append(bytes(900_000)) == 0


def test_log_events_are_delivered_while_the_application_is_idle(
    directory: Path, processes: Processes, caplog: pytest.LogCaptureFixture
) -> None:
    owner = processes.start_owner()
    with caplog.at_level(logging.INFO, "eventlog"), eventlog.open(directory):
        owner.kill()
        eventually(lambda: ("eventlog", logging.INFO, "this process has taken over the log") in caplog.record_tuples)


WAITS = [
    "next(log.read('t', until=None, start='end'))",
    "next(iter(log.queue('t', group='idle')))",
    "eventlog.open(directory, shared=False, timeout=1000)",
    "list(store.subscribe(None))",
    "store.wait_for('view', 0)",
]
WAITS_FOR_OWNER = [
    "topic.append('x')",
    "log.topic('new')",
    "log.consumer('new', 't')",
    "with consumer: list(consumer)",
    "job.done()",
    "store.execute(lambda tx: tx.append(eventlog.RawEvent('T', b'')))",
    "store.subscribe('new')",
    "eventlog.open(directory, timeout=1000)",
]


@pytest.mark.parametrize("wait", WAITS + WAITS_FOR_OWNER)
def test_ctrl_c_interrupts_a_wait(processes: Processes, wait: str) -> None:
    owner = processes.start_owner()
    guest = processes.start(f"""
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
        with eventlog.open(directory) as log:
            topic, jobs, store = log.topic('t'), log.queue('t', group='idle'), log.event_store('s')
            topic.append('x')
            consumer, job = log.consumer('g', 't'), next(iter(jobs))
            print('ready')
            signal.sigwait([signal.SIGUSR1])
            signal.signal(signal.SIGALRM, lambda *_: print('waits'))  # this handler does not end the wait
            signal.setitimer(signal.ITIMER_REAL, 0.1)
            {wait}
        """)
    assert guest.line() == "ready"
    if wait in WAITS_FOR_OWNER:
        owner.stop()
    guest.send_signal(signal.SIGUSR1)
    assert guest.line() == "waits"
    guest.send_signal(signal.SIGINT)
    code, output = guest.finish()
    assert (code, output.splitlines()[-1]) == (-signal.SIGINT, "KeyboardInterrupt")
    assert "has not responded" not in output  # as after 30 s


@pytest.mark.parametrize(
    ("reader", "closed"),
    [("log.consumer('g', 't')", "log"), ("log.consumer('g', 't')", "reader"), ("store.subscribe('g')", "reader")],
)
@pytest.mark.parametrize("is_owner_stopped", [False, True])
def test_signal_handler_closes_a_waiting_reader(
    processes: Processes, reader: str, closed: str, is_owner_stopped: bool
) -> None:
    owner = processes.start_owner()
    guest = processes.start(f"""
        log = eventlog.open(directory)
        log.topic('t').append('x')
        (store := log.event_store('s')).append(eventlog.RawEvent('T', b''))
        reader = {reader}
        signal.signal(signal.SIGALRM, lambda *_: ({closed}.close(), print('closed')))
        for record in reader:
            if {is_owner_stopped}:
                os.kill({owner.pid}, signal.SIGSTOP)
            signal.setitimer(signal.ITIMER_REAL, 0.2)
        """)
    assert guest.line() == "closed"
    owner.send_signal(signal.SIGCONT)
    code, output = guest.finish()
    assert code == 0 and "Traceback" not in output


@pytest.mark.parametrize(("number", "code"), [(signal.SIGTERM, 0), (signal.SIGINT, -signal.SIGINT)])
def test_workers_finish_their_jobs_on_a_signal(directory: Path, processes: Processes, number: int, code: int) -> None:
    worker = processes.start(f"""
        jobs = eventlog.open(directory).queue('jobs')
        def work(job):
            os.kill(os.getpid(), {number:d})
            while any(run._native for run in jobs._state._runs):  # until the signal is handled
                time.sleep(0.01)
            time.sleep(0.1)
        jobs.put('first'), jobs.put('second')
        try:
            jobs.run(work)
        finally:
            print(signal.getsignal(signal.SIGTERM).name)
        """)
    assert (worker.line(), worker.finish()[0]) == ("SIG_DFL", code)
    with eventlog.open(directory) as log:
        assert [(job.text, job.tries) for job in log.queue("jobs", timeout=0)] == [("second", 1)]


def test_a_queue_runs_again_after_a_signal(processes: Processes) -> None:
    worker = processes.start("""
        jobs = eventlog.open(directory).queue('jobs')
        for value in 'ab':
            jobs.put(value)
            jobs.run(lambda job: (print(job.text), os.kill(os.getpid(), signal.SIGTERM)))
        """)
    assert worker.finish() == (0, "a\nb\n")


def test_loop_interrupted_at_any_moment_misses_no_records(processes: Processes) -> None:
    reader = processes.start("""
        import random
        log = eventlog.memory()
        log.topic('t').extend(['x'] * 200_000)
        consumer, seen = log.consumer('g', 't', timeout=0), set()
        signal.signal(signal.SIGALRM, signal.default_int_handler)
        while len(seen) < 200_000:
            try:
                signal.setitimer(signal.ITIMER_REAL, random.uniform(0.0001, 0.002))
                for record in consumer:
                    seen.add(record.offset)
                signal.setitimer(signal.ITIMER_REAL, 0)
                break
            except KeyboardInterrupt:
                pass
        print(len(seen))
        """)
    code, output = reader.finish()
    assert (code, output.splitlines()[-1]) == (0, "200000")


def test_log_stays_open_for_a_held_job_and_for_atexit_handlers(directory: Path, processes: Processes) -> None:
    program = processes.start("""
        import atexit
        atexit.register(lambda: topic.append('goodbye'))
        topic = eventlog.open(directory).topic('t')
        topic.append('job')
        job = next(iter(eventlog.open(directory).queue('t')))
        job.done()
        """)
    assert program.finish() == (0, "")
    with eventlog.open(directory) as log:
        assert [job.text for job in log.queue("t", timeout=0)] == ["goodbye"]


def test_a_second_ctrl_c_does_not_wait_for_the_job(processes: Processes) -> None:
    worker = processes.start("""
        jobs = eventlog.open(directory).queue('jobs')
        jobs.put('x')
        jobs.run(lambda job: (print('works'), time.sleep(1000)))
        """)
    assert worker.line() == "works"
    signals = 0
    while worker.poll() is None and signals < 100:  # two simultaneous signals are merged
        worker.send_signal(signal.SIGINT)
        signals += 1
        time.sleep(0.3)
    assert signals > 1 and worker.finish()[0] == -signal.SIGINT


def test_forked_child_reopens_the_log_but_not_its_consumers_and_jobs(directory: Path, processes: Processes) -> None:
    parent = processes.start("""
        import asyncio, warnings
        warnings.simplefilter('ignore', DeprecationWarning)  # about forking with threads
        async def send():
            await topic.send('sent')
        os.mkdir(directory), os.chdir(directory)
        memory, alone = eventlog.memory().topic('t'), eventlog.open('exclusive', shared=False)
        with eventlog.open('shared') as log:
            topic, jobs, tasks = log.topic('t'), log.queue('t'), log.queue('tasks', timeout=0)
            task = tasks.task(name='append')(topic.append)
            asyncio.run(send())
            consumer, job = log.consumer('g', 't'), next(iter(jobs))
            next(consumer), tasks.take()
            if os.fork() == 0:
                os.chdir('/')
                for code in ("next(consumer)", "list(consumer)", "job.done()", "memory.append('x')", "alone.write()"):
                    try:
                        print(code, eval(code))
                    except eventlog.Error as error:
                        assert error.reason == 'FORKED' and 'after the fork' in str(error)
                topic.append('child'), asyncio.run(send()), task.put('task'), tasks.run()
                assert jobs.take().text == 'child' and tasks.take() is None
                consumer.close(), jobs.close()
                sys.exit(7)
            print(os.waitstatus_to_exitcode(os.wait()[1]))
            job.done()
            topic.append('parent')
            print(*(record.text for record in log.read('t')))
        """)
    assert parent.finish() == (0, "7\nsent child sent task parent\n")


@pytest.mark.parametrize("run", range(5))
def test_process_exits_cleanly_while_daemon_threads_use_the_log(processes: Processes, run: int) -> None:
    program = processes.start("""
        log = eventlog.open(directory)
        topic = log.topic('t', durability='process')
        def append():
            while True:
                try:
                    topic.append('x')
                except eventlog.Closed:
                    pass
        consumer, jobs = log.consumer('g', 't'), log.queue('idle')
        for target in (append, append, lambda: sum(1 for _ in consumer), lambda: jobs.run(print)):
            threading.Thread(target=target, daemon=True).start()
        time.sleep(0.05)
        """)
    assert program.finish() == (0, "")


def test_repeated_error_imports_nothing(processes: Processes) -> None:
    """In free-threaded Python, an import by a daemon thread can leave `sys.modules` locked at the exit."""
    program = processes.start("""
        from contextlib import suppress
        from unittest.mock import patch
        with eventlog.open(directory) as log:
            topic = log.topic('t')
        with suppress(eventlog.Closed):
            topic.append('x')
        with patch('builtins.__import__', wraps=__import__) as imports, suppress(eventlog.Closed):
            topic.append('x')
        print([call.args[0] for call in imports.call_args_list])
        """)
    assert program.finish() == (0, "[]\n")


def test_retained_records_hold_only_their_own_bytes(directory: Path) -> None:
    def resident_bytes() -> int:
        return int(Path("/proc/self/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE")

    if "asan" in os.environ.get("LD_PRELOAD", ""):
        pytest.skip("the sanitizer retains freed memory")
    with eventlog.open(directory) as log:
        topic = log.topic("t", durability="process")
        for _ in range(100):
            topic.extend([bytes(1000)] * 1000)
        before = resident_bytes()
        kept = [record for record in log.read("t") if record.offset % 50 == 0]
        assert len(kept) == 2000 and resident_bytes() - before < 50_000_000
