"""Measures job systems with separate producer and worker processes. As a script, it is one of those processes.

Each job appends two times to a file: when its enqueue call began, and when it started. The process whose speed a row
reports starts second, so in eventlog it is a guest, which is the slower role.
"""

import contextlib
import functools
import os
import random
import signal
import statistics
import struct
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

from job_systems import SYSTEMS, JobSystem

SECONDS = 1.0
BACKLOG = 2000
PACED_JOBS = 300
TIMEOUT_SECONDS = 120
TEXT = "x" * 100
TIMES = struct.Struct("dd")
TIMES_FILE = "times"


@functools.cache
def times_descriptor() -> int:
    return os.open(TIMES_FILE, os.O_WRONLY | os.O_APPEND)


def job(enqueued: float, text: str) -> None:
    started = time.monotonic()
    os.write(times_descriptor(), TIMES.pack(enqueued, started))


def produce(system: JobSystem) -> None:
    """Executes the commands on standard input, and prints the jobs a second of each."""
    for command in map(str.strip, sys.stdin):
        begun, count = time.monotonic(), 0
        limit = {"one": 1, "backlog": BACKLOG, "paced": PACED_JOBS}.get(command)
        pauses = random.Random(0)
        while count < limit if limit else time.monotonic() - begun < SECONDS:
            if command == "paced":
                time.sleep(pauses.uniform(0.005, 0.01))  # irregular, so that it is not in phase with a polling worker
            system.enqueue(time.monotonic(), TEXT)
            count += 1
        print(count / (time.monotonic() - begun), flush=True)


class Process(subprocess.Popen[str]):
    def send(self, command: str) -> Process:
        print(command, file=self.stdin, flush=True)
        return self

    def line(self) -> str:
        if not self.stdout or not (line := self.stdout.readline()):
            sys.exit(f"a child process exited early: {self.args!r}")
        return str(line)


class Run(contextlib.ExitStack):
    """The processes of one measurement, which are killed at its end."""

    def __init__(self, system: type[JobSystem], directory: Path) -> None:
        super().__init__()
        self._system = system
        self._directory = directory
        self._times = directory / TIMES_FILE
        self._times.touch()

    def start_server(self) -> None:
        if self._system.server:
            server = self._start(*self._system.server)
            while self._system.server_ready not in server.line().lower():
                pass

    def start_worker(self, concurrency: int) -> None:
        self._start(sys.executable, __file__, self._system.name, str(concurrency)).line()

    def start_producer(self) -> Process:
        """Returns after the producer has connected and enqueued one job."""
        producer = self._start(sys.executable, __file__, self._system.name, "0")
        producer.line()
        producer.send("one").line()
        return producer

    def await_jobs(self, count: int) -> list[tuple[float, float]]:
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while (started := self._times.stat().st_size // TIMES.size) < count:
            if time.monotonic() > deadline:
                sys.exit(f"{self._system.name} started only {started} of {count} jobs in {TIMEOUT_SECONDS} s")
            time.sleep(0.05)
        return list(TIMES.iter_unpack(self._times.read_bytes()))

    def _start(self, *command: str) -> Process:
        paths = os.pathsep.join(map(os.path.abspath, os.environ.get("PYTHONPATH", "").split(os.pathsep)))
        process = Process(
            command,
            cwd=self._directory,
            env=os.environ | {"PYTHONPATH": paths, "PYTHONWARNINGS": "ignore"},  # Celery warns if it runs as root
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,  # so that the children of a worker are killed too
        )
        self.enter_context(process)
        self.callback(os.killpg, process.pid, signal.SIGKILL)
        return process


def enqueue_rate(run: Run, producers: int) -> float:
    """No worker runs, because the systems would complete different shares of the jobs while they are enqueued."""
    run.start_producer()  # stays idle
    started = [run.start_producer() for _ in range(producers)]
    for producer in started:
        producer.send("timed")
    return sum(float(producer.line()) for producer in started)


def end_to_end_rate(run: Run) -> float:
    """One producer and one worker run concurrently. The time ends when the last job starts."""
    run.start_worker(1)
    producer = run.start_producer()
    run.await_jobs(1)
    producer.send("backlog").line()
    times = run.await_jobs(1 + BACKLOG)[1:]
    return BACKLOG / (max(started for _, started in times) - min(enqueued for enqueued, _ in times))


def completion_rate(run: Run, concurrency: int) -> float:
    """The jobs are enqueued first. The time begins with the first job, so it excludes the worker's startup."""
    run.start_producer().send("backlog").line()
    run.start_worker(concurrency)
    starts = [started for _, started in run.await_jobs(1 + BACKLOG)]
    return BACKLOG / (max(starts) - min(starts))


def latency_us(run: Run, percentile: int) -> float:
    """From the beginning of the enqueue call to the start of the job, in a worker that is otherwise idle."""
    run.start_worker(1)
    producer = run.start_producer()
    run.await_jobs(1)
    producer.send("paced").line()
    seconds = [started - enqueued for enqueued, started in run.await_jobs(1 + PACED_JOBS)[1:]]
    return statistics.quantiles(seconds, n=100, method="inclusive")[percentile - 1] * 1e6


ROWS: dict[str, Callable[[Run], float]] = {
    "processes: jobs enqueued a second, 1 producer": lambda run: enqueue_rate(run, 1),
    "processes: jobs enqueued a second, 4 producers": lambda run: enqueue_rate(run, 4),
    "processes: jobs completed a second, 1 at a time": lambda run: completion_rate(run, 1),
    "processes: jobs completed a second, 4 at a time": lambda run: completion_rate(run, 4),
    "processes: jobs enqueued and completed a second": end_to_end_rate,
    "processes: enqueue to start, median µs": lambda run: latency_us(run, 50),
    "processes: enqueue to start, p99 µs": lambda run: latency_us(run, 99),
}


def find_system(name: str) -> type[JobSystem]:
    return next(system for system in SYSTEMS if system.name == name)


def measure(row: str, name: str, directory: str) -> float:
    with Run(find_system(name), Path(directory)) as run:
        run.start_server()
        return ROWS[row](run)


def main() -> None:
    """Arguments: the name of a system, and the concurrency of a worker or 0 for a producer."""
    system, concurrency = find_system(sys.argv[1])(job), int(sys.argv[2])
    print("open", flush=True)
    if concurrency:
        system.work(concurrency)
    else:
        produce(system)


if __name__ == "__main__":
    main()
