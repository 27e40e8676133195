#!/usr/bin/env python3
"""Compares connectors with Kafka Connect and Debezium, and prints a table for docs/reference/performance.md.

    ./dev build && ./dev setup servers && benchmarks/servers/compare.py

`outbox` reads a PostgreSQL outbox, and the others capture the changes of a table. Each run starts with new
servers and an empty database. The connector has run before, and was stopped while the events were added.
"""

import argparse
import contextlib
import itertools
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from databases import Database, MariaDb, Mysql, Postgres
from sides import HERE, LIBRARIES, Debezium, Eventlog, Side

DATABASES: dict[str, type[Database]] = {"outbox": Postgres, "mariadb": MariaDb, "mysql": Mysql}
SIDES = {"eventlog": Eventlog, "Debezium": Debezium}

Figures = dict[str, float]


@contextlib.contextmanager
def consumer(side: Side, offset: int | str, form: str) -> Iterator[Iterator[str]]:
    """Yields kcat's output for the records from `offset` on, line by line, as they arrive."""
    command = ["kcat", "-C", "-q", "-u", "-b", f"127.0.0.1:{side.port}", "-t", side.topic, "-p", "0"]
    with subprocess.Popen([*command, "-o", str(offset), "-f", form], stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout is not None
        try:
            yield iter(process.stdout)
        finally:
            process.kill()


def await_topic(side: Side) -> None:
    while True:  # kcat exits if the topic does not exist yet
        with consumer(side, 0, "%o\n") as lines:
            if next(lines, None) is not None:
                return
        time.sleep(0.1)


class Trial:
    """A database with a backlog of events, which were added while the connector was stopped."""

    def __init__(self, folder: Path, workload: str, side: str, events: int) -> None:
        self.folder = folder / f"{workload}-{side}"
        self.folder.mkdir()
        self.events = events
        self.database = DATABASES[workload](self.folder)
        self.side = SIDES[side](self.folder, self.database)
        with self.running(self.database):
            self.database.create(side)
            with self.running(self.side):
                self.database.add(side, 1, 0.001)
                await_topic(self.side)
                time.sleep(5)  # Kafka Connect may hang if it is stopped while a connector starts
            begin = time.time()
            self.database.add(side, events)
            self.added_per_second = events / (time.time() - begin)
        self.saved = self.folder.with_suffix(".saved")
        self.folder.rename(self.saved)

    @contextlib.contextmanager
    def running(self, server: Database | Side) -> Iterator[None]:
        try:
            server.start()
            yield
        finally:
            server.stop()

    def run(self, steady_events: int) -> Figures:
        subprocess.run(["cp", "-a", self.saved, self.folder], check=True)
        try:
            with self.running(self.database):
                begin = time.time()
                with self.running(self.side):
                    return self.read_waiting(begin) | self.read_steady(steady_events) | self.cost()
        finally:
            shutil.rmtree(self.folder)

    def read_waiting(self, begin: float) -> Figures:
        with consumer(self.side, 1, "%o\n") as lines:
            next(lines)
            first = time.time()
            for _ in range(self.events - 1):
                next(lines)
            last = time.time()
        return {"start to first event, s": first - begin, "events/s": self.events / (last - first)}

    def read_steady(self, events: int) -> Figures:
        delays = []
        with consumer(self.side, self.events + 1, "%s\n") as lines, ThreadPoolExecutor() as writer:
            added = writer.submit(self.database.add, self.side.name, events, 0.01)
            for line in itertools.islice(lines, events):
                at = re.search(r'"at":(\d+)', line)
                assert at is not None, line
                delays.append(time.time() * 1000 - int(at[1]) / 1000)
            added.result()
        return {
            "delay, median, ms": statistics.median(delays),
            "delay, 99 %, ms": statistics.quantiles(delays, n=100)[-1],
        }

    def cost(self) -> Figures:
        processes = self.side.processes
        return {
            "memory, MB": sum(process.peak_memory() for process in processes) / 1e6,
            "processor time, s": sum(process.processor_time() for process in processes),
        }


def get_libraries() -> None:
    if LIBRARIES.is_dir():
        return
    part = LIBRARIES.with_suffix(".part")
    subprocess.run(
        ["mvn", "-q", "-B", "-f", HERE / "pom.xml", "dependency:copy-dependencies", f"-DoutputDirectory={part}"],
        check=True,
    )
    part.rename(LIBRARIES)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("workloads", nargs="*", default=list(DATABASES), metavar="outbox|mariadb|mysql")
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--events", type=int, default=500_000, help="events in the backlog")
    parser.add_argument("--steady", type=int, default=1_000, help="events added one by one, 10 ms apart")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # also stops the servers
    get_libraries()
    with tempfile.TemporaryDirectory(prefix="eventlog-connect-") as name:
        folder = Path(name)
        folder.chmod(0o755)  # PostgreSQL runs as another user
        for workload in options.workloads:
            trials = [Trial(folder, workload, side, options.events) for side in SIDES]
            runs = [[trial.run(options.steady) for trial in trials] for _ in range(options.runs)]
            print(f"| {workload} | {' | '.join(SIDES)} |\n|---|{'---|' * len(SIDES)}")
            print(f"| events added/s | {' | '.join(f'{trial.added_per_second:,.0f}' for trial in trials)} |")
            for figure in runs[0][0]:
                medians = [statistics.median(run[figure] for run in of_side) for of_side in zip(*runs, strict=True)]
                print(f"| {figure} | {' | '.join(f'{median:,.4g}' for median in medians)} |")


if __name__ == "__main__":
    main()
