"""Prints the Python tables of docs/reference/performance.md. `./dev bench python` runs it.

Each measurement runs in a new process, with an empty subdirectory of the working directory. The stores alternate, and
the table shows the median of five rounds. In the rows of a guest, an idle process has opened the same store first.
job_processes.py measures the second table, whose rows start with "processes".
"""

import argparse
import contextlib
import math
import os
import platform
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

import job_processes
from job_systems import SYSTEMS
from stores import STORES, Store

SECONDS = 0.5
# Never sleeps, and exits when its parent does.
BUSY_LOOP = "import os; parent = os.getppid(); print(flush=True)\nwhile os.getppid() == parent: sum(range(10_000))"


def warm_up(call: Callable[[], object]) -> None:
    """SQLite's fsyncs are slower until its WAL has grown to 1,000 pages."""
    end = time.perf_counter() + 2 * SECONDS
    for _ in range(1100):
        if time.perf_counter() < end:
            call()


def rate(call: Callable[[], object], records: int = 1) -> float:
    warm_up(call)
    begun, calls = time.perf_counter(), 0
    while (took := time.perf_counter() - begun) < SECONDS:
        for _ in range(20):
            call()
        calls += 20
    return calls * records / took


def rate_of_all(fill: Callable[[], object], count: int, take: Callable[[], int]) -> float:
    for _ in range(count):
        fill()
    begun = time.perf_counter()
    assert take() == count
    return count / (time.perf_counter() - begun)


def latency_us(call: Callable[[], object], percentile: int) -> float:
    warm_up(call)
    seconds = []
    end = time.perf_counter() + SECONDS
    while (begun := time.perf_counter()) < end:
        call()
        seconds.append(time.perf_counter() - begun)
    return statistics.quantiles(seconds, n=100, method="inclusive")[percentile - 1] * 1e6


def peak_memory(store: Store) -> float:
    rate_of_all(store.put_job, 2000, store.work)
    status = dict(line.split(":") for line in Path("/proc/self/status").read_text().splitlines())
    return int(status["VmHWM"].split()[0]) / 1024


class Row(NamedTuple):
    measure: Callable[[Store], float]
    durable: bool = False
    guest: bool = False


def guest_rows(operation: str, call: Callable[[Store], Callable[[], object]], durable: bool = False) -> dict[str, Row]:
    return {
        f"guest: {operation} a second": Row(lambda store: rate(call(store)), durable, guest=True),
        f"guest: {operation}, median µs": Row(lambda store: latency_us(call(store), 50), durable, guest=True),
        f"guest: {operation}, p99 µs": Row(lambda store: latency_us(call(store), 99), durable, guest=True),
    }


def jobs_done(store: Store) -> float:
    return rate_of_all(store.put_job, 2000, store.work)


ROWS = {
    "appends a second": Row(lambda store: rate(store.append)),
    "the same, 100 at a time": Row(lambda store: rate(lambda: store.append_many(100), 100)),
    "durable appends a second": Row(lambda store: rate(store.append), durable=True),
    "durable, 100 at a time": Row(lambda store: rate(lambda: store.append_many(100), 100), durable=True),
    "records read a second": Row(lambda store: rate_of_all(store.append, 30_000, store.read)),
    "jobs put a second": Row(lambda store: rate(store.put_job)),
    "jobs done a second": Row(jobs_done),
    "durable jobs put a second": Row(lambda store: rate(store.put_job), durable=True),
    "durable jobs done a second": Row(jobs_done, durable=True),
    "MiB of a process after 2,000 jobs": Row(peak_memory),
    **guest_rows("appends", lambda store: store.append),
    **guest_rows("durable appends", lambda store: store.append, durable=True),
    **guest_rows("key lookups", lambda store: store.prepare_lookup()),
    "guest: jobs put a second": Row(lambda store: rate(store.put_job), guest=True),
    "guest: jobs done a second": Row(jobs_done, guest=True),
}


@contextlib.contextmanager
def running(*arguments: str) -> Iterator[None]:
    """Runs a Python process for the duration of the block, which starts once the process has printed a line."""
    with subprocess.Popen([sys.executable, *arguments], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as child:
        try:
            if not child.stdout or not child.stdout.readline():
                sys.exit(f"a child process exited early: {arguments}")
            yield
        finally:
            child.kill()


def run_child(role: str, row: str, name: str, directory: str) -> None:
    [kind] = [kind for kind in STORES if kind.name == name]
    store = kind(Path(directory), ROWS[row].durable)
    if role == "owner":
        print("open", flush=True)
        sys.stdin.read()
        return
    try:
        print(ROWS[row].measure(store))
    except NotImplementedError:
        print("nan")


def measure_apart(row: str, store: str, directory: str) -> float:
    task = (row, store, directory)
    with running(__file__, "--child", "owner", *task) if ROWS[row].guest else contextlib.nullcontext():
        return float(subprocess.check_output([sys.executable, __file__, "--child", "measure", *task]))


def to_text(figure: float) -> str:
    return "" if math.isnan(figure) else f"{float(f'{figure:.3g}'):,.{1 if figure < 10 else 0}f}"


def print_table(rows: list[str], names: list[str], measure: Callable[[str, str, str], float], rounds: int) -> None:
    def measure_fresh(row: str, name: str, parent: str) -> float:
        os.sync()  # flush the previous run's dirty pages
        return measure(row, name, tempfile.mkdtemp(dir=parent))

    if rows:
        print(f"\n| | {' | '.join(names)} |\n|---{'|--:' * len(names)}|")
    for row in rows:
        with tempfile.TemporaryDirectory(dir=".") as parent:
            figures = [[measure_fresh(row, name, parent) for name in names] for _ in range(rounds)]
        medians = [statistics.median(of_store) for of_store in zip(*figures, strict=True)]
        print(f"| {row} | {' | '.join(map(to_text, medians))} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="measure one round instead of five")
    parser.add_argument("--oversubscribe", action="store_true", help="run two busy processes per CPU concurrently")
    parser.add_argument("--child", nargs=4, help=argparse.SUPPRESS)
    parser.add_argument("texts", nargs="*", help="measure only the rows that contain one of these texts")
    arguments = parser.parse_args()
    if arguments.child:
        return run_child(*arguments.child)
    rows, process_rows = (
        [row for row in table if any(text in row for text in arguments.texts or [""])]
        for table in (ROWS, job_processes.ROWS)
    )
    if not rows and not process_rows:
        parser.error("no row contains " + " or ".join(arguments.texts))
    with contextlib.ExitStack() as busy:
        for _ in range(2 * (os.cpu_count() or 1) if arguments.oversubscribe else 0):
            busy.enter_context(running("-c", BUSY_LOOP))
        rounds = 1 if arguments.quick else 5
        print(f"Python {platform.python_version()}")
        print_table(rows, [kind.name for kind in STORES], measure_apart, rounds)
        print_table(process_rows, [kind.name for kind in SYSTEMS], job_processes.measure, rounds)


if __name__ == "__main__":
    main()
