"""Workers that run their jobs in child processes."""

import os
import signal
import textwrap
from functools import partial
from pathlib import Path

import pytest

import eventlog
from processes import Process, Processes, dead_reasons, eventually

HEAD = """
import logging, resource
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
logging.basicConfig(filename=directory + '.log')
log = eventlog.open(directory)
jobs = log.queue('jobs', tries=2, backoff=0.001, timeout={timeout})
"""


def start(processes: Processes, code: str, timeout: float | None = 0) -> Process:
    return processes.start(HEAD.format(timeout=timeout) + textwrap.dedent(code))


def has_ended(pid: int) -> bool:
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "Z"
    except (FileNotFoundError, ProcessLookupError):
        return True


def can_be_reaped(pid: int) -> bool:
    """The other threads of a process may outlive its main thread, and it cannot be reaped before them."""
    try:
        return has_ended(pid) and len(os.listdir(f"/proc/{pid}/task")) == 1
    except (FileNotFoundError, ProcessLookupError):
        return True


def test_a_crash_costs_one_try_of_one_job(directory: Path, processes: Processes) -> None:
    worker = start(
        processes,
        """
        @jobs.task
        def healthy():
            while len(list(log.read('jobs.workers.dead-letters'))) < 3:
                time.sleep(0.01)
            print('healthy at try', eventlog.current_job().tries)
        healthy.put()
        jobs.task(name='abort')(lambda: os.abort()).put()
        jobs.task(name='exit')(lambda: os._exit(0)).put()
        jobs.task(name='raise')(lambda: 1 / 0).put()
        jobs.run(processes=2, max_jobs=100)
        """,
    )
    assert worker.finish() == (0, "healthy at try 1\n")
    with eventlog.open(directory) as log:
        assert sorted(dead_reasons(log)) == [
            "ChildError: the process that ran the job has exited with status 0",
            "ChildError: the process that ran the job was ended by signal 6 (Aborted)",
            "ZeroDivisionError: division by zero",
        ]
    logged = Path(f"{directory}.log").read_text()
    assert "job 1 of jobs (abort) has failed, try 1" in logged and "in <lambda>" in logged


def test_a_time_limit_kills_the_job_and_its_subprocesses(directory: Path, processes: Processes) -> None:
    worker = start(
        processes,
        """
        import subprocess
        @jobs.task(tries=1, time_limit=1)
        def stuck():
            signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
            subprocess.run(['sleep', '1000'])
        stuck.put()
        jobs.task(print).put('next')
        jobs.run(processes=1)
        """,
    )
    assert worker.finish() == (0, "next\n")  # a surviving `sleep` would keep the output open
    with eventlog.open(directory) as log:
        assert dead_reasons(log) == ["TimeLimitExceeded: the process was killed after 1 s"]


def test_children_are_replaced_after_max_jobs_and_return_results(processes: Processes) -> None:
    worker = start(
        processes,
        """
        import contextlib
        @contextlib.contextmanager
        def hook(job):
            global hooked
            hooked = job.id
            yield
        @jobs.task
        async def identify(data):
            return os.getpid(), hooked, data
        refs = [identify.options().put(bytes(500_000)) for _ in range(5)]
        log.run(jobs, processes=1, max_jobs=2, around=hook)
        pids, ids, data = zip(*(ref.result(0) for ref in refs))
        assert list(ids) == [ref.id for ref in refs] and set(data) == {bytes(500_000)} and os.getpid() not in pids
        print([pids.index(pid) for pid in pids])
        """,
    )
    assert worker.finish() == (0, "[0, 0, 2, 2, 4]\n")


def test_a_function_in_a_child_reads_and_acknowledges_its_job(directory: Path, processes: Processes) -> None:
    worker = start(
        processes,
        """
        def work(job):
            assert (job.key, job.headers, job.timestamp) == ('ann', {'a': b'b'}, next(log.read('jobs')).timestamp)
            def write():
                with log.write() as write:
                    write.done(job)
            for call in (write, lambda: job.reject(job.text), job.done):
                try:
                    call()
                except eventlog.Error as error:
                    print(error.reason)
        jobs.put('unwanted', key='ann', headers={'a': 'b'})
        jobs.run(work, processes=1)
        """,
    )
    assert worker.finish() == (0, "NOT_HELD\nNOT_HELD\n")
    with eventlog.open(directory) as log:
        assert dead_reasons(log) == ["unwanted"]


def test_a_child_that_dies_while_idle_costs_no_try(directory: Path, processes: Processes) -> None:
    worker = start(processes, "jobs.run(lambda job: print(os.getpid(), job.tries), processes=1)", timeout=None)
    with eventlog.open(directory) as log:
        jobs = log.queue("jobs")
        for _ in range(2):
            jobs.put("x")
            child, tries = map(int, worker.line().split())
            assert tries == 1
            eventually(lambda: log.lag("jobs.workers") == 0)
            os.kill(child, signal.SIGKILL)
            eventually(partial(can_be_reaped, child))


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_a_signal_to_the_whole_service_lets_the_job_finish(directory: Path, processes: Processes, number: int) -> None:
    worker = start(
        processes,
        """
        def work(job):
            print(os.getpid())
            while not os.path.exists(directory + '.go'):
                time.sleep(0.01)
        jobs.put('x')
        jobs.run(work, processes=2)
        """,
        timeout=None,
    )
    child = int(worker.line())
    os.killpg(worker.pid, number)  # as a terminal does
    if number == signal.SIGTERM:
        os.kill(child, number)  # as systemd does
    Path(f"{directory}.go").touch()
    assert worker.finish()[0] == (0 if number == signal.SIGTERM else -number)
    with eventlog.open(directory) as log:
        assert (log.lag("jobs.workers"), has_ended(child)) == (0, True)


def test_children_and_their_subprocesses_die_with_their_worker(processes: Processes) -> None:
    worker = start(
        processes,
        """
        import subprocess
        def work(job):
            print(os.getpid(), subprocess.Popen(['sleep', '1000']).pid)
            time.sleep(1000)
        jobs.put('x')
        jobs.run(work, processes=1)
        """,
    )
    pids = [int(pid) for pid in worker.line().split()]
    worker.kill()
    eventually(lambda: all(map(has_ended, pids)))
