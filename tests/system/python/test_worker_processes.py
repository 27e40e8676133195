"""Workers that run their jobs in child processes."""

import os
import pty
import signal
import sys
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
    except FileNotFoundError, ProcessLookupError:
        return True


def can_be_reaped(pid: int) -> bool:
    """The other threads of a process may outlive its main thread, and it cannot be reaped before them."""
    try:
        return has_ended(pid) and len(os.listdir(f"/proc/{pid}/task")) == 1
    except FileNotFoundError, ProcessLookupError:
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
    assert " of jobs (abort) has failed, try 1" in logged and "in <lambda>" in logged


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
        assert dead_reasons(log) == ["TimeLimitExceeded: the process was killed 5 s after the time limit"]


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
def test_a_signal_does_not_end_a_child_that_is_starting(processes: Processes, number: int) -> None:
    worker = start(
        processes,
        f"""
        os.register_at_fork(after_in_child=lambda: os.kill(os.getpid(), {int(number)}))
        jobs.put('x')
        jobs.run(lambda job: print('done'), processes=1)
        """,
    )
    assert worker.line() == "done"
    assert worker.finish()[0] == 0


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


MODES = ["threads=1", "processes=1"]


@pytest.mark.parametrize("mode", MODES)
def test_a_log_handler_receives_the_type_chain_and_frames_of_an_exception(processes: Processes, mode: str) -> None:
    worker = start(
        processes,
        f"""
        import traceback
        class Tracker(logging.Handler):
            def emit(self, record):
                error = record.exc_info[1]
                last = traceback.extract_tb(error.__traceback__)[-1]
                print(type(error).__name__, error, last.name, last.lineno, error.__notes__, repr(error.__cause__))
        logging.root.addHandler(Tracker())
        class Declined(Exception):  # unpickling would fail
            def __init__(self, card, why):
                super().__init__(why)
        @jobs.task(tries=1)
        def bill():
            try:
                {{}}['price']
            except KeyError as cause:
                (error := Declined(7, 'no price')).add_note('a note')
                raise error from cause
        bill.put()
        jobs.run({mode})
        [dead] = jobs.jobs('dead')
        print("KeyError: 'price'" in dead.traceback, 'in bill' in dead.traceback)
        """,
    )
    assert worker.finish() == (0, "Declined no price bill 25 ['a note'] KeyError('price')\nTrue True\n")


@pytest.mark.parametrize("mode", ["threads=1", "processes=1, max_jobs=2"])
def test_buffered_output_and_exit_handlers_survive(directory: Path, processes: Processes, mode: str) -> None:
    worker = start(
        processes,
        f"""
        import atexit, logging.handlers, queue
        from concurrent.futures import ThreadPoolExecutor
        out = logging.StreamHandler(sys.stdout)
        buffered, queued = logging.getLogger('buffered'), logging.getLogger('queued')
        buffered.addHandler(logging.handlers.MemoryHandler(100, target=out))
        listener = logging.handlers.QueueListener(queue.Queue(), out)
        queued.addHandler(logging.handlers.QueueHandler(listener.queue))
        listener.start()
        atexit.register(listener.stop)
        atexit.register(print, 'worker-exit')
        buffered.warning('worker-record')
        kept = []
        @jobs.task
        def work():
            buffered.warning('buffered')
            queued.warning('queued')
            atexit.register(os.write, 1, b'exit\\n')
            kept.extend([open(directory + '.out', 'a'), ThreadPoolExecutor()])
            kept[-2].write('x')
            kept[-1].submit(lambda: time.sleep(0.05) or os.write(1, b'thread\\n'))
        for _ in range(3):
            work.put()
        jobs.run({mode})
        """,
    )
    code, output = worker.finish()
    assert code == 0
    assert sorted(output.split()) == sorted(
        ["buffered", "queued", "exit", "thread"] * 3 + ["worker-exit", "worker-record"]
    )
    if "processes" in mode:  # Python's own exit does not promise to flush a file that is still open
        assert Path(f"{directory}.out").read_text() == "xxx"


def test_a_hook_encloses_each_child_and_its_failure_uses_no_try(processes: Processes) -> None:
    worker = start(
        processes,
        """
        import contextlib
        @contextlib.contextmanager
        def hook():
            print('start')
            yield
            print('end')
        @jobs.task(tries=1)
        def work():
            print('job')
        for _ in range(3):
            work.put()
        try:
            jobs.run(processes=1, around_child=lambda: 1 / 0)
        except Exception as error:
            print(repr(error.__cause__))
        jobs.run(processes=1, max_jobs=2, around_child=hook)
        """,
    )
    assert worker.finish() == (0, "ZeroDivisionError('division by zero')\nstart\njob\njob\nend\nstart\njob\nend\n")


def test_a_time_limit_runs_the_cleanup_of_a_blocked_task(directory: Path, processes: Processes) -> None:
    worker = start(
        processes,
        """
        import subprocess
        @jobs.task(tries=1, time_limit=0.2)
        def stuck():
            subprocess.Popen(['sleep', '1000'])
            try:
                time.sleep(1000)
            finally:
                print('cleanup')
        stuck.put()
        jobs.run(processes=1)
        """,
    )
    assert worker.finish() == (0, "cleanup\n")  # a surviving `sleep` would keep the output open
    with eventlog.open(directory) as log:
        assert dead_reasons(log) == ["TimeLimitExceeded: the task has reached its time limit"]


IN_TERMINAL = """
import eventlog, fcntl, os, subprocess, sys, termios
terminal = os.open(sys.argv[2], os.O_RDWR)
fcntl.ioctl(terminal, termios.TIOCSCTTY, 0)
jobs = eventlog.open(sys.argv[1]).queue('jobs', timeout=0)
jobs.put('x')
script = 'stty -echo && read line && echo $line && grep -E "^Sig(Blk|Ign)" /proc/self/status'
jobs.run(lambda job: subprocess.run(script, shell=True, stdin=terminal, check=True), {})
"""


@pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")
def test_a_program_that_a_task_starts_has_the_same_terminal_and_signals(directory: Path, processes: Processes) -> None:
    outputs = []
    for mode in MODES:
        ours, theirs = pty.openpty()
        os.write(ours, b"typed\n")
        outputs.append(
            processes.run(sys.executable, "-c", IN_TERMINAL.format(mode), directory, os.ttyname(theirs)).finish()
        )
        os.close(theirs)
        os.close(ours)
    assert outputs[0] == outputs[1] and outputs[0][1].startswith("typed\n")
