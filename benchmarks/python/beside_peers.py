"""beside_peers.py [--quick]: prints the table of docs/python/README.md. `./dev bench python` runs it.

Each measurement runs in a new process, with an empty subdirectory of the working directory. The stores alternate, and
the table shows the median of five rounds.
"""

import math
import os
import platform
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from stores import STORES, Store

SECONDS = 0.5


def rate(call: Callable[[], object], records: int = 1) -> float:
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


def peak_memory(store: Store) -> float:
    rate_of_all(store.put_job, 2000, store.work)
    status = dict(line.split(":") for line in Path("/proc/self/status").read_text().splitlines())
    return int(status["VmHWM"].split()[0]) / 1024


ROWS: dict[str, tuple[bool, Callable[[Store], float]]] = {
    "appends a second": (False, lambda store: rate(store.append)),
    "the same, 100 at a time": (False, lambda store: rate(lambda: store.append_many(100), 100)),
    "durable appends a second": (True, lambda store: rate(store.append)),
    "durable, 100 at a time": (True, lambda store: rate(lambda: store.append_many(100), 100)),
    "records read a second": (False, lambda store: rate_of_all(store.append, 30_000, store.read)),
    "jobs put a second": (False, lambda store: rate(store.put_job)),
    "jobs done a second": (False, lambda store: rate_of_all(store.put_job, 2000, store.work)),
    "durable jobs put a second": (True, lambda store: rate(store.put_job)),
    "durable jobs done a second": (True, lambda store: rate_of_all(store.put_job, 2000, store.work)),
    "MiB of a process after 2,000 jobs": (False, peak_memory),
}


def measure_here(row: str, store: str, directory: str) -> None:
    durable, measure = ROWS[row]
    [kind] = [kind for kind in STORES if kind.name == store]
    try:
        print(measure(kind(Path(directory), durable)))
    except NotImplementedError:
        print("nan")


def measure_apart(row: str, store: str, parent: str) -> float:
    os.sync()  # flush the previous run's dirty pages
    return float(subprocess.check_output([sys.executable, __file__, row, store, tempfile.mkdtemp(dir=parent)]))


def to_text(figure: float) -> str:
    return "" if math.isnan(figure) else f"{float(f'{figure:.3g}'):,.0f}"


def main() -> None:
    if len(sys.argv) == 4:
        return measure_here(*sys.argv[1:])
    rounds = 1 if "--quick" in sys.argv else 5
    names = [kind.name for kind in STORES]
    print(f"Python {platform.python_version()}\n\n| | {' | '.join(names)} |\n|---{'|--:' * len(names)}|")
    for row in ROWS:
        with tempfile.TemporaryDirectory(dir=".") as parent:
            figures = [[measure_apart(row, name, parent) for name in names] for _ in range(rounds)]
        medians = [statistics.median(of_store) for of_store in zip(*figures, strict=True)]
        print(f"| {row} | {' | '.join(map(to_text, medians))} |", flush=True)


if __name__ == "__main__":
    main()
