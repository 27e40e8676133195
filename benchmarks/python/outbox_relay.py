"""Measures the outbox: the latency from a commit to a consumer, and the time and memory to relay a backlog.

The relay runs in its own process, in Python or as `eventlog connect`. This process is a standby that appends.
"""

import argparse
import random
import re
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

import eventlog

COMMITS = 100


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


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cli")
    parser.add_argument("--postgres", metavar="URL", help="also measure this database, whose outbox table is dropped")
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--relay", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.relay:
        eventlog.open("log").outbox(lambda: connect(options.relay), name="relay")
        time.sleep(1e6)
    for kind in ["SQLite", "PostgreSQL"] if options.postgres else ["SQLite"]:
        for language, cli in [("Python", None), ("C++", str(Path(options.cli).absolute()))]:
            with tempfile.TemporaryDirectory(dir=".") as name:
                folder = Path(name).absolute()
                url = str(folder / "shop.db") if kind == "SQLite" else options.postgres
                drop = "DROP TABLE IF EXISTS eventlog_outbox; DROP SEQUENCE IF EXISTS eventlog_outbox_batches"
                execute(url, "PRAGMA journal_mode=WAL" if kind == "SQLite" else drop)
                print(f"{kind}, relay in {language}: {measure(cli, folder, url, options.rows)}", flush=True)


if __name__ == "__main__":
    main()
