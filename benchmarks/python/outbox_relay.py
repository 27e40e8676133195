"""Measures the outbox: the latency from a commit to a consumer, the cost of a backlog, and that of a bulk append.

For the first two, the relay runs in its own process, in Python or as `eventlog connect`. This process is a standby
that appends.
"""

import argparse
import os
import random
import re
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from typing import Any

import eventlog

COMMITS = 100
PAIRS = [(f"order-{number}", "x" * 100) for number in range(2000)]


def connect(url: str) -> Any:
    if not url.startswith("postgres"):
        return sqlite3.connect(url, timeout=60)
    import psycopg

    return psycopg.connect(url)


def execute(url: str, sql: str) -> None:
    with closing(connect(url)) as connection:
        connection.execute(sql)
        connection.commit()


@contextmanager
def relay(cli: str | None, folder: Path, url: str) -> Iterator[int]:
    """Yields the process ID once the process is the active relay."""
    source = url if url.startswith("postgres") else f"sqlite:{url}"
    (folder / "pipeline.toml").write_text(f'[relay]\nfrom = "{source}"\nadd_id = true\n')
    command = [cli, "connect", "log", "pipeline.toml"] if cli else [sys.executable, __file__, "", "--relay", url]
    with subprocess.Popen(command, cwd=folder, stderr=subprocess.DEVNULL) as process:
        try:
            yield process.pid
        finally:
            process.kill()


def latency_ms(log: eventlog.Log, url: str) -> list[float]:
    times = []
    with log.read("orders", until=None) as consumer, closing(connect(url)) as connection:
        execute(url, "INSERT INTO eventlog_outbox(topic, value) VALUES ('orders', '')")
        consumer.poll(60)  # the other process is relaying
        with log.outbox(lambda: connect(url), name="relay") as outbox:
            for _ in range(COMMITS):
                time.sleep(random.uniform(0, 0.3))  # the relay is idle after most pauses
                outbox.append(connection, "orders", "x" * 100)
                connection.commit()
                start = time.perf_counter()
                consumer.poll(60)
                times.append(1000 * (time.perf_counter() - start))
    return times


def peak_mib(pid: int) -> float:
    return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[0]) / 1024


def measure(cli: str | None, folder: Path, url: str, rows: int) -> str:
    with eventlog.open(folder / "log") as log:
        orders = log.topic("orders")
        log.outbox(lambda: connect(url), name="relay").close()  # creates the table
        with relay(cli, folder, url):
            times = latency_ms(log, url)
        result = f"median {statistics.median(times):.1f} ms, maximum {max(times):.1f} ms"
        for count in (rows // 10, rows):
            execute(
                url,
                f"""WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {count})
                INSERT INTO eventlog_outbox(topic, key, value) SELECT 'orders', i, '{"x" * 100}' FROM n""",
            )
            last, start = orders.append("") + count, time.perf_counter()
            with relay(cli, folder, url) as pid:
                while next(iter(log.read("orders", start=-1))).offset < last:
                    time.sleep(0.05)
                result += f"; {count} rows in {time.perf_counter() - start:.1f} s and {peak_mib(pid):.0f} MiB"
    return result


def cpu_seconds() -> float:
    """Of this process, and of PostgreSQL if it runs on this machine."""
    ticks = 0
    for path in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):  # it has exited
            name, _, fields = path.read_text().rpartition(")")
            ticks += sum(map(int, fields.split()[11:15])) if name.endswith("(postgres") else 0
    return time.process_time() + ticks / os.sysconf("SC_CLK_TCK")


def insert_by_hand(outbox: eventlog.Outbox, connection: Any) -> None:
    if isinstance(connection, sqlite3.Connection):
        connection.executemany("INSERT INTO eventlog_outbox(topic, key, value) VALUES ('orders', ?, ?)", PAIRS)
        return
    rows = "SELECT 'orders', * FROM unnest(%s::text[], %s::text[])"
    columns = [list(column) for column in zip(*PAIRS, strict=True)]
    connection.execute(f"INSERT INTO eventlog_outbox(topic, key, value) {rows}", columns)


def extend(outbox: eventlog.Outbox, connection: Any) -> None:
    outbox.extend(connection, "orders", PAIRS)


def append_each(outbox: eventlog.Outbox, connection: Any) -> None:
    for key, value in PAIRS:
        outbox.append(connection, "orders", value, key=key)


def measure_bulk(folder: Path, url: str) -> str:
    """Each transaction is followed by `catch_up`, with the relay in this process."""
    results = []
    with eventlog.open(folder / "log") as log, closing(connect(url)) as connection:
        outbox = log.outbox(lambda: connect(url))
        for name, way, turns in ("SQL", insert_by_hand, 50), ("extend", extend, 50), ("append", append_each, 5):
            start = cpu_seconds()
            for _ in range(turns):
                way(outbox, connection)
                connection.commit()
                outbox.catch_up()
            results.append(f"{name} {1000 * (cpu_seconds() - start) / turns:.0f} ms")
    return ", ".join(results)


@contextmanager
def empty_outbox(postgres: str | None) -> Iterator[tuple[Path, str]]:
    """Yields a folder and the database."""
    with tempfile.TemporaryDirectory(dir=".") as name:
        url = postgres or str(Path(name, "shop.db").absolute())
        execute(url, "DROP TABLE IF EXISTS eventlog_outbox, eventlog_owners" if postgres else "PRAGMA journal_mode=WAL")
        yield Path(name).absolute(), url


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cli")
    parser.add_argument("--postgres", metavar="URL", help="also measure this database, whose outbox tables are dropped")
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--relay", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.relay:
        eventlog.open("log").outbox(lambda: connect(options.relay), name="relay")
        time.sleep(1e6)
    for kind, postgres in [("SQLite", None), ("PostgreSQL", options.postgres)][: 2 if options.postgres else 1]:
        for language, cli in [("Python", None), ("C++", str(Path(options.cli).absolute()))]:
            with empty_outbox(postgres) as (folder, url):
                print(f"{kind}, relay in {language}: {measure(cli, folder, url, options.rows)}", flush=True)
        with empty_outbox(postgres) as (folder, url):
            print(f"{kind}, CPU time for {len(PAIRS)} records and their relay: {measure_bulk(folder, url)}", flush=True)


if __name__ == "__main__":
    main()
